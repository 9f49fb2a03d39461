/**
 * Shifts stored Unix times after a step of the system clock. The times of everything that is still ongoing move with
 * the clock, and finished records keep their dates. The difference of two Unix times is then always what the monotonic
 * clock has measured. The store notices the step and shifts its own state. Any other component that holds such a time
 * uses a `ClockFollower`.
 */

export interface ClockStep {
  /** Negative if the clock was set back. */
  readonly byMs: number
  /** Set if the times up to `until`, which are from the state file, move by another amount. */
  readonly restored?: { readonly until: number; readonly byMs: number }
}

export interface WithClockSteps {
  /** The latest steps of the system clock, oldest first. */
  readonly clockSteps?: readonly ClockStep[]
}

export class ClockFollower {
  #last: ClockStep | undefined

  /** The clock steps that `start` already has are not followed. */
  constructor(start: WithClockSteps = {}) {
    this.#last = start.clockSteps?.at(-1)
  }

  /** The steps since the last call. */
  newSteps({ clockSteps = [] }: WithClockSteps): readonly ClockStep[] {
    const steps = clockSteps.slice(clockSteps.findLastIndex((step) => step === this.#last) + 1)
    this.#last = clockSteps.at(-1)
    return steps
  }
}

export type Shift<T> = (value: T, step: ClockStep) => T

/** A point in time, in Unix ms. */
export const time: Shift<number> = (value, { byMs, restored }) =>
  value + (restored !== undefined && value <= restored.until ? restored.byMs : byMs)

export const times: Shift<Float64Array> = (values, step) => values.map((value) => time(value, step))

/** A duration, a count, or anything else that holds no point in time. */
export const fixed = <T>(value: T): T => value

export function eachOf<T>(shift: Shift<T>): Shift<readonly T[]> {
  return (items, step) => items.map((item) => shift(item, step))
}

export function valuesOf<Key, T>(shift: Shift<T>): Shift<ReadonlyMap<Key, T>> {
  return (map, step) => new Map([...map].map(([key, value]) => [key, shift(value, step)]))
}

/** Strings and booleans need no entry. */
export type FieldShifts<T> = {
  readonly [Key in keyof T as NonNullable<T[Key]> extends string | boolean ? never : Key]-?: Shift<NonNullable<T[Key]>>
}

/**
 * Shifts an object field by field. Each field that is or contains a number must be listed, so a new field does not
 * compile until its shift has been chosen.
 */
export function fieldsOf<T extends object>(shifts: FieldShifts<T>): Shift<T> {
  return byField(shifts)
}

/**
 * Like `fieldsOf`, but unlisted fields stay unchanged. Use it for an object that has few Unix times among its fields.
 */
export function someFieldsOf<T extends object>(
  shifts: NoInfer<{ readonly [Key in keyof T]?: Shift<NonNullable<T[Key]>> }>,
): Shift<T> {
  return byField(shifts)
}

function byField<T extends object>(shifts: object): Shift<T> {
  const byKey = new Map(Object.entries(shifts as Readonly<Record<string, Shift<unknown>>>))
  return (value, step) => {
    const entries = Object.entries(value).map(([key, field]: [string, unknown]) => {
      return [key, field === undefined ? field : (byKey.get(key) ?? fixed)(field, step)]
    })
    return Object.fromEntries(entries) as T
  }
}
