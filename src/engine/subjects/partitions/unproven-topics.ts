/**
 * Finds the topics that are not known to accept writes, although no downtime is recorded for them (tracking/ledger/).
 */
import { memoize } from '../../../model/helpers/memoize.ts'
import { mayBeUnderMinIsr, writeStates, type PartitionHealth } from './health.ts'
import type { PartitionTable } from './table.ts'

/** Topic -> the reason, as in `writeStates`. */
export type UnprovenTopics = ReadonlyMap<string, 'unknown' | 'never'>

export const noUnprovenTopics: UnprovenTopics = new Map()

/**
 * Give `table` while partitions are under-replicated. Such a partition may reject writes if its min ISR is unknown,
 * although its health shows no fault.
 */
export const unprovenTopics = memoize(findUnprovenTopics)

function findUnprovenTopics({ layout, writes }: PartitionHealth, table: PartitionTable | undefined): UnprovenTopics {
  const topics = new Map<string, 'unknown' | 'never'>()
  for (let row = 0; table?.layout === layout && row < writes.length; row++) {
    if (mayBeUnderMinIsr(table, row, table.minIsr))
      topics.set(layout.topics[layout.topicOf[row] ?? -1]?.name ?? '', 'unknown')
  }
  for (const reason of ['unknown', 'never'] as const) {
    const state = writeStates[reason]
    for (let row = writes.indexOf(state); row >= 0; row = writes.indexOf(state, row + 1)) {
      topics.set(layout.topics[layout.topicOf[row] ?? -1]?.name ?? '', reason)
    }
  }
  return topics.size === 0 ? noUnprovenTopics : topics
}
