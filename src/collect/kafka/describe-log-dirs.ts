/**
 * DescribeLogDirs (KIP-113): the size and the health of a broker's log directories. KIP-827 added the volume's size.
 *
 *     Request v1-v5   [topic [partitions]], null for all topics
 *     Response v1-v5  throttle_time_ms (v3+) error_code
 *                     [error_code log_dir [name [partitions]] (v4+) total_bytes (v4+) usable_bytes (v5+) is_cordoned]
 *       partitions    partition_index partition_size offset_lag is_future_key
 */
import type { Result } from '../../model/helpers/result.ts'
import type { Reader } from '../net/reader.ts'
import type { Writer } from '../net/writer.ts'
import { errorCodes, newestCall, readResponse, type ApiVersions, type Call } from './api.ts'
import type { PartitionName } from './describe-producers.ts'
import type { ListedTopic } from './list-offsets.ts'

/** A sanity limit, far above the number of disks in any server. */
const maxDirectories = 10_000
const minReplicaBytes = 21

/** The replicas in a directory, in columns. */
export interface ReplicaSizes {
  readonly topics: readonly ListedTopic[]
  /** The partition's number. For a future replica it is -1 minus that number. */
  readonly partitions: ArrayLike<number>
  readonly bytes: ArrayLike<number>
}

export interface LogDir {
  readonly path: string
  /** KAFKA_STORAGE_ERROR (56) means that the directory is offline. Its size is then 0. */
  readonly errorCode: number
  /**
   * The bytes of all partitions in the directory, including future replicas that are being moved here from another
   * directory.
   */
  readonly size: number
  readonly replicas: ReplicaSizes
  /** The size of the volume in bytes. Undefined before v4 (Kafka 3.3), or if the broker cannot determine it. */
  readonly totalBytes?: number | undefined
  readonly usableBytes?: number | undefined
  /** The directory takes no new replicas (`cordoned.log.dirs`, from Kafka 4.3). */
  readonly isCordoned?: true
}

export interface LogDirs {
  readonly errorCode: number
  readonly directories: readonly LogDir[]
}

/** Requests the log directories of the receiving broker. Returns undefined if it supports no version from v1 to v5. */
export function describeLogDirsCall(versions: ApiVersions): Call<LogDirs> | undefined {
  return callFor(versions, null) // all topics
}

/** Requests only the directories' states and free space. All sizes in the response are 0. */
export function logDirStatesCall(versions: ApiVersions): Call<LogDirs> | undefined {
  const call = callFor(versions, [])
  return call && { ...call, variant: 'no_sizes' }
}

/** Requests the sizes of only these partitions. */
export function partitionSizesCall(
  versions: ApiVersions,
  partitions: readonly PartitionName[],
): Call<LogDirs> | undefined {
  return callFor(versions, partitions)
}

function callFor(versions: ApiVersions, partitions: readonly PartitionName[] | null): Call<LogDirs> | undefined {
  const write = (body: Writer, _version: number, flexible: boolean): void => {
    const topics = Map.groupBy(partitions ?? [], ({ topic }) => topic)
    body.count(partitions === null ? null : topics.size, flexible)
    for (const [topic, ofTopic] of topics) {
      body.string(topic, flexible).count(ofTopic.length, flexible)
      for (const { partition } of ofTopic) body.int32(partition)
      body.tags(flexible)
    }
  }
  const supported = { oldest: 1, newest: 5, flexibleFrom: 2 }
  return newestCall(versions, 'DescribeLogDirs', supported, write, decodeDescribeLogDirs)
}

export function decodeDescribeLogDirs(response: Buffer, version: number): Result<LogDirs> {
  const flexible = version >= 2
  return readResponse(`DescribeLogDirs v${version}`, response, flexible, (reader): LogDirs => {
    reader.skip(4) // throttle_time_ms
    const topLevelErrorCode = version >= 3 ? reader.int16() : undefined
    const readReplicas = replicaReader(reader, flexible)
    const directories = reader.list(flexible, flexible ? 5 : 8, maxDirectories, (): LogDir => ({
      errorCode: reader.int16(),
      path: reader.string(flexible),
      ...readReplicas(),
      totalBytes: version >= 4 ? reader.int64IfKnown() : undefined,
      usableBytes: version >= 4 ? reader.int64IfKnown() : undefined,
      ...(version >= 5 && reader.boolean() && { isCordoned: true }),
    }))
    // Treat an empty list as an ACL denial. Every broker has at least one log directory, but before v3 a client without
    // the ACL gets an empty list instead of an error.
    const errorCode = topLevelErrorCode ?? (directories.length === 0 ? errorCodes.clusterAuthorizationFailed : 0)
    return { errorCode, directories }
  })
}

/** Returns a function that reads the replicas of the next directory. All directories share two columns. */
function replicaReader(reader: Reader, flexible: boolean): () => Pick<LogDir, 'size' | 'replicas'> {
  const partitions = new Int32Array(Math.floor(reader.remaining / minReplicaBytes))
  const bytes = new Float64Array(partitions.length)
  let row = 0
  return () => {
    const topics: ListedTopic[] = []
    const start = row
    let size = 0
    for (let t = reader.count(flexible, flexible ? 3 : 6); t > 0 && reader.ok(); t--) {
      const topic = reader.string(flexible)
      const first = row
      for (let p = reader.count(flexible, minReplicaBytes); p > 0 && reader.ok(); p--, row++) {
        const partition = reader.int32()
        const replicaSize = Math.max(0, reader.int64())
        reader.skip(8) // offset_lag
        partitions[row] = reader.boolean() ? -1 - partition : partition
        bytes[row] = replicaSize
        size += replicaSize
        reader.tags(flexible)
      }
      reader.tags(flexible)
      if (row > first) topics.push({ topic, first: first - start, end: row - start })
    }
    const replicas = { topics, partitions: partitions.subarray(start, row), bytes: bytes.subarray(start, row) }
    return { size, replicas }
  }
}
