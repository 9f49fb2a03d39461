/**
 * When an unanswered request is repeated. A request that the network has lost looks like one that blocks a thread, and each
 * repeat of a blocked request takes another thread. Repeats are counted for each broker. Times are in `mono` ms.
 *
 * | unanswered repeats | the next one is sent                                  |
 * | ------------------ | ----------------------------------------------------- |
 * | none               | 10 s after the request, later for a slow broker       |
 * | one                | after 5 minutes, or as soon as a symptom has ended    |
 * | more               | after a day, or as soon as another lane has recovered |
 *
 * Metadata is the exception (`metadataExpiresAt`). Its lane recovers soon after any network fault, and the other lanes
 * follow.
 *
 * After the first repeat, an event that may have lost the request or freed its thread allows one more, ahead of this
 * table: a reboot or restart of the broker, a pause of the exporter, or ZooKeeper's return (for the `zookeeper` lane).
 * `decideRepeat` in decision.ts has the exact conditions and limits.
 */
import { stretchedWaitMs } from '../../../model/facts/response-times.ts'

/**
 * How many unanswered requests a broker may normally have from the exporter. Each may hold one of the broker's eight
 * request handlers, so two exporters still leave two free.
 */
export const maxUnanswered = 3
export const dayMs = 24 * 60 * 60_000

/** One copy of a request. `closedAt` is set once its connection has closed without a response. */
export interface Attempt {
  readonly since: number
  readonly closedAt?: number | undefined
}

/**
 * When an unanswered Metadata request expires, so that a new copy may take its place. The exporter is blind without
 * metadata, and every client sends that request. So a copy expires 65 s after its connection has closed, or else after
 * 5 minutes, which is how often any client asks (metadata.max.age.ms).
 */
export function metadataExpiresAt({ since, closedAt = Infinity }: Attempt): number {
  return Math.min(closedAt + 65_000, since + 5 * 60_000)
}

/** The pause before the next repeat, from the table above. `responseMs` is how long a response is expected to take. */
export function repeatPauseMs(unansweredRepeats: number, responseMs = 0): number {
  return [stretchedWaitMs(10_000, responseMs), 5 * 60_000][unansweredRepeats] ?? dayMs
}
