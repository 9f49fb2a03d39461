/**
 * DescribeProducers (KIP-664): finds the oldest open transaction of each partition.
 *
 *     Request v0   [name [partition_indexes]]
 *     Response v0  throttle_time_ms [name [partition_index error_code error_message [active_producers]]]
 *       active_producers  producer_id producer_epoch last_sequence last_timestamp coordinator_epoch
 *                         current_txn_start_offset
 */
import type { Result } from '../../model/helpers/result.ts'
import { groupBy } from '../../model/helpers/group-by.ts'
import { newestCall, readResponse, type ApiVersions, type Call } from './api.ts'
import type { Reader } from '../net/reader.ts'
import type { Writer } from '../net/writer.ts'

export interface PartitionName {
  readonly topic: string
  readonly partition: number
}

export interface DescribedProducers extends PartitionName {
  readonly errorCode: number
  /** The start offset and the producer of the oldest open transaction. Undefined if no transaction is open. */
  readonly oldest: { readonly start: number; readonly producerId: number } | undefined
}

/** Returns undefined if the broker does not support DescribeProducers (before Kafka 2.8). */
export function describeProducersCall(
  versions: ApiVersions,
  partitions: readonly PartitionName[],
): Call<readonly DescribedProducers[]> | undefined {
  const write = (body: Writer): void => {
    const topics = groupBy(partitions, ({ topic }) => topic)
    body.count(topics.size, true)
    for (const [topic, ofTopic] of topics) {
      body.string(topic, true).count(ofTopic.length, true)
      for (const { partition } of ofTopic) body.int32(partition)
      body.tags(true)
    }
  }
  const supported = { oldest: 0, newest: 0, flexibleFrom: 0 }
  return newestCall(versions, 'DescribeProducers', supported, write, (response) =>
    decodeDescribeProducers(response, partitions.length),
  )
}

/** `maxPartitions` is the number of partitions in the request. */
export function decodeDescribeProducers(
  response: Buffer,
  maxPartitions: number,
): Result<readonly DescribedProducers[]> {
  return readResponse('DescribeProducers', response, true, (reader) => {
    reader.skip(4) // throttle_time_ms
    let partitionsLeft = maxPartitions
    const topics = reader.list(true, 3, maxPartitions, () => {
      const topic = reader.string(true)
      const partitions = reader.list(true, 9, partitionsLeft, (): DescribedProducers => {
        const partition = reader.int32()
        const errorCode = reader.int16()
        reader.skipString(true) // error_message
        return { topic, partition, errorCode, oldest: readOldestTransaction(reader) }
      })
      partitionsLeft -= partitions.length
      return partitions
    })
    return topics.flat()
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
