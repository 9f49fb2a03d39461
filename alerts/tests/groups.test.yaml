rule_files: [../kafka-ha.rules.yaml]
evaluation_interval: 1m
group_eval_order:
  - kafka-ha-outage
  - kafka-ha-kafka
  - kafka-ha-consumers
  - kafka-ha-batched
  - kafka-ha-disks
  - kafka-ha-targets
  - kafka-ha-exporter
  - kafka-ha-deprecated

tests:
  - name: 'the deprecated retention_used: present until the group catches up'
    interval: 1m
    input_series:
      - { series: 'kafka_consumergroup_members{job="kafka-ha",instance="a",consumergroup="slow"}', values: '1x100' }
      - series: 'kafka_consumergroup_current_offset_sum{job="kafka-ha",instance="a",consumergroup="slow",topic="t"}'
        values: '5x600'
      - series: 'kafka_ha_consumergroup_retention_used_ratio{job="kafka-ha",instance="a",consumergroup="slow",topic="t",partition="0"}'
        values: '0.7x19 0.9x20 0.1x60'
      - series: 'kafka_ha_consumergroup_lag_seconds{job="kafka-ha",instance="a",consumergroup="slow",topic="t",partition="0"}'
        values: '90000x39 0x60'
      - series: 'kafka_topic_partition_current_offset{job="kafka-ha",instance="a",topic="t",partition="0"}'
        values: '50000x100'
      - series: 'kafka_topic_partition_oldest_offset{job="kafka-ha",instance="a",topic="t",partition="0"}'
        values: '20000x100'
    promql_expr_test:
      - expr: sum(kafka_ha:consumergroup_topic:retention_used)
        eval_time: 18m
        exp_samples: []
      - expr: sum(kafka_ha:consumergroup_topic:retention_used)
        eval_time: 26m
        exp_samples: [{ value: 0.9 }]
      - expr: sum(kafka_ha:consumergroup_topic:retention_used)
        eval_time: 50m
        exp_samples: []

  - name: 'the deprecated retention_used: absent for small, new and compacted topics, fresh records, and abandoned groups'
    interval: 1m
    input_series:
      - { series: 'kafka_consumergroup_members{job="kafka-ha",instance="a",consumergroup="used"}', values: '1x100' }
      - series: 'kafka_consumergroup_current_offset_sum{job="kafka-ha",instance="a",consumergroup="used",topic="t"}'
        values: '5x600'
      - { series: 'kafka_consumergroup_members{job="kafka-ha",instance="a",consumergroup="dead"}', values: '0x100' }
      - series: 'kafka_consumergroup_current_offset_sum{job="kafka-ha",instance="a",consumergroup="dead",topic="large"}'
        values: '5x100'
      - series: 'kafka_ha_consumergroup_retention_used_ratio{job="kafka-ha",instance="a",consumergroup="dead",topic="large",partition="0"}'
        values: '1x100'
      - series: 'kafka_ha_consumergroup_retention_used_ratio{job="kafka-ha",instance="a",consumergroup="used",topic="small",partition="0"}'
        values: '1x100'
      - series: 'kafka_ha_consumergroup_retention_used_ratio{job="kafka-ha",instance="a",consumergroup="used",topic="compacted",partition="0"}'
        values: '1x100'
      - series: 'kafka_ha_consumergroup_retention_used_ratio{job="kafka-ha",instance="a",consumergroup="used",topic="large",partition="0"}'
        values: '1x100'
      - series: 'kafka_ha_consumergroup_lag_seconds{job="kafka-ha",instance="a",consumergroup="used",topic="large",partition="0"}'
        values: '0+60x60 0x40'
      - series: 'kafka_topic_partition_current_offset{job="kafka-ha",instance="a",topic="large",partition="0"}'
        values: '50000x100'
      - series: 'kafka_topic_partition_oldest_offset{job="kafka-ha",instance="a",topic="large",partition="0"}'
        values: '20000x100'
      - series: 'kafka_topic_partition_current_offset{job="kafka-ha",instance="a",topic="small",partition="0"}'
        values: '50000x100'
      - series: 'kafka_topic_partition_oldest_offset{job="kafka-ha",instance="a",topic="small",partition="0"}'
        values: '49990x100'
      - series: 'kafka_topic_partition_current_offset{job="kafka-ha",instance="a",topic="compacted",partition="0"}'
        values: '50000x100'
      - series: 'kafka_topic_partition_oldest_offset{job="kafka-ha",instance="a",topic="compacted",partition="0"}'
        values: '0x100'
    promql_expr_test:
      - expr: sum(kafka_ha:consumergroup_topic:retention_used)
        eval_time: 30m
        exp_samples: []
      - expr: sum(kafka_ha:consumergroup_topic:retention_used)
        eval_time: 90m
        exp_samples: []

  - name: 'KafkaConsumerGroupBehind: silent for a group that had members for an hour, and that the exporter knows to be retired'
    interval: 1m
    input_series:
      - series: 'kafka_consumergroup_members{job="kafka-ha",instance="a",consumergroup="look"}'
        values: '_x9 1x60 0x150'
      - series: 'kafka_ha_consumergroup_in_use{job="kafka-ha",instance="a",consumergroup="look"}'
        values: '_x9 1x60 0x30 stale'
      - series: 'kafka_consumergroup_current_offset_sum{job="kafka-ha",instance="a",consumergroup="look",topic="t"}'
        values: '_x9 70x210'
      - series: 'kafka_ha_alert_deferred_wait_seconds{job="kafka-ha",instance="a",alertname="KafkaConsumerGroupBehind",consumergroup="look",agreement="any",reason="unused"}'
        values: '_x140 300x80'
    alert_rule_test:
      - { eval_time: 2h30m, alertname: KafkaConsumerGroupBehind }
      - { eval_time: 3h20m, alertname: KafkaConsumerGroupBehind }

  - name: 'the deprecated beyond_end: counts the partitions with a negative lag'
    interval: 1m
    input_series:
      - { series: 'kafka_consumergroup_members{job="kafka-ha",instance="a",consumergroup="etl"}', values: '1x60' }
      - {
          series: 'kafka_consumergroup_current_offset_sum{job="kafka-ha",instance="a",consumergroup="etl",topic="solo"}',
          values: '500x60',
        }
      - {
          series: 'kafka_consumergroup_lag{job="kafka-ha",instance="a",consumergroup="etl",topic="solo",partition="0"}',
          values: '0x19 -400x40',
        }
      - {
          series: 'kafka_consumergroup_lag{job="kafka-ha",instance="a",consumergroup="etl",topic="solo",partition="1"}',
          values: '0x19 -400x1 0x40',
        }
    promql_expr_test:
      - expr: sum(kafka_ha:consumergroup_topic:beyond_end)
        eval_time: 18m
        exp_samples: []
      - expr: sum(kafka_ha:consumergroup_topic:beyond_end)
        eval_time: 21m
        exp_samples: [{ value: 2 }]
      - expr: sum(kafka_ha:consumergroup_topic:beyond_end)
        eval_time: 30m
        exp_samples: [{ value: 1 }]

  - name: 'the deprecated never_committed: counts a blocked partition, but not an idle one'
    interval: 1m
    input_series:
      - {
          series: 'kafka_consumergroup_current_offset_sum{job="kafka-ha",instance="a",consumergroup="poisoned",topic="half"}',
          values: '5x200',
        }
      - {
          series: 'kafka_ha_consumergroup_uncommitted_records{job="kafka-ha",instance="a",consumergroup="poisoned",topic="half",partition="1"}',
          values: '1+1x200',
        }
      - {
          series: 'kafka_topic_partition_current_offset{job="kafka-ha",instance="a",topic="half",partition="1"}',
          values: '1+1x200',
        }
      - {
          series: 'kafka_ha_consumergroup_uncommitted_records{job="kafka-ha",instance="a",consumergroup="poisoned",topic="half",partition="2"}',
          values: '9x200',
        }
      - {
          series: 'kafka_topic_partition_current_offset{job="kafka-ha",instance="a",topic="half",partition="2"}',
          values: '9x200',
        }
    promql_expr_test:
      - expr: sum(kafka_ha:consumergroup_topic:never_committed)
        eval_time: 50m
        exp_samples: []
      - expr: sum(kafka_ha:consumergroup_topic:never_committed)
        eval_time: 90m
        exp_samples: [{ value: 1 }]

  - name: 'an unusable internal topic alerts until it is known to be fixed, but not during a staggered first start'
    interval: 1m
    input_series:
      - series: kafka_ha_alert_state{job="single",instance="a",topic="__consumer_offsets",alertname="KafkaInternalTopicUnusable",agreement="any"}
        values: 1x4 2x2 stale _x6 0x4 stale
      - series: kafka_ha_alert_state{job="starting",instance="b",topic="__consumer_offsets",alertname="KafkaInternalTopicUnusable",agreement="any"}
        values: 1x2 0x4 stale
    promql_expr_test:
      - expr: ALERTS{alertname="KafkaInternalTopicUnusable",alertstate="firing"} + 0
        eval_time: 5m
        exp_samples:
          - {
              labels: '{alertname="KafkaInternalTopicUnusable",alertstate="firing",severity="warning",component="kafka",job="single",topic="__consumer_offsets"}',
              value: 1,
            }
      - expr: ALERTS{alertname="KafkaInternalTopicUnusable",alertstate="firing"} + 0
        eval_time: 14m
        exp_samples:
          - {
              labels: '{alertname="KafkaInternalTopicUnusable",alertstate="firing",severity="warning",component="kafka",job="single",topic="__consumer_offsets"}',
              value: 1,
            }
      - expr: ALERTS{alertname="KafkaInternalTopicUnusable",alertstate="firing"} + 0
        eval_time: 20m
        exp_samples: []

  - name: a target's label team does not replace the entry's
    interval: 1m
    input_series:
      - series: 'kafka_ha_alert_state{job="k",alertname="KafkaConsumerGroupBehind",consumergroup="g",routing_id="r",team="platform",agreement="any"}'
        values: '2x5'
      - series: 'kafka_ha_alert_labels{job="k",alertname="KafkaConsumerGroupBehind",consumergroup="g",routing_id="r",team="platform",exported_team="payments"}'
        values: '1x5'
    promql_expr_test:
      - expr: count by (team) (ALERTS{alertname="KafkaConsumerGroupBehind"})
        eval_time: 5m
        exp_samples: [{ labels: '{team="payments"}', value: 1 }]
