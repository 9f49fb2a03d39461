/**
 * The canary's own connection to one broker. It sends each write once, and allows only one unanswered write: on a hung
 * disk, each further write would block another of the broker's request threads.
 */
import type { ApiVersions, Call } from '../../kafka/api.ts'
import { apiVersionsCall } from '../../kafka/api-versions.ts'
import { Connection, type ConnectionOptions } from '../../kafka/connection.ts'
import { notOffered } from '../../kafka/pool.ts'
import { produceCall, type Produced, type ProduceRequest } from '../../kafka/produce.ts'
import { addressText, type Address } from '../../../model/helpers/address.ts'
import type { Clock, Instant } from '../../../model/time/instant.ts'
import { failed, success, type Result } from '../../../model/helpers/result.ts'
import type { RequestCounters } from '../../net/network-failure.ts'

export interface CanaryConnectionSetup {
  readonly connection: ConnectionOptions
  readonly counters: RequestCounters
  readonly clock: Clock
}

/**
 * If the connection of an unanswered write is lost, the write may never have arrived, so one more write is allowed. But
 * a broker with a hung disk also closes the connection, after `connections.max.idle.ms`. So after this many such writes
 * in a row, the canary waits for a response or for `release`.
 */
const maxAbandonedWrites = 2

/**
 * The canary connects only to brokers that respond to probes. If such a broker closes one new connection, it may be
 * shutting down. If it closes the next one too, it is limiting the exporter's connections, which is no outage.
 */
const connectionLimit = failed('protocol', 'the broker closes new connections: check max.connections.per.ip')

export interface WriteResult {
  readonly produced: Result<Produced>
  /** See `CanaryAttempt.pingMs`. */
  readonly pingMs: number | undefined
}

export class CanaryConnection {
  /** When the unanswered write was sent. Set only after its deadline. */
  unansweredSince: Instant | undefined
  readonly #setup: CanaryConnectionSetup
  readonly #address: Address
  #connection: Connection | undefined
  #abandonedWrites = 0
  #closedHandshakes = 0
  #isClosed = false

  constructor(setup: CanaryConnectionSetup, address: Address) {
    this.#setup = setup
    this.#address = address
  }

  /** Connects if necessary, so that the duration of a write never includes a handshake. */
  async connect(deadlineMs: number): Promise<Result<unknown>> {
    if (this.#connection?.usable === true) return success(undefined)
    this.disconnect()
    const { connection, counters } = this.#setup
    const events = {
      sent: (api: string) => counters.sent(api),
      late: () => this.#onLateResponse(),
      closed: () => this.#onClosed(),
    }
    const opened = await Connection.open(this.#address, connection, events, deadlineMs)
    if (opened.ok) this.#connection = opened.value
    if (this.#isClosed) this.disconnect()
    this.#closedHandshakes = !opened.ok && opened.failure.reason === 'closed' ? this.#closedHandshakes + 1 : 0
    return this.#counted(this.#closedHandshakes > 1 ? connectionLimit : opened)
  }

  /**
   * Call `connect` first, and only while `unansweredSince` is undefined.
   *
   * An ApiVersions request (the ping) goes directly ahead of the write, and a broker handles the requests of a
   * connection in order. If only the ping is answered, the broker is stuck in the write. If neither is, a firewall may
   * have dropped the connection.
   */
  async write(request: ProduceRequest, deadlineMs: number): Promise<WriteResult> {
    const { clock } = this.#setup
    const sentAt = clock()
    const [pingMs, produced] = await Promise.all([
      this.#send(() => ping, deadlineMs).then(({ ok }) => (ok ? clock().mono - sentAt.mono : undefined)),
      this.request((versions) => produceCall(versions, request), deadlineMs),
    ])
    if (produced.ok) this.#abandonedWrites = 0
    else if (produced.failure.reason === 'hung') {
      if (pingMs === undefined && this.#mayAbandon()) this.disconnect()
      else this.unansweredSince = sentAt
    }
    return { produced, pingMs }
  }

  async request<T>(call: (versions: ApiVersions) => Call<T> | undefined, deadlineMs: number): Promise<Result<T>> {
    return this.#counted(await this.#send(call, deadlineMs))
  }

  /** Stops waiting for the unanswered write. Call this only with evidence that the write blocks no request thread. */
  release(): void {
    if (this.unansweredSince === undefined) return
    this.unansweredSince = undefined
    this.#abandonedWrites = 0
    this.disconnect()
  }

  disconnect(): void {
    this.#connection?.destroy()
    this.#connection = undefined
  }

  /** Closes the connection for good, even if it is still being opened. */
  close(): void {
    this.#isClosed = true
    this.disconnect()
  }

  #onLateResponse(): void {
    if (this.#connection?.isFullyAnswered === true) this.release()
  }

  #onClosed(): void {
    if (this.unansweredSince !== undefined && this.#mayAbandon()) this.unansweredSince = undefined
  }

  #mayAbandon(): boolean {
    return ++this.#abandonedWrites < maxAbandonedWrites
  }

  async #send<T>(call: (versions: ApiVersions) => Call<T> | undefined, deadlineMs: number): Promise<Result<T>> {
    const connection = this.#connection
    if (connection === undefined) return failed('closed', 'closed by this exporter')
    const request = call(connection.versions)
    return request === undefined ? notOffered : connection.request(request, deadlineMs)
  }

  #counted<T>(result: Result<T>): Result<T> {
    if (!result.ok && !this.#isClosed) this.#setup.counters.failed(addressText(this.#address), result.failure)
    return result
  }
}

/** Any response shows that the connection works, so its body is not decoded. */
const ping: Call<undefined> = { ...apiVersionsCall, decode: () => success(undefined) }
