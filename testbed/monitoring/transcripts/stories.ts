/** The outages whose messages are judged, with the facts that the judge needs. */
import type { Group } from '../../demo/groups.ts'
import type { ClusterOptions, Unit } from '../../types.ts'
import type { Route } from './record.ts'

/** The name that every message must give as the place. */
export const CLUSTER_NAME = 'shop'

export type UrgentAlert = 'KafkaHaClusterUnreachable' | 'KafkaQuorumLost' | 'KafkaPartitionsLeaderless'

export type Act =
  /** `pages`: the act takes partitions or the quorum away, and each of these alerts must open an incident. */
  | {
      readonly do: 'kill' | 'pause'
      readonly units: readonly Unit[]
      readonly pages?: readonly UrgentAlert[]
      /** This alert must arrive, in a message that names the servers. */
      readonly warns?: 'KafkaBrokerDown' | 'KafkaQuorumNoFailureMargin'
      /** The alert's wait, if it is longer than usual. */
      readonly waitS?: number
    }
  | { readonly do: 'start' | 'resume'; readonly units: readonly Unit[] }
  | { readonly do: 'break' | 'repair'; readonly group: Group }
  | { readonly do: 'restart the exporter' | 'stop Prometheus' | 'start Prometheus' }

/** Starts or resumes the servers that the first of the exporter's next steps names. */
export const FOLLOW = 'follow the first step'

/** An entry of `group.limits`. Every story harms each group that has one. */
export interface Owner {
  readonly group: Group
  readonly severity: 'critical' | 'warning'
  /** The label, and the receiver that it is routed to. Without a team, the shipped routes apply. */
  readonly team?: string
}

export interface Story {
  readonly name: string
  readonly cluster: ClusterOptions
  /** The replicas of the topic that the demo's applications use, in the format of kafka-topics. */
  readonly orders: string
  readonly owners: readonly Owner[]
  /** The target has a label `team`, and Alertmanager has kube-prometheus-stack's default inhibitions. */
  readonly isOnSharedStack?: true
  /** Default: all. */
  readonly routes?: readonly Route[]
  /** How many Alertmanagers run as a cluster behind each Prometheus. Default: 1. */
  readonly alertmanagers?: number
  /** A number is a pause in seconds. */
  readonly script: readonly (Act | typeof FOLLOW | number)[]
}

const REPLICATED = '3:1:2,1:3:2,2:3:1'

export const STORIES: readonly Story[] = [
  {
    name: 'long-outage',
    cluster: { kafka: '4.4.0', mode: 'kraft', controllers: 'separate', brokerConfig: { 'min.insync.replicas': '2' } },
    orders: REPLICATED,
    owners: [{ group: 'checkout', severity: 'critical' }],
    script: [
      { do: 'pause', units: ['kafka3'] },
      120,
      { do: 'break', group: 'checkout' },
      120,
      { do: 'kill', units: ['kafka1'], pages: ['KafkaPartitionsLeaderless'], warns: 'KafkaBrokerDown' },
      240,
      { do: 'restart the exporter' },
      420,
      { do: 'pause', units: ['controller1', 'controller2'], pages: ['KafkaQuorumLost'] },
      75,
      FOLLOW,
      // Long enough to see whether the quorum's incident ends while the partitions' stays open.
      165,
      FOLLOW,
      60,
      FOLLOW,
      110,
      FOLLOW,
      { do: 'repair', group: 'checkout' },
    ],
  },
  {
    name: 'long-zookeeper',
    cluster: { kafka: '3.9.1', mode: 'zookeeper' },
    orders: REPLICATED,
    owners: [{ group: 'checkout', severity: 'critical' }],
    script: [
      { do: 'break', group: 'checkout' },
      { do: 'kill', units: ['kafka1'] },
      90,
      { do: 'kill', units: ['kafka2'], pages: ['KafkaPartitionsLeaderless'] },
      55,
      { do: 'restart the exporter' },
      10,
      { do: 'kill', units: ['zk1', 'zk2'], pages: ['KafkaQuorumLost'] },
      60,
      { do: 'start', units: ['zk1'] },
      20,
      { do: 'start', units: ['kafka2'] },
      // Three minutes suffice for the alerts about margins, and for the next step to arrive.
      90,
      { do: 'repair', group: 'checkout' },
      90,
      { do: 'start', units: ['zk2', 'kafka1'] },
    ],
  },
  {
    name: 'long-kraft',
    cluster: { kafka: '4.4.0', mode: 'kraft' },
    orders: REPLICATED,
    owners: [{ group: 'checkout', severity: 'critical' }],
    script: [
      { do: 'break', group: 'checkout' },
      { do: 'kill', units: ['kafka1'] },
      90,
      // The nodes are controllers too, so this takes the quorum. Without it, Kafka goes on listing the dead leaders.
      { do: 'kill', units: ['kafka2'], pages: ['KafkaQuorumLost'] },
      70,
      { do: 'restart the exporter' },
      30,
      // The steps change while Prometheus is down.
      { do: 'stop Prometheus' },
      { do: 'start', units: ['kafka2'] },
      10,
      { do: 'start Prometheus' },
      90,
      { do: 'repair', group: 'checkout' },
      90,
      { do: 'start', units: ['kafka1'] },
    ],
  },
  {
    name: 'relapse',
    cluster: { kafka: '4.4.0', mode: 'kraft', brokerConfig: { 'min.insync.replicas': '2' } },
    orders: REPLICATED,
    owners: [],
    routes: ['recommended'],
    alertmanagers: 3,
    script: [
      { do: 'kill', units: ['kafka1'], warns: 'KafkaBrokerDown' },
      70,
      { do: 'kill', units: ['kafka2'], pages: ['KafkaQuorumLost'] },
      100,
      { do: 'start', units: ['kafka2'] },
      20,
      { do: 'start', units: ['kafka1'] },
      // Every incident has closed, and Prometheus still resends the resolved alerts.
      150,
      { do: 'kill', units: ['kafka1', 'kafka2'], pages: ['KafkaQuorumLost'] },
      100,
      { do: 'start', units: ['kafka1', 'kafka2'] },
    ],
  },
  {
    name: 'two-faults',
    cluster: { kafka: '3.9.1', mode: 'zookeeper' },
    orders: REPLICATED,
    owners: [],
    script: [
      { do: 'kill', units: ['kafka3'], warns: 'KafkaBrokerDown' },
      90,
      { do: 'kill', units: ['zk1'], warns: 'KafkaQuorumNoFailureMargin' },
      360,
      { do: 'start', units: ['zk1', 'kafka3'] },
    ],
  },
  {
    name: 'single-node',
    cluster: { kafka: '4.4.0', mode: 'kraft', nodes: 1 },
    orders: '1,1,1',
    owners: [],
    script: [
      { do: 'kill', units: ['kafka1'], pages: ['KafkaHaClusterUnreachable'] },
      90,
      { do: 'start', units: ['kafka1'] },
    ],
  },
  {
    name: 'teams',
    cluster: { kafka: '4.4.0', mode: 'kraft' },
    // The last partition goes offline with broker 2, which stalls the healthy group `reports`.
    orders: '3,1,2',
    owners: [
      { group: 'checkout', severity: 'critical', team: 'payments' },
      { group: 'shipping', severity: 'warning', team: 'logistics' },
      { group: 'reports', severity: 'critical', team: 'analytics' },
    ],
    isOnSharedStack: true,
    script: [
      { do: 'break', group: 'checkout' },
      // The critical alert comes first, so that it could mute the other team's warning.
      30,
      { do: 'break', group: 'shipping' },
      // An offline partition with a single replica pages after 2 minutes.
      { do: 'kill', units: ['kafka2'], pages: ['KafkaPartitionsLeaderless'], waitS: 120 },
      160,
      { do: 'repair', group: 'shipping' },
      { do: 'start', units: ['kafka2'] },
      { do: 'repair', group: 'checkout' },
    ],
  },
]
