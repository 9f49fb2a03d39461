/** Diagnoses one partition of a group: the first rule that holds gives the answer. verdict.ts gives a group its worst. */
import { membersOf, topicNameAt, type Group, type Member } from '../../../model/facts/groups.ts'
import type { Activity, PartitionKind, PollFacts } from './diagnosis.ts'
import type { TopicMeasure } from './over-limit.ts'
import { Past, readPast } from './pasts.ts'
import { isLaterThan, maxBatchMs, pausedMs, pollMs, settledMs } from './times.ts'
import type { GroupUse } from './use.ts'

type Rule = readonly [PartitionKind, (partition: Partition, group: Activity) => boolean]

const rules: readonly Rule[] = [
  // Kafka's recovery would not bring consumers back.
  ['waiting_for_kafka', (p, group) => p.isUnwritable && !group.hasNoConsumers],
  ['unknown', (p) => Number.isNaN(p.lag)],
  ['beyond_log_end', (p) => p.lag < 0],
  ['unknown', (p) => p.mayHaveLost && !p.isOverLimit],
  ['keeping_up', (p) => p.isCurrent],
  ['unknown', (p) => p.isInDoubt],

  // The partition is behind. First come the causes that Kafka shows.
  ['periodic', (p, group) => group.hasNoConsumers && group.isBetweenRuns && !p.isOverLimit],
  ['consumers_gone', (_, group) => group.hasNoConsumers && group.hadMembers],
  ['rebalancing', (_, group) => group.rebalancingMs >= pausedMs],
  ['open_transaction', (p) => p.isAtOpenTransaction],
  ['unread_partitions', (p) => p.isPaused && p.isUnassigned],

  // Its consumer is at work.
  ['too_slow', (p, group) => group.trend?.direction === 'growing' && p.isInBacklog],
  ['catching_up', (p, group) => group.trend?.direction === 'shrinking' && p.isInBacklog],
  ['unknown', (p) => p.isNew && !p.isOverLimit],
  ['behind', (p) => p.isInBacklog],
  ['unknown', (p) => p.isInUsualPause && p.isProlongedByGap],
  ['periodic', (p) => p.isInUsualPause && !p.isItselfOverLimit],
  ['behind', (p) => !p.isPaused],

  // Its offset does not advance. Until the commit is late, the consumer may be between two checkpoints.
  ['unknown', (p, group) => group.isSilent && p.isLimitInDoubt],
  ['consumers_gone', (p, group) => group.isSilent && (p.isOverLimit || !group.hasAdvanced)],
  ['not_committing', (_, group) => group.isSilent],
  ['unread_partitions', (p) => p.isLate && p.isLeftBehind && p.isOfUnmovedTopic],
  ['stuck', (p) => p.isLate && p.isLeftBehind],
  ['behind', (_, group) => group.idleMs < pausedMs],
  ['unknown', (_, group) => group.idleMs - group.excusedMs < pausedMs],
  ['rebalancing', (_, group) => group.rebalancingMs >= pausedMs / 2],
  ['stuck', (p) => p.isLate && p.isBlocked && p.isOnlyOneWithLag],
  ['behind', (p) => p.isInUsualPause && !p.isTooOld],
  ['not_committing', () => true],
]

/** The terms that the rules use. Each is worked out only when a rule asks, because most partitions keep up. */
export class Partition {
  readonly #judge: PartitionJudge
  readonly #topic: TopicMeasure
  readonly #past = new Past()
  #row = -1

  constructor(judge: PartitionJudge, topic: TopicMeasure) {
    this.#judge = judge
    this.#topic = topic
  }

  /** Turns to a row of the topic. */
  at(row: number): this {
    this.#row = row
    readPast(this.#topic.use.pasts, row, this.#past)
    return this
  }

  get kind(): PartitionKind {
    for (const rule of rules) if (rule[1](this, this.#judge.activity)) return rule[0]
    return 'unknown'
  }

  get past(): Readonly<Past> {
    return this.#past
  }

  /** NaN if it is not known. */
  get lag(): number {
    const { commits, isValid } = this.#judge.poll
    return isValid(this.#row) ? (commits.lag[this.#row] ?? Number.NaN) : Number.NaN
  }

  /** Of the oldest unread record that still exists. */
  get ageMs(): number {
    const { commits, nowMs } = this.#judge.poll
    return this.lag === 0 ? -Infinity : nowMs - (commits.writtenAt[this.#row] ?? Number.NaN)
  }

  get isUnwritable(): boolean {
    return this.#judge.poll.isUnwritable?.(this.#row) === true
  }

  get isLimitInDoubt(): boolean {
    return this.#topic.isAgeInDoubt && this.#judge.activity.excusedMs > 0
  }

  get isOverLimit(): boolean {
    return this.#topic.isOverLimit
  }

  /** Otherwise, only other partitions put the topic over its limit. */
  get isItselfOverLimit(): boolean {
    return this.isOverLimit && (this.isTooOld || this.#hasTooManyRecords)
  }

  get isTooOld(): boolean {
    return this.ageMs > this.#topic.limit.maxLagMs
  }

  /** Records after the commit are deleted, and only the next commit shows whether they were read. */
  get mayHaveLost(): boolean {
    return this.#past.deleted > 0 && !this.#past.isLost
  }

  get isCurrent(): boolean {
    return this.ageMs === -Infinity || (this.ageMs < this.#maxAgeMs && !this.#hasTooManyRecords)
  }

  /** The lag has no known age, may be no lag at all, or has built up while Kafka took no commits. */
  get isInDoubt(): boolean {
    if (this.#hasTooManyRecords) return false
    return this.#past.mayTrail || !(this.ageMs - this.#judge.activity.excusedMs >= this.#maxAgeMs)
  }

  get #maxAgeMs(): number {
    return Math.min(settledMs, this.#topic.limit.maxLagMs)
  }

  get #hasTooManyRecords(): boolean {
    const { isOverLimit, limit, totals } = this.#topic
    return isOverLimit && limit.maxRecords !== undefined && this.lag * totals.known >= totals.readable
  }

  /** So far, only the producer's timestamps say that the partition is behind. */
  get isNew(): boolean {
    return this.#judge.poll.nowMs - this.#topic.use.observedSince < pausedMs
  }

  get #waitedMs(): number {
    return this.#past.waitedMs - this.#judge.activity.excusedMs
  }

  get isPaused(): boolean {
    return this.#waitedMs >= pausedMs
  }

  get #isOutOfRhythm(): boolean {
    return isLaterThan(this.#past.expectedIntervalMs(this.#judge.use.intervalMs ?? Number.NaN), this.#waitedMs)
  }

  /** The user's limit is longer than any pause that the group may take, unless the partition is known to take it. */
  get isLate(): boolean {
    return this.#isOutOfRhythm || (this.isOverLimit && !(this.#past.hasRhythm && this.isInUsualPause))
  }

  get isInUsualPause(): boolean {
    const { usualWaitMs } = this.#past
    return usualWaitMs >= pausedMs && this.#waitedMs <= 2 * usualWaitMs && !this.#isOutOfRhythm
  }

  get isProlongedByGap(): boolean {
    return this.#past.waitedMs > 2 * this.#past.usualWaitMs
  }

  /** Skipping a record cannot be undone, so it needs more than a late commit. */
  get isBlocked(): boolean {
    return this.isOverLimit || (this.#past.intervalMs < pausedMs && this.#waitedMs >= maxBatchMs)
  }

  /** The pause began at about the time at which the partition's leader or the group's coordinator changed. */
  get beganAtFailover(): boolean {
    return Math.abs(this.#past.sinceFailoverMs - this.#past.waitedMs) <= 1.5 * pollMs
  }

  /** The consumer commits, but each commit leaves old records unread. */
  get isInBacklog(): boolean {
    const { hasMoved, backlogMs, usualWaitMs, intervalMs } = this.#past
    if (this.isInUsualPause && intervalMs >= pausedMs) return backlogMs > Math.max(pausedMs, usualWaitMs / 3)
    // If the pause explains most of the lag, the partition may just have got stuck.
    if (!this.isPaused) return hasMoved && this.#past.waitedMs < (this.ageMs - this.#past.unseenMs) / 3
    if (this.isInUsualPause && backlogMs >= settledMs) return true
    // A consumer may work through its backlog one partition at a time.
    const judge = this.#judge
    return this.isLeftBehind && this.#waitedMs < maxBatchMs && judge.moving.members.has(judge.memberAt(this.#row))
  }

  /** Other partitions have advanced long after this one stopped. Otherwise, the whole group may have stopped. */
  get isLeftBehind(): boolean {
    const { activity, poll } = this.#judge
    const { waitedMs, usualWaitMs, intervalMs } = this.#past
    // The partitions of a sink commit in turn, so they also stop in turn.
    const turnMs = Math.min(usualWaitMs, intervalMs) + pollMs || 0
    return activity.advancedAt - (poll.nowMs - waitedMs) >= Math.max(pausedMs, turnMs)
  }

  get isOnlyOneWithLag(): boolean {
    return this.#past.hasMoved && this.#judge.topics.length === 1 && this.#topic.totals.readable === this.lag
  }

  get isUnassigned(): boolean {
    const { assignment } = this.#judge.group
    if (assignment === undefined) return false
    const assigned = assignment.get(this.#topic.topic) ?? []
    return assigned.length < this.#topic.totals.known && !assigned.includes(this.#past.partition)
  }

  /** Without an assignment, this is all that shows a topic that has lost its consumers. */
  get isOfUnmovedTopic(): boolean {
    const { topic, totals } = this.#topic
    return this.#judge.group.assignment === undefined && totals.known > 1 && !this.#judge.moving.topics.has(topic)
  }

  /** The commit can be before the marker of the previous transaction. */
  get isAtOpenTransaction(): boolean {
    const { blocked, commits } = this.#judge.poll
    if (commits.atOpenTransaction?.has(this.#row) === true) return true
    const { offset, partition } = this.#past
    return blocked.some(
      (open) =>
        (open.start === offset || open.start === offset + 1) &&
        open.topic === this.#topic.topic &&
        open.partition === partition,
    )
  }
}

interface Moving {
  /** The members that advance in a partition with a backlog, or that have just resumed. */
  readonly members: ReadonlySet<Member | undefined>
  /** The topics with a partition that has not stopped. */
  readonly topics: ReadonlySet<string>
}

/** What the partitions of one group have in common. */
export class PartitionJudge {
  readonly poll: PollFacts
  readonly group: Group
  readonly use: GroupUse
  readonly activity: Activity
  /** Without the abandoned ones. */
  readonly topics: readonly TopicMeasure[]
  #owners: ReadonlyMap<string, Member> | undefined
  #moving: Moving | undefined

  constructor(poll: PollFacts, group: Group, use: GroupUse, activity: Activity, topics: readonly TopicMeasure[]) {
    this.poll = poll
    this.group = group
    this.use = use
    this.activity = activity
    this.topics = topics
  }

  get moving(): Moving {
    return (this.#moving ??= this.#findMoving())
  }

  #findMoving(): Moving {
    const moving = { members: new Set<Member | undefined>(), topics: new Set<string>() }
    for (const topic of this.topics) {
      const partition = new Partition(this, topic)
      for (let row = topic.totals.firstRow; row < topic.totals.endRow; row++) {
        const { isPaused, isInUsualPause, past } = partition.at(row)
        if (!isPaused || isInUsualPause) moving.topics.add(topic.topic)
        if (!isPaused && (past.wasLate || past.backlogMs >= pausedMs)) moving.members.add(this.memberAt(row))
      }
    }
    return moving
  }

  memberAt(row: number): Member | undefined {
    const { commits } = this.poll
    const { partitions, partitionOf } = commits.layout
    this.#owners ??= ownersIn(this.group)
    return this.#owners.get(`${topicNameAt(commits, row)} ${partitions.partition[partitionOf[row] ?? -1] ?? -1}`)
  }
}

function ownersIn(group: Group): ReadonlyMap<string, Member> {
  const owners = new Map<string, Member>()
  for (const member of membersOf(group)) {
    for (const [topic, partitions] of member.assignment ?? []) {
      for (const partition of partitions) owners.set(`${topic} ${partition}`, member)
    }
  }
  return owners
}
