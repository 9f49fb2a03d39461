# Each rule with one exporter, and its texts.
rule_files: [../kafka-ha.rules.yaml]
evaluation_interval: 30s
group_eval_order:
  - kafka-ha-outage
  - kafka-ha-kafka
  - kafka-ha-kafka-2
  - kafka-ha-consumers
  - kafka-ha-exporter

tests:
  - name: "an alert has the exporter's texts, outlasts failed scrapes with a fixed text, and ends with the exporter's decision"
    interval: 30s
    input_series:
      - series: 'kafka_ha_alert_firing{job="k",instance="a",alertname="KafkaBrokerDown",broker="2"}'
        values: '1 1 stale _ _ _ 0'
      - series: 'kafka_ha_alert_firing_text_id{job="k",instance="a",alertname="KafkaBrokerDown",broker="2"}'
        values: '123456789012 123456789012 stale _ _ _ 0'
      - series: 'kafka_ha_alert_description{job="k",instance="a",text_id="123456789012",piece="000",text="Broker 2 is down. To do: "}'
        values: '1 1 stale'
      - series: 'kafka_ha_alert_description{job="k",instance="a",text_id="123456789012",piece="001",text="Start it, and wait."}'
        values: '1 1 stale'
      - series: 'kafka_ha_alert_text{job="k",instance="a",text_id="123456789012",annotation="incident_url",piece="4.000",text="https://e/incidents/1"}'
        values: '1 1 stale'
      - series: 'kafka_ha_alert_brief{job="k",instance="a",text_id="123456789012",annotation="problem",piece="001",text=" down."}'
        values: '1 1 stale'
      - series: 'kafka_ha_alert_brief{job="k",instance="a",text_id="123456789012",annotation="problem",piece="000",text="Broker 2 is"}'
        values: '1 1 stale'
      - series: 'kafka_ha_alert_brief{job="k",instance="a",text_id="123456789012",annotation="first_steps",piece="000",text="To do: Start it."}'
        values: '1 1 stale'
      - series: 'kafka_ha_alert_brief{job="k",instance="a",text_id="123456789012",annotation="runbook_url",piece="000",text="https://e/runbook#kafkabrokerdown"}'
        values: '1 1 stale'
      - series: 'kafka_ha_alert_link{job="k",instance="a",text_id="123456789012",piece="000",text="https://e/"}'
        values: '1 1 stale'
      - series: 'kafka_ha_alert_text_timestamp_seconds{job="k",instance="a",text_id="123456789012"}'
        values: '0 12 stale'
    alert_rule_test:
      - eval_time: 30s
        alertname: KafkaBrokerDown
        exp_alerts:
          - exp_labels: { job: k, broker: '2', severity: warning, component: kafka }
            exp_annotations:
              summary: A broker is down.
              description: 'k: Broker 2 is down. To do: Start it, and wait. (As of 1970-01-01 00:00:01 UTC.)'
              problem: Broker 2 is down.
              first_steps: 'To do: Start it.'
              ended: ''
              steps_at: '1970-01-01 00:00:12 UTC'
              status_url: https://e/
              incident_url: https://e/incidents/1
              runbook_url: https://e/runbook#kafkabrokerdown
      - eval_time: 2m
        alertname: KafkaBrokerDown
        exp_alerts:
          - exp_labels: { job: k, broker: '2', severity: warning, component: kafka }
            exp_annotations:
              summary: A broker is down.
              description: "k: A broker is down. (broker=2) This may be out of date: no exporter has details now. Follow the steps on the exporter's status page. Run may-stop before you restart another broker."
              problem: ''
              first_steps: ''
              ended: ''
              steps_at: ''
              status_url: ''
              incident_url: ''
              runbook_url: ''
      - { eval_time: 3m, alertname: KafkaBrokerDown, exp_alerts: [] }

  - name: "a group's alert has its team, its severity and its page, also while an old pod's last sample counts"
    interval: 30s
    input_series:
      - series: 'kafka_ha_alert_firing{job="k",alertname="KafkaConsumerGroupBehind",consumergroup="pay",routing_id="x",severity="critical",team="payments",instance="old"}'
        values: '1 stale'
      - series: 'kafka_ha_alert_firing_text_id{job="k",alertname="KafkaConsumerGroupBehind",consumergroup="pay",routing_id="x",severity="critical",team="payments",instance="old"}'
        values: '999999999999 stale'
      - series: 'kafka_ha_alert_firing{job="k",alertname="KafkaConsumerGroupBehind",consumergroup="pay",routing_id="x",severity="critical",team="payments",instance="a"}'
        values: '_ 1 1'
      - series: 'kafka_ha_alert_firing_text_id{job="k",alertname="KafkaConsumerGroupBehind",consumergroup="pay",routing_id="x",severity="critical",team="payments",instance="a"}'
        values: '_ 123456789012 123456789012'
      - series: 'kafka_ha_alert_description{job="k",instance="a",text_id="123456789012",piece="000",text="Kafka blocks pay."}'
        values: '_ 1 1'
      - series: 'kafka_ha_alert_brief{job="k",instance="a",text_id="123456789012",annotation="problem",piece="000",text="Kafka blocks pay."}'
        values: '_ 1 1'
      - series: 'kafka_ha_alert_link{job="k",instance="a",text_id="123456789012",piece="000",text="https://e/groups?group=pay"}'
        values: '_ 1 1'
      - series: 'kafka_ha_alert_text_timestamp_seconds{job="k",instance="a",text_id="123456789012"}'
        values: '_ 30 60'
    alert_rule_test:
      - eval_time: 1m
        alertname: KafkaConsumerGroupBehind
        exp_alerts:
          - exp_labels: { job: k, consumergroup: pay, team: payments, severity: critical, component: kafka }
            exp_annotations:
              summary: A consumer group has high lag.
              description: 'k: Kafka blocks pay. (As of 1970-01-01 00:00:01 UTC.)'
              problem: Kafka blocks pay.
              ended: ''
              steps_at: '1970-01-01 00:01:00 UTC'
              group_url: https://e/groups?group=pay
              runbook_url: ''

  - name: 'each decision fires its alert with its subject and severity, also from an exporter without texts, and resolves it'
    interval: 30s
    input_series:
      - { series: 'kafka_ha_alert_firing{job="k",alertname="KafkaCertificateExpired"}', values: '1 1 0' }
      - { series: 'kafka_ha_alert_firing{job="k",alertname="KafkaHaClusterUnreachable"}', values: '1 1 0' }
      - { series: 'kafka_ha_alert_firing{job="k",alertname="KafkaQuorumLost",kind="kraft"}', values: '1 1 0' }
      - { series: 'kafka_ha_alert_firing{job="k",alertname="KafkaBrokerDown",broker="3"}', values: '1 1 0' }
      - { series: 'kafka_ha_alert_firing{job="k",alertname="KafkaBrokerUnregistered",broker="3"}', values: '1 1 0' }
      - { series: 'kafka_ha_alert_firing{job="k",alertname="KafkaBrokerDegraded",broker="3"}', values: '1 1 0' }
      - {
          series: 'kafka_ha_alert_firing{job="k",alertname="KafkaBrokerNotAcceptingConnections",broker="3"}',
          values: '1 1 0',
        }
      - { series: 'kafka_ha_alert_firing{job="k",alertname="KafkaBrokerCrashLooping",broker="3"}', values: '1 1 0' }
      - {
          series: 'kafka_ha_alert_firing{job="k",alertname="KafkaPartitionsUnderReplicated",broker="3"}',
          values: '1 1 0',
        }
      - { series: 'kafka_ha_alert_firing{job="k",alertname="KafkaPartitionsLeaderless"}', values: '1 1 0' }
      - { series: 'kafka_ha_alert_firing{job="k",alertname="KafkaPartitionLeadersUnreachable"}', values: '1 1 0' }
      - { series: 'kafka_ha_alert_firing{job="k",alertname="KafkaAcksAllWritesStalled"}', values: '1 1 0' }
      - { series: 'kafka_ha_alert_firing{job="k",alertname="KafkaPartitionsUnderMinIsr"}', values: '1 1 0' }
      - { series: 'kafka_ha_alert_firing{job="k",alertname="KafkaConsumerGroupsStalled"}', values: '1 1 0' }
      - { series: 'kafka_ha_alert_firing{job="k",alertname="KafkaControllerUnableToAct"}', values: '1 1 0' }
      - { series: 'kafka_ha_alert_firing{job="k",alertname="KafkaNoBrokerFailureMargin"}', values: '1 1 0' }
      - {
          series: 'kafka_ha_alert_firing{job="k",alertname="KafkaQuorumNoFailureMargin",kind="kraft"}',
          values: '1 1 0',
        }
      - { series: 'kafka_ha_alert_firing{job="k",alertname="KafkaMigrationUnsafe",problem="stuck"}', values: '1 1 0' }
      - { series: 'kafka_ha_alert_firing{job="k",alertname="KafkaMigrationStuck",problem="stuck"}', values: '1 1 0' }
      - { series: 'kafka_ha_alert_firing{job="k",alertname="KafkaControllerUnstable"}', values: '1 1 0' }
      - { series: 'kafka_ha_alert_firing{job="k",alertname="KafkaRecordsTruncated",topic="orders"}', values: '1 1 0' }
      - { series: 'kafka_ha_alert_firing{job="k",alertname="KafkaCanaryRecordsLost"}', values: '1 1 0' }
      - {
          series: 'kafka_ha_alert_firing{job="k",alertname="KafkaUncleanLeaderElection",topic="orders"}',
          values: '1 1 0',
        }
      - { series: 'kafka_ha_alert_firing{job="k",alertname="KafkaControllerDisputed"}', values: '1 1 0' }
      - {
          series: 'kafka_ha_alert_firing{job="k",alertname="KafkaAddressWrong",address="k1:9093",problem="stuck"}',
          values: '1 1 0',
        }
      - {
          series: 'kafka_ha_alert_firing{job="k",alertname="KafkaInternalTopicUnusable",topic="orders"}',
          values: '1 1 0',
        }
      - { series: 'kafka_ha_alert_firing{job="k",alertname="KafkaTransactionHanging"}', values: '1 1 0' }
      - {
          series: 'kafka_ha_alert_firing{job="k",alertname="KafkaLogDirOffline",broker="3",log_dir="/data"}',
          values: '1 1 0',
        }
      - {
          series: 'kafka_ha_alert_firing{job="k",alertname="KafkaDiskAlmostFull",broker="3",log_dir="/data"}',
          values: '1 1 0',
        }
      - {
          series: 'kafka_ha_alert_firing{job="k",alertname="KafkaDiskFullSoon",broker="3",log_dir="/data"}',
          values: '1 1 0',
        }
      - { series: 'kafka_ha_alert_firing{job="k",alertname="KafkaCertificateExpiresSoon"}', values: '1 1 0' }
      - {
          series: 'kafka_ha_alert_firing{job="k",alertname="KafkaConsumerGroupBehind",consumergroup="billing"}',
          values: '1 1 0',
        }
      - {
          series: 'kafka_ha_alert_firing{job="k",alertname="KafkaRecordsLost",consumergroup="billing"}',
          values: '1 1 0',
        }
      - {
          series: 'kafka_ha_alert_firing{job="k",alertname="KafkaRecordsAboutToBeLost",consumergroup="billing"}',
          values: '1 1 0',
        }
      - {
          series: 'kafka_ha_alert_firing{job="k",alertname="KafkaCommitsBeyondEnd",consumergroup="billing",topic="orders"}',
          values: '1 1 0',
        }
      - {
          series: 'kafka_ha_alert_firing{job="k",alertname="KafkaPartitionNeverCommitted",consumergroup="billing",topic="orders"}',
          values: '1 1 0',
        }
      - { series: 'kafka_ha_alert_firing{job="k",alertname="KafkaHaBlind",source="topology"}', values: '1 1 0' }
      - { series: 'kafka_ha_alert_firing{job="k",alertname="KafkaHaCannotConnect",broker="3"}', values: '1 1 0' }
      - {
          series: 'kafka_ha_alert_firing{job="k",alertname="KafkaHaCanaryNotWorking",problem="stuck"}',
          values: '1 1 0',
        }
    promql_expr_test:
      - expr: count without (job, component, alertstate) (ALERTS{alertstate="firing"})
        eval_time: 30s
        exp_samples:
          - { labels: '{alertname="KafkaCertificateExpired",severity="critical"}', value: 1 }
          - { labels: '{alertname="KafkaHaClusterUnreachable",severity="critical"}', value: 1 }
          - { labels: '{alertname="KafkaQuorumLost",severity="critical",kind="kraft"}', value: 1 }
          - { labels: '{alertname="KafkaBrokerDown",severity="warning",broker="3"}', value: 1 }
          - { labels: '{alertname="KafkaBrokerUnregistered",severity="warning",broker="3"}', value: 1 }
          - { labels: '{alertname="KafkaBrokerDegraded",severity="warning",broker="3"}', value: 1 }
          - { labels: '{alertname="KafkaBrokerNotAcceptingConnections",severity="critical",broker="3"}', value: 1 }
          - { labels: '{alertname="KafkaBrokerCrashLooping",severity="warning",broker="3"}', value: 1 }
          - { labels: '{alertname="KafkaPartitionsUnderReplicated",severity="warning",broker="3"}', value: 1 }
          - { labels: '{alertname="KafkaPartitionsLeaderless",severity="critical"}', value: 1 }
          - { labels: '{alertname="KafkaPartitionLeadersUnreachable",severity="critical"}', value: 1 }
          - { labels: '{alertname="KafkaAcksAllWritesStalled",severity="critical"}', value: 1 }
          - { labels: '{alertname="KafkaPartitionsUnderMinIsr",severity="critical"}', value: 1 }
          - { labels: '{alertname="KafkaConsumerGroupsStalled",severity="critical"}', value: 1 }
          - { labels: '{alertname="KafkaControllerUnableToAct",severity="critical"}', value: 1 }
          - { labels: '{alertname="KafkaNoBrokerFailureMargin",severity="warning"}', value: 1 }
          - { labels: '{alertname="KafkaQuorumNoFailureMargin",severity="warning",kind="kraft"}', value: 1 }
          - { labels: '{alertname="KafkaMigrationUnsafe",severity="critical",problem="stuck"}', value: 1 }
          - { labels: '{alertname="KafkaMigrationStuck",severity="warning",problem="stuck"}', value: 1 }
          - { labels: '{alertname="KafkaControllerUnstable",severity="warning"}', value: 1 }
          - { labels: '{alertname="KafkaRecordsTruncated",severity="critical",topic="orders"}', value: 1 }
          - { labels: '{alertname="KafkaCanaryRecordsLost",severity="critical"}', value: 1 }
          - { labels: '{alertname="KafkaUncleanLeaderElection",severity="warning",topic="orders"}', value: 1 }
          - { labels: '{alertname="KafkaControllerDisputed",severity="warning"}', value: 1 }
          - { labels: '{alertname="KafkaAddressWrong",severity="warning",address="k1:9093",problem="stuck"}', value: 1 }
          - { labels: '{alertname="KafkaInternalTopicUnusable",severity="warning",topic="orders"}', value: 1 }
          - { labels: '{alertname="KafkaTransactionHanging",severity="warning"}', value: 1 }
          - { labels: '{alertname="KafkaLogDirOffline",severity="critical",broker="3",log_dir="/data"}', value: 1 }
          - { labels: '{alertname="KafkaDiskAlmostFull",severity="critical",broker="3",log_dir="/data"}', value: 1 }
          - { labels: '{alertname="KafkaDiskFullSoon",severity="warning",broker="3",log_dir="/data"}', value: 1 }
          - { labels: '{alertname="KafkaCertificateExpiresSoon",severity="warning"}', value: 1 }
          - { labels: '{alertname="KafkaConsumerGroupBehind",severity="warning",consumergroup="billing"}', value: 1 }
          - { labels: '{alertname="KafkaRecordsLost",severity="warning",consumergroup="billing"}', value: 1 }
          - { labels: '{alertname="KafkaRecordsAboutToBeLost",severity="warning",consumergroup="billing"}', value: 1 }
          - {
              labels: '{alertname="KafkaCommitsBeyondEnd",severity="warning",consumergroup="billing",topic="orders"}',
              value: 1,
            }
          - {
              labels: '{alertname="KafkaPartitionNeverCommitted",severity="warning",consumergroup="billing",topic="orders"}',
              value: 1,
            }
          - { labels: '{alertname="KafkaHaBlind",severity="critical",source="topology"}', value: 1 }
          - { labels: '{alertname="KafkaHaCannotConnect",severity="warning",broker="3"}', value: 1 }
          - { labels: '{alertname="KafkaHaCanaryNotWorking",severity="warning",problem="stuck"}', value: 1 }
      - { expr: 'ALERTS{alertstate="firing"}', eval_time: 1m, exp_samples: [] }

  - name: 'each fault of an exporter has its alert, and a healthy exporter has none'
    interval: 30s
    input_series:
      - { series: 'kafka_ha_cluster_reachable{job="healthy",instance="a"}', values: '1x14' }
      - { series: 'kafka_ha_alert_firing_series{job="healthy",instance="a"}', values: '0x14' }
      - { series: 'kafka_ha_state_file_up{job="healthy",instance="a"}', values: '1x14' }
      - { series: 'kafka_ha_config_last_reload_successful{job="healthy",instance="a"}', values: '1x14' }
      - { series: 'up{job="healthy",instance="a"}', values: '1x14' }
      - { series: 'kafka_ha_cluster_reachable{job="gone",instance="b"}', values: '1 stale' }
      - { series: 'kafka_ha_alert_firing_series{job="gone",instance="b"}', values: '0 stale' }
      - { series: 'up{job="gone",instance="b"}', values: '1 0x14' }
      - { series: 'kafka_ha_cluster_reachable{job="old",instance="c"}', values: '1x14' }
      - { series: 'kafka_ha_log_file_up{job="local",instance="f",file="/a.log"}', values: '0x14' }
      - { series: 'kafka_ha_log_file_up{job="remote",instance="g",file="h:/a.log",log_origin="h"}', values: '0x14' }
      - {
          series: 'kafka_ha_alert_firing{job="remote",alertname="KafkaHaRemoteLogsNotRead",address="h"}',
          values: '1x14',
        }
      - { series: 'kafka_ha_state_file_up{job="disk",instance="d"}', values: '0x14' }
      - { series: 'kafka_ha_config_last_reload_successful{job="reload",instance="e"}', values: '0x14' }
    promql_expr_test:
      - expr: count by (alertname, job) (ALERTS{alertstate="firing"})
        eval_time: 6m
        exp_samples:
          - { labels: '{alertname="KafkaHaExporterDown",job="gone"}', value: 1 }
          - { labels: '{alertname="KafkaHaNoExporter",job="gone"}', value: 1 }
          - { labels: '{alertname="KafkaHaNoDecisions",job="old"}', value: 1 }
          - { labels: '{alertname="KafkaHaLogNotRead",job="local"}', value: 1 }
          - { labels: '{alertname="KafkaHaRemoteLogsNotRead",job="remote"}', value: 1 }
          - { labels: '{alertname="KafkaHaStateFileUnusable",job="disk"}', value: 1 }
          - { labels: '{alertname="KafkaHaConfigReloadFailed",job="reload"}', value: 1 }

  - name: 'rules without any exporter warn after 30 minutes'
    interval: 1m
    input_series: []
    promql_expr_test:
      - { expr: 'ALERTS{alertstate="firing"}', eval_time: 29m, exp_samples: [] }
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 31m
        exp_samples: [{ labels: '{alertname="KafkaHaNeverScraped"}', value: 1 }]

  - name: 'a text is found after its series has ended, as with a query_offset'
    interval: 1m
    input_series:
      - {
          series: 'kafka_ha_alert_firing_text_id{job="k",alertname="KafkaRecordsLost",consumergroup="g"}',
          values: '7x5',
        }
      - { series: 'kafka_ha_alert_description{job="k",text_id="7",piece="000",text="Lost."}', values: '60 stale' }
    alert_rule_test:
      - eval_time: 3m
        alertname: KafkaRecordsLost
        exp_alerts:
          - exp_labels: { job: k, consumergroup: g, severity: warning, component: kafka }
            exp_annotations:
              summary: A consumer group may have lost unread records.
              description: 'k: Lost. (As of 1970-01-01 00:01:00 UTC.)'
              problem: ''
              ended: ''
              steps_at: ''
              group_url: ''
              runbook_url: ''

  - name: 'naming a cluster does not page if the exporter keeps its address'
    interval: 30s
    input_series:
      - { series: 'kafka_ha_cluster_reachable{job="k",instance="a"}', values: '1x4 stale' }
      - { series: 'kafka_ha_cluster_info{job="k",instance="a",cluster_id="x"}', values: '1x4 stale' }
      - { series: 'kafka_ha_cluster_reachable{job="k",instance="a",kafka_cluster="shop"}', values: '_x6 1x30' }
      - series: kafka_ha_cluster_info{job="k",instance="a",kafka_cluster="shop",cluster_id="x"}
        values: _x6 1x30
    promql_expr_test:
      - { expr: 'present_over_time(ALERTS{alertname="KafkaHaNoExporter"}[10m])', eval_time: 10m, exp_samples: [] }

  - name: 'a lost exporter pages: beside another cluster, beside a copy of its cluster, and after it was named'
    interval: 30s
    input_series:
      - { series: 'kafka_ha_cluster_reachable{job="other",instance="b"}', values: '1x4 stale' }
      - { series: 'kafka_ha_cluster_reachable{job="other",instance="a"}', values: '1x4 stale' }
      - { series: 'kafka_ha_cluster_info{job="other",instance="a",cluster_id="x"}', values: '1x4 stale' }
      - { series: 'kafka_ha_cluster_reachable{job="other",instance="b",kafka_cluster="shop"}', values: '_x6 1x30' }
      - {
          series: 'kafka_ha_cluster_info{job="other",instance="b",kafka_cluster="shop",cluster_id="y"}',
          values: '_x6 1x30',
        }
      - { series: 'kafka_ha_cluster_reachable{job="copy",instance="a",kafka_cluster="pay"}', values: '1x4 stale' }
      - {
          series: 'kafka_ha_cluster_info{job="copy",instance="a",kafka_cluster="pay",cluster_id="x"}',
          values: '1x4 stale',
        }
      - { series: 'kafka_ha_cluster_reachable{job="copy",instance="b",kafka_cluster="shop"}', values: '_x6 1x30' }
      - {
          series: 'kafka_ha_cluster_info{job="copy",instance="b",kafka_cluster="shop",cluster_id="x"}',
          values: '_x6 1x30',
        }
      - { series: 'kafka_ha_cluster_reachable{job="named",instance="a"}', values: '1x4 stale' }
      - { series: 'kafka_ha_cluster_reachable{job="named",instance="a",kafka_cluster="shop"}', values: '_x6 1x4 stale' }
    promql_expr_test:
      - expr: group by (job) (ALERTS{alertname="KafkaHaNoExporter",alertstate="firing"})
        eval_time: 10m
        exp_samples:
          - { labels: '{job="other"}', value: 1 }
          - { labels: '{job="copy"}', value: 1 }
          - { labels: '{job="named"}', value: 1 }
