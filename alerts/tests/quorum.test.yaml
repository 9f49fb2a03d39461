rule_files: [../kafka-ha.rules.yaml]
evaluation_interval: 15s
group_eval_order:
  - kafka-ha-outage
  - kafka-ha-kafka
  - kafka-ha-kafka-2
  - kafka-ha-consumers
  - kafka-ha-exporter

tests:
  - name: 'KafkaQuorumNoFailureMargin: fires at 2 of 3, resolves'
    interval: 15s
    input_series:
      - series: kafka_ha_alert_state{job="kafka-ha",instance="a",kind="zookeeper",alertname="KafkaQuorumNoFailureMargin",agreement="all"}
        values: 0x3 1x7 2x3 0x30
      - series: kafka_ha_alert_firing{job="kafka-ha",instance="a",kind="zookeeper",alertname="KafkaQuorumNoFailureMargin"}
        values: _x12 1x3 0x30
    promql_expr_test:
      - expr: ALERTS{alertname="KafkaQuorumNoFailureMargin",alertstate="firing"} + 0
        eval_time: 2m45s
        exp_samples: []
      - expr: ALERTS{alertname="KafkaQuorumNoFailureMargin",alertstate="firing"} + 0
        eval_time: 3m
        exp_samples:
          - {
              labels: '{alertname="KafkaQuorumNoFailureMargin",alertstate="firing",severity="warning",component="quorum",job="kafka-ha",kind="zookeeper"}',
              value: 1,
            }
      - expr: ALERTS{alertname="KafkaQuorumNoFailureMargin",alertstate="firing"} + 0
        eval_time: 8m
        exp_samples: []

  - name: 'KafkaQuorumNoFailureMargin: silent for a quick restart, and a voter that only one exporter cannot reach'
    interval: 15s
    input_series:
      - series: kafka_ha_alert_state{job="kafka-ha",instance="a",kafka_cluster="pay",kind="zookeeper",alertname="KafkaQuorumNoFailureMargin",agreement="all"}
        values: 0x3 1x4 0x60
      - series: kafka_ha_alert_state{job="kafka-ha",instance="a",kafka_cluster="five",kind="kraft",alertname="KafkaQuorumNoFailureMargin",agreement="all"}
        values: '0x60'
      - series: kafka_ha_alert_state{job="kafka-ha",instance="cut off",kafka_cluster="five",kind="kraft",alertname="KafkaQuorumNoFailureMargin",agreement="all"}
        values: 1x7 2x52
      - series: kafka_ha_alert_firing{job="kafka-ha",instance="cut off",kafka_cluster="five",kind="kraft",alertname="KafkaQuorumNoFailureMargin"}
        values: _x8 1x52
    promql_expr_test:
      - expr: ALERTS{alertname="KafkaQuorumNoFailureMargin",alertstate="firing"} + 0
        eval_time: 2m
        exp_samples: []
      - expr: ALERTS{alertname="KafkaQuorumNoFailureMargin",alertstate="firing"} + 0
        eval_time: 10m
        exp_samples: []
