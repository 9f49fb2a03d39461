/**
 * The Kafka connections of one source: one for each broker address, opened on demand and replaced when they time out or
 * expire.
 */
import { addressText, type Address } from '../../model/helpers/address.ts'
import { failed, success, type Result } from '../../model/helpers/result.ts'
import { isThrottled } from '../../model/facts/throttling.ts'
import type { ApiVersions, Call } from './api.ts'
import { Connection, type ConnectionOptions } from './connection.ts'
import { deadline, unblockedNow } from '../net/deadline.ts'
import type { RequestCounters } from '../net/network-failure.ts'

interface Slot {
  readonly opening: Promise<Result<Connection>>
  /** The result of `opening`. Undefined while the connection is still being opened. */
  opened: Result<Connection> | undefined
}

/**
 * Callbacks for a late response and for a closed connection. If they are given, the pool keeps a connection open after
 * a request timeout, so that it can still report these events.
 */
export interface PoolListener {
  /** Called when a broker responds to a request that has already timed out. */
  readonly late: (address: string) => void
  /** Called when a broker closes the connection. */
  readonly closed: (address: string) => void
}

/** The result of a request for which the broker supports no suitable API version. */
export const notOffered = failed('protocol', 'the broker and this exporter share no version of a request')

export class Pool {
  readonly #options: ConnectionOptions
  readonly #counters: RequestCounters
  readonly #listener: PoolListener | undefined
  readonly #slots = new Map<string, Slot>()
  /** Connections that have been replaced. Each is closed when its last pending request finishes. */
  readonly #replaced = new WeakSet<Connection>()
  #closed = false

  constructor(options: ConnectionOptions, counters: RequestCounters, listener?: PoolListener) {
    this.#options = options
    this.#counters = counters
    this.#listener = listener
  }

  /**
   * Sends one request to a broker within the deadline, and connects first if necessary. If `call` returns undefined,
   * the broker does not support the API, and the result is `notOffered`. Every failure is counted in the exporter's
   * metrics, except `notOffered` for an `optional` request.
   *
   * If an existing connection closes during the request, the request is sent once more on a new connection, because
   * brokers and load balancers close old connections.
   */
  async request<T>(
    address: Address,
    call: (versions: ApiVersions) => Call<T> | undefined,
    deadlineMs: number,
    need: 'needed' | 'optional' = 'needed',
  ): Promise<Result<T>> {
    const until = unblockedNow() + deadlineMs
    const key = addressText(address)
    const existing = this.#slots.get(key)?.opened
    let result = await this.#requestOnce(address, call, deadlineMs)
    const wasUsed = existing !== undefined && existing.ok && this.#slots.has(key)
    if (!result.ok && result.failure.reason === 'closed' && wasUsed) {
      result = await this.#requestOnce(address, call, Math.max(1, until - unblockedNow()))
    }
    const isOptionalAndUnsupported = need === 'optional' && result === notOffered
    if (!result.ok && !isOptionalAndUnsupported) this.#counters.failed(key, result.failure)
    return result
  }

  /** Closes the connections to all addresses that are not in the list. */
  retainOnly(addresses: readonly Address[]): void {
    const wanted = new Set(addresses.map(addressText))
    for (const key of this.#slots.keys()) if (!wanted.has(key)) this.disconnect(key)
  }

  /** Closes the connection to this `host:port`. The next request opens a new one. */
  disconnect(key: string): void {
    void this.#slots.get(key)?.opening.then((opened) => opened.ok && opened.value.destroy())
    this.#slots.delete(key)
  }

  /** Closes all connections for good. A poll that is still running cannot open new ones. */
  close(): void {
    this.#closed = true
    this.retainOnly([])
  }

  async #requestOnce<T>(
    address: Address,
    call: (versions: ApiVersions) => Call<T> | undefined,
    deadlineMs: number,
  ): Promise<Result<T>> {
    const until = unblockedNow() + deadlineMs
    // Limit the wait to this request's deadline, because the connection may be opening for another request that has a
    // later deadline. The extra 10 ms let a connection attempt with the same deadline fail first, so that its more
    // specific failure reason is reported.
    const opened = await deadline(this.#connection(address, deadlineMs), deadlineMs + 10)
    const connection = opened ?? failed('hung', `no connection within ${Math.round(deadlineMs)} ms`)
    if (!connection.ok) return connection
    const request = call(connection.value.versions)
    if (request === undefined) return notOffered
    const result = await connection.value.request(request, Math.max(1, until - unblockedNow()))
    // If the pool has a `listener`, keep a timed-out connection open so that late responses are reported. Close it once
    // it has been replaced.
    const isAbandoned = !connection.value.working && this.#listener === undefined
    const isRetired = isAbandoned || this.#replaced.has(connection.value)
    if (isRetired && !connection.value.hasPendingRequest) connection.value.destroy()
    return result
  }

  async #connection(address: Address, deadlineMs: number): Promise<Result<Connection>> {
    if (this.#closed) return failed('closed', 'closed by this exporter')
    const key = addressText(address)
    const existing = this.#slots.get(key)
    if (
      existing !== undefined &&
      (existing.opened === undefined || (existing.opened.ok && existing.opened.value.usable))
    )
      return existing.opening
    const opening = this.#open(address, existing?.opened?.ok === true ? existing.opened.value : undefined, deadlineMs)
    const slot: Slot = { opening, opened: undefined }
    this.#slots.set(key, slot)
    slot.opened = await opening
    return slot.opened
  }

  /**
   * Opens a replacement for `old`. If the broker's rate limit prevents that, `old` stays in use while it still works.
   */
  async #open(address: Address, old: Connection | undefined, deadlineMs: number): Promise<Result<Connection>> {
    if (old?.working === false) this.#retire(old)
    const key = addressText(address)
    const events = {
      owner: this.#counters,
      sent: (api: string) => this.#counters.sent(api),
      late: () => this.#listener?.late(key),
      closed: () => this.#listener?.closed(key),
    }
    const opened = await Connection.open(address, this.#options, events, deadlineMs)
    if (old?.working === true && !opened.ok && isThrottled(opened.failure)) return success(old)
    if (old !== undefined) this.#retire(old)
    return opened
  }

  /** Closes a replaced connection now, or after its last pending request. */
  #retire(connection: Connection): void {
    if (this.#replaced.has(connection)) return
    this.#replaced.add(connection)
    if (!connection.hasPendingRequest) connection.destroy()
  }
}
