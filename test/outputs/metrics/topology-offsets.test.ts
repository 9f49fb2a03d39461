import { describe, expect, it } from 'vitest'
import { down, liveness, offsets, textOf, topology, up, type PartitionSpec } from '../../../testbed/scenes/facts.ts'
import { exposition, series } from '../../../testbed/scenes/exposition.ts'
import { TestStore } from '../../../testbed/scenes/state.ts'

const rf2 = (leader: number): PartitionSpec => ({ leader, replicas: [1, 2] })
const before = topology({ topics: { t: [rf2(1), rf2(2), rf2(-1)] } })
const offline = topology({ topics: { t: [rf2(-1), rf2(2), rf2(-1)] } })
const allUp = liveness({ 1: up(), 2: up() })

function storeWithOffsets(probes = allUp): TestStore {
  const store = new TestStore().receives('topology', before).receives('liveness', probes)
  return store.receives('offsets', offsets(before, store.now.mono))
}

/** The log end offset of each partition. */
function ends(store: TestStore): Record<string, number> {
  const found = series(exposition(store.state), 'kafka_topic_partition_current_offset') ?? {}
  return Object.fromEntries(
    Object.entries(found).map(([labels, value]) => [labels.replace(/^topic=(.*),partition=/, '$1-'), value]),
  )
}

describe('an offset', () => {
  it.each<[why: string, TestStore, Record<string, number>]>([
    [
      'is present for every responding leader, and absent for a partition that was leaderless from the start',
      storeWithOffsets(),
      { 't-0': 100, 't-1': 101 },
    ],
    ['disappears 2 minutes after it was read', storeWithOffsets().tick(120_001), {}],
  ])('%s', (_, store, expected) => {
    expect(ends(store)).toEqual(expected)
  })

  const after2s = (): TestStore => storeWithOffsets().tick(2_000)
  it.each<[why: string, TestStore, ageS: number | undefined]>([
    ['is current while its leader responds', after2s(), undefined],
    [
      'is current when a broker that leads nothing is down',
      after2s().receives('liveness', liveness({ 1: up(), 2: up(), 3: down() })),
      undefined,
    ],
    ['is held when its leader is down', after2s().receives('liveness', liveness({ 1: up(), 2: down('closed') })), 2],
    ['is held when Kafka reports no leader', after2s().receives('topology', offline), 2],
    [
      'is held until a new leader reports it',
      after2s().receives('topology', topology({ topics: { t: [rf2(2), rf2(2), rf2(-1)] } })),
      2,
    ],
    ['is held when the topology is stale', storeWithOffsets().tick(120_000), 120],
    [
      'is held when the offsets source is stale',
      storeWithOffsets().tick(10_000).receives('topology', before).tick(6_000),
      16,
    ],
    ['is held when no broker responds', after2s().receives('liveness', liveness({ 1: down(), 2: down() })), 2],
    [
      'is held if another cluster’s broker has the leader’s address',
      after2s().receives('liveness', liveness({ [textOf(1)]: up({ clusterId: 'x' }), 2: up(), 3: up() })),
      2,
    ],
  ])('%s', (_, store, ageS) => {
    expect(ends(store)).toEqual({ 't-0': 100, 't-1': 101 })
    expect(series(exposition(store.state), 'kafka_ha_topic_held_age_seconds')?.['topic=t']).toBe(ageS)
  })

  it('is held for as long as a broker responds, and for 2 minutes after that', () => {
    const store = storeWithOffsets()
    for (let minute = 0; minute < 10; minute++) store.tick(60_000).receives('topology', offline)
    expect(ends(store)).toEqual({ 't-0': 100, 't-1': 101 })
    expect(ends(store.receives('topology', before).tick(120_000))).toEqual({ 't-0': 100, 't-1': 101 })
    expect(ends(store.tick(1))).toEqual({})
  })

  it('is not held for a recreated topic, another cluster or a disabled source', () => {
    const recreated = storeWithOffsets().receives('topology', topology({ topics: { u: [rf2(1)] } }))
    expect(ends(recreated.receives('topology', before))).toEqual({})
    expect(ends(storeWithOffsets().receives('topology', { ...before, clusterId: 'other' }))).toEqual({})
    const disabled = storeWithOffsets()
    disabled.store.removeSource('offsets')
    expect(ends(disabled)).toEqual({})
  })

  it('stays with its partition when a new topic shifts the rows', () => {
    const grown = topology({ topics: { a: [rf2(1)], t: [rf2(1), rf2(2), rf2(-1), rf2(1)] } })
    expect(ends(storeWithOffsets().receives('topology', grown))).toEqual({ 't-0': 100, 't-1': 101 })
  })

  it('disappears with its topic', () => {
    expect(ends(storeWithOffsets().receives('topology', topology({ topics: { u: [rf2(1)] } })))).toEqual({})
  })

  it('is held while only the offsets of another leader are fresh', () => {
    const store = storeWithOffsets().tick(10_000).receives('topology', before)
    const renewed = offsets(before, store.now.mono)
    renewed.observedAt[1] = store.now.mono - 10_000
    store.receives('offsets', renewed)
    expect(ends(store)).toEqual({ 't-0': 100, 't-1': 101 })
    expect(ends(store.tick(110_001))).toEqual({ 't-0': 100, 't-1': 101 })
  })

  it('is held if a new leader does not know it (NaN), but 0 is shown', () => {
    const store = storeWithOffsets()
    const columns = offsets(before, store.now.mono)
    columns.latest[0] = Number.NaN
    columns.latest[1] = 0
    expect(ends(store.receives('offsets', columns))).toEqual({ 't-0': 100, 't-1': 0 })
  })

  it('keeps every digit of a large value', () => {
    const store = storeWithOffsets()
    const columns = offsets(before, store.now.mono)
    columns.latest[0] = 9_007_199_254_740_991
    store.receives('offsets', columns)
    expect(exposition(store.state)).toContain(
      'kafka_topic_partition_current_offset{topic="t",partition="0"} 9007199254740991\n',
    )
  })
})
