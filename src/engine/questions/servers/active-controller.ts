/** Decides what can be said about the active controller now: which server it is, and whether it elects leaders. */
import { knowsNoBroker } from '../../subjects/brokers/addresses.ts'
import { differingControllers } from '../../subjects/disagreements.ts'
import type { OverdueElections } from '../../subjects/quorum/overdue-elections.ts'
import type { Situation } from '../../situation.ts'

/**
 * The id of the active controller, or -1 if there is none. In ZooKeeper mode only brokers report the controller, so it
 * is unknown while no broker responds.
 */
export function activeControllerId({ view, judgement }: Situation): number | undefined {
  const isReported = judgement.coordinator === 'kraft' || (view.liveness !== undefined && judgement.reachable === true)
  return isReported ? judgement.controller?.id : undefined
}

/**
 * Whether the active controller works. undefined if that is unknown, or if no bootstrap server leads to a broker of the
 * cluster.
 */
export function isControllerUp(situation: Situation, bootstrapServers: readonly string[]): boolean | undefined {
  const { view, history, judgement } = situation
  return knowsNoBroker(bootstrapServers, view.knownBrokers, history.liveness) ? undefined : judgement.controller?.up
}

export interface StalledElections {
  readonly cause: NonNullable<OverdueElections['stalled']>
  /** The partitions that wait for an election. */
  readonly partitions: number
}

/** undefined unless leader elections are overdue. */
export function stalledElections({ history }: Situation): StalledElections | undefined {
  const { stalled, waiting } = history.elections
  return stalled && { cause: stalled, partitions: waiting?.value ?? 0 }
}

/** The controllers that ZooKeeper and the brokers name, if they differ (-1: none). undefined: unknown. */
export function controllerDispute(situation: Situation): ReturnType<typeof differingControllers> | 'agreed' {
  const { view, history, judgement, at } = situation
  if (view.znodes === undefined || activeControllerId(situation) === undefined) return undefined
  if (history.znodeDisagreements.differences.controller?.count === 0) return 'agreed'
  return differingControllers(history.znodeDisagreements, view, judgement.controller, at.mono)
}
