/** Indexes the partitions by leader, so that a question about one leader does not scan all partitions. */
import { memoize } from '../../../model/helpers/memoize.ts'
import type { Partitions } from '../../../model/facts/topology.ts'

const rowsByLeader = memoize(({ leader }: Partitions): ReadonlyMap<number, readonly number[]> => {
  const index = new Map<number, number[]>()
  leader.forEach((id, row) => {
    index.getOrInsertComputed(id, () => []).push(row)
  })
  return index
})

/** The rows of the partitions that a broker leads, in ascending order. */
export function rowsLedBy(partitions: Partitions, leader: number): readonly number[] {
  return rowsByLeader(partitions).get(leader) ?? []
}
