/**
 * On which days the cluster was observed, and for how long. Durations come from the monotonic clock, and the system
 * clock only supplies the date (UTC). So setting the system clock changes no figure of a past day. What is observed
 * while the clock is wrong is filed under the wrong date, and the true date shows it as not observed.
 */
import type { DayRange } from '../../model/records/availability.ts'
import { dayMs, dayOf } from '../../model/time/days.ts'

/**
 * How many dates are kept. On 31 August, July and August have 62. The rest is room for the dates of a wrong clock. The
 * dates are dropped in the order in which they were observed and not by age, so that a wrong clock cannot erase them.
 */
export const maxDays = 66
/** Bounds the list of days if the clock keeps jumping between dates. */
export const maxDayEntries = 1_000

export interface Calendar {
  /** When counting began, and when the cluster's figure and maintenance were first recorded (Unix ms). */
  readonly since: number
  readonly detailedSince: number
  /** The system time of the last judgement. */
  readonly wall: number
  /** For how long the cluster has been observed in total. */
  readonly observedMs: number
  /** Each change of the date, with the value of `observedMs` at that moment. A date repeats if the clock was set back. */
  readonly days: readonly (readonly [day: number, observedMs: number])[]
  /** The last time at which ACLs hid topics from the exporter, or may have done so (Unix ms). */
  readonly hidTopicsAt?: number | undefined
  /** The days have the downtime up to this time (Unix ms). The rest is read from the record of downtime. */
  readonly postedUntil: number
}

export const newCalendar = (wall: number): Calendar => ({
  since: wall,
  detailedSince: wall,
  wall,
  observedMs: 0,
  postedUntil: wall,
  days: [],
})

export const datesIn = (days: Calendar['days']): ReadonlySet<number> => new Set(days.map(([day]) => day))

/** The days after a judgement at `wall`. It is the same list unless the date has changed. */
export function daysAt({ days, observedMs }: Calendar, wall: number): Calendar['days'] {
  if (dayOf(wall) === days.at(-1)?.[0]) return days
  const next = [...days, [dayOf(wall), observedMs] as const].slice(-maxDayEntries)
  while (datesIn(next).size > maxDays) next.shift()
  return next
}

/** For how long the cluster was observed on these days, leaving out the time before `observedMs` reached `after`. */
export function observedMsIn({ days, observedMs }: Calendar, { firstDay, lastDay }: DayRange, after = 0): number {
  let sum = 0
  for (const [index, [day, start]] of days.entries()) {
    const end = days[index + 1]?.[1] ?? observedMs
    if (day >= firstDay && day <= lastDay) sum += Math.max(0, end - Math.max(start, after))
  }
  return sum
}

/** The part of a period (Unix ms) that lies after counting began, and before the oldest day that is kept. */
export function notKeptMsIn({ days: [oldest], since }: Calendar, from: number, until: number): number {
  if (oldest === undefined || oldest[1] === 0) return 0
  return Math.max(0, Math.min(until, oldest[0] * dayMs) - Math.max(from, since))
}
