/** Finds the partitions under min ISR that have enough replicas on running brokers. */
import { listHas } from '../../../model/helpers/int-lists.ts'
import { neededInSync } from '../../subjects/partitions/min-isr.ts'
import type { Situation } from '../../situation.ts'
import { affectedRows } from './faults.ts'

/** The number of these partitions, and the running followers that they wait for. */
export function awaitingCatchUp(situation: Situation): { partitions: number; followers: readonly number[] } {
  const [known, isAffected] = [situation.history.partitions, affectedRows(situation, 'under_min_isr')]
  if (known === undefined || isAffected === undefined) return { partitions: 0, followers: [] }
  const { replicas, isr, layout } = known.partitions
  const followers = new Set<number>()
  let partitions = 0
  for (let row = 0; row < layout.partition.length; row++) {
    if (!isAffected(row)) continue
    // A plain loop, because filtering typed arrays is slow, and every partition may be affected.
    let running = 0
    const behind: number[] = []
    for (let i = replicas.starts[row] ?? 0; i < (replicas.starts[row + 1] ?? 0); i++) {
      const id = replicas.values[i] ?? -1
      if (situation.judgement.brokers.get(id)?.state !== 'up') continue
      running++
      if (!listHas(isr, row, id)) behind.push(id)
    }
    if (behind.length === 0 || running < neededInSync(known.minIsr, known.partitions, row)) continue
    partitions++
    for (const id of behind) followers.add(id)
  }
  return { partitions, followers: [...followers].sort((a, b) => a - b) }
}

/**
 * The brokers in `ids` that have a replica of an affected partition, or all of `ids` if the partitions are not known.
 */
export function withReplicaIn(
  { history }: Situation,
  ids: readonly number[],
  isAffected?: (row: number) => boolean,
): readonly number[] {
  const { leader, replicas } = history.partitions?.partitions ?? {}
  if (leader === undefined || replicas === undefined || isAffected === undefined) return ids
  const notFound = new Set<number | undefined>(ids)
  for (let row = 0; row < leader.length && notFound.size > 0; row++) {
    if (!isAffected(row)) continue
    for (let i = replicas.starts[row] ?? 0; i < (replicas.starts[row + 1] ?? 0); i++)
      notFound.delete(replicas.values[i])
  }
  return ids.filter((id) => !notFound.has(id))
}
