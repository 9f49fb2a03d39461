/** Decides which of a group's topics are over their limit. The history and the verdict both ask here. */
import { groupBy } from '../../../model/helpers/group-by.ts'
import type { GroupLimit } from '../../../model/settings/group-limits.ts'
import type { TopicTotals } from './lag-totals.ts'
import { expectsTopic } from '../../../model/settings/limit-matching.ts'
import { pollMs, settledMs } from './times.ts'
import type { TopicUsage } from './topic-usage.ts'

export interface TopicMeasure {
  readonly topic: string
  readonly totals: TopicTotals
  readonly usage: TopicUsage
  readonly limit: GroupLimit
  /** The group no longer consumes the topic, and is not expected to. Its lag does not count. */
  readonly isAbandoned: boolean
  /** What is held against the limit. It includes partitions without an offset, and offsets that have expired. */
  readonly ageMs: number
  readonly records: number
  readonly isOverLimit: boolean
  /** The topic seems to be over its limit, but the group's next commit may refute that. */
  readonly isAgeUncertain: boolean
}

export interface LimitFacts {
  readonly nowMs: number
  /** The length of an outage, up to now, in which Kafka may have refused the group's commits. See `graceMsOf`. */
  readonly graceMs: number
  /**
   * A missing first commit counts as lag, because the group is expected or keeps rebalancing. Others may never commit.
   */
  readonly mustCommit: boolean
  readonly limitOf: (topic: string) => GroupLimit
}

type Draft = { -readonly [Key in keyof TopicMeasure]: TopicMeasure[Key] } & { diagnosis: undefined; findings: [] }

/**
 * Returns one measure for each topic, in order. A limit in records applies to the sum of its topics, and marks those
 * with more than an equal share. Example: with a limit of 1,000, lags of 900 and 200 exceed it, and only the first is
 * over 500.
 */
export function measureTopics(topics: readonly TopicUsage[], facts: LimitFacts): readonly Draft[] {
  const measures = topics.map((usage) => measureAge(usage, facts))
  if (!measures.some(countsRecords)) return measures
  for (const [{ maxRecords = Infinity }, ofLimit] of groupBy(measures.filter(countsRecords), ({ limit }) => limit)) {
    if (ofLimit.reduce((sum, { records }) => sum + records, 0) <= maxRecords) continue
    for (const topic of ofLimit) topic.isOverLimit ||= topic.records > maxRecords / ofLimit.length
  }
  return measures
}

/** For a group whose lag Kafka hides. A failover can outlast the strictest limit, and must not alert every team. */
export function isBlockedTooLong(durationMs: number, { maxLagMs }: Pick<GroupLimit, 'maxLagMs'>): boolean {
  return durationMs > Math.max(maxLagMs, settledMs)
}

const countsRecords = ({ limit, isAbandoned }: TopicMeasure): boolean => limit.maxRecords !== undefined && !isAbandoned

function measureAge(usage: TopicUsage, { nowMs, graceMs, mustCommit, limitOf }: LimitFacts): Draft {
  const { topic, totals } = usage
  const limit = limitOf(topic)
  const isAbandoned = usage.isDropped && !usage.wasOverLimit && !expectsTopic(limit, topic)
  const records = usage.expiredAt === undefined ? totals.readable : usage.records
  const oldestAt = usage.expiredAt === undefined ? totals.oldestAt : (usage.oldestAt ?? Infinity)
  const ageMs = Math.max(0, nowMs - Math.min(oldestAt, uncommittedSince(usage, limit, mustCommit)))
  const counts = !isAbandoned && !limit.isIgnored
  const isTooOld = counts && ageMs > limit.maxLagMs
  // At first an age rests on the producer's timestamps alone, so a replay of last week's events looks a week behind.
  // The group gets 22.5 s to commit past them. The alert's wait counts toward that: a wait of 10 s leaves 12.5 s, and
  // the default wait leaves nothing.
  const isUnverified = nowMs - usage.observedSince + (limit.waitMs ?? Infinity) < 1.5 * pollMs
  // An outage starts no breach and resolves none. With a limit of 60 s, an age of 80 s with 30 s excused is only in
  // doubt.
  const isOverLimit = isTooOld && (usage.wasOverLimit || (!isUnverified && ageMs - graceMs > limit.maxLagMs))
  const isAgeUncertain = isTooOld ? !isOverLimit : counts && totals.trailing > 0 && usage.movedAfter === undefined
  return {
    topic,
    totals,
    usage,
    limit,
    isAbandoned,
    ageMs,
    records,
    isOverLimit,
    isAgeUncertain,
    diagnosis: undefined,
    findings: [],
  }
}

/** Since when records have waited in a partition without an offset that the group has to read. Infinity: in none. */
function uncommittedSince(usage: TopicUsage, limit: GroupLimit, mustCommit: boolean): number {
  if (usage.uncommitted.length === 0) return Infinity
  // Some applications never commit, and some read one partition for each group.
  const isSubscribed = usage.wasAssigned && (usage.partitions > 0 || mustCommit)
  if (!isSubscribed && !usage.wasComplete && !expectsTopic(limit, usage.topic)) return Infinity
  return usage.uncommitted.reduce((oldest, { since = Infinity }) => Math.min(oldest, since), Infinity)
}
