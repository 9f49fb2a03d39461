/**
 * OffsetForLeaderEpoch (KIP-101, KIP-279, KIP-320): the offset at which a leader epoch ends in the leader's log. Only
 * the leader answers. Like ListOffsets, the request needs the ACL Describe on the topic.
 *
 *     Request v2-v4   (v3+) replica_id [topic [partition current_leader_epoch leader_epoch]]
 *     Response v2-v4  throttle_time_ms [topic [error_code partition leader_epoch end_offset]]
 */
import type { Result } from '../../model/helpers/result.ts'
import type { Writer } from '../net/writer.ts'
import { newestCall, readResponse, type ApiVersions, type Call } from './api.ts'

/** v2 (Kafka 2.1) added current_leader_epoch, and is the oldest version that Kafka 4 supports. */
const supported = { oldest: 2, newest: 4, flexibleFrom: 4 }
const consumerReplicaId = -1
const minPartitionBytes = 18

export interface EpochRequest {
  readonly topic: string
  readonly partition: number
  /**
   * If the broker's current leader epoch differs from this value, it returns FENCED_LEADER_EPOCH or
   * UNKNOWN_LEADER_EPOCH.
   */
  readonly currentLeaderEpoch: number
  readonly leaderEpoch: number
}

export interface EpochEndOffset {
  readonly topic: string
  readonly partition: number
  readonly errorCode: number
  /**
   * The largest epoch in the leader's log that does not exceed the requested epoch. If the log has no such epoch, this
   * is the requested epoch. -1 if unknown.
   */
  readonly leaderEpoch: number
  /** The start offset of the next larger epoch, or the log end offset for the current epoch. -1 if unknown. */
  readonly endOffset: number
}

/** Returns undefined if the broker supports no version from v2 to v4. */
export function offsetForLeaderEpochCall(
  versions: ApiVersions,
  requests: readonly EpochRequest[],
): Call<readonly EpochEndOffset[]> | undefined {
  const byTopic = Map.groupBy(requests, ({ topic }) => topic)
  const write = (body: Writer, version: number, flexible: boolean): void => {
    if (version >= 3) body.int32(consumerReplicaId)
    body.count(byTopic.size, flexible)
    for (const [topic, partitions] of byTopic) {
      body.string(topic, flexible).count(partitions.length, flexible)
      for (const { partition, currentLeaderEpoch, leaderEpoch } of partitions) {
        body.int32(partition).int32(currentLeaderEpoch).int32(leaderEpoch).tags(flexible)
      }
      body.tags(flexible)
    }
  }
  return newestCall(versions, 'OffsetForLeaderEpoch', supported, write, (response, version) =>
    decodeOffsetForLeaderEpoch(response, version, requests.length),
  )
}

/** `maxPartitions` is the number of partitions in the request. */
export function decodeOffsetForLeaderEpoch(
  response: Buffer,
  version: number,
  maxPartitions: number,
): Result<readonly EpochEndOffset[]> {
  const flexible = version >= supported.flexibleFrom
  return readResponse(`OffsetForLeaderEpoch v${version}`, response, flexible, (reader) => {
    reader.skip(4) // throttle_time_ms
    const ends: EpochEndOffset[] = []
    reader.each(flexible, flexible ? 3 : 6, maxPartitions, () => {
      const topic = reader.string(flexible)
      reader.each(flexible, minPartitionBytes, maxPartitions - ends.length, () => {
        const errorCode = reader.int16()
        const partition = reader.int32()
        const leaderEpoch = reader.int32()
        const endOffset = reader.int64()
        ends.push({ topic, partition, errorCode, leaderEpoch, endOffset })
      })
    })
    return ends
  })
}
