/** Detects the risks of too little redundancy that configs alone do not show: in the quorum, in the ISR and in racks. */
import { safeReplicationFactor } from '../../../model/facts/configs.ts'
import { memoize } from '../../../model/helpers/memoize.ts'
import type { Topic } from '../../../model/facts/topology.ts'
import type { Broker } from '../../subjects/brokers/details.ts'
import { neededInSync } from '../../subjects/partitions/min-isr.ts'
import { countedReplicas } from '../../subjects/partitions/reassignments.ts'
import { isCanary, type PartitionTable } from '../../subjects/partitions/table.ts'
import { worstFailures } from '../what-if/worst-failures.ts'
import type { Situation } from '../../situation.ts'
import { areReplicasCopies } from '../../../model/facts/service.ts'
import type { Affected } from './affected.ts'

/** The topics with several replicas and a min ISR of 1. A single replica is a risk of its own. */
export function singleCopyTopics({ judgement: { partitions, brokers, service } }: Situation): Affected | undefined {
  // Report nothing in a small cluster, which has no fix: a min ISR of 2 would reject writes in every restart.
  if (partitions === undefined || brokers.size < safeReplicationFactor) return undefined
  const names = topicsWithMinIsrOne(partitions).filter((name) => areReplicasCopies(service, name))
  return names.length === 0 ? undefined : { names }
}

const topicsWithMinIsrOne = memoize((table: PartitionTable): readonly string[] => {
  const isAffected = ({ first, count }: Topic): boolean => {
    for (let row = first; row < first + count; row++) {
      if (neededInSync(table.minIsr, table, row) !== 1 || countedReplicas(table, row, table.adding) < 2) return false
    }
    return count > 0 && !isCanary(table, first)
  }
  return table.layout.topics.filter(isAffected).map(({ name }) => name)
})

/** The rack whose failure would stop writes to the most partitions. */
export function worstRackFailure(
  situation: Situation,
): (Affected & { readonly rack: string; readonly partitions: number }) | undefined {
  // While replicas are out of sync or cannot take over, the cause is that fault and not the placement.
  const { underReplicated, brokers, replication } = situation.judgement
  const isUnreliable = ([id, { canTakeOver }]: [number, Broker]): boolean =>
    !canTakeOver && replication?.perBroker.has(id) === true
  if (underReplicated !== 0 || [...brokers].some(isUnreliable)) return undefined
  const rack = worstFailures(situation)?.rack
  return rack && { names: [], rack: rack.name, partitions: rack.partitions }
}
