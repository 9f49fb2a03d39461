/**
 * Scenarios in which ZooKeeper servers fail, alone or with their node. The first failure uses up the margin, the second
 * loses the quorum.
 */
import type { ExpectedFailover, Hold, LossCause, Reaction, Scenario, Step } from '../scenario.ts'
import { elapsed, quorumLost, serving, leadsNothing, unregistered } from '../conditions.ts'
import {
  healthyAgain,
  STARTS_HEALTHY,
  ensembleBack,
  ensembleLost,
  serverGone,
  sessionsStay,
  backWith3,
  dataPlaneStays,
  DATA_PLANE,
  sessionEnds,
  NONE_ENDED,
  NO_MARGIN,
  NO_QUORUM,
  quorumBack,
  quorumLostAfter,
  QUORUM_OF_2,
  servers,
  STARTS_WITH_3,
  downAfterSilence,
  downBeforeExpiry,
  SHOWS_WITHOUT_1,
  upAgain,
  WITHOUT_1,
  HEALTHY_WITHOUT_LOGS,
  brokerStarts,
  followerGone,
  sessionExpires,
  stoppedCleanly,
  QUORUM_OF_3,
  TWO_VOTERS,
  METADATA_FAMILIES,
} from './claims.ts'

/** The second exporter's failover records show what can be known without logs. */
const STARTS_WITH_SECOND: readonly Step[] = [
  { secondExporter: {} },
  { ...STARTS_WITH_3, secondShows: HEALTHY_WITHOUT_LOGS },
]

const WITHOUT_ZK1 = { ...QUORUM_OF_2, ...servers({ 1: 'unreachable' }) }

/** Kafka's tools are skipped: they read topic configs, and brokers block on ZooKeeper to fetch those. */
function withoutQuorum(state: 'unreachable' | 'hung', forS: number, since: string): readonly Step[] {
  return [
    { until: quorumLost },
    { until: elapsed(since, forS) },
    {
      stage: 'no quorum, all served',
      kafkaTools: 'none',
      shows: { ...DATA_PLANE, ...NO_QUORUM, ...NO_MARGIN, ...servers({ 1: state, 2: state, 3: 'not_serving' }) },
    },
  ]
}

/** Without a quorum no session can expire and no partition leader can be elected. */
function nothingMoves(act: string): Hold {
  return {
    name: `${act}: no partition changes its leader, and no session is counted as closed or expired`,
    since: { act },
    shows: {
      'kafka_ha_leader_changes_total{reason="failover"}': 0,
      'kafka_ha_leader_changes_total{reason="unclean"}': 0,
      ...sessionEnds(1, NONE_ENDED),
      ...sessionEnds(2, NONE_ENDED),
      ...sessionEnds(3, NONE_ENDED),
    },
  }
}

/** Stops or kills ZooKeeper server 1, then server 2. `forS` is how long the quorum stays lost. */
function oneThenTwo(act: 'stop' | 'kill', forS: number): Omit<Scenario, 'name' | 'title' | 'plan'> {
  const [first, second] = [`${act} zk1`, `${act} zk2`]
  return {
    steps: [
      ...STARTS_WITH_SECOND,
      { act, on: ['zk1'] },
      { until: serving(2) },
      {
        stage: `one server ${act === 'stop' ? 'down' : 'dead'}`,
        kafkaTools: STARTS_HEALTHY.kafkaTools ?? {},
        shows: { ...DATA_PLANE, ...WITHOUT_ZK1 },
        secondShows: WITHOUT_ZK1,
      },
      { act, on: ['zk2'] },
      ...withoutQuorum('unreachable', forS, second),
      { act: 'start', on: ['zk1', 'zk2'], as: 'start both' },
      ...backWith3(),
    ],
    reactions: [
      { name: `${first} -> margin 0, zk1 unreachable`, since: { act: first }, shows: WITHOUT_ZK1 },
      quorumLostAfter(second),
      quorumBack('start both'),
      healthyAgain('start both'),
    ],
    holds: [dataPlaneStays(first, 'start both'), nothingMoves(first)],
    logs: [
      ...serverGone(first, second),
      ...ensembleLost(second, 'start both'),
      ...sessionsStay(second, 'start both'),
      ...ensembleBack('start both'),
    ],
    // No broker is blamed. A ZooKeeper server has no controlled shutdown: from outside a stop and a kill look the same.
    failovers: [{ brokers: {}, zookeepers: [['unknown'], ['unknown']], faults: [first, second] }],
  }
}

const D: Scenario = {
  name: 'D',
  title: 'ZooKeeper server 1, then 2 stopped: the margin drops to 0, then the quorum is lost; Kafka keeps serving',
  plan: 'loopback',
  ...oneThenTwo('stop', 15),
}

const E: Scenario = {
  name: 'E',
  title: 'ZooKeeper server 1, then 2 killed (-9): Kafka keeps serving without a quorum',
  plan: 'loopback',
  ...oneThenTwo('kill', 10),
}

const E_PAUSE: Scenario = {
  name: 'E-PAUSE',
  title: 'ZooKeeper servers 1 and 2 paused (SIGSTOP): they accept connections but never respond',
  plan: 'loopback',
  // Sessions must outlast the pause. A leader expires overdue sessions until it notices that it has lost the quorum, and
  // the next quorum may commit those expiries.
  sessionTimeoutMs: 45_000,
  steps: [
    STARTS_WITH_3,
    { act: 'pause', on: ['zk1', 'zk2'], as: 'pause two' },
    ...withoutQuorum('hung', 20, 'pause two'),
    { act: 'resume', on: ['zk1', 'zk2'], as: 'resume two' },
    ...backWith3(),
  ],
  reactions: [
    quorumLostAfter('pause two'),
    {
      name: 'pause two -> both are hung',
      since: { act: 'pause two' },
      shows: servers({ 1: 'hung', 2: 'hung' }),
    },
    quorumBack('resume two'),
    healthyAgain('resume two'),
  ],
  holds: [dataPlaneStays('pause two', 'resume two'), nothingMoves('pause two')],
}

// Scenarios F to H act on a whole node, that is on both its broker and its ZooKeeper server.

const ZK1_GONE = { ...TWO_VOTERS, ...servers({ 1: 'unreachable' }) }
const CLOSED = { closed: 1, expired: 0 }
const EXPIRED = { closed: 0, expired: 1 }
const NO_SESSION_1 = { 'kafka_ha_broker_session{broker="1"}': 'absent' } as const

/**
 * A new ZooKeeper leader restarts all session timeouts. Node 1 must not be the leader, so that its failure causes no
 * election.
 */
const FOLLOWER_FIRST: readonly Step[] = [{ follower: 1 }, ...STARTS_WITH_SECOND]

function quorumGoesFirst(act: string): Reaction {
  return {
    name: `${act} -> one voter less, margin 0, its server unreachable, before Kafka fails over`,
    since: { act },
    before: unregistered(1),
    shows: { ...ZK1_GONE, 'kafka_ha_broker_registered{broker="1"}': 1 },
  }
}

function oneFailover(cause: LossCause, broken: string, repaired: string): readonly ExpectedFailover[] {
  return [{ brokers: { 1: { cause: [cause], between: [broken, repaired] } } }]
}

/** Node 1 is gone, and Kafka has failed over. */
function failedOver(stage: string, cause: LossCause): readonly Step[] {
  const counted = cause === 'clean_stop' ? CLOSED : EXPIRED
  return [
    { until: leadsNothing('1') },
    { recorded: { cause, brokers: [1] } },
    {
      stage,
      kafkaTools: WITHOUT_1,
      shows: {
        ...SHOWS_WITHOUT_1,
        ...ZK1_GONE,
        kafka_ha_controller_up: 1,
        ...NO_SESSION_1,
        ...sessionEnds(1, counted),
        ...sessionEnds(2, NONE_ENDED),
        ...sessionEnds(3, NONE_ENDED),
      },
    },
  ]
}

const F: Scenario = {
  name: 'F',
  title: 'node 1 stopped, broker first: its session is closed, so Kafka need not wait for it to expire',
  plan: 'loopback',
  steps: [
    ...STARTS_WITH_SECOND,
    { act: 'stop', on: ['node1'] },
    { until: unregistered(1) },
    { until: serving(2) },
    ...failedOver('node 1 stopped', 'clean_stop'),
    { act: 'start', on: ['node1'] },
    ...backWith3(sessionEnds(1, CLOSED)),
  ],
  reactions: [
    downAfterSilence('stop node1', 1),
    {
      name: 'stop node1: two voters are left -> margin 0',
      since: { act: 'stop node1', edge: 'end', truth: serving(2) },
      shows: ZK1_GONE,
    },
    upAgain('start node1', 1),
    quorumBack('start node1'),
    healthyAgain('start node1'),
  ],
  failovers: oneFailover('clean_stop', 'stop node1', 'start node1'),
  // The broker stops first, then the ZooKeeper server.
  logs: [
    ...stoppedCleanly('stop node1', 'start node1'),
    ...serverGone('stop node1', 'start node1'),
    ...brokerStarts('start node1'),
  ],
}

const G: Scenario = {
  name: 'G',
  title: 'node 1 killed (-9), with a ZooKeeper follower: ZooKeeper notices immediately, Kafka when the session expires',
  plan: 'loopback',
  steps: [
    ...FOLLOWER_FIRST,
    { act: 'kill', on: ['node1'] },
    ...failedOver('node 1 dead, Kafka has failed over', 'crash'),
    { act: 'start', on: ['node1'] },
    ...backWith3(sessionEnds(1, EXPIRED)),
  ],
  reactions: [
    quorumGoesFirst('kill node1'),
    downBeforeExpiry('kill node1', 1),
    upAgain('start node1', 1),
    quorumBack('start node1'),
    healthyAgain('start node1'),
  ],
  failovers: oneFailover('crash', 'kill node1', 'start node1'),
  announced: [{ broker: 1, act: 'kill node1' }],
  logs: [
    ...followerGone('kill node1', 'start node1'),
    // If broker 1 was connected to ZooKeeper server 1, no surviving server logs the lost client connection.
    { since: 'kill node1', until: 'start node1', shows: ['kafka_fetch_session_error'] },
    ...sessionExpires('kill node1', 'start node1'),
    ...brokerStarts('start node1'),
  ],
}

const H: Scenario = {
  name: 'H',
  title: 'node 1 cut off the network, with a ZooKeeper follower: connections time out instead of being refused',
  plan: 'namespaces',
  steps: [
    ...FOLLOWER_FIRST,
    { act: 'cut', on: ['node1'] },
    ...failedOver('node 1 cut off, Kafka has failed over', 'unreachable'),
    { until: elapsed('cut node1', 30) },
    { act: 'heal', on: ['node1'] },
    ...backWith3(sessionEnds(1, EXPIRED)),
  ],
  reactions: [
    {
      name: 'cut node1 -> kafka_ha_broker_up 0, its partitions unavailable',
      since: { act: 'cut node1' },
      shows: { 'kafka_ha_broker_up{broker="1"}': 0, kafka_ha_unavailable_partitions: '> 0' },
    },
    quorumGoesFirst('cut node1'),
    upAgain('heal node1', 1),
    quorumBack('heal node1'),
    healthyAgain('heal node1'),
  ],
  holds: [
    {
      name: 'node 1 stays down',
      since: { act: 'cut node1' },
      onceShown: true,
      until: 'heal node1',
      shows: { 'kafka_ha_broker_up{broker="1"}': 0, ...servers({ 1: 'unreachable' }) },
    },
  ],
  failovers: oneFailover('unreachable', 'cut node1', 'heal node1'),
  announced: [{ broker: 1, act: 'cut node1' }],
  logs: [
    ...followerGone('cut node1', 'heal node1'),
    ...sessionExpires('cut node1', 'heal node1'),
    // Broker 1 logs a session timeout only if it was connected to another node's ZooKeeper server, so that event is not
    // required.
    { since: 'cut node1', until: 'heal node1', shows: ['kafka_group_unloaded'] },
    { since: 'heal node1', shows: ['zkc_session_expired', 'kafka_broker_registered'] },
  ],
}

const WOKEN: Scenario = {
  name: 'WOKEN',
  title:
    'broker 1 killed, then the ZooKeeper leader paused and resumed: session timeouts restart, and the expiry counts once',
  plan: 'loopback',
  // With a shorter timeout, a broker connected to the paused server may lose its session before it reconnects.
  sessionTimeoutMs: 12_000,
  // For a moment, the `dump` of the resumed leader lists no sessions.
  whitelist: 'all',
  steps: [
    STARTS_WITH_3,
    { find: 'leader' },
    { act: 'kill', on: ['kafka1'] },
    { seconds: 1, why: 'the session of broker 1 starts to time out' },
    { act: 'pause', on: ['zk$leader'], as: 'pause the leader' },
    { until: serving(2) },
    { seconds: 3, why: 'the other servers elect a new leader' },
    { act: 'resume', on: ['zk$leader'], as: 'resume the leader' },
    { until: serving(3) },
    { until: leadsNothing('1') },
    {
      stage: 'broker 1 is unregistered, and the old leader follows',
      kafkaTools: WITHOUT_1,
      shows: {
        ...SHOWS_WITHOUT_1,
        ...QUORUM_OF_3,
        'kafka_ha_quorum_elections_total{kind="zookeeper"}': '> 0',
        'kafka_ha_broker_session_timeout_seconds{broker="2"}': '> 0',
        ...NO_SESSION_1,
        ...sessionEnds(1, EXPIRED),
        ...sessionEnds(2, NONE_ENDED),
        ...sessionEnds(3, NONE_ENDED),
      },
    },
    { act: 'start', on: ['kafka1'] },
    ...backWith3(sessionEnds(1, EXPIRED)),
  ],
  reactions: [upAgain('start kafka1', 1), healthyAgain('start kafka1')],
}

// Scenario I isolates every node from the others. One exporter reaches only node 3, and a second one runs inside node 1.

/** What the exporter that reaches only node 3 must show. */
const NODE_3_ALONE = {
  'kafka_ha_broker_up{broker="1"}': 0,
  'kafka_ha_broker_up{broker="2"}': 0,
  'kafka_ha_broker_up{broker="3"}': 1,
  ...servers({ 1: 'unreachable', 2: 'unreachable' }),
  // Partitions 0 and 2 have their leaders on the unreachable nodes. Their offsets are held.
  'kafka_topic_partition_current_offset{topic="test-topic",partition="0"}': 1,
  'kafka_topic_partition_current_offset{topic="test-topic",partition="1"}': 6,
  'kafka_topic_partition_current_offset{topic="test-topic",partition="2"}': 3,
  'kafka_ha_topic_held_age_seconds{topic="test-topic"}': '> 0',
} as const

/** What the exporter inside node 1 must show. It reaches only that node's servers. */
const NODE_1_ALONE = {
  kafka_ha_cluster_reachable: 1,
  'kafka_ha_broker_up{broker="1"}': 1,
  'kafka_ha_broker_up{broker="2"}': 0,
  'kafka_ha_broker_up{broker="3"}': 0,
  ...servers({ 2: 'unreachable', 3: 'unreachable' }),
  'kafka_topic_partition_current_offset{topic="test-topic",partition="0"}': 1,
  'kafka_topic_partition_current_offset{topic="test-topic",partition="1"}': 6,
  'kafka_topic_partition_current_offset{topic="test-topic",partition="2"}': 3,
  'kafka_ha_topic_held_age_seconds{topic="test-topic"}': '> 0',
} as const

/** The ZooKeeper server of node 1 detects the loss of its peers after syncLimit. */
const NODE_1_WITHOUT_QUORUM = {
  'kafka_ha_quorum_available{kind="zookeeper"}': 0,
  kafka_ha_controller_up: 0,
} as const

/** A leader checks its followers once per tick, so it can take syncLimit plus one tick to stop serving. */
const NODE_1_NOT_SERVING = servers({ 1: 'not_serving' })

const I: Scenario = {
  name: 'I',
  title: 'nodes 1 and 2 cut off: node 3 is isolated, and two exporters report what each side sees',
  plan: 'namespaces',
  steps: [
    { secondExporter: { inNode: 1 } },
    { ...STARTS_WITH_3, secondShows: { ...QUORUM_OF_3, kafka_brokers: 3, kafka_ha_unavailable_partitions: 0 } },
    { act: 'cut', on: ['node1', 'node2'], as: 'cut two' },
    { until: quorumLost },
    { until: elapsed('cut two', 15) },
    {
      stage: 'node 3 alone',
      // The tools would block on the unreachable brokers and on ZooKeeper.
      kafkaTools: 'none',
      shows: {
        ...NODE_3_ALONE,
        kafka_brokers: 3,
        kafka_ha_leaderless_partitions: 0,
        ...NO_QUORUM,
        ...servers({ 3: 'not_serving' }),
      },
      secondShows: { ...NODE_1_ALONE, ...NODE_1_WITHOUT_QUORUM, ...NODE_1_NOT_SERVING },
    },
    { until: elapsed('cut two', 25) },
    { act: 'heal', on: ['node1', 'node2'], as: 'heal two' },
    ...backWith3(),
    {
      stage: 'both exporters agree again',
      secondShows: { ...QUORUM_OF_3, kafka_brokers: 3, kafka_ha_unavailable_partitions: 0 },
    },
  ],
  reactions: [
    {
      name: 'cut two -> the series of nodes 1 and 2 are held or unreachable',
      since: { act: 'cut two' },
      shows: NODE_3_ALONE,
    },
    quorumLostAfter('cut two'),
    {
      name: 'cut two -> the series of nodes 2 and 3 are held or unreachable',
      since: { act: 'cut two' },
      shows: NODE_1_ALONE,
      of: 'second',
    },
    {
      name: 'cut two -> no quorum, no controller',
      since: { act: 'cut two' },
      shows: NODE_1_WITHOUT_QUORUM,
      of: 'second',
    },
    {
      name: 'cut two -> its server does not serve any more',
      since: { act: 'cut two' },
      shows: NODE_1_NOT_SERVING,
      of: 'second',
    },
    quorumBack('heal two'),
    healthyAgain('heal two'),
  ],
  holds: [
    {
      name: 'cut two: the leaders and ISRs in the metadata do not change',
      since: { act: 'cut two' },
      until: 'heal two',
      shows: {},
      keeps: METADATA_FAMILIES,
    },
    {
      name: 'nodes 1 and 2 stay unreachable',
      since: { act: 'cut two' },
      onceShown: true,
      until: 'heal two',
      shows: NODE_3_ALONE,
    },
    {
      name: 'nodes 2 and 3 stay unreachable, and there is no quorum',
      since: { act: 'cut two' },
      onceShown: true,
      until: 'heal two',
      shows: { ...NODE_1_ALONE, ...NODE_1_WITHOUT_QUORUM },
      of: 'second',
    },
    {
      name: 'its own server does not serve',
      since: { act: 'cut two' },
      onceShown: true,
      until: 'heal two',
      shows: NODE_1_NOT_SERVING,
      of: 'second',
    },
  ],
  logs: [
    ...followerGone('cut two', 'heal two'),
    ...ensembleLost('cut two', 'heal two'),
    { since: 'cut two', until: 'heal two', shows: ['zk_cnxn_not_running'] },
    ...ensembleBack('heal two'),
  ],
}

export const ENSEMBLE: readonly Scenario[] = [D, E, E_PAUSE, F, G, H, I, WOKEN]
