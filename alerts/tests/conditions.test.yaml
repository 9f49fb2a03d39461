# Alerts that the exporter decides (0 inactive, 1 pending, 2 firing), and the deprecated series with its steps.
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
  - name: 'each decision fires its alert, with its subject'
    interval: 15s
    input_series:
      - series: kafka_ha_alert_state{job="pay",instance="a",alertname="KafkaPartitionsLeaderless",agreement="any"}
        values: 2x20
      - series: kafka_ha_alert_state{job="pay",instance="a",alertname="KafkaPartitionLeadersUnreachable",agreement="all"}
        values: 2x20
      - series: kafka_ha_alert_state{job="pay",instance="a",alertname="KafkaAcksAllWritesStalled",agreement="all"}
        values: 2x20
      - series: kafka_ha_alert_state{job="pay",instance="a",alertname="KafkaPartitionsUnderMinIsr",agreement="any"}
        values: 2x20
      - series: kafka_ha_alert_state{job="pay",instance="a",alertname="KafkaConsumerGroupsStalled",agreement="all"}
        values: 2x20
      - series: kafka_ha_alert_state{job="pay",instance="a",alertname="KafkaControllerUnableToAct",agreement="all"}
        values: 2x20
      - series: kafka_ha_alert_state{job="pay",instance="a",kind="zookeeper",alertname="KafkaQuorumLost",agreement="all"}
        values: 2x20
      - series: kafka_ha_alert_state{job="pay",instance="a",broker="2",alertname="KafkaBrokerDown",agreement="all"}
        values: 2x20
      - series: kafka_ha_alert_state{job="pay",instance="a",broker="1",alertname="KafkaBrokerUnregistered",agreement="any"}
        values: 2x20
    promql_expr_test:
      - expr: ALERTS{alertname="KafkaPartitionsLeaderless",alertstate="firing"} + 0
        eval_time: 3m
        exp_samples:
          - {
              labels: '{alertname="KafkaPartitionsLeaderless",alertstate="firing",severity="critical",component="kafka",job="pay"}',
              value: 1,
            }
      - expr: ALERTS{alertname="KafkaPartitionLeadersUnreachable",alertstate="firing"} + 0
        eval_time: 3m
        exp_samples:
          - {
              labels: '{alertname="KafkaPartitionLeadersUnreachable",alertstate="firing",severity="critical",component="kafka",job="pay"}',
              value: 1,
            }
      - expr: ALERTS{alertname="KafkaAcksAllWritesStalled",alertstate="firing"} + 0
        eval_time: 3m
        exp_samples:
          - {
              labels: '{alertname="KafkaAcksAllWritesStalled",alertstate="firing",severity="critical",component="kafka",job="pay"}',
              value: 1,
            }
      - expr: ALERTS{alertname="KafkaPartitionsUnderMinIsr",alertstate="firing"} + 0
        eval_time: 3m
        exp_samples:
          - {
              labels: '{alertname="KafkaPartitionsUnderMinIsr",alertstate="firing",severity="critical",component="kafka",job="pay"}',
              value: 1,
            }
      - expr: ALERTS{alertname="KafkaConsumerGroupsStalled",alertstate="firing"} + 0
        eval_time: 3m
        exp_samples:
          - {
              labels: '{alertname="KafkaConsumerGroupsStalled",alertstate="firing",severity="critical",component="kafka",job="pay"}',
              value: 1,
            }
      - expr: ALERTS{alertname="KafkaControllerUnableToAct",alertstate="firing"} + 0
        eval_time: 3m
        exp_samples:
          - {
              labels: '{alertname="KafkaControllerUnableToAct",alertstate="firing",severity="critical",component="kafka",job="pay"}',
              value: 1,
            }
      - expr: ALERTS{alertname="KafkaQuorumLost",alertstate="firing"} + 0
        eval_time: 3m
        exp_samples:
          - {
              labels: '{alertname="KafkaQuorumLost",alertstate="firing",severity="critical",component="quorum",job="pay",kind="zookeeper"}',
              value: 1,
            }
      - expr: ALERTS{alertname="KafkaBrokerDown",alertstate="firing"} + 0
        eval_time: 3m
        exp_samples:
          - {
              labels: '{alertname="KafkaBrokerDown",alertstate="firing",severity="warning",component="kafka",job="pay",broker="2"}',
              value: 1,
            }
      - expr: ALERTS{alertname="KafkaBrokerUnregistered",alertstate="firing"} + 0
        eval_time: 3m
        exp_samples:
          - {
              labels: '{alertname="KafkaBrokerUnregistered",alertstate="firing",severity="warning",component="kafka",job="pay",broker="1"}',
              value: 1,
            }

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

  - name: 'a recovery resolves at the next scrape; an unknown condition keeps firing, even across an exporter restart'
    interval: 15s
    input_series:
      - series: kafka_ha_alert_state{job="over",instance="a",kind="kraft",alertname="KafkaQuorumLost",agreement="all"}
        values: 0x3 2x7 0x40
      - series: kafka_ha_alert_state{job="unknown",instance="a",kind="kraft",alertname="KafkaQuorumLost",agreement="all"}
        values: 0x3 2x7 stale
      - series: kafka_ha_alert_state{job="restarted",instance="a",kind="kraft",alertname="KafkaQuorumLost",agreement="all"}
        values: 0x3 2x7 stale _x2 1x2 2x40
      - series: kafka_ha_alert_state{job="over since",instance="a",kind="kraft",alertname="KafkaQuorumLost",agreement="all"}
        values: 0x3 2x7 stale _x2 0x40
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
      - series: kafka_ha_alert_state{job="reached",instance="a",broker="1",alertname="KafkaBrokerDown",agreement="all"}
        values: 2x20
      - series: kafka_ha_alert_state{job="reached",instance="b",broker="1",alertname="KafkaBrokerDown",agreement="all"}
        values: '0x20'
      - series: kafka_ha_alert_state{job="told",instance="a",alertname="KafkaPartitionsLeaderless",agreement="any"}
        values: 2x20
      - series: kafka_ha_alert_state{job="told",instance="b",alertname="KafkaPartitionsLeaderless",agreement="any"}
        values: '0x20'
    promql_expr_test:
      - expr: count by (job) (ALERTS{alertstate="firing"})
        eval_time: 3m
        exp_samples:
          - { labels: '{job="told"}', value: 1 }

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
    promql_expr_test:
      - expr: count by (step) (kafka_ha:next_step:info)
        eval_time: 1m
        exp_samples:
          - { labels: '{step="Step 1: raise the throttle of broker 2 (throttled)"}', value: 1 }
          - { labels: '{step="Step 2: reorder the replicas of topic orders (no eligible leader)"}', value: 1 }
          - { labels: '{step="Step 3: elect the leader of topic orders (no eligible leader)"}', value: 1 }
          - { labels: '{step="Step 4: replace the voter of controller 103 (new disk)"}', value: 1 }
