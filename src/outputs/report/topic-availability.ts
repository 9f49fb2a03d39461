/** One topic's availability in the usual periods, for its page, its JSON and `status --topic`. */
import { namedPeriods } from '../../model/records/availability-query.ts'
import type { Availability, AvailabilityQuery } from '../../model/records/availability.ts'
import { availabilityJson, figuresJson, type FiguresJson } from './availability-json.ts'

/** Maintenance counts as downtime. */
export interface PeriodAvailabilityJson extends FiguresJson {
  /** A value for the parameter `period` of `/api/v1/availability`. */
  readonly period: string
  readonly from: string
  readonly until: string
}

/** Empty if the topic has no record. `report` returns the availability of that topic alone. */
export function topicAvailabilityJson(
  report: (query: AvailabilityQuery) => Availability | undefined,
  now: number,
): readonly PeriodAvailabilityJson[] {
  return [...namedPeriods].flatMap(([period, daysAt]) => {
    const availability = report({ days: daysAt(now) })
    const [topic] = availability?.topics ?? []
    if (availability === undefined || topic === undefined) return []
    const { from, until } = availabilityJson(availability)
    return [{ period, from, until, ...figuresJson(topic) }]
  })
}
