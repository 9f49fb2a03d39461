rule_files: [../kafka-ha.rules.yaml]
evaluation_interval: 1m
group_eval_order:
  - kafka-ha-outage
  - kafka-ha-kafka
  - kafka-ha-kafka-2
  - kafka-ha-consumers
  - kafka-ha-exporter

tests:
  - name: 'an exporter that stays down alerts beyond 6 hours, whatever the name of its job, until its target is removed'
    interval: 1m
    input_series:
      - series: up{job="prod",instance="a"}
        values: 1x10 0x420 stale
      - series: kafka_ha_cluster_reachable{job="prod",instance="a"}
        values: 1x10 stale
      - series: kafka_ha_cluster_info{job="prod",instance="a",cluster_id="p"}
        values: 1x10 stale
      - series: up{job="prod",instance="no-exporter"}
        values: 1x440
      - series: up{job="other",instance="b"}
        values: 0x440
    promql_expr_test:
      - expr: count by (alertname, job, kafka_cluster) (ALERTS{alertstate="firing",alertname=~"KafkaHa(NoExporter|ExporterDown)"})
        eval_time: 5h
        exp_samples:
          - { labels: '{alertname="KafkaHaNoExporter",job="prod"}', value: 1 }
          - { labels: '{alertname="KafkaHaExporterDown",job="prod"}', value: 1 }
      - expr: count by (alertname, job, kafka_cluster) (ALERTS{alertstate="firing",alertname=~"KafkaHa(NoExporter|ExporterDown)"})
        eval_time: 7h
        exp_samples:
          - { labels: '{alertname="KafkaHaNoExporter",job="prod"}', value: 1 }
          - { labels: '{alertname="KafkaHaExporterDown",job="prod"}', value: 1 }
      - expr: count by (alertname, job, kafka_cluster) (ALERTS{alertstate="firing",alertname=~"KafkaHa(NoExporter|ExporterDown)"})
        eval_time: 7h15m
        exp_samples: []

  - name: 'one cluster of a shared job alerts beyond 6 hours, until its exporter is back'
    interval: 1m
    input_series:
      - series: up{job="k",instance="a"}
        values: 1x10 0x420 1x10
      - series: kafka_ha_cluster_reachable{job="k",instance="a",kafka_cluster="pay"}
        values: 1x10 stale _x420 1x10
      - series: kafka_ha_cluster_info{job="k",instance="a",kafka_cluster="pay",cluster_id="p"}
        values: 1x10 stale _x420 1x10
      - series: up{job="k",instance="b"}
        values: 1x440
      - series: kafka_ha_cluster_reachable{job="k",instance="b",kafka_cluster="shop"}
        values: 1x440
      - series: kafka_ha_cluster_info{job="k",instance="b",kafka_cluster="shop",cluster_id="s"}
        values: 1x440
    promql_expr_test:
      - expr: count by (alertname, job, kafka_cluster) (ALERTS{alertstate="firing",alertname=~"KafkaHa(NoExporter|ExporterDown)"})
        eval_time: 7h
        exp_samples:
          - { labels: '{alertname="KafkaHaNoExporter",job="k",kafka_cluster="pay"}', value: 1 }
          - { labels: '{alertname="KafkaHaExporterDown",job="k"}', value: 1 }
      - expr: count by (alertname, job, kafka_cluster) (ALERTS{alertstate="firing",alertname=~"KafkaHa(NoExporter|ExporterDown)"})
        eval_time: 7h15m
        exp_samples: []

  - name: 'a second exporter that stays down remains a warning'
    interval: 1m
    input_series:
      - series: up{job="k",instance="a"}
        values: 1x10 0x420
      - series: kafka_ha_cluster_reachable{job="k",instance="a",kafka_cluster="pay"}
        values: 1x10 stale
      - series: kafka_ha_cluster_info{job="k",instance="a",kafka_cluster="pay",cluster_id="p"}
        values: 1x10 stale
      - series: up{job="k",instance="b"}
        values: 1x430
      - series: kafka_ha_cluster_reachable{job="k",instance="b",kafka_cluster="pay"}
        values: 1x430
      - series: kafka_ha_cluster_info{job="k",instance="b",kafka_cluster="pay",cluster_id="p"}
        values: 1x430
    promql_expr_test:
      - expr: count by (alertname, job, kafka_cluster) (ALERTS{alertstate="firing",alertname=~"KafkaHa(NoExporter|ExporterDown)"})
        eval_time: 7h
        exp_samples:
          - { labels: '{alertname="KafkaHaExporterDown",job="k"}', value: 1 }

  - name: "a fleet's process that stays down remains one warning"
    interval: 1m
    input_series:
      - series: up{job="k",instance="a"}
        values: 1x10 0x420
      - series: kafka_ha_clusters{job="k",instance="a"}
        values: 1x10 stale
      - series: up{job="k",instance="a",kafka_cluster="pay"}
        values: 1x10 0x420
      - series: kafka_ha_cluster_reachable{job="k",instance="a",kafka_cluster="pay"}
        values: 1x10 stale
    promql_expr_test:
      - expr: count by (job, kafka_cluster) (ALERTS{alertstate="firing",alertname="KafkaHaExporterDown"})
        eval_time: 7h
        exp_samples:
          - { labels: '{job="k"}', value: 1 }
