/**
 * Lists the brokers, ZooKeeper servers and controllers whose failures are recorded, and since when each has been down.
 */
import { isRunningUnreachable } from '../../subjects/brokers/brokers.ts'
import { firstFailedProbeAt } from '../../subjects/brokers/responses.ts'
import { mayBeNextProcess } from '../../subjects/brokers/running-unreachable.ts'
import { serversOf, type Server } from '../../subjects/quorum/metadata-mode.ts'
import type { Situation } from '../../situation.ts'
import { leavesWithinMs } from './departure.ts'
import { isQuorumNeeded } from '../../questions/migration/phase.ts'

export function allServers(situation: Situation): readonly Server[] {
  const { view, history, judgement } = situation
  const brokers = [...judgement.brokers].map(([id, verdict]): Server => {
    const isCutOff = verdict.state === 'up' && hasLostRegistration(situation, id)
    const runs = isRunningUnreachable(verdict) && !mayBeNextProcess(view, history, id)
    return {
      kind: 'broker',
      id: String(id),
      host: view.knownBrokers.get(id)?.address?.host ?? '',
      state: isCutOff ? 'down' : runs ? 'up' : verdict.state,
      reason: isCutOff ? 'no_route' : verdict.state === 'down' ? verdict.reason : undefined,
      since: unresponsiveSinceOf(situation, id),
      ...(isCutOff && { isUnregistered: true }),
    }
  })
  // A migration or its rollback decommissions one of the quorums, so stopping its servers is no failure.
  const quorums = (['zookeeper', 'kraft'] as const).filter((kind) => isQuorumNeeded(situation, kind))
  return [...brokers, ...quorums.flatMap((kind) => serversOf(view, kind))]
}

/** The time (`mono` ms) since which the probes of a broker have failed. undefined if they do not fail. */
export function unresponsiveSinceOf(
  { view, history }: Pick<Situation, 'view' | 'history'>,
  id: number,
): number | undefined {
  const since = firstFailedProbeAt(id, view.knownBrokers, history.liveness)
  const aliveAt = history.runningUnreachable.aliveAt.get(id) ?? -Infinity
  return since === undefined ? undefined : Math.max(since, aliveAt)
}

/**
 * Whether Kafka has dropped a running broker, which happens when it cannot reach ZooKeeper or the controllers. A broker
 * that has just started and is not registered yet does not count.
 */
function hasLostRegistration({ history, at }: Situation, id: number): boolean {
  const unlistedAt = history.registrations.unlistedSince.get(id)
  if (unlistedAt === undefined) return false
  const startedAt = history.sessions.responses.get(id)?.lastUnresponsive?.to
  const isRegisteringLate = startedAt !== undefined && unlistedAt - startedAt < leavesWithinMs
  return at.mono - unlistedAt >= leavesWithinMs && !isRegisteringLate
}
