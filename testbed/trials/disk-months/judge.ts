/** Plays a healthy workload against the disk forecast, and floods at some moments of it. */
import { forecastOf, type DiskForecast } from '../../../src/engine/subjects/disks/forecast.ts'
import { nextSpace, noSpaceHistory, type SpaceHistory } from '../../../src/engine/subjects/disks/space-history.ts'
import type { Prng } from '../../helpers/prng.ts'
import { day, hour, type Usage } from './volume.ts'

/** The minutes in which a flood fills the space that was free when it began. */
export const floodMinutes = [20, hour, 4 * hour] as const

export interface Outcome {
  /** The minutes at which KafkaDiskAlmostFull would begin to fire. */
  readonly pages: readonly number[]
  /** The same for KafkaDiskFullSoon, which waits for 5 minutes. */
  readonly warnings: readonly number[]
  /** The minutes after the first day in which the broker counts as down for a stop. */
  readonly refusedMinutes: number
  /** For each of `floodMinutes`, the least time from the page to the full volume. */
  readonly notices: readonly number[]
}

interface Watch {
  readonly space: SpaceHistory
  readonly forecast?: DiskForecast | undefined
}

/** An alert that returns within this many minutes is the same alert. */
const sameAlertMinutes = 10
const floodsOfEachSpeed = 5

function afterPoll({ space, forecast }: Watch, minute: number, usage: Usage, total: number, flood = 0): Watch {
  const { logs, moved, lacking, used } = usage
  const topics = [
    { topic: 'logs', bytes: logs + flood, replicas: 60, lackingBytes: 0 },
    { topic: 'moved', bytes: moved, replicas: 1, lackingBytes: lacking },
  ]
  const contents = { broker: 1, path: '/data', topics, replicas: 61, bytesToCopy: lacking }
  const reading = { at: minute * 60_000, free: total - used - flood, logBytes: logs + moved + flood, contents }
  const next = nextSpace(space, reading)
  return { space: next, forecast: forecastOf(next, total, forecast) }
}

/** The minutes from the first page until the volume is full. Undefined if retention ends the flood's danger. */
function noticeOf(from: Watch, start: number, minutes: number, month: readonly Usage[], total: number) {
  const perMinute = (total - (month[start]?.used ?? 0)) / minutes
  let [watch, pagedAt] = [from, Infinity]
  for (const [i, usage] of month.slice(start, start + day).entries()) {
    if (usage.used + i * perMinute >= total) return Math.max(0, i - pagedAt)
    watch = afterPoll(watch, start + i, usage, total, i * perMinute)
    if (watch.forecast?.pages === true) pagedAt = Math.min(pagedAt, i)
  }
  return undefined
}

const beginningsOf = (minutes: readonly number[]): readonly number[] =>
  minutes.filter((minute, i) => minute - (minutes[i - 1] ?? -Infinity) > sameAlertMinutes)

/** `peakShare` is the share of the volume that the workload takes at its peak. */
export function play(month: readonly Usage[], peakShare: number, random: Prng): Outcome {
  const total = month.reduce((peak, { used }) => Math.max(peak, used), 0) / peakShare
  const starts = new Set(Array.from({ length: floodsOfEachSpeed }, () => random.integer(day, month.length - day)))
  const [paging, warning] = [[] as number[], [] as number[]]
  let notices = floodMinutes.map(() => Infinity)
  let [watch, lastedMinutes, refusedMinutes] = [{ space: noSpaceHistory } as Watch, 0, 0]
  for (const [minute, usage] of month.entries()) {
    const before = watch
    if (starts.has(minute))
      notices = notices.map((least, i) =>
        Math.min(least, noticeOf(before, minute, floodMinutes[i] ?? 0, month, total) ?? least),
      )
    watch = afterPoll(before, minute, usage, total)
    const { pages = false, fullInMs = Infinity } = watch.forecast ?? {}
    lastedMinutes = watch.forecast === undefined ? 0 : lastedMinutes + 1
    if (pages) paging.push(minute)
    if (lastedMinutes > 5) warning.push(minute)
    if (minute >= day && (pages || fullInMs < hour * 60_000)) refusedMinutes++
  }
  return { pages: beginningsOf(paging), warnings: beginningsOf(warning), refusedMinutes, notices }
}
