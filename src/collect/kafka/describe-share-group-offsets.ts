/**
 * DescribeShareGroupOffsets (KIP-932): the start offsets and the lag of share groups, from their coordinator.
 *
 *     Request v0-v1   [group_id [topic_name [partitions]], null for all topics]
 *     Response v0-v1  throttle_time_ms [group_id [topic_name topic_id [partitions]] error_code error_message]
 *       partitions    partition_index start_offset leader_epoch (v1+) lag error_code error_message
 */
import type { Result } from '../../model/helpers/result.ts'
import { newestCall, readResponse, type ApiVersions, type Call } from './api.ts'
import { OffsetRows, type ListedOffsets } from './list-offsets.ts'
import type { GroupRows } from './offset-fetch.ts'
import type { Writer } from '../net/writer.ts'

/** The minimum size of a partition in the response. */
const minPartitionBytes = 20

/**
 * The offsets of share groups, in columns. `offsets` holds each partition's start offset, which is the offset of the
 * oldest unacknowledged record. Later records may already be acknowledged. An offset is NaN if the group has not
 * started on the partition, or if the partition has an error.
 */
export interface ShareGroupOffsets extends ListedOffsets {
  readonly groups: readonly GroupRows[]
  /** The number of unprocessed records. NaN if the broker does not know it, and before v1 (Kafka 4.2). */
  readonly lags: Float64Array
}

/**
 * Requests the start offsets for all topics of the groups, or else for partition 0 of `topic`. Returns undefined if the
 * broker supports neither v0 nor v1.
 */
export function describeShareGroupOffsetsCall(
  versions: ApiVersions,
  groups: readonly string[],
  topic?: string,
): Call<ShareGroupOffsets> | undefined {
  const write = (body: Writer): void => {
    body.count(groups.length, true)
    for (const group of groups) {
      body.string(group, true)
      if (topic === undefined) body.count(null, true)
      else body.count(1, true).string(topic, true).count(1, true).int32(0).tags(true)
      body.tags(true)
    }
  }
  const supported = { oldest: 0, newest: 1, flexibleFrom: 0 }
  const call = newestCall(versions, 'DescribeShareGroupOffsets', supported, write, (response, version) =>
    decodeDescribeShareGroupOffsets(response, version, groups.length),
  )
  return call && topic !== undefined ? { ...call, variant: 'probe' } : call
}

/** `maxGroups` is the number of groups in the request. */
export function decodeDescribeShareGroupOffsets(
  response: Buffer,
  version: number,
  maxGroups?: number,
): Result<ShareGroupOffsets> {
  return readResponse(`DescribeShareGroupOffsets v${version}`, response, true, (reader) => {
    reader.skip(4) // throttle_time_ms
    const rows = new OffsetRows(Math.floor(response.length / minPartitionBytes))
    const lags = new Float64Array(Math.floor(response.length / minPartitionBytes))
    const groups = reader.list(true, 6, maxGroups, (): GroupRows => {
      const group = reader.string(true)
      const firstTopic = rows.topics.length
      reader.each(true, 19, undefined, () => {
        const topic = reader.string(true)
        reader.skip(16) // topic_id
        const first = rows.count
        reader.each(true, minPartitionBytes, undefined, () => {
          const partition = reader.int32()
          const offset = reader.int64()
          reader.skip(4) // leader_epoch
          const lag = version >= 1 ? reader.int64() : -1
          const errorCode = reader.int16()
          reader.skipString(true) // error_message
          lags[rows.count] = errorCode === 0 && lag >= 0 ? lag : Number.NaN
          rows.add(partition, offset, errorCode)
        })
        rows.topics.push({ topic, first, end: rows.count })
      })
      const errorCode = reader.int16()
      reader.skipString(true) // error_message
      return { group, errorCode, first: firstTopic, end: rows.topics.length }
    })
    return { groups, ...rows.finish(), lags: lags.subarray(0, rows.count) }
  })
}
