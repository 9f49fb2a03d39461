/**
 * Tracks how far each replica's log is known to match the leader's log. For each replica it stores the last leader
 * epoch in which the logs matched, and the end offset of that epoch. Offsets in the two logs are comparable only up to
 * that offset. Beyond it, the replica may have copied newer records, or may have old records that no later leader has.
 */
import { listHas } from '../../../model/helpers/int-lists.ts'
import { replicaLogEndOf, noLeader, type Partitions, type ReplicaEnds } from '../../../model/facts/topology.ts'
import { noEpoch } from './watermarks.ts'

/** What has happened to a replica's log since the last epoch in which it matched the leader's log. */
export const replicaStates = {
  /**
   * It is unknown whether the replica's log matches the leader's. `epoch` is then only an epoch whose end offset
   * truncation.ts should query.
   */
  unknown: 0,
  /** The replica's log is unchanged since `epoch`, because its broker was down whenever a later epoch had a leader. */
  unchanged: 1,
  /** The replica has run during a later epoch, and may have fetched records. */
  mayHaveFetched: 2,
} as const

/**
 * A special value of `endOffset`. It means that the leader cannot report where the epoch ends, so the query is not
 * repeated.
 */
export const unavailableEnd = -1

/** Arrays with one entry per replica, in the order of `Partitions.replicas.values`. An index into them is a "slot". */
export interface ReplicaEpochs {
  readonly epoch: Int32Array
  /** The offset at which `epoch` ends in the leader's log. NaN: not queried yet, or the epoch is still current. */
  readonly endOffset: Float64Array
  /**
   * The leader epoch of the last record below `endOffset`. It may be lower than `epoch`. Valid only if `endOffset` is
   * known.
   */
  readonly lastEpoch: Int32Array
  readonly state: Uint8Array
}

/** The part of a topology that `ReplicaEpochs` depends on. The state file stores only this part. */
export type EpochPlacement = Pick<Partitions, 'layout' | 'leader' | 'leaderEpoch' | 'replicas'>

export function noReplicaEpochs(slots: number): ReplicaEpochs {
  return {
    epoch: new Int32Array(slots).fill(noEpoch),
    endOffset: new Float64Array(slots).fill(Number.NaN),
    lastEpoch: new Int32Array(slots).fill(noEpoch),
    state: new Uint8Array(slots),
  }
}

export function copyReplicaEpochs({ epoch, endOffset, lastEpoch, state }: ReplicaEpochs): ReplicaEpochs {
  return { epoch: epoch.slice(), endOffset: endOffset.slice(), lastEpoch: lastEpoch.slice(), state: state.slice() }
}

/**
 * The array index (slot) of a partition's first replica. The partition's slots run from `firstSlot(row)` up to
 * `firstSlot(row + 1)`. Loops over all partitions use this instead of `forEachSlot`, which would allocate a closure per
 * partition.
 */
export function firstSlot({ replicas }: EpochPlacement, row: number): number {
  return replicas.starts[row] ?? 0
}

export function forEachSlot(
  { replicas }: EpochPlacement,
  row: number,
  visit: (slot: number, broker: number) => void,
): void {
  const end = replicas.starts[row + 1] ?? 0
  for (let slot = replicas.starts[row] ?? 0; slot < end; slot++) visit(slot, replicas.values[slot] ?? -1)
}

/** Returns -1 if the broker has no replica of the partition. */
export function slotOf({ replicas }: EpochPlacement, row: number, broker: number): number {
  const end = replicas.starts[row + 1] ?? 0
  for (let slot = replicas.starts[row] ?? 0; slot < end; slot++) if (replicas.values[slot] === broker) return slot
  return -1
}

function setReplica(draft: ReplicaEpochs, slot: number, epoch: number, state: number): void {
  draft.epoch[slot] = epoch
  draft.endOffset[slot] = Number.NaN
  draft.state[slot] = state
}

/** Carries the replica epochs over to a new topology. `rowsBefore` has -1 for a new partition. */
export function alignReplicaEpochs(
  before: ReplicaEpochs,
  last: EpochPlacement,
  now: EpochPlacement,
  rowsBefore: Int32Array,
): ReplicaEpochs {
  const next = noReplicaEpochs(now.replicas.values.length)
  rowsBefore.forEach((rowBefore, row) => {
    if (rowBefore < 0) return
    const lastEpoch = last.leaderEpoch[rowBefore] ?? noEpoch
    const epoch = now.leaderEpoch[row] ?? noEpoch
    const leader = now.leader[row] ?? noLeader
    // An ISR change may start a new epoch with the same leader, and therefore with the same log.
    const isSameLog = leader >= 0 && leader === last.leader[rowBefore] && epoch === lastEpoch + 1
    const hadUnobservedLeader = leader === noLeader && last.leader[rowBefore] === noLeader && epoch > lastEpoch
    for (let slot = firstSlot(now, row); slot < firstSlot(now, row + 1); slot++) {
      const broker = now.replicas.values[slot] ?? -1
      const slotBefore = slotOf(last, rowBefore, broker)
      if (slotBefore < 0) continue
      next.epoch[slot] = before.epoch[slotBefore] ?? noEpoch
      next.endOffset[slot] = before.endOffset[slotBefore] ?? Number.NaN
      next.lastEpoch[slot] = before.lastEpoch[slotBefore] ?? noEpoch
      next.state[slot] = before.state[slotBefore] ?? replicaStates.unknown
      if (next.state[slot] !== replicaStates.unchanged) continue
      if (isSameLog && next.epoch[slot] === lastEpoch) setReplica(next, slot, epoch, replicaStates.unchanged)
      else if (hadUnobservedLeader) next.state[slot] = replicaStates.mayHaveFetched
    }
  })
  return next
}

export interface Following {
  readonly partitions: Partitions
  /**
   * Whether the leader's log in this epoch has been checked for truncation. The replicas must keep their old epochs
   * until that check is done.
   */
  readonly isChecked: (row: number, epoch: number) => boolean
  readonly isDown: (broker: number) => boolean
  /** Whether a broker is down and unregistered, so that it certainly does not fetch. */
  readonly isGone: (broker: number) => boolean
}

/**
 * Records that each running ISR member matches the leader's log in the current epoch. That is safe to assume, because a
 * follower truncates its log as soon as it learns of a new leader.
 */
export function followLeaders(before: ReplicaEpochs, following: Following): ReplicaEpochs {
  const { partitions, isChecked, isDown, isGone } = following
  const next = copyReplicaEpochs(before)
  partitions.leader.forEach((leader, row) => {
    const epoch = partitions.leaderEpoch[row] ?? noEpoch
    if (leader === noLeader || epoch < 0) return
    const isLed = !isDown(leader) && isChecked(row, epoch)
    for (let slot = firstSlot(partitions, row); slot < firstSlot(partitions, row + 1); slot++) {
      const broker = partitions.replicas.values[slot] ?? -1
      const known = next.epoch[slot] ?? noEpoch
      if (known >= epoch) continue
      // Epoch 0 has had only one leader, so no replica can have diverged.
      const isPrefix = epoch === 0 || (isLed && !isDown(broker) && listHas(partitions.isr, row, broker))
      if (isPrefix) setReplica(next, slot, epoch, replicaStates.unchanged)
      else if (known === noEpoch && isLed) setReplica(next, slot, epoch - 1, replicaStates.unknown)
      else if (next.state[slot] === replicaStates.unchanged && !isGone(broker)) {
        next.state[slot] = replicaStates.mayHaveFetched
      }
    }
  })
  return next
}

/** One poll of the `replicas` source, together with the topology that was current when the response arrived. */
export interface ReplicaPoll {
  readonly ends: ReplicaEnds
  readonly partitions: Partitions
}

/**
 * Finds out-of-sync replicas that are fetching, and records that their logs match the leader's in the current epoch. A
 * replica is fetching if its log end offset changed between two polls within that epoch.
 */
export function followFetches(
  before: ReplicaEpochs,
  last: ReplicaPoll,
  { ends, partitions }: ReplicaPoll,
  isChecked: Following['isChecked'],
): ReplicaEpochs {
  if (last.ends.layout !== ends.layout || ends.byBroker.size === 0) return before
  let next = before
  for (const [broker, { rows, logEndOffset }] of ends.byBroker) {
    for (let i = 0; i < rows.length; i++) {
      const row = rows[i] ?? -1
      const epoch = partitions.leaderEpoch[row] ?? noEpoch
      const slot = slotOf(partitions, row, broker)
      if (slot < 0 || (next.epoch[slot] ?? noEpoch) >= epoch) continue
      const endBefore = replicaLogEndOf(last.ends, broker, row)
      const hasMoved = Math.abs((logEndOffset[i] ?? Number.NaN) - endBefore) > 0
      const isSameEpoch = partitions.leader[row] !== noLeader && last.partitions.leaderEpoch[row] === epoch
      if (!hasMoved || !isSameEpoch || !isChecked(row, epoch)) continue
      if (next === before) next = copyReplicaEpochs(before)
      setReplica(next, slot, epoch, replicaStates.unchanged)
    }
  }
  return next
}

/**
 * The offset up to which a replica's log matches the log of the leader in `leaderEpoch`, or undefined if unknown.
 * `logEnd` is the replica's log end offset. The result may be beyond that leader's last known log end.
 */
export function commonEnd(
  epochs: ReplicaEpochs,
  slot: number,
  logEnd: number,
  leaderEpoch: number,
): number | undefined {
  const state = epochs.state[slot] ?? replicaStates.unknown
  const endOffset = epochs.endOffset[slot] ?? Number.NaN
  if (state === replicaStates.unknown) return undefined
  if (Number.isNaN(endOffset)) return (epochs.epoch[slot] ?? noEpoch) >= leaderEpoch ? logEnd : undefined
  if (endOffset === unavailableEnd) return undefined
  if (logEnd <= endOffset) return logEnd
  return state === replicaStates.unchanged ? endOffset : undefined
}
