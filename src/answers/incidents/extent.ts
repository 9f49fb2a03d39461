/** Words how many partitions, groups or servers were affected, so that no peak is read with the whole duration. */
import { elapsedText } from '../../model/text/elapsed.ts'
import { thousands } from '../../model/text/text.ts'
import { lengthOf, minImpactMs, totalOf, type Period, type ImpactRun } from './record.ts'

/** At any time, between `min` and `max` were affected. */
export type Extent = Pick<ImpactRun, 'min' | 'max'>

/** `8 partitions`, or `1 to 8 partitions`. */
export function extentText({ min, max }: Extent, textOf: (number: number) => string): string {
  return `${min < max ? `${thousands(min)} to ` : ''}${textOf(max)}`
}

const rangeOf = (runs: readonly ImpactRun[]): Extent => ({
  min: runs.reduce((least, { min }) => Math.min(least, min), Infinity),
  max: runs.reduce((most, { max }) => Math.max(most, max), 0),
})

/**
 * The range of affected partitions over the intervals. The partitions of one failure recover a poll apart, so an
 * interval of under 1 s does not lower the minimum. 8 partitions for 19 s and then 2 for 0.5 s are "8 partitions", not
 * "2 to 8 partitions".
 */
export function extentOf(stretches: readonly ImpactRun[]): Extent | undefined {
  if (stretches.length === 0) return undefined
  const lasting = stretches.filter((run) => lengthOf(run) >= minImpactMs)
  return { ...rangeOf(stretches), ...(lasting.length > 0 && { min: rangeOf(lasting).min }) }
}

export function within(stretches: readonly ImpactRun[], { from, until }: Period): readonly ImpactRun[] {
  return stretches
    .map((run) => ({ ...run, from: Math.max(run.from, from), until: Math.min(run.until, until) }))
    .filter((run) => lengthOf(run) > 0)
}

/** The peak of an extent, and how long it lasted. undefined if the intervals say no more than the extent. */
export function peakOf({ min, max }: Extent, stretches: readonly ImpactRun[]): (Extent & { ms: number }) | undefined {
  const peaks = stretches.filter((run) => run.max === max && run.min > min)
  const isWhole = peaks.length > 0 && peaks.length === stretches.filter((run) => run.max >= max).length
  return isWhole ? { ...rangeOf(peaks), ms: totalOf(peaks) } : undefined
}

/** The peak as ` (8 of them for 16 s)`, or empty. */
export function peakText(extent: Extent, stretches: readonly ImpactRun[]): string {
  const peak = peakOf(extent, stretches)
  return peak === undefined ? '' : ` (${extentText(peak, thousands)} of them for ${elapsedText(peak.ms)})`
}
