/**
 * Estimates how many records clients failed to write during an outage. The produce rate before the outage predicts a
 * topic's log end offsets, and the estimate is how far the real offsets fall short. This requires that the rate is the
 * same before and after the outage, and that the shortfall is too large to be chance.
 */
import { topicsByName, type Partitions } from '../../../model/facts/topology.ts'
import type { Situation } from '../../situation.ts'
import type { AffectedByName } from './account.ts'

/** The end offsets of all topics at one moment. */
interface Sample {
  /** Monotonic ms. */
  readonly at: number
  readonly layout: Partitions['layout']
  /** For each topic, the sum of its partitions' end offsets. NaN if it cannot be compared with the previous sample. */
  readonly ends: Float64Array
}

/** How a topic grew between two samples. `from` and `to` are monotonic ms. */
interface Growth {
  readonly from: number
  readonly to: number
  readonly end: number
  readonly perMs: number
  /** The variance of the growth per millisecond. Multiply by a duration to get the variance over that duration. */
  readonly variance: number
}

interface Interruption {
  readonly before: Growth
  /** The time of the first sample in which the topic accepted writes again, in monotonic ms. */
  readonly endedAt: number | undefined
  /** The cluster's count of unclean elections when the outage began. */
  readonly unclean: number
  /** The topic's `secondsOf` when the outage began. */
  readonly secondsBefore: number
}

/** The estimated total of unwritten records, and the state needed to continue the estimate. */
export interface Unwritten {
  readonly records: number
  /** The samples of the last minute. */
  readonly samples: readonly Sample[]
  /**
   * The outages that have no estimate yet, by topic. The estimate has to wait, because clients may have buffered their
   * records and may still write them.
   */
  readonly open: ReadonlyMap<string, Interruption>
}

export const nothingUnwritten: Unwritten = { records: 0, samples: [], open: new Map() }

const sampleWindowMs = 60_000
/** The shortest span of samples from which a produce rate is computed. */
const minSpanMs = 40_000
/**
 * If the produce rate has not returned to normal this long after an outage, the traffic has changed and no estimate is
 * made.
 */
const recoveryTimeoutMs = 300_000
/** Longer outages get no estimate, because traffic changes with the time of day. */
const maxOutageMs = 3_600_000
/** Two produce rates count as equal if they differ by less than this fraction. */
const tolerance = 0.1

type ViewAndHistory = Pick<Situation, 'view' | 'history'>

interface UnwritableTopics {
  /** The topics with an unwritable partition now, and at the previous judgement. */
  readonly affected: AffectedByName
  readonly affectedBefore: AffectedByName
  /** The total of seconds in which a topic was unwritable, or in which that was not known. */
  readonly secondsOf: (topic: string) => number
}

export function nextUnwritten(
  unwritten: Unwritten,
  { affected, affectedBefore, secondsOf }: UnwritableTopics,
  last: ViewAndHistory,
  now: ViewAndHistory,
): Unwritten {
  const sample = sampleOf(last, now)
  if (sample === undefined && affected === affectedBefore) return unwritten
  const { records, samples, open } = unwritten
  const next = new Map(open)
  const { unclean } = now.history.movements.leaderChanges
  if (affected !== affectedBefore) {
    // The newest sample is left out, because it may have been taken after the failure.
    const beforeFailure = samples.slice(0, -1)
    for (const topic of affected.keys()) {
      const before = affectedBefore.has(topic) || open.has(topic) ? undefined : growthOf(beforeFailure, topic)
      if (before !== undefined)
        next.set(topic, { before, endedAt: undefined, unclean, secondsBefore: secondsOf(topic) })
    }
  }
  if (sample === undefined) return { records, samples, open: next }
  const recent = [...samples.filter(({ at }) => sample.at - at <= sampleWindowMs), sample]
  let found = 0
  for (const [topic, interruption] of next) {
    const outcome = followInterruption(topic, interruption, recent, sample, affected.has(topic), unclean)
    if (typeof outcome === 'number') {
      next.delete(topic)
      // A dip in traffic around the outage also lowers the offsets. The outage explains no more than rate times stall.
      const stalledMs = (secondsOf(topic) - interruption.secondsBefore) * 1_000
      found += Math.min(outcome, interruption.before.perMs * stalledMs)
    } else next.set(topic, outcome)
  }
  return { records: records + found, samples: recent, open: next }
}

/**
 * Returns the topic's updated outage if it is too early for an estimate. Otherwise returns the number of unwritten
 * records, or 0 if no estimate is possible.
 */
function followInterruption(
  topic: string,
  interruption: Interruption,
  recent: readonly Sample[],
  sample: Sample,
  isAffected: boolean,
  uncleanElections: number,
): Interruption | number {
  const { before, endedAt = sample.at } = interruption
  const sinceEnd = recent.filter(({ at }) => at >= endedAt)
  const after = isAffected ? undefined : growthOf(sinceEnd, topic)
  // Make no estimate after an unclean election, or if the end offset stays below its value before the outage. The log
  // was then truncated, or the topic was re-created. A brief drop is tolerated, because a leader may report a lower end
  // offset for a few seconds after a total outage.
  const isOtherLog = uncleanElections > interruption.unclean || (after !== undefined && after.end < before.end)
  if (isOtherLog) return 0
  const missing = after && missingRecords(before, after)
  if (missing !== undefined) return missing
  const isTooLong = sample.at - before.to > maxOutageMs || sample.at - endedAt > recoveryTimeoutMs
  if (isTooLong || !topicsByName(sample.layout).has(topic)) return 0
  return { ...interruption, endedAt: isAffected ? undefined : endedAt }
}

/** Takes a sample. Returns undefined if the leaders have reported no new end offsets since `last`. */
function sampleOf(last: ViewAndHistory, { view, history }: ViewAndHistory): Sample | undefined {
  const { leaderEnds, partitions } = history
  const before = last.history.leaderEnds
  if (view.offsets === undefined || view.offsets === last.view.offsets) return undefined
  if (leaderEnds === undefined || partitions === undefined || leaderEnds === before) return undefined
  const { layout } = partitions.memory
  const ends = new Float64Array(layout.topics.length)
  for (let row = 0; row < leaderEnds.committed.length; row++) {
    const end = leaderEnds.committed[row] ?? Number.NaN
    // Use NaN if an end offset went down or was not known before, because the log may have been truncated or the topic
    // re-created.
    const isSameLog = end >= (before?.committed[row] ?? Number.NaN)
    const topic = layout.topicOf[row] ?? -1
    ends[topic] = (ends[topic] ?? 0) + (isSameLog ? end : Number.NaN)
  }
  return { at: view.offsets.at.mono, layout, ends }
}

/**
 * A topic's end offset, or NaN if unknown. Internal topics always get NaN and thus no estimate, because clients retry
 * failed commits.
 */
function endOf({ layout, ends }: Sample, name: string): number {
  const topic = topicsByName(layout).get(name)
  if (topic === undefined || topic.internal || topic.count === 0) return Number.NaN
  return ends[layout.topicOf[topic.first] ?? -1] ?? Number.NaN
}

/** A topic's growth from the first sample to the last. undefined if the span is too short or the topic did not grow. */
function growthOf(samples: readonly Sample[], topic: string): Growth | undefined {
  const [first, last] = [samples[0], samples.at(-1)]
  if (first === undefined || last === undefined || last.at - first.at < minSpanMs) return undefined
  const ends = samples.map((sample) => endOf(sample, topic))
  const end = ends.at(-1) ?? Number.NaN
  const perMs = (end - (ends[0] ?? Number.NaN)) / (last.at - first.at)
  if (!(perMs > 0)) return undefined
  const squares = samples.slice(1).reduce((sum, { at }, i) => {
    const ms = at - (samples[i]?.at ?? Number.NaN)
    const excess = (ends[i + 1] ?? Number.NaN) - (ends[i] ?? Number.NaN) - perMs * ms
    return sum + excess ** 2 / ms
  }, 0)
  return { from: first.at, to: last.at, end, perMs, variance: squares / (samples.length - 1) }
}

/**
 * Estimates how many records were not written to a topic, from its growth before and after an outage.
 * - Returns 0 if the shortfall could be chance (within three standard deviations).
 * - Returns undefined if the produce rates before and after differ. That happens while clients are still writing
 *   buffered records.
 */
function missingRecords(before: Growth, after: Growth): number | undefined {
  if (Math.abs(after.perMs / before.perMs - 1) > tolerance) return undefined
  const ms = after.to - before.to
  const records = Math.min(before.perMs, after.perMs) * ms - (after.end - before.end)
  const deviation = Math.sqrt(Math.max(before.variance, after.variance) * ms * (1 + ms / (before.to - before.from)))
  return records > 3 * deviation ? records : 0
}
