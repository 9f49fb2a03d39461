/**
 * The record on which the general judges work: what really happened, and what the exporter said. A real night fills it
 * from its clients, and a story from the model of Kafka, one second at a time. Times are ms on the run's own clock.
 */
import type { Period } from './periods.ts'

/** Why a violation cannot be blamed on the exporter, such as a starved machine. A story has no doubts. */
export type Doubt = string | undefined

/** Something that the exporter said at some time in the period. */
export interface Claim extends Period {
  readonly text: string
}

export interface Reading extends Claim {
  /** The level of the status. Undefined if this reading has none. */
  readonly level?: string | undefined
  /** Whether the summary says "Serving". Undefined if this reading has no summary. */
  readonly saysServing?: boolean | undefined
}

/** The time for which one alert was firing at one receiver. */
export interface Firing extends Claim {
  readonly name: string
  readonly receiver: string
}

/**
 * What makes bad news true:
 * - `harm`: a client failed or stalled, or Kafka could not fail over.
 * - `fault`: harm, or anything else that is no planned work.
 * - `loss`: acknowledged records were lost.
 */
export type Ground = 'harm' | 'fault' | 'loss'

/** A time in which every request of one client failed, such as the writes to one partition. */
export interface Failure extends Claim {
  /** How the requests failed. It names no partition or time. */
  readonly kind: string
}

/** A stop that `may-stop` allowed. */
export interface Stop {
  readonly at: number
  readonly text: string
  /** What the stop cost beyond a handover, and beyond what its caller had accepted. */
  readonly costs: readonly { readonly kind: string; readonly text: string; readonly doubt?: Doubt }[]
}

type Count = 'unavailable' | 'leaderless' | 'unreachableIsr' | 'underMinIsr' | 'underReplicated' | 'stalled'

/** The figures of the status, and the series of the same moment. */
export interface Snapshot {
  readonly level: string
  readonly partitions: Readonly<Record<Count, number | undefined>>
  readonly margin: Readonly<Record<'leader' | 'acksAll', number | undefined>>
  readonly quorums: readonly {
    readonly kind: string
    readonly available: boolean | undefined
    readonly decides: boolean
  }[]
  readonly brokers: readonly {
    readonly id: number | string | undefined
    readonly state: 'up' | 'down' | 'unknown'
    readonly degraded: string | undefined
  }[]
  readonly series: Readonly<Record<string, number>>
}

export interface Run {
  /** Each period includes the time that the exporter may need to see its end. */
  readonly grounds: Readonly<Record<Ground, readonly Period[]>>
  /** Why bad news without a ground may still be true. */
  readonly doubtAbout?: (news: Period, ground: Ground) => Doubt
  /** The failures of clients. `noticeable` has the times at which the exporter must have known of the failure. */
  readonly failures: readonly (Failure & {
    readonly noticeable: readonly Period[]
    readonly doubtAt?: (at: number) => Doubt
  })[]
  /** The failures that last long enough to page. A page must be firing at some time in `due`. */
  readonly outages: readonly (Failure & {
    readonly of: 'writes' | 'commits'
    readonly due: Period
    readonly doubt?: Doubt
  })[]
  /** The periods in which nothing at all was wrong, and the exporter was running. */
  readonly repaired: readonly Period[]
  readonly stops: readonly Stop[]

  /** In the order of time. */
  readonly readings: readonly Reading[]
  readonly snapshots: readonly (Snapshot & { readonly at: number; readonly doubt?: Doubt })[]
  readonly receivers: readonly string[]
  readonly firings: readonly Firing[]
  /** The effects on clients that incidents report. */
  readonly impacts: readonly Claim[]
}
