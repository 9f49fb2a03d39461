/** Decides which coordinators serve their partitions, and which are still loading them. */
import {
  coordinatorRoles,
  loadOf,
  uncoveredPartitions,
  type CoordinatorKind,
  type CoordinatorLoads,
} from '../../../model/facts/coordinators.ts'
import type { Partitions } from '../../../model/facts/topology.ts'
import type { View } from '../../../model/view.ts'
import type { BrokerVerdicts } from '../brokers/brokers.ts'

/** A coordinator that is up, but is not known to serve all its partitions. */
export interface PendingCoordinator {
  readonly kind: CoordinatorKind
  readonly broker: number
  /** `unconfirmed`: the coordinator has not responded since it took over these partitions. */
  readonly state: 'loading' | 'unconfirmed'
  /**
   * The partitions of the coordinator's internal topic that may be loading. Kafka does not report exactly
   * which ones a broker is still loading.
   */
  readonly partitions: readonly number[]
  /** Unix ms at which the coordinator was first seen loading. */
  readonly since?: number
}

/**
 * The running coordinators that may still be loading their partitions. Returns undefined if nothing is known, as when
 * the source is disabled. A response shows that loading has finished only if it was requested at or after `freshSince`
 * (`mono` ms).
 */
export function pendingCoordinators(
  view: Pick<View, 'topology' | 'coordinators'>,
  brokers: BrokerVerdicts,
  freshSince?: number,
): readonly PendingCoordinator[] | undefined {
  const facts = { partitions: view.topology?.value.partitions, loads: view.coordinators?.value, brokers }
  return judgeCoordinators(facts, freshSince)
}

export interface CoordinatorFacts {
  readonly partitions: Partitions | undefined
  readonly loads: CoordinatorLoads | undefined
  readonly brokers: BrokerVerdicts
}

export function judgeCoordinators(
  { partitions, loads: known, brokers }: CoordinatorFacts,
  freshSince?: number,
): readonly PendingCoordinator[] | undefined {
  if (partitions === undefined || known === undefined) return undefined
  const hidden = known.loads.filter(({ epochs }) => epochs.size === 0)
  const running = [...coordinatorRoles(partitions), ...hidden].filter(
    ({ broker }) => brokers.get(broker)?.state === 'up',
  )
  return running.flatMap((role): readonly PendingCoordinator[] => {
    const { kind, broker } = role
    const load = loadOf(known, role)
    if (load?.state === 'unsupported') return []
    if (load?.state === 'loading') {
      return [{ kind, broker, state: 'loading', partitions: [...role.epochs.keys()], since: load.since }]
    }
    const isOutdated = load !== undefined && freshSince !== undefined && load.requestedAt < freshSince
    const uncovered = uncoveredPartitions(role, isOutdated ? undefined : load)
    return uncovered.length === 0 ? [] : [{ kind, broker, state: 'unconfirmed', partitions: uncovered }]
  })
}
