rule_files: [../lag-exporters.rules.yaml]
evaluation_interval: 15s
group_eval_order:
  - lag-exporters
  - grafana-alloy

tests:
  - name: 'every series of the lag exporters is recorded, once for two exporters of one cluster'
    interval: 15s
    input_series:
      - series: 'kafka_ha_consumergroup_lost_records{job="k",instance="a",cluster_name="pay",consumergroup="g",topic="t",partition="1"}'
        values: '5x9'
      - series: 'kafka_topic_partition_current_offset{job="k",instance="a",cluster_name="pay",topic="t",partition="0"}'
        values: '100x9'
      - series: 'kafka_topic_partition_current_offset{job="k",instance="b",cluster_name="pay",topic="t",partition="0"}'
        values: '100x9'
      - series: 'kafka_topic_partition_current_offset{job="k",instance="a",cluster_name="pay",topic="t",partition="1"}'
        values: '90x9'
      - series: 'kafka_topic_partition_oldest_offset{job="k",instance="a",cluster_name="pay",topic="t",partition="0"}'
        values: '20x9'
      - series: 'kafka_topic_partition_oldest_offset{job="k",instance="a",cluster_name="pay",topic="t",partition="1"}'
        values: '50x9'
      - series: 'kafka_consumergroup_current_offset{job="k",instance="a",cluster_name="pay",consumergroup="g",topic="t",partition="0"}'
        values: '60x9'
      - series: 'kafka_consumergroup_current_offset{job="k",instance="b",cluster_name="pay",consumergroup="g",topic="t",partition="0"}'
        values: '60x9'
      - series: 'kafka_consumergroup_current_offset{job="k",instance="a",cluster_name="pay",consumergroup="g",topic="t",partition="1"}'
        values: '45x9'
      - series: 'kafka_consumergroup_lag{job="k",instance="a",cluster_name="pay",consumergroup="g",topic="t",partition="0"}'
        values: '40x9'
      - series: 'kafka_consumergroup_lag{job="k",instance="a",cluster_name="pay",consumergroup="g",topic="t",partition="1"}'
        values: '45x9'
      - series: 'kafka_consumergroup_lag_sum{job="k",instance="a",cluster_name="pay",consumergroup="g",topic="t"}'
        values: '85x9'
      - series: 'kafka_consumergroup_lag_sum{job="k",instance="b",cluster_name="pay",consumergroup="g",topic="t"}'
        values: '85x9'
      - series: 'kafka_consumergroup_lag_sum{job="k",instance="a",cluster_name="pay",consumergroup="g",topic="u"}'
        values: '5x9'
      - series: 'kafka_ha_consumergroup_lag_seconds{job="k",instance="a",cluster_name="pay",consumergroup="g",topic="t",partition="0"}'
        values: '7x9'
      - series: 'kafka_ha_consumergroup_lag_seconds{job="k",instance="a",cluster_name="pay",consumergroup="g",topic="t",partition="1"}'
        values: '8x9'
      - series: 'kafka_ha_consumergroup_retention_used_ratio{job="k",instance="a",cluster_name="pay",consumergroup="g",topic="t",partition="0"}'
        values: '0.5x9'
      - series: 'kafka_ha_consumergroup_state{job="k",instance="a",cluster_name="pay",consumergroup="g",state="Stable"}'
        values: '1x9'
      - series: 'kafka_ha_consumergroup_state{job="k",instance="a",cluster_name="pay",consumergroup="s",state="NotReady"}'
        values: '1x9'
      - series: 'kafka_ha_source_duration_seconds{job="k",instance="a",cluster_name="pay",source="groups"}'
        values: '0.25x9'
      - series: 'kafka_ha_source_duration_seconds{job="k",instance="a",cluster_name="pay",source="topology"}'
        values: '3x9'
      - { series: 'kafka_ha_source_up{job="k",instance="a",cluster_name="pay",source="groups"}', values: '1x9' }
      - series: 'kafka_ha_source_last_success_timestamp_seconds{job="k",instance="a",cluster_name="pay",source="groups"}'
        values: '0+15x9'
    promql_expr_test:
      - expr: kafka_partition_latest_offset
        eval_time: 2m
        exp_samples:
          - { labels: 'kafka_partition_latest_offset{job="k",cluster_name="pay",topic="t",partition="0"}', value: 100 }
          - { labels: 'kafka_partition_latest_offset{job="k",cluster_name="pay",topic="t",partition="1"}', value: 90 }
      - expr: kafka_partition_earliest_offset
        eval_time: 2m
        exp_samples:
          - { labels: 'kafka_partition_earliest_offset{job="k",cluster_name="pay",topic="t",partition="0"}', value: 20 }
          - { labels: 'kafka_partition_earliest_offset{job="k",cluster_name="pay",topic="t",partition="1"}', value: 50 }
      - expr: kafka_consumergroup_group_offset
        eval_time: 2m
        exp_samples:
          - labels: 'kafka_consumergroup_group_offset{job="k",cluster_name="pay",group="g",topic="t",partition="0"}'
            value: 60
          - labels: 'kafka_consumergroup_group_offset{job="k",cluster_name="pay",group="g",topic="t",partition="1"}'
            value: 45
      - expr: kafka_consumergroup_group_lag
        eval_time: 2m
        exp_samples:
          - labels: 'kafka_consumergroup_group_lag{job="k",cluster_name="pay",group="g",topic="t",partition="0"}'
            value: 40
          - labels: 'kafka_consumergroup_group_lag{job="k",cluster_name="pay",group="g",topic="t",partition="1"}'
            value: 45
      - expr: kafka_consumergroup_group_lag_seconds
        eval_time: 2m
        exp_samples:
          - labels: 'kafka_consumergroup_group_lag_seconds{job="k",cluster_name="pay",group="g",topic="t",partition="0"}'
            value: 7
          - labels: 'kafka_consumergroup_group_lag_seconds{job="k",cluster_name="pay",group="g",topic="t",partition="1"}'
            value: 8
      - expr: kafka_consumergroup_group_topic_sum_lag
        eval_time: 2m
        exp_samples:
          - labels: 'kafka_consumergroup_group_topic_sum_lag{job="k",cluster_name="pay",group="g",topic="t"}'
            value: 85
          - labels: 'kafka_consumergroup_group_topic_sum_lag{job="k",cluster_name="pay",group="g",topic="u"}'
            value: 5
      - expr: kafka_consumergroup_group_sum_lag
        eval_time: 2m
        exp_samples:
          - { labels: 'kafka_consumergroup_group_sum_lag{job="k",cluster_name="pay",group="g"}', value: 90 }
      - expr: kafka_consumergroup_group_max_lag
        eval_time: 2m
        exp_samples:
          - { labels: 'kafka_consumergroup_group_max_lag{job="k",cluster_name="pay",group="g"}', value: 45 }
      - expr: kafka_consumergroup_group_max_lag_seconds
        eval_time: 2m
        exp_samples:
          - { labels: 'kafka_consumergroup_group_max_lag_seconds{job="k",cluster_name="pay",group="g"}', value: 8 }
      - expr: kafka_consumergroup_poll_time_ms
        eval_time: 2m
        exp_samples:
          - { labels: 'kafka_consumergroup_poll_time_ms{job="k",cluster_name="pay"}', value: 250 }
      - expr: kafka_consumergroup_group_retention_margin
        eval_time: 2m
        exp_samples:
          - labels: 'kafka_consumergroup_group_retention_margin{job="k",cluster_name="pay",group="g",topic="t",partition="0"}'
            value: 40
          - labels: 'kafka_consumergroup_group_retention_margin{job="k",cluster_name="pay",group="g",topic="t",partition="1"}'
            value: -5
      - expr: kafka_consumergroup_group_messages_lost
        eval_time: 2m
        exp_samples:
          - labels: 'kafka_consumergroup_group_messages_lost{job="k",cluster_name="pay",group="g",topic="t",partition="0"}'
            value: 0
          - labels: 'kafka_consumergroup_group_messages_lost{job="k",cluster_name="pay",group="g",topic="t",partition="1"}'
            value: 5
      - expr: kafka_consumergroup_group_lag_retention_ratio
        eval_time: 2m
        exp_samples:
          - labels: 'kafka_consumergroup_group_lag_retention_ratio{job="k",cluster_name="pay",group="g",topic="t",partition="0"}'
            value: 50
      - expr: kafka_consumergroup_group_state
        eval_time: 2m
        exp_samples:
          - { labels: 'kafka_consumergroup_group_state{job="k",cluster_name="pay",group="g"}', value: 3 }
          - { labels: 'kafka_consumergroup_group_state{job="k",cluster_name="pay",group="s"}', value: 0 }
      - expr: kafka_lag_exporter_scrape_duration_seconds
        eval_time: 2m
        exp_samples:
          - { labels: 'kafka_lag_exporter_scrape_duration_seconds{job="k",cluster_name="pay"}', value: 0.25 }
      - expr: kafka_lag_exporter_up
        eval_time: 2m
        exp_samples:
          - { labels: 'kafka_lag_exporter_up{job="k",cluster_name="pay"}', value: 1 }
      - expr: kafka_lag_exporter_data_loss_partitions_total
        eval_time: 2m
        exp_samples:
          - { labels: 'kafka_lag_exporter_data_loss_partitions_total{job="k",cluster_name="pay"}', value: 1 }
      - expr: kafka_lag_exporter_last_update_timestamp_seconds
        eval_time: 2m
        exp_samples:
          - { labels: 'kafka_lag_exporter_last_update_timestamp_seconds{job="k",cluster_name="pay"}', value: 120 }
      - expr: kafka_consumergroup_uncommitted_offsets
        eval_time: 2m
        exp_samples:
          - labels: 'kafka_consumergroup_uncommitted_offsets{job="k",instance="a",cluster_name="pay",consumergroup="g",topic="t",partition="0"}'
            value: 40
          - labels: 'kafka_consumergroup_uncommitted_offsets{job="k",instance="a",cluster_name="pay",consumergroup="g",topic="t",partition="1"}'
            value: 45
      - expr: kafka_consumergroup_uncommitted_offsets_sum
        eval_time: 2m
        exp_samples:
          - labels: 'kafka_consumergroup_uncommitted_offsets_sum{job="k",instance="a",cluster_name="pay",consumergroup="g",topic="t"}'
            value: 85
          - labels: 'kafka_consumergroup_uncommitted_offsets_sum{job="k",instance="b",cluster_name="pay",consumergroup="g",topic="t"}'
            value: 85
          - labels: 'kafka_consumergroup_uncommitted_offsets_sum{job="k",instance="a",cluster_name="pay",consumergroup="g",topic="u"}'
            value: 5
      - expr: kafka_consumer_lag_millis
        eval_time: 2m
        exp_samples:
          - labels: 'kafka_consumer_lag_millis{job="k",instance="a",cluster_name="pay",consumergroup="g",topic="t",partition="0"}'
            value: 7000
          - labels: 'kafka_consumer_lag_millis{job="k",instance="a",cluster_name="pay",consumergroup="g",topic="t",partition="1"}'
            value: 8000
      # This is the query of an alert in Grafana's Kafka mixin.
      - expr: |
          sum by (cluster_name, topic, consumergroup) (
            kafka_consumergroup_lag or kafka_consumergroup_uncommitted_offsets
          )
        eval_time: 2m
        exp_samples:
          - { labels: '{cluster_name="pay",consumergroup="g",topic="t"}', value: 85 }

  - name: 'a held offset does not report that no records were lost'
    interval: 15s
    input_series:
      - series: 'kafka_consumergroup_current_offset{job="k",instance="a",consumergroup="held",topic="t",partition="0"}'
        values: '60x9'
      - series: 'kafka_ha_consumergroup_held_age_seconds{job="k",instance="a",consumergroup="held"}'
        values: '0+15x9'
      - series: 'kafka_consumergroup_current_offset{job="k",instance="a",consumergroup="read",topic="t",partition="0"}'
        values: '60x9'
      - series: 'kafka_topic_partition_oldest_offset{job="k",instance="a",topic="t",partition="0"}'
        values: '50x9'
    promql_expr_test:
      - expr: sum by (group) (kafka_consumergroup_group_retention_margin)
        eval_time: 2m
        exp_samples:
          - { labels: '{group="read"}', value: 10 }
      - expr: kafka_consumergroup_group_messages_lost
        eval_time: 2m
        exp_samples:
          - labels: 'kafka_consumergroup_group_messages_lost{job="k",group="read",topic="t",partition="0"}'
            value: 0
