import { expect, it } from 'vitest'
import type { Pod } from '../../../src/model/facts/pods.ts'
import { placeServers } from '../../../src/engine/tracking/pods.ts'
import {
  described,
  ensemble,
  follows,
  kraftQuorum,
  leads,
  notLeader,
  replica,
} from '../../../testbed/scenes/coordinators.ts'
import { down, liveness, topology, up } from '../../../testbed/scenes/facts.ts'
import { FakePods, pod } from '../../support/pods.ts'
import { TestStore } from '../../../testbed/scenes/state.ts'
import { cluster, outcome } from '../../../testbed/scenes/stops.ts'

const brokerAt = (host: string, port = 9092) =>
  new TestStore().receives('topology', topology({ brokers: [{ id: 1, host, port }] }))

function place({ store }: TestStore, pods: readonly Pod[]): readonly string[] {
  const placements = placeServers(store.state, new FakePods(pods))
  store.setPods({ placements, isWatched: true, readAt: 0 })
  return placements.flatMap((placement) => placement.pods.map(({ name }) => name))
}

const at = { addresses: ['10.0.0.7', 'fd00::7'] }
const onNode = (...ports: number[]) => ({ onNode: { hosts: ['node-1', '10.9.0.1'], ports, isHostNetwork: true } })

it.each<[why: string, host: string, pods: Pod[], found: string[]]>([
  ['by name', 'a.headless.kafka.svc', [pod('a'), pod('ab')], ['a']],
  ['not in another namespace', 'a.headless.staging.svc', [pod('a')], []],
  ['by spec.hostname', 'b.headless.kafka.svc', [pod('a', { hostname: 'b' })], ['a']],
  ['by address', '10.0.0.7', [pod('a', at), pod('10')], ['a']],
  ['by an IPv6 address as Java writes it', 'fd00:0:0:0:0:0:0:7', [pod('a', at)], ['a']],
  ['by a name that contains the address', '10-0-0-7.kafka.pod.cluster.local', [pod('a', at)], ['a']],
  ['by a reused address', '10.0.0.7', [pod('lost', { ...at, isTerminating: true }), pod('a', at)], ['a']],
  ['by its port on the node', '10.9.0.1', [pod('a', onNode(9092)), pod('b', onNode(9192))], ['a']],
  ['without a declared port', 'node-1', [pod('a', onNode()), pod('agent', { ...onNode(), workload: 'other' })], ['a']],
])("finds a broker's pod: %s", (_, host, pods, found) => {
  expect(place(brokerAt(host), pods)).toEqual(found)
})

it('finds no pod behind a NodePort', () => {
  expect(place(brokerAt('10.9.0.1', 31_000), [pod('ingress', onNode())])).toEqual([])
})

it('keeps the pod of a stopped broker whose address has gone to another pod', () => {
  const store = brokerAt('10.0.0.7').receives('liveness', liveness({ '10.0.0.7:9092': up() }))
  place(store, [pod('a', at)])
  store.receives('liveness', liveness({ '10.0.0.7:9092': down() }))
  expect(place(store, [pod('web', at), pod('a', { uid: 'new', addresses: ['10.0.0.8'] })])).toEqual(['a'])
})

it('a terminating ZooKeeper server blocks the stop of another ZooKeeper server, but not of a broker', () => {
  const store = cluster().receives('zookeeper', ensemble(leads(2), follows(), follows()))
  place(store, [pod('zk2', { isTerminating: true })])
  const answers = ['zookeeper=zk3', 'zookeeper=zk2', 'broker=1'].map((query) => outcome(store, query))
  expect(answers).toEqual(['no terminating', 'yes', 'yes'])
})

it('finds the pods of controllers that are known only by their addresses', () => {
  const voters = [100, 101, 102].map((id) => replica(id, 5))
  const store = cluster().receives('quorum', kraftQuorum([described(voters), notLeader, notLeader]))
  expect(place(store, [pod('c1'), pod('c2'), pod('c3')])).toEqual(['c1', 'c2', 'c3'])
})
