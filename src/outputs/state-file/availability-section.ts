/**
 * The state file's section for the availability: the calendar with the cluster's figures, then one row for each set of
 * topics with the same figures. If the section is invalid, counting starts again, and the rest of the file is still used.
 *
 * Release 2.0.0 split the days between `days` and `moreDays`, so the reader adds up the two.
 */
import * as z from 'zod'
import { arrayOf } from '../../model/helpers/array-schema.ts'
import type { AvailabilityRecorder } from '../../answers/incidents/availability.ts'
import type { SavedAvailability } from '../../answers/incidents/availability-report.ts'
import { maxDayEntries, maxDays } from '../../answers/incidents/calendar.ts'
import { dayMs } from '../../model/time/days.ts'
import { shared, withEntry, type TopicDay, type TopicDays } from '../../answers/incidents/topic-days.ts'
import type { Section } from './file.ts'
import { maxTime } from '../../model/helpers/schemas.ts'

/** The file is written and read row by row, so no row may be long. */
const maxNamesInRow = 1_000

const amount = z.number().min(0).max(maxTime)
const calendarDays = z.array(z.tuple([amount, amount])).max(maxDayEntries)
/** Days as text, such as `20814,9100 20815,0,250`. As arrays, they would take several times the heap while being read. */
const daysText = z.string().regex(new RegExp(String.raw`^(?:\d{1,7}(?:,\d{1,12}){0,5}(?: |$)){0,${maxDays}}$`))
const savedDays = z.object({ appearedAt: amount, days: daysText, moreDays: daysText.optional() })

const calendarRow = z.object({
  since: amount,
  /** The time on the calendar by which the days are numbered. In a file of 1.8.0 it can differ from `wall`. */
  now: amount,
  wall: amount,
  observedMs: amount,
  days: calendarDays,
  moreDays: calendarDays.default([]),
  /** Up to release 2.0.0: what the unconfirmed downtime in the days was presumed to be. */
  doubt: z.enum(['probable', 'improbable']).optional(),
  postedUntil: amount.optional(),
  detailedSince: amount.optional(),
  hidTopicsAt: amount.optional(),
  cluster: savedDays.optional(),
})

const topicRows = arrayOf(savedDays.extend({ names: arrayOf(z.string()), isInternal: z.boolean() }))

/** The fourth number is the unconfirmed downtime, which only releases up to 2.0.0 have in their days. */
const dayText = (amounts: readonly number[]): string =>
  amounts
    .toSpliced(3, 0, 0)
    .join(',')
    .replace(/(?:,0)+$/, '')

const savedDaysOf = ({ appearedAt, days }: TopicDays) => ({ appearedAt, days: days.map(dayText).join(' ') })

function* rowsOf({ calendar, cluster, topics }: SavedAvailability): Generator<object> {
  yield { ...calendar, now: calendar.wall, cluster: savedDaysOf(cluster) }
  for (const topic of topics) {
    const figures = { isInternal: topic.isInternal, ...savedDaysOf(topic) }
    for (let i = 0; i < topic.names.length; i += maxNamesInRow) {
      yield { names: topic.names.slice(i, i + maxNamesInRow), ...figures }
    }
  }
}

function savedOf(first: z.infer<typeof calendarRow>, rows: z.infer<typeof topicRows>): SavedAvailability {
  const { since, now, wall, observedMs, doubt, hidTopicsAt, detailedSince = wall, postedUntil = wall } = first
  const shiftDays = Math.round((wall - now) / dayMs)
  const dateOf = (day: number): number => Math.max(0, day + shiftDays)
  const parseDay = shared((text: string): TopicDay => {
    const [day = 0, unwritable = 0, unobserved = 0, doubted = 0, maintenance = 0, current = 0] = text
      .split(',')
      .map(Number)
    const [real, unreal] = doubt === 'probable' ? [doubted, 0] : [0, doubted]
    return [dateOf(day), unwritable + real, unobserved + unreal, maintenance, current + real]
  })
  const daysOf = ({ days, moreDays = '' }: z.infer<typeof savedDays>): TopicDays['days'] => {
    const entries = (`${moreDays} ${days}`.match(/\S+/g) ?? []).map(parseDay)
    const isSplit = new Set(entries.map(([day]) => day)).size < entries.length
    return isSplit ? entries.reduce<TopicDays['days']>((sum, entry) => withEntry(sum, entry), []) : entries
  }
  // A file without the cluster's figures does not show whether the topics were down at the same time.
  const { cluster = { appearedAt: observedMs, days: '' } } = first
  const days = [...first.moreDays, ...first.days].map(([day, ms]) => [dateOf(day), ms] as const)
  return {
    calendar: {
      since: Math.max(0, Math.round(since + wall - now)),
      detailedSince,
      wall,
      observedMs,
      days,
      hidTopicsAt,
      postedUntil: Math.min(postedUntil, wall),
    },
    cluster: { appearedAt: cluster.appearedAt, isInternal: false, days: daysOf(cluster) },
    topics: rows.map((row) => {
      return { names: row.names, appearedAt: row.appearedAt, isInternal: row.isInternal, days: daysOf(row) }
    }),
  }
}

export function availabilitySection(recorder: AvailabilityRecorder): Section {
  // A generator, because `write` is called every second and the file is written far less often.
  function* rows(): Generator<object> {
    const saved = recorder.save()
    if (saved !== undefined) yield* rowsOf(saved)
  }
  return {
    // This section never triggers a write, because an incident causes writes anyway. Time without an incident that is
    // lost in a crash counts as not observed.
    write: () => ({ parts: { availability: rows() }, changes: [] }),
    read({ availability }) {
      const found: readonly unknown[] = Array.isArray(availability) ? availability : []
      const [first, topics] = [calendarRow.safeParse(found[0]).data, topicRows.safeParse(found.slice(1)).data]
      recorder.restore(first && topics && savedOf(first, topics))
    },
  }
}
