# The annotations of the alerts that the exporter decides, and exporters that decide none.
rule_files: [../kafka-ha.rules.yaml]
evaluation_interval: 15s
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
  - name: 'the text comes from the best exporter that sees the fault; without one, the description has the caution'
    interval: 15s
    input_series:
      - series: 'kafka_ha_alert_state{job="k",instance="a",alertname="KafkaQuorumLost",kind="kraft",agreement="all"}'
        values: '2x4 stale'
      - series: 'kafka_ha_alert_text_id{job="k",instance="a",alertname="KafkaQuorumLost",kind="kraft"}'
        values: '123456789012x4 stale'
      - series: 'kafka_ha_alert_text_rank{job="k",instance="a",alertname="KafkaQuorumLost",kind="kraft"}'
        values: '1100x4 stale'
      - series: 'kafka_ha_alert_description{job="k",instance="a",text_id="123456789012",piece="001",text=" To do: Start controller 2."}'
        values: '1x4 stale'
      - series: 'kafka_ha_alert_text{job="k",instance="a",text_id="123456789012",annotation="affected",piece="1.000",text="orders."}'
        values: '1x4 stale'
      - series: 'kafka_ha_alert_description{job="k",instance="a",text_id="123456789012",piece="000",text="No quorum. Affected: orders."}'
        values: '1x4 stale'
      - series: 'kafka_ha_alert_text{job="k",instance="a",text_id="123456789012",annotation="steps",piece="3.001",text="ler 2."}'
        values: '1x4 stale'
      - series: 'kafka_ha_alert_text{job="k",instance="a",text_id="123456789012",annotation="steps",piece="3.000",text="Start control"}'
        values: '1x4 stale'
      - series: 'kafka_ha_alert_text{job="k",instance="a",text_id="123456789012",annotation="incident_url",piece="4.000",text="https://i/1"}'
        values: '1x4 stale'
      - series: 'kafka_ha_alert_link{job="k",instance="a",text_id="123456789012",piece="000",text="https://s/"}'
        values: '1x4 stale'
      - series: 'kafka_ha_alert_brief{job="k",instance="a",text_id="123456789012",annotation="problem",piece="000",text="No quorum."}'
        values: '1x4 stale'
      - series: 'kafka_ha_alert_brief{job="k",instance="a",text_id="123456789012",annotation="first_steps",piece="000",text="To do: Start it."}'
        values: '1x4 stale'
      - series: 'kafka_ha_alert_text_timestamp_seconds{job="k",instance="a",text_id="123456789012"}'
        values: '42x4 stale'
      # This exporter is cut off from the brokers.
      - series: 'kafka_ha_alert_text_id{job="k",instance="b",alertname="KafkaQuorumLost",kind="kraft"}'
        values: '900000000000x4 stale'
      - series: 'kafka_ha_alert_text_rank{job="k",instance="b",alertname="KafkaQuorumLost",kind="kraft"}'
        values: '100x4 stale'
      - series: 'kafka_ha_alert_text{job="k",instance="b",text_id="900000000000",annotation="steps",piece="3.000",text="Start the brokers."}'
        values: '1x4 stale'
      # This one reaches the most brokers, but does not watch the quorum.
      - series: 'kafka_ha_alert_text_rank{job="k",instance="c",alertname="KafkaPartitionsLeaderless"}'
        values: '2090x8'
    alert_rule_test:
      - eval_time: 1m
        alertname: KafkaQuorumLost
        exp_alerts:
          - exp_labels: { job: k, kind: kraft, severity: critical, component: quorum }
            exp_annotations:
              summary: The quorum is lost.
              description: 'k: No quorum. Affected: orders. To do: Start controller 2. (As of 1970-01-01 00:00:01 UTC.)'
              caution: Do not restart running brokers unless a step says so.
              problem: No quorum.
              first_steps: 'To do: Start it.'
              ended: ''
              steps_at: '1970-01-01 00:00:42 UTC'
              status_url: https://s/
              affected: orders.
              steps: Start controller 2.
              incident_url: https://i/1
              runbook_url: https://runbooks.example.com/kafka-ha-exporter/docs/runbooks.md#kafkaquorumlost
      - eval_time: 2m
        alertname: KafkaQuorumLost
        exp_alerts:
          - exp_labels: { job: k, kind: kraft, severity: critical, component: quorum }
            exp_annotations:
              summary: The quorum is lost.
              description: "k: The quorum is lost. (kind=kraft) This may be out of date: no exporter has details now. Follow the steps on the exporter's status page. Do not restart running brokers unless a step says so."
              caution: Do not restart running brokers unless a step says so.
              problem: ''
              first_steps: ''
              ended: ''
              affected: ''
              steps: ''
              steps_at: ''
              status_url: ''
              incident_url: ''
              runbook_url: https://runbooks.example.com/kafka-ha-exporter/docs/runbooks.md#kafkaquorumlost

  - name: 'older exporters page if no other decides, and warn otherwise'
    interval: 1m
    input_series:
      - { series: 'kafka_ha_cluster_reachable{job="old",instance="a"}', values: '1x20' }
      - { series: 'kafka_ha_cluster_reachable{job="mixed",instance="b"}', values: '1x20' }
      - { series: 'kafka_ha_cluster_reachable{job="mixed",instance="c"}', values: '1x20' }
      - { series: 'kafka_ha_alert_all_checked{job="mixed",instance="c",alertname="KafkaBrokerDown"}', values: '0x20' }
    promql_expr_test:
      - expr: count by (alertname, job, instance) (ALERTS{alertstate="firing"})
        eval_time: 3m
        exp_samples:
          - { labels: '{alertname="KafkaHaNoDecisions",job="old"}', value: 1 }
      - expr: count by (alertname, job, instance) (ALERTS{alertstate="firing"})
        eval_time: 16m
        exp_samples:
          - { labels: '{alertname="KafkaHaNoDecisions",job="old"}', value: 1 }
          - { labels: '{alertname="KafkaHaExporterOutdated",job="mixed",instance="b"}', value: 1 }

  - name: 'an exporter of 1.1.0 warns, because it decides only some alerts about groups'
    interval: 1m
    input_series:
      - { series: 'kafka_ha_alert_all_checked{instance="old",alertname="KafkaRecordsLost"}', values: '1x20' }
      - { series: 'kafka_ha_alert_all_checked{instance="new",alertname="KafkaRecordsLost"}', values: '1x20' }
      - { series: 'kafka_ha_alert_all_checked{instance="new",alertname="KafkaCommitsBeyondEnd"}', values: '0x20' }
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="KafkaHaExporterOutdated",alertstate="firing"})
        eval_time: 16m
        exp_samples: [{ labels: '{instance="old"}', value: 1 }]

  - name: "a data loss fires on the exporter's decision although its clock is far behind, and is not held"
    interval: 1m
    input_series:
      - series: 'kafka_ha_alert_state{job="k",instance="a",alertname="KafkaRecordsTruncated",topic="t",agreement="any"}'
        values: '2x5 stale'
      - { series: 'kafka_ha_last_truncation_timestamp_seconds{job="k",instance="a",topic="t"}', values: '-9000x5' }
    promql_expr_test:
      - expr: count by (topic) (ALERTS{alertname="KafkaRecordsTruncated"})
        eval_time: 3m
        exp_samples: [{ labels: '{topic="t"}', value: 1 }]
      - expr: count by (topic) (ALERTS{alertname="KafkaRecordsTruncated"})
        eval_time: 9m
        exp_samples: []
