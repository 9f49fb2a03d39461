/** Finds the partitions under min ISR that have enough replicas on running brokers. */
import { listHas, listOf } from '../../model/int-lists.ts'
import { neededInSync } from '../partitions/min-isr.ts'
import type { Situation } from '../situation.ts'
import { affectedRows } from './faults.ts'

/** Their number, and the running brokers that they wait for. */
export function awaitingCatchUp(situation: Situation): { partitions: number; followers: readonly number[] } {
  const [known, isAffected] = [situation.history.partitions, affectedRows(situation, 'under_min_isr')]
  if (known === undefined || isAffected === undefined) return { partitions: 0, followers: [] }
  const { replicas, isr, layout } = known.partitions
  const followers = new Set<number>()
  let partitions = 0
  for (let row = 0; row < layout.partition.length; row++) {
    if (!isAffected(row)) continue
    const running = listOf(replicas, row).filter((id) => situation.judgement.brokers.get(id)?.state === 'up')
    const behind = running.filter((id) => !listHas(isr, row, id))
    if (behind.length === 0 || running.length < neededInSync(known.minIsr, known.partitions, row)) continue
    partitions++
    for (const id of behind) followers.add(id)
  }
  return { partitions, followers: [...followers].sort((a, b) => a - b) }
}
