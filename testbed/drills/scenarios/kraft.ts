/**
 * Scenarios in which the KRaft quorum loses its active controller, then its majority. Without a majority the metadata
 * freezes and looks healthy.
 */
import type { Condition, Hold, Reaction, Moment, Scenario, Shown, Step } from '../scenario.ts'
import {
  elapsed,
  leadsNothing,
  quorumLost,
  serving,
  caughtUp,
  healthy,
  hasLeader,
  topicGone,
  topicSeen,
  unregistered,
} from '../conditions.ts'
import { controllerOf, partitionsBy } from '../truth.ts'
import {
  healthyAgain,
  backAnd,
  BACK_TO_HEALTHY,
  STARTS_HEALTHY,
  checkAgrees,
  controllerElected,
  sessionExpires,
  quorumBack,
  stoppedCleanly,
  dataPlaneStays,
  DATA_PLANE,
  NO_MARGIN,
} from './claims.ts'
import { deleteTopic } from '../cluster.ts'

const leads = ({ truth }: Moment): number => controllerOf(truth)
const ledByTheDead = ({ truth }: Moment): number => partitionsBy(truth, 'stopped', 'silent')

const QUORUM_OF_3: Shown = {
  'kafka_ha_quorum_configured_voters{kind="kraft"}': 3,
  'kafka_ha_quorum_majority{kind="kraft"}': 2,
  'kafka_ha_quorum_serving_voters{kind="kraft"}': 3,
  'kafka_ha_quorum_failure_margin{kind="kraft"}': 1,
  'kafka_ha_quorum_available{kind="kraft"}': 1,
  'kafka_ha_quorum_leader_id{kind="kraft"}': leads,
  kafka_ha_controller_id: leads,
  kafka_ha_controller_up: 1,
}

const QUORUM_OF_2: Shown = {
  ...QUORUM_OF_3,
  'kafka_ha_quorum_serving_voters{kind="kraft"}': 2,
  'kafka_ha_quorum_failure_margin{kind="kraft"}': 0,
}

const NO_QUORUM: Shown = {
  'kafka_ha_quorum_configured_voters{kind="kraft"}': 3,
  'kafka_ha_quorum_majority{kind="kraft"}': 2,
  'kafka_ha_quorum_failure_margin{kind="kraft"}': -1,
  'kafka_ha_quorum_available{kind="kraft"}': 0,
  'kafka_ha_quorum_leader_id{kind="kraft"}': -1,
  kafka_ha_controller_id: -1,
  kafka_ha_controller_up: 0,
}

const STARTS: readonly Step[] = [
  { until: serving(3) },
  { ...STARTS_HEALTHY, shows: { ...STARTS_HEALTHY.shows, ...QUORUM_OF_3 } },
  { find: 'controller' },
]

const ENDS: readonly Step[] = [{ until: serving(3) }, ...backAnd(QUORUM_OF_3)]

function lostAfter(act: string): Reaction {
  return {
    name: `${act} -> kafka_ha_quorum_available 0, no controller`,
    since: { act },
    shows: NO_QUORUM,
  }
}

function electedAfter(act: string): Reaction {
  return {
    name: `${act}: a new controller leads -> it is shown`,
    since: { act, truth: serving(2) },
    shows: { 'kafka_ha_quorum_leader_id{kind="kraft"}': leads, kafka_ha_controller_id: leads },
  }
}

const backAfter = (act: string): Reaction => quorumBack(act, QUORUM_OF_3)

/**
 * Kafka's frozen metadata has no leaderless partitions. The exporter must still report the dead leaders and the lost
 * margin.
 */
function frozen(act: string, until: string): Hold {
  return {
    name: `${act}: Kafka's metadata has frozen, and no margin is left`,
    since: { act },
    onceShown: true,
    until,
    shows: {
      'kafka_ha_quorum_available{kind="kraft"}': 0,
      kafka_ha_controller_up: 0,
      kafka_ha_leaderless_partitions: 0,
      kafka_ha_unreachable_leader_partitions: ledByTheDead,
      'kafka_ha_broker_failure_margin{guarantee="leader",scope="all"}': '<= 0',
      'kafka_ha_broker_failure_margin{guarantee="acks_all",scope="all"}': '<= 0',
    },
  }
}

/** Applies `verb` to the active controller and then to a second one, and finally `undo` to both. */
function twoControllersFail(
  verb: 'kill' | 'pause' | 'cut',
  undo: 'start' | 'resume' | 'heal',
  unit: 'kafka' | 'node',
): Pick<Scenario, 'steps' | 'reactions' | 'holds' | 'logs'> {
  const [first, both] = [`${verb} the controller`, `${verb} one more`]
  return {
    steps: [
      ...STARTS,
      { act: verb, on: [`${unit}$controller`], as: first },
      { until: serving(2) },
      { until: leadsNothing('$controller') },
      {
        stage: 'a new controller, the broker fenced',
        kafkaTools: 'none',
        shows: { ...QUORUM_OF_2, 'kafka_ha_quorum_elections_total{kind="kraft"}': '> 0' },
      },
      { act: verb, on: [`${unit}$other`], as: both },
      { until: quorumLost },
      checkAgrees('the quorum is lost', { allows: 'less' }),
      { until: elapsed(both, 15) },
      // Kafka's tools need an active controller.
      { stage: 'no quorum', kafkaTools: 'none', shows: NO_QUORUM },
      { act: undo, on: [`${unit}$controller`, `${unit}$other`], as: 'undo both' },
      ...ENDS,
    ],
    reactions: [electedAfter(first), lostAfter(both), backAfter('undo both'), healthyAgain('undo both')],
    holds: [frozen(both, 'undo both')],
    logs: [
      ...controllerElected(first, both),
      ...sessionExpires(first, both),
      { since: both, until: 'undo both', shows: ['kraft_raft_prospective'], never: ['kraft_controller_active'] },
      { since: 'undo both', shows: ['kraft_controller_active'] },
    ],
  }
}

const KRAFT_KILL: Scenario = {
  name: 'KRAFT-KILL',
  title: 'the active controller killed (-9), then a second one; both are also brokers',
  plan: 'loopback',
  mode: 'kraft',
  ...twoControllersFail('kill', 'start', 'kafka'),
}

const KRAFT_PAUSE: Scenario = {
  name: 'KRAFT-PAUSE',
  title: 'the active controller paused (SIGSTOP), then one more',
  plan: 'loopback',
  mode: 'kraft',
  ...twoControllersFail('pause', 'resume', 'kafka'),
}

const KRAFT_CUT: Scenario = {
  name: 'KRAFT-CUT',
  title: 'the node of the active controller cut off the network, then one more',
  plan: 'namespaces',
  mode: 'kraft',
  ...twoControllersFail('cut', 'heal', 'node'),
}

// The remaining scenarios cover separate controllers, an exporter without controller addresses, and eligible leader
// replicas.

const AVAILABLE = 'kafka_ha_quorum_available{kind="kraft"}'
const LOST_BY_SILENCE: Shown = { [AVAILABLE]: 0, kafka_ha_controller_up: 0 }
const quorumUnknownToSecond: Condition = {
  name: 'the second exporter does not know the quorum',
  holds: ({ second }) => second?.all('kafka_ha_quorum_available').length === 0,
}

/** The second exporter knows only the brokers. For it, the quorum is lost once they have not responded for 30 s. */
const KRAFT_SEPARATE: Scenario = {
  name: 'KRAFT-SEPARATE',
  title: 'two separate controllers killed (-9): Kafka keeps serving, but cannot fail over',
  plan: 'loopback',
  mode: 'kraft',
  controllers: 'separate',
  steps: [
    { secondExporter: { knows: 'brokers' } },
    ...STARTS,
    { stage: 'the second exporter sees the quorum', kafkaTools: 'none', secondShows: QUORUM_OF_3 },
    { act: 'kill', on: ['controller$controller'], as: 'kill the active one' },
    { until: serving(2) },
    {
      stage: 'a new controller',
      kafkaTools: STARTS_HEALTHY.kafkaTools ?? {},
      shows: { ...DATA_PLANE, ...QUORUM_OF_2 },
      secondShows: { [AVAILABLE]: 1, kafka_ha_controller_id: leads },
    },
    { act: 'kill', on: ['controller$other'], as: 'kill one more' },
    { until: quorumLost },
    { until: elapsed('kill one more', 15) },
    {
      stage: 'no quorum, all served',
      kafkaTools: 'none',
      shows: { ...DATA_PLANE, ...NO_QUORUM, ...NO_MARGIN },
      secondShows: { ...DATA_PLANE, ...LOST_BY_SILENCE },
    },
    { act: 'start', on: ['controller$controller', 'controller$other'], as: 'start both' },
    ...ENDS,
    { stage: 'the second exporter sees the quorum again', kafkaTools: 'none', secondShows: QUORUM_OF_3 },
  ],
  reactions: [
    lostAfter('kill one more'),
    // Brokers also respond late during an ordinary election, so a short time without a response must not count as a
    // lost quorum.
    {
      name: 'kill one more -> the quorum is unknown',
      since: { act: 'kill one more' },
      shows: { kafka_ha_quorum_available: 'absent' },
      of: 'second',
    },
    {
      name: 'kill one more: no response for 30 s -> kafka_ha_quorum_available 0',
      since: { act: 'kill one more' },
      notBeforeS: 25,
      shows: { [AVAILABLE]: 0 },
      of: 'second',
    },
    backAfter('start both'),
    healthyAgain('start both'),
    { ...healthyAgain('start both'), of: 'second' },
  ],
  holds: [
    dataPlaneStays('kill the active one', 'start both'),
    { ...dataPlaneStays('kill the active one', 'start both'), of: 'second' },
    {
      name: 'once the quorum is unknown, it is not shown as available again',
      since: { act: 'kill one more', truth: quorumUnknownToSecond },
      until: 'start both',
      given: { [AVAILABLE]: 'present' },
      shows: { [AVAILABLE]: 0 },
      of: 'second',
    },
  ],
  logs: [
    ...controllerElected('kill the active one', 'kill one more'),
    { since: 'kill one more', until: 'start both', never: ['kraft_controller_active', 'kraft_broker_fenced'] },
    { since: 'start both', shows: ['kraft_controller_active'] },
  ],
}

const ELIGIBLE = 'eligible'
const awaits = (twoControllersFail: number, three: number) => ({
  kafka_ha_leaderless_partitions: Math.max(twoControllersFail, three),
  'kafka_ha_broker_awaited_partitions{broker="2"}': twoControllersFail,
  'kafka_ha_broker_awaited_partitions{broker="3"}': three,
})

const AWAITS_2_AND_3 = {
  // The second partition is test-topic/0, whose last in-sync replica was broker 3.
  kafka_ha_leaderless_partitions: 2,
  'kafka_ha_broker_awaited_partitions{broker="2"}': 1,
  'kafka_ha_broker_awaited_partitions{broker="3"}': 2,
  'kafka_ha_broker_awaited_partitions{broker="1"}': 0,
} as const

const KRAFT_ELR: Scenario = {
  name: 'KRAFT-ELR',
  title:
    'both replicas of a partition go down in turn: a stopped replica stays eligible to lead, a killed one does not',
  plan: 'loopback',
  mode: 'kraft',
  // The quorum must survive the loss of two brokers.
  controllers: 'separate',
  steps: [
    ...STARTS,
    {
      change: 'create eligible',
      run: (cluster) =>
        cluster.createTopic({ name: ELIGIBLE, replicaAssignment: '3:2', config: { 'min.insync.replicas': '2' } }),
    },
    { until: topicSeen(ELIGIBLE, 1) },
    { act: 'stop', on: ['kafka2'] },
    { until: unregistered(2) },
    { act: 'stop', on: ['kafka3'] },
    { until: hasLeader(`${ELIGIBLE}/0`, -1) },
    { until: unregistered(2, 3) },
    { stage: 'leaderless, the ISR empty', kafkaTools: 'none', shows: { ...AWAITS_2_AND_3 } },
    { act: 'start', on: ['kafka2'] },
    { until: hasLeader(`${ELIGIBLE}/0`, 2) },
    {
      stage: 'broker 2 is elected although it was not in the ISR',
      kafkaTools: 'none',
      shows: {
        'kafka_topic_partition_leader{topic="eligible",partition="0"}': 2,
        'kafka_ha_leader_changes_total{reason="unclean"}': 0,
      },
    },
    { act: 'start', on: ['kafka3'] },
    { until: healthy },
    { act: 'stop', on: ['kafka2'], as: 'stop 2 again' },
    { until: unregistered(2) },
    { act: 'kill', on: ['kafka3'] },
    { until: hasLeader(`${ELIGIBLE}/0`, -1) },
    { until: unregistered(2, 3) },
    // test-topic/0 waits for broker 3. eligible/0 waits for broker 2, which stopped cleanly.
    {
      stage: 'broker 3 was killed',
      kafkaTools: 'none',
      shows: { ...awaits(1, 1), kafka_ha_leaderless_partitions: 2 },
    },
    { act: 'start', on: ['kafka3'], as: 'start the killed one' },
    { until: hasLeader('test-topic/0', 3) },
    { stage: 'broker 3 is back, but no longer eligible', kafkaTools: 'none', shows: awaits(1, 0) },
    { act: 'start', on: ['kafka2'], as: 'start the stopped one' },
    { until: healthy },
    { act: 'kill', on: ['kafka2'] },
    { until: unregistered(2) },
    { act: 'kill', on: ['kafka3'], as: 'kill 3 again' },
    { until: hasLeader(`${ELIGIBLE}/0`, -1) },
    { until: unregistered(2, 3) },
    { stage: 'both replicas were killed, so both are needed', kafkaTools: 'none', shows: awaits(1, 2) },
    { act: 'start', on: ['kafka2'], as: 'start the first' },
    { until: caughtUp },
    { stage: 'broker 2 is back, but no longer eligible', kafkaTools: 'none', shows: awaits(0, 2) },
    { act: 'start', on: ['kafka3'], as: 'start the second' },
    { until: healthy },
    { change: 'delete eligible', run: (cluster) => deleteTopic(cluster, ELIGIBLE) },
    { until: topicGone(ELIGIBLE) },
    ...BACK_TO_HEALTHY,
  ],
  reactions: [
    {
      name: 'stop kafka3: Kafka reports no leader -> both eligible replicas are awaited',
      since: { act: 'stop kafka3', truth: hasLeader(`${ELIGIBLE}/0`, -1) },
      shows: {
        'kafka_ha_broker_awaited_partitions{broker="2"}': '> 0',
        'kafka_ha_broker_awaited_partitions{broker="3"}': '> 0',
      },
    },
  ],
  logs: stoppedCleanly('stop kafka2', 'stop kafka3'),
}

export const KRAFT: readonly Scenario[] = [KRAFT_KILL, KRAFT_PAUSE, KRAFT_CUT, KRAFT_SEPARATE, KRAFT_ELR]
