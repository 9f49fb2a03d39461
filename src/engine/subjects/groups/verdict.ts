/** Judges one consumer group: each of its topics against its limit, and the group by its worst partition. */
import { groupBy } from '../../../model/helpers/group-by.ts'
import type { GroupLimit } from '../../../model/settings/group-limits.ts'
import { isUnsettled, readsTopics, type Group } from '../../../model/facts/groups.ts'
import {
  activityOf,
  diagnosisTraits,
  rankOf,
  type Activity,
  type Diagnosis,
  type GroupLevel,
  type PartitionKind,
  type PollFacts,
  type UnknownReason,
} from './diagnosis.ts'
import { lagOf, sumOf, totalsOf, type Lag, type LagTotals } from './lag-totals.ts'
import type { Bounds, LimitOf } from './limits.ts'
import { measureTopics, type TopicMeasure } from './over-limit.ts'
import { Partition, PartitionJudge } from './partition-rules.ts'
import type { StalledGroup } from './stalled-groups.ts'
import { isLaterThan, newsMs, pausedMs, settledMs } from './times.ts'
import type { TopicUse } from './topic-use.ts'
import { isMissed, isRetired, type GroupUse } from './use.ts'

export interface TopicVerdict extends TopicMeasure {
  /** Why the topic is behind. */
  readonly diagnosis: Diagnosis | undefined
}

export interface GroupVerdict {
  readonly id: string
  /** Absent if the group does not exist, or while its coordinator does not respond. */
  readonly group: Group | undefined
  readonly use: GroupUse
  readonly level: GroupLevel
  readonly diagnosis: Diagnosis
  /** The next worst diagnosis of another kind. */
  readonly also: Diagnosis | undefined
  /** Over the topics that are not abandoned. */
  readonly totals: Readonly<LagTotals>
  readonly lag: Lag
  readonly topics: readonly TopicVerdict[]
  readonly losses: readonly Loss[]
  /** The entries that apply, at least one. */
  readonly limits: readonly GroupLimit[]
  /** The entry that names the group exactly. */
  readonly expectedBy: GroupLimit | undefined
  /** The group is expected, but has neither offsets nor working consumers. */
  readonly isMissing: boolean
  /** Fresh facts show the group's offsets, or that it does not exist. */
  readonly isReported: boolean
  /** The group belongs to one of Kafka's tools, or has a successor. */
  readonly isRetired: boolean
  /** Only its first assignment shows which topics a group has dropped. */
  readonly awaitsAssignment: boolean
}

export type Loss = Extract<Diagnosis, { kind: 'records_skipped' }> & { readonly limit: GroupLimit }

export interface GroupFacts {
  readonly id: string
  readonly group: Group | undefined
  readonly isAbsent: boolean
  readonly use: GroupUse
  readonly stall: StalledGroup | undefined
  readonly expectedBy: GroupLimit | undefined
  readonly limitOf: LimitOf
}

const keepingUp: Diagnosis = { kind: 'keeping_up' }
const noConsumers: Diagnosis = { kind: 'no_consumers' }
const noLosses: readonly Loss[] = []

/** False only if all of the group's partitions have a committed offset within their logs, and a young lag. */
export function isSuspect(
  { skipped, rebalances, topics }: GroupUse,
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
  const { id, group, use, expectedBy, limitOf } = facts
  const isReported = facts.isAbsent || (group !== undefined && group.areOffsetsUnknown !== true)
  const activity = activityOf(use)
  const topics = isReported && poll !== undefined ? judgeTopics(facts, activity, poll) : []
  const counted = withoutAbandoned(topics)
  const totals = sumOf(counted.map((topic) => topic.totals))
  const losses = use.skipped.length + totals.deleted === 0 ? noLosses : lossesOf(facts, counted, nowMs)
  const applying = isReported ? counted.map(({ limit }) => limit) : use.topics.map(({ topic }) => limitOf(topic))
  if (applying.length === 0) applying.push(expectedBy ?? limitOf(''))
  const limits = applying.length === 1 ? applying : [...new Set(applying)]
  const isIgnored = limits.every((limit) => limit.isIgnored)
  const isWanted = expectedBy !== undefined || limits.some((limit) => isMissed(id, use, limit, nowMs))

  const ofGroup = !isReported ? unknown('unreported') : isWanted ? diagnoseGroup(facts, totals, activity) : noConsumers
  const found = [ofGroup]
  if (facts.stall !== undefined) found.push({ kind: 'stalled', stall: facts.stall })
  if (isWanted) {
    for (const loss of losses) if (isIgnored || !loss.limit.isIgnored) found.push(loss)
    for (const { diagnosis, limit } of topics.length > 1 ? topics.toSorted(worstTopicFirst) : topics)
      if (diagnosis !== undefined && (isIgnored || !limit.isIgnored)) found.push(diagnosis)
  }
  if (found.length > 1) found.sort((a, b) => rankOf[a.kind] - rankOf[b.kind])
  const diagnosis = found[0] ?? ofGroup
  const neverStarts = ofGroup.kind === 'not_ready' && expectedBy !== undefined && topics.length === 0
  const isMissing = ofGroup.kind === 'missing' || neverStarts
  const isCritical = isMissing
    ? expectedBy?.severity === 'critical'
    : isWanted && topics.some(({ isOverLimit, limit }) => isOverLimit && limit.severity === 'critical')
  return {
    id,
    group,
    use,
    level: isIgnored ? 'idle' : isCritical ? 'critical' : diagnosisTraits[diagnosis.kind].level,
    diagnosis,
    // A group that is not ready only seems to be rebalancing.
    also:
      diagnosis.kind === 'not_ready'
        ? undefined
        : found.find(({ kind }) => kind !== diagnosis.kind && rankOf[kind] < rankOf.behind),
    totals,
    lag: lagOf(totals, nowMs),
    topics,
    losses,
    limits,
    expectedBy,
    isMissing,
    isReported,
    isRetired: expectedBy === undefined && isRetired(id, use),
    awaitsAssignment: awaitsAssignment(group, use, nowMs),
  }
}

function awaitsAssignment(group: Group | undefined, use: GroupUse, nowMs: number): boolean {
  if (group === undefined || nowMs - use.observedSince >= pausedMs) return false
  return (isUnsettled(group) || group.members === undefined) && !use.topics.some(({ wasAssigned }) => wasAssigned)
}

export function withoutAbandoned(topics: readonly TopicVerdict[]): readonly TopicVerdict[] {
  return topics.some(({ isAbandoned }) => isAbandoned) ? topics.filter(({ isAbandoned }) => !isAbandoned) : topics
}

export function worstTopicFirst(a: TopicVerdict, b: TopicVerdict): number {
  const rank = ({ diagnosis }: TopicVerdict): number => rankOf[diagnosis?.kind ?? 'keeping_up']
  return Number(a.isAbandoned) - Number(b.isAbandoned) || rank(a) - rank(b) || b.ageMs - a.ageMs
}

type Draft = { -readonly [Key in keyof TopicVerdict]: TopicVerdict[Key] }

function judgeTopics(facts: GroupFacts, activity: Activity, poll: PollFacts): readonly TopicVerdict[] {
  const { group, use, expectedBy, limitOf, stall } = facts
  // While Kafka stalls a group, its owners still need to hear that it is over its limit.
  const excusedMs = stall === undefined ? activity.excusedMs : 0
  const current = poll.areAllValid ? use.topics : use.topics.map((topic) => withValidTotals(topic, poll))
  const limitFacts = { nowMs: poll.nowMs, excusedMs, isExpected: expectedBy !== undefined, limitOf }
  const topics: readonly Draft[] = measureTopics(current, limitFacts)
  const judge = group && new PartitionJudge(poll, group, use, activity, withoutAbandoned(topics))
  for (const topic of topics) topic.diagnosis = diagnoseTopic(topic, use, judge, poll)
  return topics.some(isForgotten) ? topics.filter((topic) => !isForgotten(topic)) : topics
}

const isForgotten = ({ isAbandoned, use }: TopicVerdict): boolean => isAbandoned && use.expiredAt !== undefined

/** Leaves out what a broker has reported that has died since the poll. */
function withValidTotals(use: TopicUse, poll: PollFacts): TopicUse {
  for (let row = use.firstRow; row < use.endRow; row++) {
    if (!poll.isValid(row)) return { ...use, totals: totalsOf(poll, use) }
  }
  return use
}

function diagnoseTopic(
  verdict: TopicVerdict,
  { advancedAt = -Infinity, intervalMs = Number.NaN }: GroupUse,
  judge: PartitionJudge | undefined,
  { nowMs, isUnwritable }: PollFacts,
): Diagnosis | undefined {
  const { topic, use, totals, limit, isAbandoned, isOverLimit, ageMs, records } = verdict
  if (use.expiredAt !== undefined) return { kind: 'offsets_expired', topic, records }
  const isBehind = isOverLimit || ageMs >= Math.min(settledMs, limit.maxLagMs)
  if (use.isDropped) {
    // A service that has died looks like a topic that was dropped on purpose. For a day, the page shows both.
    const isShown = isBehind && (!isAbandoned || nowMs - (use.usedAt ?? -Infinity) < newsMs)
    return isShown ? { kind: 'unread_partitions', topic, reason: 'unassigned', numbers: [] } : undefined
  }
  const mayHaveFault = isBehind || totals.beyondEnd > 0 || isUnwritable !== undefined
  const worst = mayHaveFault && judge ? worstPartition(verdict, judge) : undefined
  if (use.uncommitted.length === 0 || (worst !== undefined && rankOf[worst.kind] <= rankOf.catching_up)) return worst
  const isLate = (since: number): boolean =>
    isOverLimit || (totals.known > 0 && advancedAt - since >= pausedMs && isLaterThan(intervalMs, nowMs - since))
  const numbers = use.uncommitted.flatMap(({ since, partition }) =>
    since !== undefined && isLate(since) ? [partition] : [],
  )
  return numbers.length === 0 ? worst : { kind: 'unread_partitions', topic, reason: 'uncommitted', numbers }
}

function worstPartition(verdict: TopicVerdict, judge: PartitionJudge): Diagnosis | undefined {
  const { topic, totals } = verdict
  const partition = new Partition(judge, verdict)
  let kind = 'keeping_up' as PartitionKind
  let rows: number[] = []
  let stuck: number | undefined
  for (let row = totals.firstRow; row < totals.endRow; row++) {
    const found = partition.at(row).kind
    if (found === 'keeping_up' || (Number.isNaN(partition.past.offset) && found === 'unknown')) continue
    if (found === 'stuck') stuck ??= partition.past.partition
    if (rankOf[found] > rankOf[kind]) continue
    if (found !== kind) rows = []
    kind = found
    rows.push(row)
  }
  if (kind === 'keeping_up' || kind === 'no_consumers') return undefined
  // The totals show the other reasons, and `diagnoseGroup` names them.
  if (kind === 'unknown') return unknown(judge.activity.excusedMs > 0 ? 'gap' : 'timestamps')
  if (kind === 'unread_partitions') {
    const numbers = rows.length === totals.topicPartitions ? [] : rows.map((row) => partition.at(row).past.partition)
    return { kind, topic, reason: judge.group.assignment === undefined ? 'unmoved' : 'unassigned', numbers }
  }
  const { writtenAt } = judge.poll.commits
  const oldest = rows.reduce((row, next) => ((writtenAt[next] ?? 0) < (writtenAt[row] ?? 0) ? next : row))
  const { past, isBlocked, isInBacklog, beganAtFailover } = partition.at(oldest)
  return {
    kind,
    topic,
    partition: past.partition,
    partitions: rows.length,
    offset: past.offset,
    unmovedMs: past.waitedMs,
    isBlocked,
    isInBacklog,
    beganAtFailover,
    alsoStuck: kind === 'waiting_for_kafka' ? stuck : undefined,
  }
}

/** What the group has skipped recently, and what it is bound to skip. A loss that has not grown for a day is old news. */
function lossesOf(facts: GroupFacts, topics: readonly TopicVerdict[], nowMs: number): readonly Loss[] {
  const { use, group, expectedBy, limitOf } = facts
  // A group that was never seen in use starts no alert, so it need not get the benefit of the doubt.
  const isUnused = use.isIdle && use.usedAt === undefined && expectedBy === undefined
  const isNews = nowMs - (use.lostAt ?? use.observedSince) < newsMs
  // Running consumers may have fetched the records before the deletion.
  const isInferred = group?.members !== 0 || !use.hadMembers
  const ahead = topics
    .map(({ topic, totals }) => ({ topic, records: isUnused ? totals.deleted : totals.lost, isInferred }))
    .filter(({ records }) => isNews && records > 0)
  const losses = [...groupBy([...use.skipped, ...ahead], ({ topic }) => topic)].map(([topic, parts]): Loss => ({
    kind: 'records_skipped',
    topic,
    records: parts.reduce((sum, { records }) => sum + records, 0),
    isInferred: parts.some((part) => part.isInferred),
    limit: limitOf(topic),
  }))
  return losses.sort((a, b) => b.records - a.records)
}

const unknown = (reason: UnknownReason, partitions = 0): Diagnosis => ({ kind: 'unknown', reason, partitions })

/** What the group shows apart from the faults of its partitions. The first line that holds gives the answer. */
function diagnoseGroup(
  { group, use, expectedBy }: GroupFacts,
  totals: Readonly<LagTotals>,
  activity: Activity,
): Diagnosis {
  const hasRows = use.topics.some(({ expiredAt }) => expiredAt === undefined)
  const neverSettles = activity.rebalancingMs >= pausedMs
  if (group === undefined || (group.members === 0 && !hasRows)) return expectedBy ? { kind: 'missing' } : noConsumers
  if (neverSettles && group.state === 'NotReady') return { kind: 'not_ready' }
  if (neverSettles && !hasRows && expectedBy !== undefined) return { kind: 'missing' }
  if (!hasRows && !readsTopics(group)) return noConsumers
  if (totals.unknown > 0) return unknown('lag', totals.unknown)
  if (totals.deleted > totals.lost) return unknown('deleted')
  if (totals.undated > 0) return unknown('age')
  if (totals.known === 0) return unknown('no_offsets')
  if (totals.uncommitted > 0) return unknown('uncommitted', totals.uncommitted)
  if (totals.trailing > 0) return unknown('trailing', totals.trailing)
  // Between the rounds of an endless rebalance the group is Stable. Only a commit shows that it works.
  const awaitsCommit = activity.rebalancingMs > 0 && totals.readable > 0 && group.members !== 0
  if (awaitsCommit || isUnsettled(group)) return unknown('rebalance')
  return activity.hasNoConsumers || (group.members === 0 && !activity.hasAdvanced) ? noConsumers : keepingUp
}
