global:
  scrape_interval: 15s
  evaluation_interval: 15s
scrape_configs:
  - job_name: kafka-ha
    static_configs:
      - targets: [exporter:10308]
rule_files: [alerts/kafka-ha.rules.yaml]
alerting:
  alertmanagers:
    - static_configs:
        - targets: [alertmanager:9093]
