/**
 * The part of a poll's time that one step may use for several requests in a row. It stretches with the poll's deadline,
 * so that a slow server's first response does not use it up.
 */
import { stretchedDeadlineMs } from '../../model/facts/response-times.ts'
import type { TimedBrokerSetup } from './broker-source.ts'

type BudgetSetup = Pick<TimedBrokerSetup, 'clock' | 'counters' | 'pace'>

export class TimeBudget {
  readonly #setup: BudgetSetup
  readonly #share: number
  readonly #marginMs: number
  readonly #startedAt: number

  /** The budget begins now. It is `share` of the poll's deadline, less `marginMs`. */
  constructor(setup: BudgetSetup, share: number, marginMs = 0) {
    this.#setup = setup
    this.#share = share
    this.#marginMs = marginMs
    this.#startedAt = setup.clock().mono
  }

  /** Negative once the budget is used up. */
  get leftMs(): number {
    const { clock, counters, pace } = this.#setup
    const totalMs = this.#partOf(stretchedDeadlineMs(pace.deadlineMs, counters.responseMs ?? 0))
    return this.#startedAt + totalMs - clock().mono
  }

  /**
   * The deadline for the next request. It is not stretched here, because the request's lane stretches it, and only for
   * a slow broker.
   */
  get requestMs(): number {
    return Math.max(1, Math.min(this.leftMs, this.#partOf(this.#setup.pace.deadlineMs)))
  }

  #partOf(deadlineMs: number): number {
    return deadlineMs * this.#share - this.#marginMs
  }
}
