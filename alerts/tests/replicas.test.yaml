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
  - name: 'KafkaHaReplicaMissing: fires for a replica that has never had a target, resolves'
    interval: 1m
    input_series:
      - { series: 'kafka_ha:replica:expected{job="eu",namespace="monitoring",service="eu"}', values: '1x20' }
      - { series: 'kafka_ha:replica:expected{job="eu",namespace="monitoring",service="eu-2"}', values: '1x20' }
      - { series: 'up{job="eu",namespace="monitoring",service="eu",instance="a"}', values: '1x20' }
      - { series: 'up{job="eu",namespace="monitoring",service="eu-2",instance="b"}', values: '_x15 1x5' }
      - { series: 'up{job="eu",namespace="staging",service="eu-2",instance="c"}', values: '1x20' }
    alert_rule_test:
      - { eval_time: 9m, alertname: KafkaHaReplicaMissing }
      - eval_time: 10m
        alertname: KafkaHaReplicaMissing
        exp_alerts:
          - exp_labels: { severity: warning, component: exporter, job: eu, namespace: monitoring, service: eu-2 }
            exp_annotations:
              summary: Prometheus has no target for an exporter replica.
              description: Prometheus has no target for the exporter eu-2 in the namespace monitoring. Check whether its pod is Pending or missing. If the pod runs, check that Prometheus selects its ServiceMonitor.
              runbook_url: https://runbooks.example.com/kafka-ha-exporter/docs/runbooks.md#kafkahareplicamissing
      - { eval_time: 15m, alertname: KafkaHaReplicaMissing }

  - name: 'KafkaHaReplicaMissing: silent for a pod that moves, a target that is down, a renamed job and a removed replica'
    interval: 1m
    input_series:
      - { series: 'kafka_ha:replica:expected{job="eu",namespace="m",service="moves"}', values: '1x20' }
      - { series: 'up{job="eu",namespace="m",service="moves",instance="a"}', values: '1 stale' }
      - { series: 'up{job="eu",namespace="m",service="moves",instance="b"}', values: '_x8 1x12' }
      - { series: 'kafka_ha:replica:expected{job="eu",namespace="m",service="down"}', values: '1x20' }
      - { series: 'up{job="renamed",namespace="m",service="down",instance="c"}', values: '0x20' }
      - { series: 'kafka_ha:replica:expected{job="eu",namespace="m",service="removed"}', values: '1x2' }
      - { series: 'up{job="eu",namespace="m",service="removed",instance="d"}', values: '1 stale' }
    alert_rule_test:
      - { eval_time: 7m, alertname: KafkaHaReplicaMissing }
      - { eval_time: 12m, alertname: KafkaHaReplicaMissing }
