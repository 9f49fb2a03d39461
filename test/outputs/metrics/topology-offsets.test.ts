import { describe, expect, it } from 'vitest'
import { down, liveness, offsets, textOf, topology, up, type PartitionSpec } from '../../../testbed/scenes/facts.ts'
import { exposition, series } from '../../../testbed/scenes/exposition.ts'
import { TestStore } from '../../../testbed/scenes/state.ts'

const rf2 = (leader: number): PartitionSpec => ({ leader, replicas: [1, 2] })
const before = topology({ topics: { t: [rf2(1), rf2(2), rf2(-1)] } })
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
      'is present for every responding leader, and absent for a leaderless partition',
      storeWithOffsets(),
      { 't-0': 100, 't-1': 101 },
    ],
    [
      'disappears as soon as its leader is down',
      storeWithOffsets().receives('liveness', liveness({ 1: up(), 2: down('closed') })),
      { 't-0': 100 },
    ],
    [
      'stays when a broker that leads nothing is down',
      storeWithOffsets().receives('liveness', liveness({ 1: up(), 2: up(), 3: down() })),
      { 't-0': 100, 't-1': 101 },
    ],
    [
      'disappears when Kafka reports no leader',
      storeWithOffsets().receives('topology', topology({ topics: { t: [rf2(-1), rf2(2), rf2(-1)] } })),
      { 't-1': 101 },
    ],
    [
      'from the old leader is not shown for the new leader',
      storeWithOffsets().receives('topology', topology({ topics: { t: [rf2(2), rf2(2), rf2(-1)] } })),
      { 't-1': 101 },
    ],
    ['disappears when the topology is stale', storeWithOffsets().tick(15_001), {}],
    [
      'disappears when the offsets source is stale',
      storeWithOffsets().tick(10_000).receives('topology', before).tick(5_001),
      {},
    ],
    ['disappears when no broker responds', storeWithOffsets(liveness({ 1: down(), 2: down() })), {}],
    [
      'is not shown for an unregistered leader',
      storeWithOffsets().receives(
        'topology',
        topology({ brokers: [2], topics: { t: [{ leader: 9, replicas: [2] }] } }),
      ),
      {},
    ],
  ])('%s', (_, store, expected) => {
    expect(ends(store)).toEqual(expected)
  })

  it('stays with its partition when a new topic shifts the rows', () => {
    const grown = topology({ topics: { a: [rf2(1)], t: [rf2(1), rf2(2), rf2(-1), rf2(1)] } })
    expect(ends(storeWithOffsets().receives('topology', grown))).toEqual({ 't-0': 100, 't-1': 101 })
  })

  it('disappears with its topic', () => {
    expect(ends(storeWithOffsets().receives('topology', topology({ topics: { u: [rf2(1)] } })))).toEqual({})
  })

  it('goes stale per partition, even if another leader’s offsets are fresh', () => {
    const store = storeWithOffsets().tick(10_000).receives('topology', before)
    const renewed = offsets(before, store.now.mono)
    renewed.observedAt[1] = store.now.mono - 10_000
    store.receives('offsets', renewed)
    expect(ends(store)).toEqual({ 't-0': 100, 't-1': 101 })
    expect(ends(store.tick(5_001))).toEqual({ 't-0': 100 })
  })

  it('that a leader does not know (NaN) is absent; 0 is shown', () => {
    const store = storeWithOffsets()
    const columns = offsets(before, store.now.mono)
    columns.latest[0] = Number.NaN
    columns.latest[1] = 0
    expect(ends(store.receives('offsets', columns))).toEqual({ 't-1': 0 })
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

  it('is not shown if another cluster’s broker has the leader’s address', () => {
    const stranger = liveness({ [textOf(1)]: up({ clusterId: 'x' }), 2: up(), 3: up() })
    expect(ends(storeWithOffsets().receives('liveness', stranger))).toEqual({ 't-1': 101 })
  })
})
