/**
 * Works out the next commit history of one group in one partition, from the last one and a new poll (`nextProgress`).
 * The gap since the last poll that showed the group may be of any length. An offset that is the same after a gap has
 * not moved during it, and one that differs has moved at an unknown time.
 */
import { isPurgedBy, type Group } from '../../../model/facts/groups.ts'
import { hasCounted, mayHaveReadAll } from './aborted.ts'
import { CommitHistory } from './commit-history.ts'
import { learnCommitInterval, learnPace, learnPeriod } from './commit-intervals.ts'
import { hasBacklog, isAtRetention, isUnread, jumpOf, skipOf, type Jump, type SkipFacts, type Skip } from './skips.ts'
import { maxBatchMs, pausedMs, pollMs, settledMs } from './times.ts'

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

/** What a poll has read of one group in one partition. The numbers are those of `Commits`. */
export class Reading {
  partition = -1
  committed = Number.NaN
  lag = Number.NaN
  /** A broker is slow, so a lag of 0 may be too low. */
  mayLagBeHigher = false
  start = Number.NaN
  end = Number.NaN
  lost = Number.NaN
  writtenAt = Number.NaN
  leader = -1
  /** Only a Fetch can show whether the lag consists of aborted records. See aborted.ts. */
  awaitsFetch = false
  /** One of the group's commits in this topic has reached the end of a log. */
  commitsExactly = false
}

/** The next commit history, and what has happened since the last one. */
export class Progress {
  readonly next = new CommitHistory()
  move: Move = 'first'
  /** By how many records the commit has moved. NaN for `first`. */
  step = Number.NaN
  /** `Reading.commitsExactly`, including this commit. */
  commitsExactly = false
  /** The commit has gone back far enough for the group to be behind. */
  isRewind = false
  /** Set if the commit has advanced further than the consumer can have read. */
  jump: Jump | undefined
  /** The partition used to keep up, and the commit has ended a late pause. */
  hasResumed = false
  /** The age of the oldest record that the commit has passed. */
  passedAgeMs = 0
  /** Set if the history contradicts the poll's `writtenAt`. */
  correctedWrittenAt: number | undefined
  /** The consumer may have read the records that the poll reports as lost. */
  isLossUnknown = false
}

/** How the committed offset has moved. `first`: this poll or the last one has no offset to compare. */
type Move = 'first' | 'unmoved' | 'advanced' | 'rewound'

interface Case {
  readonly move: Move
  /** Whether the oldest unread record can be no older than the last one, plus the elapsed time. */
  readonly isAgeBounded: boolean
  /** Whether the offsets that Kafka has deleted from a log that is now empty were real records. See `deletedRecords`. */
  readonly hadRecords: (history: CommitHistory, reading: Reading, facts: ProgressFacts) => boolean
  /** Updates the times of the commits, and decides whether an earlier loss remains. */
  readonly follow: (progress: Progress, reading: Reading, facts: ProgressFacts) => void
}

const cases: Readonly<Record<Move, Case>> = {
  first: {
    move: 'first',
    isAgeBounded: false,
    hadRecords: (_, __, { group }) => group.members === 0,
    follow: startAgain,
  },
  unmoved: { move: 'unmoved', isAgeBounded: true, hadRecords: hasSeenRecords, follow: wait },
  advanced: { move: 'advanced', isAgeBounded: true, hadRecords: () => true, follow: advance },
  rewound: { move: 'rewound', isAgeBounded: false, hadRecords: () => true, follow: startAgain },
}

const yearMs = 365 * 86_400_000
/**
 * The greatest age that is believed on the basis of a record's timestamp alone. A timestamp in seconds instead of ms
 * would date the record to 1970.
 */
const maxCredibleAgeMs = 10 * yearMs

/**
 * A pure function: the result depends only on the first three arguments. It is written into `progress`, so that a caller
 * with half a million rows can reuse one object. Such a caller may also pass `progress.next` as `last`, which saves a
 * copy.
 */
export function nextProgress(
  last: Readonly<CommitHistory>,
  reading: Readonly<Reading>,
  facts: ProgressFacts,
  progress = new Progress(),
): Progress {
  const { lag, leader } = reading
  const step = reading.committed - last.offset
  const rules = step === 0 ? cases.unmoved : step > 0 ? cases.advanced : step < 0 ? cases.rewound : cases.first
  const { move } = rules
  // Each step below overwrites some fields of `next`. Until then, a field has its value from `last`.
  const { next } = progress
  if (next !== last) Object.assign(next, last)
  const hadDeleted = next.deleted > 0
  next.partition = reading.partition
  progress.move = move
  progress.step = step
  progress.commitsExactly = reading.commitsExactly || (move === 'advanced' && lag === 0 && !reading.mayLagBeHigher)
  progress.jump = progress.correctedWrittenAt = undefined
  progress.hasResumed = false
  progress.passedAgeMs = 0

  const isFailover = facts.hasNewCoordinator || (next.leader >= 0 && leader !== next.leader)
  next.sinceFailoverMs = isFailover && next.waitedMs < pausedMs ? 0 : next.sinceFailoverMs + facts.elapsedMs
  if (facts.hasFirstMembers && hadDeleted) next.isLost = next.isLossCertain = true
  rules.follow(progress, reading, facts)

  // A poll without a lag tells nothing new about an offset that has not moved.
  const hasNews = move !== 'unmoved' || !Number.isNaN(lag)
  if (hasNews) followProcessedLag(progress, lag, facts)
  next.deleted = deletedRecords(progress, rules, reading, facts)

  const formerAgeMs = next.ageMs
  const isUncertain = reading.awaitsFetch && move !== 'advanced' && !hasCounted(next, facts.maxLagMs)
  date(progress, rules, reading, facts)
  if (!Number.isNaN(lag)) next.mayBeAborted = isUncertain && mayHaveReadAll(next, lag)
  if (next.mayBeAborted) progress.correctedWrittenAt = Number.NaN
  // Count the time since the last poll as offline if either poll found no leader. Count at most one poll interval,
  // because the partition may have been online during a gap.
  if (leader < 0 || next.leader < 0) next.offlineMs += Math.min(facts.elapsedMs, pollMs)
  next.offlineMs = Math.min(next.offlineMs, next.waitedMs)

  // Compare the age with the retention only at the first poll that shows the deletion, because the age keeps growing
  // afterwards.
  if (next.deleted === 0) next.wasAtRetention = false
  else if (!hadDeleted) next.wasAtRetention = isAtRetention(Math.max(next.ageMs || 0, formerAgeMs || 0), facts)
  judgeDeleted(progress, facts)

  // A small step back is not a rewind: a late commit after a rebalance also goes back, but only by one record or a few
  // seconds.
  progress.isRewind = step < -1 && !Number.isNaN(lag) && !(next.isDated && next.ageMs < settledMs)
  next.sinceBacklogMs = move === 'advanced' && next.leftBacklog ? 0 : next.sinceBacklogMs + facts.elapsedMs
  next.offset = reading.committed
  next.leader = leader
  if (hasNews) next.lag = lag
  return progress
}

function startAgain({ next }: Progress): void {
  next.unmovedMs = next.pollGapMs = 0
  next.isLost = false
}

function wait({ next }: Progress, _: Reading, { elapsedMs }: ProgressFacts): void {
  next.unmovedMs += elapsedMs
  next.isLost &&= next.deleted > 0
}

function advance(progress: Progress, reading: Reading, facts: ProgressFacts): void {
  const { next, step } = progress
  const { elapsedMs } = facts
  const jump = (progress.jump = jumpOf(next, step, facts))
  const hasSkipped = jump !== undefined && typeof settle(jump, reading, facts) === 'object'
  // The polled log start may predate the deletion. So records that were older than the retention count as deleted.
  const hasJumpedAtRetention = jump !== undefined && next.ageMs >= (facts.retentionMs ?? Infinity)
  const mayHaveSkipped = hasBacklog(next, facts) && (hasJumpedAtRetention || reading.start > next.offset)
  // Do not learn the consumer's rate from a skip. If a skip of a million records counted, the next such skip would look
  // like reading.
  if (!hasSkipped && !mayHaveSkipped) learnPace(next, step, elapsedMs)
  learnPeriod(next, facts)
  learnCommitInterval(next, facts)
  progress.passedAgeMs = next.ageMs + Math.min(elapsedMs, pollMs)
  progress.hasResumed = next.wasLate && next.backlogMs < pausedMs
  // A late commit may end a hang, so it must not raise the age at which records are due.
  next.dueAgeMs = next.wasLate ? Math.min(next.dueAgeMs, progress.passedAgeMs) : progress.passedAgeMs
  next.pollGapMs = elapsedMs > 1.5 * pollMs ? elapsedMs : 0
  next.unmovedMs = 0
  // A consumer that wakes up first commits the batch that it had fetched. If that is 500 of 10,000 deleted records, the
  // other 9,500 are still lost.
  next.isLost &&= step < next.deleted
}

/**
 * Decides whether a jump was a skip. If it seems not, the log start may be outdated, so the jump stays `pending` until
 * the next poll. The last check is the first one after 7.5 s, or after 5 min while the log start is unknown.
 */
export function settle(
  jump: Jump,
  { start }: Readonly<Reading>,
  { group, topic, nowMs }: ProgressFacts,
): Skip | 'pending' | 'no_skip' {
  if (isPurgedBy(group.id, topic)) return 'no_skip'
  const mayBeOutdated = nowMs - jump.at < (Number.isNaN(start) ? maxBatchMs : pollMs / 2)
  return skipOf(jump, topic, start) ?? (mayBeOutdated ? 'pending' : 'no_skip')
}

/**
 * Decides whether the lag may consist of records that are processed but not committed.
 *
 * Example: a client processes the last record, 99, and commits 99 instead of 100. On a quiet topic, its lag of 1 ages
 * for ever and must not alert. A lag of 2 is real. So is a lag of 1 once a commit in this topic has reached a log end.
 */
function followProcessedLag({ next, step, commitsExactly }: Progress, lag: number, { group }: ProgressFacts): void {
  const maxUncommitted = group.maxTrail ?? (commitsExactly ? 0 : 1)
  // A real lag that is a minute old stays real if a commit leaves more records unread than it has consumed, as when the
  // lag falls from 100 to 90.
  const isStillBehind = !next.mayLagBeProcessed && next.ageMs >= settledMs && step > 0 && lag > step
  const growsUnread = next.mayLagBeProcessed && step === 0 && group.members === 0 && lag > next.lag
  if (growsUnread) next.ageMs = 0
  next.mayLagBeProcessed =
    (step !== 0 || next.mayLagBeProcessed) && lag !== 0 && !(lag > maxUncommitted) && !isStillBehind && !growsUnread
}

/**
 * The number of deleted records after the commit. Transaction markers and aborted records that the poller has not seen
 * look like deleted records. So a single offset does not count, nor does an empty log at whose end a consumer may have
 * been waiting all along.
 *
 * Example: the commit is 100. A log start of 101 counts as 0 deleted records, and one of 150 as 50. But if the log also
 * ends at 150, the 50 count only with evidence that they were real records (`hadRecords`), such as a lag that has grown.
 */
function deletedRecords({ next, move }: Progress, rules: Case, reading: Reading, facts: ProgressFacts): number {
  const { lost, start, end } = reading
  if (Number.isNaN(lost) && move === 'unmoved') return next.deleted
  if (!(lost > 1) || next.mayLagBeProcessed || isPurgedBy(facts.group.id, facts.topic)) return 0
  return start < end || rules.hadRecords(next, reading, facts) ? lost : 0
}

function hasSeenRecords(history: CommitHistory, { lag }: Reading): boolean {
  return history.deleted > 0 || history.ageMs > 0 || Math.fround(lag) > history.lag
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
function date(progress: Progress, rules: Case, { lag, lost, writtenAt }: Reading, facts: ProgressFacts): void {
  const { next } = progress
  const { nowMs, elapsedMs, observedMs } = facts
  const isUnmoved = progress.move === 'unmoved'
  // No poll has measured the lag at this offset, as while its leader is down. Any age would later refute the true one.
  if (Number.isNaN(lag) && (!isUnmoved || Number.isNaN(next.lag))) {
    next.isDated = false
    next.ageMs = Number.NaN
    return
  }
  const boundMs = rules.isAgeBounded ? next.ageMs + elapsedMs : Number.NaN
  // If the lag may consist of processed records, only the records that have arrived since the offset last moved have an
  // age.
  const grownMs = isUnmoved && (next.ageMs > 0 || lag > next.lag) ? boundMs : 0
  const polledMs = lag <= 0 ? 0 : Math.max(0, nowMs - writtenAt)
  const reportedMs = next.mayLagBeProcessed ? grownMs : polledMs
  if (reportedMs > yearMs && Number.isNaN(boundMs) && (observedMs < 1.5 * pollMs || reportedMs > maxCredibleAgeMs)) {
    progress.correctedWrittenAt = Number.NaN
    next.isDated = false
    next.ageMs = reportedMs > maxCredibleAgeMs ? 0 : Number.NaN
    return
  }
  const isSameRecord = isUnmoved && next.isDated && next.ageMs > 0
  // Allow a margin, because the earlier age may have been an estimate. Without the margin, an estimate that was too low
  // could never be corrected.
  const isRefuted = reportedMs > 1.2 * boundMs + pollMs
  const isUnknown = Number.isNaN(reportedMs)
  const isDeleted = isUnmoved && (next.deleted > 0 || (isSameRecord && lost > 0))
  if (isRefuted || (isUnknown && isSameRecord && lag > 0 && !isDeleted)) progress.correctedWrittenAt = nowMs - boundMs
  next.isDated = !isUnknown || isSameRecord
  next.ageMs = isRefuted || isUnknown || (isDeleted && boundMs > reportedMs) ? boundMs : reportedMs
}

/** Decides whether the deleted records were unread. */
function judgeDeleted(progress: Progress, facts: ProgressFacts): void {
  const { next } = progress
  const isDeleted = next.deleted > 0
  const wasLost = next.isLost
  next.isLossCertain = isDeleted && (wasLost ? next.isLossCertain : facts.haveMembersLeft)
  next.isLost = isDeleted && (wasLost || isUnread(next, facts))
  progress.isLossUnknown = isDeleted && !next.isLost && next.hasMoved
}
