/** The series that earlier rules recorded. No alert reads them, but users' own rules and dashboards may. */
import { cluster, replica, runbookUrl } from './placeholders.ts'
import type { PrometheusRule } from './rule.ts'

const ofTopic = `${cluster}, consumergroup, topic`

export const deprecatedRules: readonly PrometheusRule[] = [
  {
    record: 'kafka_ha:runbooks:info',
    expr: 'vector(1)',
    labels: { url: runbookUrl },
  },
  {
    record: 'kafka_ha:exporter_trouble:overdue',
    expr: `
      kafka_ha_trouble_overdue
      unless (
        kafka_ha_trouble_overdue == 1
        and on (${cluster}, trouble, broker, kind) present_over_time(kafka_ha_trouble_planned[2m])
        unless present_over_time(kafka_ha_trouble_planned[2m])
      )`,
  },
  {
    record: 'kafka_ha:trouble:overdue',
    expr: `
      (
        max by (${cluster}, trouble, broker, kind) (
          kafka_ha:exporter_trouble:overdue{trouble=~"leaderless|under_min_isr|broker_unregistered|writes_stalled|broker_degraded|under_replicated"}
        ) == 1
        or
        min by (${cluster}, trouble, broker, kind) (
          kafka_ha:exporter_trouble:overdue{trouble!~"leaderless|under_min_isr|broker_unregistered|writes_stalled|broker_degraded|under_replicated"}
        ) == 1
        or
        max by (${cluster}, trouble, broker, kind) (kafka_ha_trouble_seconds unless kafka_ha_trouble_overdue)
        >= 60
        or
        min by (${cluster}, trouble, broker, kind) (kafka_ha_trouble_seconds{trouble="broker_down"}) > 0
        and present_over_time(kafka_ha:trouble:overdue{trouble="broker_down"}[90s])
        unless on (${cluster}, trouble, broker, kind) kafka_ha_trouble_planned
        or
        kafka_ha:trouble:overdue
        unless on (${cluster}) kafka_ha:cluster:retired
        unless (
          kafka_ha:trouble:overdue{broker!=""}
          and on (${cluster}) (
            kafka_ha_source_up{source="topology"} == 1 and on (${cluster}, instance) kafka_ha_broker_expected
          )
          unless on (${cluster}, broker) present_over_time(kafka_ha_broker_expected[2m])
        )
        unless (
          kafka_ha:trouble:overdue
          and on (${cluster}) kafka_ha:cluster:healthy
          unless on (${cluster}, trouble, broker, kind) present_over_time(kafka_ha_trouble_seconds[5m])
          unless (kafka_ha:trouble:overdue{trouble="writes_stalled"} and on (${cluster}) kafka_ha_source_up{source="offsets"})
          unless (kafka_ha:trouble:overdue{kind="zookeeper"} and on (${cluster}) kafka_ha_source_up{source="zookeeper"})
          unless (
            kafka_ha:trouble:overdue{trouble=~"quorum_lost|controller_down",kind!="zookeeper"}
            and on (${cluster}) kafka_ha_source_up{source="quorum"}
          )
        )
      )
      unless (
        min by (${cluster}, trouble, broker, kind) (kafka_ha_trouble_seconds{trouble!~"leaderless|under_min_isr|broker_unregistered|writes_stalled|broker_degraded|under_replicated"})
        == 0
        or
        max by (${cluster}, trouble, broker, kind) (kafka_ha_trouble_seconds) == 0
        unless max by (${cluster}, trouble, broker, kind) (
          last_over_time(kafka_ha_trouble_seconds{trouble=~"writes_stalled|broker_degraded"}[2m])
        ) > 0
      )`,
  },
  {
    record: 'kafka_ha:next_step:info',
    expr: `
      label_replace(label_replace(label_replace(label_replace(label_replace(label_replace(label_join(
        label_replace(label_replace(label_replace(label_replace(
          max by (${cluster}, order, action, kind, target, reason) (
            kafka_ha_next_step
            and on (${cluster}, instance) topk by (${cluster}) (
              1,
              sum by (${cluster}, instance) (
                kafka_ha_broker_up + 0.01 or 0.001 * kafka_ha_trouble_planned or 0 * kafka_ha_next_step
              )
            )
          ),
          "step", "Step $1:", "order", "(.+)"),
          "reason", "$1 $2", "reason", "(.+)_(.+)"),
          "reason", "$1 $2", "reason", "(.+)_(.+)"),
          "why", "($1)", "reason", "(.+)"),
        "step", " ", "step", "action", "kind", "target", "why"),
        "step", "$1: wait for $2", "step", "(.+?): wait (.+)"),
        "step", "$1: make room on $2", "step", "(.+?): make_room (.+)"),
        "step", "$1: bring back $2", "step", "(.+?): bring_back (.+)"),
        "step", "$1: replace the controller, $2", "step", "(.+?): replace_controller (.+)"),
        "step", "$1: check $2", "step", "(.+?): check_broker (.+)"),
        "step", "$1: $2 the $3 of $4", "step", "(.+?): (check|replace|remove|raise|elect|reorder)_(.+?) (.+)")
      or
      label_replace(
        max by (${cluster}, broker) (kafka_ha_broker_up) == 0
        unless on (${cluster}) kafka_ha_trouble_overdue,
        "step", "Broker $1 is down", "broker", "(.+)")`,
  },
  {
    record: 'kafka_ha:advice:info',
    expr: `
      max by (${cluster}, advice) (
        kafka_ha_advice_info
        and on (${cluster}, instance) topk by (${cluster}) (
          1,
          sum by (${cluster}, instance) (
            kafka_ha_broker_up + 0.01 or 0.001 * kafka_ha_trouble_planned or 0 * kafka_ha_advice_info
          )
        )
      )`,
  },
  {
    record: 'kafka_ha:topic:truncated',
    expr: `group by (${cluster}, topic) (increase(kafka_ha_truncated_records_total[5m]) > 0)`,
  },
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
  {
    record: 'kafka_ha:consumergroup_topic:given_up',
    expr: `max by (${cluster}, consumergroup, topic) (max_over_time(kafka_ha_consumergroup_assigned_partitions[10m])) == 0`,
  },
  {
    record: 'kafka_ha:consumergroup_topic:labels',
    expr: `
      topk by (${ofTopic}) (1,
        kafka_ha:consumergroup_topic:labels
        and on (${ofTopic}, routing_id) present_over_time(kafka_ha_alert_topic_labels[3m])
        or on (${ofTopic})
        group without (${replica}) (kafka_ha_alert_topic_labels)
        or on (${ofTopic})
        kafka_ha:consumergroup_topic:labels
        and on (${cluster}) present_over_time(kafka_ha:source:blind{source=~"|topology|offsets|groups"}[3m])
      )`,
  },
  {
    record: 'kafka_ha:consumergroup_topic:retention_used',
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
    record: 'kafka_ha:consumergroup_topic:beyond_end',
    expr: `
      count by (${cluster}, consumergroup, topic) (
        max by (${cluster}, consumergroup, topic, partition) (last_over_time(kafka_consumergroup_lag[2m])) < 0
      )
      and on (${cluster}, consumergroup) kafka_ha:consumergroup_last_use:timestamp_seconds
      unless on (${cluster}, consumergroup, topic) kafka_ha:consumergroup_topic:given_up`,
  },
  {
    record: 'kafka_ha:consumergroup_topic:never_committed',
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
]
