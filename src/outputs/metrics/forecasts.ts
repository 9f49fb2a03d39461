/** Families for what is coming: the time until a resource runs out. */
import { memoize } from '../../model/helpers/memoize.ts'
import type { State } from '../../engine/store.ts'
import { truncate } from '../../model/text/text.ts'
import { forecastsOf } from '../../engine/tracking/faults/forecasts.ts'
import { aggregation, gauge, series, type Family } from './family.ts'
import { labelText } from './label-text.ts'
import { secondsUntil } from '../../model/time/instant.ts'

const maxSeries = 100
/** Keeps the label `subject` below `maxLabelBytes`. */
const maxValueLength = 120

/** The forecasts by their labels. Two long subjects may be cut to the same label, and the sooner one then stays. */
const labelled = memoize((state: State) => {
  const all = forecastsOf(state)
    .slice(0, maxSeries)
    .map((forecast) => {
      const words = Object.entries(forecast.subject).map(([key, value]) => `${key}=${value}`)
      return {
        ...forecast,
        labels: { resource: forecast.resource, subject: truncate(words.join(' '), maxValueLength) },
      }
    })
  return [...Map.groupBy(all, ({ labels }) => labelText(labels)).values()].flatMap((same) => same.slice(0, 1))
})

export const forecastFamilies: readonly Family[] = [
  gauge(
    'kafka_ha_forecast_critical',
    `One series for each problem that is coming (the soonest ${maxSeries}): 1 if it is critical, otherwise 0. ${aggregation.max}`,
    ['resource', 'subject'],
    (state) => labelled(state).map(({ labels, severity }) => series(labels, Number(severity === 'critical'))),
  ),
  gauge(
    'kafka_ha_forecast_seconds_left',
    `Time until the resource runs out. Absent for a problem without a date. ${aggregation.min}`,
    ['resource', 'subject'],
    (state) =>
      labelled(state).flatMap(({ labels, runsOutAt }) =>
        runsOutAt === undefined ? [] : series(labels, secondsUntil(runsOutAt, state.at.wall)),
      ),
  ),
]
