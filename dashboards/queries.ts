/**
 * PromQL building blocks for the dashboards. A query selects and aggregates: a decision belongs in the exporter.
 * Of a cluster's exporters the worst view counts, so take `max` of what is bad and `min` of what is good.
 */

/** The labels that identify a cluster. They are optional, and "All" also matches series without them. */
export const identity = ['job', 'namespace', 'cluster', 'kafka_cluster'] as const
const chosen = 'job=~"$job", namespace=~"$namespace", cluster=~"$cluster"'
const targets = `${chosen}, kafka_cluster=~"$kafka_cluster", instance=~"$instance"`
/**
 * Matches the chosen cluster, and also series without `kafka_cluster`: if the exporter sets that label, `up` and the
 * alerts on `up` lack it.
 */
const orUnlabelled = `${chosen}, kafka_cluster=~"$kafka_cluster|"`

/** Selects a family's series from the exporters chosen in the dashboard's variables. A matcher looks like `broker="1"`. */
export function select(family: string, ...matchers: readonly string[]): string {
  return `${family}{${[targets, ...matchers].join(', ')}}`
}

/** A selector for the right side of `and`, where the left side has already chosen the cluster. */
export function ofJob(family: string, ...matchers: readonly string[]): string {
  return `${family}{${['job=~"$job"', ...matchers].join(', ')}}`
}

/** The query for all clusters, whatever the dashboard's variables select. */
export function unfiltered(expression: string): string {
  return expression.replaceAll(`{${targets}}`, '').replaceAll('{job=~"$job"}', '').replaceAll(`${targets}, `, '')
}

export function over(how: 'max' | 'min' | 'sum' | 'count' | 'group', by: readonly string[], vector: string): string {
  return `${how} by (${[...identity, ...by].join(', ')}) (${vector})`
}

export const maxOf = (family: string, ...by: readonly string[]): string => over('max', by, select(family))
export const minOf = (family: string, ...by: readonly string[]): string => over('min', by, select(family))

/** The highest series of each broker or group, with its other labels, so that exporters that disagree give it one row. */
export function worstOf(family: string, subject: string, ...labels: readonly string[]): string {
  return `topk by (${[...identity, subject].join(', ')}) (1, ${maxOf(family, subject, ...labels)})`
}

/** Matches the series of the same cluster that agree in these labels. */
export const on = (...labels: readonly string[]): string => `on (${[...identity, ...labels].join(', ')})`

export const firing = `ALERTS{alertname=~"Kafka.+", alertstate="firing", ${orUnlabelled}}`

/** How long an exporter or a cluster is shown as missing after its last scrape, as in the alert rules. */
export const memory = '6h'

/** Whether Prometheus can scrape each chosen exporter. The job may have other targets too. */
export const scraped = `up{${orUnlabelled}, instance=~"$instance"}
and on (job, namespace, cluster, instance) last_over_time(${select('kafka_ha_exporter_build_info')}[${memory}])`

/** Placeholder values that no count or margin can have. NaN cannot be used, because VictoriaMetrics drops it. */
export const notKnown = -999
export const notCurrent = -998

/** Appended to a query, this adds `notKnown` for each cluster of the time range for which the query has no value. */
export const orNotKnown = `or ${on()} ${notKnown} * ${over('group', [], `last_over_time(${select('kafka_ha_cluster_reachable')}[$__range])`)}`

/** A counter's increase between two points of the graph. An event that several exporters saw counts once. */
export function increaseOf(counter: string, ...by: readonly string[]): string {
  return over('max', by, `increase(${select(counter)}[$__rate_interval])`)
}

/** Seconds from now until a timestamp; negative once it has passed. */
export const untilThen = (vector: string): string => `${vector} - time()`
export const sinceThen = (vector: string): string => `time() - ${vector}`
