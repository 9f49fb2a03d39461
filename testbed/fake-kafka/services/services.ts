/**
 * What each service answers. None of this was recorded from a real service: a comment names the source of a behaviour,
 * and whatever has no source is an assumption. `owner/repository#1` is an issue or a pull request on GitHub.
 */
import { errorCodes } from '../../../src/collect/kafka/api.ts'
import {
  adminVersions,
  clientVersions,
  commonConfigs,
  inSync,
  kafka,
  replicated,
  retention,
  rotated,
  topicConfigs,
  withOffsetsTopic,
  type Service,
} from './service.ts'

const invalidRequest = 42

const msk: Service = {
  // Three replicas in three zones: docs.aws.amazon.com/msk/latest/developerguide/msk-default-configuration.html
  ...kafka,
  isManaged: true,
  racks: ['use1-az1', 'use1-az2', 'use1-az4'],
  // Assumed: the form of the host names, and that clients may not see the quorum.
  host: (id) => `b-${id}.mock.abc123.c2.kafka.us-east-1.amazonaws.com`,
  refuses: ['DescribeQuorum'],
}

/** Assumed: Apache Kafka's answers, with a ZooKeeper that the exporter cannot reach. */
const mskZookeeper: Service = {
  ...msk,
  versions: { ...adminVersions, LeaderAndIsr: [0, 7] },
  namesController: true,
  brokerConfigs: { ...commonConfigs, 'process.roles': '', 'zookeeper.session.timeout.ms': '18000' },
}

/** docs.aws.amazon.com/msk/latest/developerguide/serverless-config.html */
const settableOnMsk = [
  'cleanup.policy',
  'compression.type',
  'max.message.bytes',
  'message.timestamp.type',
  'retention.bytes',
  'retention.ms',
]

const mskExpress: Service = {
  // Three replicas and a min ISR of 2 are fixed, and a rack is a zone's id:
  // docs.aws.amazon.com/msk/latest/developerguide/msk-configuration-express-read-only.html
  ...msk,
  // Assumed: the same topic configs as on Serverless, and a visible quorum, so that both answers are tested.
  settableConfigs: settableOnMsk,
  refuses: [],
}

const mskServerless: Service = {
  isManaged: true,
  clusterId: kafka.clusterId,
  // The domain: Mongey/terraform-provider-kafka#451
  host: (id) => `b${id}-mock.c1.kafka-serverless.us-east-1.amazonaws.com`,
  // High ids, no racks, and the versions up to OffsetForLeaderEpoch: tchiotludo/akhq#1113
  // No DescribeLogDirs: provectus/kafka-ui#3261
  brokers: [153, 154, 155, 156],
  versions: {
    Produce: [7, 9],
    Fetch: [10, 12],
    ListOffsets: [5, 6],
    Metadata: [7, 11],
    OffsetFetch: [5, 7],
    DescribeGroups: [2, 5],
    ListGroups: [2, 4],
    ApiVersions: [2, 3],
    CreateTopics: [3, 7],
    OffsetForLeaderEpoch: [2, 4],
    DescribeConfigs: [2, 4],
  },
  // `loadBrokersConfig` in kafka-ui's source
  brokerConfigs: invalidRequest,
  settableConfigs: settableOnMsk,
  // Assumed: three replicas, a broker without partitions, and no visible offsets topic.
  topics: {
    orders: {
      configs: topicConfigs,
      place: (partition, brokers) => inSync(rotated(brokers.slice(0, 3), partition, 3)),
    },
  },
  outage: 'last_replica',
}

const confluentCloud: Service = {
  isManaged: true,
  // Assumed: Metadata has the id that Confluent's console shows.
  clusterId: 'lkc-mock00',
  bootstrapHost: 'pkc-mock0.us-east-1.aws.confluent.cloud',
  // DescribeLogDirs: tchiotludo/akhq#111
  refuses: ['DescribeLogDirs', 'ListPartitionReassignments'],
  // Assumed: all the rest. There is no DescribeQuorum and no offsets topic, and any broker is named as the controller.
  host: (id) => `b${id}-pkc-mock0.us-east-1.aws.confluent.cloud`,
  brokers: [0, 1, 2],
  racks: ['0', '1', '2'],
  versions: adminVersions,
  brokerConfigs: { 'auto.create.topics.enable': 'false' },
  topics: { orders: replicated(3) },
  outage: 'last_replica',
}

const placement = {
  version: 1,
  replicas: ['a', 'b', 'c'].map((rack) => ({ count: 1, constraints: { rack } })),
  observers: [{ count: 1, constraints: { rack: 'remote' } }],
}

/** Observers replicate outside the ISR: docs.confluent.io/platform/current/multi-dc-deployments/multi-region.html */
const confluentPlatform: Service = {
  ...kafka,
  brokers: [1, 2, 3, 4],
  racks: ['a', 'b', 'c', 'remote'],
  topics: withOffsetsTopic(
    {
      configs: { ...topicConfigs, 'confluent.placement.constraints': JSON.stringify(placement) },
      place(partition) {
        const synchronous = rotated([1, 2, 3], partition, 3)
        return { ...inSync(synchronous), replicas: [...synchronous, 4] }
      },
    },
    // Assumed: the config is empty on a topic without a placement.
    replicated(3, { ...topicConfigs, 'confluent.placement.constraints': '' }),
  ),
}

const aiven: Service = {
  ...kafka,
  isManaged: true,
  // Assumed: only the bootstrap server has a name, and the brokers advertise IP addresses.
  bootstrapHost: 'kafka-mock-project.a.aivencloud.com',
  topics: {
    ...kafka.topics,
    // One live broker as the only replica, always in epoch 0: InklessTopicMetadataTransformer.java in aiven/inkless
    // Assumed: the topic reports the brokers' min ISR of 2.
    diskless: {
      configs: { ...topicConfigs, 'diskless.enable': 'true' },
      place: (partition, brokers) => inSync(rotated(brokers, partition, 1), 0),
    },
  },
}

const googleDomain = 'mock.us-central1.managedkafka.mock-project.cloud.goog'

/** Apache Kafka in three zones: docs.cloud.google.com/managed-service-for-apache-kafka/docs/overview */
const googleCloud: Service = {
  ...kafka,
  isManaged: true,
  bootstrapHost: `bootstrap.${googleDomain}`,
  // Assumed: the names of the brokers and racks, and that clients may see the quorum.
  host: (id) => `broker-${id}.${googleDomain}`,
  racks: ['us-central1-a', 'us-central1-b', 'us-central1-c'],
}

const eventHubs: Service = {
  isManaged: true,
  // One broker, which is the controller and leads partitions without replicas:
  // the output of `kcat -L` in the README of difu's azure-terraform-eventhub
  brokers: [0],
  host: () => 'mock.servicebus.windows.net',
  namesController: true,
  topics: {
    orders: {
      configs: { ...retention, 'min.insync.replicas': '1' },
      place: () => ({ leader: 0, replicas: [], isr: [], epoch: -1 }),
    },
  },
  // oliveigah/klife#13, and Azure/azure-event-hubs-for-kafka#69 and #209
  versions: {
    Produce: [0, 7],
    Fetch: [4, 6],
    ListOffsets: [0, 8],
    Metadata: [0, 5],
    OffsetFetch: [0, 8],
    DescribeGroups: [0, 1],
    ListGroups: [0, 1],
    ApiVersions: [0, 1],
    CreateTopics: [0, 2],
    OffsetForLeaderEpoch: [0, 0],
    DescribeConfigs: [0, 2],
  },
  // `loadBrokersConfig` in kafka-ui's source
  brokerConfigs: errorCodes.unknownTopicOrPartition,
  // Azure/azure-event-hubs-for-kafka#100
  omitsEmptyGroups: true,
  // Assumed: the cluster id, the topic configs and the outage.
  clusterId: 'mock.servicebus.windows.net',
  outage: 'no_leader',
}

const redpanda: Service = {
  isManaged: false,
  // Every replica is always in sync, and a partition without a leader names its former leader:
  // src/v/kafka/server/handlers/metadata.cc in redpanda-data/redpanda, and redpanda-data/redpanda#1928
  outage: 'majority',
  // No min ISR: redpanda-data/console#441. Any replica may lead: redpanda-data/redpanda#1664
  topics: withOffsetsTopic({
    configs: retention,
    place: (partition, brokers) => ({ ...inSync(rotated(brokers, partition, 3)), replicas: brokers, isr: brokers }),
  }),
  // Assumed: all the rest.
  clusterId: 'redpanda.5a1c7d0e-3b52-4f6e-9d41-0c8e2f7b6a93',
  brokers: [0, 1, 2],
  racks: kafka.racks,
  namesController: true,
  versions: {
    ...clientVersions,
    Produce: [0, 7],
    Fetch: [4, 11],
    ListOffsets: [0, 4],
    Metadata: [0, 8],
    OffsetFetch: [1, 7],
    ListGroups: [0, 3],
    OffsetForLeaderEpoch: [0, 4],
    DescribeLogDirs: [0, 1],
    ListPartitionReassignments: [0, 0],
    ListTransactions: [0, 0],
  },
  brokerConfigs: { 'auto.create.topics.enable': 'false', 'default.replication.factor': '3' },
}

const warpstream: Service = {
  // The agents run in the user's account.
  isManaged: false,
  // The APIs, but not their versions: docs.warpstream.com/warpstream/reference/protocol-and-feature-support
  versions: { ...clientVersions, DescribeCluster: [0, 0], ListTransactions: [0, 0] },
  // Any agent serves any partition, and the named leader only spreads the load:
  // docs.warpstream.com/warpstream/kafka/reference/partition-assignment-strategies
  isStateless: true,
  topics: {
    orders: { configs: retention, place: (_, brokers, response) => inSync(rotated(brokers, response, 1), 0) },
  },
  // Assumed, after a third party's notes: the rack of every agent since v784.
  racks: Array.from({ length: 3 }, () => 'warpstream-fake-rack'),
  // The key: warpstreamlabs/terraform-provider-warpstream
  brokerConfigs: { 'warpstream.default.topic.type': 'classic' },
  // Assumed: the ids, a new leader in every response, one replica, a constant epoch and the outage.
  clusterId: 'vci_5a1c7d0e_3b52_4f6e_9d41_0c8e2f7b6a93',
  brokers: [418_207_113, 977_340_652, 1_730_915_284],
  outage: 'no_leader',
}

const automq: Service = {
  ...kafka,
  brokerConfigs: {
    ...kafka.brokerConfigs,
    // AutoMQConfig.java in AutoMQ's source
    'elasticstream.enable': 'true',
    // Assumed: all else is Apache Kafka's, with one replica everywhere.
    'default.replication.factor': '1',
    'min.insync.replicas': '1',
    'offsets.topic.replication.factor': '1',
    'transaction.state.log.min.isr': '1',
    'transaction.state.log.replication.factor': '1',
  },
  topics: withOffsetsTopic(replicated(1, { ...topicConfigs, 'min.insync.replicas': '1' })),
}

/** The mocked services by name. `kafka` is plain Apache Kafka, as a control. */
export const services = {
  kafka,
  msk,
  'msk-zookeeper': mskZookeeper,
  'msk-express': mskExpress,
  'msk-serverless': mskServerless,
  'confluent-cloud': confluentCloud,
  'confluent-platform': confluentPlatform,
  aiven,
  'google-cloud': googleCloud,
  'event-hubs': eventHubs,
  redpanda,
  warpstream,
  automq,
} satisfies Record<string, Service>
