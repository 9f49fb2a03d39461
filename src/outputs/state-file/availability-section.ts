/**
 * The state file's section for the topics' availability: the calendar, then one row for each set of topics with the
 * same figures. If the section is invalid, counting starts again, and the rest of the file is still used.
 */
import * as z from 'zod'
import { arrayOf } from '../../model/helpers/array-schema.ts'
import { windowDays, type AvailabilityRecorder } from '../../answers/incidents/availability.ts'
import { shared, type TopicDay } from '../../answers/incidents/topic-days.ts'
import type { Section } from './file.ts'
import { maxTime } from './schemas.ts'

/** The file is written and read row by row, so no row may be long. */
const maxNamesInRow = 1_000

const amount = z.number().min(0).max(maxTime)

const calendarRow = z.object({
  since: amount,
  now: amount,
  wall: amount,
  observedMs: amount,
  days: z.array(z.tuple([amount, amount])).max(windowDays),
  doubt: z.enum(['probable', 'improbable']).optional(),
})

/** `days` is text, such as `20814,9100 20815,0,250`. As arrays, it would take several times the heap while it is read. */
const topicRows = arrayOf(
  z.object({
    names: arrayOf(z.string()),
    appearedAt: amount,
    isInternal: z.boolean(),
    days: z.string().regex(/^(?:\d{1,7}(?:,\d{1,12}){0,3}(?: |$)){0,30}$/),
  }),
)

const dayText = (day: TopicDay): string => day.join(',').replace(/(?:,0)+$/, '')

function parseDay(text: string): TopicDay {
  const [day = 0, unwritableMs = 0, unobservedMs = 0, doubtedMs = 0] = text.split(',').map(Number)
  return [day, unwritableMs, unobservedMs, doubtedMs]
}

export function availabilitySection(recorder: AvailabilityRecorder): Section {
  // A generator, because `write` is called every second and the file is written far less often.
  function* rows(): Generator<object> {
    const saved = recorder.save()
    if (saved === undefined) return
    yield saved.calendar
    for (const { names, days, ...topic } of saved.topics) {
      for (let i = 0; i < names.length; i += maxNamesInRow) {
        yield { names: names.slice(i, i + maxNamesInRow), ...topic, days: days.map(dayText).join(' ') }
      }
    }
  }
  return {
    // This section never triggers a write, because an incident causes writes anyway. Time without an incident that is
    // lost in a crash counts as not observed.
    write: () => ({ parts: { availability: rows() }, changes: [] }),
    read({ availability }) {
      const found: readonly unknown[] = Array.isArray(availability) ? availability : []
      const calendar = calendarRow.safeParse(found[0]).data
      const dayOf = shared(parseDay)
      const topics = topicRows
        .safeParse(found.slice(1))
        .data?.map(({ days, ...topic }) => ({ ...topic, days: (days.match(/\S+/g) ?? []).map(dayOf) }))
      recorder.restore(calendar && topics && { calendar, topics })
    },
  }
}
