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
  - name: 'KafkaTransactionHanging: fires once for all partitions and exporters, and resolves'
    interval: 1m
    input_series:
      - series: kafka_ha_alert_state{job="kafka-ha",instance="a",alertname="KafkaTransactionHanging",agreement="any"}
        values: _x9 1x1 2x18 0x4 stale
      - series: kafka_ha_alert_state{job="kafka-ha",instance="b",alertname="KafkaTransactionHanging",agreement="any"}
        values: _x9 1x1 2x18 0x4 stale
    promql_expr_test:
      - expr: ALERTS{alertname="KafkaTransactionHanging",alertstate="firing"} + 0
        eval_time: 10m
        exp_samples: []
      - expr: ALERTS{alertname="KafkaTransactionHanging",alertstate="firing"} + 0
        eval_time: 12m
        exp_samples:
          - {
              labels: '{alertname="KafkaTransactionHanging",alertstate="firing",severity="warning",component="kafka",job="kafka-ha"}',
              value: 1,
            }
      - expr: ALERTS{alertname="KafkaTransactionHanging",alertstate="firing"} + 0
        eval_time: 36m
        exp_samples: []
