import { describe, expect, it } from 'vitest'
import type { Offsets } from '../../../src/model/facts/topology.ts'
import { apiKeys } from '../../../src/collect/kafka/api.ts'
import { decodeListOffsets, earliest, latest } from '../../../src/collect/kafka/list-offsets.ts'
import { lastKnown, ledOffsets, storeOffsets } from '../../../src/collect/sources/offset-columns.ts'
import { offsetsRequests } from '../../../src/collect/sources/offsets.ts'
import { Prng, seeds } from '../../../testbed/helpers/prng.ts'
import { listOffsetsBody } from '../../../testbed/fake-kafka/protocol/replies.ts'
import { requestedOffsets } from '../../../testbed/fake-kafka/protocol/requests.ts'
import { valueOf } from '../../support/results.ts'
import { layoutOf } from '../../support/views.ts'

type Numbers = Readonly<Record<string, readonly number[]>>

function randomNumbers(random: Prng): Numbers {
  const numbers = (): number[] => random.some([0, 1, 2, 3, 4, 5], random.chance(0.5) ? 1 : 0.6)
  return Object.fromEntries(random.some(['a', 'b', 'c', 'd'], 0.8).map((name) => [name, numbers()]))
}

/** The offsets of each partition, keyed by `topic-partition`. */
function byName({ layout, latest, earliest, answeredBy, observedAt }: Offsets): Readonly<Record<string, unknown>> {
  const name = (row: number): string => `${layout.topics[layout.topicOf[row] ?? -1]?.name}-${layout.partition[row]}`
  return Object.fromEntries(
    Array.from(layout.partition, (_, row) => [
      name(row),
      [latest[row], earliest[row], answeredBy[row], observedAt[row]],
    ]),
  )
}

const unknown = [Number.NaN, Number.NaN, -1, -Infinity]

describe('offsets carried over to a new layout', () => {
  it.each(seeds)('stay with their partitions when topics are created or deleted (seed %i)', (seed) => {
    const random = new Prng(seed)
    const before = randomNumbers(random)
    const last = lastKnown(undefined, layoutOf(before))
    for (let row = 0; row < last.latest.length; row++) {
      last.latest[row] = random.below(1_000)
      last.earliest[row] = random.below(10)
      last.answeredBy[row] = random.below(3)
      last.observedAt[row] = random.below(50)
    }
    const reported = byName(last)
    const next = lastKnown(last, layoutOf(random.chance(0.3) ? before : randomNumbers(random)))
    const expected = Object.fromEntries(Object.keys(byName(next)).map((name) => [name, reported[name] ?? unknown]))
    expect(byName(next)).toEqual(expected)
    next.latest.fill(-5)
    expect(byName(last)).toEqual(reported)
  })
})

describe("a leader's response", () => {
  const layout = layoutOf({ a: [0, 1], b: [0] })
  const reported = valueOf(
    decodeListOffsets(
      listOffsetsBody(1, [
        {
          topic: 'b',
          partitions: [
            { partition: 0, offset: 7n, error: 3 },
            { partition: 9, offset: 1n },
          ],
        },
        { topic: 'not requested', partitions: [{ partition: 0, offset: 1n }] },
        {
          topic: 'a',
          partitions: [
            { partition: 1, offset: 5n, error: 6 },
            { partition: 0, offset: 4n },
          ],
        },
      ]),
      1,
    ),
  )

  it('is stored only for the partitions that the broker leads', () => {
    const columns = lastKnown(undefined, layout)
    const errors = storeOffsets(
      columns,
      'latest',
      ledOffsets(reported, { layout: columns.layout, leader: Int32Array.of(1, 2, 1) }, 1),
      33,
    )
    expect(byName(columns)).toEqual({
      'a-0': [4, Number.NaN, 1, 33],
      'a-1': unknown,
      'b-0': unknown,
    })
    expect([...errors]).toEqual([3])
  })
})

describe('the requests to the leaders', () => {
  const layout = layoutOf({ a: [0, 1, 2], b: [0] })
  const leader = Int32Array.of(2, 1, -1, 2)
  const offered = new Map([[apiKeys.ListOffsets, { min: 1, max: 5 }]])

  it('list the partitions that each broker leads', () => {
    const { requests } = offsetsRequests(undefined, { layout, leader })
    const asked = requests.map((request) => {
      const call = request.call(offered, latest)
      return [request.leader, call && requestedOffsets(call).map(({ topic, partition }) => `${topic}-${partition}`)]
    })
    expect(asked).toEqual([
      [2, ['a-0', 'b-0']],
      [1, ['a-1']],
    ])
  })

  it('are encoded once for each position and version', () => {
    const [request] = offsetsRequests(undefined, { layout, leader }).requests
    const call = request?.call(offered, latest)
    expect(request?.call(offered, latest)).toBe(call)
    expect(request?.call(offered, earliest)?.body).not.toEqual(call?.body)
    expect(request?.call(new Map([[apiKeys.ListOffsets, { min: 1, max: 4 }]]), latest)?.version).toBe(4)
    expect(request?.call(new Map(), latest)).toBeUndefined()
  })

  it('are reused until a leader or the layout changes', () => {
    const last = offsetsRequests(undefined, { layout, leader })
    expect(offsetsRequests(last, { layout, leader: leader.slice() })).toBe(last)
    expect(offsetsRequests(last, { layout, leader: Int32Array.of(2, 1, 1, 2) })).not.toBe(last)
    expect(offsetsRequests(last, { layout: { ...layout }, leader })).not.toBe(last)
  })

  it('are split above 50,000 partitions', () => {
    const many = layoutOf({ t: Array.from({ length: 100_001 }, (_, i) => i) })
    const { requests } = offsetsRequests(undefined, { layout: many, leader: new Int32Array(100_001).fill(1) })
    const asked = requests.map((request) => request.call(offered, latest)).map((call) => call && requestedOffsets(call))
    expect(asked.map((partitions) => partitions?.length)).toEqual([50_000, 50_000, 1])
    expect(asked.flatMap((partitions) => partitions ?? []).every(({ partition }, i) => partition === i)).toBe(true)
  })
})
