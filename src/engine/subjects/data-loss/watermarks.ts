/**
 * Stores the high watermark that each leader last reported, with the leader epoch of that response. All records below a
 * high watermark were committed. So each high watermark is kept until truncation.ts has checked that the next leader
 * still has those records.
 */
import type { Offsets, Partitions } from '../../../model/facts/topology.ts'
import { RowMap, type ReadonlyRowMap } from '../partitions/row-map.ts'

export const noEpoch = -1

export interface Watermark {
  readonly epoch: number
  readonly highWatermark: number
  /**
   * Records below this offset are excluded from the data loss check. Either retention or DeleteRecords had removed
   * them, or they have already been counted as lost.
   */
  readonly logStart: number
}

/** A stored high watermark that was replaced by a newer one before the truncation check ran. */
export interface UncheckedWatermark extends Watermark {
  /** Delays the check until a topology has been requested at or after this time (`mono` ms). undefined: no delay. */
  readonly notBefore?: number | undefined
}

/** The newest high watermark of each partition, as arrays by partition index. */
export interface Watermarks {
  /** `noEpoch` means that no high watermark is stored for the partition. */
  readonly epoch: Int32Array
  readonly highWatermark: Float64Array
  readonly logStart: Float64Array
  /** `mono` ms. Responses to polls that began before this time are ignored. */
  readonly seenAt: Float64Array
  /**
   * Partition index -> a replaced high watermark that still needs a truncation check. If a partition has several, the
   * oldest is kept, because otherwise records lost below it would go unnoticed.
   */
  readonly unchecked: ReadonlyRowMap<UncheckedWatermark>
}

/** A mutable copy of the watermarks. */
export interface WatermarksDraft extends Watermarks {
  readonly unchecked: RowMap<UncheckedWatermark>
}

/**
 * All brokers learn of a recreated topic within this time. Until then, a ListOffsets response may be about the deleted
 * topic or the new topic, because the request identifies topics by name.
 */
const propagationMs = 2_000
/** For this long, a response with an earlier epoch is assumed to come from a former leader with stale metadata. */
const maxOutdatedMs = 600_000

export function noWatermarks(rows: number): WatermarksDraft {
  return {
    epoch: new Int32Array(rows).fill(noEpoch),
    highWatermark: new Float64Array(rows),
    logStart: new Float64Array(rows),
    seenAt: new Float64Array(rows),
    unchecked: new RowMap(rows),
  }
}

export function copyWatermarks({ epoch, highWatermark, logStart, seenAt, unchecked }: Watermarks): WatermarksDraft {
  return {
    epoch: epoch.slice(),
    highWatermark: highWatermark.slice(),
    logStart: logStart.slice(),
    seenAt: seenAt.slice(),
    unchecked: unchecked.copy(),
  }
}

export function watermarkAt({ epoch, highWatermark, logStart }: Watermarks, row: number): Watermark {
  return { epoch: epoch[row] ?? noEpoch, highWatermark: highWatermark[row] ?? 0, logStart: logStart[row] ?? 0 }
}

export function setWatermark(draft: WatermarksDraft, row: number, { epoch, highWatermark, logStart }: Watermark): void {
  draft.epoch[row] = epoch
  draft.highWatermark[row] = highWatermark
  draft.logStart[row] = logStart
}

/** Whether the leader's log in this epoch is known to contain every record that the exporter saw committed. */
export function isChecked({ epoch, unchecked }: Watermarks, row: number, currentEpoch: number): boolean {
  return (epoch[row] === currentEpoch || epoch[row] === noEpoch) && !unchecked.has(row)
}

/** Whether the partition's topic has an id. Topic ids were introduced in Kafka 2.8. */
export function hasTopicId({ layout }: Pick<Partitions, 'layout'>, row: number): boolean {
  return layout.topics[layout.topicOf[row] ?? -1]?.id !== undefined
}

/**
 * Carries the high watermarks over to a new topology. `rowsBefore` gives each partition's index in `before`, or -1 for
 * a new partition. `recreated` lists the new partitions whose topic has the name of a deleted topic.
 */
export function alignWatermarks(
  before: Watermarks,
  rowsBefore: Int32Array,
  recreated: readonly number[],
  nowMs: number,
): Watermarks {
  const next = noWatermarks(rowsBefore.length)
  rowsBefore.forEach((rowBefore, row) => {
    if (rowBefore < 0) return
    setWatermark(next, row, watermarkAt(before, rowBefore))
    next.seenAt[row] = before.seenAt[rowBefore] ?? 0
    const unchecked = before.unchecked.get(rowBefore)
    if (unchecked !== undefined) next.unchecked.set(row, unchecked)
  })
  for (const row of recreated) next.seenAt[row] = nowMs + propagationMs
  return next
}

export interface OffsetsPoll {
  /** The partition indexes are those of `partitions`. */
  readonly offsets: Offsets
  /** `mono` ms at which the poll began. */
  readonly startedAt: number
  readonly partitions: Partitions
  /** Whether a broker has come back from being down since the given time (`mono` ms). */
  readonly hasReturnedSince: (broker: number, since: number) => boolean
}

/**
 * Stores the high watermarks of a poll, each with the epoch from the leader's response. The topology's epoch is not
 * used: it may be older than the high watermark, which would cause a false report of data loss.
 */
export function takeOffsets(before: Watermarks, poll: OffsetsPoll): Watermarks {
  const { latest, earliest, leaderEpoch } = poll.offsets
  if (leaderEpoch === undefined) return before
  const next = copyWatermarks(before)
  for (let row = 0; row < latest.length; row++) {
    const epoch = leaderEpoch[row] ?? noEpoch
    const highWatermark = latest[row] ?? Number.NaN
    if (epoch < 0 || Number.isNaN(highWatermark) || poll.startedAt < (before.seenAt[row] ?? 0)) continue
    if (contradictsTopology(poll, row, epoch)) continue
    const isUsual = epoch === before.epoch[row] && highWatermark >= (before.highWatermark[row] ?? 0)
    if (!isUsual && !retireWatermark(next, row, epoch, poll)) continue
    const logStart = earliest[row] ?? Number.NaN
    next.epoch[row] = epoch
    next.highWatermark[row] = highWatermark
    next.logStart[row] = Number.isNaN(logStart) ? 0 : logStart
    next.seenAt[row] = poll.startedAt
  }
  return next
}

/**
 * Whether the current leader reports an earlier epoch than the topology does. Such a response must be ignored, because
 * the newest records would otherwise be compared with the end of an old epoch. On Kafka this happens only briefly. On a
 * service that does not fill in the epoch, it happens with every response.
 */
function contradictsTopology({ offsets, partitions }: OffsetsPoll, row: number, epoch: number): boolean {
  return epoch < (partitions.leaderEpoch[row] ?? noEpoch) && offsets.answeredBy[row] === partitions.leader[row]
}

/**
 * The partitions whose leader epoch has gone backwards permanently, as when the cluster's metadata is restored from a
 * backup. Kafka then reuses epoch numbers, so everything stored about the partition's epochs is invalid. A partition is
 * returned if both of these hold:
 * - The leader and the topology report the same epoch, and it is lower than the stored high watermark's epoch.
 * - No leader has confirmed the stored high watermark for a long time.
 */
export function rolledBackRows({ epoch, seenAt }: Watermarks, poll: OffsetsPoll): readonly number[] {
  const rows: number[] = []
  const { leaderEpoch = [] } = poll.offsets
  for (let row = 0; row < leaderEpoch.length; row++) {
    const answered = leaderEpoch[row] ?? noEpoch
    const isEarlier = answered >= 0 && answered < (epoch[row] ?? noEpoch)
    if (!isEarlier || answered !== poll.partitions.leaderEpoch[row]) continue
    if (poll.startedAt - (seenAt[row] ?? 0) >= maxOutdatedMs) rows.push(row)
  }
  return rows
}

/**
 * Handles a response with a different epoch or a lower offset than the stored high watermark. Normally the stored high
 * watermark is set aside for a truncation check. It is dropped if the topic was recreated. Returns false if the
 * response is outdated.
 */
function retireWatermark(draft: WatermarksDraft, row: number, epoch: number, poll: OffsetsPoll): boolean {
  const lastEpoch = draft.epoch[row] ?? noEpoch
  if (lastEpoch === noEpoch) return true
  if (epoch > lastEpoch) {
    keepForCheck(draft, row)
  } else if (epoch < lastEpoch) {
    const isFromFormerLeader = hasTopicId(poll.partitions, row) || epoch < (poll.partitions.leaderEpoch[row] ?? noEpoch)
    if (isFromFormerLeader) return false
    draft.unchecked.delete(row)
  } else {
    retireFallenWatermark(draft, row, poll)
  }
  return true
}

/** Handles a high watermark that fell within one epoch: either records were lost, or the topic was recreated. */
function retireFallenWatermark(draft: WatermarksDraft, row: number, poll: OffsetsPoll): void {
  if (hasTopicId(poll.partitions, row)) {
    // Delay the check until a later topology has shown whether the topic has a new id.
    keepForCheck(draft, row, (poll.offsets.observedAt[row] ?? poll.startedAt) + propagationMs)
  } else if (poll.hasReturnedSince(poll.offsets.answeredBy[row] ?? -1, draft.seenAt[row] ?? 0)) {
    // The leader has restarted, so check for lost records. The epoch can stay the same across a restart if the
    // controller was down as well.
    keepForCheck(draft, row)
  } else {
    // The topic has no id and the leader has not restarted. The topic was probably recreated, so skip the check.
    draft.unchecked.delete(row)
  }
}

function keepForCheck(draft: WatermarksDraft, row: number, notBefore?: number): void {
  if (draft.unchecked.has(row)) return
  // Copy the fields one by one instead of with spread syntax, because this runs for tens of thousands of partitions
  // after a broker failure.
  const { epoch, highWatermark, logStart } = watermarkAt(draft, row)
  draft.unchecked.set(row, { epoch, highWatermark, logStart, notBefore })
}
