/**
 * Decides whether committed records were lost. The exporter stores each partition's high watermark with its leader
 * epoch. Later it asks the current leader where that epoch ends (OffsetForLeaderEpoch). If the epoch ends below the
 * stored high watermark, records were lost. This file also decides which epochs to query.
 */
import type { TruncatedPartition, UncheckedReason } from '../../../model/records/data-loss.ts'
import type { EpochEnd, EpochQuery } from '../../../model/facts/epochs.ts'
import type { Partitions } from '../../../model/facts/topology.ts'
import {
  copyReplicaEpochs,
  firstSlot,
  replicaStates,
  slotOf,
  unavailableEnd,
  type EpochPlacement,
  type ReplicaEpochs,
} from './replica-epochs.ts'
import {
  copyWatermarks,
  isChecked,
  noEpoch,
  setWatermark,
  watermarkAt,
  type Watermark,
  type Watermarks,
  type WatermarksDraft,
} from './watermarks.ts'

/** The stored high watermarks and replica epochs of all partitions of one topology. */
export interface StoredEnds {
  readonly placement: EpochPlacement
  readonly watermarks: Watermarks
  readonly replicas: ReplicaEpochs
}

/** Bounds the size of a request and its response. The remaining partitions follow in the next poll. */
const maxQueriesPerLeader = 25_000

/** The OffsetForLeaderEpoch queries to send. `topologyAt` is when `partitions` were last requested (`mono` ms). */
export function dueQueries(
  ends: StoredEnds,
  partitions: Partitions,
  topologyAt: number,
  isDown: (broker: number) => boolean,
): readonly EpochQuery[] {
  const queries: EpochQuery[] = []
  const counts = new Map<number, number>()
  partitions.leader.forEach((leader, row) => {
    const count = counts.get(leader) ?? 0
    if (leader < 0 || count >= maxQueriesPerLeader || isDown(leader)) return
    const currentEpoch = partitions.leaderEpoch[row] ?? noEpoch
    const epoch = dueEpoch(ends, row, currentEpoch, topologyAt)
    if (epoch === undefined) return
    counts.set(leader, count + 1)
    queries.push({ row, leader, currentEpoch, epoch })
  })
  return queries
}

/**
 * The epoch to query next for a partition. The epochs of stored high watermarks come first, oldest first. The epochs of
 * out-of-sync replicas follow.
 */
function dueEpoch(ends: StoredEnds, row: number, currentEpoch: number, topologyAt: number): number | undefined {
  const { watermarks, replicas, placement } = ends
  const newest = watermarks.epoch[row] ?? noEpoch
  const isTopologyOutdated = newest > currentEpoch
  if (isTopologyOutdated) return undefined
  const unchecked = watermarks.unchecked.get(row)
  if (unchecked !== undefined) return topologyAt >= (unchecked.notBefore ?? topologyAt) ? unchecked.epoch : undefined
  if (newest !== noEpoch && newest < currentEpoch) return newest
  let due: number | undefined
  for (let slot = firstSlot(placement, row); slot < firstSlot(placement, row + 1); slot++) {
    const epoch = replicas.epoch[slot] ?? noEpoch
    if (epoch !== noEpoch && epoch < currentEpoch && Number.isNaN(replicas.endOffset[slot])) due = epoch
  }
  return due
}

export interface Checked extends StoredEnds {
  /** See `Truncation.isRebuilt`. */
  readonly isRebuilt?: true
  readonly truncated: readonly (TruncatedPartition & { readonly row: number })[]
  /**
   * Partitions whose check was incomplete. No lost records were found, but only the log end offset was available for
   * the comparison.
   */
  readonly incomplete: readonly { readonly row: number; readonly reason: UncheckedReason }[]
}

interface Draft extends StoredEnds {
  readonly watermarks: WatermarksDraft
}

/**
 * Checks the leaders' OffsetForLeaderEpoch responses for lost records. The partition indexes in `answers` must be those
 * of `ends`.
 */
export function checkEpochEnds(ends: StoredEnds, answers: readonly EpochEnd[]): Checked {
  const { placement } = ends
  const draft = { placement, watermarks: copyWatermarks(ends.watermarks), replicas: copyReplicaEpochs(ends.replicas) }
  const truncated: Checked['truncated'][number][] = []
  const incomplete: Checked['incomplete'][number][] = []
  for (const answer of answers) {
    const { row, leader } = answer.query
    const watermark = watermarkFor(draft.watermarks, answer.query)
    if (watermark === undefined) {
      noteEpochEnd(draft, answer)
      continue
    }
    const to = watermark.highWatermark
    const kept = keptUpTo(draft, watermark, answer)
    const from = Math.max(kept, watermark.logStart)
    if (from < to) truncated.push({ row, partition: placement.layout.partition[row] ?? -1, leader, from, to })
    else if (answer.kind === 'log_end' && watermark.logStart < to) incomplete.push({ row, reason: answer.reason })
    settleWatermark(draft.watermarks, answer.query, watermark, kept)
    const earlierEpoch = earlierEpochToCheck(draft, watermark, answer)
    if (earlierEpoch !== undefined)
      draft.watermarks.unchecked.set(row, { ...watermark, epoch: earlierEpoch, highWatermark: kept })
    keepProvenEnds(draft, answer, kept, kept < to)
    noteEpochEnd(draft, answer)
  }
  return { ...draft, truncated, incomplete }
}

/**
 * The stored high watermark that this query checks. Returns undefined if the query is about a replica's epoch instead.
 */
function watermarkFor(watermarks: Watermarks, { row, epoch, currentEpoch }: EpochQuery): Watermark | undefined {
  const unchecked = watermarks.unchecked.get(row)
  if (unchecked !== undefined) return unchecked.epoch === epoch ? unchecked : undefined
  return watermarks.epoch[row] === epoch && epoch < currentEpoch ? watermarkAt(watermarks, row) : undefined
}

/** The offset up to which the leader still has the committed records. It is at most the stored high watermark. */
function keptUpTo({ placement, watermarks, replicas }: Draft, watermark: Watermark, answer: EpochEnd): number {
  const { row, currentEpoch } = answer.query
  let kept = Math.min(watermark.highWatermark, answer.endOffset)
  // If the log was truncated within the current epoch, the leader returns its log end offset. That offset includes
  // records written after the truncation. So use the newest high watermark if it is lower, because it is closer to the
  // truncation point.
  const isCutInEpoch = kept < watermark.highWatermark && watermark.epoch === currentEpoch
  if (isCutInEpoch && watermarks.epoch[row] === currentEpoch) kept = Math.min(kept, watermarks.highWatermark[row] ?? 0)
  if (answer.kind === 'log_end') return kept
  // The new leader has no records of the epochs after `answer.epoch`. So the former leader's records from those epochs
  // are lost, however long the new leader's log is.
  for (let slot = firstSlot(placement, row); slot < firstSlot(placement, row + 1); slot++) {
    const epoch = replicas.epoch[slot] ?? noEpoch
    const endOffset = replicas.endOffset[slot] ?? Number.NaN
    if (epoch >= answer.epoch && epoch < watermark.epoch && endOffset >= 0) kept = Math.min(kept, endOffset)
  }
  return kept
}

/**
 * Returns an earlier epoch to query if the point where the old and the new leader's logs diverge is not found yet. That
 * is the case if the new leader responds with an epoch in which the old leader's log had no records. A follower finds
 * the point of divergence in the same way (KIP-279).
 */
function earlierEpochToCheck(
  { placement, replicas }: Draft,
  watermark: Watermark,
  answer: EpochEnd,
): number | undefined {
  if (answer.kind === 'log_end') return undefined
  let earlier: number | undefined
  for (let slot = firstSlot(placement, answer.query.row); slot < firstSlot(placement, answer.query.row + 1); slot++) {
    const epoch = replicas.epoch[slot] ?? noEpoch
    const lastEpoch = replicas.lastEpoch[slot] ?? noEpoch
    const isKnown = (replicas.endOffset[slot] ?? Number.NaN) >= 0 && lastEpoch !== noEpoch
    if (isKnown && lastEpoch < answer.epoch && answer.epoch <= epoch && epoch < watermark.epoch) earlier = lastEpoch
  }
  return earlier
}

/**
 * After a truncation check, stores the end of the surviving records as the high watermark of the current epoch. This
 * keeps the next check from counting the same lost records again.
 */
function settleWatermark(draft: WatermarksDraft, query: EpochQuery, checked: Watermark, kept: number): void {
  const { row, currentEpoch } = query
  const logStart = Math.min(checked.logStart, kept)
  const wasReplaced = draft.unchecked.delete(row)
  if (!wasReplaced) {
    setWatermark(draft, row, { epoch: currentEpoch, highWatermark: kept, logStart })
    return
  }
  const newest = watermarkAt(draft, row)
  if (newest.epoch === currentEpoch) {
    draft.highWatermark[row] = Math.max(newest.highWatermark, kept)
  } else if (newest.epoch < currentEpoch && kept < checked.highWatermark) {
    // The newest high watermark is checked next. Exclude the records just checked, so that they are not counted twice.
    draft.logStart[row] = Math.max(newest.logStart, checked.highWatermark)
  }
}

/**
 * After a truncation check, keeps a replica's stored epoch end offset only if it lies in the checked part of the new
 * leader's log. The other offsets are cleared and queried again.
 *
 * A replica whose offset is cleared may have copied records that the new leader lacks. So its state becomes unknown in
 * two cases:
 * - Records were truncated.
 * - The replica had followed a later epoch than the new leader had.
 */
function keepProvenEnds(
  { placement, replicas }: Draft,
  answer: EpochEnd,
  checkedUpTo: number,
  isTruncated: boolean,
): void {
  const { row, leader } = answer.query
  const followedByLeader = replicas.epoch[slotOf(placement, row, leader)] ?? noEpoch
  for (let slot = firstSlot(placement, row); slot < firstSlot(placement, row + 1); slot++) {
    const isProven = answer.kind === 'epoch_end' && (replicas.endOffset[slot] ?? Number.NaN) < checkedUpTo
    if (isProven) continue
    replicas.endOffset[slot] = Number.NaN
    if (isTruncated || (replicas.epoch[slot] ?? noEpoch) > followedByLeader)
      replicas.state[slot] = replicaStates.unknown
  }
}

function noteEpochEnd({ placement, watermarks, replicas }: Draft, answer: EpochEnd): void {
  const { row, epoch, currentEpoch } = answer.query
  if (epoch >= currentEpoch || !isChecked(watermarks, row, currentEpoch)) return
  for (let slot = firstSlot(placement, row); slot < firstSlot(placement, row + 1); slot++) {
    if (replicas.epoch[slot] !== epoch) continue
    replicas.endOffset[slot] = answer.kind === 'epoch_end' ? answer.endOffset : unavailableEnd
    replicas.lastEpoch[slot] = answer.kind === 'epoch_end' ? answer.epoch : noEpoch
  }
}
