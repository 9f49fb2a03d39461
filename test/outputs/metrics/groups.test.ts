import { describe, expect, it } from 'vitest'
import type { Groups } from '../../../src/model/facts/groups.ts'
import { configs, down, liveness, topology, up, type PartitionSpec } from '../../../testbed/scenes/facts.ts'
import { exposition, series, value } from '../../../testbed/scenes/exposition.ts'
import { startedAt, TestStore } from '../../../testbed/scenes/state.ts'

const led = (leader: number): PartitionSpec => ({ leader, replicas: [1, 2] })
const cluster = topology({ topics: { __consumer_offsets: [led(1), led(2)], t: [led(1), led(2)], u: [led(2)] } })
const { layout: partitions } = cluster.partitions
const secondsAgo = (seconds: number): number => startedAt.mono - seconds * 1_000

/** Two groups, coordinated by brokers 1 and 2. The second group has lost 5 records, and the end offset of its third partition is unknown. */
const groups: Groups = {
  groups: [
    { id: 'a"b', type: 'classic', state: 'Stable', members: 3, coordinator: 1 },
    { id: 'slow', type: 'consumer', state: 'Empty', members: 0, coordinator: 2 },
  ],
  commits: {
    layout: {
      ids: ['a"b', 'slow'],
      partitions,
      groupOf: Int32Array.of(0, 0, 1, 1, 1),
      partitionOf: Int32Array.of(2, 3, 2, 3, 4),
    },
    committed: Float64Array.of(100, 90, 5, 40, 1),
    end: Float64Array.of(100, 100, 100, 100, Number.NaN),
    start: Float64Array.of(10, 0, 10, 0, 0),
    lag: Float64Array.of(0, 10, 95, 60, Number.NaN),
    writtenAt: Float64Array.of(Number.NaN, secondsAgo(7), secondsAgo(3_600), secondsAgo(60), Number.NaN),
    lost: Float64Array.of(0, 0, 5, 0, Number.NaN),
    answeredBy: Int32Array.of(1, 2, 1, 2, -1),
  },
  knownIds: ['a"b', 'slow'],
  deniedCount: 0,
  omitted: 0,
}

const storeWithGroups = (): TestStore =>
  new TestStore()
    .receives('topology', cluster)
    .receives('liveness', liveness({ 1: up(), 2: up() }))
    .receives('groups', groups)

const shown = (store: TestStore, family: string, options = {}): Record<string, number> | undefined =>
  series(exposition(store.state, options), family)

describe('consumer groups', () => {
  it('have an offset and a lag for each partition, and sums for each topic', () => {
    const store = storeWithGroups()
    expect(shown(store, 'kafka_consumergroup_current_offset')).toEqual({
      'consumergroup=a"b,topic=t,partition=0': 100,
      'consumergroup=a"b,topic=t,partition=1': 90,
      'consumergroup=slow,topic=t,partition=0': 5,
      'consumergroup=slow,topic=t,partition=1': 40,
      'consumergroup=slow,topic=u,partition=0': 1,
    })
    expect(shown(store, 'kafka_consumergroup_lag')).toEqual({
      'consumergroup=a"b,topic=t,partition=0': 0,
      'consumergroup=a"b,topic=t,partition=1': 10,
      'consumergroup=slow,topic=t,partition=0': 95,
      'consumergroup=slow,topic=t,partition=1': 60,
    })
    // The end offset of topic u is unknown, so its sum is absent instead of too small.
    expect(shown(store, 'kafka_consumergroup_lag_sum')).toEqual({
      'consumergroup=a"b,topic=t': 10,
      'consumergroup=slow,topic=t': 155,
    })
    expect(shown(store, 'kafka_consumergroup_members')).toEqual({ 'consumergroup=a"b': 3, 'consumergroup=slow': 0 })
    expect(shown(store, 'kafka_ha_consumergroup_state')).toEqual({
      'consumergroup=a"b,state=Stable': 1,
      'consumergroup=slow,state=Empty': 1,
    })
  })

  it('have the age of their oldest unread record as lag in time, as of the poll', () => {
    expect(shown(storeWithGroups().tick(2_000), 'kafka_ha_consumergroup_lag_seconds')).toEqual({
      'consumergroup=a"b,topic=t,partition=0': 0,
      'consumergroup=a"b,topic=t,partition=1': 7,
      'consumergroup=slow,topic=t,partition=0': 3_600,
      'consumergroup=slow,topic=t,partition=1': 60,
    })
  })

  it('report their lost records and their share of the retention', () => {
    expect(shown(storeWithGroups(), 'kafka_ha_consumergroup_lost_records')).toEqual({
      'consumergroup=slow,topic=t,partition=0': 5,
    })
    expect(shown(storeWithGroups(), 'kafka_ha_consumergroup_retention_used_ratio')).toEqual({
      'consumergroup=a"b,topic=t,partition=0': 0,
      'consumergroup=a"b,topic=t,partition=1': 0.1,
      'consumergroup=slow,topic=t,partition=0': 1,
      'consumergroup=slow,topic=t,partition=1': 0.6,
    })
  })

  it('have no retention ratio with unlimited retention, and a ratio of 0 with nothing to read', () => {
    const { commits } = groups
    const writtenAt = commits.writtenAt.with(1, Infinity)
    const settings = configs({ t: 1, u: 1 })
    const store = storeWithGroups().receives('groups', { ...groups, commits: { ...commits, writtenAt } })
    const share = (): unknown => shown(store, 'kafka_ha_consumergroup_retention_used_ratio')
    store.receives('configs', settings)
    expect(share()).toMatchObject({
      'consumergroup=a"b,topic=t,partition=1': 0,
      'consumergroup=slow,topic=t,partition=0': 1,
    })
    const topics = new Map(
      [...settings.topics].map(([name, config]) => [
        name,
        { ...config, retentionMs: name === 't' ? Infinity : undefined },
      ]),
    )
    store.receives('configs', { ...settings, topics })
    expect(share()).toBeUndefined()
    expect(shown(store, 'kafka_ha_consumergroup_lag_seconds')).toMatchObject({
      'consumergroup=a"b,topic=t,partition=1': 0,
    })
  })

  it('have their lag in time to the millisecond', () => {
    const { commits } = groups
    const writtenAt = commits.writtenAt.map((at) => at - 1.234_567)
    const store = storeWithGroups().receives('groups', { ...groups, commits: { ...commits, writtenAt } })
    expect(shown(store, 'kafka_ha_consumergroup_lag_seconds')?.['consumergroup=slow,topic=t,partition=1']).toBe(60.001)
  })

  it('have a retention ratio by age for a recent batch that is the whole log', () => {
    const { commits } = groups
    const settings = configs({ t: 1, u: 1 })
    const retentionMs = 1_000_000
    const topics = new Map([...settings.topics].map(([name, config]) => [name, { ...config, retentionMs }]))
    const store = storeWithGroups()
    const writtenAt = commits.writtenAt.with(2, store.now.mono - retentionMs / 4)
    store
      .receives('configs', { ...settings, topics })
      .receives('groups', { ...groups, commits: { ...commits, writtenAt } })
    const share = shown(store, 'kafka_ha_consumergroup_retention_used_ratio')
    expect(share?.['consumergroup=slow,topic=t,partition=0']).toBeCloseTo(0.25)
  })

  it('have a negative lag and no age if their commit is beyond the log end, as in kafka-consumer-groups.sh', () => {
    const { commits } = groups
    const lost = {
      ...commits,
      end: commits.end.with(3, 15),
      lag: commits.lag.with(3, -25),
      writtenAt: commits.writtenAt.with(3, Number.NaN),
    }
    const store = storeWithGroups().receives('groups', { ...groups, commits: lost })
    const of = 'consumergroup=slow,topic=t,partition=1'
    expect(shown(store, 'kafka_consumergroup_lag')?.[of]).toBe(-25)
    for (const family of ['lag_seconds', 'retention_used_ratio']) {
      expect(shown(store, `kafka_ha_consumergroup_${family}`)).not.toHaveProperty([of])
    }
  })

  it('report their assigned partitions, and 0 for an abandoned topic', () => {
    const [first, second] = groups.groups
    if (first === undefined || second === undefined) expect.fail('no groups')
    const assignment = new Map([['u', [0, 1]]])
    const assigned = (...reported: Groups['groups']): unknown =>
      shown(
        storeWithGroups().receives('groups', { ...groups, groups: reported }),
        'kafka_ha_consumergroup_assigned_partitions',
      )
    expect(assigned({ ...first, assignment }, { ...second, assignment })).toEqual({
      'consumergroup=a"b,topic=t': 0,
      'consumergroup=slow,topic=t': 0,
      'consumergroup=slow,topic=u': 2,
    })
    // The family is absent if a group has no members, or if its assignment is unknown.
    expect(assigned(first, second)).toBeUndefined()
  })

  it('report records in partitions without a commit, and leave them out of the sums', () => {
    const { commits } = groups
    const committed = commits.committed.with(1, Number.NaN).with(4, Number.NaN)
    const lag = commits.lag.with(1, Number.NaN)
    const end = commits.end.with(4, 0)
    const store = storeWithGroups().receives('groups', { ...groups, commits: { ...commits, committed, lag, end } })
    expect(shown(store, 'kafka_ha_consumergroup_uncommitted_records')).toEqual({
      'consumergroup=a"b,topic=t,partition=1': 100,
    })
    expect(shown(store, 'kafka_consumergroup_lag_sum')).toEqual({
      'consumergroup=a"b,topic=t': 0,
      'consumergroup=slow,topic=t': 155,
    })
  })

  it('list their members', () => {
    const assignment = new Map([
      ['t', [1]],
      ['u', [0]],
    ])
    const memberList = [{ clientId: 'app-1', host: '/10.0.0.7', assignment }]
    const store = storeWithGroups().receives('groups', {
      ...groups,
      groups: groups.groups.map((group) => ({ ...group, memberList })),
    })
    store.receives('liveness', liveness({ 1: up(), 2: down() }))
    const wantsTopic = (topic: string): boolean => topic !== 't'
    expect(shown(store, 'kafka_ha_consumergroup_member', { wantsTopic })).toEqual({
      'consumergroup=a"b,topic=u,partition=0,client_id=app-1,host=10.0.0.7': 1,
    })
  })

  it('show only the worst partition with a granularity of topic or group', () => {
    const seconds = (groupGranularity: string): readonly string[] =>
      Object.keys(shown(storeWithGroups(), 'kafka_ha_consumergroup_lag_seconds', { groupGranularity }) ?? {})
    expect(seconds('topic')).toEqual([
      'consumergroup=a"b,topic=t,partition=1',
      'consumergroup=slow,topic=t,partition=0',
    ])
    expect(seconds('group')).toEqual(seconds('topic'))
    expect(shown(storeWithGroups(), 'kafka_consumergroup_lag', { groupGranularity: 'topic' })).toBeUndefined()
    expect(shown(storeWithGroups(), 'kafka_consumergroup_lag_sum', { groupGranularity: 'topic' })).toBeDefined()
  })

  it('lose their state as soon as their coordinator is down, and their lag in time as soon as the leader is', () => {
    const store = storeWithGroups().receives('liveness', liveness({ 1: up(), 2: down() }))
    expect(shown(store, 'kafka_ha_consumergroup_state')).toEqual({ 'consumergroup=a"b,state=Stable': 1 })
    expect(shown(store, 'kafka_ha_consumergroup_lag_seconds')).toEqual({ 'consumergroup=a"b,topic=t,partition=0': 0 })
  })

  it('are stalled while their partition of __consumer_offsets has no responding leader, even long after the last poll', () => {
    expect(value(exposition(storeWithGroups().state), 'kafka_ha_stalled_consumergroups')).toBe(0)
    // Both groups hash to partition 1 of the two partitions of __consumer_offsets.
    const store = storeWithGroups()
      .receives('liveness', liveness({ 1: up(), 2: down() }))
      .repeatsMetadata()
    expect(value(exposition(store.state), 'kafka_ha_stalled_consumergroups')).toBe(2)
    const later = store.tick(600_000)
    expect(Object.keys(shown(later, 'kafka_ha_consumergroup_stalled_since_timestamp_seconds') ?? {})).toEqual([
      'consumergroup=a"b,offsets_partition=1',
      'consumergroup=slow,offsets_partition=1',
    ])
  })

  it('report the duration of the longest stall, which restarts after a recovery', () => {
    const stalledSeconds = (store: TestStore): number | undefined =>
      shown(store, 'kafka_ha_trouble_seconds')?.['trouble=stalled_groups,broker=,kind=']
    const store = storeWithGroups()
    expect(stalledSeconds(store)).toBe(0)
    store
      .receives('liveness', liveness({ 1: up(), 2: down() }))
      .repeatsMetadata()
      .tick(20_000)
    expect(stalledSeconds(store)).toBe(20)
    store.receives('liveness', liveness({ 1: up(), 2: up() }))
    expect(stalledSeconds(store)).toBe(0)
    store
      .receives('liveness', liveness({ 1: up(), 2: down() }))
      .repeatsMetadata()
      .tick(3_000)
    expect(stalledSeconds(store)).toBe(3)
  })

  it('are absent, not 0, before the first poll', () => {
    const text = exposition(
      new TestStore().receives('topology', cluster).receives('liveness', liveness({ 1: up(), 2: up() })).state,
    )
    expect(value(text, 'kafka_ha_stalled_consumergroups')).toBeUndefined()
    expect(text).not.toMatch(/^kafka_consumergroup/m)
  })
})
