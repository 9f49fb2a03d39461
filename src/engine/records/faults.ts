/**
 * The severities of faults, and the state of the timed kinds of fault (conditions), whose duration is tracked.
 * tracking/faults/ has the table of all kinds.
 */
import type { Episode } from '../subjects/episodes/recurrence.ts'

/**
 * The severities of a fault, the highest first. `unknown` means that the exporter cannot determine the state. A `note` is
 * information, and never alerts.
 */
export const severities = ['critical', 'unknown', 'warning', 'note'] as const

export type Severity = (typeof severities)[number]

/**
 * The timed kinds. Their names are label values and are in the state file, so they never change. The compiler checks
 * that these are exactly the timed rows of tracking/faults/kinds.ts.
 */
export type ConditionName =
  | 'cluster_unreachable'
  | 'quorum_lost'
  | 'broker_down'
  | 'broker_unregistered'
  | 'broker_degraded'
  | 'no_new_connections'
  | 'under_replicated'
  | 'leaderless'
  | 'leaderless_redundant'
  | 'unreachable_leader'
  | 'unreachable_isr'
  | 'writes_stalled'
  | 'under_min_isr'
  | 'under_min_isr_several_missing'
  | 'stalled_groups'
  | 'controller_down'
  | 'cannot_connect'

export interface FiringAlert {
  readonly name: string
  readonly labels: Readonly<Record<string, string>>
}

/** A period in which writes waited or failed unplanned. */
export interface Interruption {
  /** When writes resumed (`mono` ms). */
  readonly until: number
  /** The broker at fault, if exactly one had an episode meanwhile. */
  readonly broker?: number | undefined
}

/** The state of one condition, and how long the condition has held. */
export interface ConditionState {
  readonly condition: ConditionName
  /** The broker id for a per-broker condition, otherwise empty. */
  readonly broker: string
  /** The kind of quorum for `quorum_lost`, otherwise empty. */
  readonly kind: string
  /** Whether the condition holds now. undefined: unknown. */
  readonly holds: boolean | undefined
  /** The time (`mono` ms) at which the condition last became true. undefined if it was false when last known. */
  readonly heldSince: number | undefined
  /**
   * For a condition on partitions: the time (`mono` ms) at which the longest-affected partition entered it. For other
   * conditions this equals `heldSince`.
   */
  readonly since: number | undefined
  /** The condition has lasted longer than it would in normal operation, so an alert is due. undefined: unknown. */
  readonly isOverdue: boolean | undefined
  /**
   * Set while maintenance causes the condition. It is the last time (`mono` ms) at which the stopped server was in
   * maintenance.
   */
  readonly plannedAt?: number | undefined
  /** For an outage of partitions that is or was overdue: the number of topics that ACLs hid before. */
  readonly hiddenBefore?: number | undefined
  /** For `writes_stalled`: the recent periods in which the condition held, including the current one. */
  readonly periods?: readonly Episode[]
}

/** What distinguishes the faults of one kind. These are the labels of their alerts and series. */
export type FaultSubject = Readonly<Record<string, string>>
