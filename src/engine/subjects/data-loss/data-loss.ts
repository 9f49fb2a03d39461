/**
 * Records truncations and unclean leader elections as events per topic. Events are kept for a day, in bounded memory.
 */
import {
  dataLossNoteMs,
  eventsWithin,
  maxListedPartitions,
  type DataLoss,
  type IncompleteCheck,
  type Truncation,
  type UncleanElection,
} from '../../../model/records/data-loss.ts'
import type { Layout, Partitions } from '../../../model/facts/topology.ts'
import type { Checked } from './truncation.ts'

export const maxEvents = 10_000
/**
 * The most topics for which a total of lost records is kept. A total outlives its topic, because metadata may omit a
 * topic briefly and a counter must not decrease.
 */
const maxTotals = 100_000
const maxIncompleteTopics = 100

const topicAt = (layout: Layout, row: number): string => layout.topics[layout.topicOf[row] ?? -1]?.name ?? ''

export function withChecked(before: DataLoss, checked: Checked, at: number): DataLoss {
  const { layout } = checked.placement
  const incompleteCheck = incompleteOf(checked, at) ?? before.incompleteCheck
  if (checked.truncated.length === 0) {
    return incompleteCheck === before.incompleteCheck ? before : { ...before, incompleteCheck }
  }
  const found = [...Map.groupBy(checked.truncated, ({ row }) => topicAt(layout, row))].map(
    ([topic, affected]): Truncation => {
      return {
        at,
        topic,
        ...(checked.isRebuilt && { isRebuilt: true }),
        records: affected.reduce((sum, { from, to }) => sum + to - from, 0),
        partitionCount: affected.length,
        partitions: affected.slice(0, maxListedPartitions).map(({ partition, leader, from, to }) => {
          return { partition, leader, from, to }
        }),
      }
    },
  )
  const totals = new Map(before.truncatedRecords)
  for (const { topic, records } of found) {
    const total = (totals.get(topic) ?? 0) + records
    // Reinsert the topic, so that the least recently updated totals are evicted first.
    totals.delete(topic)
    totals.set(topic, total)
  }
  const truncatedRecords = totals.size > maxTotals ? new Map([...totals].slice(-maxTotals)) : totals
  return { ...before, truncations: appended(before.truncations, found, at), truncatedRecords, incompleteCheck }
}

function incompleteOf({ incomplete, placement }: Checked, at: number): IncompleteCheck | undefined {
  const reason = incomplete[0]?.reason
  if (reason === undefined) return undefined
  const rows = incomplete.filter((entry) => entry.reason === reason)
  const topics = new Set(rows.map(({ row }) => topicAt(placement.layout, row)))
  return { at, reason, topics: [...topics].slice(0, maxIncompleteTopics) }
}

/** `rows` are the indexes of the partitions that had an unclean leader election. */
export function withUncleanElections(
  before: DataLoss,
  { layout, leader }: Partitions,
  rows: readonly number[],
  at: number,
): DataLoss {
  if (rows.length === 0) return before
  const found = [...Map.groupBy(rows, (row) => topicAt(layout, row))].map(([topic, affected]): UncleanElection => {
    const partitions = affected.slice(0, maxListedPartitions).map((row) => {
      return { partition: layout.partition[row] ?? -1, leader: leader[row] ?? -1 }
    })
    return { at, topic, partitionCount: affected.length, partitions }
  })
  return { ...before, uncleanElections: appended(before.uncleanElections, found, at) }
}

function appended<Event extends { readonly at: number }>(
  events: readonly Event[],
  found: readonly Event[],
  at: number,
): readonly Event[] {
  return [...eventsWithin(events, dataLossNoteMs, at), ...found].slice(-maxEvents)
}
