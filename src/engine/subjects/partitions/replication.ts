/**
 * Counts under-replicated partitions, partitions at or under min ISR, and each broker's leaders and replicas. The
 * counts use only Kafka's metadata, not the exporter's probes.
 */
import { isRowOf } from '../../../model/facts/canary-topic.ts'
import { countIds, listHas, listLength, listOf } from '../../../model/helpers/int-lists.ts'
import type { Partitions, Topic } from '../../../model/facts/topology.ts'
import { neededInSync, type MinIsrValues } from './min-isr.ts'
import { countedReplicas, type Adding } from './reassignments.ts'

/** Counts over all partitions. The counts that need the ISR are undefined if the service does not report the ISR. */
export interface Replication {
  /** Counted as Kafka does: replicas that a reassignment is adding are ignored. */
  readonly underReplicated: number | undefined
  /** undefined: min.insync.replicas is unknown for some topic. */
  readonly underMinIsr: number | undefined
  readonly atMinIsr: number | undefined
  readonly singleIsr: number | undefined
  readonly offlineReplicas: number | undefined
  readonly notPreferredLeader: number
  /** Partitions whose leader is not among their replicas, which means that the metadata is inconsistent. */
  readonly leaderNotReplica: number
  /** Broker id -> how many partitions the broker leads, has a replica of, and is in sync for. */
  readonly perBroker: ReadonlyMap<number, BrokerShare>
}

export interface BrokerShare {
  readonly leaders: number
  readonly replicas: number
  readonly inSync: number | undefined
}

/**
 * Computes the counts. The canary's partitions never count as under min ISR, and their replicas on brokers that are no
 * longer `expected` are ignored.
 */
export function judgeReplication(
  partitions: Partitions,
  minIsr: MinIsrValues,
  adding: Adding,
  canary?: Topic,
  expected?: ReadonlySet<number>,
  hasIsr = true,
): Replication {
  const complete = hasIsr && minIsr.complete
  const { leader, replicas, isr, offline } = partitions
  const counts = { under: 0, underMin: 0, atMin: 0, single: 0, notPreferred: 0, notReplica: 0, removed: 0 }
  const isRemoved = (id: number): boolean => expected?.has(id) === false
  for (let row = 0; row < leader.length; row++) {
    const inSync = listLength(isr, row)
    const isCanary = isRowOf(canary, row)
    const removed = isCanary ? listOf(replicas, row).filter(isRemoved).length : 0
    if (removed > 0) counts.removed += listOf(offline, row).filter(isRemoved).length
    const all = listLength(replicas, row) - removed
    const isUnder = inSync < all && (adding.size === 0 || inSync < countedReplicas(partitions, row, adding) - removed)
    if (isUnder) counts.under++
    if (inSync === 1 && inSync < all) counts.single++
    const needed = neededInSync(minIsr, partitions, row)
    if (inSync < needed && !isCanary) counts.underMin++
    if (inSync === needed && isUnder) counts.atMin++
    const leaderId = leader[row] ?? -1
    if (leaderId >= 0 && !isPreferred(partitions, row)) counts.notPreferred++
    if (leaderId >= 0 && !listHas(replicas, row, leaderId)) counts.notReplica++
  }
  return {
    underReplicated: hasIsr ? counts.under : undefined,
    underMinIsr: complete ? counts.underMin : undefined,
    atMinIsr: complete ? counts.atMin : undefined,
    singleIsr: hasIsr ? counts.single : undefined,
    offlineReplicas: hasIsr ? offline.values.length - counts.removed : undefined,
    notPreferredLeader: counts.notPreferred,
    leaderNotReplica: counts.notReplica,
    perBroker: shares(partitions, hasIsr),
  }
}

function shares({ leader, replicas, isr }: Partitions, hasIsr: boolean): ReadonlyMap<number, BrokerShare> {
  const leaders = countIds(leader)
  const replicaCounts = countIds(replicas.values)
  const inSync = countIds(isr.values)
  const ids = new Set([...leaders.keys(), ...replicaCounts.keys(), ...inSync.keys()])
  const share = (id: number): BrokerShare => ({
    leaders: leaders.get(id) ?? 0,
    replicas: replicaCounts.get(id) ?? 0,
    inSync: hasIsr ? (inSync.get(id) ?? 0) : undefined,
  })
  return new Map([...ids].map((id) => [id, share(id)]))
}

/**
 * Whether the ISR is smaller than the replica list. Unlike `Replication.underReplicated`, this makes no exception for
 * replicas that a reassignment is adding.
 */
export function isUnderReplicated({ isr, replicas }: Partitions, row: number): boolean {
  return listLength(isr, row) < listLength(replicas, row)
}

/** Whether a partition is led by its preferred (first) replica. False for a leaderless partition. */
export function isPreferred({ leader, replicas }: Partitions, row: number): boolean {
  const first = replicas.values[replicas.starts[row] ?? 0]
  return listLength(replicas, row) > 0 && leader[row] === first
}
