/** How many partitions are in each state. A count that is not known is undefined. The keys are those of the public JSON. */
import type { Situation } from '../../situation.ts'
import { ifKnown } from '../../subjects/partitions/health.ts'
import { lostQuorum } from '../quorum/proof.ts'

export interface PartitionCounts {
  readonly total?: number | undefined
  /** The sum of `leaderless` and `unreachableLeader`. */
  readonly unavailable?: number | undefined
  readonly leaderless?: number | undefined
  readonly unreachableLeader?: number | undefined
  readonly unreachableIsr?: number | undefined
  /** Partitions whose high watermark does not follow the leader's log end offset. */
  readonly stalled?: number | undefined
  /** Counted as Kafka does, so an unavailable partition can count here too. */
  readonly underMinIsr?: number | undefined
  readonly underReplicated?: number | undefined
}

export function partitionCounts({ view, judgement }: Situation): PartitionCounts {
  const { health, leaderless } = judgement
  return {
    total: view.topology?.value.partitions.layout.partition.length,
    unavailable:
      health && leaderless !== undefined ? ifKnown(leaderless + health.unreachableLeader, health) : undefined,
    leaderless: view.topology && leaderless,
    unreachableLeader: health && ifKnown(health.unreachableLeader, health),
    unreachableIsr: health?.unreachableIsr,
    stalled: judgement.stalls?.rows.length,
    underMinIsr: judgement.replication?.underMinIsr,
    underReplicated: judgement.underReplicated,
  }
}

/**
 * Whether Kafka's leaders and ISRs reflect the state of the brokers. They keep naming a dead broker until its failover,
 * and indefinitely without a controller. Counts that are based on them are then too low.
 */
export function isMetadataCurrent(situation: Situation): boolean | undefined {
  const { health, hasMetadata, reachable, failsOver } = situation.judgement
  if (reachable === false) return false
  if (!hasMetadata || health === undefined) return undefined
  const isFrozen = !failsOver || lostQuorum(situation) !== undefined
  return !isFrozen && health.unreachableLeader === 0 && (health.unreachableIsr ?? 0) === 0
}
