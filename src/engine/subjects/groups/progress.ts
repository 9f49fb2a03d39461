/**
 * Adds one poll to the commit history of each group and partition. The gap since the last poll that showed the group
 * may be of any length. An offset that is the same after a gap has not moved during it, and one that differs has moved
 * at an unknown time.
 */
import { groupBy } from '../../../model/helpers/group-by.ts'
import { isPurgedBy, type Commits, type Group } from '../../../model/facts/groups.ts'
import type { BlockedPartition } from '../../../model/facts/transactions.ts'
import { hasCounted, mayHaveReadAll, uncertainRows } from './aborted.ts'
import {
  noCommitHistories,
  partitionAt,
  CommitHistory,
  commitHistoriesFor,
  readCommitHistory,
  writeCommitHistory,
  type CommitHistoryRows,
  type CommitHistories,
} from './commit-history.ts'
import {
  hasBacklog,
  isAtRetention,
  isUnread,
  jumpOf,
  skipOf,
  type Jump,
  type SkipFacts,
  type Position,
  type Skip,
} from './skips.ts'
import { isLaterThan, maxBatchMs, pausedMs, pollMs, settledMs } from './times.ts'

/** What is kept of a group's progress in one topic. */
export interface TopicProgress extends CommitHistoryRows {
  /**
   * A commit has reached the end of a log. This shows that the consumers commit the next offset to read, as Kafka
   * expects, and not the last processed one.
   */
  readonly commitsExactly: boolean
  /** The jumps that may be skips. They wait for a newer log start offset, which comes from another source. */
  readonly jumps: readonly Jump[]
}

/** What one poll has shown of a group in one topic. */
export interface Movement extends TopicProgress {
  readonly hasAdvanced: boolean
  readonly hasRewound: boolean
  /** Set if the group has rewound far enough to be behind: by how many records, and the commits before the rewind. */
  readonly rewind: { records: number; readonly former: Position[] } | undefined
  /** A partition that used to keep up has ended a late pause. */
  readonly hasResumed: boolean
  /** The age of the oldest record that the group has committed past since the previous poll. */
  readonly passedAgeMs: number
  /** The longest usual time between commits among the partitions. 0 if none is known. */
  readonly intervalMs: number
  readonly skips: readonly Skip[]
}

export interface ProgressFacts extends SkipFacts {
  readonly group: Group
  readonly topic: string
  /** For how long the exporter has seen the group's offsets in this topic. */
  readonly observedMs: number
  readonly hasNewCoordinator: boolean
  /**
   * Members have joined a group that had only been seen empty. This shows that the group does not use assign(), so it
   * really had no consumers before.
   */
  readonly hasFirstMembers: boolean
}

type Draft<T> = { -readonly [Key in keyof T]: T[Key] }
type MovementDraft = Draft<Movement> & { readonly jumps: Jump[]; readonly skips: Skip[] }

export const noProgress: TopicProgress = {
  pasts: noCommitHistories,
  firstRow: 0,
  endRow: 0,
  commitsExactly: false,
  jumps: [],
}
/**
 * The factor by which the usual pause between commits shrinks after one shorter pause. Example: a sink commits every
 * 300 s, and once after 15 s because of a rebalance. Its interval falls to 240 s, so the next pause of 300 s is not
 * late. With a share of 0.4 or less, that pause would be late. Nearer to 1, a consumer that has become faster would
 * keep its long interval for more commits.
 */
const decay = 0.8
const yearMs = 365 * 86_400_000
/**
 * The greatest age that is believed on the basis of a record's timestamp alone. A timestamp in seconds instead of ms
 * would date the record to 1970.
 */
const maxCredibleAgeMs = 10 * yearMs

export class CommitTracker {
  /** The poll's columns, with corrections to the ages and lost records that the commit history contradicts. */
  readonly commits: Draft<Commits>
  readonly pasts: CommitHistories
  isCorrected = false
  readonly #polled: Commits
  readonly #commitHistory = new CommitHistory()
  readonly #uncertainRows: ReadonlySet<number>

  constructor(polled: Commits, blocked: readonly BlockedPartition[] | undefined) {
    this.#uncertainRows = uncertainRows(polled, blocked)
    this.#polled = polled
    this.commits = { ...polled }
    this.pasts = commitHistoriesFor(polled.committed)
  }

  /** Follows the poll's rows of one group in one topic. */
  follow(before: TopicProgress, firstRow: number, endRow: number, facts: ProgressFacts): Movement {
    const { pasts } = this
    const { partitions, partitionOf } = this.#polled.layout
    const movement: MovementDraft = {
      pasts,
      firstRow,
      endRow,
      commitsExactly: before.commitsExactly,
      jumps: [],
      hasAdvanced: false,
      hasRewound: false,
      rewind: undefined,
      hasResumed: false,
      passedAgeMs: 0,
      intervalMs: 0,
      skips: [],
    }
    const pending = before.jumps.length === 0 ? undefined : groupBy(before.jumps, (jump) => jump.partition)
    for (let row = firstRow, earlier = before.firstRow; row < endRow; row++) {
      const partition = partitions.partition[partitionOf[row] ?? -1] ?? -1
      while (earlier < before.endRow && partitionAt(before.pasts, earlier) < partition) earlier++
      const isKnown = earlier < before.endRow && partitionAt(before.pasts, earlier) === partition
      const commitHistory = readCommitHistory(isKnown ? before.pasts : noCommitHistories, earlier, this.#commitHistory)
      commitHistory.partition = partition
      for (const jump of pending?.get(partition) ?? noProgress.jumps) this.#settle(jump, row, movement, facts)
      this.#followRow(commitHistory, row, movement, facts)
      writeCommitHistory(pasts, row, commitHistory)
      if (commitHistory.hasCommitInterval) movement.intervalMs = Math.max(movement.intervalMs, commitHistory.intervalMs)
    }
    return movement
  }

  #followRow(commitHistory: CommitHistory, row: number, movement: MovementDraft, facts: ProgressFacts): void {
    const { committed, lag: lags, answeredBy } = this.#polled
    const lag = lags[row] ?? Number.NaN
    const step = (committed[row] ?? Number.NaN) - commitHistory.offset
    const leader = Math.fround(answeredBy[row] ?? -1)
    const isFailover = facts.hasNewCoordinator || (commitHistory.leader >= 0 && leader !== commitHistory.leader)
    commitHistory.sinceFailoverMs =
      isFailover && commitHistory.waitedMs < pausedMs ? 0 : commitHistory.sinceFailoverMs + facts.elapsedMs
    if (facts.hasFirstMembers && commitHistory.deleted > 0) commitHistory.isLost = commitHistory.isLossCertain = true
    if (step < 0) movement.hasRewound = true
    if (step > 0) this.#advance(commitHistory, row, step, movement, facts)
    if (step !== 0) commitHistory.pollGapMs = step > 0 && facts.elapsedMs > 1.5 * pollMs ? facts.elapsedMs : 0
    commitHistory.unmovedMs = step === 0 ? commitHistory.unmovedMs + facts.elapsedMs : 0
    if (step !== 0 || !Number.isNaN(lag)) followProcessedLag(commitHistory, step, lag, movement, facts)
    // A consumer that wakes up first commits the batch that it had fetched. If that is 500 of 10,000 deleted records,
    // the other 9,500 are still lost.
    commitHistory.isLost &&= step >= 0 && step < commitHistory.deleted
    const wasDeleted = commitHistory.deleted > 0
    const formerAgeMs = commitHistory.ageMs
    this.#countDeleted(commitHistory, row, step, facts)
    const isUncertain = this.#uncertainRows.has(row) && !(step > 0) && !hasCounted(commitHistory, facts.maxLagMs)
    this.#date(commitHistory, row, step, facts)
    if (!Number.isNaN(lag)) commitHistory.mayBeAborted = isUncertain && mayHaveReadAll(commitHistory, lag)
    if (commitHistory.mayBeAborted) this.#correct('writtenAt', row, Number.NaN)
    // Compare the age with the retention only at the first poll that shows the deletion, because the age keeps growing
    // afterwards.
    if (commitHistory.deleted === 0) commitHistory.wasAtRetention = false
    else if (!wasDeleted)
      commitHistory.wasAtRetention = isAtRetention(Math.max(commitHistory.ageMs || 0, formerAgeMs || 0), facts)
    this.#judgeDeleted(commitHistory, row, facts)
    // A small step back is not a rewind: a late commit after a rebalance also goes back, but only by one record or a
    // few seconds.
    if (step < -1 && !(commitHistory.isDated && commitHistory.ageMs < settledMs)) {
      movement.rewind ??= { records: 0, former: [] }
      movement.rewind.records -= step
      movement.rewind.former.push({ partition: commitHistory.partition, offset: commitHistory.offset })
    }
    commitHistory.sinceBacklogMs =
      step > 0 && commitHistory.leftBacklog ? 0 : commitHistory.sinceBacklogMs + facts.elapsedMs
    commitHistory.leader = leader
    if (step !== 0 || !Number.isNaN(lag)) commitHistory.lag = lag
  }

  #advance(
    commitHistory: CommitHistory,
    row: number,
    step: number,
    movement: MovementDraft,
    facts: ProgressFacts,
  ): void {
    const jump = jumpOf(commitHistory, step, facts)
    const hasSkipped = jump !== undefined && this.#settle(jump, row, movement, facts)
    // The polled log start may predate the deletion. So records that were older than the retention count as deleted.
    const hasJumpedAtRetention = jump !== undefined && commitHistory.ageMs >= (facts.retentionMs ?? Infinity)
    const isPassed = hasJumpedAtRetention || (this.#polled.start[row] ?? 0) > commitHistory.offset
    const mayHaveSkipped = hasBacklog(commitHistory, facts) && isPassed
    // Do not learn the consumer's rate from a skip. If a skip of a million records counted, the next such skip would
    // look like reading.
    if (!hasSkipped && !mayHaveSkipped) learnPace(commitHistory, step, facts.elapsedMs)
    learnPeriod(commitHistory, facts)
    learnCommitInterval(commitHistory, facts)
    const passedAgeMs = commitHistory.ageMs + Math.min(facts.elapsedMs, pollMs)
    // A late commit may end a hang, so it must not raise the age at which records are due.
    commitHistory.dueAgeMs = commitHistory.wasLate ? Math.min(commitHistory.dueAgeMs, passedAgeMs) : passedAgeMs
    movement.passedAgeMs = Math.max(movement.passedAgeMs, passedAgeMs)
    movement.hasAdvanced = true
    movement.hasResumed ||= commitHistory.wasLate && commitHistory.backlogMs < pausedMs
    movement.commitsExactly ||= this.#polled.lag[row] === 0 && !((this.#polled.ranges?.max[row] ?? 0) > 0)
  }

  /**
   * Returns whether the jump was a skip. If not, the log start may be outdated, so the jump is checked again at the
   * next poll. The last check is the first one after 7.5 s, or after 5 min while the log start is unknown.
   */
  #settle(jump: Jump, row: number, movement: MovementDraft, { group, topic, nowMs }: ProgressFacts): boolean {
    if (isPurgedBy(group.id, topic)) return false
    const logStart = this.#polled.start[row] ?? Number.NaN
    const skip = skipOf(jump, topic, logStart)
    const mayBeOutdated = nowMs - jump.at < (Number.isNaN(logStart) ? maxBatchMs : pollMs / 2)
    if (skip !== undefined) movement.skips.push(skip)
    else if (mayBeOutdated) movement.jumps.push(jump)
    return skip !== undefined
  }

  /**
   * Sets `deleted`, the number of deleted records after the commit. Transaction markers and aborted records that the
   * poller has not seen look like deleted records. So a single offset does not count, nor does an empty log at whose
   * end a consumer may have been waiting all along.
   *
   * Example: the commit is 100. A log start of 101 counts as 0 deleted records, and one of 150 as 50. But if the log
   * also ends at 150, the 50 count only with evidence that they were real records (`hadRecords`), such as a lag that
   * has grown.
   */
  #countDeleted(commitHistory: CommitHistory, row: number, step: number, { group, topic }: ProgressFacts): void {
    const { lost, lag, start, end } = this.#polled
    const records = lost[row] ?? 0
    if (Number.isNaN(records) && step === 0) return
    if (!(records > 1) || commitHistory.mayLagBeProcessed || isPurgedBy(group.id, topic)) {
      commitHistory.deleted = 0
      return
    }
    const hadRecords = Number.isNaN(step)
      ? group.members === 0
      : step !== 0 ||
        commitHistory.deleted > 0 ||
        commitHistory.ageMs > 0 ||
        Math.fround(lag[row] ?? 0) > commitHistory.lag
    commitHistory.deleted = hadRecords || (start[row] ?? 0) < (end[row] ?? 0) ? records : 0
  }

  /**
   * Sets the age of the oldest unread record. Unless the group rewinds, that age grows no faster than time passes.
   * After a restart the poller has only the producer's timestamps, which can be far older than the write.
   *
   * A reported age is accepted up to 1.2 times the possible age, plus one poll interval. Example: the age was 85 s at
   * the poll 15 s ago, so it is at most 100 s now. A reported age of up to 135 s is accepted, and one of 3 days is
   * corrected to 100 s.
   *
   * Without an earlier age, a reported age of over a year counts as unknown until the group has had 22.5 s to commit
   * past the record. An age of over ten years is never believed, and the age counts from this poll instead.
   */
  #date(
    commitHistory: CommitHistory,
    row: number,
    step: number,
    { nowMs, elapsedMs, observedMs }: ProgressFacts,
  ): void {
    const lag = this.#polled.lag[row] ?? Number.NaN
    const boundMs = step >= 0 ? commitHistory.ageMs + elapsedMs : Number.NaN
    // If the lag may consist of processed records, only the records that have arrived since the offset last moved have
    // an age.
    const grownMs = step === 0 && (commitHistory.ageMs > 0 || lag > commitHistory.lag) ? boundMs : 0
    const polledMs = lag <= 0 ? 0 : Math.max(0, nowMs - (this.#polled.writtenAt[row] ?? Number.NaN))
    const reportedMs = commitHistory.mayLagBeProcessed ? grownMs : polledMs
    if (reportedMs > yearMs && Number.isNaN(boundMs) && (observedMs < 1.5 * pollMs || reportedMs > maxCredibleAgeMs)) {
      this.#correct('writtenAt', row, Number.NaN)
      commitHistory.isDated = false
      commitHistory.ageMs = reportedMs > maxCredibleAgeMs ? 0 : Number.NaN
      return
    }
    const isSameRecord = step === 0 && commitHistory.isDated && commitHistory.ageMs > 0
    // Allow a margin, because the earlier age may have been an estimate. Without the margin, an estimate that was too
    // low could never be corrected.
    const isRefuted = reportedMs > 1.2 * boundMs + pollMs
    const isUnknown = Number.isNaN(reportedMs)
    const isDeleted = step === 0 && (commitHistory.deleted > 0 || (isSameRecord && (this.#polled.lost[row] ?? 0) > 0))
    if (isRefuted || (isUnknown && isSameRecord && lag > 0 && !isDeleted))
      this.#correct('writtenAt', row, nowMs - boundMs)
    commitHistory.isDated = !isUnknown || isSameRecord
    commitHistory.ageMs = isRefuted || isUnknown || (isDeleted && boundMs > reportedMs) ? boundMs : reportedMs
  }

  #judgeDeleted(commitHistory: CommitHistory, row: number, facts: ProgressFacts): void {
    const isDeleted = commitHistory.deleted > 0
    const wasLost = commitHistory.isLost
    commitHistory.isLossCertain = isDeleted && (wasLost ? commitHistory.isLossCertain : facts.haveMembersLeft)
    commitHistory.isLost = isDeleted && (wasLost || isUnread(commitHistory, facts))
    if (isDeleted && !commitHistory.isLost && commitHistory.hasMoved) this.#correct('lost', row, Number.NaN)
  }

  /**
   * Overwrites one value of the poll. Few polls need a correction, so a column is copied only when it is first
   * corrected.
   */
  #correct(column: 'writtenAt' | 'lost', row: number, value: number): void {
    if (this.commits[column] === this.#polled[column]) this.commits[column] = this.#polled[column].slice()
    this.commits[column][row] = value
    this.isCorrected = true
  }
}

/**
 * Decides whether the lag may consist of records that are processed but not committed. `commitHistory` still has the
 * lag and the age from the previous poll.
 *
 * Example: a client processes the last record, 99, and commits 99 instead of 100. On a quiet topic, its lag of 1 ages
 * for ever and must not alert. A lag of 2 is real. So is a lag of 1 once a commit in this topic has reached a log end.
 */
function followProcessedLag(
  commitHistory: CommitHistory,
  step: number,
  lag: number,
  movement: Movement,
  { group }: ProgressFacts,
): void {
  const maxUncommitted = group.maxTrail ?? (movement.commitsExactly ? 0 : 1)
  // A real lag that is a minute old stays real if a commit leaves more records unread than it has consumed, as when the
  // lag falls from 100 to 90.
  const isStillBehind = !commitHistory.mayLagBeProcessed && commitHistory.ageMs >= settledMs && step > 0 && lag > step
  const growsUnread = commitHistory.mayLagBeProcessed && step === 0 && group.members === 0 && lag > commitHistory.lag
  if (growsUnread) commitHistory.ageMs = 0
  commitHistory.mayLagBeProcessed =
    (step !== 0 || commitHistory.mayLagBeProcessed) &&
    lag !== 0 &&
    !(lag > maxUncommitted) &&
    !isStillBehind &&
    !growsUnread
}

/**
 * Averages the consumer's rate (`pace`) over about 15 s, because faster polls see whole commits or none. Example: at
 * 100 records/s, a step of 600 records in 3 s (200/s) has the weight 3/15, and gives 120/s. A step after 15 s or more
 * replaces the pace.
 */
function learnPace(commitHistory: CommitHistory, step: number, elapsedMs: number): void {
  const sinceLastMs = commitHistory.unmovedMs + elapsedMs
  if (!(sinceLastMs > 0)) return
  const weight = Number.isNaN(commitHistory.intervalMs) ? 1 : Math.min(1, sinceLastMs / pollMs)
  commitHistory.pace = (1 - weight) * (commitHistory.pace || 0) + (weight * step) / sinceLastMs
}

/**
 * A partition becomes periodic when its records reach an age of 60 s in a usual pause, and stays so while its usual
 * pauses last 40 s. With one threshold, a sink whose records reach 55 s and 65 s in turn would flip its diagnosis.
 */
function learnPeriod(commitHistory: CommitHistory, { elapsedMs }: ProgressFacts): void {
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
function learnCommitInterval(commitHistory: CommitHistory, { elapsedMs, graceMs }: ProgressFacts): void {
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
