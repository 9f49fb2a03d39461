/** Each topic's availability for writes with acks=all. Times are Unix ms. */

export interface Availability {
  /** The window: today and the 29 days before. */
  readonly from: number
  readonly until: number
  /** When counting began, if that was within the window. Earlier incidents are not included. */
  readonly countedSince: number | undefined
  /** The part of the window in which the exporter knew the state of the cluster's partitions. */
  readonly observedMs: number
  /** User topics first, the least available first. */
  readonly topics: readonly TopicAvailability[]
  readonly moreTopics: number
}

export interface TopicAvailability {
  readonly topic: string
  readonly isInternal: boolean
  /** The last metadata does not list the topic. */
  readonly isDeleted: boolean
  /** Its min ISR is above its replication factor. That is no outage, and such time does not count as observed. */
  readonly isNeverWritable: boolean
  /** The share of `observedMs` in which all partitions took writes, from 0 to 1. undefined if nothing was observed. */
  readonly ratio: number | undefined
  readonly unwritableMs: number
  readonly observedMs: number
  /** The rest of the window, including the time in which the topic did not exist. */
  readonly unobservedMs: number
}
