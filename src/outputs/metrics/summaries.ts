/**
 * Metric families that combine several of the exporter's conclusions (verdicts) into one series, so that a dashboard
 * only has to display that series.
 */
import { faultsOf } from '../../engine/tracking/faults/faults.ts'
import { asProbed } from '../../engine/subjects/brokers/brokers.ts'
import type { Broker } from '../../engine/subjects/brokers/details.ts'
import { exceeds, areAllGroupsKnown } from '../../engine/questions/groups/breaches.ts'
import { labelsOf } from '../../model/settings/limit-matching.ts'
import { blockedGroups } from '../../engine/questions/groups/blocked.ts'
import { countFailingWrites } from '../../engine/questions/partitions/affected.ts'
import { isMetadataCurrent } from '../../engine/questions/partitions/counts.ts'
import { judgeGroups } from '../../engine/questions/groups/states.ts'
import type { GroupVerdict } from '../../engine/subjects/groups/verdict.ts'
import { writeStates } from '../../engine/subjects/partitions/health.ts'
import type { State } from '../../engine/store.ts'
import { aggregation, gauge, scalarGauge, series, type Family, type Row } from './family.ts'

/** The index of each verdict is its value in `kafka_ha_broker_verdict`, so the order must never change. */
export const brokerVerdicts = ['up', 'maintenance', 'degraded', 'down'] as const

export const summaryFamilies: readonly Family[] = [
  gauge(
    'kafka_ha_broker_verdict',
    `The broker's state: ${brokerVerdicts.map((name, i) => `${i} ${name}`).join(', ')}. The reason is that of kafka_ha_broker_degraded, or else of kafka_ha_broker_down_reason. ${aggregation.max}`,
    ['broker', 'reason'],
    brokerRows,
  ),
  scalarGauge(
    'kafka_ha_down_brokers',
    `Expected brokers that do not respond to this exporter, including those in maintenance. Absent instead of 0 while a broker's state is unknown. ${aggregation.min}`,
    downBrokers,
  ),
  scalarGauge(
    'kafka_ha_metadata_current',
    `0 while the counts of leaderless, under-replicated and under-min-ISR partitions may be too low: no broker responds, nothing fails over, or an unreachable broker is still a leader or in an ISR. ${aggregation.max}`,
    (state) => {
      const isCurrent = isMetadataCurrent(state)
      return isCurrent === undefined ? undefined : Number(isCurrent)
    },
  ),
  scalarGauge(
    'kafka_ha_stalled_write_partitions',
    `Partitions that have a leader and meet their min ISR, but whose acks=all writes do not complete. Absent instead of 0 while a stall would go unnoticed, or only the canary sees one. ${aggregation.max}`,
    stalledWrites,
  ),
  scalarGauge(
    'kafka_ha_unwritable_partitions',
    `Partitions that take no acks=all writes because of a fault: unavailable, under min ISR or stalled. Absent instead of 0 while that would go unnoticed. ${aggregation.max}`,
    (state) => countIf(stalledWrites(state) !== undefined, countFailingWrites(state)),
  ),
  scalarGauge(
    'kafka_ha_blocked_consumergroups',
    `Groups that Kafka holds up: they are stalled, or their consumers read a partition that is offline, or whose writes are stalled. ${aggregation.max}`,
    (state) => blockedGroups(state)?.length,
  ),
  gauge(
    'kafka_ha_over_limit_consumergroups',
    `Groups that are over a limit for their lag, or are expected and missing, by the label team in group.limits. Idle groups do not count. Absent instead of 0 while a group or its lag is unknown. ${aggregation.max}`,
    ['group_team'],
    groupsOverLimit,
  ),
]

/**
 * Returns the count, but turns 0 into undefined unless the data is complete. A fault that was seen is certain, whereas
 * "none" can be said only if nothing is missing.
 */
const countIf = (isComplete: boolean, count: number | undefined): number | undefined =>
  count !== 0 || isComplete ? count : undefined

/**
 * Whether the probes are current. A broker keeps its last state when the probes go stale, so `up` is no evidence then
 * that the broker is running.
 */
const isProbing = ({ view }: State): boolean => view.liveness !== undefined

function brokerRows(state: State): readonly Row[] {
  const planned = faultsOf(state, ['broker_down']).filter(({ isPlanned }) => isPlanned)
  return [...state.judgement.brokers].flatMap(([id, broker]) => {
    const isPlanned = planned.some(({ subject }) => subject['broker'] === String(id))
    const verdict = verdictOn(broker, isPlanned)
    const probed = asProbed(broker)
    // Prefer the reason why the broker is degraded to the reason why its probes fail. A hung disk, for example, is the
    // cause of its broker's timeouts.
    const reason = broker.degraded?.reason ?? (probed.state === 'down' ? probed.reason : undefined) ?? ''
    if (verdict === undefined || (verdict === 'up' && !isProbing(state))) return []
    return [series({ broker: id, reason }, brokerVerdicts.indexOf(verdict))]
  })
}

function verdictOn(broker: Broker, isPlanned: boolean): (typeof brokerVerdicts)[number] | undefined {
  const { state } = asProbed(broker)
  if (isPlanned) return 'maintenance'
  if (state === 'down') return 'down'
  if (broker.degraded !== undefined) return 'degraded'
  return state === 'up' ? 'up' : undefined
}

function downBrokers(state: State): number | undefined {
  const probed = [...state.judgement.brokers.values()].map((broker) => asProbed(broker).state)
  const areAllJudged = isProbing(state) && probed.length > 0 && !probed.includes('unknown')
  return countIf(areAllJudged, probed.filter((each) => each === 'down').length)
}

function stalledWrites(state: State): number | undefined {
  const { health, stalls, reachable } = state.judgement
  if (health === undefined) return undefined
  const count = countOf(health.writes, writeStates.stalled) + countOf(health.writes, writeStates.waiting)
  const isWatched = reachable === true && stalls !== undefined && health.unreachableIsr !== undefined
  return countIf(isWatched && faultsOf(state, ['writes_stalled']).every(({ holds }) => holds === false), count)
}

function countOf(states: Uint8Array, wanted: number): number {
  let count = 0
  for (let row = states.indexOf(wanted); row >= 0; row = states.indexOf(wanted, row + 1)) count++
  return count
}

function groupsOverLimit(state: State): readonly Row[] {
  const groups = judgeGroups(state)
  if (groups === undefined) return []
  let isComplete = areAllGroupsKnown(state)
  const counts = new Map([[noTeam, 0]])
  for (const group of groups) {
    const isOver = group.level === 'idle' ? false : exceeds(group)
    if (isOver === undefined) isComplete = false
    for (const team of teamsOf(group)) counts.set(team, (counts.get(team) ?? 0) + Number(isOver === true))
  }
  return [...counts].flatMap(([team, count]) =>
    countIf(isComplete, count) === undefined ? [] : [series({ group_team: team }, count)],
  )
}

const noTeam = ''

/** The teams of a group. There can be several, because the limits of its topics may name different teams. */
function teamsOf({ limits }: GroupVerdict): readonly string[] {
  const teams = labelsOf(limits).flatMap(([name, value]) => (name === 'team' ? [value] : []))
  return teams.length === 0 ? [noTeam] : teams
}
