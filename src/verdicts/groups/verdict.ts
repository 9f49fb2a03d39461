/** Judges one consumer group: each of its topics against its limit, and the group by its worst partition. */
import { groupBy } from '../../model/group-by.ts'
import type { GroupLimit } from '../../model/group-limits.ts'
import { isRebalancing, type Group } from '../../model/groups.ts'
import {
  activityOf,
  diagnosisTraits,
  PartitionJudge,
  rankOf,
  settledMs,
  type Activity,
  type Diagnosis,
  type GroupLevel,
  type PartitionKind,
  type PollFacts,
  type UnknownReason,
} from './diagnosis.ts'
import { lagOf, noTopicTotals, sumOf, type GroupLag, type Lag, type LagTotals, type TopicTotals } from './lag-totals.ts'
import { expectsTopic } from './limits.ts'
import type { StalledGroup } from './stalled-groups.ts'
import type { TopicUse } from './topic-use.ts'
import { isMissed, isOfTool, pausedMs, type GroupUse } from './use.ts'

export interface TopicVerdict {
  readonly topic: string
  readonly totals: TopicTotals
  readonly use: TopicUse | undefined
  readonly limit: GroupLimit
  /** The group no longer consumes the topic, and is not expected to. Its lag does not count. */
  readonly isAbandoned: boolean
  /** What is held against the limit. It includes partitions without an offset, and offsets that have expired. */
  readonly ageMs: number
  readonly records: number
  readonly isOverLimit: boolean
  /** Only the producer's timestamps, which can be wrong, put the topic over its limit so far. */
  readonly isAgeInDoubt: boolean
  /** Why the topic is behind. */
  readonly diagnosis: Diagnosis | undefined
}

export interface GroupVerdict {
  readonly id: string
  /** Absent if the group does not exist, or while its coordinator does not respond. */
  readonly group: Group | undefined
  readonly use: GroupUse
  readonly activity: Activity | undefined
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
  /** The group's consumers will not come back under this id. */
  readonly isRetired: boolean
  /** Only its first assignment shows which topics a group has dropped. */
  readonly awaitsAssignment: boolean
}

export type Loss = Extract<Diagnosis, { kind: 'records_skipped' }> & { readonly limit: GroupLimit }

export interface GroupFacts {
  readonly id: string
  readonly lag: GroupLag | undefined
  readonly isAbsent: boolean
  readonly use: GroupUse
  readonly stall: StalledGroup | undefined
  readonly expectedBy: GroupLimit | undefined
  readonly limitOf: (topic: string) => GroupLimit
}

const dayMs = 86_400_000
/** Within two polls, a group that keeps up has passed the records that were written before the exporter started. */
const confirmAgeMs = 25_000

/** `poll` is undefined without current data on groups. */
export function judgeGroup(facts: GroupFacts, poll: PollFacts | undefined, nowMs: number): GroupVerdict {
  const { id, lag, use, expectedBy, limitOf } = facts
  const group = lag?.group
  const isReported = facts.isAbsent || (group !== undefined && group.areOffsetsUnknown !== true)
  const activity = group && activityOf(group, use, nowMs)
  const topics = isReported ? measureTopics(facts, nowMs) : []
  const counted = topics.filter(({ isAbandoned }) => !isAbandoned)
  const consumed = counted.map(({ totals }) => totals)
  const judge = poll && group && activity && new PartitionJudge(poll, group, use, activity, consumed)
  for (const topic of topics) topic.diagnosis = diagnoseTopic(topic, use, judge, poll, nowMs)
  const totals = sumOf(consumed)
  const losses = lossesOf(facts, counted, nowMs)
  const applying = isReported ? counted.map(({ limit }) => limit) : use.topics.map(({ topic }) => limitOf(topic))
  const limits = applying.length === 0 ? [expectedBy ?? limitOf('')] : [...new Set(applying)]
  const isIgnored = limits.every((limit) => limit.isIgnored)
  const isWanted = expectedBy !== undefined || limits.some((limit) => isMissed(id, use, limit, nowMs))

  const found: Diagnosis[] = facts.stall === undefined ? [] : [{ kind: 'stalled', stall: facts.stall }]
  if (isWanted) {
    found.push(...losses.filter(({ limit }) => isIgnored || !limit.isIgnored))
    for (const { diagnosis, limit } of topics.toSorted(worstTopicFirst))
      if (diagnosis !== undefined && (isIgnored || !limit.isIgnored)) found.push(diagnosis)
  }
  found.push(isWanted || !isReported ? otherwise(facts, isReported, totals, activity) : { kind: 'no_consumers' })
  const [diagnosis = { kind: 'keeping_up' }, ...others] = found.sort((a, b) => rankOf[a.kind] - rankOf[b.kind])
  const also = others.find(({ kind }) => kind !== diagnosis.kind && rankOf[kind] < rankOf.behind)
  const isMissing = found.some(({ kind }) => kind === 'missing')
  const exceeded = isMissing ? [expectedBy] : topics.flatMap(({ isOverLimit, limit }) => (isOverLimit ? [limit] : []))
  const isCritical = isWanted && exceeded.some((limit) => limit?.severity === 'critical')
  const level = isIgnored ? 'idle' : isCritical ? 'critical' : diagnosisTraits[diagnosis.kind].level
  return {
    id,
    group,
    use,
    activity,
    level,
    diagnosis,
    also,
    totals,
    lag: lagOf(totals, nowMs),
    topics,
    losses,
    limits,
    expectedBy,
    isMissing,
    isReported,
    isRetired: use.isIdle && expectedBy === undefined && isOfTool(id),
    awaitsAssignment: awaitsAssignment(group, use, nowMs),
  }
}

function awaitsAssignment(group: Group | undefined, use: GroupUse, nowMs: number): boolean {
  if (group === undefined || use.topics.some(({ wasAssigned }) => wasAssigned)) return false
  return (isRebalancing(group) || group.members === undefined) && nowMs - (group.observedSince ?? nowMs) < pausedMs
}

export function worstTopicFirst(a: TopicVerdict, b: TopicVerdict): number {
  const rank = ({ diagnosis }: TopicVerdict): number => rankOf[diagnosis?.kind ?? 'keeping_up']
  return Number(a.isAbandoned) - Number(b.isAbandoned) || rank(a) - rank(b) || b.ageMs - a.ageMs
}

type Draft = { -readonly [Key in keyof TopicVerdict]: TopicVerdict[Key] }

function measureTopics(facts: GroupFacts, nowMs: number): readonly Draft[] {
  const { lag, use: groupUse, limitOf } = facts
  const measure = (topic: string, totals: TopicTotals, use: TopicUse | undefined): Draft => {
    const limit = limitOf(topic)
    const isAbandoned = use?.isDropped === true && !use.wasOverLimit && !expectsTopic(limit, topic)
    const { records = totals.readable, oldestAt = totals.oldestAt } = use?.expiredAt === undefined ? {} : use
    const ageMs = Math.max(0, nowMs - Math.min(oldestAt, uncommittedSince(facts, use, limit)))
    const isTooOld = !isAbandoned && !limit.isIgnored && ageMs > limit.maxLagMs
    const isAgeInDoubt =
      isTooOld && nowMs - (lag?.group.observedSince ?? -Infinity) + (limit.waitMs ?? Infinity) < confirmAgeMs
    const isOverLimit = isTooOld && !isAgeInDoubt
    return { topic, totals, use, limit, isAbandoned, ageMs, records, isOverLimit, isAgeInDoubt, diagnosis: undefined }
  }
  const topics = (lag?.topics ?? []).map((totals, i) => measure(totals.topic, totals, groupUse.topics[i]))
  for (const use of groupUse.topics) {
    const expired = use.expiredAt === undefined ? undefined : measure(use.topic, noTopicTotals, use)
    if (expired?.isAbandoned === false) topics.push(expired)
  }
  const byRecords = topics.filter(({ limit, isAbandoned }) => limit.maxRecords !== undefined && !isAbandoned)
  for (const [{ maxRecords = Infinity }, ofLimit] of groupBy(byRecords, ({ limit }) => limit)) {
    if (ofLimit.reduce((sum, { records }) => sum + records, 0) <= maxRecords) continue
    for (const topic of ofLimit) topic.isOverLimit ||= topic.records > maxRecords / ofLimit.length
  }
  return topics
}

/** Since when records have waited in a partition without an offset that the group has to read. Infinity: in none. */
function uncommittedSince({ expectedBy }: GroupFacts, use: TopicUse | undefined, limit: GroupLimit): number {
  if (use === undefined || use.uncommitted.length === 0) return Infinity
  // Some applications never commit, and some read one partition for each group.
  const isSubscribed = use.wasAssigned && (use.partitions > 0 || expectedBy !== undefined)
  if (!isSubscribed && !use.wasComplete && !expectsTopic(limit, use.topic)) return Infinity
  return Math.min(...use.uncommitted.map(({ since = Infinity }) => since))
}

function diagnoseTopic(
  verdict: TopicVerdict,
  { advancedAt = -Infinity }: GroupUse,
  judge: PartitionJudge | undefined,
  poll: PollFacts | undefined,
  nowMs: number,
): Diagnosis | undefined {
  const { topic, use, totals, isAbandoned, isOverLimit, ageMs, records } = verdict
  if (use?.expiredAt !== undefined) return { kind: 'offsets_expired', topic, records }
  const isBehind = isOverLimit || ageMs >= settledMs
  if (use?.isDropped === true) {
    // A service that has died looks like a topic that was dropped on purpose. For a day, the page shows both.
    const isShown = isBehind && (!isAbandoned || nowMs - (use.usedAt ?? -Infinity) < dayMs)
    return isShown ? { kind: 'unread_partitions', topic, reason: 'unassigned', numbers: [] } : undefined
  }
  const mayHaveFault = isBehind || totals.beyondEnd > 0 || poll?.isUnwritable !== undefined
  const worst = mayHaveFault && judge && poll ? worstPartition(verdict, judge, poll) : undefined
  if (worst !== undefined && rankOf[worst.kind] <= rankOf.catching_up) return worst
  const numbers = (use?.uncommitted ?? [])
    .filter(({ since }) => since !== undefined && (isOverLimit || (totals.known > 0 && advancedAt - since >= pausedMs)))
    .map(({ partition }) => partition)
  return numbers.length === 0 ? worst : { kind: 'unread_partitions', topic, reason: 'uncommitted', numbers }
}

function worstPartition(verdict: TopicVerdict, judge: PartitionJudge, { commits }: PollFacts): Diagnosis | undefined {
  const { topic, totals } = verdict
  let kind = 'keeping_up' as PartitionKind
  let rows: number[] = []
  for (let row = totals.firstRow; row < totals.endRow; row++) {
    const found = judge.kindAt(row, verdict)
    if (found === 'unknown' || rankOf[found] > rankOf[kind]) continue
    if (found !== kind) rows = []
    kind = found
    rows.push(row)
  }
  if (kind === 'keeping_up' || kind === 'unknown' || kind === 'no_consumers') return undefined
  if (kind === 'unread_partitions') {
    const numbers = rows.length === totals.topicPartitions ? [] : rows.map((row) => judge.numberAt(row))
    return { kind, topic, reason: judge.knowsAssignment ? 'unassigned' : 'unmoved', numbers }
  }
  const row = rows.reduce((oldest, next) => (judge.ageAt(next) > judge.ageAt(oldest) ? next : oldest))
  const offset = commits.committed[row] ?? Number.NaN
  return {
    kind,
    topic,
    partition: judge.numberAt(row),
    partitions: rows.length,
    offset,
    unmovedMs: judge.unmovedAt(row),
  }
}

/** What the group has skipped recently, and what it is bound to skip. A loss that has not grown for a day is old news. */
function lossesOf({ use, lag, limitOf }: GroupFacts, topics: readonly TopicVerdict[], nowMs: number): readonly Loss[] {
  if (use.lost === 0 && use.skipped.length === 0) return []
  const isNews = nowMs - (use.lostAt ?? -Infinity) < dayMs
  // Running consumers may have fetched the records before the deletion. Between checkpoints, they usually have.
  const isInferred = lag?.group.members !== 0 || !use.hadMembers
  const ahead = topics
    .filter(({ diagnosis }) => !isInferred || diagnosis?.kind !== 'periodic')
    .flatMap(({ topic, totals: { lost } }) => (isNews && lost > 0 ? [{ topic, records: lost, isInferred }] : []))
  const losses = [...groupBy([...use.skipped, ...ahead], ({ topic }) => topic)].map(([topic, parts]): Loss => ({
    kind: 'records_skipped',
    topic,
    records: parts.reduce((sum, { records }) => sum + records, 0),
    isInferred: parts.some((part) => part.isInferred),
    limit: limitOf(topic),
  }))
  return losses.sort((a, b) => b.records - a.records)
}

/** The diagnosis of a group in which no partition shows a fault. */
function otherwise(
  { lag, isAbsent, expectedBy }: GroupFacts,
  isReported: boolean,
  totals: Readonly<LagTotals>,
  activity: Activity | undefined,
): Diagnosis {
  const unknown = (reason: UnknownReason, partitions = 0): Diagnosis => ({ kind: 'unknown', reason, partitions })
  if (!isReported) return unknown('unreported')
  const isEmpty = isAbsent || (lag?.group.members === 0 && lag.topics.length === 0)
  const neverSettles = lag?.topics.length === 0 && (activity?.rebalancingMs ?? 0) >= pausedMs
  if (neverSettles && expectedBy !== undefined) return { kind: 'missing' }
  if (isEmpty) return { kind: expectedBy === undefined ? 'no_consumers' : 'missing' }
  if (totals.unknown > 0) return unknown('lag', totals.unknown)
  if (totals.undated > 0) return unknown('age')
  if (totals.known === 0) return unknown('no_offsets')
  if (totals.uncommitted > 0) return unknown('uncommitted', totals.uncommitted)
  // Between the rounds of an endless rebalance the group is Stable. Only a commit shows that it works.
  const awaitsCommit = (activity?.rebalancingMs ?? 0) > 0 && totals.readable > 0 && lag?.group.members !== 0
  if (awaitsCommit || (lag !== undefined && isRebalancing(lag.group))) return unknown('rebalance')
  const hasNoSignOfLife = lag?.group.members === 0 && lag.group.advancedAt === undefined
  return { kind: activity?.hasNoConsumers === true || hasNoSignOfLife ? 'no_consumers' : 'keeping_up' }
}
