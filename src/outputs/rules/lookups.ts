/** The annotations that print the exporter's texts. The value of an alert is the id of its texts. */
import { clusterName } from './placeholders.ts'

/**
 * The query for the series of an alert's text. It looks back 10 minutes: with a `query_offset`, an alert's value is
 * minutes older than its annotations' queries, and its text may no longer be exported.
 */
const ofText = (family: string, matcher = ''): string =>
  `last_over_time(${family}{text_id='%.0f'${matcher && `,${matcher}`}}[10m])`

/**
 * The query for the pieces of a text, in order. The exporter splits a text into pieces, because Prometheus may limit
 * the length of a label.
 */
const pieces = (family: string, matcher = ''): string =>
  `printf "max by (piece, text) (${ofText(family, matcher)})" $value | query | sortByLabel "piece"`

const lookup = (family: string, matcher = ''): string =>
  `{{ range ${pieces(family, matcher)} }}{{ .Labels.text }}{{ end }}`

const timeOf = (seconds: string): string => `{{ ${seconds} | humanizeTimestamp | printf "%.19s" }} UTC`

const brief = (annotation: string): string => lookup('kafka_ha_alert_brief', `annotation='${annotation}'`)

export function descriptionOf(withoutText: string): string {
  const text = `{{ range . }}{{ .Labels.text }}{{ end }} (As of ${timeOf('first . | value')}.)`
  return `${clusterName}: {{ with ${pieces('kafka_ha_alert_description')} }}${text}{{ else }}${withoutText}{{ end }}`
}

/** Parts of the description, which only users' own templates read. */
export const extraAnnotations: readonly string[] = ['problem', 'ended', 'first_steps', 'steps_at']

export const lookups = {
  problem: brief('problem'),
  first_steps: brief('first_steps'),
  ended: brief('ended'),
  steps_at: `{{ range printf "max(${ofText('kafka_ha_alert_text_timestamp_seconds')})" $value | query }}${timeOf('.Value')}{{ end }}`,
  incident_url: lookup('kafka_ha_alert_text', "annotation='incident_url'"),
  /** The page of a consumer group for an alert about one, and else the status page. */
  page_url: lookup('kafka_ha_alert_link'),
  runbook_url: brief('runbook_url'),
}

/**
 * A template that names the clusters that an exporter watched. An alert on `up` needs it, because `up` lacks the labels
 * from --kafka.labels.
 */
export const watchedClusters = `{{ with printf "topk(5, group by (kafka_cluster) (present_over_time(kafka_ha_cluster_reachable{job=%q,namespace=%q,instance=%q,kafka_cluster!=''}[6h])))" $labels.job (or $labels.namespace "") $labels.instance | query | sortByLabel "kafka_cluster" }} It watched{{ range $i, $_ := . }}{{ if $i }},{{ end }} {{ .Labels.kafka_cluster }}{{ end }}.{{ end }}`

/**
 * A template for the link to an alert's runbook while the cluster's own exporters are not scraped. It prefers a running
 * exporter of the same job. Otherwise it links to an earlier one, which responds if only the scrape has failed.
 */
export function runbookOfJob(alert: string): string {
  const info = 'kafka_ha_runbook_info{job=%q,namespace=%q}'
  const labels = '$labels.job (or $labels.namespace "")'
  const query = `topk(1, 2 * ${info} or last_over_time(${info}[7d]))`
  return `{{ range printf "${query}" ${labels} ${labels} | query }}{{ .Labels.url }}#${alert.toLowerCase()}{{ end }}`
}
