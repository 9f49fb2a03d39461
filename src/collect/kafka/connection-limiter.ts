/**
 * Decides when a new connection to a broker may be opened. Amazon MSK limits the rate of new IAM connections for each
 * broker, to 4 a second on kafka.t3.small, and refuses the others with "Too many connects". All sources of a cluster
 * share one limiter.
 */
import { addressText, type Address } from '../../model/helpers/address.ts'
import { success, type Failure, type Result } from '../../model/helpers/result.ts'
import { isRateLimited, throttled } from '../../model/facts/throttling.ts'
import { Backoff } from '../net/backoff.ts'
import { deadline } from '../net/deadline.ts'

/**
 * One less than MSK's lowest limit of 4 new connections a second. The spare connection is for the liveness probe, which
 * does not wait for a permit.
 */
const permitsPerBroker = 3

/**
 * A permit is released this long after its connection has finished the handshake. Counting from the start of the
 * handshake would not limit the rate: several handshakes can be waiting for credentials, and then all authenticate at
 * once.
 */
const windowMs = 1_000

/** Permission to open one connection. The holder must call exactly one of the two methods. */
export interface Permit {
  /**
   * Call after the broker has accepted the connection and the handshake has finished. Pass `failure` if the handshake
   * failed.
   */
  used(failure?: Failure): void
  /** Call if no connection was established. */
  unused(): void
}

const unlimited: Permit = { used: () => undefined, unused: () => undefined }

export interface ConnectionLimiterOptions {
  /** If false, connections are not limited until a broker has refused one with "Too many connects". */
  readonly isLimitKnown: boolean
  /** Replaces `Math.random` in tests. */
  readonly random?: () => number
}

export class ConnectionLimiter {
  readonly #brokers = new Map<string, BrokerPermits>()
  readonly #random: (() => number) | undefined
  #isLimitKnown: boolean

  constructor({ isLimitKnown, random }: ConnectionLimiterOptions) {
    this.#isLimitKnown = isLimitKnown
    this.#random = random
  }

  /** Waits up to `timeoutMs` for a permit. Fails immediately during the backoff that follows a rate-limit refusal. */
  acquire(address: Address, timeoutMs: number): Promise<Result<Permit>> {
    if (!this.#isLimitKnown) return Promise.resolve(success(this.take(address)))
    return this.#permitsOf(address).acquire(timeoutMs)
  }

  /**
   * Takes a permit without waiting, for the liveness probe. Later connections wait longer, to keep the rate within the
   * limit.
   */
  take(address: Address): Permit {
    if (this.#isLimitKnown) return this.#permitsOf(address).take()
    return {
      ...unlimited,
      used: (failure) => {
        if (failure === undefined || !isRateLimited(failure)) return
        this.#isLimitKnown = true
        this.take(address).used(failure)
      },
    }
  }

  #permitsOf(address: Address): BrokerPermits {
    const text = addressText(address)
    return this.#brokers.getOrInsertComputed(
      text,
      () => new BrokerPermits(this.#random, () => this.#brokers.delete(text)),
    )
  }
}

interface Waiter {
  /** The time (`performance.now`) at which the wait times out. */
  readonly until: number
  readonly settle: (result: Result<Permit>) => void
}

/** The permits of one broker, and the queue of connections that wait for a permit. */
class BrokerPermits {
  readonly #backoff: Backoff
  readonly #onIdle: () => void
  #taken = 0
  /** Sorted by deadline, earliest first, because the sources that detect a failover have the shortest deadlines. */
  #waiters: Waiter[] = []
  /** The broker's last rate-limit refusal. It is cleared when a connection succeeds after the backoff. */
  #refusal: Failure | undefined

  constructor(random: (() => number) | undefined, onIdle: () => void) {
    this.#backoff = new Backoff(random)
    this.#onIdle = onIdle
  }

  async acquire(timeoutMs: number): Promise<Result<Permit>> {
    const now = performance.now()
    if (this.#refusal !== undefined && this.#backoff.isWaiting(now)) return { ok: false, failure: this.#refusal }
    if (this.#taken < permitsPerBroker) return success(this.take())
    let settle: Waiter['settle'] = () => undefined
    const settled = new Promise<Result<Permit>>((resolve) => (settle = resolve))
    const waiter = { until: now + timeoutMs, settle }
    this.#waiters = [...this.#waiters, waiter].sort((a, b) => a.until - b.until)
    await deadline(settled, timeoutMs)
    this.#waiters = this.#waiters.filter((other) => other !== waiter)
    // Fail the wait. If a permit was granted at the last moment, this call has no effect and the caller gets the
    // permit.
    settle(throttled('this connection is postponed to stay under the limit'))
    return settled
  }

  take(): Permit {
    this.#taken++
    return {
      unused: () => this.#release(),
      used: (failure) => {
        this.#recordOutcome(failure)
        setTimeout(() => this.#release(), windowMs).unref()
      },
    }
  }

  #recordOutcome(failure: Failure | undefined): void {
    const now = performance.now()
    if (failure !== undefined && isRateLimited(failure)) {
      this.#refusal = failure
      this.#backoff.failed(now)
      for (const { settle } of this.#waiters.splice(0)) settle({ ok: false, failure })
    } else if (failure === undefined && !this.#backoff.isWaiting(now)) {
      this.#refusal = undefined
      this.#backoff.reset()
    }
  }

  #release(): void {
    this.#taken--
    if (this.#taken < permitsPerBroker) this.#waiters.shift()?.settle(success(this.take()))
    if (this.#taken === 0 && this.#refusal === undefined) this.#onIdle()
  }
}
