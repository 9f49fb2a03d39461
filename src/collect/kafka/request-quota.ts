/**
 * Reads the throttle time from responses. Under an exhausted request quota, a broker responds at once, and then ignores
 * the connection for that time (KIP-219).
 */
import type { ApiName, Call } from './api.ts'

/** How much longer a request, and so its poll, waits for a broker that throttles the exporter. */
export const maxQuotaWaitMs = 10_000

/**
 * The first version whose response begins with throttle_time_ms. Produce, Fetch and the creation of topics have other
 * quotas too, which their sources handle.
 */
const firstVersions: Partial<Record<ApiName, number>> = {
  Metadata: 3,
  DescribeCluster: 0,
  DescribeTopicPartitions: 0,
  ListOffsets: 2,
  OffsetForLeaderEpoch: 2,
  OffsetFetch: 3,
  ListGroups: 1,
  DescribeGroups: 1,
  ConsumerGroupDescribe: 0,
  ShareGroupDescribe: 0,
  StreamsGroupDescribe: 0,
  DescribeShareGroupOffsets: 0,
  ListTransactions: 0,
  DescribeProducers: 0,
  DescribeLogDirs: 0,
  DescribeConfigs: 0,
  ListPartitionReassignments: 0,
}

/**
 * The response's throttle_time_ms, at most `maxQuotaWaitMs`, or 0 if it has none. `frame` begins with the response
 * header.
 */
export function throttleTimeMs({ api, version, flexible }: Call<unknown>, frame: Buffer): number {
  const offset = flexible ? 5 : 4
  if (version < (firstVersions[api] ?? Infinity) || frame.length < offset + 4) return 0
  return Math.min(Math.max(0, frame.readInt32BE(offset)), maxQuotaWaitMs)
}
