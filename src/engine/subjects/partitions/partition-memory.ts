/**
 * Keeps the last known leader, leader epoch and ISR of each partition. The newest topology is not enough, for two
 * reasons. Kafka's metadata drops the leader and ISR of an offline partition, and a lagging broker may report an older
 * leader epoch.
 */
import { listLength, pickLists, type IntLists } from '../../../model/helpers/int-lists.ts'
import type { Layout, Partitions } from '../../../model/facts/topology.ts'

/**
 * The last known state of each partition, as arrays in the partition order of `layout`. Metadata with an older leader
 * epoch is ignored, because it comes from a broker that lags or is cut off.
 */
export interface PartitionMemory {
  readonly layout: Layout
  /** The newest leader epoch, or -1 if the metadata has none. `leader` and `isr` belong to this epoch. */
  readonly epoch: Int32Array
  readonly leader: Int32Array
  readonly isr: IntLists
  /** The partition's most recent leader, kept while it is leaderless. -1 if no leader is known. */
  readonly lastLeader: Int32Array
  /** The last non-empty ISR. */
  readonly lastNonEmptyIsr: IntLists
  /** Partition index -> the time (`mono` ms) at which the metadata began to report an older leader epoch. */
  readonly outdatedSince: ReadonlyMap<number, number>
}

/**
 * How long metadata with an older leader epoch is ignored. A broker lags only briefly, so an epoch that stays lower for
 * this long means that the topic was recreated under the same name.
 */
const outdatedForMs = 60_000

/** Whether the new metadata of a partition is older than its known state. */
export function isOlderRow(
  memory: PartitionMemory,
  rowBefore: number,
  { leaderEpoch }: Partitions,
  row: number,
  nowMs: number,
): boolean {
  const epoch = leaderEpoch[row] ?? -1
  if (epoch < 0 || epoch >= (memory.epoch[rowBefore] ?? -1)) return false
  return nowMs - (memory.outdatedSince.get(rowBefore) ?? nowMs) < outdatedForMs
}

/** `rowsBefore` gives each partition's index in `before`, or -1 for a new partition. `nowMs` is `mono` time. */
export function nextPartitionMemory(
  before: PartitionMemory | undefined,
  rowsBefore: Int32Array | undefined,
  now: Partitions,
  nowMs: number,
): PartitionMemory {
  const { layout } = now
  const { length } = now.leader
  if (before === undefined || rowsBefore === undefined) {
    const { leader, leaderEpoch: epoch, isr } = now
    return { layout, epoch, leader, isr, lastLeader: leader, lastNonEmptyIsr: isr, outdatedSince: new Map() }
  }
  const epoch = Int32Array.from(now.leaderEpoch)
  const leader = Int32Array.from(now.leader)
  const lastLeader = Int32Array.from(now.leader)
  const outdatedSince = new Map<number, number>()
  // Rebuilding the ISR lists is expensive. Do it only in the rare case that some partition keeps its old ISR.
  const keepIsr: number[] = []
  const keepFilled: number[] = []
  for (let row = 0; row < length; row++) {
    const rowBefore = rowsBefore[row] ?? -1
    if (rowBefore < 0) continue
    const outdated = isOlderRow(before, rowBefore, now, row, nowMs)
    if (outdated) {
      outdatedSince.set(row, before.outdatedSince.get(rowBefore) ?? nowMs)
      epoch[row] = before.epoch[rowBefore] ?? -1
      leader[row] = before.leader[rowBefore] ?? -1
      keepIsr.push(row)
    }
    if (outdated || (leader[row] ?? -1) < 0) lastLeader[row] = before.lastLeader[rowBefore] ?? -1
    if (outdated || listLength(now.isr, row) === 0) keepFilled.push(row)
  }
  return {
    layout,
    epoch,
    leader,
    isr: patched(now.isr, before.isr, keepIsr, rowsBefore),
    lastLeader,
    lastNonEmptyIsr: patched(now.isr, before.lastNonEmptyIsr, keepFilled, rowsBefore),
    outdatedSince,
  }
}

/** Returns `lists`, with the previous values restored for the partitions in `kept`. */
function patched(lists: IntLists, before: IntLists, kept: readonly number[], rowsBefore: Int32Array): IntLists {
  if (kept.length === 0) return lists
  const from = new Int32Array(rowsBefore.length)
  const rows = Int32Array.from(rowsBefore.keys())
  for (const row of kept) {
    from[row] = 1
    rows[row] = rowsBefore[row] ?? -1
  }
  return pickLists([lists, before], from, rows)
}
