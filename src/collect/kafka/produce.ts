/**
 * Produce with acks=all, which only the canary sends. Never send it through a `Pool`, which repeats a request after a
 * closed connection.
 *
 *     Request v3-v9   transactional_id acks timeout_ms [name [index records]]
 *     Response v3-v9  [name [partitions]] throttle_time_ms
 *       partitions    index error_code base_offset log_append_time_ms (v5+) log_start_offset
 *                     (v8+) [batch_index batch_index_error_message] (v8+) error_message
 */
import type { Result } from '../../model/helpers/result.ts'
import type { Reader } from '../net/reader.ts'
import type { Writer } from '../net/writer.ts'
import { newestCall, readResponse, type ApiVersions, type Call } from './api.ts'
import { recordBatch, type NewRecord } from './record-batch.ts'

/** v3 is the first version with record batches, and the oldest version that Kafka 4 supports. */
const supported = { oldest: 3, newest: 9, flexibleFrom: 9 }
const allReplicas = -1
const minPartitionBytes = 22

export interface ProduceRequest {
  readonly topic: string
  /** Each of these partitions gets one copy of the record. */
  readonly partitions: readonly number[]
  readonly record: NewRecord
  /** How long the leader waits for its followers, before it responds with REQUEST_TIMED_OUT. */
  readonly timeoutMs: number
}

export interface Produced {
  /** If not 0, a quota was exceeded: the broker has handled the write, and mutes the connection for this long. */
  readonly throttleTimeMs: number
  readonly partitions: readonly ProducedPartition[]
}

export interface ProducedPartition {
  readonly partition: number
  readonly errorCode: number
  readonly offset: number
  /** The timestamp that replaced the record's own, if the topic uses LogAppendTime. */
  readonly logAppendTime: number | undefined
}

/** Returns undefined if the broker supports no version from v3 to v9. */
export function produceCall(
  versions: ApiVersions,
  { topic, partitions, record, timeoutMs }: ProduceRequest,
): Call<Produced> | undefined {
  const batch = recordBatch(record)
  const write = (body: Writer, _version: number, flexible: boolean): void => {
    body.string(null, flexible).int16(allReplicas).int32(timeoutMs)
    body.count(1, flexible).string(topic, flexible).count(partitions.length, flexible)
    for (const partition of partitions) body.int32(partition).count(batch.length, flexible).raw(batch).tags(flexible)
    body.tags(flexible)
  }
  return newestCall(versions, 'Produce', supported, write, (response, version) =>
    decodeProduce(response, version, partitions.length),
  )
}

/** `maxPartitions` is the number of partitions in the request. */
export function decodeProduce(response: Buffer, version: number, maxPartitions: number): Result<Produced> {
  const flexible = version >= supported.flexibleFrom
  return readResponse(`Produce v${version}`, response, flexible, (reader) => {
    const topics = reader.list(flexible, 3, 1, () => {
      reader.skipString(flexible)
      return reader.list(flexible, minPartitionBytes, maxPartitions, () => readPartition(reader, version, flexible))
    })
    return { partitions: topics.flat(), throttleTimeMs: reader.int32() }
  })
}

function readPartition(reader: Reader, version: number, flexible: boolean): ProducedPartition {
  const [partition, errorCode, offset] = [reader.int32(), reader.int16(), reader.int64()]
  const logAppendTime = reader.int64IfKnown()
  if (version >= 5) reader.skip(8) // log_start_offset
  if (version >= 8) {
    reader.each(flexible, 5, undefined, () => {
      reader.skip(4) // batch_index
      reader.nullableString(flexible)
    })
    reader.nullableString(flexible) // error_message
  }
  return { partition, errorCode, offset, logAppendTime }
}
