/**
 * Metadata: the brokers, the controller, and the leader, replicas and ISR of every partition. A response may hold
 * millions of partitions, so two passes decode it directly into sorted columns.
 *
 *     Request v2-v12   [(v10+) topic_id name] (v4+) allow_auto_topic_creation
 *                      (v8-v10) include_cluster_authorized_operations (v8+) include_topic_authorized_operations
 *     Response v2-v12  (v3+) throttle_time_ms [node_id host port rack] cluster_id controller_id [topics]
 *                      (v8-v10) cluster_authorized_operations
 *       topics         error_code name (v10+) topic_id is_internal [partitions] (v8+) topic_authorized_operations
 *       partitions     error_code partition_index leader_id (v7+) leader_epoch [replica_nodes] [isr_nodes]
 *                      (v5+) [offline_replicas]
 */
import { failed, success, tooLarge, type Result } from '../../model/helpers/result.ts'
import { intLists, listHas, listLength, listOf, type IntLists } from '../../model/helpers/int-lists.ts'
import {
  hiddenLeader,
  noLeader,
  type BrokerNode,
  type ClusterMetadata,
  type Partitions,
  type Layout,
  type Topic,
} from '../../model/facts/topology.ts'
import { errorCodes, newestCall, type ApiVersions, type Call } from './api.ts'
import { isKraftBroker } from './describe-quorum.ts'
import { Reader } from '../net/reader.ts'
import type { Writer } from '../net/writer.ts'

/** v2 added the cluster id, and v10 topic ids (KIP-516). */
const supported = { oldest: 2, newest: 12, flexibleFrom: 9 }
/** v4 is the first version that can name a topic without creating it. */
const supportedByName = { ...supported, oldest: 4 }
const noTopicId = Buffer.alloc(16)

/**
 * Sanity limits. Without them, a small response could announce millions of empty topics and cost minutes and gigabytes.
 */
const maxTopics = 500_000
const maxBrokers = 10_000
export const maxPartitions = 2_000_000
/**
 * Kafka's limit on the length of a topic name. The decoder enforces it too, because an overlong name would be repeated
 * in the metric labels of every partition.
 */
const maxTopicNameLength = 249

/**
 * Requests all topics, the named topics, or `none` to get only the brokers and the controller. The request never
 * creates a topic. Returns undefined if the broker supports no version from v2 (with names, v4) to v12.
 */
export function metadataCall(
  versions: ApiVersions,
  topics: 'all' | 'none' | readonly string[],
  partitionLimit = maxPartitions,
): Call<ClusterMetadata> | undefined {
  const names = typeof topics === 'string' ? [] : topics
  const write = (body: Writer, version: number, flexible: boolean): void => {
    body.count(topics === 'all' ? null : names.length, flexible)
    for (const name of names) {
      if (version >= 10) body.raw(noTopicId)
      body.string(name, flexible).tags(flexible)
    }
    if (version >= 4) body.int8(0) // allow_auto_topic_creation
    if (version >= 8 && version <= 10) body.int8(0) // include_cluster_authorized_operations
    if (version >= 8) body.int8(0) // include_topic_authorized_operations
  }
  return newestCall(versions, 'Metadata', names.length > 0 ? supportedByName : supported, write, (response, version) =>
    decodeMetadata(response, version, isKraftBroker(versions), partitionLimit),
  )
}

/** Stops at the first topic that takes the partitions beyond `partitionLimit`, and fails with `isTooLarge`. */
export function decodeMetadata(
  response: Buffer,
  version: number,
  isKraft = false,
  partitionLimit = maxPartitions,
): Result<ClusterMetadata> {
  const flexible = version >= supported.flexibleFrom
  const reader = new Reader(response)
  if (version >= 3) reader.skip(4) // throttle_time_ms
  const brokers = readBrokers(reader, flexible)
  const clusterId = reader.nullableString(flexible)
  const controllerId = reader.int32()
  const { rows, totals, deniedTopics, isOverLimit } = readTopics(reader, version, flexible, partitionLimit)
  if (isOverLimit) return tooLarge(`it has more than ${partitionLimit.toLocaleString('en-US')} partitions`)
  if (reader.failure !== undefined) return failed('protocol', `Metadata v${version} response: ${reader.failure}`)
  const repeated = brokers.find((broker, i) => broker.id === brokers[i - 1]?.id)
  if (repeated !== undefined) return failed('protocol', `Metadata response lists broker ${repeated.id} twice`)
  const ordered = rows.finish()
  if (!ordered.ok) return ordered
  const partitions = readColumns(reader, version, flexible, ordered.value, totals)
  const listed = new Set(brokers.map(({ id }) => id))
  // Responses before v5 have no offline_replicas.
  if (version >= 5) restoreUnlistedLeaders(reader, ordered.value.at, partitions, listed, isKraft)
  const offline = isKraft ? withoutUnlistedReplicas(partitions, listed) : partitions.offline
  return success({ clusterId, controllerId, brokers, partitions: { ...partitions, offline }, deniedTopics })
}

function readBrokers(reader: Reader, flexible: boolean): readonly BrokerNode[] {
  const brokers = reader.list(flexible, flexible ? 11 : 12, maxBrokers, () => ({
    id: reader.int32(),
    host: reader.string(flexible),
    port: reader.int32(),
    rack: reader.nullableString(flexible),
  }))
  return brokers.sort((a, b) => a.id - b.id)
}

/** The sizes of error_code and partition_index, the first two fields of a partition. */
const errorCodeBytes = 2
const partitionIndexBytes = 4

/**
 * Finds leaders that the response hides. If a leader lacks the listener on which the request arrived, Kafka reports
 * leader -1 and LISTENER_NOT_FOUND, and omits that broker from the broker list. So if exactly one ISR member is missing
 * from the broker list, that member is the leader.
 *
 * Kafka 2.6 in ZooKeeper mode returns the same error for partitions that really are leaderless. In that case the whole
 * ISR is offline, and the partition is left unchanged.
 */
function restoreUnlistedLeaders(
  reader: Reader,
  at: Int32Array,
  { leader, isr, offline }: Partitions,
  listed: ReadonlySet<number>,
  isKraft: boolean,
): void {
  for (let row = 0; row < leader.length; row++) {
    if (leader[row] !== noLeader) continue
    reader.goTo((at[row] ?? 0) - partitionIndexBytes - errorCodeBytes)
    if (reader.int16() !== errorCodes.listenerNotFound) continue
    const inSync = listOf(isr, row)
    if (!isKraft && inSync.every((id) => listHas(offline, row, id))) continue
    const [only, ...others] = inSync.filter((id) => !listed.has(id))
    leader[row] = only !== undefined && others.length === 0 ? only : hiddenLeader
  }
}

/**
 * Removes running brokers from offline_replicas. In KRaft mode, Kafka lists a running broker as offline if the broker
 * lacks the listener that the exporter uses. Such a broker is known to be running if it is in the ISR of a partition
 * that has a leader. A fenced broker would have left the ISR, or its partition would be leaderless.
 */
function withoutUnlistedReplicas({ leader, isr, offline }: Partitions, listed: ReadonlySet<number>): IntLists {
  const isOffline = (id: number, row: number): boolean =>
    listed.has(id) || leader[row] === noLeader || !listHas(isr, row, id)
  let isUnchanged = true
  for (let row = 0; row < leader.length && isUnchanged; row++) {
    isUnchanged = listLength(offline, row) === 0 || listOf(offline, row).every((id) => isOffline(id, row))
  }
  if (isUnchanged) return offline
  return intLists(Array.from(leader, (_, row) => listOf(offline, row).filter((id) => isOffline(id, row))))
}

/** The total length of each list over all partitions. */
interface Totals {
  replicas: number
  isr: number
  offline: number
}

/** First pass: records each partition's position in the response, and sums up the list lengths to size the columns. */
function readTopics(reader: Reader, version: number, flexible: boolean, partitionLimit: number) {
  const size = { isOverLimit: false }
  const rows = new PartitionRows()
  const deniedTopics: string[] = []
  const totals: Totals = { replicas: 0, isr: 0, offline: 0 }
  const scanPartition = (): void => {
    reader.skip(errorCodeBytes)
    const partition = reader.int32()
    rows.partition(partition, reader.at)
    reader.skip(version >= 7 ? 8 : 4) // leader_id, leader_epoch
    totals.replicas += reader.skipInts(flexible)
    totals.isr += reader.skipInts(flexible)
    if (version >= 5) totals.offline += reader.skipInts(flexible)
    reader.tags(flexible)
  }
  reader.each(flexible, flexible ? 7 : 9, maxTopics, () => {
    const errorCode = reader.int16()
    const name = reader.nullableString(flexible)
    const id = version >= 10 ? reader.uuid() : undefined
    const internal = reader.boolean()
    const partitions = reader.count(flexible, 18)
    size.isOverLimit = rows.count + partitions > partitionLimit
    if (size.isOverLimit) reader.fail('too many partitions')
    if (name !== undefined && name.length > maxTopicNameLength) reader.fail(`topic name of ${name.length} characters`)
    if (name === undefined && partitions > 0) reader.fail('partitions of a topic without a name')
    // Skip a topic that has an error and no partitions, because it is being deleted or an ACL hides it.
    if (name !== undefined && (errorCode === 0 || partitions > 0)) rows.topic(name, internal, id)
    else if (name !== undefined && errorCode === errorCodes.topicAuthorizationFailed) deniedTopics.push(name)
    for (let p = 0; p < partitions && reader.ok(); p++) scanPartition()
    if (version >= 8) reader.skip(4) // topic_authorized_operations
  })
  return { rows, totals, deniedTopics, ...size }
}

/**
 * Second pass: reads the partitions in sorted order into the columns. The first pass has already validated all lengths.
 */
function readColumns(
  reader: Reader,
  version: number,
  flexible: boolean,
  { layout, at }: OrderedRows,
  totals: Totals,
): Partitions {
  const count = at.length
  const leader = new Int32Array(count)
  const leaderEpoch = new Int32Array(count).fill(-1)
  const lists = (total: number): IntLists => ({ starts: new Int32Array(count + 1), values: new Int32Array(total) })
  const replicas = lists(totals.replicas)
  const isr = lists(totals.isr)
  const offline = lists(totals.offline)
  const readList = ({ starts, values }: IntLists, row: number): void => {
    starts[row + 1] = reader.ints(flexible, values, starts[row] ?? 0)
  }
  for (let row = 0; row < count; row++) {
    reader.goTo(at[row] ?? 0)
    leader[row] = Math.max(noLeader, reader.int32())
    if (version >= 7) leaderEpoch[row] = reader.int32()
    readList(replicas, row)
    readList(isr, row)
    if (version >= 5) readList(offline, row)
  }
  return { layout, leader, leaderEpoch, replicas, isr, offline }
}

interface OrderedRows {
  readonly layout: Layout
  /** Row -> the position of the partition's leader_id in the response. */
  readonly at: Int32Array
}

/**
 * Sorts partitions by topic name and partition number. Brokers list them in hash map order, which may change between
 * responses. Only each partition's position in the response is stored, and the second pass reads the fields.
 */
export class PartitionRows {
  readonly #topics: Topic[] = []
  /**
   * Each entry packs a partition number and its index in `#at` into one number, so that a typed array can sort them
   * natively.
   */
  readonly #partitions: number[] = []
  readonly #at: number[] = []

  /** The number of partitions added so far. */
  get count(): number {
    return this.#at.length
  }

  topic(name: string, internal: boolean, id?: string): void {
    this.#topics.push({ name, id, internal, first: this.count, count: 0 })
  }

  /** `at` is the position of the partition's leader_id in the response. */
  partition(partition: number, at: number): void {
    this.#partitions.push(partition * maxPartitions + this.count)
    this.#at.push(at)
  }

  /** Fails if a topic or partition is listed twice, because Prometheus rejects a scrape with duplicate series. */
  finish(): Result<OrderedRows> {
    const sortKeys = new Float64Array(this.#partitions)
    const ends = [...this.#topics.slice(1).map((topic) => topic.first), sortKeys.length]
    const found = this.#topics.map((topic, t) => ({ ...topic, count: (ends[t] ?? 0) - topic.first }))
    const sorted = found.sort((a, b) => (a.name < b.name ? -1 : a.name > b.name ? 1 : 0))

    const partition = new Int32Array(this.count)
    const at = new Int32Array(this.count)
    const topicOf = new Int32Array(this.count)
    const topics: Topic[] = []
    let row = 0
    for (const { name, id, internal, first, count } of sorted) {
      if (name === topics.at(-1)?.name) return failed('protocol', `Metadata response lists topic ${name} twice`)
      sortKeys.subarray(first, first + count).sort()
      topicOf.fill(topics.length, row, row + count)
      topics.push({ name, id, internal, first: row, count })
      for (let i = first; i < first + count; i++, row++) {
        const number = Math.floor((sortKeys[i] ?? 0) / maxPartitions)
        partition[row] = number
        at[row] = this.#at[(sortKeys[i] ?? 0) - number * maxPartitions] ?? 0
        if (i > first && number === partition[row - 1])
          return failed('protocol', `Metadata response lists partition ${name}-${number} twice`)
      }
    }
    return success({ layout: { topics, topicOf, partition }, at })
  }
}
