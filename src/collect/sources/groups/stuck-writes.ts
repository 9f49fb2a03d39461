/**
 * Finds the partitions from which a Fetch is safe. While an append hangs, a Fetch from its segment blocks one of the
 * broker's network threads. The offsets of such a partition look like those of an idle one.
 */
import type { Address } from '../../../model/helpers/address.ts'
import { notOffered } from '../../kafka/api.ts'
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
 * The test is a DescribeProducers request. It waits for the lock that an append holds, but blocks only a request
 * handler, and it needs the same ACL as a Fetch. Before Kafka 2.8 there is no such request, so a partition that has
 * just stopped growing is left out instead. While DescribeProducers is paused, the broker gets no Fetch.
 */
export async function withoutStuckWrites<T extends Candidate>(
  pool: Pool,
  address: Address,
  candidates: readonly T[],
  deadlineMs: number,
): Promise<readonly T[] | undefined> {
  if (!pool.gates.of(address).allowsFetch) return undefined
  const { responses, failed } = await describeProducers(pool, address, candidates, deadlineMs)
  if (failed === notOffered) return candidates.filter(({ stoppedForMs = Infinity }) => stoppedForMs >= isrShrinkMs)
  return failed === undefined ? [...responses.keys()] : undefined
}
