/**
 * Records how each group has been used over time. In a single poll, a service that has died looks the same as last
 * week's console consumer, or as a batch job between its runs. history.ts updates these records, and the state file
 * keeps them.
 */
import type { GroupLimit } from '../../../model/settings/group-limits.ts'
import type { Commits, GroupType } from '../../../model/facts/groups.ts'
import type { LagMarks } from './lag-trend.ts'
import type { OffsetMove, Reset } from './resets.ts'
import type { Skip } from './skips.ts'
import { groupAbandonedAfterMs, brieflyMs, isLaterThan, pausedMs, pollMs } from './times.ts'
import type { TopicUsage } from './topic-usage.ts'

/** A run of skips in one topic. `partition` and `at` are those of the last one. */
export interface Skipped extends Skip {
  readonly at: number
}

/** The times of the first and the last poll that showed a condition. */
export interface Period {
  readonly since: number
  readonly lastAt: number
}

export interface Rebalances extends Period {
  /** For how long polls have shown the group stable since `lastAt`. A gap in the polls does not count. */
  readonly stableMs?: number | undefined
}

/** Times are in `mono` ms. A group is used while it has members or commits. */
export interface GroupUsage {
  readonly type: GroupType
  readonly coordinator?: number | undefined
  /** The first and the last poll that showed the group's offsets. */
  readonly observedSince: number
  readonly seenAt: number
  /** The last period in which Kafka may have refused the group's commits. `lastAt` is Infinity while it lasts. */
  readonly gap?: Period | undefined
  /** Like `gap`, but kept until the group's next commit is due. Until then, a pause does not prove a loss of records. */
  readonly gapBeforeCommit?: Period | undefined
  /** When the group first appeared. undefined if it already existed at the first poll. */
  readonly createdAt?: number | undefined
  readonly usedAt?: number | undefined
  readonly advancedAt?: number | undefined
  /** The longest usual time between commits among the group's partitions. */
  readonly intervalMs?: number | undefined
  readonly hadMembers: boolean
  readonly isIdle: boolean
  /** When the group last came back into use, and for how long it had been idle. */
  readonly resumedAt?: number | undefined
  readonly lastIdleMs: number
  /** A run of rebalances during which no offset has advanced. */
  readonly rebalances?: Rebalances | undefined
  /**
   * For a generated group id: `stem` is what it shares with the ids of the application's other starts, and `successor`
   * is the id of the group that took over.
   */
  readonly stem?: string | undefined
  readonly successor?: string | undefined
  /** In the order of the poll's rows, and followed by the topics whose offsets have expired. */
  readonly topics: readonly TopicUsage[]
  readonly skipped: readonly Skipped[]
  readonly skippedTotal: number
  readonly resets: readonly Reset[]
  /** The last poll of this process showed no members. */
  readonly wasEmpty?: boolean | undefined
  /** How often in a row the offsets have advanced while no member was seen. */
  readonly jumpsInRow?: number | undefined
  /**
   * The number of unread records that Kafka has deleted beyond the committed offsets, and when that number last grew.
   */
  readonly lost: number
  readonly lostAt?: number | undefined
  readonly marks?: LagMarks | undefined
}

export interface GroupUsages {
  readonly byId: ReadonlyMap<string, GroupUsage>
  /** This process has had a complete list of groups. */
  readonly hasListed: boolean
  /** The last poll, with the ages and losses that the history has corrected. Absent once it is stale. */
  readonly commits?: Commits | undefined
  /** The offsets that the last poll found moved. Absent if there were none. */
  readonly moves?: readonly OffsetMove[] | undefined
}

export const noGroupUsages: GroupUsages = { byId: new Map(), hasListed: false }

export const neverUsed: GroupUsage = {
  type: 'classic',
  observedSince: Infinity,
  seenAt: -Infinity,
  hadMembers: false,
  isIdle: false,
  lastIdleMs: 0,
  topics: [],
  skipped: [],
  skippedTotal: 0,
  resets: [],
  lost: 0,
}

/**
 * The grace period: how much of a pause or of a lag's age may be Kafka's fault. After a gap, consumers have until the
 * next regular poll to find their coordinator and commit.
 *
 * Example: the group was last seen at 0 s, and is seen again at 60 s. The grace period is 60 s at that poll, and 62 s
 * at a poll at 62 s. From 73.5 s on, it is 0.
 */
export function graceMsOf(gap: Period | undefined, nowMs: number): number {
  return gap !== undefined && nowMs - gap.lastAt < 0.9 * pollMs ? nowMs - gap.since : 0
}

/** For how long the exporter has seen no offset advance. */
export function idleMsOf({ advancedAt = -Infinity, resumedAt = -Infinity, observedSince }: GroupUsage, nowMs: number) {
  return nowMs - Math.max(advancedAt, resumedAt, observedSince)
}

export const isEndless = (rebalances: Rebalances | undefined): boolean =>
  rebalances !== undefined && rebalances.lastAt - rebalances.since >= pausedMs

/**
 * Whether the group has no consumers. Consumers that use assign() are not members, and show only by their commits. So a
 * group that never had members counts as without consumers once a commit is late: after 150 s if it commits every 60 s,
 * after 37.5 min (2.5 * `brieflyMs`) if its interval is not known yet, and after 40 s if no commit was seen.
 */
export function hasNoConsumers(usage: GroupUsage, nowMs: number): boolean {
  const { isIdle, hadMembers, advancedAt, intervalMs = brieflyMs } = usage
  if (!isIdle) return false
  // In an endless rebalance, one poll can find all members evicted.
  if (isEndless(usage.rebalances) && nowMs - (usage.usedAt ?? -Infinity) < 1.5 * pollMs) return false
  // An empty group that has committed in the last 7.5 s may have a consumer that uses assign(). A later poll decides.
  if (hadMembers) return nowMs - (advancedAt ?? -Infinity) >= pollMs / 2
  return isLaterThan(advancedAt === undefined ? 0 : intervalMs, idleMsOf(usage, nowMs))
}

/** Whether the id is one that Kafka's command-line tools use by default. */
const isOfTool = (id: string): boolean => /^(?:console|perf)-(?:consumer-\d+|share-consumer(?:-\d+)?)$/.test(id)

/** Whether no application depends on the group. */
export const isRetired = (id: string, usage: GroupUsage): boolean => usage.successor !== undefined || isOfTool(id)

/**
 * Whether the group's consumers are running, or an application depends on them. An expected group counts as in use
 * regardless of this test.
 */
export function isInUse(id: string, usage: GroupUsage, limit: GroupLimit, nowMs: number): boolean {
  if (!usage.isIdle) return true
  // A group with a generated id (it has a `stem`) counts as in use only once its consumers were seen, because each
  // deployment of its application abandons such a group.
  const mayEstimate = isSelectedBy(limit) && usage.stem === undefined
  const usedAt = usage.usedAt ?? (mayEstimate ? readUntil(usage) : -Infinity)
  if (isRetired(id, usage) || nowMs - usedAt > groupAbandonedAfterMs + limit.maxLagMs) return false
  return (!usage.hadMembers && nowMs - usedAt < pausedMs) || isRegular(usage, limit)
}

const isSelectedBy = ({ groups }: GroupLimit): boolean => groups.some((pattern) => pattern !== '*')

/**
 * Estimates when a group was last in use, if the exporter never saw its consumers: they read each topic up to its oldest
 * unread record. -Infinity if Kafka has deleted unread records, because the oldest remaining one is newer than that.
 */
function readUntil({ topics }: GroupUsage): number {
  if (topics.some(({ totals }) => totals.deleted > 0)) return -Infinity
  // The oldest of all topics counts, because a quiet topic gets its first unread record long after the consumers' exit.
  const oldest = Math.min(...topics.map(({ oldestAt = Infinity }) => oldestAt))
  return oldest === Infinity ? -Infinity : oldest
}

/** Whether the page says that the group's consumers are gone, and not just that it has none. */
export function isMissed(id: string, usage: GroupUsage, limit: GroupLimit, nowMs: number): boolean {
  if (!usage.isIdle) return true
  if (usage.usedAt === undefined || isRetired(id, usage)) return false
  return isRegular(usage, limit) || nowMs - usage.usedAt < limit.maxLagMs
}

/**
 * Whether the group belongs to an application: a limit selects it by name or pattern, it predates the first poll and
 * was seen in use, or it was still in use 15 min after its creation (sooner with a shorter limit). Example: under the
 * default limit, a group that a person creates to read a topic for 5 min is not regular.
 */
export function isRegular({ usedAt = -Infinity, createdAt = -Infinity }: GroupUsage, limit: GroupLimit): boolean {
  return isSelectedBy(limit) || usedAt - createdAt >= Math.min(brieflyMs, limit.maxLagMs)
}
