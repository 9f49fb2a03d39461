/** Decides which of a group's topics are over their limit. history.ts and verdict.ts both use it. */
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
  /**
   * The age and the number of records that are compared with the limit. Partitions without an offset, and offsets that
   * have expired, are included.
   */
  readonly ageMs: number
  readonly records: number
  readonly isOverLimit: boolean
  /** The topic seems to be over its limit, but the group's next commit may refute that. */
  readonly isAgeUncertain: boolean
  /** A slow broker leaves the lag only roughly known (`LagRanges`), and its upper bound is over the limit. */
  readonly mayHideBreach: boolean
}

export interface LimitFacts {
  readonly nowMs: number
  /**
   * The grace period: how long an outage has lasted in which Kafka may have refused the group's commits. See
   * `graceMsOf`.
   */
  readonly graceMs: number
  /**
   * Whether a missing first commit counts as lag. True for a group that is expected or keeps rebalancing. Other groups
   * may never commit by design.
   */
  readonly mustCommit: boolean
  readonly limitOf: (topic: string) => GroupLimit
}

type Draft = { -readonly [Key in keyof TopicMeasure]: TopicMeasure[Key] } & { diagnosis: undefined; findings: [] }

/**
 * Returns one measure for each topic, in order. A limit in records applies to the total lag of its topics. If the total
 * exceeds it, the topics with more than an equal share of the limit are marked. Example: with a limit of 1,000 and lags
 * of 900 and 200, only the first topic is marked, because its lag is over 500.
 */
export function measureTopics(topics: readonly TopicUsage[], facts: LimitFacts): readonly Draft[] {
  const measures = topics.map((usage) => measureAge(usage, facts))
  if (!measures.some(countsRecords)) return measures
  for (const [{ maxRecords = Infinity }, ofLimit] of Map.groupBy(
    measures.filter(countsRecords),
    ({ limit }) => limit,
  )) {
    const sum = (value: (topic: Draft) => number): number => ofLimit.reduce((total, topic) => total + value(topic), 0)
    // Only a lower bound starts an alert, and only an upper bound resolves one.
    const atLeast = ({ records, totals }: Draft): number => records - totals.overcount
    if (sum(({ records, totals }) => records + totals.undercount) <= maxRecords) continue
    for (const topic of ofLimit) topic.mayHideBreach ||= topic.totals.overcount + topic.totals.undercount > 0
    if (sum(atLeast) <= maxRecords) continue
    for (const topic of ofLimit) topic.isOverLimit ||= atLeast(topic) > maxRecords / ofLimit.length
  }
  return measures
}

/**
 * Whether a group whose lag cannot be read has been blocked for long enough to alert. That takes at least `settledMs`,
 * because a failover can outlast the strictest limit and must not alert every team.
 */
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
  // A newly seen group gets 22.5 s to commit before its lag's age counts. At first the age comes only from the
  // producer's timestamps, so a replay of last week's events looks a week behind. The alert's wait counts toward the
  // 22.5 s: a wait of 10 s leaves 12.5 s, and the default wait leaves nothing.
  const isUnverified = nowMs - usage.observedSince + (limit.waitMs ?? Infinity) < 1.5 * pollMs
  // An outage neither starts nor resolves a breach of the limit. With a limit of 60 s, an age of 80 s of which 30 s are
  // a grace period is only uncertain.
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
    mayHideBreach: counts && totals.maxAgeMs > limit.maxLagMs,
    diagnosis: undefined,
    findings: [],
  }
}

/**
 * The time at which records began to wait in a partition without a committed offset. Only the partitions that the group
 * has to read count. Infinity if there is no such partition.
 */
function uncommittedSince(usage: TopicUsage, limit: GroupLimit, mustCommit: boolean): number {
  if (usage.uncommitted.length === 0) return Infinity
  // Count such partitions only with evidence that the group has to read them. Some applications never commit, and some
  // use one group for each partition.
  const isSubscribed = usage.wasAssigned && (usage.partitions > 0 || mustCommit)
  if (!isSubscribed && !usage.wasComplete && !expectsTopic(limit, usage.topic)) return Infinity
  return usage.uncommitted.reduce((oldest, { since = Infinity }) => Math.min(oldest, since), Infinity)
}
