/**
 * Measures how fast a level falls, such as the free space of a disk. Retention frees space in steps, so a healthy
 * disk draws a sawtooth, and only a comparison of its low points shows whether it is filling up:
 *
 *     |\  |\  |\                |\
 *     | \ | \ | \               | \ |\
 *        \|  \|  \  steady         \| \ |\
 *                                      \| \  filling
 *
 * All rates are per millisecond, and positive if the level falls.
 */

export interface Point {
  /** `mono` ms. */
  readonly at: number
  readonly level: number
}

/** Polls are not exactly regular, so a series counts as long enough if it is this much too short. */
const slackMs = 10_000
/** Rises are steps, and not noise, if they add up to this share of the falls. */
const minStepShare = 0.1

/** The points of the last `ms`, and the one before them if the first interval reaches into that time. */
export function lastOf(points: readonly Point[], ms: number): readonly Point[] {
  const from = (points.at(-1)?.at ?? 0) - ms + slackMs
  const before = points.findLastIndex(({ at }) => at <= from)
  return points.slice(Math.max(0, before))
}

/** The points up to the first of `lastOf`. */
export function withoutLast(points: readonly Point[], ms: number): readonly Point[] {
  return points.slice(0, points.length - lastOf(points, ms).length + 1)
}

export function durationOf(points: readonly Point[]): number {
  return (points.at(-1)?.at ?? 0) - (points[0]?.at ?? 0)
}

export const lasts = (points: readonly Point[], ms: number): boolean => durationOf(points) >= ms - slackMs

function intervalsOf(points: readonly Point[]): readonly { readonly fall: number; readonly ms: number }[] {
  return points.slice(1).map(({ at, level }, i) => ({
    fall: (points[i]?.level ?? level) - level,
    ms: at - (points[i]?.at ?? at),
  }))
}

export const sumOf = (values: readonly number[]): number => values.reduce((sum, value) => sum + value, 0)

/** The most by which the level may rise and still count as falling steadily. */
const noiseOf = (points: readonly Point[]): number =>
  minStepShare * sumOf(intervalsOf(points).map(({ fall }) => Math.max(0, fall)))

/** `noise` must be given if a burst may have inflated the falls. */
export function hasSteps(points: readonly Point[], noise = noiseOf(points)): boolean {
  return sumOf(intervalsOf(points).map(({ fall }) => Math.max(0, -fall))) > noise
}

/** The points since the level last rose in a step. */
export function sinceLastStep(points: readonly Point[]): readonly Point[] {
  const noise = noiseOf(points)
  return points.slice(intervalsOf(points).findLastIndex(({ fall }) => -fall > noise) + 1)
}

/** The rate in the intervals in which the level did not rise. It shows whether writes go on, whatever retention does. */
export function grossRate(points: readonly Point[]): number {
  const falling = intervalsOf(points).filter(({ fall }) => fall >= 0)
  return sumOf(falling.map(({ fall }) => fall)) / Math.max(1, sumOf(falling.map(({ ms }) => ms)))
}

const lowestOf = (points: readonly Point[]): Point | undefined =>
  points.reduce<Point | undefined>((low, point) => (low && low.level < point.level ? low : point), undefined)

export interface Window {
  /** The time over which the rate is measured. */
  readonly spanMs: number
  /** The least time that will do, for a series that is shorter than `spanMs`. */
  readonly minSpanMs: number
  /** The longest period of a sawtooth that must not look like a trend. */
  readonly cycleMs: number
}

/**
 * The rate from the low point of the cycle before the span to that of the last cycle. Undefined if the series is too
 * short. A series with steps needs one more cycle, because its first point need not be a low point.
 */
export function netRate(all: readonly Point[], { spanMs, minSpanMs, cycleMs }: Window): number | undefined {
  const points = lastOf(all, spanMs + cycleMs)
  const firstCycleMs = hasSteps(points) ? cycleMs : 0
  if (points.length < 2 || !lasts(points, minSpanMs + firstCycleMs)) return undefined
  const [start, end] = [points[0]?.at ?? 0, points.at(-1)?.at ?? 0]
  const split = Math.max(end - spanMs + slackMs, start + firstCycleMs)
  const from = lowestOf(points.filter(({ at }) => at <= split))
  const to = lowestOf(points.filter(({ at }) => at > Math.max(split, end - cycleMs)))
  return from && to && (from.level - to.level) / Math.max(to.at - from.at, minSpanMs - slackMs)
}

/** The rate from the low point of the cycle before the last one to the newest point. 0 if the series is too short. */
export function rateSinceLow(points: readonly Point[], cycleMs: number): number {
  const last = points.at(-1)
  if (last === undefined) return 0
  const low = lowestOf(lastOf(points, 2 * cycleMs).filter(({ at }) => last.at - at >= cycleMs - slackMs))
  return low === undefined ? 0 : (low.level - last.level) / (last.at - low.at)
}

/** The fastest fall between two points. */
export function peakRate(points: readonly Point[]): number {
  return Math.max(0, ...intervalsOf(points).map(({ fall, ms }) => fall / Math.max(1, ms)))
}

/** The most that the level fell beyond `usualRate` in two intervals in a row. Two, because a poll can split a burst. */
export function largestBurst(points: readonly Point[], usualRate: number): number {
  const excesses = intervalsOf(points).map(({ fall, ms }) => Math.max(0, fall - usualRate * ms))
  return Math.max(0, ...excesses.map((excess, i) => excess + (excesses[i + 1] ?? 0)))
}

/** A level has recovered from a low point once it is this many times as high. */
const recoveryFactor = 1.25

export interface Recoveries {
  readonly count: number
  /** The fastest fall before the last of them. */
  readonly usualRate: number
}

/** How often the level has recovered from a low point above `floor`, and up to `limit`. One long rise counts once. */
export function recoveriesFrom(points: readonly Point[], floor: number, limit: number): Recoveries {
  let [count, end] = [0, 0]
  let extreme = { level: Infinity, isFalling: true }
  for (const [i, { level }] of points.entries()) {
    const { isFalling } = extreme
    const hasReversed = isFalling ? level > recoveryFactor * extreme.level : recoveryFactor * level < extreme.level
    if (hasReversed && isFalling && extreme.level > floor && extreme.level <= limit) [count, end] = [count + 1, i]
    if (hasReversed) extreme = { level, isFalling: !isFalling }
    else extreme = { level: isFalling ? Math.min(level, extreme.level) : Math.max(level, extreme.level), isFalling }
  }
  return { count, usualRate: peakRate(points.slice(0, end)) }
}
