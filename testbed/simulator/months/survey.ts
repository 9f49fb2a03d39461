/**
 * Plays a month without an exporter, to size its volumes and to find the minutes in which they look most alarming. A
 * poll in every minute would take minutes of CPU for each month, so the exporter polls mostly around those.
 */
import { day, hour, minuteMs } from '../kafka/traffic.ts'
import { usedBytesOf } from '../kafka/volumes.ts'
import type { Month } from './month.ts'
import { World } from './world.ts'

/** All times are minutes since the exporter started. */
export interface Survey {
  readonly volumeBytes: number
  /** For each day: when a volume is fullest, and if one grows quickly, when it is closest to full at that rate. */
  readonly worst: ReadonlySet<number>
  /** For each hour: when a volume is fullest. */
  readonly peaks: readonly number[]
}

/** Growth that would take longer to fill the volume is not quick. */
const quickMinutes = 3 * hour
const growthMinutes = 10

/** The minute with the highest score in each period, if that score is positive. */
function highestOf(scores: readonly number[], period: number): readonly number[] {
  return Array.from({ length: Math.floor(scores.length / period) }, (_, i) => {
    const part = scores.slice(i * period, (i + 1) * period)
    const highest = Math.max(...part)
    return highest > 0 ? [i * period + part.indexOf(highest)] : []
  }).flat()
}

export function survey(month: Month): Survey {
  const withoutReaders = month.workloads.map(({ events = [], ...workload }) => ({
    ...workload,
    events: events.filter((event) => event.do !== 'add-application'),
  }))
  const world = new World({ ...month, workloads: withoutReaders })
  const usage = [usedBytesOf(world.cluster)]
  while (usage.length < month.days * day) {
    world.pass(minuteMs)
    if (world.now === usage.length * minuteMs) usage.push(usedBytesOf(world.cluster))
  }
  const fullest = usage.map((used) => Math.max(...used))
  const peak = fullest.reduce((a, b) => Math.max(a, b))
  const volumeBytes = month.volumeBytes ?? Math.max(100 * 2 ** 30, Math.ceil(peak / month.peakShare))
  /** With a `weight` of 2, little free space counts for more than fast growth. */
  const urgencies = (weight: number): readonly number[] =>
    usage.map((used, minute) =>
      used.reduce((highest, bytes, i) => {
        const [rate, free] = [
          (bytes - (usage[minute - growthMinutes]?.[i] ?? bytes)) / growthMinutes,
          volumeBytes - bytes,
        ]
        return rate * quickMinutes > free ? Math.max(highest, rate / free ** weight) : highest
      }, 0),
    )
  const worst = [fullest, urgencies(1), urgencies(2)].flatMap((scores) => highestOf(scores, day))
  return { volumeBytes, worst: new Set(worst), peaks: highestOf(fullest, hour) }
}

/** The engine's trend rests on the polls of this many minutes. */
const trendMinutes = 20

/**
 * The minutes in which the disks are polled: the `peaks`, and all of those that make the trend at each of the `moments`.
 * A gap that is shorter than a trend is closed, because no real exporter sees a trend of few, distant polls.
 */
export function pollsFor(peaks: readonly number[], moments: Iterable<number>): ReadonlySet<number> {
  const wanted = [...peaks, ...[...moments].flatMap((minute) => [minute - trendMinutes, minute, minute + 2])]
  const polls = wanted
    .sort((a, b) => a - b)
    .flatMap((minute, i) => {
      const gap = minute - (wanted[i - 1] ?? -Infinity)
      return gap > trendMinutes ? [minute] : Array.from({ length: gap }, (_, before) => minute - before)
    })
  return new Set(polls)
}
