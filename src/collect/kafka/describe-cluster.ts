/**
 * DescribeCluster (KIP-700): the registered brokers or controllers. A node answers from its own metadata cache.
 *
 *     Request v0-v2   include_cluster_authorized_operations (v1+) endpoint_type (v2+) include_fenced_brokers
 *     Response v0-v2  throttle_time_ms error_code error_message (v1+) endpoint_type cluster_id controller_id
 *                     [broker_id host port rack (v2+) is_fenced] cluster_authorized_operations
 */
import type { Result } from '../../model/helpers/result.ts'
import { newestCall, readResponse, type ApiVersions, type Call } from './api.ts'
import type { Writer } from '../net/writer.ts'

const maxNodes = 20_000

/** Values of endpoint_type (KIP-919). A broker lists only brokers, and a controller lists only controllers. */
const endpoints = { brokers: 1, controllers: 2 } as const

export interface DescribedCluster {
  /** If not 0, `nodes` is empty. */
  readonly errorCode: number
  readonly clusterId: string
  readonly nodes: readonly number[]
  /** The ids in `nodes` that are fenced. Undefined before v2, which does not report fencing. */
  readonly fenced: ReadonlySet<number> | undefined
}

/**
 * Returns undefined if the node supports neither `minVersion` nor a later version. Listing controllers needs v1, and
 * listing fenced brokers needs v2 (Kafka 4.0).
 */
export function describeClusterCall(
  versions: ApiVersions,
  endpoint: keyof typeof endpoints,
  minVersion: 0 | 1 | 2,
): Call<DescribedCluster> | undefined {
  const write = (body: Writer, version: number): void => {
    body.int8(0) // include_cluster_authorized_operations
    if (version >= 1) body.int8(endpoints[endpoint])
    if (version >= 2) body.int8(endpoint === 'brokers' ? 1 : 0) // include_fenced_brokers
  }
  const supported = { oldest: minVersion, newest: 2, flexibleFrom: 0 }
  return newestCall(versions, 'DescribeCluster', supported, write, decodeDescribeCluster)
}

export function decodeDescribeCluster(response: Buffer, version: number): Result<DescribedCluster> {
  return readResponse('DescribeCluster', response, true, (reader): DescribedCluster => {
    reader.skip(4) // throttle_time_ms
    const errorCode = reader.int16()
    reader.skipString(true) // error_message
    if (version >= 1) reader.skip(1) // endpoint_type
    const clusterId = reader.string(true)
    reader.skip(4) // controller_id, which is a random broker
    const fenced = new Set<number>()
    const nodes = reader.list(true, 11, maxNodes, () => {
      const id = reader.int32()
      reader.skipString(true) // host
      reader.skip(4) // port
      reader.skipString(true) // rack
      if (version >= 2 && reader.boolean()) fenced.add(id)
      return id
    })
    reader.skip(4) // cluster_authorized_operations
    if (errorCode !== 0) return { errorCode, clusterId: '', nodes: [], fenced: undefined }
    return { errorCode, clusterId, nodes, fenced: version >= 2 ? fenced : undefined }
  })
}
