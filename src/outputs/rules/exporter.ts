/** The alerts about one exporter process. */
import { cluster, defineAt, exporter, target, singleBraces } from './placeholders.ts'
import type { PrometheusRule } from './rule.ts'

export const exporterRules: readonly PrometheusRule[] = [
  {
    alert: 'KafkaHaSourceStale',
    comment: `
      A source's age is measured against the same exporter's newest success, so scrape delay and clock skew do not
      matter. The alert ignores sources that never worked (such as a disallowed four-letter word) or have been idle
      for a day. It does not begin while the controller is down, because some sources cannot work then.`,
    expr: `
      (
        max without (source) (last_over_time(kafka_ha_source_last_success_timestamp_seconds[2m]))
        - ignoring (source) group_right ()
        (last_over_time(kafka_ha_source_last_success_timestamp_seconds[2m]) > 0)
        > last_over_time(kafka_ha_source_max_age_seconds[2m])
        < 86400
      )
      unless on (${cluster})
      max by (${cluster}) (last_over_time(kafka_ha_controller_up[2m])) == 0
      or on (${cluster}, instance, source)
      -1 * max without (alertname, alertstate, severity) (
        ALERTS{alertname="KafkaHaSourceStale",alertstate="firing"} and on (${cluster}, instance, source) kafka_ha_source_up == 0
        or ALERTS{alertname="KafkaHaSourceStale",alertstate="firing"}
        and on (${exporter}, instance) up == 0
        unless on (${target}, instance) up == 1
        unless on (${cluster}) kafka_ha:cluster:removed == 1
      )`,
    for: '2m',
    severity: 'warning',
    component: 'exporter',
    summary: "An exporter's source is stale.",
    description: `
      {{ if lt $value 0.0 }}Source {{ $labels.source }} of {{ $labels.instance }}{{ with $labels.kafka_cluster }} ({{ . }}){{ end }} has not recovered. Check that exporter's log.{{ else -}}
      ${defineAt}
      Source {{ $labels.source }} of {{ $labels.instance }}{{ with $labels.kafka_cluster }} ({{ . }}){{ end }} last returned usable data {{ $value | humanizeDuration }} ago. The metrics that depend on it are absent.
      {{- range printf "topk(1, sum by (target, reason) (increase(kafka_ha_source_errors_total{source=%q,instance=%q,%s}[5m])) > 0)" $labels.source $labels.instance $at | query }} Reason: {{ .Labels.reason | reReplaceAll "_" " " | reReplaceAll "^(refused|closed|timeout)$" "connection $1" | reReplaceAll "^(tls|auth|protocol|dns)$" "$1 error" }}{{ with .Labels.target }} at {{ . }}{{ end }}.{{ end }}
      Check the exporter's log.
      {{- end }}`,
  },
  {
    alert: 'KafkaHaLogNotRead',
    comment: 'Fires when an exporter cannot read a log file on its own disk.',
    expr: `
      count by (${cluster}, instance) (last_over_time(kafka_ha_log_file_up{log_origin=""}[2m]) == 0) > 0
      or -1 * group by (${cluster}, instance) (ALERTS{alertname="KafkaHaLogNotRead",alertstate="firing"})
      and on (${exporter}, instance) up == 0
      unless on (${target}, instance) up == 1
      unless on (${cluster}) kafka_ha:cluster:removed == 1`,
    for: '5m',
    severity: 'warning',
    component: 'exporter',
    summary: 'An exporter cannot read log files.',
    description: `
      {{ if lt $value 0.0 }}{{ $labels.instance }}{{ with $labels.kafka_cluster }} ({{ . }}){{ end }} could not read logs that it follows, and is down now.{{ else -}}
      ${defineAt}
      {{ $labels.instance }}{{ with $labels.kafka_cluster }} ({{ . }}){{ end }} cannot read some of the log files that it follows: {{ $value }}
      {{- with printf "topk(3, kafka_ha_log_file_up{instance=%q,%s} == 0)" $labels.instance $at | query | sortByLabel "file" }} ({{ range $i, $one := . }}{{ if $i }}, {{ end }}{{ .Labels.file | ${singleBraces} }}{{ end }}){{ end }}.
      Correct the path or the permissions. The exporter's log has the error.
      {{- end }}`,
  },
  {
    alert: 'KafkaHaLogsBehind',
    comment: `A backlog after a restart or --logs.from-start clears in seconds per gigabyte, well within 'for'.`,
    expr: `
      sum by (${cluster}, instance) (last_over_time(kafka_ha_log_file_lag_bytes[2m])) > 10e6
      or -1 * group by (${cluster}, instance) (ALERTS{alertname="KafkaHaLogsBehind",alertstate="firing"})
      and on (${exporter}, instance) up == 0
      unless on (${target}, instance) up == 1
      unless on (${cluster}) kafka_ha:cluster:removed == 1`,
    for: '5m',
    severity: 'warning',
    component: 'exporter',
    summary: 'An exporter cannot keep up with the logs that it follows.',
    description: `
      {{ if lt $value 0.0 }}{{ $labels.instance }}{{ with $labels.kafka_cluster }} ({{ . }}){{ end }} could not keep up with the logs that it follows, and is down now.{{ else -}}
      {{ $labels.instance }}{{ with $labels.kafka_cluster }} ({{ . }}){{ end }} has {{ $value | humanize1024 }}B of unread logs. Events are counted late, and are lost if rotation deletes them first.
      Give the exporter more CPU, or find out what fills the logs.
      {{- end }}`,
  },
  {
    alert: 'KafkaHaStateFileUnusable',
    comment: 'Fires when an exporter cannot use its --state.file.',
    expr: `
      min by (${cluster}, instance) (last_over_time(kafka_ha_state_file_up[2m])) == 0
      or -1 * group by (${cluster}, instance) (ALERTS{alertname="KafkaHaStateFileUnusable",alertstate="firing"})
      and on (${exporter}, instance) up == 0
      unless on (${target}, instance) up == 1
      unless on (${cluster}) kafka_ha:cluster:removed == 1`,
    for: '5m',
    severity: 'warning',
    component: 'exporter',
    summary: 'An exporter cannot use its state file.',
    description: `
      {{ $labels.instance }}{{ with $labels.kafka_cluster }} ({{ . }}){{ end }} does not save its state. After a restart in an outage it would not know which broker to start first.
      Its status page and its log show the file, the cause and the fix.`,
  },
  {
    alert: 'KafkaHaConfigReloadFailed',
    comment: 'Fires when the last reload of an exporter has failed.',
    expr: `
      min by (${cluster}, instance) (last_over_time(kafka_ha_config_last_reload_successful[2m])) == 0
      or -1 * group by (${cluster}, instance) (ALERTS{alertname="KafkaHaConfigReloadFailed",alertstate="firing"})
      and on (${exporter}, instance) up == 0
      unless on (${target}, instance) up == 1`,
    for: '5m',
    severity: 'warning',
    component: 'exporter',
    summary: 'An exporter could not reload its configuration.',
    description: `
      The exporter at {{ $labels.instance }} ({{ or $labels.kafka_cluster $labels.job }}) rejected its new configuration{{ if lt $value 0.0 }}, and is down now{{ else }} and still uses the previous one{{ end }}.
      It may not start with this configuration. Its log has the error.`,
  },
]
