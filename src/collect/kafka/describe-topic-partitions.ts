/**
 * DescribeTopicPartitions (KIP-966): the eligible leader replicas (ELR) of partitions. A broker answers from its
 * metadata cache.
 *
 *     Request v0   [name] response_partition_limit cursor
 *     Response v0  throttle_time_ms [error_code name topic_id is_internal [partitions] topic_authorized_operations]
 *                  next_cursor
 *       partitions  error_code partition_index leader_id leader_epoch [replica_nodes] [isr_nodes]
 *                   [eligible_leader_replicas] [last_known_elr] [offline_replicas]
 */
import type { EligibleReplicas } from '../../model/facts/topology.ts'
import type { Result } from '../../model/helpers/result.ts'
import { newestCall, readResponse, type ApiVersions, type Call } from './api.ts'
import type { Reader } from '../net/reader.ts'
import type { Writer } from '../net/writer.ts'

const maxTopics = 20_000
const maxPartitions = 200_000
const maxReplicas = 1_000

/** The partition at which the next page of results begins. */
export interface Cursor {
  readonly topic: string
  readonly partition: number
}

export interface DescribedPartition extends EligibleReplicas {
  readonly topic: string
  readonly partition: number
}

export interface DescribedPartitions {
  /** Topics with an error code are left out. */
  readonly partitions: readonly DescribedPartition[]
  /** Undefined on the last page. */
  readonly next: Cursor | undefined
}

/**
 * Requests one page of at most `limit` partitions, sorted by topic name and starting at `cursor`. Returns undefined if
 * the broker does not support the API (ZooKeeper mode, or before Kafka 3.8).
 */
export function describeTopicPartitionsCall(
  versions: ApiVersions,
  topics: readonly string[],
  limit: number,
  cursor?: Cursor,
): Call<DescribedPartitions> | undefined {
  const write = (body: Writer): void => {
    body.count(topics.length, true)
    for (const topic of topics) body.string(topic, true).tags(true)
    body.int32(limit)
    // A nullable structure begins with one byte, which is -1 for null.
    if (cursor === undefined) body.int8(-1)
    else body.int8(1).string(cursor.topic, true).int32(cursor.partition).tags(true)
  }
  const supported = { oldest: 0, newest: 0, flexibleFrom: 0 }
  return newestCall(versions, 'DescribeTopicPartitions', supported, write, decodeDescribeTopicPartitions)
}

export function decodeDescribeTopicPartitions(response: Buffer): Result<DescribedPartitions> {
  return readResponse('DescribeTopicPartitions', response, true, (reader) => {
    reader.skip(4) // throttle_time_ms
    let partitionsLeft = maxPartitions
    const topics = reader.list(true, 26, maxTopics, () => {
      const errorCode = reader.int16()
      const topic = reader.nullableString(true)
      reader.skip(17) // topic_id, is_internal
      const described = reader.list(true, 20, partitionsLeft, () => readPartition(reader))
      partitionsLeft -= described.length
      reader.skip(4) // topic_authorized_operations
      return errorCode === 0 && topic !== undefined ? described.map((partition) => ({ topic, ...partition })) : []
    })
    const next = reader.int8() < 0 ? undefined : { topic: reader.string(true), partition: reader.int32() }
    reader.tags(next !== undefined)
    return { partitions: topics.flat(), next }
  })
}

function readPartition(reader: Reader): Omit<DescribedPartition, 'topic'> {
  reader.skip(2) // error_code, which is set for leaderless partitions
  const partition = reader.int32()
  reader.skip(4) // leader_id
  const leaderEpoch = reader.int32()
  reader.skipInts(true) // replica_nodes
  reader.skipInts(true) // isr_nodes
  const eligible = reader.ids(maxReplicas)
  const lastKnown = reader.ids(maxReplicas)
  reader.skipInts(true) // offline_replicas
  return { partition, eligible, lastKnown, leaderEpoch }
}
