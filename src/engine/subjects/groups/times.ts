/**
 * The durations that the verdicts on consumer groups share. Each duration and factor in this folder is a choice, not a
 * measurement, unless its comment names a source. The examples assume a poll every 15 s.
 *
 * Two multiples of `pollMs` recur. Both leave room for a poll that comes a little early or late:
 * - 0.9 (13.5 s): a whole poll interval has passed. With 1, a poll after 14.9 s would not count.
 * - 1.5 (22.5 s): midway between one interval and two. A longer time between two polls is a gap: a poll was missed.
 */

/** The normal poll interval of the source `groups` (`calmMs` in model/sources.ts). A commit is seen up to this late. */
export const pollMs = 15_000
/**
 * The shortest time without progress that counts as a pause: three polls (45 s), less room for their jitter. With two
 * polls, a consumer that commits every 35 s would seem to pause. A larger value delays the diagnosis of a hang.
 */
export const pausedMs = 40_000
/**
 * The time of four polls. A lag that is younger than this is normal, a trend over a shorter time is noise, and a longer
 * gap in the polls can hide a change in the consumers' speed.
 */
export const settledMs = 60_000
/** The default of max.poll.interval.ms. A longer pause cannot be explained by a slow batch. */
export const maxBatchMs = 300_000
/**
 * Separates brief use, such as a person who inspects a topic or two releases that overlap, from regular use. With less,
 * the group that such a person leaves behind would alert. With more, a new service could die without an alert for
 * longer.
 */
export const brieflyMs = 15 * 60_000
/**
 * How long a skip is reported. Skipped records do not come back, so nothing else would resolve their alert. The time is
 * long enough for the alert to be delivered.
 */
export const keepSkippedMs = 3_600_000
/**
 * How long a dropped topic, a data loss that no longer grows, or a skip that can be undone is shown. The time covers a
 * working day.
 */
export const newsMs = 86_400_000
/** A group that has been idle for this long, plus its lag limit, starts no alert. Three days cover a weekend. */
export const groupAbandonedAfterMs = 3 * 86_400_000
/**
 * How long expired offsets are remembered. It bounds the memory, but a skip by a group that returns later is missed.
 */
export const keepExpiredMs = 30 * 86_400_000

/**
 * Whether a pause is too long for a consumer that usually pauses for `usualMs`. False if that is NaN. The factor is
 * 2.5, so that one failed commit (a double pause) is tolerated, and two (a triple pause) are not.
 *
 * Example: with a commit every 60 s, a pause is late from 150 s. With one every 5 s, it is late from 40 s (`pausedMs`).
 */
export const isLaterThan = (usualMs: number, pauseMs: number): boolean => pauseMs >= Math.max(pausedMs, 2.5 * usualMs)
