/**
 * Exponential backoff with jitter: how long to wait after consecutive failures.
 */

/** AWS recommends at least a second between attempts to connect to Amazon MSK. */
const initialMs = 1_000
const maxMs = 8_000
/** A random delay of up to this fraction is added, so that clients that failed together do not retry together. */
const jitterFraction = 0.5

/** All times are in ms on one monotonic clock, which the caller chooses. */
export class Backoff {
  readonly #random: () => number
  #delayMs = initialMs
  #retryAt = -Infinity

  /** `random` replaces `Math.random` in tests. */
  constructor(random: () => number = Math.random) {
    this.#random = random
  }

  isWaiting(now: number): boolean {
    return now < this.#retryAt
  }

  /**
   * Records a failure and starts the next wait. A failure during a wait is ignored, because it comes from an attempt
   * that began before the wait.
   */
  failed(now: number): void {
    if (this.isWaiting(now)) return
    this.#retryAt = now + this.#delayMs * (1 + jitterFraction * this.#random())
    this.#delayMs = Math.min(maxMs, this.#delayMs * 2)
  }

  reset(): void {
    this.#delayMs = initialMs
    this.#retryAt = -Infinity
  }
}
