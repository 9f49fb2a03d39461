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
  /** Only the episodes of this last part of the rule's window count. */
  readonly withinMs?: number
}

export interface RecurrenceRule {
  /** Episodes are added up over this time, back from the end of the newest one. */
  readonly windowMs: number
  /** The fault is recurring if its episodes reach any one of these. */
  readonly thresholds: readonly Threshold[]
  /** The fault has ended after this long without an episode. Default: `quietMs`. */
  readonly endsAfterMs?: number
}

/** A recurring fault, with the figures of its episodes in the rule's window. */
export interface Recurrence extends Episode {
  readonly count: number
  readonly totalMs: number
}

/** By default, a recurring fault has ended after this long without an episode. */
export const quietMs = 120_000
/**
 * A server that fails again within this time after it has recovered repeats its fault. The failures then share a crash
 * loop, a failover record and an incident.
 */
export const repeatWithinMs = 600_000
/**
 * Keeps two long failures and one slow response of a second from counting as three episodes. For a threshold of N
 * episodes, leave out the N - 1 longest ones: the others must still add up to this time.
 */
const minRestMs = 2_500

/**
 * The recurring fault that these episodes (oldest first) show, if any. `wasRecurring` is the previous
 * verdict. To stay recurring, a fault needs one episode less than a threshold, and half of its time. Otherwise the verdict
 * would flap each time an old episode leaves the window.
 *
 * Example: a broker pauses for 6 s in every 20, and the rule asks for 3 episodes and 30 s. The fault is recurring from
 * the end of the fifth pause, at 86 s, until 120 s after the last one.
 */
export function recurrenceOf(
  episodes: readonly Episode[],
  rule: RecurrenceRule,
  now: number,
  wasRecurring = false,
): Recurrence | undefined {
  const { windowMs, thresholds } = rule
  const until = episodes.at(-1)?.until
  if (until === undefined || hasEnded(episodes, rule, now)) return undefined
  const within = (ms: number): readonly Episode[] => episodes.filter((episode) => until - episode.until < ms)
  const lengthsWithin = (ms: number): readonly number[] =>
    within(ms).map((episode) => episode.until - Math.max(episode.from, until - ms))
  const isReached = (needed: Threshold): boolean => {
    const shortestFirst = lengthsWithin(needed.withinMs ?? windowMs).toSorted((a, b) => a - b)
    const [count, totalMs] = [shortestFirst.length, sum(shortestFirst)]
    if (wasRecurring) return count >= needed.count - 1 && totalMs >= needed.totalMs / 2
    const restMs = sum(shortestFirst.slice(0, count - needed.count + 1))
    return count >= needed.count && totalMs >= needed.totalMs && restMs >= Math.min(minRestMs, needed.totalMs)
  }
  if (!thresholds.some(isReached)) return undefined
  const lengths = lengthsWithin(windowMs)
  return { from: within(windowMs)[0]?.from ?? until, until, count: lengths.length, totalMs: sum(lengths) }
}

/** Whether the newest episode is so long ago that a recurring fault would have ended. */
export function hasEnded(
  episodes: readonly Episode[],
  { endsAfterMs = quietMs }: RecurrenceRule,
  now: number,
): boolean {
  return now - (episodes.at(-1)?.until ?? -Infinity) >= endsAfterMs
}

/** The longest list of episodes. It bounds memory and the state file, and is far above every threshold's count. */
export const maxEpisodes = 200

/**
 * Drops the episodes that ended `repeatWithinMs` before the newest one, and all of them once the newest is that old.
 * Returns the same list if it drops none.
 */
export function withoutOld<E extends Episode>(episodes: readonly E[], now: number): readonly E[] {
  const newest = episodes.at(-1)?.until ?? now
  const kept = now - newest >= repeatWithinMs ? [] : episodes.filter(({ until }) => newest - until < repeatWithinMs)
  return kept.length === episodes.length && kept.length <= maxEpisodes ? episodes : kept.slice(-maxEpisodes)
}

const sum = (values: readonly number[]): number => values.reduce((total, value) => total + value, 0)
