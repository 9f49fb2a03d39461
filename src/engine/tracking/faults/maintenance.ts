/**
 * Decides which conditions are expected during maintenance, so that they raise no alert. These are expected:
 * - The stopped server is down, or does not replicate while it shuts down or starts.
 * - The failure margin is reduced by the stopped server (faults/redundancy.ts).
 * - Any impact that the caller of may-stop had to accept (single-replica, strict-min-isr, small-quorum).
 * Any other impact alerts as usual.
 */
import { listHas, listLength, listOf } from '../../../model/helpers/int-lists.ts'
import type { Stop } from '../../../model/records/turns.ts'
import { groupStallCauses, isSameCondition } from './conditions.ts'
import { faultKinds } from './kinds.ts'
import { oldest } from './readings.ts'
import { stoppedSmallQuorums } from './redundancy.ts'
import { health as states } from '../../subjects/partitions/health.ts'
import { neededInSync } from '../../subjects/partitions/min-isr.ts'
import { countMissing } from '../../subjects/partitions/reassignments.ts'
import type { Situation } from '../../situation.ts'
import type { ConditionName, ConditionState } from '../../records/faults.ts'
import { isEmptyStop } from '../../questions/what-if/processes.ts'

type Facts = Pick<Situation, 'at' | 'view' | 'history' | 'judgement'>

/** `exceeded`: only part of the condition is expected during maintenance, and the remaining part is overdue. */
type MaintenanceExplanation = 'planned' | 'exceeded' | 'unrelated'

/**
 * Alerts stay suppressed this long after maintenance ends, because a restarted server needs a few seconds to lead its
 * partitions or become controller again.
 */
const handbackMs = 20_000

/** Marks the conditions caused by `maintenance` as planned and not overdue. `before` is the previous result. */
export function withMaintenance(
  before: readonly ConditionState[],
  conditions: readonly ConditionState[],
  facts: Facts,
  maintenance: Stop,
): readonly ConditionState[] {
  const now = facts.at.mono
  const recent = before.filter(({ plannedAt }) => plannedAt !== undefined && now - plannedAt < handbackMs)
  if (isEmptyStop(maintenance) && recent.length === 0) return conditions
  const isOtherBrokerDown = conditions.some(
    ({ condition, broker, holds }) =>
      condition === 'broker_down' && holds === true && !maintenance.brokers.has(Number(broker)),
  )
  const judged = conditions.map((entry): ConditionState => {
    if (entry.holds !== true) return entry
    const explanation = explain(entry, facts, maintenance)
    if (explanation === 'planned') return { ...entry, isOverdue: false, plannedAt: now }
    const plannedAt = recent.find((previous) => isSameCondition(previous, entry))?.plannedAt
    const isHandback = explanation === 'unrelated' && plannedAt !== undefined && !isOtherBrokerDown
    return isHandback ? { ...entry, isOverdue: false, plannedAt } : entry
  })
  return withStalledGroups(judged, now)
}

/** Marks stalled groups as planned if maintenance is what makes their partitions of `__consumer_offsets` unwritable. */
function withStalledGroups(conditions: readonly ConditionState[], now: number): readonly ConditionState[] {
  const causes = conditions.filter(({ condition }) => groupStallCauses.has(condition))
  const isPlanned =
    causes.some(({ plannedAt }) => plannedAt !== undefined) && !causes.some(({ isOverdue }) => isOverdue === true)
  if (!isPlanned) return conditions
  return conditions.map((entry) =>
    entry.condition === 'stalled_groups' && entry.holds === true
      ? { ...entry, isOverdue: false, plannedAt: now }
      : entry,
  )
}

function explain({ condition, broker, kind }: ConditionState, facts: Facts, maintenance: Stop): MaintenanceExplanation {
  const plannedIf = (isPlanned: boolean): MaintenanceExplanation => (isPlanned ? 'planned' : 'unrelated')
  const isInMaintenance = maintenance.brokers.has(Number(broker))
  if (['broker_down', 'broker_degraded', 'no_new_connections', 'cannot_connect'].includes(condition))
    return plannedIf(isInMaintenance)
  if (condition === 'under_replicated') {
    // Maintenance explains a catch-up, but not replicas that are known to make no progress.
    const isStuck = facts.judgement.degradation?.catchUp.get(Number(broker)) === 'not_shrinking'
    return isStuck ? 'exceeded' : plannedIf(isInMaintenance)
  }
  if (condition === 'quorum_lost')
    return plannedIf(stoppedSmallQuorums(facts, maintenance).some((stopped) => stopped === kind))
  if (isOnlyBrokerStopped(facts, maintenance)) return 'planned'
  if (condition === 'controller_down') return plannedIf(stoppedSmallQuorums(facts, maintenance).length > 0)
  if (condition === 'leaderless') return explainLeaderless(facts, maintenance)
  if (condition === 'under_min_isr') return explainUnderMinIsr(facts, maintenance)
  return 'unrelated'
}

function isOnlyBrokerStopped({ judgement: { brokers, reachable } }: Facts, maintenance: Stop): boolean {
  return reachable === false && brokers.size > 0 && maintenance.brokers.isSupersetOf(brokers)
}

/**
 * Whether the leaderless partitions are expected during maintenance. A single-replica partition is expected to be
 * offline while its broker restarts.
 */
function explainLeaderless(facts: Facts, maintenance: Stop): MaintenanceExplanation {
  const replicas = facts.history.partitions?.partitions.replicas
  if (replicas === undefined) return 'unrelated'
  const isRedundant = (row: number): boolean => listLength(replicas, row) > 1
  const isAccepted = (row: number): boolean =>
    !isRedundant(row) && listOf(replicas, row).every((id) => maintenance.brokers.has(id))
  return explainPartitions(facts, states.leaderless, isAccepted, [
    ['leaderless', () => true],
    ['leaderless_redundant', isRedundant],
  ])
}

/**
 * Whether the partitions under min ISR are expected during maintenance. A partition that needs every replica in sync is
 * expected to reject acks=all writes until the restarted broker has caught up.
 */
function explainUnderMinIsr(facts: Facts, maintenance: Stop): MaintenanceExplanation {
  const known = facts.history.partitions
  if (known === undefined || facts.judgement.minIsrRaised.size > 0) return 'unrelated'
  const { partitions, minIsr, reassignments } = known
  const missing = (row: number): number => countMissing(partitions, row, reassignments.adding.value)
  const isAccepted = (row: number): boolean =>
    missing(row) > 0 &&
    neededInSync(minIsr, partitions, row) >= listLength(partitions.replicas, row) &&
    listOf(partitions.replicas, row).every((id) => listHas(partitions.isr, row, id) || maintenance.brokers.has(id))
  return explainPartitions(facts, states.underMinIsr, isAccepted, [
    ['under_min_isr', (row) => missing(row) > 0],
    ['under_min_isr_several_missing', (row) => missing(row) > 1],
  ])
}

type RowTest = (row: number) => boolean

/**
 * Whether the partitions in `state` are a planned effect of maintenance. Only partitions whose impact the caller of
 * may-stop accepted are exempt from alerts. The other partitions keep their usual time limits.
 */
function explainPartitions(
  { at, judgement: { health } }: Facts,
  state: number,
  isAccepted: RowTest,
  others: readonly (readonly [limit: ConditionName, applies: RowTest])[],
): MaintenanceExplanation {
  if (health === undefined || oldest(health, state, isAccepted) === undefined) return 'unrelated'
  const isExceeded = others.some(([limit, applies]) => {
    const since = oldest(health, state, (row) => applies(row) && !isAccepted(row))
    return since !== undefined && at.wall - since >= faultKinds[limit].waitSeconds * 1_000
  })
  return isExceeded ? 'exceeded' : 'planned'
}
