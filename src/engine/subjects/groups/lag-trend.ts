/** Decides whether a group that commits is catching up or falling behind. */
import { maxBatchMs, pollMs, settledMs } from './times.ts'

/** Taken when the group commits, which is the low point of the sawtooth of its lag. */
export interface LagMark {
  /** `mono` ms. */
  readonly at: number
  /** An assigned partition without a commit counts from its log start, because it may be queued behind the others. */
  readonly lag: number
  readonly committed: number
  readonly partitions: number
  /** The age of the oldest record that the commit has passed. */
  readonly passedAgeMs?: number | undefined
}

/** The trend runs from `oldest` to `newest`. `middle` takes the place of `oldest` once no evidence is lost by that. */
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
  /** Until the whole group has caught up at this pace. Infinity unless the lag is shrinking. */
  readonly catchUpMs: number
}

/** With room for the jitter of polls. */
const windowMs = 0.9 * settledMs

export function nextMarks(before: LagMarks | undefined, mark: LagMark): LagMarks {
  const pauseMs = mark.at - (before?.newest.at ?? mark.at)
  // Scrapers and failovers cause further polls. Marks that are 3 s apart would take one commit for a burst of speed.
  if (before !== undefined && pauseMs < 0.9 * pollMs) return before
  // What came before a stall, a rewind or a repair says nothing about the consumers' speed now.
  const isContinued =
    before?.newest.partitions === mark.partitions &&
    mark.committed > before.newest.committed &&
    !isRepaired(before, mark) &&
    (pauseMs <= Math.max(windowMs, 2 * before.pauseMs) || hasKeptPace(before, mark))
  if (!isContinued) return { oldest: mark, middle: mark, newest: mark, pauseMs }
  // A weak trend shows only in a long window, and would come and go with the window's length. The margin
  // keeps the next mark's jitter from undoing a trend that the shorter window only just shows.
  const spanMs = mark.at - before.middle.at
  const isEnough = spanMs >= (directionOf(before.middle, mark, 2) === 'steady' ? maxBatchMs : windowMs)
  return isEnough
    ? { oldest: before.middle, middle: mark, newest: mark, pauseMs }
    : { oldest: before.oldest, middle: before.middle, newest: mark, pauseMs }
}

/** A group that was falling behind before a gap in the polls need not have stalled in it. */
export function overGap(marks: LagMarks | undefined, gapMs: number): LagMarks | undefined {
  if (marks === undefined || gapMs <= 1.5 * pollMs) return marks
  const wasFallingBehind = lagTrendOf(marks)?.direction === 'growing' || marks.newest.lag > 1.5 * marks.oldest.lag
  return wasFallingBehind ? { ...marks, pauseMs: marks.pauseMs + gapMs } : marks
}

const paceOf = (from: LagMark, to: LagMark): number => (to.committed - from.committed) / (to.at - from.at)

/** Distinguishes a gap in the polls from a stall of the consumers. */
function hasKeptPace({ oldest, newest }: LagMarks, mark: LagMark): boolean {
  return Math.abs(paceOf(newest, mark) / paceOf(oldest, newest) - 1) < 0.25
}

/** The lag had grown, and now falls because the consumers are much faster. */
function isRepaired({ oldest, newest, pauseMs }: LagMarks, mark: LagMark): boolean {
  const hasTurned = newest.lag > oldest.lag && mark.lag < newest.lag
  // The last commit may have been seen late, as after a failover, which would make the next one look fast.
  const at = Math.max(mark.at, newest.at + pauseMs)
  return hasTurned && paceOf(newest, { ...mark, at }) > 2 * paceOf(oldest, newest)
}

function directionOf(from: LagMark, to: LagMark, margin = 1): LagTrend['direction'] {
  const consumed = to.committed - from.committed
  const growth = to.lag - from.lag
  // A mark can be one commit interval late.
  const jitter = Math.min(consumed, to.lag) / 10
  // Three standard deviations, if records arrive at random. So a few records are no trend.
  const chance = 3 * Math.sqrt(Math.max(0, 2 * consumed + growth))
  // Under a steady delay, the number of waiting records follows the producers, and says nothing about the consumers.
  const hasSameDelay =
    Math.abs((to.passedAgeMs ?? Number.NaN) - (from.passedAgeMs ?? Number.NaN)) <= margin * 1.5 * pollMs
  if (hasSameDelay || Math.abs(growth) <= margin * Math.max(jitter, chance)) return 'steady'
  return growth > 0 ? 'growing' : 'shrinking'
}

/** undefined until the group has committed for long enough. */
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
