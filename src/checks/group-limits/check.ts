/**
 * Alerts on a consumer group that is over its limit of lag, or has lost unread records. The core judges the groups, and
 * their pages show its diagnosis, so these faults add no finding.
 */
import type { Check, CheckFault } from '../check.ts'
import { groupBehind, groupLostRecords, breachOf, hasGroupCaughtUp, hasGroupStoppedLosing } from './verdict.ts'
import type { Situation } from '../../engine/situation.ts'
import type { FaultSubject } from '../../engine/records/faults.ts'
import { ofGroup } from '../../engine/tracking/faults/fault.ts'
import { breachText } from '../../wording/group-diagnosis.ts'

const textOf = (kind: 'lag' | 'loss') => (situation: Situation, subject: FaultSubject) => {
  const breach = breachOf(situation, kind, subject)
  return breach && breachText(breach, situation)
}

const behind = {
  detect: groupBehind,
  severity: 'warning',
  forStop: { harmless: 'lag does not affect a failover' },
  shows: 'nothing',
  alert: {
    ...ofGroup,
    name: 'KafkaConsumerGroupBehind',
    summary: 'A consumer group has high lag.',
    forMs: 300_000,
    isOver: hasGroupCaughtUp,
    when: "a group's lag is over --group.max-lag (2 hours), or over its limit in group.limits",
    title: (group) => `high lag of ${group}`,
    otherwise: "The group's page shows its diagnosis.",
    text: textOf('lag'),
  },
} as const satisfies CheckFault

const lostRecords = {
  detect: groupLostRecords,
  severity: 'warning',
  forStop: { harmless: 'records that a group has missed do not affect a failover' },
  shows: 'nothing',
  alert: {
    ...ofGroup,
    name: 'KafkaRecordsLost',
    summary: 'A consumer group may have lost unread records.',
    forMs: 75_000,
    isOver: hasGroupStoppedLosing,
    when: 'Kafka has deleted records that a group has not read, or its consumers have jumped past unread records',
    title: (group) => `possible loss of unread records of ${group}`,
    otherwise: 'Check what deleted the records, and why the group had not read them.',
    text: textOf('loss'),
    resolvedNote: 'deleted records stay lost',
  },
} as const satisfies CheckFault

export const groupLimits = { faults: { group_behind: behind, group_lost_records: lostRecords } } satisfies Check
