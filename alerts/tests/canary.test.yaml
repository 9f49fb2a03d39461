# The canary's own problems, and the records that it finds lost.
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
  - name: 'a missing topic warns after five minutes, keeps firing while the canary is stale, and resolves once fixed'
    interval: 1m
    input_series:
      - series: kafka_ha_alert_state{job="k",instance="a",problem="topic_missing",alertname="KafkaHaCanaryNotWorking",agreement="any"}
        values: 1x4 2x2 stale _x6 0x4 stale
      - series: kafka_ha_alert_state{job="k",instance="a",problem="throttled",alertname="KafkaHaCanaryNotWorking",agreement="any"}
        values: 1 0x4 stale
    promql_expr_test:
      - expr: count by (problem) (ALERTS{alertname="KafkaHaCanaryNotWorking",alertstate="firing"})
        eval_time: 4m
        exp_samples: []
      - expr: count by (problem) (ALERTS{alertname="KafkaHaCanaryNotWorking",alertstate="firing"})
        eval_time: 13m
        exp_samples:
          - { labels: '{problem="topic_missing"}', value: 1 }
      - expr: count by (problem) (ALERTS{alertname="KafkaHaCanaryNotWorking",alertstate="firing"})
        eval_time: 16m
        exp_samples: []
      - expr: ALERTS{alertname="KafkaHaCanaryNotWorking",alertstate="firing"} + 0
        eval_time: 6m
        exp_samples:
          - {
              labels: '{alertname="KafkaHaCanaryNotWorking",alertstate="firing",severity="warning",component="exporter",job="k",problem="topic_missing"}',
              value: 1,
            }

  - name: 'a loss fires at once, outlasts the exporter, and resolves after an hour'
    interval: 1m
    input_series:
      - series: 'kafka_ha_last_canary_loss_timestamp_seconds{job="k",instance="a"}'
        values: '_x2 110x2 stale'
      - series: 'kafka_ha_canary_lost_records_total{job="other",instance="a"}'
        values: '0x70'
    alert_rule_test:
      - eval_time: 2m
        alertname: KafkaCanaryRecordsLost
        exp_alerts:
          - exp_labels: { severity: critical, component: kafka, job: k }
            exp_annotations:
              problem: ''
              ended: ''
              steps_at: ''
              status_url: ''
              summary: Kafka has lost canary records that it had acknowledged.
              description: 'k: Kafka has lost canary records that it had acknowledged. If a broker that is down may still have the records, copy its log directory before it starts (on a managed service, ask the provider).'
              runbook_url: https://runbooks.example.com/kafka-ha-exporter/docs/runbooks.md#kafkacanaryrecordslost
    promql_expr_test:
      - expr: count by (job) (ALERTS{alertname="KafkaCanaryRecordsLost",alertstate="firing"})
        eval_time: 1m
        exp_samples: []
      - expr: count by (job) (ALERTS{alertname="KafkaCanaryRecordsLost",alertstate="firing"})
        eval_time: 60m
        exp_samples:
          - { labels: '{job="k"}', value: 1 }
      - expr: count by (job) (ALERTS{alertname="KafkaCanaryRecordsLost",alertstate="firing"})
        eval_time: 63m
        exp_samples: []
