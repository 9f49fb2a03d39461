/**
 * The lag to export for a row whose commit and high watermark were read at different times (`LagRanges`). If the
 * readings determine the lag closely enough, that is the lag. Otherwise the last lag is held, with its age. A held lag
 * outside the range is known to be wrong, so it moves to the nearer bound. Without a last lag, the middle of the range
 * is the best estimate. The lower bound would often be a false 0, and so would a held 0 once records arrive.
 */
import { isCloseEnough, type Groups, type LagRanges } from '../../../model/facts/groups.ts'
import type { Observed } from '../../../model/view.ts'

export interface ExportedLag {
  readonly lag: number
  readonly seconds: number
  /** When the older of the two values was measured, in `mono` ms. */
  readonly readAt: number
}

/**
 * The age of a row's oldest unread record when the commit was requested. The age is not advanced to the present, because
 * the group may have committed since. 0 without lag. NaN: not known.
 */
export function polledLagSeconds({ value: { groups, commits }, at }: Observed<Groups>, row: number): number {
  if (commits.lag[row] === 0) return 0
  const readAt = groups[commits.layout.groupOf[row] ?? -1]?.readAt ?? at.mono
  return Math.max(0, (readAt - (commits.writtenAt[row] ?? Number.NaN)) / 1_000)
}

/** `minSeconds` is the row's `polledLagSeconds`. A value is NaN if it has neither an upper bound nor a last value. */
export function roughLag(
  ranges: LagRanges,
  row: number,
  minSeconds: number,
  last: ExportedLag | undefined,
): ExportedLag {
  const measured = ranges.measured[row] ?? Number.NaN
  const marginMs = ranges.ageMarginMs[row] ?? Number.NaN
  const readAt = ranges.readAt[row] ?? Number.NaN
  if (measured === 0 && minSeconds === 0) return { lag: 0, seconds: 0, readAt }
  const maxSeconds = minSeconds + marginMs / 1_000
  const holdsLag = Number.isNaN(measured)
  const holdsSeconds = !Number.isNaN(minSeconds) && !isCloseEnough(1_000 * minSeconds, marginMs, marginMs)
  const lag = holdsLag ? within(last?.lag, ranges.min[row] ?? Number.NaN, ranges.max[row] ?? Number.NaN) : measured
  const seconds = holdsSeconds ? within(last?.seconds, minSeconds, maxSeconds) : (minSeconds + maxSeconds) / 2
  const isHeld = holdsLag || (holdsSeconds && !Number.isNaN(seconds))
  return { lag, seconds, readAt: isHeld ? Math.min(readAt, last?.readAt ?? readAt) : readAt }
}

function within(last = Number.NaN, min: number, max: number): number {
  const held = Math.min(Math.max(last, min), max)
  if (max === Infinity) return held > 0 ? held : Number.NaN
  return Number.isNaN(last) || last === 0 ? Math.ceil((min + max) / 2) : held
}
