/**
 * Cluster-wide partition counts and changes, and the worst partitions by name. kafka_exporter's per-partition families
 * are in topology.ts.
 */
import { memoize } from '../../model/helpers/memoize.ts'
import type { State } from '../../engine/store.ts'
import { electionLosses } from '../../engine/questions/data-loss/election-loss.ts'
import { leaderChangeReasons } from '../../engine/subjects/partitions/leader-changes.ts'
import { ifKnown, health, type PartitionHealth } from '../../engine/subjects/partitions/health.ts'
import {
  aggregation,
  bounded,
  counter,
  maxSeries,
  scalarGauge,
  series,
  type Bounded,
  type Family,
  type Worst,
} from './family.ts'
import { labelText } from './label-text.ts'

/** Counts of partitions that are offline, under-replicated or being reassigned. */
export const partitionFamilies: readonly Family[] = [
  scalarGauge(
    'kafka_ha_leaderless_partitions',
    `Offline partitions: Kafka reports no leader. ${aggregation.max}`,
    ({ judgement }) => (judgement.hasMetadata ? judgement.leaderless : undefined),
  ),
  scalarGauge(
    'kafka_ha_unreachable_leader_partitions',
    `Partitions whose last known leader does not serve them at its advertised address, as seen by this exporter. ${aggregation.min}`,
    ({ judgement: { health } }) => health && ifKnown(health.unreachableLeader, health),
  ),
  scalarGauge(
    'kafka_ha_unavailable_partitions',
    `Partitions that have no leader, or whose last known leader does not serve them. ${aggregation.min}`,
    ({ judgement: { health, leaderless } }) =>
      health && leaderless !== undefined ? ifKnown(leaderless + health.unreachableLeader, health) : undefined,
  ),
  scalarGauge(
    'kafka_ha_unreachable_isr_partitions',
    `Partitions with a responding leader and an unreachable ISR member: acks=all writes wait until the ISR shrinks. ${aggregation.min}`,
    ({ judgement }) => judgement.health?.unreachableIsr,
  ),
  scalarGauge(
    'kafka_ha_stalled_partitions',
    `Partitions whose high watermark does not follow the leader's log end offset, for any reason: acks=all writes do not complete. Absent instead of 0 while a leader's offsets cannot be read. ${aggregation.max}`,
    ({ judgement }) => judgement.stalls?.rows.length,
  ),
  scalarGauge(
    'kafka_ha_unreadable_records',
    `Records written but not yet readable, because an in-sync replica does not fetch or (from Kafka 3.7) the partition is under min ISR. ${aggregation.min}`,
    ({ judgement }) => judgement.unreadable,
  ),
  scalarGauge(
    'kafka_ha_under_replicated_partitions',
    `Partitions with replicas outside the ISR, ignoring replicas that a reassignment is adding. Unlike JMX, includes leaderless partitions. ${aggregation.max}`,
    ({ judgement }) => judgement.underReplicated,
  ),
  scalarGauge(
    'kafka_ha_under_min_isr_partitions',
    `Partitions whose ISR is smaller than min.insync.replicas: acks=all writes are rejected. Unlike JMX, includes leaderless partitions. ${aggregation.max}`,
    ({ judgement }) => judgement.replication?.underMinIsr,
  ),
  scalarGauge(
    'kafka_ha_at_min_isr_partitions',
    `Under-replicated partitions whose ISR size equals min.insync.replicas. Unlike JMX's AtMinIsr, excludes fully replicated partitions. ${aggregation.max}`,
    ({ judgement }) => judgement.replication?.atMinIsr,
  ),
  scalarGauge(
    'kafka_ha_single_isr_partitions',
    `Partitions with several replicas, of which only one is in sync. ${aggregation.max}`,
    ({ judgement }) => judgement.replication?.singleIsr,
  ),
  scalarGauge(
    'kafka_ha_reassigning_partitions',
    `Partitions whose replicas are being reassigned. ${aggregation.max}`,
    ({ judgement }) => judgement.moves?.partitions,
  ),
  scalarGauge(
    'kafka_ha_offline_replicas',
    `Replicas that Kafka lists as offline. ${aggregation.max}`,
    ({ judgement }) => judgement.replication?.offlineReplicas,
  ),
  scalarGauge(
    'kafka_ha_not_preferred_leader_partitions',
    `Partitions not led by their preferred replica. ${aggregation.max}`,
    ({ judgement }) => judgement.replication?.notPreferredLeader,
  ),
]

/** Counts of the changes seen between consecutive topologies since the exporter started. */
export const movementFamilies: readonly Family[] = [
  counter(
    'kafka_ha_leader_changes_total',
    `Leader changes seen, by reason: failover, preferred, unclean, other. unclean: the new leader was neither in the last ISR nor an eligible leader replica, so acknowledged records may be lost. ${aggregation.max}`,
    ['reason'],
    ({ judgement }) =>
      leaderChangeReasons.map((reason) => ({
        labels: `reason="${reason}"`,
        value: judgement.counters.movements.leaderChanges[reason],
      })),
  ),
  total(
    'kafka_ha_isr_shrinks_total',
    'ISR shrinks seen, counted per partition.',
    ({ judgement }) => judgement.counters.movements.isrShrinks,
  ),
  total(
    'kafka_ha_isr_expands_total',
    'ISR expansions seen, counted per partition.',
    ({ judgement }) => judgement.counters.movements.isrExpands,
  ),
  total(
    'kafka_ha_controller_changes_total',
    'Controller changes seen.',
    ({ judgement }) => judgement.controller && judgement.counters.controllerChanges,
  ),
]

function total(name: string, help: string, value: (state: State) => number | undefined): Family {
  return { ...scalarGauge(name, `${help} ${aggregation.max}`, value), type: 'counter' }
}

const stateNames = new Map<number, string>([
  [health.leaderless, 'leaderless'],
  [health.unreachableLeader, 'unreachable_leader'],
  [health.underMinIsr, 'under_min_isr'],
])

/**
 * Lists leaderless partitions first, then unreachable, then under min ISR, each oldest first. The topic filter does not
 * hide unhealthy partitions.
 */
export function unhealthySince(): Bounded {
  return bounded(
    'kafka_ha_partition_unhealthy_since_timestamp_seconds',
    `Unix time at which this exporter first saw the partition in this state (worst ${maxSeries}). ${aggregation.none}`,
    ['topic', 'partition', 'state'],
    ({ judgement: { health: now, hasMetadata } }: State) => {
      if (now === undefined) return { rows: [], omitted: 0 }
      // If the topology is stale, list only unavailable partitions, because the ISRs may have changed. The cluster-wide
      // counts follow the same rule.
      return pick(now, hasMetadata ? health.underMinIsr : health.unreachableLeader)
    },
  )
}

/** Memoized, because this family and kafka_ha_series_omitted both need the result at each scrape. */
const pick = memoize((now: PartitionHealth, minState: number): Worst => {
  const { state, since } = now
  const found: number[] = []
  for (let row = 0; row < state.length; row++) {
    if ((state[row] ?? 0) >= minState) found.push(row)
  }
  const rows = worstRows(now, found, maxSeries).map((row) => ({
    labels: labelText({ ...partitionAt(now, row), state: stateNames.get(state[row] ?? 0) ?? '' }),
    value: (since[row] ?? 0) / 1000,
  }))
  return { rows, omitted: found.length - rows.length }
})

function partitionAt({ layout }: Pick<PartitionHealth, 'layout'>, row: number) {
  return { topic: layout.topics[layout.topicOf[row] ?? -1]?.name ?? '', partition: layout.partition[row] ?? -1 }
}

/**
 * How many records an unclean election of each replica would lose. If there are more replicas than the series limit
 * allows, keeps those that would lose the most.
 */
export function electionLoss(): Bounded {
  return bounded(
    'kafka_ha_election_loss_records',
    `Minimum records lost if this live replica of an offline partition is elected uncleanly (largest ${maxSeries}). Absent if the point where its log diverges is unknown. ${aggregation.max}`,
    ['topic', 'partition', 'broker'],
    largestLosses,
  )
}

const largestLosses = memoize((state: State): Worst => {
  const { health } = state.judgement
  if (health === undefined) return { rows: [], omitted: 0 }
  const losses = electionLosses(state)
  const shown = smallest(
    [...losses.keys()],
    Float64Array.from(losses, ({ records }) => -records),
    maxSeries,
  )
  const rows = shown
    .flatMap((i) => losses[i] ?? [])
    .map(({ row, broker, records }) => series({ ...partitionAt(health, row), broker }, records))
  return { rows, omitted: losses.length - rows.length }
})

/**
 * Returns up to `count` partitions, worst state first and oldest first within a state. It avoids a full sort, because
 * in a total outage `rows` holds every partition of the cluster.
 */
export function worstRows(
  { state, since }: PartitionHealth,
  rows: readonly number[],
  count: number,
): readonly number[] {
  const byState = Map.groupBy(rows, (row) => state[row] ?? 0)
  const worst: number[] = []
  for (const [, same] of [...byState].sort(([a], [b]) => b - a)) {
    const first = smallest(same, since, count - worst.length)
    worst.push(...first.sort((a, b) => (since[a] ?? 0) - (since[b] ?? 0) || a - b))
  }
  return worst
}

/**
 * Returns the `count` indexes from `rows` that have the smallest values, in no particular order. `rows` must be sorted
 * in ascending order.
 */
export function smallest(rows: readonly number[], values: Float64Array, count: number): number[] {
  if (rows.length <= count) return [...rows]
  if (count === 0) return []
  // Sorting a typed array without a comparator is ten times faster.
  const limit = Float64Array.from(rows, (row) => values[row] ?? 0).sort()[count - 1] ?? 0
  const before = rows.filter((row) => (values[row] ?? 0) < limit)
  const at = rows.filter((row) => values[row] === limit)
  return [...before, ...at.slice(0, count - before.length)]
}
