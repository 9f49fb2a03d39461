# Brokers that respond but do not work: stalled writes, degraded brokers, and replicas that stay out of sync.
rule_files: [../kafka-ha.rules.yaml]
evaluation_interval: 30s
group_eval_order:
  - kafka-ha-outage
  - kafka-ha-kafka
  - kafka-ha-kafka-2
  - kafka-ha-consumers
  - kafka-ha-exporter

tests:
  - name: 'both conditions of a stall are one alert'
    interval: 30s
    input_series:
      - series: kafka_ha_alert_state{job="k",instance="a",alertname="KafkaAcksAllWritesStalled",agreement="any"}
        values: 2x4
      - series: kafka_ha_alert_state{job="k",instance="a",alertname="KafkaAcksAllWritesStalled",agreement="all"}
        values: 2x4
      - series: kafka_ha_alert_firing{job="k",instance="a",alertname="KafkaAcksAllWritesStalled"}
        values: 1x4
    promql_expr_test:
      - expr: ALERTS{alertname="KafkaAcksAllWritesStalled",alertstate="firing"} + 0
        eval_time: 30s
        exp_samples:
          - {
              labels: '{alertname="KafkaAcksAllWritesStalled",alertstate="firing",severity="critical",component="kafka",job="k"}',
              value: 1,
            }
      - expr: ALERTS{alertname="KafkaAcksAllWritesStalled",alertstate="firing"} + 0
        eval_time: 1m
        exp_samples:
          - {
              labels: '{alertname="KafkaAcksAllWritesStalled",alertstate="firing",severity="critical",component="kafka",job="k"}',
              value: 1,
            }

  - name: 'a stall that only one exporter sees with its canary fires, and survives a missed scrape'
    interval: 30s
    input_series:
      - series: kafka_ha_alert_state{job="k",instance="a",alertname="KafkaAcksAllWritesStalled",agreement="any"}
        values: 2x2 stale _x2 2 0x4
      - series: kafka_ha_alert_state{job="k",instance="b",alertname="KafkaAcksAllWritesStalled",agreement="any"}
        values: '0x12'
      - series: kafka_ha_alert_firing{job="k",instance="a",alertname="KafkaAcksAllWritesStalled"}
        values: 1x2 stale _x2 1 0x4
    promql_expr_test:
      - expr: count by (job) (ALERTS{alertname="KafkaAcksAllWritesStalled",alertstate="firing"})
        eval_time: 150s
        exp_samples:
          - { labels: '{job="k"}', value: 1 }
      - expr: count by (job) (ALERTS{alertname="KafkaAcksAllWritesStalled",alertstate="firing"})
        eval_time: 5m
        exp_samples: []
      - expr: ALERTS{alertname="KafkaAcksAllWritesStalled",alertstate="firing"} + 0
        eval_time: 1m
        exp_samples:
          - {
              labels: '{alertname="KafkaAcksAllWritesStalled",alertstate="firing",severity="critical",component="kafka",job="k"}',
              value: 1,
            }

  - name: 'a stall during an ordinary failover fires nothing'
    interval: 30s
    input_series:
      - series: kafka_ha_alert_state{job="k",instance="a",alertname="KafkaAcksAllWritesStalled",agreement="any"}
        values: 0 1x1 0x1
    promql_expr_test:
      - expr: count by (job) (ALERTS{alertname="KafkaAcksAllWritesStalled",alertstate="firing"})
        eval_time: 1m
        exp_samples: []
      - expr: count by (job) (ALERTS{alertname="KafkaAcksAllWritesStalled",alertstate="firing"})
        eval_time: 2m
        exp_samples: []

  - name: 'a degraded broker fires with its id'
    interval: 30s
    input_series:
      - series: kafka_ha_alert_state{job="k",instance="a",broker="3",alertname="KafkaBrokerDegraded",agreement="any"}
        values: 2x4
      - series: kafka_ha_alert_firing{job="k",instance="a",broker="3",alertname="KafkaBrokerDegraded"}
        values: 1x4
    promql_expr_test:
      - expr: count by (broker) (ALERTS{alertname="KafkaBrokerDegraded",alertstate="firing"})
        eval_time: 0s
        exp_samples:
          - { labels: '{broker="3"}', value: 1 }
      - expr: count by (broker) (ALERTS{alertname="KafkaBrokerDegraded",alertstate="firing"})
        eval_time: 1m
        exp_samples:
          - { labels: '{broker="3"}', value: 1 }
      - expr: ALERTS{alertname="KafkaBrokerDegraded",alertstate="firing"} + 0
        eval_time: 1m
        exp_samples:
          - {
              labels: '{alertname="KafkaBrokerDegraded",alertstate="firing",severity="warning",component="kafka",job="k",broker="3"}',
              value: 1,
            }

  - name: 'replicas behind a forgotten throttle fire, stay firing while unknown, and resolve once in sync'
    interval: 30s
    input_series:
      - series: kafka_ha_alert_state{job="k",instance="a",broker="2",alertname="KafkaPartitionsUnderReplicated",agreement="any"}
        values: 1 2x2 stale _ 0
      - series: kafka_ha_alert_state{job="k",instance="a",broker="1",alertname="KafkaPartitionsUnderReplicated",agreement="any"}
        values: '0x6'
      - series: kafka_ha_alert_firing{job="k",instance="a",broker="2",alertname="KafkaPartitionsUnderReplicated"}
        values: _ 1x2 stale _ 0
    promql_expr_test:
      - expr: count by (broker) (ALERTS{alertname="KafkaPartitionsUnderReplicated",alertstate="firing"})
        eval_time: 0s
        exp_samples: []
      - expr: count by (broker) (ALERTS{alertname="KafkaPartitionsUnderReplicated",alertstate="firing"})
        eval_time: 150s
        exp_samples:
          - { labels: '{broker="2"}', value: 1 }
      - expr: count by (broker) (ALERTS{alertname="KafkaPartitionsUnderReplicated",alertstate="firing"})
        eval_time: 3m
        exp_samples: []
      - expr: ALERTS{alertname="KafkaPartitionsUnderReplicated",alertstate="firing"} + 0
        eval_time: 1m
        exp_samples:
          - {
              labels: '{alertname="KafkaPartitionsUnderReplicated",alertstate="firing",severity="warning",component="kafka",job="k",broker="2"}',
              value: 1,
            }

  - name: 'under-replication that maintenance explains fires nothing, although another exporter does not know of it'
    interval: 30s
    input_series:
      - series: kafka_ha_alert_state{job="k",instance="a",broker="2",alertname="KafkaPartitionsUnderReplicated",agreement="any"}
        values: 1x6
      - series: kafka_ha_alert_planned{job="k",instance="a",broker="2",alertname="KafkaPartitionsUnderReplicated",agreement="any"}
        values: 1x6
      - series: kafka_ha_alert_state{job="k",instance="b",broker="2",alertname="KafkaPartitionsUnderReplicated",agreement="any"}
        values: 2x6
      - series: kafka_ha_alert_firing{job="k",instance="b",broker="2",alertname="KafkaPartitionsUnderReplicated"}
        values: 1x6
    promql_expr_test:
      - expr: count by (job) (ALERTS{alertname="KafkaPartitionsUnderReplicated",alertstate="firing"})
        eval_time: 2m
        exp_samples: []
