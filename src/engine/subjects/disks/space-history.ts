/** What is remembered of one log directory's volume: its free space over the last day, and what has used it up. */
import { maxListedTopics, type LogDirContents, type TopicContents } from '../../../model/facts/disks.ts'
import type { Point } from './trend.ts'

/** A volume at one poll. */
export interface SpaceSample {
  /** `mono` ms. */
  readonly at: number
  readonly free: number
  /** The size of the broker's partitions on the volume. Undefined if the broker was not asked for sizes. */
  readonly logBytes?: number | undefined
  /** The bytes that were copied here from other replicas since the history began. Producers did not cause that growth. */
  readonly copied: number
}

export interface TopicHistory extends TopicContents {
  /** The topic's size without what was copied here, negated, so that it falls as the free space does. */
  readonly levels: readonly Point[]
}

export interface SpaceHistory {
  /** The samples of the last minutes, newest last. */
  readonly recent: readonly SpaceSample[]
  /** The sample with the least free space of every `lowPeriodMs` of the last day. */
  readonly lows: readonly SpaceSample[]
  /** The largest first. Undefined if the last poll did not show the topics. */
  readonly topics: readonly TopicHistory[] | undefined
  /** What replicas that are catching up or being moved here will still take. */
  readonly bytesToCopy: number
}

export const noSpaceHistory: SpaceHistory = { recent: [], lows: [], topics: undefined, bytesToCopy: 0 }

/** Long enough for the trend of 15 minutes, with a retention cycle before it (forecast.ts). */
const recentMs = 22 * 60_000
/** Over a day, so that the history has yesterday's low at this hour. */
export const lowsMs = 26 * 3_600_000
const lowPeriodMs = 300_000
const minSampleGapMs = 15_000
const minTopicGapMs = 50_000

export interface SpaceReading extends Omit<SpaceSample, 'copied'> {
  readonly contents: LogDirContents | undefined
}

export function nextSpace(before: SpaceHistory, { contents, ...reading }: SpaceReading): SpaceHistory {
  const known = new Map(before.topics?.map((each) => [each.topic, each]))
  const grown = contents?.topics.map((topic) => {
    const previous = known.get(topic.topic)
    return { topic, previous, copied: before.topics === undefined ? 0 : copiedSince(previous, topic, before.topics) }
  })
  const last = before.recent.at(-1)
  // Without the topics of both polls, take the growth for the rest of a known copy.
  const newlyCopied =
    grown === undefined || before.topics === undefined
      ? Math.min(before.bytesToCopy, Math.max(0, (last?.free ?? 0) - reading.free))
      : grown.reduce((sum, each) => sum + each.copied, 0)
  const sample = { ...reading, copied: (last?.copied ?? 0) + newlyCopied }
  return {
    recent: appended(before.recent, sample, minSampleGapMs),
    lows: withLow(before.lows, sample),
    topics: grown?.map(({ topic, previous: { levels = [] } = {}, copied }) => {
      const earlier = copied === 0 ? levels : levels.map(({ at, level }) => ({ at, level: level - copied }))
      return { ...topic, levels: appended(earlier, { at: sample.at, level: -topic.bytes }, minTopicGapMs) }
    }),
    bytesToCopy: contents?.bytesToCopy ?? before.bytesToCopy - newlyCopied,
  }
}

/**
 * How much of a topic's growth in the directory was copied from other replicas: what its replicas lack less than
 * before. If it has new replicas, or what they lack is not known, all of the growth may have been copied. A topic that
 * was not listed before had at most the size of the last one listed.
 */
function copiedSince(before: TopicContents | undefined, now: TopicContents, listed: readonly TopicContents[]): number {
  const unlistedBytes = listed.length < maxListedTopics ? 0 : (listed.at(-1)?.bytes ?? 0)
  const growth = Math.max(0, now.bytes - (before?.bytes ?? unlistedBytes))
  if (before?.lackingBytes === undefined || now.lackingBytes === undefined || now.replicas > before.replicas)
    return growth
  return Math.min(growth, Math.max(0, before.lackingBytes - now.lackingBytes))
}

/** Adds the newest sample. It replaces its predecessor if that came too soon after the one before. */
function appended<Sample extends { readonly at: number }>(
  samples: readonly Sample[],
  newest: Sample,
  minGapMs: number,
): readonly Sample[] {
  const isClose = (samples.at(-1)?.at ?? Infinity) - (samples.at(-2)?.at ?? -Infinity) < minGapMs
  return [...(isClose ? samples.slice(0, -1) : samples).filter(({ at }) => newest.at - at <= recentMs), newest]
}

function withLow(lows: readonly SpaceSample[], sample: SpaceSample): readonly SpaceSample[] {
  const last = lows.at(-1)
  if (last === undefined || Math.floor(last.at / lowPeriodMs) !== Math.floor(sample.at / lowPeriodMs))
    return [...lows.filter(({ at }) => sample.at - at <= lowsMs), sample]
  return sample.free <= last.free ? [...lows.slice(0, -1), sample] : lows
}

/** The history as if the volume had always been `bytes` larger, so that the trend continues after a resize. */
export function resized(history: SpaceHistory, bytes: number): SpaceHistory {
  const shifted = (sample: SpaceSample): SpaceSample => ({ ...sample, free: sample.free + bytes })
  return { ...history, recent: history.recent.map(shifted), lows: history.lows.map(shifted) }
}
