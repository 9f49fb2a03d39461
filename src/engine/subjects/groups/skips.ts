/**
 * Decides whether deleted records were unread, and counts those that a group has skipped. A consumer's position may be
 * far ahead of its commit, so a deletion beyond the commit does not by itself prove data loss. A consumer that finds
 * its position deleted jumps to the start or the end of the log, and its next commit erases every trace of that.
 */
import type { CommitHistory } from './commit-history.ts'
import { brieflyMs, isLaterThan, pausedMs, pollMs, settledMs } from './times.ts'

export interface Position {
  readonly partition: number
  readonly offset: number
  /** The log end before the consumers returned. Consumers that start at the log end cannot commit less. */
  readonly end?: number | undefined
}

/** Records that a group has passed without reading them. */
export interface Skip {
  readonly topic: string
  readonly partition: number
  readonly records: number
  /** The consumer was running, so it may have fetched some of the records before their deletion. */
  readonly isInferred: boolean
  /** The records were about as old as the topic's retention, so a longer one would have kept them. */
  readonly wasAtRetention?: boolean | undefined
  /** Set if the cause is that Kafka has expired these offsets. A reset to them recovers what retention has kept. */
  readonly expired?: readonly Position[] | undefined
}

/** Merges two skips in one topic. The result has the partition of the later one. */
export function sumOfSkips(earlier: Skip | undefined, later: Skip): Skip {
  if (earlier === undefined) return later
  return {
    ...later,
    records: earlier.records + later.records,
    isInferred: earlier.isInferred || later.isInferred,
    expired: later.expired ? firstOfEachPartition(earlier.expired ?? [], later.expired) : earlier.expired,
  }
}

/**
 * Keeps only the first expired offset of each partition, because a reset to that offset also undoes the later skips.
 */
function firstOfEachPartition(earlier: readonly Position[], later: readonly Position[]): readonly Position[] {
  const known = new Set(earlier.map(({ partition }) => partition))
  return [...earlier, ...later.filter(({ partition }) => !known.has(partition))]
}

/** A commit that has advanced further than the consumer can have read. It is a skip if the log start has passed `from`. */
export interface Jump {
  readonly partition: number
  readonly from: number
  /** By how many records the commit has advanced beyond what the consumer reads at its usual rate. */
  readonly excess: number
  /**
   * The commit has jumped to the log end, as with auto.offset.reset=latest. That also skips records that still exist.
   */
  readonly isToEnd: boolean
  readonly isInferred: boolean
  readonly wasAtRetention?: boolean | undefined
  /** `mono` ms. */
  readonly at: number
}

/** What a group's partitions in one topic have in common. */
export interface SkipFacts {
  readonly nowMs: number
  /** The time since the last poll that showed the group. */
  readonly elapsedMs: number
  /**
   * The grace period: how long an outage has lasted in which Kafka may have refused the group's commits. See
   * `graceMsOf`.
   */
  readonly graceMs: number
  readonly groupIntervalMs: number
  readonly haveMembersLeft: boolean
  readonly maxLagMs: number
  /** The topic's retention.ms. undefined if it is not known, or if a size limit can delete records sooner. */
  readonly retentionMs: number | undefined
}

/** Kafka's default of segment.ms. Retention deletes whole segments, so a record can outlive it by this time. */
const segmentMs = 7 * 86_400_000

/**
 * Whether retention.ms explains the deletion of a record of this age. A younger record was deleted for its timestamp,
 * for the log's size or on request. A far greater age comes from a wrong timestamp.
 *
 * Example: with a retention of 1 h, this holds from an age of about 54 min up to 7 days and 2 h.
 */
export function isAtRetention(ageMs: number, { retentionMs = Infinity }: SkipFacts): boolean {
  return ageMs + pollMs >= 0.9 * retentionMs && ageMs <= 2 * retentionMs + segmentMs
}

/**
 * Whether the records that Kafka has deleted beyond the commit were unread. That is so if the consumer has left, has
 * stopped, or is too slow to have reached the log start.
 *
 * A consumer is too slow if it has a backlog, and more than twice as many records are deleted as it can read in the
 * time since its last commit plus one commit interval. Example: at 100 records/s, with a commit every 15 s and the last
 * one 30 s ago, it can read 4,500 records, so more than 9,000 deleted ones are a loss. Without the factor 2, a burst of
 * speed would raise a false alarm. A larger factor reports a real loss later.
 */
export function isUnread(commitHistory: CommitHistory, facts: SkipFacts): boolean {
  if (facts.haveMembersLeft || hasStopped(commitHistory, commitHistory.waitedMs, facts)) return true
  return (
    hasBacklog(commitHistory, facts) &&
    commitHistory.deleted > 2 * commitHistory.pace * (commitHistory.unmovedMs + commitHistory.intervalMs)
  )
}

/**
 * Whether the pause is so long that the consumer is not just reading on without a commit.
 *
 * Example: with a commit every 60 s, that takes 150 s. With no commit seen yet, it takes 40 s, and the oldest record
 * must be older than 15 min or than the group's limit.
 */
function hasStopped(commitHistory: CommitHistory, waitedMs: number, facts: SkipFacts): boolean {
  const { groupIntervalMs, graceMs, maxLagMs } = facts
  const expectedMs = commitHistory.expectedIntervalMs(groupIntervalMs)
  // Without a known commit interval, only the limit (2 h by default) says which pause is too long. But a retention of
  // one hour deletes records before that, so an age of 15 min is enough, unless the one wait that was seen explains
  // that age.
  const isTooOld =
    Number.isNaN(expectedMs) &&
    commitHistory.ageMs > brieflyMs &&
    isLaterThan(commitHistory.usualWaitMs || 0, commitHistory.ageMs)
  const usualMs = isTooOld || (commitHistory.ageMs > maxLagMs && !commitHistory.hasCommitInterval) ? 0 : expectedMs
  // A commit that was first seen after a gap may date from the gap's start. Once the next commit is due and missing,
  // the gap counts toward the pause, as far back as the oldest unread record has existed.
  const unobservedMs =
    commitHistory.unmovedMs >= 0.9 * Math.max(pollMs, commitHistory.intervalMs)
      ? Math.min(commitHistory.pollGapMs, commitHistory.ageMs - commitHistory.waitedMs || 0)
      : 0
  // Subtract the time in which Kafka refused commits or the partition was offline. These periods often overlap, so only
  // the longer one counts. Offline time is not subtracted for a consumer with a backlog, because retention can delete
  // its unread records while the partition is offline.
  const excusedMs = Math.max(graceMs, hasBacklog(commitHistory, facts) ? 0 : commitHistory.offlineMs)
  return isLaterThan(Math.min(usualMs, maxLagMs), waitedMs + unobservedMs - excusedMs)
}

/**
 * Whether the last commit left old records unread. If not, the consumer keeps up, however rarely it commits.
 *
 * Example: with a commit every 15 s, "old" is 40 s. Under a retention of 60 s it is half of that, 30 s, so that the
 * backlog shows before it is deleted. With a commit every 10 min, it is half of the interval, 5 min.
 */
export function hasBacklog({ backlogMs, intervalMs }: CommitHistory, { retentionMs = Infinity }: SkipFacts): boolean {
  // A backlog younger than one poll never counts, however short the retention is, because ages are no more exact than
  // the polls.
  if (backlogMs < pollMs) return false
  return backlogMs >= (intervalMs < pausedMs ? Math.min(pausedMs, retentionMs / 2) : Math.max(pausedMs, intervalMs / 2))
}

/**
 * Decides whether a commit that has advanced by `step` records is a jump. `commitHistory` is from before that commit.
 *
 * - A stopped consumer: 5,000 records after its commit were deleted. A step of 5,000 or more has jumped over them.
 * - A slow consumer with a backlog: at 100 records/s, a step of 1,500 is expected after 15 s. A step of over 3,000 is a
 *   jump. If the consumer was already at the log start, where a skip is likely, over 2,250 is enough. Smaller margins
 *   would take an extra commit between two polls for a jump, and larger ones would miss small skips.
 */
export function jumpOf(commitHistory: CommitHistory, step: number, facts: SkipFacts): Jump | undefined {
  const { elapsedMs, retentionMs = 0 } = facts
  const wasOvertaken = commitHistory.deleted > 0
  // In a long gap, the consumer may have read the records before their deletion.
  const isLongGap = elapsedMs > settledMs
  // Records that are younger than the retention are no evidence of a skip. Retention does not delete them, but a
  // consumer may itself delete what it has read.
  if (!wasOvertaken && (isLongGap || commitHistory.ageMs + elapsedMs + pollMs < retentionMs)) return undefined
  if (
    commitHistory.isLossCertain ||
    hasStopped(commitHistory, commitHistory.waitedMs + Math.min(elapsedMs, pollMs), facts)
  ) {
    if (wasOvertaken)
      return step >= commitHistory.deleted ? jumpFrom(commitHistory, commitHistory.deleted, false, facts) : undefined
    return retentionMs > 0 ? jumpFrom(commitHistory, step, false, facts) : undefined
  }
  if (commitHistory.isLost && (isLongGap || !hasBacklog(commitHistory, facts)))
    return step >= commitHistory.deleted ? jumpFrom(commitHistory, commitHistory.deleted, false, facts) : undefined
  // A consumer that has just resumed catches up faster than its usual pace.
  if (isLongGap || !hasBacklog(commitHistory, facts) || (commitHistory.wasLate && !wasOvertaken)) return undefined
  // The step that reading alone would give. It is only an estimate: a consumer reads on from its buffer after the
  // deletion, and the number of commits between two polls varies.
  const expected = commitHistory.pace * (commitHistory.unmovedMs + elapsedMs)
  const excess = Math.round(step - expected)
  const wasAtLogStart = wasOvertaken || (retentionMs > 0 && commitHistory.ageMs >= retentionMs)
  const isJump = excess > Math.max(1, expected * (wasAtLogStart ? 0.5 : 1))
  // A step of at least 75 % of the lag counts as a reset to the log end. The whole lag is not required, because the
  // reset may have come before the last poll, when the log was shorter. With a smaller share, more resets to the log
  // start would be mistaken for resets to its end.
  return isJump ? jumpFrom(commitHistory, excess, step >= 0.75 * commitHistory.lag, facts) : undefined
}

function jumpFrom(commitHistory: CommitHistory, excess: number, isToEnd: boolean, facts: SkipFacts): Jump {
  const { partition, offset, isLossCertain } = commitHistory
  const wasAtRetention =
    commitHistory.deleted > 0
      ? commitHistory.wasAtRetention
      : isAtRetention(commitHistory.ageMs + facts.elapsedMs, facts)
  return { partition, from: offset, excess, isToEnd, isInferred: !isLossCertain, wasAtRetention, at: facts.nowMs }
}

/**
 * The skip that a jump amounts to. Returns undefined unless the log start has passed the jump's origin by more than one
 * offset, because a single offset is usually a transaction marker.
 *
 * Example: a jump from 1,000 has an excess of 8,000, and the log starts at 4,000. The group has skipped the 3,000
 * deleted records, or all 8,000 if it jumped to the log end.
 */
export function skipOf(jump: Jump, topic: string, logStart: number): Skip | undefined {
  const { partition, from, excess, isToEnd, isInferred, wasAtRetention } = jump
  const deleted = logStart - from
  return deleted > 1
    ? { topic, partition, records: isToEnd ? excess : Math.min(deleted, excess), isInferred, wasAtRetention }
    : undefined
}
