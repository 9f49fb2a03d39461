/**
 * Decides whether a fault that comes and goes is one recurring fault. Each episode may end before any alert's wait does,
 * so only their sum shows it. Times are `mono` ms.
 */

/** One period in which a fault was present. While it lasts, `until` is the last time at which it was seen. */
export interface Episode {
  readonly from: number
  readonly until: number
}

/** How many episodes, and how much time in all, make a fault recurring. */
interface Threshold {
  readonly count: number
  readonly totalMs: number
}

export interface RecurrenceRule {
  /** Episodes are added up over this time, back from the end of the newest one. */
  readonly windowMs: number
  /** Reaching any one of them is enough. */
  readonly thresholds: readonly Threshold[]
}

/** A recurring fault, with the figures of its episodes in the rule's window. */
export interface Recurrence extends Episode {
  readonly count: number
  readonly totalMs: number
}

/** A recurring fault has ended after this long without an episode, unless its episodes were further apart than that. */
export const quietMs = 120_000
/** The next episode may come this many times later than the recent ones did, because a period varies. */
const gapTolerance = 1.25
/**
 * The episodes other than the longest ones must add up to this much. One long failure and two slow responses of a
 * second are no pattern.
 */
const minRestMs = 2_500

/**
 * The recurring fault that these episodes (oldest first) show, if any. A fault that `wasRecurring` needs one episode less
 * and half of the time, so that the verdict does not flap when an old episode leaves the window.
 *
 * Example: a broker pauses for 6 s in every 20, and the rule asks for 3 episodes and 30 s. The fault is recurring from
 * the end of the fifth pause, at 86 s, until 120 s after the last one.
 */
export function recurrenceOf(
  episodes: readonly Episode[],
  { windowMs, thresholds }: RecurrenceRule,
  now: number,
  wasRecurring = false,
): Recurrence | undefined {
  const until = episodes.at(-1)?.until
  if (until === undefined || now - until >= endsAfterMs(episodes)) return undefined
  const recent = episodes.filter((episode) => until - episode.until < windowMs)
  const lengths = recent.map((episode) => episode.until - Math.max(episode.from, until - windowMs))
  const [count, totalMs] = [lengths.length, sum(lengths)]
  const shortestFirst = lengths.toSorted((a, b) => a - b)
  const isReached = (needed: Threshold): boolean => {
    if (wasRecurring) return count >= needed.count - 1 && totalMs >= needed.totalMs / 2
    const restMs = sum(shortestFirst.slice(0, count - needed.count + 1))
    return count >= needed.count && totalMs >= needed.totalMs && restMs >= Math.min(minRestMs, needed.totalMs)
  }
  return thresholds.some(isReached) ? { from: recent[0]?.from ?? until, until, count, totalMs } : undefined
}

/** How long after the newest episode the fault has ended. Of the last two gaps the shorter counts, as one may be chance. */
function endsAfterMs(episodes: readonly Episode[]): number {
  const [first, second, third] = episodes.slice(-3)
  if (first === undefined || second === undefined || third === undefined) return quietMs
  return Math.max(quietMs, gapTolerance * Math.min(second.from - first.until, third.from - second.until))
}

/** No rule looks further back than this from the newest episode, and no fault outlasts its newest episode by more. */
const maxAgeMs = 600_000
/** Bounds a list, however short its episodes are. So many of them reach every threshold. */
const maxEpisodes = 200

/** Drops the episodes that no rule can use any more. Returns the same list if there are none. */
export function withoutOld<E extends Episode>(episodes: readonly E[], now: number): readonly E[] {
  const newest = episodes.at(-1)?.until ?? now
  const kept = now - newest >= maxAgeMs ? [] : episodes.filter(({ until }) => newest - until < maxAgeMs)
  return kept.length === episodes.length && kept.length <= maxEpisodes ? episodes : kept.slice(-maxEpisodes)
}

const sum = (values: readonly number[]): number => values.reduce((total, value) => total + value, 0)
