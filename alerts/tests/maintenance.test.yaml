# In these tests, exporter a has granted the turn, and exporter b does not know about it.
rule_files: [../kafka-ha.rules.yaml]
evaluation_interval: 30s
group_eval_order:
  - kafka-ha-outage
  - kafka-ha-kafka
  - kafka-ha-kafka-2
  - kafka-ha-consumers
  - kafka-ha-exporter

tests:
  - name: 'a restart of six minutes with accepted impact fires nothing, although b sees the recovery one scrape later'
    interval: 30s
    input_series:
      - series: kafka_ha_alert_state{job="k",instance="a",broker="1",alertname="KafkaBrokerDown",agreement="all"}
        values: 0 1x11 0x7
      - series: kafka_ha_alert_state{job="k",instance="b",broker="1",alertname="KafkaBrokerDown",agreement="all"}
        values: 0 1x1 2x10 0x6
      - series: kafka_ha_alert_planned{job="k",instance="a",broker="1",alertname="KafkaBrokerDown",agreement="all"}
        values: _ 1x5 stale 1x4 stale
      - series: kafka_ha_alert_state{job="k",instance="a",alertname="KafkaPartitionsLeaderless",agreement="any"}
        values: 0 1x11 0x7
      - series: kafka_ha_alert_state{job="k",instance="b",alertname="KafkaPartitionsLeaderless",agreement="any"}
        values: 0 1x1 2x10 0x6
      - series: kafka_ha_alert_planned{job="k",instance="a",alertname="KafkaPartitionsLeaderless",agreement="any"}
        values: _ 1x5 stale 1x4 stale
      - series: kafka_ha_alert_state{job="k",instance="a",alertname="KafkaPartitionsUnderMinIsr",agreement="any"}
        values: 0 1x11 0x7
      - series: kafka_ha_alert_state{job="k",instance="b",alertname="KafkaPartitionsUnderMinIsr",agreement="any"}
        values: 0 1x1 2x10 0x6
      - series: kafka_ha_alert_planned{job="k",instance="a",alertname="KafkaPartitionsUnderMinIsr",agreement="any"}
        values: _ 1x5 stale 1x4 stale
      - series: kafka_ha_alert_state{job="k",instance="a",alertname="KafkaNoBrokerFailureMargin",agreement="all"}
        values: 0 1x12 0x6
      - series: kafka_ha_alert_state{job="k",instance="a",kind="kraft",alertname="KafkaQuorumNoFailureMargin",agreement="all"}
        values: 0 1x12 0x6
      - series: kafka_ha_alert_state{job="k",instance="b",alertname="KafkaNoBrokerFailureMargin",agreement="all"}
        values: 0 1x9 2x2 0x6
      - series: kafka_ha_alert_state{job="k",instance="b",kind="kraft",alertname="KafkaQuorumNoFailureMargin",agreement="all"}
        values: 0 1x3 2x8 0x6
      - series: kafka_ha_alert_planned{job="k",instance="a",alertname="KafkaNoBrokerFailureMargin",agreement="all"}
        values: _ 1x11 stale
      - series: kafka_ha_alert_planned{job="k",instance="a",kind="kraft",alertname="KafkaQuorumNoFailureMargin",agreement="all"}
        values: _ 1x11 stale
      - series: kafka_ha_alert_firing{job="k",instance="b",broker="1",alertname="KafkaBrokerDown"}
        values: _x3 1x10 0x6
      - series: kafka_ha_alert_firing{job="k",instance="b",alertname="KafkaPartitionsLeaderless"}
        values: _x3 1x10 0x6
      - series: kafka_ha_alert_firing{job="k",instance="b",alertname="KafkaPartitionsUnderMinIsr"}
        values: _x3 1x10 0x6
      - series: kafka_ha_alert_firing{job="k",instance="b",alertname="KafkaNoBrokerFailureMargin"}
        values: _x11 1x2 0x6
      - series: kafka_ha_alert_firing{job="k",instance="b",kind="kraft",alertname="KafkaQuorumNoFailureMargin"}
        values: _x5 1x8 0x6
    promql_expr_test:
      - expr: count by (alertname) (count_over_time(ALERTS{alertstate="firing"}[10m]))
        eval_time: 10m
        exp_samples: []

  - name: 'alerts fire if the turn expires, another broker crashes, the impact grows, or the exporter with the turn is gone'
    interval: 30s
    input_series:
      - series: kafka_ha_alert_state{job="late",instance="a",broker="1",alertname="KafkaBrokerDown",agreement="all"}
        values: 1x5 2x9
      - series: kafka_ha_alert_state{job="late",instance="b",broker="1",alertname="KafkaBrokerDown",agreement="all"}
        values: 1 2x14
      - series: kafka_ha_alert_planned{job="late",instance="a",broker="1",alertname="KafkaBrokerDown",agreement="all"}
        values: 1x5 stale
      - series: kafka_ha_alert_state{job="crash",instance="a",broker="2",alertname="KafkaBrokerDown",agreement="all"}
        values: 0x4 1 2x9
      - series: kafka_ha_alert_state{job="crash",instance="b",broker="2",alertname="KafkaBrokerDown",agreement="all"}
        values: 0x4 1 2x9
      - series: kafka_ha_alert_planned{job="crash",instance="a",broker="1",alertname="KafkaBrokerDown",agreement="all"}
        values: 1x15
      - series: kafka_ha_alert_state{job="impact",instance="a",alertname="KafkaPartitionsLeaderless",agreement="any"}
        values: 1x5 2x9
      - series: kafka_ha_alert_state{job="impact",instance="b",alertname="KafkaPartitionsLeaderless",agreement="any"}
        values: 1x3 2x11
      - series: kafka_ha_alert_planned{job="impact",instance="a",alertname="KafkaPartitionsLeaderless",agreement="any"}
        values: 1x5 stale
      - series: kafka_ha_alert_state{job="gone",instance="a",broker="1",alertname="KafkaBrokerDown",agreement="all"}
        values: 1x5 stale
      - series: kafka_ha_alert_state{job="gone",instance="b",broker="1",alertname="KafkaBrokerDown",agreement="all"}
        values: 1 2x14
      - series: kafka_ha_alert_planned{job="gone",instance="a",broker="1",alertname="KafkaBrokerDown",agreement="all"}
        values: 1x5 stale
      - series: kafka_ha_alert_firing{job="late",instance="a",broker="1",alertname="KafkaBrokerDown"}
        values: _x6 1x9
      - series: kafka_ha_alert_firing{job="late",instance="b",broker="1",alertname="KafkaBrokerDown"}
        values: _ 1x14
      - series: kafka_ha_alert_firing{job="crash",instance="a",broker="2",alertname="KafkaBrokerDown"}
        values: _x6 1x9
      - series: kafka_ha_alert_firing{job="crash",instance="b",broker="2",alertname="KafkaBrokerDown"}
        values: _x6 1x9
      - series: kafka_ha_alert_firing{job="impact",instance="a",alertname="KafkaPartitionsLeaderless"}
        values: _x6 1x9
      - series: kafka_ha_alert_firing{job="impact",instance="b",alertname="KafkaPartitionsLeaderless"}
        values: _x4 1x11
      - series: kafka_ha_alert_firing{job="gone",instance="b",broker="1",alertname="KafkaBrokerDown"}
        values: _ 1x14
    promql_expr_test:
      - expr: count by (job) (ALERTS{alertstate="firing"})
        eval_time: 2m30s
        exp_samples: []
      - expr: count by (job) (ALERTS{alertstate="firing"})
        eval_time: 3m
        exp_samples:
          - { labels: '{job="late"}', value: 1 }
          - { labels: '{job="crash"}', value: 1 }
          - { labels: '{job="impact"}', value: 1 }
      - expr: count by (job) (ALERTS{alertstate="firing"})
        eval_time: 5m
        exp_samples:
          - { labels: '{job="late"}', value: 1 }
          - { labels: '{job="crash"}', value: 1 }
          - { labels: '{job="impact"}', value: 1 }
          - { labels: '{job="gone"}', value: 1 }

  - name: 'an exporter on the stopped host may be down for 15 minutes, and one of another cluster may not'
    interval: 30s
    input_series:
      - { series: 'up{job="k",instance="b"}', values: 1x1 0x40 }
      - { series: 'kafka_ha_cluster_reachable{job="k",instance="b",kafka_cluster="pay"}', values: 1x1 stale }
      - { series: 'up{job="k",instance="c"}', values: 1x1 0x40 }
      - { series: 'kafka_ha_cluster_reachable{job="k",instance="c",kafka_cluster="shop"}', values: 1x1 stale }
      - series: kafka_ha_trouble_planned{job="k",instance="a",kafka_cluster="pay",trouble="broker_down",broker="1"}
        values: 1x40
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="KafkaHaExporterDown",alertstate="firing"})
        eval_time: 15m
        exp_samples: [{ labels: '{instance="c"}', value: 1 }]
      - expr: count(ALERTS{alertname="KafkaHaExporterDown",alertstate="firing"})
        eval_time: 18m
        exp_samples: [{ labels: '{}', value: 2 }]
