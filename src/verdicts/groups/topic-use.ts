/** Remembers how a group uses one topic: whether it still reads it, and which partitions it has never committed in. */
import type { Commits, Group } from '../../model/groups.ts'
import { topicsByName, type Offsets } from '../../model/topology.ts'
import type { TopicTotals } from './lag-totals.ts'

/** A partition with records, in which the group has no committed offset. */
export interface Uncommitted {
  readonly partition: number
  /** The high watermark when the exporter first saw that. */
  readonly end: number
  /** When further records were first seen. The earlier ones may predate the group. */
  readonly since?: number | undefined
}

/** Times are in `mono` ms. */
export interface TopicUse {
  readonly topic: string
  /** When the topic was last assigned to a member, or an offset changed. */
  readonly usedAt?: number | undefined
  /** In the last known assignment, no member had the topic. That outlasts a rebalance and an empty group. */
  readonly isDropped: boolean
  readonly wasAssigned: boolean
  /** The lag was over its limit before the topic was dropped. Losing its members is no recovery. */
  readonly wasOverLimit: boolean
  /** The group once had an offset in every partition, so it does not read a few by design. */
  readonly wasComplete: boolean
  readonly uncommitted: readonly Uncommitted[]
  /** The sum and the number of the committed offsets. */
  readonly committed: number
  readonly partitions: number
  /** The last known lag, and when its oldest record was written. */
  readonly records: number
  readonly oldestAt?: number | undefined
  /** Kafka has expired the offsets although records were unread. */
  readonly expiredAt?: number | undefined
}

export interface TopicFacts {
  readonly commits: Commits
  readonly offsets: Offsets | undefined
  readonly offsetsRetentionMs: number
  readonly nowMs: number
}

/** Enough to show the fault. Thousands of groups may each read one partition of a large topic. */
export const maxUncommitted = 16
const noneUncommitted: readonly Uncommitted[] = []
/** Bounds the memory of groups that never return. */
const keepExpiredMs = 30 * 86_400_000
/** The exporter sees a group's last commit up to a poll late. */
const expirySlackMs = 20_000

export function nextTopicUse(
  before: TopicUse | undefined,
  { assignment, members = 0 }: Group,
  totals: TopicTotals,
  isOver: boolean,
  facts: TopicFacts,
): TopicUse {
  const { topic, committed, known, unknown, readable, oldestAt } = totals
  const { nowMs } = facts
  const partitions = known + unknown
  const hasMoved = before?.partitions === partitions && before.committed !== committed
  // A group in which no member has an assignment has a fault, and has dropped nothing.
  const isAssigned = assignment?.size ? assignment.has(topic) : undefined
  const isDropped = isAssigned === undefined ? before?.isDropped === true && !hasMoved : !isAssigned
  const isKnown = unknown + totals.undated === 0
  const wasAssigned = isAssigned === true || before?.wasAssigned === true
  const isComplete = partitions === totals.topicPartitions
  return {
    topic,
    usedAt: !isDropped && (members > 0 || hasMoved) ? nowMs : before?.usedAt,
    isDropped,
    wasAssigned,
    wasOverLimit: (isOver && wasAssigned && !isDropped) || (before?.wasOverLimit === true && (isOver || !isKnown)),
    wasComplete: isComplete || before?.wasComplete === true,
    uncommitted: isComplete || isDropped ? noneUncommitted : nextUncommitted(before, totals, facts),
    committed,
    partitions,
    records: isKnown ? readable : Math.max(readable, before?.records ?? 0),
    oldestAt: oldestAt === Infinity ? (isKnown ? undefined : before?.oldestAt) : oldestAt,
  }
}

function nextUncommitted(before: TopicUse | undefined, totals: TopicTotals, facts: TopicFacts): readonly Uncommitted[] {
  const { commits, offsets, nowMs } = facts
  const { partitions, partitionOf } = commits.layout
  const withCommit = new Set<number | undefined>()
  for (let row = totals.firstRow; row < totals.endRow; row++) {
    if (!Number.isNaN(commits.committed[row])) withCommit.add(partitions.partition[partitionOf[row] ?? -1])
  }
  const earlier = (before?.uncommitted ?? []).filter(({ partition }) => !withCommit.has(partition))
  const topic = offsets && topicsByName(offsets.layout).get(totals.topic)
  if (offsets === undefined || topic === undefined) return earlier
  // Without members, each partition's offset expires by itself. Its unread records are no younger for that.
  const { oldestAt = nowMs, partitions: hadCommits = 0 } = before ?? {}
  const hasExpired = hadCommits > withCommit.size && nowMs - oldestAt >= facts.offsetsRetentionMs / 2
  const found: Uncommitted[] = []
  for (let row = topic.first; row < topic.first + topic.count && found.length < maxUncommitted; row++) {
    const partition = offsets.layout.partition[row] ?? -1
    if (withCommit.has(partition)) continue
    const end = offsets.latest[row] ?? Number.NaN
    const known = earlier.find((each) => each.partition === partition)
    if (known !== undefined)
      found.push(known.since === undefined && end > known.end ? { ...known, since: nowMs } : known)
    else if (end > (offsets.earliest[row] ?? 0))
      found.push({ partition, end, since: hasExpired ? oldestAt : undefined })
  }
  return found
}

/**
 * For a topic in which the group has no offsets any more. Kafka expires them after `offsets.retention.minutes` without
 * use. If they are gone sooner, they were deleted on purpose, and the result is undefined.
 */
export function ifExpired(before: TopicUse, { commits, offsetsRetentionMs, nowMs }: TopicFacts): TopicUse | undefined {
  const { topic, expiredAt, oldestAt = nowMs, usedAt = oldestAt, records } = before
  if (!topicsByName(commits.layout.partitions).has(topic)) return undefined
  if (expiredAt !== undefined) return nowMs - expiredAt < keepExpiredMs ? before : undefined
  const hasExpired = records > 0 && nowMs - usedAt >= offsetsRetentionMs - expirySlackMs
  return hasExpired ? { ...before, uncommitted: noneUncommitted, expiredAt: nowMs } : undefined
}
