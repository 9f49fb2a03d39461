/** The statistics and the tables that the benches print. */

export function median(values: readonly number[]): number {
  const sorted = values.toSorted((a, b) => a - b)
  const middle = (sorted.length - 1) / 2
  return ((sorted[Math.floor(middle)] ?? NaN) + (sorted[Math.ceil(middle)] ?? NaN)) / 2
}

export interface Spread {
  readonly count: number
  readonly min: number
  readonly median: number
  readonly max: number
}

/** Undefined if there are no values. */
export function spreadOf(values: readonly number[]): Spread | undefined {
  if (values.length === 0) return undefined
  return { count: values.length, min: Math.min(...values), median: median(values), max: Math.max(...values) }
}

export function sum(values: Iterable<number>): number {
  let total = 0
  for (const value of values) total += value
  return total
}

/** Formats as `12 / 15 / 31 ms`, or in seconds if the maximum is a second or more. */
export function formatSpread(spread: Spread | undefined): string {
  if (spread === undefined) return '-'
  const { min, median, max } = spread
  const inSeconds = max >= 1_000
  const texts = [min, median, max].map((ms) => (inSeconds ? (ms / 1_000).toFixed(2) : ms.toFixed(ms < 10 ? 1 : 0)))
  return `${texts.join(' / ')} ${inSeconds ? 's' : 'ms'}`
}

/** Pads each column to its widest cell. */
export function formatTable(rows: readonly (readonly string[])[]): readonly string[] {
  const widths = (rows[0] ?? []).map((_, column) => Math.max(...rows.map((row) => (row[column] ?? '').length)))
  return rows.map((row) =>
    row
      .map((cell, column) => cell.padEnd(widths[column] ?? 0))
      .join('  ')
      .trimEnd(),
  )
}
