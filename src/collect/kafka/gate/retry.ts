/**
 * Decides when a lane may go on without the response to its request. A response can get lost: a broker closes a blocked
 * connection after connections.max.idle.ms, and a network can drop it. Times are in `mono` ms.
 *
 * | grounds       | when                                                            | how often             |
 * | ------------- | --------------------------------------------------------------- | --------------------- |
 * | `interrupted` | the probes fell silent together with the request, and are back  | each time             |
 * | `recovered`   | the broker showed a symptom while it waited, and shows none now | once                  |
 * | `spare`       | the response is probably lost, and the broker shows no symptom  | once, within the bound |
 */
import type { Unanswered } from './lane.ts'

export type Grounds = 'interrupted' | 'recovered' | 'spare'

/** From the last response to a probe until the first one on a new connection. */
export interface Interruption {
  readonly from: number
  readonly until: number
}

export interface Evidence {
  readonly interruption: Interruption | undefined
  /** When the broker last showed a symptom that can explain the wait. */
  readonly symptomAt: number
  /** The lane has already gone on once, so an earlier request may hold a thread as well. */
  readonly hasRetried: boolean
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

export function groundsToRetry(
  { since, closedAt, overdueAt }: Unanswered,
  { interruption, symptomAt, hasRetried, hasSpareHandler }: Evidence,
  now: number,
): Grounds | undefined {
  const isOver = (at: number | undefined): boolean => at !== undefined && now - at >= graceMs
  const wasInterrupted = interruption !== undefined && interruption.until > since && isOver(interruption.until)
  if (wasInterrupted && interruption.from < since + togetherMs) return 'interrupted'
  if (hasRetried) return undefined
  // A request whose connection closed before its deadline was not seen to wait, so no symptom speaks against another.
  if (overdueAt !== undefined && !isOver(symptomAt)) return undefined
  if (isOver(symptomAt) && symptomAt >= since + metadataAgeMs) return 'recovered'
  const isProbablyLost = isOver(closedAt) || wasInterrupted || now - since >= maxOpenMs
  return isProbablyLost && hasSpareHandler ? 'spare' : undefined
}
