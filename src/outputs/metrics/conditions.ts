/**
 * Families for dashboards and users' own rules: how long each condition has lasted. The exporter measures this itself,
 * so the scrape interval does not matter.
 */
import { urgentParts } from '../../engine/tracking/faults/conditions.ts'
import { faultsOf, type Fault } from '../../engine/tracking/faults/faults.ts'
import { conditionNames } from '../../engine/tracking/faults/kinds.ts'
import { aggregation, gauge, series, type Family } from './family.ts'

/**
 * The help text on how to combine several exporters. Most conditions use min. The others use max, because Kafka
 * itself reports them, so they are real even if only one exporter sees them.
 */
const aggregationOfConditions = `${aggregation.min} For leaderless, under_min_isr, under_replicated, writes_stalled, broker_degraded and broker_unregistered, aggregate with max.`

/**
 * The conditions that get alerting series, which excludes `urgentParts`. An urgent part is a special case of a
 * condition that only makes the general condition overdue sooner, so nothing but its duration is exported.
 */
const alerting = conditionNames.filter((name) => !urgentParts.has(name))

function seriesOf({ kind: trouble, subject: { broker = '', kind = '' } }: Fault, value: number) {
  return series({ trouble, broker, kind }, value)
}

export const conditionFamilies: readonly Family[] = [
  gauge(
    'kafka_ha_trouble_seconds',
    `How long the condition has held without interruption (for partitions and groups, the longest); 0 if it does not hold. Conditions: ${alerting.join(', ')}, plus leaderless_redundant (partitions with several replicas) and under_min_isr_several_missing. ${aggregationOfConditions}`,
    ['trouble', 'broker', 'kind'],
    (state) =>
      faultsOf(state, conditionNames).flatMap((fault) => {
        const { holds, since = state.at.mono } = fault
        // An active condition is never reported as 0, because 0 means healthy.
        const seconds = holds === true ? Math.max(0.001, (state.at.mono - since) / 1_000) : 0
        return holds === undefined ? [] : [seriesOf(fault, seconds)]
      }),
  ),
  gauge(
    'kafka_ha_trouble_planned',
    `1 while maintenance explains the condition, which then raises no alert. Also has no_broker_margin and no_quorum_margin. Present only on the exporter that granted the turn or watches the pod. ${aggregation.max}`,
    ['trouble', 'broker', 'kind'],
    (state) =>
      faultsOf(state, [...alerting, 'no_broker_margin', 'no_quorum_margin'])
        .filter(({ isPlanned }) => isPlanned)
        .map((fault) => seriesOf(fault, 1)),
  ),
]
