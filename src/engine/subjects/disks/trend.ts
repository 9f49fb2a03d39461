/** Measures how fast a level falls, such as the free space of a disk. All rates are per ms, and positive for a fall. */

export interface Point {
  /** `mono` ms. */
  readonly at: number
  readonly level: number
}

export const sumOf = (values: readonly number[]): number => values.reduce((sum, value) => sum + value, 0)

export const durationOf = (points: readonly { readonly at: number }[]): number =>
  (points.at(-1)?.at ?? 0) - (points[0]?.at ?? 0)

/**
 * How much shorter than asked a window may be. Polls come slightly early at times, and the window would otherwise reach
 * back to one more sample, which delays a page.
 */
const jitterMs = 1_000

/** The fewest newest points that span `ms`, or all of a shorter series. */
function lastOf(points: readonly Point[], ms: number): readonly Point[] {
  const from = (points.at(-1)?.at ?? 0) - ms + jitterMs
  const first = points.findLastIndex(({ at }) => at <= from)
  return points.slice(Math.max(0, first))
}

/** The average rate of the last `ms`, without the last `skippedMs`. Space that was freed counts against it. */
export function netRate(points: readonly Point[], ms: number, skippedMs = 0): number {
  const [from, to] = [lastOf(points, ms)[0], lastOf(points, skippedMs)[0]]
  return from === undefined || to === undefined || to.at <= from.at ? 0 : (from.level - to.level) / (to.at - from.at)
}

/** The intervals in which the level did not rise. */
const fallsOf = (points: readonly Point[]): readonly { readonly by: number; readonly ms: number }[] =>
  points.flatMap(({ at, level }, i) => {
    const previous = points[i - 1]
    return previous === undefined || previous.level < level ? [] : { by: previous.level - level, ms: at - previous.at }
  })

/** The rate of the last `ms` in the intervals without a rise. It shows whether writes go on, whatever retention does. */
export function grossRate(points: readonly Point[], ms: number): number {
  const falls = fallsOf(lastOf(points, ms))
  return sumOf(falls.map(({ by }) => by)) / Math.max(1, sumOf(falls.map((fall) => fall.ms)))
}

/** Whether the fall has paused and then resumed. A pause is an interval with under a quarter of the highest rate. */
export function comesInBatches(points: readonly Point[]): boolean {
  const rates = fallsOf(points).map(({ by, ms }) => by / Math.max(1, ms))
  const limit = Math.max(...rates) / 4
  const isBusy = rates.map((rate) => rate > limit)
  return isBusy.slice(isBusy.indexOf(true), isBusy.lastIndexOf(true)).includes(false)
}

/** The series as it would be if the level had never fallen faster than `rate`. */
export function withMaxRate(points: readonly Point[], rate: number): readonly Point[] {
  let excess = 0
  return points.map(({ at, level }, i) => {
    const previous = points[i - 1] ?? { at, level }
    excess += Math.max(0, previous.level - level - rate * (at - previous.at))
    return { at, level: level + excess }
  })
}
