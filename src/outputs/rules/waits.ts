/** When the exporter fires each alert, in words: for the rules' comments and the manual. */
import type { ConditionName } from '../../engine/records/faults.ts'
import { lostAfterMs } from '../../engine/subjects/brokers/registrations.ts'
import { alertingKinds, alertRules, type AlertName } from '../../engine/tracking/faults/alerts.ts'
import { conditionNames, faultKinds, type KindWith } from '../../engine/tracking/faults/kinds.ts'
import { catchUpUnknownSeconds, smallQuorumWaitSeconds } from '../../engine/tracking/faults/readings.ts'

/** Each completes "The exporter fires this when". */
const conditions: Readonly<Record<AlertName, string>> = {
  KafkaCertificateExpired: 'a server presents a certificate that has expired or is not valid yet',
  KafkaHaClusterUnreachable: 'no broker responds',
  KafkaQuorumLost: 'ZooKeeper or the KRaft controllers have no quorum',
  KafkaBrokerDown: 'a broker does not respond, except in maintenance',
  KafkaBrokerUnregistered: 'a broker responds, but the cluster does not list it',
  KafkaBrokerDegraded:
    'a running broker responds slowly, makes replication fail, makes writes slow or fail, or leaves a request unanswered',
  KafkaBrokerNotAcceptingConnections: 'a broker is known to run, but new connections to it fail',
  KafkaBrokerCrashLooping: 'a broker has failed three times, each time within 10 minutes of its return',
  KafkaPartitionsUnderReplicated: 'a broker responds, but has replicas outside the ISR',
  KafkaPartitionsLeaderless: 'the metadata lists partitions without a leader',
  KafkaPartitionLeadersUnreachable: 'the metadata lists a leader that does not respond',
  KafkaAcksAllWritesStalled: 'a high watermark does not follow its log end, or an in-sync replica does not respond',
  KafkaPartitionsUnderMinIsr: 'an ISR has fewer replicas than min.insync.replicas',
  KafkaConsumerGroupsStalled: "a group's coordinator cannot take commits",
  KafkaControllerUnableToAct: 'there is no controller, or it is down or lacks its quorum',
  KafkaNoBrokerFailureMargin: 'redundancy has been lost, and one more broker failure would stop reads or writes',
  KafkaQuorumNoFailureMargin: 'voters are missing, and the quorum is not known to tolerate another failure',
  KafkaMigrationUnsafe: 'a migration to KRaft has a dangerous fault, which the label "problem" names',
  KafkaMigrationStuck: 'a migration to KRaft is held up by a fault, which the label "problem" names',
  KafkaControllerUnstable: 'more leaders were elected in 5 minutes than restarts explain',
  KafkaRecordsTruncated: 'a partition has lost committed records within the last hour',
  KafkaCanaryRecordsLost: 'a new leader has lacked acknowledged canary records within the last hour',
  KafkaUncleanLeaderElection: 'a replica outside the ISR has become the leader within the last hour',
  KafkaControllerDisputed: 'the znode /controller and the metadata name different controllers',
  KafkaAddressWrong: 'a configured or advertised address leads to the wrong place',
  KafkaInternalTopicUnusable: "an internal topic's settings ask for more replicas than it can have",
  KafkaTransactionHanging: 'a partition has an open transaction that its coordinator will not end',
  KafkaLogDirOffline: 'a broker reports a log directory as offline',
  KafkaDiskFullSoon: 'a volume will fill within 45 minutes, or its free space is below both 1 GiB and 5 %',
  KafkaCertificateExpiresSoon: 'a certificate is near its expiry, at most 21 days before it',
  KafkaConsumerGroupBehind: "a group's lag is over --group.max-lag (2 hours), or over its limit in group.limits",
  KafkaRecordsLost:
    'Kafka has deleted records that a group has not read, or its consumers have jumped past unread records',
  KafkaRecordsAboutToBeLost: 'a group is over 2 hours behind, and has yet to read over 80 % of a partition',
  KafkaCommitsBeyondEnd: "a group's committed offset is higher than the log end offset",
  KafkaPartitionNeverCommitted:
    'records have waited for at least an hour in a partition without a commit, while the group commits in others',
  KafkaHaBlind: 'brokers respond, but the exporter cannot read their state',
  KafkaHaCannotConnect: "a broker is known to run, but the exporter's connections to it fail",
  KafkaHaCanaryNotWorking: 'the canary cannot write because of its set-up',
  KafkaHaRemoteLogsNotRead: 'a server responds, and its logs on another host have been unreadable for a minute',
}

/** The fault kinds that make a more general kind overdue sooner, each with the words for its condition. */
const soonerIf: Readonly<Record<KindWith<{ readonly partOf: string }>, string>> = {
  leaderless_redundant: 'if they have several replicas',
  under_min_isr_several_missing: 'if several replicas are out of sync, or min ISR was raised',
}

/**
 * The waits of a fault kind, each with its condition. For some kinds the wait in `faultKinds` is not the whole truth:
 * their reading replaces that wait, or has already waited.
 */
function waitsOf(kind: ConditionName): readonly (readonly [seconds: number, condition?: string])[] {
  const { waitSeconds } = faultKinds[kind]
  if (kind === 'broker_unregistered') return [[waitSeconds + lostAfterMs / 1_000]]
  if (kind === 'quorum_lost') return [[waitSeconds], [smallQuorumWaitSeconds, 'with one or two voters']]
  if (kind === 'stalled_groups') return [[waitSeconds, 'or longer']]
  if (kind === 'under_replicated') {
    return [
      [waitSeconds, 'without progress'],
      [catchUpUnknownSeconds, 'if progress is unknown'],
    ]
  }
  const part = (Object.keys(soonerIf) as (keyof typeof soonerIf)[]).find((name) => faultKinds[name].partOf === kind)
  if (part === undefined) return [[waitSeconds]]
  return [
    [faultKinds[part].waitSeconds, soonerIf[part]],
    [waitSeconds, 'otherwise'],
  ]
}

export function waitText(seconds: number): string {
  if (seconds === 0) return 'none'
  return seconds % 60 === 0 ? `${seconds / 60} min` : `${seconds} s`
}

export function waitOf(name: AlertName): string {
  const kinds = alertingKinds.filter((kind) => faultKinds[kind].alert.name === name)
  const waits = conditionNames
    .filter((timed) => kinds.some((kind) => kind === timed))
    .flatMap(waitsOf)
    .map(([seconds, condition = '']) => `${waitText(seconds)} ${condition}`.trim())
  return [...new Set(waits)].join('; ') || waitText(alertRules[name].forMs / 1_000)
}

export const whenFired = (name: AlertName): string =>
  `The exporter fires this when ${conditions[name]}.\nDefault wait: ${waitOf(name)}.`
