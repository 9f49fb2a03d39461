/** Looks up the log end offset of a single replica. */
import { memoize } from '../../../model/helpers/memoize.ts'
import type { Situation } from '../../situation.ts'

/** NaN if the replica was not asked, or reported none. */
export function replicaEndOf({ view, judgement }: Situation, broker: number, row: number): number {
  const polled = view.replicas?.value
  const ends = polled?.layout === judgement.partitions?.layout ? polled?.byBroker.get(broker) : undefined
  return ends?.logEndOffset[indexesOf(ends.rows).get(row) ?? -1] ?? Number.NaN
}

const indexesOf = memoize(
  (rows: Int32Array): ReadonlyMap<number, number> => new Map(Array.from(rows, (row, i) => [row, i])),
)
