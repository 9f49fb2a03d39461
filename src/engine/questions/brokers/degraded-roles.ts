/** Decides what a degraded broker does to clients: whether writes succeed where it leads, and whether it blocks others. */
import { listHas } from '../../../model/helpers/int-lists.ts'
import { wallOf } from '../../../model/time/instant.ts'
import { health as states } from '../../subjects/partitions/health.ts'
import { rowsLedBy } from '../../subjects/partitions/leader-rows.ts'
import { suspectedRows } from '../../subjects/partitions/stalls.ts'
import type { Situation } from '../../situation.ts'
import { stillWorks, type DegradedBroker } from '../../subjects/brokers/degraded.ts'
import { downReasonOf } from '../../subjects/brokers/brokers.ts'
import { canaryPartitions } from '../../subjects/canary/causes.ts'
import { canaryRows } from '../canary/results.ts'

/**
 * A replica that got stuck up to this long before the canary failed is attributed to the same fault, because a failing
 * disk can affect the replicas first.
 */
const sameFaultMs = 300_000

export interface DegradedRoles {
  /** The broker accepts requests, but does not finish them. */
  hangs: boolean
  /** Whether writes to the partitions that the broker leads succeed. */
  leaderWrites: 'succeed' | 'fail' | 'unknown'
  /** The number of partitions that the broker leads. */
  leads: number
  leadsStalled: boolean
  leadsUnderMinIsr: boolean
  /** The broker is an in-sync follower of a stalled partition. */
  blocksOthers: boolean
}

export function rolesOf(situation: Situation, id: number, degraded: DegradedBroker): DegradedRoles {
  const roles = partitionRoles(situation, id)
  const hangs = degraded.reason === 'not_writing' || downReasonOf(situation.judgement, id) === 'hung'
  const fails = hangs || roles.leadsStalled || roles.leadsUnderMinIsr
  return { hangs, leaderWrites: fails ? 'fail' : leaderWritesOf(situation, id, degraded), ...roles }
}

/**
 * Whether only the canary's unanswered writes point to this broker. Other unanswered requests are not independent
 * evidence, because the network may have lost them all. Nor is a replica that was stuck long before.
 */
export function isOnlySeenByCanary(situation: Situation, id: number, roles: DegradedRoles): boolean {
  const { judgement, history } = situation
  const { canary, degradation } = judgement
  const degraded = degradation?.brokers.get(id)
  if (degraded?.reason !== 'not_writing') return false
  const isSeenByOthers =
    roles.blocksOthers ||
    roles.leadsStalled ||
    history.degradation.causes.has(id) ||
    hasFallenBehindSince(situation, id, degraded.since) ||
    [...(canary?.failing.values() ?? [])].some(({ followers }) => followers.includes(id))
  const reportsDiskError = history.canary.writes.get(id)?.last?.error === 'storage_error'
  return !isSeenByOthers && !reportsDiskError && downReasonOf(judgement, id) !== 'hung'
}

/**
 * Whether a lost connection between the exporter and the broker may explain the canary's unanswered write. Stalled
 * partitions are then no evidence against the broker, because any ISR member can stall them. Returns false if the hang
 * was confirmed before the connection was lost, or if the broker is known to have left the canary's ISRs.
 */
export function mayOnlyBeUnreachable({ judgement, history, view }: Situation, id: number): boolean {
  const { canary, degradation } = judgement
  if (degradation?.brokers.get(id)?.reason !== 'not_writing') return false
  const [reason, cause] = [downReasonOf(judgement, id), canary?.failing.get(id)?.cause]
  const isUnreachable = reason === undefined ? cause === 'leader_unreachable' : reason !== 'hung'
  if (!isUnreachable || cause === 'leader_not_writing' || history.degradation.causes.has(id)) return false
  if (canary === undefined) return true
  return canaryPartitions(view.topology?.value, canary.topic).some(({ followers }) => followers.includes(id))
}

/** Whether the broker has dropped out of an ISR, unless it was already stuck long before `since` (Unix ms). */
function hasFallenBehindSince({ judgement, conditions, at }: Situation, id: number, since: number): boolean {
  const stuck = conditions.find(({ condition, broker }) => condition === 'under_replicated' && broker === String(id))
  const wasStuckBefore = stuck?.holds === true && wallOf(stuck.heldSince ?? at.mono, at) < since - sameFaultMs
  return (judgement.outOfSync?.get(id)?.dropped ?? 0) > 0 && !wasStuckBefore
}

/**
 * Whether a write stall is beginning that this broker's fault does not explain. Another replica may then be broken too,
 * and be unable to take over this broker's partitions.
 */
export function isOtherStallBeginning({ judgement, history }: Situation, id: number, roles: DegradedRoles): boolean {
  const { partitions } = judgement
  if (partitions === undefined || history.stalls.stalls?.layout !== partitions.layout) return false
  const isExplained = (row: number): boolean =>
    partitions.leader[row] === id ? roles.leaderWrites === 'fail' : listHas(partitions.isr, row, id)
  return !suspectedRows(history.stalls).every(isExplained)
}

function partitionRoles(situation: Situation, id: number): Omit<DegradedRoles, 'hangs' | 'leaderWrites'> {
  const roles = { leads: 0, leadsStalled: false, leadsUnderMinIsr: false, blocksOthers: false }
  const { health, stalls } = situation.judgement
  const partitions = situation.judgement.partitions
  if (partitions === undefined) return roles
  const { leader, isr, layout } = partitions
  const isCanary = canaryRows(situation)
  for (const row of rowsLedBy(partitions, id)) {
    if (isCanary(row)) continue
    roles.leads++
    roles.leadsUnderMinIsr ||= health?.state[row] === states.underMinIsr
  }
  for (const row of stalls?.layout === layout ? stalls.rows : []) {
    if (leader[row] === id) roles.leadsStalled ||= !isCanary(row)
    else roles.blocksOthers ||= listHas(isr, row, id)
  }
  return roles
}

/**
 * Whether writes succeed on a degraded leader that shows no failure. Success needs evidence: a broker that fetches from
 * no leader has lost either its outgoing network or its disk. In the second case its log end offsets do not move, so
 * the partitions that it leads look idle although every write fails. Nor do commits prove success while the broker
 * leaves a request unanswered: a link that drops large packets passes small records, and no others.
 */
function leaderWritesOf(
  { judgement: { canary, brokers } }: Situation,
  id: number,
  { reason, isCommitting = false }: DegradedBroker,
): DegradedRoles['leaderWrites'] {
  if (canary?.failing.has(id) === true) return 'fail'
  if (stillWorks(reason)) return 'succeed'
  const unanswered = brokers.get(id)?.unanswered
  if (unanswered?.isNoticed === true && !unanswered.isLoneFetch) return 'unknown'
  return isCommitting || canary?.verified.includes(id) === true ? 'succeed' : 'unknown'
}
