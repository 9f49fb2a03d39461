/** The annotations that print the exporter's texts. The value of an alert is the id of its texts. */
import { clusterName } from './placeholders.ts'

/** The exporter splits a text into pieces, because Prometheus may limit the length of a label. */
function lookup(family: string, matcher = '', otherwise = ''): string {
  const series = `${family}{text_id='%.0f'${matcher && `,${matcher}`}}`
  const fallback = otherwise && `{{ else }}${otherwise}`
  return `{{ range printf "max by (piece, text) (${series})" $value | query | sortByLabel "piece" }}{{ .Labels.text }}${fallback}{{ end }}`
}

const part = (annotation: string): string => lookup('kafka_ha_alert_text', `annotation='${annotation}'`)
const brief = (annotation: string): string => lookup('kafka_ha_alert_brief', `annotation='${annotation}'`)

/** The problem with all steps, for templates that print nothing else. */
export const descriptionOf = (withoutText: string): string =>
  `${clusterName}: ${lookup('kafka_ha_alert_text', "annotation!='incident_url'", withoutText)}`

export const lookups = {
  problem: brief('problem'),
  first_steps: brief('first_steps'),
  ended: brief('ended'),
  affected: part('affected'),
  steps: part('steps'),
  steps_at: `{{ range printf "max(kafka_ha_alert_text_timestamp_seconds{text_id='%.0f'})" $value | query }}{{ .Value | humanizeTimestamp | printf "%.19s" }} UTC{{ end }}`,
  incident_url: part('incident_url'),
  /** The page of a consumer group for an alert about one, and else the status page. */
  page_url: lookup('kafka_ha_alert_link'),
  runbook_url: brief('runbook_url'),
}
