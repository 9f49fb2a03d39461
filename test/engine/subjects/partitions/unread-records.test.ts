import { expect, it } from 'vitest'
import type { BrokerEnds } from '../../../../src/model/facts/topology.ts'
import { configs, down, liveness, offsets, topology, up, type PartitionSpec } from '../../../../testbed/scenes/facts.ts'
import { TestStore } from '../../../../testbed/scenes/state.ts'

const inSync: PartitionSpec = { leader: 1, replicas: [1, 2] }
const alone: PartitionSpec = { leader: 1, replicas: [1, 2], isr: [1] }

function ends(rows: readonly number[], end: readonly number[], readable: readonly number[]): BrokerEnds {
  const newestAt = new Float64Array(rows.length)
  return {
    rows: Int32Array.from(rows),
    logEndOffset: Float64Array.from(end),
    highWatermark: Float64Array.from(readable),
    newestTimestamp: newestAt,
  }
}

it.each<
  [
    why: string,
    partitions: readonly PartitionSpec[],
    dead: boolean,
    polled: BrokerEnds | undefined,
    expected: number | undefined,
  ]
>([
  ['none if all writes succeed, even without offsets', [inSync, inSync], false, undefined, 0],
  ['an in-sync replica is unreachable', [inSync, alone], true, ends([0, 1], [120, 50], [100, 50]), 20],
  ['too few replicas in sync, from Kafka 3.7 on', [inSync, alone], false, ends([1], [27_000], [40]), 26_960],
  [
    'too few replicas in sync before Kafka 3.7: the records are still readable',
    [alone],
    false,
    ends([0], [50], [50]),
    0,
  ],
  ['records written between the two requests do not count', [alone], false, ends([0], [50], [52]), 0],
  ['unknown before the leader is polled', [alone], false, undefined, undefined],
  [
    'the known ones, if another leader did not respond',
    [alone, alone],
    false,
    ends([0, 1], [50, Number.NaN], [9, 9]),
    41,
  ],
  ['unknown if no leader responded', [alone], false, ends([0], [Number.NaN], [9]), undefined],
  ['none for a leaderless partition', [{ leader: -1, replicas: [2] }], false, undefined, 0],
])('records that consumers cannot read: %s', (_, t, isDead, reported, expected) => {
  const answer = topology({ brokers: [1, 2], topics: { t } })
  const store = new TestStore()
    .receives('topology', answer)
    .receives('configs', configs({ t: 2 }))
    .receives('liveness', liveness({ 1: up(), 2: up() }))
    .receives('liveness', liveness({ 1: up(), 2: isDead ? down() : up() }))
    .repeatsMetadata()
  if (reported) store.receives('replicas', { layout: answer.partitions.layout, byBroker: new Map([[1, reported]]) })
  expect(store.state.judgement.unreadable).toBe(expected)
})

it('after a failover consumers stop where they did under the last leader', () => {
  const answer = topology({ brokers: [1, 2], topics: { t: [alone] } })
  const store = new TestStore()
    .receives('topology', answer)
    .receives('configs', configs({ t: 2 }))
    .receives('liveness', liveness({ 1: up(), 2: up() }))
    .receives('offsets', { ...offsets(answer, 0), latest: Float64Array.of(40) })
    .receives('replicas', { layout: answer.partitions.layout, byBroker: new Map([[1, ends([0], [90], [Number.NaN])]]) })
  expect(store.state.judgement.unreadable).toBe(50)
})
