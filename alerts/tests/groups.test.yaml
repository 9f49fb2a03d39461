rule_files: [../kafka-ha.rules.yaml]
evaluation_interval: 1m

tests:
  - name: 'KafkaRecordsAboutToBeLost: fires before the next deletion loses records, resolves'
    interval: 1m
    input_series:
      - { series: 'kafka_consumergroup_members{job="kafka-ha",instance="a",consumergroup="slow"}', values: '1x100' }
      - series: 'kafka_consumergroup_current_offset_sum{job="kafka-ha",instance="a",consumergroup="slow",topic="t"}'
        values: '5x600'
      - series: 'kafka_ha_consumergroup_retention_used_ratio{job="kafka-ha",instance="a",consumergroup="slow",topic="t",partition="0"}'
        values: '0.7x19 0.9x20 0.1x60'
      - series: 'kafka_ha_consumergroup_lag_seconds{job="kafka-ha",instance="a",consumergroup="slow",topic="t",partition="0"}'
        values: '90000x39 0x60'
      - series: 'kafka_topic_partition_current_offset{job="kafka-ha",instance="a",topic="t",partition="0"}'
        values: '50000x100'
      - series: 'kafka_topic_partition_oldest_offset{job="kafka-ha",instance="a",topic="t",partition="0"}'
        values: '20000x100'
    alert_rule_test:
      - { eval_time: 24m, alertname: KafkaRecordsAboutToBeLost }
      - eval_time: 26m
        alertname: KafkaRecordsAboutToBeLost
        exp_alerts:
          - exp_labels: { severity: warning, component: kafka, job: kafka-ha, consumergroup: slow }
            exp_annotations:
              summary: Retention is about to delete records that a consumer group has not read.
              description: '"slow" of kafka-ha has not read 90% of the retained records of topic t. The oldest records are deleted first. If the disks have room, raise retention.ms or retention.bytes until the group has caught up.'
              runbook_url: https://runbooks.example.com/kafka-ha-exporter/docs/runbooks.md#kafkarecordsabouttobelost
      - { eval_time: 50m, alertname: KafkaRecordsAboutToBeLost }

  - name: 'KafkaRecordsAboutToBeLost: silent for small, new and compacted topics, fresh records, and abandoned groups'
    interval: 1m
    input_series:
      - { series: 'kafka_consumergroup_members{job="kafka-ha",instance="a",consumergroup="used"}', values: '1x100' }
      - series: 'kafka_consumergroup_current_offset_sum{job="kafka-ha",instance="a",consumergroup="used",topic="t"}'
        values: '5x600'
      - { series: 'kafka_consumergroup_members{job="kafka-ha",instance="a",consumergroup="dead"}', values: '0x100' }
      - series: 'kafka_consumergroup_current_offset_sum{job="kafka-ha",instance="a",consumergroup="dead",topic="large"}'
        values: '5x100'
      - series: 'kafka_ha_consumergroup_retention_used_ratio{job="kafka-ha",instance="a",consumergroup="dead",topic="large",partition="0"}'
        values: '1x100'
      - series: 'kafka_ha_consumergroup_retention_used_ratio{job="kafka-ha",instance="a",consumergroup="used",topic="small",partition="0"}'
        values: '1x100'
      - series: 'kafka_ha_consumergroup_retention_used_ratio{job="kafka-ha",instance="a",consumergroup="used",topic="compacted",partition="0"}'
        values: '1x100'
      - series: 'kafka_ha_consumergroup_retention_used_ratio{job="kafka-ha",instance="a",consumergroup="used",topic="large",partition="0"}'
        values: '1x100'
      - series: 'kafka_ha_consumergroup_lag_seconds{job="kafka-ha",instance="a",consumergroup="used",topic="large",partition="0"}'
        values: '0+60x60 0x40'
      - series: 'kafka_topic_partition_current_offset{job="kafka-ha",instance="a",topic="large",partition="0"}'
        values: '50000x100'
      - series: 'kafka_topic_partition_oldest_offset{job="kafka-ha",instance="a",topic="large",partition="0"}'
        values: '20000x100'
      - series: 'kafka_topic_partition_current_offset{job="kafka-ha",instance="a",topic="small",partition="0"}'
        values: '50000x100'
      - series: 'kafka_topic_partition_oldest_offset{job="kafka-ha",instance="a",topic="small",partition="0"}'
        values: '49990x100'
      - series: 'kafka_topic_partition_current_offset{job="kafka-ha",instance="a",topic="compacted",partition="0"}'
        values: '50000x100'
      - series: 'kafka_topic_partition_oldest_offset{job="kafka-ha",instance="a",topic="compacted",partition="0"}'
        values: '0x100'
    alert_rule_test:
      - { eval_time: 30m, alertname: KafkaRecordsAboutToBeLost }
      - { eval_time: 90m, alertname: KafkaRecordsAboutToBeLost }

  - name: 'KafkaConsumerGroupBehind: silent for a group that was used for only 10 minutes'
    interval: 1m
    input_series:
      - series: 'kafka_consumergroup_members{job="kafka-ha",instance="a",consumergroup="look"}'
        values: '_x9 1x9 0x200'
      - series: 'kafka_consumergroup_current_offset_sum{job="kafka-ha",instance="a",consumergroup="look",topic="t"}'
        values: '_x9 70x210'
      - series: 'kafka_ha_alert_deferred_wait_seconds{job="kafka-ha",instance="a",alertname="KafkaConsumerGroupBehind",consumergroup="look",agreement="any",reason="unused"}'
        values: '_x140 300x80'
    alert_rule_test:
      - { eval_time: 2h30m, alertname: KafkaConsumerGroupBehind }
      - { eval_time: 3h20m, alertname: KafkaConsumerGroupBehind }

  - name: 'KafkaCommitsBeyondEnd: fires after a disk was replaced, silent for a brief negative lag'
    interval: 1m
    input_series:
      - { series: 'kafka_consumergroup_members{job="kafka-ha",instance="a",consumergroup="etl"}', values: '1x60' }
      - {
          series: 'kafka_consumergroup_current_offset_sum{job="kafka-ha",instance="a",consumergroup="etl",topic="solo"}',
          values: '500x60',
        }
      - {
          series: 'kafka_consumergroup_lag{job="kafka-ha",instance="a",consumergroup="etl",topic="solo",partition="0"}',
          values: '0x19 -400x40',
        }
      - {
          series: 'kafka_consumergroup_lag{job="kafka-ha",instance="a",consumergroup="etl",topic="solo",partition="1"}',
          values: '0x19 -400x1 0x40',
        }
    alert_rule_test:
      - { eval_time: 21m, alertname: KafkaCommitsBeyondEnd }
      - eval_time: 30m
        alertname: KafkaCommitsBeyondEnd
        exp_alerts:
          - exp_labels: { severity: warning, component: kafka, job: kafka-ha, consumergroup: etl, topic: solo }
            exp_annotations:
              summary: A committed offset is beyond the log end. Records were lost.
              description: '1 partition of topic solo in kafka-ha ends before the offset that "etl" has committed: a disk was replaced, or an unclean election truncated the log. New records may go unread until the group''s offsets are reset. Stop its consumers, then reset the offsets as the runbook describes.'
              runbook_url: https://runbooks.example.com/kafka-ha-exporter/docs/runbooks.md#kafkacommitsbeyondend

  - name: 'KafkaPartitionNeverCommitted: fires for a first record that blocks the consumer, silent for an idle partition'
    interval: 1m
    input_series:
      - {
          series: 'kafka_consumergroup_current_offset_sum{job="kafka-ha",instance="a",consumergroup="poisoned",topic="half"}',
          values: '5x200',
        }
      - {
          series: 'kafka_ha_consumergroup_uncommitted_records{job="kafka-ha",instance="a",consumergroup="poisoned",topic="half",partition="1"}',
          values: '1+1x200',
        }
      - {
          series: 'kafka_topic_partition_current_offset{job="kafka-ha",instance="a",topic="half",partition="1"}',
          values: '1+1x200',
        }
      - {
          series: 'kafka_ha_consumergroup_uncommitted_records{job="kafka-ha",instance="a",consumergroup="poisoned",topic="half",partition="2"}',
          values: '9x200',
        }
      - {
          series: 'kafka_topic_partition_current_offset{job="kafka-ha",instance="a",topic="half",partition="2"}',
          values: '9x200',
        }
    alert_rule_test:
      - { eval_time: 50m, alertname: KafkaPartitionNeverCommitted }
      - eval_time: 90m
        alertname: KafkaPartitionNeverCommitted
        exp_alerts:
          - exp_labels: { severity: warning, component: kafka, job: kafka-ha, consumergroup: poisoned, topic: half }
            exp_annotations:
              summary: A consumer group has never committed in an assigned partition.
              description: '"poisoned" of kafka-ha has committed nothing in 1 partition of topic half for an hour, although a member is assigned and records have arrived. Check the consumer''s log for a failing record.'
              runbook_url: https://runbooks.example.com/kafka-ha-exporter/docs/runbooks.md#kafkapartitionnevercommitted

  - name: 'an unusable internal topic alerts until it is known to be fixed, but not during a staggered first start'
    interval: 1m
    input_series:
      - series: kafka_ha_alert_state{job="single",instance="a",topic="__consumer_offsets",alertname="KafkaInternalTopicUnusable",agreement="any"}
        values: 1x4 2x2 stale _x6 0x4 stale
      - series: kafka_ha_alert_state{job="starting",instance="b",topic="__consumer_offsets",alertname="KafkaInternalTopicUnusable",agreement="any"}
        values: 1x2 0x4 stale
    promql_expr_test:
      - expr: ALERTS{alertname="KafkaInternalTopicUnusable",alertstate="firing"} + 0
        eval_time: 5m
        exp_samples:
          - {
              labels: '{alertname="KafkaInternalTopicUnusable",alertstate="firing",severity="warning",component="kafka",job="single",topic="__consumer_offsets"}',
              value: 1,
            }
      - expr: ALERTS{alertname="KafkaInternalTopicUnusable",alertstate="firing"} + 0
        eval_time: 14m
        exp_samples:
          - {
              labels: '{alertname="KafkaInternalTopicUnusable",alertstate="firing",severity="warning",component="kafka",job="single",topic="__consumer_offsets"}',
              value: 1,
            }
      - expr: ALERTS{alertname="KafkaInternalTopicUnusable",alertstate="firing"} + 0
        eval_time: 20m
        exp_samples: []
