/**
 * Brokers, topics and partitions, and the facts that are stored per partition. Partition data is stored in columns
 * (typed arrays) with one row per partition, and a `Layout` maps rows to partitions.
 */
import type { IntLists } from '../helpers/int-lists.ts'
import { sameInts, indexOfRow } from '../helpers/int-lists.ts'

/** A broker as the cluster metadata lists it. */
export interface BrokerNode {
  readonly id: number
  readonly host: string
  readonly port: number
  readonly rack: string | undefined
}

export interface Topic {
  readonly name: string
  /**
   * The topic id, which changes when a topic is recreated. Undefined before Metadata v10, and in ZooKeeper mode before
   * Kafka 2.8.
   */
  readonly id?: string | undefined
  readonly internal: boolean
  /** The topic's partitions are the `count` rows starting at row `first` of every column. */
  readonly first: number
  readonly count: number
}

/**
 * Maps each row of the columns to a partition, sorted by topic name and partition number. The object is reused while no
 * topic changes, so that values derived from it, such as label text, can be cached.
 */
export interface Layout {
  readonly topics: readonly Topic[]
  /** Row -> index into `topics`. */
  readonly topicOf: Int32Array
  /** Row -> partition number. */
  readonly partition: Int32Array
}

/** The leader id of a leaderless (offline) partition. */
export const noLeader = -1
/** The leader id of a partition whose leader lacks the listener that the exporter uses. */
export const hiddenLeader = -2

/** All partitions of a Metadata response, in columns. */
export interface Partitions {
  readonly layout: Layout
  /** The leader's broker id, `noLeader` or `hiddenLeader`. */
  readonly leader: Int32Array
  /** -1 if the response has no leader epoch (before Metadata v7). */
  readonly leaderEpoch: Int32Array
  readonly replicas: IntLists
  readonly isr: IntLists
  readonly offline: IntLists
  /** The observers that the engine has taken out of `replicas`. Absent if there are none. */
  readonly observers?: IntLists
}

/** One broker's response to a Metadata request. */
export interface ClusterMetadata {
  readonly clusterId: string | undefined
  /** In ZooKeeper mode the controller's id, or -1 if there is none. In KRaft mode a random live broker. */
  readonly controllerId: number
  /** Sorted by id. */
  readonly brokers: readonly BrokerNode[]
  readonly partitions: Partitions
  /** Topics that the ACLs do not let the exporter describe. They have no rows in the columns. */
  readonly deniedTopics: readonly string[]
}

/** The cluster as the brokers describe it: one Metadata response, or several merged if the brokers disagree. */
export interface Topology extends ClusterMetadata {
  /** The addresses of the brokers that responded, the most authoritative first. */
  readonly respondedFrom: readonly string[]
  /** The number of partitions for which the merged responses report different leaders. 0 for a single response. */
  readonly leaderDisagreements: number
  /** The number of topics that are missing from some of the merged responses. */
  readonly topicDisagreements: number
  /**
   * The partitions as the brokers list them, if the engine has translated them
   * (engine/subjects/service/interpretation.ts).
   */
  readonly reported?: Partitions
}

/** The partitions, with the reported leader wherever the engine finds none. */
export function withNamedLeaders({ partitions, reported }: Topology): Partitions {
  if (reported === undefined || !partitions.leader.includes(noLeader)) return partitions
  return {
    ...partitions,
    leader: partitions.leader.map((id, row) => (id === noLeader ? (reported.leader[row] ?? id) : id)),
  }
}

export function asReported(topology: Topology): Topology {
  if (topology.reported === undefined) return topology
  const { reported, ...rest } = topology
  return { ...rest, partitions: reported }
}

/** Two topics are the same if their names match, unless both have ids and the ids differ. */
function sameTopic(a: Topic, b: Topic): boolean {
  return a.name === b.name && (a.id === b.id || a.id === undefined || b.id === undefined)
}

export function sameLayout(a: Layout, b: Layout): boolean {
  if (a === b) return true
  if (a.topics.length !== b.topics.length || a.partition.length !== b.partition.length) return false
  for (let t = 0; t < a.topics.length; t++) {
    const left = a.topics[t]
    const right = b.topics[t]
    if (left === undefined || right === undefined || !sameTopic(left, right)) return false
    if (left.count !== right.count || left.internal !== right.internal) return false
  }
  return sameInts(a.partition, b.partition)
}

/**
 * For each partition in `to`, the row (array index) of the same partition in `from`. The value is -1 if `from` lacks
 * the partition, or if the topic has been recreated.
 */
export function mapRows(from: Layout, to: Layout): Int32Array {
  const rows = new Int32Array(to.partition.length)
  if (sameLayout(from, to)) {
    for (let row = 0; row < rows.length; row++) rows[row] = row
    return rows
  }
  const topics = topicsByName(from)
  for (const topic of to.topics) {
    const named = topics.get(topic.name)
    const known = named !== undefined && sameTopic(named, topic) ? named : undefined
    for (let i = 0; i < topic.count; i++) {
      const row = topic.first + i
      rows[row] = known === undefined ? -1 : findRow(from, known, to.partition[row] ?? -1)
    }
  }
  return rows
}

/** The index is cached, because the same layout is searched many times. */
const indexed = new WeakMap<Layout, ReadonlyMap<string, Topic>>()

export function topicsByName(layout: Layout): ReadonlyMap<string, Topic> {
  return indexed.getOrInsertComputed(layout, () => new Map(layout.topics.map((topic) => [topic.name, topic])))
}

/** The row of a partition, or -1 if the topic has no partition with that number. */
export function findRow(layout: Layout, topic: Topic, partition: number): number {
  // Partitions are numbered from 0, almost always without gaps.
  const guess = topic.first + partition
  if (partition >= 0 && partition < topic.count && layout.partition[guess] === partition) return guess
  const at = layout.partition.subarray(topic.first, topic.first + topic.count).indexOf(partition)
  return at < 0 ? -1 : topic.first + at
}

/** The high watermark and log start offset of each partition, as its leader reported them, in columns. */
export interface Offsets {
  readonly layout: Layout
  /** High watermark; NaN where unknown. */
  readonly latest: Float64Array
  /** Log start offset; NaN where unknown. */
  readonly earliest: Float64Array
  /**
   * The broker that reported the partition's offsets, or -1. The offsets are valid only while that broker is the leader
   * and responds.
   */
  readonly answeredBy: Int32Array
  /** When the offsets were reported, in `mono` ms. */
  readonly observedAt: Float64Array
  /**
   * The partition's leader epoch at the time when the last poll read the high watermark. The value is -1 if that poll
   * got no offset, or if the broker does not support ListOffsets v4.
   */
  readonly leaderEpoch?: Int32Array
  /** Absent for a service that does not report log end offsets: Redpanda, or one that refuses the request. */
  readonly commits?: CommitChecks | undefined
  /**
   * Row -> the time (`mono` ms) from which every broker that was asked has failed to serve the partition. Set only for
   * a service whose metadata does not show which broker serves a partition.
   */
  readonly refusedSince?: ReadonlyMap<number, number>
}

/** Whether each leader committed the records that it had when the poll began. Nothing is kept from earlier polls. */
export interface CommitChecks {
  /** The leader's log end offset, read before the high watermark. NaN unless the leader reported both. */
  readonly logEnd: Float64Array
  /**
   * The high watermark at the poll's last look, or `pendingHighWatermark`. A partition gets a second look if the first
   * one (`Offsets.latest`) was below `logEnd`.
   */
  readonly highWatermark: Float64Array
  /** When `highWatermark` was requested, in `mono` ms. */
  readonly requestedAt: Float64Array
  /** The rows for which the leader returned NOT_LEADER_OR_FOLLOWER or KAFKA_STORAGE_ERROR, as it does to clients. */
  readonly refused?: Set<number>
}

/**
 * The value for a high watermark that is not reported yet. A new leader does not report its high watermark until it has
 * committed the records of earlier epochs (KIP-207).
 */
export const pendingHighWatermark = -1

/** Whether records that the leader had at the start of the poll were still uncommitted at the last look. */
export function isBehind({ logEnd, highWatermark }: CommitChecks, row: number): boolean {
  return (highWatermark[row] ?? Number.NaN) < (logEnd[row] ?? Number.NaN)
}

/**
 * The log end offset of each replica, for degraded partitions and a sample of healthy ones. sources/replica-selection.ts
 * selects them.
 */
export interface ReplicaEnds {
  readonly layout: Layout
  /** Broker id -> the offsets of its replicas, in ascending order of rows. */
  readonly byBroker: ReadonlyMap<number, BrokerEnds>
}

/** The columns are parallel to `rows`. A value is NaN if the broker did not report it. */
export interface BrokerEnds {
  readonly rows: Int32Array
  /** The log end offset of this broker's replica. */
  readonly logEndOffset: Float64Array
  /** The high watermark. NaN for partitions that another broker leads. */
  readonly highWatermark: Float64Array
  /**
   * The timestamp of the replica's newest record, in Unix ms. Read only for leaderless partitions, from Kafka 3.0 on.
   */
  readonly newestTimestamp: Float64Array
}

/** Renumbers a poll's rows after topics were created or deleted. Deleted partitions are left out. */
export function replicaEndsIn(layout: Layout, ends: ReplicaEnds): ReplicaEnds {
  if (ends.byBroker.size === 0) return { ...ends, layout }
  const rowsNow = mapRows(layout, ends.layout)
  const renumber = ({ rows, logEndOffset, highWatermark, newestTimestamp }: BrokerEnds): BrokerEnds => {
    const mapped = rows.map((row) => rowsNow[row] ?? -1)
    if (!mapped.includes(-1)) return { rows: mapped, logEndOffset, highWatermark, newestTimestamp }
    const exists = (_: number, i: number): boolean => mapped[i] !== -1
    return {
      rows: mapped.filter(exists),
      logEndOffset: logEndOffset.filter(exists),
      highWatermark: highWatermark.filter(exists),
      newestTimestamp: newestTimestamp.filter(exists),
    }
  }
  return { layout, byBroker: new Map([...ends.byBroker].map(([id, ofBroker]) => [id, renumber(ofBroker)])) }
}

/** The log end offset of one broker's replica of the partition in `row`. NaN if it was not read. */
export function replicaLogEndOf({ byBroker }: ReplicaEnds, broker: number, row: number): number {
  const ends = byBroker.get(broker)
  return ends?.logEndOffset[indexOfRow(ends.rows, row)] ?? Number.NaN
}

/** One partition that is being reassigned. */
export interface Reassignment {
  readonly topic: string
  readonly partition: number
  /** The replicas that are being added. They are already in the partition's replica list. */
  readonly adding: readonly number[]
}

/** All reassignments in progress. */
export interface Reassignments {
  /**
   * `refused`: the exporter lacks the Describe ACL on the cluster. `unsupported`: the brokers are older than Kafka 2.4.
   * In both cases `partitions` is empty, and the reassignments are unknown.
   */
  readonly access: 'granted' | 'refused' | 'unsupported'
  readonly partitions: readonly Reassignment[]
}

/**
 * Eligible leader replicas (KIP-966, from Kafka 4.0). They are read only for partitions that are leaderless or under
 * min ISR.
 */
export interface Elr {
  /** Topic -> partition -> its eligible leader replicas. */
  readonly partitions: ReadonlyMap<string, ReadonlyMap<number, EligibleReplicas>>
}

export interface EligibleReplicas {
  readonly eligible: readonly number[]
  readonly lastKnown: readonly number[]
  /** The partition's leader epoch at the time of the response. The lists are outdated after the next election. */
  readonly leaderEpoch: number
}

/**
 * Kafka before 2.8 creates these topics when a Metadata request names them, even if the request disallows
 * auto-creation.
 */
const internalTopics: readonly string[] = ['__consumer_offsets', '__transaction_state']

/**
 * Returns the topics in `names` that are missing from the metadata. A caller may name these topics in a Metadata
 * request, to check whether an ACL hides them. Internal topics are left out, because that request could create them.
 */
export function unlistedTopics(names: Iterable<string>, layout: Layout): readonly string[] {
  const listed = topicsByName(layout)
  return [...names].filter((name) => !listed.has(name) && !internalTopics.includes(name))
}
