/**
 * The rule for the offsets, consumer lag and member counts that /metrics exports. Prometheus resolves an alert when its
 * series disappears, so a value that cannot be read is held (its last known value is exported) for as long as any
 * broker responds, and for `holdMs` after that. Its age is exported beside it.
 *
 * No verdict reads a held value.
 */

/**
 * How long a value is held once no broker responds. It is longer than the slowest poll of the groups (45 s) and a
 * failover together. The help texts state this time.
 */
export const holdMs = 120_000

/** Both times are in `mono` ms. */
export interface Age {
  readonly readAt: number
  /** When the value was read, or last shown to be unable to change. */
  readonly confirmedAt: number
}

export const isRecent = (at: number, now: number): boolean => now - at <= holdMs

export const justRead = (at: number): Age => ({ readAt: at, confirmedAt: at })

/**
 * The age of a value that a poll at `now` could not read. A value that cannot change counts as confirmed at `now`. The
 * exception is a long gap between polls, in which the value may have changed unobserved.
 */
export function heldAge(age: Age, cannotChange: boolean, now: number): Age {
  return cannotChange && isRecent(age.confirmedAt, now) ? { readAt: age.readAt, confirmedAt: now } : age
}
