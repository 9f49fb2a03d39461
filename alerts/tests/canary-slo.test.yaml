# The optional burn-rate rules. Each canary writes 60 records a minute.
rule_files: [../canary-slo.rules.yaml]
evaluation_interval: 1m
group_eval_order:
  - kafka-ha-canary-slo

tests:
  - name: '10 % of failed writes fire within a quarter of an hour, and resolve soon after the failures stop'
    interval: 1m
    input_series:
      - series: 'kafka_ha_canary_records_total{job="k",instance="a",broker="1"}'
        values: '0+60x47'
      - series: 'kafka_ha_canary_failures_total{job="k",instance="a",broker="1",reason="no_leader"}'
        values: '0x10 6+6x15 96x20'
    alert_rule_test:
      - eval_time: 26m
        alertname: KafkaErrorBudgetBurning
        exp_alerts:
          - exp_labels: { severity: warning, component: kafka, job: k }
            exp_annotations:
              summary: Failed writes are using up the error budget.
              description: 'Canary writes to k fail at least 23.3 times as often as the availability objective allows. The dashboard for brokers shows the failures by broker and reason.'
    promql_expr_test:
      - expr: count by (job) (ALERTS{alertname="KafkaErrorBudgetBurning",alertstate="firing"})
        eval_time: 15m
        exp_samples: []
      - expr: count by (job) (ALERTS{alertname="KafkaErrorBudgetBurning",alertstate="firing"})
        eval_time: 33m
        exp_samples: []

  - name: 'one failover right after the canary starts fires nothing'
    interval: 1m
    input_series:
      - series: 'kafka_ha_canary_records_total{job="k",instance="a",broker="1"}'
        values: '0+60x22'
      - series: 'kafka_ha_canary_failures_total{job="k",instance="a",broker="1",reason="no_leader"}'
        values: '0 0 25x20'
    promql_expr_test:
      - expr: count by (job) (ALERTS{alertname="KafkaErrorBudgetBurning",alertstate="firing"})
        eval_time: 5m
        exp_samples: []
      - expr: count by (job) (ALERTS{alertname="KafkaErrorBudgetBurning",alertstate="firing"})
        eval_time: 6m
        exp_samples: []
      - expr: count by (job) (ALERTS{alertname="KafkaErrorBudgetBurning",alertstate="firing"})
        eval_time: 10m
        exp_samples: []

  - name: 'failures that only one of two exporters has fire nothing'
    interval: 1m
    input_series:
      - series: 'kafka_ha_canary_records_total{job="k",instance="a",broker="1"}'
        values: '0+60x30'
      - series: 'kafka_ha_canary_failures_total{job="k",instance="a",broker="1",reason="no_leader"}'
        values: '0+60x30'
      - series: 'kafka_ha_canary_records_total{job="k",instance="b",broker="1"}'
        values: '0+60x30'
      - series: 'kafka_ha_canary_failures_total{job="k",instance="b",broker="1",reason="no_leader"}'
        values: '0x30'
    promql_expr_test:
      - expr: count by (job) (ALERTS{alertname="KafkaErrorBudgetBurning",alertstate="firing"})
        eval_time: 30m
        exp_samples: []

  - name: '1 % of failed writes fire after hours, 0.2 % after days, and 0.05 % never'
    interval: 2m
    input_series:
      - series: 'kafka_ha_canary_records_total{job="bad",instance="a",broker="1"}'
        values: '0+120x1200'
      - series: 'kafka_ha_canary_failures_total{job="bad",instance="a",broker="1",reason="no_leader"}'
        values: '0+1.2x1200'
      - series: 'kafka_ha_canary_records_total{job="poor",instance="a",broker="1"}'
        values: '0+120x1200'
      - series: 'kafka_ha_canary_failures_total{job="poor",instance="a",broker="1",reason="no_leader"}'
        values: '0+0.24x1200'
      - series: 'kafka_ha_canary_records_total{job="good",instance="a",broker="1"}'
        values: '0+120x1200'
      - series: 'kafka_ha_canary_failures_total{job="good",instance="a",broker="1",reason="no_leader"}'
        values: '0+0.06x1200'
    promql_expr_test:
      - expr: count by (job) (ALERTS{alertname="KafkaErrorBudgetBurning",alertstate="firing"})
        eval_time: 3h
        exp_samples: []
      - expr: count by (job) (ALERTS{alertname="KafkaErrorBudgetBurning",alertstate="firing"})
        eval_time: 4h
        exp_samples:
          - { labels: '{job="bad"}', value: 1 }
      - expr: count by (job) (ALERTS{alertname="KafkaErrorBudgetBurning",alertstate="firing"})
        eval_time: 38h
        exp_samples:
          - { labels: '{job="bad"}', value: 1 }
          - { labels: '{job="poor"}', value: 1 }
