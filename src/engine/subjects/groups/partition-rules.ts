/**
 * Diagnoses one partition of a group from its commit history (commit-history.ts): the first rule that matches gives the
 * answer. No alert depends on which rule that is, because a group alerts by its limit. So each rule can afford to
 * require clear evidence.
 */
import { membersOf, topicNameAt, type Group, type Member } from '../../../model/facts/groups.ts'
import type { GroupActivity, PartitionKind, PollFacts } from './diagnosis.ts'
import { countedLag } from './lag-totals.ts'
import type { TopicMeasure } from './over-limit.ts'
import { CommitHistory, readCommitHistory } from './commit-history.ts'
import { isLaterThan, maxBatchMs, pausedMs, pollMs, settledMs } from './times.ts'
import type { GroupUsage } from './usage.ts'

type Rule = readonly [PartitionKind, (partition: Partition, group: GroupActivity) => boolean]

const rules: readonly Rule[] = [
  // 1. Kafka keeps the consumer from reading on. A group without consumers is excluded, because Kafka's recovery would
  //    not bring them back.
  ['waiting_for_kafka', (p, group) => p.isHeldUp && !group.hasNoConsumers],
  // 2. The commit is beyond the log end, so the group would skip the records up to its commit.
  ['beyond_log_end', (p) => p.lag < 0],
  // 3. A young lag is normal.
  ['keeping_up', (p) => p.isCurrent],
  // 4. The rules below need a lag that is known to be old.
  ['unknown', (p) => p.isUncertain],
  // 5 to 8. Kafka itself shows these causes.
  ['consumers_gone', (p) => p.hasLostConsumers],
  ['rebalancing', (_, group) => group.isRebalancing],
  ['open_transaction', (p) => p.isAtOpenTransaction],
  ['unread_partitions', (p) => p.isUnassigned],
  // 9. The consumer may be reading far ahead of its commit: this sink or batch job has come back from such a pause
  //    before.
  ['periodic', (p) => p.isInUsualPause && !p.isOverLimit],
  // 10. The rest of the group works or has nothing to read, so only this partition is affected.
  ['stuck', (p) => p.isLate && (p.isLeftBehind || (p.isOnlyOneWithLag && p.isBlocked))],
  // 11. The whole group has stopped.
  ['not_committing', (p, group) => p.isLate && group.idleMs >= pausedMs],
  // 12 and 13. The member is at work, so the trend of the whole group's lag applies.
  ['too_slow', (p, group) => p.isInBacklog && group.trend?.direction === 'growing'],
  ['catching_up', (p, group) => p.isInBacklog && group.trend?.direction === 'shrinking'],
  // 14. No cause is evident.
  ['behind', () => true],
]

/** The terms that the rules use. Each is worked out only when a rule asks, because most partitions keep up. */
export class Partition {
  readonly commitHistory = new CommitHistory()
  readonly #judge: PartitionJudge
  readonly #topic: TopicMeasure
  #row = -1

  constructor(judge: PartitionJudge, topic: TopicMeasure) {
    this.#judge = judge
    this.#topic = topic
  }

  /** Moves this cursor to a row of the topic. */
  at(row: number): this {
    this.#row = row
    readCommitHistory(this.#topic.usage.pasts, row, this.commitHistory)
    return this
  }

  get kind(): PartitionKind {
    return rules.find(([, holds]) => holds(this, this.#judge.activity))?.[0] ?? 'behind'
  }

  /** NaN if it is not known. */
  get lag(): number {
    return this.#judge.poll.isValid(this.#row) ? (this.#judge.poll.commits.lag[this.#row] ?? Number.NaN) : Number.NaN
  }

  /** The age of the oldest unread record that still exists. 0 without lag, NaN if it is not known. */
  get ageMs(): number {
    const { commits, nowMs } = this.#judge.poll
    return this.lag > 0 ? nowMs - (commits.writtenAt[this.#row] ?? Number.NaN) : this.lag
  }

  /** A high watermark that does not advance explains no old lag, because the records before it can be read. */
  get isHeldUp(): boolean {
    const fault = this.#judge.poll.readFaultAt?.(this.#row)
    return fault === 'offline' || (fault === 'held_back' && (Number.isNaN(this.ageMs) || this.isCurrent))
  }

  /**
   * Whether this partition puts its topic over the limit. A limit in records applies to the partitions with at least
   * the average lag: of 900, 200 and 100, only to the first.
   */
  get isOverLimit(): boolean {
    const { isOverLimit, limit, totals } = this.#topic
    const lag = Number.isNaN(this.lag) ? Number.NaN : countedLag(this.#judge.poll.commits, this.#row)
    const hasTooMany = limit.maxRecords !== undefined && lag * totals.known >= Math.max(1, totals.readable)
    return isOverLimit && (hasTooMany || this.ageMs > limit.maxLagMs)
  }

  get isCurrent(): boolean {
    return (
      this.ageMs < Math.min(settledMs, this.#topic.limit.maxLagMs) &&
      !this.isOverLimit &&
      !this.commitHistory.mayHaveLost
    )
  }

  get isUncertain(): boolean {
    const { activity, poll } = this.#judge
    const { limit, usage } = this.#topic
    // Subtract the grace period, because the lag may have built up while Kafka accepted no commits.
    const isOld = this.ageMs - activity.graceMs >= Math.min(settledMs, limit.maxLagMs)
    // Distrust the age in a newly seen topic, where only the producer's timestamps say that the partition is behind.
    const isNew = poll.nowMs - usage.observedSince < pausedMs
    if (this.commitHistory.mayLagBeProcessed || this.commitHistory.mayBeAborted) return true
    return !this.isOverLimit && (!isOld || isNew || this.commitHistory.mayHaveLost)
  }

  /**
   * Whether the group's consumers count as gone. For a batch job between its runs, that is so only once it is over its
   * limit. A group that has committed without ever having members uses assign(). Kafka does not show such consumers, so
   * the partition must be both over its limit and late.
   */
  get hasLostConsumers(): boolean {
    const { hasNoConsumers, hadMembers, hasAdvanced, isBetweenRuns } = this.#judge.activity
    if (!hasNoConsumers) return false
    return hadMembers || !hasAdvanced ? this.isOverLimit || !isBetweenRuns : this.isOverLimit && this.isLate
  }

  /**
   * Whether an open transaction blocks the consumer at its committed offset. A transaction that starts at 101 also
   * blocks a commit of 100, because offset 100 may be the previous transaction's marker.
   */
  get isAtOpenTransaction(): boolean {
    const { blocked, commits } = this.#judge.poll
    const { offset, partition } = this.commitHistory
    const open = blocked.find((each) => each.topic === this.#topic.topic && each.partition === partition)
    return commits.atOpenTransaction?.has(this.#row) === true || open?.start === offset || open?.start === offset + 1
  }

  get isUnassigned(): boolean {
    const { assignment } = this.#judge.group
    if (assignment === undefined || this.commitHistory.waitedMs < pausedMs) return false
    const assigned = assignment.get(this.#topic.topic) ?? []
    return assigned.length < this.#topic.totals.known && !assigned.includes(this.commitHistory.partition)
  }

  /**
   * Whether rare commits alone explain the lag. A pause may last up to twice the usual one. Example: a sink that
   * commits every 5 min may pause for up to 10 min. But if its member has left a backlog or committed late in the last
   * 12.5 min (`isLaterThan`), the lag has another cause.
   */
  get isInUsualPause(): boolean {
    if (this.#judge.activity.isBetweenRuns) return true
    const isUsual = this.commitHistory.isUsualPause(this.#waitedMs) && !isLaterThan(this.#intervalMs, this.#waitedMs)
    return isUsual && isLaterThan(this.commitHistory.usualWaitMs, this.#work.sinceBusyMs)
  }

  /**
   * Whether the partition's member is working through a backlog. It may take one partition at a time, so its other
   * partitions are queued rather than stuck.
   *
   * Example: in a group that commits every 60 s, this holds for 150 s after a commit of the member that left a backlog.
   */
  get isInBacklog(): boolean {
    return !isLaterThan(this.#judge.usage.intervalMs ?? 0, this.#work.sinceBusyMs)
  }

  /**
   * Whether the next commit is overdue. Until the partition's commit interval is known, only the user's limit decides
   * that.
   */
  get isLate(): boolean {
    const hasOutlastedLimit = this.isOverLimit && this.#waitedMs >= Math.min(this.#topic.limit.maxLagMs, maxBatchMs)
    if (Number.isNaN(this.#intervalMs)) return hasOutlastedLimit
    // The consumer of a retry topic holds each record until it is due, so its commits are as irregular as the records.
    // If it last committed a record at an age of 600 s, the next record is overdue at 640 s.
    const isDue = !(this.ageMs < this.commitHistory.dueAgeMs + pausedMs)
    return isLaterThan(this.#intervalMs, this.#waitedMs) && (isDue || hasOutlastedLimit)
  }

  /**
   * Whether other partitions have advanced long after this one stopped.
   *
   * The advance must come a usual pause plus one poll after the stop, and at least 40 s after it. Example: a sink
   * commits each partition every 300 s, at different times, and this one has waited since 0 s. An advance elsewhere at
   * 240 s proves nothing, because this partition was not due yet. One at 315 s or later shows that it is left behind.
   */
  get isLeftBehind(): boolean {
    const { activity, poll } = this.#judge
    const { waitedMs, usualWaitMs, intervalMs } = this.commitHistory
    // A sink commits its partitions one after another, so they also stop at different times.
    const turnMs = Math.min(usualWaitMs, intervalMs) + pollMs || 0
    return activity.advancedAt - (poll.nowMs - waitedMs) >= Math.max(pausedMs, turnMs)
  }

  get isOnlyOneWithLag(): boolean {
    return (
      this.commitHistory.hasMoved &&
      this.#judge.topics.length === 1 &&
      this.#topic.totals.readable === countedLag(this.#judge.poll.commits, this.#row)
    )
  }

  /**
   * Whether the pause cannot be explained by a slow batch: it is longer than any batch, or it breaks the limit while
   * the same member commits in other partitions.
   *
   * A consumer that usually commits within 40 s is blocked after 5 min. Over its limit it is blocked sooner, once its
   * member commits another partition 40 s or more into the pause. Example: with a limit of 60 s, a pause from 0 s to
   * 75 s is enough if the member committed elsewhere at 45 s, but not if it last did so at 30 s.
   *
   * A consumer that commits less often must both pause for 5 min and be over its limit.
   */
  get isBlocked(): boolean {
    const isPrompt = this.commitHistory.expectedIntervalMs(this.#judge.usage.intervalMs) < pausedMs
    if (this.#waitedMs >= maxBatchMs) return isPrompt || this.isOverLimit
    return isPrompt && this.isOverLimit && this.#waitedMs - this.#work.sinceCommitMs >= pausedMs
  }

  /**
   * How long records have waited for a commit, without the time in which Kafka accepted no commits or the partition was
   * queued.
   */
  get #waitedMs(): number {
    return Math.min(this.commitHistory.waitedMs - this.#judge.activity.graceMs, this.#work.sinceBusyMs)
  }

  /** The expected time between commits. NaN until the partition's commits have shown it. */
  get #intervalMs(): number {
    return this.commitHistory.hasMoved
      ? this.commitHistory.expectedIntervalMs(this.#judge.usage.intervalMs)
      : Number.NaN
  }

  get #work(): Work {
    return this.#judge.workAt(this.#row)
  }
}

/** What one member does in all its partitions. If Kafka shows no members, the whole group counts as one. */
interface Work {
  sinceCommitMs: number
  sinceBusyMs: number
}

const noWork: Readonly<Work> = { sinceCommitMs: Infinity, sinceBusyMs: Infinity }

/** What the partitions of one group have in common. */
export class PartitionJudge {
  readonly poll: PollFacts
  readonly group: Group
  readonly usage: GroupUsage
  readonly activity: GroupActivity
  /** The group's topics, without the abandoned ones. */
  readonly topics: readonly TopicMeasure[]
  #owners: Owners | undefined
  #workByRow: ReadonlyMap<number, Work> | undefined

  constructor(
    poll: PollFacts,
    group: Group,
    usage: GroupUsage,
    activity: GroupActivity,
    topics: readonly TopicMeasure[],
  ) {
    this.poll = poll
    this.group = group
    this.usage = usage
    this.activity = activity
    this.topics = topics
  }

  memberAt(row: number): Member | undefined {
    const { commits } = this.poll
    const { partitions, partitionOf } = commits.layout
    this.#owners ??= ownersIn(this.group)
    return this.#owners.get(topicNameAt(commits, row))?.get(partitions.partition[partitionOf[row] ?? -1] ?? -1)
  }

  workAt(row: number): Readonly<Work> {
    return (this.#workByRow ??= this.#findWork()).get(row) ?? noWork
  }

  #findWork(): ReadonlyMap<number, Work> {
    const byMember = new Map<Member | undefined, Work>()
    const byRow = new Map<number, Work>()
    const commitHistory = new CommitHistory()
    for (const { usage } of this.topics) {
      for (let row = usage.firstRow; row < usage.endRow; row++) {
        const member = this.memberAt(row)
        const work = byMember.getOrInsert(member, { ...noWork })
        readCommitHistory(usage.pasts, row, commitHistory)
        work.sinceCommitMs = Math.min(work.sinceCommitMs, commitHistory.sinceCommitMs)
        work.sinceBusyMs = Math.min(work.sinceBusyMs, commitHistory.sinceBusyMs)
        byRow.set(row, work)
      }
    }
    return byRow
  }
}

/** Topic -> partition -> the member to which it is assigned. */
type Owners = ReadonlyMap<string, ReadonlyMap<number, Member>>

function ownersIn(group: Group): Owners {
  const owners = new Map<string, Map<number, Member>>()
  for (const member of membersOf(group)) {
    for (const [topic, partitions] of member.assignment ?? []) {
      const ofTopic = owners.getOrInsertComputed(topic, () => new Map())
      for (const partition of partitions) ofTopic.set(partition, member)
    }
  }
  return owners
}
