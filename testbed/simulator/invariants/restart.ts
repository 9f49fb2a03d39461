/**
 * Invariant 11: a finished report reads the same after the exporter's restart. Each story that has a finished report ends
 * with a restart. A report on an outage that was partly missed gives lower bounds.
 */
import type { Incident } from '../../../src/model/records/incident.ts'
import { coveredMs, overlaps } from '../../judges/periods.ts'
import { bounds } from '../bounds.ts'
import type { Moment, Objection } from './invariant.ts'
import { periodOf } from './report.ts'

/** The reports of a process as it stopped, and those of the next one once it has read the state file. */
export interface Restart {
  readonly before: readonly Incident[]
  readonly after: readonly Incident[]
}

const isObject = (value: unknown): value is Record<string, unknown> => typeof value === 'object' && value !== null

function* differences(path: string, was: unknown, is: unknown): Iterable<string> {
  if (isObject(was) && isObject(is))
    for (const key of Object.keys({ ...was, ...is })) yield* differences(`${path}.${key}`, was[key], is[key])
  else if (was !== is) yield `${path} was ${JSON.stringify(was)}, and is ${JSON.stringify(is)}`
}

export function* reportsSurviveRestart({ before, after }: Restart): Iterable<Objection> {
  for (const report of before.filter(({ until }) => until !== undefined)) {
    const restored = after.find(({ id }) => id === report.id)
    // `isProvisional` depends on the current time and is not part of the report's content, so it is not compared.
    const changes = [
      ...differences(report.id, report, restored && { ...restored, isProvisional: report.isProvisional }),
    ]
    if (changes.length > 0) yield ['a restart changes a report', changes.join('; ')]
  }
}

export function* missedTimeMakesLowerBounds({ truth, outputs }: Moment): Iterable<Objection> {
  const missed = truth.cluster.setup.topics
    .flatMap(({ name }) => truth.outages.get(name) ?? [])
    .filter((outage) => coveredMs(truth.unwatched, outage) > bounds.durationMs)
  if (missed.length === 0) return
  for (const incident of outputs.exporter.incidents())
    if (
      incident.impactMs > 0 &&
      !incident.isLowerBound &&
      missed.some((outage) => overlaps(outage, periodOf(truth, incident)))
    )
      yield ['an exact duration for an outage that was partly missed', incident.summary.impact]
}
