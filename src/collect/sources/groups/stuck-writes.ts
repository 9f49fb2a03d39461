/**
 * Finds the partitions from which a Fetch is safe. While an append hangs, a Fetch from its segment blocks one of the
 * broker's network threads. The offsets of such a partition look like those of an idle one.
 */
import type { Address } from '../../../model/helpers/address.ts'
import { commonVersion, notOffered, type ApiVersions } from '../../kafka/api.ts'
import { partitionSizesCall, type LogDirs } from '../../kafka/describe-log-dirs.ts'
import type { PartitionName } from '../../kafka/describe-producers.ts'
import type { Pool } from '../../kafka/pool.ts'
import { describeProducers } from '../producers.ts'

export interface Candidate extends PartitionName {
  /** See `RecordTimes.stoppedForMs`. */
  readonly stoppedForMs: number | undefined
}

/**
 * Without DescribeProducers, how long a partition is not fetched after it has stopped growing. Within this time a
 * broker with a hung disk leaves the ISRs in which it is a follower, and the exporter then sends that broker no Fetch
 * at all (kafka/gate/).
 */
const isrShrinkMs = 60_000

/**
 * Returns the candidates from which a Fetch is safe, or undefined if the broker must get no Fetch at all.
 *
 * The test is a request that waits for the lock that an append holds, but blocks only a request handler:
 * - From Kafka 4.1, DescribeLogDirs for the candidates. Its response is small.
 * - Otherwise, or if that response lists no candidate, DescribeProducers, which needs the same ACL as a Fetch. Its
 *   response can be huge, and while the request is paused for that reason, the broker gets no Fetch.
 * - Before Kafka 2.8 there is no such request, so a partition that has just stopped growing is left out instead.
 */
export async function withoutStuckWrites<T extends Candidate>(
  pool: Pool,
  address: Address,
  candidates: readonly T[],
  deadlineMs: number,
): Promise<readonly T[] | undefined> {
  if (!pool.gates.of(address).allowsFetch) return undefined
  const call = (versions: ApiVersions) =>
    locksLogForSize(versions) ? partitionSizesCall(versions, candidates) : undefined
  const sizes = await pool.request(address, call, deadlineMs, 'optional')
  // A service may refuse DescribeLogDirs in any way, so only a missing response rules out the other test.
  if (!sizes.ok && sizes.failure.reason === 'hung') return undefined
  const sized = sizes.ok ? listedIn(sizes.value, candidates) : []
  // A broker that lists some candidates has no online replica of the others.
  if (sized.length > 0) return sized

  const { responses, failed } = await describeProducers(pool, address, candidates, deadlineMs)
  if (failed === notOffered) return candidates.filter(({ stoppedForMs = Infinity }) => stoppedForMs >= isrShrinkMs)
  return failed === undefined ? [...responses.keys()] : undefined
}

/** Whether UnifiedLog.size takes the log's lock. It does from Kafka 4.1, the release that added ShareGroupDescribe v1. */
function locksLogForSize(versions: ApiVersions): boolean {
  return commonVersion(versions, 'ShareGroupDescribe', 1, Infinity) !== undefined
}

function listedIn<T extends Candidate>({ directories }: LogDirs, candidates: readonly T[]): readonly T[] {
  const listed = new Set<string>()
  for (const { replicas } of directories) {
    for (const { topic, first, end } of replicas.topics)
      for (let row = first; row < end; row++) listed.add(`${topic}/${replicas.partitions[row]}`)
  }
  return candidates.filter(({ topic, partition }) => listed.has(`${topic}/${partition}`))
}
