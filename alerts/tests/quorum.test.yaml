rule_files: [../kafka-ha.rules.yaml]
evaluation_interval: 15s

tests:
  - name: 'KafkaQuorumNoFailureMargin: fires at 2 of 3, resolves'
    interval: 15s
    input_series:
      - series: 'kafka_ha_quorum_failure_margin{job="kafka-ha",instance="a",kind="zookeeper"}'
        values: '1x3 0x11 1x30'
      - { series: 'kafka_ha_quorum_configured_voters{job="kafka-ha",instance="a",kind="zookeeper"}', values: '3x40' }
    alert_rule_test:
      - { eval_time: 2m45s, alertname: KafkaQuorumNoFailureMargin }
      - eval_time: 3m
        alertname: KafkaQuorumNoFailureMargin
        exp_alerts:
          - exp_labels: { severity: warning, component: quorum, job: kafka-ha, kind: zookeeper }
            exp_annotations:
              summary: One more voter failure would lose the quorum.
              description: 'The ZooKeeper quorum of kafka-ha tolerates no further failure. Do not restart other servers until the missing voter is back.'
              incident_url: ''
              runbook_url: https://runbooks.example.com/kafka-ha-exporter/docs/runbooks.md#kafkaquorumnofailuremargin
      - { eval_time: 8m, alertname: KafkaQuorumNoFailureMargin }

  - name: 'KafkaQuorumNoFailureMargin: silent for one or two voters, a quick restart, and a voter that only one exporter cannot reach'
    interval: 15s
    input_series:
      - series: 'kafka_ha_quorum_failure_margin{job="kafka-ha",instance="a",kafka_cluster="standalone",kind="zookeeper"}'
        values: '0x60'
      - series: 'kafka_ha_quorum_configured_voters{job="kafka-ha",instance="a",kafka_cluster="standalone",kind="zookeeper"}'
        values: '1x60'
      - series: 'kafka_ha_quorum_failure_margin{job="kafka-ha",instance="a",kafka_cluster="two",kind="kraft"}'
        values: '0x60'
      - series: 'kafka_ha_quorum_configured_voters{job="kafka-ha",instance="a",kafka_cluster="two",kind="kraft"}'
        values: '2x60'
      - series: 'kafka_ha_quorum_failure_margin{job="kafka-ha",instance="a",kafka_cluster="pay",kind="zookeeper"}'
        values: '1x3 0x4 1x60'
      - series: 'kafka_ha_quorum_configured_voters{job="kafka-ha",instance="a",kafka_cluster="pay",kind="zookeeper"}'
        values: '3x60'
      - series: 'kafka_ha_quorum_failure_margin{job="kafka-ha",instance="a",kafka_cluster="five",kind="kraft"}'
        values: '2x60'
      - series: 'kafka_ha_quorum_failure_margin{job="kafka-ha",instance="cut off",kafka_cluster="five",kind="kraft"}'
        values: '0x60'
      - series: 'kafka_ha_quorum_configured_voters{job="kafka-ha",instance="a",kafka_cluster="five",kind="kraft"}'
        values: '5x60'
    alert_rule_test:
      - { eval_time: 2m, alertname: KafkaQuorumNoFailureMargin }
      - { eval_time: 10m, alertname: KafkaQuorumNoFailureMargin }
