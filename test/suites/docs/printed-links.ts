/**
 * The links into the manual that a release prints in its help, messages, rules, dashboards, chart or unit files.
 * Installed copies keep printing them, so the list only grows. test/suites/compatibility lists the runbook's sections.
 */

/** The rules of 0.1.0 link these alerts to docs/alerts.md, which was the runbook then. */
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

/** Releases up to 1.2.0 print these links. Each is now a page that only points to its successor. */
export const movedLinks: Readonly<Record<string, string>> = {
  'docs/alert-reference.md': '(reference/alerts.md)',
  'docs/analyze.md': '(topics/analyze.md)',
  'docs/api.md': '(reference/api.md)',
  'docs/canary.md': '(topics/canary.md)',
  'docs/fleet.md': '(topics/fleet.md)',
  'docs/kubernetes.md': '(topics/kubernetes.md)',
  'docs/log-events.md': '(reference/log-events.md)',
  'docs/logs.md': '(topics/logs.md)',
  'docs/metrics.md': '(reference/metrics.md)',
  'docs/options.md': '(reference/options.md)',
  'docs/kubernetes.md#upgrades': '(topics/kubernetes.md#upgrades)',
}

/** Each link, with words that its reader must find there. */
export const printedLinks: Readonly<Record<string, string>> = {
  ...movedLinks,
  'SECURITY.md': 'leases.coordination.k8s.io',
  'docs/reference/alerts.md': 'wait',
  'docs/alerts.md': 'inhibit_rules',
  'docs/alerts.md#adapting-the-rules': '--selector',
  'docs/alerts.md#error-budget': 'canary-slo.rules.yaml',
  'docs/alerts.md#plain-rules': '--plain',
  'docs/topics/analyze.md': 'api.md#analyze',
  'docs/reference/api.md': '## analyze',
  'docs/topics/canary.md': '--canary.',
  'docs/consumers.md': 'max-lag',
  'docs/decisions/0007-unknown-is-absent.md': 'absent',
  'docs/topics/fleet.md': '--config.file',
  'docs/install.md': '## Memory',
  'docs/install.md#systemd': 'access to files',
  'docs/topics/kubernetes.md': 'kafka_ha_server_pod_found',
  'docs/topics/kubernetes.md#upgrades': 'kubernetes.enabled: true',
  'docs/reference/log-events.md': 'kafka_ha_log_events_total',
  'docs/topics/logs.md': '(analyze.md)',
  'docs/may-stop.md': '(topics/kubernetes.md',
  'docs/reference/metrics.md': 'kafka_ha_source_',
  'docs/topics/packages.md': '## Compose',
  'docs/topics/rules.md#flags-and-helm-values': '--selector',
  'docs/migration.md': 'kafka-lag-exporter',
  'docs/reference/options.md': 'KAFKA_HA_',
  'docs/runbooks.md': '## Next steps',
  ...Object.fromEntries(
    alertsOfOldRules.map((alert) => [
      `docs/alerts.md#${alert.toLowerCase()}`,
      `[${alert}](runbooks.md#${alert.toLowerCase()})`,
    ]),
  ),
}
