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
  - name: 'KafkaCertificateExpiresSoon: silent while a short-lived certificate is not overdue, outlasts a missing exporter, resolves'
    interval: 1m
    input_series:
      - series: kafka_ha_alert_state{job="kafka-ha",instance="a",alertname="KafkaCertificateExpiresSoon",agreement="any"}
        values: 0x4 1 2x4 stale _x9 0x5
    promql_expr_test:
      - expr: count(ALERTS{alertname="KafkaCertificateExpiresSoon",alertstate="firing"})
        eval_time: 19m
        exp_samples:
          - { labels: '{}', value: 1 }
      - expr: ALERTS{alertname="KafkaCertificateExpiresSoon",alertstate="firing"} + 0
        eval_time: 4m
        exp_samples: []
      - expr: ALERTS{alertname="KafkaCertificateExpiresSoon",alertstate="firing"} + 0
        eval_time: 7m
        exp_samples:
          - {
              labels: '{alertname="KafkaCertificateExpiresSoon",alertstate="firing",severity="warning",component="kafka",job="kafka-ha"}',
              value: 1,
            }
      - expr: ALERTS{alertname="KafkaCertificateExpiresSoon",alertstate="firing"} + 0
        eval_time: 23m
        exp_samples: []

  - name: 'KafkaCertificateExpired: one alert for two brokers, resolves when one is renewed and the other removed'
    interval: 1m
    input_series:
      - series: kafka_ha_alert_state{job="kafka-ha",instance="a",alertname="KafkaCertificateExpired",agreement="any"}
        values: 0x2 1 2x3 0x6
    promql_expr_test:
      - expr: ALERTS{alertname="KafkaCertificateExpired",alertstate="firing"} + 0
        eval_time: 2m
        exp_samples: []
      - expr: ALERTS{alertname="KafkaCertificateExpired",alertstate="firing"} + 0
        eval_time: 5m
        exp_samples:
          - {
              labels: '{alertname="KafkaCertificateExpired",alertstate="firing",severity="critical",component="kafka",job="kafka-ha"}',
              value: 1,
            }
      - expr: ALERTS{alertname="KafkaCertificateExpired",alertstate="firing"} + 0
        eval_time: 10m
        exp_samples: []
