/**
 * Finds brokers that stopped responding before their replicas could be read as stuck. Many writes to a hung disk use up
 * the request threads within seconds. Failed probes alone could be a fault of the exporter's network. But if the other
 * leaders then remove the broker from their ISRs while Kafka still lists it, the broker itself does not work.
 */
import type { PartitionVerdicts } from '../partitions/partitions.ts'
import type { BrokerVerdicts } from './brokers.ts'

/**
 * A broker's removals from ISRs count only after its probes have timed out for this long. A broker in a controlled
 * shutdown also leaves the ISRs, and on a busy machine it may miss a probe or two while doing so.
 */
const minHungMs = 8_000

export interface HungFollower {
  /** The time (`mono` ms) at which the broker's probes began to time out. */
  readonly since: number
  /** The broker's numbers of in-sync and out-of-sync replicas, taken `minHungMs` after `since`. */
  readonly inSync: number
  readonly outOfSync: number
  /** The number of ISRs from which the broker has been removed since those numbers were taken. */
  readonly removed: number
}

/** By broker id. */
export type HungFollowers = ReadonlyMap<number, HungFollower>

export interface HungFollowerInputs {
  readonly brokers: BrokerVerdicts
  readonly partitions: PartitionVerdicts
  /** Whether Kafka still lists the broker. */
  readonly isMember: (broker: number) => boolean
}

export function nextHungFollowers(before: HungFollowers, inputs: HungFollowerInputs, now: number): HungFollowers {
  const { brokers, partitions, isMember } = inputs
  const next = new Map<number, HungFollower>()
  for (const [id, verdict] of brokers) {
    if (verdict.state !== 'down' || verdict.reason !== 'hung' || !isMember(id)) continue
    const { replicas = 0, inSync = replicas } = partitions.replication.value.perBroker.get(id) ?? {}
    const outOfSync = replicas - inSync
    const known = before.get(id)
    if (known === undefined || now - known.since < minHungMs) {
      next.set(id, { since: known?.since ?? now, inSync, outOfSync, removed: 0 })
      continue
    }
    // Count a removal only if the in-sync count falls and the out-of-sync count rises. A deleted topic causes only the
    // fall, and a reassignment only the rise.
    const removed = Math.max(0, Math.min(known.inSync - inSync, outOfSync - known.outOfSync))
    next.set(id, { ...known, removed })
  }
  return next
}
