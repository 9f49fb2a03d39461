/** Says what uses up a volume's space. That chooses the words and the steps, and never the level. */
import type { SpaceHistory } from './space-history.ts'
import { grossRate, netRate, sumOf, type Point } from './trend.ts'

export interface GrowingTopic {
  readonly topic: string
  readonly bytes: number
  readonly bytesPerSecond: number
}

export interface Driver {
  /**
   * - `copying`: the replicas that are being copied here do not fit.
   * - `new_replicas`: those fit, but more keep being added.
   * - `other_files`: they grow more than the partitions.
   */
  readonly driver: 'writes' | 'copying' | 'new_replicas' | 'other_files'
  /** The topics that together explain most of the growth, the fastest first. */
  readonly topics: readonly GrowingTopic[]
}

/** Kafka's default `log.retention.check.interval.ms`. Over this time, a topic that retention keeps steady does not grow. */
const retentionCycleMs = 300_000
/** A topic is named if it explains this share of the growth. */
const minTopicShare = 0.15
const maxTopics = 3

/** `rate` is the volume's growth in bytes per ms. */
export function driverOf(history: SpaceHistory, rate: number, doCopiesFit: boolean): Driver {
  if (!doCopiesFit) return { driver: 'copying', topics: [] }
  if (isDrivenByOtherFiles(history)) return { driver: 'other_files', topics: [] }
  return { driver: 'writes', topics: growingTopics(history, rate) }
}

/** Whether the partitions explain less than half of the space that the last minutes have used up. */
function isDrivenByOtherFiles({ recent, topics = [] }: SpaceHistory): boolean {
  if (recent.some(({ logBytes }) => logBytes === undefined)) return false
  const rateOf = (points: readonly Point[]): number => grossRate(points, retentionCycleMs)
  const ofVolume = rateOf(recent.map(({ at, free, copied }) => ({ at, level: free + copied })))
  const ofLogs = rateOf(recent.map(({ at, logBytes = 0, copied }) => ({ at, level: copied - logBytes })))
  // `logBytes` includes other disks of the same size, whose deletions can hide the growth of this directory's topics.
  const ofTopics = sumOf(topics.map(({ levels }) => rateOf(levels)))
  return Math.max(ofLogs, ofTopics) < ofVolume / 2
}

function growingTopics({ topics = [] }: SpaceHistory, diskRate: number): readonly GrowingTopic[] {
  // Each of the last two cycles must show the growth, unless the topic has not shrunk in them at all.
  const rateOf = (levels: readonly Point[]): number =>
    levels.every(({ level }, i) => level <= (levels[i - 1]?.level ?? level))
      ? grossRate(levels, 120_000)
      : Math.min(netRate(levels, retentionCycleMs), netRate(levels, 2 * retentionCycleMs))
  const named = topics
    .map(({ topic, bytes, levels }) => ({ topic, bytes, rate: rateOf(levels) }))
    .filter(({ rate }) => rate >= minTopicShare * diskRate)
    .sort((a, b) => b.rate - a.rate)
    .slice(0, maxTopics)
  // Name no topic if the growth is mostly elsewhere, because a step would stop innocent producers.
  if (sumOf(named.map(({ rate }) => rate)) <= diskRate / 2) return []
  // After a burst, a topic's newest rate is far above the one on which the forecast rests.
  return named.map(({ topic, bytes, rate }) => ({ topic, bytes, bytesPerSecond: Math.min(rate, diskRate) * 1_000 }))
}
