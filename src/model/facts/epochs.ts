/**
 * The offsets at which leader epochs end in the logs of the current leaders. The code that detects lost records chooses
 * the epochs, and the source `epochs` requests their end offsets with OffsetForLeaderEpoch.
 */
import type { UncheckedReason } from '../records/data-loss.ts'
import type { Layout } from './topology.ts'

export interface EpochQuery {
  readonly row: number
  readonly leader: number
  readonly currentEpoch: number
  /** The leader epoch whose end offset is requested. */
  readonly epoch: number
}

/** At most one query for each partition, sorted by topic name and partition number. */
export interface EpochQueries {
  readonly layout: Layout
  readonly queries: readonly EpochQuery[]
}

export type EpochEnd =
  | {
      readonly kind: 'epoch_end'
      readonly query: EpochQuery
      /** The largest epoch in the leader's log that does not exceed the requested epoch. */
      readonly epoch: number
      readonly endOffset: number
    }
  /** The leader returned only its log end offset, which is an upper bound for the end of the epoch. */
  | {
      readonly kind: 'log_end'
      readonly query: EpochQuery
      readonly reason: UncheckedReason
      readonly endOffset: number
    }

/** Queries that got no response are left out, and are retried in the next poll. */
export interface EpochEnds {
  readonly layout: Layout
  readonly ends: readonly EpochEnd[]
}
