/**
 * The segments of a partition's log, under retention and compaction. All replicas roll and clean at the same offsets,
 * and all records of a topic have the same size.
 */
import type { Append } from './records.ts'
import { dayMs, minuteMs, recordBytesOf, type Load } from './traffic.ts'

/** Kafka's defaults of log.retention.check.interval.ms, file.delete.delay.ms and segment.ms. */
const [retentionCheckMs, fileDeleteDelayMs, segmentMs] = [5 * minuteMs, minuteMs, 7 * dayMs]

export interface Log {
  /** The log start offset. */
  start: number
  /** The closed segments, oldest first. A change replaces the list, so that copies can share it. */
  closed: readonly { readonly end: number; readonly writtenAt: number }[]
  /** The active segment's base offset, and the times of its first and last record. */
  activeFrom: number
  activeSince: number | undefined
  writtenAt: number
  /** The offset up to which the log is compacted, and how many records that has removed. */
  cleanedTo: number
  removed: number
  /** The records of deleted segments whose files still exist, and when those are removed. */
  deleted: number
  deletedUntil: number
  /** Oldest first. Undefined unless an application reads the topic. */
  appends?: Append[] | undefined
}

export function newLog(): Log {
  const active = { activeFrom: 0, activeSince: undefined, writtenAt: 0 }
  return { start: 0, closed: [], ...active, cleanedTo: 0, removed: 0, deleted: 0, deletedUntil: 0 }
}

function roll(log: Log, end: number): void {
  log.closed = [...log.closed, { end, writtenAt: log.writtenAt }]
  log.activeFrom = end
  log.activeSince = undefined
}

/** Notes that the leader has appended records up to `end`. */
export function noteAppend(log: Log, load: Load, end: number, now: number): void {
  const segmentRecords = Math.ceil((load.segmentBytes ?? 2 ** 30) / recordBytesOf(load))
  log.writtenAt = now
  while (end - log.activeFrom > segmentRecords) roll(log, log.activeFrom + segmentRecords)
  log.activeSince ??= now
  if (now - log.activeSince > segmentMs) roll(log, end)
}

/** Runs the cleaner, and a retention check if one was due in the last `ms`. Neither passes the high watermark. */
export function clean(log: Log, load: Load, highWatermark: number, now: number, ms: number): void {
  const { keys, retentionMs } = load
  if (now >= log.deletedUntil) log.deleted = 0
  if (keys !== undefined) compact(log, keys, Math.min(log.activeFrom, highWatermark))
  else if (retentionMs !== undefined && now % retentionCheckMs < ms) expire(log, highWatermark, now, retentionMs)
}

/** The cleaner starts when half of the closed segments is dirty (min.cleanable.dirty.ratio). */
function compact(log: Log, keys: number, to: number): void {
  const dirty = to - log.cleanedTo
  if (dirty <= 0 || dirty < log.cleanedTo - log.removed) return
  log.cleanedTo = to
  log.removed = Math.max(0, to - keys)
  log.closed = []
}

function expire(log: Log, highWatermark: number, now: number, retentionMs: number): void {
  if (now - log.writtenAt > retentionMs && highWatermark > log.activeFrom) roll(log, highWatermark)
  const kept = log.closed.findIndex(({ end, writtenAt }) => now - writtenAt <= retentionMs || end > highWatermark)
  const count = kept < 0 ? log.closed.length : kept
  const start = log.closed[count - 1]?.end
  log.closed = log.closed.slice(count)
  // DeleteRecords may have moved the log start offset beyond these segments.
  if (start === undefined || start <= log.start) return
  log.deleted = start - log.start
  log.deletedUntil = now + fileDeleteDelayMs
  log.start = start
}
