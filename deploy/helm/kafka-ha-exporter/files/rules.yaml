# Generated from src/outputs/rules by `npm run docs`. templates/_rules.tpl fills in the placeholders.
defaults:
  runbookUrl: https://runbooks.example.com/kafka-ha-exporter/docs/runbooks.md
  clusterLabels:
    - job
    - namespace
    - cluster
    - kafka_cluster
  interval: 5s
  canaryObjective: 0.999
reservedLabels:
  - alertname
  - alertstate
  - severity
  - component
  - instance
  - scope
  - agreement
  - trouble
  - routing_id
  - broker
  - kind
  - log_dir
  - topic
  - partition
  - address
  - problem
  - source
  - consumergroup
replicaLabels:
  - instance
  - pod
  - container
  - endpoint
  - service
  - node
  - prometheus_replica
  - pod_template_hash
  - controller_revision_hash
  - kubernetes_pod_name
extraAnnotations:
  - problem
  - ended
  - first_steps
  - steps_at
  - affected
  - steps
  - caution
alerts:
  - KafkaCertificateExpired
  - KafkaHaClusterUnreachable
  - KafkaQuorumLost
  - KafkaBrokerNotAcceptingConnections
  - KafkaPartitionsLeaderless
  - KafkaPartitionLeadersUnreachable
  - KafkaAcksAllWritesStalled
  - KafkaPartitionsUnderMinIsr
  - KafkaConsumerGroupsStalled
  - KafkaControllerUnableToAct
  - KafkaRecordsTruncated
  - KafkaCanaryRecordsLost
  - KafkaLogDirOffline
  - KafkaConsumerGroupBehind
  - KafkaRecordsLost
  - KafkaHaBlind
  - KafkaBrokerDown
  - KafkaBrokerUnregistered
  - KafkaBrokerDegraded
  - KafkaBrokerCrashLooping
  - KafkaPartitionsUnderReplicated
  - KafkaNoBrokerFailureMargin
  - KafkaQuorumNoFailureMargin
  - KafkaMigrationStuck
  - KafkaControllerUnstable
  - KafkaUncleanLeaderElection
  - KafkaControllerDisputed
  - KafkaAddressWrong
  - KafkaInternalTopicUnusable
  - KafkaTransactionHanging
  - KafkaCertificateExpiresSoon
  - KafkaHaCannotConnect
  - KafkaHaCanaryNotWorking
  - KafkaMigrationUnsafe
  - KafkaNextStepsChanged
  - KafkaOutageWorsened
  - KafkaRecordsAboutToBeLost
  - KafkaCommitsBeyondEnd
  - KafkaPartitionNeverCommitted
  - KafkaHaRemoteLogsNotRead
  - KafkaDiskFullSoon
  - KafkaHaExporterDown
  - KafkaHaNoExporter
  - KafkaHaNoDecisions
  - KafkaHaExporterOutdated
  - KafkaHaClustersMixed
  - KafkaHaReplicaMissing
  - KafkaHaNeverScraped
  - KafkaHaSourceStale
  - KafkaHaLogNotRead
  - KafkaHaLogsBehind
  - KafkaHaStateFileUnusable
  - KafkaHaConfigReloadFailed
  - KafkaErrorBudgetBurning
groups:
  kafka-ha:
    - name: kafka-ha-outage
      interval: '@interval@'
      rules:
        - record: kafka_ha:alert:state
          expr: |-
            max by (@cluster@, alertname, kind, broker, problem, topic, address, log_dir, consumergroup, source, routing_id, agreement) (
              last_over_time(kafka_ha_alert_state{@selector,@agreement="any"}[2m])
            )
            or
            max by (@cluster@, alertname, kind, broker, problem, topic, address, log_dir, consumergroup, source, routing_id, agreement) (last_over_time(kafka_ha_alert_state{@selector,@alertname=~"KafkaNoBrokerFailureMargin|KafkaQuorumNoFailureMargin|KafkaLogDirOffline|KafkaHaBlind"}[2m]))
            * (min by (@cluster@, alertname, kind, broker, problem, topic, address, log_dir, consumergroup, source, routing_id, agreement) (last_over_time(kafka_ha_alert_state{@selector,@alertname=~"KafkaNoBrokerFailureMargin|KafkaQuorumNoFailureMargin|KafkaLogDirOffline|KafkaHaBlind"}[2m])) > bool 0)
            or
            min by (@cluster@, alertname, kind, broker, problem, topic, address, log_dir, consumergroup, source, routing_id, agreement) (kafka_ha_alert_state{@selector,@agreement="all"})
        - record: kafka_ha:alert:active
          expr: |-
            (
              kafka_ha:alert:state@{clusterSelector}@ == 2
              unless on (@cluster@, alertname, kind, broker, problem, topic, address, log_dir, consumergroup, source, routing_id, agreement) (
                present_over_time(kafka_ha_alert_planned@{selector}@[2m]) unless kafka_ha_alert_state@{selector}@ == 2
              )
              or
              2 + 0 * (
                time() - kafka_ha:alert:deferred_since@{clusterSelector}@
                >= min by (@cluster@, alertname, consumergroup, topic, routing_id, agreement) (kafka_ha_alert_deferred_wait_seconds@{selector}@)
              )
              or
              kafka_ha:alert:active{@clusterSelector,@alertname!~"KafkaRecordsTruncated|KafkaCanaryRecordsLost|KafkaUncleanLeaderElection"}
              unless kafka_ha:alert:state@{clusterSelector}@ == 0
              unless (
                kafka_ha:alert:active@{clusterSelector}@
                and on (@cluster@, alertname)
                min by (@cluster@, alertname) (kafka_ha_alert_all_checked@{selector}@) == 1
                unless on (@cluster@, alertname, kind, broker, problem, topic, address, log_dir, consumergroup, source, routing_id, agreement)
                present_over_time(kafka_ha_alert_state@{selector}@[5m])
                unless on (@cluster@, alertname, consumergroup, topic, routing_id, agreement)
                present_over_time(kafka_ha_alert_deferred_wait_seconds@{selector}@[2m])
              )
            )
            unless on (@cluster@) kafka_ha:cluster:retired@{clusterSelector}@
        - record: kafka_ha:alert:labels
          expr: |-
            topk by (@cluster@, alertname, consumergroup, topic, routing_id) (1,
              kafka_ha:alert:labels@{clusterSelector}@
              or on (@cluster@, alertname, consumergroup, topic, routing_id)
              group without (@replica@) (
                label_replace(label_replace(last_over_time(kafka_ha_alert_labels@{selector}@[2m]), "team", "$1", "exported_team", "(.+)"), "owner", "$1", "exported_owner", "(.+)")
              )
            )
            and on (@cluster@, alertname, consumergroup, topic, routing_id) kafka_ha:alert:active@{clusterSelector}@
        - record: kafka_ha:alert:firing
          expr: |-
            max by (@cluster@, alertname, kind, broker, problem, topic, address, log_dir, consumergroup, source, routing_id) (
              kafka_ha_alert_text_id@{selector}@
              and topk by (@cluster@, alertname, kind, broker, problem, topic, address, log_dir, consumergroup, source, routing_id) (1, kafka_ha_alert_text_rank@{selector}@)
            )
            and on (@cluster@, alertname, kind, broker, problem, topic, address, log_dir, consumergroup, source, routing_id) kafka_ha:alert:active@{clusterSelector}@
            or 0 * max without (agreement) (kafka_ha:alert:active@{clusterSelector}@)
        - alert: KafkaCertificateExpired
          expr: max by (@cluster@) (kafka_ha:alert:firing{@clusterSelector,@alertname="KafkaCertificateExpired"})
          labels:
            severity: critical
            component: kafka
          annotations:
            summary: A server's TLS certificate is not valid, so new connections fail.
            description: '{{ or @names@ }}: {{ with printf "max by (piece, text) (last_over_time(kafka_ha_alert_description{text_id=''%.0f''}[10m]))" $value | query | sortByLabel "piece" }}{{ range . }}{{ .Labels.text }}{{ end }} (As of {{ first . | value | humanizeTimestamp | printf "%.19s" }} UTC.){{ else }}A server''s TLS certificate is not valid, so new connections fail. This may be out of date: no exporter has details now. Follow the steps on the exporter''s status page.{{ end }}'
            problem: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''problem''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            ended: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''ended''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            first_steps: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''first_steps''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            affected: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_text{text_id=''%.0f'',annotation=''affected''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            steps: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_text{text_id=''%.0f'',annotation=''steps''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            steps_at: '{{ range printf "max(last_over_time(kafka_ha_alert_text_timestamp_seconds{text_id=''%.0f''}[10m]))" $value | query }}{{ .Value | humanizeTimestamp | printf "%.19s" }} UTC{{ end }}'
            incident_url: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_text{text_id=''%.0f'',annotation=''incident_url''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            status_url: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_link{text_id=''%.0f''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            runbook_url: '@runbookUrl@#kafkacertificateexpired'
        - alert: KafkaHaClusterUnreachable
          expr: max by (@cluster@) (kafka_ha:alert:firing{@clusterSelector,@alertname="KafkaHaClusterUnreachable"})
          labels:
            severity: critical
            component: kafka
          annotations:
            summary: No exporter can reach any broker.
            description: '{{ or @names@ }}: {{ with printf "max by (piece, text) (last_over_time(kafka_ha_alert_description{text_id=''%.0f''}[10m]))" $value | query | sortByLabel "piece" }}{{ range . }}{{ .Labels.text }}{{ end }} (As of {{ first . | value | humanizeTimestamp | printf "%.19s" }} UTC.){{ else }}No exporter can reach any broker. This may be out of date: no exporter has details now. Follow the steps on the exporter''s status page. Keep the brokers'' disks.{{ end }}'
            problem: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''problem''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            ended: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''ended''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            first_steps: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''first_steps''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            caution: Keep the brokers' disks.
            affected: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_text{text_id=''%.0f'',annotation=''affected''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            steps: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_text{text_id=''%.0f'',annotation=''steps''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            steps_at: '{{ range printf "max(last_over_time(kafka_ha_alert_text_timestamp_seconds{text_id=''%.0f''}[10m]))" $value | query }}{{ .Value | humanizeTimestamp | printf "%.19s" }} UTC{{ end }}'
            incident_url: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_text{text_id=''%.0f'',annotation=''incident_url''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            status_url: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_link{text_id=''%.0f''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            runbook_url: '@runbookUrl@#kafkahaclusterunreachable'
        - alert: KafkaQuorumLost
          expr: max by (@cluster@, kind) (kafka_ha:alert:firing{@clusterSelector,@alertname="KafkaQuorumLost"})
          labels:
            severity: critical
            component: quorum
          annotations:
            summary: The quorum is lost.
            description: '{{ or @names@ }}: {{ with printf "max by (piece, text) (last_over_time(kafka_ha_alert_description{text_id=''%.0f''}[10m]))" $value | query | sortByLabel "piece" }}{{ range . }}{{ .Labels.text }}{{ end }} (As of {{ first . | value | humanizeTimestamp | printf "%.19s" }} UTC.){{ else }}The quorum is lost. (kind={{ $labels.kind }}) This may be out of date: no exporter has details now. Follow the steps on the exporter''s status page. Do not restart running brokers unless a step says so.{{ end }}'
            problem: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''problem''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            ended: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''ended''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            first_steps: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''first_steps''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            caution: Do not restart running brokers unless a step says so.
            affected: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_text{text_id=''%.0f'',annotation=''affected''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            steps: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_text{text_id=''%.0f'',annotation=''steps''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            steps_at: '{{ range printf "max(last_over_time(kafka_ha_alert_text_timestamp_seconds{text_id=''%.0f''}[10m]))" $value | query }}{{ .Value | humanizeTimestamp | printf "%.19s" }} UTC{{ end }}'
            incident_url: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_text{text_id=''%.0f'',annotation=''incident_url''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            status_url: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_link{text_id=''%.0f''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            runbook_url: '@runbookUrl@#kafkaquorumlost'
        - alert: KafkaBrokerNotAcceptingConnections
          expr: max by (@cluster@, broker) (kafka_ha:alert:firing{@clusterSelector,@alertname="KafkaBrokerNotAcceptingConnections"})
          labels:
            severity: critical
            component: kafka
          annotations:
            summary: A running broker takes no new connections.
            description: '{{ or @names@ }}: {{ with printf "max by (piece, text) (last_over_time(kafka_ha_alert_description{text_id=''%.0f''}[10m]))" $value | query | sortByLabel "piece" }}{{ range . }}{{ .Labels.text }}{{ end }} (As of {{ first . | value | humanizeTimestamp | printf "%.19s" }} UTC.){{ else }}A running broker takes no new connections. (broker={{ $labels.broker }}) This may be out of date: no exporter has details now. Follow the steps on the exporter''s status page. Run may-stop before you restart another broker.{{ end }}'
            problem: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''problem''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            ended: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''ended''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            first_steps: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''first_steps''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            caution: Run may-stop before you restart another broker.
            affected: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_text{text_id=''%.0f'',annotation=''affected''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            steps: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_text{text_id=''%.0f'',annotation=''steps''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            steps_at: '{{ range printf "max(last_over_time(kafka_ha_alert_text_timestamp_seconds{text_id=''%.0f''}[10m]))" $value | query }}{{ .Value | humanizeTimestamp | printf "%.19s" }} UTC{{ end }}'
            incident_url: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_text{text_id=''%.0f'',annotation=''incident_url''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            status_url: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_link{text_id=''%.0f''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            runbook_url: '@runbookUrl@#kafkabrokernotacceptingconnections'
        - alert: KafkaPartitionsLeaderless
          expr: max by (@cluster@) (kafka_ha:alert:firing{@clusterSelector,@alertname="KafkaPartitionsLeaderless"})
          labels:
            severity: critical
            component: kafka
          annotations:
            summary: Partitions cannot be read or written.
            description: '{{ or @names@ }}: {{ with printf "max by (piece, text) (last_over_time(kafka_ha_alert_description{text_id=''%.0f''}[10m]))" $value | query | sortByLabel "piece" }}{{ range . }}{{ .Labels.text }}{{ end }} (As of {{ first . | value | humanizeTimestamp | printf "%.19s" }} UTC.){{ else }}Partitions cannot be read or written. This may be out of date: no exporter has details now. Follow the steps on the exporter''s status page. Keep the brokers'' disks. Do not change min.insync.replicas unless a step says so.{{ end }}'
            problem: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''problem''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            ended: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''ended''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            first_steps: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''first_steps''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            caution: Keep the brokers' disks. Do not change min.insync.replicas unless a step says so.
            affected: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_text{text_id=''%.0f'',annotation=''affected''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            steps: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_text{text_id=''%.0f'',annotation=''steps''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            steps_at: '{{ range printf "max(last_over_time(kafka_ha_alert_text_timestamp_seconds{text_id=''%.0f''}[10m]))" $value | query }}{{ .Value | humanizeTimestamp | printf "%.19s" }} UTC{{ end }}'
            incident_url: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_text{text_id=''%.0f'',annotation=''incident_url''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            status_url: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_link{text_id=''%.0f''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            runbook_url: '@runbookUrl@#kafkapartitionsleaderless'
        - alert: KafkaPartitionLeadersUnreachable
          expr: max by (@cluster@) (kafka_ha:alert:firing{@clusterSelector,@alertname="KafkaPartitionLeadersUnreachable"})
          labels:
            severity: critical
            component: kafka
          annotations:
            summary: Partitions have not failed over.
            description: '{{ or @names@ }}: {{ with printf "max by (piece, text) (last_over_time(kafka_ha_alert_description{text_id=''%.0f''}[10m]))" $value | query | sortByLabel "piece" }}{{ range . }}{{ .Labels.text }}{{ end }} (As of {{ first . | value | humanizeTimestamp | printf "%.19s" }} UTC.){{ else }}Partitions have not failed over. This may be out of date: no exporter has details now. Follow the steps on the exporter''s status page. Do not restart running brokers unless a step says so.{{ end }}'
            problem: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''problem''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            ended: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''ended''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            first_steps: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''first_steps''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            caution: Do not restart running brokers unless a step says so.
            affected: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_text{text_id=''%.0f'',annotation=''affected''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            steps: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_text{text_id=''%.0f'',annotation=''steps''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            steps_at: '{{ range printf "max(last_over_time(kafka_ha_alert_text_timestamp_seconds{text_id=''%.0f''}[10m]))" $value | query }}{{ .Value | humanizeTimestamp | printf "%.19s" }} UTC{{ end }}'
            incident_url: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_text{text_id=''%.0f'',annotation=''incident_url''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            status_url: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_link{text_id=''%.0f''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            runbook_url: '@runbookUrl@#kafkapartitionleadersunreachable'
        - alert: KafkaAcksAllWritesStalled
          expr: max by (@cluster@) (kafka_ha:alert:firing{@clusterSelector,@alertname="KafkaAcksAllWritesStalled"})
          labels:
            severity: critical
            component: kafka
          annotations:
            summary: Writes with acks=all are stalled.
            description: '{{ or @names@ }}: {{ with printf "max by (piece, text) (last_over_time(kafka_ha_alert_description{text_id=''%.0f''}[10m]))" $value | query | sortByLabel "piece" }}{{ range . }}{{ .Labels.text }}{{ end }} (As of {{ first . | value | humanizeTimestamp | printf "%.19s" }} UTC.){{ else }}Writes with acks=all are stalled. This may be out of date: no exporter has details now. Follow the steps on the exporter''s status page. Do not restart running brokers unless a step says so.{{ end }}'
            problem: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''problem''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            ended: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''ended''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            first_steps: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''first_steps''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            caution: Do not restart running brokers unless a step says so.
            affected: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_text{text_id=''%.0f'',annotation=''affected''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            steps: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_text{text_id=''%.0f'',annotation=''steps''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            steps_at: '{{ range printf "max(last_over_time(kafka_ha_alert_text_timestamp_seconds{text_id=''%.0f''}[10m]))" $value | query }}{{ .Value | humanizeTimestamp | printf "%.19s" }} UTC{{ end }}'
            incident_url: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_text{text_id=''%.0f'',annotation=''incident_url''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            status_url: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_link{text_id=''%.0f''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            runbook_url: '@runbookUrl@#kafkaacksallwritesstalled'
        - alert: KafkaPartitionsUnderMinIsr
          expr: max by (@cluster@) (kafka_ha:alert:firing{@clusterSelector,@alertname="KafkaPartitionsUnderMinIsr"})
          labels:
            severity: critical
            component: kafka
          annotations:
            summary: Partitions are under min ISR and reject writes with acks=all.
            description: '{{ or @names@ }}: {{ with printf "max by (piece, text) (last_over_time(kafka_ha_alert_description{text_id=''%.0f''}[10m]))" $value | query | sortByLabel "piece" }}{{ range . }}{{ .Labels.text }}{{ end }} (As of {{ first . | value | humanizeTimestamp | printf "%.19s" }} UTC.){{ else }}Partitions are under min ISR and reject writes with acks=all. This may be out of date: no exporter has details now. Follow the steps on the exporter''s status page. Do not change min.insync.replicas unless a step says so.{{ end }}'
            problem: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''problem''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            ended: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''ended''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            first_steps: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''first_steps''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            caution: Do not change min.insync.replicas unless a step says so.
            affected: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_text{text_id=''%.0f'',annotation=''affected''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            steps: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_text{text_id=''%.0f'',annotation=''steps''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            steps_at: '{{ range printf "max(last_over_time(kafka_ha_alert_text_timestamp_seconds{text_id=''%.0f''}[10m]))" $value | query }}{{ .Value | humanizeTimestamp | printf "%.19s" }} UTC{{ end }}'
            incident_url: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_text{text_id=''%.0f'',annotation=''incident_url''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            status_url: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_link{text_id=''%.0f''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            runbook_url: '@runbookUrl@#kafkapartitionsunderminisr'
        - alert: KafkaConsumerGroupsStalled
          expr: max by (@cluster@) (kafka_ha:alert:firing{@clusterSelector,@alertname="KafkaConsumerGroupsStalled"})
          labels:
            severity: critical
            component: kafka
          annotations:
            summary: Consumer groups cannot commit or rebalance.
            description: '{{ or @names@ }}: {{ with printf "max by (piece, text) (last_over_time(kafka_ha_alert_description{text_id=''%.0f''}[10m]))" $value | query | sortByLabel "piece" }}{{ range . }}{{ .Labels.text }}{{ end }} (As of {{ first . | value | humanizeTimestamp | printf "%.19s" }} UTC.){{ else }}Consumer groups cannot commit or rebalance. This may be out of date: no exporter has details now. Follow the steps on the exporter''s status page. Do not restart consumers: that can prolong the stall.{{ end }}'
            problem: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''problem''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            ended: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''ended''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            first_steps: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''first_steps''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            caution: 'Do not restart consumers: that can prolong the stall.'
            affected: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_text{text_id=''%.0f'',annotation=''affected''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            steps: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_text{text_id=''%.0f'',annotation=''steps''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            steps_at: '{{ range printf "max(last_over_time(kafka_ha_alert_text_timestamp_seconds{text_id=''%.0f''}[10m]))" $value | query }}{{ .Value | humanizeTimestamp | printf "%.19s" }} UTC{{ end }}'
            incident_url: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_text{text_id=''%.0f'',annotation=''incident_url''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            status_url: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_link{text_id=''%.0f''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            runbook_url: '@runbookUrl@#kafkaconsumergroupsstalled'
        - alert: KafkaControllerUnableToAct
          expr: max by (@cluster@) (kafka_ha:alert:firing{@clusterSelector,@alertname="KafkaControllerUnableToAct"})
          labels:
            severity: critical
            component: kafka
          annotations:
            summary: No controller is able to act.
            description: '{{ or @names@ }}: {{ with printf "max by (piece, text) (last_over_time(kafka_ha_alert_description{text_id=''%.0f''}[10m]))" $value | query | sortByLabel "piece" }}{{ range . }}{{ .Labels.text }}{{ end }} (As of {{ first . | value | humanizeTimestamp | printf "%.19s" }} UTC.){{ else }}No controller is able to act. This may be out of date: no exporter has details now. Follow the steps on the exporter''s status page. Do not restart running brokers unless a step says so.{{ end }}'
            problem: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''problem''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            ended: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''ended''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            first_steps: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''first_steps''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            caution: Do not restart running brokers unless a step says so.
            affected: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_text{text_id=''%.0f'',annotation=''affected''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            steps: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_text{text_id=''%.0f'',annotation=''steps''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            steps_at: '{{ range printf "max(last_over_time(kafka_ha_alert_text_timestamp_seconds{text_id=''%.0f''}[10m]))" $value | query }}{{ .Value | humanizeTimestamp | printf "%.19s" }} UTC{{ end }}'
            incident_url: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_text{text_id=''%.0f'',annotation=''incident_url''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            status_url: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_link{text_id=''%.0f''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            runbook_url: '@runbookUrl@#kafkacontrollerunabletoact'
        - alert: KafkaRecordsTruncated
          expr: |-
            max by (@cluster@, topic) (kafka_ha:alert:firing{@clusterSelector,@alertname="KafkaRecordsTruncated"})
            or 0 * group by (@cluster@, topic) (time() - max_over_time(kafka_ha_last_truncation_timestamp_seconds@{selector}@[1h]) < 3600)
          labels:
            severity: critical
            component: kafka
          annotations:
            summary: Kafka has lost committed records.
            description: '{{ or @names@ }}: {{ with printf "max by (piece, text) (last_over_time(kafka_ha_alert_description{text_id=''%.0f''}[10m]))" $value | query | sortByLabel "piece" }}{{ range . }}{{ .Labels.text }}{{ end }} (As of {{ first . | value | humanizeTimestamp | printf "%.19s" }} UTC.){{ else }}Kafka has lost committed records. (topic={{ $labels.topic }}) If a broker that is down may still have the records, copy its log directory before it starts (on a managed service, ask the provider).{{ end }}'
            problem: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''problem''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            ended: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''ended''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            steps_at: '{{ range printf "max(last_over_time(kafka_ha_alert_text_timestamp_seconds{text_id=''%.0f''}[10m]))" $value | query }}{{ .Value | humanizeTimestamp | printf "%.19s" }} UTC{{ end }}'
            status_url: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_link{text_id=''%.0f''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            runbook_url: '@runbookUrl@#kafkarecordstruncated'
        - alert: KafkaCanaryRecordsLost
          expr: |-
            max by (@cluster@) (kafka_ha:alert:firing{@clusterSelector,@alertname="KafkaCanaryRecordsLost"})
            or 0 * group by (@cluster@) (time() - max_over_time(kafka_ha_last_canary_loss_timestamp_seconds@{selector}@[1h]) < 3600)
          labels:
            severity: critical
            component: kafka
          annotations:
            summary: Kafka has lost canary records that it had acknowledged.
            description: '{{ or @names@ }}: {{ with printf "max by (piece, text) (last_over_time(kafka_ha_alert_description{text_id=''%.0f''}[10m]))" $value | query | sortByLabel "piece" }}{{ range . }}{{ .Labels.text }}{{ end }} (As of {{ first . | value | humanizeTimestamp | printf "%.19s" }} UTC.){{ else }}Kafka has lost canary records that it had acknowledged. If a broker that is down may still have the records, copy its log directory before it starts (on a managed service, ask the provider).{{ end }}'
            problem: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''problem''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            ended: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''ended''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            steps_at: '{{ range printf "max(last_over_time(kafka_ha_alert_text_timestamp_seconds{text_id=''%.0f''}[10m]))" $value | query }}{{ .Value | humanizeTimestamp | printf "%.19s" }} UTC{{ end }}'
            status_url: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_link{text_id=''%.0f''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            runbook_url: '@runbookUrl@#kafkacanaryrecordslost'
        - alert: KafkaLogDirOffline
          expr: max by (@cluster@, broker, log_dir) (kafka_ha:alert:firing{@clusterSelector,@alertname="KafkaLogDirOffline"})
          labels:
            severity: critical
            component: kafka
          annotations:
            summary: A broker has an offline log directory.
            description: '{{ or @names@ }}: {{ with printf "max by (piece, text) (last_over_time(kafka_ha_alert_description{text_id=''%.0f''}[10m]))" $value | query | sortByLabel "piece" }}{{ range . }}{{ .Labels.text }}{{ end }} (As of {{ first . | value | humanizeTimestamp | printf "%.19s" }} UTC.){{ else }}A broker has an offline log directory. (broker={{ $labels.broker }}, log_dir={{ print $labels.log_dir | reReplaceAll "[{]+" "{" }}) This may be out of date: no exporter has details now. Follow the steps on the exporter''s status page. Run may-stop before you restart another broker.{{ end }}'
            problem: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''problem''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            ended: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''ended''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            first_steps: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''first_steps''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            caution: Run may-stop before you restart another broker.
            affected: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_text{text_id=''%.0f'',annotation=''affected''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            steps: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_text{text_id=''%.0f'',annotation=''steps''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            steps_at: '{{ range printf "max(last_over_time(kafka_ha_alert_text_timestamp_seconds{text_id=''%.0f''}[10m]))" $value | query }}{{ .Value | humanizeTimestamp | printf "%.19s" }} UTC{{ end }}'
            incident_url: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_text{text_id=''%.0f'',annotation=''incident_url''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            status_url: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_link{text_id=''%.0f''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            runbook_url: '@runbookUrl@#kafkalogdiroffline'
        - alert: KafkaConsumerGroupBehind
          expr: |-
            max without (alertname, routing_id) (@defaults@
              kafka_ha:alert:firing{@clusterSelector,@alertname="KafkaConsumerGroupBehind"}
              * on (@cluster@, alertname, consumergroup, topic, routing_id) group_right () kafka_ha:alert:labels@{clusterSelector}@
              or on (@cluster@, alertname, consumergroup, topic, routing_id) kafka_ha:alert:firing{@clusterSelector,@alertname="KafkaConsumerGroupBehind"} and on (@cluster@, alertname, consumergroup, topic, routing_id) kafka_ha:alert:active@{clusterSelector}@
            @endDefaults@)
          labels:
            severity: warning
            component: kafka
          annotations:
            summary: A consumer group has high lag.
            description: '{{ or @names@ }}: {{ with printf "max by (piece, text) (last_over_time(kafka_ha_alert_description{text_id=''%.0f''}[10m]))" $value | query | sortByLabel "piece" }}{{ range . }}{{ .Labels.text }}{{ end }} (As of {{ first . | value | humanizeTimestamp | printf "%.19s" }} UTC.){{ else }}A consumer group has high lag. ({{ printf "%.80q" $labels.consumergroup | reReplaceAll "[{]+" "{" }}) This may be out of date: no exporter has details now. The group''s page shows its diagnosis.{{ end }}'
            problem: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''problem''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            ended: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''ended''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            steps_at: '{{ range printf "max(last_over_time(kafka_ha_alert_text_timestamp_seconds{text_id=''%.0f''}[10m]))" $value | query }}{{ .Value | humanizeTimestamp | printf "%.19s" }} UTC{{ end }}'
            group_url: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_link{text_id=''%.0f''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            runbook_url: '@runbookUrl@#kafkaconsumergroupbehind'
        - alert: KafkaRecordsLost
          expr: |-
            max without (alertname, routing_id) (@defaults@
              kafka_ha:alert:firing{@clusterSelector,@alertname="KafkaRecordsLost"}
              * on (@cluster@, alertname, consumergroup, topic, routing_id) group_right () kafka_ha:alert:labels@{clusterSelector}@
              or on (@cluster@, alertname, consumergroup, topic, routing_id) kafka_ha:alert:firing{@clusterSelector,@alertname="KafkaRecordsLost"} and on (@cluster@, alertname, consumergroup, topic, routing_id) kafka_ha:alert:active@{clusterSelector}@
            @endDefaults@)
          labels:
            severity: warning
            component: kafka
          annotations:
            summary: A consumer group may have lost unread records.
            description: '{{ or @names@ }}: {{ with printf "max by (piece, text) (last_over_time(kafka_ha_alert_description{text_id=''%.0f''}[10m]))" $value | query | sortByLabel "piece" }}{{ range . }}{{ .Labels.text }}{{ end }} (As of {{ first . | value | humanizeTimestamp | printf "%.19s" }} UTC.){{ else }}A consumer group may have lost unread records. ({{ printf "%.80q" $labels.consumergroup | reReplaceAll "[{]+" "{" }}) This may be out of date: no exporter has details now. Check what deleted the records, and why the group had not read them.{{ end }}'
            problem: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''problem''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            ended: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''ended''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            steps_at: '{{ range printf "max(last_over_time(kafka_ha_alert_text_timestamp_seconds{text_id=''%.0f''}[10m]))" $value | query }}{{ .Value | humanizeTimestamp | printf "%.19s" }} UTC{{ end }}'
            group_url: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_link{text_id=''%.0f''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            runbook_url: '@runbookUrl@#kafkarecordslost'
        - alert: KafkaHaBlind
          expr: |-
            max by (@cluster@, source) (kafka_ha:alert:firing{@clusterSelector,@alertname="KafkaHaBlind"})
            or 0 * (max by (@cluster@, source) (max_over_time(kafka_ha_source_up{@selector,@source="liveness"}[2m])) == 0)
            and on (@cluster@) max by (@cluster@) (min_over_time(kafka_ha_cluster_reachable@{selector}@[2m])) == 1
          labels:
            severity: critical
            component: exporter
          annotations:
            summary: Brokers respond, but no exporter can read the cluster's state.
            description: '{{ or @names@ }}: {{ with printf "max by (piece, text) (last_over_time(kafka_ha_alert_description{text_id=''%.0f''}[10m]))" $value | query | sortByLabel "piece" }}{{ range . }}{{ .Labels.text }}{{ end }} (As of {{ first . | value | humanizeTimestamp | printf "%.19s" }} UTC.){{ else }}Brokers respond, but no exporter can read the cluster''s state. (source={{ $labels.source }}) This may be out of date: no exporter has details now. Check the exporter''s log and its ACLs.{{ end }}'
            problem: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''problem''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            ended: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''ended''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            steps_at: '{{ range printf "max(last_over_time(kafka_ha_alert_text_timestamp_seconds{text_id=''%.0f''}[10m]))" $value | query }}{{ .Value | humanizeTimestamp | printf "%.19s" }} UTC{{ end }}'
            status_url: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_link{text_id=''%.0f''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            runbook_url: '@runbookUrl@#kafkahablind'
    - name: kafka-ha-kafka
      interval: '@interval@'
      rules:
        - alert: KafkaBrokerDown
          expr: max by (@cluster@, broker) (kafka_ha:alert:firing{@clusterSelector,@alertname="KafkaBrokerDown"})
          labels:
            severity: warning
            component: kafka
          annotations:
            summary: A broker is down.
            description: '{{ or @names@ }}: {{ with printf "max by (piece, text) (last_over_time(kafka_ha_alert_description{text_id=''%.0f''}[10m]))" $value | query | sortByLabel "piece" }}{{ range . }}{{ .Labels.text }}{{ end }} (As of {{ first . | value | humanizeTimestamp | printf "%.19s" }} UTC.){{ else }}A broker is down. (broker={{ $labels.broker }}) This may be out of date: no exporter has details now. Follow the steps on the exporter''s status page. Run may-stop before you restart another broker.{{ end }}'
            problem: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''problem''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            ended: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''ended''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            first_steps: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''first_steps''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            caution: Run may-stop before you restart another broker.
            affected: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_text{text_id=''%.0f'',annotation=''affected''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            steps: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_text{text_id=''%.0f'',annotation=''steps''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            steps_at: '{{ range printf "max(last_over_time(kafka_ha_alert_text_timestamp_seconds{text_id=''%.0f''}[10m]))" $value | query }}{{ .Value | humanizeTimestamp | printf "%.19s" }} UTC{{ end }}'
            incident_url: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_text{text_id=''%.0f'',annotation=''incident_url''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            status_url: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_link{text_id=''%.0f''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            runbook_url: '@runbookUrl@#kafkabrokerdown'
        - alert: KafkaBrokerUnregistered
          expr: max by (@cluster@, broker) (kafka_ha:alert:firing{@clusterSelector,@alertname="KafkaBrokerUnregistered"})
          labels:
            severity: warning
            component: kafka
          annotations:
            summary: A broker is running but not registered.
            description: '{{ or @names@ }}: {{ with printf "max by (piece, text) (last_over_time(kafka_ha_alert_description{text_id=''%.0f''}[10m]))" $value | query | sortByLabel "piece" }}{{ range . }}{{ .Labels.text }}{{ end }} (As of {{ first . | value | humanizeTimestamp | printf "%.19s" }} UTC.){{ else }}A broker is running but not registered. (broker={{ $labels.broker }}) This may be out of date: no exporter has details now. Follow the steps on the exporter''s status page. Run may-stop before you restart another broker.{{ end }}'
            problem: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''problem''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            ended: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''ended''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            first_steps: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''first_steps''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            caution: Run may-stop before you restart another broker.
            affected: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_text{text_id=''%.0f'',annotation=''affected''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            steps: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_text{text_id=''%.0f'',annotation=''steps''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            steps_at: '{{ range printf "max(last_over_time(kafka_ha_alert_text_timestamp_seconds{text_id=''%.0f''}[10m]))" $value | query }}{{ .Value | humanizeTimestamp | printf "%.19s" }} UTC{{ end }}'
            incident_url: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_text{text_id=''%.0f'',annotation=''incident_url''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            status_url: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_link{text_id=''%.0f''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            runbook_url: '@runbookUrl@#kafkabrokerunregistered'
        - alert: KafkaBrokerDegraded
          expr: max by (@cluster@, broker) (kafka_ha:alert:firing{@clusterSelector,@alertname="KafkaBrokerDegraded"})
          labels:
            severity: warning
            component: kafka
          annotations:
            summary: A broker is running but does not work properly.
            description: '{{ or @names@ }}: {{ with printf "max by (piece, text) (last_over_time(kafka_ha_alert_description{text_id=''%.0f''}[10m]))" $value | query | sortByLabel "piece" }}{{ range . }}{{ .Labels.text }}{{ end }} (As of {{ first . | value | humanizeTimestamp | printf "%.19s" }} UTC.){{ else }}A broker is running but does not work properly. (broker={{ $labels.broker }}) This may be out of date: no exporter has details now. Follow the steps on the exporter''s status page. Run may-stop before you stop a broker: it may have the only complete copy of a partition.{{ end }}'
            problem: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''problem''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            ended: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''ended''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            first_steps: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''first_steps''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            caution: 'Run may-stop before you stop a broker: it may have the only complete copy of a partition.'
            affected: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_text{text_id=''%.0f'',annotation=''affected''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            steps: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_text{text_id=''%.0f'',annotation=''steps''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            steps_at: '{{ range printf "max(last_over_time(kafka_ha_alert_text_timestamp_seconds{text_id=''%.0f''}[10m]))" $value | query }}{{ .Value | humanizeTimestamp | printf "%.19s" }} UTC{{ end }}'
            incident_url: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_text{text_id=''%.0f'',annotation=''incident_url''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            status_url: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_link{text_id=''%.0f''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            runbook_url: '@runbookUrl@#kafkabrokerdegraded'
        - alert: KafkaBrokerCrashLooping
          expr: max by (@cluster@, broker) (kafka_ha:alert:firing{@clusterSelector,@alertname="KafkaBrokerCrashLooping"})
          labels:
            severity: warning
            component: kafka
          annotations:
            summary: A broker fails again and again.
            description: '{{ or @names@ }}: {{ with printf "max by (piece, text) (last_over_time(kafka_ha_alert_description{text_id=''%.0f''}[10m]))" $value | query | sortByLabel "piece" }}{{ range . }}{{ .Labels.text }}{{ end }} (As of {{ first . | value | humanizeTimestamp | printf "%.19s" }} UTC.){{ else }}A broker fails again and again. (broker={{ $labels.broker }}) This may be out of date: no exporter has details now. Look for the cause in the logs of the broker and its host. Run may-stop before you restart another broker.{{ end }}'
            problem: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''problem''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            ended: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''ended''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            steps_at: '{{ range printf "max(last_over_time(kafka_ha_alert_text_timestamp_seconds{text_id=''%.0f''}[10m]))" $value | query }}{{ .Value | humanizeTimestamp | printf "%.19s" }} UTC{{ end }}'
            status_url: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_link{text_id=''%.0f''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            runbook_url: '@runbookUrl@#kafkabrokercrashlooping'
        - alert: KafkaPartitionsUnderReplicated
          expr: max by (@cluster@, broker) (kafka_ha:alert:firing{@clusterSelector,@alertname="KafkaPartitionsUnderReplicated"})
          labels:
            severity: warning
            component: kafka
          annotations:
            summary: Replicas stay out of sync although their broker is up.
            description: '{{ or @names@ }}: {{ with printf "max by (piece, text) (last_over_time(kafka_ha_alert_description{text_id=''%.0f''}[10m]))" $value | query | sortByLabel "piece" }}{{ range . }}{{ .Labels.text }}{{ end }} (As of {{ first . | value | humanizeTimestamp | printf "%.19s" }} UTC.){{ else }}Replicas stay out of sync although their broker is up. (broker={{ $labels.broker }}) This may be out of date: no exporter has details now. Follow the steps on the exporter''s status page. Run may-stop before you restart another broker.{{ end }}'
            problem: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''problem''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            ended: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''ended''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            first_steps: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''first_steps''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            caution: Run may-stop before you restart another broker.
            affected: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_text{text_id=''%.0f'',annotation=''affected''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            steps: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_text{text_id=''%.0f'',annotation=''steps''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            steps_at: '{{ range printf "max(last_over_time(kafka_ha_alert_text_timestamp_seconds{text_id=''%.0f''}[10m]))" $value | query }}{{ .Value | humanizeTimestamp | printf "%.19s" }} UTC{{ end }}'
            incident_url: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_text{text_id=''%.0f'',annotation=''incident_url''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            status_url: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_link{text_id=''%.0f''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            runbook_url: '@runbookUrl@#kafkapartitionsunderreplicated'
        - alert: KafkaNoBrokerFailureMargin
          expr: max by (@cluster@) (kafka_ha:alert:firing{@clusterSelector,@alertname="KafkaNoBrokerFailureMargin"})
          labels:
            severity: warning
            component: kafka
          annotations:
            summary: No redundancy is left for another broker failure.
            description: '{{ or @names@ }}: {{ with printf "max by (piece, text) (last_over_time(kafka_ha_alert_description{text_id=''%.0f''}[10m]))" $value | query | sortByLabel "piece" }}{{ range . }}{{ .Labels.text }}{{ end }} (As of {{ first . | value | humanizeTimestamp | printf "%.19s" }} UTC.){{ else }}No redundancy is left for another broker failure. This may be out of date: no exporter has details now. Follow the steps on the exporter''s status page. Do not restart running brokers unless a step says so.{{ end }}'
            problem: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''problem''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            ended: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''ended''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            first_steps: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''first_steps''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            caution: Do not restart running brokers unless a step says so.
            affected: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_text{text_id=''%.0f'',annotation=''affected''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            steps: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_text{text_id=''%.0f'',annotation=''steps''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            steps_at: '{{ range printf "max(last_over_time(kafka_ha_alert_text_timestamp_seconds{text_id=''%.0f''}[10m]))" $value | query }}{{ .Value | humanizeTimestamp | printf "%.19s" }} UTC{{ end }}'
            incident_url: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_text{text_id=''%.0f'',annotation=''incident_url''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            status_url: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_link{text_id=''%.0f''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            runbook_url: '@runbookUrl@#kafkanobrokerfailuremargin'
        - alert: KafkaQuorumNoFailureMargin
          expr: max by (@cluster@, kind) (kafka_ha:alert:firing{@clusterSelector,@alertname="KafkaQuorumNoFailureMargin"})
          labels:
            severity: warning
            component: quorum
          annotations:
            summary: One more voter failure could lose the quorum.
            description: '{{ or @names@ }}: {{ with printf "max by (piece, text) (last_over_time(kafka_ha_alert_description{text_id=''%.0f''}[10m]))" $value | query | sortByLabel "piece" }}{{ range . }}{{ .Labels.text }}{{ end }} (As of {{ first . | value | humanizeTimestamp | printf "%.19s" }} UTC.){{ else }}One more voter failure could lose the quorum. (kind={{ $labels.kind }}) This may be out of date: no exporter has details now. Follow the steps on the exporter''s status page. While a voter is missing, do not restart another.{{ end }}'
            problem: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''problem''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            ended: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''ended''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            first_steps: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''first_steps''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            caution: While a voter is missing, do not restart another.
            affected: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_text{text_id=''%.0f'',annotation=''affected''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            steps: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_text{text_id=''%.0f'',annotation=''steps''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            steps_at: '{{ range printf "max(last_over_time(kafka_ha_alert_text_timestamp_seconds{text_id=''%.0f''}[10m]))" $value | query }}{{ .Value | humanizeTimestamp | printf "%.19s" }} UTC{{ end }}'
            incident_url: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_text{text_id=''%.0f'',annotation=''incident_url''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            status_url: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_link{text_id=''%.0f''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            runbook_url: '@runbookUrl@#kafkaquorumnofailuremargin'
        - alert: KafkaMigrationStuck
          expr: max by (@cluster@, problem) (kafka_ha:alert:firing{@clusterSelector,@alertname="KafkaMigrationStuck"})
          labels:
            severity: warning
            component: kafka
          annotations:
            summary: The migration to KRaft cannot go on.
            description: '{{ or @names@ }}: {{ with printf "max by (piece, text) (last_over_time(kafka_ha_alert_description{text_id=''%.0f''}[10m]))" $value | query | sortByLabel "piece" }}{{ range . }}{{ .Labels.text }}{{ end }} (As of {{ first . | value | humanizeTimestamp | printf "%.19s" }} UTC.){{ else }}The migration to KRaft cannot go on. (problem={{ $labels.problem }}) This may be out of date: no exporter has details now. Follow the steps on the exporter''s status page.{{ end }}'
            problem: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''problem''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            ended: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''ended''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            first_steps: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''first_steps''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            affected: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_text{text_id=''%.0f'',annotation=''affected''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            steps: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_text{text_id=''%.0f'',annotation=''steps''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            steps_at: '{{ range printf "max(last_over_time(kafka_ha_alert_text_timestamp_seconds{text_id=''%.0f''}[10m]))" $value | query }}{{ .Value | humanizeTimestamp | printf "%.19s" }} UTC{{ end }}'
            incident_url: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_text{text_id=''%.0f'',annotation=''incident_url''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            status_url: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_link{text_id=''%.0f''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            runbook_url: '@runbookUrl@#kafkamigrationstuck'
        - alert: KafkaControllerUnstable
          expr: max by (@cluster@) (kafka_ha:alert:firing{@clusterSelector,@alertname="KafkaControllerUnstable"})
          labels:
            severity: warning
            component: quorum
          annotations:
            summary: The controller keeps changing.
            description: '{{ or @names@ }}: {{ with printf "max by (piece, text) (last_over_time(kafka_ha_alert_description{text_id=''%.0f''}[10m]))" $value | query | sortByLabel "piece" }}{{ range . }}{{ .Labels.text }}{{ end }} (As of {{ first . | value | humanizeTimestamp | printf "%.19s" }} UTC.){{ else }}The controller keeps changing. This may be out of date: no exporter has details now. Check the controllers for long pauses, slow disks and packet loss.{{ end }}'
            problem: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''problem''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            ended: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''ended''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            steps_at: '{{ range printf "max(last_over_time(kafka_ha_alert_text_timestamp_seconds{text_id=''%.0f''}[10m]))" $value | query }}{{ .Value | humanizeTimestamp | printf "%.19s" }} UTC{{ end }}'
            status_url: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_link{text_id=''%.0f''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            runbook_url: '@runbookUrl@#kafkacontrollerunstable'
        - alert: KafkaUncleanLeaderElection
          expr: |-
            max by (@cluster@, topic) (kafka_ha:alert:firing{@clusterSelector,@alertname="KafkaUncleanLeaderElection"})
            or 0 * group by (@cluster@, topic) (time() - max_over_time(kafka_ha_last_unclean_election_timestamp_seconds@{selector}@[1h]) < 3600)
          labels:
            severity: warning
            component: kafka
          annotations:
            summary: An unclean leader election took place. Acknowledged records may be lost.
            description: '{{ or @names@ }}: {{ with printf "max by (piece, text) (last_over_time(kafka_ha_alert_description{text_id=''%.0f''}[10m]))" $value | query | sortByLabel "piece" }}{{ range . }}{{ .Labels.text }}{{ end }} (As of {{ first . | value | humanizeTimestamp | printf "%.19s" }} UTC.){{ else }}An unclean leader election took place. Acknowledged records may be lost. (topic={{ $labels.topic }}) If a broker that is down may still have the records, copy its log directory before it starts (on a managed service, ask the provider).{{ end }}'
            problem: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''problem''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            ended: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''ended''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            steps_at: '{{ range printf "max(last_over_time(kafka_ha_alert_text_timestamp_seconds{text_id=''%.0f''}[10m]))" $value | query }}{{ .Value | humanizeTimestamp | printf "%.19s" }} UTC{{ end }}'
            status_url: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_link{text_id=''%.0f''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            runbook_url: '@runbookUrl@#kafkauncleanleaderelection'
        - alert: KafkaControllerDisputed
          expr: max by (@cluster@) (kafka_ha:alert:firing{@clusterSelector,@alertname="KafkaControllerDisputed"})
          labels:
            severity: warning
            component: kafka
          annotations:
            summary: ZooKeeper and the brokers disagree on the controller.
            description: '{{ or @names@ }}: {{ with printf "max by (piece, text) (last_over_time(kafka_ha_alert_description{text_id=''%.0f''}[10m]))" $value | query | sortByLabel "piece" }}{{ range . }}{{ .Labels.text }}{{ end }} (As of {{ first . | value | humanizeTimestamp | printf "%.19s" }} UTC.){{ else }}ZooKeeper and the brokers disagree on the controller. This may be out of date: no exporter has details now. Follow the steps on the exporter''s status page.{{ end }}'
            problem: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''problem''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            ended: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''ended''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            first_steps: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''first_steps''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            affected: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_text{text_id=''%.0f'',annotation=''affected''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            steps: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_text{text_id=''%.0f'',annotation=''steps''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            steps_at: '{{ range printf "max(last_over_time(kafka_ha_alert_text_timestamp_seconds{text_id=''%.0f''}[10m]))" $value | query }}{{ .Value | humanizeTimestamp | printf "%.19s" }} UTC{{ end }}'
            incident_url: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_text{text_id=''%.0f'',annotation=''incident_url''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            status_url: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_link{text_id=''%.0f''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            runbook_url: '@runbookUrl@#kafkacontrollerdisputed'
        - alert: KafkaAddressWrong
          expr: max by (@cluster@, address, problem) (kafka_ha:alert:firing{@clusterSelector,@alertname="KafkaAddressWrong"})
          labels:
            severity: warning
            component: kafka
          annotations:
            summary: An address does not lead to the expected broker.
            description: '{{ or @names@ }}: {{ with printf "max by (piece, text) (last_over_time(kafka_ha_alert_description{text_id=''%.0f''}[10m]))" $value | query | sortByLabel "piece" }}{{ range . }}{{ .Labels.text }}{{ end }} (As of {{ first . | value | humanizeTimestamp | printf "%.19s" }} UTC.){{ else }}An address does not lead to the expected broker. (address={{ $labels.address }}, problem={{ $labels.problem }}) This may be out of date: no exporter has details now. The exporter''s status page shows the cause and the fix.{{ end }}'
            problem: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''problem''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            ended: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''ended''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            steps_at: '{{ range printf "max(last_over_time(kafka_ha_alert_text_timestamp_seconds{text_id=''%.0f''}[10m]))" $value | query }}{{ .Value | humanizeTimestamp | printf "%.19s" }} UTC{{ end }}'
            status_url: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_link{text_id=''%.0f''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            runbook_url: '@runbookUrl@#kafkaaddresswrong'
        - alert: KafkaInternalTopicUnusable
          expr: max by (@cluster@, topic) (kafka_ha:alert:firing{@clusterSelector,@alertname="KafkaInternalTopicUnusable"})
          labels:
            severity: warning
            component: kafka
          annotations:
            summary: An internal topic cannot be created or written, so its clients cannot work.
            description: '{{ or @names@ }}: {{ with printf "max by (piece, text) (last_over_time(kafka_ha_alert_description{text_id=''%.0f''}[10m]))" $value | query | sortByLabel "piece" }}{{ range . }}{{ .Labels.text }}{{ end }} (As of {{ first . | value | humanizeTimestamp | printf "%.19s" }} UTC.){{ else }}An internal topic cannot be created or written, so its clients cannot work. (topic={{ $labels.topic }}) This may be out of date: no exporter has details now. The exporter''s status page shows the cause and the fix.{{ end }}'
            problem: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''problem''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            ended: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''ended''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            steps_at: '{{ range printf "max(last_over_time(kafka_ha_alert_text_timestamp_seconds{text_id=''%.0f''}[10m]))" $value | query }}{{ .Value | humanizeTimestamp | printf "%.19s" }} UTC{{ end }}'
            status_url: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_link{text_id=''%.0f''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            runbook_url: '@runbookUrl@#kafkainternaltopicunusable'
        - alert: KafkaTransactionHanging
          expr: max by (@cluster@) (kafka_ha:alert:firing{@clusterSelector,@alertname="KafkaTransactionHanging"})
          labels:
            severity: warning
            component: kafka
          annotations:
            summary: A hanging transaction blocks consumers.
            description: '{{ or @names@ }}: {{ with printf "max by (piece, text) (last_over_time(kafka_ha_alert_description{text_id=''%.0f''}[10m]))" $value | query | sortByLabel "piece" }}{{ range . }}{{ .Labels.text }}{{ end }} (As of {{ first . | value | humanizeTimestamp | printf "%.19s" }} UTC.){{ else }}A hanging transaction blocks consumers. This may be out of date: no exporter has details now. An abort discards its records, so first confirm it with kafka-transactions.sh find-hanging.{{ end }}'
            problem: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''problem''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            ended: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''ended''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            steps_at: '{{ range printf "max(last_over_time(kafka_ha_alert_text_timestamp_seconds{text_id=''%.0f''}[10m]))" $value | query }}{{ .Value | humanizeTimestamp | printf "%.19s" }} UTC{{ end }}'
            status_url: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_link{text_id=''%.0f''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            runbook_url: '@runbookUrl@#kafkatransactionhanging'
        - alert: KafkaCertificateExpiresSoon
          expr: max by (@cluster@) (kafka_ha:alert:firing{@clusterSelector,@alertname="KafkaCertificateExpiresSoon"})
          labels:
            severity: warning
            component: kafka
          annotations:
            summary: A TLS certificate is overdue for renewal.
            description: '{{ or @names@ }}: {{ with printf "max by (piece, text) (last_over_time(kafka_ha_alert_description{text_id=''%.0f''}[10m]))" $value | query | sortByLabel "piece" }}{{ range . }}{{ .Labels.text }}{{ end }} (As of {{ first . | value | humanizeTimestamp | printf "%.19s" }} UTC.){{ else }}A TLS certificate is overdue for renewal. This may be out of date: no exporter has details now. The exporter''s status page says which certificates to renew.{{ end }}'
            problem: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''problem''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            ended: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''ended''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            steps_at: '{{ range printf "max(last_over_time(kafka_ha_alert_text_timestamp_seconds{text_id=''%.0f''}[10m]))" $value | query }}{{ .Value | humanizeTimestamp | printf "%.19s" }} UTC{{ end }}'
            status_url: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_link{text_id=''%.0f''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            runbook_url: '@runbookUrl@#kafkacertificateexpiressoon'
        - alert: KafkaHaCannotConnect
          expr: max by (@cluster@, broker) (kafka_ha:alert:firing{@clusterSelector,@alertname="KafkaHaCannotConnect"})
          labels:
            severity: warning
            component: exporter
          annotations:
            summary: A broker is running, but no exporter can connect to it.
            description: '{{ or @names@ }}: {{ with printf "max by (piece, text) (last_over_time(kafka_ha_alert_description{text_id=''%.0f''}[10m]))" $value | query | sortByLabel "piece" }}{{ range . }}{{ .Labels.text }}{{ end }} (As of {{ first . | value | humanizeTimestamp | printf "%.19s" }} UTC.){{ else }}A broker is running, but no exporter can connect to it. (broker={{ $labels.broker }}) This may be out of date: no exporter has details now. Follow the steps on the exporter''s status page.{{ end }}'
            problem: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''problem''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            ended: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''ended''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            first_steps: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''first_steps''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            affected: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_text{text_id=''%.0f'',annotation=''affected''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            steps: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_text{text_id=''%.0f'',annotation=''steps''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            steps_at: '{{ range printf "max(last_over_time(kafka_ha_alert_text_timestamp_seconds{text_id=''%.0f''}[10m]))" $value | query }}{{ .Value | humanizeTimestamp | printf "%.19s" }} UTC{{ end }}'
            incident_url: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_text{text_id=''%.0f'',annotation=''incident_url''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            status_url: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_link{text_id=''%.0f''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            runbook_url: '@runbookUrl@#kafkahacannotconnect'
        - alert: KafkaHaCanaryNotWorking
          expr: max by (@cluster@, problem) (kafka_ha:alert:firing{@clusterSelector,@alertname="KafkaHaCanaryNotWorking"})
          labels:
            severity: warning
            component: exporter
          annotations:
            summary: The canary is not set up correctly, so writes are not verified.
            description: '{{ or @names@ }}: {{ with printf "max by (piece, text) (last_over_time(kafka_ha_alert_description{text_id=''%.0f''}[10m]))" $value | query | sortByLabel "piece" }}{{ range . }}{{ .Labels.text }}{{ end }} (As of {{ first . | value | humanizeTimestamp | printf "%.19s" }} UTC.){{ else }}The canary is not set up correctly, so writes are not verified. (problem={{ $labels.problem }}) This may be out of date: no exporter has details now. The exporter''s status page shows the cause and the fix.{{ end }}'
            problem: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''problem''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            ended: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''ended''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            steps_at: '{{ range printf "max(last_over_time(kafka_ha_alert_text_timestamp_seconds{text_id=''%.0f''}[10m]))" $value | query }}{{ .Value | humanizeTimestamp | printf "%.19s" }} UTC{{ end }}'
            status_url: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_link{text_id=''%.0f''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            runbook_url: '@runbookUrl@#kafkahacanarynotworking'
        - alert: KafkaMigrationUnsafe
          expr: max by (@cluster@, problem) (kafka_ha:alert:firing{@clusterSelector,@alertname="KafkaMigrationUnsafe"})
          labels:
            severity: critical
            component: kafka
          annotations:
            summary: The migration to KRaft has put failover or the metadata at risk.
            description: '{{ or @names@ }}: {{ with printf "max by (piece, text) (last_over_time(kafka_ha_alert_description{text_id=''%.0f''}[10m]))" $value | query | sortByLabel "piece" }}{{ range . }}{{ .Labels.text }}{{ end }} (As of {{ first . | value | humanizeTimestamp | printf "%.19s" }} UTC.){{ else }}The migration to KRaft has put failover or the metadata at risk. (problem={{ $labels.problem }}) This may be out of date: no exporter has details now. Follow the steps on the exporter''s status page. Do not restart running brokers unless a step says so.{{ end }}'
            problem: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''problem''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            ended: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''ended''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            first_steps: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''first_steps''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            caution: Do not restart running brokers unless a step says so.
            affected: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_text{text_id=''%.0f'',annotation=''affected''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            steps: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_text{text_id=''%.0f'',annotation=''steps''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            steps_at: '{{ range printf "max(last_over_time(kafka_ha_alert_text_timestamp_seconds{text_id=''%.0f''}[10m]))" $value | query }}{{ .Value | humanizeTimestamp | printf "%.19s" }} UTC{{ end }}'
            incident_url: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_text{text_id=''%.0f'',annotation=''incident_url''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            status_url: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_link{text_id=''%.0f''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            runbook_url: '@runbookUrl@#kafkamigrationunsafe'
        - alert: KafkaNextStepsChanged
          expr: |-
            count_values by (@cluster@) ("steps_id",
              topk by (@cluster@) (1,
                kafka_ha_alert_new_steps_id@{selector}@ > 0
                and topk by (@cluster@, alertname, kind, broker, problem, topic, address, log_dir, consumergroup, source, routing_id) (1, kafka_ha_alert_text_rank@{selector}@)
                and on (@cluster@, alertname, broker) ALERTS{@clusterSelector,@alertstate="firing"}
              )
            )
            * on (@cluster@) group_left () (
              kafka_ha_alert_text_id@{selector}@ and topk by (@cluster@) (1,
                kafka_ha_alert_new_steps_id@{selector}@ > 0
                and topk by (@cluster@, alertname, kind, broker, problem, topic, address, log_dir, consumergroup, source, routing_id) (1, kafka_ha_alert_text_rank@{selector}@)
                and on (@cluster@, alertname, broker) ALERTS{@clusterSelector,@alertstate="firing"}
              )
            )
          labels:
            severity: warning
            component: kafka
          annotations:
            summary: The next steps have changed.
            description: '{{ or @names@ }}: {{ with printf "max by (piece, text) (last_over_time(kafka_ha_alert_description{text_id=''%.0f''}[10m]))" $value | query | sortByLabel "piece" }}{{ range . }}{{ .Labels.text }}{{ end }} (As of {{ first . | value | humanizeTimestamp | printf "%.19s" }} UTC.){{ else }}The next steps have changed. Follow the steps on the exporter''s status page.{{ end }}'
            affected: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_text{text_id=''%.0f'',annotation=''affected''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            steps: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_text{text_id=''%.0f'',annotation=''steps''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            steps_at: '{{ range printf "max(last_over_time(kafka_ha_alert_text_timestamp_seconds{text_id=''%.0f''}[10m]))" $value | query }}{{ .Value | humanizeTimestamp | printf "%.19s" }} UTC{{ end }}'
            incident_url: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_text{text_id=''%.0f'',annotation=''incident_url''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            status_url: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_link{text_id=''%.0f''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            runbook_url: '@runbookUrl@#kafkanextstepschanged'
        - alert: KafkaOutageWorsened
          expr: |-
            max by (@cluster@) (
              kafka_ha:alert:firing@{clusterSelector}@ and on (@cluster@, alertname) ALERTS{@clusterSelector,@alertstate="firing",severity="critical",alertname=~"KafkaHaClusterUnreachable|KafkaQuorumLost|KafkaPartitionsLeaderless"}
              unless present_over_time(kafka_ha:alert:firing{@clusterSelector,@alertname=~"KafkaHaClusterUnreachable|KafkaQuorumLost|KafkaPartitionsLeaderless"}[10m] offset 2m)
              unless (
                kafka_ha:alert:firing{@clusterSelector,@alertname="KafkaPartitionsLeaderless"}
                and on (@cluster@) present_over_time(kafka_ha:alert:firing{@clusterSelector,@alertname="KafkaQuorumLost"}[10m] offset 2m)
              )
            )
            and on (@cluster@) (
              ALERTS{@clusterSelector,@alertstate="firing",severity="critical",component=~"kafka|quorum",consumergroup="",alertname!~"KafkaRecordsTruncated|KafkaCanaryRecordsLost|KafkaUncleanLeaderElection"}
              and ALERTS{@clusterSelector,@alertstate="firing",severity="critical",component=~"kafka|quorum"} offset 10m
            )
            unless on (@cluster@)
            present_over_time(kafka_ha:alert:firing{@clusterSelector,@alertname="KafkaHaClusterUnreachable"}[10m] offset 2m)
            or
            max by (@cluster@) (kafka_ha:alert:firing{@clusterSelector,@alertname=~"KafkaHaClusterUnreachable|KafkaQuorumLost|KafkaPartitionsLeaderless"})
            and on (@cluster@) ALERTS{@clusterSelector,@alertname="KafkaOutageWorsened"}
          labels:
            severity: warning
            component: kafka
          annotations:
            summary: An outage has become worse since its first page.
            description: '{{ or @names@ }}: {{ with printf "max by (piece, text) (last_over_time(kafka_ha_alert_description{text_id=''%.0f''}[10m]))" $value | query | sortByLabel "piece" }}{{ range . }}{{ .Labels.text }}{{ end }} (As of {{ first . | value | humanizeTimestamp | printf "%.19s" }} UTC.){{ else }}An outage has become worse. Follow the steps on the exporter''s status page.{{ end }}'
            affected: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_text{text_id=''%.0f'',annotation=''affected''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            steps: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_text{text_id=''%.0f'',annotation=''steps''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            steps_at: '{{ range printf "max(last_over_time(kafka_ha_alert_text_timestamp_seconds{text_id=''%.0f''}[10m]))" $value | query }}{{ .Value | humanizeTimestamp | printf "%.19s" }} UTC{{ end }}'
            incident_url: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_text{text_id=''%.0f'',annotation=''incident_url''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            status_url: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_link{text_id=''%.0f''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            runbook_url: '@runbookUrl@#kafkaoutageworsened'
    - name: kafka-ha-consumers
      rules:
        - record: kafka_ha:consumergroup_in_use:timestamp_seconds
          expr: |-
            time() * max by (@cluster@, consumergroup) (kafka_ha_consumergroup_in_use@{selector}@)
            or
            max by (@cluster@, consumergroup) (
              last_over_time(kafka_ha:consumergroup_in_use:timestamp_seconds@{clusterSelector}@[1h])
            )
            > time() - 3 * 86400
        - record: kafka_ha:alert:deferred_since
          expr: |-
            (
              kafka_ha:alert:deferred_since@{clusterSelector}@
              or time() * group by (@cluster@, alertname, consumergroup, topic, routing_id, agreement) (kafka_ha_alert_deferred_wait_seconds@{selector}@)
            )
            and on (@cluster@, alertname, consumergroup, topic, routing_id, agreement) (
              kafka_ha_alert_deferred_wait_seconds{@selector,@reason="too_many"}
              or kafka_ha_alert_deferred_wait_seconds{@selector,@reason="unused"}
              and on (@cluster@, consumergroup) kafka_ha:consumergroup_in_use:timestamp_seconds@{clusterSelector}@ > 0
            )
    - name: kafka-ha-batched
      interval: '@interval@'
      rules:
        - alert: KafkaRecordsAboutToBeLost
          expr: |-
            max without (alertname, routing_id) (@defaults@
              kafka_ha:alert:firing{@clusterSelector,@alertname="KafkaRecordsAboutToBeLost"}
              * on (@cluster@, alertname, consumergroup, topic, routing_id) group_right () kafka_ha:alert:labels@{clusterSelector}@
              or on (@cluster@, alertname, consumergroup, topic, routing_id) kafka_ha:alert:firing{@clusterSelector,@alertname="KafkaRecordsAboutToBeLost"} and on (@cluster@, alertname, consumergroup, topic, routing_id) kafka_ha:alert:active@{clusterSelector}@
            @endDefaults@)
          labels:
            severity: warning
            component: kafka
          annotations:
            summary: Retention is about to delete records that a consumer group has not read.
            description: '{{ or @names@ }}: {{ with printf "max by (piece, text) (last_over_time(kafka_ha_alert_description{text_id=''%.0f''}[10m]))" $value | query | sortByLabel "piece" }}{{ range . }}{{ .Labels.text }}{{ end }} (As of {{ first . | value | humanizeTimestamp | printf "%.19s" }} UTC.){{ else }}Retention is about to delete records that a consumer group has not read. ({{ printf "%.80q" $labels.consumergroup | reReplaceAll "[{]+" "{" }}) This may be out of date: no exporter has details now. If the disks have room, raise retention.ms or retention.bytes until the group has caught up.{{ end }}'
            problem: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''problem''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            ended: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''ended''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            steps_at: '{{ range printf "max(last_over_time(kafka_ha_alert_text_timestamp_seconds{text_id=''%.0f''}[10m]))" $value | query }}{{ .Value | humanizeTimestamp | printf "%.19s" }} UTC{{ end }}'
            group_url: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_link{text_id=''%.0f''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            runbook_url: '@runbookUrl@#kafkarecordsabouttobelost'
        - alert: KafkaCommitsBeyondEnd
          expr: |-
            max without (alertname, routing_id) (@defaults@
              kafka_ha:alert:firing{@clusterSelector,@alertname="KafkaCommitsBeyondEnd"}
              * on (@cluster@, alertname, consumergroup, topic, routing_id) group_right () kafka_ha:alert:labels@{clusterSelector}@
              or on (@cluster@, alertname, consumergroup, topic, routing_id) kafka_ha:alert:firing{@clusterSelector,@alertname="KafkaCommitsBeyondEnd"} and on (@cluster@, alertname, consumergroup, topic, routing_id) kafka_ha:alert:active@{clusterSelector}@
            @endDefaults@)
          labels:
            severity: warning
            component: kafka
          annotations:
            summary: A committed offset is beyond the log end. Records were lost.
            description: '{{ or @names@ }}: {{ with printf "max by (piece, text) (last_over_time(kafka_ha_alert_description{text_id=''%.0f''}[10m]))" $value | query | sortByLabel "piece" }}{{ range . }}{{ .Labels.text }}{{ end }} (As of {{ first . | value | humanizeTimestamp | printf "%.19s" }} UTC.){{ else }}A committed offset is beyond the log end. Records were lost. ({{ printf "%.80q" $labels.consumergroup | reReplaceAll "[{]+" "{" }}, topic={{ $labels.topic }}) This may be out of date: no exporter has details now. Check whether the topic was recreated or has lost records. The runbook says how to reset the offsets.{{ end }}'
            problem: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''problem''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            ended: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''ended''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            steps_at: '{{ range printf "max(last_over_time(kafka_ha_alert_text_timestamp_seconds{text_id=''%.0f''}[10m]))" $value | query }}{{ .Value | humanizeTimestamp | printf "%.19s" }} UTC{{ end }}'
            group_url: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_link{text_id=''%.0f''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            runbook_url: '@runbookUrl@#kafkacommitsbeyondend'
        - alert: KafkaPartitionNeverCommitted
          expr: |-
            max without (alertname, routing_id) (@defaults@
              kafka_ha:alert:firing{@clusterSelector,@alertname="KafkaPartitionNeverCommitted"}
              * on (@cluster@, alertname, consumergroup, topic, routing_id) group_right () kafka_ha:alert:labels@{clusterSelector}@
              or on (@cluster@, alertname, consumergroup, topic, routing_id) kafka_ha:alert:firing{@clusterSelector,@alertname="KafkaPartitionNeverCommitted"} and on (@cluster@, alertname, consumergroup, topic, routing_id) kafka_ha:alert:active@{clusterSelector}@
            @endDefaults@)
          labels:
            severity: warning
            component: kafka
          annotations:
            summary: A consumer group has never committed in an assigned partition.
            description: '{{ or @names@ }}: {{ with printf "max by (piece, text) (last_over_time(kafka_ha_alert_description{text_id=''%.0f''}[10m]))" $value | query | sortByLabel "piece" }}{{ range . }}{{ .Labels.text }}{{ end }} (As of {{ first . | value | humanizeTimestamp | printf "%.19s" }} UTC.){{ else }}A consumer group has never committed in an assigned partition. ({{ printf "%.80q" $labels.consumergroup | reReplaceAll "[{]+" "{" }}, topic={{ $labels.topic }}) This may be out of date: no exporter has details now. Check the consumer''s log for a failing record.{{ end }}'
            problem: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''problem''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            ended: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''ended''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            steps_at: '{{ range printf "max(last_over_time(kafka_ha_alert_text_timestamp_seconds{text_id=''%.0f''}[10m]))" $value | query }}{{ .Value | humanizeTimestamp | printf "%.19s" }} UTC{{ end }}'
            group_url: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_link{text_id=''%.0f''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            runbook_url: '@runbookUrl@#kafkapartitionnevercommitted'
        - alert: KafkaHaRemoteLogsNotRead
          expr: max by (@cluster@, address) (kafka_ha:alert:firing{@clusterSelector,@alertname="KafkaHaRemoteLogsNotRead"})
          labels:
            severity: warning
            component: exporter
          annotations:
            summary: The logs of a running server do not reach the exporter.
            description: '{{ or @names@ }}: {{ with printf "max by (piece, text) (last_over_time(kafka_ha_alert_description{text_id=''%.0f''}[10m]))" $value | query | sortByLabel "piece" }}{{ range . }}{{ .Labels.text }}{{ end }} (As of {{ first . | value | humanizeTimestamp | printf "%.19s" }} UTC.){{ else }}The logs of a running server do not reach the exporter. (address={{ $labels.address }}) This may be out of date: no exporter has details now. The exporter''s status page shows the cause and the fix.{{ end }}'
            problem: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''problem''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            ended: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''ended''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            steps_at: '{{ range printf "max(last_over_time(kafka_ha_alert_text_timestamp_seconds{text_id=''%.0f''}[10m]))" $value | query }}{{ .Value | humanizeTimestamp | printf "%.19s" }} UTC{{ end }}'
            status_url: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_link{text_id=''%.0f''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            runbook_url: '@runbookUrl@#kafkaharemotelogsnotread'
    - name: kafka-ha-disks
      rules:
        - alert: KafkaDiskFullSoon
          expr: |-
            max by (@cluster@, broker, log_dir) (kafka_ha_log_dir_usable_bytes@{selector}@ < 0.2 * kafka_ha_log_dir_total_bytes@{selector}@)
            < 0.5 * min by (@cluster@, broker, log_dir) (min_over_time(kafka_ha_log_dir_usable_bytes@{selector}@[1d] offset 4h))
            or
            max by (@cluster@, broker, log_dir) (
              kafka_ha_log_dir_usable_bytes@{selector}@ < 0.5 * kafka_ha_log_dir_total_bytes@{selector}@
              and max_over_time(predict_linear(kafka_ha_log_dir_usable_bytes@{selector}@[6h], 86400)[1h:5m]) < 0
              and max_over_time(predict_linear(kafka_ha_log_dir_usable_bytes@{selector}@[1h], 86400)[1h:5m]) < 0
              and present_over_time(kafka_ha_log_dir_usable_bytes@{selector}@[2h] offset 4h)
            )
            or
            max by (@cluster@, broker, log_dir) (kafka_ha_log_dir_usable_bytes@{selector}@)
            and on (@cluster@, broker, log_dir) kafka_ha_alert_state{@selector,@alertname="KafkaDiskFullSoon"} > 0
            or
            -1 * group by (@cluster@, broker, log_dir) (ALERTS{@clusterSelector,@alertname="KafkaDiskFullSoon",alertstate="firing"})
            unless on (@cluster@, broker, log_dir) (
              kafka_ha_log_dir_usable_bytes@{selector}@ >= 0.5 * kafka_ha_log_dir_total_bytes@{selector}@
              or kafka_ha_log_dir_usable_bytes@{selector}@ and present_over_time(kafka_ha_log_dir_usable_bytes@{selector}@[2h] offset 4h)
            )
            unless (
              group by (@cluster@, broker, log_dir) (ALERTS{@clusterSelector,@alertname="KafkaDiskFullSoon",alertstate="firing"})
              and on (@cluster@, broker) kafka_ha_log_dir_online@{selector}@
              unless on (@cluster@, broker, log_dir) kafka_ha_log_dir_online@{selector}@
            )
            unless on (@cluster@) kafka_ha:cluster:retired@{clusterSelector}@
            unless on (@cluster@, broker) (
              group by (@cluster@, broker) (ALERTS{@clusterSelector,@alertname="KafkaDiskFullSoon",alertstate="firing"})
              and on (@cluster@) (kafka_ha:cluster:healthy@{clusterSelector}@ unless on (@cluster@) present_over_time(kafka_ha:source:blind{@clusterSelector,@source=~"|disks"}[3m]))
              unless on (@cluster@, broker) kafka_ha_log_dir_online@{selector}@
            )
          for: 5m
          keep_firing_for: 15m
          labels:
            severity: warning
            component: kafka
          annotations:
            summary: A broker's disk will be full within a day.
            description: '{{ if lt $value 0.0 }}The volume of {{ print $labels.log_dir | reReplaceAll "[{]+" "{" }} on broker {{ $labels.broker }} of {{ or @names@ }} was filling up. Its current state is unknown.{{ else -}} At the current rate, the volume of {{ print $labels.log_dir | reReplaceAll "[{]+" "{" }} on broker {{ $labels.broker }} of {{ or @names@ }} will be full within a day; {{ $value | humanize1024 }}B are free. The broker then takes the directory offline, or stops. Enlarge the volume, or shorten the retention of the largest topics, which also deletes unread records. On a tiered topic, shorten only the local retention. Leave compacted and internal topics alone. {{- end }}'
            runbook_url: '@runbookUrl@#kafkadiskfullsoon'
    - name: kafka-ha-targets
      interval: '@interval@'
      rules:
        - record: kafka_ha:fleet:down
          expr: |-
            up{@selector,@kafka_cluster=""} == 0
            and on (@exporter@, instance) (present_over_time(kafka_ha_clusters@{selector}@[6h]) or present_over_time(kafka_ha:fleet:down@{selector}@[6h]))
        - record: kafka_ha:cluster:removed
          expr: |-
            0 * (
              last_over_time(kafka_ha:cluster:removed@{clusterSelector}@[6h]) == 1
              and on (@target@) (kafka_ha_cluster_configured@{selector}@ or kafka_ha_cluster_reachable@{selector}@)
            )
            or
            group by (@cluster@) (present_over_time(kafka_ha_cluster_reachable{@selector,@kafka_cluster!=""}[7h]))
            and on (@target@) (
              last_over_time(kafka_ha:cluster:removed@{clusterSelector}@[6h]) == 1
              or
              present_over_time(kafka_ha_cluster_configured@{selector}@[2m])
              unless on (@target@) (
                present_over_time(kafka_ha_cluster_configured@{selector}@[2m]) unless on (@exporter@, instance) kafka_ha_clusters@{selector}@
              )
            )
            unless on (@target@) (kafka_ha_cluster_configured@{selector}@ or kafka_ha_cluster_reachable@{selector}@)
        - record: kafka_ha:cluster:unwatched
          expr: |-
            group by (@cluster@) (
              kafka_ha_cluster_configured@{selector}@ unless on (kafka_cluster, instance) kafka_ha_cluster_reachable@{selector}@
              or up{@selector,@kafka_cluster!=""} and on (@exporter@, instance) kafka_ha:fleet:down@{selector}@
            )
            unless on (@target@) (kafka_ha_cluster_reachable@{selector}@ or kafka_ha:cluster:removed@{clusterSelector}@ == 1)
        - record: kafka_ha:cluster:retired
          expr: |-
            kafka_ha:cluster:removed@{clusterSelector}@ == 1
            or
            group by (@cluster@) (present_over_time(kafka_ha_cluster_reachable@{selector}@[1h] offset 6h))
            unless group by (@cluster@) (present_over_time(kafka_ha_cluster_reachable@{selector}@[6h]))
            or
            group by (@cluster@) (
              present_over_time(kafka_ha_cluster_info{@selector,@cluster_id!=""}[6h]) and on (cluster_id) kafka_ha_cluster_info@{selector}@
            )
            unless group by (@cluster@) (kafka_ha_source_up@{selector}@ or kafka_ha_cluster_info@{selector}@)
            unless on (@target@) kafka_ha:cluster:unwatched@{clusterSelector}@
        - record: kafka_ha:cluster:healthy
          expr: |-
            group by (@cluster@) (kafka_ha_under_replicated_partitions@{selector}@ == 0 and kafka_ha_under_replicated_partitions@{selector}@ offset 2m == 0)
            unless max by (@cluster@) (kafka_ha_leaderless_partitions@{selector}@) > 0
            unless max by (@cluster@) (kafka_ha_controller_up@{selector}@) == 0
            unless on (@cluster@) max by (@cluster@, broker) (kafka_ha_broker_up@{selector}@) == 0
        - record: kafka_ha:source:blind
          expr: |-
            (
              group by (@cluster@) (present_over_time(kafka_ha_cluster_reachable@{selector}@[6h]))
              unless max by (@cluster@) (kafka_ha_cluster_reachable@{selector}@) == 1
              unless kafka_ha:cluster:retired@{clusterSelector}@
            )
            or
            1 + (max by (@cluster@, source) (kafka_ha_source_up{@selector,@source=~"topology|offsets|groups|transactions|disks|znodes"}) == 0)
            or
            group by (@cluster@, source) (kafka_ha_source_up{@selector,@source=~"groups|transactions"})
            and on (@cluster@) min by (@cluster@) (kafka_ha_unavailable_partitions@{selector}@) > 0
        - record: kafka_ha:exporter:down
          expr: |-
            label_replace(kafka_ha:fleet:down@{selector}@, "scope", "fleet", "", "")
            or on (@cluster@, instance)
            up@{selector}@ == 0
            and on (@exporter@, instance) (
              present_over_time(kafka_ha_cluster_reachable@{selector}@[6h])
              or present_over_time(kafka_ha:exporter:down@{selector}@[6h])
              or kafka_ha_clusters@{selector}@
              or up{@selector,@job=~".*kafka-ha.*"}
            )
            unless (
              up{@selector,@kafka_cluster!=""}
              and on (@exporter@, cluster, instance) up{@selector,@kafka_cluster=""} == 0
              or
              up{@selector,@kafka_cluster!=""}
              and on (@exporter@, instance) kafka_ha_clusters@{selector}@
              unless on (@target@, instance) kafka_ha_cluster_configured@{selector}@
            )
            unless (
              (
                up@{selector}@ and on (@target@) kafka_ha_trouble_planned@{selector}@
                or
                up{@selector,@kafka_cluster=""} and on (@exporter@, instance) (
                  present_over_time(kafka_ha_cluster_reachable@{selector}@[6h]) and on (@cluster@) kafka_ha_trouble_planned@{selector}@
                )
              )
              unless on (@target@, instance) ALERTS{@clusterSelector,@alertname="KafkaHaExporterDown",alertstate="firing"}
            )
        - alert: KafkaHaExporterDown
          expr: kafka_ha:exporter:down@{selector}@
          for: 75s
          labels:
            severity: warning
            component: exporter
          annotations:
            summary: Prometheus cannot scrape an exporter.
            description: 'The exporter at {{ $labels.instance }} ({{ $labels.job }}) cannot be scraped{{ with $labels.kafka_cluster }} for {{ . }}{{ end }}. {{- if printf "kafka_ha_clusters{job=%q,namespace=%q,instance=%q}" $labels.job (or $labels.namespace "") $labels.instance | query }} The process responds, so check its log for errors about this cluster. {{- else }} It responds even when Kafka is down, so check its process, host and network.{{ end }} {{- with printf "last_over_time(kafka_ha_clusters{job=%q,namespace=%q,instance=%q}[6h]) unless kafka_ha_clusters" $labels.job (or $labels.namespace "") $labels.instance | query }} Clusters that it watched: {{ (first .).Value }}.{{ else }}{{ if not $labels.kafka_cluster }}{{ with printf "topk(5, group by (kafka_cluster) (present_over_time(kafka_ha_cluster_reachable{job=%q,namespace=%q,instance=%q,kafka_cluster!=''''}[6h])))" $labels.job (or $labels.namespace "") $labels.instance | query | sortByLabel "kafka_cluster" }} It watched{{ range $i, $_ := . }}{{ if $i }},{{ end }} {{ .Labels.kafka_cluster }}{{ end }}.{{ end }}{{ end }}{{ end }}'
            runbook_url: '@runbookUrl@#kafkahaexporterdown'
    - name: kafka-ha-exporter
      rules:
        - alert: KafkaHaNoExporter
          expr: |-
            (
              group by (@cluster@) (present_over_time(kafka_ha_cluster_reachable@{selector}@[6h]))
              unless group by (@cluster@) (kafka_ha_cluster_reachable@{selector}@)
              unless on (@cluster@) (
                present_over_time(kafka_ha_cluster_info{@selector,@cluster_id!=""}[6h])
                and on (cluster_id) kafka_ha_cluster_info@{selector}@
              )
              unless kafka_ha:cluster:removed@{clusterSelector}@ == 1
            )
            or on (@target@) kafka_ha:cluster:unwatched@{clusterSelector}@
            or on (@exporter@) (
              group by (@exporter@) (kafka_ha:exporter:down@{selector}@)
              unless on (@exporter@) present_over_time(kafka_ha_cluster_reachable@{selector}@[6h])
            )
          for: 3m
          labels:
            severity: critical
            component: exporter
          annotations:
            summary: No exporter is watching the cluster.
            description: '{{ $at := printf "@matchers@" @values@ -}} Prometheus cannot scrape any exporter of {{ or @names@ }}, so its other alerts cannot begin or resolve. {{- with printf "group by (alertname) (last_over_time(ALERTS{alertname=~\"Kafka.+\",alertname!~\"KafkaHa(ExporterDown|NoExporter)\",alertstate=\"firing\",%s}[15m]))" $at | query | sortByLabel "alertname" }} Fired in the last 15 minutes, and may have resolved:{{ range $i, $one := . }}{{ if $i }},{{ end }} {{ .Labels.alertname }}{{ end }}.{{ end }} {{- with printf "kafka_ha_cluster_configured{job=%q,namespace=%q,kafka_cluster=%q}" (or $labels.job "") (or $labels.namespace "") (or $labels.kafka_cluster "") | query }} {{ (first .).Labels.instance }} is running and lists this cluster: check its log, and that Prometheus scrapes the targets of its /sd. {{- else }} Start an exporter.{{ end }}'
            runbook_url: '@runbookUrl@#kafkahanoexporter'
        - alert: KafkaHaNoDecisions
          expr: |-
            group by (@cluster@) (last_over_time(kafka_ha_cluster_reachable@{selector}@[2m]))
            unless on (@cluster@) last_over_time(kafka_ha_alert_all_checked@{selector}@[2m])
          for: 2m
          labels:
            severity: critical
            component: exporter
          annotations:
            summary: No exporter of the cluster decides alerts, so an outage would go unnoticed.
            description: Prometheus gets no kafka_ha_alert_* series for {{ or @names@ }}, so alerts about brokers, partitions and the quorum cannot fire. Upgrade its exporters, or use the rules of their release. If they are current, check that no relabeling drops these series.
            runbook_url: '@runbookUrl@#kafkahanodecisions'
        - alert: KafkaHaExporterOutdated
          expr: |-
            group by (@cluster@, instance) (last_over_time(kafka_ha_cluster_reachable@{selector}@[2m]))
            unless on (@cluster@, instance) last_over_time(kafka_ha_alert_all_checked@{selector}@[2m])
            and on (@cluster@) last_over_time(kafka_ha_alert_all_checked@{selector}@[2m])
            or
            group by (@cluster@, instance) (last_over_time(kafka_ha_alert_all_checked{@selector,@alertname="KafkaRecordsLost"}[2m]))
            unless on (@cluster@, instance) last_over_time(kafka_ha_alert_all_checked{@selector,@alertname="KafkaCommitsBeyondEnd"}[2m])
          for: 15m
          labels:
            severity: warning
            component: exporter
          annotations:
            summary: An exporter is older than the alert rules.
            description: The exporter {{ $labels.instance }} of {{ or @names@ }} does not decide every alert, so the rules miss faults that only it sees. Upgrade it.
            runbook_url: '@runbookUrl@#kafkahaexporteroutdated'
        - alert: KafkaHaClustersMixed
          expr: |-
            count by (@cluster@) (
              group by (@cluster@, cluster_id) (last_over_time(kafka_ha_cluster_info{@selector,@cluster_id!=""}[2m]))
            ) > 1
            or
            -1 * group by (@cluster@) (ALERTS{@clusterSelector,@alertname="KafkaHaClustersMixed",alertstate="firing"})
            and on (@cluster@) present_over_time(kafka_ha:source:blind{@clusterSelector,@source=~""}[3m])
          for: 15m
          labels:
            severity: warning
            component: exporter
          annotations:
            summary: Several clusters have the same labels and hide each other's alerts.
            description: '{{ if lt $value 0.0 }}Several clusters had the labels of {{ or @names@ }}. Their current state is unknown.{{ else -}} {{ $value }} clusters have the labels of {{ or @names@ }}, so a healthy broker in one cluster hides a failed broker with the same id in another. Give each cluster its own name: --kafka.labels kafka_cluster=NAME. {{- end }}'
            runbook_url: '@runbookUrl@#kafkahaclustersmixed'
        - alert: KafkaHaReplicaMissing
          expr: kafka_ha:replica:expected unless on (namespace, service) up
          for: 10m
          labels:
            severity: warning
            component: exporter
          annotations:
            summary: Prometheus has no target for an exporter replica.
            description: Prometheus has no target for the exporter {{ $labels.service }} in the namespace {{ $labels.namespace }}. Check whether its pod is Pending or missing. If the pod runs, check that Prometheus selects its ServiceMonitor.
            runbook_url: '@runbookUrl@#kafkahareplicamissing'
        - alert: KafkaHaNeverScraped
          expr: absent_over_time(kafka_ha_cluster_reachable@{selector}@[6h])
          for: 30m
          labels:
            severity: warning
            component: exporter
          annotations:
            summary: Prometheus has these alert rules, but scrapes no kafka-ha-exporter.
            description: This Prometheus has scraped no kafka-ha-exporter for 6 hours, so no Kafka alert can fire. Add the exporter to the scrape configuration. If this Prometheus is not meant to monitor Kafka, remove the rules.
            runbook_url: '@runbookUrl@#kafkahaneverscraped'
        - alert: KafkaHaSourceStale
          expr: |-
            (
              max without (source) (last_over_time(kafka_ha_source_last_success_timestamp_seconds@{selector}@[2m]))
              - ignoring (source) group_right ()
              (last_over_time(kafka_ha_source_last_success_timestamp_seconds@{selector}@[2m]) > 0)
              > last_over_time(kafka_ha_source_max_age_seconds@{selector}@[2m])
              < 86400
            )
            unless on (@cluster@)
            max by (@cluster@) (last_over_time(kafka_ha_controller_up@{selector}@[2m])) == 0
            or on (@cluster@, instance, source)
            -1 * max without (alertname, alertstate, severity) (
              ALERTS{@clusterSelector,@alertname="KafkaHaSourceStale",alertstate="firing"} and on (@cluster@, instance, source) kafka_ha_source_up@{selector}@ == 0
              or ALERTS{@clusterSelector,@alertname="KafkaHaSourceStale",alertstate="firing"}
              and on (@exporter@, instance) up@{selector}@ == 0
              unless on (@target@, instance) up@{selector}@ == 1
              unless on (@cluster@) kafka_ha:cluster:removed@{clusterSelector}@ == 1
            )
          for: 2m
          labels:
            severity: warning
            component: exporter
          annotations:
            summary: An exporter's source is stale.
            description: '{{ if lt $value 0.0 }}Source {{ $labels.source }} of {{ $labels.instance }}{{ with $labels.kafka_cluster }} ({{ . }}){{ end }} has not recovered. Check that exporter''s log.{{ else -}} {{ $at := printf "@matchers@" @values@ -}} Source {{ $labels.source }} of {{ $labels.instance }}{{ with $labels.kafka_cluster }} ({{ . }}){{ end }} last returned usable data {{ $value | humanizeDuration }} ago. The metrics that depend on it are absent. {{- range printf "topk(1, sum by (target, reason) (increase(kafka_ha_source_errors_total{source=%q,instance=%q,%s}[5m])) > 0)" $labels.source $labels.instance $at | query }} Reason: {{ .Labels.reason | reReplaceAll "_" " " | reReplaceAll "^(refused|closed|timeout)$" "connection $1" | reReplaceAll "^(tls|auth|protocol|dns)$" "$1 error" }}{{ with .Labels.target }} at {{ . }}{{ end }}.{{ end }} Check the exporter''s log. {{- end }}'
            runbook_url: '@runbookUrl@#kafkahasourcestale'
        - alert: KafkaHaLogNotRead
          expr: |-
            count by (@cluster@, instance) (last_over_time(kafka_ha_log_file_up{@selector,@log_origin=""}[2m]) == 0) > 0
            or -1 * group by (@cluster@, instance) (ALERTS{@clusterSelector,@alertname="KafkaHaLogNotRead",alertstate="firing"})
            and on (@exporter@, instance) up@{selector}@ == 0
            unless on (@target@, instance) up@{selector}@ == 1
            unless on (@cluster@) kafka_ha:cluster:removed@{clusterSelector}@ == 1
          for: 5m
          labels:
            severity: warning
            component: exporter
          annotations:
            summary: An exporter cannot read log files.
            description: '{{ if lt $value 0.0 }}{{ $labels.instance }}{{ with $labels.kafka_cluster }} ({{ . }}){{ end }} could not read logs that it follows, and is down now.{{ else -}} {{ $at := printf "@matchers@" @values@ -}} {{ $labels.instance }}{{ with $labels.kafka_cluster }} ({{ . }}){{ end }} cannot read some of the log files that it follows: {{ $value }} {{- with printf "topk(3, kafka_ha_log_file_up{instance=%q,%s} == 0)" $labels.instance $at | query | sortByLabel "file" }} ({{ range $i, $one := . }}{{ if $i }}, {{ end }}{{ .Labels.file | reReplaceAll "[{]+" "{" }}{{ end }}){{ end }}. Correct the path or the permissions. The exporter''s log has the error. {{- end }}'
            runbook_url: '@runbookUrl@#kafkahalognotread'
        - alert: KafkaHaLogsBehind
          expr: |-
            sum by (@cluster@, instance) (last_over_time(kafka_ha_log_file_lag_bytes@{selector}@[2m])) > 10e6
            or -1 * group by (@cluster@, instance) (ALERTS{@clusterSelector,@alertname="KafkaHaLogsBehind",alertstate="firing"})
            and on (@exporter@, instance) up@{selector}@ == 0
            unless on (@target@, instance) up@{selector}@ == 1
            unless on (@cluster@) kafka_ha:cluster:removed@{clusterSelector}@ == 1
          for: 5m
          labels:
            severity: warning
            component: exporter
          annotations:
            summary: An exporter cannot keep up with the logs that it follows.
            description: '{{ if lt $value 0.0 }}{{ $labels.instance }}{{ with $labels.kafka_cluster }} ({{ . }}){{ end }} could not keep up with the logs that it follows, and is down now.{{ else -}} {{ $labels.instance }}{{ with $labels.kafka_cluster }} ({{ . }}){{ end }} has {{ $value | humanize1024 }}B of unread logs. Events are counted late, and are lost if rotation deletes them first. Give the exporter more CPU, or find out what fills the logs. {{- end }}'
            runbook_url: '@runbookUrl@#kafkahalogsbehind'
        - alert: KafkaHaStateFileUnusable
          expr: |-
            min by (@cluster@, instance) (last_over_time(kafka_ha_state_file_up@{selector}@[2m])) == 0
            or -1 * group by (@cluster@, instance) (ALERTS{@clusterSelector,@alertname="KafkaHaStateFileUnusable",alertstate="firing"})
            and on (@exporter@, instance) up@{selector}@ == 0
            unless on (@target@, instance) up@{selector}@ == 1
            unless on (@cluster@) kafka_ha:cluster:removed@{clusterSelector}@ == 1
          for: 5m
          labels:
            severity: warning
            component: exporter
          annotations:
            summary: An exporter cannot use its state file.
            description: '{{ $labels.instance }}{{ with $labels.kafka_cluster }} ({{ . }}){{ end }} does not save its state. After a restart in an outage it would not know which broker to start first. Its status page and its log show the file, the cause and the fix.'
            runbook_url: '@runbookUrl@#kafkahastatefileunusable'
        - alert: KafkaHaConfigReloadFailed
          expr: |-
            min by (@cluster@, instance) (last_over_time(kafka_ha_config_last_reload_successful@{selector}@[2m])) == 0
            or -1 * group by (@cluster@, instance) (ALERTS{@clusterSelector,@alertname="KafkaHaConfigReloadFailed",alertstate="firing"})
            and on (@exporter@, instance) up@{selector}@ == 0
            unless on (@target@, instance) up@{selector}@ == 1
          for: 5m
          labels:
            severity: warning
            component: exporter
          annotations:
            summary: An exporter could not reload its configuration.
            description: The exporter at {{ $labels.instance }} ({{ or $labels.kafka_cluster $labels.job }}) rejected its new configuration{{ if lt $value 0.0 }}, and is down now{{ else }} and still uses the previous one{{ end }}. It may not start with this configuration. Its log has the error.
            runbook_url: '@runbookUrl@#kafkahaconfigreloadfailed'
    - name: kafka-ha-deprecated
      rules:
        - record: kafka_ha:runbooks:info
          expr: vector(1)
          labels:
            url: '@runbookUrl@'
        - record: kafka_ha:exporter_trouble:overdue
          expr: |-
            kafka_ha_trouble_overdue@{selector}@
            unless (
              kafka_ha_trouble_overdue@{selector}@ == 1
              and on (@cluster@, trouble, broker, kind) present_over_time(kafka_ha_trouble_planned@{selector}@[2m])
              unless present_over_time(kafka_ha_trouble_planned@{selector}@[2m])
            )
        - record: kafka_ha:trouble:overdue
          expr: |-
            (
              max by (@cluster@, trouble, broker, kind) (
                kafka_ha:exporter_trouble:overdue{trouble=~"leaderless|under_min_isr|broker_unregistered|writes_stalled|broker_degraded|under_replicated"}
              ) == 1
              or
              min by (@cluster@, trouble, broker, kind) (
                kafka_ha:exporter_trouble:overdue{trouble!~"leaderless|under_min_isr|broker_unregistered|writes_stalled|broker_degraded|under_replicated"}
              ) == 1
              or
              max by (@cluster@, trouble, broker, kind) (kafka_ha_trouble_seconds@{selector}@ unless kafka_ha_trouble_overdue@{selector}@)
              >= 60
              or
              min by (@cluster@, trouble, broker, kind) (kafka_ha_trouble_seconds{@selector,@trouble="broker_down"}) > 0
              and present_over_time(kafka_ha:trouble:overdue{@clusterSelector,@trouble="broker_down"}[90s])
              unless on (@cluster@, trouble, broker, kind) kafka_ha_trouble_planned@{selector}@
              or
              kafka_ha:trouble:overdue@{clusterSelector}@
              unless on (@cluster@) kafka_ha:cluster:retired@{clusterSelector}@
              unless (
                kafka_ha:trouble:overdue{@clusterSelector,@broker!=""}
                and on (@cluster@) (
                  kafka_ha_source_up{@selector,@source="topology"} == 1 and on (@cluster@, instance) kafka_ha_broker_expected@{selector}@
                )
                unless on (@cluster@, broker) present_over_time(kafka_ha_broker_expected@{selector}@[2m])
              )
              unless (
                kafka_ha:trouble:overdue@{clusterSelector}@
                and on (@cluster@) kafka_ha:cluster:healthy@{clusterSelector}@
                unless on (@cluster@, trouble, broker, kind) present_over_time(kafka_ha_trouble_seconds@{selector}@[5m])
                unless (kafka_ha:trouble:overdue{@clusterSelector,@trouble="writes_stalled"} and on (@cluster@) kafka_ha_source_up{@selector,@source="offsets"})
                unless (kafka_ha:trouble:overdue{@clusterSelector,@kind="zookeeper"} and on (@cluster@) kafka_ha_source_up{@selector,@source="zookeeper"})
                unless (
                  kafka_ha:trouble:overdue{@clusterSelector,@trouble=~"quorum_lost|controller_down",kind!="zookeeper"}
                  and on (@cluster@) kafka_ha_source_up{@selector,@source="quorum"}
                )
              )
            )
            unless (
              min by (@cluster@, trouble, broker, kind) (kafka_ha_trouble_seconds{@selector,@trouble!~"leaderless|under_min_isr|broker_unregistered|writes_stalled|broker_degraded|under_replicated"})
              == 0
              or
              max by (@cluster@, trouble, broker, kind) (kafka_ha_trouble_seconds@{selector}@) == 0
              unless max by (@cluster@, trouble, broker, kind) (
                last_over_time(kafka_ha_trouble_seconds{@selector,@trouble=~"writes_stalled|broker_degraded"}[2m])
              ) > 0
            )
        - record: kafka_ha:next_step:info
          expr: |-
            label_replace(label_replace(label_replace(label_replace(label_replace(label_replace(label_join(
              label_replace(label_replace(label_replace(label_replace(
                max by (@cluster@, order, action, kind, target, reason) (
                  kafka_ha_next_step@{selector}@
                  and on (@cluster@, instance) topk by (@cluster@) (
                    1,
                    sum by (@cluster@, instance) (
                      kafka_ha_broker_up@{selector}@ + 0.01 or 0.001 * kafka_ha_trouble_planned@{selector}@ or 0 * kafka_ha_next_step@{selector}@
                    )
                  )
                ),
                "step", "Step $1:", "order", "(.+)"),
                "reason", "$1 $2", "reason", "(.+)_(.+)"),
                "reason", "$1 $2", "reason", "(.+)_(.+)"),
                "why", "($1)", "reason", "(.+)"),
              "step", " ", "step", "action", "kind", "target", "why"),
              "step", "$1: wait for $2", "step", "(.+?): wait (.+)"),
              "step", "$1: make room on $2", "step", "(.+?): make_room (.+)"),
              "step", "$1: bring back $2", "step", "(.+?): bring_back (.+)"),
              "step", "$1: replace the controller, $2", "step", "(.+?): replace_controller (.+)"),
              "step", "$1: check $2", "step", "(.+?): check_broker (.+)"),
              "step", "$1: $2 the $3 of $4", "step", "(.+?): (check|replace|remove|raise|elect|reorder)_(.+?) (.+)")
            or
            label_replace(
              max by (@cluster@, broker) (kafka_ha_broker_up@{selector}@) == 0
              unless on (@cluster@) kafka_ha_trouble_overdue@{selector}@,
              "step", "Broker $1 is down", "broker", "(.+)")
        - record: kafka_ha:advice:info
          expr: |-
            max by (@cluster@, advice) (
              kafka_ha_advice_info@{selector}@
              and on (@cluster@, instance) topk by (@cluster@) (
                1,
                sum by (@cluster@, instance) (
                  kafka_ha_broker_up@{selector}@ + 0.01 or 0.001 * kafka_ha_trouble_planned@{selector}@ or 0 * kafka_ha_advice_info@{selector}@
                )
              )
            )
        - record: kafka_ha:topic:truncated
          expr: group by (@cluster@, topic) (increase(kafka_ha_truncated_records_total@{selector}@[5m]) > 0)
        - record: kafka_ha:consumergroup_last_use:timestamp_seconds
          expr: |-
            time() + 0 * (
              group by (@cluster@, consumergroup) (
                kafka_consumergroup_members@{selector}@ > 0
                or
                max by (@cluster@, consumergroup, topic) (kafka_consumergroup_current_offset_sum@{selector}@)
                !=
                max by (@cluster@, consumergroup, topic) (kafka_consumergroup_current_offset_sum@{selector}@ offset 15m)
              )
              and
              group by (@cluster@, consumergroup) (kafka_consumergroup_current_offset_sum@{selector}@ offset 15m)
            )
            or
            max by (@cluster@, consumergroup) (
              last_over_time(kafka_ha:consumergroup_last_use:timestamp_seconds@{clusterSelector}@[1h])
            )
            > time() - 3 * 86400
        - record: kafka_ha:consumergroup_topic:given_up
          expr: max by (@cluster@, consumergroup, topic) (max_over_time(kafka_ha_consumergroup_assigned_partitions@{selector}@[10m])) == 0
        - record: kafka_ha:consumergroup_topic:labels
          expr: |-
            topk by (@cluster@, consumergroup, topic) (1,
              kafka_ha:consumergroup_topic:labels@{clusterSelector}@
              and on (@cluster@, consumergroup, topic, routing_id) present_over_time(kafka_ha_alert_topic_labels@{selector}@[3m])
              or on (@cluster@, consumergroup, topic)
              group without (@replica@) (kafka_ha_alert_topic_labels@{selector}@)
              or on (@cluster@, consumergroup, topic)
              kafka_ha:consumergroup_topic:labels@{clusterSelector}@
              and on (@cluster@) present_over_time(kafka_ha:source:blind{@clusterSelector,@source=~"|topology|offsets|groups"}[3m])
            )
        - record: kafka_ha:consumergroup_topic:retention_used
          expr: |-
            max by (@cluster@, consumergroup, topic) (
              last_over_time(kafka_ha_consumergroup_retention_used_ratio@{selector}@[2m]) > 0.8
              unless last_over_time(kafka_ha_consumergroup_lag_seconds@{selector}@[2m]) < 7200
              unless on (@cluster@, instance, consumergroup) max by (@cluster@, instance, consumergroup) (last_over_time(kafka_ha_consumergroup_lag_seconds@{selector}@[2m])) < 7200
              unless on (@cluster@, consumergroup, topic) kafka_ha:consumergroup_topic:given_up@{clusterSelector}@
              and on (@cluster@, instance, topic, partition) (
                last_over_time(kafka_topic_partition_current_offset@{selector}@[2m])
                - (last_over_time(kafka_topic_partition_oldest_offset@{selector}@[2m]) > 0)
                >= 1000
              )
            )
            and on (@cluster@, consumergroup) kafka_ha:consumergroup_last_use:timestamp_seconds@{clusterSelector}@
        - record: kafka_ha:consumergroup_topic:beyond_end
          expr: |-
            count by (@cluster@, consumergroup, topic) (
              max by (@cluster@, consumergroup, topic, partition) (last_over_time(kafka_consumergroup_lag@{selector}@[2m])) < 0
            )
            and on (@cluster@, consumergroup) kafka_ha:consumergroup_last_use:timestamp_seconds@{clusterSelector}@
            unless on (@cluster@, consumergroup, topic) kafka_ha:consumergroup_topic:given_up@{clusterSelector}@
        - record: kafka_ha:consumergroup_topic:never_committed
          expr: |-
            count by (@cluster@, consumergroup, topic) (
              max by (@cluster@, consumergroup, topic, partition) (
                kafka_ha_consumergroup_uncommitted_records@{selector}@
                and kafka_ha_consumergroup_uncommitted_records@{selector}@ offset 20m
                and kafka_ha_consumergroup_uncommitted_records@{selector}@ offset 40m
                and kafka_ha_consumergroup_uncommitted_records@{selector}@ offset 1h
                and on (@cluster@, instance, topic, partition)
                (kafka_topic_partition_current_offset@{selector}@ offset 30m > kafka_topic_partition_current_offset@{selector}@ offset 1h)
              )
            )
            and on (@cluster@, consumergroup, topic) kafka_consumergroup_current_offset_sum@{selector}@
  plain:
    - name: kafka-ha-outage
      interval: '@interval@'
      rules:
        - alert: KafkaCertificateExpired
          expr: |-
            max by (@cluster@) (
              kafka_ha_alert_firing_text_id{@selector,@alertname="KafkaCertificateExpired"} or last_over_time(kafka_ha_alert_firing{@selector,@alertname="KafkaCertificateExpired"}[5m])
            ) > 0
          labels:
            severity: critical
            component: kafka
          annotations:
            summary: A server's TLS certificate is not valid, so new connections fail.
            description: '{{ or @names@ }}: {{ with printf "max by (piece, text) (last_over_time(kafka_ha_alert_description{text_id=''%.0f''}[10m]))" $value | query | sortByLabel "piece" }}{{ range . }}{{ .Labels.text }}{{ end }} (As of {{ first . | value | humanizeTimestamp | printf "%.19s" }} UTC.){{ else }}A server''s TLS certificate is not valid, so new connections fail. This may be out of date: no exporter has details now. Follow the steps on the exporter''s status page.{{ end }}'
            problem: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''problem''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            ended: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''ended''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            first_steps: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''first_steps''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            steps_at: '{{ range printf "max(last_over_time(kafka_ha_alert_text_timestamp_seconds{text_id=''%.0f''}[10m]))" $value | query }}{{ .Value | humanizeTimestamp | printf "%.19s" }} UTC{{ end }}'
            status_url: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_link{text_id=''%.0f''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            incident_url: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_text{text_id=''%.0f'',annotation=''incident_url''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            runbook_url: '@runbookUrl@#kafkacertificateexpired'
          defaultRunbookUrl: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''runbook_url''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
        - alert: KafkaHaClusterUnreachable
          expr: |-
            max by (@cluster@) (
              kafka_ha_alert_firing_text_id{@selector,@alertname="KafkaHaClusterUnreachable"} or last_over_time(kafka_ha_alert_firing{@selector,@alertname="KafkaHaClusterUnreachable"}[5m])
            ) > 0
          labels:
            severity: critical
            component: kafka
          annotations:
            summary: No exporter can reach any broker.
            description: '{{ or @names@ }}: {{ with printf "max by (piece, text) (last_over_time(kafka_ha_alert_description{text_id=''%.0f''}[10m]))" $value | query | sortByLabel "piece" }}{{ range . }}{{ .Labels.text }}{{ end }} (As of {{ first . | value | humanizeTimestamp | printf "%.19s" }} UTC.){{ else }}No exporter can reach any broker. This may be out of date: no exporter has details now. Follow the steps on the exporter''s status page. Keep the brokers'' disks.{{ end }}'
            problem: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''problem''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            ended: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''ended''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            first_steps: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''first_steps''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            steps_at: '{{ range printf "max(last_over_time(kafka_ha_alert_text_timestamp_seconds{text_id=''%.0f''}[10m]))" $value | query }}{{ .Value | humanizeTimestamp | printf "%.19s" }} UTC{{ end }}'
            status_url: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_link{text_id=''%.0f''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            incident_url: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_text{text_id=''%.0f'',annotation=''incident_url''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            runbook_url: '@runbookUrl@#kafkahaclusterunreachable'
          defaultRunbookUrl: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''runbook_url''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
        - alert: KafkaQuorumLost
          expr: |-
            max by (@cluster@, kind) (
              kafka_ha_alert_firing_text_id{@selector,@alertname="KafkaQuorumLost"} or last_over_time(kafka_ha_alert_firing{@selector,@alertname="KafkaQuorumLost"}[5m])
            ) > 0
          labels:
            severity: critical
            component: quorum
          annotations:
            summary: The quorum is lost.
            description: '{{ or @names@ }}: {{ with printf "max by (piece, text) (last_over_time(kafka_ha_alert_description{text_id=''%.0f''}[10m]))" $value | query | sortByLabel "piece" }}{{ range . }}{{ .Labels.text }}{{ end }} (As of {{ first . | value | humanizeTimestamp | printf "%.19s" }} UTC.){{ else }}The quorum is lost. (kind={{ $labels.kind }}) This may be out of date: no exporter has details now. Follow the steps on the exporter''s status page. Do not restart running brokers unless a step says so.{{ end }}'
            problem: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''problem''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            ended: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''ended''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            first_steps: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''first_steps''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            steps_at: '{{ range printf "max(last_over_time(kafka_ha_alert_text_timestamp_seconds{text_id=''%.0f''}[10m]))" $value | query }}{{ .Value | humanizeTimestamp | printf "%.19s" }} UTC{{ end }}'
            status_url: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_link{text_id=''%.0f''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            incident_url: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_text{text_id=''%.0f'',annotation=''incident_url''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            runbook_url: '@runbookUrl@#kafkaquorumlost'
          defaultRunbookUrl: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''runbook_url''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
        - alert: KafkaBrokerNotAcceptingConnections
          expr: |-
            max by (@cluster@, broker) (
              kafka_ha_alert_firing_text_id{@selector,@alertname="KafkaBrokerNotAcceptingConnections"} or last_over_time(kafka_ha_alert_firing{@selector,@alertname="KafkaBrokerNotAcceptingConnections"}[5m])
            ) > 0
          labels:
            severity: critical
            component: kafka
          annotations:
            summary: A running broker takes no new connections.
            description: '{{ or @names@ }}: {{ with printf "max by (piece, text) (last_over_time(kafka_ha_alert_description{text_id=''%.0f''}[10m]))" $value | query | sortByLabel "piece" }}{{ range . }}{{ .Labels.text }}{{ end }} (As of {{ first . | value | humanizeTimestamp | printf "%.19s" }} UTC.){{ else }}A running broker takes no new connections. (broker={{ $labels.broker }}) This may be out of date: no exporter has details now. Follow the steps on the exporter''s status page. Run may-stop before you restart another broker.{{ end }}'
            problem: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''problem''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            ended: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''ended''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            first_steps: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''first_steps''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            steps_at: '{{ range printf "max(last_over_time(kafka_ha_alert_text_timestamp_seconds{text_id=''%.0f''}[10m]))" $value | query }}{{ .Value | humanizeTimestamp | printf "%.19s" }} UTC{{ end }}'
            status_url: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_link{text_id=''%.0f''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            incident_url: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_text{text_id=''%.0f'',annotation=''incident_url''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            runbook_url: '@runbookUrl@#kafkabrokernotacceptingconnections'
          defaultRunbookUrl: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''runbook_url''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
        - alert: KafkaPartitionsLeaderless
          expr: |-
            max by (@cluster@) (
              kafka_ha_alert_firing_text_id{@selector,@alertname="KafkaPartitionsLeaderless"} or last_over_time(kafka_ha_alert_firing{@selector,@alertname="KafkaPartitionsLeaderless"}[5m])
            ) > 0
          labels:
            severity: critical
            component: kafka
          annotations:
            summary: Partitions cannot be read or written.
            description: '{{ or @names@ }}: {{ with printf "max by (piece, text) (last_over_time(kafka_ha_alert_description{text_id=''%.0f''}[10m]))" $value | query | sortByLabel "piece" }}{{ range . }}{{ .Labels.text }}{{ end }} (As of {{ first . | value | humanizeTimestamp | printf "%.19s" }} UTC.){{ else }}Partitions cannot be read or written. This may be out of date: no exporter has details now. Follow the steps on the exporter''s status page. Keep the brokers'' disks. Do not change min.insync.replicas unless a step says so.{{ end }}'
            problem: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''problem''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            ended: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''ended''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            first_steps: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''first_steps''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            steps_at: '{{ range printf "max(last_over_time(kafka_ha_alert_text_timestamp_seconds{text_id=''%.0f''}[10m]))" $value | query }}{{ .Value | humanizeTimestamp | printf "%.19s" }} UTC{{ end }}'
            status_url: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_link{text_id=''%.0f''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            incident_url: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_text{text_id=''%.0f'',annotation=''incident_url''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            runbook_url: '@runbookUrl@#kafkapartitionsleaderless'
          defaultRunbookUrl: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''runbook_url''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
        - alert: KafkaPartitionLeadersUnreachable
          expr: |-
            max by (@cluster@) (
              kafka_ha_alert_firing_text_id{@selector,@alertname="KafkaPartitionLeadersUnreachable"} or last_over_time(kafka_ha_alert_firing{@selector,@alertname="KafkaPartitionLeadersUnreachable"}[5m])
            ) > 0
          labels:
            severity: critical
            component: kafka
          annotations:
            summary: Partitions have not failed over.
            description: '{{ or @names@ }}: {{ with printf "max by (piece, text) (last_over_time(kafka_ha_alert_description{text_id=''%.0f''}[10m]))" $value | query | sortByLabel "piece" }}{{ range . }}{{ .Labels.text }}{{ end }} (As of {{ first . | value | humanizeTimestamp | printf "%.19s" }} UTC.){{ else }}Partitions have not failed over. This may be out of date: no exporter has details now. Follow the steps on the exporter''s status page. Do not restart running brokers unless a step says so.{{ end }}'
            problem: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''problem''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            ended: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''ended''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            first_steps: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''first_steps''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            steps_at: '{{ range printf "max(last_over_time(kafka_ha_alert_text_timestamp_seconds{text_id=''%.0f''}[10m]))" $value | query }}{{ .Value | humanizeTimestamp | printf "%.19s" }} UTC{{ end }}'
            status_url: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_link{text_id=''%.0f''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            incident_url: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_text{text_id=''%.0f'',annotation=''incident_url''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            runbook_url: '@runbookUrl@#kafkapartitionleadersunreachable'
          defaultRunbookUrl: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''runbook_url''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
        - alert: KafkaAcksAllWritesStalled
          expr: |-
            max by (@cluster@) (
              kafka_ha_alert_firing_text_id{@selector,@alertname="KafkaAcksAllWritesStalled"} or last_over_time(kafka_ha_alert_firing{@selector,@alertname="KafkaAcksAllWritesStalled"}[5m])
            ) > 0
          labels:
            severity: critical
            component: kafka
          annotations:
            summary: Writes with acks=all are stalled.
            description: '{{ or @names@ }}: {{ with printf "max by (piece, text) (last_over_time(kafka_ha_alert_description{text_id=''%.0f''}[10m]))" $value | query | sortByLabel "piece" }}{{ range . }}{{ .Labels.text }}{{ end }} (As of {{ first . | value | humanizeTimestamp | printf "%.19s" }} UTC.){{ else }}Writes with acks=all are stalled. This may be out of date: no exporter has details now. Follow the steps on the exporter''s status page. Do not restart running brokers unless a step says so.{{ end }}'
            problem: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''problem''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            ended: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''ended''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            first_steps: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''first_steps''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            steps_at: '{{ range printf "max(last_over_time(kafka_ha_alert_text_timestamp_seconds{text_id=''%.0f''}[10m]))" $value | query }}{{ .Value | humanizeTimestamp | printf "%.19s" }} UTC{{ end }}'
            status_url: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_link{text_id=''%.0f''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            incident_url: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_text{text_id=''%.0f'',annotation=''incident_url''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            runbook_url: '@runbookUrl@#kafkaacksallwritesstalled'
          defaultRunbookUrl: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''runbook_url''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
        - alert: KafkaPartitionsUnderMinIsr
          expr: |-
            max by (@cluster@) (
              kafka_ha_alert_firing_text_id{@selector,@alertname="KafkaPartitionsUnderMinIsr"} or last_over_time(kafka_ha_alert_firing{@selector,@alertname="KafkaPartitionsUnderMinIsr"}[5m])
            ) > 0
          labels:
            severity: critical
            component: kafka
          annotations:
            summary: Partitions are under min ISR and reject writes with acks=all.
            description: '{{ or @names@ }}: {{ with printf "max by (piece, text) (last_over_time(kafka_ha_alert_description{text_id=''%.0f''}[10m]))" $value | query | sortByLabel "piece" }}{{ range . }}{{ .Labels.text }}{{ end }} (As of {{ first . | value | humanizeTimestamp | printf "%.19s" }} UTC.){{ else }}Partitions are under min ISR and reject writes with acks=all. This may be out of date: no exporter has details now. Follow the steps on the exporter''s status page. Do not change min.insync.replicas unless a step says so.{{ end }}'
            problem: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''problem''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            ended: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''ended''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            first_steps: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''first_steps''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            steps_at: '{{ range printf "max(last_over_time(kafka_ha_alert_text_timestamp_seconds{text_id=''%.0f''}[10m]))" $value | query }}{{ .Value | humanizeTimestamp | printf "%.19s" }} UTC{{ end }}'
            status_url: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_link{text_id=''%.0f''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            incident_url: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_text{text_id=''%.0f'',annotation=''incident_url''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            runbook_url: '@runbookUrl@#kafkapartitionsunderminisr'
          defaultRunbookUrl: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''runbook_url''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
        - alert: KafkaConsumerGroupsStalled
          expr: |-
            max by (@cluster@) (
              kafka_ha_alert_firing_text_id{@selector,@alertname="KafkaConsumerGroupsStalled"} or last_over_time(kafka_ha_alert_firing{@selector,@alertname="KafkaConsumerGroupsStalled"}[5m])
            ) > 0
          labels:
            severity: critical
            component: kafka
          annotations:
            summary: Consumer groups cannot commit or rebalance.
            description: '{{ or @names@ }}: {{ with printf "max by (piece, text) (last_over_time(kafka_ha_alert_description{text_id=''%.0f''}[10m]))" $value | query | sortByLabel "piece" }}{{ range . }}{{ .Labels.text }}{{ end }} (As of {{ first . | value | humanizeTimestamp | printf "%.19s" }} UTC.){{ else }}Consumer groups cannot commit or rebalance. This may be out of date: no exporter has details now. Follow the steps on the exporter''s status page. Do not restart consumers: that can prolong the stall.{{ end }}'
            problem: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''problem''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            ended: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''ended''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            first_steps: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''first_steps''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            steps_at: '{{ range printf "max(last_over_time(kafka_ha_alert_text_timestamp_seconds{text_id=''%.0f''}[10m]))" $value | query }}{{ .Value | humanizeTimestamp | printf "%.19s" }} UTC{{ end }}'
            status_url: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_link{text_id=''%.0f''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            incident_url: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_text{text_id=''%.0f'',annotation=''incident_url''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            runbook_url: '@runbookUrl@#kafkaconsumergroupsstalled'
          defaultRunbookUrl: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''runbook_url''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
        - alert: KafkaControllerUnableToAct
          expr: |-
            max by (@cluster@) (
              kafka_ha_alert_firing_text_id{@selector,@alertname="KafkaControllerUnableToAct"} or last_over_time(kafka_ha_alert_firing{@selector,@alertname="KafkaControllerUnableToAct"}[5m])
            ) > 0
          labels:
            severity: critical
            component: kafka
          annotations:
            summary: No controller is able to act.
            description: '{{ or @names@ }}: {{ with printf "max by (piece, text) (last_over_time(kafka_ha_alert_description{text_id=''%.0f''}[10m]))" $value | query | sortByLabel "piece" }}{{ range . }}{{ .Labels.text }}{{ end }} (As of {{ first . | value | humanizeTimestamp | printf "%.19s" }} UTC.){{ else }}No controller is able to act. This may be out of date: no exporter has details now. Follow the steps on the exporter''s status page. Do not restart running brokers unless a step says so.{{ end }}'
            problem: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''problem''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            ended: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''ended''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            first_steps: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''first_steps''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            steps_at: '{{ range printf "max(last_over_time(kafka_ha_alert_text_timestamp_seconds{text_id=''%.0f''}[10m]))" $value | query }}{{ .Value | humanizeTimestamp | printf "%.19s" }} UTC{{ end }}'
            status_url: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_link{text_id=''%.0f''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            incident_url: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_text{text_id=''%.0f'',annotation=''incident_url''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            runbook_url: '@runbookUrl@#kafkacontrollerunabletoact'
          defaultRunbookUrl: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''runbook_url''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
        - alert: KafkaMigrationUnsafe
          expr: |-
            max by (@cluster@, problem) (
              kafka_ha_alert_firing_text_id{@selector,@alertname="KafkaMigrationUnsafe"} or last_over_time(kafka_ha_alert_firing{@selector,@alertname="KafkaMigrationUnsafe"}[5m])
            ) > 0
          labels:
            severity: critical
            component: kafka
          annotations:
            summary: The migration to KRaft has put failover or the metadata at risk.
            description: '{{ or @names@ }}: {{ with printf "max by (piece, text) (last_over_time(kafka_ha_alert_description{text_id=''%.0f''}[10m]))" $value | query | sortByLabel "piece" }}{{ range . }}{{ .Labels.text }}{{ end }} (As of {{ first . | value | humanizeTimestamp | printf "%.19s" }} UTC.){{ else }}The migration to KRaft has put failover or the metadata at risk. (problem={{ $labels.problem }}) This may be out of date: no exporter has details now. Follow the steps on the exporter''s status page. Do not restart running brokers unless a step says so.{{ end }}'
            problem: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''problem''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            ended: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''ended''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            first_steps: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''first_steps''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            steps_at: '{{ range printf "max(last_over_time(kafka_ha_alert_text_timestamp_seconds{text_id=''%.0f''}[10m]))" $value | query }}{{ .Value | humanizeTimestamp | printf "%.19s" }} UTC{{ end }}'
            status_url: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_link{text_id=''%.0f''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            incident_url: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_text{text_id=''%.0f'',annotation=''incident_url''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            runbook_url: '@runbookUrl@#kafkamigrationunsafe'
          defaultRunbookUrl: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''runbook_url''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
        - alert: KafkaRecordsTruncated
          expr: |-
            max by (@cluster@, topic) (
              kafka_ha_alert_firing_text_id{@selector,@alertname="KafkaRecordsTruncated"} or last_over_time(kafka_ha_alert_firing{@selector,@alertname="KafkaRecordsTruncated"}[5m])
            ) > 0
          labels:
            severity: critical
            component: kafka
          annotations:
            summary: Kafka has lost committed records.
            description: '{{ or @names@ }}: {{ with printf "max by (piece, text) (last_over_time(kafka_ha_alert_description{text_id=''%.0f''}[10m]))" $value | query | sortByLabel "piece" }}{{ range . }}{{ .Labels.text }}{{ end }} (As of {{ first . | value | humanizeTimestamp | printf "%.19s" }} UTC.){{ else }}Kafka has lost committed records. (topic={{ $labels.topic }}) If a broker that is down may still have the records, copy its log directory before it starts (on a managed service, ask the provider).{{ end }}'
            problem: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''problem''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            ended: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''ended''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            first_steps: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''first_steps''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            steps_at: '{{ range printf "max(last_over_time(kafka_ha_alert_text_timestamp_seconds{text_id=''%.0f''}[10m]))" $value | query }}{{ .Value | humanizeTimestamp | printf "%.19s" }} UTC{{ end }}'
            status_url: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_link{text_id=''%.0f''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            incident_url: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_text{text_id=''%.0f'',annotation=''incident_url''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            runbook_url: '@runbookUrl@#kafkarecordstruncated'
          defaultRunbookUrl: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''runbook_url''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
        - alert: KafkaCanaryRecordsLost
          expr: |-
            max by (@cluster@) (
              kafka_ha_alert_firing_text_id{@selector,@alertname="KafkaCanaryRecordsLost"} or last_over_time(kafka_ha_alert_firing{@selector,@alertname="KafkaCanaryRecordsLost"}[5m])
            ) > 0
          labels:
            severity: critical
            component: kafka
          annotations:
            summary: Kafka has lost canary records that it had acknowledged.
            description: '{{ or @names@ }}: {{ with printf "max by (piece, text) (last_over_time(kafka_ha_alert_description{text_id=''%.0f''}[10m]))" $value | query | sortByLabel "piece" }}{{ range . }}{{ .Labels.text }}{{ end }} (As of {{ first . | value | humanizeTimestamp | printf "%.19s" }} UTC.){{ else }}Kafka has lost canary records that it had acknowledged. If a broker that is down may still have the records, copy its log directory before it starts (on a managed service, ask the provider).{{ end }}'
            problem: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''problem''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            ended: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''ended''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            first_steps: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''first_steps''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            steps_at: '{{ range printf "max(last_over_time(kafka_ha_alert_text_timestamp_seconds{text_id=''%.0f''}[10m]))" $value | query }}{{ .Value | humanizeTimestamp | printf "%.19s" }} UTC{{ end }}'
            status_url: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_link{text_id=''%.0f''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            incident_url: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_text{text_id=''%.0f'',annotation=''incident_url''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            runbook_url: '@runbookUrl@#kafkacanaryrecordslost'
          defaultRunbookUrl: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''runbook_url''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
        - alert: KafkaLogDirOffline
          expr: |-
            max by (@cluster@, broker, log_dir) (
              kafka_ha_alert_firing_text_id{@selector,@alertname="KafkaLogDirOffline"} or last_over_time(kafka_ha_alert_firing{@selector,@alertname="KafkaLogDirOffline"}[5m])
            ) > 0
          labels:
            severity: critical
            component: kafka
          annotations:
            summary: A broker has an offline log directory.
            description: '{{ or @names@ }}: {{ with printf "max by (piece, text) (last_over_time(kafka_ha_alert_description{text_id=''%.0f''}[10m]))" $value | query | sortByLabel "piece" }}{{ range . }}{{ .Labels.text }}{{ end }} (As of {{ first . | value | humanizeTimestamp | printf "%.19s" }} UTC.){{ else }}A broker has an offline log directory. (broker={{ $labels.broker }}, log_dir={{ print $labels.log_dir | reReplaceAll "[{]+" "{" }}) This may be out of date: no exporter has details now. Follow the steps on the exporter''s status page. Run may-stop before you restart another broker.{{ end }}'
            problem: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''problem''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            ended: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''ended''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            first_steps: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''first_steps''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            steps_at: '{{ range printf "max(last_over_time(kafka_ha_alert_text_timestamp_seconds{text_id=''%.0f''}[10m]))" $value | query }}{{ .Value | humanizeTimestamp | printf "%.19s" }} UTC{{ end }}'
            status_url: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_link{text_id=''%.0f''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            incident_url: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_text{text_id=''%.0f'',annotation=''incident_url''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            runbook_url: '@runbookUrl@#kafkalogdiroffline'
          defaultRunbookUrl: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''runbook_url''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
        - alert: KafkaHaBlind
          expr: |-
            max by (@cluster@, source) (
              kafka_ha_alert_firing_text_id{@selector,@alertname="KafkaHaBlind"} or last_over_time(kafka_ha_alert_firing{@selector,@alertname="KafkaHaBlind"}[5m])
            ) > 0
            or 0 * (max by (@cluster@, source) (max_over_time(kafka_ha_source_up{@selector,@source="liveness"}[2m])) == 0)
            and on (@cluster@) max by (@cluster@) (min_over_time(kafka_ha_cluster_reachable@{selector}@[2m])) == 1
          labels:
            severity: critical
            component: exporter
          annotations:
            summary: Brokers respond, but no exporter can read the cluster's state.
            description: '{{ or @names@ }}: {{ with printf "max by (piece, text) (last_over_time(kafka_ha_alert_description{text_id=''%.0f''}[10m]))" $value | query | sortByLabel "piece" }}{{ range . }}{{ .Labels.text }}{{ end }} (As of {{ first . | value | humanizeTimestamp | printf "%.19s" }} UTC.){{ else }}Brokers respond, but no exporter can read the cluster''s state. (source={{ $labels.source }}) This may be out of date: no exporter has details now. Check the exporter''s log and its ACLs.{{ end }}'
            problem: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''problem''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            ended: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''ended''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            first_steps: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''first_steps''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            steps_at: '{{ range printf "max(last_over_time(kafka_ha_alert_text_timestamp_seconds{text_id=''%.0f''}[10m]))" $value | query }}{{ .Value | humanizeTimestamp | printf "%.19s" }} UTC{{ end }}'
            status_url: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_link{text_id=''%.0f''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            incident_url: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_text{text_id=''%.0f'',annotation=''incident_url''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            runbook_url: '@runbookUrl@#kafkahablind'
          defaultRunbookUrl: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''runbook_url''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
    - name: kafka-ha-kafka
      interval: '@interval@'
      rules:
        - alert: KafkaBrokerDown
          expr: |-
            max by (@cluster@, broker) (
              kafka_ha_alert_firing_text_id{@selector,@alertname="KafkaBrokerDown"} or last_over_time(kafka_ha_alert_firing{@selector,@alertname="KafkaBrokerDown"}[5m])
            ) > 0
          labels:
            severity: warning
            component: kafka
          annotations:
            summary: A broker is down.
            description: '{{ or @names@ }}: {{ with printf "max by (piece, text) (last_over_time(kafka_ha_alert_description{text_id=''%.0f''}[10m]))" $value | query | sortByLabel "piece" }}{{ range . }}{{ .Labels.text }}{{ end }} (As of {{ first . | value | humanizeTimestamp | printf "%.19s" }} UTC.){{ else }}A broker is down. (broker={{ $labels.broker }}) This may be out of date: no exporter has details now. Follow the steps on the exporter''s status page. Run may-stop before you restart another broker.{{ end }}'
            problem: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''problem''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            ended: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''ended''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            first_steps: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''first_steps''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            steps_at: '{{ range printf "max(last_over_time(kafka_ha_alert_text_timestamp_seconds{text_id=''%.0f''}[10m]))" $value | query }}{{ .Value | humanizeTimestamp | printf "%.19s" }} UTC{{ end }}'
            status_url: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_link{text_id=''%.0f''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            incident_url: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_text{text_id=''%.0f'',annotation=''incident_url''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            runbook_url: '@runbookUrl@#kafkabrokerdown'
          defaultRunbookUrl: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''runbook_url''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
        - alert: KafkaBrokerUnregistered
          expr: |-
            max by (@cluster@, broker) (
              kafka_ha_alert_firing_text_id{@selector,@alertname="KafkaBrokerUnregistered"} or last_over_time(kafka_ha_alert_firing{@selector,@alertname="KafkaBrokerUnregistered"}[5m])
            ) > 0
          labels:
            severity: warning
            component: kafka
          annotations:
            summary: A broker is running but not registered.
            description: '{{ or @names@ }}: {{ with printf "max by (piece, text) (last_over_time(kafka_ha_alert_description{text_id=''%.0f''}[10m]))" $value | query | sortByLabel "piece" }}{{ range . }}{{ .Labels.text }}{{ end }} (As of {{ first . | value | humanizeTimestamp | printf "%.19s" }} UTC.){{ else }}A broker is running but not registered. (broker={{ $labels.broker }}) This may be out of date: no exporter has details now. Follow the steps on the exporter''s status page. Run may-stop before you restart another broker.{{ end }}'
            problem: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''problem''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            ended: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''ended''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            first_steps: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''first_steps''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            steps_at: '{{ range printf "max(last_over_time(kafka_ha_alert_text_timestamp_seconds{text_id=''%.0f''}[10m]))" $value | query }}{{ .Value | humanizeTimestamp | printf "%.19s" }} UTC{{ end }}'
            status_url: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_link{text_id=''%.0f''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            incident_url: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_text{text_id=''%.0f'',annotation=''incident_url''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            runbook_url: '@runbookUrl@#kafkabrokerunregistered'
          defaultRunbookUrl: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''runbook_url''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
        - alert: KafkaBrokerDegraded
          expr: |-
            max by (@cluster@, broker) (
              kafka_ha_alert_firing_text_id{@selector,@alertname="KafkaBrokerDegraded"} or last_over_time(kafka_ha_alert_firing{@selector,@alertname="KafkaBrokerDegraded"}[5m])
            ) > 0
          labels:
            severity: warning
            component: kafka
          annotations:
            summary: A broker is running but does not work properly.
            description: '{{ or @names@ }}: {{ with printf "max by (piece, text) (last_over_time(kafka_ha_alert_description{text_id=''%.0f''}[10m]))" $value | query | sortByLabel "piece" }}{{ range . }}{{ .Labels.text }}{{ end }} (As of {{ first . | value | humanizeTimestamp | printf "%.19s" }} UTC.){{ else }}A broker is running but does not work properly. (broker={{ $labels.broker }}) This may be out of date: no exporter has details now. Follow the steps on the exporter''s status page. Run may-stop before you stop a broker: it may have the only complete copy of a partition.{{ end }}'
            problem: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''problem''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            ended: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''ended''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            first_steps: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''first_steps''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            steps_at: '{{ range printf "max(last_over_time(kafka_ha_alert_text_timestamp_seconds{text_id=''%.0f''}[10m]))" $value | query }}{{ .Value | humanizeTimestamp | printf "%.19s" }} UTC{{ end }}'
            status_url: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_link{text_id=''%.0f''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            incident_url: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_text{text_id=''%.0f'',annotation=''incident_url''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            runbook_url: '@runbookUrl@#kafkabrokerdegraded'
          defaultRunbookUrl: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''runbook_url''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
        - alert: KafkaBrokerCrashLooping
          expr: |-
            max by (@cluster@, broker) (
              kafka_ha_alert_firing_text_id{@selector,@alertname="KafkaBrokerCrashLooping"} or last_over_time(kafka_ha_alert_firing{@selector,@alertname="KafkaBrokerCrashLooping"}[5m])
            ) > 0
          labels:
            severity: warning
            component: kafka
          annotations:
            summary: A broker fails again and again.
            description: '{{ or @names@ }}: {{ with printf "max by (piece, text) (last_over_time(kafka_ha_alert_description{text_id=''%.0f''}[10m]))" $value | query | sortByLabel "piece" }}{{ range . }}{{ .Labels.text }}{{ end }} (As of {{ first . | value | humanizeTimestamp | printf "%.19s" }} UTC.){{ else }}A broker fails again and again. (broker={{ $labels.broker }}) This may be out of date: no exporter has details now. Look for the cause in the logs of the broker and its host. Run may-stop before you restart another broker.{{ end }}'
            problem: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''problem''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            ended: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''ended''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            first_steps: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''first_steps''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            steps_at: '{{ range printf "max(last_over_time(kafka_ha_alert_text_timestamp_seconds{text_id=''%.0f''}[10m]))" $value | query }}{{ .Value | humanizeTimestamp | printf "%.19s" }} UTC{{ end }}'
            status_url: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_link{text_id=''%.0f''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            incident_url: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_text{text_id=''%.0f'',annotation=''incident_url''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            runbook_url: '@runbookUrl@#kafkabrokercrashlooping'
          defaultRunbookUrl: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''runbook_url''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
        - alert: KafkaPartitionsUnderReplicated
          expr: |-
            max by (@cluster@, broker) (
              kafka_ha_alert_firing_text_id{@selector,@alertname="KafkaPartitionsUnderReplicated"} or last_over_time(kafka_ha_alert_firing{@selector,@alertname="KafkaPartitionsUnderReplicated"}[5m])
            ) > 0
          labels:
            severity: warning
            component: kafka
          annotations:
            summary: Replicas stay out of sync although their broker is up.
            description: '{{ or @names@ }}: {{ with printf "max by (piece, text) (last_over_time(kafka_ha_alert_description{text_id=''%.0f''}[10m]))" $value | query | sortByLabel "piece" }}{{ range . }}{{ .Labels.text }}{{ end }} (As of {{ first . | value | humanizeTimestamp | printf "%.19s" }} UTC.){{ else }}Replicas stay out of sync although their broker is up. (broker={{ $labels.broker }}) This may be out of date: no exporter has details now. Follow the steps on the exporter''s status page. Run may-stop before you restart another broker.{{ end }}'
            problem: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''problem''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            ended: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''ended''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            first_steps: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''first_steps''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            steps_at: '{{ range printf "max(last_over_time(kafka_ha_alert_text_timestamp_seconds{text_id=''%.0f''}[10m]))" $value | query }}{{ .Value | humanizeTimestamp | printf "%.19s" }} UTC{{ end }}'
            status_url: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_link{text_id=''%.0f''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            incident_url: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_text{text_id=''%.0f'',annotation=''incident_url''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            runbook_url: '@runbookUrl@#kafkapartitionsunderreplicated'
          defaultRunbookUrl: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''runbook_url''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
        - alert: KafkaNoBrokerFailureMargin
          expr: |-
            max by (@cluster@) (
              kafka_ha_alert_firing_text_id{@selector,@alertname="KafkaNoBrokerFailureMargin"} or last_over_time(kafka_ha_alert_firing{@selector,@alertname="KafkaNoBrokerFailureMargin"}[5m])
            ) > 0
          labels:
            severity: warning
            component: kafka
          annotations:
            summary: No redundancy is left for another broker failure.
            description: '{{ or @names@ }}: {{ with printf "max by (piece, text) (last_over_time(kafka_ha_alert_description{text_id=''%.0f''}[10m]))" $value | query | sortByLabel "piece" }}{{ range . }}{{ .Labels.text }}{{ end }} (As of {{ first . | value | humanizeTimestamp | printf "%.19s" }} UTC.){{ else }}No redundancy is left for another broker failure. This may be out of date: no exporter has details now. Follow the steps on the exporter''s status page. Do not restart running brokers unless a step says so.{{ end }}'
            problem: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''problem''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            ended: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''ended''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            first_steps: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''first_steps''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            steps_at: '{{ range printf "max(last_over_time(kafka_ha_alert_text_timestamp_seconds{text_id=''%.0f''}[10m]))" $value | query }}{{ .Value | humanizeTimestamp | printf "%.19s" }} UTC{{ end }}'
            status_url: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_link{text_id=''%.0f''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            incident_url: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_text{text_id=''%.0f'',annotation=''incident_url''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            runbook_url: '@runbookUrl@#kafkanobrokerfailuremargin'
          defaultRunbookUrl: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''runbook_url''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
        - alert: KafkaQuorumNoFailureMargin
          expr: |-
            max by (@cluster@, kind) (
              kafka_ha_alert_firing_text_id{@selector,@alertname="KafkaQuorumNoFailureMargin"} or last_over_time(kafka_ha_alert_firing{@selector,@alertname="KafkaQuorumNoFailureMargin"}[5m])
            ) > 0
          labels:
            severity: warning
            component: quorum
          annotations:
            summary: One more voter failure could lose the quorum.
            description: '{{ or @names@ }}: {{ with printf "max by (piece, text) (last_over_time(kafka_ha_alert_description{text_id=''%.0f''}[10m]))" $value | query | sortByLabel "piece" }}{{ range . }}{{ .Labels.text }}{{ end }} (As of {{ first . | value | humanizeTimestamp | printf "%.19s" }} UTC.){{ else }}One more voter failure could lose the quorum. (kind={{ $labels.kind }}) This may be out of date: no exporter has details now. Follow the steps on the exporter''s status page. While a voter is missing, do not restart another.{{ end }}'
            problem: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''problem''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            ended: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''ended''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            first_steps: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''first_steps''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            steps_at: '{{ range printf "max(last_over_time(kafka_ha_alert_text_timestamp_seconds{text_id=''%.0f''}[10m]))" $value | query }}{{ .Value | humanizeTimestamp | printf "%.19s" }} UTC{{ end }}'
            status_url: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_link{text_id=''%.0f''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            incident_url: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_text{text_id=''%.0f'',annotation=''incident_url''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            runbook_url: '@runbookUrl@#kafkaquorumnofailuremargin'
          defaultRunbookUrl: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''runbook_url''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
        - alert: KafkaMigrationStuck
          expr: |-
            max by (@cluster@, problem) (
              kafka_ha_alert_firing_text_id{@selector,@alertname="KafkaMigrationStuck"} or last_over_time(kafka_ha_alert_firing{@selector,@alertname="KafkaMigrationStuck"}[5m])
            ) > 0
          labels:
            severity: warning
            component: kafka
          annotations:
            summary: The migration to KRaft cannot go on.
            description: '{{ or @names@ }}: {{ with printf "max by (piece, text) (last_over_time(kafka_ha_alert_description{text_id=''%.0f''}[10m]))" $value | query | sortByLabel "piece" }}{{ range . }}{{ .Labels.text }}{{ end }} (As of {{ first . | value | humanizeTimestamp | printf "%.19s" }} UTC.){{ else }}The migration to KRaft cannot go on. (problem={{ $labels.problem }}) This may be out of date: no exporter has details now. Follow the steps on the exporter''s status page.{{ end }}'
            problem: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''problem''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            ended: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''ended''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            first_steps: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''first_steps''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            steps_at: '{{ range printf "max(last_over_time(kafka_ha_alert_text_timestamp_seconds{text_id=''%.0f''}[10m]))" $value | query }}{{ .Value | humanizeTimestamp | printf "%.19s" }} UTC{{ end }}'
            status_url: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_link{text_id=''%.0f''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            incident_url: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_text{text_id=''%.0f'',annotation=''incident_url''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            runbook_url: '@runbookUrl@#kafkamigrationstuck'
          defaultRunbookUrl: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''runbook_url''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
        - alert: KafkaControllerUnstable
          expr: |-
            max by (@cluster@) (
              kafka_ha_alert_firing_text_id{@selector,@alertname="KafkaControllerUnstable"} or last_over_time(kafka_ha_alert_firing{@selector,@alertname="KafkaControllerUnstable"}[5m])
            ) > 0
          labels:
            severity: warning
            component: quorum
          annotations:
            summary: The controller keeps changing.
            description: '{{ or @names@ }}: {{ with printf "max by (piece, text) (last_over_time(kafka_ha_alert_description{text_id=''%.0f''}[10m]))" $value | query | sortByLabel "piece" }}{{ range . }}{{ .Labels.text }}{{ end }} (As of {{ first . | value | humanizeTimestamp | printf "%.19s" }} UTC.){{ else }}The controller keeps changing. This may be out of date: no exporter has details now. Check the controllers for long pauses, slow disks and packet loss.{{ end }}'
            problem: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''problem''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            ended: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''ended''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            first_steps: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''first_steps''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            steps_at: '{{ range printf "max(last_over_time(kafka_ha_alert_text_timestamp_seconds{text_id=''%.0f''}[10m]))" $value | query }}{{ .Value | humanizeTimestamp | printf "%.19s" }} UTC{{ end }}'
            status_url: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_link{text_id=''%.0f''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            incident_url: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_text{text_id=''%.0f'',annotation=''incident_url''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            runbook_url: '@runbookUrl@#kafkacontrollerunstable'
          defaultRunbookUrl: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''runbook_url''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
        - alert: KafkaUncleanLeaderElection
          expr: |-
            max by (@cluster@, topic) (
              kafka_ha_alert_firing_text_id{@selector,@alertname="KafkaUncleanLeaderElection"} or last_over_time(kafka_ha_alert_firing{@selector,@alertname="KafkaUncleanLeaderElection"}[5m])
            ) > 0
          labels:
            severity: warning
            component: kafka
          annotations:
            summary: An unclean leader election took place. Acknowledged records may be lost.
            description: '{{ or @names@ }}: {{ with printf "max by (piece, text) (last_over_time(kafka_ha_alert_description{text_id=''%.0f''}[10m]))" $value | query | sortByLabel "piece" }}{{ range . }}{{ .Labels.text }}{{ end }} (As of {{ first . | value | humanizeTimestamp | printf "%.19s" }} UTC.){{ else }}An unclean leader election took place. Acknowledged records may be lost. (topic={{ $labels.topic }}) If a broker that is down may still have the records, copy its log directory before it starts (on a managed service, ask the provider).{{ end }}'
            problem: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''problem''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            ended: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''ended''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            first_steps: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''first_steps''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            steps_at: '{{ range printf "max(last_over_time(kafka_ha_alert_text_timestamp_seconds{text_id=''%.0f''}[10m]))" $value | query }}{{ .Value | humanizeTimestamp | printf "%.19s" }} UTC{{ end }}'
            status_url: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_link{text_id=''%.0f''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            incident_url: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_text{text_id=''%.0f'',annotation=''incident_url''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            runbook_url: '@runbookUrl@#kafkauncleanleaderelection'
          defaultRunbookUrl: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''runbook_url''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
        - alert: KafkaControllerDisputed
          expr: |-
            max by (@cluster@) (
              kafka_ha_alert_firing_text_id{@selector,@alertname="KafkaControllerDisputed"} or last_over_time(kafka_ha_alert_firing{@selector,@alertname="KafkaControllerDisputed"}[5m])
            ) > 0
          labels:
            severity: warning
            component: kafka
          annotations:
            summary: ZooKeeper and the brokers disagree on the controller.
            description: '{{ or @names@ }}: {{ with printf "max by (piece, text) (last_over_time(kafka_ha_alert_description{text_id=''%.0f''}[10m]))" $value | query | sortByLabel "piece" }}{{ range . }}{{ .Labels.text }}{{ end }} (As of {{ first . | value | humanizeTimestamp | printf "%.19s" }} UTC.){{ else }}ZooKeeper and the brokers disagree on the controller. This may be out of date: no exporter has details now. Follow the steps on the exporter''s status page.{{ end }}'
            problem: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''problem''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            ended: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''ended''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            first_steps: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''first_steps''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            steps_at: '{{ range printf "max(last_over_time(kafka_ha_alert_text_timestamp_seconds{text_id=''%.0f''}[10m]))" $value | query }}{{ .Value | humanizeTimestamp | printf "%.19s" }} UTC{{ end }}'
            status_url: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_link{text_id=''%.0f''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            incident_url: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_text{text_id=''%.0f'',annotation=''incident_url''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            runbook_url: '@runbookUrl@#kafkacontrollerdisputed'
          defaultRunbookUrl: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''runbook_url''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
        - alert: KafkaAddressWrong
          expr: |-
            max by (@cluster@, address, problem) (
              kafka_ha_alert_firing_text_id{@selector,@alertname="KafkaAddressWrong"} or last_over_time(kafka_ha_alert_firing{@selector,@alertname="KafkaAddressWrong"}[5m])
            ) > 0
          labels:
            severity: warning
            component: kafka
          annotations:
            summary: An address does not lead to the expected broker.
            description: '{{ or @names@ }}: {{ with printf "max by (piece, text) (last_over_time(kafka_ha_alert_description{text_id=''%.0f''}[10m]))" $value | query | sortByLabel "piece" }}{{ range . }}{{ .Labels.text }}{{ end }} (As of {{ first . | value | humanizeTimestamp | printf "%.19s" }} UTC.){{ else }}An address does not lead to the expected broker. (address={{ $labels.address }}, problem={{ $labels.problem }}) This may be out of date: no exporter has details now. The exporter''s status page shows the cause and the fix.{{ end }}'
            problem: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''problem''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            ended: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''ended''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            first_steps: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''first_steps''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            steps_at: '{{ range printf "max(last_over_time(kafka_ha_alert_text_timestamp_seconds{text_id=''%.0f''}[10m]))" $value | query }}{{ .Value | humanizeTimestamp | printf "%.19s" }} UTC{{ end }}'
            status_url: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_link{text_id=''%.0f''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            incident_url: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_text{text_id=''%.0f'',annotation=''incident_url''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            runbook_url: '@runbookUrl@#kafkaaddresswrong'
          defaultRunbookUrl: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''runbook_url''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
        - alert: KafkaInternalTopicUnusable
          expr: |-
            max by (@cluster@, topic) (
              kafka_ha_alert_firing_text_id{@selector,@alertname="KafkaInternalTopicUnusable"} or last_over_time(kafka_ha_alert_firing{@selector,@alertname="KafkaInternalTopicUnusable"}[5m])
            ) > 0
          labels:
            severity: warning
            component: kafka
          annotations:
            summary: An internal topic cannot be created or written, so its clients cannot work.
            description: '{{ or @names@ }}: {{ with printf "max by (piece, text) (last_over_time(kafka_ha_alert_description{text_id=''%.0f''}[10m]))" $value | query | sortByLabel "piece" }}{{ range . }}{{ .Labels.text }}{{ end }} (As of {{ first . | value | humanizeTimestamp | printf "%.19s" }} UTC.){{ else }}An internal topic cannot be created or written, so its clients cannot work. (topic={{ $labels.topic }}) This may be out of date: no exporter has details now. The exporter''s status page shows the cause and the fix.{{ end }}'
            problem: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''problem''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            ended: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''ended''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            first_steps: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''first_steps''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            steps_at: '{{ range printf "max(last_over_time(kafka_ha_alert_text_timestamp_seconds{text_id=''%.0f''}[10m]))" $value | query }}{{ .Value | humanizeTimestamp | printf "%.19s" }} UTC{{ end }}'
            status_url: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_link{text_id=''%.0f''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            incident_url: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_text{text_id=''%.0f'',annotation=''incident_url''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            runbook_url: '@runbookUrl@#kafkainternaltopicunusable'
          defaultRunbookUrl: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''runbook_url''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
        - alert: KafkaTransactionHanging
          expr: |-
            max by (@cluster@) (
              kafka_ha_alert_firing_text_id{@selector,@alertname="KafkaTransactionHanging"} or last_over_time(kafka_ha_alert_firing{@selector,@alertname="KafkaTransactionHanging"}[5m])
            ) > 0
          labels:
            severity: warning
            component: kafka
          annotations:
            summary: A hanging transaction blocks consumers.
            description: '{{ or @names@ }}: {{ with printf "max by (piece, text) (last_over_time(kafka_ha_alert_description{text_id=''%.0f''}[10m]))" $value | query | sortByLabel "piece" }}{{ range . }}{{ .Labels.text }}{{ end }} (As of {{ first . | value | humanizeTimestamp | printf "%.19s" }} UTC.){{ else }}A hanging transaction blocks consumers. This may be out of date: no exporter has details now. An abort discards its records, so first confirm it with kafka-transactions.sh find-hanging.{{ end }}'
            problem: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''problem''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            ended: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''ended''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            first_steps: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''first_steps''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            steps_at: '{{ range printf "max(last_over_time(kafka_ha_alert_text_timestamp_seconds{text_id=''%.0f''}[10m]))" $value | query }}{{ .Value | humanizeTimestamp | printf "%.19s" }} UTC{{ end }}'
            status_url: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_link{text_id=''%.0f''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            incident_url: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_text{text_id=''%.0f'',annotation=''incident_url''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            runbook_url: '@runbookUrl@#kafkatransactionhanging'
          defaultRunbookUrl: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''runbook_url''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
        - alert: KafkaDiskFullSoon
          expr: |-
            max by (@cluster@, broker, log_dir) (
              kafka_ha_alert_firing_text_id{@selector,@alertname="KafkaDiskFullSoon"} or last_over_time(kafka_ha_alert_firing{@selector,@alertname="KafkaDiskFullSoon"}[5m])
            ) > 0
          labels:
            severity: warning
            component: kafka
          annotations:
            summary: A broker's disk will be full within a day.
            description: '{{ or @names@ }}: {{ with printf "max by (piece, text) (last_over_time(kafka_ha_alert_description{text_id=''%.0f''}[10m]))" $value | query | sortByLabel "piece" }}{{ range . }}{{ .Labels.text }}{{ end }} (As of {{ first . | value | humanizeTimestamp | printf "%.19s" }} UTC.){{ else }}A broker''s disk will be full within a day. (broker={{ $labels.broker }}, log_dir={{ print $labels.log_dir | reReplaceAll "[{]+" "{" }}) This may be out of date: no exporter has details now. Follow the steps on the exporter''s status page.{{ end }}'
            problem: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''problem''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            ended: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''ended''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            first_steps: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''first_steps''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            steps_at: '{{ range printf "max(last_over_time(kafka_ha_alert_text_timestamp_seconds{text_id=''%.0f''}[10m]))" $value | query }}{{ .Value | humanizeTimestamp | printf "%.19s" }} UTC{{ end }}'
            status_url: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_link{text_id=''%.0f''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            incident_url: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_text{text_id=''%.0f'',annotation=''incident_url''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            runbook_url: '@runbookUrl@#kafkadiskfullsoon'
          defaultRunbookUrl: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''runbook_url''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
        - alert: KafkaCertificateExpiresSoon
          expr: |-
            max by (@cluster@) (
              kafka_ha_alert_firing_text_id{@selector,@alertname="KafkaCertificateExpiresSoon"} or last_over_time(kafka_ha_alert_firing{@selector,@alertname="KafkaCertificateExpiresSoon"}[5m])
            ) > 0
          labels:
            severity: warning
            component: kafka
          annotations:
            summary: A TLS certificate is overdue for renewal.
            description: '{{ or @names@ }}: {{ with printf "max by (piece, text) (last_over_time(kafka_ha_alert_description{text_id=''%.0f''}[10m]))" $value | query | sortByLabel "piece" }}{{ range . }}{{ .Labels.text }}{{ end }} (As of {{ first . | value | humanizeTimestamp | printf "%.19s" }} UTC.){{ else }}A TLS certificate is overdue for renewal. This may be out of date: no exporter has details now. The exporter''s status page says which certificates to renew.{{ end }}'
            problem: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''problem''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            ended: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''ended''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            first_steps: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''first_steps''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            steps_at: '{{ range printf "max(last_over_time(kafka_ha_alert_text_timestamp_seconds{text_id=''%.0f''}[10m]))" $value | query }}{{ .Value | humanizeTimestamp | printf "%.19s" }} UTC{{ end }}'
            status_url: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_link{text_id=''%.0f''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            incident_url: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_text{text_id=''%.0f'',annotation=''incident_url''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            runbook_url: '@runbookUrl@#kafkacertificateexpiressoon'
          defaultRunbookUrl: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''runbook_url''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
        - alert: KafkaHaCannotConnect
          expr: |-
            max by (@cluster@, broker) (
              kafka_ha_alert_firing_text_id{@selector,@alertname="KafkaHaCannotConnect"} or last_over_time(kafka_ha_alert_firing{@selector,@alertname="KafkaHaCannotConnect"}[5m])
            ) > 0
          labels:
            severity: warning
            component: exporter
          annotations:
            summary: A broker is running, but no exporter can connect to it.
            description: '{{ or @names@ }}: {{ with printf "max by (piece, text) (last_over_time(kafka_ha_alert_description{text_id=''%.0f''}[10m]))" $value | query | sortByLabel "piece" }}{{ range . }}{{ .Labels.text }}{{ end }} (As of {{ first . | value | humanizeTimestamp | printf "%.19s" }} UTC.){{ else }}A broker is running, but no exporter can connect to it. (broker={{ $labels.broker }}) This may be out of date: no exporter has details now. Follow the steps on the exporter''s status page.{{ end }}'
            problem: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''problem''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            ended: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''ended''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            first_steps: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''first_steps''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            steps_at: '{{ range printf "max(last_over_time(kafka_ha_alert_text_timestamp_seconds{text_id=''%.0f''}[10m]))" $value | query }}{{ .Value | humanizeTimestamp | printf "%.19s" }} UTC{{ end }}'
            status_url: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_link{text_id=''%.0f''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            incident_url: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_text{text_id=''%.0f'',annotation=''incident_url''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            runbook_url: '@runbookUrl@#kafkahacannotconnect'
          defaultRunbookUrl: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''runbook_url''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
        - alert: KafkaHaCanaryNotWorking
          expr: |-
            max by (@cluster@, problem) (
              kafka_ha_alert_firing_text_id{@selector,@alertname="KafkaHaCanaryNotWorking"} or last_over_time(kafka_ha_alert_firing{@selector,@alertname="KafkaHaCanaryNotWorking"}[5m])
            ) > 0
          labels:
            severity: warning
            component: exporter
          annotations:
            summary: The canary is not set up correctly, so writes are not verified.
            description: '{{ or @names@ }}: {{ with printf "max by (piece, text) (last_over_time(kafka_ha_alert_description{text_id=''%.0f''}[10m]))" $value | query | sortByLabel "piece" }}{{ range . }}{{ .Labels.text }}{{ end }} (As of {{ first . | value | humanizeTimestamp | printf "%.19s" }} UTC.){{ else }}The canary is not set up correctly, so writes are not verified. (problem={{ $labels.problem }}) This may be out of date: no exporter has details now. The exporter''s status page shows the cause and the fix.{{ end }}'
            problem: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''problem''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            ended: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''ended''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            first_steps: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''first_steps''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            steps_at: '{{ range printf "max(last_over_time(kafka_ha_alert_text_timestamp_seconds{text_id=''%.0f''}[10m]))" $value | query }}{{ .Value | humanizeTimestamp | printf "%.19s" }} UTC{{ end }}'
            status_url: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_link{text_id=''%.0f''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            incident_url: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_text{text_id=''%.0f'',annotation=''incident_url''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            runbook_url: '@runbookUrl@#kafkahacanarynotworking'
          defaultRunbookUrl: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''runbook_url''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
        - alert: KafkaHaRemoteLogsNotRead
          expr: |-
            max by (@cluster@, address) (
              kafka_ha_alert_firing_text_id{@selector,@alertname="KafkaHaRemoteLogsNotRead"} or last_over_time(kafka_ha_alert_firing{@selector,@alertname="KafkaHaRemoteLogsNotRead"}[5m])
            ) > 0
          labels:
            severity: warning
            component: exporter
          annotations:
            summary: The logs of a running server do not reach the exporter.
            description: '{{ or @names@ }}: {{ with printf "max by (piece, text) (last_over_time(kafka_ha_alert_description{text_id=''%.0f''}[10m]))" $value | query | sortByLabel "piece" }}{{ range . }}{{ .Labels.text }}{{ end }} (As of {{ first . | value | humanizeTimestamp | printf "%.19s" }} UTC.){{ else }}The logs of a running server do not reach the exporter. (address={{ $labels.address }}) This may be out of date: no exporter has details now. The exporter''s status page shows the cause and the fix.{{ end }}'
            problem: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''problem''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            ended: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''ended''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            first_steps: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''first_steps''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            steps_at: '{{ range printf "max(last_over_time(kafka_ha_alert_text_timestamp_seconds{text_id=''%.0f''}[10m]))" $value | query }}{{ .Value | humanizeTimestamp | printf "%.19s" }} UTC{{ end }}'
            status_url: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_link{text_id=''%.0f''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            incident_url: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_text{text_id=''%.0f'',annotation=''incident_url''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            runbook_url: '@runbookUrl@#kafkaharemotelogsnotread'
          defaultRunbookUrl: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''runbook_url''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
    - name: kafka-ha-consumers
      interval: '@interval@'
      rules:
        - alert: KafkaConsumerGroupBehind
          expr: |-
            max without (alertname, routing_id, @replica@) (@defaults@label_replace(label_replace(
              kafka_ha_alert_firing_text_id{@selector,@alertname="KafkaConsumerGroupBehind"} or last_over_time(kafka_ha_alert_firing{@selector,@alertname="KafkaConsumerGroupBehind"}[5m])
            , "team", "$1", "exported_team", "(.+)"), "owner", "$1", "exported_owner", "(.+)")@endDefaults@) > 0
          labels:
            severity: warning
            component: kafka
          annotations:
            summary: A consumer group has high lag.
            description: '{{ or @names@ }}: {{ with printf "max by (piece, text) (last_over_time(kafka_ha_alert_description{text_id=''%.0f''}[10m]))" $value | query | sortByLabel "piece" }}{{ range . }}{{ .Labels.text }}{{ end }} (As of {{ first . | value | humanizeTimestamp | printf "%.19s" }} UTC.){{ else }}A consumer group has high lag. ({{ printf "%.80q" $labels.consumergroup | reReplaceAll "[{]+" "{" }}) This may be out of date: no exporter has details now. The group''s page shows its diagnosis.{{ end }}'
            problem: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''problem''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            ended: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''ended''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            steps_at: '{{ range printf "max(last_over_time(kafka_ha_alert_text_timestamp_seconds{text_id=''%.0f''}[10m]))" $value | query }}{{ .Value | humanizeTimestamp | printf "%.19s" }} UTC{{ end }}'
            group_url: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_link{text_id=''%.0f''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            runbook_url: '@runbookUrl@#kafkaconsumergroupbehind'
          defaultRunbookUrl: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''runbook_url''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
        - alert: KafkaRecordsLost
          expr: |-
            max without (alertname, routing_id, @replica@) (@defaults@label_replace(label_replace(
              kafka_ha_alert_firing_text_id{@selector,@alertname="KafkaRecordsLost"} or last_over_time(kafka_ha_alert_firing{@selector,@alertname="KafkaRecordsLost"}[5m])
            , "team", "$1", "exported_team", "(.+)"), "owner", "$1", "exported_owner", "(.+)")@endDefaults@) > 0
          labels:
            severity: warning
            component: kafka
          annotations:
            summary: A consumer group may have lost unread records.
            description: '{{ or @names@ }}: {{ with printf "max by (piece, text) (last_over_time(kafka_ha_alert_description{text_id=''%.0f''}[10m]))" $value | query | sortByLabel "piece" }}{{ range . }}{{ .Labels.text }}{{ end }} (As of {{ first . | value | humanizeTimestamp | printf "%.19s" }} UTC.){{ else }}A consumer group may have lost unread records. ({{ printf "%.80q" $labels.consumergroup | reReplaceAll "[{]+" "{" }}) This may be out of date: no exporter has details now. Check what deleted the records, and why the group had not read them.{{ end }}'
            problem: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''problem''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            ended: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''ended''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            steps_at: '{{ range printf "max(last_over_time(kafka_ha_alert_text_timestamp_seconds{text_id=''%.0f''}[10m]))" $value | query }}{{ .Value | humanizeTimestamp | printf "%.19s" }} UTC{{ end }}'
            group_url: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_link{text_id=''%.0f''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            runbook_url: '@runbookUrl@#kafkarecordslost'
          defaultRunbookUrl: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''runbook_url''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
        - alert: KafkaRecordsAboutToBeLost
          expr: |-
            max without (alertname, routing_id, @replica@) (@defaults@label_replace(label_replace(
              kafka_ha_alert_firing_text_id{@selector,@alertname="KafkaRecordsAboutToBeLost"} or last_over_time(kafka_ha_alert_firing{@selector,@alertname="KafkaRecordsAboutToBeLost"}[5m])
            , "team", "$1", "exported_team", "(.+)"), "owner", "$1", "exported_owner", "(.+)")@endDefaults@) > 0
          labels:
            severity: warning
            component: kafka
          annotations:
            summary: Retention is about to delete records that a consumer group has not read.
            description: '{{ or @names@ }}: {{ with printf "max by (piece, text) (last_over_time(kafka_ha_alert_description{text_id=''%.0f''}[10m]))" $value | query | sortByLabel "piece" }}{{ range . }}{{ .Labels.text }}{{ end }} (As of {{ first . | value | humanizeTimestamp | printf "%.19s" }} UTC.){{ else }}Retention is about to delete records that a consumer group has not read. ({{ printf "%.80q" $labels.consumergroup | reReplaceAll "[{]+" "{" }}) This may be out of date: no exporter has details now. If the disks have room, raise retention.ms or retention.bytes until the group has caught up.{{ end }}'
            problem: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''problem''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            ended: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''ended''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            steps_at: '{{ range printf "max(last_over_time(kafka_ha_alert_text_timestamp_seconds{text_id=''%.0f''}[10m]))" $value | query }}{{ .Value | humanizeTimestamp | printf "%.19s" }} UTC{{ end }}'
            group_url: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_link{text_id=''%.0f''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            runbook_url: '@runbookUrl@#kafkarecordsabouttobelost'
          defaultRunbookUrl: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''runbook_url''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
        - alert: KafkaCommitsBeyondEnd
          expr: |-
            max without (alertname, routing_id, @replica@) (@defaults@label_replace(label_replace(
              kafka_ha_alert_firing_text_id{@selector,@alertname="KafkaCommitsBeyondEnd"} or last_over_time(kafka_ha_alert_firing{@selector,@alertname="KafkaCommitsBeyondEnd"}[5m])
            , "team", "$1", "exported_team", "(.+)"), "owner", "$1", "exported_owner", "(.+)")@endDefaults@) > 0
          labels:
            severity: warning
            component: kafka
          annotations:
            summary: A committed offset is beyond the log end. Records were lost.
            description: '{{ or @names@ }}: {{ with printf "max by (piece, text) (last_over_time(kafka_ha_alert_description{text_id=''%.0f''}[10m]))" $value | query | sortByLabel "piece" }}{{ range . }}{{ .Labels.text }}{{ end }} (As of {{ first . | value | humanizeTimestamp | printf "%.19s" }} UTC.){{ else }}A committed offset is beyond the log end. Records were lost. ({{ printf "%.80q" $labels.consumergroup | reReplaceAll "[{]+" "{" }}, topic={{ $labels.topic }}) This may be out of date: no exporter has details now. Check whether the topic was recreated or has lost records. The runbook says how to reset the offsets.{{ end }}'
            problem: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''problem''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            ended: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''ended''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            steps_at: '{{ range printf "max(last_over_time(kafka_ha_alert_text_timestamp_seconds{text_id=''%.0f''}[10m]))" $value | query }}{{ .Value | humanizeTimestamp | printf "%.19s" }} UTC{{ end }}'
            group_url: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_link{text_id=''%.0f''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            runbook_url: '@runbookUrl@#kafkacommitsbeyondend'
          defaultRunbookUrl: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''runbook_url''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
        - alert: KafkaPartitionNeverCommitted
          expr: |-
            max without (alertname, routing_id, @replica@) (@defaults@label_replace(label_replace(
              kafka_ha_alert_firing_text_id{@selector,@alertname="KafkaPartitionNeverCommitted"} or last_over_time(kafka_ha_alert_firing{@selector,@alertname="KafkaPartitionNeverCommitted"}[5m])
            , "team", "$1", "exported_team", "(.+)"), "owner", "$1", "exported_owner", "(.+)")@endDefaults@) > 0
          labels:
            severity: warning
            component: kafka
          annotations:
            summary: A consumer group has never committed in an assigned partition.
            description: '{{ or @names@ }}: {{ with printf "max by (piece, text) (last_over_time(kafka_ha_alert_description{text_id=''%.0f''}[10m]))" $value | query | sortByLabel "piece" }}{{ range . }}{{ .Labels.text }}{{ end }} (As of {{ first . | value | humanizeTimestamp | printf "%.19s" }} UTC.){{ else }}A consumer group has never committed in an assigned partition. ({{ printf "%.80q" $labels.consumergroup | reReplaceAll "[{]+" "{" }}, topic={{ $labels.topic }}) This may be out of date: no exporter has details now. Check the consumer''s log for a failing record.{{ end }}'
            problem: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''problem''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            ended: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''ended''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            steps_at: '{{ range printf "max(last_over_time(kafka_ha_alert_text_timestamp_seconds{text_id=''%.0f''}[10m]))" $value | query }}{{ .Value | humanizeTimestamp | printf "%.19s" }} UTC{{ end }}'
            group_url: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_link{text_id=''%.0f''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
            runbook_url: '@runbookUrl@#kafkapartitionnevercommitted'
          defaultRunbookUrl: '{{ range printf "max by (piece, text) (last_over_time(kafka_ha_alert_brief{text_id=''%.0f'',annotation=''runbook_url''}[10m]))" $value | query | sortByLabel "piece" }}{{ .Labels.text }}{{ end }}'
    - name: kafka-ha-exporter
      rules:
        - alert: KafkaHaExporterDown
          expr: up@{selector}@ == 0 and on (@exporter@, instance) (present_over_time(kafka_ha_cluster_reachable@{selector}@[6h]) or up{@selector,@job=~".*kafka-ha.*"})
          for: 75s
          labels:
            severity: warning
            component: exporter
          annotations:
            summary: Prometheus cannot scrape an exporter.
            description: The exporter at {{ $labels.instance }} ({{ $labels.job }}) does not respond.{{ with printf "topk(5, group by (kafka_cluster) (present_over_time(kafka_ha_cluster_reachable{job=%q,namespace=%q,instance=%q,kafka_cluster!=''}[6h])))" $labels.job (or $labels.namespace "") $labels.instance | query | sortByLabel "kafka_cluster" }} It watched{{ range $i, $_ := . }}{{ if $i }},{{ end }} {{ .Labels.kafka_cluster }}{{ end }}.{{ end }} Check its process, host and network.
            runbook_url: '@runbookUrl@#kafkahaexporterdown'
          defaultRunbookUrl: ''
        - alert: KafkaHaNoExporter
          expr: |-
            group by (@cluster@) (
              present_over_time(kafka_ha_cluster_reachable@{selector}@[6h])
              unless (present_over_time(kafka_ha_cluster_reachable{@selector,@kafka_cluster=""}[6h]) and ignoring (kafka_cluster) present_over_time(kafka_ha_cluster_reachable@{selector}@[2m]))
              unless on (@cluster@, instance) (
                present_over_time(kafka_ha_cluster_info{@selector,@kafka_cluster="",cluster_id!=""}[6h]) and on (@exporter@, cluster_id)
                (present_over_time(kafka_ha_cluster_info{@selector,@kafka_cluster!=""}[6h]) and on (@cluster@) present_over_time(kafka_ha_cluster_reachable@{selector}@[2m]))
              )
              unless (
                present_over_time(kafka_ha_cluster_reachable{@selector,@kafka_cluster=""}[6h])
                unless on (@cluster@, instance) present_over_time(kafka_ha_cluster_info{@selector,@kafka_cluster="",cluster_id!=""}[6h])
                and on (@exporter@) present_over_time(kafka_ha_cluster_reachable{@selector,@kafka_cluster!=""}[2m])
              )
            )
            unless on (@cluster@) (present_over_time(kafka_ha_cluster_reachable@{selector}@[2m])
            or (present_over_time(kafka_ha_cluster_reachable@{selector}@[6h]) and on (@exporter@, instance) kafka_ha_clusters@{selector}@ unless on (@target@) kafka_ha_cluster_configured@{selector}@))
          for: 1m
          labels:
            severity: critical
            component: exporter
          annotations:
            summary: No exporter is watching the cluster.
            description: Prometheus cannot scrape any exporter of {{ or @names@ }}. The cluster's other alerts will resolve even if their faults last. Check the exporter and its scrape.
            runbook_url: '@runbookUrl@#kafkahanoexporter'
          defaultRunbookUrl: ''
        - alert: KafkaHaNoDecisions
          expr: group by (@cluster@) (present_over_time(kafka_ha_cluster_reachable@{selector}@[2m]) unless present_over_time(kafka_ha_alert_firing_series@{selector}@[2m]))
          for: 2m
          labels:
            severity: critical
            component: exporter
          annotations:
            summary: No exporter of the cluster decides alerts, so an outage would go unnoticed.
            description: Prometheus gets no decisions for {{ or @names@ }}. Upgrade the exporter, and check that no relabeling drops kafka_ha_alert_*.
            runbook_url: '@runbookUrl@#kafkahanodecisions'
          defaultRunbookUrl: ''
        - alert: KafkaHaNeverScraped
          expr: absent_over_time(kafka_ha_cluster_reachable@{selector}@[6h])
          for: 30m
          labels:
            severity: warning
            component: exporter
          annotations:
            summary: Prometheus has these alert rules, but scrapes no kafka-ha-exporter.
            description: No Kafka alert can fire. Add the exporter to the scrape configuration.
            runbook_url: '@runbookUrl@#kafkahaneverscraped'
          defaultRunbookUrl: ''
        - alert: KafkaHaLogNotRead
          expr: min by (@cluster@, instance) (last_over_time(kafka_ha_log_file_up{@selector,@log_origin=""}[2m])) == 0
          for: 5m
          labels:
            severity: warning
            component: exporter
          annotations:
            summary: An exporter cannot read log files.
            description: '{{ or @names@ }}: The exporter at {{ $labels.instance }} cannot read a log file that it follows. Its status page has the path and the error.'
            runbook_url: '@runbookUrl@#kafkahalognotread'
          defaultRunbookUrl: ''
        - alert: KafkaHaStateFileUnusable
          expr: min by (@cluster@, instance) (last_over_time(kafka_ha_state_file_up@{selector}@[2m])) == 0
          for: 5m
          labels:
            severity: warning
            component: exporter
          annotations:
            summary: An exporter cannot use its state file.
            description: '{{ or @names@ }}: The exporter at {{ $labels.instance }} does not save its state, so a restart can end its alerts early. Its log has the error.'
            runbook_url: '@runbookUrl@#kafkahastatefileunusable'
          defaultRunbookUrl: ''
        - alert: KafkaHaConfigReloadFailed
          expr: min by (@cluster@, instance) (last_over_time(kafka_ha_config_last_reload_successful@{selector}@[2m])) == 0
          for: 5m
          labels:
            severity: warning
            component: exporter
          annotations:
            summary: An exporter could not reload its configuration.
            description: '{{ or @names@ }}: The exporter at {{ $labels.instance }} rejected its new configuration, and may not start with it. Its log has the error.'
            runbook_url: '@runbookUrl@#kafkahaconfigreloadfailed'
          defaultRunbookUrl: ''
  canary-slo:
    - name: kafka-ha-canary-slo
      interval: 1m
      rules:
        - record: kafka_ha:canary_objective:ratio
          expr: vector(@canaryObjective@)
        - record: kafka_ha:canary_burn_rate:5m
          expr: |-
            min by (@cluster@) (
              sum by (@cluster@, instance) (rate(kafka_ha_canary_failures_total@{selector}@[5m]))
              / (sum by (@cluster@, instance) (rate(kafka_ha_canary_records_total@{selector}@[5m])) > 0)
            )
            / (1 - @canaryObjective@)
        - alert: KafkaErrorBudgetBurning
          expr: |-
            sum_over_time(kafka_ha:canary_burn_rate:5m@{clusterSelector}@[1h]) / 60 > 14.4 and kafka_ha:canary_burn_rate:5m@{clusterSelector}@ > 14.4
            or
            sum_over_time(kafka_ha:canary_burn_rate:5m@{clusterSelector}@[6h]) / 360 > 6 and avg_over_time(kafka_ha:canary_burn_rate:5m@{clusterSelector}@[30m]) > 6
            or
            sum_over_time(kafka_ha:canary_burn_rate:5m@{clusterSelector}@[3d]) / 4320 > 1 and avg_over_time(kafka_ha:canary_burn_rate:5m@{clusterSelector}@[6h]) > 1
          for: 2m
          labels:
            severity: warning
            component: kafka
          annotations:
            summary: Failed writes are using up the error budget.
            description: Canary writes to {{ or @names@ }} fail at least {{ printf "%.1f" $value }} times as often as the availability objective allows. The dashboard for brokers shows the failures by broker and reason.
            runbook_url: '@runbookUrl@#kafkaerrorbudgetburning'
