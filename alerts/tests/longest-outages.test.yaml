rule_files: [../kafka-ha.rules.yaml]
evaluation_interval: 1h
group_eval_order:
  - kafka-ha-outage
  - kafka-ha-kafka
  - kafka-ha-kafka-2
  - kafka-ha-consumers
  - kafka-ha-exporter

tests:
  - name: 'an exporter that stays down alerts beyond a week, until its target is removed, beside another target that is down'
    interval: 1h
    input_series:
      - { series: 'up{job="prod",instance="a"}', values: 1x2 0x197 stale }
      - { series: 'up{job="prod",instance="no-exporter"}', values: 0x210 }
      - { series: 'kafka_ha_cluster_reachable{job="prod",instance="a",kafka_cluster="pay"}', values: 1x2 stale }
      - series: kafka_ha_cluster_info{job="prod",instance="a",kafka_cluster="pay",cluster_id="p"}
        values: 1x2 stale
    promql_expr_test:
      - expr: count by (alertname, job, kafka_cluster) (ALERTS{alertstate="firing",alertname=~"KafkaHa(NoExporter|ExporterDown)"})
        eval_time: 200h
        exp_samples:
          - { labels: '{alertname="KafkaHaNoExporter",job="prod",kafka_cluster="pay"}', value: 1 }
          - { labels: '{alertname="KafkaHaExporterDown",job="prod"}', value: 1 }
      - expr: count by (alertname, job, kafka_cluster) (ALERTS{alertstate="firing",alertname=~"KafkaHa(NoExporter|ExporterDown)"})
        eval_time: 201h
        exp_samples: []

  - name: "a fleet's process that is down for over a week remains one warning and pages for its cluster, until it is back"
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
        eval_time: 200h
        exp_samples:
          - { labels: '{alertname="KafkaHaNoExporter",job="k",kafka_cluster="pay"}', value: 1 }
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

  - name: "the page for a fleet's cluster resumes after Prometheus has been down from hour 4 to hour 7 of the outage"
    interval: 1h
    input_series:
      - { series: 'kafka_ha_cluster_reachable{job="k",instance="b",kafka_cluster="shop"}', values: 1x6 _x3 1x20 }
      - { series: 'kafka_ha_clusters{job="k",instance="b"}', values: 1x6 _x3 1x20 }
      - { series: 'up{job="k",instance="a"}', values: 1x2 0x3 _x3 0x20 }
      - { series: 'kafka_ha_clusters{job="k",instance="a"}', values: 1x2 stale }
      - { series: 'up{job="k",instance="a",kafka_cluster="pay"}', values: 1x2 0x3 _x3 0x20 }
      - { series: 'kafka_ha_cluster_reachable{job="k",instance="a",kafka_cluster="pay"}', values: 1x2 stale }
      - { series: 'kafka_ha_cluster_configured{job="k",instance="a",kafka_cluster="pay"}', values: 1x2 stale }
    promql_expr_test:
      - expr: sum by (kafka_cluster) (count_over_time(ALERTS{alertname="KafkaHaNoExporter",alertstate="firing"}[19h30m]))
        eval_time: 30h
        exp_samples: [{ labels: '{kafka_cluster="pay"}', value: 20 }]

  - name: 'a cluster that is removed from its fleet in a long outage stops paging, although a dead process still has a target for it'
    interval: 1h
    input_series:
      - { series: 'up{job="k",instance="a"}', values: 1x2 0x200 }
      - { series: 'kafka_ha_clusters{job="k",instance="a"}', values: 1x2 stale }
      - { series: 'up{job="k",instance="a",kafka_cluster="pay"}', values: 1x2 0x200 }
      - { series: 'kafka_ha_cluster_reachable{job="k",instance="a",kafka_cluster="pay"}', values: 1x2 stale }
      - { series: 'kafka_ha_cluster_configured{job="k",instance="a",kafka_cluster="pay"}', values: 1x2 stale }
      - { series: 'up{job="k",instance="b"}', values: 1x3 0x16 1x180 }
      - { series: 'kafka_ha_clusters{job="k",instance="b"}', values: 1x3 stale _x16 1x180 }
      - { series: 'kafka_ha_cluster_reachable{job="k",instance="b",kafka_cluster="pay"}', values: 1x3 stale }
      - { series: 'kafka_ha_cluster_configured{job="k",instance="b",kafka_cluster="pay"}', values: 1x3 stale }
    promql_expr_test:
      - expr: count by (kafka_cluster) (ALERTS{alertname="KafkaHaNoExporter",alertstate="firing"})
        eval_time: 20h
        exp_samples: [{ labels: '{kafka_cluster="pay"}', value: 1 }]
      - expr: count_over_time(ALERTS{alertname="KafkaHaNoExporter"}[179h30m])
        eval_time: 200h
        exp_samples: []

  - name: 'a cluster keeps paging if it moved to a process that died 2 minutes later'
    interval: 1m
    input_series:
      - { series: 'up{job="k",instance="a"}', values: 1x13 0x600 }
      - { series: 'kafka_ha_clusters{job="k",instance="a"}', values: 1x13 stale }
      - { series: 'up{job="k",instance="a",kafka_cluster="pay"}', values: _x12 1x1 0x600 }
      - { series: 'kafka_ha_cluster_reachable{job="k",instance="a",kafka_cluster="pay"}', values: _x12 1x1 stale }
      - { series: 'kafka_ha_cluster_configured{job="k",instance="a",kafka_cluster="pay"}', values: _x12 1x1 stale }
      - { series: 'kafka_ha_clusters{job="k",instance="b"}', values: 1x600 }
      - { series: 'kafka_ha_cluster_reachable{job="k",instance="b",kafka_cluster="pay"}', values: 1x11 stale }
      - { series: 'kafka_ha_cluster_configured{job="k",instance="b",kafka_cluster="pay"}', values: 1x11 stale }
    promql_expr_test:
      - expr: count by (kafka_cluster) (ALERTS{alertname="KafkaHaNoExporter",alertstate="firing"})
        eval_time: 9h
        exp_samples: [{ labels: '{kafka_cluster="pay"}', value: 1 }]

  - name: 'a cluster keeps paging if it moved during a restart of Prometheus, which leaves no staleness marker'
    interval: 1m
    input_series:
      - { series: 'kafka_ha_clusters{job="k",instance="a"}', values: 1x12 _ 1x600 }
      - { series: 'kafka_ha_cluster_reachable{job="k",instance="a",kafka_cluster="pay"}', values: 1x12 }
      - { series: 'kafka_ha_cluster_configured{job="k",instance="a",kafka_cluster="pay"}', values: 1x12 }
      - { series: 'up{job="k",instance="b"}', values: _x14 1x1 0x600 }
      - { series: 'kafka_ha_clusters{job="k",instance="b"}', values: _x14 1x1 stale }
      - { series: 'up{job="k",instance="b",kafka_cluster="pay"}', values: _x14 1x1 0x600 }
      - { series: 'kafka_ha_cluster_reachable{job="k",instance="b",kafka_cluster="pay"}', values: _x14 1x1 stale }
      - { series: 'kafka_ha_cluster_configured{job="k",instance="b",kafka_cluster="pay"}', values: _x14 1x1 stale }
    promql_expr_test:
      - expr: count by (kafka_cluster) (ALERTS{alertname="KafkaHaNoExporter",alertstate="firing"})
        eval_time: 9h
        exp_samples: [{ labels: '{kafka_cluster="pay"}', value: 1 }]

  - name: 'a cluster keeps paging if one process dies with it at the moment at which another drops it'
    interval: 1h
    input_series:
      - { series: 'kafka_ha_clusters{job="k",instance="a"}', values: 1x30 }
      - { series: 'kafka_ha_cluster_configured{job="k",instance="a",kafka_cluster="pay"}', values: 1x2 stale }
      - { series: 'up{job="k",instance="b"}', values: 1x2 0x28 }
      - { series: 'kafka_ha_clusters{job="k",instance="b"}', values: 1x2 stale }
      - { series: 'up{job="k",instance="b",kafka_cluster="pay"}', values: 1x2 0x28 }
      - { series: 'kafka_ha_cluster_reachable{job="k",instance="b",kafka_cluster="pay"}', values: 1x2 stale }
      - { series: 'kafka_ha_cluster_configured{job="k",instance="b",kafka_cluster="pay"}', values: 1x2 stale }
    promql_expr_test:
      - expr: sum by (kafka_cluster) (count_over_time(ALERTS{alertname="KafkaHaNoExporter",alertstate="firing"}[24h30m]))
        eval_time: 30h
        exp_samples: [{ labels: '{kafka_cluster="pay"}', value: 25 }]

  - name: 'a cluster keeps paging if the process from which it had moved comes back without it'
    interval: 1h
    input_series:
      - { series: 'kafka_ha_clusters{job="k",instance="a"}', values: 1x2 stale _x10 1x16 }
      - { series: 'up{job="k",instance="a",kafka_cluster="pay"}', values: 1x2 0x10 stale }
      - { series: 'kafka_ha_cluster_configured{job="k",instance="a",kafka_cluster="pay"}', values: 1x2 stale }
      - { series: 'up{job="k",instance="b"}', values: 1x4 0x26 }
      - { series: 'kafka_ha_clusters{job="k",instance="b"}', values: 1x4 stale }
      - { series: 'up{job="k",instance="b",kafka_cluster="pay"}', values: _x3 1x1 0x26 }
      - { series: 'kafka_ha_cluster_reachable{job="k",instance="b",kafka_cluster="pay"}', values: _x3 1x1 stale }
      - { series: 'kafka_ha_cluster_configured{job="k",instance="b",kafka_cluster="pay"}', values: _x3 1x1 stale }
    promql_expr_test:
      - expr: sum by (kafka_cluster) (count_over_time(ALERTS{alertname="KafkaHaNoExporter",alertstate="firing"}[22h30m]))
        eval_time: 30h
        exp_samples: [{ labels: '{kafka_cluster="pay"}', value: 23 }]

  - name: 'a replacement pod that never responds pages, although a copy of the cluster was added an hour before'
    interval: 1h
    input_series:
      - { series: 'kafka_ha_cluster_reachable{job="prod",instance="a"}', values: 1x14 stale }
      - { series: 'kafka_ha_cluster_info{job="prod",instance="a",cluster_id="x"}', values: 1x14 stale }
      - { series: 'up{job="prod",instance="replacement"}', values: _x15 0x10 }
      - { series: 'kafka_ha_cluster_reachable{job="staging",instance="b"}', values: _x13 1x10 }
      - { series: 'kafka_ha_cluster_info{job="staging",instance="b",cluster_id="x"}', values: _x13 1x10 }
    promql_expr_test:
      - expr: count by (job) (ALERTS{alertname="KafkaHaNoExporter",alertstate="firing"})
        eval_time: 16h
        exp_samples: [{ labels: '{job="prod"}', value: 1 }]

  - name: 'an exporter that moves to another job does not page, although a target of the old job has long been down'
    interval: 1h
    input_series:
      - { series: 'kafka_ha_cluster_reachable{job="old",instance="a"}', values: 1x14 stale }
      - { series: 'kafka_ha_cluster_info{job="old",instance="a",cluster_id="x"}', values: 1x14 stale }
      - { series: 'up{job="old",instance="no-exporter"}', values: 0x30 }
      - { series: 'kafka_ha_cluster_reachable{job="new",instance="b"}', values: _x15 1x15 }
      - { series: 'kafka_ha_cluster_info{job="new",instance="b",cluster_id="x"}', values: _x15 1x15 }
    promql_expr_test:
      - expr: count_over_time(ALERTS{alertname="KafkaHaNoExporter"}[30h])
        eval_time: 30h
        exp_samples: []

  - name: 'a retired cluster that never reported an id stops paging, and the other cluster keeps paging'
    interval: 1h
    input_series:
      - { series: 'up{job="k",instance="a"}', values: 1x2 0x27 stale }
      - { series: 'kafka_ha_cluster_reachable{job="k",instance="a",kafka_cluster="pay"}', values: 1x2 stale }
      - { series: 'up{job="k",instance="b"}', values: 1x2 0x200 }
      - { series: 'kafka_ha_cluster_reachable{job="k",instance="b",kafka_cluster="shop"}', values: 1x2 stale }
    promql_expr_test:
      - expr: sum by (kafka_cluster) (count_over_time(ALERTS{alertname="KafkaHaNoExporter",alertstate="firing"}[169h30m]))
        eval_time: 200h
        exp_samples: [{ labels: '{kafka_cluster="shop"}', value: 170 }]

  - name: 'two clusters of a job that lost their exporters at different times page without a gap'
    interval: 1h
    input_series:
      - { series: 'up{job="k",instance="a"}', values: 1x2 0x180 }
      - { series: 'kafka_ha_cluster_reachable{job="k",instance="a",kafka_cluster="pay"}', values: 1x2 stale }
      - { series: 'kafka_ha_cluster_info{job="k",instance="a",kafka_cluster="pay",cluster_id="p"}', values: 1x2 stale }
      - { series: 'up{job="k",instance="b"}', values: 1x5 0x180 }
      - { series: 'kafka_ha_cluster_reachable{job="k",instance="b",kafka_cluster="shop"}', values: 1x5 stale }
      - { series: 'kafka_ha_cluster_info{job="k",instance="b",kafka_cluster="shop",cluster_id="s"}', values: 1x5 stale }
    promql_expr_test:
      - expr: sum by (kafka_cluster) (count_over_time(ALERTS{alertname="KafkaHaNoExporter",alertstate="firing"}[19h30m]))
        eval_time: 180h
        exp_samples:
          - { labels: '{kafka_cluster="pay"}', value: 20 }
          - { labels: '{kafka_cluster="shop"}', value: 20 }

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
