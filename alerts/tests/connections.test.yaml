# Alerts for brokers that run, but to which new connections fail.
rule_files: [../kafka-ha.rules.yaml]
evaluation_interval: 15s
group_eval_order:
  - kafka-ha-outage
  - kafka-ha-kafka
  - kafka-ha-kafka-2
  - kafka-ha-consumers
  - kafka-ha-exporter

tests:
  - name: 'no_new_connections replaces KafkaBrokerDown, and needs every exporter to agree'
    interval: 15s
    input_series:
      - series: kafka_ha_alert_state{job="pay",instance="a",broker="2",alertname="KafkaBrokerNotAcceptingConnections",agreement="all"}
        values: 2x8 0x8
      - series: kafka_ha_alert_state{job="pay",instance="a",broker="2",alertname="KafkaBrokerDown",agreement="all"}
        values: '0x17'
      - series: kafka_ha_alert_state{job="pay",instance="a",broker="3",alertname="KafkaBrokerNotAcceptingConnections",agreement="all"}
        values: 2x8 0x8
      - series: kafka_ha_alert_state{job="pay",instance="b",broker="3",alertname="KafkaBrokerNotAcceptingConnections",agreement="all"}
        values: '0x17'
      - series: kafka_ha_alert_firing{job="pay",instance="a",broker="2",alertname="KafkaBrokerNotAcceptingConnections"}
        values: 1x8 0x8
      - series: kafka_ha_alert_firing{job="pay",instance="a",broker="3",alertname="KafkaBrokerNotAcceptingConnections"}
        values: 1x8 0x8
    promql_expr_test:
      - expr: ALERTS{alertname="KafkaBrokerNotAcceptingConnections",alertstate="firing"} + 0
        eval_time: 1m
        exp_samples:
          - {
              labels: '{alertname="KafkaBrokerNotAcceptingConnections",alertstate="firing",severity="critical",component="kafka",job="pay",broker="2"}',
              value: 1,
            }
      - expr: ALERTS{alertname="KafkaBrokerDown",alertstate="firing"} + 0
        eval_time: 1m
        exp_samples: []
      - expr: ALERTS{alertname="KafkaBrokerNotAcceptingConnections",alertstate="firing"} + 0
        eval_time: 3m
        exp_samples: []

  - name: 'cannot_connect replaces KafkaBrokerDown, and needs every exporter to agree'
    interval: 15s
    input_series:
      - series: kafka_ha_alert_state{job="pay",instance="a",broker="2",alertname="KafkaHaCannotConnect",agreement="all"}
        values: 2x8 0x8
      - series: kafka_ha_alert_state{job="pay",instance="a",broker="2",alertname="KafkaBrokerDown",agreement="all"}
        values: '0x17'
      - series: kafka_ha_alert_state{job="pay",instance="a",broker="3",alertname="KafkaHaCannotConnect",agreement="all"}
        values: 2x8 0x8
      - series: kafka_ha_alert_state{job="pay",instance="b",broker="3",alertname="KafkaHaCannotConnect",agreement="all"}
        values: '0x17'
      - series: kafka_ha_alert_firing{job="pay",instance="a",broker="2",alertname="KafkaHaCannotConnect"}
        values: 1x8 0x8
      - series: kafka_ha_alert_firing{job="pay",instance="a",broker="3",alertname="KafkaHaCannotConnect"}
        values: 1x8 0x8
    promql_expr_test:
      - expr: ALERTS{alertname="KafkaHaCannotConnect",alertstate="firing"} + 0
        eval_time: 1m
        exp_samples:
          - {
              labels: '{alertname="KafkaHaCannotConnect",alertstate="firing",severity="warning",component="exporter",job="pay",broker="2"}',
              value: 1,
            }
      - expr: ALERTS{alertname="KafkaBrokerDown",alertstate="firing"} + 0
        eval_time: 1m
        exp_samples: []
      - expr: ALERTS{alertname="KafkaHaCannotConnect",alertstate="firing"} + 0
        eval_time: 3m
        exp_samples: []
