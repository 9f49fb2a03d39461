/** The diagnoses of consumer groups, and the judgement of a single partition. states.ts gives a group its worst. */
import type { GroupLimit } from '../../model/group-limits.ts'
import { membersOf, topicNameAt, type Commits, type Group, type Member } from '../../model/groups.ts'
import type { BlockedPartition } from '../../model/transactions.ts'
import type { TopicTotals } from './lag-totals.ts'
import { lagTrendOf, type LagTrend } from './lag-trend.ts'
import type { StalledGroup } from './stalled-groups.ts'
import { pausedMs, type GroupUse } from './use.ts'

/** Worst first. An `idle` group has no consumers and is not missed, or is ignored. */
export const groupLevels = ['critical', 'warning', 'unknown', 'ok', 'idle'] as const
export type GroupLevel = (typeof groupLevels)[number]

interface Traits {
  readonly level: GroupLevel
  /** Absent if nothing is wrong, or if the facts do not show it. */
  readonly cause?: 'kafka' | 'application' | 'producer'
}

const ofApplication = { level: 'warning', cause: 'application' } as const

/** Worst first. The names are label values and JSON values. */
const table = {
  stalled: { level: 'critical', cause: 'kafka' },
  waiting_for_kafka: { level: 'critical', cause: 'kafka' },
  records_skipped: { level: 'critical' },
  offsets_expired: ofApplication,
  missing: ofApplication,
  beyond_log_end: { level: 'warning' },
  consumers_gone: ofApplication,
  rebalancing: ofApplication,
  stuck: ofApplication,
  open_transaction: { level: 'warning', cause: 'producer' },
  not_committing: ofApplication,
  too_slow: ofApplication,
  unread_partitions: ofApplication,
  behind: { level: 'warning' },
  catching_up: { level: 'warning' },
  unknown: { level: 'unknown' },
  periodic: { level: 'ok' },
  no_consumers: { level: 'idle' },
  keeping_up: { level: 'ok' },
} as const satisfies Record<string, Traits>

export type DiagnosisKind = keyof typeof table
export const diagnosisTraits: Readonly<Record<DiagnosisKind, Traits>> = table
export const diagnosisKinds = Object.keys(table) as DiagnosisKind[]
export const rankOf = Object.fromEntries(diagnosisKinds.map((kind, i) => [kind, i])) as Record<DiagnosisKind, number>

/** What one partition with a committed offset can show. */
export type PartitionKind = Exclude<DiagnosisKind, 'stalled' | 'records_skipped' | 'offsets_expired' | 'missing'>

/** The worst of the partitions of one topic that share a diagnosis. */
export interface OfPartition {
  readonly kind: Exclude<PartitionKind, 'unread_partitions' | 'unknown' | 'no_consumers' | 'keeping_up'>
  readonly topic: string
  readonly partition: number
  readonly partitions: number
  readonly offset: number
  readonly unmovedMs: number
}

export type UnknownReason = 'unreported' | 'lag' | 'age' | 'no_offsets' | 'uncommitted' | 'rebalance'

export type Diagnosis =
  | OfPartition
  | { readonly kind: 'stalled'; readonly stall: StalledGroup }
  | { readonly kind: 'records_skipped'; readonly topic: string; readonly records: number; readonly isInferred: boolean }
  | { readonly kind: 'offsets_expired'; readonly topic: string; readonly records: number }
  | {
      readonly kind: 'unread_partitions'
      readonly topic: string
      /** `unassigned`: no member has them. `uncommitted`: they have no offset. `unmoved`: no offset of the topic moves. */
      readonly reason: 'unassigned' | 'uncommitted' | 'unmoved'
      /** Empty for the whole topic. */
      readonly numbers: readonly number[]
    }
  | { readonly kind: 'unknown'; readonly reason: UnknownReason; readonly partitions: number }
  | { readonly kind: 'missing' | 'no_consumers' | 'keeping_up' }

/** A younger lag is normal, because offsets are polled every 15 s and consumers commit every 5 s by default. */
export const settledMs = 60_000

/** What the partitions of all groups are judged by. Ages are as of the poll, because a consumer may have committed since. */
export interface PollFacts {
  readonly commits: Commits
  readonly nowMs: number
  readonly isValid: (row: number) => boolean
  /** undefined while every partition accepts writes. */
  readonly isUnwritable: ((row: number) => boolean) | undefined
  readonly blocked: readonly BlockedPartition[]
}

/** What a group as a whole is doing. */
export interface Activity {
  /** For how long the exporter has seen no offset advance. */
  readonly idleMs: number
  readonly rebalancingMs: number
  readonly hasNoConsumers: boolean
  /** The group is idle, and has come back from such a pause before. */
  readonly isBetweenRuns: boolean
  readonly trend: LagTrend | undefined
}

/** A pause of this many times the last one is no longer the group's rhythm. */
const pauseTolerance = 1.5
/** The default of max.poll.interval.ms. While other partitions advance, no batch or backlog excuses a longer pause. */
const maxBatchMs = 300_000
/** With the default of auto.commit.interval.ms. */
const twoCommitsMs = 10_000

export function activityOf(group: Group, use: GroupUse, nowMs: number): Activity {
  const { advancedAt = -Infinity, resumedAt = -Infinity, usedAt = -Infinity, lastIdleMs } = use
  const idleMs = nowMs - Math.max(advancedAt, resumedAt, group.observedSince ?? nowMs)
  const { since = 0, lastAt = 0 } = group.rebalances ?? {}
  return {
    idleMs,
    rebalancingMs: lastAt - since,
    // Consumers that use assign() commit without being members.
    hasNoConsumers: group.members === 0 && (use.hadMembers ? nowMs - advancedAt >= twoCommitsMs : idleMs >= pausedMs),
    isBetweenRuns: usedAt - resumedAt < lastIdleMs / 3 && nowMs - usedAt <= pauseTolerance * lastIdleMs,
    trend: lagTrendOf(use.marks),
  }
}

export interface JudgedTopic {
  readonly totals: TopicTotals
  readonly limit: GroupLimit
  readonly isOverLimit: boolean
}

/** Judges the partitions of one group. */
export class PartitionJudge {
  readonly #facts: PollFacts
  readonly #group: Group
  readonly #use: GroupUse
  readonly #activity: Activity
  readonly #topics: readonly TopicTotals[]
  #owners: ReadonlyMap<string, Member> | undefined
  #moving: { readonly members: ReadonlySet<Member | undefined>; readonly topics: ReadonlySet<string> } | undefined

  constructor(facts: PollFacts, group: Group, use: GroupUse, activity: Activity, topics: readonly TopicTotals[]) {
    this.#facts = facts
    this.#group = group
    this.#use = use
    this.#activity = activity
    this.#topics = topics
  }

  get knowsAssignment(): boolean {
    return this.#group.assignment !== undefined
  }

  kindAt(row: number, topic: JudgedTopic): PartitionKind {
    const { commits, isValid, isUnwritable } = this.#facts
    // Kafka's recovery would not bring consumers back.
    if (isUnwritable?.(row) === true && !this.#activity.hasNoConsumers) return 'waiting_for_kafka'
    const lag = commits.lag[row] ?? Number.NaN
    if (!isValid(row) || Number.isNaN(lag)) return 'unknown'
    if (lag < 0) return 'beyond_log_end'
    if (lag === 0 || commits.writtenAt[row] === Infinity) return 'keeping_up'
    const { limit, isOverLimit, totals } = topic
    const ageMs = this.ageAt(row)
    const holdsItsShare = isOverLimit && limit.maxRecords !== undefined && lag * totals.known >= totals.readable
    if (ageMs >= Math.min(settledMs, limit.maxLagMs) || holdsItsShare) return this.#whyBehind(row, topic)
    return Number.isNaN(ageMs) ? 'unknown' : 'keeping_up'
  }

  #whyBehind(row: number, topic: JudgedTopic): PartitionKind {
    const { hasNoConsumers, isBetweenRuns, rebalancingMs } = this.#activity
    const isWithinLimit = !topic.isOverLimit
    if (hasNoConsumers && isBetweenRuns && isWithinLimit) return 'periodic'
    if (hasNoConsumers && this.#use.hadMembers) return 'consumers_gone'
    if (rebalancingMs >= pausedMs) return 'rebalancing'
    if (this.#isAtOpenTransaction(row, topic.totals.topic)) return 'open_transaction'
    const unmovedMs = this.unmovedAt(row)
    const usualMs = pauseTolerance * (this.#facts.commits.lastPauseMs?.[row] ?? 0)
    // If the pause explains most of the lag, the partition may just have got stuck.
    if (unmovedMs < pausedMs) return this.#byTrend(usualMs > 0 && unmovedMs < this.ageAt(row) / 3)
    const isLeftBehind = this.#isLeftBehind(row)
    if (unmovedMs <= Math.min(usualMs, isLeftBehind ? maxBatchMs : Infinity)) {
      // A slow consumer also commits rarely, but each of its commits leaves old records unread.
      if (this.ageAt(row) - unmovedMs > Math.max(pausedMs, usualMs / 4)) return this.#byTrend(true)
      if (isWithinLimit && !isLeftBehind) return 'periodic'
    }
    return this.#whyUnmoved(row, topic)
  }

  #whyUnmoved(row: number, { totals, isOverLimit }: JudgedTopic): PartitionKind {
    const { hasNoConsumers, idleMs, rebalancingMs } = this.#activity
    const { assignment } = this.#group
    // The first pause of a job that commits at checkpoints looks the same.
    if (hasNoConsumers) return isOverLimit || this.#use.advancedAt === undefined ? 'consumers_gone' : 'not_committing'
    const isPartlyAssigned = assignment !== undefined && (assignment.get(totals.topic)?.length ?? 0) < totals.known
    if (isPartlyAssigned && assignment.get(totals.topic)?.includes(this.numberAt(row)) !== true)
      return 'unread_partitions'
    const { commits } = this.#facts
    if (!this.#isLeftBehind(row)) {
      if (idleMs < pausedMs) return 'behind'
      if (rebalancingMs >= pausedMs / 2) return 'rebalancing'
      const isOnlyOne = totals.readable === commits.lag[row] && this.#topics.length === 1
      return isOnlyOne && (commits.lastPauseMs?.[row] ?? 0) > 0 ? 'stuck' : 'not_committing'
    }
    // A consumer may work through its backlog one partition at a time.
    const moving = (this.#moving ??= this.#findMoving())
    if (this.unmovedAt(row) < maxBatchMs && moving.members.has(this.memberAt(row))) return this.#byTrend(true)
    return assignment === undefined && totals.known > 1 && !moving.topics.has(totals.topic)
      ? 'unread_partitions'
      : 'stuck'
  }

  /** The other partitions must have advanced long after this one stopped. Otherwise, the whole group may have stopped. */
  #isLeftBehind(row: number): boolean {
    return (this.#use.advancedAt ?? -Infinity) - (this.#facts.nowMs - this.unmovedAt(row)) >= pausedMs
  }

  /** The group's trend says nothing about a partition that may be stuck. */
  #byTrend(isMoving: boolean): PartitionKind {
    const direction = isMoving ? this.#activity.trend?.direction : undefined
    if (direction === 'growing') return 'too_slow'
    return direction === 'shrinking' ? 'catching_up' : 'behind'
  }

  /** The topics with a partition that is not stalled, and the members that advance in a partition with a backlog. */
  #findMoving() {
    const [members, topics] = [new Set<Member | undefined>(), new Set<string>()]
    for (const { topic, firstRow, endRow } of this.#topics) {
      for (let row = firstRow; row < endRow; row++) {
        if (this.unmovedAt(row) >= pausedMs) continue
        topics.add(topic)
        if (this.ageAt(row) >= pausedMs + this.unmovedAt(row)) members.add(this.memberAt(row))
      }
    }
    return { members, topics }
  }

  /** The commit can be before the marker of the previous transaction. */
  #isAtOpenTransaction(row: number, topic: string): boolean {
    const { blocked, commits } = this.#facts
    if (commits.atOpenTransaction?.has(row) === true) return true
    const offset = commits.committed[row] ?? Number.NaN
    return blocked.some(
      (open) =>
        (open.start === offset || open.start === offset + 1) &&
        open.topic === topic &&
        open.partition === this.numberAt(row),
    )
  }

  ageAt(row: number): number {
    return this.#facts.nowMs - (this.#facts.commits.writtenAt[row] ?? Number.NaN)
  }

  unmovedAt(row: number): number {
    const { commits, nowMs } = this.#facts
    return Math.max(0, nowMs - (commits.unmovedSince?.[row] ?? nowMs))
  }

  numberAt(row: number): number {
    const { partitions, partitionOf } = this.#facts.commits.layout
    return partitions.partition[partitionOf[row] ?? -1] ?? -1
  }

  memberAt(row: number): Member | undefined {
    this.#owners ??= ownersIn(this.#group)
    return this.#owners.get(`${topicNameAt(this.#facts.commits, row)} ${this.numberAt(row)}`)
  }
}

function ownersIn(group: Group): ReadonlyMap<string, Member> {
  const owners = new Map<string, Member>()
  for (const member of membersOf(group)) {
    for (const [topic, partitions] of member.assignment ?? []) {
      for (const partition of partitions) owners.set(`${topic} ${partition}`, member)
    }
  }
  return owners
}
