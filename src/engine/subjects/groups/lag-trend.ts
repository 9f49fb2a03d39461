/** Decides whether a group that commits is catching up or falling behind. */
import { maxBatchMs, pollMs, settledMs } from './times.ts'

/**
 * A sample of a group's lag. It is taken when the group commits, because the lag is a sawtooth and that is its low
 * point.
 */
export interface LagMark {
  /** `mono` ms. */
  readonly at: number
  /**
   * The group's total lag. An assigned partition without a commit counts from its log start, because it may be queued
   * behind the others.
   */
  readonly lag: number
  readonly committed: number
  readonly partitions: number
  /** The age of the oldest record that this commit has newly covered. */
  readonly passedAgeMs?: number | undefined
}

/**
 * A sliding window of three marks. The trend runs from `oldest` to `newest`, and `middle` is the next `oldest`.
 *
 * Example: the marks are from 0, 60 and 105 s, and a commit is seen at 120 s. If the time from 60 s to 120 s shows a
 * clear trend, the window slides, and they become 60, 120 and 120 s. Otherwise they become 0, 60 and 120 s.
 */
export interface LagMarks {
  readonly oldest: LagMark
  readonly middle: LagMark
  readonly newest: LagMark
  /** The time between the last two marks. */
  readonly pauseMs: number
}

/** Both rates are in records per second. */
export interface LagTrend {
  readonly direction: 'growing' | 'shrinking' | 'steady'
  readonly consumed: number
  readonly produced: number
  /** The time until the whole group has caught up at this rate. Infinity unless the lag is shrinking. */
  readonly catchUpMs: number
}

/** The shortest time that gives a trend, 54 s: four polls, even if they come a little early. */
const windowMs = 0.9 * settledMs

export function nextMarks(before: LagMarks | undefined, mark: LagMark): LagMarks {
  const pauseMs = mark.at - (before?.newest.at ?? mark.at)
  // Ignore a mark that comes too soon after the last. Scrapes and failovers cause extra polls, and with marks 3 s
  // apart, one commit would look like a burst of speed.
  if (before !== undefined && pauseMs < 0.9 * pollMs) return before
  // Restart the window after a stall, a rewind or a repair, because earlier marks say nothing about the consumers'
  // current speed.
  const isContinued =
    before?.newest.partitions === mark.partitions &&
    mark.committed > before.newest.committed &&
    !isRepaired(before, mark) &&
    (pauseMs <= Math.max(windowMs, 2 * before.pauseMs) || hasKeptPace(before, mark))
  if (!isContinued) return { oldest: mark, middle: mark, newest: mark, pauseMs }
  // The window slides after 54 s only if its newer part shows a trend at twice the usual thresholds, and otherwise
  // after 5 min. A weak trend shows only in a long window, so it would vanish each time the window became short.
  const spanMs = mark.at - before.middle.at
  const isEnough = spanMs >= (directionOf(before.middle, mark, 2) === 'steady' ? maxBatchMs : windowMs)
  return isEnough
    ? { oldest: before.middle, middle: mark, newest: mark, pauseMs }
    : { oldest: before.oldest, middle: before.middle, newest: mark, pauseMs }
}

/**
 * Keeps the trend through a gap in the polls if the group was falling behind: its trend was `growing`, or its lag had
 * grown by over half (the window may be too short for a trend).
 *
 * `nextMarks` accepts a pause of twice `pauseMs`, so the gap is added to that. Example: with marks 15 s apart and a gap
 * of 90 s, the next mark may come 2 * (15 + 90) = 210 s after the last, instead of the usual 54 s.
 */
export function overGap(marks: LagMarks | undefined, gapMs: number): LagMarks | undefined {
  if (marks === undefined || gapMs <= 1.5 * pollMs) return marks
  const wasFallingBehind = lagTrendOf(marks)?.direction === 'growing' || marks.newest.lag > 1.5 * marks.oldest.lag
  return wasFallingBehind ? { ...marks, pauseMs: marks.pauseMs + gapMs } : marks
}

const paceOf = (from: LagMark, to: LagMark): number => (to.committed - from.committed) / (to.at - from.at)

/**
 * Distinguishes a gap in the polls from a stall of the consumers. The trend continues if the group has consumed within
 * 25 % of what its earlier rate predicts. Example: at 100 records/s, 120 s without a mark should bring 12,000 records.
 * Between 9,000 and 15,000, the trend continues. A wider band would count a stall as slow reading, and a narrower one
 * would drop the trend at each small change of pace.
 */
function hasKeptPace({ oldest, newest }: LagMarks, mark: LagMark): boolean {
  return Math.abs(paceOf(newest, mark) / paceOf(oldest, newest) - 1) < 0.25
}

/**
 * Whether the lag had grown, and now falls because the consumers are over twice as fast, for example after scaling out
 * from 100 to 250 records/s. The old marks would still say `growing`. With a smaller factor, one extra commit would
 * look like a repair.
 */
function isRepaired({ oldest, newest, pauseMs }: LagMarks, mark: LagMark): boolean {
  const hasTurned = newest.lag > oldest.lag && mark.lag < newest.lag
  // The last commit may have been seen late, as after a failover, which would make the next one look fast.
  const at = Math.max(mark.at, newest.at + pauseMs)
  return hasTurned && paceOf(newest, { ...mark, at }) > 2 * paceOf(oldest, newest)
}

/**
 * The lag has a direction only if its change exceeds the noise. `margin` multiplies the thresholds.
 *
 * Example: a group consumes 6,000 records while its lag grows from 10,000 to 12,000. The noise is the larger of
 * `jitter` (600) and `chance` (355), so the lag is growing. A growth of 500 would be steady. Lower thresholds would
 * flip the diagnosis between `too_slow` and `catching_up`, and higher ones would leave it at `behind`.
 */
function directionOf(from: LagMark, to: LagMark, margin = 1): LagTrend['direction'] {
  const consumed = to.committed - from.committed
  const growth = to.lag - from.lag
  // The noise from poll timing. A poll sees a commit late, when the lag has grown again. With a commit every 5 s, that
  // growth is up to about a tenth of what the group consumes in a window of 54 s.
  const jitter = Math.min(consumed, to.lag) / 10
  // The noise from chance: three standard deviations, if records are produced and consumed at random. The variance is
  // the number of consumed plus produced records.
  const chance = 3 * Math.sqrt(Math.max(0, 2 * consumed + growth))
  // A consumer that holds each record for 10 min has twice the lag when the producers double their rate, but is no
  // further behind. So a change of the lag counts only if the age of the committed records has also changed by over
  // 22.5 s.
  const hasSameDelay =
    Math.abs((to.passedAgeMs ?? Number.NaN) - (from.passedAgeMs ?? Number.NaN)) <= margin * 1.5 * pollMs
  if (hasSameDelay || Math.abs(growth) <= margin * Math.max(jitter, chance)) return 'steady'
  return growth > 0 ? 'growing' : 'shrinking'
}

/** The trend of the group's lag. Returns undefined until its commits span `windowMs`. */
export function lagTrendOf(marks: LagMarks | undefined): LagTrend | undefined {
  if (marks === undefined || marks.newest.at - marks.oldest.at < windowMs) return undefined
  const { oldest, newest } = marks
  const seconds = (newest.at - oldest.at) / 1_000
  const consumed = newest.committed - oldest.committed
  const growth = newest.lag - oldest.lag
  const direction = directionOf(oldest, newest)
  return {
    direction,
    consumed: consumed / seconds,
    produced: Math.max(0, consumed + growth) / seconds,
    catchUpMs: direction === 'shrinking' ? (1_000 * seconds * newest.lag) / -growth : Infinity,
  }
}
