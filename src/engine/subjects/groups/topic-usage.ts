/** Remembers how a group uses one topic: whether it still reads it, and which partitions it has never committed in. */
import type { Commits, Group, GroupType } from '../../../model/facts/groups.ts'
import { topicsByName, type Offsets } from '../../../model/facts/topology.ts'
import { positionsIn, withLogEnds } from './expired-offsets.ts'
import { noTopicTotals, type TopicTotals } from './lag-totals.ts'
import { noProgress, type Movement, type TopicProgress } from './commit-tracker.ts'
import type { Position } from './skips.ts'
import { keepExpiredMs, pollMs } from './times.ts'

/** A partition with records, in which the group has no committed offset. */
export interface Uncommitted {
  readonly partition: number
  /** The high watermark when the exporter first saw the partition with records and without a commit. */
  readonly end: number
  /**
   * When records beyond `end` were first seen. The wait counts from this time, because the earlier records may predate
   * the group.
   */
  readonly since?: number | undefined
}

/** Times are in `mono` ms. */
export interface TopicUsage extends TopicProgress {
  readonly topic: string
  readonly topicId?: string | undefined
  /** As of the last poll that showed the group. */
  readonly totals: TopicTotals
  readonly observedSince: number
  /** The last change of an offset came after this time. */
  readonly movedAfter?: number | undefined
  /** When the topic was last assigned to a member, or an offset changed. */
  readonly usedAt?: number | undefined
  /**
   * In the last known assignment, no member had the topic. The flag is kept through a rebalance and while the group is
   * empty.
   */
  readonly isDropped: boolean
  readonly wasAssigned: boolean
  /**
   * The lag was over its limit before the topic was dropped. This is kept so that a topic which loses its consumers
   * does not count as a recovery.
   */
  readonly wasOverLimit: boolean
  /** The group once had an offset in every partition, so it is not one that reads only some partitions by design. */
  readonly wasComplete: boolean
  readonly uncommitted: readonly Uncommitted[]
  /** The sum and the number of the committed offsets. */
  readonly committed: number
  readonly partitions: number
  /** The last known lag, and when its oldest record was written. */
  readonly records: number
  readonly oldestAt?: number | undefined
  /** When Kafka was found to have expired the offsets although records were unread. */
  readonly expiredAt?: number | undefined
  /** The offsets that Kafka has expired, until their partitions have a commit again. */
  readonly expired?: readonly Position[] | undefined
  /** The last poll that showed these offsets missing. */
  readonly missingAt?: number | undefined
}

export interface TopicFacts {
  readonly commits: Commits
  readonly offsets: Offsets | undefined
  readonly offsetsRetentionMs: number
  readonly nowMs: number
}

/**
 * The most partitions without a commit that are followed in one topic, besides those that the group has to read. More
 * would cost memory, because thousands of groups may each read one partition of a large topic.
 */
export const maxUncommitted = 16
const noneUncommitted: readonly Uncommitted[] = []

/** What one poll shows of a group in one topic. */
interface PolledTopic {
  readonly group: Group
  readonly topicId: string | undefined
  readonly totals: TopicTotals
  /** A limit names both the group and the topic. */
  readonly isExpected: boolean
  readonly movement: Movement
  readonly expired: readonly Position[] | undefined
  /** The time of the previous poll that showed the group. */
  readonly lastSeenAt: number
}

export function nextTopicUsage(before: TopicUsage | undefined, polled: PolledTopic, facts: TopicFacts): TopicUsage {
  const { group, topicId, totals, movement, expired, lastSeenAt } = polled
  const { assignment, members = 0 } = group
  const { topic, committed, known, unknown, readable, oldestAt } = totals
  const { nowMs } = facts
  const partitions = known + unknown
  const hasMoved = movement.hasAdvanced || (before?.partitions === partitions && before.committed !== committed)
  // If no member has any assignment, the group has a fault, which does not mean that it has dropped the topic.
  const isAssigned = assignment?.size ? assignment.has(topic) : undefined
  const isDropped = isAssigned === undefined ? before?.isDropped === true && !hasMoved : !isAssigned
  const isKnown = unknown + totals.undated === 0
  const wasAssigned = isAssigned === true || before?.wasAssigned === true
  const isComplete = partitions === totals.topicPartitions
  const wasOverLimit = before?.wasOverLimit === true
  const usedAt = members > 0 ? nowMs : hasMoved ? lastSeenAt : undefined
  return {
    topic,
    topicId,
    totals,
    pasts: movement.pasts,
    firstRow: movement.firstRow,
    endRow: movement.endRow,
    commitsExactly: movement.commitsExactly,
    jumps: movement.jumps,
    observedSince: before?.observedSince ?? nowMs,
    movedAfter: hasMoved ? lastSeenAt : before?.movedAfter,
    usedAt: (isDropped ? undefined : usedAt) ?? before?.usedAt,
    isDropped,
    wasAssigned,
    wasOverLimit,
    wasComplete: isComplete || before?.wasComplete === true,
    uncommitted: isComplete || (isDropped && !wasOverLimit) ? noneUncommitted : nextUncommitted(before, polled, facts),
    committed,
    partitions,
    records: isKnown ? readable : Math.max(readable, before?.records ?? 0),
    oldestAt: oldestAt === Infinity ? (isKnown ? undefined : before?.oldestAt) : oldestAt,
    expired,
    missingAt: expired && nowMs,
  }
}

function nextUncommitted(
  before: TopicUsage | undefined,
  polled: PolledTopic,
  facts: TopicFacts,
): readonly Uncommitted[] {
  const { group, totals, isExpected } = polled
  const { commits, offsets, nowMs } = facts
  const { partitions, partitionOf } = commits.layout
  const withCommit = new Set<number | undefined>()
  const assigned = new Set<number | undefined>()
  for (let row = totals.firstRow; row < totals.endRow; row++) {
    const set = Number.isNaN(commits.committed[row]) ? assigned : withCommit
    set.add(partitions.partition[partitionOf[row] ?? -1])
  }
  const earlier = (before?.uncommitted ?? []).filter(({ partition }) => !withCommit.has(partition))
  const topic = offsets && topicsByName(offsets.layout).get(totals.topic)
  if (offsets === undefined || topic === undefined) return earlier
  // Offsets can expire one by one. A partition whose offset has expired keeps the age of its lag, because the expiry
  // would otherwise look like a recovery. If the lag was younger than half of the offsets' retention (3.5 of 7 days),
  // the offset counts as deleted on purpose.
  const { oldestAt = nowMs, partitions: hadCommits = 0 } = before ?? {}
  const hasExpired = hadCommits > withCommit.size && nowMs - oldestAt >= facts.offsetsRetentionMs / 2
  // A rebalance hides the assignment, and must not restart the partitions' waits.
  if (!group.assignment?.size) for (const { partition } of earlier) assigned.add(partition)
  const mustReadAll = isExpected || before?.wasComplete === true
  const byPartition = new Map(earlier.map((each) => [each.partition, each]))
  const found: Uncommitted[] = []
  for (let row = topic.first; row < topic.first + topic.count; row++) {
    const partition = offsets.layout.partition[row] ?? -1
    const isAssigned = assigned.delete(partition)
    const isFollowed = isAssigned || mustReadAll || found.length < maxUncommitted
    if (!isFollowed && assigned.size === 0) break
    if (!isFollowed || withCommit.has(partition)) continue
    const end = offsets.latest[row] ?? Number.NaN
    const known = byPartition.get(partition)
    if (known !== undefined)
      found.push(known.since === undefined && end > known.end ? { ...known, since: nowMs } : known)
    else if (end > (offsets.earliest[row] ?? 0))
      found.push({ partition, end, since: hasExpired ? oldestAt : undefined })
  }
  return found
}

/**
 * The usage of a topic in which the group no longer has offsets, if Kafka has expired them. Kafka does that after
 * `offsets.retention.minutes`, except for share groups. Offsets that are gone sooner were deleted on purpose, and the
 * result is undefined.
 *
 * Example: a classic group with unread records became empty on day 0, and the retention is 7 days. Offsets that vanish
 * on day 2 were deleted. From one poll before day 7, they have expired.
 */
export function ifExpired(before: TopicUsage, type: GroupType, facts: TopicFacts): TopicUsage | undefined {
  const { commits, offsetsRetentionMs, nowMs } = facts
  const { topic, topicId, expiredAt, usedAt, movedAfter, isDropped, uncommitted } = before
  const current = topicsByName(commits.layout.partitions).get(topic)
  if (current === undefined || (topicId !== undefined && (current.id ?? topicId) !== topicId)) return undefined
  if (expiredAt !== undefined) return nowMs - expiredAt < keepExpiredMs ? stillMissing(before, facts) : undefined
  // The offsets of the partitions with unread records may have been the first to expire.
  const waiting = before.wasComplete ? uncommitted.flatMap(({ since }) => since ?? []) : []
  const oldestAt = waiting.reduce((oldest, since) => Math.min(oldest, since), before.oldestAt ?? nowMs)
  const records = Math.max(before.records, waiting.length)
  // For a classic group, the offsets' retention counts from when the group became empty. For other groups, and for
  // dropped topics, it counts from the last commit.
  const lastCommitAt = movedAfter ?? Math.min(oldestAt, before.observedSince, usedAt ?? Infinity)
  const from = type === 'classic' && !isDropped ? (usedAt ?? lastCommitAt) : lastCommitAt
  if (type === 'share' || records === 0 || nowMs - from < offsetsRetentionMs - pollMs) return undefined
  const usage = {
    ...before,
    ...noProgress,
    totals: noTopicTotals,
    uncommitted: noneUncommitted,
    records,
    oldestAt,
    expiredAt: nowMs,
    expired: [...(before.expired ?? []), ...positionsIn(before)],
  }
  return stillMissing(usage, facts)
}

/**
 * Marks the offsets of a topic that an ACL hides as unknown rather than deleted. OffsetFetch omits such a topic without
 * an error.
 */
export function asHidden(usage: TopicUsage): TopicUsage {
  return {
    ...usage,
    ...noProgress,
    totals: { ...noTopicTotals, unknown: usage.partitions },
    uncommitted: noneUncommitted,
  }
}

/**
 * The usage of a topic whose group no longer exists. If the consumers returned after an expiry but left before their
 * first commit, the offsets count as expired again.
 */
export function withoutGroup(usage: TopicUsage, nowMs: number): TopicUsage {
  if (usage.expiredAt !== undefined || usage.partitions > 0 || !usage.expired?.length) return usage
  return { ...usage, ...noProgress, totals: noTopicTotals, expiredAt: nowMs }
}

/**
 * The usage of a topic without a commit, while the group rebalances or is empty. The log ends of expired offsets are
 * updated only if the group is empty, because members may already have chosen their positions.
 */
export function withoutAssignment(before: TopicUsage, { members }: Group, facts: TopicFacts): TopicUsage {
  const usage = { ...before, ...noProgress, totals: noTopicTotals, missingAt: before.expired && facts.nowMs }
  return members === 0 && usage.expired !== undefined ? stillMissing(usage, facts) : usage
}

function stillMissing(usage: TopicUsage, { offsets, nowMs }: TopicFacts): TopicUsage {
  return { ...usage, expired: usage.expired && withLogEnds(usage.expired, usage.topic, offsets), missingAt: nowMs }
}
