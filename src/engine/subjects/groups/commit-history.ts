/**
 * What the engine remembers of each committed offset, and its storage in typed arrays. progress.ts updates it.
 *
 * Three durations describe a committed offset. `unmovedMs` is the time since the offset last moved. `ageMs` is the age
 * of the next record. That age splits into `waitedMs`, the part since the last commit, and `backlogMs`, the part before
 * it. Suppose that the offset last moved 30 s ago:
 * - If the next record is 100 s old, `waitedMs` is 30 s and `backlogMs` is 70 s. The consumer is behind, because its
 *   last commit did not reach a record that was already 70 s old.
 * - If the next record is 10 s old, the partition was quiet for 20 s. `waitedMs` is 10 s, and `backlogMs` is 0.
 */
import { pausedMs, pollMs } from './times.ts'

/** One group in one partition. Durations are as of the last poll that showed the group. NaN: not known. */
export class CommitHistory {
  partition = -1
  offset = Number.NaN
  lag = Number.NaN
  leader = -1
  /** The time since the offset was last seen to change, or since it was first seen. */
  unmovedMs = 0
  /**
   * If the offset's last change was first seen after a gap in the polls, the length of that gap. The commit may have
   * come at any time within the gap.
   */
  pollGapMs = 0
  /** The part of `waitedMs` in which no leader of the partition responded. The consumer may have had to wait then. */
  offlineMs = 0
  /** The age of the first record after the commit, even if Kafka has deleted it since. 0: there is none. */
  ageMs = Number.NaN
  /** How long records usually wait for a commit. Known from the first commit on. */
  usualWaitMs = Number.NaN
  /**
   * The usual time between commits. In a quiet partition it is longer than `usualWaitMs`. Known from the second commit
   * on.
   */
  intervalMs = Number.NaN
  /** The age of the oldest unread record when the group last committed on time. */
  dueAgeMs = Number.NaN
  /** The time since a commit last left old records unread (see `leftBacklog`). */
  sinceBacklogMs = Number.NaN
  /** How fast the group consumes, in records per ms. */
  pace = Number.NaN
  /** The records after the commit that Kafka has deleted. The consumer may have read them first. */
  deleted = 0
  /**
   * The time since the partition's leader or the group's coordinator last changed. A change is ignored if the consumer
   * had already paused.
   */
  sinceFailoverMs = Number.NaN
  /** Whether `ageMs` is the record's actual age. False if it is only an upper bound. */
  isDated = false
  /** The last commit came later than usual. */
  wasLate = false
  /**
   * The partition falls behind only because its commits are rare. Set once a usual pause between commits has been long
   * enough to build up a lag, and cleared by a prompt commit.
   */
  isPeriodic = false
  /**
   * The lag may consist of records that the consumer has processed and will not commit. See `followProcessedLag` in
   * progress.ts.
   */
  mayLagBeProcessed = false
  /** The lag may consist of aborted records. See aborted.ts. */
  mayBeAborted = false
  /** The deleted records are known not to have been read. */
  isLost = false
  /** The group had no consumers when the records were deleted, so it cannot have read them. */
  isLossCertain = false
  /** The deleted records were about as old as the topic's retention when the first of them was deleted. */
  wasAtRetention = false

  /** For how long the offset has stayed the same although there were records to read. */
  get waitedMs(): number {
    return this.ageMs < this.unmovedMs ? this.ageMs : this.unmovedMs
  }

  /** The age of the oldest record that the last commit left unread. */
  get backlogMs(): number {
    return Math.max(0, this.ageMs - this.waitedMs - this.pollGapMs)
  }

  get hasMoved(): boolean {
    return !Number.isNaN(this.usualWaitMs)
  }

  /**
   * Whether the last commit left records unread that were over 40 s old. For a consumer that commits rarely, the
   * threshold rises to a third of its usual wait, because records arrive while it flushes. Example: a sink that commits
   * every 10 min may leave 200 s. A smaller share would call a slow flush a backlog, and a larger one would hide a real
   * backlog.
   */
  get leftBacklog(): boolean {
    return this.hasMoved && this.backlogMs > Math.max(pausedMs, this.intervalMs >= pausedMs ? this.usualWaitMs / 3 : 0)
  }

  get sinceCommitMs(): number {
    return this.hasMoved ? this.unmovedMs : Infinity
  }

  /** The time since a commit last showed the consumer working on a backlog. Infinity: no commit has. */
  get sinceBusyMs(): number {
    if (this.leftBacklog || this.wasLate) return this.unmovedMs
    return Number.isNaN(this.sinceBacklogMs) ? Infinity : this.sinceBacklogMs
  }

  /** Whether records after the commit have been deleted, and only the next commit can show whether they were read. */
  get mayHaveLost(): boolean {
    return this.deleted > 0 && !this.isLost
  }

  /**
   * Whether the partition's leader or the group's coordinator changed shortly before the oldest unread record was
   * written. A later change does not count, because the consumer may have stopped before it.
   */
  get followsFailover(): boolean {
    const leadMs = this.sinceFailoverMs - this.ageMs
    return leadMs >= 0 && leadMs <= 1.5 * pollMs
  }

  /**
   * Whether the partition usually pauses for 40 s or more, and this pause is at most twice as long as usual.
   */
  isUsualPause(pauseMs: number): boolean {
    return this.usualWaitMs >= pausedMs && pauseMs <= 2 * this.usualWaitMs
  }

  /**
   * Whether `intervalMs` can be trusted. False after a single late commit, which may be the end of a hang and not a new
   * interval.
   */
  get hasCommitInterval(): boolean {
    return !Number.isNaN(this.intervalMs) && !this.wasLate
  }

  /**
   * The expected time between commits: the partition's own interval, or else `ofGroup`, the longest interval among the
   * group's partitions.
   */
  expectedIntervalMs(ofGroup = Number.NaN): number {
    return this.hasCommitInterval || Number.isNaN(ofGroup) ? this.intervalMs : Math.max(ofGroup, this.usualWaitMs || 0)
  }
}

/** The index of each field within a row. The state file has the fields in this order, so new ones go at the end. */
const cell = {
  partition: 0,
  lag: 1,
  leader: 2,
  unmovedMs: 3,
  ageMs: 4,
  usualWaitMs: 5,
  intervalMs: 6,
  pace: 7,
  deleted: 8,
  sinceFailoverMs: 9,
  flags: 10,
  pollGapMs: 11,
  dueAgeMs: 12,
  sinceBacklogMs: 13,
  offlineMs: 14,
} as const
const flag = {
  isDated: 1,
  wasLate: 2,
  mayLagBeProcessed: 4,
  isLost: 8,
  isLossCertain: 16,
  isPeriodic: 32,
  mayBeAborted: 64,
  wasAtRetention: 128,
} as const
export const cellsPerRow = Object.keys(cell).length

/**
 * The commit histories of all rows, in typed arrays. There may be half a million rows, so they are not objects: a
 * `CommitHistory` is only a cursor into which the rows are read one at a time.
 */
export interface CommitHistories {
  readonly offsets: Float64Array
  readonly cells: Float32Array
}

/** The rows of one group in one topic, by ascending partition. */
export interface CommitHistoryRows {
  readonly pasts: CommitHistories
  readonly firstRow: number
  readonly endRow: number
}

export function commitHistoriesFor(offsets: Float64Array): CommitHistories {
  return { offsets, cells: new Float32Array(offsets.length * cellsPerRow) }
}

export const noCommitHistories = commitHistoriesFor(new Float64Array())

/** Copies the rows, so that a group that is no longer reported does not keep the arrays of a whole poll alive. */
export function detached({ pasts, firstRow, endRow }: CommitHistoryRows): CommitHistoryRows {
  if (endRow - firstRow === pasts.offsets.length) return { pasts, firstRow, endRow }
  const offsets = pasts.offsets.slice(firstRow, endRow)
  const cells = pasts.cells.slice(firstRow * cellsPerRow, endRow * cellsPerRow)
  return { pasts: { offsets, cells }, firstRow: 0, endRow: offsets.length }
}

export const partitionAt = ({ cells }: CommitHistories, row: number): number =>
  cells[row * cellsPerRow + cell.partition] ?? -1

const blank = new CommitHistory()

/** Reads one row into `commitHistory`. A row that does not exist gives an empty history. */
export function readCommitHistory(
  { offsets, cells }: CommitHistories,
  row: number,
  commitHistory = new CommitHistory(),
): CommitHistory {
  // Check the bounds first, because a single read out of bounds would make V8 allocate for every number that it reads
  // here.
  if (row < 0 || row >= offsets.length) return Object.assign(commitHistory, blank)
  const at = row * cellsPerRow
  const flags = cells[at + cell.flags] ?? 0
  commitHistory.partition = cells[at + cell.partition] ?? -1
  commitHistory.offset = offsets[row] ?? Number.NaN
  commitHistory.lag = cells[at + cell.lag] ?? Number.NaN
  commitHistory.leader = cells[at + cell.leader] ?? -1
  commitHistory.unmovedMs = cells[at + cell.unmovedMs] ?? 0
  commitHistory.pollGapMs = cells[at + cell.pollGapMs] ?? 0
  commitHistory.ageMs = cells[at + cell.ageMs] ?? Number.NaN
  commitHistory.usualWaitMs = cells[at + cell.usualWaitMs] ?? Number.NaN
  commitHistory.intervalMs = cells[at + cell.intervalMs] ?? Number.NaN
  commitHistory.pace = cells[at + cell.pace] ?? Number.NaN
  commitHistory.deleted = cells[at + cell.deleted] ?? 0
  commitHistory.sinceFailoverMs = cells[at + cell.sinceFailoverMs] ?? Number.NaN
  commitHistory.dueAgeMs = cells[at + cell.dueAgeMs] ?? Number.NaN
  commitHistory.sinceBacklogMs = cells[at + cell.sinceBacklogMs] ?? Number.NaN
  // An older state file lacks this cell, and gives NaN.
  const offlineMs = cells[at + cell.offlineMs] ?? 0
  commitHistory.offlineMs = Number.isNaN(offlineMs) ? 0 : offlineMs
  commitHistory.isPeriodic = (flags & flag.isPeriodic) !== 0
  commitHistory.isDated = (flags & flag.isDated) !== 0
  commitHistory.wasLate = (flags & flag.wasLate) !== 0
  commitHistory.mayLagBeProcessed = (flags & flag.mayLagBeProcessed) !== 0
  commitHistory.mayBeAborted = (flags & flag.mayBeAborted) !== 0
  commitHistory.isLost = (flags & flag.isLost) !== 0
  commitHistory.isLossCertain = (flags & flag.isLossCertain) !== 0
  commitHistory.wasAtRetention = (flags & flag.wasAtRetention) !== 0
  return commitHistory
}

/** Writes `commitHistory` into a row. The offset is not written, because `offsets` is the poll's own column. */
export function writeCommitHistory({ cells }: CommitHistories, row: number, commitHistory: CommitHistory): void {
  const at = row * cellsPerRow
  cells[at + cell.partition] = commitHistory.partition
  cells[at + cell.lag] = commitHistory.lag
  cells[at + cell.leader] = commitHistory.leader
  cells[at + cell.unmovedMs] = commitHistory.unmovedMs
  cells[at + cell.pollGapMs] = commitHistory.pollGapMs
  cells[at + cell.ageMs] = commitHistory.ageMs
  cells[at + cell.usualWaitMs] = commitHistory.usualWaitMs
  cells[at + cell.intervalMs] = commitHistory.intervalMs
  cells[at + cell.pace] = commitHistory.pace
  cells[at + cell.deleted] = commitHistory.deleted
  cells[at + cell.sinceFailoverMs] = commitHistory.sinceFailoverMs
  cells[at + cell.dueAgeMs] = commitHistory.dueAgeMs
  cells[at + cell.sinceBacklogMs] = commitHistory.sinceBacklogMs
  cells[at + cell.offlineMs] = commitHistory.offlineMs
  cells[at + cell.flags] =
    (commitHistory.isPeriodic ? flag.isPeriodic : 0) |
    (commitHistory.isDated ? flag.isDated : 0) |
    (commitHistory.wasLate ? flag.wasLate : 0) |
    (commitHistory.mayLagBeProcessed ? flag.mayLagBeProcessed : 0) |
    (commitHistory.mayBeAborted ? flag.mayBeAborted : 0) |
    (commitHistory.isLost ? flag.isLost : 0) |
    (commitHistory.wasAtRetention ? flag.wasAtRetention : 0) |
    (commitHistory.isLossCertain ? flag.isLossCertain : 0)
}
