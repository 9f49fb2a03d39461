import { describe, expect, it } from 'vitest'
import { awaitedPolls } from '../../../src/engine/questions/first-polls.ts'
import type { Group, Groups } from '../../../src/model/facts/groups.ts'
import { topicsByName, type Topology } from '../../../src/model/facts/topology.ts'
import { down, liveness, offsets, topology, up, type PartitionSpec } from '../../../testbed/scenes/facts.ts'
import { exposition, series } from '../../../testbed/scenes/exposition.ts'
import { TestStore } from '../../../testbed/scenes/state.ts'

const unknown = Number.NaN
const led = (leader: number): PartitionSpec => ({ leader, replicas: [1, 2] })
const clusterWith = ({ coordinator = 1, leader = 2, others = {} } = {}): Topology =>
  topology({ topics: { __consumer_offsets: [led(coordinator)], t: [led(1), led(leader)], ...others } })
const healthy = clusterWith()
const withoutT = topology({ topics: { __consumer_offsets: [led(1)] } })

type Row = readonly [committed: number, end: number, lag?: number]

/** A poll of group g, with a row for each partition of topic t. */
function poll(rows: readonly Row[], group: Partial<Group> = {}, { partitions: { layout } } = healthy): Groups {
  const first = topicsByName(layout).get('t')?.first ?? 0
  const column = (value: (row: Row) => number): Float64Array => Float64Array.from(rows, value)
  return {
    groups: [{ id: 'g', type: 'classic', state: 'Stable', members: 3, coordinator: 1, ...group }],
    commits: {
      layout: {
        ids: ['g'],
        partitions: layout,
        groupOf: new Int32Array(rows.length),
        partitionOf: Int32Array.from(rows, (_, partition) => first + partition),
      },
      committed: column(([committed]) => committed),
      end: column(([, end]) => end),
      lag: column(([committed, end, lag]) => lag ?? end - committed),
      start: column(() => 0),
      lost: column(() => 0),
      writtenAt: column(() => unknown),
      answeredBy: Int32Array.from(rows, ([, end], partition) => (Number.isNaN(end) ? -1 : partition + 1)),
    },
    knownIds: ['g'],
    deniedCount: 0,
    omitted: 0,
  }
}

/** A poll in which no broker lists the group. */
function unlisted(cluster = healthy): Groups {
  const { commits, ...empty } = poll([], {}, cluster)
  return { ...empty, groups: [], commits: { ...commits, layout: { ...commits.layout, ids: [] } } }
}

const first: Row = [10, 100]
const calm = poll([first, [20, 200]])
const withoutLeader = (committed: number): Groups => poll([first, [committed, unknown]])
/** A poll beside a slow broker, in which the lag of partition 1 is only known to be between `min` and `max`. */
function withRange(min: number, max: number, measured = unknown): Groups {
  const ofRow = (value: number): Float64Array => Float64Array.of(unknown, value)
  const ranges = {
    min: ofRow(min),
    max: ofRow(max),
    measured: ofRow(measured),
    readAt: ofRow(Infinity),
    ageMarginMs: ofRow(7_000),
  }
  const { commits, ...groups } = poll([first, [20, 20]])
  return { ...groups, commits: { ...commits, ranges } }
}
const loading: Groups = {
  ...poll([], { members: undefined, areOffsetsUnknown: true }),
  unloaded: new Map([['g', 0]]),
}

const started = (groups = calm): TestStore =>
  new TestStore()
    .receives('topology', healthy)
    .receives('liveness', liveness({ 1: up(), 2: up() }))
    .receives('groups', groups)

/** One round of polls every 10 s. `ends` are the end offsets of topic t, if the source `offsets` reads them. */
function polled(store: TestStore, seconds: number, cluster: Topology, groups: Groups, ends?: number[]): TestStore {
  for (let passed = 0; passed < seconds; passed += 10) {
    store.tick(10_000).receives('topology', cluster)
    if (ends !== undefined) {
      const read = offsets(cluster, store.now.mono)
      read.latest.set(ends, 1)
      store.receives('offsets', read)
    }
    store.receives('groups', groups)
  }
  return store
}

function shown(store: TestStore, options = {}) {
  const text = exposition(store.state, options)
  const values = (family: string): readonly number[] => Object.values(series(text, family) ?? {})
  return {
    lag: values('kafka_consumergroup_lag'),
    lagSum: values('kafka_consumergroup_lag_sum')[0],
    incomplete: values('kafka_ha_consumergroup_lag_sum_incomplete')[0],
    commitSum: values('kafka_consumergroup_current_offset_sum')[0],
    members: values('kafka_consumergroup_members')[0],
    ageS: values('kafka_ha_consumergroup_held_age_seconds')[0],
  }
}

const last = { lag: [90, 180], lagSum: 270, commitSum: 30, members: 3 }
const nothing = { lag: [] }
const offline = clusterWith({ leader: -1 })
const noCoordinator = clusterWith({ coordinator: -1 })
const grown = clusterWith({ others: { a: [led(1)] } })

describe('the series of a group', () => {
  it.each<[why: string, () => TestStore, Partial<ReturnType<typeof shown>>]>([
    ['have no age while nothing is held', () => polled(started(), 10, healthy, calm), last],
    [
      'are held from the moment at which a broker is down',
      () =>
        started()
          .tick(1_000)
          .receives('liveness', liveness({ 1: up(), 2: down() })),
      { ...last, ageS: 1 },
    ],
    [
      'are held while a leader fails over',
      () => polled(started(), 30, healthy, withoutLeader(20)),
      { ...last, ageS: 30 },
    ],
    [
      'keep the last lag while the group reads from a leader that only the exporter cannot reach',
      () =>
        [120, 220, 220, 320].reduce((store, commit) => polled(store, 10, healthy, withoutLeader(commit)), started()),
      { ...last, commitSum: 330, ageS: 40 },
    ],
    [
      'do not fall to 0 for an end offset that is newer than the lag, but older than the commit',
      () => {
        const store = started().tick(1_000)
        const read = offsets(healthy, store.now.mono)
        read.latest.set([100, 210], 1)
        return polled(store.receives('offsets', read), 20, healthy, withoutLeader(300))
      },
      { ...last, commitSum: 310, ageS: 21 },
    ],
    [
      'are held while Kafka names a dead leader, as it does without a quorum',
      () => polled(started(), 600, healthy, withoutLeader(20)),
      { ...last, ageS: 600 },
    ],
    [
      'have a marked, partial sum if a partition has been offline since the start',
      () => polled(started(withoutLeader(20)), 600, offline, withoutLeader(20)),
      { lag: [90], lagSum: 90, incomplete: 1, commitSum: 30, members: 3 },
    ],
    [
      'have the age of their reading while a slow coordinator is read again',
      () => {
        const store = started()
        return polled(store, 30, healthy, poll([first, [20, 200]], { readAt: store.now.mono }))
      },
      { ...last, ageS: 30 },
    ],
    [
      'keep their last lag, with its age, if it is within the range that a slow broker allows',
      () => polled(started(), 30, healthy, withRange(0, 400)),
      { ...last, ageS: 30 },
    ],
    [
      'move a held lag up to the lower bound',
      () => polled(started(), 30, healthy, withRange(300, 700)),
      { ...last, lag: [90, 300], lagSum: 390, ageS: 30 },
    ],
    [
      'move a held lag down to the upper bound',
      () => polled(started(), 30, healthy, withRange(0, 50)),
      { ...last, lag: [90, 50], lagSum: 140, ageS: 30 },
    ],
    [
      'have the middle of the range if a lag has only had a wide range since the start',
      () => started(withRange(0, 400)),
      { ...last, lag: [90, 200], lagSum: 290 },
    ],
    [
      'hold no lag of 0 once the range shows new records',
      () => polled(started(poll([first, [20, 20]])), 30, healthy, withRange(0, 400)),
      { ...last, lag: [90, 200], lagSum: 290, ageS: 30 },
    ],
    [
      'move a lag of 0 up to the lower bound, also without an upper bound',
      () => polled(started(poll([first, [20, 20]])), 30, healthy, withRange(300, Infinity)),
      expect.objectContaining({ lag: [90, 300] }),
    ],
    [
      'keep a lag of 0 while the range shows no new record',
      () => polled(started(poll([first, [20, 20]])), 30, healthy, withRange(0, 0, 0)),
      expect.objectContaining({ lag: [90, 0] }),
    ],
    [
      'have a marked, partial sum, and no lag of 0, until a lag has an upper bound',
      () => started(withRange(0, Infinity)),
      { lag: [90], lagSum: 90, incomplete: 1, commitSum: 30, members: 3 },
    ],
    [
      'lose their age once the broker is prompt',
      () => polled(polled(started(), 10, healthy, withRange(0, 400)), 10, healthy, calm),
      last,
    ],
    [
      'have no sum of 0 if no lag is known',
      () => started(poll([[10, unknown]])),
      { lag: [], incomplete: 1, commitSum: 10, members: 3 },
    ],
    [
      'disappear 2 minutes after an ACL has hidden the offsets',
      () => polled(started(), 130, healthy, poll([], { members: undefined, areOffsetsUnknown: true })),
      nothing,
    ],
    [
      'are held while a partition is offline, and follow its commits',
      () => polled(started(), 600, offline, withoutLeader(50)),
      { lag: [90, 150], lagSum: 240, commitSum: 60, members: 3, ageS: 600 },
    ],
    [
      'have no negative lag if the group commits beyond the held end offset',
      () => polled(started(), 10, offline, withoutLeader(205)),
      { lag: [90, 0], lagSum: 90, commitSum: 215, members: 3, ageS: 10 },
    ],
    [
      'keep a negative lag that was measured, so that its alert does not resolve',
      () => polled(started(poll([first, [20, 15]])), 20, offline, withoutLeader(20)),
      { ...last, lag: [90, -5], lagSum: 90, ageS: 20 },
    ],
    [
      'keep the lag that the broker reported for a share group',
      () => polled(started(poll([first, [20, 200, 7]])), 20, offline, withoutLeader(20)),
      { ...last, lag: [90, 7], lagSum: 97, ageS: 20 },
    ],
    [
      'invent no lag while the group may commit unseen',
      () => polled(started(), 120, healthy, unlisted(), [500, 600]),
      { ...last, ageS: 120 },
    ],
    [
      'are held while Kafka names a dead coordinator',
      () => polled(started(), 600, healthy, unlisted()),
      { ...last, ageS: 600 },
    ],
    [
      'count no lag from commits that have been unseen for long',
      () => polled(polled(started(), 130, healthy, unlisted()), 10, noCoordinator, unlisted(), [500, 600]),
      { ...last, ageS: 140 },
    ],
    [
      'show the growing lag while the group has no coordinator',
      () => polled(started(), 600, noCoordinator, unlisted(), [500, 600]),
      { ...last, lag: [490, 580], lagSum: 1_070, ageS: 600 },
    ],
    [
      'are held while the new coordinator loads',
      () => polled(started(), 600, healthy, loading, [100, 200]),
      { ...last, ageS: 600 },
    ],
    [
      'keep the member count until the new coordinator has described the group',
      () => polled(started(), 10, healthy, poll([first, [30, 200]], { members: undefined })),
      { lag: [90, 170], lagSum: 260, commitSum: 40, members: 3, ageS: 10 },
    ],
    [
      'are held if the coordinator returns only some offsets',
      () => polled(started(), 10, healthy, poll([first], { areOffsetsUnknown: true })),
      { ...last, ageS: 10 },
    ],
    [
      'have partial sums if the coordinator has never returned all offsets',
      () => started(poll([first], { areOffsetsUnknown: true })),
      { lag: [90], lagSum: 90, incomplete: 1, commitSum: 10, members: 3 },
    ],
    [
      'stay with their partitions when a new topic shifts the rows',
      () => polled(started(), 20, grown, unlisted(grown)),
      { ...last, ageS: 20 },
    ],
    ['are held while no poll succeeds', () => started().tick(120_000), { ...last, ageS: 120 }],
    ['disappear if no poll succeeds for 2 minutes', () => started().tick(120_001), nothing],
    [
      'are current again after the failover',
      () => polled(polled(started(), 20, healthy, unlisted()), 10, healthy, calm),
      last,
    ],
    ['disappear with the group', () => polled(started(), 10, healthy, { ...unlisted(), knownIds: [] }), nothing],
    [
      'are not held for a recreated topic',
      () => polled(started().receives('topology', withoutT), 10, healthy, unlisted(), [5, 5]),
      { lag: [], members: 3, ageS: 10 },
    ],
    [
      'are not held for another cluster',
      () => polled(started(), 10, { ...healthy, clusterId: 'other' }, unlisted()),
      nothing,
    ],
  ])('%s', (_, store, expected) => {
    expect(shown(store())).toEqual(expected)
  })

  it('are not held for a topic that a reload has excluded', () => {
    const store = polled(started(), 10, healthy, unlisted())
    expect(shown(store, { wantsTopic: () => false })).toEqual({ lag: [], members: 3, ageS: 10 })
  })

  it('are not held for a source that a reload has disabled', () => {
    const store = started()
    store.store.removeSource('groups')
    expect(shown(store)).toEqual(nothing)
  })

  it('that describe verdicts are never held', () => {
    const text = exposition(polled(started(), 10, noCoordinator, unlisted(), [500, 600]).state)
    expect(text).not.toMatch(/^kafka_ha_consumergroup_(lag_seconds|state|retention_used_ratio)\{/m)
  })
})

it('marks the right sum as incomplete while the rows of another group are held', () => {
  const ofA = poll([first, [20, 200]], { id: 'a' })
  const before = { ...ofA, knownIds: ['a'], commits: { ...ofA.commits, layout: { ...ofA.commits.layout, ids: ['a'] } } }
  const text = exposition(
    polled(started(before), 10, healthy, { ...withRange(0, Infinity), knownIds: ['a', 'g'] }).state,
  )
  expect(Object.keys(series(text, 'kafka_consumergroup_lag_sum') ?? {})).toHaveLength(2)
  expect(Object.keys(series(text, 'kafka_ha_consumergroup_lag_sum_incomplete') ?? {})).toEqual([
    expect.stringContaining('consumergroup=g'),
  ])
})

it('holds no copy of a healthy cluster’s columns', () => {
  const { view, history } = polled(started(), 10, healthy, calm, [100, 200]).state
  expect(history.heldOffsets?.latest).toBe(view.offsets?.value.latest)
  expect(history.heldOffsets?.readAt).toBe(view.offsets?.value.observedAt)
  expect(history.heldGroups?.groups).toBe(calm.groups)
  expect(history.heldGroups?.layout).toBe(calm.commits.layout)
  expect(history.heldGroups?.lag).toBe(calm.commits.lag)
})

it.each([
  ['with consumers', 3, 1],
  ['without consumers', 0, 0],
])('counts a group %s at an offline partition as blocked only if it waits for Kafka', (_, members, blocked) => {
  const groups = poll([first, [20, unknown]], { members })
  const text = exposition(polled(started(groups), 120, offline, groups).state)
  expect(text).toContain('\nkafka_ha_stalled_consumergroups 0\n')
  expect(text).toContain(`\nkafka_ha_blocked_consumergroups ${blocked}\n`)
  expect(text.includes('"waiting_for_kafka"')).toBe(blocked === 1)
})

describe('the first scrape', () => {
  const starting = () => new TestStore({ sources: ['liveness', 'topology', 'groups'] }).pollsNothing('groups')
  const listed = () =>
    starting()
      .receives('liveness', liveness({ 1: up() }))
      .receives('topology', healthy)
  const allUp = liveness({ 1: up(), 2: up(), 3: up() })

  it.each<[string, () => TestStore, string[]]>([
    ['waits for the metadata', starting, ['topology']],
    ['waits for the groups', () => listed().receives('liveness', allUp), ['groups']],
    ['waits for all brokers to be probed', () => listed().receives('groups', calm), ['groups']],
    ['waits for their groups', () => listed().receives('groups', calm).pass(1).receives('liveness', allUp), ['groups']],
    ['does not wait after that', () => listed().receives('liveness', allUp).receives('groups', calm), []],
    ['does not wait if no broker responds', () => starting().receives('liveness', liveness({ 1: down() })), []],
    ['does not wait for a poll that has failed', () => listed().fails('groups'), []],
    ['does not wait after 20 s', () => starting().tick(20_000), []],
  ])('%s', (_, store, awaited) => {
    expect(awaitedPolls(store().state)).toEqual(awaited)
  })
})
