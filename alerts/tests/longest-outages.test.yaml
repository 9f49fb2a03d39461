rule_files: [../kafka-ha.rules.yaml]
evaluation_interval: 1h
group_eval_order:
  - kafka-ha-outage
  - kafka-ha-kafka
  - kafka-ha-kafka-2
  - kafka-ha-consumers
  - kafka-ha-exporter

tests:
  - name: 'an exporter that stays down pages for a week, and warns until its target is removed'
    interval: 1h
    input_series:
      - { series: 'up{job="prod",instance="a"}', values: 1x2 0x197 stale }
      - { series: 'up{job="prod",instance="no-exporter"}', values: 0x210 }
      - { series: 'kafka_ha_cluster_reachable{job="prod",instance="a",kafka_cluster="pay"}', values: 1x2 stale }
      - series: kafka_ha_cluster_info{job="prod",instance="a",kafka_cluster="pay",cluster_id="p"}
        values: 1x2 stale
    promql_expr_test:
      - expr: count by (alertname, job, kafka_cluster) (ALERTS{alertstate="firing",alertname=~"KafkaHa(NoExporter|ExporterDown)"})
        eval_time: 168h
        exp_samples:
          - { labels: '{alertname="KafkaHaNoExporter",job="prod",kafka_cluster="pay"}', value: 1 }
          - { labels: '{alertname="KafkaHaExporterDown",job="prod"}', value: 1 }
      - expr: count by (alertname, job, kafka_cluster) (ALERTS{alertstate="firing",alertname=~"KafkaHa(NoExporter|ExporterDown)"})
        eval_time: 200h
        exp_samples:
          - { labels: '{alertname="KafkaHaExporterDown",job="prod"}', value: 1 }
      - expr: count by (alertname, job, kafka_cluster) (ALERTS{alertstate="firing",alertname=~"KafkaHa(NoExporter|ExporterDown)"})
        eval_time: 201h
        exp_samples: []

  - name: "a fleet's process that stays down pages for a week, and remains one warning until it is back"
    interval: 1h
    input_series:
      - { series: 'kafka_ha_cluster_reachable{job="k",instance="b",kafka_cluster="shop"}', values: 1x203 }
      - { series: 'up{job="k",instance="a"}', values: 1x2 0x197 1x2 }
      - { series: 'kafka_ha_clusters{job="k",instance="a"}', values: 1x2 stale _x197 1x2 }
      - { series: 'up{job="k",instance="a",kafka_cluster="pay"}', values: 1x2 0x197 1x2 }
      - series: kafka_ha_cluster_reachable{job="k",instance="a",kafka_cluster="pay"}
        values: 1x2 stale _x197 1x2
      - series: kafka_ha_cluster_info{job="k",instance="a",kafka_cluster="pay",cluster_id="p"}
        values: 1x2 stale _x197 1x2
    promql_expr_test:
      - expr: count by (alertname, job, kafka_cluster) (ALERTS{alertstate="firing",alertname=~"KafkaHa(NoExporter|ExporterDown)"})
        eval_time: 168h
        exp_samples:
          - { labels: '{alertname="KafkaHaNoExporter",job="k",kafka_cluster="pay"}', value: 1 }
          - { labels: '{alertname="KafkaHaExporterDown",job="k"}', value: 1 }
      - expr: count by (alertname, job, kafka_cluster) (ALERTS{alertstate="firing",alertname=~"KafkaHa(NoExporter|ExporterDown)"})
        eval_time: 200h
        exp_samples:
          - { labels: '{alertname="KafkaHaExporterDown",job="k"}', value: 1 }
      - expr: count by (alertname, job, kafka_cluster) (ALERTS{alertstate="firing",alertname=~"KafkaHa(NoExporter|ExporterDown)"})
        eval_time: 201h
        exp_samples: []

  - name: 'a retired cluster stops paging, although another exporter of its job stays down'
    interval: 1h
    input_series:
      - { series: 'up{job="k",instance="a"}', values: 1x2 stale }
      - { series: 'kafka_ha_cluster_reachable{job="k",instance="a",kafka_cluster="pay"}', values: 1x2 stale }
      - { series: 'up{job="k",instance="b"}', values: 1x2 0x20 }
      - { series: 'kafka_ha_cluster_reachable{job="k",instance="b",kafka_cluster="shop"}', values: 1x2 stale }
      - { series: 'up{job="k",instance="c"}', values: 1x22 }
      - { series: 'kafka_ha_cluster_reachable{job="k",instance="c",kafka_cluster="shop"}', values: 1x22 }
    promql_expr_test:
      - expr: count by (alertname, job, kafka_cluster) (ALERTS{alertstate="firing",alertname=~"KafkaHa(NoExporter|ExporterDown)"})
        eval_time: 20h
        exp_samples:
          - { labels: '{alertname="KafkaHaExporterDown",job="k"}', value: 1 }

  - name: "a job's last running exporter is retired, and stops paging beside an exporter that has been down for a week"
    interval: 1h
    input_series:
      - { series: 'up{job="k",instance="a"}', values: 1x180 stale }
      - { series: 'kafka_ha_cluster_reachable{job="k",instance="a",kafka_cluster="pay"}', values: 1x180 stale }
      - {
          series: 'kafka_ha_cluster_info{job="k",instance="a",kafka_cluster="pay",cluster_id="p"}',
          values: 1x180 stale,
        }
      - { series: 'up{job="k",instance="b"}', values: 1x2 0x220 }
      - { series: 'kafka_ha_cluster_reachable{job="k",instance="b",kafka_cluster="shop"}', values: 1x2 stale }
    promql_expr_test:
      - expr: count(ALERTS{alertname="KafkaHaNoExporter",alertstate="firing",kafka_cluster="pay"})
        eval_time: 184h
        exp_samples: [{ labels: '{}', value: 1 }]
      - expr: count_over_time(ALERTS{alertname="KafkaHaNoExporter",kafka_cluster="pay"}[26h])
        eval_time: 214h
        exp_samples: []

  - name: 'a cluster that is retired a day after its job went down stops paging, and the other cluster keeps paging'
    interval: 1h
    input_series:
      - { series: 'up{job="k",instance="a"}', values: 1x2 0x27 stale }
      - { series: 'kafka_ha_cluster_reachable{job="k",instance="a",kafka_cluster="pay"}', values: 1x2 stale }
      - { series: 'kafka_ha_cluster_info{job="k",instance="a",kafka_cluster="pay",cluster_id="p"}', values: 1x2 stale }
      - { series: 'up{job="k",instance="b"}', values: 1x2 0x50 }
      - { series: 'kafka_ha_cluster_reachable{job="k",instance="b",kafka_cluster="shop"}', values: 1x2 stale }
      - { series: 'kafka_ha_cluster_info{job="k",instance="b",kafka_cluster="shop",cluster_id="s"}', values: 1x2 stale }
    promql_expr_test:
      - expr: sum by (kafka_cluster) (count_over_time(ALERTS{alertname="KafkaHaNoExporter",alertstate="firing"}[14h30m]))
        eval_time: 45h
        exp_samples: [{ labels: '{kafka_cluster="shop"}', value: 15 }]

  - name: 'an exporter that has never read a cluster id pages without a gap'
    interval: 1h
    input_series:
      - { series: 'up{job="k",instance="a"}', values: 1x2 0x30 }
      - { series: 'kafka_ha_cluster_reachable{job="k",instance="a",kafka_cluster="pay"}', values: 1x2 stale }
    promql_expr_test:
      - expr: sum by (kafka_cluster) (count_over_time(ALERTS{alertname="KafkaHaNoExporter",alertstate="firing"}[24h30m]))
        eval_time: 30h
        exp_samples: [{ labels: '{kafka_cluster="pay"}', value: 25 }]

  - name: "the page for a fleet's cluster resumes after Prometheus has been down for 3 hours"
    interval: 1h
    input_series:
      - { series: 'kafka_ha_cluster_reachable{job="k",instance="b",kafka_cluster="shop"}', values: 1x20 _x3 1x5 }
      - { series: 'kafka_ha_clusters{job="k",instance="b"}', values: 1x20 _x3 1x5 }
      - { series: 'up{job="k",instance="a"}', values: 1x2 0x17 _x3 0x5 }
      - { series: 'kafka_ha_clusters{job="k",instance="a"}', values: 1x2 stale }
      - { series: 'up{job="k",instance="a",kafka_cluster="pay"}', values: 1x2 0x17 _x3 0x5 }
      - { series: 'kafka_ha_cluster_reachable{job="k",instance="a",kafka_cluster="pay"}', values: 1x2 stale }
    promql_expr_test:
      - expr: count by (kafka_cluster) (ALERTS{alertname="KafkaHaNoExporter",alertstate="firing"})
        eval_time: 27h
        exp_samples: [{ labels: '{kafka_cluster="pay"}', value: 1 }]

  - name: 'a replacement pod that never responds keeps paging, if its job is named after the exporter'
    interval: 2m
    input_series:
      - { series: 'kafka_ha_cluster_reachable{job="kafka-ha",instance="a",kafka_cluster="pay"}', values: 1x2 stale }
      - { series: 'up{job="kafka-ha",instance="replacement"}', values: _x3 0x600 }
    promql_expr_test:
      - expr: count by (job) (ALERTS{alertname="KafkaHaNoExporter",alertstate="firing"})
        eval_time: 5h
        exp_samples: [{ labels: '{job="kafka-ha"}', value: 1 }]
      - expr: count by (job) (ALERTS{alertname="KafkaHaNoExporter",alertstate="firing"})
        eval_time: 20h
        exp_samples: [{ labels: '{job="kafka-ha"}', value: 1 }]

  - name: 'KafkaHaGroupHistoryLost: fires until the group is within its limit, deleted, or seen by an exporter'
    interval: 1h
    input_series:
      - { series: 'kafka_ha_consumergroup_in_use{job="k",instance="old",consumergroup="dead"}', values: 1x1 stale }
      - { series: 'kafka_ha_consumergroup_over_limit{job="k",instance="new",consumergroup="dead"}', values: _x2 1x100 }
      - { series: 'kafka_ha_consumergroup_in_use{job="k",instance="old",consumergroup="reset"}', values: 1x1 stale }
      - {
          series: 'kafka_ha_consumergroup_over_limit{job="k",instance="new",consumergroup="reset"}',
          values: _x2 1x20 0x79,
        }
      - { series: 'kafka_ha_consumergroup_in_use{job="k",instance="old",consumergroup="deleted"}', values: 1x1 stale }
      - {
          series: 'kafka_ha_consumergroup_over_limit{job="k",instance="new",consumergroup="deleted"}',
          values: _x2 1x20 stale,
        }
      - { series: 'kafka_ha_consumergroup_in_use{job="k",instance="old",consumergroup="retired"}', values: 1x1 stale }
      - {
          series: 'kafka_ha_consumergroup_over_limit{job="k",instance="new",consumergroup="retired"}',
          values: _x2 1x100,
        }
      - series: kafka_ha_consumergroup_in_use{job="k",instance="new",consumergroup="retired"}
        values: _x23 0 stale
    promql_expr_test:
      - expr: count(ALERTS{alertname="KafkaHaGroupHistoryLost",alertstate="firing"})
        eval_time: 22h
        exp_samples: [{ labels: '{}', value: 4 }]
      - expr: count by (consumergroup) (count_over_time(ALERTS{alertname="KafkaHaGroupHistoryLost"}[77h30m]))
        eval_time: 100h
        exp_samples: [{ labels: '{consumergroup="dead"}', value: 1 }]
      - expr: count(ALERTS{alertname="KafkaHaGroupHistoryLost",alertstate="firing"})
        eval_time: 100h
        exp_samples: [{ labels: '{}', value: 1 }]
