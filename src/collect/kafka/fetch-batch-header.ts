/**
 * Fetch, used only to read the header of the first record batch at an offset. Its timestamps give consumer lag in
 * seconds, and identify the canary's record. The records themselves are never decoded.
 *
 *     Request v4, v10   replica_id max_wait_ms min_bytes max_bytes isolation_level (v10) session_id (v10) session_epoch
 *                       [topic [partitions]] (v10) [forgotten_topics_data]
 *       partitions      partition (v10) current_leader_epoch fetch_offset (v10) log_start_offset partition_max_bytes
 *     Response v4, v10  throttle_time_ms (v10) error_code (v10) session_id [topic [partitions]]
 *       partitions      partition_index error_code high_watermark last_stable_offset (v10) log_start_offset
 *                       [producer_id first_offset] records
 *     Batch header      baseOffset batchLength partitionLeaderEpoch magic crc attributes lastOffsetDelta
 *                       baseTimestamp maxTimestamp producerId producerEpoch baseSequence recordsCount
 */
import type { Result } from '../../model/helpers/result.ts'
import { Reader } from '../net/reader.ts'
import type { Writer } from '../net/writer.ts'
import { newestCall, readResponse, type ApiVersions, type Call } from './api.ts'
import { beginsWithIntactBatch } from './record-batch.ts'

/** v10 (Kafka 2.1) is the first version that can read zstd topics (KIP-110), and it still identifies topics by name. */
const v10 = { oldest: 10, newest: 10, flexibleFrom: Infinity }
/** The fallback for older brokers. v4 is the first version with isolation_level. */
const v4 = { oldest: 4, newest: 4, flexibleFrom: Infinity }

/** The size of a batch header, up to and including recordsCount. */
const headerBytes = 61
/** batchLength does not include the baseOffset and batchLength fields. */
const logOverheadBytes = 12

/** Bits of a batch's attributes. */
const compressionBits = 0x07
const logAppendTimeBit = 0x08
const controlBit = 0x20
const deleteHorizonBit = 0x40

export interface BatchRequest {
  readonly topic: string
  readonly partition: number
  /** The search starts at this offset, and returns the first batch with a record that a consumer would receive. */
  readonly offset: number
  readonly maxBytes: number
}

export interface Fetched {
  /**
   * If not 0, a quota was exceeded: the response has no partitions, and the broker mutes the connection for this long.
   */
  readonly throttleTimeMs: number
  readonly partitions: readonly FetchedBatch[]
}

export interface FetchedBatch {
  readonly topic: string
  readonly partition: number
  /** OFFSET_OUT_OF_RANGE (1) means that the offset is before the log start offset or after the log end offset. */
  readonly errorCode: number
  /**
   * The first offset of the oldest open transaction, or else the high watermark. A read_committed consumer stops here.
   */
  readonly lastStableOffset: number
  /**
   * The offset at which a consumer would continue, after skipping transaction markers, aborted records and compaction
   * gaps. Undefined if the broker returned no batch: either no batch exists at the requested offset, or the batch was
   * too large (see `fetchBatchHeadersCall`).
   */
  readonly next: number | undefined
  /** The batch at offset `next`. Undefined if a consumer would skip all of the returned batches. */
  readonly batch: BatchHeader | undefined
  /**
   * Whether the first batch is whole and has the right checksum. Brokers do not verify that on a fetch. Present only if
   * it was asked for, and computed only when called, because it takes time for each byte.
   */
  readonly isIntact?: () => boolean
}

/**
 * How much of a batch is examined. `checksum` adds `FetchedBatch.isIntact`, and keeps the response in memory for as
 * long as the result.
 */
export type Depth = 'header' | 'checksum'

/** Timestamps are in Unix ms. A field is undefined if the batch does not provide it. */
export interface BatchHeader {
  /** May be lower than the requested offset. Undefined for a compressed message in a format from before Kafka 0.11. */
  readonly baseOffset: number | undefined
  readonly lastOffset: number
  /** The timestamp of the first record. */
  readonly baseTimestamp: number | undefined
  /** The largest timestamp in the batch. */
  readonly maxTimestamp: number | undefined
  /** Whether the broker set the timestamps (LogAppendTime) instead of the producer (CreateTime). */
  readonly isLogAppendTime: boolean
  /** Whether this is a control batch, which marks the commit or abort of a transaction. */
  readonly isControl: boolean
  readonly producerId: number
  readonly recordsCount: number
  /** The size of the whole batch. */
  readonly bytes: number
}

/**
 * Requests the first batch at an offset for some partitions of one leader. Each partition may appear only once. The
 * broker responds immediately, even without records. With `committed` isolation, aborted records are skipped and open
 * transactions are not returned. Returns undefined if the broker supports neither Fetch v10 nor v4.
 *
 * A broker returns a partition's first batch either whole or not at all:
 *
 * - The first partition with records always gets its batch, even if the batch exceeds `maxBytes`.
 * - A later partition gets its batch only if the batch fits both the partition's `maxBytes` and what is left of the
 *   request's `maxBytes`. Otherwise the partition gets no batch and no error. The caller must then retry that partition
 *   with a larger limit, or put it first in the request.
 */
export function fetchBatchHeadersCall(
  versions: ApiVersions,
  requests: readonly BatchRequest[],
  maxBytes: number,
  isolation: 'committed' | 'uncommitted',
  depth: Depth = 'header',
): Call<Fetched> | undefined {
  const write = (body: Writer, version: number): void => {
    body
      .int32(-1) // replica_id: a consumer
      .int32(0) // max_wait_ms
      .int32(0) // min_bytes
      .int32(maxBytes)
      .int8(isolation === 'committed' ? 1 : 0)
    if (version === 10) body.int32(0).int32(-1) // session_id and session_epoch: no fetch session
    const topics = Map.groupBy(requests, ({ topic }) => topic)
    body.count(topics.size, false)
    for (const [topic, partitions] of topics) {
      body.string(topic, false).count(partitions.length, false)
      for (const request of partitions) {
        body.int32(request.partition)
        if (version === 10) body.int32(-1) // current_leader_epoch: unknown
        body.int64(BigInt(request.offset))
        if (version === 10) body.int64(-1n) // log_start_offset, which only followers set
        body.int32(request.maxBytes)
      }
    }
    if (version === 10) body.count(0, false) // forgotten_topics_data
  }
  const decode = (response: Buffer, version: number) =>
    decodeFetchBatchHeaders(response, requests.length, version, depth)
  return newestCall(versions, 'Fetch', v10, write, decode) ?? newestCall(versions, 'Fetch', v4, write, decode)
}

/** `maxPartitions` is the number of partitions in the request. */
export function decodeFetchBatchHeaders(
  response: Buffer,
  maxPartitions?: number,
  version = 10,
  depth: Depth = 'header',
): Result<Fetched> {
  return readResponse(`Fetch v${version}`, response, false, (reader): Fetched => {
    const throttleTimeMs = reader.int32()
    if (version === 10) reader.skip(6) // error_code and session_id of the fetch session
    const topics = reader.list(false, 6, maxPartitions, () => {
      const topic = reader.string(false)
      return reader.list(false, version === 10 ? 38 : 30, maxPartitions, () =>
        readPartition(reader, version, topic, depth),
      )
    })
    return { throttleTimeMs, partitions: topics.flat() }
  })
}

function readPartition(reader: Reader, version: number, topic: string, depth: Depth): FetchedBatch {
  const [partition, errorCode] = [reader.int32(), reader.int16()]
  reader.skip(8) // high_watermark
  const lastStableOffset = reader.int64()
  if (version === 10) reader.skip(8) // log_start_offset
  const abortedTransactions = reader.list(false, 16, undefined, () => ({
    producerId: reader.int64(),
    firstOffset: reader.int64(),
  }))
  const abortedByProducer = Map.groupBy(abortedTransactions, ({ producerId }) => producerId)
  const records = reader.bytes()
  const { next, batch } = firstConsumableBatch(records, abortedByProducer)
  const fetched = { topic, partition, errorCode, lastStableOffset, next, batch }
  return depth === 'header' ? fetched : { ...fetched, isIntact: () => beginsWithIntactBatch(records) }
}

/**
 * Skips control batches, aborted batches and empty batches, as a consumer does. `abortedByProducer` holds each
 * producer's aborted transactions in offset order. This function removes a transaction from that map when it reaches
 * the transaction's abort marker.
 */
function firstConsumableBatch(
  records: Buffer,
  abortedByProducer: ReadonlyMap<number, { readonly firstOffset: number }[]>,
): { readonly next: number | undefined; readonly batch: BatchHeader | undefined } {
  let next: number | undefined
  for (let at = 0; ;) {
    const batch = readHeader(records.subarray(at, at + headerBytes))
    if (batch === undefined) return { next, batch }
    const transactions = abortedByProducer.get(batch.producerId)
    const abortedFrom = transactions?.[0]?.firstOffset
    const isAborted = abortedFrom !== undefined && abortedFrom <= (batch.baseOffset ?? batch.lastOffset)
    // Log compaction can leave batches without records.
    if (!batch.isControl && !isAborted && batch.recordsCount > 0) return { next: batch.baseOffset ?? next, batch }
    if (batch.isControl && isAborted) transactions?.shift()
    next = batch.lastOffset + 1
    at += batch.bytes
  }
}

/** Returns undefined if the buffer does not hold a complete, valid batch header. */
function readHeader(header: Buffer): BatchHeader | undefined {
  const reader = new Reader(header)
  const baseOffset = reader.int64()
  const bytes = reader.int32() + logOverheadBytes
  reader.skip(4) // partitionLeaderEpoch, or the CRC in the legacy formats
  const magic = reader.int8()
  if (magic === 0 || magic === 1) return readLegacyMessage(reader, magic, baseOffset, bytes)
  reader.skip(4) // crc
  const attributes = reader.int16()
  const lastOffset = baseOffset + reader.int32()
  const baseTimestamp = reader.int64IfKnown()
  const maxTimestamp = reader.int64IfKnown()
  const producerId = reader.int64()
  reader.skip(6) // producerEpoch, baseSequence
  const recordsCount = reader.int32()
  const isLogAppendTime = (attributes & logAppendTimeBit) !== 0
  // The log cleaner overwrites baseTimestamp with the time until which it keeps tombstones and transaction markers
  // (KIP-534).
  const hasDeleteHorizon = (attributes & deleteHorizonBit) !== 0
  if (!reader.ok() || magic < 2 || bytes < headerBytes) return undefined
  return {
    baseOffset,
    lastOffset,
    // With LogAppendTime the broker sets only maxTimestamp, which then applies to every record.
    baseTimestamp: isLogAppendTime ? maxTimestamp : hasDeleteHorizon ? undefined : baseTimestamp,
    maxTimestamp,
    isLogAppendTime,
    isControl: (attributes & controlBit) !== 0,
    producerId,
    recordsCount,
    bytes,
  }
}

/**
 * Reads message formats 0 and 1, which predate Kafka 0.11. Up to Kafka 3.9, `message.format.version` can still select
 * them. A compressed message wraps several messages, and has their last offset and largest timestamp. Format 0 has no
 * timestamp.
 */
function readLegacyMessage(reader: Reader, magic: 0 | 1, offset: number, bytes: number): BatchHeader | undefined {
  const attributes = reader.int8()
  const timestamp = magic === 1 ? reader.int64IfKnown() : undefined
  if (!reader.ok() || bytes < reader.at) return undefined
  const isLogAppendTime = magic === 1 && (attributes & logAppendTimeBit) !== 0
  const isSingle = (attributes & compressionBits) === 0
  return {
    baseOffset: isSingle ? offset : undefined,
    lastOffset: offset,
    baseTimestamp: isSingle || isLogAppendTime ? timestamp : undefined,
    maxTimestamp: timestamp,
    isLogAppendTime,
    isControl: false,
    producerId: -1,
    recordsCount: 1,
    bytes,
  }
}

/** Whether a Fetch response is throttled. Its throttle_time_ms follows the correlation id. */
export function isThrottledFetch(frame: Buffer): boolean {
  return frame.length >= 8 && frame.readInt32BE(4) > 0
}
