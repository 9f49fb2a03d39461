/**
 * When an unanswered request is repeated. A request that the network has lost looks like one that blocks a thread, and each
 * repeat of a blocked request takes another thread. Repeats are counted for each broker. Times are in `mono` ms.
 *
 * | unanswered repeats | the next one is sent                               |
 * | ------------------ | -------------------------------------------------- |
 * | none               | 10 s after the request                             |
 * | one                | after 5 minutes, or as soon as a symptom has ended |
 * | more               | after a day                                        |
 */

/** Of a broker's eight request handlers, so that two exporters leave two. */
export const maxUnanswered = 3
export const dayMs = 24 * 60 * 60_000

export function repeatPauseMs(unansweredRepeats: number): number {
  return [10_000, 5 * 60_000][unansweredRepeats] ?? dayMs
}

export interface Waiting {
  /** When the request was sent. */
  readonly since: number
  /** When each unanswered repeat was sent to the broker, in any lane. */
  readonly repeats: readonly number[]
  /** The number of unanswered requests, with their repeats. */
  readonly unanswered: number
  /** When the broker last showed a symptom, or failed a probe together with a request. */
  readonly symptomAt: number
  /** When the cause has probably gone, as after what looks like a restart. */
  readonly recoveredAt: number
}

/** For a broker that shows no symptom now. */
export function isRepeatDue({ since, repeats, unanswered, symptomAt, recoveredAt }: Waiting, now: number): boolean {
  if (now - since < repeatPauseMs(0)) return false
  const lastAt = repeats.length === 0 ? since : Math.max(...repeats)
  const mayHaveEnded = recoveredAt > lastAt || (symptomAt >= lastAt && repeats.length < 2)
  if (mayHaveEnded && unanswered <= maxUnanswered) return true
  return now - lastAt >= (unanswered < maxUnanswered ? repeatPauseMs(repeats.length) : dayMs)
}
