rule_files: [../kafka-ha.rules.yaml]
evaluation_interval: 1m
group_eval_order:
  - kafka-ha-outage
  - kafka-ha-kafka
  - kafka-ha-kafka-2
  - kafka-ha-consumers
  - kafka-ha-exporter

tests:
  - name: 'KafkaHaGroupHistoryLost: fires for a group over its limit whose use a new pod has forgotten, until it has consumers'
    interval: 1m
    input_series:
      - { series: 'kafka_ha_consumergroup_in_use{job="k",instance="old",consumergroup="pay"}', values: 1x5 stale }
      - { series: 'kafka_ha_consumergroup_in_use{job="k",instance="new",consumergroup="pay"}', values: _x150 1x9 }
      - series: kafka_ha_consumergroup_over_limit{job="k",instance="new",consumergroup="pay"}
        values: _x7 0x112 1x39
    alert_rule_test:
      - { eval_time: 2h4m, alertname: KafkaHaGroupHistoryLost }
      - eval_time: 2h5m
        alertname: KafkaHaGroupHistoryLost
        exp_alerts:
          - exp_labels: { job: k, consumergroup: pay, severity: warning, component: exporter }
            exp_annotations:
              summary: A consumer group is over its limit, and an exporter has forgotten that it was in use.
              description: 'k: Consumer group "pay" is over its limit, and has had no consumers since the exporter restarted without its state. The exporter starts no alert for it. Check its consumers, and give the exporter a --state.file that outlasts a restart.'
      - { eval_time: 2h31m, alertname: KafkaHaGroupHistoryLost }

  - name: 'KafkaHaGroupHistoryLost: silent for a group that was never in use, was retired, or that a second exporter knows'
    interval: 1m
    input_series:
      - { series: 'kafka_ha_consumergroup_over_limit{job="k",instance="new",consumergroup="never"}', values: 1x30 }
      - { series: 'kafka_ha_consumergroup_over_limit{job="k",instance="new",consumergroup="retired"}', values: 1x30 }
      - { series: 'kafka_ha_consumergroup_over_limit{job="k",instance="new",consumergroup="known"}', values: 1x30 }
      - series: kafka_ha_consumergroup_in_use{job="k",instance="old",consumergroup="retired"}
        values: 1x3 0x3 stale
      - { series: 'kafka_ha_consumergroup_in_use{job="k",instance="old",consumergroup="known"}', values: 1x5 stale }
      - { series: 'kafka_ha_consumergroup_in_use{job="k",instance="second",consumergroup="known"}', values: 1x30 }
    promql_expr_test:
      - expr: count_over_time(ALERTS{alertname="KafkaHaGroupHistoryLost"}[30m])
        eval_time: 30m
        exp_samples: []

  - name: 'KafkaConsumerGroupBehind outlasts a restart without a state file, with its labels, until a fact ends it'
    interval: 1m
    input_series:
      - series: kafka_ha_alert_firing{job="k",instance="old",alertname="KafkaConsumerGroupBehind",consumergroup="dead",routing_id="r",team="payments",severity="critical"}
        values: 1x5 stale
      - { series: 'kafka_ha_consumergroup_in_use{job="k",instance="old",consumergroup="dead"}', values: 1x5 stale }
      - { series: 'kafka_ha_consumergroup_over_limit{job="k",instance="old",consumergroup="dead"}', values: 1x5 stale }
      - { series: 'kafka_ha_consumergroup_over_limit{job="k",instance="new",consumergroup="dead"}', values: _x7 1x33 }
      - series: kafka_ha_alert_firing{job="k",instance="old",alertname="KafkaConsumerGroupBehind",consumergroup="reset",routing_id="r",team="payments",severity="critical"}
        values: 1x5 stale
      - { series: 'kafka_ha_consumergroup_in_use{job="k",instance="old",consumergroup="reset"}', values: 1x5 stale }
      - { series: 'kafka_ha_consumergroup_over_limit{job="k",instance="old",consumergroup="reset"}', values: 1x5 stale }
      - {
          series: 'kafka_ha_consumergroup_over_limit{job="k",instance="new",consumergroup="reset"}',
          values: _x7 1x12 0x20,
        }
      - series: kafka_ha_alert_firing{job="k",instance="old",alertname="KafkaConsumerGroupBehind",consumergroup="deleted",routing_id="r",team="payments",severity="critical"}
        values: 1x5 stale
      - { series: 'kafka_ha_consumergroup_in_use{job="k",instance="old",consumergroup="deleted"}', values: 1x5 stale }
      - {
          series: 'kafka_ha_consumergroup_over_limit{job="k",instance="old",consumergroup="deleted"}',
          values: 1x5 stale,
        }
      - {
          series: 'kafka_ha_consumergroup_over_limit{job="k",instance="new",consumergroup="deleted"}',
          values: _x7 1x12 stale,
        }
      - series: kafka_ha_alert_firing{job="k",instance="old",alertname="KafkaConsumerGroupBehind",consumergroup="back",routing_id="r",team="payments",severity="critical"}
        values: 1x5 stale
      - { series: 'kafka_ha_consumergroup_in_use{job="k",instance="old",consumergroup="back"}', values: 1x5 stale }
      - { series: 'kafka_ha_consumergroup_over_limit{job="k",instance="old",consumergroup="back"}', values: 1x5 stale }
      - { series: 'kafka_ha_consumergroup_over_limit{job="k",instance="new",consumergroup="back"}', values: _x7 1x33 }
      - {
          series: 'kafka_ha_consumergroup_in_use{job="k",instance="new",consumergroup="back"}',
          values: _x20 1x9 stale 1x9,
        }
      - series: kafka_ha_alert_firing{job="k",instance="old",alertname="KafkaConsumerGroupBehind",consumergroup="resolved",routing_id="r",team="payments",severity="critical"}
        values: 1x3 0x1 stale
      - { series: 'kafka_ha_consumergroup_in_use{job="k",instance="old",consumergroup="resolved"}', values: 1x5 stale }
      - {
          series: 'kafka_ha_consumergroup_over_limit{job="k",instance="old",consumergroup="resolved"}',
          values: 1x5 stale,
        }
      - {
          series: 'kafka_ha_consumergroup_over_limit{job="k",instance="new",consumergroup="resolved"}',
          values: _x7 1x33,
        }
    promql_expr_test:
      - expr: count by (consumergroup) (count_over_time(ALERTS{alertname="KafkaConsumerGroupBehind",alertstate="firing"}[19m30s]) == 20)
        eval_time: 19m
        exp_samples:
          - { labels: '{consumergroup="dead"}', value: 1 }
          - { labels: '{consumergroup="reset"}', value: 1 }
          - { labels: '{consumergroup="deleted"}', value: 1 }
          - { labels: '{consumergroup="back"}', value: 1 }
      - expr: count by (consumergroup, team, severity) (count_over_time(ALERTS{alertname="KafkaConsumerGroupBehind",alertstate="firing"}[14m]))
        eval_time: 40m
        exp_samples: [{ labels: '{consumergroup="dead",team="payments",severity="critical"}', value: 1 }]

  - name: "a target's label team does not replace the entry's"
    interval: 1m
    input_series:
      - series: kafka_ha_alert_firing{job="k",alertname="KafkaConsumerGroupBehind",consumergroup="g",routing_id="r",team="platform",exported_team="payments"}
        values: 1x5
    promql_expr_test:
      - expr: count by (team) (ALERTS{alertname="KafkaConsumerGroupBehind"})
        eval_time: 5m
        exp_samples: [{ labels: '{team="payments"}', value: 1 }]
