rule_files: [../kafka-ha.rules.yaml]
evaluation_interval: 5m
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
  - name: 'KafkaDiskFullSoon: fires while a disk fills steadily, resolves'
    interval: 1m
    input_series:
      - series: 'kafka_ha_log_dir_usable_bytes{job="kafka-ha",instance="a",broker="1",log_dir="/data"}'
        values: '400e9-333333333x600 700e9x400'
      - series: 'kafka_ha_log_dir_total_bytes{job="kafka-ha",instance="a",broker="1",log_dir="/data"}'
        values: '1e12x1000'
    alert_rule_test:
      - { eval_time: 4h, alertname: KafkaDiskFullSoon }
      - eval_time: 6h
        alertname: KafkaDiskFullSoon
        exp_alerts:
          - exp_labels: { severity: warning, component: kafka, job: kafka-ha, broker: '1', log_dir: /data }
            exp_annotations:
              summary: A broker's disk will be full within a day.
              description: 'At the current rate, the volume of /data on broker 1 of kafka-ha will be full within a day; 260.8GiB are free. The broker then takes the directory offline, or stops. Enlarge the volume, or shorten the retention of the largest topics, which also deletes unread records. On a tiered topic, shorten only the local retention. Leave compacted and internal topics alone.'
              runbook_url: https://runbooks.example.com/kafka-ha-exporter/docs/runbooks.md#kafkadiskfullsoon
      - { eval_time: 11h, alertname: KafkaDiskFullSoon }

  - name: 'KafkaDiskFullSoon: silent for a burst, a new broker that is being filled, a slow rise, and a size that is not known'
    interval: 1m
    input_series:
      - series: 'kafka_ha_log_dir_usable_bytes{job="kafka-ha",instance="a",broker="1",log_dir="/burst"}'
        values: '450e9x120 450e9-6666666666x30 250e9x400'
      - series: 'kafka_ha_log_dir_total_bytes{job="kafka-ha",instance="a",broker="1",log_dir="/burst"}'
        values: '1e12x600'
      - series: 'kafka_ha_log_dir_usable_bytes{job="kafka-ha",instance="a",broker="2",log_dir="/new"}'
        values: '990e9-1500000000x300 540e9x300'
      - series: 'kafka_ha_log_dir_total_bytes{job="kafka-ha",instance="a",broker="2",log_dir="/new"}'
        values: '1e12x600'
      - series: 'kafka_ha_log_dir_usable_bytes{job="kafka-ha",instance="a",broker="3",log_dir="/slow"}'
        values: '300e9-50000000x600'
      - series: 'kafka_ha_log_dir_total_bytes{job="kafka-ha",instance="a",broker="3",log_dir="/slow"}'
        values: '1e12x600'
      - series: 'kafka_ha_log_dir_size_bytes{job="kafka-ha",instance="a",broker="4",log_dir="/old"}'
        values: '0+9e9x600'
    promql_expr_test:
      - expr: count_over_time(ALERTS{alertname="KafkaDiskFullSoon",alertstate="firing"}[10h])
        eval_time: 10h
        exp_samples: []
    alert_rule_test:
      - { eval_time: 3h30m, alertname: KafkaDiskFullSoon }
      - { eval_time: 5h, alertname: KafkaDiskFullSoon }

  - name: 'KafkaDiskFullSoon: fires for a disk that is filled within two hours, silent for one that is always nearly full'
    interval: 1m
    input_series:
      - series: 'kafka_ha_log_dir_usable_bytes{job="kafka-ha",instance="a",broker="1",log_dir="/fast"}'
        values: '400e9x480 395e9-5e9x79 0x100'
      - series: 'kafka_ha_log_dir_total_bytes{job="kafka-ha",instance="a",broker="1",log_dir="/fast"}'
        values: '1e12x700'
      - series: 'kafka_ha_log_dir_usable_bytes{job="kafka-ha",instance="a",broker="2",log_dir="/always"}'
        values: '10e9x700'
      - series: 'kafka_ha_log_dir_total_bytes{job="kafka-ha",instance="a",broker="2",log_dir="/always"}'
        values: '1e12x700'
    promql_expr_test:
      - expr: count by (log_dir) (ALERTS{alertname="KafkaDiskFullSoon"})
        eval_time: 500m
        exp_samples: []
      - expr: count by (log_dir) (ALERTS{alertname="KafkaDiskFullSoon",alertstate="firing"})
        eval_time: 530m
        exp_samples: [{ labels: '{log_dir="/fast"}', value: 1 }]
      - expr: count by (log_dir) (ALERTS{alertname="KafkaDiskFullSoon",alertstate="firing"})
        eval_time: 600m
        exp_samples: [{ labels: '{log_dir="/fast"}', value: 1 }]
