/** Answers ListOffsets by time as Kafka's UnifiedLog does. */
import type { FakeOffset } from './replies.ts'

export interface FakeRecord {
  readonly offset: number
  /** The record's timestamp, or -1 if it has none. */
  readonly timestamp: number
}

export interface FakeSegment {
  readonly records: readonly FakeRecord[]
  /** Stands in for the largest timestamp if no record has one, as in a segment that compaction has emptied. */
  readonly modifiedAt?: number
}

export interface FakeLog {
  /** The log start offset. After DeleteRecords, the segments before it stay until the next retention check. */
  readonly start: number
  readonly segments: readonly FakeSegment[]
}

const maxTimestamp = -3

const newestOf = (records: readonly FakeRecord[]): FakeRecord | undefined =>
  records.filter(({ timestamp }) => timestamp >= 0).sort((a, b) => b.timestamp - a.timestamp)[0]

/**
 * The first readable record at or after `time`. As in Kafka, only the first segment that is new enough is searched. If
 * that segment has no readable record, the reply is -1 without an error.
 */
function firstFrom({ start, segments }: FakeLog, time: number): FakeRecord | undefined {
  const segment = segments.find(({ records, modifiedAt = -1 }) => (newestOf(records)?.timestamp ?? modifiedAt) >= time)
  return segment?.records.find(({ offset, timestamp }) => offset >= start && timestamp >= time)
}

export const isSearch = (time: number): boolean => time >= 0 || time === maxTimestamp

export function searchLog(log: FakeLog, time: number): Required<Pick<FakeOffset, 'offset' | 'timestamp'>> {
  const found = time === maxTimestamp ? newestOf(log.segments.flatMap(({ records }) => records)) : firstFrom(log, time)
  return { offset: BigInt(found?.offset ?? -1), timestamp: BigInt(found?.timestamp ?? -1) }
}
