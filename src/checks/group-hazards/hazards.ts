/**
 * The ways in which a group can miss records although its lag is within its limit: retention is about to delete them, its
 * offset is beyond the log end, or it has never committed in their partition. One check both starts and resolves an alert.
 */
import { defaultMaxLagMs } from '../../model/settings/group-limits.ts'
import { memoize } from '../../model/helpers/memoize.ts'
import type { Situation } from '../../engine/situation.ts'
import { mayBeginAlert } from '../../engine/questions/groups/breaches.ts'
import { retentionUsed } from '../../engine/questions/groups/commits.ts'
import type { PollFacts } from '../../engine/subjects/groups/diagnosis.ts'
import { lagTrendOf } from '../../engine/subjects/groups/lag-trend.ts'
import { suspectGroups, pollFactsOf } from '../../engine/questions/groups/states.ts'
import { maxBatchMs } from '../../engine/subjects/groups/times.ts'
import type { GroupVerdict, TopicVerdict } from '../../engine/subjects/groups/verdict.ts'

export type HazardKind = 'near_retention' | 'beyond_end' | 'never_committed'

interface HazardEvidence {
  /** In ascending order. */
  readonly partitions: readonly number[]
  /**
   * Whether the hazard is certain. False if a healthy application can look the same. An unconfirmed hazard neither
   * starts an alert nor resolves one.
   */
  readonly isConfirmed: boolean
  /** For `near_retention`: the used share of the retention in the worst partition. */
  readonly usedRatio?: number
}

export interface Hazard extends HazardEvidence {
  readonly kind: HazardKind
  readonly id: string
  readonly topic: TopicVerdict
  readonly begins: boolean
}

type Outcome = HazardEvidence | 'ruled_out' | 'unknown'
type Check = (topic: TopicVerdict, verdict: GroupVerdict, poll: PollFacts, situation: Situation) => Outcome

const maxRetentionUsed = 0.8
/**
 * The smallest log for which a loss to retention is predicted. In a smaller log, one batch can be most of the records.
 */
const minRetainedRecords = 1_000
/**
 * The share of the retention time that is always assumed to be left. Kafka deletes whole segments, so a record outlives
 * its retention by a time that no request shows.
 */
const minRetentionLeft = 0.02
/**
 * How long a group may take for its first commit in a partition. It is half the default limit, which allows for two
 * commits of an hourly consumer.
 */
const firstCommitWithinMs = defaultMaxLagMs / 2

const nearRetention: Check = ({ topic, totals, ageMs, diagnosis }, { usage }, poll, situation) => {
  const isKnown = totals.unknown + totals.undated === 0 && diagnosis?.kind !== 'offsets_expired'
  let otherwise: Outcome = isKnown ? 'ruled_out' : 'unknown'
  // Ignore a lag below the default limit, which is normal for an hourly consumer.
  if (ageMs < defaultMaxLagMs) return otherwise
  const { commits, isValid, nowMs } = poll
  const retentionMs = situation.view.configs?.value.topics.get(topic)?.retentionMs
  // A new group that reads records older than itself starts at the log start, also in the partitions that are queued.
  const readsFromStart = ageMs > nowMs - (usage.createdAt ?? -Infinity) && Number.isFinite(retentionMs)
  const partitions: number[] = []
  let usedRatio = 0
  for (let row = totals.firstRow; row < totals.endRow; row++) {
    const isOld = nowMs - (commits.writtenAt[row] ?? Number.NaN) >= defaultMaxLagMs
    const isQueued = readsFromStart && Number.isNaN(commits.committed[row])
    if (!(isOld || isQueued) || !isValid(row)) continue
    const start = commits.start[row] ?? Number.NaN
    if (Number.isNaN(start)) otherwise = 'unknown'
    // Before a log's first deletion, only a record's age and the retention time predict a loss.
    const isDeleting = start > 0 || (isOld && Number.isFinite(retentionMs))
    const isPredictable = isDeleting && (commits.end[row] ?? 0) - start >= minRetainedRecords
    const used = isQueued ? 1 : retentionUsed(commits, row, situation)
    if (!isPredictable || !(used > maxRetentionUsed)) continue
    partitions.push(partitionAt(poll, row))
    usedRatio = Math.max(usedRatio, used)
  }
  // Between its usual commits, a running consumer is far ahead of its committed offset.
  const isAhead = !usage.isIdle && diagnosis?.kind === 'periodic'
  // The estimate is for the whole group, so it includes the time for which these partitions are queued.
  const leftMs = (retentionMs ?? ageMs) * Math.max(1 - usedRatio, minRetentionLeft)
  const isInTime = diagnosis?.kind === 'catching_up' && (lagTrendOf(usage.marks)?.catchUpMs ?? Infinity) < leftMs
  const isConfirmed = !isAhead && !isInTime
  return partitions.length === 0 ? otherwise : { partitions, usedRatio, isConfirmed }
}

const beyondEnd: Check = ({ totals }, _, poll) => {
  // Without an upper bound, no high watermark was read after the commit, so the commit may be beyond the log end.
  if (totals.beyondEnd === 0) return totals.unknown === 0 && totals.undercount < Infinity ? 'ruled_out' : 'unknown'
  const partitions: number[] = []
  for (let row = totals.firstRow; row < totals.endRow; row++) {
    if (poll.isValid(row) && (poll.commits.lag[row] ?? 0) < 0) partitions.push(partitionAt(poll, row))
  }
  return { partitions, isConfirmed: true }
}

const neverCommitted: Check = ({ topic, totals, usage, limit }, verdict, { nowMs }, { history }) => {
  // Some applications never commit, and the members of a share group acknowledge records instead.
  if (totals.known + totals.unknown === 0 || verdict.group?.type === 'share') return 'ruled_out'
  // Records that were there at first sight may predate the group, so they are no hazard. But a new exporter process
  // cannot rule the hazard out, because an earlier process may have seen them arrive.
  const isNewProcess = nowMs - history.startedAt < firstCommitWithinMs
  if (usage.uncommitted.length === 0) return isNewProcess && totals.uncommitted > 0 ? 'unknown' : 'ruled_out'
  const numbers = verdict.group?.assignment?.get(topic)
  const assigned = numbers && new Set(numbers)
  const waiting = usage.uncommitted.filter(
    ({ partition, since }) => (since !== undefined || isNewProcess) && assigned?.has(partition) !== false,
  )
  if (waiting.length === 0) return 'ruled_out'
  if (assigned === undefined) return 'unknown'
  const { advancedAt = -Infinity, resumedAt = -Infinity } = verdict.usage
  // Allow more time under a longer limit, which implies that the group commits more rarely.
  const allowedMs = Math.max(firstCommitWithinMs, limit.maxLagMs / 2)
  const overdue = waiting.filter(
    ({ since = Infinity }) => nowMs - Math.max(since, resumedAt) >= allowedMs && advancedAt - since >= maxBatchMs,
  )
  const isConfirmed = overdue.length > 0
  return { partitions: (isConfirmed ? overdue : waiting).map(({ partition }) => partition), isConfirmed }
}

const checks: Readonly<Record<HazardKind, Check>> = {
  near_retention: nearRetention,
  beyond_end: beyondEnd,
  never_committed: neverCommitted,
}

function partitionAt({ commits: { layout } }: PollFacts, row: number): number {
  return layout.partitions.partition[layout.partitionOf[row] ?? -1] ?? -1
}

const counts = ({ isAbandoned, limit }: TopicVerdict): boolean => !isAbandoned && !limit.isIgnored

/** Group id -> its hazards of this kind, worst first. */
export function hazardsOf(situation: Situation, kind: HazardKind): ReadonlyMap<string, readonly Hazard[]> {
  return allHazards(situation)[kind]
}

const allHazards = memoize((situation: Situation) => ({
  near_retention: findHazards(situation, 'near_retention'),
  beyond_end: findHazards(situation, 'beyond_end'),
  never_committed: findHazards(situation, 'never_committed'),
}))

function findHazards(situation: Situation, kind: HazardKind): ReadonlyMap<string, readonly Hazard[]> {
  const found = new Map<string, Hazard[]>()
  const poll = pollFactsOf(situation)
  if (poll === undefined) return found
  for (const verdict of suspectGroups(situation)) {
    if (verdict.isRetired) continue
    for (const topic of verdict.topics) {
      const outcome = counts(topic) ? checks[kind](topic, verdict, poll, situation) : 'ruled_out'
      if (typeof outcome === 'string') continue
      const begins = outcome.isConfirmed && mayBeginAlert(verdict, topic.limit, poll.nowMs)
      found.getOrInsert(verdict.id, []).push({ ...outcome, kind, id: verdict.id, topic, begins })
    }
  }
  for (const ofGroup of found.values()) ofGroup.sort(worstFirst)
  return found
}

function worstFirst(a: Hazard, b: Hazard): number {
  return Number(b.isConfirmed) - Number(a.isConfirmed) || (b.usedRatio ?? 0) - (a.usedRatio ?? 0)
}

/** Whether fresh facts show that none of these topics of the group has the hazard. */
export function isRuledOut(
  situation: Situation,
  kind: HazardKind,
  verdict: GroupVerdict,
  topics: readonly TopicVerdict[],
): boolean {
  const poll = pollFactsOf(situation)
  if (poll === undefined || !verdict.isReported) return false
  return topics.filter(counts).every((topic) => checks[kind](topic, verdict, poll, situation) === 'ruled_out')
}
