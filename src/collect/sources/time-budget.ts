/**
 * The part of a poll's time that one step may use for several requests in a row. The budget grows when the poll's
 * deadline is extended for a slow server, so that the server's first response does not use the budget up.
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

  /** The remaining time. Negative once the budget is used up. */
  get leftMs(): number {
    const { clock, counters, pace } = this.#setup
    const totalMs = this.#partOf(stretchedDeadlineMs(pace.deadlineMs, counters.responseMs ?? 0))
    return this.#startedAt + totalMs - clock().mono
  }

  /**
   * The deadline for the next request. It is not extended here, because the broker's gate (kafka/gate/) extends it if
   * that particular broker is slow.
   */
  get requestMs(): number {
    return Math.max(1, Math.min(this.leftMs, this.#partOf(this.#setup.pace.deadlineMs)))
  }

  #partOf(deadlineMs: number): number {
    return deadlineMs * this.#share - this.#marginMs
  }
}
