/**
 * Finds out whether a share coordinator (KIP-932) serves its partitions. Only brokers may ask it directly. A client's
 * DescribeShareGroupOffsets is forwarded to it, and the broker retries for up to half a minute while the coordinator
 * loads. So a load shows as a missing response from a broker that answers other requests.
 */
import { errorCodes, notOffered } from '../../kafka/api.ts'
import { describeShareGroupOffsetsCall } from '../../kafka/describe-share-group-offsets.ts'
import type { Pool } from '../../kafka/pool.ts'
import type { Address } from '../../../model/helpers/address.ts'
import { shareStateTopic, type CoordinatorLoad } from '../../../model/facts/coordinators.ts'
import { offsetsPartitionOf } from '../../../model/facts/groups.ts'
import type { Topic } from '../../../model/facts/topology.ts'

/**
 * How long the probe waits for a response before it assumes a load. This is longer than the broker's first backoff of 1
 * s, so that one retry after a leader change is not taken for a load.
 */
export const shareResponseMs = 1_500

const maxTriesPerPartition = 100
const [coordinatorNotAvailable, notCoordinator] = [15, 16]
/**
 * The errors after which the state is unknown, and the probe is repeated. Any other error, such as a denial, counts as
 * `unsupported`, because it would persist and keep may-stop waiting for ever.
 */
const retriable: readonly number[] = [errorCodes.requestTimedOut, coordinatorNotAvailable, notCoordinator]

/**
 * One group id for each of these partitions of `__share_group_state`. The groups need not exist, and asking for their
 * offsets creates nothing. Kafka hashes `group:topic id:partition` as it hashes the id of a consumer group.
 */
export function probeGroups(
  { id, count }: Pick<Topic, 'id' | 'count'>,
  partitions: Iterable<number>,
): readonly string[] {
  if (id === undefined) return []
  const suffix = `:${Buffer.from(id, 'latin1').toString('base64url')}:0`
  const missing = new Set(partitions)
  const groups: string[] = []
  for (let i = 0; missing.size > 0 && i < count * maxTriesPerPartition; i++) {
    const group = `kafka-ha-exporter-probe-${i}`
    if (missing.delete(offsetsPartitionOf(group + suffix, count))) groups.push(group)
  }
  return groups
}

/** Resolves with undefined if the state is not known. */
export async function probeShareCoordinator(
  pool: Pick<Pool, 'request'>,
  address: Address,
  groups: readonly string[],
  remainingMs: () => number,
): Promise<CoordinatorLoad['state'] | undefined> {
  if (groups.length === 0) return 'unsupported'
  const ask = (ids: readonly string[], deadlineMs: number) =>
    pool.request(
      address,
      (versions) => describeShareGroupOffsetsCall(versions, ids, shareStateTopic),
      deadlineMs,
      'optional',
    )
  // First check that the broker itself responds. It does not forward a request without groups to the coordinator.
  const control = await ask([], remainingMs())
  if (!control.ok) return control === notOffered ? 'unsupported' : undefined
  const waitMs = Math.min(shareResponseMs, remainingMs())
  const response = await ask(groups, waitMs)
  if (!response.ok && response.failure.isUnsent === true) return undefined
  if (!response.ok) return response.failure.reason === 'hung' && waitMs === shareResponseMs ? 'loading' : undefined
  const codes = [...response.value.groups.map(({ errorCode }) => errorCode), ...response.value.errors]
  if (codes.includes(errorCodes.coordinatorLoadInProgress)) return 'loading'
  if (codes.some((code) => retriable.includes(code))) return undefined
  return codes.every((code) => code === 0) ? 'ready' : 'unsupported'
}
