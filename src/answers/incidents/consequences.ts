/** Finds the states of the whole cluster that a story names, when each began, and which servers brought it about. */
import { isSameServer } from '../../model/records/turns.ts'
import { minOutageMs } from '../../engine/tracking/failovers/server-loss.ts'
import { diagnose } from './causes.ts'
import type { ServerIdentity } from './failure-text.ts'
import { lengthOf, minImpactMs, type RecordFacts, type ImpactRun } from './record.ts'
import { simultaneousWithinMs, type Consequence } from './story.ts'

const isBroker = ({ kind }: ServerIdentity): boolean => kind === 'broker'

export function consequencesOf(record: RecordFacts): readonly Consequence[] {
  const { wasUnderMinIsr, underMinIsrAt } = record
  const total = totalOutageOf(record)
  return [
    ...lostQuorumOf(record),
    ...(wasUnderMinIsr === true ? [consequenceAt('under_min_isr', underMinIsrAt, isBroker, record)] : []),
    ...(total === undefined ? [] : [consequenceAt('all_brokers_down', total.from, isBroker, record)]),
  ]
}

/**
 * The longest period in which all brokers were down. A cluster of one broker has none, because the broker's failure
 * already says it.
 */
export function totalOutageOf({ impact }: RecordFacts): ImpactRun | undefined {
  return impact.runs.find((run) => run.severity === 'all_brokers_down' && run.max > 1 && lengthOf(run) >= minImpactMs)
}

function lostQuorumOf(record: RecordFacts): readonly Consequence[] {
  const longest = record.impact.runs.find((run) => run.severity === 'quorum_lost' && lengthOf(run) >= minOutageMs)
  if (longest === undefined) return []
  const first = record.faults?.find(
    ({ kind, from, until = Infinity }) => kind === 'quorum_lost' && until - from >= minOutageMs,
  )
  const isVoter = (server: ServerIdentity): boolean =>
    !isBroker(server) || first?.brokers.includes(Number(server.id)) === true
  return [consequenceAt('quorum_lost', (first ?? longest).from, isVoter, record)]
}

/** Builds a consequence that began at `at`. A server that had recovered by that time has no part in it. */
function consequenceAt(
  kind: Consequence['kind'],
  at: number | undefined,
  canCause: (server: ServerIdentity) => boolean,
  record: RecordFacts,
): Consequence {
  const failing = diagnose(record)
    .roots.filter(
      ({ serverFailure, until }) =>
        (serverFailure ? (serverFailure.overAt ?? Infinity) : until) + simultaneousWithinMs >= (at ?? 0),
    )
    .flatMap(({ servers }) => servers.filter(canCause))
  return { kind, at, involves: (server) => failing.some((other) => isSameServer(server, other)) }
}
