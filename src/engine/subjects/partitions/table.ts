/**
 * The partitions of the last known topology, together with everything that decides what each of them needs. The table
 * keeps its identity until one of its values changes, so results can be memoized by it.
 */
import { memoize } from '../../../model/helpers/memoize.ts'
import { topicsByName, type Elr, type Partitions } from '../../../model/facts/topology.ts'
import type { View } from '../../../model/view.ts'
import type { MinIsrValues } from './min-isr.ts'
import type { PartitionMemory } from './partition-memory.ts'
import type { PartitionVerdicts } from './partitions.ts'
import type { Adding } from './reassignments.ts'
import { isRowOf } from '../../../model/facts/canary-topic.ts'
import { hasCopiesAt, type Service } from '../../../model/facts/service.ts'

export interface PartitionTable extends Partitions {
  readonly service: Service
  readonly minIsr: MinIsrValues
  /** Some min ISR values come from the state file, and have not been read from Kafka yet. */
  readonly isMinIsrRestored: boolean
  /** The replicas that a reassignment is adding. */
  readonly adding: Adding
  /** The last leader and the last ISR, which the metadata of an offline partition lacks. */
  readonly memory: PartitionMemory
  /** The eligible leader replicas. undefined if no partition has any. */
  readonly elr: Elr | undefined
  /** The rows of the canary's topic. */
  readonly canary: { readonly first: number; readonly count: number }
}

/**
 * Whether a row belongs to the canary's topic. No application depends on that topic, so it never counts as affected by
 * a failure.
 */
export function isCanary({ canary }: Pick<PartitionTable, 'canary'>, row: number): boolean {
  return isRowOf(canary, row)
}

/**
 * Whether clients depend on this partition's replicas. False on shared storage, where any broker can take over the
 * partition.
 */
export function needsReplicas(table: PartitionTable, row: number): boolean {
  return !isCanary(table, row) && hasCopiesAt(table.service, table.layout, row)
}

export function tableOf({ partitions, minIsr, reassignments, memory }: PartitionVerdicts, view: View): PartitionTable {
  const elr = view.elr?.value.partitions.size === 0 ? undefined : view.elr?.value
  const isRestored = minIsr.restored !== undefined
  return buildTable(
    partitions,
    minIsr.values,
    isRestored,
    reassignments.adding.value,
    memory,
    elr,
    view.canaryTopic,
    view.service,
  )
}

const buildTable = memoize(
  (
    { layout, leader, leaderEpoch, replicas, isr, offline, observers }: Partitions,
    minIsr: MinIsrValues,
    isMinIsrRestored: boolean,
    adding: Adding,
    memory: PartitionMemory,
    elr: Elr | undefined,
    canaryTopic: string | undefined,
    service: Service,
  ): PartitionTable => {
    const { first = 0, count = 0 } =
      (canaryTopic === undefined ? undefined : topicsByName(layout).get(canaryTopic)) ?? {}
    return {
      layout,
      leader,
      leaderEpoch,
      replicas,
      isr,
      offline,
      ...(observers && { observers }),
      service,
      minIsr,
      isMinIsrRestored,
      adding,
      memory,
      elr,
      canary: { first, count },
    }
  },
)
