/**
 * Decides which partitions are stalled: the high watermark does not follow the leader's log end offset. A busy healthy
 * partition always has a gap between the two, so the rules look at progress over time and never at the size of the gap.
 */
import { longestProbeMs, slowBrokerTimes, type SlowBrokerTimes } from '../../../model/facts/broker-response-times.ts'
import { respondingAddresses } from '../../../model/facts/liveness.ts'
import { stretchedDeadlineMs, stretchedWaitMs } from '../../../model/facts/response-times.ts'
import { wallOf, type Instant } from '../../../model/time/instant.ts'
import { listOf, sameInts } from '../../../model/helpers/int-lists.ts'
import {
  hiddenLeader,
  isBehind,
  mapRows,
  noLeader,
  pendingHighWatermark,
  replicaLogEndOf,
  type CommitChecks,
  type Layout,
  type Offsets,
  type Partitions,
  type ReplicaEnds,
} from '../../../model/facts/topology.ts'
import type { FactName, View } from '../../../model/view.ts'
import {
  reach,
  reachOf,
  hasAnsweredLastProbe,
  hasClosedPort,
  type BrokerVerdicts,
  type ReachOf,
} from '../brokers/brokers.ts'
import { judgeUnanswered } from '../brokers/unanswered.ts'
import { Backlogs, type Backlog, type LedPartition } from './backlogs.ts'
import { awaitedSlowBrokers } from './late-commits.ts'
import { neededInSync, type MinIsr } from './min-isr.ts'

export interface Stalls {
  readonly layout: Layout
  /** The stalled partitions, as ascending rows of `layout`. */
  readonly rows: Int32Array
  /** Parallel to `rows`: Unix ms at which the leader was first seen with the records that are still uncommitted. */
  readonly since: Float64Array
}

/**
 * A high watermark that does not move at all for this long is stalled. A healthy follower can take 1.5 s after a leader
 * change: `replica.fetch.backoff.ms` plus `replica.fetch.wait.max.ms`.
 */
export const maxStandstillMs = 3_000
/** A high watermark that moves is stalled too, if a record waits this long. Followers absorb a burst in less time. */
const maxCommitMs = 10_000
/**
 * A high watermark that has not moved for this long is a suspected stall, and is checked again at once. The value is
 * below the delay of the source's second request.
 */
const suspectAfterMs = 500
/** A leader may fail to report a partition for this long, as during a leader change. After that it is unknown. */
const maxUnreadMs = 5_000
/**
 * The most polls for which a leader that responds again stays in `unprovenLeaders`. That is enough to confirm a stall.
 * A limit is needed because on a busy leader, every poll may suspect some partition.
 */
const maxProvingPolls = 5

/** A partition whose leader is not down, but did not report its offsets. */
interface UnreadPartition extends LedPartition {
  /** `mono` ms. */
  readonly since: number
  /** When the leader first responded that it does not serve the partition (`mono` ms). */
  readonly refusedAt?: number
  /** The refusal is confirmed: later metadata still names the same leader, and the leader has refused again. */
  readonly isRefused?: boolean
}

export interface StallHistory {
  /** Both lists are in ascending order of rows. */
  readonly backlogs: Backlogs
  readonly unread: readonly UnreadPartition[]
  /**
   * The stalled partitions, or undefined if there are no fresh offsets. The object keeps its identity while the same
   * partitions are stalled.
   */
  readonly stalls: Stalls | undefined
  /**
   * Row -> the time (Unix ms) at which the leader began to refuse the partition. The map keeps its identity while the
   * rows are the same.
   */
  readonly refused: ReadonlyMap<number, number>
  /** The leaders with partitions that may be stalled unnoticed. May include `hiddenLeader`. */
  readonly unreadLeaders: readonly number[]
  /** The slow brokers for which commits were late in the last poll (late-commits.ts). */
  readonly awaitedSlowBrokers: readonly number[]
  /** Every poll so far had a suspected stall or an unread partition, so nothing shows yet that writes complete. */
  readonly isUndecided: boolean
  /**
   * Broker id -> polls left, for the leaders that did not respond but may have kept running. A leader is removed once it
   * reports all its partitions without a suspected stall, or has no polls left.
   */
  readonly unprovenLeaders: ReadonlyMap<number, number>
  /** One of the unproven leaders responds again. */
  readonly awaitsLeader: boolean
  /** `mono` ms of the last poll that found a standstill which is still too short to be a stall. */
  readonly suspectedAt: number
  /** `mono` ms at which the set of stalled partitions last changed. */
  readonly changedAt: number
}

export const noStallHistory: StallHistory = {
  backlogs: new Backlogs(),
  unread: [],
  stalls: undefined,
  refused: new Map(),
  unreadLeaders: [],
  awaitedSlowBrokers: [],
  isUndecided: false,
  unprovenLeaders: new Map(),
  awaitsLeader: false,
  suspectedAt: -Infinity,
  changedAt: -Infinity,
}

export interface StallInputs {
  readonly view: Pick<View, 'offsets' | 'replicas'> & Partial<Pick<View, 'topology' | 'liveness' | 'knownBrokers'>>
  readonly arrived: FactName
  readonly now: Instant
  readonly partitions: Partitions | undefined
  readonly isrBefore?: Partitions['isr'] | undefined
  readonly minIsr: MinIsr | undefined
  /** Each partition's previous index, or -1 if it is new. undefined: nothing changed. */
  readonly rowsBefore: Int32Array | undefined
  readonly brokers: BrokerVerdicts
  readonly haveStatesChanged: boolean
}

export function nextStallHistory(before: StallHistory, inputs: StallInputs): StallHistory {
  const next = withFact(before, inputs)
  const awaitsLeader = [...next.unprovenLeaders.keys()].some((id) => inputs.brokers.get(id)?.state === 'up')
  return awaitsLeader === next.awaitsLeader ? next : { ...next, awaitsLeader }
}

function withFact(before: StallHistory, inputs: StallInputs): StallHistory {
  const { view, arrived, partitions, rowsBefore, brokers, haveStatesChanged } = inputs
  const offsets = view.offsets?.value
  if (partitions === undefined || offsets?.commits === undefined) {
    return before.stalls === undefined ? before : { ...noStallHistory, changedAt: before.changedAt }
  }
  if (arrived === 'offsets') return withPoll(before, pollOf(offsets, offsets.commits, inputs), partitions, brokers)
  if (rowsBefore !== undefined || haveStatesChanged) return withCurrentLeaders(before, partitions, inputs)
  return arrived === 'replicas' ? withoutEndedStalls(before, offsets, partitions, inputs) : before
}

/** Adapts the entries to a change of the topology, or of a broker's state. */
function withCurrentLeaders(before: StallHistory, partitions: Partitions, inputs: StallInputs): StallHistory {
  const { view, now, rowsBefore, brokers } = inputs
  if (before.stalls === undefined) return before
  const reached = reachOf(brokers)
  const backlogs = new Backlogs(before.backlogs.length)
  const unread: UnreadPartition[] = []
  const adapt = (backlog: Backlog, row: number): Backlog | undefined => {
    const hasFailedOver =
      backlog.leader !== partitions.leader[row] || isReleasedByShrink(backlog, row, partitions, inputs, reached)
    return hasFailedOver ? inheritedStall(backlog, row, partitions, view.replicas?.value) : backlog
  }
  if (before.backlogs.length > 0) carryOver(before.backlogs.byRow(), backlogs, partitions, rowsBefore, reached, adapt)
  if (before.unread.length > 0) carryOver(indexByRow(before.unread), unread, partitions, rowsBefore, reached)
  return summarize(before, backlogs, unread, partitions.layout, now)
}

/**
 * Whether the ISR has just lost the dead followers that the records were waiting for, and is large enough to commit them.
 * Offsets from before that change say nothing about the new ISR.
 */
function isReleasedByShrink(
  backlog: Backlog,
  row: number,
  partitions: Partitions,
  { isrBefore, minIsr }: StallInputs,
  reached: ReachOf,
): boolean {
  const isDown = (id: number): boolean => reached(id) === reach.down
  if (isrBefore === undefined || !listOf(isrBefore, backlog.row).some(isDown)) return false
  const isr = listOf(partitions.isr, row)
  const needed = minIsr?.layout === partitions.layout ? neededInSync(minIsr, partitions, row) : 1
  return !isr.some(isDown) && isr.length >= needed
}

/** The stalled partitions. Returns undefined instead of an empty list if a stall could go unnoticed. */
export function judgeStalls(history: StallHistory, view: View): Stalls | undefined {
  if (view.offsets === undefined || view.topology === undefined) return undefined
  const { stalls, unreadLeaders, isUndecided, awaitsLeader } = history
  const isOpen = isUndecided || awaitsLeader || unreadLeaders.length > 0 || history.awaitedSlowBrokers.length > 0
  return stalls?.rows.length === 0 && isOpen ? undefined : stalls
}

/** The partitions whose high watermark has stopped, but not yet for long enough to be a stall. */
export function suspectedRows({ backlogs }: StallHistory): readonly number[] {
  return backlogs.suspected(suspectAfterMs)
}

/**
 * Moves entries to their rows in a new topology. Drops an entry if the leader is down, because the partition is then
 * unavailable and not stalled. By default an entry is also dropped if the leader has changed, because the new leader
 * has its own log.
 */
function carryOver<T extends LedPartition>(
  entryAt: (row: number) => T | undefined,
  kept: { push(entry: T): unknown },
  { leader }: Partitions,
  rowsBefore: Int32Array | undefined,
  reached: ReachOf,
  adapt = (entry: T, row: number): T | undefined => (entry.leader === leader[row] ? entry : undefined),
): void {
  for (let row = 0; row < leader.length; row++) {
    const last = entryAt(rowsBefore === undefined ? row : (rowsBefore[row] ?? -1))
    const entry = last && adapt(last, row)
    if (entry === undefined || isUnavailable(entry.leader, reached)) continue
    kept.push(entry.row === row ? entry : { ...entry, row })
  }
}

/**
 * The stall that continues after a failover, if any. It continues if the current leader has uncommitted records that
 * one of its in-sync followers still lacks.
 */
function inheritedStall(
  backlog: Backlog,
  row: number,
  partitions: Partitions,
  replicas: ReplicaEnds | undefined,
): Backlog | undefined {
  if (!isStalled(backlog) || replicas?.layout !== partitions.layout) return undefined
  const leader = partitions.leader[row] ?? noLeader
  const logEnd = Math.min(backlog.logEnd, replicaLogEndOf(replicas, leader, row))
  const target = Math.min(backlog.target, logEnd)
  const isWaiting = listOf(partitions.isr, row).some((id) => replicaLogEndOf(replicas, id, row) < target)
  return isWaiting && logEnd > backlog.highWatermark ? { ...backlog, leader, logEnd, target } : undefined
}

function isUnavailable(leader: number, reached: ReachOf): boolean {
  return leader !== hiddenLeader && reached(leader) === reach.down
}

/**
 * Returns a function that finds the entry of a row. It uses a typed array, because filling a Map with 100,000 entries
 * would block the event loop.
 */
function indexByRow(entries: readonly UnreadPartition[]): (row: number) => UnreadPartition | undefined {
  const indexes = new Int32Array((entries.at(-1)?.row ?? -1) + 1).fill(-1)
  entries.forEach(({ row }, i) => (indexes[row] = i))
  return (row) => {
    const index = indexes[row] ?? -1
    return index < 0 ? undefined : entries[index]
  }
}

interface Poll {
  readonly offsets: Offsets
  readonly commits: CommitChecks
  /** `mono` ms. */
  readonly startedAt: number
  /** When the metadata was requested, in `mono` ms. */
  readonly topologyAt: number
  /** When the poll's result arrived. */
  readonly now: Instant
  readonly replicas: ReplicaEnds | undefined
  readonly minIsr: MinIsr | undefined
  readonly slow: SlowBrokerTimes
  /** The brokers whose offsets cannot be read because a request to them is long overdue. */
  readonly blocked: ReadonlySet<number>
}

function pollOf(offsets: Offsets, commits: CommitChecks, { view, now, minIsr }: StallInputs): Poll {
  return {
    offsets,
    commits,
    now,
    startedAt: view.offsets?.at.mono ?? now.mono,
    topologyAt: view.topology?.at.mono ?? -Infinity,
    replicas: view.replicas?.value,
    minIsr,
    slow: slowBrokerTimes(view),
    blocked: blockedBrokers(view, now),
  }
}

function blockedBrokers({ liveness, knownBrokers }: StallInputs['view'], now: Instant): ReadonlySet<number> {
  if (liveness?.value.unanswered === undefined || knownBrokers === undefined) return new Set()
  const blocked = [...respondingAddresses(knownBrokers, liveness.value)].filter(([, address]) => {
    const unanswered = judgeUnanswered(liveness.value, address, now.mono)
    return unanswered?.isNoticed === true && unanswered.hidesOffsets
  })
  return new Set(blocked.map(([id]) => id))
}

function withPoll(before: StallHistory, poll: Poll, partitions: Partitions, brokers: BrokerVerdicts): StallHistory {
  const { now } = poll
  const { backlogs, unread, suspectedLeaders, isSuspect } = examinePoll(before, poll, partitions, reachOf(brokers))
  const unprovenLeaders = nextUnprovenLeaders(
    before.unprovenLeaders,
    unresponsiveLeaders(partitions, brokers),
    suspectedLeaders,
  )
  const isUndecided = (isSuspect || unread.length > 0) && (before.stalls === undefined || before.isUndecided)
  const suspectedAt = isSuspect ? now.mono : before.suspectedAt
  const awaited = awaitedSlowBrokers(backlogs, partitions, poll.slow, maxStandstillMs)
  const polled = { ...before, isUndecided, unprovenLeaders, suspectedAt, awaitedSlowBrokers: awaited }
  return summarize(polled, backlogs, unread, partitions.layout, now)
}

/** What a poll has shown so far. One object is updated in place, so that a healthy row allocates nothing. */
interface StallFindings {
  readonly backlogs: Backlogs
  readonly unread: UnreadPartition[]
  /** The leaders with a partition that is unread, or suspected of a stall. */
  readonly suspectedLeaders: Set<number>
  isSuspect: boolean
}

function examinePoll(before: StallHistory, poll: Poll, partitions: Partitions, reached: ReachOf): StallFindings {
  const { offsets, commits } = poll
  const [backlogAt, unreadAt] = [before.backlogs.byRow(), indexByRow(before.unread)]
  // Map the rows rather than discard the poll if topics were created or deleted during it. On a cluster where that
  // happens all the time, every poll is affected.
  const polledRows = offsets.layout === partitions.layout ? undefined : mapRows(offsets.layout, partitions.layout)
  const found: StallFindings = {
    backlogs: new Backlogs(before.backlogs.length),
    unread: [],
    suspectedLeaders: new Set(),
    isSuspect: false,
  }
  for (let row = 0; row < partitions.leader.length; row++) {
    const leader = partitions.leader[row] ?? noLeader
    if (isUnavailable(leader, reached)) continue
    const polledRow = polledRows?.[row] ?? row
    const last = backlogAt(row)
    if (offsets.answeredBy[polledRow] === leader && !Number.isNaN(commits.logEnd[polledRow])) {
      const backlog = isBehind(commits, polledRow) ? nextBacklog(last, row, partitions, poll, polledRow) : undefined
      if (last !== undefined && mayStillFail(last, backlog, partitions, poll)) found.backlogs.push(last)
      else if (backlog !== undefined) addBacklog(found, backlog, replicationDelayMs(partitions, row, poll))
      continue
    }

    if (polledRow >= 0) found.suspectedLeaders.add(leader)
    const known = unreadAt(row)
    if (known === undefined && isBetweenResponses(leader, poll, polledRow)) {
      if (last !== undefined) found.backlogs.push(last)
      continue
    }
    const wasFailing = last !== undefined || known?.refusedAt !== undefined
    if (wasFailing && leader !== hiddenLeader && reached(leader) === reach.unjudged) {
      // The exporter cannot ask the leader, so the partition is unknown at once.
      found.unread.push({ row, leader, since: -Infinity })
    } else {
      // A stall ends only when the leader reports progress.
      if (last !== undefined) found.backlogs.push(last)
      found.unread.push(withRefusal(known ?? { row, leader, since: poll.startedAt }, poll, polledRow))
    }
  }
  return found
}

/**
 * Whether a slow leader's last response still applies. A poll does not wait for a slow leader, so that response stays
 * valid until the next one is overdue: a request is reported as unanswered, or the time for a whole poll has passed.
 */
function isBetweenResponses(leader: number, poll: Poll, polledRow: number): boolean {
  const { offsets, commits, slow, blocked, now } = poll
  const times = slow.get(leader)
  if (times === undefined || blocked.has(leader)) return false
  if (offsets.answeredBy[polledRow] !== leader || commits.refused?.has(polledRow) === true) return false
  const ageMs = now.mono - (offsets.observedAt[polledRow] ?? -Infinity)
  return ageMs < stretchedDeadlineMs(maxUnreadMs, Math.max(times.probeMs ?? 0, times.offsetsMs ?? 0))
}

/**
 * How much longer than usual a commit may take if a member of the ISR is slow. Fetches wait in the queue of a slow
 * leader, and the load or network that slows a follower's responses may slow its fetches too.
 */
function replicationDelayMs({ isr }: Partitions, row: number, { slow }: Poll): number {
  return slow.size === 0 ? 0 : stretchedWaitMs(0, longestProbeMs(slow, listOf(isr, row)))
}

/** Whether a stall seems to be over, but writes may now be rejected instead. */
function mayStillFail(last: Backlog, current: Backlog | undefined, partitions: Partitions, poll: Poll): boolean {
  return isStalled(last) && !isStalled(current) && mayBeUnderMinIsr(last, partitions, poll)
}

function addBacklog(found: StallFindings, backlog: Backlog, delayMs: number): void {
  found.backlogs.push(backlog)
  if (!isStalled(backlog) && backlog.standstillMs >= suspectAfterMs + delayMs) {
    found.isSuspect = true
    found.suspectedLeaders.add(backlog.leader)
  }
}

/**
 * Updates `unprovenLeaders`. An unresponsive leader gets the full number of polls (`maxProvingPolls`). A leader that
 * responds again stays listed only while it is in `suspected` and has polls left.
 */
function nextUnprovenLeaders(
  before: StallHistory['unprovenLeaders'],
  unresponsive: readonly number[],
  suspected: ReadonlySet<number>,
): StallHistory['unprovenLeaders'] {
  const next = new Map(unresponsive.map((id) => [id, maxProvingPolls]))
  for (const leader of suspected) {
    const pollsLeft = (before.get(leader) ?? 0) - 1
    if (pollsLeft > 0 && !next.has(leader)) next.set(leader, pollsLeft)
  }
  return next
}

/**
 * The leaders that do not respond, although their process may run. A late probe does not count, because the
 * offsets are still read meanwhile.
 */
function unresponsiveLeaders({ leader }: Partitions, brokers: BrokerVerdicts): readonly number[] {
  const unresponsive = [...brokers].filter(([, verdict]) => !hasAnsweredLastProbe(verdict) && !hasClosedPort(verdict))
  return unresponsive.map(([id]) => id).filter((id) => leader.includes(id))
}

/**
 * Ends the stalls whose high watermark has caught up, once the replicas' offsets show that the ISR has not shrunk below
 * min ISR (see `mayBeUnderMinIsr`).
 */
function withoutEndedStalls(
  before: StallHistory,
  { layout, commits, answeredBy }: Offsets,
  partitions: Partitions,
  { view, minIsr, now }: StallInputs,
): StallHistory {
  if (commits === undefined || layout !== partitions.layout || before.stalls?.layout !== layout) return before
  const hasCaughtUp = (row: number): boolean =>
    answeredBy[row] === partitions.leader[row] && !Number.isNaN(commits.logEnd[row]) && !isBehind(commits, row)
  if (!before.stalls.rows.some(hasCaughtUp)) return before
  const facts = { replicas: view.replicas?.value, minIsr }
  const backlogAt = before.backlogs.byRow()
  const backlogs = new Backlogs(before.backlogs.length)
  for (let row = 0; row < partitions.leader.length; row++) {
    const backlog = backlogAt(row)
    if (backlog !== undefined && (!hasCaughtUp(row) || mayBeUnderMinIsr(backlog, partitions, facts)))
      backlogs.push(backlog)
  }
  return summarize(before, backlogs, before.unread, layout, now)
}

/**
 * Records that the leader refuses the partition. The refusal counts only if it persists with newer metadata, because a
 * former leader refuses too until the metadata names the new one.
 */
function withRefusal(
  unread: UnreadPartition,
  { commits, startedAt, topologyAt, now }: Poll,
  polledRow: number,
): UnreadPartition {
  if (unread.isRefused === true || commits.refused?.has(polledRow) !== true) return unread
  const { refusedAt = now.mono } = unread
  return { ...unread, refusedAt, isRefused: Math.min(startedAt, topologyAt) - refusedAt >= maxUnreadMs }
}

function refusedRows(
  before: StallHistory['refused'],
  unread: readonly UnreadPartition[],
  now: Instant,
): StallHistory['refused'] {
  const refused = unread.filter(({ isRefused }) => isRefused === true)
  if (refused.length === before.size && refused.every(({ row }) => before.has(row))) return before
  return new Map(refused.map(({ row, refusedAt = now.mono }) => [row, wallOf(refusedAt, now)]))
}

function isStalled(backlog: Backlog | undefined): boolean {
  return backlog !== undefined && !Number.isNaN(backlog.stalledSince)
}

/**
 * Whether the high watermark may have caught up only because the leader shrank the ISR below min ISR. Writes would
 * still fail, but Metadata shows the smaller ISR late: before Kafka 2.7 by 5 s or more. The evidence is that too few of
 * the listed in-sync replicas have the records that were waiting.
 */
function mayBeUnderMinIsr(
  { row, leader, logEnd }: Backlog,
  partitions: Partitions,
  { replicas, minIsr }: Pick<Poll, 'replicas' | 'minIsr'>,
): boolean {
  if (replicas?.layout !== partitions.layout || minIsr?.layout !== partitions.layout) return false
  const isr = listOf(partitions.isr, row)
  const needed = neededInSync(minIsr, partitions, row)
  if (isr.length < needed) return false
  // The replicas may have been read before the leader had all of those records.
  const waitingUpTo = Math.min(logEnd, replicaLogEndOf(replicas, leader, row))
  const lagging = isr.filter((id) => replicaLogEndOf(replicas, id, row) < waitingUpTo)
  return isr.length - lagging.length < needed
}

/**
 * Updates a partition's backlog from a poll, and decides whether the partition is stalled. Every duration runs from the
 * arrival of one response to the sending of a later request, so a slow link or a pause of the exporter cannot make a
 * wait look longer than it was.
 */
function nextBacklog(
  previous: Backlog | undefined,
  row: number,
  partitions: Partitions,
  poll: Poll,
  polledRow: number,
): Backlog {
  const { offsets, commits, now } = poll
  const leader = partitions.leader[row] ?? noLeader
  const delayMs = replicationDelayMs(partitions, row, poll)
  const logEnd = commits.logEnd[polledRow] ?? Number.NaN
  const reported = commits.highWatermark[polledRow] ?? Number.NaN
  const firstLookAt = offsets.observedAt[polledRow] ?? now.mono
  const lastLookAt = commits.requestedAt[polledRow] ?? firstLookAt
  // A log that got shorter was truncated or recreated, so the records that were waiting are gone.
  const last = previous !== undefined && logEnd >= previous.logEnd ? previous : undefined
  const isPending = reported === pendingHighWatermark
  const highWatermark = isPending ? (last?.highWatermark ?? reported) : reported
  const hasMovedInPoll = !isPending && reported !== offsets.latest[polledRow]
  const seenAt = hasMovedInPoll ? now.mono : firstLookAt
  const movedAt = last?.highWatermark === highWatermark ? last.movedAt : seenAt
  const isTargetOpen = last !== undefined && highWatermark < last.target
  const target = isTargetOpen ? last.target : logEnd
  const targetAt = isTargetOpen ? last.targetAt : firstLookAt
  const standstillMs = lastLookAt - movedAt
  const isOverdue = standstillMs >= maxStandstillMs + delayMs || lastLookAt - targetAt >= maxCommitMs + delayMs
  // A little progress does not end a stall. The high watermark has to reach the log end offset of the previous poll.
  const isOngoing = last !== undefined && !Number.isNaN(last.stalledSince) && highWatermark < last.logEnd
  const newStallSince = isOverdue ? now.wall - (now.mono - targetAt) : Number.NaN
  const stalledSince = isOngoing ? last.stalledSince : newStallSince
  return { row, leader, target, targetAt, logEnd, highWatermark, movedAt, standstillMs, stalledSince }
}

function summarize(
  before: StallHistory,
  backlogs: Backlogs,
  unread: readonly UnreadPartition[],
  layout: Layout,
  now: Instant,
): StallHistory {
  const { rows, since } = backlogs.stalled()
  const hasSameRows = sameInts(before.stalls?.rows ?? new Int32Array(), rows)
  const leaders = new Set<number>()
  for (const entry of unread) if (now.mono - entry.since >= maxUnreadMs) leaders.add(entry.leader)
  return {
    backlogs,
    unread,
    stalls: hasSameRows && before.stalls?.layout === layout ? before.stalls : { layout, rows, since },
    refused: refusedRows(before.refused, unread, now),
    unreadLeaders: [...leaders].sort((a, b) => a - b),
    awaitedSlowBrokers: before.awaitedSlowBrokers,
    isUndecided: before.isUndecided,
    unprovenLeaders: before.unprovenLeaders,
    awaitsLeader: before.awaitsLeader,
    suspectedAt: before.suspectedAt,
    changedAt: hasSameRows ? before.changedAt : now.mono,
  }
}
