/** Learns from each commit how fast a consumer reads, and how often it commits. progress.ts calls these functions. */
import type { CommitHistory } from './commit-history.ts'
import type { SkipFacts } from './skips.ts'
import { isLaterThan, maxBatchMs, pausedMs, pollMs, settledMs } from './times.ts'

/**
 * The factor by which the usual pause between commits shrinks after one shorter pause. Example: a sink commits every
 * 300 s, and once after 15 s because of a rebalance. Its interval falls to 240 s, so the next pause of 300 s is not
 * late. With a share of 0.4 or less, that pause would be late. Nearer to 1, a consumer that has become faster would
 * keep its long interval for more commits.
 */
const decay = 0.8

/**
 * Averages the consumer's rate (`pace`) over about 15 s, because faster polls see whole commits or none. Example: at
 * 100 records/s, a step of 600 records in 3 s (200/s) has the weight 3/15, and gives 120/s. A step after 15 s or more
 * replaces the pace.
 */
export function learnPace(commitHistory: CommitHistory, step: number, elapsedMs: number): void {
  const sinceLastMs = commitHistory.unmovedMs + elapsedMs
  if (!(sinceLastMs > 0)) return
  const weight = Number.isNaN(commitHistory.intervalMs) ? 1 : Math.min(1, sinceLastMs / pollMs)
  commitHistory.pace = (1 - weight) * (commitHistory.pace || 0) + (weight * step) / sinceLastMs
}

/**
 * A partition becomes periodic when its records reach an age of 60 s in a usual pause, and stays so while its usual
 * pauses last 40 s. With one threshold, a sink whose records reach 55 s and 65 s in turn would flip its diagnosis.
 */
export function learnPeriod(commitHistory: CommitHistory, { elapsedMs }: SkipFacts): void {
  const isLongPause =
    commitHistory.unmovedMs + commitHistory.pollGapMs + elapsedMs >= pausedMs &&
    commitHistory.isUsualPause(commitHistory.waitedMs)
  const wasBehind = commitHistory.ageMs >= settledMs && !commitHistory.leftBacklog && !commitHistory.wasLate
  commitHistory.isPeriodic = isLongPause && (commitHistory.isPeriodic || wasBehind)
}

/**
 * Updates `usualWaitMs` and `intervalMs` at a commit. Shorter pauses lower them only slowly (`decay`).
 *
 * Example: every poll shows a commit, so both are 15 s. Then a commit comes after 300 s. It is late, so `usualWaitMs`
 * stays at 15 s, while `intervalMs` rises to 300 s. The next commit decides:
 * - If it comes after 15 s, the pause was a hang, and `intervalMs` returns to 15 s.
 * - If it comes after 300 s again, that is the new commit interval, and `usualWaitMs` rises to 300 s.
 */
export function learnCommitInterval(commitHistory: CommitHistory, { elapsedMs, graceMs }: SkipFacts): void {
  // A gap in the polls can hide any number of commits, and so shows nothing about their interval.
  const isGap = elapsedMs > 1.5 * pollMs || commitHistory.pollGapMs > 0 || graceMs > 0
  const waitMs = commitHistory.waitedMs + Math.min(elapsedMs, pollMs)
  if (!commitHistory.hasMoved) {
    // The pause began before the first poll. The age of its first record shows when.
    commitHistory.usualWaitMs = waitMs + (commitHistory.backlogMs || 0)
    return
  }
  const kept = isGap ? 1 : decay
  const sinceLastMs = commitHistory.unmovedMs + elapsedMs
  // Limit the measured interval, because hours without records say nothing about the time between commits.
  const shownMs = Math.min(sinceLastMs + commitHistory.pollGapMs, waitMs + maxBatchMs)
  // A prompt commit shows that the late commit before it was the end of a hang, and not a new interval.
  if (commitHistory.wasLate && !isLaterThan(commitHistory.usualWaitMs, commitHistory.waitedMs))
    commitHistory.intervalMs = Math.min(commitHistory.intervalMs, Math.max(shownMs, commitHistory.usualWaitMs))
  commitHistory.wasLate = isLaterThan(commitHistory.intervalMs, commitHistory.waitedMs)
  const unobservedWaitMs = Math.min(commitHistory.pollGapMs, commitHistory.ageMs - commitHistory.waitedMs || 0)
  if (!commitHistory.wasLate)
    commitHistory.usualWaitMs = Math.max(waitMs + unobservedWaitMs, kept * commitHistory.usualWaitMs)
  // A time without records does not lengthen the interval.
  const intervalMs = Math.min(commitHistory.intervalMs, Math.max(sinceLastMs, kept * commitHistory.intervalMs))
  const firstMs = Math.max(shownMs, commitHistory.backlogMs < pausedMs ? commitHistory.usualWaitMs : 0)
  // Only a wait with unread records lengthens the interval. The time in which Kafka may have refused commits is
  // subtracted from that wait.
  commitHistory.intervalMs = Math.max(waitMs - graceMs, Number.isNaN(intervalMs) ? firstMs : intervalMs)
}
