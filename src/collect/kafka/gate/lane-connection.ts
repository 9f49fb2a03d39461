/**
 * The connection of a lane, which is one request queue in a broker's gate (gate.ts). A request on a connection that the
 * network has silently dropped looks like a request that blocks a thread. So a request is sent only on a connection
 * that has just had a response. An idle connection is first tested with a ping (ApiVersions).
 *
 * The request is not pipelined behind the ping, because a broker still handles pipelined requests after the connection
 * has closed.
 *
 * A connection whose ping is overdue is set aside, and is used again if its response comes before a replacement is
 * ready. On an overloaded broker, a new connection with TLS and SCRAM takes five slow round trips, and the logins of all
 * lanes wait for each other.
 */
import { maxResponseDeadlineMs } from '../../../model/facts/response-times.ts'
import { isThrottled } from '../../../model/facts/throttling.ts'
import type { Address } from '../../../model/helpers/address.ts'
import { failed, success, type Result } from '../../../model/helpers/result.ts'
import { deadline } from '../../net/deadline.ts'
import type { RequestCounters } from '../../net/network-failure.ts'
import { apiVersionsCall } from '../api-versions.ts'
import type { ApiName, Call } from '../api.ts'
import { closedByExporter, Connection, type ConnectionOptions } from '../connection.ts'

/** A source that sends requests through the gate. */
export interface Sender {
  readonly options: ConnectionOptions
  readonly counters: RequestCounters
  /** Asks the source to poll again. Called when a broker that the source could not read accepts requests again. */
  readonly pollAgain?: (() => void) | undefined
  isClosed: boolean
}

/**
 * How long after a response a connection is used without a new ping. It is long enough for the requests of one poll to
 * share a ping.
 */
const minConfirmedMs = 500
/**
 * If a ping takes `pingMs` or more, the connection is used for `confirmedMs` without a new ping. On such a slow link, a
 * poll has no time to ping again before it rereads the offsets a second later.
 */
const slowLink = { pingMs: 150, confirmedMs: 1_500 }

/**
 * A connection that closes within this time of a request counts as a refusal, because that is how brokers and proxies
 * refuse a request. A proxy's timeout is a second or more. A slow broker refuses later, by its response time.
 */
const refusalMs = 900

/** What has become of the request that the broker was handling when its connection closed. Only `lost` may hold a thread. */
export function outcomeOfClose(
  api: ApiName,
  connection: Connection,
  waitedMs: number,
  probeMs: number,
): 'answered' | 'refused' | 'lost' {
  // A partial response counts as answered, because the request handler has finished before the response begins. A Fetch
  // is the exception: a network thread reads its records while sending them.
  if (connection.closure?.reason === 'protocol' || (connection.isReceiving && api !== 'Fetch')) return 'answered'
  return waitedMs < refusalMs + probeMs ? 'refused' : 'lost'
}

/** Any response shows that the connection works, so its body is not decoded. */
const pingCall: Call<undefined> = { ...apiVersionsCall, decode: () => success(undefined) }

export class LaneConnection {
  /** The API versions of the latest connection, also after it has closed. */
  versions: Connection['versions'] | undefined
  readonly #address: Address
  #connection: Connection | undefined
  /** The connection that was set aside. `adopted` resolves only if the lane takes that connection back. */
  #overdue: { readonly connection: Connection; readonly adopted: Promise<undefined> } | undefined
  #confirmedMs = minConfirmedMs
  #isRetired = false
  #isClosed = false

  constructor(address: Address) {
    this.#address = address
  }

  /** The connection, if a request may be sent on it now. */
  get confirmed(): Connection | undefined {
    const connection = this.#usable
    return connection !== undefined && (connection.hasPendingRequest || connection.silentMs < this.#confirmedMs)
      ? connection
      : undefined
  }

  /** The connection, if a part of a response has arrived on it. */
  get receiving(): Connection | undefined {
    return this.#connection?.isReceiving === true ? this.#connection : undefined
  }

  /** Takes over a new connection unless the lane has one. Returns whether it did. */
  adopt(connection: Connection): boolean {
    if (this.#connection !== undefined || this.#isClosed) return false
    this.#use(success(connection))
    return true
  }

  get #usable(): Connection | undefined {
    return this.#connection?.usable === true && !this.#isRetired ? this.#connection : undefined
  }

  /** Pings, or connects. Call this and the next two methods only while no request is unanswered. */
  async confirm(sender: Sender, deadlineMs: number): Promise<Result<Connection>> {
    const opened = await this.connect(sender, deadlineMs)
    if (!opened.ok || opened.value.silentMs < this.#confirmedMs) return opened
    const pinged = await this.ping(sender, deadlineMs)
    if (pinged.ok) return opened
    // Reconnect if the connection was closed, because brokers and load balancers routinely close old connections.
    return pinged.failure.reason === 'closed' ? this.connect(sender, deadlineMs) : pinged
  }

  /**
   * Returns a usable connection, and opens one if necessary. If the broker's rate limit prevents a new connection, the
   * old one stays in use while it still works.
   */
  async connect({ options, counters }: Sender, deadlineMs: number): Promise<Result<Connection>> {
    if (this.#isClosed) return closedByExporter
    const usable = this.#usable
    if (usable !== undefined) return success(usable)
    this.disconnectIfIdle()
    if (this.#isRetired || this.#connection?.working === false) this.disconnect()
    this.#isRetired = false
    const opening = Connection.open(this.#address, options, { sent: (api) => counters.sent(api) }, deadlineMs)
    const opened = await Promise.race([opening, this.#overdue?.adopted ?? opening])
    if (opened === undefined) {
      void opening.then((unneeded) => unneeded.ok && unneeded.value.destroy())
      return this.#connection === undefined ? closedByExporter : success(this.#connection)
    }
    if (!opened.ok && isThrottled(opened.failure) && this.#connection?.working === true)
      return success(this.#connection)
    return this.#use(opened)
  }

  async ping({ counters }: Sender, deadlineMs: number): Promise<Result<undefined>> {
    const sentAt = performance.now()
    const response = this.#connection?.request(pingCall, Infinity, counters)
    if (response === undefined) return closedByExporter
    const pinged = await deadline(response, deadlineMs)
    if (pinged === undefined) {
      this.#setAside(response)
      return failed('hung', `no answer to ${pingCall.api} within ${Math.round(deadlineMs)} ms`)
    }
    if (!pinged.ok) this.disconnect()
    else this.#confirmedMs = performance.now() - sentAt < slowLink.pingMs ? minConfirmedMs : slowLink.confirmedMs
    return pinged
  }

  /** Later requests get a new connection. */
  retire(): void {
    this.#isRetired = true
    this.#closeOverdue()
  }

  disconnectIfIdle(): void {
    if (this.#connection?.working !== false || this.#connection.hasPendingRequest) return
    const { keepAliveResponse } = this.#connection
    if (keepAliveResponse === undefined) this.disconnect()
    else this.#setAside(keepAliveResponse)
  }

  disconnect(): void {
    this.#connection?.destroy()
    this.#connection = undefined
  }

  close(): void {
    this.#isClosed = true
    this.disconnect()
    this.#closeOverdue()
  }

  /** Stops using the connection, but keeps it open for as long as a client would wait for the response to its ping. */
  #setAside(response: Promise<Result<unknown>>): void {
    if (this.#isRetired) this.disconnect()
    const connection = this.#connection
    if (connection === undefined) return
    this.#closeOverdue()
    this.#connection = undefined
    const adopted = new Promise<undefined>((resolve) => {
      void deadline(response, maxResponseDeadlineMs).then((late) => {
        if (this.#overdue?.connection !== connection) return
        this.#overdue = undefined
        if (late?.ok === true && connection.usable && this.adopt(connection)) resolve(undefined)
        else connection.destroy()
      })
    })
    this.#overdue = { connection, adopted }
  }

  #closeOverdue(): void {
    this.#overdue?.connection.destroy()
    this.#overdue = undefined
  }

  #use(opened: Result<Connection>): Result<Connection> {
    this.disconnect()
    if (opened.ok) {
      this.#closeOverdue()
      this.#connection = opened.value
      this.versions = opened.value.versions
    }
    if (!this.#isClosed) return opened
    this.disconnect()
    return closedByExporter
  }
}
