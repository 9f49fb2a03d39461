/** Decides whether a quorum keeps losing its leader. The status, the alert, may-stop and the journal all ask here. */
import type { Situation } from '../../situation.ts'
import { serversOf } from '../../subjects/quorum/metadata-mode.ts'
import { electionWindowMs, type QuorumKind } from '../../subjects/quorum/quorum.ts'
import { minDowntimeMs, type ServerLifecycle } from '../../subjects/server-lifecycle/lifecycle.ts'
import { votersOf } from '../servers/repeated-errors.ts'
import { combinedVoters } from '../servers/controllers.ts'
import { lifecycleOf } from '../servers/exits.ts'
import type { FailedServer } from '../../records/failovers.ts'
import { episodesOf } from '../servers/unstable.ts'

const toleratedElections = 3

/**
 * Whether the quorum has held too many recent elections. One election is tolerated for each voter, and at least three.
 * A voter that restarts explains one more, because both its stop and its return can cause an election. So three voters
 * may have 3, and 6 in a rolling restart. A rolling restart stops each voter only once: if a voter fails again without
 * a turn (a restart lock), only three elections are tolerated.
 */
export function isUnstable(situation: Situation, kind: QuorumKind): boolean {
  const { recentElections = 0, configuredVoters: voters = 3 } = situation.judgement.quorums.get(kind) ?? {}
  if (recentElections <= toleratedElections) return false
  // Also look up the servers by their probed address, because the lifecycle of a controller's address may not be
  // matched to a voter.
  const probed = serversOf(situation.view, kind).flatMap(
    (server) => lifecycleOf(situation, server.kind, server.id) ?? [],
  )
  if ([...probed, ...votersOf(situation, kind)].some((lifecycle) => hasFailedRepeatedly(lifecycle, situation)))
    return true
  const excess = recentElections - Math.max(toleratedElections, voters)
  return excess > 0 && excess > possibleRestarts(situation, kind, voters)
}

/** Whether the server has recently returned twice, from an exit or from being unresponsive, outside maintenance. */
function hasFailedRepeatedly(lifecycle: ServerLifecycle, situation: Situation): boolean {
  const failures = episodesOf(situation, lifecycle).episodes.filter(({ symptom, isPodRestart, from, until }) =>
    symptom === 'exited' ? isPodRestart !== true : symptom === 'unresponsive' && until - from >= minDowntimeMs,
  )
  const endedBefore = lifecycle.outage?.since ?? Infinity
  return failures.filter(({ until }) => until < endedBefore && situation.at.mono - until < electionWindowMs).length > 1
}

/**
 * Whether a failed server's process may have exited. A timeout or a missing route counts too, because the address of a
 * deleted pod vanishes instead of refusing connections.
 */
const mayHaveExited = ({ hasEnded, lastReason }: FailedServer): boolean =>
  hasEnded || lastReason === 'no_route' || lastReason === 'timeout'

/** Counts the voters whose process may have exited recently. A ZooKeeper server that is not listed always counts. */
function possibleRestarts(situation: Situation, kind: QuorumKind, voters: number): number {
  const { view, history, failovers, at } = situation
  const asBrokers = kind === 'kraft' ? combinedVoters(situation) : undefined
  const probed = asBrokers?.map(String) ?? serversOf(view, kind).map(({ id }) => id)
  const exits = (failovers?.records ?? [])
    .flatMap(({ members }) => members)
    .filter((failure) => mayHaveExited(failure) && at.wall - (failure.backAt ?? failure.lostAt) < electionWindowMs)
  const exited = probed.filter((id) => exits.some((exit) => exit.id === id))
  const unprobed = Math.max(0, voters - probed.length)
  // The leader of a KRaft quorum reports the voters that have stopped fetching.
  const missed = [...history.lives.values()].filter(
    (lifecycle) =>
      lifecycle.kind === 'controller' &&
      (lifecycle.outage !== undefined || at.mono - (lifecycle.unresponsiveUntil ?? -Infinity) < electionWindowMs),
  )
  return exited.length + (kind === 'kraft' ? Math.min(unprobed, missed.length) : unprobed)
}
