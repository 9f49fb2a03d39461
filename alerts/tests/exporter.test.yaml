rule_files: [../kafka-ha.rules.yaml]
evaluation_interval: 15s
group_eval_order:
  - kafka-ha-outage
  - kafka-ha-kafka
  - kafka-ha-kafka-2
  - kafka-ha-consumers
  - kafka-ha-exporter

tests:
  - name: 'KafkaHaBlind: fires when brokers respond but the topology cannot be read, resolves'
    interval: 15s
    input_series:
      - series: kafka_ha_alert_state{job="kafka-ha",instance="a",source="topology",alertname="KafkaHaBlind",agreement="all"}
        values: 0x3 1x4 2x2 0x30
      - series: kafka_ha_alert_firing{job="kafka-ha",instance="a",source="topology",alertname="KafkaHaBlind"}
        values: _x9 1x2 0x30
    promql_expr_test:
      - expr: ALERTS{alertname="KafkaHaBlind",alertstate="firing"} + 0
        eval_time: 2m
        exp_samples: []
      - expr: ALERTS{alertname="KafkaHaBlind",alertstate="firing"} + 0
        eval_time: 2m15s
        exp_samples:
          - {
              labels: '{alertname="KafkaHaBlind",alertstate="firing",severity="critical",component="exporter",job="kafka-ha",source="topology"}',
              value: 1,
            }
      - expr: ALERTS{alertname="KafkaHaBlind",alertstate="firing"} + 0
        eval_time: 7m
        exp_samples: []

  - name: 'KafkaHaBlind: silent when another exporter has the topology'
    interval: 15s
    input_series:
      - series: kafka_ha_alert_state{job="kafka-ha",instance="a",kafka_cluster="y",source="topology",alertname="KafkaHaBlind",agreement="all"}
        values: 1x4 2x35
      - series: kafka_ha_alert_state{job="kafka-ha",instance="b",kafka_cluster="y",source="topology",alertname="KafkaHaBlind",agreement="all"}
        values: '0x40'
      - series: kafka_ha_alert_firing{job="kafka-ha",instance="a",kafka_cluster="y",source="topology",alertname="KafkaHaBlind"}
        values: _x5 1x35
    promql_expr_test:
      - expr: ALERTS{alertname="KafkaHaBlind",alertstate="firing"} + 0
        eval_time: 5m
        exp_samples: []

  - name: 'KafkaHaBlind: the veto outlasts a missed scrape, and ends 2 minutes after its exporter is gone'
    interval: 15s
    input_series:
      - series: kafka_ha_alert_state{job="kafka-ha",instance="a",source="topology",alertname="KafkaHaBlind",agreement="all"}
        values: 1x4 2x35
      - series: kafka_ha_alert_state{job="kafka-ha",instance="b",source="topology",alertname="KafkaHaBlind",agreement="all"}
        values: 0x11 stale 0x7 stale
      - series: kafka_ha_alert_firing{job="kafka-ha",instance="a",source="topology",alertname="KafkaHaBlind"}
        values: _x5 1x35
    promql_expr_test:
      - expr: count(count_over_time(ALERTS{alertname="KafkaHaBlind"}[10m]))
        eval_time: 6m45s
        exp_samples: []
      - expr: count(ALERTS{alertname="KafkaHaBlind",alertstate="firing"})
        eval_time: 7m15s
        exp_samples: [{ labels: '{}', value: 1 }]

  - name: 'KafkaHaClusterUnreachable: an exporter that is gone does not delay it'
    interval: 15s
    input_series:
      - series: kafka_ha_alert_state{job="kafka-ha",instance="a",alertname="KafkaHaClusterUnreachable",agreement="all"}
        values: 0x3 1 2x5
      - series: kafka_ha_alert_state{job="kafka-ha",instance="b",alertname="KafkaHaClusterUnreachable",agreement="all"}
        values: 0x3 stale
      - series: kafka_ha_alert_firing{job="kafka-ha",instance="a",alertname="KafkaHaClusterUnreachable"}
        values: _x5 1x5
    promql_expr_test:
      - expr: count(ALERTS{alertname="KafkaHaClusterUnreachable",alertstate="firing"})
        eval_time: 1m30s
        exp_samples: [{ labels: '{}', value: 1 }]

  - name: 'KafkaHaBlind: an exporter that has restarted and waits again does not veto it'
    interval: 15s
    input_series:
      - series: kafka_ha_alert_state{job="kafka-ha",instance="a",source="topology",alertname="KafkaHaBlind",agreement="all"}
        values: 1x4 2x10
      - series: kafka_ha_alert_state{job="kafka-ha",instance="b",source="topology",alertname="KafkaHaBlind",agreement="all"}
        values: 1x15
      - series: kafka_ha_alert_firing{job="kafka-ha",instance="a",source="topology",alertname="KafkaHaBlind"}
        values: _x5 1x10
    promql_expr_test:
      - expr: count(ALERTS{alertname="KafkaHaBlind",alertstate="firing"})
        eval_time: 2m
        exp_samples: [{ labels: '{}', value: 1 }]

  - name: 'KafkaHaBlind: fires when the probes have stalled, but not when no broker responds'
    interval: 15s
    input_series:
      - { series: 'kafka_ha_source_up{job="stalled",instance="a",source="liveness"}', values: '1x4 0x20' }
      - { series: 'kafka_ha_cluster_reachable{job="stalled",instance="a"}', values: '1x25' }
      - { series: 'kafka_ha_source_up{job="outage",instance="b",source="liveness"}', values: '1x4 0x20' }
      - { series: 'kafka_ha_cluster_reachable{job="outage",instance="b"}', values: '1x4 0x20' }
    promql_expr_test:
      - expr: count by (job, source) (ALERTS{alertname="KafkaHaBlind",alertstate="firing"})
        eval_time: 4m
        exp_samples: [{ labels: '{job="stalled",source="liveness"}', value: 1 }]

  - name: 'KafkaHaSourceStale: fires when the last success exceeds the maximum age, resolves'
    interval: 15s
    input_series:
      - { series: 'kafka_ha_source_max_age_seconds{job="kafka-ha",instance="a",source="sessions"}', values: '15x60' }
      # A healthy source serves as the exporter's clock, which differs from Prometheus' clock.
      - series: 'kafka_ha_source_last_success_timestamp_seconds{job="kafka-ha",instance="a",source="liveness"}'
        values: '9000+15x60'
      - series: 'kafka_ha_source_last_success_timestamp_seconds{job="kafka-ha",instance="a",source="sessions"}'
        values: '9000 9015 9030 9045x16 9300+15x40'
      - { series: 'kafka_ha_controller_up{job="kafka-ha",instance="a"}', values: '1x60' }
    alert_rule_test:
      # The source is stale from 1m15s on, when its last success is 30 s old.
      - { eval_time: 3m, alertname: KafkaHaSourceStale }
      - eval_time: 3m15s
        alertname: KafkaHaSourceStale
        exp_alerts:
          - exp_labels: { severity: warning, component: exporter, job: kafka-ha, instance: a, source: sessions }
            exp_annotations:
              summary: An exporter's source is stale.
              description: 'kafka-ha: The exporter at a has had no usable data from its source sessions for 2m 30s. The metrics that depend on it are absent. Its log has the error.'
      - { eval_time: 10m, alertname: KafkaHaSourceStale }

  - name: 'KafkaHaSourceStale: silent for sources that never worked, are fresh, or need a controller while there is none'
    interval: 15s
    input_series:
      - series: 'kafka_ha_source_last_success_timestamp_seconds{job="kafka-ha",instance="a",kafka_cluster="no dump",source="liveness"}'
        values: '9000+15x60'
      - series: 'kafka_ha_source_last_success_timestamp_seconds{job="kafka-ha",instance="a",kafka_cluster="no quorum",source="liveness"}'
        values: '0+15x60'
      - series: 'kafka_ha_source_max_age_seconds{job="kafka-ha",instance="a",kafka_cluster="no dump",source="sessions"}'
        values: '15x40'
      - series: 'kafka_ha_source_last_success_timestamp_seconds{job="kafka-ha",instance="a",kafka_cluster="no dump",source="sessions"}'
        values: '0x40'
      - series: 'kafka_ha_source_max_age_seconds{job="kafka-ha",instance="a",kafka_cluster="fresh",source="topology"}'
        values: '15x40'
      - series: 'kafka_ha_source_last_success_timestamp_seconds{job="kafka-ha",instance="a",kafka_cluster="fresh",source="topology"}'
        values: '0+15x40'
      - series: 'kafka_ha_source_max_age_seconds{job="kafka-ha",instance="a",kafka_cluster="no quorum",source="reassignments"}'
        values: '90x60'
      - series: 'kafka_ha_source_last_success_timestamp_seconds{job="kafka-ha",instance="a",kafka_cluster="no quorum",source="reassignments"}'
        values: '30x60'
      - { series: 'kafka_ha_controller_up{job="kafka-ha",instance="a",kafka_cluster="no quorum"}', values: '0x60' }
    alert_rule_test:
      - { eval_time: 4m, alertname: KafkaHaSourceStale }
      - { eval_time: 10m, alertname: KafkaHaSourceStale }

  - name: 'KafkaHaExporterDown: fires for the one that is down, whatever its job is called, resolves'
    interval: 15s
    input_series:
      - { series: 'up{job="kafka",instance="a"}', values: '1x3 0x7 1x20' }
      - { series: 'up{job="kafka",instance="b"}', values: '1x40' }
      - { series: 'kafka_ha_cluster_reachable{job="kafka",instance="a"}', values: '1x3 stale _x7 1x20' }
      - { series: 'kafka_ha_cluster_reachable{job="kafka",instance="b"}', values: '1x40' }
    alert_rule_test:
      - { eval_time: 2m, alertname: KafkaHaExporterDown }
      - eval_time: 2m15s
        alertname: KafkaHaExporterDown
        exp_alerts:
          - exp_labels: { severity: warning, component: exporter, job: kafka, instance: a }
            exp_annotations:
              summary: Prometheus cannot scrape an exporter.
              description: 'The exporter at a (kafka) does not respond. Check its process, host and network.'
      - { eval_time: 4m, alertname: KafkaHaExporterDown }
      # The other exporter still watches the cluster.
      - { eval_time: 2m15s, alertname: KafkaHaNoExporter }

  - name: 'KafkaHaExporterDown: fires for an exporter that never responded, if its job has the name of a PodMonitor'
    interval: 15s
    input_series:
      - { series: 'up{job="monitoring/kafka-ha-exporter",namespace="monitoring",instance="a"}', values: '0x40' }
      - { series: 'up{job="monitoring/kafka-ha-exporter",namespace="monitoring",instance="b"}', values: '1x40' }
      - series: 'kafka_ha_cluster_reachable{job="monitoring/kafka-ha-exporter",namespace="monitoring",instance="b"}'
        values: '1x40'
      - series: kafka_ha_alert_firing_series{job="monitoring/kafka-ha-exporter",namespace="monitoring",instance="b"}
        values: '0x40'
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 10m
        exp_samples: [{ labels: '{alertname="KafkaHaExporterDown",instance="a"}', value: 1 }]

  - name: 'KafkaHaExporterDown: silent for other exporters of the same job, a restart, and a pod that was replaced'
    interval: 15s
    input_series:
      - { series: 'up{job="kafka",instance="jmx"}', values: '0x40' }
      - { series: 'up{job="kafka",instance="a"}', values: '1x3 0x2 1x40' }
      - { series: 'kafka_ha_cluster_reachable{job="kafka",instance="a"}', values: '1x3 stale _x2 1x40' }
      - { series: 'up{job="kafka",instance="old pod"}', values: '1x3 0x1 stale' }
      - { series: 'kafka_ha_cluster_reachable{job="kafka",instance="old pod"}', values: '1x3 stale' }
    alert_rule_test:
      - { eval_time: 2m15s, alertname: KafkaHaExporterDown }
      - { eval_time: 5m, alertname: KafkaHaExporterDown }

  - name: 'KafkaHaNoExporter: fires for the cluster whose exporters are all down or gone, resolves'
    interval: 15s
    input_series:
      - { series: 'up{job="kafka",instance="pay-1"}', values: '1x3 0x16 1x20' }
      - { series: 'up{job="kafka",instance="pay-2"}', values: '1x3 stale' }
      - { series: 'up{job="kafka",instance="web-1"}', values: '1x40' }
      - series: 'kafka_ha_cluster_reachable{job="kafka",instance="pay-1",kafka_cluster="pay"}'
        values: '1x3 stale _x15 1x20'
      - { series: 'kafka_ha_cluster_reachable{job="kafka",instance="pay-2",kafka_cluster="pay"}', values: '1x3 stale' }
      - { series: 'kafka_ha_cluster_reachable{job="kafka",instance="web-1",kafka_cluster="web"}', values: '0x40' }
      # Without these, KafkaHaNoDecisions would fire first, and the description would list it.
      - series: 'kafka_ha_alert_firing_series{job="kafka",instance="pay-1",kafka_cluster="pay"}'
        values: '0x3 stale _x15 0x20'
      - {
          series: 'kafka_ha_alert_firing_series{job="kafka",instance="pay-2",kafka_cluster="pay"}',
          values: '0x3 stale',
        }
      - { series: 'kafka_ha_alert_firing_series{job="kafka",instance="web-1",kafka_cluster="web"}', values: '0x40' }
    alert_rule_test:
      - { eval_time: 3m45s, alertname: KafkaHaNoExporter }
      - eval_time: 4m
        alertname: KafkaHaNoExporter
        exp_alerts:
          - exp_labels: { severity: critical, component: exporter, job: kafka, kafka_cluster: pay }
            exp_annotations:
              summary: No exporter is watching the cluster.
              description: "Prometheus cannot scrape any exporter of pay. The cluster's other alerts will resolve even if their faults last. Check the exporter and its scrape."
              runbook_url: ''
      - { eval_time: 6m, alertname: KafkaHaNoExporter }

  - name: 'KafkaHaNoExporter: silent for a renamed job, but not for another cluster with the same id'
    interval: 15s
    input_series:
      - { series: 'kafka_ha_cluster_reachable{job="old",instance="a"}', values: '1x3 stale' }
      - { series: 'kafka_ha_cluster_info{job="old",instance="a",cluster_id="x"}', values: '1x3 stale' }
      - { series: 'kafka_ha_cluster_reachable{job="new",instance="a"}', values: '_x4 1x40' }
      - { series: 'kafka_ha_cluster_info{job="new",instance="a",cluster_id="x"}', values: '_x4 1x40' }
      - { series: 'kafka_ha_cluster_reachable{job="clone",instance="b"}', values: '1x3 stale' }
      - { series: 'kafka_ha_cluster_info{job="clone",instance="b",cluster_id="x"}', values: '1x3 stale' }
    promql_expr_test:
      - expr: count by (job) (ALERTS{alertname="KafkaHaNoExporter",alertstate="firing"})
        eval_time: 6m
        exp_samples: [{ labels: '{job="clone"}', value: 1 }]

  - name: 'KafkaHaNoExporter: links to the runbook of a running exporter of the job, or else of an earlier one'
    interval: 1m
    input_series:
      - { series: 'kafka_ha_cluster_reachable{job="k",instance="a",kafka_cluster="pay"}', values: '1x3 stale' }
      - { series: 'kafka_ha_runbook_info{job="k",instance="a",url="http://a/runbook"}', values: '1x3 stale' }
      - { series: 'kafka_ha_runbook_info{job="k",instance="b",url="http://b/runbook"}', values: '1x10' }
      - { series: 'kafka_ha_cluster_reachable{job="alone",instance="c"}', values: '1x3 stale' }
      - { series: 'kafka_ha_runbook_info{job="alone",instance="c",url="http://c/runbook"}', values: '1x3 stale' }
    alert_rule_test:
      - eval_time: 10m
        alertname: KafkaHaNoExporter
        exp_alerts:
          - exp_labels: { severity: critical, component: exporter, job: k, kafka_cluster: pay }
            exp_annotations:
              summary: No exporter is watching the cluster.
              description: "Prometheus cannot scrape any exporter of pay. The cluster's other alerts will resolve even if their faults last. Check the exporter and its scrape."
              runbook_url: http://b/runbook#kafkahanoexporter
          - exp_labels: { severity: critical, component: exporter, job: alone }
            exp_annotations:
              summary: No exporter is watching the cluster.
              description: "Prometheus cannot scrape any exporter of alone. The cluster's other alerts will resolve even if their faults last. Check the exporter and its scrape."
              runbook_url: http://c/runbook#kafkahanoexporter

  - name: 'a job that has never had an exporter alerts only if it is named after the exporter'
    interval: 1m
    input_series:
      - { series: 'up{job="monitoring/kafka-ha",instance="a"}', values: '0x5' }
      - { series: 'up{job="prod-kafka-ha-exporter-eu",instance="b"}', values: '0x5' }
      - { series: 'up{job="order-kafka-handler",instance="c"}', values: '0x5' }
      - { series: 'up{job="kafka-haproxy",instance="d"}', values: '0x5' }
      - { series: 'up{job="kafka-ha-jmx",instance="e"}', values: '0x5' }
    promql_expr_test:
      - expr: count by (job) (ALERTS{alertstate="firing",alertname=~"KafkaHa(NoExporter|ExporterDown)"})
        eval_time: 5m
        exp_samples:
          - { labels: '{job="monitoring/kafka-ha"}', value: 2 }
          - { labels: '{job="prod-kafka-ha-exporter-eu"}', value: 2 }

  - name: 'KafkaHaNoExporter: fires once if no exporter of a job has ever responded'
    interval: 15s
    input_series:
      - { series: 'up{job="kafka-ha",instance="a"}', values: '0x40' }
      - { series: 'up{job="kafka-ha",instance="b"}', values: '0x40' }
    promql_expr_test:
      - expr: count by (alertname, job) (ALERTS{alertstate="firing",severity="critical"})
        eval_time: 5m
        exp_samples: [{ labels: '{alertname="KafkaHaNoExporter",job="kafka-ha"}', value: 1 }]

  - name: 'KafkaHaNoExporter: silent when pods are replaced, or one exporter still responds'
    interval: 15s
    input_series:
      - { series: 'kafka_ha_cluster_reachable{job="pods",instance="old"}', values: '1x3 stale' }
      - { series: 'kafka_ha_cluster_reachable{job="pods",instance="new"}', values: '_x12 1x40' }
      # The label comes from --kafka.labels cluster=pay, so Prometheus' own series `up` does not have it.
      - { series: 'up{job="two",instance="a"}', values: '1x3 0x60' }
      - { series: 'kafka_ha_cluster_reachable{job="two",instance="a",cluster="pay"}', values: '1x3 stale' }
      - { series: 'kafka_ha_cluster_reachable{job="two",instance="b",cluster="pay"}', values: '1x60' }
    alert_rule_test:
      - { eval_time: 4m, alertname: KafkaHaNoExporter }
      - { eval_time: 12m, alertname: KafkaHaNoExporter }

  - name: 'KafkaHaClustersMixed: fires when two clusters have the same labels, resolves when one is named'
    interval: 1m
    input_series:
      - { series: 'kafka_ha_cluster_info{job="kafka",instance="a",cluster_id="x"}', values: '1x60' }
      - { series: 'kafka_ha_cluster_info{job="kafka",instance="b",cluster_id="y"}', values: '1x20 stale' }
      - series: 'kafka_ha_cluster_info{job="kafka",instance="b",cluster_id="y",kafka_cluster="pay"}'
        values: '_x21 1x40'
    alert_rule_test:
      - { eval_time: 14m, alertname: KafkaHaClustersMixed }
      - eval_time: 15m
        alertname: KafkaHaClustersMixed
        exp_alerts:
          - exp_labels: { severity: warning, component: exporter, job: kafka }
            exp_annotations:
              summary: Several clusters have the same labels and hide each other's alerts.
              description: '2 clusters have the labels of kafka, so a healthy broker in one cluster hides a failed broker with the same id in another. Give each cluster its own name: --kafka.labels kafka_cluster=NAME.'
      - { eval_time: 26m, alertname: KafkaHaClustersMixed }

  - name: 'KafkaHaClustersMixed: silent for several exporters of one cluster, and namespaces with a job of the same name'
    interval: 1m
    input_series:
      - { series: 'kafka_ha_cluster_info{job="one",instance="a",cluster_id="x"}', values: '1x60' }
      - { series: 'kafka_ha_cluster_info{job="one",instance="b",cluster_id="x"}', values: '1x60' }
      - { series: 'kafka_ha_cluster_info{job="kafka",namespace="prod",instance="a",cluster_id="y"}', values: '1x60' }
      - { series: 'kafka_ha_cluster_info{job="kafka",namespace="test",instance="a",cluster_id="z"}', values: '1x60' }
    alert_rule_test:
      - { eval_time: 40m, alertname: KafkaHaClustersMixed }

  - name: 'KafkaHaNeverScraped: fires half an hour after the rules are loaded, resolves with the first exporter'
    interval: 1m
    input_series:
      - { series: 'up{job="node",instance="a"}', values: '1x60' }
      - { series: 'kafka_ha_cluster_reachable{job="kafka",instance="a"}', values: '_x40 1x20' }
    alert_rule_test:
      - { eval_time: 29m, alertname: KafkaHaNeverScraped }
      - eval_time: 30m
        alertname: KafkaHaNeverScraped
        exp_alerts:
          - exp_labels: { severity: warning, component: exporter }
            exp_annotations:
              summary: Prometheus has these alert rules, but scrapes no kafka-ha-exporter.
              description: 'No Kafka alert can fire. Add the exporter to the scrape configuration.'
      - { eval_time: 41m, alertname: KafkaHaNeverScraped }

  - name: 'KafkaHaNeverScraped: silent while a known exporter is down'
    interval: 1m
    input_series:
      - { series: 'kafka_ha_cluster_reachable{job="kafka",instance="a"}', values: '1x3 stale' }
    alert_rule_test:
      - { eval_time: 2h, alertname: KafkaHaNeverScraped }

  - name: 'KafkaHaStateFileUnusable: fires after 5 minutes, resolves; silent for a short failure'
    interval: 15s
    input_series:
      - { series: 'kafka_ha_state_file_up{job="kafka-ha",instance="a"}', values: '1x3 0x27 1x20' }
      - { series: 'kafka_ha_state_file_up{job="kafka-ha",instance="b"}', values: '1x3 0x7 1x40' }
    alert_rule_test:
      - { eval_time: 5m45s, alertname: KafkaHaStateFileUnusable }
      - eval_time: 6m15s
        alertname: KafkaHaStateFileUnusable
        exp_alerts:
          - exp_labels: { severity: warning, component: exporter, job: kafka-ha, instance: a }
            exp_annotations:
              summary: An exporter cannot use its state file.
              description: 'kafka-ha: The exporter at a does not save its state, so a restart can end its alerts early. Its log has the error.'
      - { eval_time: 9m, alertname: KafkaHaStateFileUnusable }
