# No alert resolves while its condition is true or unknown.
rule_files: [../kafka-ha.rules.yaml]
evaluation_interval: 30s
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
  - name: 'KafkaHaClusterUnreachable: fires in a total outage; when the first broker returns, the other two are still down'
    interval: 30s
    input_series:
      - series: kafka_ha_alert_state{job="k",instance="a",alertname="KafkaHaClusterUnreachable",agreement="all"}
        values: 0 2x4 0x9
      - series: kafka_ha_alert_state{job="k",instance="a",broker="1",alertname="KafkaBrokerDown",agreement="all"}
        values: 0 2x4 0x9
      - series: kafka_ha_alert_state{job="k",instance="a",broker="2",alertname="KafkaBrokerDown",agreement="all"}
        values: 0 2x14
      - series: kafka_ha_alert_state{job="k",instance="a",broker="3",alertname="KafkaBrokerDown",agreement="all"}
        values: 0 2x14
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
      - expr: ALERTS{alertname="KafkaHaClusterUnreachable",alertstate="firing"} + 0
        eval_time: 0s
        exp_samples: []
      - expr: ALERTS{alertname="KafkaHaClusterUnreachable",alertstate="firing"} + 0
        eval_time: 1m
        exp_samples:
          - {
              labels: '{alertname="KafkaHaClusterUnreachable",alertstate="firing",severity="critical",component="kafka",job="k"}',
              value: 1,
            }

  - name: 'the exporter is down from minute 23 to 36: every alert keeps firing until the exporter reports the recovery'
    interval: 1m
    input_series:
      - series: up{job="k",instance="a"}
        values: 1x22 0x12 1x20
      - series: kafka_ha_cluster_reachable{job="k",instance="a"}
        values: 1x22 stale _x12 1x20
      - series: kafka_ha_leaderless_partitions{job="k",instance="a"}
        values: 3x22 stale _x12 0x20
      - series: kafka_ha_quorum_configured_voters{job="k",instance="a",kind="kraft"}
        values: 3x22 stale _x12 3x20
      - series: kafka_ha_alert_state{job="k",instance="a",consumergroup="g",alertname="KafkaConsumerGroupBehind",agreement="any"}
        values: 1x4 2x17 stale _x12 0x4 stale
      - series: kafka_ha_alert_state{job="k",instance="a",consumergroup="g",topic="t",alertname="KafkaCommitsBeyondEnd",agreement="any"}
        values: 1x2 2x19 stale _x12 0x4 stale
      - series: kafka_ha_alert_state{job="k",instance="a",consumergroup="g",alertname="KafkaRecordsLost",agreement="any"}
        values: 1x4 2x17 stale _x12 0x4 stale
      - series: kafka_ha_source_up{job="k",instance="a",source="topology"}
        values: 0x22 stale _x12 1x20
      - series: kafka_ha_log_file_up{job="k",instance="a",file="/l"}
        values: 0x22 stale _x12 1x20
      - series: kafka_ha_log_file_lag_bytes{job="k",instance="a",file="/l"}
        values: 20e6x22 stale _x12 0x20
      - series: kafka_ha_state_file_up{job="k",instance="a"}
        values: 0x22 stale _x12 1x20
      - series: kafka_ha_source_last_success_timestamp_seconds{job="k",instance="a",source="liveness"}
        values: 1+60x22 stale _x12 3000+60x20
      - series: kafka_ha_source_last_success_timestamp_seconds{job="k",instance="a",source="topology"}
        values: 1x22 stale _x12 3000+60x20
      - series: kafka_ha_source_max_age_seconds{job="k",instance="a",source="topology"}
        values: 15x22 stale _x12 15x20
      - series: kafka_ha_alert_state{job="k",instance="a",alertname="KafkaPartitionsLeaderless",agreement="any"}
        values: 2x22 stale _x12 0x20
      - series: kafka_ha_alert_state{job="k",instance="a",alertname="KafkaNoBrokerFailureMargin",agreement="all"}
        values: 1x4 2x17 stale _x12 0x20
      - series: kafka_ha_alert_state{job="k",instance="a",kind="kraft",alertname="KafkaQuorumNoFailureMargin",agreement="all"}
        values: 1x1 2x20 stale _x12 0x20
      - series: kafka_ha_alert_state{job="k",instance="a",alertname="KafkaControllerDisputed",agreement="any"}
        values: 1x2 2x19 stale _x12 0x20
      - series: kafka_ha_alert_state{job="k",instance="a",address="b:1",problem="shared",alertname="KafkaAddressWrong",agreement="any"}
        values: 1x4 2x17 stale _x12 0x4 stale
      - series: kafka_ha_alert_state{job="k",instance="a",alertname="KafkaTransactionHanging",agreement="any"}
        values: 1x1 2x20 stale _x12 0x4 stale
      - series: kafka_ha_alert_state{job="k",instance="a",broker="1",log_dir="/d",alertname="KafkaLogDirOffline",agreement="all"}
        values: 1x1 2x20 stale _x12 0x20
      - series: kafka_ha_alert_state{job="k",instance="a",source="topology",alertname="KafkaHaBlind",agreement="all"}
        values: 1x1 2x20 stale _x12 0x20
      - series: kafka_ha_alert_all_checked{job="k",instance="a"}
        values: 1x22 stale _x12 1x20
    promql_expr_test:
      - expr: count by (alertname) (count_over_time(ALERTS{alertstate="firing",alertname!~"KafkaHa(NoExporter|ExporterDown)"}[13m15s]) == 27)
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
      - expr: ALERTS{alertname="KafkaPartitionsLeaderless",alertstate="firing"} + 0
        eval_time: 34m
        exp_samples:
          - {
              labels: '{alertname="KafkaPartitionsLeaderless",alertstate="firing",severity="critical",component="kafka",job="k"}',
              value: 1,
            }
    alert_rule_test:
      - eval_time: 34m
        alertname: KafkaConsumerGroupBehind
        exp_alerts:
          - exp_labels:
              severity: warning
              component: kafka
              job: k
              consumergroup: g
            exp_annotations:
              summary: A consumer group has high lag.
              group_url: ''
              problem: ''
              ended: ''
              steps_at: ''
              description: 'k: A consumer group has high lag. ("g") This may be out of date: no exporter has details now. The group''s page shows its diagnosis.'
              runbook_url: https://runbooks.example.com/kafka-ha-exporter/docs/runbooks.md#kafkaconsumergroupbehind

  - name: 'alerts do not resolve when things get worse: the quorum is lost, the broker with the failed disk stops, no broker responds'
    interval: 1m
    input_series:
      - series: kafka_ha_alert_state{job="k",instance="a",kind="kraft",alertname="KafkaQuorumNoFailureMargin",agreement="all"}
        values: 1x1 2x1 stale _x9
      - series: kafka_ha_alert_state{job="k",instance="a",broker="1",log_dir="/d",alertname="KafkaLogDirOffline",agreement="all"}
        values: 1x1 2x1 stale
      - series: kafka_ha_alert_state{job="k",instance="a",source="topology",alertname="KafkaHaBlind",agreement="all"}
        values: 1x1 2x11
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
      - series: 'kafka_ha_alert_all_checked{job="k",instance="a",alertname="KafkaBrokerDown"}'
        values: '1x12'
      - series: 'kafka_ha_alert_all_checked{job="k",instance="a",alertname="KafkaQuorumLost"}'
        values: '0x12'
      - series: kafka_ha_alert_state{job="k",instance="a",broker="4",alertname="KafkaBrokerDown",agreement="all"}
        values: 2x2 stale
      - series: kafka_ha_alert_state{job="k",instance="a",kind="zookeeper",alertname="KafkaQuorumLost",agreement="all"}
        values: 2x2 stale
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

  - name: 'the alert of a removed broker resolves in an unhealthy cluster, but not while the topology is unknown'
    interval: 1m
    input_series:
      - series: 'kafka_ha_alert_all_checked{job="removed",instance="a",alertname="KafkaBrokerDown"}'
        values: '1x9'
      - series: 'kafka_ha_alert_all_checked{job="unknown",instance="a",alertname="KafkaBrokerDown"}'
        values: '1x2 0x6'
      - series: kafka_ha_alert_state{job="removed",instance="a",broker="4",alertname="KafkaBrokerDown",agreement="all"}
        values: 2x2 stale
      - series: kafka_ha_alert_state{job="unknown",instance="a",broker="4",alertname="KafkaBrokerDown",agreement="all"}
        values: 2x2 stale
    promql_expr_test:
      - expr: count by (job) (ALERTS{alertname="KafkaBrokerDown"})
        eval_time: 3m
        exp_samples:
          - { labels: '{job="removed"}', value: 1 }
          - { labels: '{job="unknown"}', value: 1 }
      - expr: count by (job) (ALERTS{alertname="KafkaBrokerDown"})
        eval_time: 8m
        exp_samples: [{ labels: '{job="unknown"}', value: 1 }]

  - name: 'KafkaQuorumNoFailureMargin resolves in a healthy cluster once the KRaft quorum is no longer monitored'
    interval: 1m
    input_series:
      - series: 'kafka_ha_alert_all_checked{job="k",instance="a",alertname="KafkaQuorumNoFailureMargin"}'
        values: '0x7 1x5'
      - series: kafka_ha_alert_state{job="k",instance="a",kind="kraft",alertname="KafkaQuorumNoFailureMargin",agreement="all"}
        values: 1x1 2x1 stale
    promql_expr_test:
      - expr: count(ALERTS{alertname="KafkaQuorumNoFailureMargin",alertstate="firing"})
        eval_time: 7m
        exp_samples: [{ labels: '{}', value: 1 }]
      - expr: count(ALERTS{alertname="KafkaQuorumNoFailureMargin",alertstate="firing"})
        eval_time: 11m
        exp_samples: []
