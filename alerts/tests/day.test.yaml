# The interval is coarse, because simulating a day would otherwise take half a minute.
rule_files: [../kafka-ha.rules.yaml]
evaluation_interval: 15m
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
  - name: 'KafkaHaSourceStale: silent for a source that has been idle for a day without failing'
    interval: 15m
    input_series:
      - { series: 'kafka_ha_source_max_age_seconds{job="kafka",instance="a",source="sessions"}', values: '15x120' }
      - series: 'kafka_ha_source_last_success_timestamp_seconds{job="kafka",instance="a",source="liveness"}'
        values: '1+900x120'
      - series: 'kafka_ha_source_last_success_timestamp_seconds{job="kafka",instance="a",source="sessions"}'
        values: '1x120'
    promql_expr_test:
      - expr: count(ALERTS{alertname="KafkaHaSourceStale",alertstate="firing"})
        eval_time: 23h
        exp_samples: [{ labels: '{}', value: 1 }]
    alert_rule_test:
      - { eval_time: 25h, alertname: KafkaHaSourceStale }

  - name: 'KafkaHaExporterDown lasts as long as its target exists; KafkaHaNoExporter lasts 6 hours after the target is removed'
    interval: 15m
    input_series:
      - { series: 'up{job="kafka",instance="a"}', values: '1x3 0x120' }
      - { series: 'kafka_ha_cluster_reachable{job="kafka",instance="a"}', values: '1x3 stale' }
      - { series: 'kafka_ha_cluster_reachable{job="taken out",instance="a"}', values: '1x3 stale' }
      - series: kafka_ha_alert_all_checked{job="kafka",instance="a"}
        values: 1x3 stale
      - series: kafka_ha_alert_all_checked{job="taken out",instance="a"}
        values: 1x3 stale
    promql_expr_test:
      - expr: count by (alertname, job) (ALERTS{alertstate="firing",alertname!="KafkaHaNeverScraped"})
        eval_time: 6h
        exp_samples:
          - { labels: '{alertname="KafkaHaExporterDown",job="kafka"}', value: 1 }
          - { labels: '{alertname="KafkaHaNoExporter",job="kafka"}', value: 1 }
          - { labels: '{alertname="KafkaHaNoExporter",job="taken out"}', value: 1 }
      - expr: count by (alertname, job) (ALERTS{alertstate="firing",alertname!="KafkaHaNeverScraped"})
        eval_time: 20h
        exp_samples:
          - { labels: '{alertname="KafkaHaExporterDown",job="kafka"}', value: 1 }
          - { labels: '{alertname="KafkaHaNoExporter",job="kafka"}', value: 1 }

  - name: 'a deferred alert can begin for 3 days after an exporter last found the group in use'
    interval: 5m
    input_series:
      - series: 'kafka_ha_consumergroup_in_use{job="kafka-ha",instance="a",consumergroup="flink"}'
        values: '1x24 stale'
      - series: 'kafka_ha_alert_deferred_wait_seconds{job="kafka-ha",instance="a",alertname="KafkaConsumerGroupBehind",consumergroup="flink",agreement="any",reason="unused"}'
        values: '_x48 300x1200'
    promql_expr_test:
      - { expr: 'count(kafka_ha:alert:deferred_since)', eval_time: 3h, exp_samples: [] }
      - { expr: 'count(kafka_ha:alert:deferred_since)', eval_time: 73h, exp_samples: [{ labels: '{}', value: 1 }] }
      - { expr: 'count(kafka_ha:alert:deferred_since)', eval_time: 75h, exp_samples: [] }

  - name: 'a dead fleet pages for as long as its targets exist'
    interval: 15m
    input_series:
      - { series: 'up{job="k",instance="a"}', values: '1x3 0x60' }
      - { series: 'kafka_ha_clusters{job="k",instance="a"}', values: '1x3 stale' }
      - { series: 'up{job="k",instance="a",kafka_cluster="pay"}', values: '1x3 0x60' }
      - { series: 'kafka_ha_cluster_reachable{job="k",instance="a",kafka_cluster="pay"}', values: '1x3 stale' }
      - { series: 'kafka_ha_cluster_configured{job="k",instance="a",kafka_cluster="pay"}', values: '1x3 stale' }
      - { series: 'up{job="k",instance="b"}', values: '1x60' }
      - { series: 'kafka_ha_clusters{job="k",instance="b"}', values: '1x60' }
      - { series: 'up{job="k",instance="b",kafka_cluster="shop"}', values: '1x60' }
      - { series: 'kafka_ha_cluster_reachable{job="k",instance="b",kafka_cluster="shop"}', values: '1x60' }
      - { series: 'kafka_ha_cluster_configured{job="k",instance="b",kafka_cluster="shop"}', values: '1x60' }
      - series: kafka_ha_alert_all_checked{job="k",instance="a",kafka_cluster="pay"}
        values: 1x3 stale
      - series: kafka_ha_alert_all_checked{job="k",instance="b",kafka_cluster="shop"}
        values: 1x60
    promql_expr_test:
      - expr: count by (alertname, kafka_cluster) (ALERTS{alertstate="firing"})
        eval_time: 14h
        exp_samples:
          - { labels: '{alertname="KafkaHaExporterDown"}', value: 1 }
          - { labels: '{alertname="KafkaHaNoExporter",kafka_cluster="pay"}', value: 1 }
