/** What producers write to a topic, as a pure function of the time. Minute 0 is a Monday's midnight. */
import { Prng } from '../../helpers/prng.ts'

export const [minuteMs, hourMs, dayMs] = [60_000, 3_600_000, 86_400_000]
/** In minutes. */
export const [hour, day, week] = [60, 1_440, 10_080]

/** Continuous writes. */
export interface Stream {
  readonly bytesPerSecond: number
  /** The rate follows the time of day, between `1 - dailySwing` and `1 + dailySwing` times its mean. */
  readonly dailySwing?: number
  /** The share of the rate that remains at weekends. */
  readonly weekendShare?: number
  /** Outside the first hours of each day, a hundredth of the rate remains. */
  readonly activeHours?: number
  /** Each day's rate differs from the mean by up to this share. */
  readonly spread?: number
  /** The share by which the rate grows each day. */
  readonly growth?: number
}

/** A job that writes `bytes` within `minutes`. It first runs at minute `at`, and then once in `every` minutes. */
export interface Batch {
  readonly bytes: number
  readonly minutes: number
  readonly at: number
  readonly every: number
  /** Each run's size differs from `bytes` by up to this share. */
  readonly spread?: number
  /** Each run starts up to this many minutes late. */
  readonly late?: number
}

/** A topic's traffic, and the configs that limit its size. */
export interface Load {
  readonly writes: Stream | Batch
  /** Default: 1,000. */
  readonly recordBytes?: number
  /** All partitions get the same, constant share of the traffic, so their segments roll together. */
  readonly isEven?: boolean
  /** Without it, records are kept for ever. */
  readonly retentionMs?: number
  /** Default: 1 GiB. */
  readonly segmentBytes?: number
  /** Makes the topic compacted: the number of distinct keys in each partition. */
  readonly keys?: number
  /** Decides the noise of the traffic. */
  readonly seed?: number
}

/** A topic without a load takes 10 records a second in each partition. */
export const defaultRecordsPerSecond = 10

export const recordBytesOf = (load: Load | undefined): number => load?.recordBytes ?? 1_000

/** A factor between `1 - spread` and `1 + spread` that is fixed for each seed and period. */
function factorOf(seed: number, period: number, spread = 0): number {
  return spread === 0 ? 1 : 1 + spread * (2 * new Prng(7_919 * period + 104_729 * seed).next() - 1)
}

function streamRate(stream: Stream, minute: number, seed: number): number {
  const { bytesPerSecond, dailySwing = 0, weekendShare = 1, activeHours = 24, spread, growth = 0 } = stream
  const daily = 1 + dailySwing * Math.sin((2 * Math.PI * (minute - 8 * hour)) / day)
  const share = (minute % week < 5 * day ? 1 : weekendShare) * (minute % day < activeHours * hour ? 1 : 0.01)
  const ofDay = factorOf(seed + 1, Math.floor(minute / day), spread) * (1 + growth) ** (minute / day)
  return bytesPerSecond * daily * share * ofDay
}

function batchRate({ bytes, minutes, at, every, spread, late = 0 }: Batch, minute: number, seed: number): number {
  const run = Math.floor((minute - at) / every)
  const since = minute - at - run * every - Math.floor((late / 2) * factorOf(seed + 2, run, 1))
  return run >= 0 && since >= 0 && since < minutes ? (bytes * factorOf(seed + 1, run, spread)) / minutes / 60 : 0
}

/** The rate of all partitions together. It is constant within each minute. */
export function bytesPerSecondOf({ writes, isEven, seed = 0 }: Load, now: number): number {
  const minute = Math.floor(now / minuteMs)
  const rate = 'bytes' in writes ? batchRate(writes, minute, seed) : streamRate(writes, minute, seed)
  return isEven === true ? rate : rate * factorOf(seed, minute, 0.2)
}

/** The producers of one topic. A change replaces the object, so that forks can share it. */
export interface Producers {
  readonly load: Load | undefined
  /** Each partition's share of the traffic. */
  readonly shares: readonly number[]
  /** What a runaway producer writes to the topic beside its load. */
  readonly floodBytesPerSecond: number
}

export function producersOf(load: Load | undefined, partitions: number): Producers {
  const weights = Array.from({ length: partitions }, (_, index) =>
    load === undefined || load.isEven === true ? 1 : factorOf((load.seed ?? 0) + 3, index, 0.3),
  )
  const sum = weights.reduce((a, b) => a + b)
  return { load, shares: weights.map((weight) => weight / sum), floodBytesPerSecond: 0 }
}

/** The latest result of `bytesPerSecondOf`. A topic's partitions are stepped one after the other, and all need it. */
let latest: { readonly load?: Load; readonly now?: number; readonly rate: number } = { rate: 0 }

export function recordsPerSecond({ load, shares, floodBytesPerSecond }: Producers, index: number, now: number): number {
  const share = (shares[index] ?? 0) / recordBytesOf(load)
  if (load === undefined) return defaultRecordsPerSecond + floodBytesPerSecond * share
  if (latest.load !== load || latest.now !== now) latest = { load, now, rate: bytesPerSecondOf(load, now) }
  return (latest.rate + floodBytesPerSecond) * share
}
