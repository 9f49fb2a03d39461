/**
 * Decides whether a lag may consist of aborted records, which no consumer commits. Only a Fetch shows that, and the
 * exporter's Fetch can be withheld or lost. Such a lag has no known age, so it neither starts nor resolves an alert.
 */
import { offsetsTopic, topicNameAt, type Commits } from '../../../model/facts/groups.ts'
import { topicsByName } from '../../../model/facts/topology.ts'
import { transactionTopic, type BlockedPartition } from '../../../model/facts/transactions.ts'
import type { CommitHistory } from './commit-history.ts'
import { pausedMs, pollMs } from './times.ts'

/** Twice the time for which a broker gets no Fetch after a lost one. A stuck consumer is unnoticed for at most this long. */
const maxUncertaintyMs = 600_000
/** A choice. A larger aborted transaction is rare at the end of a log, because its application writes the records again. */
const maxAbortedRecords = 10_000

/** The rows that await a Fetch, without those in which Kafka shows that no aborted transaction ends the log. */
export function uncertainRows(commits: Commits, blocked: readonly BlockedPartition[] = []): ReadonlySet<number> {
  const { partitions, partitionOf } = commits.layout
  const topics = topicsByName(partitions)
  // If both internal topics are missing, ACLs hide them.
  if (topics.has(offsetsTopic) && !topics.has(transactionTopic)) return new Set()
  const open = new Set(blocked.map(({ topic, partition }) => `${topic}/${partition}`))
  const nameAt = (row: number): string => `${topicNameAt(commits, row)}/${partitions.partition[partitionOf[row] ?? -1]}`
  return new Set([...(commits.awaitsFetch ?? [])].filter((row) => !open.has(nameAt(row))))
}

/** The lag has already counted against the limit. A missing Fetch does not take that back. */
export function hasCounted(commitHistory: CommitHistory, maxLagMs: number): boolean {
  return !commitHistory.mayBeAborted && commitHistory.isDated && commitHistory.ageMs > Math.max(maxLagMs, pausedMs)
}

/**
 * Whether the consumer may be waiting at the end of a quiet log. `commitHistory` has the age of this poll, and the lag of the
 * last one. A young lag is normal, and stays known.
 */
export function mayHaveReadAll(commitHistory: CommitHistory, lag: number): boolean {
  const hasGrown = Math.fround(lag) > commitHistory.lag
  const isYoung = commitHistory.ageMs < 0.9 * pollMs
  const isPlausible = lag <= maxAbortedRecords && commitHistory.waitedMs < maxUncertaintyMs
  return isPlausible && !hasGrown && !isYoung && !commitHistory.mayLagBeProcessed && !commitHistory.leftBacklog
}
