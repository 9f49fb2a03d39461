/**
 * Decides when a volume will be full, what drives that, and whether it is worth a page. A trend is trusted for four
 * times as long as it was observed: 15 minutes foretell an hour, and 6 hours a day. It counts only while writes go on.
 */
import type { SpaceHistory, SpaceSample } from './space-history.ts'
import {
  durationOf,
  grossRate,
  hasSteps,
  largestBurst,
  lastOf,
  lasts,
  netRate,
  peakRate,
  rateSinceLow,
  recoveriesFrom,
  sinceLastStep,
  sumOf,
  withoutLast,
  type Point,
  type Window,
} from './trend.ts'

export interface GrowingTopic {
  readonly topic: string
  readonly bytes: number
  readonly bytesPerSecond: number
}

export interface DiskForecast {
  /** From the time of the poll. */
  readonly fullInMs: number
  readonly bytesPerSecond: number
  /**
   * - `copying`: the replicas that are being copied here do not fit.
   * - `new_replicas`: those fit, but more keep being added.
   * - `other_files`: they grow more than the partitions.
   */
  readonly driver: 'writes' | 'copying' | 'new_replicas' | 'other_files'
  /** The topics that together explain most of the growth, the fastest first. */
  readonly topics: readonly GrowingTopic[]
  readonly pages: boolean
}

const [minute, hour] = [60_000, 3_600_000]

/**
 * Kafka deletes old segments every 5 minutes (`log.retention.check.interval.ms`), and their files a minute later
 * (`file.delete.delay.ms`). Only a decline in free space over a longer period shows that a volume is filling up.
 */
const retentionCycleMs = 6 * minute
const shortWindow: Window = { spanMs: 15 * minute, minSpanMs: retentionCycleMs, cycleMs: retentionCycleMs }
const oneCycle: Window = { ...shortWindow, spanMs: retentionCycleMs }
const longSpansMs = [hour, 3 * hour, 6 * hour]
/** How long a volume must have been watched before the absence of a forecast says anything about the next day. */
export const minDayHistoryMs = 6 * hour
const trustFactor = 4
/** A new broker or topic grows until retention sets in, so slow growth counts only once the volume is half full. */
const maxFreeShare = 0.5
/** A forecast ends only when the time left is this many times its limit, so that it does not come and go. */
const hysteresis = 1.5
/**
 * Growth that has always ended by itself pages only with less than this time left. Growth of other files must also
 * have left less than this share of the volume free.
 */
const lastResort = { ms: 10 * minute, share: 0.05 }
/**
 * With less than this time left, a volume that is below its last low point is worth a warning, even if it has always
 * recovered. A clean-up by an operator looks like one by retention, and need not come again.
 */
const soonMs = 45 * minute
/** A topic is named if it explains this share of the growth. */
const minTopicShare = 0.15
const maxTopics = 3

/** A volume's history in the form that the rules read. */
interface Volume {
  readonly recent: readonly Point[]
  readonly lows: readonly Point[]
  /** The free space that is left once the copies are complete. */
  readonly room: number
  readonly before: DiskForecast | undefined
}

const fillsInAnHour = ({ room, before }: Volume, rate: number): boolean =>
  rate > 0 && room <= rate * hour * (before?.pages === true ? hysteresis : 1)

export function forecastOf(
  history: SpaceHistory,
  totalBytes: number | undefined,
  before: DiskForecast | undefined,
): DiskForecast | undefined {
  const { free = 0 } = history.recent.at(-1) ?? {}
  // Copies that fit have a known end. So they are no growth, and only take away from the room.
  const fits = history.bytesToCopy === 0 || history.bytesToCopy < free
  const room = fits ? free - history.bytesToCopy : free
  const pointOf = (sample: SpaceSample): Point => ({ at: sample.at, level: sample.free + (fits ? sample.copied : 0) })
  const volume: Volume = { recent: history.recent.map(pointOf), lows: history.lows.map(pointOf), room, before }
  const freeShare = free / (totalBytes ?? Infinity)
  const short = shortTrend(volume)
  const isImminent = short !== undefined && room <= short.rate * lastResort.ms
  const recoveries = recoveriesFrom(
    levelsOf(history.lows),
    // Lower points do not count: a volume that was all but full was rescued by an operator, and not by retention.
    lastResort.share * (totalBytes ?? 0),
    // With some tolerance, because a poll rarely hits the lowest point.
    1.1 * free,
  )
  // Two recoveries show a cycle. One may have been an operator who made room, but has not stopped the writer.
  const isUsual = recoveries.count >= 2 && (short?.rate ?? 0) <= 1.5 * recoveries.usualRate
  const urgent = isUsual && !isImminent ? undefined : short
  const isNewLow = freeShare <= maxFreeShare && recoveries.count === 0
  const rate = urgent?.rate ?? soonRate(volume) ?? (isNewLow || before !== undefined ? longRate(volume) : undefined)
  if (rate === undefined) return forecastOfAdditions(history)
  const driver = !fits ? 'copying' : isDrivenByOtherFiles(history, volume) ? 'other_files' : 'writes'
  const isEstablished = urgent?.isEstablished === true && !awaitsFileDeletion(history, urgent.rate)
  const hasLasted = before?.pages === true || (isEstablished && isSustained(volume))
  return {
    fullInMs: room / rate,
    bytesPerSecond: rate * 1_000,
    driver,
    topics: driver === 'writes' ? growingTopics(history, rate) : [],
    pages:
      urgent !== undefined && hasLasted && (driver !== 'other_files' || (isImminent && freeShare <= lastResort.share)),
  }
}

/**
 * The forecast while replicas keep being added, as when a tool moves partitions in batches. Only the end of the current
 * batch is known, so the copies count as growth. That never pages, because each batch may be the last.
 */
function forecastOfAdditions({ recent }: SpaceHistory): DiskForecast | undefined {
  const { free = 0, additions = 0 } = recent.at(-1) ?? {}
  if (additions - (recent[0]?.additions ?? 0) < 2) return undefined
  const rate = soonRate({ recent: levelsOf(recent), room: free })
  if (rate === undefined) return undefined
  return { fullInMs: free / rate, bytesPerSecond: rate * 1_000, driver: 'new_replicas', topics: [], pages: false }
}

/** The rate, if the volume will be full within an hour. `isEstablished`: the trend is longer than a retention cycle. */
function shortTrend(volume: Volume): { rate: number; isEstablished: boolean } | undefined {
  const { recent, room } = volume
  const current = grossRate(lastOf(recent, 2 * minute))
  if (!fillsInAnHour(volume, current)) return undefined
  const net = netRate(recent, shortWindow)
  if (net !== undefined && fillsInAnHour(volume, net)) {
    // A flood that has only just begun is faster than the average of the window.
    const newest = hasSteps(recent) ? netRate(recent, oneCycle) : current
    return { rate: Math.max(net, newest ?? 0), isEstablished: true }
  }
  // If the window is too short, or begins before an operator made room, half of the room must have gone since the last
  // step.
  const run = sinceLastStep(recent)
  const isEstablished = lasts(run, retentionCycleMs)
  const hasHalved = grossRate(run) * durationOf(run) >= room
  return hasHalved && (isEstablished || net === undefined) ? { rate: current, isEstablished } : undefined
}

/** The rate, if the volume will be full within `soonMs`, both by the last retention cycle and by the last minutes. */
function soonRate({ recent, room }: Pick<Volume, 'recent' | 'room'>): number | undefined {
  const rate = Math.min(rateSinceLow(recent, retentionCycleMs), grossRate(lastOf(recent, 2 * minute)))
  return rate > 0 && room <= rate * soonMs ? rate : undefined
}

/**
 * Whether the logs have just shrunk in a step, and the free space does not show it yet. Kafka removes the files of deleted
 * segments a minute later, so no page begins in that minute. A step that follows another one in the minute before does
 * not count. Such steps are taken for deletions on another disk of the same size, which `logBytes` includes.
 */
function awaitsFileDeletion({ recent }: SpaceHistory, rate: number): boolean {
  const logs = recent.flatMap(({ at, logBytes }) => (logBytes === undefined ? [] : { at, level: -logBytes }))
  const hasStep = (points: readonly Point[]): boolean => hasSteps(lastOf(points, minute), rate * minute)
  const isNewStep = hasStep(logs) && !hasStep(withoutLast(logs, minute))
  return logs.length === recent.length && isNewStep && !hasStep(levelsOf(recent))
}

/** Whether the growth is still going on, and did so before the last 2 minutes. One burst must not page. */
function isSustained(volume: Volume): boolean {
  const { recent, room } = volume
  const earlier = withoutLast(recent, 2 * minute)
  const writeRate = Math.min(grossRate(lastOf(recent, minute)), grossRate(lastOf(earlier, 2 * minute)))
  if (!fillsInAnHour(volume, writeRate)) return false
  const hasFreedSpace = (cycles: number): boolean =>
    hasSteps(lastOf(recent, cycles * retentionCycleMs), writeRate * minute)
  // The growth is sustained if retention has freed nothing for two cycles, because a burst can hide its step in one.
  // If time is short and the last cycle had no burst, wait for only one cycle.
  const isUrgent = room <= writeRate * lastResort.ms && !hasBurst(lastOf(recent, retentionCycleMs), writeRate)
  return !hasFreedSpace(isUrgent ? 1 : 2) || keepsSinking(volume, writeRate)
}

const hasBurst = (points: readonly Point[], writeRate: number): boolean => peakRate(points) > 1.25 * writeRate

/**
 * Whether a sawtooth keeps sinking, and was not just lowered by a burst. The write rate alone cannot show that, because
 * the usual writes go on after a burst. So the last retention cycle must have ended lower, and one of these must hold:
 * - Even without its largest burst, that cycle's loss would fill the volume within `lastResort.ms`.
 * - The writes have become faster.
 * - An earlier cycle has lost about as much.
 */
function keepsSinking(volume: Volume, writeRate: number): boolean {
  const { recent, room } = volume
  const newest = netRate(recent, oneCycle) ?? writeRate
  if (!fillsInAnHour(volume, newest)) return false
  // A burst shows in the low points of two cycles. So look for it in both, and compare with the time before them.
  const burst = largestBurst(lastOf(recent, 2 * retentionCycleMs), writeRate)
  if (room <= (newest - burst / retentionCycleMs) * lastResort.ms) return true
  const earlier = withoutLast(recent, 2 * retentionCycleMs)
  if (lasts(earlier, 2 * minute) && writeRate - grossRate(earlier) >= newest / 2) return true
  const before = netRate(earlier, oneCycle)
  if (before === undefined) return !hasBurst(recent, writeRate)
  // Polls miss the low points by a little, which on a tight volume would pass for growth.
  return Math.min(before, newest) >= Math.max(before, newest) / 3
}

const levelsOf = (samples: readonly SpaceSample[]): readonly Point[] =>
  samples.map(({ at, free }) => ({ at, level: free }))

/** Whether the current writes could not fill the volume within `ms`, even if retention freed nothing. */
function outlastsWrites({ recent }: SpaceHistory, ms: number): boolean {
  const points = levelsOf(recent)
  return lasts(points, 2 * minute) && (points.at(-1)?.level ?? 0) > grossRate(points) * ms
}

/** Whether the history is long enough for the absence of a forecast to say anything about the next hour. */
export function coversAnHour(history: SpaceHistory): boolean {
  return netRate(levelsOf(history.recent), shortWindow) !== undefined || outlastsWrites(history, hysteresis * hour)
}

/**
 * Whether the history shows that a forecast for the next day, which an earlier process may have made, no longer
 * applies. That takes hours only if the volume is over half full and keeps losing space.
 */
export function coversADay(history: SpaceHistory, totalBytes: number | undefined): boolean {
  const [lows, free] = [levelsOf(history.lows), history.recent.at(-1)?.free ?? 0]
  const limitMs = trustFactor * minDayHistoryMs * hysteresis
  if (free > maxFreeShare * (totalBytes ?? 0) || outlastsWrites(history, limitMs)) return true
  const cycleMs = Math.min(minDayHistoryMs, durationOf(lows)) / 6
  const rateAfter = (minSpanMs: number) => netRate(lows, { spanMs: minDayHistoryMs, minSpanMs, cycleMs })
  return rateAfter(minDayHistoryMs) !== undefined || free > (rateAfter(hour) ?? Infinity) * limitMs
}

/** The rate of the shortest long trend that will fill the volume within the time for which it is trusted. */
function longRate({ recent, lows, room, before }: Volume): number | undefined {
  const current = grossRate(lastOf(recent, shortWindow.spanMs))
  return longSpansMs
    .map((spanMs) => ({
      rate: steadyRate(lows, spanMs),
      limitMs: trustFactor * spanMs * (before === undefined ? 1 : hysteresis),
    }))
    .find(({ rate, limitMs }) => rate > 0 && room <= Math.min(rate, current) * limitMs)?.rate
}

/** The net rate over a span, or 0 unless each third of the span has its part in it. A burst touches two at most. */
function steadyRate(lows: readonly Point[], spanMs: number): number {
  const [end, thirdMs, cycleMs] = [lows.at(-1)?.at ?? 0, spanMs / 3, spanMs / 6]
  const rate = netRate(lows, { spanMs, minSpanMs: spanMs, cycleMs }) ?? 0
  const rateOfThird = (i: number): number => {
    const until = lows.filter(({ at }) => at <= end - i * thirdMs)
    return netRate(until, { spanMs: thirdMs, minSpanMs: cycleMs, cycleMs }) ?? 0
  }
  return rate > 0 && [0, 1, 2].every((i) => rateOfThird(i) >= rate / 4) ? rate : 0
}

/** Whether the partitions explain less than half of the space that the last minutes have used up. */
function isDrivenByOtherFiles({ recent: samples, topics = [] }: SpaceHistory, { recent }: Volume): boolean {
  const levels = samples.flatMap(({ at, logBytes, copied }) =>
    logBytes === undefined ? [] : { at, level: copied - logBytes },
  )
  const rateOf = (points: readonly Point[]): number => grossRate(lastOf(points, retentionCycleMs))
  // `logBytes` includes other disks of the same size, whose deletions can hide the growth of this directory's topics.
  const ofTopics = sumOf(topics.map((topic) => (lasts(topic.levels, retentionCycleMs) ? rateOf(topic.levels) : 0)))
  return levels.length === samples.length && Math.max(rateOf(levels), ofTopics) < rateOf(recent) / 2
}

function growingTopics({ topics = [] }: SpaceHistory, diskRate: number): readonly GrowingTopic[] {
  const rateOf = (levels: readonly Point[]): number =>
    hasSteps(levels) ? (netRate(levels, oneCycle) ?? 0) : grossRate(lastOf(levels, 2 * minute))
  const named = topics
    .map(({ topic, bytes, levels }) => ({ topic, bytes, rate: rateOf(levels) }))
    .filter(({ rate }) => rate >= minTopicShare * diskRate)
    .sort((a, b) => b.rate - a.rate)
    .slice(0, maxTopics)
  // Name no topic if the growth is mostly elsewhere, because a step would stop innocent producers.
  if (named.reduce((sum, { rate }) => sum + rate, 0) <= diskRate / 2) return []
  return named.map(({ topic, bytes, rate }) => ({ topic, bytes, bytesPerSecond: rate * 1_000 }))
}
