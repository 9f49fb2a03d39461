/**
 * Judges one consumer group. Its diagnosis is the worst among those of the group itself (`rules`), of its partitions,
 * and of its lost records.
 */
import type { GroupLimit } from '../../../model/settings/group-limits.ts'
import { isRebalancingOrNotReady, readsTopics, type Group } from '../../../model/facts/groups.ts'
import { activityOf, diagnosisTraits, rankOf } from './diagnosis.ts'
import type { GroupActivity, Diagnosis, GroupLevel, PollFacts, UnknownReason } from './diagnosis.ts'
import { lagOf, sumOf, totalsOf, type Lag, type LagTotals } from './lag-totals.ts'
import type { Bounds, LimitOf } from '../../../model/settings/limit-matching.ts'
import { measureTopics, type TopicMeasure } from './over-limit.ts'
import { Partition, PartitionJudge } from './partition-rules.ts'
import { CommitHistory, readCommitHistory, type CommitHistoryRows } from './commit-history.ts'
import { sumOfSkips, type Skip } from './skips.ts'
import type { StalledGroup } from './stalled-groups.ts'
import { isLaterThan, newsMs, pausedMs, settledMs } from './times.ts'
import type { TopicUsage } from './topic-usage.ts'
import { isInUse, isMissed, isRetired, type GroupUsage } from './usage.ts'

export interface TopicVerdict extends TopicMeasure {
  /** What is wrong in the topic, worst first. `diagnosis` is the first. */
  readonly findings: readonly Diagnosis[]
  readonly diagnosis: Diagnosis | undefined
}

export interface GroupVerdict {
  readonly id: string
  /** Absent if the group does not exist, or while its coordinator does not respond. */
  readonly group: Group | undefined
  readonly usage: GroupUsage
  readonly level: GroupLevel
  readonly diagnosis: Diagnosis
  /** A diagnosis of another kind: `waiting_for_kafka` if a partition has it, and otherwise the next worst. */
  readonly also: Diagnosis | undefined
  /** The totals over the topics that are not abandoned. */
  readonly totals: Readonly<LagTotals>
  readonly lag: Lag
  readonly topics: readonly TopicVerdict[]
  readonly losses: readonly SkippedRecords[]
  /** The configured limits that apply to the group. There is at least one. */
  readonly limits: readonly GroupLimit[]
  /** The configured limit that names the group exactly, and so makes it an expected group. */
  readonly expectedBy: GroupLimit | undefined
  /** The group is expected, but has neither offsets nor working consumers. */
  readonly isMissing: boolean
  /** Current data shows either the group's offsets, or that the group does not exist. */
  readonly isReported: boolean
  /** The group belongs to one of Kafka's tools, or has a successor. */
  readonly isRetired: boolean
  /**
   * The group has just been found, and its assignment is not known yet. Only the assignment shows which topics it has
   * dropped.
   */
  readonly awaitsAssignment: boolean
}

export type SkippedRecords = Extract<Diagnosis, { kind: 'records_skipped' }> & { readonly limit: GroupLimit }

export interface GroupFacts {
  readonly id: string
  readonly group: Group | undefined
  readonly isAbsent: boolean
  readonly usage: GroupUsage
  readonly stall: StalledGroup | undefined
  readonly expectedBy: GroupLimit | undefined
  readonly limitOf: LimitOf
}

const unknown = (reason: UnknownReason): Diagnosis => ({ kind: 'unknown', reason })

type Rule = readonly [Diagnosis, (group: Group, activity: GroupActivity, totals: Readonly<LagTotals>) => boolean]

/**
 * The rules that diagnose a group as a whole, apart from its partitions. The first rule that matches gives the
 * diagnosis. If none matches, it is `keeping_up`.
 */
const rules: readonly Rule[] = [
  // 1. Kafka shows why such a streams group never finishes its rebalance.
  [{ kind: 'not_ready' }, (group, { isRebalancing }) => isRebalancing && group.state === 'NotReady'],
  // 2. Before its first commit, a consumer that keeps crashing has no partition with a lag.
  [
    { kind: 'rebalancing' },
    (group, { isRebalancing, hasOffsets }) => isRebalancing && !hasOffsets && readsTopics(group),
  ],
  // 3. The group has no offsets, and no members that read topics. Kafka Connect's workers, for example, have a group
  //    but read nothing.
  [{ kind: 'no_consumers' }, (group, { hasOffsets }) => !hasOffsets && (group.members === 0 || !readsTopics(group))],
  // 4. A group can be called healthy only if the lag of every partition is known.
  [unknown('lag'), (_, __, totals) => totals.unknown > 0],
  [unknown('deleted'), (_, __, totals) => totals.deleted > totals.lost],
  [unknown('age'), (_, __, totals) => totals.undated > 0],
  [unknown('uncommitted'), (_, __, totals) => totals.known === 0 || totals.uncommitted > 0],
  [unknown('trailing'), (_, __, totals) => totals.trailing > 0],
  // 5. Between the rounds of an endless rebalance the group is Stable. Only a commit shows that it works.
  [
    unknown('rebalance'),
    (group, { rebalancingMs }, { readable }) => isRebalancingOrNotReady(group) || (rebalancingMs > 0 && readable > 0),
  ],
  // 6. A group that commits rarely stays `periodic` just after a commit, or each commit would flip it to `keeping_up`.
  [
    { kind: 'periodic' },
    (_, { isBetweenRuns, isInactive }, { periodic }) => (isInactive ? isBetweenRuns : periodic > 0),
  ],
  // 7. An inactive group has no consumers even if its lag is young, because a young lag does not show that anything
  //    reads.
  [{ kind: 'no_consumers' }, (_, { isInactive }) => isInactive],
]

/**
 * Whether the group may have a problem. False only if all of its partitions have a committed offset within their logs,
 * and a young lag.
 */
export function isSuspect(
  { skipped, rebalances, topics }: GroupUsage,
  { maxLagMs, maxRecords }: Bounds,
  nowMs: number,
): boolean {
  for (const { totals, uncommitted, expiredAt } of topics) {
    if (nowMs - totals.oldestAt >= Math.min(settledMs, maxLagMs) || totals.readable * topics.length > maxRecords)
      return true
    if (expiredAt !== undefined || totals.deleted + totals.beyondEnd + uncommitted.length > 0) return true
  }
  return skipped.length > 0 || rebalances !== undefined
}

/** `poll` is undefined without current data on groups. */
export function judgeGroup(facts: GroupFacts, poll: PollFacts | undefined, nowMs: number): GroupVerdict {
  const { id, group, usage, expectedBy, limitOf, stall } = facts
  const isReported = facts.isAbsent || (group !== undefined && group.areOffsetsUnknown !== true)
  const activity = activityOf(usage)
  const topics = isReported && poll !== undefined ? judgeTopics(facts, activity, poll) : []
  const counted = withoutAbandoned(topics)
  const totals = sumOf(counted.map((topic) => topic.totals))
  const losses = usage.skipped.length + totals.deleted === 0 ? [] : recordLossesOf(facts, counted, nowMs)
  const limits = [...new Set((isReported ? counted : usage.topics).map(({ topic }) => limitOf(topic)))]
  if (limits.length === 0) limits.push(expectedBy ?? limitOf(''))
  const isIgnored = limits.every((limit) => limit.isIgnored)
  const isWanted =
    expectedBy !== undefined ||
    limits.some((limit) => isMissed(id, usage, limit, nowMs)) ||
    counted.some(({ isOverLimit, limit }) => isOverLimit && isInUse(id, usage, limit, nowMs))
  const counts = ({ limit }: SkippedRecords | TopicVerdict): boolean => isWanted && limit.isIgnored === isIgnored

  const byRules = !isReported ? unknown('unreported') : diagnoseGroup(isWanted ? group : undefined, activity, totals)
  // A lag that is only roughly known does not show that the group keeps up, if the real lag could be over the limit.
  const isUnproven =
    byRules.kind === 'keeping_up' && counted.some((topic) => !topic.limit.isIgnored && topic.mayHideBreach)
  const ofGroup = isUnproven ? unknown('lower_bound') : byRules
  const hasNotStarted = !activity.hasOffsets && ['not_ready', 'rebalancing'].includes(ofGroup.kind)
  const isAbsent = facts.isAbsent || (isReported && !activity.hasOffsets && readsNothing(group))
  const isMissing = expectedBy !== undefined && (isAbsent || hasNotStarted)
  const found: Diagnosis[] = [isMissing && !hasNotStarted ? { kind: 'missing' } : ofGroup, ...losses.filter(counts)]
  if (stall !== undefined) found.push({ kind: 'stalled', stall })
  for (const topic of topics.filter(counts).sort(worstTopicFirst)) found.push(...topic.findings)
  const [diagnosis = ofGroup, ...others] = found.sort(worstFirst)
  const isFault = ({ kind }: Diagnosis): boolean => kind !== diagnosis.kind && rankOf[kind] < rankOf.behind
  const waiting = others.find(({ kind }) => kind === 'waiting_for_kafka' && kind !== diagnosis.kind)
  const breached = isMissing ? [expectedBy] : topics.filter((topic) => topic.isOverLimit).map(({ limit }) => limit)
  const isCritical = waiting !== undefined || (isWanted && breached.some((limit) => limit.severity === 'critical'))
  return {
    id,
    group,
    usage,
    level: isIgnored ? 'idle' : isCritical ? 'critical' : diagnosisTraits[diagnosis.kind].level,
    diagnosis,
    // A group that is not ready only seems to be rebalancing.
    also: waiting ?? (ofGroup.kind === 'not_ready' ? undefined : others.find(isFault)),
    totals,
    lag: lagOf(totals, nowMs),
    topics,
    losses,
    limits,
    expectedBy,
    isMissing,
    isReported,
    isRetired: expectedBy === undefined && isRetired(id, usage),
    awaitsAssignment: awaitsAssignment(group, usage, nowMs),
  }
}

/**
 * Whether the group is empty, or its members have no partitions. Members that joined before their topic existed get
 * none, and some clients never rebalance afterwards.
 */
function readsNothing({ members, assignment }: Partial<Group> = {}): boolean {
  return members === 0 || (assignment !== undefined && [...assignment.values()].every(({ length }) => length === 0))
}

const worstFirst = (a: Diagnosis, b: Diagnosis): number => rankOf[a.kind] - rankOf[b.kind]

function diagnoseGroup(group: Group | undefined, activity: GroupActivity, totals: Readonly<LagTotals>): Diagnosis {
  if (group === undefined) return { kind: 'no_consumers' }
  return rules.find(([, holds]) => holds(group, activity, totals))?.[0] ?? { kind: 'keeping_up' }
}

function awaitsAssignment(group: Group | undefined, usage: GroupUsage, nowMs: number): boolean {
  if (group === undefined || nowMs - usage.observedSince >= pausedMs) return false
  return (
    (isRebalancingOrNotReady(group) || group.members === undefined) &&
    !usage.topics.some(({ wasAssigned }) => wasAssigned)
  )
}

export function withoutAbandoned(topics: readonly TopicVerdict[]): readonly TopicVerdict[] {
  return topics.filter(({ isAbandoned }) => !isAbandoned)
}

export function worstTopicFirst(a: TopicVerdict, b: TopicVerdict): number {
  const rank = ({ diagnosis }: TopicVerdict): number => rankOf[diagnosis?.kind ?? 'keeping_up']
  return Number(a.isAbandoned) - Number(b.isAbandoned) || rank(a) - rank(b) || b.ageMs - a.ageMs
}

type Draft = { -readonly [Key in keyof TopicVerdict]: TopicVerdict[Key] }

function judgeTopics(facts: GroupFacts, activity: GroupActivity, poll: PollFacts): readonly TopicVerdict[] {
  const { group, usage, expectedBy, limitOf, stall } = facts
  // A stalled group gets no grace period, because its owners still need to be notified that it is over its limit.
  const graceMs = stall === undefined ? activity.graceMs : 0
  const current = poll.areAllValid ? usage.topics : usage.topics.map((topic) => withValidTotals(topic, poll))
  const mustCommit = expectedBy !== undefined || activity.isRebalancing
  const topics: readonly Draft[] = measureTopics(current, { nowMs: poll.nowMs, graceMs, mustCommit, limitOf })
  const judge = group && new PartitionJudge(poll, group, usage, activity, withoutAbandoned(topics))
  for (const topic of topics) {
    topic.findings = diagnoseTopic(topic, judge, poll)
    topic.diagnosis = topic.findings[0]
  }
  return topics.filter(({ isAbandoned, usage }) => !isAbandoned || usage.expiredAt === undefined)
}

/** Recomputes the totals without the rows that came from a broker that has died since the poll. */
function withValidTotals(usage: TopicUsage, poll: PollFacts): TopicUsage {
  for (let row = usage.firstRow; row < usage.endRow; row++) {
    if (!poll.isValid(row)) return { ...usage, totals: totalsOf(poll, usage) }
  }
  return usage
}

/** The findings in one topic, worst first. */
function diagnoseTopic(
  measure: TopicMeasure,
  judge: PartitionJudge | undefined,
  poll: PollFacts,
): readonly Diagnosis[] {
  const { topic, usage, totals, limit, isAbandoned, isOverLimit, ageMs, records } = measure
  if (usage.expiredAt !== undefined) return [{ kind: 'offsets_expired', topic, records, expired: usage.expired }]
  const isBehind = isOverLimit || ageMs >= Math.min(settledMs, limit.maxLagMs)
  if (usage.isDropped) {
    // A service that has died looks like a topic that was dropped on purpose. So the page shows even an abandoned topic
    // for a day.
    const isShown = isBehind && (!isAbandoned || poll.nowMs - (usage.usedAt ?? -Infinity) < newsMs)
    return isShown ? [{ kind: 'unread_partitions', topic, reason: 'unassigned', numbers: [] }] : []
  }
  if (judge === undefined) return []
  const mayHaveFault = isBehind || totals.beyondEnd > 0 || poll.readFaultAt !== undefined
  const found = mayHaveFault ? diagnosePartitions(measure, judge) : []
  if (usage.uncommitted.length === 0 || found.some(({ kind }) => rankOf[kind] <= rankOf.waiting_for_kafka)) return found
  return [...diagnoseUncommitted(measure, judge), ...found]
}

/**
 * Reports the partitions that get records but no first commit, in a topic without another fault. A partition is
 * reported once its wait exceeds the limit, or once another partition advances although this one's commit is late. With
 * a commit every 60 s, that is 150 s after its first new records. While the group catches up, such partitions are only
 * queued.
 */
function diagnoseUncommitted({ topic, usage, limit, isOverLimit }: TopicMeasure, judge: PartitionJudge): Diagnosis[] {
  const { activity, poll } = judge
  const isLate = (since: number): boolean =>
    (isOverLimit && poll.nowMs - since > limit.maxLagMs) ||
    (usage.partitions > 0 && isLaterThan(judge.usage.intervalMs ?? Number.NaN, activity.advancedAt - since))
  const numbers = usage.uncommitted.filter(({ since = Infinity }) => isLate(since)).map(({ partition }) => partition)
  if (numbers.length === 0 || activity.trend?.direction === 'shrinking') return []
  if (usage.expired?.length) return [{ kind: 'offsets_expired', topic, records: 0, expired: usage.expired }]
  return [
    activity.isRebalancing
      ? { kind: 'rebalancing' }
      : { kind: 'unread_partitions', topic, reason: 'uncommitted', numbers },
  ]
}

/** One diagnosis for each kind, worst first, with the partition that has the oldest record. */
function diagnosePartitions(measure: TopicMeasure, judge: PartitionJudge): readonly Diagnosis[] {
  const { topic, totals } = measure
  const { writtenAt, committed } = judge.poll.commits
  const cursor = new Partition(judge, measure)
  const all = Array.from({ length: totals.endRow - totals.firstRow }, (_, i) => totals.firstRow + i)
  const found = [...Map.groupBy(all, (row) => cursor.at(row).kind)].flatMap(([kind, rows]): Diagnosis | [] => {
    if (kind === 'keeping_up' || (kind === 'unknown' && rows.every((row) => Number.isNaN(committed[row])))) return []
    // Only the grace period and an unknown age are named here. The rules for the whole group name the other reasons for
    // `unknown`.
    if (kind === 'unknown') return unknown(judge.activity.graceMs > 0 ? 'gap' : 'timestamps')
    if (kind === 'unread_partitions') {
      const numbers =
        rows.length === totals.topicPartitions ? [] : rows.map((row) => cursor.at(row).commitHistory.partition)
      return { kind, topic, reason: 'unassigned', numbers }
    }
    const oldest = rows.reduce((row, next) => ((writtenAt[next] ?? 0) < (writtenAt[row] ?? 0) ? next : row))
    return { kind, topic, partitions: rows.length, worst: new Partition(judge, measure).at(oldest) }
  })
  return found.sort(worstFirst)
}

/**
 * The records that the group has skipped recently, and those that it is bound to skip because they are deleted. The
 * latter are left out once their number has not grown for a day.
 */
function recordLossesOf(facts: GroupFacts, topics: readonly TopicVerdict[], nowMs: number): readonly SkippedRecords[] {
  const { usage, group, expectedBy, limitOf } = facts
  // If the group was never seen in use, every deleted record counts as lost. No further evidence is needed, because
  // such a group starts no alert.
  const isUnused = usage.isIdle && usage.usedAt === undefined && expectedBy === undefined
  const isNews = nowMs - (usage.lostAt ?? usage.observedSince) < newsMs
  // Running consumers may have fetched the records before the deletion.
  const isInferred = group?.members !== 0 || !usage.hadMembers
  const ahead = topics.flatMap(({ topic, totals, usage: rows }): Skip | [] => {
    const records = isUnused ? totals.deleted : totals.lost
    return isNews && records > 0
      ? { topic, partition: -1, records, isInferred, wasAtRetention: wasAnyAtRetention(rows) }
      : []
  })
  return [...Map.groupBy([...usage.skipped, ...ahead], ({ topic }) => topic)]
    .map(([topic, skips]): SkippedRecords => ({
      ...skips.reduce(sumOfSkips),
      kind: 'records_skipped',
      limit: limitOf(topic),
    }))
    .sort((a, b) => b.records - a.records)
}

function wasAnyAtRetention({ pasts, firstRow, endRow }: CommitHistoryRows): boolean {
  const commitHistory = new CommitHistory()
  for (let row = firstRow; row < endRow; row++)
    if (readCommitHistory(pasts, row, commitHistory).wasAtRetention) return true
  return false
}
