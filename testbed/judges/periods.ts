/** Arithmetic on periods of time, in Unix ms. */

export interface Period {
  readonly from: number
  readonly until: number
}

/** Ascending, with periods that overlap or touch merged into one. */
export function union(periods: readonly Period[]): Period[] {
  const merged: Period[] = []
  for (const { from, until } of [...periods].sort((a, b) => a.from - b.from)) {
    const last = merged.at(-1)
    if (last === undefined || from > last.until) merged.push({ from, until })
    else merged[merged.length - 1] = { from: last.from, until: Math.max(last.until, until) }
  }
  return merged
}

export const overlaps = (a: Period, b: Period): boolean => a.from <= b.until && b.from <= a.until

export const widened = ({ from, until }: Period, ms: number): Period => ({ from: from - ms, until: until + ms })

/** How much of `window` the periods cover. The periods must not overlap each other. */
export function coveredMs(periods: readonly Period[], window: Period): number {
  return periods.reduce(
    (sum, { from, until }) => sum + Math.max(0, Math.min(until, window.until) - Math.max(from, window.from)),
    0,
  )
}

/** The parts of `period` that none of `holes` covers. */
export function without(period: Period, holes: readonly Period[]): Period[] {
  const inside = union(holes).filter((hole) => overlaps(hole, period))
  return [period.from, ...inside.map(({ until }) => until)]
    .map((from, index) => ({ from, until: inside[index]?.from ?? period.until }))
    .filter(({ from, until }) => from < until)
}
