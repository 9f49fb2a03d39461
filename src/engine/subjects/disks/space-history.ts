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
/** Only the largest topics keep their levels, which bounds the memory. */
const maxFollowedTopics = 20

export interface SpaceReading extends Omit<SpaceSample, 'copied'> {
  readonly contents: LogDirContents | undefined
}

export function nextSpace(before: SpaceHistory, { contents, ...reading }: SpaceReading): SpaceHistory {
  const known = new Map(before.topics?.map((each) => [each.topic, each]))
  const grown = contents?.topics.map((topic) => {
    const previous = known.get(topic.topic)
    return { topic, previous, copied: before.topics === undefined ? 0 : copiedSince(previous, topic, before.topics) }
  })
  const copied = (grown ?? []).reduce((sum, each) => sum + each.copied, before.recent.at(-1)?.copied ?? 0)
  const sample = { ...reading, copied }
  return {
    recent: appended(before.recent, sample, minSampleGapMs),
    lows: withLow(before.lows, sample),
    topics: grown?.map(({ topic, previous, copied: bytes }, rank) => {
      const levels = (previous?.levels ?? []).map(({ at, level }) => ({ at, level: level - bytes }))
      const point = { at: sample.at, level: -topic.bytes }
      return { ...topic, levels: rank < maxFollowedTopics ? appended(levels, point, minTopicGapMs) : [] }
    }),
    bytesToCopy: contents?.bytesToCopy ?? 0,
  }
}

/**
 * How much of a topic's growth in the directory was copied from other replicas. Producers cannot have added more here
 * than to one copy of the whole topic. A topic that was not listed before had at most the size of the last one listed.
 */
function copiedSince(before: TopicContents | undefined, now: TopicContents, listed: readonly TopicContents[]): number {
  if (before === undefined)
    return Math.max(0, now.bytes - (listed.length < maxListedTopics ? 0 : (listed.at(-1)?.bytes ?? 0)))
  const mayCopy = now.isCopying || before.isCopying || now.replicas > before.replicas
  if (!mayCopy || now.oneCopyBytes === undefined || before.oneCopyBytes === undefined) return 0
  return Math.max(0, now.bytes - before.bytes - Math.max(0, now.oneCopyBytes - before.oneCopyBytes))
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
