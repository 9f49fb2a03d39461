/** The alerts on trends, which need hours or days of Prometheus' history. */
import { canaryObjective, cluster, clusterName, logDir } from './placeholders.ts'
import type { PrometheusRule } from './rule.ts'

export const diskRules: readonly PrometheusRule[] = [
  {
    alert: 'KafkaDiskFullSoon',
    comment: `
      Fires with the exporter's decision, and sooner in two cases.
      First: under 20 % is free, and under half of yesterday's free space (which excludes
      volumes that are always nearly full). Second: the 6-hour and 1-hour trends have both predicted a full disk for
      an hour, and the volume is over half full (which excludes a new broker). The alert resolves when an exporter
      with enough history sees no danger, or when the directory or the broker is removed.`,
    expr: `
      max by (${cluster}, broker, log_dir) (kafka_ha_log_dir_usable_bytes < 0.2 * kafka_ha_log_dir_total_bytes)
      < 0.5 * min by (${cluster}, broker, log_dir) (min_over_time(kafka_ha_log_dir_usable_bytes[1d] offset 4h))
      or
      max by (${cluster}, broker, log_dir) (
        kafka_ha_log_dir_usable_bytes < 0.5 * kafka_ha_log_dir_total_bytes
        and max_over_time(predict_linear(kafka_ha_log_dir_usable_bytes[6h], 86400)[1h:5m]) < 0
        and max_over_time(predict_linear(kafka_ha_log_dir_usable_bytes[1h], 86400)[1h:5m]) < 0
        and present_over_time(kafka_ha_log_dir_usable_bytes[2h] offset 4h)
      )
      or
      max by (${cluster}, broker, log_dir) (kafka_ha_log_dir_usable_bytes)
      and on (${cluster}, broker, log_dir) kafka_ha_alert_state{alertname="KafkaDiskFullSoon"} > 0
      or
      -1 * group by (${cluster}, broker, log_dir) (ALERTS{alertname="KafkaDiskFullSoon",alertstate="firing"})
      unless on (${cluster}, broker, log_dir) (
        kafka_ha_log_dir_usable_bytes >= 0.5 * kafka_ha_log_dir_total_bytes
        or kafka_ha_log_dir_usable_bytes and present_over_time(kafka_ha_log_dir_usable_bytes[2h] offset 4h)
      )
      unless (
        group by (${cluster}, broker, log_dir) (ALERTS{alertname="KafkaDiskFullSoon",alertstate="firing"})
        and on (${cluster}, broker) kafka_ha_log_dir_online
        unless on (${cluster}, broker, log_dir) kafka_ha_log_dir_online
      )
      unless on (${cluster}) kafka_ha:cluster:retired
      unless on (${cluster}, broker) (
        group by (${cluster}, broker) (ALERTS{alertname="KafkaDiskFullSoon",alertstate="firing"})
        and on (${cluster}) (kafka_ha:cluster:healthy unless on (${cluster}) present_over_time(kafka_ha:source:blind{source=~"|disks"}[3m]))
        unless on (${cluster}, broker) kafka_ha_log_dir_online
      )`,
    for: '5m',
    keepFiringFor: '15m',
    severity: 'warning',
    component: 'kafka',
    summary: "A broker's disk will be full within a day.",
    description: `
      {{ if lt $value 0.0 }}The volume of ${logDir} on broker {{ $labels.broker }} of ${clusterName} was filling up. Its current state is unknown.{{ else -}}
      At the current rate, the volume of ${logDir} on broker {{ $labels.broker }} of ${clusterName} will be full within a day; {{ $value | humanize1024 }}B are free.
      The broker then takes the directory offline, or stops. Enlarge the volume, or shorten the retention of the largest topics, which also deletes unread records. On a tiered topic, shorten only the local retention. Leave compacted and internal topics alone.
      {{- end }}`,
  },
]

export const canarySloRules: readonly PrometheusRule[] = [
  {
    record: 'kafka_ha:canary_objective:ratio',
    comment: 'For your own rules and dashboards.',
    expr: `vector(${canaryObjective})`,
  },
  {
    record: 'kafka_ha:canary_burn_rate:5m',
    comment: `
      At a rate of 1, the budget lasts exactly 30 days. The best exporter counts, so one exporter's network burns no
      budget.`,
    expr: `
      min by (${cluster}) (
        sum by (${cluster}, instance) (rate(kafka_ha_canary_failures_total[5m]))
        / (sum by (${cluster}, instance) (rate(kafka_ha_canary_records_total[5m])) > 0)
      )
      / (1 - ${canaryObjective})`,
  },
  {
    alert: 'KafkaErrorBudgetBurning',
    comment: `
      Fires if 2 % of the budget is spent in an hour, 5 % in 6 hours, or 10 % in 3 days, and a short window shows
      that failures continue. Time without samples burns nothing. An average would mistake one failover in a new
      canary's first minutes for a bad hour. It is a warning, because an outage already pages through its own alert.`,
    expr: `
      sum_over_time(kafka_ha:canary_burn_rate:5m[1h]) / 60 > 14.4 and kafka_ha:canary_burn_rate:5m > 14.4
      or
      sum_over_time(kafka_ha:canary_burn_rate:5m[6h]) / 360 > 6 and avg_over_time(kafka_ha:canary_burn_rate:5m[30m]) > 6
      or
      sum_over_time(kafka_ha:canary_burn_rate:5m[3d]) / 4320 > 1 and avg_over_time(kafka_ha:canary_burn_rate:5m[6h]) > 1`,
    for: '2m',
    severity: 'warning',
    component: 'kafka',
    summary: 'Failed writes are using up the error budget.',
    description: `
      Canary writes to ${clusterName} fail at least {{ printf "%.1f" $value }} times as often as the availability objective allows.
      The dashboard for brokers shows the failures by broker and reason.`,
  },
]
