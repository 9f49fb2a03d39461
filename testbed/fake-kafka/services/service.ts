/** What a mock of a Kafka service consists of, and the values of Apache Kafka from which the services differ. */
import type { TlsOptions } from 'node:tls'
import type { ApiName } from '../../../src/collect/kafka/api.ts'

export type Versions = Readonly<Partial<Record<ApiName | 'LeaderAndIsr', readonly [number, number]>>>
export type Values = Readonly<Record<string, string>>

export interface Placement {
  readonly leader: number
  readonly replicas: readonly number[]
  readonly isr: readonly number[]
  readonly epoch: number
}

export interface Topic {
  readonly configs: Values
  /** Places a partition on brokers. `response` counts the Metadata responses, for services whose answer varies. */
  readonly place: (partition: number, brokers: readonly number[], response: number) => Placement
  /** A broker whose replicas of this topic copy nothing. */
  readonly stuckOn?: number
}

export interface Service {
  /** Whether the provider runs the brokers, so that the user cannot start one. */
  readonly isManaged: boolean
  readonly clusterId: string
  readonly brokers: readonly number[]
  /** Default: 127.0.0.1. */
  readonly host?: (id: number) => string
  /** Default: a broker's host. */
  readonly bootstrapHost?: string
  /** Default: the brokers listen without TLS. */
  readonly tls?: TlsOptions
  readonly racks?: readonly string[]
  readonly versions: Versions
  /** Whether Metadata names the real controller. KRaft brokers name any broker. */
  readonly namesController?: boolean
  /** The configs, or the error code of DescribeConfigs. */
  readonly brokerConfigs: Values | number
  /** The APIs that are answered with CLUSTER_AUTHORIZATION_FAILED, whatever the ACLs. */
  readonly refuses?: readonly ('DescribeLogDirs' | 'DescribeQuorum' | 'ListPartitionReassignments')[]
  /** The group `billing` reads `orders`. */
  readonly topics: { readonly orders: Topic } & Readonly<Record<string, Topic>>
  /** Whether each broker answers for every partition and group. */
  readonly isStateless?: boolean
  readonly omitsEmptyGroups?: boolean
  /** The only configs that CreateTopics accepts. Default: all. */
  readonly settableConfigs?: readonly string[]
  /**
   * How `orders-0` goes offline.
   *
   * - `last_replica`: its last in-sync replica dies. The broker's other partitions fail over.
   * - `no_leader`: it has no leader, and all brokers respond.
   * - `refusal`: Metadata names a leader, but every broker refuses the partition.
   * - `majority`: all brokers but one die, and Metadata still names the former leaders.
   */
  readonly outage: 'last_replica' | 'no_leader' | 'refusal' | 'majority'
}

/** `count` brokers, beginning with the one at `first`. */
export function rotated(brokers: readonly number[], first: number, count: number): readonly number[] {
  return Array.from({ length: count }, (_, i) => brokers[(first + i) % brokers.length] ?? -1)
}

export function inSync(replicas: readonly number[], epoch = 1): Placement {
  return { leader: replicas[0] ?? -1, replicas, isr: replicas, epoch }
}

export const retention: Values = { 'cleanup.policy': 'delete', 'retention.ms': '604800000', 'retention.bytes': '-1' }

export const topicConfigs: Values = {
  ...retention,
  'min.insync.replicas': '2',
  'unclean.leader.election.enable': 'false',
}

export function replicated(factor: number, configs = topicConfigs): Topic {
  return { configs, place: (partition, brokers) => inSync(rotated(brokers, partition, factor)) }
}

export function withOffsetsTopic(orders: Topic, offsets = orders): Service['topics'] {
  return { orders, __consumer_offsets: { ...offsets, configs: { ...offsets.configs, 'cleanup.policy': 'compact' } } }
}

/** What producers, consumers and topic tools need, in the versions of Kafka 3.9. */
export const clientVersions: Versions = {
  Produce: [0, 11],
  Fetch: [0, 17],
  ListOffsets: [0, 9],
  Metadata: [0, 12],
  OffsetFetch: [0, 9],
  DescribeGroups: [0, 5],
  ListGroups: [0, 5],
  ApiVersions: [0, 4],
  CreateTopics: [0, 7],
  DescribeConfigs: [0, 4],
}

export const adminVersions: Versions = {
  ...clientVersions,
  OffsetForLeaderEpoch: [0, 4],
  DescribeLogDirs: [0, 4],
  ListPartitionReassignments: [0, 0],
  DescribeCluster: [0, 1],
  ListTransactions: [0, 1],
}

export const commonConfigs: Values = {
  'auto.create.topics.enable': 'false',
  'auto.leader.rebalance.enable': 'true',
  'controlled.shutdown.enable': 'true',
  'default.replication.factor': '3',
  'min.insync.replicas': '2',
  'offsets.topic.replication.factor': '3',
  'replica.lag.time.max.ms': '30000',
  'transaction.state.log.min.isr': '2',
  'transaction.state.log.replication.factor': '3',
  'unclean.leader.election.enable': 'false',
}

/** Apache Kafka 3.9 in KRaft mode, in three racks, and without a risk. */
export const kafka = {
  isManaged: false,
  clusterId: 'bW9jay1vZi1hLXNlcnZpYw',
  brokers: [1, 2, 3],
  racks: ['a', 'b', 'c'],
  versions: { ...adminVersions, DescribeQuorum: [0, 2], DescribeTopicPartitions: [0, 0] },
  brokerConfigs: { ...commonConfigs, 'process.roles': 'broker' },
  topics: withOffsetsTopic(replicated(3)),
  outage: 'last_replica',
} satisfies Service
