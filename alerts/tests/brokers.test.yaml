rule_files: [../kafka-ha.rules.yaml]
evaluation_interval: 15s
group_eval_order:
  - kafka-ha-outage
  - kafka-ha-kafka
  - kafka-ha-kafka-2
  - kafka-ha-consumers
  - kafka-ha-exporter

tests:
  - name: 'KafkaNoBrokerFailureMargin: fires once for both guarantees, resolves'
    interval: 15s
    input_series:
      - series: kafka_ha_alert_state{job="kafka-ha",instance="a",alertname="KafkaNoBrokerFailureMargin",agreement="all"}
        values: 0x3 1x19 2x7 0x30
      - series: kafka_ha_alert_firing{job="kafka-ha",instance="a",alertname="KafkaNoBrokerFailureMargin"}
        values: _x24 1x7 0x30
    promql_expr_test:
      - expr: ALERTS{alertname="KafkaNoBrokerFailureMargin",alertstate="firing"} + 0
        eval_time: 5m45s
        exp_samples: []
      - expr: ALERTS{alertname="KafkaNoBrokerFailureMargin",alertstate="firing"} + 0
        eval_time: 6m
        exp_samples:
          - {
              labels: '{alertname="KafkaNoBrokerFailureMargin",alertstate="firing",severity="warning",component="kafka",job="kafka-ha"}',
              value: 1,
            }
      - expr: ALERTS{alertname="KafkaNoBrokerFailureMargin",alertstate="firing"} + 0
        eval_time: 12m
        exp_samples: []

  - name: 'KafkaNoBrokerFailureMargin: silent for rolling restarts, and for one isolated exporter'
    interval: 15s
    input_series:
      - series: kafka_ha_alert_state{job="kafka-ha",instance="a",alertname="KafkaNoBrokerFailureMargin",agreement="all"}
        values: 0x3 1x8 0x60
      - series: kafka_ha_alert_state{job="kafka-ha",instance="cut off",alertname="KafkaNoBrokerFailureMargin",agreement="all"}
        values: 1x19 2x40
      - series: kafka_ha_alert_firing{job="kafka-ha",instance="cut off",alertname="KafkaNoBrokerFailureMargin"}
        values: _x20 1x40
    promql_expr_test:
      - expr: ALERTS{alertname="KafkaNoBrokerFailureMargin",alertstate="firing"} + 0
        eval_time: 3m
        exp_samples: []
      - expr: ALERTS{alertname="KafkaNoBrokerFailureMargin",alertstate="firing"} + 0
        eval_time: 12m
        exp_samples: []

  - name: 'KafkaControllerDisputed: fires when ZooKeeper keeps reporting a different controller, resolves'
    interval: 15s
    input_series:
      - series: kafka_ha_alert_state{job="kafka",instance="a",alertname="KafkaControllerDisputed",agreement="any"}
        values: 0x3 1x11 2x7 0x30
      - series: kafka_ha_alert_firing{job="kafka",instance="a",alertname="KafkaControllerDisputed"}
        values: _x16 1x7 0x30
    promql_expr_test:
      - expr: ALERTS{alertname="KafkaControllerDisputed",alertstate="firing"} + 0
        eval_time: 3m45s
        exp_samples: []
      - expr: ALERTS{alertname="KafkaControllerDisputed",alertstate="firing"} + 0
        eval_time: 4m
        exp_samples:
          - {
              labels: '{alertname="KafkaControllerDisputed",alertstate="firing",severity="warning",component="kafka",job="kafka"}',
              value: 1,
            }
      - expr: ALERTS{alertname="KafkaControllerDisputed",alertstate="firing"} + 0
        eval_time: 10m
        exp_samples: []

  - name: 'KafkaControllerDisputed: silent for about a minute in which the controller moves'
    interval: 15s
    input_series:
      - series: kafka_ha_alert_state{job="kafka",instance="a",alertname="KafkaControllerDisputed",agreement="any"}
        values: 0x3 1x4 0x52
    promql_expr_test:
      - expr: ALERTS{alertname="KafkaControllerDisputed",alertstate="firing"} + 0
        eval_time: 5m
        exp_samples: []
      - expr: ALERTS{alertname="KafkaControllerDisputed",alertstate="firing"} + 0
        eval_time: 12m
        exp_samples: []

  - name: 'KafkaAddressWrong: fires for each address, resolves'
    interval: 15s
    input_series:
      - series: kafka_ha_alert_state{job="kafka",instance="a",address="b1:9092",problem="advertised_unreachable",alertname="KafkaAddressWrong",agreement="any"}
        values: _x3 1x19 2x10 0x4 stale
      - series: kafka_ha_alert_state{job="kafka",instance="a",address="c1:9093",problem="controller_port",alertname="KafkaAddressWrong",agreement="any"}
        values: _x3 1x19 2x10 0x4 stale
      - series: kafka_ha_alert_firing{job="kafka",instance="a",address="b1:9092",problem="advertised_unreachable",alertname="KafkaAddressWrong"}
        values: _x23 1x10 0x4 stale
      - series: kafka_ha_alert_firing{job="kafka",instance="a",address="c1:9093",problem="controller_port",alertname="KafkaAddressWrong"}
        values: _x23 1x10 0x4 stale
    promql_expr_test:
      - expr: ALERTS{alertname="KafkaAddressWrong",alertstate="firing"} + 0
        eval_time: 5m30s
        exp_samples: []
      - expr: ALERTS{alertname="KafkaAddressWrong",alertstate="firing"} + 0
        eval_time: 6m
        exp_samples:
          - {
              labels: '{alertname="KafkaAddressWrong",alertstate="firing",severity="warning",component="kafka",job="kafka",address="b1:9092",problem="advertised_unreachable"}',
              value: 1,
            }
          - {
              labels: '{alertname="KafkaAddressWrong",alertstate="firing",severity="warning",component="kafka",job="kafka",address="c1:9093",problem="controller_port"}',
              value: 1,
            }
      - expr: ALERTS{alertname="KafkaAddressWrong",alertstate="firing"} + 0
        eval_time: 14m
        exp_samples: []

  - name: 'KafkaAddressWrong: silent while pods swap their addresses'
    interval: 15s
    input_series:
      - series: kafka_ha_alert_state{job="kafka",instance="a",address="b1:9092",problem="other_broker",alertname="KafkaAddressWrong",agreement="any"}
        values: _x3 1x8 0x4 stale
    promql_expr_test:
      - expr: ALERTS{alertname="KafkaAddressWrong",alertstate="firing"} + 0
        eval_time: 3m
        exp_samples: []
      - expr: ALERTS{alertname="KafkaAddressWrong",alertstate="firing"} + 0
        eval_time: 10m
        exp_samples: []

  - name: 'KafkaLogDirOffline: fires for an offline directory of a running broker, resolves'
    interval: 15s
    input_series:
      - series: kafka_ha_alert_state{job="kafka-ha",instance="a",broker="1",log_dir="/data1",alertname="KafkaLogDirOffline",agreement="all"}
        values: 0x3 1x4 2x15 0x40
      - series: kafka_ha_alert_state{job="kafka-ha",instance="b",broker="1",log_dir="/data1",alertname="KafkaLogDirOffline",agreement="all"}
        values: 0x3 1x4 2x15 0x40
      - series: kafka_ha_alert_state{job="kafka-ha",instance="a",broker="1",log_dir="/data2",alertname="KafkaLogDirOffline",agreement="all"}
        values: '0x70'
      - series: kafka_ha_alert_firing{job="kafka-ha",instance="a",broker="1",log_dir="/data1",alertname="KafkaLogDirOffline"}
        values: _x9 1x15 0x40
      - series: kafka_ha_alert_firing{job="kafka-ha",instance="b",broker="1",log_dir="/data1",alertname="KafkaLogDirOffline"}
        values: _x9 1x15 0x40
    promql_expr_test:
      - expr: ALERTS{alertname="KafkaLogDirOffline",alertstate="firing"} + 0
        eval_time: 2m
        exp_samples: []
      - expr: ALERTS{alertname="KafkaLogDirOffline",alertstate="firing"} + 0
        eval_time: 4m
        exp_samples:
          - {
              labels: '{alertname="KafkaLogDirOffline",alertstate="firing",severity="critical",component="kafka",job="kafka-ha",broker="1",log_dir="/data1"}',
              value: 1,
            }
      - expr: ALERTS{alertname="KafkaLogDirOffline",alertstate="firing"} + 0
        eval_time: 12m
        exp_samples: []

  - name: 'KafkaLogDirOffline: silent for a broker that is down, and if another exporter sees the directory online'
    interval: 15s
    input_series:
      - series: kafka_ha_alert_state{job="kafka-ha",instance="a",broker="1",log_dir="/data1",alertname="KafkaLogDirOffline",agreement="all"}
        values: 0x3 stale
      - series: kafka_ha_alert_state{job="kafka-ha",instance="a",broker="2",log_dir="/data1",alertname="KafkaLogDirOffline",agreement="all"}
        values: 1x4 2x35
      - series: kafka_ha_alert_state{job="kafka-ha",instance="b",broker="2",log_dir="/data1",alertname="KafkaLogDirOffline",agreement="all"}
        values: '0x40'
      - series: kafka_ha_alert_firing{job="kafka-ha",instance="a",broker="2",log_dir="/data1",alertname="KafkaLogDirOffline"}
        values: _x5 1x35
    promql_expr_test:
      - expr: ALERTS{alertname="KafkaLogDirOffline",alertstate="firing"} + 0
        eval_time: 3m
        exp_samples: []
      - expr: ALERTS{alertname="KafkaLogDirOffline",alertstate="firing"} + 0
        eval_time: 8m
        exp_samples: []

  - name: 'KafkaBrokerUnstable: fires unless a second exporter sees no episodes'
    interval: 15s
    input_series:
      - series: kafka_ha_alert_state{job="kafka",instance="a",broker="2",alertname="KafkaBrokerUnstable",agreement="all"}
        values: 2x16
      - series: kafka_ha_alert_firing{job="kafka",instance="a",broker="2",alertname="KafkaBrokerUnstable"}
        values: 1x16
      - series: kafka_ha_alert_state{job="kafka",instance="b",broker="2",alertname="KafkaBrokerUnstable",agreement="all"}
        values: 0x7 2x8
    promql_expr_test:
      - expr: ALERTS{alertname="KafkaBrokerUnstable",alertstate="firing"} + 0
        eval_time: 1m30s
        exp_samples: []
      - expr: ALERTS{alertname="KafkaBrokerUnstable",alertstate="firing"} + 0
        eval_time: 3m30s
        exp_samples:
          - {
              labels: '{alertname="KafkaBrokerUnstable",alertstate="firing",severity="warning",component="kafka",job="kafka",broker="2"}',
              value: 1,
            }

  - name: 'KafkaBrokerCrashLooping: fires, outlasts a gap in the series, resolves'
    interval: 15s
    input_series:
      - series: kafka_ha_alert_state{job="kafka",instance="a",broker="3",alertname="KafkaBrokerCrashLooping",agreement="any"}
        values: 0x3 1 2x6 stale _x7 0x8
      - series: kafka_ha_alert_firing{job="kafka",instance="a",broker="3",alertname="KafkaBrokerCrashLooping"}
        values: _x5 1x6 stale _x7 0x8
    promql_expr_test:
      - expr: ALERTS{alertname="KafkaBrokerCrashLooping",alertstate="firing"} + 0
        eval_time: 45s
        exp_samples: []
      - expr: ALERTS{alertname="KafkaBrokerCrashLooping",alertstate="firing"} + 0
        eval_time: 1m15s
        exp_samples:
          - {
              labels: '{alertname="KafkaBrokerCrashLooping",alertstate="firing",severity="warning",component="kafka",job="kafka",broker="3"}',
              value: 1,
            }
      - expr: ALERTS{alertname="KafkaBrokerCrashLooping",alertstate="firing"} + 0
        eval_time: 4m30s
        exp_samples:
          - {
              labels: '{alertname="KafkaBrokerCrashLooping",alertstate="firing",severity="warning",component="kafka",job="kafka",broker="3"}',
              value: 1,
            }
      - expr: ALERTS{alertname="KafkaBrokerCrashLooping",alertstate="firing"} + 0
        eval_time: 5m15s
        exp_samples: []

  - name: 'KafkaAcksAllWritesUnstable: fires, and resolves'
    interval: 15s
    input_series:
      - series: kafka_ha_alert_state{job="kafka",instance="a",alertname="KafkaAcksAllWritesUnstable",agreement="all"}
        values: 2x8 0x8
      - series: kafka_ha_alert_firing{job="kafka",instance="a",alertname="KafkaAcksAllWritesUnstable"}
        values: 1x8 stale
    promql_expr_test:
      - expr: ALERTS{alertname="KafkaAcksAllWritesUnstable",alertstate="firing"} + 0
        eval_time: 1m30s
        exp_samples:
          - {
              labels: '{alertname="KafkaAcksAllWritesUnstable",alertstate="firing",severity="warning",component="kafka",job="kafka"}',
              value: 1,
            }
      - expr: ALERTS{alertname="KafkaAcksAllWritesUnstable",alertstate="firing"} + 0
        eval_time: 4m
        exp_samples: []
