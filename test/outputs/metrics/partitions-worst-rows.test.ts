import { describe, expect, it } from 'vitest'
import { worstRows } from '../../../src/outputs/metrics/partitions.ts'
import { type PartitionHealth } from '../../../src/engine/subjects/partitions/health.ts'
import { health } from '../../../src/engine/subjects/partitions/health.ts'
import { layoutOf } from '../../../testbed/scenes/facts.ts'

/** `[state, since]` of each row. */
function judged(rows: readonly (readonly [number, number])[]): PartitionHealth {
  const times = Float64Array.from(rows, ([, since]) => since)
  return {
    layout: layoutOf({ t: rows.map(() => ({})) }),
    state: Uint8Array.from(rows, ([state]) => state),
    known: Uint8Array.from(rows, ([state]) => state),
    since: times,
    unwritableSince: new Float64Array(rows.length),
    unusableSince: times,
    waiting: 0,
    leaderless: 0,
    unreachableLeader: 0,
    unjudged: 0,
    unreachableIsr: 0,
    writes: new Uint8Array(),
    blockingFollowers: [],
  }
}

const { leaderless, unreachableLeader } = health

describe('the worst rows', () => {
  it.each<[why: string, rows: [number, number][], count: number, expected: number[]]>([
    ['none of none', [], 3, []],
    [
      'the worse state before the longer time',
      [
        [unreachableLeader, 1],
        [leaderless, 9],
      ],
      1,
      [1],
    ],
    [
      'the longest within a state',
      [
        [leaderless, 3],
        [leaderless, 1],
        [leaderless, 2],
      ],
      2,
      [1, 2],
    ],
    [
      'in row order for equal durations',
      [
        [leaderless, 5],
        [leaderless, 5],
        [leaderless, 5],
      ],
      2,
      [0, 1],
    ],
    [
      'exactly as many as there is room for',
      [
        [leaderless, 2],
        [leaderless, 1],
      ],
      2,
      [1, 0],
    ],
    [
      'only of the worse state if that fills the limit',
      [
        [leaderless, 2],
        [unreachableLeader, 0],
      ],
      1,
      [0],
    ],
    [
      'the longest first, then some of those with equal durations',
      [
        [leaderless, 5],
        [leaderless, 5],
        [leaderless, 1],
      ],
      2,
      [2, 0],
    ],
  ])('are %s', (_, rows, count, expected) => {
    const all = rows.map((_, row) => row)
    expect(worstRows(judged(rows), all, count)).toEqual(expected)
  })

  it('the same as after a full sort, for any limit and with many ties', () => {
    const rows = Array.from({ length: 5_000 }, (_, row): [number, number] => [
      (row * 7) % 3 === 0 ? leaderless : unreachableLeader,
      (row * 7_919) % 97,
    ])
    const now = judged(rows)
    const all = rows.map((_, row) => row).filter((row) => row % 5 !== 0)
    const key = (row: number): readonly [number, number] => rows[row] ?? [0, 0]
    const sorted = [...all].sort((a, b) => key(b)[0] - key(a)[0] || key(a)[1] - key(b)[1] || a - b)
    for (const count of [1, 10, 1_000, 1_333, 1_334, 3_999, 4_000, 9_000]) {
      expect(worstRows(now, all, count)).toEqual(sorted.slice(0, count))
    }
  })
})
