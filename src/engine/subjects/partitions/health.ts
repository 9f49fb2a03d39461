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
 * - `unknown`: the state of the leader is unknown, or the min ISR of a partition that was under it.
 * - `stalled`: the high watermark stands still, or the canary finds that the leader appends nothing.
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
  /** Unix ms at which the exporter first saw the partition in its last known state. */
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
}

/** Evidence about writes that neither Metadata nor the probes show. */
export interface WriteEvidence {
  readonly stalls: Stalls | undefined
  /** Broker id -> Unix ms since which the canary has found that this leader appends nothing. */
  readonly notWriting: ReadonlyMap<number, number>
  /** Row -> Unix ms since which the leader has responded that it does not serve the partition. */
  readonly refused?: ReadonlyMap<number, number> | undefined
  /** The brokers whose advertised address leads to another server. They may still work as followers. */
  readonly misrouted?: ReadonlySet<number> | undefined
  /** The brokers that replicate although they are down for the exporter. */
  readonly fetching: ReadonlySet<number>
  /** The brokers that run, although the exporter cannot connect to them. */
  readonly unseen: ReadonlySet<number>
  /** The topics whose min ISR came to exceed their replication factor by a change. */
  readonly raisedTopics: ReadonlySet<string>
}

export const noWriteEvidence: WriteEvidence = {
  stalls: undefined,
  notWriting: new Map(),
  fetching: new Set(),
  unseen: new Set(),
  raisedTopics: new Set(),
}

/**
 * Judges the health of every partition. A partition is usable only if its leader responds. Metadata alone does not show
 * that, because Kafka keeps reporting a dead leader until its session expires, or forever without a controller.
 *
 * No client depends on the partitions of `canary`, so they count as fine whatever the metadata and the probes say. Only a
 * stall that these do not explain counts, because on an idle cluster nothing else shows it.
 */
export function judgePartitions(
  partitions: Partitions,
  reachOf: ReachOf,
  minIsr: MinIsrValues,
  before: PartitionHealth | undefined,
  rowsBefore: Int32Array | undefined,
  wallMs: number,
  hasIsr = true,
  evidence = noWriteEvidence,
  canary?: Topic,
): PartitionHealth {
  const state = new Uint8Array(partitions.leader.length)
  const counts = [0, 0, 0, 0, 0]
  let unjudged = 0
  for (let row = 0; row < state.length; row++) {
    const current = isRowOf(canary, row) ? health.fine : stateOfPartition(partitions, row, reachOf, minIsr, evidence)
    state[row] = current
    counts[current] = (counts[current] ?? 0) + 1
    // Other brokers show that the ISR is too small, but not whether clients reach the leader.
    const isUnseen = current === health.underMinIsr && reachOf(partitions.leader[row] ?? noLeader) === reach.unjudged
    if (current === health.unjudged || isUnseen) unjudged++
  }
  const inputs = { partitions, state, before, rowsBefore, wallMs }
  const { known, since, unusableSince } = trackStates(inputs, minIsr, evidence.unseen)
  // Not only the ISR: the stall that a dead follower caused is still reported for a poll after the ISR has shrunk.
  const isExempt = (row: number): boolean =>
    isRowOf(canary, row) &&
    (stateOfPartition(partitions, row, reachOf, minIsr, evidence) !== health.fine ||
      listOf(partitions.replicas, row).some((id) => reachOf(id) === reach.down))
  const writes = trackWrites(inputs, known, reachOf, hasIsr, evidence, isExempt)
  return {
    layout: partitions.layout,
    state,
    known,
    since,
    unusableSince,
    ...writes,
    leaderless: counts[health.leaderless] ?? 0,
    unreachableLeader: counts[health.unreachableLeader] ?? 0,
    unjudged,
  }
}

interface TrackingInputs {
  readonly partitions: Partitions
  /** The current state of each partition. */
  readonly state: Uint8Array
  readonly before: PartitionHealth | undefined
  readonly rowsBefore: Int32Array | undefined
  readonly wallMs: number
}

/**
 * Records when each partition entered its state. If the state is unknown now, the previous state is kept, unless the
 * leader is known to run: the outage that was seen has then ended.
 */
function trackStates(
  { partitions, state, before, rowsBefore, wallMs }: TrackingInputs,
  minIsr: MinIsrValues,
  unseen: ReadonlySet<number>,
): Pick<PartitionHealth, 'known' | 'since' | 'unusableSince'> {
  const known = state.slice()
  const since = new Float64Array(state.length).fill(wallMs)
  const unusableSince = since.slice()
  if (before === undefined) return { known, since, unusableSince }
  for (let row = 0; row < state.length; row++) {
    const rowBefore = previousRow(rowsBefore, row)
    const previous = before.known[rowBefore]
    if (previous === undefined) continue
    if (state[row] === health.unjudged && !unseen.has(partitions.leader[row] ?? noLeader)) known[row] = previous
    if (state[row] === health.fine && previous === health.underMinIsr && mayBeUnderMinIsr(partitions, row, minIsr)) {
      known[row] = previous
    }
    if (known[row] === previous) since[row] = before.since[rowBefore] ?? wallMs
    const staysUnusable = isUnusable(known[row]) && isUnusable(previous)
    unusableSince[row] = (staysUnusable ? before.unusableSince[rowBefore] : since[row]) ?? wallMs
  }
  return { known, since, unusableSince }
}

/** Decides which partitions take writes with acks=all, and records when the others stopped. */
function trackWrites(
  { partitions, state, before, rowsBefore, wallMs }: TrackingInputs,
  known: Uint8Array,
  reachOf: ReachOf,
  hasIsr: boolean,
  { stalls, notWriting, refused, fetching, raisedTopics }: WriteEvidence,
  isExempt: (row: number) => boolean,
): Pick<PartitionHealth, 'writes' | 'unwritableSince' | 'waiting' | 'unreachableIsr' | 'blockingFollowers'> {
  const { layout, isr } = partitions
  const writes = new Uint8Array(state.length)
  const unwritableSince = new Float64Array(state.length).fill(Number.NaN)
  const stalledSince = stalledSinceByRow(stalls, layout)
  const blocking = new Set<number>()
  let waiting = 0
  let unreachableIsr = 0
  let isAnyIsrUnknown = !hasIsr && state.length > 0
  for (let row = 0; row < state.length; row++) {
    if (isExempt(row)) continue
    const leader = partitions.leader[row] ?? noLeader
    const stalledAt = stalledSince(row)
    let waitsForFollower = false
    for (let i = isr.starts[row] ?? 0; hasIsr && i < (isr.starts[row + 1] ?? 0); i++) {
      const id = isr.values[i] ?? -1
      const reached = reachOf(id)
      if (reached === reach.unjudged) isAnyIsrUnknown = true
      if (reached !== reach.down || reachOf(leader) !== reach.up) continue
      if (stalledAt === undefined && fetching.has(id)) continue
      waitsForFollower = true
      blocking.add(id)
    }
    if (waitsForFollower) unreachableIsr++
    const failingSince = stalledAt ?? refused?.get(row) ?? notWriting.get(leader)
    const isShort = state[row] === health.underMinIsr && isUnderReplicated(partitions, row)
    if (!isUnusable(state[row]) && (waitsForFollower || isShort || stalledAt !== undefined)) waiting++

    if (isUnusable(state[row])) writes[row] = writeStates.offline
    else if (state[row] === health.underMinIsr) {
      const isOutage = isShort || raisedTopics.has(layout.topics[layout.topicOf[row] ?? -1]?.name ?? '')
      writes[row] = isOutage ? writeStates.rejected : writeStates.never
    } else if (waitsForFollower) writes[row] = writeStates.waiting
    else if (failingSince !== undefined) writes[row] = writeStates.stalled
    else if (state[row] === health.unjudged || rejectsWrites(known[row])) writes[row] = writeStates.unknown
    else continue

    const since = before?.unwritableSince[previousRow(rowsBefore, row)] ?? Number.NaN
    if (writes[row] !== writeStates.unknown)
      unwritableSince[row] = Number.isNaN(since) ? (failingSince ?? wallMs) : since
    else if (rejectsWrites(known[row])) unwritableSince[row] = since
  }
  return {
    writes,
    unwritableSince,
    waiting,
    unreachableIsr: isAnyIsrUnknown && unreachableIsr === 0 ? undefined : unreachableIsr,
    blockingFollowers: [...blocking].sort((a, b) => a - b),
  }
}

/** Whether a partition takes no writes because of a fault. The ledger counts exactly this time. */
export function isUnwritable({ writes, unwritableSince }: PartitionHealth, row: number): boolean {
  return !Number.isNaN(unwritableSince[row] ?? Number.NaN) && writes[row] !== writeStates.never
}

function stalledSinceByRow(stalls: Stalls | undefined, layout: Layout): (row: number) => number | undefined {
  if (stalls?.layout !== layout || stalls.rows.length === 0) return () => undefined
  const since = new Float64Array(layout.partition.length).fill(Number.NaN)
  stalls.rows.forEach((row, i) => (since[row] = stalls.since[i] ?? Number.NaN))
  return (row) => (Number.isNaN(since[row]) ? undefined : since[row])
}

/** Returns -1 for a new partition. */
function previousRow(rowsBefore: Int32Array | undefined, row: number): number {
  return rowsBefore === undefined ? row : (rowsBefore[row] ?? -1)
}

/** Whether a partition is under-replicated and its min.insync.replicas is unknown, so that it may be under min ISR. */
function mayBeUnderMinIsr(partitions: Partitions, row: number, minIsr: MinIsrValues): boolean {
  return isUnderReplicated(partitions, row) && neededInSync(minIsr, partitions, row) <= minIsrUnknown
}

function rejectsWrites(state: number | undefined): boolean {
  return state !== undefined && state >= health.underMinIsr
}

/** Whether clients can neither read nor write a partition in this state. */
export function isUnusable(state: number | undefined): boolean {
  return state !== undefined && state >= health.unreachableLeader
}

/** Returns undefined instead of 0 while the state of some leaders is unknown, because the count may then be too low. */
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

function stateOfPartition(
  partitions: Partitions,
  row: number,
  reachOf: ReachOf,
  minIsr: MinIsrValues,
  { unseen, refused, misrouted }: WriteEvidence,
): number {
  const leader = partitions.leader[row] ?? noLeader
  if (leader === noLeader) return health.leaderless
  if (leader === hiddenLeader) return health.unjudged
  const reached = reachOf(leader)
  if (reached === reach.down || misrouted?.has(leader) === true || refused?.has(row) === true)
    return health.unreachableLeader
  if (reached === reach.unjudged && !unseen.has(leader)) return health.unjudged
  // If min.insync.replicas is unknown (0 or less), the partition counts as healthy.
  if (listLength(partitions.isr, row) < neededInSync(minIsr, partitions, row)) return health.underMinIsr
  return reached === reach.up ? health.fine : health.unjudged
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
