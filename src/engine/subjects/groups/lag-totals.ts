/** Sums the consumer lag of each group and topic over its partitions. */
import { hasRange, isCloseEnough, type Commits, type LagRanges } from '../../../model/facts/groups.ts'
import { CommitHistory, readCommitHistory, type CommitHistoryRows } from './commit-history.ts'
import { settledMs } from './times.ts'

/** The totals of some rows of `Commits`. */
export interface LagTotals {
  /** The partitions whose lag is known. */
  known: number
  /** The partitions that have a committed offset, but no known lag. `records` is a lower bound unless this is 0. */
  unknown: number
  /** Assigned partitions that have records, but no committed offset. Kafka defines no lag for them. */
  uncommitted: number
  /** The number of records in the `uncommitted` partitions, and the sum of their log start offsets. */
  unstarted: number
  unstartedFrom: number
  /** The partitions that usually pause for over a minute. */
  periodic: number
  /** The partitions whose log ends before the committed offset. */
  beyondEnd: number
  /** The partitions that have lag, but whose oldest unread record has no known age. */
  undated: number
  /** The sum of the committed offsets. */
  committed: number
  records: number
  /**
   * `records` without the partitions whose lag consists, or may consist, only of transaction markers and aborted
   * records.
   */
  readable: number
  /** When the oldest unread record was written, in `mono` ms. Infinity if no such record is known. */
  oldestAt: number
  /**
   * The partitions with an old lag that may consist of processed but uncommitted records. They count toward no limit.
   */
  trailing: number
  /** The records after the committed offsets that Kafka has deleted, and those of them that the group had not read. */
  deleted: number
  lost: number
  /**
   * The partitions in which a slow broker leaves the lag, or its age, only roughly known (`LagRanges`). They count with
   * their lower bound.
   */
  rough: number
  roughlyDated: number
  /** By how many records the ranges allow `readable` to be too high, and too low. */
  overcount: number
  undercount: number
  /** The greatest age that the ranges allow for the oldest unread record. 0 without a range. */
  maxAgeMs: number
}

export interface TopicTotals extends Readonly<LagTotals> {
  readonly topic: string
  /** The rows of `Commits` are `firstRow` up to, but not including, `endRow`. */
  readonly firstRow: number
  readonly endRow: number
  /** The number of partitions in the topic, including those without a row. */
  readonly topicPartitions: number
}

function emptyTotals(
  topic = '',
  firstRow = 0,
  topicPartitions = 0,
): LagTotals & Omit<TopicTotals, keyof LagTotals | 'endRow'> & { endRow: number } {
  return {
    topic,
    firstRow,
    endRow: firstRow,
    topicPartitions,
    known: 0,
    unknown: 0,
    uncommitted: 0,
    unstarted: 0,
    unstartedFrom: 0,
    periodic: 0,
    beyondEnd: 0,
    undated: 0,
    committed: 0,
    records: 0,
    readable: 0,
    oldestAt: Infinity,
    trailing: 0,
    deleted: 0,
    lost: 0,
    rough: 0,
    roughlyDated: 0,
    overcount: 0,
    undercount: 0,
    maxAgeMs: 0,
  }
}

export const noTopicTotals: TopicTotals = emptyTotals()

const summed = [
  'known',
  'unknown',
  'uncommitted',
  'unstarted',
  'unstartedFrom',
  'periodic',
  'beyondEnd',
  'undated',
  'committed',
  'records',
  'readable',
  'trailing',
  'deleted',
  'lost',
  'rough',
  'roughlyDated',
  'overcount',
  'undercount',
] as const

export function sumOf(parts: readonly Readonly<LagTotals>[]): Readonly<LagTotals> {
  if (parts.length < 2) return parts[0] ?? noTopicTotals
  const sum = emptyTotals()
  for (const part of parts) {
    for (const key of summed) sum[key] += part[key]
    sum.oldestAt = Math.min(sum.oldestAt, part.oldestAt)
    sum.maxAgeMs = Math.max(sum.maxAgeMs, part.maxAgeMs)
  }
  return sum
}

interface Polled {
  readonly commits: Commits
  readonly nowMs: number
  /** Whether a row's lag can be used. By default, every row is valid. */
  readonly isValid?: (row: number) => boolean
}

const cursor = new CommitHistory()

/** Sums the rows of one group in one topic. */
export function totalsOf(poll: Polled, { pasts, firstRow, endRow }: CommitHistoryRows): TopicTotals {
  const { partitions, partitionOf } = poll.commits.layout
  const topic = partitions.topics[partitions.topicOf[partitionOf[firstRow] ?? -1] ?? -1]
  const totals = emptyTotals(topic?.name, firstRow, topic?.count)
  totals.endRow = endRow
  for (let row = firstRow; row < endRow; row++) addRow(totals, poll, row, readCommitHistory(pasts, row, cursor))
  return totals
}

/** Adds one row to `totals`. It changes the object in place, because there may be half a million rows. */
function addRow(totals: LagTotals, poll: Polled, row: number, commitHistory: CommitHistory): void {
  const { commits, nowMs } = poll
  const isValid = poll.isValid?.(row) !== false
  const lag = commits.lag[row] ?? Number.NaN
  if (Number.isNaN(commits.committed[row])) {
    const start = commits.start[row] ?? Number.NaN
    const records = (commits.end[row] ?? Number.NaN) - start
    if (!isValid || records !== 0) totals.uncommitted++
    if (records > 0) {
      totals.unstarted += records
      totals.unstartedFrom += start
    }
    return
  }
  totals.committed += commits.committed[row] ?? 0
  if (commitHistory.isPeriodic) totals.periodic++
  totals.deleted += commitHistory.deleted
  if (commitHistory.isLost) totals.lost += commitHistory.deleted
  if (!isValid || Number.isNaN(lag)) {
    totals.unknown++
    return
  }
  totals.known++
  const { ranges } = commits
  const records = countedLag(commits, row)
  const writtenAt = commits.writtenAt[row] ?? Number.NaN
  if (hasRange(ranges, row)) addRange(totals, ranges, row, records, lag > 0 ? Math.max(0, nowMs - writtenAt) : 0)
  if (lag < 0) totals.beyondEnd++
  if (records <= 0 && lag <= 0) return
  totals.records += Math.max(0, records)
  if (commitHistory.mayLagBeProcessed) {
    if (lag > 0 && !(nowMs - writtenAt < settledMs)) totals.trailing++
    return
  }
  if (writtenAt !== Infinity && !commitHistory.mayBeAborted && records > 0) {
    totals.readable += records
    if (hasRange(ranges, row)) totals.overcount += records - (ranges.min[row] ?? 0)
  }
  if (lag <= 0) return
  if (Number.isNaN(writtenAt)) totals.undated++
  else if (writtenAt < totals.oldestAt) totals.oldestAt = writtenAt
}

/** The lag that totals use for a row. If a slow broker leaves only a range, this is its lower bound. */
export function countedLag({ lag, ranges }: Commits, row: number): number {
  if (!hasRange(ranges, row) || Number.isNaN(lag[row])) return lag[row] ?? Number.NaN
  return (Number.isNaN(ranges.measured[row]) ? ranges.min[row] : ranges.measured[row]) ?? Number.NaN
}

function addRange(totals: LagTotals, ranges: LagRanges, row: number, records: number, ageMs: number): void {
  const max = ranges.max[row] ?? Infinity
  if (max <= 0) return
  const marginMs = ranges.ageMarginMs[row] ?? 0
  if (Number.isNaN(ranges.measured[row])) totals.rough++
  if (!isCloseEnough(ageMs, marginMs, marginMs)) totals.roughlyDated++
  totals.undercount += max - records
  totals.maxAgeMs = Math.max(totals.maxAgeMs, (ageMs || 0) + marginMs)
}

export interface Lag {
  /** The lag in records. undefined if it is unknown in every partition. */
  readonly records: number | undefined
  /** The age of the oldest unread record. */
  readonly seconds: number | undefined
  /** The lag of some partitions is not known, so `records` is a lower bound. */
  readonly isPartial: boolean
  /** The lag of some partitions or its age is not known, so `seconds` is a lower bound. */
  readonly isAgePartial: boolean
}

export function lagOf(totals: Readonly<LagTotals>, nowMs: number): Lag {
  const { known, unknown, oldestAt } = totals
  const undated = totals.undated + totals.trailing
  const isDated = known > 0 && (undated === 0 || oldestAt !== Infinity)
  return {
    records: known === 0 ? undefined : totals.records,
    seconds: isDated ? Math.max(0, Math.round((nowMs - oldestAt) / 1_000)) : undefined,
    isPartial: unknown > 0 || totals.rough > 0,
    isAgePartial: unknown + undated + totals.roughlyDated > 0,
  }
}
