/** Journal entries for records lost to log truncation: one entry per topic, up to a limit. */
import { newEvents, type Truncation } from '../../model/records/data-loss.ts'
import type { State } from '../../engine/store.ts'

/**
 * Limits the number of entries, because a broker that becomes leader with an empty disk can cause truncation in
 * thousands of topics at once.
 */
const maxEntries = 20

export interface TruncationFields {
  readonly [field: string]: string | number
  readonly topic: string
  readonly records: number
  readonly partitions: number
}

/**
 * Returns the log fields for each newly truncated topic. Topics beyond `maxEntries` are summed up in one last entry.
 */
export function newTruncations(before: State, after: State): readonly TruncationFields[] {
  const found = newEvents(before.judgement.dataLoss.truncations, after.judgement.dataLoss.truncations)
  const largestFirst = found.toSorted((a, b) => b.records - a.records)
  const named = largestFirst.slice(0, maxEntries).map(fieldsOf)
  const others = largestFirst.slice(maxEntries)
  if (others.length === 0) return named
  const records = others.reduce((sum, event) => sum + event.records, 0)
  const partitions = others.reduce((sum, event) => sum + event.partitionCount, 0)
  return [...named, { topic: `${others.length} more topics`, records, partitions }]
}

function fieldsOf({ topic, records, partitionCount, partitions }: Truncation): TruncationFields {
  const offsets = partitions.map(({ partition, from, to }) => `${partition}:${from}-${to - 1}`).join(',')
  return { topic, records, partitions: partitionCount, offsets }
}
