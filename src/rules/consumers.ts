/** The alerts about consumer groups that need Prometheus' history. The exporter decides those about lag and loss. */
import { cluster, clusterName, defineAt, group } from './placeholders.ts'
import { topicLabelsRule, unlessIgnored, withTopicLabels } from './routing.ts'
import type { Rule } from './rule.ts'

/** Identifies the decision on an alert about a group. */
export const ofGroup = `${cluster}, alertname, consumergroup, routing_id, agreement`

const deferredRule: Rule = {
  record: 'kafka_ha:alert:deferred_since',
  comment: `
    Prometheus times the wait for a group that is beyond the exporter's limit on alerts, or that only Prometheus
    has seen in use, because the exporter has restarted without a state file.`,
  expr: `
    (
      kafka_ha:alert:deferred_since
      or time() * group by (${ofGroup}) (kafka_ha_alert_deferred_wait_seconds)
    )
    and on (${ofGroup}) (
      kafka_ha_alert_deferred_wait_seconds{reason="too_many"}
      or kafka_ha_alert_deferred_wait_seconds
      and on (${cluster}, consumergroup) kafka_ha:consumergroup_last_use:timestamp_seconds
    )`,
}

export const consumerRules: readonly Rule[] = [
  {
    record: 'kafka_ha:consumergroup_last_use:timestamp_seconds',
    expr: `
      time() + 0 * (
        group by (${cluster}, consumergroup) (
          kafka_consumergroup_members > 0
          or
          max by (${cluster}, consumergroup, topic) (kafka_consumergroup_current_offset_sum)
          !=
          max by (${cluster}, consumergroup, topic) (kafka_consumergroup_current_offset_sum offset 15m)
        )
        and
        group by (${cluster}, consumergroup) (kafka_consumergroup_current_offset_sum offset 15m)
      )
      or
      max by (${cluster}, consumergroup) (
        last_over_time(kafka_ha:consumergroup_last_use:timestamp_seconds[1h])
      )
      > time() - 3 * 86400`,
  },
  deferredRule,
  {
    record: 'kafka_ha:consumergroup_topic:given_up',
    comment: `
      An abandoned topic: the group has members, but none has been assigned this topic for 10 minutes. Its lag
      raises no alert.`,
    expr: `max by (${cluster}, consumergroup, topic) (max_over_time(kafka_ha_consumergroup_assigned_partitions[10m])) == 0`,
  },
  topicLabelsRule,
  {
    record: 'kafka_ha:consumergroup_topic:retention_used',
    comment: `
      The ratio predicts a loss only if Kafka has already deleted records (log start above 0) and retains at least
      1000. Lags under 2 hours are ignored, because they are normal for an hourly consumer.`,
    expr: `
      max by (${cluster}, consumergroup, topic) (
        last_over_time(kafka_ha_consumergroup_retention_used_ratio[2m]) > 0.8
        unless last_over_time(kafka_ha_consumergroup_lag_seconds[2m]) < 7200
        unless on (${cluster}, instance, consumergroup) max by (${cluster}, instance, consumergroup) (last_over_time(kafka_ha_consumergroup_lag_seconds[2m])) < 7200
        unless on (${cluster}, consumergroup, topic) kafka_ha:consumergroup_topic:given_up
        and on (${cluster}, instance, topic, partition) (
          last_over_time(kafka_topic_partition_current_offset[2m])
          - (last_over_time(kafka_topic_partition_oldest_offset[2m]) > 0)
          >= 1000
        )
      )
      and on (${cluster}, consumergroup) kafka_ha:consumergroup_last_use:timestamp_seconds`,
  },
  {
    alert: 'KafkaRecordsAboutToBeLost',
    expr: `
      ${withTopicLabels('kafka_ha:consumergroup_topic:retention_used', 'group')}
      or on (${cluster}, consumergroup)
      -1 * group without (alertname, alertstate, severity, component) (ALERTS{alertname="KafkaRecordsAboutToBeLost",alertstate="firing"})
      and on (${cluster}) present_over_time(kafka_ha:source:blind{source=~"|topology|offsets|groups"}[3m])`,
    for: '5m',
    severity: 'warning',
    component: 'kafka',
    summary: 'Retention is about to delete records that a consumer group has not read.',
    description: `
      {{ if lt $value 0.0 }}${group} of ${clusterName} was about to lose records to retention. Its current state is unknown.{{ else -}}
      ${defineAt}
      ${group} of ${clusterName} has not read {{ $value | humanizePercentage }} of the retained records
      {{- range printf "topk(1, max by (topic) (kafka_ha_consumergroup_retention_used_ratio{consumergroup=%q,%s} unless on (${cluster}, consumergroup, topic) kafka_ha:consumergroup_topic:given_up ${unlessIgnored}))" $labels.consumergroup $at | query }} of topic {{ .Labels.topic }}{{ end }}.
      The oldest records are deleted first. If the disks have room, raise retention.ms or retention.bytes until the group has caught up.
      {{- end }}`,
  },
  {
    record: 'kafka_ha:consumergroup_topic:beyond_end',
    expr: `
      count by (${cluster}, consumergroup, topic) (
        max by (${cluster}, consumergroup, topic, partition) (last_over_time(kafka_consumergroup_lag[2m])) < 0
      )
      and on (${cluster}, consumergroup) kafka_ha:consumergroup_last_use:timestamp_seconds
      unless on (${cluster}, consumergroup, topic) kafka_ha:consumergroup_topic:given_up`,
  },
  {
    alert: 'KafkaCommitsBeyondEnd',
    expr: `
      ${withTopicLabels('kafka_ha:consumergroup_topic:beyond_end', 'topic')}
      or on (${cluster}, consumergroup, topic)
      -1 * group without (alertname, alertstate, severity, component) (ALERTS{alertname="KafkaCommitsBeyondEnd",alertstate="firing"})
      and on (${cluster}) present_over_time(kafka_ha:source:blind{source=~"|topology|offsets|groups"}[3m])`,
    for: '3m',
    severity: 'warning',
    component: 'kafka',
    inhibitedBy: [{ alert: 'KafkaRecordsTruncated', equal: `${cluster}, topic` }],
    summary: 'A committed offset is beyond the log end. Records were lost.',
    description: `
      {{ if lt $value 0.0 }}${group} of ${clusterName} had committed offsets beyond the end of topic {{ $labels.topic }}. Its current state is unknown.{{ else -}}
      {{ $value }} partition{{ if gt $value 1.0 }}s{{ end }} of topic {{ $labels.topic }} in ${clusterName} end{{ if eq $value 1.0 }}s{{ end }} before the offset that ${group} has committed: a disk was replaced, or an unclean election truncated the log. New records may go unread until the group's offsets are reset. Stop its consumers, then reset the offsets as the runbook describes.
      {{- end }}`,
  },
  {
    record: 'kafka_ha:consumergroup_topic:never_committed',
    comment: `
      Present if records arrived over 30 minutes ago, and the group commits in other partitions of the topic but has
      never committed in this one.`,
    expr: `
      count by (${cluster}, consumergroup, topic) (
        max by (${cluster}, consumergroup, topic, partition) (
          kafka_ha_consumergroup_uncommitted_records
          and kafka_ha_consumergroup_uncommitted_records offset 20m
          and kafka_ha_consumergroup_uncommitted_records offset 40m
          and kafka_ha_consumergroup_uncommitted_records offset 1h
          and on (${cluster}, instance, topic, partition)
          (kafka_topic_partition_current_offset offset 30m > kafka_topic_partition_current_offset offset 1h)
        )
      )
      and on (${cluster}, consumergroup, topic) kafka_consumergroup_current_offset_sum`,
  },
  {
    alert: 'KafkaPartitionNeverCommitted',
    comment: `
      A new exporter has no samples from an hour ago; the last part keeps the alert firing meanwhile.
      The rule's input series disappear some seconds before kafka_ha:source:blind appears.`,
    expr: `
      ${withTopicLabels('kafka_ha:consumergroup_topic:never_committed', 'topic')}
      or on (${cluster}, consumergroup, topic)
      -1 * group without (alertname, alertstate, severity, component) (ALERTS{alertname="KafkaPartitionNeverCommitted",alertstate="firing"})
      and on (${cluster}) present_over_time(kafka_ha:source:blind{source=~"|topology|offsets|groups"}[3m])
      or on (${cluster}, consumergroup, topic)
      -1 * group without (alertname, alertstate, severity, component) (ALERTS{alertname="KafkaPartitionNeverCommitted",alertstate="firing"})
      and on (${cluster}, consumergroup, topic) (
        kafka_ha_consumergroup_uncommitted_records > 0 unless kafka_ha_consumergroup_uncommitted_records offset 1h
      )`,
    for: '5m',
    keepFiringFor: '2m',
    severity: 'warning',
    component: 'kafka',
    summary: 'A consumer group has never committed in an assigned partition.',
    description: `
      {{ if lt $value 0.0 }}${group} of ${clusterName} had never committed in a partition of topic {{ $labels.topic }}. Its current state is unknown.{{ else -}}
      ${group} of ${clusterName} has committed nothing in {{ $value }} partition{{ if gt $value 1.0 }}s{{ end }} of topic {{ $labels.topic }} for an hour, although a member is assigned and records have arrived. Check the consumer's log for a failing record.
      {{- end }}`,
  },
]
