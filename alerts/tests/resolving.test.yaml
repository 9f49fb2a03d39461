# No alert resolves while its condition is true or unknown.
rule_files: [../kafka-ha.rules.yaml]
evaluation_interval: 30s

tests:
  - name: 'KafkaHaClusterUnreachable: fires in a total outage; when the first broker returns, the other two are still down'
    interval: 30s
    input_series:
      - series: 'kafka_ha_trouble_overdue{job="k",instance="a",trouble="cluster_unreachable"}'
        values: '0 1x4 0x9'
      - series: 'kafka_ha_trouble_seconds{job="k",instance="a",trouble="cluster_unreachable"}'
        values: '0 40+30x4 0x9'
      - series: 'kafka_ha_trouble_overdue{job="k",instance="a",trouble="broker_down",broker="1"}'
        values: '0 1x4 0x9'
      - series: 'kafka_ha_trouble_seconds{job="k",instance="a",trouble="broker_down",broker="1"}'
        values: '0 40+30x4 0x9'
      - series: 'kafka_ha_trouble_overdue{job="k",instance="a",trouble="broker_down",broker="2"}'
        values: '0 1x14'
      - series: 'kafka_ha_trouble_seconds{job="k",instance="a",trouble="broker_down",broker="2"}'
        values: '0 40+30x14'
      - series: 'kafka_ha_trouble_overdue{job="k",instance="a",trouble="broker_down",broker="3"}'
        values: '0 1x14'
      - series: 'kafka_ha_trouble_seconds{job="k",instance="a",trouble="broker_down",broker="3"}'
        values: '0 40+30x14'
      - series: 'kafka_ha_broker_down_reason{job="k",instance="a",broker="1",reason="refused"}'
        values: '_ 1x4 stale'
      - series: 'kafka_ha_broker_down_reason{job="k",instance="a",broker="2",reason="refused"}'
        values: '_ 1x4 stale'
      - series: 'kafka_ha_broker_down_reason{job="k",instance="a",broker="3",reason="refused"}'
        values: '_ 1x4 stale'
    promql_expr_test:
      - expr: count by (alertname, broker) (ALERTS{alertstate="firing"})
        eval_time: 3m
        exp_samples:
          - { labels: '{alertname="KafkaBrokerDown",broker="2"}', value: 1 }
          - { labels: '{alertname="KafkaBrokerDown",broker="3"}', value: 1 }
      - expr: count by (broker) (count_over_time(ALERTS{alertname="KafkaBrokerDown"}[7m]) == 14)
        eval_time: 7m
        exp_samples:
          - { labels: '{broker="2"}', value: 1 }
          - { labels: '{broker="3"}', value: 1 }
    alert_rule_test:
      - { eval_time: 0s, alertname: KafkaHaClusterUnreachable }
      - eval_time: 1m
        alertname: KafkaHaClusterUnreachable
        exp_alerts:
          - exp_labels: { severity: critical, component: kafka, job: k }
            exp_annotations:
              summary: No exporter can reach any broker.
              description: 'No broker of k responds (connection refused on 3 brokers). Affected: all clients, unless only the exporters are cut off.'
              incident_url: ''
              runbook_url: https://runbooks.example.com/kafka-ha-exporter/docs/runbooks.md#kafkahaclusterunreachable

  - name: 'the exporter is down from minute 23 to 36: every alert keeps firing until the exporter reports the recovery'
    interval: 1m
    input_series:
      - series: 'up{job="k",instance="a"}'
        values: '1x22 0x12 1x20'
      - series: 'kafka_ha_cluster_reachable{job="k",instance="a"}'
        values: '1x22 stale _x12 1x20'
      - series: 'kafka_ha_trouble_overdue{job="k",instance="a",trouble="leaderless"}'
        values: '1x22 stale _x12 0x20'
      - series: 'kafka_ha_trouble_seconds{job="k",instance="a",trouble="leaderless"}'
        values: '99x22 stale _x12 0x20'
      - series: 'kafka_ha_leaderless_partitions{job="k",instance="a"}'
        values: '3x22 stale _x12 0x20'
      - series: 'kafka_ha_broker_failure_margin{job="k",instance="a",guarantee="leader",scope="redundant"}'
        values: '0x22 stale _x12 1x20'
      - series: 'kafka_ha_quorum_failure_margin{job="k",instance="a",kind="kraft"}'
        values: '0x22 stale _x12 1x20'
      - series: 'kafka_ha_quorum_configured_voters{job="k",instance="a",kind="kraft"}'
        values: '3x22 stale _x12 3x20'
      - series: 'kafka_ha_source_disagreements{job="k",instance="a",kind="controller"}'
        values: '1x22 stale _x12 0x20'
      - series: 'kafka_ha_address_problem{job="k",instance="a",address="b:1",problem="shared"}'
        values: '1x22 stale'
      - series: 'kafka_consumergroup_members{job="k",instance="a",consumergroup="g"}'
        values: '1x22 stale _x12 1x20'
      - series: 'kafka_consumergroup_current_offset_sum{job="k",instance="a",consumergroup="g",topic="t"}'
        values: '5x22 stale _x12 5x20'
      - series: 'kafka_ha_consumergroup_lag_seconds{job="k",instance="a",consumergroup="g",topic="t",partition="0"}'
        values: '9000x22 stale _x12 0x20'
      - series: 'kafka_consumergroup_lag{job="k",instance="a",consumergroup="g",topic="t",partition="0"}'
        values: '-4x22 stale _x12 0x20'
      - series: 'kafka_ha_consumergroup_lost_records{job="k",instance="a",consumergroup="g",topic="t",partition="0"}'
        values: '50x22 stale'
      - series: 'kafka_ha_hanging_transaction_start_offset{job="k",instance="a",topic="t",partition="0"}'
        values: '17x22 stale'
      - series: 'kafka_ha_log_dir_online{job="k",instance="a",broker="1",log_dir="/d"}'
        values: '0x22 stale _x12 1x20'
      - series: 'kafka_ha_source_up{job="k",instance="a",source="topology"}'
        values: '0x22 stale _x12 1x20'
      - series: 'kafka_ha_log_file_up{job="k",instance="a",file="/l"}'
        values: '0x22 stale _x12 1x20'
      - series: 'kafka_ha_log_file_lag_bytes{job="k",instance="a",file="/l"}'
        values: '20e6x22 stale _x12 0x20'
      - series: 'kafka_ha_state_file_up{job="k",instance="a"}'
        values: '0x22 stale _x12 1x20'
      - series: 'kafka_ha_source_last_success_timestamp_seconds{job="k",instance="a",source="liveness"}'
        values: '1+60x22 stale _x12 3000+60x20'
      - series: 'kafka_ha_source_last_success_timestamp_seconds{job="k",instance="a",source="topology"}'
        values: '1x22 stale _x12 3000+60x20'
      - series: 'kafka_ha_source_max_age_seconds{job="k",instance="a",source="topology"}'
        values: '15x22 stale _x12 15x20'
    promql_expr_test:
      - expr: count by (alertname) (count_over_time(ALERTS{alertstate="firing",alertname!~"KafkaHa(NoExporter|ExporterDown)"}[13m]) == 27)
        eval_time: 35m
        exp_samples:
          - { labels: '{alertname="KafkaPartitionsLeaderless"}', value: 1 }
          - { labels: '{alertname="KafkaNoBrokerFailureMargin"}', value: 1 }
          - { labels: '{alertname="KafkaQuorumNoFailureMargin"}', value: 1 }
          - { labels: '{alertname="KafkaControllerDisputed"}', value: 1 }
          - { labels: '{alertname="KafkaAddressWrong"}', value: 1 }
          - { labels: '{alertname="KafkaConsumerGroupBehind"}', value: 1 }
          - { labels: '{alertname="KafkaCommitsBeyondEnd"}', value: 1 }
          - { labels: '{alertname="KafkaRecordsLost"}', value: 1 }
          - { labels: '{alertname="KafkaTransactionHanging"}', value: 1 }
          - { labels: '{alertname="KafkaLogDirOffline"}', value: 1 }
          - { labels: '{alertname="KafkaHaBlind"}', value: 1 }
          - { labels: '{alertname="KafkaHaLogNotRead"}', value: 1 }
          - { labels: '{alertname="KafkaHaLogsBehind"}', value: 1 }
          - { labels: '{alertname="KafkaHaStateFileUnusable"}', value: 1 }
          - { labels: '{alertname="KafkaHaSourceStale"}', value: 1 }
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 46m
        exp_samples: []
    alert_rule_test:
      - eval_time: 34m
        alertname: KafkaPartitionsLeaderless
        exp_alerts:
          - exp_labels: { severity: critical, component: kafka, job: k }
            exp_annotations:
              summary: Partitions have no leader and are offline.
              description: 'Partitions of k that are offline (no leader): currently unknown.'
              incident_url: ''
              runbook_url: https://runbooks.example.com/kafka-ha-exporter/docs/runbooks.md#kafkapartitionsleaderless
      - eval_time: 34m
        alertname: KafkaConsumerGroupBehind
        exp_alerts:
          - exp_labels: { severity: warning, component: kafka, job: k, consumergroup: g }
            exp_annotations:
              summary: A consumer group has high lag.
              description: 'g of k had high consumer lag. Its current state is unknown.'
              runbook_url: https://runbooks.example.com/kafka-ha-exporter/docs/runbooks.md#kafkaconsumergroupbehind

  - name: 'alerts do not resolve when things get worse: the quorum is lost, the broker with the failed disk stops, no broker responds'
    interval: 1m
    input_series:
      - series: 'kafka_ha_quorum_failure_margin{job="k",instance="a",kind="kraft"}'
        values: '0x3 -1x9'
      - series: 'kafka_ha_quorum_configured_voters{job="k",instance="a",kind="kraft"}'
        values: '3x13'
      - series: 'kafka_ha_log_dir_online{job="k",instance="a",broker="1",log_dir="/d"}'
        values: '0x3 stale'
      - series: 'kafka_ha_source_up{job="k",instance="a",source="topology"}'
        values: '0x13'
      - series: 'kafka_ha_cluster_reachable{job="k",instance="a"}'
        values: '1x3 0x9'
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 10m
        exp_samples:
          - { labels: '{alertname="KafkaQuorumNoFailureMargin"}', value: 1 }
          - { labels: '{alertname="KafkaLogDirOffline"}', value: 1 }
          - { labels: '{alertname="KafkaHaBlind"}', value: 1 }

  - name: 'in a healthy cluster the alert of a removed broker resolves, and that of a monitored quorum does not'
    interval: 1m
    input_series:
      - series: 'kafka_ha_trouble_overdue{job="k",instance="a",trouble="broker_down",broker="4"}'
        values: '1x2 stale'
      - series: 'kafka_ha_trouble_seconds{job="k",instance="a",trouble="broker_down",broker="4"}'
        values: '99x2 stale'
      - series: 'kafka_ha_trouble_overdue{job="k",instance="a",trouble="quorum_lost",kind="zookeeper"}'
        values: '1x2 stale'
      - series: 'kafka_ha_trouble_seconds{job="k",instance="a",trouble="quorum_lost",kind="zookeeper"}'
        values: '99x2 stale'
      - series: 'kafka_ha_source_up{job="k",instance="a",source="zookeeper"}'
        values: '0x12'
      - series: 'kafka_ha_under_replicated_partitions{job="k",instance="a"}'
        values: '0x12'
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 6m
        exp_samples:
          - { labels: '{alertname="KafkaBrokerDown"}', value: 1 }
          - { labels: '{alertname="KafkaQuorumLost"}', value: 1 }
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 9m
        exp_samples:
          - { labels: '{alertname="KafkaQuorumLost"}', value: 1 }

  - name: 'a broker that fails again a minute after its alert fires immediately; much later it waits as usual'
    interval: 30s
    input_series:
      - series: 'kafka_ha_trouble_overdue{job="k",instance="a",trouble="broker_down",broker="2"}'
        values: '1 0x9'
      - series: 'kafka_ha_trouble_seconds{job="k",instance="a",trouble="broker_down",broker="2"}'
        values: '50 0 5 0x5 5'
    promql_expr_test:
      - expr: count(ALERTS{alertstate="firing"})
        eval_time: 1m
        exp_samples: [{ labels: '{}', value: 1 }]
      - expr: count(ALERTS{alertstate="firing"})
        eval_time: 4m30s
        exp_samples: []

  - name: 'the alert of a removed broker resolves in an unhealthy cluster, but not while the topology is unknown'
    interval: 1m
    input_series:
      - series: 'kafka_ha_trouble_overdue{job="removed",instance="a",trouble="broker_down",broker="4"}'
        values: '1x2 stale'
      - series: 'kafka_ha_broker_expected{job="removed",instance="a",broker="4"}'
        values: '1x2 stale'
      - series: 'kafka_ha_broker_expected{job="removed",instance="a",broker="1"}'
        values: '1x7'
      - series: 'kafka_ha_source_up{job="removed",instance="a",source="topology"}'
        values: '1x7'
      - series: 'kafka_ha_under_replicated_partitions{job="removed",instance="a"}'
        values: '3x7'
      - series: 'kafka_ha_trouble_overdue{job="unknown",instance="a",trouble="broker_down",broker="4"}'
        values: '1x2 stale'
      - series: 'kafka_ha_broker_expected{job="unknown",instance="a",broker="4"}'
        values: '1x2 stale'
      - series: 'kafka_ha_broker_expected{job="unknown",instance="a",broker="1"}'
        values: '1x7'
      - series: 'kafka_ha_source_up{job="unknown",instance="a",source="topology"}'
        values: '1x2 0x4'
    promql_expr_test:
      - expr: count by (job) (ALERTS{alertname="KafkaBrokerDown"})
        eval_time: 3m
        exp_samples:
          - { labels: '{job="removed"}', value: 1 }
          - { labels: '{job="unknown"}', value: 1 }
      - expr: count by (job) (ALERTS{alertname="KafkaBrokerDown"})
        eval_time: 6m
        exp_samples: [{ labels: '{job="unknown"}', value: 1 }]

  - name: 'KafkaQuorumNoFailureMargin resolves in a healthy cluster once the KRaft quorum is no longer monitored'
    interval: 1m
    input_series:
      - series: 'kafka_ha_quorum_failure_margin{job="k",instance="a",kind="kraft"}'
        values: '0x3 stale'
      - series: 'kafka_ha_quorum_configured_voters{job="k",instance="a",kind="kraft"}'
        values: '3x3 stale'
      - series: 'kafka_ha_source_up{job="k",instance="a",source="quorum"}'
        values: '1x3 0x3 stale'
      - series: 'kafka_ha_under_replicated_partitions{job="k",instance="a"}'
        values: '0x9'
    promql_expr_test:
      - expr: count(ALERTS{alertname="KafkaQuorumNoFailureMargin",alertstate="firing"})
        eval_time: 7m
        exp_samples: [{ labels: '{}', value: 1 }]
      - expr: count(ALERTS{alertname="KafkaQuorumNoFailureMargin",alertstate="firing"})
        eval_time: 9m
        exp_samples: []
