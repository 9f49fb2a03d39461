/**
 * The high watermarks of slow leaders. While another broker is prompt, the source `groups` asks a slow leader nothing
 * about its partitions, and uses what the source `offsets` has read in the background. Those high watermarks predate
 * the commits, so they can make a lag too low, but never too high.
 */
import { slowBrokerTimes } from '../../../model/facts/broker-response-times.ts'
import { stretchedDeadlineMs } from '../../../model/facts/response-times.ts'
import type { Offsets, Partitions } from '../../../model/facts/topology.ts'
import { sources } from '../../../model/sources.ts'
import type { View } from '../../../model/view.ts'
import type { AnsweringBroker } from '../answering-brokers.ts'
import { maxAwaitedMs } from './coordinator.ts'

export interface HighWatermarks extends Offsets {
  /** A slow leader's partition (its row in the topology) -> when its high watermark was read, in `mono` ms. */
  readonly readEarlierAt: ReadonlyMap<number, number>
}

/**
 * The leaders that a poll does not wait for: broker id -> its response time in ms. Empty if all brokers are slow, or
 * if the source `offsets` has no current result.
 */
export function slowLeaders(view: View, brokers: readonly AnsweringBroker[]): ReadonlyMap<number, number> {
  const slow = new Map<number, number>()
  for (const [id, { probeMs = 0, offsetsMs = 0 }] of slowBrokerTimes(view))
    if (probeMs > 0 || offsetsMs > maxAwaitedMs) slow.set(id, Math.max(probeMs, offsetsMs))
  return view.offsets === undefined || brokers.every(({ id }) => slow.has(id)) ? new Map() : slow
}

/** Writes the `known` high watermarks of the slow leaders into the arrays of `read`, unless they are stale. */
export function addEarlierEnds(
  read: Offsets,
  known: Offsets,
  { leader }: Partitions,
  slow: ReadonlyMap<number, number>,
  now: number,
): HighWatermarks {
  const readEarlierAt = new Map<number, number>()
  for (let row = 0; slow.size > 0 && row < leader.length; row++) {
    const id = leader[row] ?? -1
    const responseMs = slow.get(id)
    if (responseMs === undefined || known.answeredBy[row] !== id) continue
    const readAt = known.observedAt[row] ?? -Infinity
    if (now - readAt > stretchedDeadlineMs(sources.offsets.pace.maxAgeMs, responseMs)) continue
    read.latest[row] = known.latest[row] ?? Number.NaN
    read.answeredBy[row] = id
    readEarlierAt.set(row, readAt)
  }
  return { ...read, readEarlierAt }
}
