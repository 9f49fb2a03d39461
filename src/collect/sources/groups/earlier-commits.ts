/**
 * Finds each committed offset in the arrays of the previous poll. Their indexes (rows) differ from the current ones
 * once a group or a topic has come or gone.
 */
import type { Commits, GroupLayout } from '../../../model/facts/groups.ts'
import { mapRows } from '../../../model/facts/topology.ts'

export type PolledCommits = Pick<Commits, 'layout' | 'committed'>

/**
 * For each row of `now`, the offset that the same group had committed in the same partition in the poll `before`. NaN
 * if that poll saw none.
 */
export function earlierCommits(before: PolledCommits | undefined, now: PolledCommits): Float64Array {
  if (before?.layout === now.layout) return before.committed
  const earlier = new Float64Array(now.committed.length).fill(Number.NaN)
  if (before === undefined) return earlier
  earlierRows(before.layout, now.layout).forEach((old, row) => {
    if (old >= 0) earlier[row] = before.committed[old] ?? Number.NaN
  })
  return earlier
}

/** For each row of `to`, the row of the same group and partition in `from`, or -1. */
export function earlierRows(from: GroupLayout, to: GroupLayout): Int32Array {
  if (from === to) return to.groupOf.map((_, row) => row)
  const earlier = new Int32Array(to.groupOf.length).fill(-1)
  const partitionsBefore = mapRows(from.partitions, to.partitions)
  // Both layouts are sorted by group id, and then by partition.
  for (let row = 0, old = 0; row < earlier.length; row++) {
    const id = to.ids[to.groupOf[row] ?? -1] ?? ''
    const partition = partitionsBefore[to.partitionOf[row] ?? -1] ?? -1
    for (; old < from.groupOf.length; old++) {
      const oldId = from.ids[from.groupOf[old] ?? -1] ?? ''
      const oldPartition = from.partitionOf[old] ?? -1
      if (oldId === id && oldPartition === partition) earlier[row] = old
      if (oldId === id ? oldPartition >= partition : oldId > id) break
    }
  }
  return earlier
}
