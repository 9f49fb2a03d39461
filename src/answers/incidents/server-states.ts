/**
 * Follows the states of the servers during an incident, such as a lost quorum, and the events of the whole cluster. What
 * only an unconfirmed failure made the exporter see is left out when they are read.
 */
import type { Event } from '../../model/records/incident.ts'
import type { Downtime } from '../../engine/records/downtime.ts'
import { isFinal, isPresumedReal } from '../../engine/tracking/failovers/confirmation.ts'
import { outlastsGap } from '../../engine/tracking/downtime/gaps.ts'
import { quorumEventText } from './events.ts'
import {
  briefMs,
  joinedRuns,
  keepEnds,
  lengthOf,
  longestRuns,
  maxItems,
  type ImpactRun,
  type Period,
  type ServerFailure,
} from './record.ts'
import type { ImpactSample } from './sample.ts'
import { simultaneousWithinMs } from './story.ts'

/** The states that are known from the exporter's own probes. A fault in its network can show them wrongly. */
const probedStates = ['all_brokers_down', 'servers_down', 'quorum_lost'] as const
const states = [...probedStates, 'degraded', 'under_replicated'] as const

export const isStateRun = ({ severity }: ImpactRun): boolean => states.some((state) => state === severity)

/** The unconfirmed periods of an incident, and its failures. */
export interface Doubted {
  readonly unconfirmed: readonly Period[]
  readonly losses: readonly ServerFailure[]
}

export interface StateChange {
  /** The previous sample. Undefined if the cluster was not observed for a time after that sample. */
  readonly last: ImpactSample | undefined
  /** The earliest start of a state that this sample is the first to show. */
  readonly since: number
  readonly before: Downtime
  readonly downtime: Downtime
}

/**
 * Starts, extends or ends the run of each state. A run is divided whenever a failure is added or judged, so that its
 * parts can be left out separately.
 */
export function nextStateRuns(
  runs: readonly ImpactRun[],
  { at, counts }: ImpactSample,
  { last, since, before, downtime }: StateChange,
  doubted: Doubted,
): readonly ImpactRun[] {
  const isDivided = downtime.failures !== before.failures
  const next = states.flatMap((severity) => {
    const own = runs.filter((run) => run.severity === severity)
    const [run, count] = [own.at(-1), counts[severity]]
    const { from: gapFrom = Infinity, until: gapUntil = 0 } = downtime.lastGap ?? {}
    const endsAtGap = run !== undefined && Math.abs(run.until - gapFrom) <= simultaneousWithinMs
    const wasRunning = (last?.counts[severity] ?? 0) > 0 || (count > 0 && endsAtGap && outlastsGap(downtime, since))
    const from = wasRunning ? at : Math.min(at, Math.max(since, run?.until ?? 0, gapUntil))
    const begun = count > 0 ? [{ severity, from, until: at, min: count, max: count }] : []
    const extended = wasRunning && run !== undefined ? own.with(-1, { ...run, until: at }) : own
    return isDivided
      ? [...extended, ...begun]
      : [...extended.slice(0, -1), ...joinedRuns([...extended.slice(-1), ...begun])]
  })
  if (next.length <= maxItems.periods) return next
  if (!downtime.failures.every(isFinal))
    return keepEnds(
      next.toSorted((a, b) => a.from - b.from),
      2 * maxItems.periods,
    )
  const real = realRuns(next, doubted)
  const kept = [
    ...longestRuns(real),
    ...states.flatMap((severity) => real.findLast((run) => run.severity === severity) ?? []),
  ]
  return real.filter((run) => kept.includes(run))
}

/** Whether a lost quorum may be the exporter's own trouble. It is not if the failure of a voter is presumed real. */
const isQuorumDoubted = ({ losses }: Doubted): boolean =>
  !losses.some((failure) => failure.kind !== 'broker' && isPresumedReal(failure))

/** The runs without the parts of `probedStates` that lie in an unconfirmed period. */
export function realRuns(runs: readonly ImpactRun[], doubted: Doubted): readonly ImpactRun[] {
  const isProbed = ({ severity }: ImpactRun): boolean =>
    severity === 'quorum_lost' ? isQuorumDoubted(doubted) : probedStates.some((state) => state === severity)
  // The probes of one fault fail and succeed a moment apart, which leaves brief remainders.
  const without = (run: ImpactRun, { from, until }: Period): readonly ImpactRun[] =>
    !isProbed(run) || run.until < from || run.from > until
      ? [run]
      : [
          { ...run, until: from },
          { ...run, from: until },
        ].filter((part) => lengthOf(part) >= simultaneousWithinMs)
  return joinedRuns(doubted.unconfirmed.reduce((rest, period) => rest.flatMap((run) => without(run, period)), runs))
}

const quorumTexts: ReadonlySet<string> = new Set(
  (['zookeeper', 'kraft'] as const).flatMap((quorum) =>
    (['lost', 'back'] as const).map((kind) => quorumEventText({ kind, quorum })),
  ),
)

/** The events without a quorum's loss and return in an unconfirmed period. */
export function realEvents(events: readonly Event[], doubted: Doubted): readonly Event[] {
  const isFeigned = ({ at, text }: Event): boolean =>
    quorumTexts.has(text) && doubted.unconfirmed.some(({ from, until }) => from <= at && at <= until + briefMs)
  return isQuorumDoubted(doubted) ? events.filter((event) => !isFeigned(event)) : events
}
