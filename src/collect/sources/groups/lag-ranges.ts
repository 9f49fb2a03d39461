/**
 * Works out what is known of each lag while a broker is slow (`LagRanges`).
 *
 * Example: 20 records arrive in each second, and the true lag is always 100. The commit is 1,000 when a leader is asked,
 * and 1,140 when that leader responds with 1,170 after 7 s. So the lag was between 30 and 170.
 */
import { hasRange, isCloseEnough, type Commits, type Group, type LagRanges } from '../../../model/facts/groups.ts'
import { slowResponseMs, stretchedDeadlineMs } from '../../../model/facts/response-times.ts'
import { mapRows } from '../../../model/facts/topology.ts'
import { sources } from '../../../model/sources.ts'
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
  readonly previous: { readonly commits: Commits; readonly polledAt: number } | undefined
  readonly now: number
}

/** One row of `LagRanges`. */
type Range = { readonly [Column in keyof LagRanges]: number }

/** A bound of the lag. Times are in `mono` ms. */
interface Bound {
  readonly lag: number
  readonly readAt: number
}

/** The difference between a commit and a high watermark that was requested after it. */
interface UpperBound extends Bound {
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
    if (range !== undefined) for (const name of rangeColumns) ranges[name][row] = range[name]
  }
  return ranges
}

const rangeColumns = ['min', 'max', 'measured', 'readAt', 'ageMarginMs'] as const
const at = (column: ArrayLike<number> | undefined, index = -1): number => column?.[index] ?? Number.NaN

/** Returns a function that gives a row's range, or undefined if its lag is exact or unknown. */
function rangeFinder(readings: Readings): (row: number) => Range | undefined {
  const { columns, groups, ends, slow, previous, now } = readings
  const { layout, committed, reportedLag } = columns
  const previousRows = previous && earlierRows(previous.commits.layout, layout)
  const lowerBoundAt = lowerBounds(readings)
  const upperBoundAt = arrivedUpperBounds(readings)
  return (row) => {
    const { group, isRepeated = false } = groups[at(layout.groupOf, row)] ?? {}
    const reading = group && readings.readingOf(group)
    const partition = at(layout.partitionOf, row)
    if (reading === undefined) return undefined
    const { fetchedAt, answeredAt } = reading
    const previousRow = previousRows?.[row] ?? -1
    const last = previous && rangeIn(previous.commits, previousRow, previous.polledAt)
    const lower = lowerBoundAt(reading, row)
    const arrived = upperBoundAt(row)
    const isNewer =
      arrived !== undefined && (last?.max === Infinity || !(arrived.readAt <= (last?.readAt ?? -Infinity)))
    if (isRepeated) {
      if (isNewer) return between(lower, arrived, last?.ageMarginMs ?? 0)
      return hasRange(previous?.commits.ranges, previousRow) ? last : undefined
    }

    const lag = at(ends.latest, partition) - at(committed, row)
    if (Number.isNaN(lag)) return undefined
    const responseMs = slow.get(at(ends.answeredBy, partition))
    const reported = at(reportedLag, row)
    if (responseMs === undefined) {
      const apartMs = at(ends.observedAt, partition) - fetchedAt
      if (apartMs <= slowResponseMs) return undefined
      if (!Number.isNaN(reported)) return exactly({ lag: reported, readAt: fetchedAt }, now - fetchedAt)
      const upper = { lag, readAt: fetchedAt, apartMs }
      const range = between({ ...lower, lag: Math.min(lower.lag, lag) }, upper, now - fetchedAt)
      // If the commit has not moved, it was also the commit when the earlier high watermark was read.
      const hasStayed = at(previous?.commits.committed, previousRow) === committed[row] && lower.lag >= (last?.max ?? 0)
      const isEarlierExact = hasStayed && last !== undefined && lower.lag <= lag && lower.lag > 0
      return Number.isNaN(range.measured) && isEarlierExact
        ? { ...range, measured: lower.lag, readAt: lower.readAt }
        : range
    }

    // A record beyond the slow leader's high watermark may have been written right after the request.
    const endRequestedAt = at(ends.requestedAt, partition)
    const ageMarginMs =
      lag > 0 ? answeredAt - fetchedAt + at(ends.observedAt, partition) - endRequestedAt : answeredAt - endRequestedAt
    if (!Number.isNaN(reported)) return exactly({ lag: reported, readAt: fetchedAt }, ageMarginMs)
    if (isNewer) return between(lower, arrived, ageMarginMs)
    const maxAgeMs = stretchedDeadlineMs(sources.groups.pace.maxAgeMs, responseMs)
    if (last === undefined || fetchedAt - last.readAt > maxAgeMs)
      return between(lower, { lag: Infinity, readAt: fetchedAt, apartMs: Infinity }, ageMarginMs)
    if (lower.lag > Math.max(0, last.max)) return exactly({ lag: lower.lag, readAt: last.readAt }, ageMarginMs)
    return { ...last, ageMarginMs }
  }
}

function exactly({ lag, readAt }: Bound, ageMarginMs: number): Range {
  return { min: lag, max: lag, measured: lag, readAt, ageMarginMs }
}

/**
 * A negative upper bound is a commit beyond the log end. Otherwise an upper bound below the lower bound is the older of
 * the two, and the lag has grown since.
 */
function between(lower: Bound, upper: UpperBound, ageMarginMs: number): Range {
  const max = lower.lag > 0 ? Math.max(lower.lag, upper.lag) : upper.lag
  const min = Math.min(lower.lag, max)
  const measured = isCloseEnough(min, max - min, upper.apartMs) ? max : Number.NaN
  return { min, max, measured, readAt: upper.readAt, ageMarginMs }
}

/** The range of a row in an earlier poll. An exact lag is a range too. */
function rangeIn({ lag, ranges }: Commits, row: number, polledAt: number): Range | undefined {
  if (!hasRange(ranges, row))
    return Number.isNaN(at(lag, row)) ? undefined : exactly({ lag: at(lag, row), readAt: polledAt }, 0)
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
function lowerBounds({ columns: { layout, committed } }: Readings): (reading: CommitsReading, row: number) => Bound {
  const known = new Map<CommitsReading, { readonly ends: HighWatermarks; readonly rows: Int32Array }>()
  return (reading, row) => {
    if (!known.has(reading)) {
      const ends = reading.endsBefore()
      known.set(reading, { ends, rows: mapRows(ends.layout, layout.partitions) })
    }
    const { ends, rows } = known.get(reading) ?? {}
    const partition = at(rows, layout.partitionOf[row])
    const lag = Math.max(0, at(ends?.latest, partition) - at(committed, row)) || 0
    return { lag, readAt: at(ends?.observedAt, partition) }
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
