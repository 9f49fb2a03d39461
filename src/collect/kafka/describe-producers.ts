/**
 * DescribeProducers (KIP-664): finds the oldest open transaction of a partition.
 *
 *     Request v0   [name [partition_indexes]]
 *     Response v0  throttle_time_ms [name [partition_index error_code error_message [active_producers]]]
 *       active_producers  producer_id producer_epoch last_sequence last_timestamp coordinator_epoch
 *                         current_txn_start_offset
 */
import type { Result } from '../../model/helpers/result.ts'
import { newestCall, readResponse, type ApiVersions, type Call } from './api.ts'
import type { Reader } from '../net/reader.ts'
import type { Writer } from '../net/writer.ts'

export interface PartitionName {
  readonly topic: string
  readonly partition: number
}

export interface DescribedProducers {
  readonly errorCode: number
  /** The start offset and the producer of the oldest open transaction. Undefined if no transaction is open. */
  readonly oldest: { readonly start: number; readonly producerId: number } | undefined
}

/**
 * A request names only one partition, because nothing bounds the number of its producers. Returns undefined if the
 * broker does not support DescribeProducers (before Kafka 2.8).
 */
export function describeProducersCall(
  versions: ApiVersions,
  { topic, partition }: PartitionName,
): Call<DescribedProducers | undefined> | undefined {
  const write = (body: Writer): void => {
    body.count(1, true).string(topic, true).count(1, true).int32(partition).tags(true)
  }
  const supported = { oldest: 0, newest: 0, flexibleFrom: 0 }
  return newestCall(versions, 'DescribeProducers', supported, write, decodeDescribeProducers)
}

/** The value is undefined if the response lists no partition. */
export function decodeDescribeProducers(response: Buffer): Result<DescribedProducers | undefined> {
  return readResponse('DescribeProducers', response, true, (reader) => {
    reader.skip(4) // throttle_time_ms
    const topics = reader.list(true, 3, 1, () => {
      reader.skipString(true) // name
      return reader.list(true, 9, 1, (): DescribedProducers => {
        reader.skip(4) // partition_index
        const errorCode = reader.int16()
        reader.skipString(true) // error_message
        return { errorCode, oldest: readOldestTransaction(reader) }
      })
    })
    return topics[0]?.[0]
  })
}

/** Allocates nothing per producer, because a partition may have many thousands of active producers. */
function readOldestTransaction(reader: Reader): DescribedProducers['oldest'] {
  let [start, producerId] = [Infinity, -1]
  reader.each(true, 37, undefined, () => {
    const id = reader.int64()
    reader.skip(20) // producer_epoch, last_sequence, last_timestamp, coordinator_epoch
    const currentTxnStartOffset = reader.int64()
    if (currentTxnStartOffset >= 0 && currentTxnStartOffset < start) [start, producerId] = [currentTxnStartOffset, id]
  })
  return start === Infinity ? undefined : { start, producerId }
}
