/**
 * Sends DescribeProducers for several partitions of one leader. A response lists every producer that wrote to a
 * partition within the last day, so nothing bounds its size. Each request therefore names one partition, and one call
 * asks only for as much as a broker can easily afford. The pool stops asking after a large response
 * (kafka/gate/response-sizes.ts).
 */
import type { Address } from '../../model/helpers/address.ts'
import type { Result } from '../../model/helpers/result.ts'
import type { ApiVersions } from '../kafka/api.ts'
import { describeProducersCall, type DescribedProducers, type PartitionName } from '../kafka/describe-producers.ts'
import type { Pool } from '../kafka/pool.ts'
import { unblockedNow } from '../net/deadline.ts'

/** One call sends no further request once its responses have this size in all, which is about 100,000 producers. */
const maxBytesPerCall = 4_000_000
/**
 * How many requests are pipelined at most in the first round, in the second, and in each later one. A broker builds the
 * responses of one connection one after the other, so pipelining saves round trips without raising the peak of its heap.
 */
const roundSizes = [1, 4, 16]

export interface DescribedPartitions<T> {
  /**
   * The partitions for which the broker has responded. The others are left to the next poll. A value is undefined if
   * the response omits the partition.
   */
  readonly responses: ReadonlyMap<T, DescribedProducers | undefined>
  /** The result of the request that failed or was not sent, if one ended the call. */
  readonly failed: Result<never> | undefined
}

/**
 * Asks in the order of `partitions`, during the first half of `deadlineMs`. A round has only as many requests as the
 * broker can begin in that half at the pace of the previous round, because one timeout makes the whole call fail.
 */
export async function describeProducers<T extends PartitionName>(
  pool: Pool,
  address: Address,
  partitions: readonly T[],
  deadlineMs: number,
): Promise<DescribedPartitions<T>> {
  const until = unblockedNow() + deadlineMs
  const responses = new Map<T, DescribedProducers | undefined>()
  let failed: Result<never> | undefined
  let bytes = 0

  const describe = async (wanted: T): Promise<void> => {
    const call = (versions: ApiVersions) => {
      const built = describeProducersCall(versions, wanted)
      if (built === undefined) return undefined
      const decode = (body: Buffer) => {
        bytes += body.length
        return built.decode(body)
      }
      return { ...built, decode }
    }
    const answer = await pool.request(address, call, until - unblockedNow(), 'optional')
    if (answer.ok) responses.set(wanted, answer.value)
    else failed ??= answer
  }

  let fitting = Infinity
  for (let round = 0; responses.size < partitions.length; round++) {
    const size = Math.min(fitting, roundSizes[Math.min(round, roundSizes.length - 1)] ?? 1)
    const startedAt = unblockedNow()
    await Promise.all(partitions.slice(responses.size, responses.size + size).map(describe))
    const now = unblockedNow()
    const leftMs = until - deadlineMs / 2 - now
    if (failed !== undefined || bytes >= maxBytesPerCall || leftMs <= 0) break
    fitting = Math.ceil((size * leftMs) / Math.max(1, now - startedAt))
  }
  return { responses, failed }
}
