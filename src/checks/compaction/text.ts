/** The sentences for compaction that has stopped. */
import { growthOf, type CompactionStop, type CompactionCoverage } from './verdict.ts'
import { offsetsTopic } from '../../model/facts/groups.ts'
import { transactionTopic } from '../../model/facts/transactions.ts'
import { brokers, bytesText, count, durationText, truncate } from '../../model/text/text.ts'
import type { Wording } from '../../wording/sentences.ts'
import type { Coverage } from '../check.ts'

/** One finding for all stops. The worst is described, and the others are counted. */
export function compactionText([worst, ...others]: readonly CompactionStop[]): readonly Wording[] {
  if (worst === undefined) return []
  const more = others.length === 0 ? '' : `The risks page lists ${count(others.length, 'more stop')}.`
  return [
    { text: [claimOf(worst), sizeOf(worst), costOf(worst), more].filter(Boolean).join(' '), advice: adviceOf(worst) },
  ]
}

function claimOf({ reason, partition, brokers: ids }: CompactionStop): string {
  const where = brokers(ids, 'or')
  if (partition === undefined)
    return `A log cleaner thread has died on ${where}. If it was the only one, which is the default, compaction has stopped there.`
  const replica = `${partition.topic}-${partition.partition} on ${where}`
  return reason === 'uncleanable'
    ? `Compaction of ${replica} has stopped: the log cleaner marked it uncleanable.`
    : `Compaction of ${replica} seems to have stopped.`
}

function sizeOf(stop: CompactionStop): string {
  const { size, reason } = stop
  if (size === undefined) return ''
  const perHour = (growthOf(stop) ?? 0) * 3_600
  const growth = perHour > 0 ? ` It grows by ${bytesText(perHour)} an hour.` : ''
  const time =
    reason === 'oversized' ? `, and has been too large for ${durationText(Math.round(size.watchedMs / 1_000))}` : ''
  return `The replica has ${bytesText(size.bytes)}, against ${bytesText(size.peerBytes)} on another broker${time}.${growth}`
}

function costOf({ partition }: CompactionStop): string {
  const slowLoad = (clients: string): string =>
    `A coordinator loads its whole replica, so a failover to this broker will be slow, and ${clients} wait until it is done.`
  if (partition === undefined || partition.topic === offsetsTopic) {
    const text = slowLoad('consumer groups')
    return partition === undefined ? `Its replicas of ${offsetsTopic} then grow. ${text}` : text
  }
  return partition.topic === transactionTopic ? slowLoad('transactional producers') : ''
}

function adviceOf({ reason, file = '' }: CompactionStop): string {
  const read = `Read the exception in ${truncate(file)}`
  if (reason === 'thread_died')
    return `${read}, and remove its cause. Then restart the broker, once may-stop allows it.`
  if (reason === 'uncleanable')
    return `${read}. If a segment is damaged and another replica is healthy, make that one the leader, and reassign the damaged one away. For another cause, fix it and restart the broker, once may-stop allows it.`
  return "Search that broker's log-cleaner.log and server.log for errors of kafka-log-cleaner-thread. The cleaner may have marked the partition uncleanable, have died, or be busy with other partitions."
}

export function coverageText({ compared, uncompared, isUnused, followsLogs }: CompactionCoverage): Coverage {
  return {
    checked: [
      isUnused && 'Compaction: none of the topics is compacted.',
      compared > 0 &&
        `Compaction of ${count(compared, 'topic')}, by the sizes of the replicas. A stop takes at least an hour to show.`,
      followsLogs && 'Errors of the log cleaner, if the followed logs include both log-cleaner.log and server.log.',
    ],
    unchecked: [
      uncompared > 0 && `The replicas of ${count(uncompared, 'compacted topic')} cannot be compared by size.`,
      !followsLogs &&
        compared + uncompared > 0 &&
        "Compaction that stops on all replicas of a partition: only the brokers' logs show that.",
    ],
  }
}
