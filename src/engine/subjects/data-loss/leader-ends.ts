/**
 * Remembers the last offsets of each partition's leader. The data loss of an unclean election is measured against them.
 */
import type { View, FactName, Observed } from '../../../model/view.ts'
import { noLeader, type BrokerEnds, type Offsets } from '../../../model/facts/topology.ts'
import { listHas } from '../../../model/helpers/int-lists.ts'
import type { PartitionMemory } from '../partitions/partition-memory.ts'

/** The last offsets that each partition's leader reported, as arrays by partition. Kept after the leader fails. */
export interface LeaderEnds {
  /** The leader's log end offset, or its high watermark if only that is known. NaN: neither is known. */
  readonly end: Float64Array
  /** The high watermark. Every in-sync replica has the records below it. */
  readonly committed: Float64Array
  /** The leader epoch in which `end` was reported. */
  readonly epoch: Int32Array
}

/** `rowsBefore` gives each partition's previous index, or -1 for a new partition. undefined: nothing changed. */
export function nextLeaderEnds(
  before: LeaderEnds | undefined,
  last: PartitionMemory | undefined,
  now: PartitionMemory | undefined,
  rowsBefore: Int32Array | undefined,
  view: View,
  arrived: FactName,
): LeaderEnds | undefined {
  if (now === undefined) return undefined
  const kept = before && last && rowsBefore ? keptEnds(before, last, now, rowsBefore) : before
  const known = kept ?? noEnds(now)
  const hasNewOffsets = (arrived === 'offsets' || arrived === 'replicas') && view[arrived]?.value.layout === now.layout
  return hasNewOffsets ? withReportedEnds(known, now, view, arrived) : known
}

function noEnds({ layout }: PartitionMemory): LeaderEnds {
  const { length } = layout.partition
  const unknown = (): Float64Array => new Float64Array(length).fill(Number.NaN)
  return { end: unknown(), committed: unknown(), epoch: new Int32Array(length).fill(-1) }
}

/**
 * Carries the offsets over to a new topology. A leader from outside the ISR may have a shorter log than its
 * predecessor, so its offsets start out unknown.
 */
function keptEnds(
  before: LeaderEnds,
  previous: PartitionMemory,
  now: PartitionMemory,
  rowsBefore: Int32Array,
): LeaderEnds {
  const kept = noEnds(now)
  rowsBefore.forEach((rowBefore, row) => {
    if (rowBefore < 0) return
    const leader = now.lastLeader[row] ?? noLeader
    const isSame = previous.lastLeader[rowBefore] === leader
    if (!isSame && !listHas(previous.lastNonEmptyIsr, rowBefore, leader)) return
    const committed = before.committed[rowBefore] ?? Number.NaN
    kept.committed[row] = committed
    kept.end[row] = isSame ? (before.end[rowBefore] ?? Number.NaN) : committed
    kept.epoch[row] = before.epoch[rowBefore] ?? -1
  })
  return kept
}

function withReportedEnds(before: LeaderEnds, memory: PartitionMemory, view: View, arrived: FactName): LeaderEnds {
  const { offsets, replicas } = view
  if (arrived === 'replicas' && replicas?.value.byBroker.size === 0) return before
  const next = { end: before.end.slice(), committed: before.committed.slice(), epoch: before.epoch.slice() }
  if (arrived === 'replicas') {
    for (const [id, ends] of replicas?.value.byBroker ?? []) takeLogEnds(next, memory, id, ends)
  } else if (offsets !== undefined) takeHighWatermarks(next, memory, offsets)
  return next
}

function takeLogEnds(next: LeaderEnds, memory: PartitionMemory, id: number, { rows, logEndOffset }: BrokerEnds): void {
  for (let i = 0; i < rows.length; i++) {
    const row = rows[i] ?? -1
    const offset = logEndOffset[i] ?? Number.NaN
    if (memory.leader[row] === id && !Number.isNaN(offset)) takeEnd(next, memory, row, offset)
  }
}

function takeHighWatermarks(next: LeaderEnds, memory: PartitionMemory, { value, at }: Observed<Offsets>): void {
  const { leader } = memory
  const { latest, answeredBy, observedAt } = value
  for (let row = 0; row < latest.length; row++) {
    const offset = latest[row] ?? Number.NaN
    const isNew = (observedAt[row] ?? -Infinity) >= at.mono
    if (!isNew || Number.isNaN(offset) || leader[row] === noLeader || answeredBy[row] !== leader[row]) continue
    next.committed[row] = offset
    takeEnd(next, memory, row, offset)
  }
}

function takeEnd(next: LeaderEnds, { epoch }: PartitionMemory, row: number, offset: number): void {
  const now = epoch[row] ?? -1
  // Keep the larger offset within one leader epoch, because the log only grows then. In a later epoch take the new
  // offset, because the log may be shorter.
  const isSameLog = now >= 0 && next.epoch[row] === now
  next.end[row] = isSameLog ? Math.max(offset, next.end[row] ?? offset) : offset
  next.epoch[row] = now
}
