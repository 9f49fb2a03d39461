/** Times the alerts about consumer groups that the exporter defers to Prometheus. */
import { cluster } from './placeholders.ts'
import type { PrometheusRule } from './rule.ts'

/** Identifies the decision on an alert about a group. */
export const ofGroup = `${cluster}, alertname, consumergroup, topic, routing_id, agreement`

export const deferralRules: readonly PrometheusRule[] = [
  {
    record: 'kafka_ha:consumergroup_in_use:timestamp_seconds',
    comment: `
      When an exporter last decided that the group is in use, or 0 if the last decision was that it is not.
      It is kept for 3 days, for an exporter that has restarted without a state file.`,
    expr: `
      time() * max by (${cluster}, consumergroup) (kafka_ha_consumergroup_in_use)
      or
      max by (${cluster}, consumergroup) (
        last_over_time(kafka_ha:consumergroup_in_use:timestamp_seconds[1h])
      )
      > time() - 3 * 86400`,
  },
  {
    record: 'kafka_ha:alert:deferred_since',
    comment: `
      Prometheus times the wait for a group that is beyond the exporter's limit on alerts, or that only an earlier
      exporter process has seen in use.`,
    expr: `
      (
        kafka_ha:alert:deferred_since
        or time() * group by (${ofGroup}) (kafka_ha_alert_deferred_wait_seconds)
      )
      and on (${ofGroup}) (
        kafka_ha_alert_deferred_wait_seconds{reason="too_many"}
        or kafka_ha_alert_deferred_wait_seconds{reason="unused"}
        and on (${cluster}, consumergroup) kafka_ha:consumergroup_in_use:timestamp_seconds > 0
      )`,
  },
]
