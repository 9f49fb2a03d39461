/**
 * Remembers how each group has been used, which one poll cannot show: a service that has died looks like a console
 * consumer of last week, and like a batch job between its runs. The state file keeps this memory.
 */
import { groupBy } from '../../model/group-by.ts'
import { defaultLimits, type GroupLimit } from '../../model/group-limits.ts'
import type { Skip } from '../../model/groups.ts'
import type { View } from '../../model/view.ts'
import { isAbsent } from './commits.ts'
import { sumLags, type GroupLag, type TopicTotals } from './lag-totals.ts'
import { nextMarks, type LagMarks } from './lag-trend.ts'
import { candidatesFor, candidatesOfAll, limitFor } from './limits.ts'
import { ifExpired, nextTopicUse, type TopicFacts, type TopicUse } from './topic-use.ts'

/** A run of skips in one topic. `partition` and `at` are those of the last one. */
export interface Skipped extends Omit<Skip, 'group'> {
  readonly at: number
}

/** Times are in `mono` ms. A group is used while it has members or commits. */
export interface GroupUse {
  /** undefined if the group was there at the first poll. */
  readonly createdAt?: number | undefined
  readonly usedAt?: number | undefined
  readonly advancedAt?: number | undefined
  readonly hadMembers: boolean
  readonly isIdle: boolean
  /** When the group last came back into use, and for how long it had been idle. */
  readonly resumedAt?: number | undefined
  readonly lastIdleMs: number
  readonly topics: readonly TopicUse[]
  readonly skipped: readonly Skipped[]
  /** Since this process started. */
  readonly skippedTotal: number
  /** The records that are deleted ahead of the committed offsets, and when their number last grew. */
  readonly lost: number
  readonly lostAt?: number | undefined
  readonly marks?: LagMarks | undefined
}

export interface GroupUses {
  readonly byId: ReadonlyMap<string, GroupUse>
  /** This process has had a complete list of groups. */
  readonly hasListed: boolean
}

export const noGroupUses: GroupUses = { byId: new Map(), hasListed: false }

export const neverUsed: GroupUse = {
  hadMembers: false,
  isIdle: false,
  lastIdleMs: 0,
  topics: [],
  skipped: [],
  skippedTotal: 0,
  lost: 0,
}

/** The shortest time without progress that means something: three polls, with room for their jitter. */
export const pausedMs = 40_000
/** Skipped records do not come back, so they are reported for this long. */
const keepSkippedMs = 3_600_000
const maxExpiredGroups = 1_000
const defaultOffsetsRetentionMinutes = 7 * 24 * 60

/** Call for each new poll of the groups. */
export function nextGroupUses(before: GroupUses, view: View, down: ReadonlySet<number>): GroupUses {
  if (view.groups === undefined) return before
  const { value: groups, at } = view.groups
  const { commits } = groups
  const facts = { commits, offsets: view.offsets?.value, offsetsRetentionMs: offsetsRetentionOf(view), nowMs: at.mono }
  const limits = view.groupLimits ?? defaultLimits
  const candidates = candidatesOfAll(commits.layout.ids, limits)
  const skips = groupBy(groups.skips ?? [], ({ group }) => group)
  const first = before.hasListed ? { ...neverUsed, createdAt: at.mono } : neverUsed
  const byId = new Map<string, GroupUse>()
  for (const [index, lag] of sumLags(groups, down).entries()) {
    const { id } = lag.group
    const limitOf = (topic: string): GroupLimit => limitFor(limits, candidates[index] ?? [], topic)
    byId.set(id, nextUse(before.byId.get(id) ?? first, lag, limitOf, skips.get(id) ?? [], facts))
  }
  let expiredGroups = 0
  for (const [id, use] of before.byId) {
    if (byId.has(id)) continue
    if (!isAbsent(groups, id)) {
      byId.set(id, use)
      continue
    }
    const candidates = candidatesFor(limits, id)
    const topics = use.topics.flatMap((topic) => ifExpired(topic, facts) ?? [])
    const wasRegular = topics.some(({ topic }) => isRegular(use, limitFor(limits, candidates, topic)))
    // An earlier process may have fired an alert for a group that this one has never seen in use.
    const mayAlert = wasRegular || (topics.length > 0 && use.usedAt === undefined)
    if (mayAlert && !isOfTool(id) && expiredGroups++ < maxExpiredGroups)
      byId.set(id, { ...use, topics, lost: 0, skipped: nextSkipped(use.skipped, [], at.mono) })
  }
  return { byId, hasListed: before.hasListed || !groups.unlistedPartitions?.length }
}

function nextUse(
  before: GroupUse,
  lag: GroupLag,
  limitOf: (topic: string) => GroupLimit,
  skips: readonly Skip[],
  facts: TopicFacts,
): GroupUse {
  const { nowMs } = facts
  const { members = 0, advancedAt = before.advancedAt, areOffsetsUnknown = false } = lag.group
  const hasAdvanced = advancedAt !== before.advancedAt
  const isUsed = members > 0 || hasAdvanced
  const usedAt = members > 0 ? nowMs : hasAdvanced ? advancedAt : before.usedAt
  const idleMs = nowMs - (before.usedAt ?? nowMs)
  const hasResumed = isUsed && before.isIdle && (before.usedAt === undefined || idleMs >= pausedMs)
  const topics = areOffsetsUnknown ? before.topics : nextTopics(before.topics, lag, limitOf, facts)
  const mark = { at: nowMs, lag: 0, committed: 0, partitions: 0 }
  let lost = 0
  for (const [i, totals] of lag.topics.entries()) {
    if (topics[i]?.isDropped === true) continue
    mark.lag += totals.records
    mark.committed += totals.committed
    mark.partitions += totals.known
    lost += totals.lost
  }
  if (areOffsetsUnknown || lag.topics.some(({ unknown }) => unknown > 0)) lost = Math.max(lost, before.lost)
  return {
    createdAt: before.createdAt,
    usedAt,
    advancedAt,
    hadMembers: before.hadMembers || members > 0,
    isIdle: !isUsed && (lag.group.members === 0 || before.isIdle),
    resumedAt: hasResumed ? nowMs : before.resumedAt,
    lastIdleMs: hasResumed ? idleMs : before.lastIdleMs,
    topics,
    skipped: nextSkipped(before.skipped, skips, nowMs),
    skippedTotal: skips.reduce((sum, { records }) => sum + records, before.skippedTotal),
    lost,
    lostAt: lost > before.lost ? nowMs : before.lostAt,
    // A skip would pass for a fast consumer.
    marks: hasAdvanced ? nextMarks(skips.length > 0 ? undefined : before.marks, mark) : before.marks,
  }
}

/** Parallel to the group's totals, and followed by the topics whose offsets have expired. */
function nextTopics(
  before: readonly TopicUse[],
  { group, topics }: GroupLag,
  limitOf: (topic: string) => GroupLimit,
  facts: TopicFacts,
): readonly TopicUse[] {
  const earlier = new Map(before.map((use) => [use.topic, use]))
  const records = new Map<GroupLimit, number>()
  for (const { topic, readable } of topics) {
    const { isDropped = false, wasOverLimit = false } = earlier.get(topic) ?? {}
    if (!isDropped || wasOverLimit) records.set(limitOf(topic), readable + (records.get(limitOf(topic)) ?? 0))
  }
  const isOver = ({ topic, oldestAt, readable }: TopicTotals, limit = limitOf(topic)): boolean =>
    facts.nowMs - oldestAt > limit.maxLagMs ||
    (readable > 0 && (records.get(limit) ?? 0) > (limit.maxRecords ?? Infinity))
  const current = topics.map((totals) => nextTopicUse(earlier.get(totals.topic), group, totals, isOver(totals), facts))
  for (const { topic } of topics) earlier.delete(topic)
  for (const gone of earlier.values()) {
    const expired = ifExpired(gone, facts)
    if (expired !== undefined) current.push(group.assignment?.size ? { ...expired, isDropped: true } : expired)
  }
  return current
}

function nextSkipped(before: readonly Skipped[], skips: readonly Skip[], nowMs: number): readonly Skipped[] {
  if (before.length + skips.length === 0) return before
  const runs = new Map(before.filter(({ at }) => nowMs - at < keepSkippedMs).map((run) => [run.topic, run]))
  for (const { topic, partition, records, isInferred } of skips) {
    const run = runs.get(topic)
    const sum = records + (run?.records ?? 0)
    runs.set(topic, { topic, partition, records: sum, isInferred: isInferred || run?.isInferred === true, at: nowMs })
  }
  return [...runs.values()]
}

function offsetsRetentionOf({ configs }: View): number {
  const minutes = [...(configs?.value.brokers.values() ?? [])]
    .map(({ values }) => Number(values.get('offsets.retention.minutes')))
    .filter((value) => value > 0)
  return 60_000 * (minutes.length === 0 ? defaultOffsetsRetentionMinutes : Math.min(...minutes))
}

/** The names that Kafka's own tools make up for one run. */
export const isOfTool = (id: string): boolean => /^(?:console|perf)-consumer-\d+$/.test(id)

/** A group that was used for a shorter time was a look at a topic. */
const regularAfterMs = 15 * 60_000
/** Covers a weekend. */
const abandonedAfterMs = 3 * 86_400_000

/** Whether the group's consumers are running or will be missed. An expected group counts without this. */
export function isInUse(id: string, use: GroupUse, limit: GroupLimit, nowMs: number): boolean {
  const { usedAt = -Infinity } = use
  if (!use.isIdle) return true
  if (isOfTool(id) || nowMs - usedAt > abandonedAfterMs + limit.maxLagMs) return false
  // Consumers that use assign() show only by their commits.
  if (!use.hadMembers && nowMs - usedAt < pausedMs) return true
  return isRegular(use, limit)
}

/** Whether the page says that the group's consumers are gone, and not just that it has none. */
export function isMissed(id: string, use: GroupUse, limit: GroupLimit, nowMs: number): boolean {
  if (!use.isIdle) return true
  return use.usedAt !== undefined && !isOfTool(id) && (isRegular(use, limit) || nowMs - use.usedAt < limit.maxLagMs)
}

function isRegular({ usedAt = -Infinity, createdAt = -Infinity }: GroupUse, limit: GroupLimit): boolean {
  const isSelected = limit.groups.some((pattern) => pattern !== '*')
  return isSelected || usedAt - createdAt >= Math.min(regularAfterMs, limit.maxLagMs)
}
