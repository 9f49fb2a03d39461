# Records kafka-ha-exporter's series under the names and labels of kafka-lag-exporter, klag-exporter and Grafana Alloy's kafka_exporter,
# so that their dashboards and alerts keep working. Remove the group that you do not need.
# Differences: docs/migration.md. Tests: alerts/tests.
#
# Give the exporter the cluster's old name: --kafka.labels cluster_name=NAME,kafka_cluster=NAME. The recorded series keep
# kafka_cluster and the other labels that identify a cluster.
# Switch the old exporter off before you load this file, or sums count everything twice.
groups:
  - name: lag-exporters
    rules:
      - record: kafka_partition_latest_offset
        expr: max by (job, namespace, cluster, kafka_cluster, cluster_name, topic, partition) (kafka_topic_partition_current_offset)
      - record: kafka_partition_earliest_offset
        expr: max by (job, namespace, cluster, kafka_cluster, cluster_name, topic, partition) (kafka_topic_partition_oldest_offset)
      - record: kafka_consumergroup_group_offset
        expr: |
          max by (job, namespace, cluster, kafka_cluster, cluster_name, group, topic, partition) (
            label_replace(kafka_consumergroup_current_offset, "group", "$1", "consumergroup", "(.+)")
          )
      - record: kafka_consumergroup_group_lag
        expr: |
          max by (job, namespace, cluster, kafka_cluster, cluster_name, group, topic, partition) (
            label_replace(kafka_consumergroup_lag, "group", "$1", "consumergroup", "(.+)")
          )
      - record: kafka_consumergroup_group_lag_seconds
        expr: |
          max by (job, namespace, cluster, kafka_cluster, cluster_name, group, topic, partition) (
            label_replace(kafka_ha_consumergroup_lag_seconds, "group", "$1", "consumergroup", "(.+)")
          )
      - record: kafka_consumergroup_group_topic_sum_lag
        expr: |
          max by (job, namespace, cluster, kafka_cluster, cluster_name, group, topic) (
            label_replace(kafka_consumergroup_lag_sum, "group", "$1", "consumergroup", "(.+)")
          )
      - record: kafka_consumergroup_group_sum_lag
        expr: sum by (job, namespace, cluster, kafka_cluster, cluster_name, group) (kafka_consumergroup_group_topic_sum_lag)
      - record: kafka_consumergroup_group_max_lag
        expr: max by (job, namespace, cluster, kafka_cluster, cluster_name, group) (kafka_consumergroup_group_lag)
      - record: kafka_consumergroup_group_max_lag_seconds
        expr: max by (job, namespace, cluster, kafka_cluster, cluster_name, group) (kafka_consumergroup_group_lag_seconds)
      - record: kafka_consumergroup_poll_time_ms
        expr: max by (job, namespace, cluster, kafka_cluster, cluster_name) (1000 * kafka_ha_source_duration_seconds{source="groups"})

      # Only klag-exporter has the following series. A held commit may be far below a fresh log start offset.
      - record: kafka_consumergroup_group_retention_margin
        expr: |
          kafka_consumergroup_group_offset
          - on (job, namespace, cluster, kafka_cluster, cluster_name, topic, partition) group_left ()
          kafka_partition_earliest_offset
          unless on (job, namespace, cluster, kafka_cluster, cluster_name, group)
          label_replace(kafka_ha_consumergroup_held_age_seconds, "group", "$1", "consumergroup", "(.+)")
      # A held offset does not show that no records were lost.
      - record: kafka_consumergroup_group_messages_lost
        # Not computed from the log start offset: that may be fresher than the committed offset, and would count consumed records as lost.
        expr: |
          max by (job, namespace, cluster, kafka_cluster, cluster_name, group, topic, partition) (
            label_replace(
              kafka_ha_consumergroup_lost_records
              or 0 * kafka_consumergroup_current_offset
              unless ignoring (topic, partition) kafka_ha_consumergroup_held_age_seconds,
              "group", "$1", "consumergroup", "(.+)"
            )
          )
      - record: kafka_consumergroup_group_lag_retention_ratio
        expr: |
          max by (job, namespace, cluster, kafka_cluster, cluster_name, group, topic, partition) (
            label_replace(100 * kafka_ha_consumergroup_retention_used_ratio, "group", "$1", "consumergroup", "(.+)")
          )
      - record: kafka_consumergroup_group_state
        expr: |
          max by (job, namespace, cluster, kafka_cluster, cluster_name, group) (
            label_replace(
              1 * kafka_ha_consumergroup_state{state="PreparingRebalance"}
              or 2 * kafka_ha_consumergroup_state{state="CompletingRebalance"}
              or 3 * kafka_ha_consumergroup_state{state="Stable"}
              or 4 * kafka_ha_consumergroup_state{state="Dead"}
              or 5 * kafka_ha_consumergroup_state{state="Empty"}
              or 6 * kafka_ha_consumergroup_state{state="Assigning"}
              or 7 * kafka_ha_consumergroup_state{state="Reconciling"}
              or 0 * kafka_ha_consumergroup_state,
              "group", "$1", "consumergroup", "(.+)"
            )
          )
      - record: kafka_lag_exporter_scrape_duration_seconds
        expr: max by (job, namespace, cluster, kafka_cluster, cluster_name) (kafka_ha_source_duration_seconds{source="groups"})
      - record: kafka_lag_exporter_up
        expr: max by (job, namespace, cluster, kafka_cluster, cluster_name) (kafka_ha_source_up{source="groups"})
      - record: kafka_lag_exporter_last_update_timestamp_seconds
        expr: |
          max by (job, namespace, cluster, kafka_cluster, cluster_name) (
            kafka_ha_source_last_success_timestamp_seconds{source="groups"}
          )
      - record: kafka_lag_exporter_data_loss_partitions_total
        expr: sum by (job, namespace, cluster, kafka_cluster, cluster_name) (kafka_consumergroup_group_messages_lost > bool 0)

  # These rules keep all labels, so that Grafana's `kafka_consumergroup_lag or kafka_consumergroup_uncommitted_offsets` counts each partition once.
  - name: grafana-alloy
    rules:
      - record: kafka_consumergroup_uncommitted_offsets
        expr: kafka_consumergroup_lag
      - record: kafka_consumergroup_uncommitted_offsets_sum
        expr: kafka_consumergroup_lag_sum
      - record: kafka_consumer_lag_millis
        expr: 1000 * kafka_ha_consumergroup_lag_seconds
