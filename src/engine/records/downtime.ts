/**
 * The record of downtime, which tracking/downtime/ keeps: what could not be written or read, from when to when, and on
 * which broker failures that rests. Failovers, failover tests, incidents and availability all query it. Times are Unix
 * ms, and all of them move when the system clock is set.
 */
import type { Confirmation } from './failovers.ts'

/** Partitions that take no writes with acks=all, partitions without a working leader, and blocked consumer groups. */
export const downtimeKinds = ['unwritable', 'unreadable', 'blocked'] as const
export type DowntimeKind = (typeof downtimeKinds)[number]

/** A topic or a consumer group. */
export interface Subject {
  readonly name: string
  /** Kafka's own topics, and the canary's. */
  readonly isInternal: boolean
}

/** A key is the index of a subject times this number, plus a partition's number. A group has the partition 0. */
export const keysPerSubject = 2 ** 24

export const subjectOf = (key: number): number => Math.floor(key / keysPerSubject)

/**
 * A time in which some partitions or groups were affected in the same way. A partition is in at most one period of each
 * kind at a time.
 */
export interface DowntimePeriod {
  readonly kind: DowntimeKind
  readonly from: number
  /** Absent while the period lasts. */
  readonly until?: number | undefined
  /** Ascending. */
  readonly keys: Float64Array
  /** The brokers that have a replica of any of the partitions. */
  readonly brokers: readonly number[]
  /**
   * The ids of broker failures. The period is real if any of them is. Empty if it is real in any case, for example
   * because Kafka itself reported a partition without a leader.
   */
  readonly restsOn: readonly number[]
  /** How many of the partitions belong to user topics, and how many partitions all user topics had. */
  readonly ofUsers: number
  readonly allOfUsers: number
}

/** One failure of one broker. Unlike a failover record, it is kept when the broker fails again or it was a false alarm. */
export interface BrokerFailure {
  readonly id: number
  readonly broker: number
  readonly from: number
  /** Identifies the failure in its failover record. It is later than `from` if several hangs await one verdict. */
  readonly lostAt: number
  readonly confirmation: Confirmation
  /** For a time, no server responded that could have shown the failure. */
  readonly hadNoWitness?: boolean | undefined
  /** When the confirmation became final. */
  readonly decidedAt?: number | undefined
}

/** What the state file keeps. */
export interface DowntimeRecord {
  /** The record says nothing about the time before. */
  readonly keptFrom: number
  /** The last time at which the partitions' availability was known. The open periods reach until then. */
  readonly knownAt: number
  /** The time of the last judgement. */
  readonly judgedAt: number
  /** A hash of the leaders, the ISRs and the brokers that were down at `knownAt`. */
  readonly fingerprint: number
  readonly subjects: readonly Subject[]
  readonly open: readonly DowntimePeriod[]
  /** In the order in which they were closed. */
  readonly closed: readonly DowntimePeriod[]
  /** Oldest first. */
  readonly failures: readonly BrokerFailure[]
}

/** A time in which the partitions' availability was not known. */
export interface ObservationGap {
  readonly from: number
  readonly until: number
  /** The record's `fingerprint` before the gap. */
  readonly fingerprint: number
  /** Whether a fault has been counted through the gap. */
  readonly isBridged: boolean
}

export interface Downtime extends DowntimeRecord {
  /** Whether the partitions' availability is known now. */
  readonly isKnown: boolean
  readonly lastGap: ObservationGap | undefined
  /** No open period that is confirmed will turn out to have ended before this time. */
  readonly settledAt: number
  /** For how long the partitions' availability has been known since this process started, with the bridged gaps. */
  readonly observedMs: number
}
