/**
 * Decides about time that the exporter did not watch, for every figure about the past. Such time is not counted, unless
 * the gap is short and the same fault is seen on both sides of it.
 */
import { memoize } from '../../../model/helpers/memoize.ts'
import type { Partitions } from '../../../model/facts/topology.ts'
import type { Downtime } from '../../records/downtime.ts'

/**
 * The longest gap that is bridged. The value is a choice: with less, a restart of the exporter would split an outage.
 * With more, a recovery could hide in the gap.
 */
export const maxBridgedGapMs = 60_000
/**
 * A gap in which the cluster changed is bridged only if it is too short for a failover to finish. The value is a choice
 * below Kafka's default session timeouts (9 s with KRaft, 18 s with ZooKeeper).
 */
const maxEventfulGapMs = 5_000
/**
 * The normal poll interval of the offsets. A stall that outlasts a gap is timestamped with the first poll after the
 * gap, so it can seem to begin this much later.
 */
const firstPollMs = 5_000

/**
 * Whether a fault that lasted until the last gap, and is seen again from `since` on, counts through the gap.
 *
 * Example: a partition takes no writes when a gap begins at 100 s. The gap ends at 130 s, and the fault is seen again
 * from 132 s on. It counts from 100 s. If a leader changed meanwhile, it may be another fault, and counts from 132 s.
 */
export function outlastsGap({ lastGap, fingerprint }: Downtime, since: number): boolean {
  if (lastGap === undefined) return false
  const maxMs = fingerprint === lastGap.fingerprint ? maxBridgedGapMs : maxEventfulGapMs
  return lastGap.until - lastGap.from <= maxMs && since <= lastGap.until + firstPollMs
}

/** The multiplier of Fibonacci hashing. */
const multiplier = 0x9e3779b1

function mix(hash: number, value = 0): number {
  const product = Math.imul(hash + value + 1, multiplier)
  return product ^ (product >>> 15)
}

/** The hash is a sum, so that the order of the topics and of an ISR does not change it. */
const hashOf = memoize(
  (leaders: Partitions['leader'], epochs: Partitions['leaderEpoch'], { starts, values }: Partitions['isr']) => {
    let sum = 0
    for (let row = 0; row < leaders.length; row++) {
      const leadership = mix(mix(0, leaders[row]), epochs[row])
      for (let i = starts[row] ?? 0; i < (starts[row + 1] ?? 0); i++) sum += mix(leadership, values[i])
      sum = (sum + leadership) | 0
    }
    return sum
  },
)

/**
 * Condenses the leaders, their epochs, the ISRs and the brokers that are down into one number, so that a change shows
 * even across a restart of the exporter.
 */
export function fingerprintOf({ leader, leaderEpoch, isr }: Partitions, down: ReadonlySet<number>): number {
  return [...down].sort((a, b) => a - b).reduce((hash, id) => mix(hash, id), hashOf(leader, leaderEpoch, isr))
}
