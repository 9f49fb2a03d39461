/** Bounds the cost of parsing JSON from outside. */

/** Each nested value follows a bracket or a comma. Those inside strings are counted too. */
export function hasMoreValues(text: string, maxValues: number): boolean {
  const separator = /[[{,]/g
  let count = 0
  while (count <= maxValues && separator.test(text)) count++
  return count > maxValues
}
