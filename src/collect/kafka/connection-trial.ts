/**
 * Tries a new connection to a broker whose probe works. The probe's connection may be weeks old, so it says nothing about
 * a client that connects now. A trial completes each handshake that it begins, because brokers log the aborted ones.
 */
import type { Address } from '../../model/helpers/address.ts'
import type { Clock } from '../../model/time/instant.ts'
import { failed, isRejection, type Failure } from '../../model/helpers/result.ts'
import { isThrottled } from '../../model/facts/throttling.ts'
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
/** One failure proves nothing: a packet may be lost, or the broker may be shutting down. */
const failuresToReport = 3
const confirmAfterMs = 5_000
/** Each attempt stays in the accept backlog of a broker that takes no connections. */
const whileFailingMs = 20_000
/** Such an authentication costs a line in the broker's log, or a network thread's wait for the identity provider. */
const costlyLoginIntervalMs = 600_000
/** Clients wait longer for a new connection than the probe waits for a response. */
const deadlineFactor = 3

const loginsHang = failed('hung', 'no answer to SaslAuthenticate, several times in a row').failure

export class ConnectionTrial {
  /** Why new connections fail, once that is confirmed. */
  failure: Failure | undefined
  readonly #address: Address
  readonly #setup: TrialSetup
  #failures = 0
  #dueAt: number
  #authenticatedAt: number

  /** Create it when a new connection has just worked. */
  constructor(address: Address, setup: TrialSetup) {
    this.#address = address
    this.#setup = setup
    this.#authenticatedAt = setup.clock().mono
    this.#dueAt = this.#authenticatedAt + intervalMs
  }

  async runIfDue(): Promise<void> {
    const { clock, connection, deadlineMs, sent } = this.#setup
    const startedAt = clock().mono
    if (startedAt < this.#dueAt) return
    this.#dueAt = Infinity
    const doLoginsHang = connection.logins?.keepsTimingOut(this.#address) === true
    const authenticates =
      doLoginsHang || connection.isLoginCostly !== true || startedAt - this.#authenticatedAt >= costlyLoginIntervalMs
    const options = authenticates ? connection : { ...connection, authenticator: undefined }
    const opened = await Connection.open(this.#address, options, { sent }, deadlineMs() * deadlineFactor)
    if (opened.ok) {
      opened.value.destroy()
      this.failure = undefined
      this.#failures = 0
      if (authenticates) this.#authenticatedAt = startedAt
    } else if (!isThrottled(opened.failure)) {
      this.#setup.failed(opened.failure)
      if (++this.#failures >= failuresToReport) this.failure = opened.failure
    } else if (doLoginsHang) {
      // The trial's own login was withheld, but the earlier ones show what a new client meets.
      if (++this.#failures >= failuresToReport) this.failure = loginsHang
    }
    this.#dueAt = startedAt + this.#pauseMs
  }

  get #pauseMs(): number {
    if (this.failure === undefined) return this.#failures === 0 ? intervalMs : confirmAfterMs
    // The broker logs each rejection.
    return isRejection(this.failure) ? intervalMs : whileFailingMs
  }
}
