/**
 * Remembers what was last logged about each subject (a server or a quorum, for example), so that a persistent fault is
 * logged only once.
 */

/** Bounds memory. A server that leaves while it has a fault never becomes healthy, so its entry would stay forever. */
const maxSubjects = 10_000

/**
 * Builds the value to pass to `hasChanged`. A fault that is not found counts as over only if `isEndProven`. Otherwise
 * its state is unknown.
 */
export function faultOrEnd(fault: string | boolean | undefined, isEndProven: boolean): string | boolean | undefined {
  if (fault) return fault
  return isEndProven ? false : undefined
}

export class LoggedState {
  readonly #last = new Map<string, string | true>()

  /**
   * Stores `value` for the subject, and returns whether the value has changed. Every subject starts as healthy, which
   * is written as `false` or ''. undefined means unknown, and leaves the stored value unchanged.
   */
  hasChanged(subject: string, value: string | boolean | undefined): boolean {
    if (value === undefined || (value || undefined) === this.#last.get(subject)) return false
    this.#last.delete(subject)
    if (value) this.#last.set(subject, value)
    const [oldest] = this.#last.keys()
    if (this.#last.size > maxSubjects && oldest !== undefined) this.#last.delete(oldest)
    return true
  }

  last(subject: string): string | true | undefined {
    return this.#last.get(subject)
  }

  retainOnly(subjects: ReadonlySet<string>): void {
    for (const subject of this.#last.keys()) if (!subjects.has(subject)) this.#last.delete(subject)
  }
}
