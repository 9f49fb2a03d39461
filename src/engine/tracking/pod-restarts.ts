/**
 * Follows the servers whose pod is deleted without a turn (a restart lock), as in an operator's rolling update. A clean
 * stop is then maintenance for as long as a default turn lasts. Unlike a turn, a pod restart is no lock, and no caller
 * has accepted any impact. So a pod restart exempts nothing from alerts while clients are affected.
 */
import type { Pod, PodRestart } from '../../model/facts/pods.ts'
import { defaultTurnMs, isComplete, isSameServer, stopOf, type ServerName } from '../../model/records/turns.ts'
import { hasOutage } from './faults/faults.ts'
import { stoppedSmallQuorums } from './faults/redundancy.ts'
import type { Situation } from '../situation.ts'
import { followServers, isUpAndInSync } from './turn-phases.ts'

/** `situation.conditions` must be as measured, before maintenance exempts any. */
export function nextPodRestarts(before: readonly PodRestart[], situation: Situation): readonly PodRestart[] {
  const leaving = leavingPods(situation)
  if (before.length === 0 && leaving.size === 0) return before
  const now = situation.at.mono
  const begun = [...leaving.values()]
    .filter(({ pod }) => !before.some((known) => known.pod.uid === pod.uid))
    .map(({ pod, servers }) => ({
      pod,
      until: now + defaultTurnMs,
      // Deleting the pod of a server that has failed does not make the failure planned, nor does it restart the time
      // limit for maintenance.
      servers: servers.every((server) => isUpAndInSync(server, situation))
        ? servers.map((server) => ({ ...server, phase: 'running' as const, since: now }))
        : [],
    }))
  const areServed = areClientsServed(situation)
  return [...before, ...begun].flatMap(({ pod, until, servers }) => {
    // If the server also has a turn, only the turn counts, because it may be forced, shorter, or released early.
    const isInTurn = servers.some((server) => server.phase === 'running' && hasTurn(server, situation))
    // A pod can stay terminating for hours. Its entry stays too, so that its time limit does not start again.
    if (isInTurn || now >= until || isComplete({ servers }))
      return leaving.has(pod.uid) ? [{ pod, until, servers: [], isHarmless: false }] : []
    const isHarmless = areServed && stoppedSmallQuorums(situation, stopOf(servers)).length === 0
    return [{ pod, until, servers: followServers(servers, situation), isHarmless }]
  })
}

/**
 * The terminating pods and their servers, by pod UID. A server whose address matches several pods is left out, because
 * its own pod may not be the one that is being deleted.
 */
function leavingPods({ pods: known }: Situation): ReadonlyMap<string, { pod: Pod; servers: readonly ServerName[] }> {
  const leaving = new Map<string, { pod: Pod; servers: readonly ServerName[] }>()
  for (const { server, pods } of known?.placements ?? []) {
    const [pod] = pods
    if (pods.length === 1 && pod?.isTerminating === true)
      leaving.set(pod.uid, { pod, servers: [...(leaving.get(pod.uid)?.servers ?? []), server] })
  }
  return leaving
}

function hasTurn(server: ServerName, { turns }: Situation): boolean {
  return turns.some(({ servers }) => servers.some((other) => isSameServer(other, server)))
}

function areClientsServed(situation: Situation): boolean {
  const isRuledOut = (name: string): boolean =>
    situation.conditions.some(({ condition, holds }) => condition === name && holds === false)
  return ['cluster_unreachable', 'leaderless', 'under_min_isr'].every(isRuledOut) && !hasOutage(situation)
}
