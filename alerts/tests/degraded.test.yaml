# Brokers that respond but do not work: stalled writes, degraded brokers, and replicas that stay out of sync.
rule_files: [../kafka-ha.rules.yaml]
evaluation_interval: 30s

tests:
  - name: 'a stall names the degraded broker and the steps'
    interval: 30s
    input_series:
      - series: 'kafka_ha_trouble_overdue{job="k",instance="a",trouble="writes_stalled"}'
        values: '1x4'
      - series: 'kafka_ha_trouble_seconds{job="k",instance="a",trouble="writes_stalled"}'
        values: '50+30x4'
      - series: 'kafka_ha_trouble_overdue{job="k",instance="a",trouble="unreachable_isr"}'
        values: '0x4'
      - series: 'kafka_ha_trouble_seconds{job="k",instance="a",trouble="unreachable_isr"}'
        values: '0x4'
      - series: 'kafka_ha_trouble_overdue{job="k",instance="a",trouble="broker_degraded",broker="3"}'
        values: '1x4'
      - series: 'kafka_ha_trouble_seconds{job="k",instance="a",trouble="broker_degraded",broker="3"}'
        values: '50+30x4'
      - series: 'kafka_ha_stalled_partitions{job="k",instance="a"}'
        values: '8x4'
      - series: 'kafka_ha_unreachable_isr_partitions{job="k",instance="a"}'
        values: '0x4'
      - series: 'kafka_ha_broker_degraded{job="k",instance="a",broker="3",reason="not_replicating"}'
        values: '1x4'
      - series: 'kafka_ha_next_step{job="k",instance="a",order="1",action="stop",kind="broker",target="3",reason="not_replicating"}'
        values: '1x4'
      - series: 'kafka_ha_next_step{job="k",instance="a",order="2",action="check_broker",kind="broker",target="3",reason="not_replicating"}'
        values: '1x4'
    alert_rule_test:
      - eval_time: 1m
        alertname: KafkaAcksAllWritesStalled
        exp_alerts:
          - exp_labels: { severity: critical, component: kafka, job: k }
            exp_annotations:
              summary: Writes with acks=all are stalled.
              description: 'Partitions of k whose writes are stalled: 8. Writes with acks=all time out, and consumers get no new records. Broker 3 is degraded (not replicating). Step 1: stop broker 3 (not replicating). Step 2: check broker 3 (not replicating).'
              incident_url: ''
              runbook_url: https://runbooks.example.com/kafka-ha-exporter/docs/runbooks.md#kafkaacksallwritesstalled
      - eval_time: 1m
        alertname: KafkaBrokerDegraded
        exp_alerts:
          - exp_labels: { severity: warning, component: kafka, job: k, broker: '3' }
            exp_annotations:
              summary: A broker is running but does not work properly.
              description: 'Broker 3 of k is degraded (not replicating). Step 1: stop broker 3 (not replicating). Step 2: check broker 3 (not replicating).'
              incident_url: ''
              runbook_url: https://runbooks.example.com/kafka-ha-exporter/docs/runbooks.md#kafkabrokerdegraded

  - name: 'both conditions of a stall are one alert, with the larger count'
    interval: 30s
    input_series:
      - series: 'kafka_ha_trouble_overdue{job="k",instance="a",trouble="writes_stalled"}'
        values: '1x4'
      - series: 'kafka_ha_trouble_seconds{job="k",instance="a",trouble="writes_stalled"}'
        values: '50+30x4'
      - series: 'kafka_ha_trouble_overdue{job="k",instance="a",trouble="unreachable_isr"}'
        values: '1x4'
      - series: 'kafka_ha_trouble_seconds{job="k",instance="a",trouble="unreachable_isr"}'
        values: '50+30x4'
      - series: 'kafka_ha_stalled_partitions{job="k",instance="a"}'
        values: '2 2 30 30'
      - series: 'kafka_ha_unreachable_isr_partitions{job="k",instance="a"}'
        values: '12x4'
    alert_rule_test:
      - eval_time: 30s
        alertname: KafkaAcksAllWritesStalled
        exp_alerts:
          - exp_labels: { severity: critical, component: kafka, job: k }
            exp_annotations:
              summary: Writes with acks=all are stalled.
              description: 'Partitions of k whose writes are stalled: 12. Writes with acks=all time out, and consumers get no new records.'
              incident_url: ''
              runbook_url: https://runbooks.example.com/kafka-ha-exporter/docs/runbooks.md#kafkaacksallwritesstalled
      - eval_time: 1m
        alertname: KafkaAcksAllWritesStalled
        exp_alerts:
          - exp_labels: { severity: critical, component: kafka, job: k }
            exp_annotations:
              summary: Writes with acks=all are stalled.
              description: 'Partitions of k whose writes are stalled: 30. Writes with acks=all time out, and consumers get no new records.'
              incident_url: ''
              runbook_url: https://runbooks.example.com/kafka-ha-exporter/docs/runbooks.md#kafkaacksallwritesstalled

  - name: 'a stall that only one exporter sees with its canary fires, and survives a missed scrape'
    interval: 30s
    input_series:
      - series: 'kafka_ha_trouble_overdue{job="k",instance="a",trouble="writes_stalled"}'
        values: '1x2 stale _x2 1 0x4'
      - series: 'kafka_ha_trouble_seconds{job="k",instance="a",trouble="writes_stalled"}'
        values: '50+30x2 stale _x2 170 0x4'
      - series: 'kafka_ha_trouble_overdue{job="k",instance="b",trouble="writes_stalled"}'
        values: '0x12'
      - series: 'kafka_ha_trouble_seconds{job="k",instance="b",trouble="writes_stalled"}'
        values: '0x12'
      - series: 'kafka_ha_stalled_partitions{job="k",instance="b"}'
        values: '0x12'
      - series: 'kafka_ha_canary_up{job="k",instance="a",broker="3"}'
        values: '0x4'
      - series: 'kafka_ha_canary_up{job="k",instance="a",broker="1"}'
        values: '1x4'
    alert_rule_test:
      - eval_time: 1m
        alertname: KafkaAcksAllWritesStalled
        exp_alerts:
          - exp_labels: { severity: critical, component: kafka, job: k }
            exp_annotations:
              summary: Writes with acks=all are stalled.
              description: 'Partitions of k whose writes are stalled: currently unknown. Writes with acks=all time out, and consumers get no new records. Canary writes fail through broker 3.'
              incident_url: ''
              runbook_url: https://runbooks.example.com/kafka-ha-exporter/docs/runbooks.md#kafkaacksallwritesstalled
    promql_expr_test:
      - expr: count by (job) (ALERTS{alertname="KafkaAcksAllWritesStalled",alertstate="firing"})
        eval_time: 150s
        exp_samples:
          - { labels: '{job="k"}', value: 1 }
      - expr: count by (job) (ALERTS{alertname="KafkaAcksAllWritesStalled",alertstate="firing"})
        eval_time: 5m
        exp_samples: []

  - name: 'stalls that recur are one alert'
    interval: 30s
    input_series:
      - { series: 'kafka_ha_trouble_overdue{job="k",instance="a",trouble="writes_stalled"}', values: '1 0 0 1 0x4' }
      - { series: 'kafka_ha_trouble_seconds{job="k",instance="a",trouble="writes_stalled"}', values: '20 0 0 20 0x4' }
    promql_expr_test:
      - expr: count by (job) (ALERTS{alertname="KafkaAcksAllWritesStalled",alertstate="firing"})
        eval_time: 3m
        exp_samples: []
    alert_rule_test:
      - eval_time: 1m
        alertname: KafkaAcksAllWritesStalled
        exp_alerts:
          - exp_labels: { severity: critical, component: kafka, job: k }
            exp_annotations:
              summary: Writes with acks=all are stalled.
              description: Writes with acks=all to k were stalled until a moment ago. The alert resolves unless the stall recurs.
              incident_url: ''
              runbook_url: https://runbooks.example.com/kafka-ha-exporter/docs/runbooks.md#kafkaacksallwritesstalled

  - name: 'a stall during an ordinary failover fires nothing'
    interval: 30s
    input_series:
      - series: 'kafka_ha_trouble_overdue{job="k",instance="a",trouble="writes_stalled"}'
        values: '0x4'
      - series: 'kafka_ha_trouble_seconds{job="k",instance="a",trouble="writes_stalled"}'
        values: '0 10 40 0 0'
      - series: 'kafka_ha_stalled_partitions{job="k",instance="a"}'
        values: '0 8 8 0 0'
    promql_expr_test:
      - expr: count by (job) (ALERTS{alertname="KafkaAcksAllWritesStalled",alertstate="firing"})
        eval_time: 1m
        exp_samples: []
      - expr: count by (job) (ALERTS{alertname="KafkaAcksAllWritesStalled",alertstate="firing"})
        eval_time: 2m
        exp_samples: []

  - name: 'healthy metadata resolves an unknown stall only if offsets are no longer monitored'
    interval: 30s
    input_series:
      - series: 'kafka_ha_trouble_overdue{job="failing",instance="a",trouble="writes_stalled"}'
        values: '1x2 stale'
      - series: 'kafka_ha_trouble_seconds{job="failing",instance="a",trouble="writes_stalled"}'
        values: '50+30x2 stale'
      - series: 'kafka_ha_trouble_overdue{job="failing",instance="a",trouble="unreachable_isr"}'
        values: '0x30'
      - series: 'kafka_ha_trouble_seconds{job="failing",instance="a",trouble="unreachable_isr"}'
        values: '0x30'
      - series: 'kafka_ha_under_replicated_partitions{job="failing",instance="a"}'
        values: '0x30'
      - series: 'kafka_ha_trouble_overdue{job="disabled",instance="a",trouble="writes_stalled"}'
        values: '1x2 stale'
      - series: 'kafka_ha_trouble_seconds{job="disabled",instance="a",trouble="writes_stalled"}'
        values: '50+30x2 stale'
      - series: 'kafka_ha_trouble_overdue{job="disabled",instance="a",trouble="unreachable_isr"}'
        values: '0x30'
      - series: 'kafka_ha_trouble_seconds{job="disabled",instance="a",trouble="unreachable_isr"}'
        values: '0x30'
      - series: 'kafka_ha_under_replicated_partitions{job="disabled",instance="a"}'
        values: '0x30'
      - series: 'kafka_ha_source_up{job="failing",instance="a",source="offsets"}'
        values: '1x2 0x27'
    promql_expr_test:
      - expr: count by (job) (ALERTS{alertname="KafkaAcksAllWritesStalled",alertstate="firing"})
        eval_time: 4m
        exp_samples:
          - { labels: '{job="failing"}', value: 1 }
          - { labels: '{job="disabled"}', value: 1 }
      - expr: count by (job) (ALERTS{alertname="KafkaAcksAllWritesStalled",alertstate="firing"})
        eval_time: 12m
        exp_samples:
          - { labels: '{job="failing"}', value: 1 }

  - name: 'an isolated broker that holds the only complete copy comes with a warning, and a new reason is no new alert'
    interval: 30s
    input_series:
      - series: 'kafka_ha_trouble_overdue{job="k",instance="a",trouble="broker_degraded",broker="3"}'
        values: '1x4'
      - series: 'kafka_ha_trouble_seconds{job="k",instance="a",trouble="broker_degraded",broker="3"}'
        values: '50+30x4'
      - series: 'kafka_ha_broker_degraded{job="k",instance="a",broker="3",reason="not_replicating"}'
        values: '1 stale'
      - series: 'kafka_ha_broker_degraded{job="k",instance="a",broker="3",reason="isolated"}'
        values: '_ 1x3'
      - series: 'kafka_ha_broker_loss_leaderless_partitions{job="k",instance="a",broker="3"}'
        values: '4x4'
      - series: 'kafka_ha_next_step{job="k",instance="a",order="1",action="check_network",kind="broker",target="3",reason="isolated"}'
        values: '1x4'
    alert_rule_test:
      - eval_time: 1m
        alertname: KafkaBrokerDegraded
        exp_alerts:
          - exp_labels: { severity: warning, component: kafka, job: k, broker: '3' }
            exp_annotations:
              summary: A broker is running but does not work properly.
              description: 'Broker 3 of k is degraded (isolated). Stopping it would take 4 partitions offline. Step 1: check the network of broker 3 (isolated).'
              incident_url: ''
              runbook_url: https://runbooks.example.com/kafka-ha-exporter/docs/runbooks.md#kafkabrokerdegraded
    promql_expr_test:
      - expr: count by (broker) (ALERTS{alertname="KafkaBrokerDegraded",alertstate="firing"})
        eval_time: 0s
        exp_samples:
          - { labels: '{broker="3"}', value: 1 }
      - expr: count by (broker) (ALERTS{alertname="KafkaBrokerDegraded",alertstate="firing"})
        eval_time: 1m
        exp_samples:
          - { labels: '{broker="3"}', value: 1 }

  - name: 'replicas behind a forgotten throttle fire, stay firing while unknown, and resolve once in sync'
    interval: 30s
    input_series:
      - series: 'kafka_ha_trouble_overdue{job="k",instance="a",trouble="under_replicated",broker="2"}'
        values: '0 1x2 stale _ 0'
      - series: 'kafka_ha_trouble_seconds{job="k",instance="a",trouble="under_replicated",broker="2"}'
        values: '100 200+30x2 stale _ 0'
      - series: 'kafka_ha_trouble_overdue{job="k",instance="a",trouble="under_replicated",broker="1"}'
        values: '0x6'
      - series: 'kafka_ha_trouble_seconds{job="k",instance="a",trouble="under_replicated",broker="1"}'
        values: '0x6'
      - series: 'kafka_ha_broker_replicas{job="k",instance="a",broker="2"}'
        values: '12x6'
      - series: 'kafka_ha_broker_in_sync_replicas{job="k",instance="a",broker="2"}'
        values: '9x6'
      - series: 'kafka_ha_replica_lag_records{job="k",instance="a",broker="2"}'
        values: '2500000x6'
      - series: 'kafka_ha_next_step{job="k",instance="a",order="1",action="remove_throttle",kind="broker",target="2",reason="throttled"}'
        values: '1x4'
    alert_rule_test:
      - eval_time: 1m
        alertname: KafkaPartitionsUnderReplicated
        exp_alerts:
          - exp_labels: { severity: warning, component: kafka, job: k, broker: '2' }
            exp_annotations:
              summary: Replicas stay out of sync although their broker is up.
              description: 'Replicas on broker 2 of k stay out of sync: 3. Lag in records: 2500000. Step 1: remove the throttle of broker 2 (throttled).'
              incident_url: ''
              runbook_url: https://runbooks.example.com/kafka-ha-exporter/docs/runbooks.md#kafkapartitionsunderreplicated
    promql_expr_test:
      - expr: count by (broker) (ALERTS{alertname="KafkaPartitionsUnderReplicated",alertstate="firing"})
        eval_time: 0s
        exp_samples: []
      - expr: count by (broker) (ALERTS{alertname="KafkaPartitionsUnderReplicated",alertstate="firing"})
        eval_time: 150s
        exp_samples:
          - { labels: '{broker="2"}', value: 1 }
      - expr: count by (broker) (ALERTS{alertname="KafkaPartitionsUnderReplicated",alertstate="firing"})
        eval_time: 3m
        exp_samples: []

  - name: 'under-replication that maintenance explains fires nothing, although another exporter does not know of it'
    interval: 30s
    input_series:
      - series: 'kafka_ha_trouble_overdue{job="k",instance="a",trouble="under_replicated",broker="2"}'
        values: '0x6'
      - series: 'kafka_ha_trouble_seconds{job="k",instance="a",trouble="under_replicated",broker="2"}'
        values: '200+30x6'
      - series: 'kafka_ha_trouble_planned{job="k",instance="a",trouble="under_replicated",broker="2"}'
        values: '1x6'
      - series: 'kafka_ha_trouble_overdue{job="k",instance="b",trouble="under_replicated",broker="2"}'
        values: '1x6'
      - series: 'kafka_ha_trouble_seconds{job="k",instance="b",trouble="under_replicated",broker="2"}'
        values: '200+30x6'
    promql_expr_test:
      - expr: count by (job) (ALERTS{alertname="KafkaPartitionsUnderReplicated",alertstate="firing"})
        eval_time: 2m
        exp_samples: []
