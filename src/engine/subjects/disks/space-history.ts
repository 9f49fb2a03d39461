/** What is remembered of one log directory's volume: its free space over the last day, and what has used it up. */
import { maxListedTopics, type LogDirContents, type TopicContents } from '../../../model/facts/disks.ts'
import { sumOf, type Point } from './trend.ts'

/** A volume at one poll. */
export interface SpaceSample {
  /** `mono` ms. */
  readonly at: number
  readonly free: number
  /** The size of the broker's partitions on the volume. Undefined if the broker was not asked for sizes. */
  readonly logBytes?: number | undefined
  /** The bytes that were copied here from other replicas since the history began. Producers did not cause that growth. */
  readonly copied: number
  /** How many polls since the history began have found new replicas of a notable size in the directory. */
  readonly additions?: number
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
  /** The number of replicas at the last poll that showed the topics. */
  readonly replicas?: number | undefined
  /** The size of the directory's topics that are too small to be listed. Undefined if the last poll did not show it. */
  readonly unlistedBytes?: number | undefined
}

export const noSpaceHistory: SpaceHistory = { recent: [], lows: [], topics: undefined, bytesToCopy: 0 }

/** Long enough for four retention cycles (forecast.ts). */
const recentMs = 26 * 60_000
/** Over a day, so that the history has yesterday's low at this hour. */
export const lowsMs = 26 * 3_600_000
const lowPeriodMs = 300_000
const minSampleGapMs = 15_000
const minTopicGapMs = 50_000
/**
 * New replicas count as an addition if they take this share of the free space, so an empty topic does not. Replicas
 * that arrive every minute and fill the volume within 45 minutes take twice as much.
 */
const minAdditionShare = 0.01

export interface SpaceReading extends Omit<SpaceSample, 'copied' | 'additions'> {
  /** The size of this directory's partitions. `logBytes` also counts the directories that may share its volume. */
  readonly directoryBytes?: number | undefined
  readonly contents: LogDirContents | undefined
}

/** How much a listed topic has grown since the previous poll, and how much of that was copied here. */
interface TopicGrowth {
  readonly topic: TopicContents
  readonly previous: TopicHistory | undefined
  readonly growth: number
  readonly copied: number
}

export function nextSpace(before: SpaceHistory, { contents, directoryBytes, ...reading }: SpaceReading): SpaceHistory {
  const grown = contents && growthOfTopics(before.topics, contents.topics)
  const last = before.recent.at(-1)
  const unlistedBytes = unlistedBytesOf(directoryBytes, contents)
  const hasNewReplicas = (contents?.replicas ?? 0) > (before.replicas ?? Infinity)
  // Without the topics of both polls, take the growth for the rest of a known copy.
  const newlyCopied =
    contents === undefined || grown === undefined || before.topics === undefined
      ? Math.min(before.bytesToCopy, Math.max(0, (last?.free ?? 0) - reading.free))
      : copiedToDirectory(grown, {
          unlistedGrowth: Math.max(0, (unlistedBytes ?? 0) - (before.unlistedBytes ?? Infinity)),
          hasNewReplicas,
          lessToCopy: before.bytesToCopy - contents.bytesToCopy,
        })
  const bytesToCopy = contents?.bytesToCopy ?? before.bytesToCopy - newlyCopied
  const addedBytes = newlyCopied + bytesToCopy - before.bytesToCopy
  const isAddition =
    addedBytes >= minAdditionShare * reading.free &&
    (hasNewReplicas || grown?.some(({ topic, previous }) => topic.replicas > (previous?.replicas ?? Infinity)))
  const sample = {
    ...reading,
    copied: (last?.copied ?? 0) + newlyCopied,
    additions: (last?.additions ?? 0) + (isAddition === true ? 1 : 0),
  }
  return {
    recent: appended(before.recent, sample, minSampleGapMs),
    lows: withLow(before.lows, sample),
    topics: grown?.map(({ topic, previous: { levels = [] } = {}, copied }) => {
      const earlier = copied === 0 ? levels : levels.map(({ at, level }) => ({ at, level: level - copied }))
      return { ...topic, levels: appended(earlier, { at: sample.at, level: -topic.bytes }, minTopicGapMs) }
    }),
    bytesToCopy,
    replicas: contents?.replicas ?? before.replicas,
    unlistedBytes,
  }
}

/**
 * A topic's growth was copied as far as its replicas have come closer to their leaders' size. If the topic has new
 * replicas, all of it may have been copied. An unknown size of a leader excuses no growth.
 */
function growthOfTopics(before: SpaceHistory['topics'], topics: readonly TopicContents[]): readonly TopicGrowth[] {
  const known = new Map(before?.map((each) => [each.topic, each]))
  // A topic that was not listed had at most the size of the last one listed.
  const unlistedBytes = (before?.length ?? 0) < maxListedTopics ? 0 : (before?.at(-1)?.bytes ?? 0)
  return topics.map((topic) => {
    const previous = known.get(topic.topic)
    const growth = before === undefined ? 0 : Math.max(0, topic.bytes - (previous?.bytes ?? unlistedBytes))
    if (previous === undefined || topic.replicas > previous.replicas) return { topic, previous, growth, copied: growth }
    const caughtUp = (previous.lackingBytes ?? 0) - (topic.lackingBytes ?? Infinity)
    return { topic, previous, growth, copied: Math.min(growth, Math.max(0, caughtUp)) }
  })
}

function unlistedBytesOf(directoryBytes: number | undefined, contents: LogDirContents | undefined): number | undefined {
  if (directoryBytes === undefined || contents === undefined) return undefined
  return contents.topics.length < maxListedTopics
    ? 0
    : directoryBytes - sumOf(contents.topics.map(({ bytes }) => bytes))
}

/**
 * How much of a directory's growth was copied. The listed topics may hold only a small part of the copies. So growth
 * also counts as copied as far as the directory has less left to copy, and if the directory has new replicas, all
 * growth of the unlisted topics does.
 */
function copiedToDirectory(
  listed: readonly TopicGrowth[],
  change: { readonly unlistedGrowth: number; readonly hasNewReplicas: boolean; readonly lessToCopy: number },
): number {
  const byTopic = sumOf(listed.map(({ copied }) => copied)) + (change.hasNewReplicas ? change.unlistedGrowth : 0)
  const growth = sumOf(listed.map((each) => each.growth)) + change.unlistedGrowth
  return Math.max(byTopic, Math.min(growth, change.lessToCopy))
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
