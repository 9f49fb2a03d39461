/**
 * When an unanswered request is repeated. A request that the network has lost looks like one that blocks a thread, and each
 * repeat of a blocked request takes another thread. Repeats are counted for each broker. Times are in `mono` ms.
 *
 * | unanswered repeats | the next one is sent                               |
 * | ------------------ | -------------------------------------------------- |
 * | none               | 10 s after the request, later for a slow broker    |
 * | one                | after 5 minutes, or as soon as a symptom has ended |
 * | more               | after a day                                        |
 */
import { stretchedWaitMs } from '../../../model/facts/response-times.ts'

/** Of a broker's eight request handlers, so that two exporters leave two. */
export const maxUnanswered = 3
export const dayMs = 24 * 60 * 60_000

/** `responseMs` is how long a response is expected to take. */
export function repeatPauseMs(unansweredRepeats: number, responseMs = 0): number {
  return [stretchedWaitMs(10_000, responseMs), 5 * 60_000][unansweredRepeats] ?? dayMs
}
