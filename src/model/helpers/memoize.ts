/**
 * Memoization. A memoized function is declared at the top level of its module, so it can read nothing but its arguments,
 * and no input can be missing from the comparison. The lint rule in scripts/pure-memos.mjs enforces that.
 */

/**
 * Memoizes `compute` by the identity of its first argument, and keeps the result until that argument is
 * garbage-collected. The result is recomputed if one of the other arguments has changed (see `isSameInput`).
 */
export function memoize<Key extends object, Value, Others extends readonly unknown[] = []>(
  compute: (key: Key, ...others: Others) => Value,
): (key: Key, ...others: Others) => Value {
  const cache = new WeakMap<Key, { readonly others: Others; readonly value: Value }>()
  return (key, ...others) => {
    const cached = cache.get(key)
    if (cached !== undefined && areSameInputs(others, cached.others)) return cached.value
    const value = compute(key, ...others)
    cache.set(key, { others, value })
    return value
  }
}

/**
 * Compares two argument lists. It allocates nothing for identical inputs, because some memoized functions are called
 * once for each partition.
 */
function areSameInputs(a: readonly unknown[], b: readonly unknown[]): boolean {
  for (let i = 0; i < a.length; i++) if (a[i] !== b[i] && !isSameInput(a[i], b[i])) return false
  return a.length === b.length
}

/**
 * Whether two inputs are identical, or are arrays, sets or maps with identical members. Lists of brokers are built anew
 * for every judgement, and must not cause a pass over all partitions.
 */
export function isSameInput(a: unknown, b: unknown): boolean {
  if (a === b) return true
  if (Array.isArray(a) && Array.isArray(b)) return a.length === b.length && a.every((item, i) => item === b[i])
  if (a instanceof Set && b instanceof Set) return a.size === b.size && a.isSubsetOf(b)
  if (!(a instanceof Map && b instanceof Map) || a.size !== b.size) return false
  for (const [key, value] of a) if (!b.has(key) || b.get(key) !== value) return false
  return true
}
