/** Bounds the cost of parsing JSON from outside. */

/**
 * Whether JSON text may have more than `maxValues` nested values. It counts opening brackets and commas, because each
 * nested value follows one. Those inside strings are counted too, so the count can be too high.
 */
export function hasMoreValues(text: string, maxValues: number): boolean {
  const separator = /[[{,]/g
  let count = 0
  while (count <= maxValues && separator.test(text)) count++
  return count > maxValues
}
