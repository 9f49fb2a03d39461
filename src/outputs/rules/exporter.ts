/** The alerts about a running exporter. */
import { fired } from './fired.ts'
import { cluster, clusterName, group } from './placeholders.ts'
import type { Alerting } from './rule.ts'

/** A series' newest sample, also after a missed scrape. */
const recent = (metric: string): string => `last_over_time(${metric}[2m])`
const isZero = (metric: string): string => `min by (${cluster}, instance) (${recent(metric)}) == 0`
const theExporter = `${clusterName}: The exporter at {{ $labels.instance }}`
const warning = { severity: 'warning', component: 'exporter' } as const
const lastSuccess = recent('kafka_ha_source_last_success_timestamp_seconds')

export const exporterRules: readonly Alerting[] = [
  {
    alert: 'KafkaHaSourceStale',
    comment: `
      Fires when a source has returned no data for longer than its maximum age. The age is measured against the same
      exporter's newest success, so clock skew does not matter. A source that never worked, or not for a day, is left out.
      So is a cluster without a controller, because some sources cannot work then.`,
    expr: `
      (
        max without (source) (${lastSuccess})
        - ignoring (source) group_right () (${lastSuccess} > 0)
        > ${recent('kafka_ha_source_max_age_seconds')} < 86400
      )
      unless on (${cluster}) max by (${cluster}) (${recent('kafka_ha_controller_up')}) == 0`,
    for: '2m',
    ...warning,
    summary: "An exporter's source is stale.",
    description: `${theExporter} has had no usable data from its source {{ $labels.source }} for {{ $value | humanizeDuration }}. The metrics that depend on it are absent. Its log has the error.`,
  },
  {
    alert: 'KafkaHaLogNotRead',
    comment: 'Fires when an exporter cannot read a log file on its own disk.',
    expr: isZero('kafka_ha_log_file_up{log_origin=""}'),
    for: '5m',
    ...warning,
    summary: 'An exporter cannot read log files.',
    description: `${theExporter} cannot read a log file that it follows. Its status page has the path and the error.`,
  },
  {
    alert: 'KafkaHaLogsBehind',
    comment: 'Fires when over 10 MB of logs stay unread. A backlog after a restart clears in seconds per gigabyte.',
    expr: `sum by (${cluster}, instance) (${recent('kafka_ha_log_file_lag_bytes')}) > 10e6`,
    for: '5m',
    ...warning,
    summary: 'An exporter cannot keep up with the logs that it follows.',
    description: `${theExporter} has {{ $value | humanize1024 }}B of unread logs. Events are counted late, and are lost if rotation deletes them first. Give the exporter more CPU, or find out what fills the logs.`,
  },
  {
    alert: 'KafkaHaStateFileUnusable',
    comment: 'Fires when an exporter cannot use its --state.file.',
    expr: isZero('kafka_ha_state_file_up'),
    for: '5m',
    ...warning,
    summary: 'An exporter cannot use its state file.',
    description: `${theExporter} does not save its state, so a restart can end its alerts early. Its log has the error.`,
  },
  {
    alert: 'KafkaHaGroupHistoryLost',
    comment: `
      Fires when a consumer group is over its limit and was in use within 6 hours, but no running exporter has seen it in use.
      After a restart without a state file, an exporter takes such a group for abandoned, and starts no alert about it.
      This alert fires until the group is within its limit or deleted, or an exporter has seen its consumers.`,
    expr: `
      max by (${cluster}, consumergroup) (${recent('kafka_ha_consumergroup_over_limit')}) == 1
      and (
        min by (${cluster}, consumergroup) (last_over_time(kafka_ha_consumergroup_in_use[6h]))
        or group by (${cluster}, consumergroup) (${fired('KafkaHaGroupHistoryLost')})
      ) == 1
      unless on (${cluster}, consumergroup) kafka_ha_consumergroup_in_use`,
    for: '5m',
    ...warning,
    summary: 'A consumer group is over its limit, and an exporter has forgotten that it was in use.',
    description: `${clusterName}: Consumer group ${group} is over its limit, and has had no consumers since the exporter restarted without its state. The exporter starts no alert for it. Check its consumers, and give the exporter a --state.file that outlasts a restart.`,
  },
  {
    alert: 'KafkaHaConfigReloadFailed',
    comment: "Fires when an exporter's last reload has failed.",
    expr: isZero('kafka_ha_config_last_reload_successful'),
    for: '5m',
    ...warning,
    summary: 'An exporter could not reload its configuration.',
    description: `${theExporter} rejected its new configuration, and may not start with it. Its log has the error.`,
  },
]
