/**
 * Decides whether a fault that the judgement no longer lists has ended. A fault also drops out of the judgement when
 * the data that showed it goes stale. So code that reports the end of a fault must check here first.
 */
import type { DegradedReason } from '../subjects/brokers/degraded.ts'
import { isOutageOutOfSight } from './failovers/recovery-proofs.ts'
import { recentMs } from '../subjects/quorum/kraft-serving.ts'
import { decidesFailover, serversOf } from '../subjects/quorum/metadata-mode.ts'
import { seemsAvailable, type QuorumKind } from '../subjects/quorum/quorum.ts'
import { rolesOf } from '../questions/brokers/degraded-roles.ts'
import type { Situation } from '../situation.ts'
import { isMetadataCurrent } from '../history.ts'

/**
 * Whether an outage would be visible now. The metadata must be newer than the last change of the probes, because a
 * broker that responds again may no longer lead what older metadata says.
 */
export function wouldShowOutage(situation: Parameters<typeof isOutageOutOfSight>[0]): boolean {
  return situation.judgement.hasMetadata && isMetadataCurrent(situation) && !isOutageOutOfSight(situation)
}

/**
 * Whether stalled writes would be visible now. False while it is unknown whether writes succeed on a degraded leader,
 * because the partitions of a leader whose disk hangs look idle, although every write fails.
 */
export function wouldShowStalls(situation: Parameters<typeof wouldShowOutage>[0]): boolean {
  const roles = [...(situation.judgement.degradation?.brokers ?? [])].map(([id, how]) => rolesOf(situation, id, how))
  return (
    wouldShowOutage(situation) && roles.every(({ leads, leaderWrites }) => leads === 0 || leaderWrites !== 'unknown')
  )
}

export function wouldShowStuckReplicas({ view, judgement }: Situation): boolean {
  const isAnyUnread = [...judgement.brokers.values()].some(({ unanswered }) => unanswered?.hidesOffsets === true)
  return judgement.degradation !== undefined && view.replicas !== undefined && !isAnyUnread
}

export function wouldShowDegradation(situation: Situation, reason: DegradedReason): boolean {
  const { view, judgement, sources } = situation
  // The probes show slow responses without the replicas' offsets, and on a service without real ISRs.
  const isKnown = judgement.degradation !== undefined && judgement.degradation.isOnlyFromProbes !== true
  if (!isKnown && !(reason === 'slow' && judgement.hasMetadata)) return false
  if (reason === 'isr_flapping') return true
  const source = reason === 'slow' || reason === 'not_writing' ? 'canary' : 'replicas'
  // Do not wait for a source that a reload has disabled, because it will never report again.
  return view[source] !== undefined || sources?.has(source) === false
}

/**
 * Whether the quorum's servers agree again. The quorum must also be available, because servers that have stopped
 * responding no longer contradict each other, but do not agree either.
 */
export function doQuorumServersAgree(situation: Situation): boolean {
  if (situation.history.disagreements.quorum?.count !== 0) return false
  return [...situation.judgement.quorums].every(
    ([kind, verdict]) => !decidesFailover(situation, kind) || seemsAvailable(verdict) === true,
  )
}

/**
 * Whether the quorum's report would show a failed voter by now. A controller that has just gone down still counts as
 * serving, until the leader misses its fetches.
 */
export function wouldShowLostVoter({ view, at }: Situation, kind: QuorumKind): boolean {
  const polledAt = (view.quorum?.at ?? at).mono
  return !serversOf(view, kind).some(({ state, since = -Infinity }) => state === 'down' && polledAt - since < recentMs)
}

/**
 * Whether the partitions have leaders again. It is not enough that elections are no longer overdue, because that also
 * happens when the brokers' sessions become unknown, or the last candidate fails.
 */
export function haveElectionsResumed({ history, judgement }: Situation): boolean {
  return judgement.hasMetadata && history.elections.waiting?.value === 0 && judgement.health?.unreachableLeader === 0
}
