/**
 * Decides when a webhook gets a message about a new next step. During a repair the next step changes, although no alert
 * does.
 */
import { nextSteps } from '../../answers/advice/next-steps.ts'
import type { Instant } from '../../model/time/instant.ts'
import { memoize } from '../../model/helpers/memoize.ts'
import type { State } from '../../engine/store.ts'

/**
 * How long a new step must stay the same before it is sent. A starting server passes through states whose steps would
 * be outdated on arrival.
 */
const settleMs = 10_000
/**
 * Each time a step is sent, its `settleMs` is multiplied by this factor, so that a flapping server does not flood the
 * channel.
 */
const repeatFactor = 4
const maxRemembered = 100

/** Identifies the first action and the waits before it, whatever their wording. Empty if no step is an action. */
export const nextActionOf = memoize((state: State): string => {
  const steps = nextSteps(state)
  return steps
    .slice(0, steps.findIndex(({ action }) => action !== 'wait') + 1)
    .map(({ action, kind, targets }) => `${action} ${kind} ${targets.map(({ id }) => id).join()}`)
    .join('; ')
})

export class StepChanges {
  #current = { action: '', since: 0 }
  #lastSent = ''
  readonly #timesSent = new Map<string, number>()

  get lastSent(): string {
    return this.#lastSent
  }

  restore(lastSent: string): void {
    this.#lastSent = lastSent
  }

  observe(action: string, { mono }: Instant): void {
    if (action !== this.#current.action) this.#current = { action, since: mono }
  }

  isDue({ mono }: Instant): boolean {
    const { action, since } = this.#current
    if (action === '' || action === this.#lastSent) return false
    return mono - since >= settleMs * repeatFactor ** (this.#timesSent.get(action) ?? 0)
  }

  /**
   * Records that the current step was sent. `isOver` means that the message has no open alert that the steps are for.
   */
  recordMessage(isOver: boolean): void {
    const { action } = this.#current
    if (isOver || this.#timesSent.size >= maxRemembered) this.#timesSent.clear()
    if (action !== this.#lastSent) this.#timesSent.set(action, (this.#timesSent.get(action) ?? 0) + 1)
    this.#lastSent = action
  }
}
