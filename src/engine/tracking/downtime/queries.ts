/** The queries on the record of downtime, from which every figure about the past is made. Times are Unix ms. */
import { memoize } from '../../../model/helpers/memoize.ts'
import {
  subjectOf,
  type BrokerFailure,
  type DowntimeKind,
  type DowntimePeriod,
  type DowntimeRecord,
  type Subject,
} from '../../records/downtime.ts'
import { isPresumedReal } from '../failovers/confirmation.ts'

export interface Interval {
  readonly from: number
  readonly until: number
}

/** A period as a query returns it: cut to the query's interval, and with an end. */
export interface FoundPeriod extends DowntimePeriod {
  readonly until: number
  readonly isOpen: boolean
}

/** The probes of brokers that fail together time out within this time of each other. It is a generous choice. */
const togetherMs = 10_000

/**
 * The broker failures whose impact is left out: those that are refuted, and those that are so far not presumed real.
 * There are two exceptions for a failure that no responding server could have shown (`hadNoWitness`). It counts:
 * - if it began together with another such failure that is real. After a power failure, the first broker to return
 *   confirms the failures of the others, but nothing confirms its own.
 * - while it is undecided, if real downtime lasted beyond its start, because a failing cluster is likely to fail again.
 */
export const disbelievedFailures = ({ failures, open, closed }: DowntimeRecord): readonly BrokerFailure[] =>
  findDisbelieved(failures, open, closed)

const findDisbelieved = memoize(
  (failures: readonly BrokerFailure[], open: readonly DowntimePeriod[], closed: readonly DowntimePeriod[]) => {
    const real = failures.filter((failure) => failure.hadNoWitness === true && isPresumedReal(failure))
    const isAmongReal = ({ from, hadNoWitness }: BrokerFailure): boolean =>
      hadNoWitness === true && real.some((other) => Math.abs(other.from - from) <= togetherMs)
    const doubted = failures.filter((failure) => !isPresumedReal(failure) && !isAmongReal(failure))
    const isReal = restsOnOtherThan(doubted)
    return doubted.filter(
      ({ confirmation, from }) =>
        confirmation !== 'unwitnessed' ||
        ![...open, ...closed].some((period) => (period.until ?? Infinity) >= from && isReal(period)),
    )
  },
)

/** Returns a test for the periods that remain if these failures are left out. */
function restsOnOtherThan(failures: readonly BrokerFailure[]): (period: DowntimePeriod) => boolean {
  const ids = new Set(failures.map(({ id }) => id))
  return ({ restsOn }) => restsOn.length === 0 || restsOn.some((id) => !ids.has(id))
}

/** For each selection of periods, the failures that it leaves out. */
const leftOut = {
  /** What is shown: the periods that are real, or probably so. */
  counted: disbelievedFailures,
  /** What a counter may add, because it will never be taken back. */
  confirmed: ({ failures }) => failures.filter(({ confirmation }) => confirmation !== 'confirmed'),
  /** All that the exporter saw. */
  seen: () => [],
} satisfies Record<string, (record: DowntimeRecord) => readonly BrokerFailure[]>

export type Selection = keyof typeof leftOut

/** The periods of one kind that overlap the interval, as far as the record reaches: from `keptFrom` to `knownAt`. */
export function periodsIn(
  record: DowntimeRecord,
  kind: DowntimeKind,
  { from, until }: Interval,
  selection: Selection = 'counted',
): readonly FoundPeriod[] {
  const [start, end] = [Math.max(from, record.keptFrom), Math.min(until, record.knownAt)]
  const isInside = (period: DowntimePeriod): boolean =>
    period.until === undefined
      ? Math.max(period.from, start) <= end
      : Math.max(period.from, start) < Math.min(period.until, end)
  const found = [...record.closed, ...record.open].filter((period) => period.kind === kind && isInside(period))
  if (found.length === 0) return []
  return found.filter(restsOnOtherThan(leftOut[selection](record))).map((period) => ({
    ...period,
    from: Math.max(period.from, start),
    until: Math.min(period.until ?? end, end),
    isOpen: period.until === undefined,
  }))
}

/** An interval in which the same items last. `active` is valid only until the next step. */
export interface Step<Item> extends Interval {
  readonly active: ReadonlySet<Item>
}

/** Divides the time that the items cover at each of their starts and ends, and at the `cuts`. */
export function* stepsOf<Item extends Interval>(
  items: readonly Item[],
  cuts: readonly number[] = [],
): Generator<Step<Item>> {
  const [starts, ends] = [Map.groupBy(items, ({ from }) => from), Map.groupBy(items, ({ until }) => until)]
  const times = [...new Set([...starts.keys(), ...ends.keys(), ...cuts])].sort((a, b) => a - b)
  const active = new Set<Item>()
  for (const [i, from] of times.entries()) {
    for (const item of starts.get(from) ?? []) active.add(item)
    for (const item of ends.get(from) ?? []) active.delete(item)
    if (active.size > 0) yield { from, until: times[i + 1] ?? from, active }
  }
}

/** For how long at least one of the periods lasted. */
export const coveredMs = (periods: readonly Interval[]): number =>
  stepsOf(periods).reduce((sum, { from, until }) => sum + until - from, 0)

/** How many partitions or groups these periods have. They must last at the same time. */
export const sizeOf = (periods: Iterable<DowntimePeriod>): number =>
  Iterator.from(periods).reduce((sum, { keys }) => sum + keys.length, 0)

/** A subject's name -> its index. */
export const indexesOf = memoize((subjects: readonly Subject[]) => new Map(subjects.map(({ name }, i) => [name, i])))

/** The figures of each subject, by its index in the record. */
export interface SubjectTotals {
  /** The time during which at least one of its partitions was affected. */
  readonly ms: Float64Array
  /** The longest uninterrupted part of `ms`. */
  readonly longestMs: Float64Array
  /** When the first partition was affected. */
  readonly from: Float64Array
  /** The peak number of affected partitions. */
  readonly peak: Int32Array
}

/**
 * Adds up periods of one kind for each subject. `tolerated` returns how many of a subject's partitions may be affected
 * before its time counts.
 */
export function totalsOf(
  { subjects: { length } }: DowntimeRecord,
  periods: readonly FoundPeriod[],
  tolerated: (subject: number) => number = () => 0,
): SubjectTotals {
  const column = (): Float64Array => new Float64Array(periods.length === 0 ? 0 : length)
  const [ms, longestMs, from, runFrom, runUntil] = [column(), column(), column(), column(), column()]
  const [count, peak] = [new Int32Array(ms.length), new Int32Array(ms.length)]
  const edges = periods
    .filter((period) => period.until > period.from)
    .flatMap(({ keys, from: start, until }) => [
      { at: start, keys, change: 1 },
      { at: until, keys, change: -1 },
    ])
  for (const { at, keys, change } of edges.sort((a, b) => a.at - b.at || a.change - b.change)) {
    for (const key of keys) {
      const subject = subjectOf(key)
      const before = count[subject] ?? 0
      count[subject] = before + change
      peak[subject] = Math.max(peak[subject] ?? 0, before + change)
      if (Math.min(before, before + change) !== tolerated(subject)) continue
      if (change < 0) {
        ms[subject] = (ms[subject] ?? 0) + at - (runUntil[subject] ?? 0)
        longestMs[subject] = Math.max(longestMs[subject] ?? 0, at - (runFrom[subject] ?? 0))
      } else if (runUntil[subject] !== at) runFrom[subject] = at
      from[subject] ||= at
      runUntil[subject] = at
    }
  }
  return { ms, longestMs, from, peak }
}

/** The part of each period that concerns one subject. Periods without it are left out. */
export function ofSubject(periods: readonly FoundPeriod[], subject: number): readonly FoundPeriod[] {
  return periods.flatMap((period) => {
    const keys = period.keys.subarray(firstKeyOf(period.keys, subject), firstKeyOf(period.keys, subject + 1))
    return keys.length === 0 ? [] : { ...period, keys }
  })
}

/** The index of the first key of this subject, or of a later one. */
function firstKeyOf(keys: Float64Array, subject: number): number {
  let [low, high] = [0, keys.length]
  while (low < high) {
    const middle = (low + high) >> 1
    if (subjectOf(keys[middle] ?? 0) < subject) low = middle + 1
    else high = middle
  }
  return low
}
