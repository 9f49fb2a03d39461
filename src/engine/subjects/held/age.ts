/**
 * The rule for the offsets, consumer lag and member counts that /metrics exports. Prometheus resolves an alert when its
 * series disappears, so a value that cannot be read is held: until `holdMs` after it was last confirmed. Reading a value
 * confirms it, and so does a fresh fact that shows that it cannot change. An expired value is never confirmed again,
 * because it may have changed unseen.
 *
 * No verdict reads a held value.
 */

/** Longer than the slowest poll of the groups (45 s) and a failover together. The help texts state this time. */
export const holdMs = 120_000

/** Both times are in `mono` ms. */
export interface Age {
  readonly readAt: number
  readonly confirmedAt: number
}

/** The `Age` of each row. */
export interface Ages {
  readonly readAt: Float64Array
  readonly confirmedAt: Float64Array
}

export function isValid(confirmedAt: number | undefined, now: number): boolean {
  return confirmedAt !== undefined && now - confirmedAt <= holdMs
}

export const justRead = (at: number): Age => ({ readAt: at, confirmedAt: at })

export function ageAt({ readAt, confirmedAt }: Ages, row: number): Age {
  return { readAt: readAt[row] ?? -Infinity, confirmedAt: confirmedAt[row] ?? -Infinity }
}

/** The age of a value that a poll at `now` could not read. Undefined once the value has expired. */
export function heldAge(age: Age, cannotChange: boolean, now: number): Age | undefined {
  if (!isValid(age.confirmedAt, now)) return undefined
  return cannotChange ? { readAt: age.readAt, confirmedAt: now } : age
}
