/** What the alerts claim, by docs/alerts.md. The lists are written out, so that a judge does not repeat the exporter. */

/** The pages that mean "writes fail, or failover no longer works". */
export const outageAlerts: readonly string[] = [
  'KafkaHaClusterUnreachable',
  'KafkaQuorumLost',
  'KafkaPartitionsLeaderless',
  'KafkaPartitionLeadersUnreachable',
  'KafkaAcksAllWritesStalled',
  'KafkaPartitionsUnderMinIsr',
  'KafkaControllerUnableToAct',
]

/** The pages that mean that some client is affected. */
export const harmAlerts: readonly string[] = [...outageAlerts, 'KafkaConsumerGroupsStalled']

export const lossAlerts: readonly string[] = [
  'KafkaRecordsTruncated',
  'KafkaCanaryRecordsLost',
  'KafkaUncleanLeaderElection',
]
