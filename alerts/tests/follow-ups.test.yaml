# The alerts that bring news about an open outage.
rule_files: [../kafka-ha.rules.yaml]
evaluation_interval: 1m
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
  - name: each new list of steps is one alert, also with two exporters
    interval: 1m
    input_series:
      - series: 'kafka_ha_alert_state{job="k",alertname="KafkaPartitionsLeaderless",agreement="any"}'
        values: '2x5 0'
      - series: 'kafka_ha_alert_new_steps_id{job="k",instance="a",alertname="KafkaPartitionsLeaderless"}'
        values: '0 0 111111111111x1 222222222222x2'
      - series: 'kafka_ha_alert_text_id{job="k",instance="a",alertname="KafkaPartitionsLeaderless"}'
        values: '7x6'
      - series: 'kafka_ha_alert_text_rank{job="k",instance="a",alertname="KafkaPartitionsLeaderless"}'
        values: '1x6'
      - series: 'kafka_ha_alert_new_steps_id{job="k",instance="b",alertname="KafkaPartitionsLeaderless"}'
        values: '0 0 111111111111x1 222222222222x2'
      - series: 'kafka_ha_alert_text_id{job="k",instance="b",alertname="KafkaPartitionsLeaderless"}'
        values: '7x6'
      - series: 'kafka_ha_alert_text_rank{job="k",instance="b",alertname="KafkaPartitionsLeaderless"}'
        values: '1x6'
    promql_expr_test:
      - expr: count by (steps_id) (ALERTS{alertname="KafkaNextStepsChanged"})
        eval_time: 1m
        exp_samples: []
      - expr: count by (steps_id) (ALERTS{alertname="KafkaNextStepsChanged"})
        eval_time: 3m
        exp_samples: [{ labels: '{steps_id="111111111111"}', value: 1 }]
      - expr: count by (steps_id) (ALERTS{alertname="KafkaNextStepsChanged"})
        eval_time: 4m
        exp_samples: [{ labels: '{steps_id="222222222222"}', value: 1 }]
      - expr: count by (steps_id) (ALERTS{alertname="KafkaNextStepsChanged"})
        eval_time: 6m
        exp_samples: []

  - name: an urgent alert pages again in an old incident, but not as part of one outage or of its repair
    interval: 1m
    input_series:
      - series: 'kafka_ha_alert_state{job="later",alertname="KafkaPartitionsUnderMinIsr",agreement="any"}'
        values: '2x40'
      - series: 'kafka_ha_alert_state{job="later",alertname="KafkaQuorumLost",agreement="any"}'
        values: '0x14 2x20 0x5'
      - series: 'kafka_ha_alert_state{job="together",alertname="KafkaPartitionsUnderMinIsr",agreement="any"}'
        values: '2x40'
      - series: 'kafka_ha_alert_state{job="together",alertname="KafkaPartitionsLeaderless",agreement="any"}'
        values: '0 2x39'
      - series: 'kafka_ha_alert_state{job="repair",alertname="KafkaQuorumLost",agreement="any"}'
        values: '2x16 0x23'
      - series: 'kafka_ha_alert_state{job="repair",alertname="KafkaPartitionsLeaderless",agreement="any"}'
        values: '0x14 2x25'
      - series: 'kafka_ha_alert_state{job="total",alertname="KafkaQuorumLost",agreement="any"}'
        values: '2x40'
      - series: 'kafka_ha_alert_state{job="total",alertname="KafkaHaClusterUnreachable",agreement="any"}'
        values: '0x35 2x5'
    promql_expr_test:
      - expr: count by (job) (ALERTS{alertname="KafkaOutageWorsened"})
        eval_time: 14m
        exp_samples: []
      - expr: count by (job) (ALERTS{alertname="KafkaOutageWorsened"})
        eval_time: 15m
        exp_samples: [{ labels: '{job="later"}', value: 1 }]
      - expr: count by (job) (ALERTS{alertname="KafkaOutageWorsened"})
        eval_time: 30m
        exp_samples: [{ labels: '{job="later"}', value: 1 }]
      - expr: count by (job) (ALERTS{alertname="KafkaOutageWorsened"})
        eval_time: 37m
        exp_samples: [{ labels: '{job="total"}', value: 1 }]
