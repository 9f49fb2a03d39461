/**
 * OffsetFetch: the committed offsets of groups, from their coordinator. v8 added batches of groups (KIP-709).
 *
 *     Request v2-v7   group_id [topics] (v7+) require_stable
 *     Request v8-v9   [group_id (v9+) member_id (v9+) member_epoch [topics]] require_stable
 *     Response v2-v7  (v3+) throttle_time_ms [name [partitions]] error_code
 *     Response v8-v9  throttle_time_ms [group_id [name [partitions]] error_code]
 *       partitions    partition_index committed_offset (v5+) committed_leader_epoch metadata error_code
 */
import type { Result } from '../../model/helpers/result.ts'
import { commonVersion, newestCall, readResponse, type ApiVersions, type Call } from './api.ts'
import { OffsetRows, type ListedOffsets } from './list-offsets.ts'
import type { Reader } from '../net/reader.ts'
import type { Writer } from '../net/writer.ts'

/**
 * v2 is the first version that can return all topics of a group. v10 identifies topics only by id, and is not supported
 * here.
 */
const supported = { oldest: 2, newest: 9, flexibleFrom: 6 }
/** The first version that can request several groups (Kafka 3.0). */
const firstBatchedVersion = 8
/** The minimum size of a partition in the response. */
const minPartitionBytes = 16

/**
 * Committed offsets, in columns. An offset is NaN if the group has committed none, or if the partition has an error.
 */
export interface CommittedOffsets extends ListedOffsets {
  readonly groups: readonly GroupRows[]
}

export interface GroupRows {
  readonly group: string
  /** If not 0, the group has no topics in this result. */
  readonly errorCode: number
  /** The group's topics are the entries of `topics` from `first` (inclusive) to `end` (exclusive). */
  readonly first: number
  readonly end: number
}

/** Whether the broker accepts several groups in one request. */
export function canFetchMany(versions: ApiVersions): boolean {
  return commonVersion(versions, 'OffsetFetch', firstBatchedVersion, supported.newest) !== undefined
}

/**
 * Requests the committed offsets for all topics of the groups. Returns undefined in two cases:
 *
 * - The broker supports no version from v2 to v9.
 * - The broker accepts only one group per request (see `canFetchMany`), and `groups` does not hold exactly one.
 */
export function offsetFetchCall(versions: ApiVersions, groups: readonly string[]): Call<CommittedOffsets> | undefined {
  if (groups.length !== 1 && !canFetchMany(versions)) return undefined
  const write = (body: Writer, version: number, flexible: boolean): void => {
    if (version >= firstBatchedVersion) body.count(groups.length, flexible)
    for (const group of groups) {
      body.string(group, flexible)
      if (version >= 9) body.string(null, flexible).int32(-1) // member_id and member_epoch: not a member
      body.count(null, flexible) // all topics
      if (version >= firstBatchedVersion) body.tags(flexible)
    }
    if (version >= 7) body.int8(0) // require_stable: do not wait for pending transactional commits
  }
  return newestCall(versions, 'OffsetFetch', supported, write, (response, version) =>
    decodeOffsetFetch(response, version, groups),
  )
}

/** `requestedGroups` supplies the group id, which responses before v8 do not contain. */
export function decodeOffsetFetch(
  response: Buffer,
  version: number,
  requestedGroups: readonly string[],
): Result<CommittedOffsets> {
  const flexible = version >= supported.flexibleFrom
  return readResponse(`OffsetFetch v${version}`, response, flexible, (reader) => {
    if (version >= 3) reader.skip(4) // throttle_time_ms
    const rows = new OffsetRows(Math.floor(response.length / minPartitionBytes))
    const groups: GroupRows[] = []
    const count = version >= firstBatchedVersion ? reader.count(flexible, 5, requestedGroups.length) : 1
    for (let g = 0; g < count && reader.ok(); g++) {
      const group = version >= firstBatchedVersion ? reader.string(flexible) : (requestedGroups[0] ?? '')
      const first = rows.topics.length
      readTopics(reader, rows, version)
      groups.push({ group, errorCode: reader.int16(), first, end: rows.topics.length })
      if (version >= firstBatchedVersion) reader.tags(flexible)
    }
    return { groups, ...rows.finish() }
  })
}

function readTopics(reader: Reader, rows: OffsetRows, version: number): void {
  const flexible = version >= supported.flexibleFrom
  for (let topics = reader.count(flexible, flexible ? 3 : 6); topics > 0 && reader.ok(); topics--) {
    const topic = reader.string(flexible)
    const first = rows.count
    for (let left = reader.count(flexible, minPartitionBytes); left > 0 && reader.ok(); left--) {
      const partition = reader.int32()
      const offset = reader.int64()
      if (version >= 5) reader.skip(4) // committed_leader_epoch
      reader.skipString(flexible) // metadata
      rows.add(partition, offset, reader.int16())
      reader.tags(flexible)
    }
    reader.tags(flexible)
    // Drop topics without partitions. A real broker never sends any, but a malformed response could hold millions.
    if (rows.count > first) rows.topics.push({ topic, first, end: rows.count })
  }
}
