/** The optional rules for the canary's error budget. */
import { canaryObjective, cluster, clusterName } from './placeholders.ts'
import type { PrometheusRule } from './rule.ts'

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
