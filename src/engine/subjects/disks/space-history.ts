/** What is remembered of one log directory's volume: its free space over the last 8 days, and what has used it up. */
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
  /** What replicas that are catching up or being moved here will still take. The state file does not keep it. */
  readonly toCopy?: number
}

export interface TopicHistory extends TopicContents {
  /** The topic's size without what was copied here, negated, so that it falls as the free space does. */
  readonly levels: readonly Point[]
}

export interface SpaceHistory {
  /** The samples of the last minutes, newest last. */
  readonly recent: readonly SpaceSample[]
  /** The sample with the least free space of each period of the last 8 days, oldest first. */
  readonly lows: readonly SpaceSample[]
  /** The largest first. Undefined if the last poll did not show the topics. */
  readonly topics: readonly TopicHistory[] | undefined
  /** The number of replicas at the last poll that showed the topics. */
  readonly replicas?: number | undefined
  /** The size of the directory's topics that are too small to be listed. Undefined if the last poll did not show it. */
  readonly unlistedBytes?: number | undefined
}

export const noSpaceHistory: SpaceHistory = { recent: [], lows: [], topics: undefined }

/** Twice the 10 minutes of a trend (forecast.ts), so that a writer with such a period is seen to resume. */
const recentMs = 20 * 60_000
/** Over a week, so that the history has the low of a weekly job. */
export const lowsMs = 8 * 86_400_000
/** One low is kept for each short period of the last hours, which show slow growth, and for each long one before. */
const lowPeriods = { shortMs: 600_000, shortForMs: 7 * 3_600_000, longMs: 6 * 3_600_000 }
const minSampleGapMs = 15_000
const minTopicGapMs = 50_000

export interface SpaceReading extends Omit<SpaceSample, 'copied' | 'toCopy'> {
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
  const last = before.recent.at(-1)
  const { toCopy: wasToCopy = 0 } = last ?? {}
  const unlistedBytes = unlistedBytesOf(directoryBytes, contents)
  const hasNewReplicas = (contents?.replicas ?? 0) > (before.replicas ?? Infinity)
  const grown = contents && growthOfTopics(before.topics, contents.topics, hasNewReplicas)
  // Without the topics of both polls, take the growth for the rest of a known copy.
  const newlyCopied =
    contents === undefined || grown === undefined || before.topics === undefined
      ? Math.min(wasToCopy, Math.max(0, (last?.free ?? 0) - reading.free))
      : copiedToDirectory(grown, {
          unlistedGrowth: Math.max(0, (unlistedBytes ?? 0) - (before.unlistedBytes ?? Infinity)),
          hasNewReplicas,
          lessToCopy: wasToCopy - contents.bytesToCopy,
        })
  const toCopy = contents?.bytesToCopy ?? wasToCopy - newlyCopied
  const sample = { ...reading, copied: (last?.copied ?? 0) + newlyCopied, toCopy }
  return {
    recent: appended(before.recent, sample, minSampleGapMs),
    lows: withLow(before.lows, sample),
    topics: grown?.map(({ topic, previous: { levels = [] } = {}, copied }) => {
      const earlier = copied === 0 ? levels : levels.map(({ at, level }) => ({ at, level: level - copied }))
      return { ...topic, levels: appended(earlier, { at: sample.at, level: -topic.bytes }, minTopicGapMs) }
    }),
    replicas: contents?.replicas ?? before.replicas,
    unlistedBytes,
  }
}

/**
 * A topic's growth was copied as far as its replicas have come closer to their leaders' size. If the topic has new
 * replicas, all of it may have been copied. An unknown size of a leader excuses no growth.
 */
function growthOfTopics(
  before: SpaceHistory['topics'],
  topics: readonly TopicContents[],
  hasNewReplicas: boolean,
): readonly TopicGrowth[] {
  const known = new Map(before?.map((each) => [each.topic, each]))
  // A topic that was not listed had at most the size of the last one listed.
  const unlistedBytes = (before?.length ?? 0) < maxListedTopics ? 0 : (before?.at(-1)?.bytes ?? 0)
  return topics.map((topic) => {
    const previous = known.get(topic.topic)
    const growth = before === undefined ? 0 : Math.max(0, topic.bytes - (previous?.bytes ?? unlistedBytes))
    // Whether the topic has new replicas here, whose growth counts as copied. A topic that the last poll did not list may
    // only have been empty or small, so it needs evidence: a replica that is behind its leader, or a higher replica count.
    const isNew =
      previous === undefined ? hasNewReplicas || (topic.lackingBytes ?? 0) > 0 : topic.replicas > previous.replicas
    if (isNew) return { topic, previous, growth, copied: growth }
    const caughtUp = (previous?.lackingBytes ?? 0) - (topic.lackingBytes ?? Infinity)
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

function withLow(lows: readonly SpaceSample[], newest: SpaceSample): readonly SpaceSample[] {
  const { shortMs, shortForMs, longMs } = lowPeriods
  const periodOf = ({ at }: SpaceSample): number => {
    const ms = newest.at - at <= shortForMs ? shortMs : longMs
    return Math.floor(at / ms) * ms
  }
  const last = lows.at(-1)
  if (last !== undefined && periodOf(last) === periodOf(newest))
    return newest.free <= last.free ? lows.with(-1, newest) : lows
  const kept = [...lows.filter(({ at }) => newest.at - at <= lowsMs), newest]
  return [...Map.groupBy(kept, periodOf).values()].map((same) => same.reduce((a, b) => (a.free < b.free ? a : b)))
}

/** The history as if the volume had always been `bytes` larger, so that the trend continues after a resize. */
export function resized(history: SpaceHistory, bytes: number): SpaceHistory {
  const shifted = (sample: SpaceSample): SpaceSample => ({ ...sample, free: sample.free + bytes })
  return { ...history, recent: history.recent.map(shifted), lows: history.lows.map(shifted) }
}
