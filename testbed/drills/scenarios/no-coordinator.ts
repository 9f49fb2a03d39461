/** Scenarios in which brokers lose ZooKeeper: the metadata freezes, or an isolated broker reports stale leaders. */
import { elapsed, leadsNothing, majorityController, healthy } from '../conditions.ts'
import type { Moment, Scenario } from '../scenario.ts'
import { partitionsBy } from '../truth.ts'
import { healthyAgain, BACK_TO_HEALTHY, STARTS_HEALTHY, upAgain } from './claims.ts'
import { handlersFree } from '../cluster.ts'

const ledByTheDead = ({ truth }: Moment): number => partitionsBy(truth, 'stopped')
const ENSEMBLE = ['zk1', 'zk2', 'zk3'] as const

const FACT2: Scenario = {
  name: 'FACT2',
  title: 'all ZooKeeper servers killed, then the controller: the metadata freezes and looks healthy',
  plan: 'loopback',
  steps: [
    STARTS_HEALTHY,
    { find: 'controller' },
    { act: 'kill', on: ENSEMBLE, as: 'kill ensemble' },
    { seconds: 3, why: 'Kafka keeps serving without a quorum' },
    {
      stage: 'no quorum, all served',
      // kafka-topics reads topic configs as well, which brokers fetch from ZooKeeper.
      kafkaTools: 'none',
      shows: { kafka_ha_unavailable_partitions: 0, kafka_ha_under_replicated_partitions: 0, kafka_brokers: 3 },
    },
    { act: 'kill', on: ['kafka$controller'], as: 'kill controller' },
    { until: elapsed('kill controller', 5) },
    {
      stage: 'the metadata has frozen',
      // kafka-topics asks the controller for reassignments, and the controller is dead.
      kafkaTools: 'none',
      shows: {
        kafka_brokers: 3,
        'kafka_ha_broker_registered{broker="$controller"}': 1,
        'kafka_ha_broker_up{broker="$controller"}': 0,
        kafka_ha_leaderless_partitions: 0,
        kafka_ha_under_replicated_partitions: 0,
        kafka_ha_unreachable_leader_partitions: ledByTheDead,
        kafka_ha_unavailable_partitions: '> 0',
        kafka_ha_controller_up: 0,
      },
    },
    { until: elapsed('kill controller', 25) },
    { act: 'start', on: ENSEMBLE, as: 'start ensemble' },
    { until: leadsNothing('$controller') },
    { stage: 'the ensemble is back, Kafka has failed over', shows: { kafka_ha_unavailable_partitions: 0 } },
    { act: 'start', on: ['kafka$controller'], as: 'start controller' },
    ...BACK_TO_HEALTHY,
  ],
  reactions: [
    {
      name: 'kill controller -> kafka_ha_broker_up 0, its partitions unavailable',
      since: { act: 'kill controller' },
      shows: {
        'kafka_ha_broker_up{broker="$controller"}': 0,
        kafka_ha_unreachable_leader_partitions: ledByTheDead,
        kafka_ha_controller_up: 0,
      },
    },
    healthyAgain('start controller'),
  ],
  holds: [
    {
      name: 'partitions stay unavailable although the frozen metadata has a leader and a full ISR',
      since: { act: 'kill controller' },
      onceShown: true,
      until: 'start ensemble',
      shows: {
        kafka_ha_leaderless_partitions: 0,
        kafka_ha_unreachable_leader_partitions: ledByTheDead,
        kafka_ha_unavailable_partitions: '> 0',
        kafka_ha_controller_up: 0,
      },
    },
  ],
}

const DISAGREE = {
  'kafka_ha_source_disagreements{kind="leader"}': '> 0',
  'kafka_ha_source_disagreements{kind="controller"}': '> 0',
} as const

const ZOMBIE: Scenario = {
  name: 'ZOMBIE',
  title: 'the controller cut off from the other nodes but not from the exporter: it keeps claiming leadership',
  plan: 'namespaces',
  steps: [
    STARTS_HEALTHY,
    { seconds: 62, why: 'after a quiet minute the exporter is at calm pace when the election happens' },
    { find: 'controller' },
    { split: 'node$controller' },
    { until: majorityController },
    { until: leadsNothing('$controller') },
    { seconds: 2, why: 'a disagreement counts only after it has lasted for a poll interval' },
    {
      stage: 'two controllers, two leaders',
      // The tools might query the isolated broker.
      kafkaTools: 'none',
      shows: { ...DISAGREE, 'kafka_ha_controller_views{controller="$controller"}': 1 },
    },
    { until: elapsed('split', 40) },
    { rejoin: true },
    ...BACK_TO_HEALTHY,
  ],
  reactions: [
    {
      name: 'the majority has failed over -> disagreements on leaders and controller',
      since: { act: 'split', truth: leadsNothing('$controller') },
      shows: DISAGREE,
    },
    healthyAgain('rejoin'),
  ],
}

const LATE: Scenario = {
  name: 'LATE',
  title: 'the exporter starts while ZooKeeper is down, and again before the cluster: what it cannot know is absent',
  plan: 'loopback',
  steps: [
    { act: 'kill', on: ENSEMBLE, as: 'kill ensemble' },
    { seconds: 2, why: 'the brokers have lost their sessions, and serve' },
    { exporter: 'start' },
    { until: elapsed('start exporter', 25) },
    {
      stage: 'min.insync.replicas is unknown',
      kafkaTools: 'none',
      shows: {
        kafka_ha_partitions: 10,
        kafka_ha_topic_min_insync_replicas: 'absent',
        kafka_ha_under_min_isr_partitions: 'absent',
        kafka_ha_at_min_isr_partitions: 'absent',
        kafka_ha_single_isr_partitions: 0,
        'kafka_ha_broker_failure_margin{guarantee="leader",scope="all"}': 'present',
        'kafka_ha_broker_failure_margin{guarantee="acks_all",scope="all"}': 'absent',
        kafka_ha_broker_loss_unwritable_partitions: 'absent',
      },
    },
    // Without ZooKeeper, each DescribeConfigs request for a topic blocks one of a broker's request handlers.
    {
      examine: 'at most 1 of the request handlers waits for ZooKeeper',
      inspect: (cluster) => handlersFree(cluster, 1),
    },
    { act: 'start', on: ENSEMBLE, as: 'start ensemble' },
    ...BACK_TO_HEALTHY,
    { act: 'kill', on: ['node1', 'node2', 'node3'], as: 'kill everything' },
    { restartExporter: 'SIGTERM', as: 'restart the exporter' },
    { seconds: 5, why: 'a few failed polls' },
    {
      stage: 'no cluster yet',
      shows: {
        kafka_ha_cluster_reachable: 0,
        kafka_ha_controller_up: 0,
        kafka_brokers: 'absent',
        kafka_ha_partitions: 'absent',
        kafka_topic_partition_leader: 'absent',
        kafka_ha_broker_up: 'absent',
      },
    },
    { act: 'start', on: ENSEMBLE, as: 'start ensemble again' },
    { act: 'start', on: ['kafka1', 'kafka2', 'kafka3'], as: 'start brokers' },
    ...BACK_TO_HEALTHY,
  ],
  reactions: [
    {
      name: 'ZooKeeper serves again -> min.insync.replicas are known',
      since: { act: 'start ensemble', edge: 'end' },
      shows: {
        'kafka_ha_topic_min_insync_replicas{topic="test-topic"}': 1,
        kafka_ha_under_min_isr_partitions: 0,
        'kafka_ha_broker_failure_margin{guarantee="acks_all",scope="all"}': 1,
      },
    },
    {
      name: 'the cluster is healthy -> all brokers and partitions are shown',
      since: { act: 'start brokers', edge: 'end', truth: healthy },
      shows: { kafka_brokers: 3, kafka_ha_cluster_reachable: 1, kafka_ha_unavailable_partitions: 0 },
    },
    ...[1, 2, 3].map((id) => upAgain('start brokers', id)),
  ],
}

export const NO_COORDINATOR: readonly Scenario[] = [FACT2, ZOMBIE, LATE]
