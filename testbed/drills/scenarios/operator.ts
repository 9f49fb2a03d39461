/** Scenarios in which an operator changes topics, replicas, leaders and configs. */
import type { Reaction, Condition, Scenario, Step } from '../scenario.ts'
import {
  topicGone,
  topicSeen,
  healthy,
  movedTo,
  replicasGrow,
  caughtUp,
  elapsed,
  leadsNothing,
  hasLeader,
  unregistered,
} from '../conditions.ts'
import {
  addPartitions,
  deleteTopic,
  fill,
  reassign,
  verifyReassignment,
  electPreferredLeaders,
  setBrokerConfig,
  setTopicConfig,
} from '../cluster.ts'
import {
  BACK_TO_HEALTHY,
  STARTS_HEALTHY,
  ALL_PARTITIONS,
  healthyAgain,
  noOutageInStop,
  SHOWS_WITHOUT_1,
  WITHOUT_1,
} from './claims.ts'

const TOPIC = 'born-while-watched'

function seen(change: string, truth: Condition, partitions: number | 'absent'): Reaction {
  return {
    name: `${change} -> kafka_topic_partitions ${partitions}`,
    since: { act: change, truth },
    shows: {
      [`kafka_topic_partitions{topic="${TOPIC}"}`]: partitions,
      [`kafka_topic_partition_leader{topic="${TOPIC}",partition="0"}`]: partitions === 'absent' ? 'absent' : 'present',
    },
  }
}

function made(change: string, partitions: number, run: Extract<Step, { change: string }>['run']): readonly Step[] {
  return [
    { change, run },
    { until: topicSeen(TOPIC, partitions) },
    { stage: change, shows: { [`kafka_topic_partitions{topic="${TOPIC}"}`]: partitions } },
  ]
}

function deleted(change: string): readonly Step[] {
  return [
    { change, run: (cluster) => deleteTopic(cluster, TOPIC) },
    { until: topicGone(TOPIC) },
    { stage: change, shows: { [`kafka_topic_partitions{topic="${TOPIC}"}`]: 'absent' } },
  ]
}

const CHANGES: Scenario = {
  name: 'CHANGES',
  title: 'a topic is created, extended, deleted and created again',
  plan: 'loopback',
  steps: [
    STARTS_HEALTHY,
    ...made('create topic', 2, async (cluster) => {
      await cluster.createTopic({ name: TOPIC, partitions: 2, replicationFactor: 2 })
      await cluster.produce(TOPIC, 0, 5)
    }),
    ...made('add partitions', 5, (cluster) => addPartitions(cluster, TOPIC, 5)),
    ...deleted('delete topic'),
    ...made('create it again', 1, (cluster) => cluster.createTopic({ name: TOPIC, replicaAssignment: '3:1' })),
    ...deleted('delete it again'),
    ...BACK_TO_HEALTHY,
  ],
  reactions: [
    seen('create topic', topicSeen(TOPIC, 2), 2),
    seen('add partitions', topicSeen(TOPIC, 5), 5),
    seen('delete topic', topicGone(TOPIC), 'absent'),
    seen('create it again', topicSeen(TOPIC, 1), 1),
    seen('delete it again', topicGone(TOPIC), 'absent'),
  ],
}

const MOVING = 'moving'
/** Partition 0 gets a third replica, and partition 1 loses its leader's replica. */
const TARGET = [
  [1, 2, 3],
  [3, 1],
] as const
const BYTES = 11_000_000
/** A replication throttle so low that the reassignment lasts until the drill lifts it. */
const THROTTLE = 10_000

const REASSIGN: Scenario = {
  name: 'REASSIGN',
  title: 'a throttled reassignment: no partition counts as under-replicated',
  plan: 'loopback',
  steps: [
    STARTS_HEALTHY,
    {
      change: 'fill topic',
      run: async (cluster) => {
        await cluster.createTopic({ name: MOVING, replicaAssignment: '1:2,2:1' })
        for (const partition of [0, 1]) await fill(cluster, MOVING, partition, BYTES)
      },
    },
    { until: topicSeen(MOVING, 2) },
    { stage: 'before', shows: { kafka_ha_reassigning_partitions: 0 } },
    { change: 'reassign', run: (cluster) => reassign(cluster, MOVING, TARGET, THROTTLE) },
    {
      stage: 'moving',
      shows: {
        kafka_ha_reassigning_partitions: 2,
        kafka_ha_under_replicated_partitions: 0,
        [`kafka_topic_partition_under_replicated_partition{topic="${MOVING}",partition="0"}`]: 1,
      },
    },
    {
      change: 'lift the throttle',
      run: async (cluster) => {
        for (const { id } of cluster.brokers) await setBrokerConfig(cluster, id, {})
      },
    },
    { until: movedTo(MOVING, TARGET) },
    { until: healthy },
    {
      stage: 'moved',
      kafkaTools: { 'moving/0': { leader: 1, isr: [1, 2, 3] }, 'moving/1': { leader: 3, isr: [1, 3] } },
      shows: { kafka_ha_partitions: ALL_PARTITIONS + 2 },
    },
    { change: 'verify', run: (cluster) => verifyReassignment(cluster, MOVING, TARGET) },
    { change: 'delete topic', run: (cluster) => deleteTopic(cluster, MOVING) },
    { until: topicGone(MOVING) },
    ...BACK_TO_HEALTHY,
  ],
  reactions: [
    {
      name: 'Kafka reports new replicas -> kafka_ha_reassigning_partitions 2',
      since: { act: 'reassign', truth: replicasGrow(MOVING, 2) },
      shows: { kafka_ha_reassigning_partitions: 2 },
    },
    {
      name: 'the reassignment has finished -> kafka_ha_reassigning_partitions 0',
      since: { act: 'reassign', truth: movedTo(MOVING, TARGET) },
      shows: { kafka_ha_reassigning_partitions: 0 },
    },
  ],
  holds: [
    {
      name: 'nothing is under-replicated, before, during and after',
      since: { act: 'fill topic', edge: 'end' },
      until: 'delete topic',
      shows: { kafka_ha_under_replicated_partitions: 0 },
    },
    {
      name: 'no election is counted as unclean',
      since: { act: 'reassign' },
      until: 'delete topic',
      shows: { 'kafka_ha_leader_changes_total{reason="unclean"}': 0 },
    },
  ],
}

const ELECTED = 'elected'
const counted = (reason: string): string => `kafka_ha_leader_changes_total{reason="${reason}"}`

const ELECTIONS: Scenario = {
  name: 'ELECTIONS',
  title: 'a failover, a preferred election and an unclean one: each counted under its reason',
  plan: 'loopback',
  steps: [
    STARTS_HEALTHY,
    {
      change: 'create topic',
      run: async (cluster) => {
        await cluster.createTopic({ name: ELECTED, replicaAssignment: '1:2' })
        await cluster.produce(ELECTED, 0, 3)
      },
    },
    { until: topicSeen(ELECTED, 1) },
    { stage: 'the new topic has records', shows: { [counted('failover')]: 0 } },
    { act: 'kill', on: ['kafka1'] },
    { until: leadsNothing('1') },
    {
      stage: 'failed over',
      // Broker 1 led test-topic/2, three-replicas/0, elected/0 and some partitions of __consumer_offsets.
      shows: { [counted('failover')]: '> 0', [counted('preferred')]: 0, [counted('other')]: 0 },
    },
    { act: 'start', on: ['kafka1'] },
    { until: healthy },
    { change: 'preferred election', run: electPreferredLeaders },
    { until: hasLeader('elected/0', 1) },
    {
      stage: 'preferred leaders',
      shows: {
        kafka_ha_not_preferred_leader_partitions: 0,
        [counted('preferred')]: '> 0',
        [counted('other')]: 0,
        [counted('unclean')]: 0,
      },
    },
    { act: 'stop', on: ['kafka1'] },
    { until: unregistered(1) },
    { change: 'write to broker 2 alone', run: (cluster) => cluster.produce(ELECTED, 0, 2) },
    { act: 'kill', on: ['kafka2'] },
    { until: hasLeader('elected/0', -1) },
    { act: 'start', on: ['kafka1'], as: 'start the stale one' },
    { until: caughtUp },
    {
      stage: 'only a stale replica runs',
      kafkaTools: { 'elected/0': { leader: -1, isr: [2], offset: 'none' } },
      shows: {
        'kafka_ha_broker_awaited_partitions{broker="2"}': 2,
        'kafka_ha_broker_awaited_partitions{broker="1"}': 0,
        [counted('unclean')]: 0,
      },
    },
    // The controller elects the stale replica as soon as unclean elections are enabled.
    {
      change: 'allow unclean',
      run: (cluster) => setTopicConfig(cluster, ELECTED, 'unclean.leader.election.enable', 'true'),
    },
    { until: hasLeader('elected/0', 1) },
    // An unhealthy topic's configs are read every 15 s.
    { until: elapsed('allow unclean', 16) },
    {
      stage: 'two records are lost',
      kafkaTools: { 'elected/0': { leader: 1, isr: [1], offset: 3 } },
      shows: {
        [counted('unclean')]: 1,
        [counted('other')]: 0,
        'kafka_ha_broker_awaited_partitions{broker="2"}': 1,
      },
    },
    { act: 'start', on: ['kafka2'] },
    { until: healthy },
    { change: 'delete topic', run: (cluster) => deleteTopic(cluster, ELECTED) },
    { until: topicGone(ELECTED) },
    ...BACK_TO_HEALTHY,
  ],
  reactions: [
    {
      name: 'Kafka elects the stale replica -> counted as unclean',
      since: { act: 'allow unclean', truth: hasLeader('elected/0', 1) },
      shows: { [counted('unclean')]: 1 },
    },
    healthyAgain('start kafka2'),
  ],
}

const TWO = {
  kafka_ha_under_min_isr_partitions: 2,
  'kafka_ha_topic_min_insync_replicas{topic="test-topic"}': 2,
  'kafka_ha_broker_failure_margin{guarantee="acks_all",scope="all"}': -1,
  // A topic with replication factor 2 and min ISR 2 never tolerates a failure, so the scope `redundant` excludes it.
  'kafka_ha_broker_failure_margin{guarantee="acks_all",scope="redundant"}': 1,
  'kafka_ha_broker_failure_margin{guarantee="leader",scope="all"}': 0,
  'kafka_ha_partition_unhealthy_since_timestamp_seconds{topic="test-topic",partition="1",state="under_min_isr"}':
    'present',
  'kafka_ha_config_risk{scope="topic",name="test-topic",risk="min_isr_equals_rf"}': 1,
} as const

const ONE = {
  kafka_ha_under_min_isr_partitions: 0,
  'kafka_ha_topic_min_insync_replicas{topic="test-topic"}': 1,
  'kafka_ha_broker_failure_margin{guarantee="acks_all",scope="all"}': 0,
  'kafka_ha_config_risk{scope="topic",name="test-topic",risk="min_isr_equals_rf"}': 'absent',
} as const

function minIsr(value: string | undefined): Extract<Step, { change: string }>['run'] {
  return (cluster) => setTopicConfig(cluster, 'test-topic', 'min.insync.replicas', value)
}

function configShown(act: string, shows: Reaction['shows']): Reaction {
  return { name: `${act} -> shown`, since: { act, edge: 'end' }, shows }
}

const MINISR: Scenario = {
  name: 'MINISR',
  title: 'min.insync.replicas raised while a broker is down: acks=all writes are rejected',
  plan: 'loopback',
  steps: [
    STARTS_HEALTHY,
    { act: 'stop', on: ['kafka1'] },
    { until: unregistered(1) },
    { change: 'min ISR 2', run: minIsr('2') },
    { stage: 'two partitions under min ISR', kafkaTools: WITHOUT_1, shows: TWO },
    { change: 'min ISR back', run: minIsr(undefined) },
    { stage: 'two partitions at min ISR', kafkaTools: WITHOUT_1, shows: { ...SHOWS_WITHOUT_1, ...ONE } },
    { act: 'start', on: ['kafka1'] },
    ...BACK_TO_HEALTHY,
  ],
  reactions: [configShown('min ISR 2', TWO), configShown('min ISR back', ONE), healthyAgain('start kafka1')],
  holds: noOutageInStop('start kafka1'),
}

export const OPERATOR: readonly Scenario[] = [CHANGES, REASSIGN, ELECTIONS, MINISR]
