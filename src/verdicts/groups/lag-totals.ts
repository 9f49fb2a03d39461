/** Sums the consumer lag of each group and topic over its partitions. */
import { isPurgedBy, type Commits, type Group, type Groups } from '../../model/groups.ts'
import { memoize } from '../../model/memoize.ts'
import { validCommits } from './commits.ts'

/** The totals of some rows of `Commits`. */
export interface LagTotals {
  /** The partitions whose lag is known. */
  known: number
  /** The partitions that have a committed offset, but no known lag. `records` is a lower bound unless this is 0. */
  unknown: number
  /** Assigned partitions that have records, but no committed offset. Kafka defines no lag for them. */
  uncommitted: number
  /** The partitions whose log ends before the committed offset. */
  beyondEnd: number
  /** The partitions that have lag, but whose oldest unread record has no known age. */
  undated: number
  /** The sum of the committed offsets. */
  committed: number
  records: number
  /** Without the partitions in which only transaction markers and aborted records are left. */
  readable: number
  /** When the oldest unread record was written, in `mono` ms. Infinity if no such record is known. */
  oldestAt: number
  /** Records that were deleted before the group had read them. */
  lost: number
}

export interface TopicTotals extends Readonly<LagTotals> {
  readonly topic: string
  /** The rows of `Commits` are `firstRow` up to, but not including, `endRow`. */
  readonly firstRow: number
  readonly endRow: number
  /** Also counts the partitions without a row. */
  readonly topicPartitions: number
}

export interface GroupLag {
  readonly group: Group
  readonly topics: readonly TopicTotals[]
}

export function emptyTotals(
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
    beyondEnd: 0,
    undated: 0,
    committed: 0,
    records: 0,
    readable: 0,
    oldestAt: Infinity,
    lost: 0,
  }
}

export const noTopicTotals: TopicTotals = emptyTotals()

const summed = [
  'known',
  'unknown',
  'uncommitted',
  'beyondEnd',
  'undated',
  'committed',
  'records',
  'readable',
  'lost',
] as const

export function sumOf(parts: readonly Readonly<LagTotals>[]): Readonly<LagTotals> {
  if (parts.length < 2) return parts[0] ?? noTopicTotals
  const sum = emptyTotals()
  for (const part of parts) {
    for (const key of summed) sum[key] += part[key]
    sum.oldestAt = Math.min(sum.oldestAt, part.oldestAt)
  }
  return sum
}

/** Changes `totals` in place, because there may be half a million rows. */
export function addRow(totals: LagTotals, commits: Commits, row: number, isValid: boolean): void {
  const lag = commits.lag[row] ?? Number.NaN
  if (Number.isNaN(commits.committed[row])) {
    if (!isValid || commits.end[row] !== commits.start[row]) totals.uncommitted++
    return
  }
  totals.committed += commits.committed[row] ?? 0
  if (!isValid || Number.isNaN(lag)) {
    totals.unknown++
    return
  }
  totals.known++
  if (lag < 0) totals.beyondEnd++
  if (lag <= 0) return
  totals.records += lag
  const writtenAt = commits.writtenAt[row] ?? Number.NaN
  if (writtenAt !== Infinity) totals.readable += lag
  if (Number.isNaN(writtenAt)) totals.undated++
  else if (writtenAt < totals.oldestAt) totals.oldestAt = writtenAt
}

export interface Lag {
  /** undefined if the lag of no partition is known. */
  readonly records: number | undefined
  /** The age of the oldest unread record. */
  readonly seconds: number | undefined
  /** The lag of some partitions is not known, so `records` is a lower bound. */
  readonly isPartial: boolean
  /** The lag of some partitions or its age is not known, so `seconds` is a lower bound. */
  readonly isAgePartial: boolean
}

export function lagOf(totals: Readonly<LagTotals>, nowMs: number): Lag {
  const { known, unknown, undated, oldestAt } = totals
  const isDated = known > 0 && (undated === 0 || oldestAt !== Infinity)
  return {
    records: known === 0 ? undefined : totals.records,
    seconds: isDated ? Math.max(0, Math.round((nowMs - oldestAt) / 1_000)) : undefined,
    isPartial: unknown > 0,
    isAgePartial: unknown + undated > 0,
  }
}

/** Parallel to `groups.groups`. */
export const sumLags = memoize((groups: Groups, down: ReadonlySet<number>): readonly GroupLag[] => {
  const { commits, isValid } = validCommits(groups, down)
  const { groupOf, partitionOf, partitions } = commits.layout
  let row = 0
  return groups.groups.map((group, index) => {
    const topics: TopicTotals[] = []
    while (groupOf[row] === index) {
      const topic = partitions.topicOf[partitionOf[row] ?? -1]
      const { name, count } = partitions.topics[topic ?? -1] ?? {}
      const totals = emptyTotals(name, row, count)
      for (; groupOf[row] === index && partitions.topicOf[partitionOf[row] ?? -1] === topic; row++) {
        addRow(totals, commits, row, isValid(row))
        totals.lost += lostAt(commits, row, group)
      }
      if (totals.lost > 0 && isPurgedBy(group.id, totals.topic)) totals.lost = 0
      totals.endRow = row
      topics.push(totals)
    }
    return { group, topics }
  })
})

/**
 * Transaction markers and aborted records that were deleted before the exporter started look like lost records. So a
 * single offset does not count, nor does an empty log at whose end a consumer may have been waiting all along.
 */
function lostAt({ lost, start, end, lastPauseMs }: Commits, row: number, { members }: Group): number {
  const records = lost[row] ?? 0
  if (!(records > 1)) return 0
  return start[row] === end[row] && members !== 0 && !lastPauseMs?.[row] ? 0 : records
}
