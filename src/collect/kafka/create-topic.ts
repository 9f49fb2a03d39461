/**
 * CreateTopics and CreatePartitions for one topic, which only --canary.create-topic sends. In ZooKeeper mode only the
 * controller accepts them. A KRaft broker forwards them.
 *
 *     CreateTopics request v2-v4       [name num_partitions replication_factor [partition_index [broker_ids]]
 *                                      [name value]] timeout_ms validate_only
 *     CreatePartitions request v0-v1   [name count [[broker_ids]]] timeout_ms validate_only
 *     Response to both                 throttle_time_ms [name error_code error_message]
 */
import type { Result } from '../../model/helpers/result.ts'
import type { Writer } from '../net/writer.ts'
import { newestCall, readResponse, type ApiVersions, type Call } from './api.ts'

/** Every Kafka from 1.0 to 4.x supports one of these versions. */
const createTopics = { oldest: 2, newest: 4, flexibleFrom: Infinity }
const createPartitions = { oldest: 0, newest: 1, flexibleFrom: Infinity }

/** The replicas of each new partition, the preferred leader first. */
type Assignments = readonly (readonly number[])[]

/** Leaves the replication factor to the cluster (KIP-464). */
export const defaultReplicationFactor = -1

export interface NewTopic {
  readonly partitions: number
  readonly replicationFactor: number
  /** undefined: the cluster places the replicas. */
  readonly assignments: Assignments | undefined
  readonly configs: Readonly<Record<string, string>>
}

export interface Creation {
  readonly errorCode: number
  readonly message: string | undefined
}

export function createTopicCall(
  versions: ApiVersions,
  topic: string,
  { partitions, replicationFactor, assignments = [], configs }: NewTopic,
  timeoutMs: number,
): Call<Creation> | undefined {
  const write = (body: Writer): void => {
    body.count(1, false).string(topic, false)
    // num_partitions and replication_factor must be -1 if the replicas are listed.
    if (assignments.length > 0) body.int32(-1).int16(-1)
    else body.int32(partitions).int16(replicationFactor)
    body.count(assignments.length, false)
    assignments.forEach((replicas, partition) => writeReplicas(body.int32(partition), replicas))
    body.count(Object.keys(configs).length, false)
    for (const [name, value] of Object.entries(configs)) body.string(name, false).string(value, false)
    body.int32(timeoutMs).int8(0)
  }
  return newestCall(versions, 'CreateTopics', createTopics, write, (response) => decode('CreateTopics', response))
}

/**
 * The request states the resulting number of partitions, so it fails without effect if another client has added
 * partitions since `existingCount` was read.
 */
export function createPartitionsCall(
  versions: ApiVersions,
  topic: string,
  existingCount: number,
  assignments: Assignments,
  timeoutMs: number,
): Call<Creation> | undefined {
  const write = (body: Writer): void => {
    body.count(1, false).string(topic, false)
    body.int32(existingCount + assignments.length).count(assignments.length, false)
    for (const replicas of assignments) writeReplicas(body, replicas)
    body.int32(timeoutMs).int8(0)
  }
  return newestCall(versions, 'CreatePartitions', createPartitions, write, (response) =>
    decode('CreatePartitions', response),
  )
}

function writeReplicas(body: Writer, replicas: readonly number[]): void {
  body.count(replicas.length, false)
  for (const id of replicas) body.int32(id)
}

function decode(api: string, response: Buffer): Result<Creation> {
  return readResponse(api, response, false, (reader) => {
    reader.skip(4) // throttle_time_ms
    if (reader.count(false, 6, 1) === 0) reader.fail('no topic')
    reader.skipString(false)
    return { errorCode: reader.int16(), message: reader.nullableString(false) }
  })
}
