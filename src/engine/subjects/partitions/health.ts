/**
 * Decides the health of each partition (fine, under min ISR, leader unreachable or leaderless) and whether it takes
 * writes with acks=all, and records when each state began. The results are arrays with one entry per partition, because
 * there may be 100,000.
 */
import { isRowOf } from '../../../model/facts/canary-topic.ts'
import { listLength, listOf } from '../../../model/helpers/int-lists.ts'
import { hiddenLeader, noLeader, type Layout, type Partitions, type Topic } from '../../../model/facts/topology.ts'
import type { View } from '../../../model/view.ts'
import { reach, type ReachOf } from '../brokers/brokers.ts'
import { minIsrUnknown, neededInSync, type MinIsrValues } from './min-isr.ts'
import { isUnderReplicated } from './replication.ts'
import type { Stalls } from './stalls.ts'

/**
 * The codes of `PartitionHealth.state`, from best to worst.
 * - `unjudged`: the state of the leader is unknown.
 * - `unreachableLeader`: the leader is down, is not at its advertised address, or refuses the partition.
 */
export const health = { fine: 0, unjudged: 1, underMinIsr: 2, unreachableLeader: 3, leaderless: 4 } as const

/**
 * The codes of `PartitionHealth.writes`: whether a partition takes writes with acks=all, and why not. If several apply,
 * the last one does.
 * - `unknown`: the state of the leader is unknown, or the partition was under a min ISR that is now unknown, or the ISR
 *   has an undecided broker or one of `unconfirmedFollowers`.
 * - `stalled`: the high watermark does not advance, or the canary finds that the leader appends nothing.
 * - `waiting`: an in-sync follower is down, so writes wait until the ISR shrinks.
 * - `rejected`: the partition is under min ISR.
 * - `never`: min ISR has always been above the replication factor. That is a configuration, not an outage.
 * - `offline`: the partition has no leader, or an unreachable one.
 */
export const writeStates = { ok: 0, unknown: 1, stalled: 2, waiting: 3, rejected: 4, never: 5, offline: 6 } as const

/** The state of every partition, as arrays in the partition order of `layout`. */
export interface PartitionHealth {
  readonly layout: Layout
  readonly state: Uint8Array
  /** The last state that was not `unjudged`, as long as it may still hold. */
  readonly known: Uint8Array
  /**
   * Unix ms at which the exporter first saw the partition in its last known state. A partition that took no writes
   * before a pause of its leader, and is under min ISR afterwards, counts from its first failed write.
   */
  readonly since: Float64Array
  /** Like `since`, but not reset when a partition goes from an unreachable leader to no leader. */
  readonly unusableSince: Float64Array
  /** One of `writeStates`. */
  readonly writes: Uint8Array
  /**
   * The time (Unix ms) at which the partition stopped accepting acks=all writes. NaN while it accepts them. It is kept
   * while `writes` is `unknown`, because the partition may not have recovered.
   */
  readonly unwritableSince: Float64Array
  /** Counts partitions whose leader responds, but whose acks=all writes fail or stall for lack of replication. */
  readonly waiting: number
  /** The number of partitions without a leader. */
  readonly leaderless: number
  readonly unreachableLeader: number
  /** The number of partitions whose leader's state is unknown. These leaders may be unreachable too. */
  readonly unjudged: number
  /**
   * The number of partitions whose leader responds but whose ISR contains one of `blockingFollowers`. The value is
   * undefined instead of 0 while any ISR member's state is unknown.
   */
  readonly unreachableIsr: number | undefined
  /** The in-sync followers that are down and not known to fetch, sorted by id. Writes with acks=all wait for them. */
  readonly blockingFollowers: readonly number[]
  /** The in-sync followers that are down, and were seen to fetch too long ago, sorted by id. Absent if there are none. */
  readonly unconfirmedFollowers?: readonly number[]
}

/** Evidence about writes that neither Metadata nor the probes show. */
export interface WriteEvidence {
  readonly stalls: Stalls | undefined
  /** The leaders that append nothing according to the canary, each with the time (Unix ms) at which that began. */
  readonly notWriting: ReadonlyMap<number, number>
  /** Row -> the time (Unix ms) at which the leader began to respond that it does not serve the partition. */
  readonly refused?: ReadonlyMap<number, number> | undefined
  /** The brokers whose advertised address leads to another server. They may still work as followers. */
  readonly misrouted?: ReadonlySet<number> | undefined
  /** The brokers that replicate although they are down for the exporter. */
  readonly fetching: ReadonlySet<number>
  /** The brokers in `fetching` whose evidence has expired. Writes may or may not wait for them. */
  readonly unconfirmed?: ReadonlySet<number> | undefined
  /** The brokers that run, although the exporter cannot connect to them. */
  readonly runningUnreachable: ReadonlySet<number>
  /** The brokers that are down, but may have handed over their partitions or have just started (undecided.ts). */
  readonly undecidedBrokers: ReadonlySet<number>
  /** The topics whose min ISR came to exceed their replication factor by a change. */
  readonly raisedTopics: ReadonlySet<string>
}

export const noWriteEvidence: WriteEvidence = {
  stalls: undefined,
  notWriting: new Map(),
  fetching: new Set(),
  runningUnreachable: new Set(),
  undecidedBrokers: new Set(),
  raisedTopics: new Set(),
}

export interface HealthFacts {
  readonly partitions: Partitions
  readonly reachOf: ReachOf
  readonly minIsr: MinIsrValues
  /** False for a service that does not report the real ISR. */
  readonly hasIsr: boolean
  readonly evidence: WriteEvidence
  readonly canary?: Topic | undefined
}

/** The previous health and the current time, from which the start of each state is derived. */
export interface PreviousHealth {
  readonly before: PartitionHealth | undefined
  /** Each partition's previous index, or -1 if it is new. undefined: nothing changed. */
  readonly rowsBefore: Int32Array | undefined
  /** The current time, in Unix ms. */
  readonly wallMs: number
}

/**
 * Judges the health of every partition. A partition is usable only if its leader responds. Metadata alone does not show
 * that, because Kafka keeps reporting a dead leader until its session expires, or forever without a controller.
 *
 * No client depends on the partitions of `canary`, so they count as fine whatever the metadata and the probes say. They
 * count only for a stall that neither the metadata nor the probes explain, because on an idle cluster nothing else
 * would show such a stall.
 */
export function judgePartitions(probed: HealthFacts, previous: PreviousHealth): PartitionHealth {
  const facts = withUndecidedBrokers(probed)
  const { state, leaderless, unreachableLeader, unjudged } = judgeStates(facts)
  const { known, since, unusableSince } = trackStates(facts, previous, state)
  const writes = trackWrites(facts, previous, state, known)
  return {
    layout: facts.partitions.layout,
    state,
    known,
    since,
    unusableSince,
    ...writes,
    leaderless,
    unreachableLeader,
    unjudged,
  }
}

function withUndecidedBrokers(facts: HealthFacts): HealthFacts {
  const { undecidedBrokers } = facts.evidence
  if (undecidedBrokers.size === 0) return facts
  return { ...facts, reachOf: (id) => (undecidedBrokers.has(id) ? reach.unjudged : facts.reachOf(id)) }
}

function hasUndecidedMember({ partitions, evidence: { undecidedBrokers } }: HealthFacts, row: number): boolean {
  return undecidedBrokers.size > 0 && listOf(partitions.isr, row).some((id) => undecidedBrokers.has(id))
}

function hasUnconfirmedMember({ isr }: Partitions, { unconfirmedFollowers }: IsrFindings, row: number): boolean {
  return unconfirmedFollowers.size > 0 && listOf(isr, row).some((id) => unconfirmedFollowers.has(id))
}

function judgeStates(
  facts: HealthFacts,
): Pick<PartitionHealth, 'state' | 'leaderless' | 'unreachableLeader' | 'unjudged'> {
  const { partitions, reachOf, canary } = facts
  const state = new Uint8Array(partitions.leader.length)
  let leaderless = 0
  let unreachableLeader = 0
  let unjudged = 0
  for (let row = 0; row < state.length; row++) {
    const current = isRowOf(canary, row) ? health.fine : stateOfPartition(facts, row)
    state[row] = current
    if (current === health.leaderless) leaderless++
    if (current === health.unreachableLeader) unreachableLeader++
    // A partition under min ISR can count as unjudged too: the metadata shows that its ISR is too small, but not
    // whether clients reach its leader.
    const isLeaderUnjudged =
      current === health.underMinIsr && reachOf(partitions.leader[row] ?? noLeader) === reach.unjudged
    if (current === health.unjudged || isLeaderUnjudged) unjudged++
  }
  return { state, leaderless, unreachableLeader, unjudged }
}

function stateOfPartition({ partitions, reachOf, minIsr, evidence }: HealthFacts, row: number): number {
  const { runningUnreachable, undecidedBrokers, refused, misrouted } = evidence
  const leader = partitions.leader[row] ?? noLeader
  if (leader === noLeader) return health.leaderless
  if (leader === hiddenLeader) return health.unjudged
  const reached = reachOf(leader)
  if (reached === reach.down || misrouted?.has(leader) === true || refused?.has(row) === true)
    return health.unreachableLeader
  if (reached === reach.unjudged && !runningUnreachable.has(leader) && !undecidedBrokers.has(leader))
    return health.unjudged
  // If min.insync.replicas is unknown (0 or less), the partition counts as healthy.
  if (listLength(partitions.isr, row) < neededInSync(minIsr, partitions, row)) return health.underMinIsr
  return reached === reach.up ? health.fine : health.unjudged
}

/**
 * Records when each partition entered its state. If the state is unknown now, the previous state is kept. The exception
 * is a leader that is known to run, because its earlier outage is over.
 */
function trackStates(
  { partitions, minIsr, evidence: { runningUnreachable } }: HealthFacts,
  { before, rowsBefore, wallMs }: PreviousHealth,
  state: Uint8Array,
): Pick<PartitionHealth, 'known' | 'since' | 'unusableSince'> {
  const known = state.slice()
  const since = new Float64Array(state.length).fill(wallMs)
  const unusableSince = since.slice()
  if (before === undefined) return { known, since, unusableSince }
  for (let row = 0; row < state.length; row++) {
    const rowBefore = previousRow(rowsBefore, row)
    const previous = before.known[rowBefore]
    if (previous === undefined) continue
    if (state[row] === health.unjudged && !runningUnreachable.has(partitions.leader[row] ?? noLeader))
      known[row] = previous
    if (state[row] === health.fine && previous === health.underMinIsr && mayBeUnderMinIsr(partitions, row, minIsr)) {
      known[row] = previous
    }
    if (known[row] === previous) since[row] = before.since[rowBefore] ?? wallMs
    else if (known[row] === health.underMinIsr && previous === health.unreachableLeader)
      since[row] = unwritableBeforeUnusable(before, rowBefore) ?? wallMs
    const staysUnusable = isUnusable(known[row]) && isUnusable(previous)
    unusableSince[row] = (staysUnusable ? before.unusableSince[rowBefore] : since[row]) ?? wallMs
  }
  return { known, since, unusableSince }
}

/** Decides which partitions take writes with acks=all, and records when the others stopped. */
function trackWrites(
  facts: HealthFacts,
  { before, rowsBefore, wallMs }: PreviousHealth,
  state: Uint8Array,
  known: Uint8Array,
): Pick<
  PartitionHealth,
  'writes' | 'unwritableSince' | 'waiting' | 'unreachableIsr' | 'blockingFollowers' | 'unconfirmedFollowers'
> {
  const { partitions, hasIsr } = facts
  const { stalls, refused, notWriting } = facts.evidence
  const writes = new Uint8Array(state.length)
  const unwritableSince = new Float64Array(state.length).fill(Number.NaN)
  const stalledSince = stalledSinceByRow(stalls, partitions.layout)
  const isrs: IsrFindings = {
    blockedRows: 0,
    blockingFollowers: new Set(),
    unconfirmedFollowers: new Set(),
    isAnyUnknown: !hasIsr && state.length > 0,
  }
  let waiting = 0
  for (let row = 0; row < state.length; row++) {
    if (isExemptCanary(facts, row)) continue
    const stalledAt = stalledSince(row)
    const isStalled = stalledAt !== undefined
    const waitsForFollower = hasIsr && examineIsr(isrs, facts, row, isStalled)
    const lacksReplicas = state[row] === health.underMinIsr && isUnderReplicated(partitions, row)
    if (!isUnusable(state[row]) && (waitsForFollower || lacksReplicas || isStalled)) waiting++

    const failingSince = stalledAt ?? refused?.get(row) ?? notWriting.get(partitions.leader[row] ?? noLeader)
    const fault = rejectionOf(facts, row, state[row]) ?? delayOf(waitsForFollower, failingSince !== undefined)
    if (fault !== undefined) {
      const since = earlierUnwritableSince(before, rowsBefore, row)
      writes[row] = fault
      unwritableSince[row] = Number.isNaN(since) ? (failingSince ?? wallMs) : since
    } else if (rejectsWrites(known[row]) || hasUndecidedMember(facts, row)) {
      // Nothing shows that the partition has recovered, so the start of its outage is kept.
      writes[row] = writeStates.unknown
      unwritableSince[row] = earlierUnwritableSince(before, rowsBefore, row)
    } else if (state[row] === health.unjudged || hasUnconfirmedMember(partitions, isrs, row)) {
      writes[row] = writeStates.unknown
    }
  }
  const unconfirmedFollowers = [...isrs.unconfirmedFollowers].sort((a, b) => a - b)
  const isAnyUnknown = isrs.isAnyUnknown || unconfirmedFollowers.length > 0
  return {
    writes,
    unwritableSince,
    waiting,
    unreachableIsr: isAnyUnknown && isrs.blockedRows === 0 ? undefined : isrs.blockedRows,
    blockingFollowers: [...isrs.blockingFollowers].sort((a, b) => a - b),
    ...(unconfirmedFollowers.length > 0 && { unconfirmedFollowers }),
  }
}

/**
 * Whether this is a partition of the canary whose stall the metadata or the probes would explain. All replicas count,
 * because the stall that a dead follower caused is still reported for a poll after the ISR has shrunk.
 */
function isExemptCanary(facts: HealthFacts, row: number): boolean {
  if (!isRowOf(facts.canary, row)) return false
  return stateOfPartition(facts, row) !== health.fine || hasDownReplica(facts, row)
}

function hasDownReplica({ partitions, reachOf, evidence }: HealthFacts, row: number): boolean {
  return listOf(partitions.replicas, row).some((id) => reachOf(id) === reach.down || evidence.undecidedBrokers.has(id))
}

/** What the ISRs have shown so far. One object is updated in place, so that a row allocates nothing. */
interface IsrFindings {
  blockedRows: number
  readonly blockingFollowers: Set<number>
  readonly unconfirmedFollowers: Set<number>
  isAnyUnknown: boolean
}

/** Adds one ISR to `found`, and returns whether its leader responds and waits for a follower that is down. */
function examineIsr(
  found: IsrFindings,
  { partitions, reachOf, evidence }: HealthFacts,
  row: number,
  isStalled: boolean,
): boolean {
  const { starts, values } = partitions.isr
  const leader = partitions.leader[row] ?? noLeader
  let isBlocked = false
  for (let i = starts[row] ?? 0; i < (starts[row + 1] ?? 0); i++) {
    const id = values[i] ?? -1
    const reached = reachOf(id)
    if (reached === reach.unjudged) found.isAnyUnknown = true
    if (reached !== reach.down || reachOf(leader) !== reach.up) continue
    if (isStalled || !evidence.fetching.has(id)) {
      isBlocked = true
      found.blockingFollowers.add(id)
    } else if (evidence.unconfirmed?.has(id) === true) {
      found.unconfirmedFollowers.add(id)
    }
  }
  if (isBlocked) found.blockedRows++
  return isBlocked
}

/** The write state of a partition whose health makes writes fail at once. */
function rejectionOf(
  { partitions, evidence }: HealthFacts,
  row: number,
  state: number | undefined,
): number | undefined {
  if (isUnusable(state)) return writeStates.offline
  if (state !== health.underMinIsr) return undefined
  const { topics, topicOf } = partitions.layout
  const isOutage =
    isUnderReplicated(partitions, row) || evidence.raisedTopics.has(topics[topicOf[row] ?? -1]?.name ?? '')
  return isOutage ? writeStates.rejected : writeStates.never
}

/** The write state of a partition whose writes are not rejected, but do not complete. */
function delayOf(waitsForFollower: boolean, isFailing: boolean): number | undefined {
  if (waitsForFollower) return writeStates.waiting
  return isFailing ? writeStates.stalled : undefined
}

function earlierUnwritableSince(
  before: PartitionHealth | undefined,
  rowsBefore: Int32Array | undefined,
  row: number,
): number {
  return before?.unwritableSince[previousRow(rowsBefore, row)] ?? Number.NaN
}

/** When the partition stopped taking writes, if that was before it lost its leader. */
export function unwritableBeforeUnusable(
  { unwritableSince, unusableSince }: PartitionHealth,
  row: number,
): number | undefined {
  const since = unwritableSince[row] ?? Number.NaN
  return since < (unusableSince[row] ?? Number.NaN) ? since : undefined
}

/**
 * Whether a partition takes no writes because of a fault. Exactly this time is recorded as downtime (tracking/ledger/).
 */
export function isUnwritable({ writes, unwritableSince }: PartitionHealth, row: number): boolean {
  return !Number.isNaN(unwritableSince[row] ?? Number.NaN) && writes[row] !== writeStates.never
}

function stalledSinceByRow(stalls: Stalls | undefined, layout: Layout): (row: number) => number | undefined {
  if (stalls?.layout !== layout || stalls.rows.length === 0) return () => undefined
  const since = new Float64Array(layout.partition.length).fill(Number.NaN)
  stalls.rows.forEach((row, i) => (since[row] = stalls.since[i] ?? Number.NaN))
  return (row) => (Number.isNaN(since[row]) ? undefined : since[row])
}

/** A partition's index in the previous topology, or -1 for a new partition. */
function previousRow(rowsBefore: Int32Array | undefined, row: number): number {
  return rowsBefore === undefined ? row : (rowsBefore[row] ?? -1)
}

/** Whether a partition is under-replicated and its min.insync.replicas is unknown, so that it may be under min ISR. */
export function mayBeUnderMinIsr(partitions: Partitions, row: number, minIsr: MinIsrValues): boolean {
  return isUnderReplicated(partitions, row) && neededInSync(minIsr, partitions, row) <= minIsrUnknown
}

function rejectsWrites(state: number | undefined): boolean {
  return state !== undefined && state >= health.underMinIsr
}

/** Whether clients can neither read nor write a partition in this state. */
export function isUnusable(state: number | undefined): boolean {
  return state !== undefined && state >= health.unreachableLeader
}

/**
 * Returns `count`, but undefined instead of 0 while the state of some leaders is unknown, because the count may then be
 * too low.
 */
export function ifKnown(count: number, { unjudged }: PartitionHealth): number | undefined {
  return count > 0 || unjudged === 0 ? count : undefined
}

/**
 * The topics that have unhealthy partitions. Internal topics come first, because consumer groups and transactions need
 * them. The rest are sorted by their number of unavailable partitions (no leader, or an unreachable one).
 */
export function brokenTopics({ layout, state }: PartitionHealth) {
  const broken = layout.topics.flatMap(({ name, internal, first, count }) => {
    let unavailable = 0
    let underMinIsr = 0
    for (let row = first; row < first + count; row++) {
      const current = state[row] ?? health.fine
      if (isUnusable(current)) unavailable++
      else if (current === health.underMinIsr) underMinIsr++
    }
    return unavailable + underMinIsr === 0 ? [] : [{ name, internal, partitions: count, unavailable, underMinIsr }]
  })
  return broken.sort(
    (a, b) => Number(b.internal) - Number(a.internal) || b.unavailable - a.unavailable || b.underMinIsr - a.underMinIsr,
  )
}

/**
 * Counts records that leaders have appended but consumers cannot read. The high watermark stops while an in-sync
 * replica does not fetch, and from Kafka 3.7 also while a partition is under min ISR. Returns undefined instead of 0 if
 * the offsets of some affected partition are unknown.
 */
export function countUnreadable(
  health: PartitionHealth | undefined,
  { replicas, offsets, topology }: Pick<View, 'replicas' | 'offsets' | 'topology'>,
): number | undefined {
  if (health === undefined || health.waiting === 0) return health?.waiting
  const polled = replicas?.value
  const partitions = topology?.value.partitions
  if (polled?.layout !== health.layout || partitions?.layout !== health.layout) return undefined
  // Fall back to the last known high watermark, because a new leader reports none until enough replicas are in sync.
  const lastHighWatermark = offsets?.value.layout === health.layout ? offsets.value.latest : undefined
  let unknown = health.waiting
  let records = 0
  const {
    unwritableSince,
    layout: { topics, topicOf },
  } = health
  const { leader } = partitions
  for (const [id, { rows, logEndOffset: end, highWatermark }] of polled.byBroker) {
    for (let i = 0; i < rows.length; i++) {
      const row = rows[i] ?? -1
      if (leader[row] !== id || Number.isNaN(unwritableSince[row])) continue
      const upTo = Number.isNaN(highWatermark[i]) ? lastHighWatermark?.[row] : highWatermark[i]
      const unread = (end[i] ?? Number.NaN) - (upTo ?? Number.NaN)
      if (Number.isNaN(unread)) continue
      unknown--
      // Skip internal topics: they fill up with retried offset commits, which no consumer is waiting to read.
      if (topics[topicOf[row] ?? -1]?.internal !== true) records += Math.max(0, unread)
    }
  }
  return unknown > 0 && records === 0 ? undefined : records
}
