/** The diagnoses of consumer groups, and the facts that partition-rules.ts selects them by. */
import type { Commits, Group } from '../../../model/facts/groups.ts'
import type { BlockedPartition } from '../../../model/facts/transactions.ts'
import type { ReadFault } from './read-faults.ts'
import { lagTrendOf, type LagTrend } from './lag-trend.ts'
import type { CommitHistory } from './commit-history.ts'
import type { Skip } from './skips.ts'
import type { StalledGroup } from './stalled-groups.ts'
import { brieflyMs, pollMs } from './times.ts'
import { graceMsOf, hasNoConsumers, idleMsOf, isEndless, type GroupUsage } from './usage.ts'

/**
 * The levels of a group, worst first. A group is `idle` if it is ignored, or if it has no consumers and none are
 * expected.
 */
export const groupLevels = ['critical', 'warning', 'unknown', 'ok', 'idle'] as const
export type GroupLevel = (typeof groupLevels)[number]

interface DiagnosisTraits {
  readonly level: GroupLevel
  /**
   * Set only if the diagnosis itself is the evidence for it. No diagnosis shows that the application is at fault,
   * because a denied ACL, a quota or a corrupt record looks the same from outside.
   */
  readonly cause?: 'kafka' | 'producer'
}

const warning = { level: 'warning' } as const

/**
 * The diagnoses. If several apply, a group gets the first. The names are label values and JSON values.
 * `waiting_for_kafka` comes after the other faults, because a partition's outage explains only that partition.
 */
const table = {
  stalled: { level: 'critical', cause: 'kafka' },
  records_skipped: { level: 'critical' },
  offsets_expired: warning,
  not_ready: warning,
  missing: warning,
  beyond_log_end: warning,
  consumers_gone: warning,
  rebalancing: warning,
  stuck: warning,
  open_transaction: { level: 'warning', cause: 'producer' },
  not_committing: warning,
  too_slow: warning,
  unread_partitions: warning,
  behind: warning,
  catching_up: warning,
  waiting_for_kafka: { level: 'critical', cause: 'kafka' },
  unknown: { level: 'unknown' },
  periodic: { level: 'ok' },
  no_consumers: { level: 'idle' },
  keeping_up: { level: 'ok' },
} as const satisfies Record<string, DiagnosisTraits>

export type DiagnosisKind = keyof typeof table
export const diagnosisTraits: Readonly<Record<DiagnosisKind, DiagnosisTraits>> = table
export const diagnosisKinds = Object.keys(table) as DiagnosisKind[]
export const rankOf = Object.fromEntries(diagnosisKinds.map((kind, i) => [kind, i])) as Record<DiagnosisKind, number>

/** The diagnoses that apply to a single partition with a committed offset. */
export type PartitionKind = Exclude<
  DiagnosisKind,
  'stalled' | 'records_skipped' | 'offsets_expired' | 'not_ready' | 'missing' | 'no_consumers'
>

/** The worst of the partitions of one topic that share a diagnosis. */
export interface OfPartition {
  readonly kind: Exclude<PartitionKind, 'unread_partitions' | 'unknown' | 'keeping_up'>
  readonly topic: string
  readonly partitions: number
  readonly worst: {
    readonly commitHistory: Readonly<CommitHistory>
    /** The member that owns the partition is working through a backlog, in this partition or in others. */
    readonly isInBacklog: boolean
  }
}

export type UnknownReason =
  | 'unreported'
  | 'lag'
  | 'age'
  | 'lower_bound'
  | 'uncommitted'
  | 'rebalance'
  | 'deleted'
  | 'trailing'
  | 'timestamps'
  | 'gap'

export type Diagnosis =
  | OfPartition
  | { readonly kind: 'stalled'; readonly stall: StalledGroup }
  | ({ readonly kind: 'records_skipped' } & Omit<Skip, 'partition'>)
  | {
      readonly kind: 'offsets_expired'
      readonly topic: string
      readonly records: number
      readonly expired: Skip['expired']
    }
  | {
      readonly kind: 'unread_partitions'
      readonly topic: string
      /** `unassigned`: no member has them. `uncommitted`: they have no offset. */
      readonly reason: 'unassigned' | 'uncommitted'
      /** The unread partitions. Empty if the whole topic is unread. */
      readonly numbers: readonly number[]
    }
  | { readonly kind: 'unknown'; readonly reason: UnknownReason }
  | { readonly kind: 'not_ready' | 'missing' | 'rebalancing' | 'periodic' | 'no_consumers' | 'keeping_up' }

/**
 * The facts from one poll by which the partitions of all groups are judged. Ages are as of the poll, because a consumer
 * may have committed since.
 */
export interface PollFacts {
  readonly commits: Commits
  readonly nowMs: number
  readonly isValid: (row: number) => boolean
  readonly areAllValid: boolean
  /** What keeps consumers from reading a row's partition, if anything. undefined while every partition accepts writes. */
  readonly readFaultAt: ((row: number) => ReadFault | undefined) | undefined
  readonly blocked: readonly BlockedPartition[]
}

/** What a group as a whole is doing. */
export interface GroupActivity {
  /** For how long the exporter has seen no offset advance. */
  readonly idleMs: number
  readonly rebalancingMs: number
  /** The group has been rebalancing without a commit for longer than a deployment takes. */
  readonly isRebalancing: boolean
  /**
   * The grace period: how long an outage has lasted in which Kafka may have refused the group's commits. See
   * `graceMsOf`.
   */
  readonly graceMs: number
  readonly hasOffsets: boolean
  readonly hadMembers: boolean
  readonly hasAdvanced: boolean
  /**
   * When an offset last advanced. An advance that was first seen after a gap in the polls counts from the gap's start.
   * -Infinity: none was seen.
   */
  readonly advancedAt: number
  readonly hasNoConsumers: boolean
  /**
   * There has been no evidence of consumers for a while. The delay is for consumers that use assign(), which commit
   * nothing while their topic is quiet.
   */
  readonly isInactive: boolean
  /**
   * The group looks like a batch job that waits for its next run. Its last run took less than a third of the idle
   * period before that run, and it has now been idle for at most 1.5 times that period. After 60 min idle, these limits
   * are 20 min and 90 min. With larger factors, a service that has died twice would count as a batch job. Smaller ones
   * would report a job that runs long or starts late as gone.
   */
  readonly isBetweenRuns: boolean
  readonly trend: LagTrend | undefined
}

export function activityOf(usage: GroupUsage): GroupActivity {
  const { resumedAt = -Infinity, usedAt = -Infinity, lastIdleMs, rebalances, seenAt: nowMs } = usage
  const idleMs = idleMsOf(usage, nowMs)
  const isGone = hasNoConsumers(usage, nowMs)
  const movedAfter = usage.topics.reduce((last, topic) => Math.max(last, topic.movedAfter ?? last), -Infinity)
  return {
    idleMs,
    rebalancingMs: rebalances === undefined ? 0 : rebalances.lastAt - rebalances.since,
    isRebalancing: isEndless(rebalances),
    graceMs: graceMsOf(usage.gap, nowMs),
    hasOffsets: usage.topics.some(({ partitions, expiredAt }) => partitions > 0 && expiredAt === undefined),
    hadMembers: usage.hadMembers,
    hasAdvanced: usage.advancedAt !== undefined,
    advancedAt: Math.min(usage.advancedAt ?? -Infinity, movedAfter === -Infinity ? Infinity : movedAfter + pollMs),
    hasNoConsumers: isGone,
    isInactive: usage.advancedAt === undefined ? usage.isIdle : isGone && (usage.hadMembers || idleMs >= brieflyMs),
    isBetweenRuns: isGone && usedAt - resumedAt < lastIdleMs / 3 && nowMs - usedAt <= 1.5 * lastIdleMs,
    trend: lagTrendOf(usage.marks),
  }
}

/** The poll with the time at which the group was read. No time passes for a group that a poll only repeats. */
export function asOfReading<Poll extends { readonly nowMs: number }>(poll: Poll, group: Group | undefined): Poll {
  return group?.readAt === undefined ? poll : { ...poll, nowMs: group.readAt }
}
