/**
 * Which rule group each of the exporter's alerts is in. A new alert needs no entry here: it goes to `furtherGroups`.
 *
 * Hosted rulers take at most 20 rules in a group, and the first two groups are full. A released rule never moves, because
 * Prometheus forgets the state of an alert whose rule changes its group.
 */
import { alertNames, type AlertName } from '../../engine/tracking/faults/alerts.ts'
import { interval } from './placeholders.ts'
import type { PrometheusRule, RuleGroup } from './rule.ts'

/** The alerts of each closed group of the full rules, in the order of the file. */
export const placed = {
  /** The critical alerts, and those that `group.limits` can make critical. They fire in the evaluation that decides them. */
  outage: [
    'KafkaCertificateExpired',
    'KafkaHaClusterUnreachable',
    'KafkaQuorumLost',
    'KafkaBrokerNotAcceptingConnections',
    'KafkaPartitionsLeaderless',
    'KafkaPartitionLeadersUnreachable',
    'KafkaAcksAllWritesStalled',
    'KafkaPartitionsUnderMinIsr',
    'KafkaConsumerGroupsStalled',
    'KafkaControllerUnableToAct',
    'KafkaRecordsTruncated',
    'KafkaCanaryRecordsLost',
    'KafkaLogDirOffline',
    'KafkaConsumerGroupBehind',
    'KafkaRecordsLost',
    'KafkaHaBlind',
  ],
  kafka: [
    'KafkaBrokerDown',
    'KafkaBrokerUnregistered',
    'KafkaBrokerDegraded',
    'KafkaBrokerCrashLooping',
    'KafkaPartitionsUnderReplicated',
    'KafkaNoBrokerFailureMargin',
    'KafkaQuorumNoFailureMargin',
    'KafkaMigrationStuck',
    'KafkaControllerUnstable',
    'KafkaUncleanLeaderElection',
    'KafkaControllerDisputed',
    'KafkaAddressWrong',
    'KafkaInternalTopicUnusable',
    'KafkaTransactionHanging',
    'KafkaCertificateExpiresSoon',
    'KafkaHaCannotConnect',
    'KafkaHaCanaryNotWorking',
    'KafkaMigrationUnsafe',
  ],
  batched: [
    'KafkaRecordsAboutToBeLost',
    'KafkaCommitsBeyondEnd',
    'KafkaPartitionNeverCommitted',
    'KafkaHaRemoteLogsNotRead',
  ],
  /** The rule of this alert looks further back than the exporter can, so trends.ts implements it in PromQL. */
  disks: ['KafkaDiskFullSoon'],
} as const satisfies Readonly<Record<string, readonly AlertName[]>>

const placedNames: ReadonlySet<AlertName> = new Set(Object.values(placed).flat())

export const isPlaced = (name: AlertName): boolean => placedNames.has(name)

/** The group of all other alerts, or no group if there are none. In the full rules, they fire up to one evaluation later. */
export function furtherGroups(ruleOf: (name: AlertName) => PrometheusRule): readonly RuleGroup[] {
  const rules = alertNames.filter((name) => !isPlaced(name)).map(ruleOf)
  return rules.length === 0 ? [] : [{ name: 'kafka-ha-further', interval, rules }]
}
