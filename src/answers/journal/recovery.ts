/**
 * Keeps the end of one fault from reading like the end of the outage. Partitions that have a leader again, or are no
 * longer stalled, may still reject every write.
 */
import type { State } from '../../engine/store.ts'
import { areWritesProven } from '../../engine/tracking/failovers/recovery-proofs.ts'
import { wouldShowOutage } from '../../engine/tracking/fault-ends.ts'
import { countFailingWrites } from '../../engine/questions/partitions/affected.ts'
import { entry, type Entry } from './kinds.ts'

export class RecoveryEntries {
  /**
   * When writes were last seen failing (`mono` ms). It is set when an entry reports that writes still fail, and cleared
   * when an entry reports that they succeed.
   */
  #failingAt: number | undefined

  /**
   * Adds the number of partitions that still take no writes to each entry that ends a fault. Appends
   * `partitions_writable` once all of them take writes.
   */
  qualify(entries: readonly Entry[], state: State): readonly Entry[] {
    if (this.#failingAt === undefined && !entries.some(endsAFault)) return entries
    const unwritable = countFailingWrites(state)
    if (unwritable === undefined) return entries
    if (unwritable > 0) {
      this.#failingAt = state.at.mono
      return entries.map((found) => (endsAFault(found) ? { ...found, fields: { ...found.fields, unwritable } } : found))
    }
    if (this.#failingAt === undefined || !wouldShowOutage(state) || !areWritesProven(state, this.#failingAt))
      return entries
    this.#failingAt = undefined
    return [...entries, entry('partitions_writable', {})]
  }
}

function endsAFault({ kind }: Entry): boolean {
  return kind === 'partitions_available' || kind === 'writes_resumed'
}
