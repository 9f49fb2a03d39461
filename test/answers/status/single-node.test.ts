/** One KRaft node that goes down, and returns with its disk or with an empty one. */
import { expect, it } from 'vitest'
import type { Topology } from '../../../src/model/facts/topology.ts'
import { headlineOf } from '../../../src/answers/status/findings.ts'
import { described, kraftQuorum, replica } from '../../../testbed/scenes/coordinators.ts'
import { down, liveness, topology, up } from '../../../testbed/scenes/facts.ts'
import { TestStore } from '../../../testbed/scenes/state.ts'
import { offsetsWith } from '../../support/stalls.ts'
import { IncidentLog } from '../../../src/answers/incidents/incident-log.ts'
import { answerText } from '../../../src/answers/may-stop/stop-text.ts'
import { judgeStop } from '../../../src/answers/may-stop/may-stop.ts'
import { noServers } from '../../../src/engine/questions/what-if/processes.ts'

const withOrders = (id: string) =>
  topology({ brokers: [1], topics: { orders: [{ leader: 1, replicas: [1], epoch: 0 }] }, topicIds: { orders: id } })
const empty = topology({ brokers: [1], topics: {} })

/**
 * Plays the polls of a running node. The topology arrives last, because after a total outage its source holds back a
 * topology that lacks partitions.
 */
function serve(store: TestStore, listed: Topology, logEnd: number): TestStore {
  for (let second = 0; second < 5; second++) {
    store.pass(1_000).receives('liveness', liveness({ 1: up({ kraft: true, brokerIds: [1] }) }))
    store.receives('quorum', kraftQuorum([], described([replica(1, logEnd + second, 0)])))
  }
  return store.receives('topology', listed).pass(1_000).receives('topology', listed)
}

function stopped(store = new TestStore()): TestStore {
  serve(store, withOrders('old'), 500)
  const offsets = offsetsWith(store.state.history.topology ?? empty, store.now.mono, {})
  store.receives('offsets', { ...offsets, earliest: Float64Array.of(10), leaderEpoch: Int32Array.of(0) })
  for (let second = 0; second < 20; second++) store.pass(1_000).receives('liveness', liveness({ 1: down('refused') }))
  return store
}

it('gets the advice to start it, with no mention of other brokers or ISRs', () => {
  expect(headlineOf(stopped().state).advice).toMatchInlineSnapshot(
    `"Start broker 1. Keep broker 1's disk: an empty one can lose acknowledged records."`,
  )
})

it.each<[why: string, listed: Topology, logEnd: number, lost: number | undefined]>([
  ['the same disk', withOrders('old'), 600, undefined],
  ['the same disk, with the topic deleted or hidden', empty, 600, undefined],
  ['an empty disk with the same cluster id', empty, 10, 90],
  ['an empty disk, on which a producer has created the topic again', withOrders('new'), 10, 90],
  ['an empty disk with a new cluster id', { ...empty, clusterId: 'new' }, 600, 90],
  ['a switch to a cluster that has the topic', { ...withOrders('new'), clusterId: 'new' }, 600, undefined],
  ['a new cluster id with the same topic id', { ...withOrders('old'), clusterId: 'new' }, 600, undefined],
  ['a response without a cluster id', { ...empty, clusterId: undefined }, 600, undefined],
  ['a standby cluster at other addresses', { ...topology({ brokers: [7] }), clusterId: 'new' }, 10, undefined],
])('counts the lost records after %s', (_, listed, logEnd, lost) => {
  const { state } = serve(stopped(), listed, logEnd)
  expect(state.judgement.dataLoss.truncatedRecords.get('orders')).toBe(lost)
})

it('has a quorum at once when its epoch starts again', () => {
  const { judgement } = stopped()
    .receives('quorum', kraftQuorum([], described([replica(1, 10, 0)], 1)))
    .tick(1_500).state
  expect(judgement.quorums.get('kraft')).toMatchObject({ available: true, epoch: 1 })
  expect(judgement.disagreements.get('quorum')).toBe(0)
})

it('an incident that ends with a new cluster id does not claim that the records were checked', () => {
  const store = new TestStore()
  const { recorder } = new IncidentLog(store.store)
  for (const logEnd of [200, 300, 400]) serve(store, withOrders('old'), logEnd)
  serve(stopped(store), { ...withOrders('new'), clusterId: 'new' }, 600)
  expect(recorder.current?.dataLoss).toMatchObject({ check: 'pending', records: 0 })
  expect(recorder.current?.notes.join()).toContain('another cluster')
})

it('may-stop does not ask for other controllers', () => {
  const { state } = stopped()
  expect(answerText(state, judgeStop(state, { ...noServers, brokers: new Set([1]) }))).toMatchInlineSnapshot(
    `"Not known: the exporter cannot reach broker 1, and Kafka has not confirmed that it is down; broker 1 holds the only replica of orders-0. It may still serve clients: check the process and the network path. Keep the disk: an empty or a new one loses these records. To proceed anyway: --accept=only-copy --accept=unreachable --accept=unproven-quorum."`,
  )
})
