rule_files: [../kafka-ha.rules.yaml]
evaluation_interval: 15s
tests:
  - name: a description has the advice of the exporter that reaches the most brokers, and links to the open incident
    interval: 15s
    input_series:
      - { series: 'kafka_ha_trouble_overdue{job="k",instance="a",trouble="quorum_lost",kind="kraft"}', values: 1x4 }
      - { series: 'kafka_ha_trouble_seconds{job="k",instance="a",trouble="unreachable_leader"}', values: 9x4 }
      - series: 'kafka_ha_partition_unhealthy_since_timestamp_seconds{job="k",instance="a",topic="orders",partition="0",state="unreachable_leader"}'
        values: 1x4
      - { series: 'kafka_ha_broker_up{job="k",instance="a",broker="1"}', values: 1x4 }
      - { series: 'kafka_ha_broker_up{job="k",instance="b",broker="1"}', values: '0+0x4' }
      - series: 'kafka_ha_advice_info{job="k",instance="a",advice="Start brokers 2 and 3. Do not restart running brokers."}'
        values: 1x4
      - { series: 'kafka_ha_advice_info{job="k",instance="b",advice="Bring back the brokers."}', values: 1x4 }
      - { series: 'kafka_ha_advice_info{job="other",instance="c",advice="Kill broker 1."}', values: 1x4 }
      - { series: 'kafka_ha_open_incident_info{job="k",instance="a",incident_url="http://a/1"}', values: 1 stale }
      - { series: 'kafka_ha_open_incident_info{job="k",instance="a",incident_url="http://a/2"}', values: _ _ 1 1 1 }
    alert_rule_test:
      - eval_time: 1m
        alertname: KafkaQuorumLost
        exp_alerts:
          - exp_labels: { job: k, kind: kraft, severity: critical, component: quorum }
            exp_annotations:
              summary: The quorum is lost. Nothing fails over. Do not restart running brokers.
              description: 'The KRaft quorum of k is lost. Nothing fails over. Affected: clients of the partitions that take no writes, such as those of orders. To do: Start brokers 2 and 3. Do not restart running brokers.'
              incident_url: http://a/2
              runbook_url: https://runbooks.example.com/kafka-ha-exporter/docs/runbooks.md#kafkaquorumlost
