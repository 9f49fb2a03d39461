/**
 * ListOffsets: the high watermarks, log start offsets and log end offsets of partitions, decoded into columns.
 *
 *     Request v1-v9   replica_id (v2+) isolation_level [name [partition_index (v4+) current_leader_epoch timestamp]]
 *     Response v1-v9  (v2+) throttle_time_ms [name [partition_index error_code timestamp offset (v4+) leader_epoch]]
 */
import type { Result } from '../../model/helpers/result.ts'
import { findRow, topicsByName, type Layout } from '../../model/facts/topology.ts'
import type { Writer } from '../net/writer.ts'
import { apiKeys, commonVersion, newestCall, readResponse, type ApiVersions, type Call } from './api.ts'
import type { Reader } from '../net/reader.ts'

/** Kafka's special timestamps that request the high watermark and the log start offset. */
export const latest = -1
export const earliest = -2
/** With tiered storage: the first offset on the leader's disk (KIP-405), and the last uploaded one (KIP-1005). */
export const earliestLocal = -4
export const latestTiered = -5
/**
 * A pseudo-timestamp that requests the last stable offset. Kafka does not know this value, so the request is sent with
 * the timestamp `latest` and read_committed isolation.
 */
export const lastStable = -100

/**
 * A pseudo-timestamp that requests the log end offset of any replica. Kafka does not know this value, so the request is
 * sent with the timestamp `latest` and replica_id -2.
 */
export const replicaLogEnd = -101

/** Requests the largest record timestamp in a replica's log instead of an offset. Needs v7 (Kafka 3.0, KIP-734). */
export const newestTimestamp = -102
/** Requests the timestamp of the first record, which is what a search for the time 0 finds. */
export const oldestTimestamp = 0

export type Position =
  | typeof latest
  | typeof earliest
  | typeof earliestLocal
  | typeof latestTiered
  | typeof lastStable
  | typeof replicaLogEnd
  | typeof newestTimestamp
  | typeof oldestTimestamp

/**
 * For each row of a request, a time in Unix ms. The leader finds the first record whose timestamp is no earlier. Unlike
 * a `Position`, that makes it read its disk or remote storage.
 */
export type Times = readonly number[]

const supported = { oldest: 1, newest: 6, flexibleFrom: 6 }
/** These positions need a later version, which has the format of v6. */
const neededVersions: Readonly<Partial<Record<Position, number>>> = {
  [newestTimestamp]: 7,
  [earliestLocal]: 8,
  [latestTiered]: 9,
}
/** Kafka's special timestamp that requests the record with the largest timestamp. */
const maxTimestamp = -3
const consumerReplicaId = -1
/** With this replica_id, followers respond too, and the result is not limited to the high watermark. */
const debuggingReplicaId = -2
/** The minimum size of a partition in the response. */
const minPartitionBytes = 22

/** The partitions of a response, in columns. */
export interface ListedOffsets {
  readonly topics: readonly ListedTopic[]
  readonly partitions: Int32Array
  /** NaN if the partition has an error. Holds timestamps in Unix ms if the request was for one. */
  readonly offsets: Float64Array
  readonly errors: Int16Array
  /**
   * Present from v4 on. Holds the broker's current leader epoch if the request was for `latest` or `replicaLogEnd`, and
   * -1 for other requests.
   */
  readonly leaderEpochs?: Int32Array
}

export interface ListedTopic {
  readonly topic: string
  /** The topic's partitions are the rows from `first` (inclusive) to `end` (exclusive). */
  readonly first: number
  readonly end: number
}

/** For each partition of a response, its row in `layout`, or -1. */
export function rowsOf({ topics, partitions }: ListedOffsets, layout: Layout): Int32Array {
  const known = topicsByName(layout)
  const rows = new Int32Array(partitions.length).fill(-1)
  for (const { topic: name, first, end } of topics) {
    const topic = known.get(name)
    if (topic === undefined) continue
    for (let i = first; i < end; i++) rows[i] = findRow(layout, topic, partitions[i] ?? -1)
  }
  return rows
}

/** Fills the columns of a response row by row. */
export class OffsetRows {
  /** The number of rows added so far. */
  count = 0
  readonly topics: ListedTopic[] = []
  readonly #partitions: Int32Array
  readonly #offsets: Float64Array
  readonly #errorCodes: Int16Array

  constructor(maxRows: number) {
    this.#partitions = new Int32Array(maxRows)
    this.#offsets = new Float64Array(maxRows)
    this.#errorCodes = new Int16Array(maxRows)
  }

  add(partition: number, offset: number, errorCode: number): void {
    this.#partitions[this.count] = partition
    this.#offsets[this.count] = errorCode === 0 && offset >= 0 ? offset : Number.NaN
    this.#errorCodes[this.count] = errorCode
    this.count++
  }

  finish(): ListedOffsets {
    return {
      topics: this.topics,
      partitions: this.#partitions.subarray(0, this.count),
      offsets: this.#offsets.subarray(0, this.count),
      errors: this.#errorCodes.subarray(0, this.count),
    }
  }
}

/** Returns undefined if the broker supports no version from v1 to v6. */
export function listOffsetsVersion(versions: ApiVersions): number | undefined {
  return commonVersion(versions, 'ListOffsets', supported.oldest, supportedBy(versions).newest)
}

/**
 * v4 adds leader epochs, which mean nothing on a server whose Metadata has none (before v7). librdkafka's mock is such
 * a server, and its v4 responses are malformed.
 */
function supportedBy(versions: ApiVersions): typeof supported {
  const hasEpochs = (versions.get(apiKeys.Metadata)?.max ?? Infinity) >= 7
  return hasEpochs ? supported : { ...supported, newest: 3 }
}

/**
 * Builds one request for the given rows of `layout`, which must be in ascending order. Returns undefined if the broker
 * supports no version from v1 to v6, or lacks the version that the position needs.
 */
export function listOffsetsCall(
  versions: ApiVersions,
  layout: Layout,
  rows: Int32Array,
  at: Position | Times,
): Call<ListedOffsets> | undefined {
  const [position, times] = typeof at === 'number' ? [at] : ([latest, at] as const)
  const topics = topicsOf(layout, rows)
  const isNewest = position === newestTimestamp
  const replicaId = position === replicaLogEnd || isNewest ? debuggingReplicaId : consumerReplicaId
  const isolationLevel = position === lastStable ? 1 : 0 // read_committed or read_uncommitted
  const timestamp = isNewest ? maxTimestamp : position === lastStable || position === replicaLogEnd ? latest : position
  const needed = neededVersions[position]
  const write = (body: Writer, version: number): void => {
    body.int32(replicaId)
    if (version >= 2) body.int8(isolationLevel)
    writeTopics(body, version, { layout, rows, ...topics, at: times ?? timestamp })
  }
  const isTime = isNewest || position === oldestTimestamp
  const call = newestCall(
    versions,
    'ListOffsets',
    needed === undefined ? supportedBy(versions) : { ...supported, oldest: needed, newest: needed },
    write,
    (response, version) => decodeListOffsets(response, version, topics.names, isTime),
  )
  return call && (isTime || times !== undefined) ? { ...call, variant: 'search' } : call
}

interface RequestedTopics {
  readonly layout: Layout
  readonly rows: Int32Array
  readonly names: readonly string[]
  /** The index in `rows` at which each topic starts, followed by the number of rows. */
  readonly starts: readonly number[]
  readonly at: number | Times
}

function topicsOf({ topics, topicOf }: Layout, rows: Int32Array): Pick<RequestedTopics, 'names' | 'starts'> {
  const names: string[] = []
  const starts: number[] = []
  for (let i = 0, last = -1; i < rows.length; i++) {
    const topic = topicOf[rows[i] ?? 0] ?? 0
    if (topic === last) continue
    last = topic
    names.push(topics[topic]?.name ?? '')
    starts.push(i)
  }
  starts.push(rows.length)
  return { names, starts }
}

function writeTopics(body: Writer, version: number, { layout, rows, names, starts, at }: RequestedTopics): void {
  const flexible = version >= supported.flexibleFrom
  body.count(names.length, flexible)
  for (let t = 0; t < names.length; t++) {
    const from = starts[t] ?? 0
    const to = starts[t + 1] ?? 0
    body.string(names[t] ?? '', flexible).count(to - from, flexible)
    for (let i = from; i < to; i++) {
      body.int32(layout.partition[rows[i] ?? 0] ?? 0)
      if (version >= 4) body.int32(-1) // current_leader_epoch: accept any epoch
      // A position is a small int64. Writing it in two halves saves a BigInt for each partition.
      if (typeof at === 'number') body.int32(at < 0 ? -1 : 0).int32(at)
      else body.int64(BigInt(Math.round(Math.max(0, at[i] ?? 0))))
      body.tags(flexible)
    }
    body.tags(flexible)
  }
}

/**
 * `requested` lists the topics of the request, whose order most brokers keep. With `isTime`, timestamps are read instead
 * of offsets.
 */
export function decodeListOffsets(
  response: Buffer,
  version: number,
  requested?: readonly string[],
  isTime = false,
): Result<ListedOffsets> {
  const flexible = version >= supported.flexibleFrom
  return readResponse(`ListOffsets v${version}`, response, flexible, (reader) =>
    readOffsets(reader, version, requested, isTime),
  )
}

function readOffsets(
  reader: Reader,
  version: number,
  requested: readonly string[] | undefined,
  isTime: boolean,
): ListedOffsets {
  const flexible = version >= supported.flexibleFrom
  const maxRows = Math.floor(reader.remaining / minPartitionBytes)
  const rows = new OffsetRows(maxRows)
  const leaderEpochs = new Int32Array(maxRows)
  if (version >= 2) reader.skip(4) // throttle_time_ms
  const topics = reader.count(flexible, flexible ? 3 : 6, requested?.length)
  for (let t = 0; t < topics && reader.ok(); t++) {
    const topic = reader.expectedString(flexible, requested?.[t] ?? '')
    const first = rows.count
    const count = reader.count(flexible, minPartitionBytes)
    for (let p = 0; p < count && reader.ok(); p++) {
      const partition = reader.int32()
      const errorCode = reader.int16()
      if (!isTime) reader.skip(8) // timestamp
      rows.add(partition, reader.int64(), errorCode)
      if (isTime) reader.skip(8) // offset
      if (version >= 4) leaderEpochs[rows.count - 1] = reader.int32()
      reader.tags(flexible)
    }
    reader.tags(flexible)
    rows.topics.push({ topic, first, end: rows.count })
  }
  return { ...rows.finish(), ...(version >= 4 && { leaderEpochs: leaderEpochs.subarray(0, rows.count) }) }
}
