/**
 * The ledger: decides when a partition stops and resumes taking writes and reads, and keeps the counters of that time,
 * which cannot take anything back. tracking/downtime/ records its periods for all other figures.
 *
 * The ledger has a clock of its own. It follows the monotonic clock, and is paused while nothing is observed.
 */
import { emptyHistogram, observe, type Histogram } from '../../../model/helpers/histogram.ts'
import { lacksCredentials } from '../../../model/facts/liveness.ts'
import { mapRows, topicsByName, type Layout } from '../../../model/facts/topology.ts'
import { leavesWithinMs } from '../failovers/departure.ts'
import { unresponsiveSinceOf } from '../failovers/servers.ts'
import { blockedGroups, type BlockedGroup } from '../../questions/groups/blocked.ts'
import { isUnusable, isUnwritable, type PartitionHealth } from '../../subjects/partitions/health.ts'
import type { Situation } from '../../situation.ts'
import { recordPeriods, emptyAccount, partitionMsOf, type Account } from './account.ts'
import { maxIsrDelayMs, nextLateIsr, type LateIsr } from './late-isr.ts'
import { nextUnwritten, nothingUnwritten, type Unwritten } from './unwritten-records.ts'
import { isMetadataCurrent } from '../../history.ts'

/** Times are ms on the ledger's clock. */
export interface Ledger {
  readonly now: number
  /** Whether the partitions' availability is known. If not, the clock is paused and nothing is recorded. */
  readonly isKnown: boolean
  /** The end of the last time in which nothing was observed. No period is backdated beyond it. */
  readonly observedFrom: number
  /** When the process continued after a pause (`mono` ms), until the partitions' availability is known again. */
  readonly resumedAt: number | undefined
  /**
   * No open period will turn out to have ended before this time. A counter cannot take anything back, so the counters
   * include the open periods only up to here.
   */
  readonly settledUntil: number

  /** The verdicts from which the periods were last updated. */
  readonly recorded: { readonly health: PartitionHealth; readonly down: ReadonlySet<number> } | undefined
  /** Partitions that take no writes with acks=all, for any reason. */
  readonly unwritable: Account
  /** Partitions without a leader that answers. */
  readonly unavailable: Account
  /** undefined: unknown. */
  readonly blocked: readonly BlockedGroup[] | undefined
  /** A broker was down during the open period without writes. */
  readonly hasFailedBroker: boolean
  readonly lateIsr: LateIsr | undefined
  /** A new object each time that partitions take writes again, with the longest of their periods. */
  readonly lastRecovery?: { readonly afterMs: number } | undefined

  /** Topic -> the sum of its closed periods without writes. */
  readonly closedMs: ReadonlyMap<string, number>
  /** For each topic of `closedMs` that the metadata lacks, the time (`mono` ms) at which it went missing. */
  readonly unlistedSince: ReadonlyMap<string, number>
  /**
   * The partition-seconds without writes (counted up to `settledUntil`), and those in which a partition was leaderless
   * or had an unreachable leader (counted up to `now`).
   */
  readonly partitionSeconds: { readonly unwritable: number; readonly unavailable: number }
  /** The length in seconds of each closed period in which a partition was unavailable. */
  readonly unavailableFor: Histogram
  readonly unwritten: Unwritten
}

export const emptyLedger: Ledger = {
  now: 0,
  isKnown: false,
  observedFrom: 0,
  resumedAt: undefined,
  settledUntil: 0,
  recorded: undefined,
  unwritable: emptyAccount,
  unavailable: emptyAccount,
  blocked: undefined,
  hasFailedBroker: false,
  lateIsr: undefined,
  closedMs: new Map(),
  unlistedSince: new Map(),
  partitionSeconds: { unwritable: 0, unavailable: 0 },
  unavailableFor: emptyHistogram([1, 2.5, 5, 10, 20, 30, 60, 120, 300, 600, 1_800]),
  unwritten: nothingUnwritten,
}

type Moment = Omit<Situation, 'conditions'>

/** The exporter judges at least this often. A longer gap means that it was paused and observed nothing. */
export const maxJudgementGapMs = 5_000
/**
 * The furthest that the start of a period is backdated. No fault is detected later than this after its first symptom.
 */
export const maxBackdatingMs = 30_000
/**
 * A fault that has lasted this long is chronic: it counts as the cluster's normal state, and not as part of the next
 * failure.
 */
export const chronicMs = 3_600_000

/** The time between two judgements, or 0 if the exporter was paused in between. */
export function passedMs(last: Pick<Moment, 'at'>, now: Pick<Moment, 'at'>): number {
  const ms = now.at.mono - last.at.mono
  return ms <= maxJudgementGapMs ? ms : 0
}

/** For how long at least one partition of a topic has taken no writes in total. The value never decreases. */
export function unwritableSecondsOf({ closedMs, unwritable, settledUntil }: Ledger, topic: string): number {
  const openMs = Math.max(0, settledUntil - (unwritable.open.get(topic)?.from ?? settledUntil))
  return ((closedMs.get(topic) ?? 0) + openMs) / 1_000
}

/**
 * Advances the ledger, assuming that the state at `last` lasted until `current`. It scans the partitions only after a
 * change.
 */
export function nextLedger(before: Ledger, last: Moment, current: Moment): Ledger {
  const advanced = advance(before, last, current)
  const ledger = settle(advanced.isKnown ? withBookings(advanced, last, current) : advanced, current)
  const topics = {
    affectedBefore: before.unwritable.open,
    affected: ledger.unwritable.open,
    // The ledger counts no time while availability is unknown, as when brokers respond but serve no metadata.
    secondsOf: (topic: string) => unwritableSecondsOf(ledger, topic) + (current.at.mono - ledger.now) / 1_000,
  }
  return { ...ledger, unwritten: nextUnwritten(before.unwritten, topics, last, current) }
}

function advance(before: Ledger, last: Moment, current: Moment): Ledger {
  const wasPaused = current.at.mono - last.at.mono > maxJudgementGapMs
  const resumedAt = wasPaused && before.recorded !== undefined ? current.at.mono : before.resumedAt
  const { judgement, history } = current
  // Metadata from before a pause may show a fault that is over.
  const isOutdated =
    resumedAt !== undefined && judgement.reachable !== false && (history.topologyAt?.last ?? -Infinity) < resumedAt
  const isKnown = !isOutdated && isAvailabilityKnown(before, current)
  const isContinuous = before.isKnown && !wasPaused
  const now = before.now + (isContinuous ? current.at.mono - last.at.mono : 0)
  return {
    ...before,
    now,
    isKnown,
    resumedAt: isKnown ? undefined : resumedAt,
    observedFrom: isContinuous ? before.observedFrom : now,
    settledUntil: isContinuous ? before.settledUntil : now,
  }
}

/**
 * How long an outage is taken to go on between a broker's return and its first metadata. The value is a choice: with
 * less, an ordinary recovery would have a gap. With more, time in which clients were served could count as impact.
 */
const firstMetadataMs = 2_000

/**
 * Whether the partitions' availability is known. That normally needs fresh metadata, which after a total outage must be
 * newer than the outage. There are two exceptions: no broker responds, or a broker has just come back and the metadata
 * is on its way.
 */
function isAvailabilityKnown({ recorded, isKnown }: Ledger, { at, view, history, judgement }: Moment): boolean {
  if (view.liveness === undefined || judgement.health === undefined) return false
  if (judgement.reachable === false) return true
  const wereAllDown = recorded !== undefined && recorded.down.size > 0 && recorded.down.size >= judgement.brokers.size
  if (view.topology !== undefined && (!wereAllDown || isMetadataCurrent({ history }))) return true
  return isKnown && at.mono - history.changedAt.liveness <= firstMetadataMs
}

function withBookings(ledger: Ledger, last: Moment, current: Moment): Ledger {
  const { health, brokers } = current.judgement
  if (health === undefined || health === ledger.recorded?.health) return withGroups(ledger, current)
  const down = new Set([...brokers].flatMap(([id, { state }]) => (state === 'down' ? [id] : [])))
  const failed = [...down].filter((id) => ledger.recorded?.down.has(id) !== true)
  const failureTimes = failed.map((id) => unresponsiveSinceOf(current, id) ?? current.history.changedAt.liveness)
  if (isMetadataBehind(ledger, health, failureTimes, current)) return ledger
  // Probes take time to fail, so a fault that appears together with a broker's failure is backdated to that failure.
  const failedAgoMs = current.at.mono - Math.min(current.at.mono, ...failureTimes)
  const recorded = withPartitions(ledger, health, { failedAgoMs, last, current })
  const hasLostBroker = recorded.unwritable.count > 0 && (ledger.hasFailedBroker || down.size > 0)
  return withGroups({ ...recorded, recorded: { health, down }, hasFailedBroker: hasLostBroker }, current)
}

/**
 * Whether the ledger should wait for new metadata before it records anything. The probes notice that a broker has gone
 * or come back before the metadata does. Waiting loses nothing, because the periods are backdated. The old metadata
 * misleads in two cases:
 * - A broker that stops cleanly has handed over its partitions, but the old metadata still lists it as their leader.
 * - A broker that is back may no longer lead the partitions that the old metadata gives it.
 */
function isMetadataBehind(
  { recorded }: Ledger,
  health: PartitionHealth,
  failureTimes: readonly number[],
  { at, history, judgement }: Moment,
): boolean {
  // No metadata is on its way while every broker rejects the exporter.
  if (recorded === undefined || lacksCredentials(history.liveness)) return false
  if (history.undecidedBrokers.size > 0) return true
  const readAt = history.topologyAt?.last ?? -Infinity
  const awaitsNewMetadata = failureTimes.some((lostAt) => readAt < lostAt && at.mono - lostAt < leavesWithinMs)
  if (awaitsNewMetadata && judgement.reachable === true) return true
  const unavailableIn = ({ leaderless, unreachableLeader }: PartitionHealth): number => leaderless + unreachableLeader
  return !isMetadataCurrent({ history }) && unavailableIn(health) < unavailableIn(recorded.health)
}

interface LedgerChange {
  readonly failedAgoMs: number
  readonly last: Moment
  readonly current: Moment
}

function withPartitions(ledger: Ledger, health: PartitionHealth, { failedAgoMs, last, current }: LedgerChange): Ledger {
  const { now, lateIsr } = ledger
  const { layout } = health
  const healthBefore = ledger.recorded?.health
  const common = {
    at: now,
    earliest: Math.max(ledger.observedFrom, now - maxBackdatingMs),
    layout,
    rowsBefore: healthBefore && healthBefore.layout !== layout ? mapRows(healthBefore.layout, layout) : undefined,
  }
  const backdated = (since = current.at.wall): number => now - Math.max(current.at.wall - since, failedAgoMs)
  const recoveredAt = recoveryTime(ledger, last, current)
  const unwritable = recordPeriods(ledger.unwritable, {
    ...common,
    isAffected: (row) => isUnwritable(health, row),
    startOf: (row, rowBefore) => {
      const wasConfiguredSo = !Number.isNaN(healthBefore?.unwritableSince[rowBefore] ?? Number.NaN)
      return backdated(wasConfiguredSo ? undefined : health.unwritableSince[row])
    },
    endOf: (rowBefore) => {
      const caughtUpAt = lateIsr?.caughtUpAt[rowBefore] ?? Number.NaN
      const end = Number.isNaN(caughtUpAt) ? recoveredAt : Math.max(caughtUpAt, now - maxIsrDelayMs)
      return Math.max(end, ledger.settledUntil)
    },
  })
  const hadAllLeaders = ledger.unavailable.count === 0
  const hasAllLeaders = health.leaderless + health.unreachableLeader + health.unjudged === 0
  const unavailable =
    hadAllLeaders && hasAllLeaders
      ? { account: ledger.unavailable, partitionLengths: [] }
      : recordPeriods(ledger.unavailable, {
          ...common,
          isAffected: (row) => isUnusable(health.known[row]) && isUnwritable(health, row),
          startOf: (row) => Math.max(backdated(health.unusableSince[row]), unwritable.account.from?.[row] ?? now),
          endOf: () => now,
        })
  const finished = unavailable.partitionLengths.map((ms) => ms / 1_000)
  const afterMs = unwritable.partitionLengths.reduce((longest, ms) => Math.max(longest, ms), 0)
  const next = {
    ...ledger,
    lastRecovery: afterMs > 0 ? { afterMs } : ledger.lastRecovery,
    unwritable: unwritable.account,
    unavailable: unavailable.account,
    closedMs: withLengths(ledger.closedMs, unwritable.topicLengths, layout),
    unavailableFor: finished.length === 0 ? ledger.unavailableFor : observe(ledger.unavailableFor, finished),
  }
  return healthBefore?.layout === layout ? next : withoutDeletedTopics(next, layout, current.at.mono)
}

/**
 * Estimates when stalled partitions recovered. A stall ends at some time between two polls of the offsets. If its start
 * was also found by a poll, the two delays cancel out. After a broker's failure the start is exact, so the end is put
 * halfway between the polls.
 */
function recoveryTime({ now, hasFailedBroker, unwritable }: Ledger, last: Moment, current: Moment): number {
  const polledAt = last.view.offsets?.at.mono
  const isByOffsets = polledAt !== undefined && (current.view.offsets?.at.mono ?? polledAt) !== polledAt
  return hasFailedBroker && isByOffsets ? Math.max(now - (current.at.mono - polledAt) / 2, unwritable.recordedAt) : now
}

const maxTopics = 200_000

/** Keeps the totals of topics that the metadata lacks, because it may be incomplete and a counter must never decrease. */
function withLengths(totals: Ledger['closedMs'], lengths: Ledger['closedMs'], layout: Layout): Ledger['closedMs'] {
  if (lengths.size === 0) return totals
  const next = new Map(totals)
  for (const [name, ms] of lengths) next.set(name, (next.get(name) ?? 0) + ms)
  for (const name of next.keys()) {
    if (next.size <= maxTopics) break
    if (!topicsByName(layout).has(name)) next.delete(name)
  }
  return next
}

/** A topic that the metadata has lacked for this long was deleted. If it returns, its counter is a new series. */
const deletedAfterMs = 86_400_000

function withoutDeletedTopics(ledger: Ledger, layout: Layout, mono: number): Ledger {
  const unlistedSince = new Map<string, number>()
  let remaining: Map<string, number> | undefined
  for (const name of ledger.closedMs.keys()) {
    if (topicsByName(layout).has(name)) continue
    const since = ledger.unlistedSince.get(name) ?? mono
    if (mono - since < deletedAfterMs) unlistedSince.set(name, since)
    else (remaining ??= new Map(ledger.closedMs)).delete(name)
  }
  return { ...ledger, closedMs: remaining ?? ledger.closedMs, unlistedSince }
}

function withGroups(ledger: Ledger, current: Moment): Ledger {
  return { ...ledger, blocked: blockedGroups(current) }
}

/**
 * Advances `settledUntil`, and the counters with it, to the earliest time at which a later fact could still place the
 * end of a period.
 */
function settle(ledger: Ledger, current: Moment): Ledger {
  const { now, recorded, partitionSeconds } = ledger
  const { at, view, judgement } = current
  const lateIsr = nextLateIsr(ledger.lateIsr, recorded?.health, current, now)
  const mayHaveCaughtUpAt = Math.max(lateIsr?.firstCaughtUpAt ?? now, now - maxIsrDelayMs)
  const isStalled = ledger.hasFailedBroker && (judgement.stalls?.rows.length ?? 0) > 0
  const mayHaveResumedAt = isStalled ? now - (at.mono - (view.offsets?.at.mono ?? at.mono)) : now
  const settledUntil = Math.max(ledger.settledUntil, Math.min(now, mayHaveCaughtUpAt, mayHaveResumedAt))
  const secondsOf = (kind: keyof typeof partitionSeconds, until: number): number =>
    Math.max(partitionSeconds[kind], partitionMsOf(ledger[kind], until) / 1_000)
  return {
    ...ledger,
    lateIsr,
    settledUntil,
    partitionSeconds: { unwritable: secondsOf('unwritable', settledUntil), unavailable: secondsOf('unavailable', now) },
  }
}
