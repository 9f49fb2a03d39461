/** A cumulative histogram, as in Prometheus. */
export interface Histogram {
  /** Upper bound -> count, in ascending order. The last bound is Infinity, which counts every value. */
  readonly buckets: ReadonlyMap<number, number>
  readonly sum: number
}

export function emptyHistogram(bounds: readonly number[]): Histogram {
  return { buckets: new Map([...bounds, Infinity].map((bound) => [bound, 0])), sum: 0 }
}

export function observe({ buckets, sum }: Histogram, values: readonly number[]): Histogram {
  // Group equal values first, for speed. After a total outage there is one value per partition, and most of the values
  // are equal.
  const distinct = [...Map.groupBy(values, (value) => value)]
  const atMost = (bound: number): number =>
    distinct.reduce((count, [value, { length }]) => count + (value <= bound ? length : 0), 0)
  return {
    buckets: new Map([...buckets].map(([bound, count]) => [bound, count + atMost(bound)])),
    sum: distinct.reduce((total, [value, { length }]) => total + value * length, sum),
  }
}
