/**
 * Finds the controller elections and ISR changes that are not a step of any failover. The log lines do not link these
 * changes to a failed server. But the changes may be late effects of a failure, or its only trace in the logs.
 */
import type { TimedEvent } from '../parsed-logs.ts'
import type { LoggedIsrChange } from './leadership.ts'
import { controllerText, isControllerElection, partitionsText } from './phases.ts'
import { followMs } from './timing.ts'
import type { LoggedChange, LoggedFailover, PhaseName } from './types.ts'

const maxProofLines = 2

const directions = [
  { side: 'left', step: 'ISR shrunk', verb: 'left' },
  { side: 'joined', step: 'back in ISR', verb: 'joined' },
] as const

/**
 * Returns the changes in time order. Those before the first failover are left out, because the cluster's start would
 * fill the list.
 */
export function otherChangesIn(
  events: readonly TimedEvent[],
  isrs: readonly LoggedIsrChange[],
  failovers: readonly LoggedFailover[],
): LoggedChange[] {
  const since = failovers[0]?.from
  if (since === undefined) return []
  const stepsOf = (step: PhaseName, some: readonly LoggedFailover[]): LoggedFailover['phases'] =>
    some.flatMap(({ phases }) => phases.filter(({ name }) => name === step))
  const listed = new Set(stepsOf('controller elected', failovers).map(({ at }) => at))
  const changes = events
    .filter((event) => isControllerElection(event) && event.at >= since && !listed.has(event.at))
    .map((event): LoggedChange => ({ at: event.at, text: controllerText(event), proof: [event] }))
  for (const { side, step, verb } of directions) {
    const moves = isrs.flatMap((change) => (change.at < since ? [] : change[side].map((id) => ({ id, change }))))
    for (const [id, ofBroker] of Map.groupBy(moves, (move) => move.id)) {
      const steps = stepsOf(
        step,
        failovers.filter(({ nodes }) => nodes.includes(id)),
      )
      const others = ofBroker
        .map(({ change }) => change)
        .filter(({ at }) => !steps.some((phase) => phase.at <= at && at <= phase.until))
      for (const { at, run } of runsOf(others)) {
        const proof = run.slice(0, maxProofLines).map(({ event }) => event)
        changes.push({ at, text: `broker ${id} ${verb} the ISR of ${partitionsText(run)}`, proof })
      }
    }
  }
  return changes.sort((a, b) => a.at - b.at)
}

/** Joins changes that follow each other closely, because one cause changes many partitions. */
function runsOf(changes: readonly LoggedIsrChange[]): { at: number; run: LoggedIsrChange[] }[] {
  const runs: { at: number; run: LoggedIsrChange[] }[] = []
  for (const change of changes) {
    const run = runs.at(-1)?.run ?? []
    if (change.at - (run.at(-1)?.at ?? -Infinity) <= followMs) run.push(change)
    else runs.push({ at: change.at, run: [change] })
  }
  return runs
}
