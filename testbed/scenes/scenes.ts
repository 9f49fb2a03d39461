/**
 * Named cluster states, from healthy to total outage, that the tests of metrics, the status and the web pages share.
 */
import {
  described,
  ensemble,
  dead,
  follows,
  notServing,
  kraftQuorum,
  leads,
  membership,
  notLeader,
  replica,
  silent,
  znodes,
} from './coordinators.ts'
import { configs, textOf, down, liveness, offsets, topology, up, type PartitionSpec } from './facts.ts'
import { logFile, logsOf } from './logs.ts'
import { TestStore } from './state.ts'

/** Three brokers in ZooKeeper mode with controller 1. Each scene supplies the partitions of `orders`. */
function cluster(orders: readonly PartitionSpec[], brokers = [1, 2, 3]) {
  const rf3 = (leader: number, replicas: readonly number[]): PartitionSpec => ({
    leader,
    replicas,
    isr: replicas.filter((id) => brokers.includes(id)),
  })
  return topology({
    brokers,
    topics: {
      orders,
      'pay.ments': [rf3(1, [1, 2, 3]), rf3(2, [2, 3, 1])],
      __consumer_offsets: [rf3(1, [1, 3, 2])],
    },
  })
}

const orders: readonly PartitionSpec[] = [
  { leader: 1, replicas: [1, 2, 3] },
  { leader: 2, replicas: [2, 3, 1] },
  { leader: 3, replicas: [3] },
]

const seeds = ['bootstrap.test:9092', textOf(1)]
const probes = (states: Parameters<typeof liveness>[0]) => liveness({ [seeds[0] ?? '']: up(), ...states })

const broker = {
  'zookeeper.session.timeout.ms': '18000',
  'replica.lag.time.max.ms': '30000',
  'offsets.topic.replication.factor': '1',
  'inter.broker.protocol.version': '2.6-IV0',
  'authorizer.class.name': '',
}
const settings = configs({ orders: 1, 'pay.ments': 2, __consumer_offsets: 1 }, {}, { 1: broker, 2: broker, 3: broker })

/** The exporter has started, and no source has reported yet. */
export function beforeAnything(): TestStore {
  const store = new TestStore({ seeds })
  store.counters.liveness.expect(['ApiVersions', 'Metadata'])
  store.counters.topology.expect(['ApiVersions', 'Metadata'])
  store.counters.offsets.expect(['ApiVersions', 'ListOffsets'])
  store.counters.reassignments.expect(['ApiVersions', 'ListPartitionReassignments'])
  store.counters.configs.expect(['ApiVersions', 'DescribeConfigs'])
  return store.tick(100)
}

export function healthy(): TestStore {
  const store = beforeAnything()
  for (let i = 0; i < 4; i++) for (const api of ['ApiVersions', 'Metadata']) store.counters.liveness.sent(api)
  for (const api of ['ApiVersions', 'Metadata']) store.counters.topology.sent(api)
  for (const api of ['ApiVersions', 'ListOffsets', 'ListOffsets']) store.counters.offsets.sent(api)
  const metadata = cluster(orders)
  store.receives('topology', metadata, 12).receives('liveness', probes({ 1: up(), 2: up(), 3: up() }), 3)
  store.receives('reassignments', { access: 'granted', partitions: [] }, 2).receives('configs', settings, 9)
  return store.receives('offsets', offsets(metadata, store.now.mono), 8).tick(1_000)
}

/** Drill C right after the kill: broker 3 is dead, and Kafka has not noticed. */
export function rightAfterTheKill(): TestStore {
  const store = healthy().pass(200)
  store.counters.liveness.failed(textOf(3), { reason: 'closed', detail: '' })
  store.counters.liveness.failed(textOf(3), { reason: 'refused', detail: '' })
  return store.receives('liveness', probes({ 1: up(), 2: up(), 3: down('refused') }), 4).repeatsMetadata()
}

/** Drill B: the only replica of orders-2 is down and Kafka has noticed. The other partitions have shrunk their ISRs. */
export function leaderless(): TestStore {
  // Kafka keeps the dead broker as leader and in the ISRs until its session expires.
  const store = rightAfterTheKill().pass(6_000).receives('topology', cluster(orders)).pass(12_000)
  const view = { brokerIds: [1, 2] }
  store.receives('liveness', liveness({ [seeds[0] ?? '']: up(view), 1: up(view), 2: up(view), 3: down('refused') }))
  const metadata = cluster(
    [
      { leader: 1, replicas: [1, 2, 3], isr: [1, 2] },
      { leader: 2, replicas: [2, 3, 1], isr: [2, 1] },
      { leader: -1, replicas: [3], isr: [3], offline: [3] },
    ],
    [1, 2],
  )
  store.receives('topology', metadata, 15)
  return store.receives('offsets', offsets(metadata, store.now.mono), 6).tick(500)
}

/** After drill B the remaining brokers fail too, and the last metadata has gone stale. */
export function totalOutage(): TestStore {
  const store = leaderless().pass(1_000)
  const dead = liveness({ [seeds[0] ?? '']: down('timeout'), 1: down('hung'), 2: down('no_route'), 3: down('refused') })
  store.receives('liveness', dead).pass(20_000)
  return store.receives('topology', undefined).receives('offsets', undefined).receives('liveness', dead).tick(100)
}

/** A healthy cluster whose ZooKeeper is watched. The server ids come from `/zookeeper/config`. */
function healthyEnsemble(): TestStore {
  const data = znodes({ membership: membership(3, 0, 0x1_0000_0000n) })
  const servers = ensemble(follows(5, 98), leads(2), follows(4, 7))
  return healthy().receives('znodes', data).receives('zookeeper', servers, 5).tick(1_000)
}

/** Drill E: two ZooKeeper servers are killed, and Kafka keeps serving. */
export function quorumLost(): TestStore {
  return healthyEnsemble()
    .pass(500)
    .receives('zookeeper', ensemble(dead(), dead(), notServing), 2)
    .tick(100)
}

/** A healthy KRaft cluster with separate controllers that the exporter queries directly. */
export function kraft(): TestStore {
  const store = beforeAnything()
  const metadata = cluster(orders)
  const live = up({ kraft: true, controllerId: 2 })
  const voters = [replica(3_001, 5_000, 0), replica(3_000, 5_000, 200), replica(3_002, 4_990, 400)]
  const brokers = [1, 2, 3].map((id) => replica(id, 4_999, 100))
  store.receives('topology', metadata, 12).receives('liveness', probes({ 1: live, 2: live, 3: live }), 3)
  store.receives('reassignments', { access: 'granted', partitions: [] }, 2).receives('configs', settings, 9)
  store.receives('quorum', kraftQuorum([notLeader, described(voters, 7, brokers), notLeader]), 4)
  return store.receives('offsets', offsets(metadata, store.now.mono), 8).tick(1_000)
}

/** Two of the three controllers are killed, and the brokers keep serving. */
function kraftQuorumLost(): TestStore {
  const store = kraft().pass(500)
  const gone = silent(store.now.mono, 'refused')
  return store.receives('quorum', kraftQuorum([notLeader, gone, gone]), 4).tick(500)
}

/** Every broker dies and no controllers are configured, so the exporter cannot learn the state of the quorum. */
function kraftTotalOutage(): TestStore {
  const store = beforeAnything()
  const metadata = cluster(orders)
  const live = up({ kraft: true, controllerId: 2 })
  const voters = [1, 2, 3].map((id) => replica(id, 5_000, 100 * (id - 1)))
  const gone = probes({ [seeds[0] ?? '']: down(), 1: down(), 2: down('closed'), 3: down('timeout') })
  store.receives('topology', metadata, 12).receives('liveness', probes({ 1: live, 2: live, 3: live }), 3)
  store.receives('reassignments', { access: 'granted', partitions: [] }, 2).receives('configs', settings, 9)
  store.receives('quorum', { ...kraftQuorum([], described(voters)), fenced: new Set<number>() }, 4)
  store.pass(1_000).receives('liveness', gone, 3).receives('quorum', undefined, 1)
  return store.tick(60_000).receives('liveness', gone, 3).tick(500)
}

/** Followed logs: the broker's log was rotated and reports an expired session, and another file is not readable. */
function followedLogs(): TestStore {
  const at = Date.UTC(2026, 10, 22, 11, 59, 59, 250)
  const logs = logsOf({
    files: [
      logFile('/var/log/kafka/controller.log', { up: false, failure: 'permission denied' }),
      logFile('/var/log/kafka/server.log', { bytes: 70_000, lagBytes: 120, rotations: 1, truncations: 1, cutLines: 2 }),
    ],
    lines: [
      { component: 'kafka', level: 'info', count: 400 },
      { component: 'kafka', level: 'warn', count: 12 },
      { component: 'kafka', level: 'error', count: 0 },
    ],
    events: [
      { component: 'kafka', event: 'zkc_session_expired', count: 1, lastAt: at },
      { component: 'controller', event: 'controller_elected', count: 0, lastAt: undefined },
    ],
    totalEvents: 1,
  })
  return healthy().receives('logs', logs, 3)
}

export const scenes = {
  'before-anything': beforeAnything,
  healthy,
  'c-right-after-the-kill': rightAfterTheKill,
  'b-leaderless': leaderless,
  'total-outage': totalOutage,
  'healthy-ensemble': healthyEnsemble,
  'quorum-lost': quorumLost,
  kraft,
  'kraft-quorum-lost': kraftQuorumLost,
  'kraft-total-outage': kraftTotalOutage,
  'followed-logs': followedLogs,
} as const
