import { expect, it } from 'vitest'
import { earlierCommits, type PolledCommits } from '../../../../src/collect/sources/groups/earlier-commits.ts'
import { layoutOf } from '../../../../testbed/scenes/facts.ts'

/** Each topic has one partition. `groups`: id -> topic -> committed offset. */
function poll(topics: readonly string[], groups: Record<string, Record<string, number>>): PolledCommits {
  const rows = Object.values(groups).flatMap((offsets, group) =>
    Object.entries(offsets).map(([topic, offset]) => ({ group, partition: topics.indexOf(topic), offset })),
  )
  return {
    layout: {
      ids: Object.keys(groups),
      partitions: layoutOf(Object.fromEntries(topics.map((topic) => [topic, [{}]]))),
      groupOf: Int32Array.from(rows, ({ group }) => group),
      partitionOf: Int32Array.from(rows, ({ partition }) => partition),
    },
    committed: Float64Array.from(rows, ({ offset }) => offset),
  }
}

const before = poll(['b', 'd'], { billing: { b: 1, d: 2 }, shipping: { d: 3 } })

it.for<readonly [string, PolledCommits, readonly number[]]>([
  ['nothing has changed', before, [1, 2, 3]],
  [
    'a group has appeared',
    poll(['b', 'd'], { billing: { b: 9, d: 9 }, console: { d: 9 }, shipping: { d: 9 } }),
    [1, 2, NaN, 3],
  ],
  ['a group is gone', poll(['b', 'd'], { shipping: { b: 9, d: 9 } }), [NaN, 3]],
  [
    'topics have appeared',
    poll(['a', 'b', 'c', 'd'], { billing: { a: 9, b: 9, c: 9, d: 9 }, shipping: { d: 9 } }),
    [NaN, 1, NaN, 2, 3],
  ],
  ['a topic is gone', poll(['d'], { billing: { d: 9 }, shipping: { d: 9 } }), [2, 3]],
])('finds the earlier offsets if %s', ([, now, offsets]) => {
  expect([...earlierCommits(before, now)]).toEqual(offsets)
})
