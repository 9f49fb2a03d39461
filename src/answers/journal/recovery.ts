/**
 * Keeps the end of one fault from reading like the end of the outage. Partitions that have a leader again, or are no
 * longer stalled, may still reject every write.
 */
import type { State } from '../../engine/store.ts'
import { wouldShowOutage } from '../../engine/tracking/fault-ends.ts'
import { countFailingWrites } from '../../engine/questions/partitions/affected.ts'
import { entry, type Entry } from './kinds.ts'

export class RecoveryEntries {
  /** An entry has said that writes still fail, and none has said yet that they succeed. */
  #areWritesFailing = false

  /** Adds the number of partitions that still take no writes to such entries, and an entry once all take writes. */
  qualify(entries: readonly Entry[], state: State): readonly Entry[] {
    if (!this.#areWritesFailing && !entries.some(endsAFault)) return entries
    const unwritable = countFailingWrites(state)
    if (unwritable === undefined || (unwritable === 0 && !(this.#areWritesFailing && wouldShowOutage(state))))
      return entries
    this.#areWritesFailing = unwritable > 0
    if (unwritable === 0) return [...entries, entry('partitions_writable', {})]
    return entries.map((found) => (endsAFault(found) ? { ...found, fields: { ...found.fields, unwritable } } : found))
  }
}

function endsAFault({ kind }: Entry): boolean {
  return kind === 'partitions_available' || kind === 'writes_resumed'
}
