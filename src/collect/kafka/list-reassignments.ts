/**
 * ListPartitionReassignments (KIP-455): the reassignments in progress. The controller answers from memory.
 *
 *     Request v0   timeout_ms [topics], null for all topics
 *     Response v0  throttle_time_ms error_code error_message
 *                  [name [partition_index [replicas] [adding_replicas] [removing_replicas]]]
 */
import type { Reassignment } from '../../model/facts/topology.ts'
import type { Result } from '../../model/helpers/result.ts'
import { newestCall, readResponse, type ApiVersions, type Call } from './api.ts'

/** Sanity limits, far above the reassignments of any cluster and the replicas of any partition. */
const maxReassignments = 200_000
const maxReplicas = 1_000

export interface ListedReassignments {
  /** If not 0, `partitions` is empty. */
  readonly errorCode: number
  readonly partitions: readonly Reassignment[]
}

/**
 * Lists the reassignments of all topics. Returns undefined if the broker does not support the API (before Kafka 2.4).
 */
export function listReassignmentsCall(versions: ApiVersions, timeoutMs: number): Call<ListedReassignments> | undefined {
  return newestCall(
    versions,
    'ListPartitionReassignments',
    { oldest: 0, newest: 0, flexibleFrom: 0 },
    (body) => body.int32(timeoutMs).count(null, true),
    decodeListReassignments,
  )
}

export function decodeListReassignments(response: Buffer): Result<ListedReassignments> {
  return readResponse('ListPartitionReassignments', response, true, (reader): ListedReassignments => {
    reader.skip(4) // throttle_time_ms
    const errorCode = reader.int16()
    reader.skipString(true) // error_message
    let reassignmentsLeft = maxReassignments
    const topics = reader.list(true, 3, maxReassignments, () => {
      const topic = reader.string(true)
      const partitions = reader.list(true, 8, reassignmentsLeft, (): Reassignment => {
        const partition = reader.int32()
        reader.skipInts(true) // replicas, which Metadata also reports
        const adding = reader.ids(maxReplicas)
        reader.skipInts(true) // removing_replicas
        return { topic, partition, adding }
      })
      reassignmentsLeft -= partitions.length
      return partitions
    })
    return { errorCode, partitions: topics.flat() }
  })
}
