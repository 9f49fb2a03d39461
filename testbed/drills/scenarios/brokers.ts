/** Scenarios in which brokers are stopped, killed and paused. */
import {
  caughtUp,
  elected,
  hasLeader,
  silent,
  unregistered,
  elapsed,
  leadsNothing,
  flowsAgain,
  stalled,
  written,
  noWriteFailed,
} from '../conditions.ts'
import type { Reaction, Hold, Moment, Scenario } from '../scenario.ts'
import {
  healthyAgain,
  BACK_TO_HEALTHY,
  checkAgrees,
  downAfterSilence,
  downBeforeExpiry,
  SHOWS_WITHOUT_1,
  SHOWS_WITHOUT_1_AND_2,
  STARTS_HEALTHY,
  upAgain,
  WITHOUT_1,
  WITHOUT_1_AND_2,
  brokerStarts,
  stoppedCleanly,
  brokerKilled,
  sessionExpires,
} from './claims.ts'
import { partitionsBy, unreachableIsrs } from '../truth.ts'

const AWAITS_2 = {
  'kafka_ha_broker_awaited_partitions{broker="2"}': 1,
  'kafka_ha_broker_awaited_partitions{broker="1"}': 0,
} as const

const B: Scenario = {
  name: 'B',
  title: 'brokers 1 and 2 stopped cleanly: one partition goes offline, and only broker 2 can restore it',
  plan: 'loopback',
  controllers: 'separate',
  steps: [
    STARTS_HEALTHY,
    { act: 'stop', on: ['kafka1'] },
    { until: unregistered(1) },
    {
      stage: 'broker 1 stopped',
      kafkaTools: WITHOUT_1,
      shows: { ...SHOWS_WITHOUT_1, 'kafka_ha_broker_down_reason{broker="1",reason="refused"}': 1 },
    },
    // The controlled shutdown cannot move partition 2, and retries for 15 to 20 s.
    { act: 'stop', on: ['kafka2'] },
    { until: unregistered(1, 2) },
    { stage: 'brokers 1 and 2 stopped', kafkaTools: WITHOUT_1_AND_2, shows: SHOWS_WITHOUT_1_AND_2 },
    { act: 'start', on: ['kafka1'] },
    { until: caughtUp },
    {
      stage: 'broker 1 is back, but test-topic/2 stays offline',
      kafkaTools: {
        'test-topic/0': { leader: 3, isr: [3], offset: 1 },
        'test-topic/1': { isr: [3, 1], offset: 6 },
        'test-topic/2': { leader: -1, isr: [2], offset: 'none' },
      },
      shows: {
        kafka_brokers: 2,
        kafka_ha_leaderless_partitions: 1,
        ...AWAITS_2,
        'kafka_ha_broker_failure_margin{guarantee="leader",scope="all"}': -1,
      },
    },
    { act: 'start', on: ['kafka2'] },
    ...BACK_TO_HEALTHY,
  ],
  reactions: [
    downAfterSilence('stop kafka1', 1),
    downAfterSilence('stop kafka2', 2),
    {
      name: 'broker 2 stops responding -> test-topic/2 unavailable, before Kafka reports it',
      since: { act: 'stop kafka2', truth: silent(2) },
      shows: {
        kafka_ha_unavailable_partitions: 1,
        'kafka_topic_partition_current_offset{topic="test-topic",partition="2"}': 3,
      },
    },
    {
      name: 'Kafka reports no leader for test-topic/2 -> leader -1, 1 leaderless',
      since: { act: 'stop kafka2', truth: hasLeader('test-topic/2', -1) },
      shows: {
        'kafka_topic_partition_leader{topic="test-topic",partition="2"}': -1,
        'kafka_topic_partition_current_offset{topic="test-topic",partition="2"}': 3,
        kafka_ha_leaderless_partitions: 1,
        kafka_ha_unavailable_partitions: 1,
      },
    },
    {
      name: 'Kafka reports no leader for test-topic/2 -> broker 2 is awaited',
      since: { act: 'stop kafka2', truth: hasLeader('test-topic/2', -1) },
      shows: AWAITS_2,
    },
    upAgain('start kafka1', 1),
    upAgain('start kafka2', 2),
    {
      name: 'test-topic/2 has a leader again -> nothing is awaited',
      since: { act: 'start kafka2', truth: hasLeader('test-topic/2', 2) },
      shows: { 'kafka_ha_broker_awaited_partitions{broker="2"}': 0, kafka_ha_leaderless_partitions: 0 },
    },
    healthyAgain('start kafka2'),
  ],
  holds: [
    {
      name: 'broker 2 stays awaited, whatever broker 1 does',
      since: { act: 'start kafka1' },
      until: 'start kafka2',
      shows: AWAITS_2,
    },
  ],
  logs: [
    ...stoppedCleanly('stop kafka1', 'stop kafka2'),
    ...stoppedCleanly('stop kafka2', 'start kafka1'),
    ...brokerStarts('start kafka1'),
    ...brokerStarts('start kafka2'),
  ],
}

const ledByTheDead = ({ truth }: Moment): number => partitionsBy(truth, 'stopped')

const C: Scenario = {
  name: 'C',
  title: 'broker 1, then broker 2 killed (-9): Kafka notices only when the session expires',
  plan: 'loopback',
  controllers: 'separate',
  steps: [
    STARTS_HEALTHY,
    { act: 'kill', on: ['kafka1'] },
    { until: leadsNothing('1') },
    {
      stage: 'broker 1 dead, Kafka has failed over',
      kafkaTools: WITHOUT_1,
      shows: {
        ...SHOWS_WITHOUT_1,
        // Every partition that broker 1 led has a new leader, and broker 1 has left nine ISRs.
        'kafka_ha_leader_changes_total{reason="failover"}': ({ acts }) =>
          acts.get('kill kafka1')?.leaders.filter((leader) => leader === 1).length ?? NaN,
        'kafka_ha_leader_changes_total{reason="preferred"}': 0,
        'kafka_ha_leader_changes_total{reason="unclean"}': 0,
        'kafka_ha_leader_changes_total{reason="other"}': 0,
        kafka_ha_isr_shrinks_total: 9,
        kafka_ha_isr_expands_total: 0,
        kafka_ha_controller_changes_total: ({ acts }) => Number(acts.get('kill kafka1')?.controller === 1),
      },
    },
    checkAgrees('one broker is dead'),
    { act: 'kill', on: ['kafka2'] },
    { until: hasLeader('test-topic/2', -1) },
    { until: leadsNothing('2') },
    { stage: 'brokers 1 and 2 dead', kafkaTools: WITHOUT_1_AND_2, shows: SHOWS_WITHOUT_1_AND_2 },
    checkAgrees('two brokers are dead', { allows: 'less' }),
    { act: 'start', on: ['kafka1', 'kafka2'], as: 'start both' },
    ...BACK_TO_HEALTHY,
  ],
  reactions: [
    downBeforeExpiry('kill kafka1', 1),
    {
      name: 'kill kafka1 -> kafka_ha_unreachable_leader_partitions, before Kafka elects new leaders',
      since: { act: 'kill kafka1' },
      before: leadsNothing('1'),
      shows: {
        kafka_ha_unreachable_leader_partitions: ledByTheDead,
        kafka_ha_leaderless_partitions: 0,
        kafka_ha_unavailable_partitions: '> 0',
        'kafka_topic_partition_leader{topic="test-topic",partition="2"}': 1,
        'kafka_topic_partition_current_offset{topic="test-topic",partition="2"}': 3,
      },
    },
    {
      name: 'Kafka has failed over -> nothing unavailable',
      since: { act: 'kill kafka1', truth: elected(leadsNothing('1'), 0) },
      shows: { kafka_ha_unavailable_partitions: 0, 'kafka_ha_broker_registered{broker="1"}': 0 },
    },
    {
      name: 'kill kafka2 -> kafka_ha_broker_up 0, its partitions unavailable, before the session expires',
      since: { act: 'kill kafka2' },
      before: unregistered(2),
      shows: {
        'kafka_ha_broker_up{broker="2"}': 0,
        kafka_ha_unreachable_leader_partitions: ledByTheDead,
        kafka_ha_unavailable_partitions: '> 0',
      },
    },
    {
      name: 'Kafka reports no leader for test-topic/2 -> leader -1, 1 leaderless',
      since: { act: 'kill kafka2', truth: elected(hasLeader('test-topic/2', -1), 1) },
      shows: {
        'kafka_topic_partition_leader{topic="test-topic",partition="2"}': -1,
        kafka_ha_leaderless_partitions: 1,
        kafka_ha_unreachable_leader_partitions: ledByTheDead,
      },
    },
    upAgain('start both', 1),
    upAgain('start both', 2),
    healthyAgain('start both'),
  ],
  logs: [
    ...brokerKilled('kill kafka1', 'kill kafka2'),
    ...brokerKilled('kill kafka2', 'start both'),
    ...brokerStarts('start both'),
  ],
}

/** Partitions that brokers 2 and 3 lead, and for which broker 1 is an in-sync follower. */
const FOLLOWED = ['three-replicas/1', 'three-replicas/2'] as const

const HUNG = {
  'kafka_ha_broker_up{broker="1"}': 0,
  'kafka_ha_broker_down_reason{broker="1",reason="hung"}': 1,
} as const

function hung(act: string): Reaction {
  return { name: `${act} -> kafka_ha_broker_up 0, hung`, since: { act }, shows: HUNG }
}

function staysHung(act: string, until: string): Hold {
  return { name: `${act}: broker 1 stays hung`, since: { act }, onceShown: true, until, shows: HUNG }
}

const PAUSE: Scenario = {
  name: 'PAUSE',
  title: 'broker 1 paused (SIGSTOP) for 25 s, so that acks=all writes stall; then paused again, and killed',
  plan: 'loopback',
  steps: [
    STARTS_HEALTHY,
    { writes: FOLLOWED },
    { until: written('writes', 3) },
    { claim: noWriteFailed },
    { act: 'pause', on: ['kafka1'] },
    { until: stalled(...FOLLOWED) },
    { until: flowsAgain(...FOLLOWED) },
    { writes: 'end' },
    { until: leadsNothing('1') },
    {
      stage: 'broker 1 hung, Kafka has failed over',
      kafkaTools: WITHOUT_1,
      shows: { ...SHOWS_WITHOUT_1, ...HUNG },
    },
    { until: elapsed('pause kafka1', 25) },
    { act: 'resume', on: ['kafka1'] },
    ...BACK_TO_HEALTHY,
    { act: 'pause', on: ['kafka1'], as: 'pause again' },
    { act: 'kill', on: ['kafka1'] },
    { until: unregistered(1) },
    { stage: 'broker 1 dead', kafkaTools: WITHOUT_1, shows: SHOWS_WITHOUT_1 },
    { act: 'start', on: ['kafka1'] },
    ...BACK_TO_HEALTHY,
  ],
  reactions: [
    hung('pause kafka1'),
    {
      name: 'pause kafka1 -> ISRs that contain broker 1 are unreachable, although their leaders are up',
      since: { act: 'pause kafka1' },
      shows: { kafka_ha_unreachable_isr_partitions: ({ truth }) => unreachableIsrs(truth) },
    },
    {
      name: 'stalled writes -> kafka_ha_unreachable_isr_partitions',
      since: { act: 'pause kafka1', truth: stalled(...FOLLOWED) },
      shows: { kafka_ha_unreachable_isr_partitions: '> 0' },
    },
    {
      name: 'writes succeed again -> no ISR is unreachable',
      since: { act: 'pause kafka1', truth: flowsAgain(...FOLLOWED) },
      shows: { kafka_ha_unreachable_isr_partitions: 0 },
    },
    {
      name: 'resume kafka1 -> kafka_ha_broker_up 1',
      since: { act: 'resume kafka1' },
      shows: { 'kafka_ha_broker_up{broker="1"}': 1 },
    },
    healthyAgain('resume kafka1'),
    hung('pause again'),
    {
      name: 'kill kafka1 -> the reason changes from hung to refused',
      since: { act: 'kill kafka1' },
      shows: { 'kafka_ha_broker_down_reason{broker="1",reason="refused"}': 1 },
    },
    upAgain('start kafka1', 1),
    healthyAgain('start kafka1'),
  ],
  holds: [staysHung('pause kafka1', 'resume kafka1'), staysHung('pause again', 'kill kafka1')],
  logs: [
    ...sessionExpires('pause kafka1', 'resume kafka1'),
    {
      since: 'resume kafka1',
      until: 'pause again',
      only: 'zookeeper',
      shows: ['zkc_session_expired', 'kafka_broker_registered'],
    },
    // Broker 1 leads nothing by now, so no election is logged.
    { since: 'pause again', until: 'start kafka1', only: 'zookeeper', shows: ['zk_session_expired'] },
    { since: 'pause again', until: 'start kafka1', never: ['kafka_signal'] },
    ...brokerStarts('start kafka1'),
  ],
}

/** The servers stay healthy, so their logs must not produce events. */
const CALM: Scenario = {
  name: 'CALM',
  title: 'a healthy cluster under writes: no false log event is counted',
  plan: 'loopback',
  steps: [
    STARTS_HEALTHY,
    { writes: ['three-replicas/0', 'three-replicas/1', 'three-replicas/2'] },
    { calm: 'calm' },
    { until: written('calm', 10) },
    { claim: noWriteFailed },
    { writes: 'end' },
    ...BACK_TO_HEALTHY,
  ],
  logs: [{ since: 'calm', nothingBut: [] }],
}

export const BROKERS: readonly Scenario[] = [B, C, PAUSE, CALM]
