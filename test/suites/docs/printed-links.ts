/**
 * The links into the manual that a release prints in its help, messages, rules, dashboards, chart or unit files.
 * Installed copies keep printing them, so the list only grows. test/suites/promises lists the runbook's sections.
 */

/** The rules of 7b0b74a and 3a07be0 link these alerts to docs/alerts.md, which was the runbook then. */
const alertsOfOldRules = [
  'KafkaAcksAllWritesStalled',
  'KafkaAddressWrong',
  'KafkaBrokerDown',
  'KafkaBrokerUnregistered',
  'KafkaCommitsBeyondEnd',
  'KafkaConsumerGroupBehind',
  'KafkaConsumerGroupsStalled',
  'KafkaControllerDisputed',
  'KafkaControllerUnableToAct',
  'KafkaControllerUnstable',
  'KafkaDiskFullSoon',
  'KafkaHaBlind',
  'KafkaHaClustersMixed',
  'KafkaHaClusterUnreachable',
  'KafkaHaExporterDown',
  'KafkaHaLogNotRead',
  'KafkaHaLogsBehind',
  'KafkaHaNeverScraped',
  'KafkaHaNoExporter',
  'KafkaHaSourceStale',
  'KafkaLogDirOffline',
  'KafkaNoBrokerFailureMargin',
  'KafkaPartitionLeadersUnreachable',
  'KafkaPartitionNeverCommitted',
  'KafkaPartitionsLeaderless',
  'KafkaPartitionsUnderMinIsr',
  'KafkaQuorumLost',
  'KafkaQuorumNoFailureMargin',
  'KafkaRecordsAboutToBeLost',
  'KafkaRecordsLost',
  'KafkaTransactionHanging',
]

/** Each link, with words that its reader must find there. */
export const printedLinks: Readonly<Record<string, string>> = {
  'SECURITY.md': 'leases.coordination.k8s.io',
  'docs/alert-reference.md': 'wait',
  'docs/alerts.md': 'inhibit_rules',
  'docs/alerts.md#adapting-the-rules': '--selector',
  'docs/alerts.md#error-budget': 'canary-slo.rules.yaml',
  'docs/alerts.md#plain-rules': '--plain',
  'docs/analyze.md': 'api.md#analyze',
  'docs/api.md': '## analyze',
  'docs/canary.md': '--canary.',
  'docs/consumers.md': 'max-lag',
  'docs/decisions/0007-unknown-is-absent.md': 'absent',
  'docs/fleet.md': '--config.file',
  'docs/install.md': '## Memory',
  'docs/install.md#systemd': 'access to files',
  'docs/kubernetes.md': 'kafka_ha_server_pod_found',
  'docs/kubernetes.md#upgrades': 'kubernetes.enabled: true',
  'docs/log-events.md': 'kafka_ha_log_events_total',
  'docs/logs.md': '(analyze.md)',
  'docs/may-stop.md': '(kubernetes.md',
  'docs/metrics.md': 'kafka_ha_source_',
  'docs/migration.md': 'kafka-lag-exporter',
  'docs/options.md': 'KAFKA_HA_',
  'docs/runbooks.md': '## Next steps',
  ...Object.fromEntries(
    alertsOfOldRules.map((alert) => [
      `docs/alerts.md#${alert.toLowerCase()}`,
      `[${alert}](runbooks.md#${alert.toLowerCase()})`,
    ]),
  ),
}
