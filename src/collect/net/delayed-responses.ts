/**
 * Estimates how many of a server's recent responses waited for a lost packet. With a loss of 20 %, a third of them do,
 * although only one in twenty needs over a second.
 *
 * A lost packet delays a response by at least 200 ms, and leaves the others as fast as before. A busy server has delays
 * of every length, and more short ones than long ones. So the short delays are subtracted from the long ones.
 */

/** The number of responses that are kept. The probes need 30 to 60 s to replace them. */
const windowSize = 60
/** Linux waits at least this long before it retransmits a packet. Delays count from the fastest response. */
const longDelayMs = 200
const shortDelayMs = 50

export class DelayedResponses {
  #times: readonly number[] = []

  /** The share of the last 60 responses that waited for a lost packet. It is rounded down to 5 %, so that it seldom changes. */
  get percent(): number {
    const fastestMs = Math.min(...this.#times)
    const countFrom = (delayMs: number): number => this.#times.filter((ms) => ms >= fastestMs + delayMs).length
    const long = countFrom(longDelayMs)
    const short = countFrom(shortDelayMs) - long
    return 5 * Math.floor((20 * Math.max(0, long - short)) / windowSize)
  }

  note(responseMs: number): void {
    this.#times = [...this.#times.slice(1 - windowSize), responseMs]
  }

  forget(): void {
    this.#times = []
  }
}
