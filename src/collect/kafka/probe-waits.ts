/**
 * Times the requests on a probe's connections. A deadline only reports a request as overdue. The request keeps waiting,
 * because an overloaded server answers it later, and that response counts like any other.
 */
import {
  expectedWithinMs,
  maxResponseDeadlineMs,
  responseDeadlineMs,
  slowResponseMs,
} from '../../model/facts/response-times.ts'
import { failed, type Result } from '../../model/helpers/result.ts'
import { deadline, unblockedNow } from '../net/deadline.ts'
import { DelayedResponses } from '../net/delayed-responses.ts'
import { ResponseTime } from '../net/response-time.ts'
import type { ApiName, Call } from './api.ts'
import type { Connection } from './connection.ts'
import { throttleTimeMs } from './request-quota.ts'

/** The requests whose times make up the response time. A request handler answers each of them from memory. */
const probeApis: ReadonlySet<ApiName> = new Set(['Metadata', 'DescribeCluster', 'DescribeQuorum'])
/** A network thread may answer these by itself, so a quick response says nothing about the request handlers. */
const handshakeApis: ReadonlySet<ApiName> = new Set(['ApiVersions', 'SaslHandshake'])

/** Two slow responses show an overload if the second request was sent within this time of the first response. */
const overloadGapMs = 60_000

/** Callbacks that report the overdue requests of one connection. */
interface WaitEvents {
  readonly overdue: (timeout: Result<never>) => void
  /** An overdue request of the handshake has got its response. */
  readonly greetedLate: () => void
}

export interface WaitsSetup {
  /**
   * The usual deadline, which applies separately to connecting and to each round trip. It grows with the address's
   * response time.
   */
  readonly deadlineMs: number
  /** The response time in ms to expect until the address has responded once, such as that of the other brokers. */
  readonly expectedMs?: () => number
  /**
   * Called as soon as a response has been measured, with the response time that deadlines should allow for, in ms. It
   * is 0 once a single pause has ended.
   */
  readonly measured?: (nextResponseMs: number) => void
}

export class ProbeWaits {
  readonly #responseTime = new ResponseTime()
  readonly #delayed = new DelayedResponses()
  /**
   * The time until which a quota keeps the broker from reading a connection (KIP-219), on the clock of `unblockedNow`.
   */
  readonly #mutedUntil = new WeakMap<Connection, number>()
  readonly #setup: WaitsSetup
  #hasResponded = false
  /**
   * The latest slow response. `at` is when it arrived, on the clock of `unblockedNow`. `isRepeated` means that another
   * one preceded it: see `overloadGapMs`.
   */
  #lastSlow = { at: -Infinity, isRepeated: false }
  /**
   * Whether a prompt probe has followed a single slow response, as after a long garbage collection. The deadlines are
   * then short again, so that another pause shows as soon as the first one did.
   */
  #hasPauseEnded = false
  /**
   * The oldest request without a response, on any connection. `since` is on the clock of `unblockedNow`. The response to
   * a handshake does not end the wait for a probe, because a network thread can send it while all request handlers hang.
   */
  #waiting: { readonly since: number; readonly isProbe: boolean } | undefined

  constructor(setup: WaitsSetup) {
    this.#setup = setup
  }

  get responseMs(): number {
    return this.#responseTime.ms
  }

  get delayedPercent(): number {
    return this.#delayed.percent
  }

  /** Call this when the server's process has exited, because the next process starts with the usual deadline. */
  forget(): void {
    this.#responseTime.forget()
    this.#delayed.forget()
    this.#waiting = undefined
    this.#lastSlow = { at: -Infinity, isRepeated: false }
    this.#setup.measured?.(0)
  }

  /** Whether a slow server has left a request unanswered for longer than its response time explains. */
  get isLate(): boolean {
    return this.#waiting !== undefined && unblockedNow() - this.#waiting.since >= expectedWithinMs(this.#nextResponseMs)
  }

  /** The deadline for one round trip. */
  get deadlineMs(): number {
    const { deadlineMs, expectedMs } = this.#setup
    return responseDeadlineMs(deadlineMs, this.#hasResponded ? this.#nextResponseMs : (expectedMs?.() ?? 0))
  }

  /** How long the next response is expected to take. */
  get #nextResponseMs(): number {
    return this.#hasPauseEnded ? 0 : this.responseMs
  }

  /** Takes over the waits for the connection's probe and handshake requests. */
  watch(connection: Connection, { overdue, greetedLate }: WaitEvents): void {
    const wait = async (call: Call<unknown>, response: Promise<Result<Buffer>>): Promise<Result<Buffer>> => {
      const sentAt = unblockedNow()
      this.#waiting ??= { since: this.#readFrom(connection, sentAt), isProbe: probeApis.has(call.api) }
      const missedMs = await this.#missedDeadlineMs(response)
      if (missedMs !== undefined) {
        overdue(failed('hung', `no answer to ${call.api} within ${Math.round(missedMs)} ms`))
        // The exporter's own stalls are measured only while a deadline runs. Keep one running, so that they are subtracted.
        await deadline(response, maxResponseDeadlineMs)
      }
      const frame = await response
      if (!frame.ok) return frame
      this.#measure(connection, call, frame.value, sentAt)
      if (missedMs !== undefined && handshakeApis.has(call.api)) greetedLate()
      return frame
    }
    connection.waiter = { takes: (api) => probeApis.has(api) || handshakeApis.has(api), wait, loginOverdue: overdue }
  }

  /**
   * Resolves with the deadline that the response has missed, or with undefined if it is in time. The deadline is read
   * again when it has passed, because a late response on another connection may have extended it.
   */
  async #missedDeadlineMs(response: Promise<unknown>): Promise<number | undefined> {
    let waitedMs = 0
    while (waitedMs < this.deadlineMs) {
      const { deadlineMs } = this
      if ((await deadline(response, deadlineMs - waitedMs)) !== undefined) return undefined
      waitedMs = deadlineMs
    }
    return waitedMs
  }

  /** When the broker can begin to read a request. A quota delays that by the throttle time of the previous response. */
  #readFrom(connection: Connection, sentAt: number): number {
    return Math.max(sentAt, this.#mutedUntil.get(connection) ?? sentAt)
  }

  #measure(connection: Connection, call: Call<unknown>, frame: Buffer, sentAt: number): void {
    const now = unblockedNow()
    this.#hasResponded = true
    if (probeApis.has(call.api) || this.#waiting?.isProbe === false) this.#waiting = undefined
    const throttleMs = throttleTimeMs(call, frame)
    const heldMs = holdsThrottledResponse(call) ? throttleMs : 0
    const tookMs = Math.max(0, now - this.#readFrom(connection, sentAt) - heldMs)
    this.#mutedUntil.set(connection, now + throttleMs - heldMs)
    if (probeApis.has(call.api) || tookMs > this.responseMs) this.#responseTime.note(tookMs)
    if (probeApis.has(call.api)) this.#delayed.note(tookMs)
    if (tookMs > slowResponseMs) this.#noteSlow(sentAt, now)
    else if (probeApis.has(call.api))
      this.#hasPauseEnded = this.responseMs > slowResponseMs && !this.#lastSlow.isRepeated
    this.#setup.measured?.(this.#nextResponseMs)
  }

  #noteSlow(sentAt: number, now: number): void {
    const { at, isRepeated } = this.#lastSlow
    // Requests that were waiting at the same time count as one, because one pause delays them all.
    this.#lastSlow = { at: now, isRepeated: sentAt < at ? isRepeated : sentAt - at < overloadGapMs }
    this.#hasPauseEnded = false
  }
}

/**
 * Whether a quota delays the very response that reports the throttle time, instead of the next request. Brokers did that
 * before Kafka 2.0, which added Metadata v6 (KIP-219).
 */
function holdsThrottledResponse({ api, version }: Call<unknown>): boolean {
  return api === 'Metadata' && version < 6
}
