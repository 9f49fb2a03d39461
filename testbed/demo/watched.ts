/** Selects the series that the demo prints, and compares two samples of them. */
import { parseExposition, type Series } from '../drills/exposition.ts'
import { ORDERS_TOPIC } from './groups.ts'

/** Values by series, with keys such as `kafka_ha_broker_up{broker="1"}`. */
export type Sample = ReadonlyMap<string, number>

/** The families that explain an outage, in the order in which they are printed. */
const WATCHED_FAMILIES = [
  'kafka_ha_cluster_reachable',
  'kafka_ha_broker_up',
  'kafka_ha_broker_down_reason',
  'kafka_ha_broker_fenced',
  'kafka_ha_broker_degraded',
  'kafka_ha_stalled_partitions',
  'kafka_ha_canary_up',
  'kafka_brokers',
  'kafka_ha_controller_up',
  'kafka_ha_controller_id',
  'kafka_ha_controller_views',
  'kafka_ha_leaderless_partitions',
  'kafka_ha_unreachable_leader_partitions',
  'kafka_ha_unavailable_partitions',
  'kafka_ha_unreachable_isr_partitions',
  'kafka_ha_under_replicated_partitions',
  'kafka_ha_broker_failure_margin',
  'kafka_ha_broker_loss_leaderless_partitions',
  'kafka_ha_broker_awaited_partitions',
  'kafka_ha_leader_changes_total',
  'kafka_ha_quorum_available',
  'kafka_ha_quorum_serving_voters',
  'kafka_ha_quorum_failure_margin',
  'kafka_ha_quorum_leader_id',
  'kafka_ha_quorum_elections_total',
  'kafka_ha_zookeeper_server_state',
  'kafka_ha_broker_session',
  'kafka_ha_broker_session_closed_total',
  'kafka_ha_broker_session_expired_total',
  'kafka_ha_failover_in_progress',
  'kafka_topic_partition_leader',
  'kafka_topic_partition_in_sync_replica',
]

export function readSample(exposition: string): Sample {
  const series = [...parseExposition(exposition).series.values()].filter(isWatched)
  const rank = ({ family }: Series): number => WATCHED_FAMILIES.indexOf(family)
  return new Map(series.sort((a, b) => rank(a) - rank(b)).map((entry) => [textOf(entry), entry.value]))
}

/** One line for each series that changed, appeared or disappeared, such as `kafka_ha_broker_up{broker="1"} 1 -> 0`. */
export function changesBetween(before: Sample, after: Sample): string[] {
  // Sort again, because series that have disappeared come last in the union of keys.
  const keys = [...new Set([...after.keys(), ...before.keys()])]
  const rank = (key: string): number => WATCHED_FAMILIES.indexOf(key.split('{')[0] ?? '')
  return keys
    .filter((key) => before.get(key) !== after.get(key) && !isNoState(key, before.get(key), after.get(key)))
    .sort((a, b) => rank(a) - rank(b))
    .map((key) => `${key} ${before.get(key) ?? 'absent'} -> ${after.get(key) ?? 'absent'}`)
}

/** Families with one series for each possible state. For them, 0 and absent mean the same. */
const STATES = ['kafka_ha_zookeeper_server_state', 'kafka_ha_broker_down_reason']

function isNoState(key: string, before: number | undefined, after: number | undefined): boolean {
  return STATES.includes(key.split('{')[0] ?? '') && (before ?? 0) === 0 && (after ?? 0) === 0
}

/**
 * Whether changes of the series are printed. The internal topics and the demo producer's topic are left out, because
 * they would drown the rest.
 */
function isWatched({ family, labels }: Series): boolean {
  const { topic = '' } = labels
  return WATCHED_FAMILIES.includes(family) && !topic.startsWith('__') && topic !== ORDERS_TOPIC
}

function textOf({ name, labels }: Series): string {
  // The demo has one cluster, so its name would only make each line longer.
  const own = Object.entries(labels).filter(([label]) => label !== 'kafka_cluster')
  const pairs = own.map(([label, value]) => `${label}=${JSON.stringify(value)}`)
  return pairs.length === 0 ? name : `${name}{${pairs.join(',')}}`
}

/** Whether two verdicts are equal apart from the seconds of a countdown. */
export function isSameVerdict(before: string, after: string): boolean {
  const steady = (verdict: string): string => verdict.replaceAll(/\b\d+ s\b/g, 'N s')
  return steady(before) === steady(after)
}
