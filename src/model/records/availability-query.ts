/** Reads which availability a user asks for. The page, the API and the command take the same parameters. */
import type { AvailabilityQuery, DayRange } from './availability.ts'
import { dayMs, dayOf } from '../time/days.ts'

/** The most topics that one report lists. */
export const maxListedTopics = 1_000
/** The default for that number. It keeps a page or a response under 30 kB. */
export const usualListedTopics = 100

/** Today and the 29 days before. */
export const recentDays = (now: number): DayRange => ({ firstDay: dayOf(now) - 29, lastDay: dayOf(now) })

/** The calendar month that is `offset` months after the one of `time`. */
function monthOf(time: number, offset = 0): DayRange {
  const date = new Date(time)
  const startOf = (months: number): number => dayOf(new Date(time).setUTCMonth(date.getUTCMonth() + months, 1))
  return { firstDay: startOf(offset), lastDay: startOf(offset + 1) - 1 }
}

export const namedPeriods = new Map<string, (now: number) => DayRange>([
  ['last-month', (now) => monthOf(now, -1)],
  ['this-month', (now) => monthOf(now)],
  ['last-30-days', recentDays],
  ['today', (now) => ({ firstDay: dayOf(now), lastDay: dayOf(now) })],
])

export interface AvailabilityRequest extends AvailabilityQuery {
  readonly topic: string | undefined
  readonly days: DayRange
}

/** Why a request is invalid, as a sentence for the user. */
export interface InvalidRequest {
  readonly error: string
}

/** An empty parameter counts as absent, because a form sends its empty fields too. `now` is Unix ms. */
export function availabilityRequestOf(query: URLSearchParams, now: number): AvailabilityRequest | InvalidRequest {
  const valueOf = (key: string): string | undefined => (query.get(key) ?? '').trim() || undefined
  const days = daysOf(valueOf('period'), valueOf('from'), valueOf('to'), now)
  if ('error' in days) return days
  if (days.firstDay > dayOf(now))
    return { error: `The period begins in the future. Today is ${dateOf(dayOf(now))} in UTC.` }
  const maintenance = valueOf('maintenance') ?? 'included'
  if (maintenance !== 'included' && maintenance !== 'excluded')
    return { error: '"maintenance" must be included or excluded.' }
  const [offset, limit] = [Number(valueOf('offset') ?? 0), Number(valueOf('limit') ?? usualListedTopics)]
  if (!Number.isSafeInteger(offset) || offset < 0) return { error: '"offset" must be a whole number, 0 or more.' }
  if (!Number.isInteger(limit) || limit < 1 || limit > maxListedTopics)
    return { error: `"limit" must be a whole number from 1 to ${maxListedTopics}.` }
  const topic = valueOf('topic')
  return { topic, days, excludesMaintenance: maintenance === 'excluded', ...(topic === undefined && { offset, limit }) }
}

function daysOf(
  period: string | undefined,
  from: string | undefined,
  to: string | undefined,
  now: number,
): DayRange | InvalidRequest {
  if (from === undefined && to === undefined) return period === undefined ? recentDays(now) : periodOf(period, now)
  if (period !== undefined) return { error: 'Give either "period", or "from" and "to".' }
  if (from === undefined) return { error: '"to" needs "from", the first day of the period.' }
  const firstDay = parseDay(from)
  if (firstDay === undefined) return { error: '"from" must be a date, such as 2026-12-01.' }
  const lastDay = to === undefined ? Math.max(firstDay, dayOf(now)) : parseDay(to)
  if (lastDay === undefined) return { error: '"to" must be a date, such as 2026-12-31.' }
  return lastDay < firstDay
    ? { error: `The period ends on ${to}, before it begins on ${from}.` }
    : { firstDay, lastDay }
}

function periodOf(period: string, now: number): DayRange | InvalidRequest {
  const firstDay = parseDay(`${period}-01`)
  if (firstDay !== undefined) return monthOf(firstDay * dayMs)
  const error = `"period" must be ${[...namedPeriods.keys()].join(', ')}, or a month such as 2026-12.`
  return namedPeriods.get(period)?.(now) ?? { error }
}

/** `2026-12-26` */
export const dateOf = (day: number): string => new Date(day * dayMs).toISOString().slice(0, 10)

/** The date is printed again and compared, because `Date.parse` takes 30 February for a day in March. */
function parseDay(text: string): number | undefined {
  const day = /^\d{4}-\d\d-\d\d$/.test(text) ? dayOf(Date.parse(text)) : Number.NaN
  return !Number.isNaN(day) && dateOf(day) === text ? day : undefined
}
