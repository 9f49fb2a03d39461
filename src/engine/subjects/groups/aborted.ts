/**
 * Decides whether a lag may consist of aborted records, which no consumer commits. Only a Fetch shows that, and the
 * exporter may not send that Fetch, or the Fetch may get lost. Such a lag has no known age, so it neither starts nor
 * resolves an alert.
 */
import { offsetsTopic, topicNameAt, type Commits } from '../../../model/facts/groups.ts'
import { topicsByName } from '../../../model/facts/topology.ts'
import { transactionTopic, type BlockedPartition } from '../../../model/facts/transactions.ts'
import type { CommitHistory } from './commit-history.ts'
import { pausedMs, pollMs } from './times.ts'

/**
 * How long a lag may be treated as possibly aborted, and so the longest time for which a stuck consumer goes unnoticed.
 * After a lost Fetch, the exporter sends that broker no new one for half of this time.
 */
const maxUncertaintyMs = 600_000
/**
 * The largest lag that may consist of aborted records. The value is a choice: a larger aborted transaction is rarely at
 * the end of a log, because its application writes the records again.
 */
const maxAbortedRecords = 10_000

/**
 * The rows whose lag may consist of aborted records: those that await a Fetch, unless Kafka shows that their log does
 * not end in an aborted transaction.
 */
export function uncertainRows(commits: Commits, blocked: readonly BlockedPartition[] = []): ReadonlySet<number> {
  const { partitions, partitionOf } = commits.layout
  const topics = topicsByName(partitions)
  // Without the transaction topic, the cluster has no transactions. This holds only if `__consumer_offsets` is visible:
  // if both are missing, ACLs hide them.
  if (topics.has(offsetsTopic) && !topics.has(transactionTopic)) return new Set()
  const open = new Set(blocked.map(({ topic, partition }) => `${topic}/${partition}`))
  const nameAt = (row: number): string => `${topicNameAt(commits, row)}/${partitions.partition[partitionOf[row] ?? -1]}`
  return new Set([...(commits.awaitsFetch ?? [])].filter((row) => !open.has(nameAt(row))))
}

/**
 * Whether the lag has already exceeded the limit with a known age. If so, a missing Fetch does not make it uncertain
 * again.
 */
export function hasCounted(commitHistory: CommitHistory, maxLagMs: number): boolean {
  return !commitHistory.mayBeAborted && commitHistory.isDated && commitHistory.ageMs > Math.max(maxLagMs, pausedMs)
}

/**
 * Whether the consumer may have read everything, and is waiting at the end of a quiet log. `commitHistory` has the age
 * from this poll, and the lag from the previous one. Returns false for a young lag, which is normal and keeps its known
 * age.
 */
export function mayHaveReadAll(commitHistory: CommitHistory, lag: number): boolean {
  const hasGrown = Math.fround(lag) > commitHistory.lag
  const isYoung = commitHistory.ageMs < 0.9 * pollMs
  const isPlausible = lag <= maxAbortedRecords && commitHistory.waitedMs < maxUncertaintyMs
  return isPlausible && !hasGrown && !isYoung && !commitHistory.mayLagBeProcessed && !commitHistory.leftBacklog
}
