/**
 * Decides when a lane may go on without the response to its request. A response can get lost: a broker closes a blocked
 * connection after connections.max.idle.ms, and a network can drop it. Times are in `mono` ms.
 *
 * | grounds       | when                                                            | how often              |
 * | ------------- | --------------------------------------------------------------- | ---------------------- |
 * | `interrupted` | the probes fell silent together with the request, and are back  | once until a response  |
 * | `restarted`   | the port was closed, or the IP address has changed              | once                   |
 * | `recovered`   | the broker showed a symptom while it waited, and shows none now | once                   |
 * | `spare`       | the response is probably lost, and the broker shows no symptom  | once, within the bound |
 *
 * The first three are evidence that no thread is held. A proxy's restart or a reassignment can imitate that, so evidence
 * that has been wrong does not count again.
 */
import type { Lane, Unanswered } from './lane.ts'

export type Grounds = 'interrupted' | 'restarted' | 'recovered' | 'spare'

/** From the last response to a probe until the first one on a new connection. */
export interface Interruption {
  readonly from: number
  readonly until: number
  readonly looksLikeRestart: boolean
}

export interface Evidence {
  readonly interruption: Interruption | undefined
  /** When the broker last showed a symptom that can explain the wait. */
  readonly symptomAt: number
  /** The grounds on which the lane has already gone on. Those requests may hold threads as well. */
  readonly used: readonly Grounds[]
  /** The process would still hold at most two handlers if the next request blocked too. */
  readonly hasSpareHandler: boolean
}

/** After a pause or a thaw, the response comes by itself within this time. */
const graceMs = 2_000
/** A probe that was answered this long after the request shows that the network was not the cause. */
const togetherMs = 1_500
/** An earlier symptom may come from metadata that predates the request. */
const metadataAgeMs = 10_000
/** By default, a broker would have closed the connection after ten minutes. */
const maxOpenMs = 15 * 60_000
/** A replica can stay out of sync for a reason that has nothing to do with the request. */
const maxSymptomWaitMs = 60 * 60_000

export function groundsToRetry(
  { since, closedAt, overdueAt }: Unanswered,
  { interruption, symptomAt, used, hasSpareHandler }: Evidence,
  now: number,
): Grounds | undefined {
  const isOver = (at: number | undefined): boolean => at !== undefined && now - at >= graceMs
  const later = interruption !== undefined && interruption.until >= since ? interruption : undefined
  if (later?.looksLikeRestart === true && !used.includes('restarted')) return 'restarted'
  const wasInterrupted = later !== undefined && isOver(later.until)
  if (wasInterrupted && later.from < since + togetherMs && !used.includes('interrupted')) return 'interrupted'
  const isProbablyLost = isOver(closedAt) || wasInterrupted || now - since >= maxOpenMs
  const hasRecovered = isOver(symptomAt) && symptomAt >= since + metadataAgeMs && !used.includes('recovered')
  // On a connection that still works, a broker that had recovered would have responded.
  if (hasRecovered && (isProbablyLost || hasSpareHandler)) return 'recovered'
  // A request whose connection closed before its deadline was not seen to wait, so no symptom speaks against another.
  const isProbablyBlocked = overdueAt !== undefined && !isOver(symptomAt) && now - since < maxSymptomWaitMs
  if (used.length > 0 || isProbablyBlocked) return undefined
  return isProbablyLost && hasSpareHandler ? 'spare' : undefined
}

/** A lane has gone on without the response to `request`. */
export interface Retry {
  readonly request: Unanswered
  readonly at: number
  /** Of this and the earlier retries, each once. */
  readonly grounds: readonly Grounds[]
}

/** By then, the sources of a lane have sent their frequent requests again. */
export const retryTrialMs = 30_000

/** By then, the request has been sent again. One response is not enough, because it may be about another partition or group. */
function repeatedWithinMs({ api, subject }: Unanswered): number {
  if (subject === 'offsets' && api === 'ListOffsets') return retryTrialMs
  // A partition whose offsets have not moved is searched once an hour.
  return (subject === 'record_times' ? 65 : 6) * 60_000
}

/** An interruption can lose any request, so it counts again once that request has had a response. */
export function usedGrounds(retry: Retry | undefined, lane: Lane): readonly Grounds[] {
  const hasResponded = retry !== undefined && lane.hasAnswered(retry.request.api, retry.at)
  return (retry?.grounds ?? []).filter((grounds) => grounds !== 'interrupted' || !hasResponded)
}

/** No request was seen to wait in the broker. */
export function wasOnlyInterrupted({ grounds }: Retry): boolean {
  return grounds.every((one) => one === 'interrupted')
}

/** Whether the repeated request is still expected, or still unanswered. */
export function isRetryOpen({ request, at }: Retry, lane: Lane, now: number): boolean {
  if (lane.hasAnswered(request.api, at)) return false
  return now - at < retryTrialMs || lane.unanswered?.api === request.api
}

/** Whether the lane works so well that nothing can be blocking the earlier requests either. */
export function isRetryProven(retry: Retry, lane: Lane): boolean {
  if (wasOnlyInterrupted(retry) && lane.hasAnswered(retry.request.api, retry.at)) return true
  return (lane.answeredAt ?? retry.at) - retry.at >= repeatedWithinMs(retry.request)
}
