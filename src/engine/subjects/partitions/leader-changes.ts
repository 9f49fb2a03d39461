/**
 * Counts leader changes and ISR changes by comparing consecutive topologies, and decides the reason for each leader
 * change: a failover, a preferred leader election or an unclean election.
 */
import { listHas, listOf, type IntLists } from '../../../model/helpers/int-lists.ts'
import { noLeader, type Partitions } from '../../../model/facts/topology.ts'
import type { Eligible } from './elr.ts'
import { isOlderRow, type PartitionMemory } from './partition-memory.ts'

/** Totals since the exporter started. Changes that are undone between two polls are not seen. */
export interface Movements {
  readonly leaderChanges: Readonly<Record<LeaderChangeReason, number>>
  /** How often the ISR of a partition lost a member, and how often it gained one. */
  readonly isrShrinks: number
  readonly isrExpands: number
}

export const noMovements: Movements = {
  leaderChanges: { failover: 0, preferred: 0, unclean: 0, other: 0 },
  isrShrinks: 0,
  isrExpands: 0,
}

interface TopologyChange {
  /** The state of the partitions before the change. */
  readonly memory: PartitionMemory
  readonly now: Partitions
  /** For each partition of `now`, its index in `memory`, or -1 for a new partition. */
  readonly rows: Int32Array
  /** Milliseconds between the two polls. */
  readonly ageMs: number
  /** `mono` ms. */
  readonly atMs: number
  /** The eligible leader replicas of the partition at this index in `memory`, or undefined if they are unknown. */
  readonly eligible: (row: number) => Eligible | undefined
  /** Whether a broker responds and is registered. */
  readonly isUp: (broker: number) => boolean
  /** False for a partition of `now` whose ISR only names its leader. */
  readonly hasIsr?: (row: number) => boolean
}

/**
 * Counts the leader changes and ISR changes between two topologies. `onUnclean` is called for each partition that had
 * an unclean leader election.
 */
export function countMovements(
  before: Movements,
  change: TopologyChange,
  onUnclean: (row: number) => void = () => undefined,
): Movements {
  const { now, rows, memory } = change
  const leaderChanges = { ...before.leaderChanges }
  let { isrShrinks, isrExpands } = before
  for (let row = 0; row < rows.length; row++) {
    const rowBefore = rows[row] ?? -1
    if (rowBefore < 0 || isOlderRow(memory, rowBefore, now, row, change.atMs)) continue
    const hasIsr = change.hasIsr?.(row) !== false
    if (hasIsr && someMissing(memory.isr, rowBefore, now.isr, row)) isrShrinks++
    if (hasIsr && someMissing(now.isr, row, memory.isr, rowBefore)) isrExpands++
    const cause = leaderChangeAt(change, rowBefore, row)
    if (cause !== undefined) leaderChanges[cause]++
    if (cause === 'unclean') onUnclean(row)
  }
  return { leaderChanges, isrShrinks, isrExpands }
}

/** The reason why a partition has a new leader. Returns undefined unless the leader has certainly changed. */
function leaderChangeAt(change: TopologyChange, rowBefore: number, row: number): LeaderChangeReason | undefined {
  const { now, memory } = change
  const from = memory.lastLeader[rowBefore] ?? -1
  const to = now.leader[row] ?? -1
  if (to < 0 || from === to) return undefined
  const previousEpoch = memory.epoch[rowBefore] ?? -1
  const epoch = now.leaderEpoch[row] ?? -1
  // Count no change unless the leader epoch is newer, because every election starts a new epoch. A different leader
  // without a newer epoch only means that the brokers disagree.
  if (epoch >= 0 && epoch <= previousEpoch) return undefined
  const cause = reasonAt(change, rowBefore, row)
  // If the previous leader is unknown, the new leader may be the same broker. So count the change only if the election
  // was unclean.
  return from >= 0 || (cause === 'unclean' && memory.leader[rowBefore] === noLeader) ? cause : undefined
}

function reasonAt(
  { now, memory, ageMs, eligible, isUp }: TopologyChange,
  rowBefore: number,
  row: number,
): LeaderChangeReason {
  const before = memory.lastLeader[rowBefore] ?? -1
  const elr = eligible(rowBefore)
  return reasonOf({
    before: before < 0 ? (listOf(memory.lastNonEmptyIsr, rowBefore)[0] ?? -1) : before,
    after: now.leader[row] ?? -1,
    replicas: listOf(now.replicas, row),
    isr: listOf(now.isr, row),
    lastIsr: listOf(memory.lastNonEmptyIsr, rowBefore),
    elr: elr?.ids,
    wasLeaderless: memory.leader[rowBefore] === noLeader,
    beforeIsUp: isUp(before),
    ageMs: Math.max(ageMs, elr?.ageMs ?? 0),
    isNextEpoch: (memory.epoch[rowBefore] ?? -1) >= 0 && now.leaderEpoch[row] === (memory.epoch[rowBefore] ?? -1) + 1,
  })
}

/** Whether the partition's broker list in `a` contains a broker that is missing from its list in `b`. */
function someMissing(a: IntLists, rowA: number, b: IntLists, rowB: number): boolean {
  const end = a.starts[rowA + 1] ?? 0
  for (let i = a.starts[rowA] ?? 0; i < end; i++) if (!listHas(b, rowB, a.values[i] ?? -1)) return true
  return false
}

/** The reasons for a leader change. These are the values of the label `reason`. */
export const leaderChangeReasons = ['failover', 'preferred', 'unclean', 'other'] as const

export type LeaderChangeReason = (typeof leaderChangeReasons)[number]

type Ids = readonly number[] | Int32Array

/** A partition whose leader has changed. */
export interface LeaderChange {
  readonly before: number
  readonly after: number
  /** The current replicas. The first one is the preferred leader. */
  readonly replicas: Ids
  readonly isr: Ids
  /** The last non-empty ISR before the change. */
  readonly lastIsr: Ids
  /** The eligible leader replicas (KIP-966). Empty in ZooKeeper mode, and undefined if unknown. */
  readonly elr: Ids | undefined
  readonly wasLeaderless: boolean
  /** The previous leader responds and is registered. */
  readonly beforeIsUp: boolean
  /**
   * The age of the data that the change is compared with, in ms. This is the time between the two topologies, or the
   * age of the ELR if that is greater.
   */
  readonly ageMs: number
  /**
   * The leader epoch rose by exactly 1. For a partition that was leaderless, this proves that no replica joined the ISR
   * between the two polls.
   */
  readonly isNextEpoch: boolean
}

/**
 * If two polls are further apart than this, a new leader from outside the old ISR does not prove an unclean election.
 * That broker may have joined the ISR between the polls.
 */
const uncleanWithinMs = 1_000

const rules: readonly (readonly [LeaderChangeReason, (change: LeaderChange) => boolean])[] = [
  // A reassignment has removed the old leader's replica.
  ['other', ({ before, replicas }) => !replicas.includes(before)],
  ['unclean', isUnclean],
  // A controlled shutdown is also a failover: the old leader still responds, but has left the ISR.
  ['failover', ({ before, isr, wasLeaderless, beforeIsUp }) => wasLeaderless || !beforeIsUp || !isr.includes(before)],
  ['preferred', ({ after, replicas }) => replicas[0] === after],
]

/** The first matching rule gives the reason. If no rule matches, the reason is `other`. */
export function reasonOf(change: LeaderChange): LeaderChangeReason {
  return rules.find(([, matches]) => matches(change))?.[0] ?? 'other'
}

/** Whether the new leader may lack acknowledged records. */
function isUnclean({ after, isr, lastIsr, elr, ageMs, wasLeaderless, isNextEpoch }: LeaderChange): boolean {
  if (ageMs > uncleanWithinMs && !(wasLeaderless && isNextEpoch)) return false
  // An unclean election starts a new ISR. So if a member of the old ISR is still in sync, the election was clean.
  const isSameIsr = lastIsr.some((id: number) => isr.includes(id))
  return elr !== undefined && !isSameIsr && !lastIsr.includes(after) && !elr.includes(after)
}
