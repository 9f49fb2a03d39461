/**
 * Decides when a webhook gets a message about a relapse. An incident ends before its alerts resolve. If the problem
 * returns in between, a new incident opens but no alert changes, so the webhook's last link would still lead to a
 * report of a recovery.
 */
import type { Instant } from '../../model/time/instant.ts'
import type { OutgoingAlert } from './outgoing-alerts.ts'

export class Relapses {
  readonly #minGapMs: number
  readonly #maxGapMs: number
  /** The incidents of the alerts in the last message. */
  #linked: ReadonlySet<string | undefined> = new Set()
  /** The time of the last message (monotonic ms). */
  #sentAt = -Infinity
  #relapseAt = -Infinity
  /**
   * The minimum time between two messages about relapses. It doubles with each one, so that a crash loop does not flood
   * the channel.
   */
  #gapMs = 0

  constructor(minGapMs: number, maxGapMs: number) {
    this.#minGapMs = minGapMs
    this.#maxGapMs = maxGapMs
  }

  get linked(): readonly string[] {
    return [...this.#linked].filter((id) => id !== undefined)
  }

  restore(linked: readonly string[]): void {
    this.#linked = new Set(linked)
  }

  /**
   * The alerts that need a message about a relapse: their problem has returned, in an incident to which the last
   * message did not link.
   */
  due(announced: readonly OutgoingAlert[], { mono }: Instant): readonly OutgoingAlert[] {
    if (mono - this.#relapseAt < this.#gapMs) return []
    return announced.filter(({ holds, isPlanned, since, incident }) => {
      const id = holds === true && !isPlanned && since > this.#sentAt ? incident?.() : undefined
      return id !== undefined && !this.#linked.has(id)
    })
  }

  /** `linked` has the incident of each open alert in the message. */
  recordMessage({ mono }: Instant, linked: readonly (string | undefined)[], isRelapse: boolean): void {
    this.#linked = new Set(linked)
    this.#sentAt = mono
    if (linked.length === 0 || mono - this.#relapseAt > 2 * this.#maxGapMs) this.#gapMs = 0
    if (!isRelapse) return
    this.#relapseAt = mono
    this.#gapMs = Math.min(this.#maxGapMs, Math.max(this.#minGapMs, 2 * this.#gapMs))
  }
}
