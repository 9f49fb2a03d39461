/**
 * Works out what is known of each lag while a broker is slow (`LagRanges`).
 *
 * Example: 20 records arrive in each second, and the true lag is always 100. The commit is 1,000 when a leader is asked,
 * and 1,140 when that leader responds with 1,170 after 7 s. So the lag was between 30 and 170.
 */
import { hasRange, isCloseEnough, type Group, type Groups, type LagRanges } from '../../../model/facts/groups.ts'
import { slowResponseMs, stretchedDeadlineMs } from '../../../model/facts/response-times.ts'
import { mapRows } from '../../../model/facts/topology.ts'
import { sources } from '../../../model/sources.ts'
import type { Observed } from '../../../model/view.ts'
import type { CommittedColumns, GroupCommits } from './commits.ts'
import type { CommitsReading } from './coordinator.ts'
import { earlierRows, type PolledCommits } from './earlier-commits.ts'
import type { HighWatermarks } from './high-watermarks.ts'

/** A slow leader's high watermarks, with the commits that were known when they were requested. */
export interface LeaderRead {
  readonly ends: HighWatermarks
  readonly commits: PolledCommits
  /** For each group of `commits`, when its commits were requested, in `mono` ms. */
  readonly fetchedAt: readonly number[]
}

/** The readings of one poll. */
export interface Readings {
  readonly columns: CommittedColumns
  readonly groups: readonly GroupCommits[]
  readonly readingOf: (group: Group) => CommitsReading | undefined
  /** The high watermarks that the poll uses. Those of a slow leader predate the poll. */
  readonly ends: HighWatermarks
  /** The leaders that the poll has not waited for: broker id -> its response time in ms. */
  readonly slow: ReadonlyMap<number, number>
  /** The background reads that have finished since the previous poll. */
  readonly arrived: readonly LeaderRead[]
  readonly previous: Observed<Groups> | undefined
  readonly now: number
}

/** One row of `LagRanges`. */
type Range = { readonly [Column in keyof LagRanges]: number }

/** The difference between a commit and a high watermark that was requested after it. */
interface UpperBound {
  readonly lag: number
  /** When the commit was requested, in `mono` ms. */
  readonly readAt: number
  /** The longest time that can lie between the two readings. */
  readonly apartMs: number
}

/** This is a generator for `inSlices`. It yields after this many rows. */
const rowsPerSlice = 10_000

export function* lagRanges(readings: Readings): Generator<undefined, LagRanges> {
  const { layout, committed } = readings.columns
  const column = (): Float64Array => new Float64Array(committed.length).fill(Number.NaN)
  const ranges = { min: column(), max: column(), measured: column(), readAt: column(), ageMarginMs: column() }
  const rangeAt = rangeFinder(readings)
  for (let row = 0; row < layout.groupOf.length; row++) {
    if (row > 0 && row % rowsPerSlice === 0) yield
    const range = Number.isNaN(committed[row]) ? undefined : rangeAt(row)
    if (range === undefined) continue
    ranges.min[row] = range.min
    ranges.max[row] = range.max
    ranges.measured[row] = range.measured
    ranges.readAt[row] = range.readAt
    ranges.ageMarginMs[row] = range.ageMarginMs
  }
  return ranges
}

const at = (column: ArrayLike<number> | undefined, index = -1): number => column?.[index] ?? Number.NaN

/** What the readings show of one row. */
interface Row {
  readonly reading: CommitsReading
  readonly partition: number
  /** The poll's high watermark minus the commit. */
  readonly lag: number
  /** The lower bound: the high watermark from before the commit's request, minus the commit. */
  readonly min: number
  /** The upper bound from a background read, if it is newer than `last`. */
  readonly arrived: UpperBound | undefined
  readonly last: Range | undefined
  /** When the previous poll's commit was requested, if it was the same commit. */
  readonly unmovedSince: number | undefined
}

/** Returns a function that gives a row's range, or undefined if its lag is exact or unknown. */
function rangeFinder(readings: Readings): (row: number) => Range | undefined {
  const { columns, groups, ends, slow, previous, now } = readings
  const { layout, committed, reportedLag } = columns
  const before = previous?.value.commits
  const previousRows = before && earlierRows(before.layout, layout)
  const lowerBoundAt = lowerBounds(readings)
  const upperBoundAt = arrivedUpperBounds(readings)
  return (index) => {
    const { group, isRepeated = false } = groups[at(layout.groupOf, index)] ?? {}
    const reading = group && readings.readingOf(group)
    if (reading === undefined) return undefined
    const partition = at(layout.partitionOf, index)
    const previousRow = previousRows?.[index] ?? -1
    const last = previous && rangeIn(previous, previousRow)
    const upper = upperBoundAt(index)
    const isNewer = last === undefined || last.max === Infinity || (upper?.readAt ?? -Infinity) > last.readAt
    const isUnmoved = previous !== undefined && at(before?.committed, previousRow) === committed[index]
    const row: Row = {
      reading,
      partition,
      lag: at(ends.latest, partition) - at(committed, index),
      min: lowerBoundAt(reading, index),
      arrived: isNewer ? upper : undefined,
      last,
      unmovedSince: isUnmoved ? commitTime(previous, previousRow) : undefined,
    }
    if (isRepeated) {
      if (row.arrived !== undefined) return between(row.min, row.arrived, last?.ageMarginMs ?? 0)
      return hasRange(before?.ranges, previousRow) ? last : undefined
    }
    if (Number.isNaN(row.lag)) return undefined
    const responseMs = slow.get(at(ends.answeredBy, partition))
    const range = responseMs === undefined ? withLaterEnd(row, ends, now) : withEarlierEnd(row, ends, responseMs)
    // The broker computes a share group's lag itself.
    const reported = at(reportedLag, index)
    return range && !Number.isNaN(reported) ? exactly(reported, reading.fetchedAt, range.ageMarginMs) : range
  }
}

/** The range of a row whose high watermark this poll has requested after the commit. */
function withLaterEnd(row: Row, ends: HighWatermarks, now: number): Range | undefined {
  const { reading, partition, lag, min, last, unmovedSince } = row
  const apartMs = at(ends.observedAt, partition) - reading.fetchedAt
  if (apartMs <= slowResponseMs) return undefined
  const range = between(Math.min(min, lag), { lag, readAt: reading.fetchedAt, apartMs }, now - reading.fetchedAt)
  // While a commit does not move, the lag only grows. So the lag has passed through every value between the previous
  // poll's upper bound and this poll's. A lower bound in that span was therefore the exact lag at some moment.
  const isInSpan = min >= (last?.max ?? Infinity) && min <= lag
  const wasExact = unmovedSince !== undefined && min > 0 && isInSpan
  return wasExact && Number.isNaN(range.measured) ? { ...range, measured: min, readAt: unmovedSince } : range
}

/** The range of a row whose leader is read in the background. Between two such reads, the last range stays. */
function withEarlierEnd(row: Row, ends: HighWatermarks, responseMs: number): Range {
  const { partition, lag, min, arrived, last } = row
  const { fetchedAt, answeredAt } = row.reading
  // A record beyond the leader's high watermark may have been written right after the request.
  const endRequestedAt = at(ends.requestedAt, partition)
  // An age is interpolated between two high watermarks. The earlier one may have come late, even if the leader has
  // just recovered and this one came promptly.
  const endMarginMs = Math.max(responseMs, at(ends.observedAt, partition) - endRequestedAt)
  const ageMarginMs = lag > 0 ? answeredAt - fetchedAt + endMarginMs : answeredAt - endRequestedAt
  if (arrived !== undefined) return between(min, arrived, ageMarginMs)
  if (last === undefined || fetchedAt - last.readAt > stretchedDeadlineMs(sources.groups.pace.maxAgeMs, responseMs))
    return between(min, { lag: Infinity, readAt: fetchedAt, apartMs: Infinity }, ageMarginMs)
  return min > Math.max(0, last.max) ? exactly(min, last.readAt, ageMarginMs) : { ...last, ageMarginMs }
}

function exactly(lag: number, readAt: number, ageMarginMs: number): Range {
  return { min: lag, max: lag, measured: lag, readAt, ageMarginMs }
}

/**
 * The range between two bounds. If the lag has grown since the upper bound was read, a positive lower bound can exceed
 * it, and then replaces it. Without such a lower bound, a negative upper bound stays: the commit is beyond the log end.
 */
function between(lower: number, upper: UpperBound, ageMarginMs: number): Range {
  const max = lower > 0 ? Math.max(lower, upper.lag) : upper.lag
  const min = Math.min(lower, max)
  const measured = isCloseEnough(min, max - min, upper.apartMs) ? max : Number.NaN
  return { min, max, measured, readAt: upper.readAt, ageMarginMs }
}

function commitTime({ value: { groups, commits }, at: polledAt }: Observed<Groups>, row: number): number {
  return groups[at(commits.layout.groupOf, row)]?.readAt ?? polledAt.mono
}

/** The range of a row in an earlier poll. An exact lag is a range too. */
function rangeIn(poll: Observed<Groups>, row: number): Range | undefined {
  const { lag, ranges } = poll.value.commits
  if (!hasRange(ranges, row))
    return Number.isNaN(at(lag, row)) ? undefined : exactly(at(lag, row), commitTime(poll, row), 0)
  const { min, max, measured, readAt, ageMarginMs } = ranges
  return {
    min: at(min, row),
    max: at(max, row),
    measured: at(measured, row),
    readAt: at(readAt, row),
    ageMarginMs: at(ageMarginMs, row),
  }
}

/** Returns a function that subtracts a row's commit from the high watermark that was known before its request. */
function lowerBounds({ columns: { layout, committed } }: Readings): (reading: CommitsReading, row: number) => number {
  const known = new Map<CommitsReading, { readonly ends: HighWatermarks; readonly rows: Int32Array }>()
  return (reading, row) => {
    if (!known.has(reading)) {
      const ends = reading.endsBefore()
      known.set(reading, { ends, rows: mapRows(ends.layout, layout.partitions) })
    }
    const { ends, rows } = known.get(reading) ?? {}
    const partition = at(rows, layout.partitionOf[row])
    return Math.max(0, at(ends?.latest, partition) - at(committed, row)) || 0
  }
}

/** Returns a function that finds a row's upper bound in the background reads. */
function arrivedUpperBounds({ columns: { layout }, arrived }: Readings): (row: number) => UpperBound | undefined {
  const reads = arrived.map((read) => ({
    ...read,
    rows: earlierRows(read.commits.layout, layout),
  }))
  return (row) => {
    for (const { ends, commits, fetchedAt, rows } of reads) {
      const then = at(rows, row)
      const partition = at(commits.layout.partitionOf, then)
      const lag = at(ends.latest, partition) - at(commits.committed, then)
      const readAt = at(fetchedAt, commits.layout.groupOf[then])
      if (!Number.isNaN(lag)) return { lag, readAt, apartMs: at(ends.observedAt, partition) - readAt }
    }
    return undefined
  }
}
