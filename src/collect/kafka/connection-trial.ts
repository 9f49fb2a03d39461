/**
 * Tries a new connection to a broker whose probe works. The probe's connection may be weeks old, so it says nothing about
 * a client that connects now. A trial completes each handshake that it begins, because brokers log the aborted ones.
 */
import type { Address } from '../../model/helpers/address.ts'
import type { Clock } from '../../model/time/instant.ts'
import type { NewConnections } from '../../model/facts/liveness.ts'
import { isRejection, type Failure } from '../../model/helpers/result.ts'
import { isLoginWithheld, isThrottled } from '../../model/facts/throttling.ts'
import { doAllThreadsRespond } from './anonymous-probe.ts'
import { Connection, type ConnectionOptions } from './connection.ts'

export interface TrialSetup {
  readonly clock: Clock
  readonly connection: ConnectionOptions
  /** The probe's current deadline. */
  readonly deadlineMs: () => number
  readonly sent: (api: string) => void
  readonly failed: (failure: Failure) => void
}

const intervalMs = 45_000
/**
 * New connections are reported as failing after this many failures in a row. One failure proves nothing: a packet may
 * be lost, or the broker may be shutting down.
 */
const failuresToReport = 3
const confirmAfterMs = 5_000
/**
 * The interval while new connections are reported as failing. It is not shorter, because each attempt stays in the
 * accept backlog of a broker that takes no connections.
 */
const whileFailingMs = 20_000
/**
 * A trial gets this many times the probe's deadline, because clients wait longer for a new connection than the probe
 * waits for a response.
 */
const deadlineFactor = 3

const loginsHang: Failure = { reason: 'hung', detail: 'no answer to SaslAuthenticate', sign: 'login_unanswered' }

export class ConnectionTrial {
  /** Why new connections fail, once that is confirmed. */
  failure: Failure | undefined
  readonly #address: Address
  readonly #setup: TrialSetup
  #failures = 0
  /** When the first of the latest unanswered attempts began, in `mono` ms. */
  #unansweredSince: number | undefined
  #dueAt: number

  /**
   * Create the trial when a new connection has just worked, because the first attempt is due only after `intervalMs`.
   */
  constructor(address: Address, setup: TrialSetup) {
    this.#address = address
    this.#setup = setup
    this.#dueAt = setup.clock().mono + intervalMs
  }

  get findings(): NewConnections {
    const { logins } = this.#setup.connection
    const isHangConfirmed = this.failure === loginsHang && logins?.isHangConfirmed(this.#address) === true
    return {
      ...(this.failure && { newConnectionFailure: this.failure }),
      ...(logins?.isAnyOverdue(this.#address) === true && { isLoginOverdue: true }),
      ...(isHangConfirmed && { loginsHangSince: this.#unansweredSince }),
    }
  }

  async runIfDue(): Promise<void> {
    const { clock, connection, sent } = this.#setup
    const startedAt = clock().mono
    if (startedAt < this.#dueAt) return
    this.#dueAt = Infinity
    const deadlineMs = this.#setup.deadlineMs() * deadlineFactor
    const { logins } = connection
    await logins?.checkIfLost(this.#address, () => doAllThreadsRespond(this.#address, { connection, deadlineMs, sent }))
    // A late TLS handshake shows that the listener is slow but works, so it resets the count of failures.
    const opened = await Connection.open(
      this.#address,
      connection,
      { sent, securedLate: () => this.#passed() },
      deadlineMs,
    )
    if (opened.ok) {
      opened.value.destroy()
      this.#passed()
    } else {
      this.#noteFailure(opened.failure, startedAt)
    }
    // Retry soon if the exporter did not send the login because an earlier one is unanswered (logins.ts). Such an
    // attempt has cost the broker nothing, and has tested nothing.
    const isUntested = !opened.ok && isLoginWithheld(opened.failure)
    this.#dueAt = startedAt + (isUntested ? confirmAfterMs : this.#pauseMs)
  }

  #passed(): void {
    this.failure = undefined
    this.#failures = 0
    this.#unansweredSince = undefined
  }

  #noteFailure(failure: Failure, startedAt: number): void {
    if (!isThrottled(failure)) {
      this.#setup.failed(failure)
      if (++this.#failures >= failuresToReport) this.failure = failure
    }
    const isUnanswered = failure.reason === 'hung' || isLoginWithheld(failure)
    this.#unansweredSince = isUnanswered ? (this.#unansweredSince ?? startedAt) : undefined
    // Report a hanging login without waiting for three failures. They may never come, because the exporter sends no
    // further login while one hangs.
    if (isUnanswered && this.#setup.connection.logins?.areHanging(this.#address) === true) this.failure = loginsHang
  }

  get #pauseMs(): number {
    if (this.failure === undefined) return this.#failures === 0 ? intervalMs : confirmAfterMs
    // Keep the long interval after a rejection, because the broker logs each one.
    return isRejection(this.failure) ? intervalMs : whileFailingMs
  }
}
