# The clusters of a fleet share job and instance. Each has a target with kafka_cluster; the process has a target without it.
rule_files: [../kafka-ha.rules.yaml]
evaluation_interval: 15s
group_eval_order:
  - kafka-ha-outage
  - kafka-ha-kafka
  - kafka-ha-kafka-2
  - kafka-ha-consumers
  - kafka-ha-exporter

tests:
  - name: 'a healthy fleet raises no alert, although the target of its process has no cluster'
    interval: 15s
    input_series:
      - { series: 'up{job="k",instance="a"}', values: '1x160' }
      - { series: 'kafka_ha_clusters{job="k",instance="a"}', values: '1x160' }
      - { series: 'up{job="k",instance="a",kafka_cluster="pay"}', values: '1x160' }
      - { series: 'kafka_ha_cluster_reachable{job="k",instance="a",kafka_cluster="pay"}', values: '1x160' }
      - { series: 'kafka_ha_cluster_configured{job="k",instance="a",kafka_cluster="pay"}', values: '1x160' }
      - series: kafka_ha_alert_firing_series{job="k",instance="a",kafka_cluster="pay"}
        values: '0x160'
    promql_expr_test:
      - expr: count by (alertname, kafka_cluster) (count_over_time(ALERTS{alertstate="firing"}[35m]))
        eval_time: 35m
        exp_samples: []

  - name: 'a dead process warns once, and pages for each cluster that no other process watches'
    interval: 15s
    input_series:
      - { series: 'up{job="k",instance="a"}', values: '1x3 0x24 1x20' }
      - { series: 'kafka_ha_clusters{job="k",instance="a"}', values: '3x3 stale _x23 3x20' }
      - { series: 'up{job="k",instance="a",kafka_cluster="pay"}', values: '1x3 0x24 1x20' }
      - {
          series: 'kafka_ha_cluster_reachable{job="k",instance="a",kafka_cluster="pay"}',
          values: '1x3 stale _x23 1x20',
        }
      - {
          series: 'kafka_ha_cluster_configured{job="k",instance="a",kafka_cluster="pay"}',
          values: '1x3 stale _x23 1x20',
        }
      - { series: 'up{job="k",instance="a",kafka_cluster="shop"}', values: '1x3 0x24 1x20' }
      - {
          series: 'kafka_ha_cluster_reachable{job="k",instance="a",kafka_cluster="shop"}',
          values: '1x3 stale _x23 1x20',
        }
      - {
          series: 'kafka_ha_cluster_configured{job="k",instance="a",kafka_cluster="shop"}',
          values: '1x3 stale _x23 1x20',
        }
      - { series: 'up{job="k",instance="a",kafka_cluster="logs"}', values: '1x3 0x24 1x20' }
      - {
          series: 'kafka_ha_cluster_reachable{job="k",instance="a",kafka_cluster="logs"}',
          values: '1x3 stale _x23 1x20',
        }
      - {
          series: 'kafka_ha_cluster_configured{job="k",instance="a",kafka_cluster="logs"}',
          values: '1x3 stale _x23 1x20',
        }
      - { series: 'up{job="k",instance="b"}', values: '1x80' }
      - { series: 'kafka_ha_clusters{job="k",instance="b"}', values: '1x80' }
      - { series: 'up{job="k",instance="b",kafka_cluster="logs"}', values: '1x80' }
      - { series: 'kafka_ha_cluster_reachable{job="k",instance="b",kafka_cluster="logs"}', values: '1x80' }
      - { series: 'kafka_ha_cluster_configured{job="k",instance="b",kafka_cluster="logs"}', values: '1x80' }
      - series: kafka_ha_alert_firing_series{job="k",instance="a",kafka_cluster="pay"}
        values: 0x3 stale _x23 0x20
      - series: kafka_ha_alert_firing_series{job="k",instance="a",kafka_cluster="shop"}
        values: 0x3 stale _x23 0x20
      - series: kafka_ha_alert_firing_series{job="k",instance="a",kafka_cluster="logs"}
        values: 0x3 stale _x23 0x20
      - series: kafka_ha_alert_firing_series{job="k",instance="b",kafka_cluster="logs"}
        values: '0x80'
    promql_expr_test:
      - expr: count by (alertname, kafka_cluster) (ALERTS{alertstate="firing"})
        eval_time: 5m
        exp_samples:
          - { labels: '{alertname="KafkaHaExporterDown"}', value: 1 }
          - { labels: '{alertname="KafkaHaNoExporter",kafka_cluster="pay"}', value: 1 }
          - { labels: '{alertname="KafkaHaNoExporter",kafka_cluster="shop"}', value: 1 }
      - expr: count by (alertname, kafka_cluster) (ALERTS{alertstate="firing"})
        eval_time: 8m
        exp_samples: []
    alert_rule_test:
      - eval_time: 5m
        alertname: KafkaHaExporterDown
        exp_alerts:
          - exp_labels: { severity: warning, component: exporter, job: k, instance: a }
            exp_annotations:
              summary: Prometheus cannot scrape an exporter.
              description: 'The exporter at a (k) does not respond. It watched logs, pay, shop. Check its process, host and network.'

  - name: 'a process whose targets vanish pages for each cluster'
    interval: 15s
    input_series:
      - { series: 'up{job="k",instance="a"}', values: '1x3 stale' }
      - { series: 'kafka_ha_clusters{job="k",instance="a"}', values: '1x3 stale' }
      - { series: 'up{job="k",instance="a",kafka_cluster="pay"}', values: '1x3 stale' }
      - { series: 'kafka_ha_cluster_reachable{job="k",instance="a",kafka_cluster="pay"}', values: '1x3 stale' }
      - { series: 'kafka_ha_cluster_configured{job="k",instance="a",kafka_cluster="pay"}', values: '1x3 stale' }
      - { series: 'up{job="k",instance="a",kafka_cluster="shop"}', values: '1x3 stale' }
      - { series: 'kafka_ha_cluster_reachable{job="k",instance="a",kafka_cluster="shop"}', values: '1x3 stale' }
      - { series: 'kafka_ha_cluster_configured{job="k",instance="a",kafka_cluster="shop"}', values: '1x3 stale' }
      - series: kafka_ha_alert_firing_series{job="k",instance="a",kafka_cluster="pay"}
        values: 0x3 stale
      - series: kafka_ha_alert_firing_series{job="k",instance="a",kafka_cluster="shop"}
        values: 0x3 stale
    promql_expr_test:
      - expr: count by (alertname, kafka_cluster) (ALERTS{alertstate="firing"})
        eval_time: 5m
        exp_samples:
          - { labels: '{alertname="KafkaHaNoExporter",kafka_cluster="pay"}', value: 1 }
          - { labels: '{alertname="KafkaHaNoExporter",kafka_cluster="shop"}', value: 1 }

  - name: 'a dead process is not mistaken for a renamed one if another cluster has the same id'
    interval: 15s
    input_series:
      - series: up{job="k",instance="a"}
        values: 1x3 0x80
      - series: kafka_ha_clusters{job="k",instance="a"}
        values: 1x3 stale
      - series: up{job="k",instance="a",kafka_cluster="pay"}
        values: 1x3 0x80
      - series: kafka_ha_cluster_reachable{job="k",instance="a",kafka_cluster="pay"}
        values: 1x3 stale
      - series: kafka_ha_cluster_configured{job="k",instance="a",kafka_cluster="pay"}
        values: 1x3 stale
      - series: up{job="k",instance="b"}
        values: 1x80
      - series: kafka_ha_clusters{job="k",instance="b"}
        values: 1x80
      - series: up{job="k",instance="b",kafka_cluster="shop"}
        values: 1x80
      - series: kafka_ha_cluster_reachable{job="k",instance="b",kafka_cluster="shop"}
        values: 1x80
      - series: kafka_ha_cluster_configured{job="k",instance="b",kafka_cluster="shop"}
        values: 1x80
      - series: kafka_ha_cluster_info{job="k",instance="a",kafka_cluster="pay",cluster_id="x"}
        values: 1x3 stale
      - series: kafka_ha_cluster_info{job="k",instance="b",kafka_cluster="shop",cluster_id="x"}
        values: 1x80
      - series: kafka_ha_alert_state{job="k",instance="a",kafka_cluster="pay",alertname="KafkaPartitionsLeaderless",agreement="any"}
        values: 2x3 stale
      - series: kafka_ha_alert_firing_series{job="k",instance="a",kafka_cluster="pay"}
        values: 0x3 stale
      - series: kafka_ha_alert_firing_series{job="k",instance="b",kafka_cluster="shop"}
        values: '0x80'
      - series: kafka_ha_alert_firing{job="k",instance="a",kafka_cluster="pay",alertname="KafkaPartitionsLeaderless"}
        values: 1x3 stale
    promql_expr_test:
      - expr: count by (alertname, kafka_cluster) (ALERTS{alertstate="firing"})
        eval_time: 5m
        exp_samples:
          - { labels: '{alertname="KafkaHaExporterDown"}', value: 1 }
          - { labels: '{alertname="KafkaHaNoExporter",kafka_cluster="pay"}', value: 1 }
          - { labels: '{alertname="KafkaPartitionsLeaderless",kafka_cluster="pay"}', value: 1 }

  - name: 'a cluster whose own scrape fails alerts alone, also during maintenance of another cluster'
    interval: 15s
    input_series:
      - { series: 'up{job="k",instance="a"}', values: '1x80' }
      - { series: 'kafka_ha_clusters{job="k",instance="a"}', values: '1x80' }
      - { series: 'up{job="k",instance="a",kafka_cluster="pay"}', values: '1x3 0x80' }
      - { series: 'kafka_ha_cluster_reachable{job="k",instance="a",kafka_cluster="pay"}', values: '1x3 stale' }
      - { series: 'kafka_ha_cluster_configured{job="k",instance="a",kafka_cluster="pay"}', values: '1x80' }
      - { series: 'up{job="k",instance="a",kafka_cluster="shop"}', values: '1x80' }
      - { series: 'kafka_ha_cluster_reachable{job="k",instance="a",kafka_cluster="shop"}', values: '1x80' }
      - { series: 'kafka_ha_cluster_configured{job="k",instance="a",kafka_cluster="shop"}', values: '1x80' }
      - {
          series: 'kafka_ha_trouble_planned{job="k",instance="a",kafka_cluster="shop",trouble="broker_down",broker="1"}',
          values: '1x80',
        }
      - series: kafka_ha_alert_firing_series{job="k",instance="a",kafka_cluster="pay"}
        values: 0x3 stale
      - series: kafka_ha_alert_firing_series{job="k",instance="a",kafka_cluster="shop"}
        values: '0x80'
    promql_expr_test:
      - expr: count by (alertname, kafka_cluster) (ALERTS{alertstate="firing"})
        eval_time: 5m
        exp_samples:
          - { labels: '{alertname="KafkaHaExporterDown",kafka_cluster="pay"}', value: 1 }
          - { labels: '{alertname="KafkaHaNoExporter",kafka_cluster="pay"}', value: 1 }
    alert_rule_test:
      - eval_time: 5m
        alertname: KafkaHaExporterDown
        exp_alerts:
          - exp_labels: { severity: warning, component: exporter, job: k, instance: a, kafka_cluster: pay }
            exp_annotations:
              summary: Prometheus cannot scrape an exporter.
              description: 'The exporter at a (k) does not respond for pay. Check its process, host and network.'

  - name: 'a cluster that Prometheus has no target for pages'
    interval: 15s
    input_series:
      - { series: 'up{job="k",instance="a"}', values: '1x80' }
      - { series: 'kafka_ha_clusters{job="k",instance="a"}', values: '1x80' }
      - { series: 'kafka_ha_cluster_configured{job="k",instance="a",kafka_cluster="pay"}', values: '1x80' }
    alert_rule_test:
      - eval_time: 4m
        alertname: KafkaHaNoExporter
        exp_alerts:
          - exp_labels: { severity: critical, component: exporter, job: k, kafka_cluster: pay }
            exp_annotations:
              summary: No exporter is watching the cluster.
              description: "Prometheus cannot scrape any exporter of pay. The cluster's other alerts will resolve even if their faults last. Check the exporter and its scrape."
              runbook_url: ''

  - name: 'an added cluster raises no alert, whether its target comes 2 minutes early or late'
    interval: 15s
    input_series:
      - { series: 'up{job="k",instance="a"}', values: '1x80' }
      - { series: 'kafka_ha_clusters{job="k",instance="a"}', values: '1x80' }
      - { series: 'up{job="k",instance="a",kafka_cluster="early"}', values: '0x7 1x80' }
      - { series: 'kafka_ha_cluster_reachable{job="k",instance="a",kafka_cluster="early"}', values: '_x8 1x80' }
      - { series: 'kafka_ha_cluster_configured{job="k",instance="a",kafka_cluster="early"}', values: '_x8 1x80' }
      - { series: 'up{job="k",instance="a",kafka_cluster="late"}', values: '_x8 1x80' }
      - { series: 'kafka_ha_cluster_reachable{job="k",instance="a",kafka_cluster="late"}', values: '_x8 1x80' }
      - { series: 'kafka_ha_cluster_configured{job="k",instance="a",kafka_cluster="late"}', values: '1x80' }
      - series: kafka_ha_alert_firing_series{job="k",instance="a",kafka_cluster="early"}
        values: _x8 0x80
      - series: kafka_ha_alert_firing_series{job="k",instance="a",kafka_cluster="late"}
        values: _x8 0x80
    promql_expr_test:
      - expr: count by (alertname, kafka_cluster) (count_over_time(ALERTS{alertstate="firing"}[10m]))
        eval_time: 10m
        exp_samples: []

  - name: 'a removed cluster raises no alert, even if its target stays, and neither does one with the label cluster'
    interval: 15s
    input_series:
      - { series: 'up{job="k",instance="a"}', values: '1x40' }
      - { series: 'kafka_ha_clusters{job="k",instance="a"}', values: '1x40' }
      - { series: 'up{job="k",instance="a",kafka_cluster="shop"}', values: '1x40' }
      - { series: 'kafka_ha_cluster_reachable{job="k",instance="a",kafka_cluster="shop",cluster="eu"}', values: '1x40' }
      - { series: 'kafka_ha_cluster_configured{job="k",instance="a",kafka_cluster="shop"}', values: '1x40' }
      - { series: 'up{job="k",instance="a",kafka_cluster="pay"}', values: '1x3 0x36' }
      - { series: 'kafka_ha_cluster_reachable{job="k",instance="a",kafka_cluster="pay"}', values: '1x3 stale' }
      - { series: 'kafka_ha_cluster_configured{job="k",instance="a",kafka_cluster="pay"}', values: '1x3 stale' }
      - series: kafka_ha_alert_firing_series{job="k",instance="a",kafka_cluster="shop",cluster="eu"}
        values: '0x40'
      - series: kafka_ha_alert_firing_series{job="k",instance="a",kafka_cluster="pay"}
        values: 0x3 stale
    promql_expr_test:
      - expr: count by (alertname, kafka_cluster) (count_over_time(ALERTS{alertstate="firing"}[10m]))
        eval_time: 10m
        exp_samples: []

  - name: 'the alerts of a removed cluster resolve within 5 minutes'
    interval: 15s
    input_series:
      - series: up{job="k",instance="a"}
        values: 1x80
      - series: kafka_ha_clusters{job="k",instance="a"}
        values: 1x80
      - series: up{job="k",instance="a",kafka_cluster="shop"}
        values: 1x80
      - series: kafka_ha_cluster_reachable{job="k",instance="a",kafka_cluster="shop"}
        values: 1x80
      - series: kafka_ha_cluster_configured{job="k",instance="a",kafka_cluster="shop"}
        values: 1x80
      - series: up{job="k",instance="a",kafka_cluster="pay"}
        values: 1x27 0x60
      - series: kafka_ha_cluster_reachable{job="k",instance="a",kafka_cluster="pay"}
        values: 1x27 stale
      - series: kafka_ha_cluster_configured{job="k",instance="a",kafka_cluster="pay"}
        values: 1x27 stale
      - series: kafka_ha_state_file_up{job="k",instance="a",kafka_cluster="pay"}
        values: 0x27 stale
      - series: kafka_ha_alert_state{job="k",instance="a",kafka_cluster="pay",alertname="KafkaPartitionsLeaderless",agreement="any"}
        values: 2x27 stale
      - series: kafka_ha_alert_firing_series{job="k",instance="a",kafka_cluster="shop"}
        values: '0x80'
      - series: kafka_ha_alert_firing_series{job="k",instance="a",kafka_cluster="pay"}
        values: 0x27 stale
      - series: kafka_ha_alert_firing{job="k",instance="a",kafka_cluster="pay",alertname="KafkaPartitionsLeaderless"}
        values: 1x27 stale
    promql_expr_test:
      - expr: count by (alertname, kafka_cluster) (ALERTS{alertstate="firing"})
        eval_time: 6m
        exp_samples:
          - { labels: '{alertname="KafkaPartitionsLeaderless",kafka_cluster="pay"}', value: 1 }
          - { labels: '{alertname="KafkaHaStateFileUnusable",kafka_cluster="pay"}', value: 1 }
      - expr: count by (alertname, kafka_cluster) (ALERTS{alertstate="firing"})
        eval_time: 12m
        exp_samples: []

  - name: 'a cluster that was removed and added again pages when its process dies'
    interval: 15s
    input_series:
      - { series: 'up{job="k",instance="a"}', values: '1x23 stale' }
      - { series: 'kafka_ha_clusters{job="k",instance="a"}', values: '1x23 stale' }
      - { series: 'up{job="k",instance="a",kafka_cluster="pay"}', values: '1x3 stale _x11 1x7 stale' }
      - {
          series: 'kafka_ha_cluster_reachable{job="k",instance="a",kafka_cluster="pay"}',
          values: '1x3 stale _x11 1x7 stale',
        }
      - {
          series: 'kafka_ha_cluster_configured{job="k",instance="a",kafka_cluster="pay"}',
          values: '1x3 stale _x11 1x7 stale',
        }
      - series: kafka_ha_alert_firing_series{job="k",instance="a",kafka_cluster="pay"}
        values: 0x3 stale _x11 0x7 stale
    promql_expr_test:
      - expr: count by (alertname, kafka_cluster) (count_over_time(ALERTS{alertstate="firing"}[6m]))
        eval_time: 6m
        exp_samples: []
      - expr: count by (alertname, kafka_cluster) (ALERTS{alertstate="firing"})
        eval_time: 10m
        exp_samples:
          - { labels: '{alertname="KafkaHaNoExporter",kafka_cluster="pay"}', value: 1 }

  - name: 'a cluster that has just moved to another process pages when that process vanishes'
    interval: 15s
    input_series:
      - { series: 'up{job="k",instance="a"}', values: '1x80' }
      - { series: 'kafka_ha_clusters{job="k",instance="a"}', values: '1x80' }
      - { series: 'up{job="k",instance="a",kafka_cluster="pay"}', values: '1x3 stale' }
      - { series: 'kafka_ha_cluster_reachable{job="k",instance="a",kafka_cluster="pay"}', values: '1x3 stale' }
      - { series: 'kafka_ha_cluster_configured{job="k",instance="a",kafka_cluster="pay"}', values: '1x3 stale' }
      - { series: 'up{job="k",instance="b"}', values: '1x5 stale' }
      - { series: 'kafka_ha_clusters{job="k",instance="b"}', values: '1x5 stale' }
      - { series: 'up{job="k",instance="b",kafka_cluster="pay"}', values: '_x4 1x1 stale' }
      - { series: 'kafka_ha_cluster_reachable{job="k",instance="b",kafka_cluster="pay"}', values: '_x4 1x1 stale' }
      - { series: 'kafka_ha_cluster_configured{job="k",instance="b",kafka_cluster="pay"}', values: '_x4 1x1 stale' }
      - series: kafka_ha_alert_firing_series{job="k",instance="a",kafka_cluster="pay"}
        values: 0x3 stale
      - series: kafka_ha_alert_firing_series{job="k",instance="b",kafka_cluster="pay"}
        values: _x4 0x1 stale
    promql_expr_test:
      - expr: count by (alertname, kafka_cluster) (ALERTS{alertstate="firing"})
        eval_time: 6m
        exp_samples:
          - { labels: '{alertname="KafkaHaNoExporter",kafka_cluster="pay"}', value: 1 }

  - name: 'KafkaHaConfigReloadFailed: fires once for the process, outlasts a restart, resolves'
    interval: 15s
    input_series:
      - { series: 'up{job="k",instance="a"}', values: '1x29 0x13 1x20' }
      - { series: 'kafka_ha_clusters{job="k",instance="a"}', values: '1x29 stale _x13 1x20' }
      - { series: 'kafka_ha_config_last_reload_successful{job="k",instance="a"}', values: '1x3 0x25 stale _x13 1x20' }
    promql_expr_test:
      - expr: count by (alertname, kafka_cluster) (ALERTS{alertname="KafkaHaConfigReloadFailed",alertstate="firing"})
        eval_time: 5m45s
        exp_samples: []
      - expr: count by (alertname) (ALERTS{alertname="KafkaHaConfigReloadFailed",alertstate="firing"})
        eval_time: 9m
        exp_samples:
          - { labels: '{alertname="KafkaHaConfigReloadFailed"}', value: 1 }
      - expr: count by (alertname, kafka_cluster) (ALERTS{alertname="KafkaHaConfigReloadFailed",alertstate="firing"})
        eval_time: 12m
        exp_samples: []
    alert_rule_test:
      - eval_time: 6m
        alertname: KafkaHaConfigReloadFailed
        exp_alerts:
          - exp_labels: { severity: warning, component: exporter, job: k, instance: a }
            exp_annotations:
              summary: An exporter could not reload its configuration.
              description: 'k: The exporter at a rejected its new configuration, and may not start with it. Its log has the error.'

  - name: 'KafkaHaConfigReloadFailed: names the cluster if the exporter has only one'
    interval: 15s
    input_series:
      - { series: 'kafka_ha_config_last_reload_successful{job="k",instance="a",kafka_cluster="pay"}', values: '0x30' }
    alert_rule_test:
      - eval_time: 6m
        alertname: KafkaHaConfigReloadFailed
        exp_alerts:
          - exp_labels: { severity: warning, component: exporter, job: k, instance: a, kafka_cluster: pay }
            exp_annotations:
              summary: An exporter could not reload its configuration.
              description: 'pay: The exporter at a rejected its new configuration, and may not start with it. Its log has the error.'

  - name: 'an alert about one cluster resolves although the scrape of another cluster fails'
    interval: 15s
    input_series:
      - { series: 'up{job="k",instance="a",kafka_cluster="pay"}', values: '1x80' }
      - { series: 'up{job="k",instance="a",kafka_cluster="shop"}', values: '0x80' }
      - { series: 'kafka_ha_state_file_up{job="k",instance="a",kafka_cluster="pay"}', values: '0x27 1x50' }
      - {
          series: 'kafka_ha_log_file_up{job="k",instance="a",kafka_cluster="pay",file="/pay.log"}',
          values: '0x27 1x50',
        }
      - {
          series: 'kafka_ha_log_file_up{job="k",instance="a",kafka_cluster="shop",file="/shop.log"}',
          values: '_x24 0x3 stale',
        }
      - {
          series: 'kafka_ha_log_file_lag_bytes{job="k",instance="a",kafka_cluster="pay",file="/pay.log"}',
          values: '20e6x27 0x50',
        }
    promql_expr_test:
      - expr: count by (alertname, kafka_cluster) (ALERTS{alertname="KafkaHaStateFileUnusable",alertstate="firing"})
        eval_time: 6m
        exp_samples:
          - { labels: '{alertname="KafkaHaStateFileUnusable",kafka_cluster="pay"}', value: 1 }
      - expr: count by (alertname, kafka_cluster) (ALERTS{alertname="KafkaHaStateFileUnusable",alertstate="firing"})
        eval_time: 8m
        exp_samples: []
      - expr: count by (alertname, kafka_cluster) (ALERTS{alertname="KafkaHaLogNotRead",alertstate="firing"})
        eval_time: 6m
        exp_samples:
          - { labels: '{alertname="KafkaHaLogNotRead",kafka_cluster="pay"}', value: 1 }
      - expr: count by (alertname, kafka_cluster) (ALERTS{alertname="KafkaHaLogNotRead",alertstate="firing"})
        eval_time: 8m
        exp_samples: []
      - expr: count by (alertname, kafka_cluster) (ALERTS{alertname="KafkaHaLogsBehind",alertstate="firing"})
        eval_time: 6m
        exp_samples:
          - { labels: '{alertname="KafkaHaLogsBehind",kafka_cluster="pay"}', value: 1 }
      - expr: count by (alertname, kafka_cluster) (ALERTS{alertname="KafkaHaLogsBehind",alertstate="firing"})
        eval_time: 8m
        exp_samples: []
    alert_rule_test:
      - eval_time: 6m15s
        alertname: KafkaHaLogNotRead
        exp_alerts:
          - exp_labels: { severity: warning, component: exporter, job: k, instance: a, kafka_cluster: pay }
            exp_annotations:
              summary: An exporter cannot read log files.
              description: 'pay: The exporter at a cannot read a log file that it follows. Its status page has the path and the error.'

  - name: 'KafkaHaSourceStale: resolves although the same source of another cluster has never worked'
    interval: 15s
    input_series:
      - {
          series: 'kafka_ha_source_last_success_timestamp_seconds{job="k",instance="a",kafka_cluster="pay",source="liveness"}',
          values: '9000+15x60',
        }
      - {
          series: 'kafka_ha_source_last_success_timestamp_seconds{job="k",instance="a",kafka_cluster="pay",source="groups"}',
          values: '9000x19 9300+15x40',
        }
      - {
          series: 'kafka_ha_source_max_age_seconds{job="k",instance="a",kafka_cluster="pay",source="groups"}',
          values: '15x60',
        }
      - { series: 'kafka_ha_source_up{job="k",instance="a",kafka_cluster="pay",source="groups"}', values: '0x19 1x40' }
      - {
          series: 'kafka_ha_source_last_success_timestamp_seconds{job="k",instance="a",kafka_cluster="shop",source="liveness"}',
          values: '9000+15x60',
        }
      - {
          series: 'kafka_ha_source_last_success_timestamp_seconds{job="k",instance="a",kafka_cluster="shop",source="groups"}',
          values: '0x60',
        }
      - {
          series: 'kafka_ha_source_max_age_seconds{job="k",instance="a",kafka_cluster="shop",source="groups"}',
          values: '15x60',
        }
      - { series: 'kafka_ha_source_up{job="k",instance="a",kafka_cluster="shop",source="groups"}', values: '0x60' }
    promql_expr_test:
      - expr: count by (alertname, kafka_cluster) (ALERTS{alertname="KafkaHaSourceStale",alertstate="firing"})
        eval_time: 4m
        exp_samples:
          - { labels: '{alertname="KafkaHaSourceStale",kafka_cluster="pay"}', value: 1 }
      - expr: count by (alertname, kafka_cluster) (ALERTS{alertname="KafkaHaSourceStale",alertstate="firing"})
        eval_time: 6m
        exp_samples: []
