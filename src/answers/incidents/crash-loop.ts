/**
 * Finds the records that belong to one crash loop, although the cluster recovered between the failures.
 *
 * Example: broker 2 crashes at 0, 3 and 6 minutes. The first two crashes are separate incidents, until the third
 * (`minLoopFailures`) joins all three. After 10 minutes of uptime (`stableAfterMs`), the count would have begun anew.
 */
import { isFailedBroker, minLoopFailures, stableAfterMs } from '../../engine/tracking/failovers/failure-runs.ts'
import type { FailedServer } from '../../engine/records/failovers.ts'
import type { IncidentRecord, RecordFacts } from './record.ts'
import type { ObservedSituation } from './sample.ts'

/**
 * The time of the first failure of a crash loop whose broker has not recovered. The loop's failures share one failover
 * record.
 */
export function crashLoopStart({ failovers }: ObservedSituation): number | undefined {
  const isLooping = (member: FailedServer): boolean =>
    isFailedBroker(member) && member.losses >= minLoopFailures && member.overAt === undefined
  return failovers.records.find(({ members }) => members.some(isLooping))?.from
}

/** The first failure that may yet turn out to begin a crash loop. Infinity if there is none. */
export function unstableSince({ failovers, at }: ObservedSituation): number {
  const recent = failovers.records.filter(
    ({ until = at.wall, members }) => Math.abs(at.wall - until) < stableAfterMs && members.some(isFailedBroker),
  )
  return Math.min(...recent.map(({ from }) => from))
}

/** The newest records, from `start` until `current`. A failover test stays an incident of its own. */
export function recordsSince(
  start: number | undefined,
  finished: readonly IncidentRecord[],
  current: RecordFacts,
): readonly IncidentRecord[] {
  if (start === undefined || current.test !== undefined) return []
  const isApart = ({ from, until = from, test }: IncidentRecord): boolean =>
    until <= start || until > current.from || test !== undefined
  return finished.slice(finished.findLastIndex(isApart) + 1)
}
