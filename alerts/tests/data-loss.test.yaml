# Records that Kafka has lost, and unclean elections.
rule_files: [../kafka-ha.rules.yaml]
evaluation_interval: 5m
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
  - name: 'the first loss of a topic fires, outlasts the exporter, and resolves after an hour'
    interval: 5m
    input_series:
      - series: 'kafka_ha_last_truncation_timestamp_seconds{job="k",instance="a",topic="orders"}'
        values: '_x2 590x2 stale'
      - series: 'kafka_ha_truncated_records_total{job="k",instance="a",topic="orders"}'
        values: '_x2 500x2 stale'
      - series: 'kafka_ha_truncated_records_total{job="k",instance="a",topic="audit"}'
        values: '0x15'
      - series: 'kafka_ha_last_unclean_election_timestamp_seconds{job="k",instance="a",topic="orders"}'
        values: '_x2 590x15'
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing",component="kafka"})
        eval_time: 5m
        exp_samples: []
      - expr: count by (alertname) (ALERTS{alertstate="firing",component="kafka"})
        eval_time: 65m
        exp_samples:
          - { labels: '{alertname="KafkaRecordsTruncated"}', value: 1 }
          - { labels: '{alertname="KafkaUncleanLeaderElection"}', value: 1 }
      - expr: count by (alertname) (ALERTS{alertstate="firing",component="kafka"})
        eval_time: 70m
        exp_samples: []
    alert_rule_test:
      - eval_time: 10m
        alertname: KafkaRecordsTruncated
        exp_alerts:
          - exp_labels: { severity: critical, component: kafka, job: k, topic: orders }
            exp_annotations:
              problem: ''
              ended: ''
              steps_at: ''
              status_url: ''
              summary: Kafka has lost committed records.
              description: 'k: Kafka has lost committed records. (topic=orders) If a broker that is down may still have the records, copy its log directory before it starts (on a managed service, ask the provider).'
              runbook_url: https://runbooks.example.com/kafka-ha-exporter/docs/runbooks.md#kafkarecordstruncated
      - eval_time: 10m
        alertname: KafkaUncleanLeaderElection
        exp_alerts:
          - exp_labels: { severity: warning, component: kafka, job: k, topic: orders }
            exp_annotations:
              problem: ''
              ended: ''
              steps_at: ''
              status_url: ''
              summary: An unclean leader election took place. Acknowledged records may be lost.
              description: 'k: An unclean leader election took place. Acknowledged records may be lost. (topic=orders) If a broker that is down may still have the records, copy its log directory before it starts (on a managed service, ask the provider).'
              runbook_url: https://runbooks.example.com/kafka-ha-exporter/docs/runbooks.md#kafkauncleanleaderelection
