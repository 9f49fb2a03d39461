/** The availability for writes with acks=all in one period, of the cluster and of its topics. Times are Unix ms. */

/** Whole days in UTC, both included. A day is a number of days since 1970-01-01. */
export interface DayRange {
  readonly firstDay: number
  readonly lastDay: number
}

export interface AvailabilityQuery {
  /** Default: today and the 29 days before. */
  readonly days?: DayRange | undefined
  /** Whether time without writes during maintenance counts as neither up nor down. Default: it is downtime. */
  readonly excludesMaintenance?: boolean | undefined
  /** How many topics to skip, and the most to list. */
  readonly offset?: number | undefined
  readonly limit?: number | undefined
}

export interface Availability {
  readonly from: number
  /** The end of the last day, or the present if that is earlier. */
  readonly until: number
  readonly excludesMaintenance: boolean
  /** When counting began, if that was after `from`. Earlier incidents are not included. */
  readonly countedSince: number | undefined
  /**
   * When the exporter began to record the cluster's figure and maintenance, if the period has older observations. Those
   * come from the state file of a release that recorded neither.
   */
  readonly detailedSince: number | undefined
  /** The part of the period in which the exporter knew the state of the cluster's partitions. */
  readonly observedMs: number
  /** The part of the period that is not in `observedMs` because the exporter has dropped these days. */
  readonly notKeptMs: number
  /** ACLs may have hidden topics from the exporter since `from`. No figure includes those. */
  readonly mayLackTopics: boolean
  /** The cluster is available while all partitions take writes, except those that never can (`isNeverWritable`). */
  readonly cluster: AvailabilityFigures
  /** User topics first, the least available first. */
  readonly topics: readonly TopicAvailability[]
  /** The numbers of topics before and after those listed. */
  readonly offset: number
  readonly moreTopics: number
}

export interface AvailabilityFigures {
  /** 1 - `unwritableMs` / `observedMs`. undefined if nothing was observed. */
  readonly ratio: number | undefined
  readonly unwritableMs: number
  /** The time without writes during maintenance. With `excludesMaintenance`, no other figure includes it. */
  readonly maintenanceMs: number
  readonly observedMs: number
  /** The rest of the period, including the days that are no longer kept, and the time in which a topic did not exist. */
  readonly unobservedMs: number
}

export interface TopicAvailability extends AvailabilityFigures {
  readonly topic: string
  readonly isInternal: boolean
  /** The last metadata does not list the topic. */
  readonly isDeleted: boolean
  /** Its min ISR is above its replication factor. That is no outage, and such time does not count as observed. */
  readonly isNeverWritable: boolean
}
