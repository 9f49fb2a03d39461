/**
 * Finds the topics that are not known to accept writes, although no downtime is recorded for them (tracking/ledger/).
 */
import { writeStates, type PartitionHealth } from './health.ts'

/** Topic -> the reason, as in `writeStates`. */
export type UnprovenTopics = ReadonlyMap<string, 'unknown' | 'never'>

export const noUnprovenTopics: UnprovenTopics = new Map()

export function unprovenTopics({ layout, writes }: PartitionHealth): UnprovenTopics {
  const topics = new Map<string, 'unknown' | 'never'>()
  for (const reason of ['unknown', 'never'] as const) {
    const state = writeStates[reason]
    for (let row = writes.indexOf(state); row >= 0; row = writes.indexOf(state, row + 1)) {
      topics.set(layout.topics[layout.topicOf[row] ?? -1]?.name ?? '', reason)
    }
  }
  return topics.size === 0 ? noUnprovenTopics : topics
}
