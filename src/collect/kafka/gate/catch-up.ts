/**
 * Tracks which out-of-sync replicas are catching up. Each replica is tracked separately, because only one of a broker's
 * disks may hang.
 *
 * Only a new reading of the offsets changes whether a replica counts as advancing; the passing of time does not. The
 * reason is that a replica that does not advance is a symptom of a hung disk, and a symptom holds back the repeat of an
 * unanswered request. If time alone counted, one lost request for the offsets would cause the symptom, and so prevent
 * its own repeat.
 */
import { mapRows, type BrokerEnds, type Partitions } from '../../../model/facts/topology.ts'
import { listHas } from '../../../model/helpers/int-lists.ts'
import type { View } from '../../../model/view.ts'

/**
 * The bounds of how long a replica may pause and still count as advancing. A throttled replica advances in bursts, and
 * many replicas take turns. So that the symptom does not return after each burst, the allowed pause is twice the
 * longest pause that has ended on the same broker.
 */
const minPauseMs = 60_000
const maxPauseMs = 900_000

interface Replica {
  readonly logEndOffset: number
  /** When that offset was first read, in `mono` ms. */
  readonly since: number
  /** The time from `since` to the latest reading of the same offset. */
  pausedMs: number
  isAdvancing: boolean
}

interface Follower {
  /** Row -> the replica, until it is back in the ISR. */
  replicas: Map<number, Replica>
  allowedPauseMs: number
}

export class CatchUp {
  readonly #followers = new Map<number, Follower>()
  #partitions: Partitions | undefined
  #readAt: number | undefined

  isAdvancing(broker: number, row: number): boolean {
    return this.#followers.get(broker)?.replicas.get(row)?.isAdvancing === true
  }

  /** Call this with every view. */
  observe({ topology, replicas }: View): void {
    const partitions = topology?.value.partitions
    if (partitions === undefined) return
    this.#retainOutOfSync(partitions)
    if (replicas?.value.layout !== partitions.layout || replicas.at.mono === this.#readAt) return
    this.#readAt = replicas.at.mono
    for (const [id, ends] of replicas.value.byBroker) this.#read(id, ends, partitions, replicas.at.mono)
  }

  /**
   * Forgets the replicas that are no longer out of sync, and renumbers the rows after topics were created or deleted.
   */
  #retainOutOfSync(partitions: Partitions): void {
    const before = this.#partitions ?? partitions
    this.#partitions = partitions
    if (before === partitions || this.#followers.size === 0) return
    const rowsNow = mapRows(partitions.layout, before.layout)
    for (const [id, follower] of this.#followers) {
      const kept = new Map<number, Replica>()
      for (const [rowBefore, replica] of follower.replicas) {
        const row = rowsNow[rowBefore] ?? -1
        if (row >= 0 && isOutOfSync(partitions, row, id)) kept.set(row, replica)
      }
      follower.replicas = kept
      if (kept.size === 0) this.#followers.delete(id)
    }
  }

  #read(id: number, ends: BrokerEnds, partitions: Partitions, now: number): void {
    const follower: Follower = this.#followers.get(id) ?? { replicas: new Map(), allowedPauseMs: minPauseMs }
    for (let i = 0; i < ends.rows.length; i++) {
      const row = ends.rows[i] ?? -1
      const logEndOffset = ends.logEndOffset[i] ?? Number.NaN
      if (logEndOffset >= 0 && isOutOfSync(partitions, row, id)) follow(follower, row, logEndOffset, now)
    }
    if (follower.replicas.size > 0) this.#followers.set(id, follower)
  }
}

function follow(follower: Follower, row: number, logEndOffset: number, now: number): void {
  const last = follower.replicas.get(row)
  if (last?.logEndOffset === logEndOffset) {
    last.pausedMs = now - last.since
    last.isAdvancing &&= last.pausedMs < follower.allowedPauseMs
    return
  }
  // A lower log end offset is a truncation, which does not change whether the replica counts as advancing.
  const isAdvancing = last !== undefined && (last.isAdvancing || logEndOffset > last.logEndOffset)
  follower.replicas.set(row, { logEndOffset, since: now, pausedMs: 0, isAdvancing })
  follower.allowedPauseMs = Math.min(maxPauseMs, Math.max(follower.allowedPauseMs, 2 * (last?.pausedMs ?? 0)))
}

function isOutOfSync({ replicas, isr }: Partitions, row: number, id: number): boolean {
  return !listHas(isr, row, id) && listHas(replicas, row, id)
}
