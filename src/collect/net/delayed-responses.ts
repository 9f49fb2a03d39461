/**
 * Counts how many of a server's recent responses were delayed. Lost packets show in that count long before they show in
 * slow responses: with a loss of 20 %, a third of the responses are delayed, and one in twenty needs over a second.
 */

/** The number of responses that are kept. At the normal interval of the probes, they span a minute. */
const windowSize = 60
/**
 * A response is delayed if it took this much longer than the fastest one. Linux waits at least 200 ms before it
 * retransmits a lost packet.
 */
const delayMs = 200

export class DelayedResponses {
  #times: readonly number[] = []

  /** The delayed responses, in percent of a full window. It is rounded down to fives, so that it seldom changes. */
  get percent(): number {
    const limitMs = Math.min(...this.#times) + delayMs
    const delayed = this.#times.filter((ms) => ms >= limitMs).length
    return 5 * Math.floor((20 * delayed) / windowSize)
  }

  note(responseMs: number): void {
    this.#times = [...this.#times.slice(1 - windowSize), responseMs]
  }

  forget(): void {
    this.#times = []
  }
}
