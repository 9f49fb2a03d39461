/**
 * Limits on the age of the facts that may-stop uses when it grants a turn (a restart lock). sources/refresh.ts re-reads
 * facts to meet these limits, and `isTopologyFresh` and `isMinIsrFresh` check that the limits are met.
 */
import type { Configs } from './facts/configs.ts'

/**
 * A may-stop request also accepts data from a read that started up to this long before the request arrived. Concurrent
 * requests can therefore share one read.
 */
export const sharedReadMs = 500

/** If reading the configs of all topics takes at most this long, a may-stop request can wait for the read. */
const maxQuickReadMs = 2_000

/**
 * Extra time for which topic configs stay fresh if reading them all takes longer than a may-stop request can wait. The
 * caller can then retry may-stop, and the retry can use the configs that were read in the meantime.
 */
const nextAttemptMs = 15_000

/**
 * Returns the earliest start time (`mono` ms) of a read that is fresh enough for a may-stop request. `requestedAt` is
 * the time at which the request arrived.
 */
export function freshSince(requestedAt: number): number {
  return requestedAt - sharedReadMs
}

/**
 * Like `freshSince`, for configs. With very many topics, reading all configs takes longer than a may-stop request can
 * wait. In that case older configs are accepted, so that a retry of the request can use the finished read.
 */
export function configsFreshSince(configs: Configs | undefined, requestedAt: number): number {
  const fullReadMs = configs?.fullReadMs ?? 0
  return fullReadMs <= maxQuickReadMs ? freshSince(requestedAt) : requestedAt - 3 * fullReadMs - nextAttemptMs
}

/**
 * Returns a cutoff time: a poll that begins at `startedAt` must re-read all configs older than the cutoff. The configs
 * are then fresh enough for every may-stop request that shares this poll.
 */
export function configsDueBefore(configs: Configs | undefined, startedAt: number): number {
  return configsFreshSince(configs, startedAt + sharedReadMs)
}
