# Alerts for the conditions that the exporter reports as overdue, and the next steps in their descriptions.
rule_files: [../kafka-ha.rules.yaml]
evaluation_interval: 15s

tests:
  - name: 'each description has the affected partitions and the next steps'
    interval: 15s
    input_series:
      - { series: 'kafka_ha_trouble_overdue{job="pay",instance="a",trouble="leaderless"}', values: '1x20' }
      - { series: 'kafka_ha_trouble_overdue{job="pay",instance="a",trouble="unreachable_leader"}', values: '1x20' }
      - { series: 'kafka_ha_trouble_overdue{job="pay",instance="a",trouble="unreachable_isr"}', values: '1x20' }
      - { series: 'kafka_ha_trouble_overdue{job="pay",instance="a",trouble="under_min_isr"}', values: '1x20' }
      - { series: 'kafka_ha_trouble_overdue{job="pay",instance="a",trouble="stalled_groups"}', values: '1x20' }
      - { series: 'kafka_ha_trouble_overdue{job="pay",instance="a",trouble="controller_down"}', values: '1x20' }
      - series: 'kafka_ha_trouble_overdue{job="pay",instance="a",trouble="quorum_lost",kind="zookeeper"}'
        values: '1x20'
      - { series: 'kafka_ha_trouble_overdue{job="pay",instance="a",trouble="broker_down",broker="2"}', values: '1x20' }
      - series: 'kafka_ha_trouble_overdue{job="pay",instance="a",trouble="broker_unregistered",broker="1"}'
        values: '1x20'
      - { series: 'kafka_ha_leaderless_partitions{job="pay",instance="a"}', values: '14x20' }
      - { series: 'kafka_ha_unreachable_leader_partitions{job="pay",instance="a"}', values: '1x20' }
      - { series: 'kafka_ha_unreachable_isr_partitions{job="pay",instance="a"}', values: '2x20' }
      - { series: 'kafka_ha_under_min_isr_partitions{job="pay",instance="a"}', values: '3x20' }
      - { series: 'kafka_ha_stalled_consumergroups{job="pay",instance="a"}', values: '2x20' }
      - { series: 'kafka_ha_unreadable_records{job="pay",instance="a"}', values: '26960x20' }
      - series: 'kafka_ha_partition_unhealthy_since_timestamp_seconds{job="pay",instance="a",topic="orders",partition="10",state="leaderless"}'
        values: '60x20'
      - series: 'kafka_ha_partition_unhealthy_since_timestamp_seconds{job="pay",instance="a",topic="audit",partition="0",state="leaderless"}'
        values: '61x20'
      - series: 'kafka_ha_partition_unhealthy_since_timestamp_seconds{job="pay",instance="a",topic="audit",partition="1",state="unreachable_leader"}'
        values: '61x20'
      - series: 'kafka_ha_partition_unhealthy_since_timestamp_seconds{job="pay",instance="a",topic="audit",partition="2",state="under_min_isr"}'
        values: '61x20'
      - series: 'kafka_ha_consumergroup_stalled_since_timestamp_seconds{job="pay",instance="a",consumergroup="billing",offsets_partition="7"}'
        values: '60x20'
      - { series: 'kafka_ha_broker_down_reason{job="pay",instance="a",broker="2",reason="refused"}', values: '1x20' }
      - { series: 'kafka_ha_broker_loss_leaderless_partitions{job="pay",instance="a",broker="3"}', values: '8x20' }
      - series: 'kafka_ha_next_step{job="pay",instance="a",order="1",action="start",kind="zookeeper",target="zk1:2181",reason="quorum"}'
        values: '1x20'
      - series: 'kafka_ha_next_step{job="pay",instance="a",order="2",action="start",kind="broker",target="2",reason="awaited"}'
        values: '1x20'
    alert_rule_test:
      - eval_time: 3m
        alertname: KafkaPartitionsLeaderless
        exp_alerts:
          - exp_labels: { severity: critical, component: kafka, job: pay }
            exp_annotations:
              summary: Partitions have no leader and are offline.
              description: 'Partitions of pay that are offline (no leader): 14 (audit-0, orders-10). Step 1: start zookeeper zk1:2181 (quorum). Step 2: start broker 2 (awaited).'
              incident_url: ''
              runbook_url: https://runbooks.example.com/kafka-ha-exporter/docs/runbooks.md#kafkapartitionsleaderless
      - eval_time: 3m
        alertname: KafkaPartitionLeadersUnreachable
        exp_alerts:
          - exp_labels: { severity: critical, component: kafka, job: pay }
            exp_annotations:
              summary: Partition leaders are unreachable and have not failed over.
              description: 'Partitions of pay that Kafka reports as healthy, but whose leader is unreachable: 1 (audit-1). Step 1: start zookeeper zk1:2181 (quorum). Step 2: start broker 2 (awaited).'
              incident_url: ''
              runbook_url: https://runbooks.example.com/kafka-ha-exporter/docs/runbooks.md#kafkapartitionleadersunreachable
      - eval_time: 3m
        alertname: KafkaAcksAllWritesStalled
        exp_alerts:
          - exp_labels: { severity: critical, component: kafka, job: pay }
            exp_annotations:
              summary: Writes with acks=all are stalled.
              description: 'Partitions of pay whose writes are stalled: 2. Writes with acks=all time out, and consumers get no new records. Records not yet readable: 26960. Step 1: start zookeeper zk1:2181 (quorum). Step 2: start broker 2 (awaited).'
              incident_url: ''
              runbook_url: https://runbooks.example.com/kafka-ha-exporter/docs/runbooks.md#kafkaacksallwritesstalled
      - eval_time: 3m
        alertname: KafkaPartitionsUnderMinIsr
        exp_alerts:
          - exp_labels: { severity: critical, component: kafka, job: pay }
            exp_annotations:
              summary: Partitions are under min ISR and reject writes with acks=all.
              description: 'Partitions of pay that are under min ISR and reject writes with acks=all: 3 (audit-2). Records not yet readable: 26960. Step 1: start zookeeper zk1:2181 (quorum). Step 2: start broker 2 (awaited).'
              incident_url: ''
              runbook_url: https://runbooks.example.com/kafka-ha-exporter/docs/runbooks.md#kafkapartitionsunderminisr
      - eval_time: 3m
        alertname: KafkaConsumerGroupsStalled
        exp_alerts:
          - exp_labels: { severity: critical, component: kafka, job: pay }
            exp_annotations:
              summary: Consumer groups are stalled and can neither commit nor rebalance.
              description: 'Consumer groups of pay that can neither commit nor rebalance: 2 (billing). Do not restart consumers: that would prolong the stall. Step 1: start zookeeper zk1:2181 (quorum). Step 2: start broker 2 (awaited).'
              incident_url: ''
              runbook_url: https://runbooks.example.com/kafka-ha-exporter/docs/runbooks.md#kafkaconsumergroupsstalled
      - eval_time: 3m
        alertname: KafkaControllerUnableToAct
        exp_alerts:
          - exp_labels: { severity: critical, component: kafka, job: pay }
            exp_annotations:
              summary: No controller is able to act. Nothing fails over.
              description: 'pay has no controller that can elect leaders. If a broker fails, the partitions that it leads go offline. Restart a running broker only if a step says so. Step 1: start zookeeper zk1:2181 (quorum). Step 2: start broker 2 (awaited).'
              incident_url: ''
              runbook_url: https://runbooks.example.com/kafka-ha-exporter/docs/runbooks.md#kafkacontrollerunabletoact
      - eval_time: 3m
        alertname: KafkaQuorumLost
        exp_alerts:
          - exp_labels: { severity: critical, component: quorum, job: pay, kind: zookeeper }
            exp_annotations:
              summary: The quorum is lost. Nothing fails over. Do not restart running brokers.
              description: 'The ZooKeeper quorum of pay is lost. Nothing fails over. Do not restart running brokers. Step 1: start zookeeper zk1:2181 (quorum). Step 2: start broker 2 (awaited).'
              incident_url: ''
              runbook_url: https://runbooks.example.com/kafka-ha-exporter/docs/runbooks.md#kafkaquorumlost
      - eval_time: 3m
        alertname: KafkaBrokerDown
        exp_alerts:
          - exp_labels: { severity: warning, component: kafka, job: pay, broker: '2' }
            exp_annotations:
              summary: A broker is down.
              description: 'Broker 2 of pay is down (connection refused). Step 1: start zookeeper zk1:2181 (quorum). Step 2: start broker 2 (awaited). Do not restart broker 3: that would take 8 partitions offline. Before you restart another broker, run may-stop.'
              incident_url: ''
              runbook_url: https://runbooks.example.com/kafka-ha-exporter/docs/runbooks.md#kafkabrokerdown
      - eval_time: 3m
        alertname: KafkaBrokerUnregistered
        exp_alerts:
          - exp_labels: { severity: warning, component: kafka, job: pay, broker: '1' }
            exp_annotations:
              summary: A broker is running but not registered.
              description: 'Broker 1 of pay is running but not registered, so it serves no clients. It registers again only after a restart. Step 1: start zookeeper zk1:2181 (quorum).'
              incident_url: ''
              runbook_url: https://runbooks.example.com/kafka-ha-exporter/docs/runbooks.md#kafkabrokerunregistered

  - name: 'the steps are readable text, and come from the exporter that reaches the most brokers'
    interval: 15s
    input_series:
      - { series: 'kafka_ha_broker_up{job="pay",instance="a",broker="1"}', values: '1x20' }
      - { series: 'kafka_ha_broker_up{job="pay",instance="cut off",broker="1"}', values: '0x20' }
      - series: 'kafka_ha_next_step{job="pay",instance="cut off",order="1",action="start",kind="broker",target="1",reason="newest_records"}'
        values: '1x20'
      - series: 'kafka_ha_next_step{job="pay",instance="a",order="1",action="bring_back",kind="zookeeper",target="zk1:2181",reason="quorum"}'
        values: '1x20'
      - series: 'kafka_ha_next_step{job="pay",instance="a",order="2",action="make_room",kind="broker",target="2",reason="disk_full"}'
        values: '1x20'
      - series: 'kafka_ha_next_step{job="pay",instance="a",order="3",action="replace_disk",kind="broker",target="3",reason="disk_failed"}'
        values: '1x20'
      - series: 'kafka_ha_next_step{job="pay",instance="a",order="4",action="check_network",kind="controller",target="c4:9093",reason="no_majority"}'
        values: '1x20'
      - series: 'kafka_ha_next_step{job="pay",instance="a",order="5",action="repair",kind="broker",target="5",reason="out_of_memory"}'
        values: '1x20'
      - series: 'kafka_ha_next_step{job="pay",instance="a",order="6",action="replace_controller",kind="broker",target="6",reason="not_electing"}'
        values: '1x20'
      - series: 'kafka_ha_next_step{job="pay",instance="a",order="7",action="wait",kind="broker",target="7",reason="catching_up"}'
        values: '1x20'
    promql_expr_test:
      - expr: count by (step) (kafka_ha:next_step:info)
        eval_time: 3m
        exp_samples:
          - { labels: '{step="Step 1: bring back zookeeper zk1:2181 (quorum)"}', value: 1 }
          - { labels: '{step="Step 2: make room on broker 2 (disk full)"}', value: 1 }
          - { labels: '{step="Step 3: replace the disk of broker 3 (disk failed)"}', value: 1 }
          - { labels: '{step="Step 4: check the network of controller c4:9093 (no majority)"}', value: 1 }
          - { labels: '{step="Step 5: repair broker 5 (out of memory)"}', value: 1 }
          - { labels: '{step="Step 6: replace the controller, broker 6 (not electing)"}', value: 1 }
          - { labels: '{step="Step 7: wait for broker 7 (catching up)"}', value: 1 }

  - name: 'older exporters have neither steps nor kafka_ha_trouble_overdue'
    interval: 15s
    input_series:
      - { series: 'kafka_ha_trouble_seconds{job="pay",instance="a",trouble="leaderless"}', values: '5+15x20' }
      - { series: 'kafka_ha_leaderless_partitions{job="pay",instance="a"}', values: '2x20' }
      - { series: 'kafka_ha_broker_up{job="pay",instance="a",broker="1"}', values: '0x20' }
      - { series: 'kafka_ha_broker_up{job="pay",instance="a",broker="2"}', values: '1x20' }
      - series: 'kafka_ha_trouble_seconds{job="pay",instance="a",trouble="broker_down",broker="1"}'
        values: '5+15x20'
    alert_rule_test:
      - { eval_time: 45s, alertname: KafkaPartitionsLeaderless }
      - eval_time: 2m
        alertname: KafkaPartitionsLeaderless
        exp_alerts:
          - exp_labels: { severity: critical, component: kafka, job: pay }
            exp_annotations:
              summary: Partitions have no leader and are offline.
              description: 'Partitions of pay that are offline (no leader): 2. Broker 1 is down.'
              incident_url: ''
              runbook_url: https://runbooks.example.com/kafka-ha-exporter/docs/runbooks.md#kafkapartitionsleaderless
      - eval_time: 2m
        alertname: KafkaBrokerDown
        exp_alerts:
          - exp_labels: { severity: warning, component: kafka, job: pay, broker: '1' }
            exp_annotations:
              summary: A broker is down.
              description: 'Broker 1 of pay is down. Affected: clients of the partitions that take no writes.'
              incident_url: ''
              runbook_url: https://runbooks.example.com/kafka-ha-exporter/docs/runbooks.md#kafkabrokerdown

  - name: 'a recovery resolves at the next scrape; an unknown condition keeps firing, even across an exporter restart'
    interval: 15s
    input_series:
      - series: 'kafka_ha_trouble_overdue{job="over",instance="a",trouble="quorum_lost",kind="kraft"}'
        values: '0x3 1x7 0x40'
      - series: 'kafka_ha_trouble_seconds{job="over",instance="a",trouble="quorum_lost",kind="kraft"}'
        values: '0x3 9+15x7 0x40'
      - series: 'kafka_ha_trouble_overdue{job="unknown",instance="a",trouble="quorum_lost",kind="kraft"}'
        values: '0x3 1x7 stale'
      - series: 'kafka_ha_trouble_seconds{job="unknown",instance="a",trouble="quorum_lost",kind="kraft"}'
        values: '0x3 9+15x7 stale'
      - series: 'kafka_ha_trouble_overdue{job="restarted",instance="a",trouble="quorum_lost",kind="kraft"}'
        values: '0x3 1x7 stale _x2 0x2 1x40'
      - series: 'kafka_ha_trouble_seconds{job="restarted",instance="a",trouble="quorum_lost",kind="kraft"}'
        values: '0x3 9+15x7 stale _x2 1+15x40'
      - series: 'kafka_ha_trouble_overdue{job="over since",instance="a",trouble="quorum_lost",kind="kraft"}'
        values: '0x3 1x7 stale _x2 0x40'
      - series: 'kafka_ha_trouble_seconds{job="over since",instance="a",trouble="quorum_lost",kind="kraft"}'
        values: '0x3 9+15x7 stale _x2 0x40'
    promql_expr_test:
      - expr: count by (job) (ALERTS{alertstate="firing"})
        eval_time: 1m
        exp_samples:
          - { labels: '{job="over"}', value: 1 }
          - { labels: '{job="unknown"}', value: 1 }
          - { labels: '{job="restarted"}', value: 1 }
          - { labels: '{job="over since"}', value: 1 }
      - expr: count by (job) (ALERTS{alertstate="firing"})
        eval_time: 3m
        exp_samples:
          - { labels: '{job="unknown"}', value: 1 }
          - { labels: '{job="restarted"}', value: 1 }
          - { labels: '{job="over since"}', value: 1 }
      - expr: count by (job) (ALERTS{alertstate="firing"})
        eval_time: 4m
        exp_samples:
          - { labels: '{job="unknown"}', value: 1 }
          - { labels: '{job="restarted"}', value: 1 }
      - expr: count by (job) (ALERTS{alertstate="firing"})
        eval_time: 6m
        exp_samples:
          - { labels: '{job="unknown"}', value: 1 }
          - { labels: '{job="restarted"}', value: 1 }

  - name: 'one exporter is enough to show that a broker is up, or that a partition is leaderless'
    interval: 15s
    input_series:
      - series: 'kafka_ha_trouble_overdue{job="reached",instance="a",trouble="broker_down",broker="1"}'
        values: '1x20'
      - series: 'kafka_ha_trouble_seconds{job="reached",instance="a",trouble="broker_down",broker="1"}'
        values: '5+15x20'
      - series: 'kafka_ha_trouble_overdue{job="reached",instance="b",trouble="broker_down",broker="1"}'
        values: '0x20'
      - series: 'kafka_ha_trouble_seconds{job="reached",instance="b",trouble="broker_down",broker="1"}'
        values: '0x20'
      - { series: 'kafka_ha_trouble_overdue{job="told",instance="a",trouble="leaderless"}', values: '1x20' }
      - { series: 'kafka_ha_trouble_seconds{job="told",instance="a",trouble="leaderless"}', values: '5+15x20' }
      - { series: 'kafka_ha_leaderless_partitions{job="told",instance="a"}', values: '1x20' }
      - { series: 'kafka_ha_trouble_overdue{job="told",instance="b",trouble="leaderless"}', values: '0x20' }
      - { series: 'kafka_ha_trouble_seconds{job="told",instance="b",trouble="leaderless"}', values: '0x20' }
      - { series: 'kafka_ha_leaderless_partitions{job="told",instance="b"}', values: '0x20' }
    promql_expr_test:
      - expr: count by (job) (ALERTS{alertstate="firing"})
        eval_time: 3m
        exp_samples:
          - { labels: '{job="told"}', value: 1 }

  - name: 'a consequence can outlast its cause; the quorum alert waits a minute for the controller'
    interval: 15s
    input_series:
      - series: 'kafka_ha_trouble_overdue{job="pay",instance="a",trouble="quorum_lost",kind="kraft"}'
        values: '1x7 0x40'
      - series: 'kafka_ha_trouble_seconds{job="pay",instance="a",trouble="quorum_lost",kind="kraft"}'
        values: '99+15x7 0x40'
      - { series: 'kafka_ha_trouble_overdue{job="pay",instance="a",trouble="controller_down"}', values: '1x40' }
      - { series: 'kafka_ha_trouble_seconds{job="pay",instance="a",trouble="controller_down"}', values: '99+15x40' }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 2m30s
        exp_samples:
          - { labels: '{alertname="KafkaQuorumLost"}', value: 1 }
          - { labels: '{alertname="KafkaControllerUnableToAct"}', value: 1 }
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 3m
        exp_samples:
          - { labels: '{alertname="KafkaControllerUnableToAct"}', value: 1 }

  - name: 'with KRaft, the alerts warn against changing min ISR unless all partitions are known to be online'
    interval: 15s
    input_series:
      - { series: 'kafka_ha_cluster_info{job="pay",instance="a",mode="kraft"}', values: '1x12' }
      - { series: 'kafka_ha_trouble_overdue{job="pay",instance="a",trouble="under_min_isr"}', values: '1x12' }
      - { series: 'kafka_ha_trouble_overdue{job="pay",instance="a",trouble="leaderless"}', values: '0x8 1x3' }
      - { series: 'kafka_ha_under_min_isr_partitions{job="pay",instance="a"}', values: '3x12' }
      - { series: 'kafka_ha_leaderless_partitions{job="pay",instance="a"}', values: '0x4 1x5 stale' }
      - { series: 'kafka_ha_leaderless_partitions{job="other",instance="b"}', values: '0x12' }
    alert_rule_test:
      - eval_time: 1m
        alertname: KafkaPartitionsUnderMinIsr
        exp_alerts:
          - exp_labels: { severity: critical, component: kafka, job: pay }
            exp_annotations:
              summary: Partitions are under min ISR and reject writes with acks=all.
              description: 'Partitions of pay that are under min ISR and reject writes with acks=all: 3.'
              incident_url: ''
              runbook_url: https://runbooks.example.com/kafka-ha-exporter/docs/runbooks.md#kafkapartitionsunderminisr
      - eval_time: 2m
        alertname: KafkaPartitionsUnderMinIsr
        exp_alerts:
          - exp_labels: { severity: critical, component: kafka, job: pay }
            exp_annotations:
              summary: Partitions are under min ISR and reject writes with acks=all.
              description: 'Partitions of pay that are under min ISR and reject writes with acks=all: 3. Do not change min.insync.replicas while partitions are offline: Kafka 4 then forgets their eligible leader replicas, and they can stay offline.'
              incident_url: ''
              runbook_url: https://runbooks.example.com/kafka-ha-exporter/docs/runbooks.md#kafkapartitionsunderminisr
      - eval_time: 150s
        alertname: KafkaPartitionsLeaderless
        exp_alerts:
          - exp_labels: { severity: critical, component: kafka, job: pay }
            exp_annotations:
              summary: Partitions have no leader and are offline.
              description: 'Partitions of pay that are offline (no leader): 1. Do not change min.insync.replicas while partitions are offline: Kafka 4 then forgets their eligible leader replicas, and they can stay offline.'
              incident_url: ''
              runbook_url: https://runbooks.example.com/kafka-ha-exporter/docs/runbooks.md#kafkapartitionsleaderless
      - eval_time: 3m
        alertname: KafkaPartitionsUnderMinIsr
        exp_alerts:
          - exp_labels: { severity: critical, component: kafka, job: pay }
            exp_annotations:
              summary: Partitions are under min ISR and reject writes with acks=all.
              description: 'Partitions of pay that are under min ISR and reject writes with acks=all: 3. Do not change min.insync.replicas while partitions are offline: Kafka 4 then forgets their eligible leader replicas, and they can stay offline.'
              incident_url: ''
              runbook_url: https://runbooks.example.com/kafka-ha-exporter/docs/runbooks.md#kafkapartitionsunderminisr

  - name: 'steps about throttles, elections and voters are put into words'
    interval: 15s
    input_series:
      - { series: 'kafka_ha_trouble_overdue{job="pay",instance="a",trouble="leaderless"}', values: '1x4' }
      - series: 'kafka_ha_next_step{job="pay",instance="a",order="1",action="raise_throttle",kind="broker",target="2",reason="throttled"}'
        values: '1x4'
      - series: 'kafka_ha_next_step{job="pay",instance="a",order="2",action="reorder_replicas",kind="topic",target="orders",reason="no_eligible_leader"}'
        values: '1x4'
      - series: 'kafka_ha_next_step{job="pay",instance="a",order="3",action="elect_leader",kind="topic",target="orders",reason="no_eligible_leader"}'
        values: '1x4'
      - series: 'kafka_ha_next_step{job="pay",instance="a",order="4",action="replace_voter",kind="controller",target="103",reason="new_disk"}'
        values: '1x4'
    alert_rule_test:
      - eval_time: 1m
        alertname: KafkaPartitionsLeaderless
        exp_alerts:
          - exp_labels: { severity: critical, component: kafka, job: pay }
            exp_annotations:
              summary: Partitions have no leader and are offline.
              description: 'Partitions of pay that are offline (no leader): currently unknown. Step 1: raise the throttle of broker 2 (throttled). Step 2: reorder the replicas of topic orders (no eligible leader). Step 3: elect the leader of topic orders (no eligible leader). Step 4: replace the voter of controller 103 (new disk).'
              incident_url: ''
              runbook_url: https://runbooks.example.com/kafka-ha-exporter/docs/runbooks.md#kafkapartitionsleaderless
