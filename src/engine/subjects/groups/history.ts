/**
 * Adds each poll to the usage of the consumer groups (usage.ts). A poll that lacks a group counts as a gap in that
 * group's history. The history ends only when the group is deleted.
 */
import type { Configs } from '../../../model/facts/configs.ts'
import { defaultGroupLimits, type GroupLimits } from '../../../model/settings/group-limits.ts'
import { isRebalancingOrNotReady, type Group, type Groups } from '../../../model/facts/groups.ts'
import { topicsByName } from '../../../model/facts/topology.ts'
import type { Observed, View } from '../../../model/view.ts'
import { memoize } from '../../../model/helpers/memoize.ts'
import { resumptionOf, vanishedPositions, withoutUndone, type Resumption } from './expired-offsets.ts'
import { totalsOf } from './lag-totals.ts'
import { lagTrendOf, nextMarks, overGap, type LagMarks } from './lag-trend.ts'
import {
  expectedGroups,
  expectsTopic,
  limitsOfAll,
  limitsOfGroup,
  type LimitOf,
} from '../../../model/settings/limit-matching.ts'
import { measureTopics, type LimitFacts } from './over-limit.ts'
import { asOfReading } from './diagnosis.ts'
import { detached } from './commit-history.ts'
import { noProgress, CommitTracker, type Movement } from './commit-tracker.ts'
import { mayJump, nextJumpsInRow, offsetsMoved, staysEmpty } from './offset-moves.ts'
import { nextResets, type OffsetMove, type Reset, type TopicMove } from './resets.ts'
import { sumOfSkips, type Skip } from './skips.ts'
import type { StalledGroup } from './stalled-groups.ts'
import { linkSuccessors, stemOf } from './succession.ts'
import { keepSkippedMs, maxBatchMs, newsMs, pausedMs, pollMs, settledMs } from './times.ts'
import {
  asHidden,
  ifExpired,
  nextTopicUsage,
  withoutAssignment,
  withoutGroup,
  type TopicFacts,
  type TopicUsage,
} from './topic-usage.ts'
import {
  graceMsOf,
  isEndless,
  isRegular,
  isRetired,
  neverUsed,
  type GroupUsage,
  type GroupUsages,
  type Period,
  type Rebalances,
  type Skipped,
} from './usage.ts'

/**
 * The most groups with expired offsets that are remembered. This bounds the memory where applications generate group
 * ids. Further groups are forgotten, so their skips are missed.
 */
const maxExpiredGroups = 1_000
/** Kafka's default of offsets.retention.minutes. */
const defaultOffsetsRetentionMinutes = 7 * 24 * 60

interface Poll extends TopicFacts {
  readonly progress: CommitTracker
  readonly configs: Configs | undefined
  readonly limits: GroupLimits
  readonly stalled: ReadonlySet<string>
  readonly hiddenTopics: ReadonlySet<string>
  /** Collects the offsets that the poll finds moved. */
  readonly moves: OffsetMove[]
}

/** A group, and its rows in the poll. */
interface Polled {
  readonly group: Group
  readonly firstRow: number
  readonly endRow: number
  readonly limitOf: LimitOf
}

/**
 * Updates the groups' usage. Call it for each new fact, so that it also notices when the last poll has become stale.
 */
export function nextGroupUsages(
  before: GroupUsages,
  view: View,
  isNewPoll: boolean,
  stalled: readonly StalledGroup[] = [],
): GroupUsages {
  if (view.groups !== undefined) return isNewPoll ? afterPoll(before, view.groups, view, stalled) : before
  if (before.commits === undefined) return before
  return { byId: new Map([...before.byId].map(([id, usage]) => [id, inGap(usage)])), hasListed: before.hasListed }
}

/** The new poll with the history's corrections applied. Every output must show this version. */
export function corrected(groups: View['groups'], { commits }: GroupUsages): View['groups'] {
  if (groups === undefined || commits === undefined || commits === groups.value.commits) return groups
  return { ...groups, value: { ...groups.value, commits } }
}

function afterPoll(
  before: GroupUsages,
  { value: groups, at }: Observed<Groups>,
  view: View,
  stalled: readonly StalledGroup[],
): GroupUsages {
  const nowMs = at.mono
  const progress = new CommitTracker(groups.commits, view.transactions?.value.blocked)
  const poll: Poll = {
    progress,
    commits: progress.commits,
    offsets: view.offsets?.value,
    configs: view.configs?.value,
    offsetsRetentionMs: offsetsRetentionOf(view),
    limits: view.groupLimits ?? defaultGroupLimits,
    stalled: new Set(stalled.map(({ id }) => id)),
    hiddenTopics: new Set(view.topology?.value.deniedTopics),
    moves: [],
    nowMs,
  }
  const { ids, groupOf } = groups.commits.layout
  const limitsOf = limitsOfAll(ids, poll.limits)
  const first = { ...neverUsed, observedSince: nowMs, seenAt: nowMs, createdAt: before.hasListed ? nowMs : undefined }
  const byId = new Map<string, GroupUsage>()
  let endRow = 0
  groups.groups.forEach((group, index) => {
    const { id } = group
    const firstRow = endRow
    while (groupOf[endRow] === index) endRow++
    const usage = before.byId.get(id) ?? { ...first, stem: stemOf(id) }
    const limitOf = limitsOf[index] ?? limitsOfGroup(poll.limits, id)
    const polled = { group, firstRow, endRow, limitOf }
    byId.set(id, group.areOffsetsUnknown === true ? inGap(usage) : nextUsage(usage, polled, asOfReading(poll, group)))
  })
  let expiredGroups = 0
  before.byId.forEach((usage, id) => {
    if (byId.has(id)) return
    if (!isGroupAbsent(groups, id)) {
      byId.set(id, inGap(usage))
      return
    }
    const expired = ifGroupExpired(id, usage, poll)
    if (expired !== undefined && expiredGroups++ < maxExpiredGroups) byId.set(id, expired)
  })
  linkSuccessors(byId, nowMs)
  const hasListed = before.hasListed || (!groups.unlistedPartitions?.length && groups.isListPartial !== true)
  const commits = progress.isCorrected ? progress.commits : groups.commits
  return { byId, hasListed, commits, ...(poll.moves.length > 0 && { moves: poll.moves }) }
}

function inGap(usage: GroupUsage): GroupUsage {
  if (usage.gap?.lastAt === Infinity) return usage
  const topics = usage.topics.map((topic) => ({ ...topic, ...detached(topic) }))
  return { ...usage, topics, gap: { since: usage.seenAt, lastAt: Infinity } }
}

/**
 * The usage to keep for a group that no longer exists because its offsets have expired. Returns undefined if the group
 * was deleted on purpose, or if no application depends on it.
 */
function ifGroupExpired(id: string, usage: GroupUsage, poll: Poll): GroupUsage | undefined {
  const limitOf = limitsOfGroup(poll.limits, id)
  const topics = usage.topics.flatMap((topic) => ifExpired(withoutGroup(topic, poll.nowMs), usage.type, poll) ?? [])
  // A group that this process has never seen in use is kept too, because an earlier process may have fired an alert for
  // it.
  const mayAlert = topics.some(({ topic }) => usage.usedAt === undefined || isRegular(usage, limitOf(topic)))
  if (!mayAlert || isRetired(id, usage)) return undefined
  return {
    ...usage,
    topics,
    isIdle: true,
    gap: undefined,
    gapBeforeCommit: undefined,
    lost: 0,
    resets: [],
    skipped: nextSkipped(usage.skipped, [], poll.nowMs),
  }
}

function nextUsage(before: GroupUsage, polled: Polled, poll: Poll): GroupUsage {
  const { nowMs } = poll
  const { group, limitOf } = polled
  const { members = 0 } = group
  const gap = nextGap(before, poll.stalled.has(group.id), nowMs)
  const graceMs = graceMsOf(gap, nowMs)
  const gapBeforeCommit = gap ?? untilCommitIsDue(before, nowMs)
  const moved = followTopics(before, polled, nowMs - (gapBeforeCommit?.since ?? nowMs), poll)
  const { topics, hasAdvanced, intervalMs, skips, hasRewound } = moved
  if (moved.moves.length > 0) poll.moves.push({ group: group.id, from: before.seenAt, topics: moved.moves })
  const rebalances = nextRebalances(before, group, hasAdvanced, nowMs)
  const mustCommit = expectedGroups(poll.limits).has(group.id) || isEndless(rebalances)
  // A commit that happened during a gap in the polls gets the time of the gap's start, if the group had members before
  // the gap and is empty after it. The current time would suggest that consumers still run.
  const hasLeftInGap = before.hadMembers && !before.isIdle && group.members === 0 && nowMs - before.seenAt >= pausedMs
  const committedAt = hasLeftInGap ? before.seenAt : nowMs
  const isUsed = members > 0 || (hasAdvanced && !hasLeftInGap)
  const idleMs = nowMs - (before.usedAt ?? nowMs)
  const hasResumed = isUsed && before.isIdle && (before.usedAt === undefined || idleMs >= pausedMs)
  const lost = topics.reduce((sum, { isDropped, totals }) => sum + (isDropped ? 0 : totals.lost), 0)
  // The trend starts again after a skip, a rewind or a stall: a skip would pass for fast reading, and a stall for slow
  // reading. While the lag shrinks, a late commit is no stall, because the partition was queued behind the others.
  const hasStalled = moved.hasResumed && lagTrendOf(before.marks)?.direction !== 'shrinking'
  const marks = skips.length > 0 || hasRewound || hasStalled ? undefined : overGap(before.marks, nowMs - before.seenAt)
  const notUndone = before.skipped.flatMap((run) => (run.expired ? (stillSkipped(run, before, moved) ?? []) : run))
  return {
    type: group.type,
    coordinator: group.coordinator,
    observedSince: before.observedSince,
    seenAt: nowMs,
    gap,
    gapBeforeCommit,
    createdAt: before.createdAt,
    usedAt: isUsed ? nowMs : before.usedAt,
    advancedAt: hasAdvanced ? committedAt : before.advancedAt,
    intervalMs: intervalMs > 0 ? intervalMs : undefined,
    hadMembers: before.hadMembers || members > 0,
    isIdle: !isUsed && (group.members === 0 || before.isIdle),
    resumedAt: hasResumed ? nowMs : before.resumedAt,
    lastIdleMs: hasResumed ? idleMs : before.lastIdleMs,
    rebalances,
    stem: before.stem,
    successor: isUsed ? undefined : before.successor,
    topics: withBreaches(topics, { nowMs, graceMs, mustCommit, limitOf }),
    skipped: nextSkipped(notUndone, skips, nowMs),
    skippedTotal: skips.reduce((sum, { records }) => sum + records, before.skippedTotal),
    resets: nextResets(before.resets, moved.resets, topics, nowMs),
    wasEmpty: group.members === 0,
    jumpsInRow: nextJumpsInRow(before, group, moved.moves, nowMs),
    lost,
    lostAt: lost > before.lost ? nowMs : before.lostAt,
    // Take no lag sample (mark) during a grace period. A commit that is first seen after a failover may be from before
    // the failover, so the lag is no longer at its low point.
    marks: hasAdvanced && graceMs === 0 ? withMark(marks, moved, nowMs) : marks,
  }
}

/**
 * What remains of a skip after expired offsets. undefined once a reset to those offsets would be wrong advice: the
 * group's offsets in the topic are deleted, the topic is recreated, or the group reads the old records after all.
 */
function stillSkipped(run: Skipped, before: GroupUsage, { topics, reread }: GroupMovement): Skipped | undefined {
  const { topic } = run
  const [earlier, now] = [before.topics, topics].map((usages) => usages.find((usage) => usage.topic === topic))
  if (now === undefined || now.partitions === 0 || reread.includes(topic)) return undefined
  const isSameTopic = now.topicId === undefined || (earlier?.topicId ?? now.topicId) === now.topicId
  return isSameTopic ? withoutUndone(run, now) : undefined
}

function nextGap({ gap, seenAt }: GroupUsage, isStalled: boolean, nowMs: number): Period | undefined {
  if (isStalled || gap?.lastAt === Infinity) return { since: gap?.since ?? seenAt, lastAt: nowMs }
  return graceMsOf(gap, nowMs) > 0 ? gap : undefined
}

/**
 * The group's last gap, until one commit interval after its end. A consumer whose commits failed in the gap may retry
 * only that late, so its pause proves no loss of records before then.
 */
function untilCommitIsDue({ gapBeforeCommit: gap, intervalMs = 0 }: GroupUsage, nowMs: number): Period | undefined {
  return gap !== undefined && nowMs - gap.lastAt < intervalMs ? gap : undefined
}

interface GroupMovement extends Pick<
  Movement,
  'hasAdvanced' | 'hasRewound' | 'hasResumed' | 'passedAgeMs' | 'intervalMs' | 'skips'
> {
  readonly topics: readonly TopicUsage[]
  /** The topics in which a first commit shows that the consumers did not start at the log end. */
  readonly reread: readonly string[]
  readonly resets: readonly Reset[]
  readonly moves: readonly TopicMove[]
}

function followTopics(before: GroupUsage, polled: Polled, graceMs: number, poll: Poll): GroupMovement {
  const { group, limitOf } = polled
  const { nowMs, progress, commits } = poll
  const { partitions, partitionOf } = commits.layout
  const topicAt = (row: number): number => partitions.topicOf[partitionOf[row] ?? -1] ?? -1
  const remaining = new Map<string, TopicUsage>()
  for (const usage of before.topics) remaining.set(usage.topic, usage)
  const found = {
    topics: [] as TopicUsage[],
    hasAdvanced: false,
    hasResumed: false,
    passedAgeMs: 0,
    hasRewound: false,
    reread: [] as string[],
    resets: [] as Reset[],
    moves: [] as TopicMove[],
    intervalMs: 0,
    skips: [] as Skip[],
  }
  const isEmpty = staysEmpty(before, group, nowMs)
  for (let firstRow = polled.firstRow, endRow = firstRow; firstRow < polled.endRow; firstRow = endRow) {
    const index = topicAt(firstRow)
    while (endRow < polled.endRow && topicAt(endRow) === index) endRow++
    const { name = '', id } = partitions.topics[index] ?? {}
    const named = remaining.get(name)
    remaining.delete(name)
    const isRecreated = id !== undefined && (named?.topicId ?? id) !== id
    const earlier = isRecreated ? undefined : named
    const movement = progress.follow(earlier ?? noProgress, firstRow, endRow, {
      group,
      topic: name,
      nowMs,
      elapsedMs: Math.max(0, nowMs - before.seenAt),
      graceMs,
      groupIntervalMs: before.intervalMs ?? Number.NaN,
      observedMs: nowMs - (earlier?.observedSince ?? nowMs),
      hasNewCoordinator: (before.coordinator ?? group.coordinator) !== group.coordinator,
      hasFirstMembers: !before.hadMembers && before.isIdle && (group.members ?? 0) > 0,
      haveMembersLeft: before.hadMembers && before.isIdle && group.members === 0,
      maxLagMs: limitOf(name).maxLagMs,
      retentionMs: poll.configs?.topics.get(name)?.retentionMs,
    })
    const totals = totalsOf(poll, movement)
    const resumption = earlier && followExpired(earlier, movement, totals.known + totals.unknown, poll)
    const expired = resumption?.pending
    const isExpected = expectedGroups(poll.limits).has(group.id) && expectsTopic(limitOf(name), name)
    const usage = nextTopicUsage(
      earlier,
      { group, topicId: id, totals, isExpected, movement, expired, lastSeenAt: before.seenAt },
      poll,
    )
    found.topics.push(usage)
    // Also compare the sum of the committed offsets. It shows a first commit, and progress in partitions for which the
    // state file had no room.
    found.hasAdvanced ||=
      movement.hasAdvanced ||
      usage.committed > (earlier?.committed ?? (before.hadMembers && !before.isIdle ? 0 : Infinity))
    found.hasResumed ||= movement.hasResumed
    found.passedAgeMs = Math.max(found.passedAgeMs, movement.passedAgeMs)
    found.hasRewound ||= movement.hasRewound || resumption?.readsOldRecords === true
    if (resumption?.readsOldRecords === true) found.reread.push(name)
    if (earlier !== undefined && movement.hasRewoundFar) {
      const { repeated: records, former } = offsetsMoved(earlier, movement, false)
      found.resets.push({ topic: name, kind: 'rewind', records, former, at: nowMs })
    }
    // In an empty group any step back is a reset. With members, a small one is a late commit.
    const isBack = movement.hasRewoundFar || (isEmpty && movement.hasRewound)
    const isForwards = isEmpty && movement.hasAdvanced && mayJump(before, group, nowMs)
    if (earlier !== undefined && (isBack || isForwards)) {
      const move = offsetsMoved(earlier, movement, isForwards)
      found.moves.push({ ...move, topic: name, topicId: id })
      if (!isBack)
        found.resets.push({ topic: name, kind: 'jump', records: move.skipped, former: move.former, at: nowMs })
    }
    if (!usage.isDropped) found.intervalMs = Math.max(found.intervalMs, movement.intervalMs)
    for (const skip of movement.skips) found.skips.push(skip)
    if (resumption?.skip === undefined) continue
    const { records, expired: former = [] } = resumption.skip
    if (isSetByTool(before, group)) {
      found.resets.push({ topic: name, kind: 'to_end', records, former, at: nowMs })
      found.moves.push({ topic: name, topicId: id, skipped: records, repeated: 0, former, isBeyondEnd: false })
    } else found.skips.push(resumption.skip)
  }
  for (const gone of remaining.values()) {
    const expired = ifExpired(gone, before.type, poll)
    if (expired !== undefined) found.topics.push(group.assignment?.size ? { ...expired, isDropped: true } : expired)
    else if (gone.partitions > 0 && isHidden(gone, group, poll)) found.topics.push(asHidden(gone))
    // Keep a topic without commits while the group has no assignment. Only the assignment shows that the group reads
    // such a topic, and a rebalance hides the assignment.
    else if (gone.partitions === 0 && !group.assignment?.size) found.topics.push(withoutAssignment(gone, group, poll))
  }
  return found
}

/**
 * Whether an ACL hides the topic. After ten minutes the metadata no longer says so, because a topic that was deleted
 * with its ACL looks the same. But consumers drop a deleted topic, so it stays hidden while they may still read it.
 */
function isHidden({ topic, totals }: TopicUsage, { members, assignment }: Group, poll: Poll): boolean {
  if (poll.hiddenTopics.has(topic)) return true
  const wasHidden = totals.unknown > 0 && totals.firstRow === totals.endRow
  const isListed = topicsByName(poll.commits.layout.partitions).has(topic)
  return wasHidden && !isListed && members !== 0 && assignment?.has(topic) !== false
}

/**
 * Whether a tool such as kafka-consumer-groups has set the new offsets of an empty group. Two other writers are ruled
 * out: consumers that use assign(), because this group has had members, and members that came and left between two
 * polls, because they would have given the group a protocol type.
 */
function isSetByTool({ hadMembers, isIdle }: GroupUsage, { members, protocolType = '' }: Group): boolean {
  return hadMembers && isIdle && members === 0 && protocolType === ''
}

/**
 * Follows the topic's expired offsets until the consumers resume. Returns undefined if none has expired. Offsets expire
 * one by one, except in an empty classic group.
 */
function followExpired(before: TopicUsage, movement: Movement, commits: number, poll: Poll): Resumption | undefined {
  const { topic, expired = [], partitions, missingAt = poll.nowMs } = before
  if (expired.length === 0 && commits >= partitions) return undefined
  const vanished = vanishedPositions(before, movement, poll.offsetsRetentionMs)
  return resumptionOf(topic, [...expired, ...vanished], movement, poll.nowMs - missingAt)
}

/**
 * Records which topics are over their limit, so that a topic that later loses its members does not seem to have
 * recovered.
 */
function withBreaches(topics: readonly TopicUsage[], facts: LimitFacts): readonly TopicUsage[] {
  return measureTopics(topics, facts).map(({ usage, totals, isOverLimit, mayHideBreach }) => {
    const wasOverLimit = usage.wasOverLimit
      ? isOverLimit || totals.unknown + totals.undated > 0 || mayHideBreach
      : isOverLimit && usage.wasAssigned && !usage.isDropped
    return wasOverLimit === usage.wasOverLimit ? usage : { ...usage, wasOverLimit }
  })
}

/**
 * Joins rebalances into one run if there is no commit between them. Example: polls find the group rebalancing at 0 s,
 * Stable at 15 and 30 s, and rebalancing at 45 s. That is one run of 45 s, which counts as endless from 40 s on
 * (`isEndless`).
 *
 * The run ends with a commit, after 60 s of Stable, or if the group is Empty 10 min after its last rebalance. That is
 * twice the 5 min for which Kubernetes may by default delay the restart of a consumer that keeps crashing.
 */
function nextRebalances(usage: GroupUsage, group: Group, hasAdvanced: boolean, nowMs: number): Rebalances | undefined {
  const before = hasAdvanced ? undefined : usage.rebalances
  // Joining an empty group is a rebalance too, but too short for the polls to see. It counts only if records are
  // waiting, because a healthy job with nothing to read also joins and leaves without a commit.
  const hasRejoined = !hasAdvanced && usage.isIdle && (group.members ?? 0) > 0 && usage.topics.some(hasWaitingRecords)
  if (isRebalancingOrNotReady(group) || hasRejoined) return { since: before?.since ?? nowMs, lastAt: nowMs }
  const stableMs = before?.stableMs ?? 0
  if (before === undefined || stableMs >= settledMs) return undefined
  if (group.members === 0) return nowMs - before.lastAt < 2 * maxBatchMs ? before : undefined
  return { ...before, stableMs: stableMs + Math.min(pollMs, nowMs - usage.seenAt) }
}

const hasWaitingRecords = ({ isDropped, records, partitions, uncommitted }: TopicUsage): boolean =>
  !isDropped && (partitions === 0 ? uncommitted.length : records) > 0

function withMark(
  marks: LagMarks | undefined,
  { topics, passedAgeMs }: GroupMovement,
  nowMs: number,
): LagMarks | undefined {
  const mark = { at: nowMs, lag: 0, committed: 0, partitions: 0, passedAgeMs }
  for (const { isDropped, totals } of topics) {
    if (isDropped) continue
    if (totals.unknown + totals.rough > 0) return nowMs - (marks?.newest.at ?? nowMs) < settledMs ? marks : undefined
    mark.lag += totals.records + totals.unstarted
    mark.committed += totals.committed + totals.unstartedFrom
    mark.partitions += totals.known + totals.uncommitted
  }
  return nextMarks(marks, mark)
}

function nextSkipped(before: readonly Skipped[], skips: readonly Skip[], nowMs: number): readonly Skipped[] {
  if (before.length + skips.length === 0) return before
  const kept = before.filter(({ at, expired }) => nowMs - at < (expired ? newsMs : keepSkippedMs))
  const runs = new Map(kept.map((run) => [run.topic, run]))
  for (const skip of skips) runs.set(skip.topic, { ...sumOfSkips(runs.get(skip.topic), skip), at: nowMs })
  return [...runs.values()]
}

function offsetsRetentionOf({ configs }: View): number {
  const minutes = [...(configs?.value.brokers.values() ?? [])]
    .map(({ values }) => Number(values.get('offsets.retention.minutes')))
    .filter((value) => value > 0)
  return 60_000 * (minutes.length === 0 ? defaultOffsetsRetentionMinutes : Math.min(...minutes))
}

/** Whether every coordinator has listed its groups, and none has this one. */
export function isGroupAbsent(
  { knownIds, unlistedPartitions = [], isListPartial = false, unconfirmedIds = [] }: Groups,
  id: string,
): boolean {
  return unlistedPartitions.length === 0 && !isListPartial && !setOf(knownIds).has(id) && !unconfirmedIds.includes(id)
}

/**
 * The ids as a set. Memoizing works because the list keeps its identity from poll to poll while the groups stay the
 * same.
 */
export const setOf = memoize((ids: readonly string[]) => new Set(ids))
