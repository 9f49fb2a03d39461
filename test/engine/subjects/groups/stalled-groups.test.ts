import { describe, expect, it } from 'vitest'
import { offsetsPartitionOf } from '../../../../src/model/facts/groups.ts'
import { judgeStalledGroups } from '../../../../src/engine/subjects/groups/stalled-groups.ts'
import { health, writeStates, type PartitionHealth } from '../../../../src/engine/subjects/partitions/health.ts'
import { layoutOf } from '../../../support/views.ts'

/** The expected partitions come from kafka-consumer-groups and from the coordinator's log. */
it.each([
  ['', 50, 0],
  ['g1', 50, 42],
  ['console-consumer-1', 50, 24],
  // This id hashes to the smallest int, which has no absolute value.
  ['polygenelubricants', 50, 0],
  ['größe-日本', 50, 19],
])('group %s of %i partitions has partition %i', (group, partitions, partition) => {
  expect(offsetsPartitionOf(group, partitions)).toBe(partition)
})

function healthOf(states: readonly number[], topic = '__consumer_offsets'): PartitionHealth {
  const since = Float64Array.from(states, (_, i) => 1_000 + i)
  return {
    layout: layoutOf({ [topic]: states.map((_, i) => i) }),
    state: Uint8Array.from(states),
    known: Uint8Array.from(states),
    since,
    unusableSince: since,
    unwritableSince: since.map((at, i) => ((states[i] ?? 0) >= health.underMinIsr ? at : Number.NaN)),
    writes: Uint8Array.from(states, (state) => (state === health.unjudged ? writeStates.unknown : writeStates.ok)),
    waiting: 0,
    leaderless: 0,
    unreachableLeader: 0,
    unjudged: 0,
    unreachableIsr: 0,
    blockingFollowers: [],
  }
}

describe('stalled groups', () => {
  // With two partitions, groups a and c map to partition 1, and group b to partition 0.
  const known = ['a', 'b', 'c']

  it.each([
    ['all partitions are healthy', [health.fine, health.fine], []],
    ['a partition has too few replicas in sync', [health.fine, health.underMinIsr], ['a', 'c']],
    ['a partition has no leader', [health.fine, health.leaderless], ['a', 'c']],
    ['a leader does not answer', [health.unreachableLeader, health.fine], ['b']],
    ['one partition is leaderless, and another is unknown', [health.unjudged, health.leaderless], ['a', 'c']],
    ["unknown while a leader's state is unknown", [health.unjudged, health.fine], undefined],
  ])('%s', (_, states, expected) => {
    expect(judgeStalledGroups({ knownIds: known }, healthOf(states))?.map(({ id }) => id)).toEqual(expected)
  })

  it('are not reported on a cluster that has never had a group', () => {
    expect(judgeStalledGroups({ knownIds: [] }, healthOf([health.fine], 'other'))).toEqual([])
  })

  it('are unknown if the topic or the groups are hidden', () => {
    expect(judgeStalledGroups({ knownIds: known }, healthOf([health.fine], 'other'))).toBeUndefined()
    expect(judgeStalledGroups({ knownIds: [] }, healthOf([health.fine]), false)).toBeUndefined()
    expect(judgeStalledGroups({ knownIds: [] }, healthOf([health.fine]))).toEqual([])
    expect(judgeStalledGroups(undefined, healthOf([health.fine]))).toBeUndefined()
  })

  it('are unknown if a coordinator died before it listed its groups to the exporter', () => {
    const groups = { knownIds: ['b'], unlistedPartitions: [1] }
    expect(judgeStalledGroups(groups, healthOf([health.fine, health.unreachableLeader]))).toBeUndefined()
    expect(judgeStalledGroups(groups, healthOf([health.fine, health.fine]))).toEqual([])
    expect(judgeStalledGroups(groups, healthOf([health.leaderless, health.leaderless]))?.length).toBe(1)
  })

  it('include groups whose coordinator could not load their partition', () => {
    const known = { knownIds: ['a', 'b'], unloaded: new Map([['a', 700]]) }
    expect(judgeStalledGroups(known, healthOf([health.fine, health.fine]))).toEqual([
      { id: 'a', offsetsPartition: 1, since: 700, cause: 'not_loaded' },
    ])
  })

  it('have their partition and the start of the stall', () => {
    expect(judgeStalledGroups({ knownIds: ['b'] }, healthOf([health.leaderless, health.fine]))).toEqual([
      { id: 'b', offsetsPartition: 0, since: 1_000, cause: 'unwritable' },
    ])
  })
})

describe('with a new coordinator', () => {
  const writable = healthOf([health.fine])
  const pending = (state: 'loading' | 'unconfirmed') => [{ kind: 'group', broker: 2, state, partitions: [0] }] as const
  const listedBy = (coordinator: number) => ({
    knownIds: ['a'],
    groups: [{ id: 'a', type: 'classic', state: 'Stable', members: 1, coordinator }] as const,
  })

  it('a group is stalled while the coordinator loads it', () => {
    const groups = { knownIds: ['a'], unloaded: new Map([['a', 700]]), loadingCoordinators: new Map([['a', 2]]) }
    expect(judgeStalledGroups(groups, writable)).toEqual([
      { id: 'a', offsetsPartition: 0, since: 700, cause: 'loading', loadingBroker: 2 },
    ])
  })

  it('a group is unknown until that coordinator has listed it', () => {
    expect(judgeStalledGroups(listedBy(1), writable, true, pending('unconfirmed'))).toBeUndefined()
    expect(judgeStalledGroups(listedBy(2), writable, true, pending('loading'))).toEqual([])
  })

  it('groups are unknown if the load began before the exporter started', () => {
    expect(
      judgeStalledGroups({ knownIds: [], unlistedPartitions: [0] }, writable, true, pending('loading')),
    ).toBeUndefined()
  })
})

it.each([
  ['has only just begun may be a move of the coordinator', 700, undefined],
  ['a later poll repeats is a stall since the first', 2_700, [700]],
])('a refusal that %s', (_, askedAt, expected) => {
  for (const loadingCoordinators of [new Map<string, number>(), new Map([['a', 1]])]) {
    const groups = { knownIds: ['a'], unloaded: new Map([['a', 700]]), loadingCoordinators, askedAt }
    expect(judgeStalledGroups(groups, healthOf([health.fine]))?.map(({ since }) => since)).toEqual(expected)
  }
})
