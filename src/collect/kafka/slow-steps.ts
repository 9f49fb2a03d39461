/**
 * Remembers at which addresses one step of a new connection, such as the TLS handshake or the login, was slow last time.
 * The probes cannot show that, because they use a connection that is already open.
 */
import { maxResponseDeadlineMs, responseDeadlineMs, slowResponseMs } from '../../model/facts/response-times.ts'
import { addressText, type Address } from '../../model/helpers/address.ts'

export class SlowSteps {
  readonly #lastMs = new Map<string, number>()

  /**
   * Records how long the step took. Only the last measurement counts, because new connections are rare, and an old
   * delay would hide a hang for minutes.
   */
  note(target: Address, tookMs: number): void {
    if (tookMs > slowResponseMs && tookMs <= maxResponseDeadlineMs) this.#lastMs.set(addressText(target), tookMs)
    else this.#lastMs.delete(addressText(target))
  }

  deadlineMs(target: Address, usualMs: number): number {
    return responseDeadlineMs(usualMs, this.#lastMs.get(addressText(target)) ?? 0)
  }
}
