/**
 * What a cluster offers and how it keeps data: one row of traits for each service. Code asks for a trait, never for a
 * name, because a service without a name gets its traits from its responses (engine/subjects/service/recognition.ts).
 */
import type { ObserverPlacement } from './observers.ts'
import type { Layout } from './topology.ts'

export interface ServiceTraits {
  /**
   * - `isr`: as in Kafka.
   * - `raft`: a majority of the replicas commits. Metadata lists all of them as in sync, and always names a leader.
   * - `shared`: records are on shared storage, so any broker can take over a partition that has one replica.
   * - `hidden`: the replicas in the metadata say nothing about how records are kept.
   */
  readonly replication: 'isr' | 'raft' | 'shared' | 'hidden'
  /** Brokers are stateless: each serves every partition, and Metadata names leaders only to spread the clients. */
  readonly isStateless: boolean
  /** The cluster shows its ZooKeeper or KRaft mode. Otherwise no quorum is judged, and the mode is unknown. */
  readonly hasQuorum: boolean
  /** The active controller can be identified. */
  readonly hasController: boolean
  /** The provider runs the brokers. The user cannot start or stop them. */
  readonly isManaged: boolean
  readonly hasServerProperties: boolean
  /** The brokers have disks whose size the user chooses. */
  readonly hasDisks: boolean
  /** Whether the user can reassign partitions. `unless_rebalancing`: only while the service's own rebalancing is off. */
  readonly reassignments: 'yes' | 'unless_rebalancing' | 'no'
  /** The first replica is meant to lead, and the user can elect it. */
  readonly hasPreferredLeaders: boolean
  /** The service may hide internal topics, and refuse requests about brokers whatever the ACLs are. */
  readonly hidesInternals: boolean
}

const kafka: ServiceTraits = {
  replication: 'isr',
  isStateless: false,
  hasQuorum: true,
  hasController: true,
  isManaged: false,
  hasServerProperties: true,
  hasDisks: true,
  reassignments: 'yes',
  hasPreferredLeaders: true,
  hidesInternals: false,
}

const managed = { isManaged: true, hasServerProperties: false } as const
const placesReplicas = { hasDisks: false, reassignments: 'no', hasPreferredLeaders: false } as const
const sharedStorage = { ...placesReplicas, replication: 'shared' } as const
const compatible: ServiceTraits = {
  ...kafka,
  hasQuorum: false,
  hasController: false,
  hasServerProperties: false,
  hasPreferredLeaders: false,
  hidesInternals: true,
}
const serverless: ServiceTraits = { ...compatible, ...managed, ...placesReplicas }
const redpanda: ServiceTraits = { ...compatible, replication: 'raft', hasController: true, hidesInternals: false }

/** The keys are the values of --kafka.service. The last three are for services that have no row of their own. */
export const serviceTraits = {
  kafka,
  // Reassignments may be restricted, because the cluster may consist of Express brokers.
  msk: { ...kafka, ...managed, reassignments: 'unless_rebalancing' },
  'msk-express': { ...kafka, ...managed, hasDisks: false, reassignments: 'unless_rebalancing' },
  'msk-serverless': serverless,
  'confluent-cloud': serverless,
  'confluent-platform': kafka,
  aiven: { ...kafka, ...managed },
  'google-cloud': { ...kafka, ...managed, hasDisks: false },
  'event-hubs': { ...serverless, replication: 'hidden' },
  redpanda,
  'redpanda-cloud': { ...redpanda, ...managed, ...placesReplicas, hidesInternals: true },
  warpstream: { ...compatible, ...sharedStorage, isStateless: true },
  automq: { ...kafka, ...sharedStorage },
  managed: { ...kafka, ...managed },
  'shared-storage': { ...kafka, ...sharedStorage },
  compatible,
} as const satisfies Record<string, ServiceTraits>

export type ServiceName = keyof typeof serviceTraits

export const serviceNames = Object.keys(serviceTraits) as readonly ServiceName[]

/** The topics that keep their records differently from the rest, by name. */
export interface SpecialTopics {
  readonly disklessTopics: ReadonlySet<string>
  readonly tieredTopics: ReadonlySet<string>
  /** Confluent's placement constraints. Reassignments must follow them, even if they have no observers. */
  readonly placements: ReadonlyMap<string, ObserverPlacement>
}

/** The watched cluster. The object keeps its identity until one of its values changes. */
export interface Service extends ServiceTraits, SpecialTopics {
  readonly name: ServiceName
  /** --kafka.service gave the name. */
  readonly isDeclared: boolean
}

export const plainKafka: Service = {
  name: 'kafka',
  isDeclared: false,
  disklessTopics: new Set(),
  tieredTopics: new Set(),
  placements: new Map(),
  ...kafka,
}

/**
 * Whether the ISRs in the metadata are true. They are true on shared storage too, where each ISR has only the leader.
 */
export function hasRealIsr({ replication }: ServiceTraits): boolean {
  return replication === 'isr' || replication === 'shared'
}

/** Whether Metadata may name a leader for an offline partition. Only that broker's refusal then shows the outage. */
export function namesFalseLeaders(service: ServiceTraits): boolean {
  return !hasRealIsr(service) || service.isStateless
}

export function isOnSharedStorage({ replication, disklessTopics }: Service, topic: string): boolean {
  return replication === 'shared' || disklessTopics.has(topic)
}

/** Whether a topic's replication factor is its number of copies. */
export function areReplicasCopies(service: Service, topic: string): boolean {
  return service.replication !== 'hidden' && !isOnSharedStorage(service, topic)
}

/** `areReplicasCopies` for a partition. It is called in loops over all partitions, so ordinary Kafka needs no lookup. */
export function hasCopiesAt(service: Service, { topics, topicOf }: Layout, row: number): boolean {
  if (service.replication === 'isr' && service.disklessTopics.size === 0) return true
  return areReplicasCopies(service, topics[topicOf[row] ?? -1]?.name ?? '')
}
