/**
 * Finds the slow brokers for which commits are late. stalls.ts waits longer before it reports a stall in a partition
 * with a slow in-sync replica. During that wait, it is not known whether writes succeed.
 */
import type { SlowBrokerTimes } from '../../../model/facts/broker-response-times.ts'
import { expectedWithinMs } from '../../../model/facts/response-times.ts'
import { noLeader, type Partitions } from '../../../model/facts/topology.ts'
import { listOf } from '../../../model/helpers/int-lists.ts'
import type { Backlogs } from './backlogs.ts'

/**
 * The slow in-sync replicas of the partitions whose high watermark has not moved for `usualMs`, which would be a stall
 * among prompt brokers. A slow leader gets twice its response time, because every commit takes two fetches from it.
 * Stalled partitions are left out.
 */
export function awaitedSlowBrokers(
  backlogs: Backlogs,
  { leader, isr }: Partitions,
  slow: SlowBrokerTimes,
  usualMs: number,
): readonly number[] {
  if (slow.size === 0) return []
  const backlogAt = backlogs.byRow()
  const awaited = new Set<number>()
  for (const row of backlogs.suspected(usualMs)) {
    const leaderMs = slow.get(leader[row] ?? noLeader)?.probeMs
    if (leaderMs !== undefined && (backlogAt(row)?.standstillMs ?? 0) < expectedWithinMs(leaderMs)) continue
    for (const id of listOf(isr, row)) if (slow.get(id)?.probeMs !== undefined) awaited.add(id)
  }
  return [...awaited].sort((a, b) => a - b)
}
