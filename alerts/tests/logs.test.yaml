rule_files: [../kafka-ha.rules.yaml]
evaluation_interval: 15s
group_eval_order:
  - kafka-ha-outage
  - kafka-ha-kafka
  - kafka-ha-kafka-2
  - kafka-ha-consumers
  - kafka-ha-exporter

tests:
  - name: 'KafkaHaLogNotRead: fires for the exporter whose files are not read, resolves'
    interval: 15s
    input_series:
      - { series: 'kafka_ha_log_file_up{job="kafka-ha",instance="a",file="/1.log"}', values: '1x3 0x24 1x30' }
      - { series: 'kafka_ha_log_file_up{job="kafka-ha",instance="a",file="/2.log"}', values: '0x27 1x30' }
      - { series: 'kafka_ha_log_file_up{job="kafka-ha",instance="a",file="/3.log"}', values: '1x47' }
      - { series: 'kafka_ha_log_file_up{job="kafka-ha",instance="b",file="/1.log"}', values: '1x47' }
    alert_rule_test:
      - { eval_time: 4m45s, alertname: KafkaHaLogNotRead }
      - eval_time: 6m30s
        alertname: KafkaHaLogNotRead
        exp_alerts:
          - exp_labels: { severity: warning, component: exporter, job: kafka-ha, instance: a }
            exp_annotations:
              summary: An exporter cannot read log files.
              description: 'kafka-ha: The exporter at a cannot read a log file that it follows. Its status page has the path and the error.'
      - { eval_time: 11m30s, alertname: KafkaHaLogNotRead }

  - name: 'KafkaHaLogNotRead: silent while a file is rotated, and where no logs are followed'
    interval: 15s
    input_series:
      - { series: 'kafka_ha_log_file_up{job="kafka-ha",instance="a",file="/1.log"}', values: '1x10 0x4 1x40' }
      - { series: 'kafka_ha_cluster_reachable{job="kafka-ha",instance="b"}', values: '1x55' }
    alert_rule_test:
      - { eval_time: 3m30s, alertname: KafkaHaLogNotRead }
      - { eval_time: 12m, alertname: KafkaHaLogNotRead }

  - name: 'KafkaHaLogsBehind: fires for the exporter that does not keep up, resolves'
    interval: 15s
    input_series:
      - series: 'kafka_ha_log_file_lag_bytes{job="kafka-ha",instance="a",file="/1.log"}'
        values: '0x3 6291456x24 0x30'
      - series: 'kafka_ha_log_file_lag_bytes{job="kafka-ha",instance="a",file="/2.log"}'
        values: '0x3 6291456x24 0x30'
      - { series: 'kafka_ha_log_file_lag_bytes{job="kafka-ha",instance="b",file="/1.log"}', values: '100x47' }
    alert_rule_test:
      - { eval_time: 5m45s, alertname: KafkaHaLogsBehind }
      - eval_time: 6m15s
        alertname: KafkaHaLogsBehind
        exp_alerts:
          - exp_labels: { severity: warning, component: exporter, job: kafka-ha, instance: a }
            exp_annotations:
              summary: An exporter cannot keep up with the logs that it follows.
              description: 'kafka-ha: The exporter at a has 12MiB of unread logs. Events are counted late, and are lost if rotation deletes them first. Give the exporter more CPU, or find out what fills the logs.'
      - { eval_time: 11m30s, alertname: KafkaHaLogsBehind }

  - name: 'KafkaHaLogsBehind: silent while a backlog is read'
    interval: 15s
    input_series:
      - series: 'kafka_ha_log_file_lag_bytes{job="kafka-ha",instance="a",file="/1.log"}'
        values: '1000000000-60000000x16 0x30'
    alert_rule_test:
      - { eval_time: 4m, alertname: KafkaHaLogsBehind }
      - { eval_time: 8m, alertname: KafkaHaLogsBehind }

  - name: "a sidecar's unreadable file raises only the alert that the exporter decides"
    interval: 1m
    input_series:
      - { series: 'kafka_ha_log_file_up{job="k",instance="a",file="h:1:/a.log",log_origin="h:1"}', values: '0x10' }
      - series: kafka_ha_alert_state{job="k",instance="a",address="h:1",alertname="KafkaHaRemoteLogsNotRead",agreement="any"}
        values: '2x7 0x3'
      - series: kafka_ha_alert_firing{job="k",instance="a",address="h:1",alertname="KafkaHaRemoteLogsNotRead"}
        values: 1x7 0x3
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertname=~"KafkaHaLogNotRead|KafkaHaRemoteLogsNotRead",alertstate="firing"})
        eval_time: 7m
        exp_samples: [{ labels: '{alertname="KafkaHaRemoteLogsNotRead"}', value: 1 }]
      - { expr: 'ALERTS{alertname="KafkaHaRemoteLogsNotRead",alertstate="firing"}', eval_time: 10m, exp_samples: [] }
