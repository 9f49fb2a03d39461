/** Binary searches in lists that are sorted by time. */

type Timed = { readonly at: number } | { readonly from: number }

const timeOf = (item: Timed): number => ('at' in item ? item.at : item.from)

/** Counts the items at or before `at`. */
export function countUntil(list: readonly Timed[], at: number): number {
  let low = 0
  let high = list.length
  while (low < high) {
    const middle = (low + high) >>> 1
    const item = list[middle]
    if (item !== undefined && timeOf(item) <= at) low = middle + 1
    else high = middle
  }
  return low
}

/**
 * The items from `from` to `to`, inclusive. Uses binary search, because the list may have 250,000 events and a failover
 * needs only a few hundred.
 */
export function between<T extends Timed>(list: readonly T[], from: number, to: number): T[] {
  const end = countUntil(list, to)
  let begin = countUntil(list, from)
  for (let item = list[begin - 1]; item !== undefined && timeOf(item) === from; item = list[begin - 1]) begin--
  return list.slice(begin, end)
}

/** The last item at or before `at`. */
export function lastUntil<T extends Timed>(list: readonly T[], at: number): T | undefined {
  return list[countUntil(list, at) - 1]
}
