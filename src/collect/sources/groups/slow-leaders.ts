/**
 * The high watermarks of slow leaders. While another broker is prompt, most polls of the source `groups` ask a slow
 * leader nothing about its partitions, and use what the source `offsets` has read in the background. Those high
 * watermarks predate the commits, so they can make a lag too low, but never too high.
 */
import { slowBrokerTimes } from '../../../model/facts/broker-response-times.ts'
import { stretchedDeadlineMs } from '../../../model/facts/response-times.ts'
import type { Commits } from '../../../model/facts/groups.ts'
import type { Offsets, Partitions } from '../../../model/facts/topology.ts'
import { sources } from '../../../model/sources.ts'
import type { View } from '../../../model/view.ts'
import type { AnsweringBroker } from '../answering-brokers.ts'
import { maxAwaitedMs } from './coordinator.ts'
import { earlierRows, type PolledCommits } from './earlier-commits.ts'

export interface HighWatermarks extends Offsets {
  /** A slow leader's partition (its row in the topology) -> when its high watermark was read, in `mono` ms. */
  readonly readEarlierAt: ReadonlyMap<number, number>
}

/**
 * The interval between patient polls. A patient poll also waits for the leaders that are only a little slow. Only such a
 * poll can fetch the age of an old record from them, or find a commit beyond the log end. Even a patient poll leaves out
 * the slower leaders, because waiting for them could take minutes.
 */
const patientPollEveryMs = 300_000

/**
 * Selects the leaders that a poll does not wait for. A leader is "a little slow" if its probes take over a second, but
 * no more than `maxAwaitedMs`. A distant broker may always be that slow.
 */
export class SlowLeaders {
  /** Since when the polls have left out a leader without a patient poll in between, in `mono` ms. */
  #leftOutSince: number | undefined

  /**
   * Returns broker id -> its response time in ms. Empty if all brokers are slow, or if the source `offsets` has no
   * current result. Call it once in each poll.
   */
  next(view: View, brokers: readonly AnsweringBroker[], now: number): ReadonlyMap<number, number> {
    // With a limit in records every poll is patient, because a lower bound can never resolve an alert on that limit.
    const hasRecordLimit = view.groupLimits?.entries.some(({ maxRecords }) => maxRecords !== undefined) === true
    const isPatient = hasRecordLimit || now - (this.#leftOutSince ?? now) >= patientPollEveryMs
    const slow = new Map<number, number>()
    for (const [id, { probeMs = 0, offsetsMs = 0 }] of slowBrokerTimes(view))
      if (probeMs > (isPatient ? maxAwaitedMs : 0) || offsetsMs > maxAwaitedMs)
        slow.set(id, Math.max(probeMs, offsetsMs))
    if (view.offsets === undefined || brokers.every(({ id }) => slow.has(id))) slow.clear()
    this.#leftOutSince = isPatient || slow.size === 0 ? undefined : (this.#leftOutSince ?? now)
    return slow
  }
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

/**
 * The rows whose commit was beyond the log end in the previous poll, and has not changed. Their negative lag is kept,
 * because it was first found with a high watermark that was read after the commit.
 */
export function rowsStillBeyondEnd(previous: Commits | undefined, now: PolledCommits): ReadonlySet<number> {
  const rows = new Set<number>()
  if (previous?.lag.some((lag) => lag < 0) !== true) return rows
  earlierRows(previous.layout, now.layout).forEach((from, row) => {
    if ((previous.lag[from] ?? 0) < 0 && previous.committed[from] === now.committed[row]) rows.add(row)
  })
  return rows
}
