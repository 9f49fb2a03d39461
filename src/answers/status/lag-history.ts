/** Keeps the last half hour of each consumer group's lag in memory, and decides whether a lag grows or shrinks. */
import type { State } from '../../engine/store.ts'
import type { Lag } from '../../engine/subjects/groups/lag-totals.ts'
import { judgeGroups, pollFactsOf } from '../../engine/questions/groups/states.ts'

/** The time between two samples: twice the normal poll interval of the groups, so that each interval gets a sample. */
export const sampleIntervalMs = 30_000
export const keptSamples = 60
/**
 * The most groups that have a history, which limits its size to about 3 MB. If there are more groups, those with the
 * highest lag are kept.
 */
export const maxTrackedGroups = 5_000

const units = ['records', 'seconds'] as const
export type LagUnit = (typeof units)[number]

/** NaN unless the lag of every partition is known. */
export function lagSampleOf(lag: Lag, unit: LagUnit): number {
  return ((unit === 'records' ? lag.isPartial : lag.isAgePartial) ? undefined : lag[unit]) ?? Number.NaN
}

export interface LagSamples {
  /** A group's lag, oldest first. The last sample is of the interval that contains `nowMs`. NaN: unknown. */
  of(group: string, nowMs: number, unit?: LagUnit): readonly number[]
}

export class LagHistory implements LagSamples {
  /** Group id -> a ring of samples for each unit. The sample of interval `n` is at index `n % keptSamples`. */
  #rings = new Map<string, Float32Array>()
  #newestInterval = -Infinity
  #clusterId: string | undefined

  /** Call with each new state. Only the first poll of each interval is sampled. */
  take(state: State): void {
    const polled = pollFactsOf(state)
    if (polled === undefined) return
    const interval = intervalOf(polled.nowMs)
    if (interval <= this.#newestInterval) return
    const { clusterId } = state.judgement
    if (clusterId !== this.#clusterId) this.#rings.clear()
    this.#clusterId = clusterId

    const lags = judgeGroups(state) ?? []
    const tracked =
      lags.length <= maxTrackedGroups
        ? lags
        : lags.toSorted((a, b) => b.totals.records - a.totals.records).slice(0, maxTrackedGroups)
    const rings = new Map<string, Float32Array>()
    const passed = Math.min(keptSamples, interval - this.#newestInterval)
    // A group whose coordinator does not respond keeps its history, with a gap.
    for (const { id, lag } of tracked) {
      const ring = this.#rings.get(id) ?? emptyRing()
      for (const unit of units) {
        for (let back = 1; back < passed; back++) ring[indexOf(interval - back, unit)] = Number.NaN
        ring[indexOf(interval, unit)] = lagSampleOf(lag, unit)
      }
      rings.set(id, ring)
    }
    this.#rings = rings
    this.#newestInterval = interval
  }

  of(group: string, nowMs: number, unit: LagUnit = 'records'): readonly number[] {
    const ring = this.#rings.get(group)
    const oldest = intervalOf(nowMs) - keptSamples + 1
    return Array.from({ length: keptSamples }, (_, i) => {
      const age = this.#newestInterval - (oldest + i)
      return age >= 0 && age < keptSamples ? (ring?.[indexOf(oldest + i, unit)] ?? Number.NaN) : Number.NaN
    })
  }
}

const intervalOf = (mono: number): number => Math.floor(mono / sampleIntervalMs)
const indexOf = (interval: number, unit: LagUnit): number =>
  units.indexOf(unit) * keptSamples + (((interval % keptSamples) + keptSamples) % keptSamples)
const emptyRing = (): Float32Array => new Float32Array(units.length * keptSamples).fill(Number.NaN)

export interface Trend {
  readonly direction: 'growing' | 'shrinking' | 'steady' | 'varying'
  /** The recent change of the lag in records per minute. */
  readonly perMinute: number
}

/** A trend covers the last five minutes, and needs three minutes without a gap. */
const trendSamples = { min: 6, max: 10 }
/** A lag whose extremes differ by at most this share is steady. */
const steadyShare = 0.05

/**
 * Lag is a sawtooth, because consumers commit only every few seconds. So the lag counts as growing or shrinking only if
 * all of its newest samples lie beyond all of its oldest, by more than the samples within either part differ.
 */
export function trendOf(samples: readonly number[]): Trend | undefined {
  const recent = samples.slice(-trendSamples.max)
  const known = recent.slice(recent.findLastIndex(Number.isNaN) + 1)
  if (known.length < trendSamples.min) return undefined
  const third = Math.floor(known.length / 3)
  const oldest = extremesOf(known.slice(0, third))
  const newest = extremesOf(known.slice(-third))
  const noise = Math.max(oldest.max - oldest.min, newest.max - newest.min)
  const last = known.at(-1) ?? 0
  // The rate is that of the newer half, because the older half may predate the change. It leaves out the last sample,
  // which is the current lag and so not a whole interval after the one before.
  const newer = known.slice(Math.floor(known.length / 2), -1)
  const perMinute = (((newer.at(-1) ?? 0) - (newer[0] ?? 0)) * 60_000) / ((newer.length - 1) * sampleIntervalMs)
  const { min, max } = extremesOf(known)
  // A growing lag must also be near its peak. After a repair it falls, but is still higher than five minutes ago.
  const isAtPeak = max - last <= steadyShare * max
  if (newest.min - oldest.max > noise && isAtPeak) return { direction: 'growing', perMinute }
  if (oldest.min - newest.max > noise) return { direction: 'shrinking', perMinute }
  return { direction: max - min <= steadyShare * max ? 'steady' : 'varying', perMinute }
}

function extremesOf(values: readonly number[]): { readonly min: number; readonly max: number } {
  return { min: Math.min(...values), max: Math.max(...values) }
}
