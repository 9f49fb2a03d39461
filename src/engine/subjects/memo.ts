/**
 * Memoization for values that are stored in the history. Values that do not depend on an earlier state use `memoize`
 * instead.
 */
import { isSameInput } from '../../model/helpers/memoize.ts'

/** A value, and the inputs from which it was computed. */
export interface Memo<T> {
  readonly from: readonly unknown[]
  readonly value: T
}

/**
 * Recomputes the value only if one of `inputs` has changed. This saves work, because there may be 100,000 partitions and
 * most polls bring no change. `compute` must be a top-level function, so that it can read no other input.
 *
 * `past` is passed to `compute` but not compared. Use it only for what is needed to timestamp a change: the previous
 * value and the current time.
 */
export function derive<Inputs extends object, T, Past extends readonly [unknown?] = []>(
  before: Memo<T> | undefined,
  compute: (inputs: Inputs, ...past: Past) => T,
  inputs: Inputs,
  ...past: Past
): Memo<T> {
  const from = Object.values(inputs)
  const isCurrent = before?.from.length === from.length && from.every((input, i) => isSameInput(input, before.from[i]))
  return isCurrent ? before : { from, value: compute(inputs, ...past) }
}
