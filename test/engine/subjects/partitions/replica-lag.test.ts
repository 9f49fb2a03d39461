import { describe, expect, it } from 'vitest'
import {
  lagTrend,
  type ReplicaLagTrend,
  type ReplicaLag,
} from '../../../../src/engine/subjects/partitions/replica-lag.ts'
import { replicaLags } from '../../../../src/engine/questions/partitions/followers.ts'
import { replicaEnds, topology, type PartitionSpec } from '../../../../testbed/scenes/facts.ts'
import { TestStore } from '../../../../testbed/scenes/state.ts'

const none = Number.NaN
/** Broker 2 is out of sync. */
const behind: PartitionSpec = { leader: 1, replicas: [1, 2], isr: [1] }
const inSync: PartitionSpec = { leader: 1, replicas: [1, 2] }
const leaderless: PartitionSpec = { leader: -1, replicas: [1, 2], isr: [1] }
const hidden: PartitionSpec = { leader: -2, replicas: [1, 2], isr: [1] }

/** Broker id -> the log end offset of its replica of each partition. */
type Ends = Readonly<Record<number, readonly number[]>>

/** Polls that are 2 s apart. */
function after(t: readonly PartitionSpec[], polls: readonly Ends[]): TestStore {
  const answer = topology({ topics: { t } })
  const store = new TestStore()
  for (const of of polls) store.pass(2_000).receives('topology', answer).receives('replicas', replicaEnds(answer, of))
  return store
}

const lagsOf = (store: TestStore): Record<string, ReplicaLag> => Object.fromEntries(replicaLags(store.state))

it.each<[why: string, t: readonly PartitionSpec[], of: Ends, expected: Record<string, ReplicaLag>]>([
  [
    'all replicas are in sync, so the difference comes from the timing of the requests',
    [inSync],
    { 1: [90], 2: [70] },
    {},
  ],
  ['one is out of sync', [behind], { 1: [90], 2: [70] }, { 2: { records: 20 } }],
  ['replicas that are in sync do not count', [behind, inSync], { 1: [90, 9], 2: [70, 1] }, { 2: { records: 20 } }],
  ['the lags of one broker are added', [behind, behind], { 1: [90, 9], 2: [70, 1] }, { 2: { records: 28 } }],
  ['the follower was polled after its leader', [behind], { 1: [90], 2: [92] }, { 2: { records: 0, seconds: 0 } }],
  ['the leader reported no offset', [behind, behind], { 1: [90, none], 2: [70, 1] }, {}],
  ['the leader was not polled', [behind], { 2: [70] }, {}],
  ["the follower's disk is offline", [behind], { 1: [90], 2: [none] }, {}],
  ['the leader is visible only on another listener', [hidden], { 1: [90], 2: [70] }, {}],
  [
    'without a leader there is nothing to catch up with',
    [leaderless, behind],
    { 1: [90, 9], 2: [0, 7] },
    { 2: { records: 2 } },
  ],
])("a broker's replica lag: %s", (_, t, of, expected) => {
  expect(lagsOf(after(t, [of]))).toEqual(expected)
})

describe('the time until it is in sync', () => {
  const lags = (...records: readonly number[]): readonly Ends[] =>
    records.map((lag) => ({ 1: [10_000], 2: [10_000 - lag] }))

  it.each<[why: string, polls: readonly Ends[], seconds: number | undefined]>([
    ['not known at first', lags(1_000), undefined],
    ['200 records in 4 s: 800 need 16 s', lags(1_000, 900, 800), 16],
    ['lag that grew while the broker started does not count', lags(100, 1_000, 900, 800), 16],
    ['one burst of a throttled follower is no rate', lags(148, 148, 148, 96, 96), undefined],
    [
      'many equal bursts are a rate',
      lags(...Array.from({ length: 60 }, (_, i) => 2_000 - 100 * Math.floor(i / 5))),
      97,
    ],
    ['a large first fetch is no rate', lags(9_000, 1_000, 990, 980), undefined],
    ['it shrank, and has stood still since', lags(1_000, 900, 800, 800, 800, 800), undefined],
    ['it stays the same', lags(800, 800, 800, 800), undefined],
    ['the lag is constant, but leader and follower were polled at different moments', lags(800, 807, 801), undefined],
    ['it grows', lags(800, 900), undefined],
    ['only the last two minutes count', lags(9_000, ...Array.from({ length: 62 }, () => 800)), undefined],
    ['the broker was away in between', [...lags(1_000, 900), { 1: [10_000], 2: [none] }, ...lags(800)], undefined],
    ['it has caught up', lags(50, 0), 0],
  ])('%s', (_, polls, seconds) => {
    expect(lagsOf(after([behind], polls))[2]?.seconds).toBe(seconds)
  })
})

it('is dropped when the facts go stale or the cluster id changes', () => {
  const store = after([behind], [{ 1: [90], 2: [70] }])
  expect(lagsOf(store.tick(14_000))).toEqual({ 2: { records: 20 } })
  expect(lagsOf(store.tick(2_000))).toEqual({})
  store.receives('topology', topology({ clusterId: 'another', topics: { t: [behind] } }))
  expect(store.state.history.lags).toEqual([])
})

describe('whether the lag shrinks', () => {
  const trendOf = (lags: readonly number[]): ReplicaLagTrend =>
    lagTrend(
      2,
      lags.map((records, i) => ({ at: i * 2_000, behind: new Map([[2, records]]) })),
    )
  const polls = (length: number, lag: (i: number) => number): readonly number[] =>
    Array.from({ length }, (_, i) => lag(i))

  it.each<[why: string, lags: readonly number[], expected: ReplicaLagTrend]>([
    ['never read', [], 'unknown'],
    ['two polls are too few', [1_000, 500], 'unknown'],
    ['three falling polls', [1_000, 900, 800], 'shrinking'],
    ['it grew while the broker started', [100, 500, 1_000, 900, 800], 'shrinking'],
    ['it has grown for a few seconds only', [100, 200, 300], 'unknown'],
    ['it keeps growing', polls(10, (i) => 100 * i + 1), 'not_shrinking'],
    ['it is constant', polls(10, () => 800), 'not_shrinking'],
    ['a huge lag shrinks by a tiny share', polls(30, (i) => 1e9 - 1_000 * i), 'shrinking'],
    ['throttled bursts outrun the producers', polls(60, (i) => 9_000 + 20 * i - 200 * Math.floor(i / 5)), 'shrinking'],
    [
      'producers outrun the throttled bursts',
      polls(61, (i) => 9_000 + 50 * i - 200 * Math.floor(i / 5)),
      'not_shrinking',
    ],
    ['it shrank, but not in the last minute', polls(60, (i) => Math.max(6_000, 9_000 - 100 * i)), 'not_shrinking'],
    ['it has just reached zero', polls(20, (i) => 1_900 - 100 * i), 'shrinking'],
    ['it has been zero for long, so the replica waits for something else', polls(20, () => 0), 'unknown'],
    ['it scatters just above zero', polls(21, (i) => i % 2), 'unknown'],
  ])('%s', (_, lags, expected) => {
    expect(trendOf(lags)).toBe(expected)
  })

  it('never takes the scatter of a constant lag for progress', () => {
    let seed = 1
    const scatter = (): number => (seed = (seed * 48_271) % 2_147_483_647) % 400
    const trends = Array.from({ length: 500 }, () => trendOf(polls(60, () => 800 + scatter())))
    expect(new Set(trends)).toEqual(new Set(['not_shrinking']))
  })
})
