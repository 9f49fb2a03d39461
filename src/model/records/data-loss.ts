/**
 * Lost records, and the unclean leader elections that put records at risk. Times are Unix ms, because these events
 * survive a restart of the exporter. The events are written to the state file as they are: their field names are keys
 * of that file.
 */

/** The records from offset `from` up to, but excluding, `to` were committed and are missing from the leader's log. */
export interface TruncatedPartition {
  readonly partition: number
  /** The broker whose log lacks the records. */
  readonly leader: number
  readonly from: number
  readonly to: number
}

export interface ElectedPartition {
  readonly partition: number
  readonly leader: number
}

/** An event that was detected in one topic at one moment. */
export interface TopicEvent<Partition> {
  readonly at: number
  readonly topic: string
  readonly partitionCount: number
  /** The affected partitions, cut off after `maxListedPartitions`. */
  readonly partitions: readonly Partition[]
}

export interface Truncation extends TopicEvent<TruncatedPartition> {
  /**
   * Lost records in all affected partitions. The count is a difference of offsets, so it includes transaction markers
   * and compacted records.
   */
  readonly records: number
  /** The whole topic is gone, because the cluster started without its metadata. */
  readonly isRebuilt?: boolean | undefined
}

export type UncleanElection = TopicEvent<ElectedPartition>

/** Why a leader did not return the end offset of a leader epoch. */
export type UncheckedReason = 'refused' | 'unsupported' | 'failed'

/**
 * Topics that could not be fully checked for lost records, because only the new leader's log end offset was available.
 * That offset does not reveal lost records if new records have already reused their offsets.
 */
export interface IncompleteCheck {
  readonly at: number
  readonly reason: UncheckedReason
  readonly topics: readonly string[]
}

/**
 * Each list stays the same object until its content changes, and each event always stays the same object. Lists and
 * events can therefore be compared with `===`.
 */
export interface DataLoss {
  /** Oldest first. The list may still hold events older than `dataLossNoteMs`, so filter it with `eventsWithin`. */
  readonly truncations: readonly Truncation[]
  readonly uncleanElections: readonly UncleanElection[]
  /** Topic -> records lost since the process started. */
  readonly truncatedRecords: ReadonlyMap<string, number>
  /** The most recent check that was incomplete. */
  readonly incompleteCheck: IncompleteCheck | undefined
}

export const noDataLoss: DataLoss = {
  truncations: [],
  uncleanElections: [],
  truncatedRecords: new Map(),
  incompleteCheck: undefined,
}

/** For this long after a data loss event, the status page shows a warning and the alert fires. */
export const dataLossWarningMs = 3_600_000
/** For this long after a data loss event, the status page shows a note and the event has a series. */
export const dataLossNoteMs = 86_400_000

export const maxListedPartitions = 10

export function eventsWithin<Event extends { readonly at: number }>(
  events: readonly Event[],
  ms: number,
  nowWall: number,
): readonly Event[] {
  return events.filter(({ at }) => nowWall - at < ms)
}

/**
 * The events in `after` that are not in `before`. Events are compared by the identity of `partitions`, because that
 * list stays the same object when an event is shifted after a step of the system clock.
 */
export function newEvents<Event extends TopicEvent<unknown>>(
  before: readonly Event[],
  after: readonly Event[],
): readonly Event[] {
  if (before === after) return []
  const known = new Set(before.map(({ partitions }) => partitions))
  return after.filter(({ partitions }) => !known.has(partitions))
}
