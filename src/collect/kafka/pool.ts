/**
 * Sends one source's requests to brokers. All requests except ApiVersions go through the broker's gate, which limits
 * the requests that could block the broker's threads. For ApiVersions, the pool has one connection of its own for each
 * address, opened on demand and replaced when it times out or expires.
 */
import { isDeepStrictEqual } from 'node:util'
import { memoize } from '../../model/helpers/memoize.ts'
import { addressText, type Address } from '../../model/helpers/address.ts'
import { failed, success, type Result } from '../../model/helpers/result.ts'
import { isThrottled } from '../../model/facts/throttling.ts'
import { notOffered, type ApiVersions, type Call } from './api.ts'
import { closedByExporter, Connection, type ConnectionOptions } from './connection.ts'
import { deadline, unblockedNow } from '../net/deadline.ts'
import type { RequestCounters } from '../net/network-failure.ts'
import { withheld, type Lane } from './gate/lane.ts'
import { Gates } from './gate/gates.ts'
import type { Sender } from './gate/lane-connection.ts'
import { asksLeaders, routeOf } from './gate/requests.ts'

interface Slot {
  readonly opening: Promise<Result<Connection>>
  /** The result of `opening`. Undefined while the connection is still being opened. */
  opened: Result<Connection> | undefined
}

export interface PoolSetup {
  readonly connection: ConnectionOptions
  readonly counters: RequestCounters
  /** The cluster's gates. Only a source that runs alone, as in a test or a bench, may omit them. */
  readonly gates?: Gates | undefined
  /** See `Sender.pollAgain`. */
  readonly pollAgain?: () => void
}

type BuildCall<T> = (versions: ApiVersions) => Call<T> | undefined

export class Pool {
  readonly gates: Gates
  readonly #ownsGates: boolean
  readonly #sender: Sender
  readonly #slots = new Map<string, Slot>()
  /** Connections that have been replaced. Each is closed when its last pending request finishes. */
  readonly #replaced = new WeakSet<Connection>()

  constructor({ connection, counters, gates, pollAgain }: PoolSetup) {
    this.gates = gates ?? new Gates()
    this.#ownsGates = gates === undefined
    this.#sender = { options: connection, counters, pollAgain, isClosed: false }
  }

  /**
   * Sends one request to a broker within the deadline, and connects first if necessary. If `call` returns undefined,
   * the broker does not support the API, and the result is `notOffered`. Every failure is counted in the exporter's
   * metrics, except `withheld`, and `notOffered` for an `optional` request.
   */
  async request<T>(
    address: Address,
    call: BuildCall<T>,
    deadlineMs: number,
    need: 'needed' | 'optional' = 'needed',
  ): Promise<Result<T>> {
    const result = this.#sender.isClosed ? closedByExporter : await this.#route(address, call, deadlineMs)
    const isExpected = result === withheld || (need === 'optional' && result === notOffered)
    if (!result.ok && !isExpected) this.#sender.counters.failed(addressText(address), result.failure)
    return result
  }

  /** Closes the connections to all addresses that are not in the list. */
  retainOnly(addresses: readonly Address[]): void {
    const wanted = new Set(addresses.map(addressText))
    for (const [key, { opening }] of this.#slots) {
      if (wanted.has(key)) continue
      void opening.then((opened) => opened.ok && opened.value.destroy())
      this.#slots.delete(key)
    }
  }

  /** Closes all connections for good. A poll that is still running cannot open new ones. */
  close(): void {
    this.#sender.isClosed = true
    this.retainOnly([])
    if (this.#ownsGates) this.gates.close()
  }

  async #route<T>(address: Address, build: BuildCall<T>, deadlineMs: number): Promise<Result<T>> {
    const until = unblockedNow() + deadlineMs
    const wasOpen = this.#slots.get(addressText(address))?.opened?.ok === true
    const gate = this.gates.of(address)
    const probed = gate.versions ?? gate.lane('metadata').connection.versions
    const known =
      probed === undefined ? await this.#connectionWithin(address, deadlineMs) : success({ versions: probed })
    if (!known.ok) return known
    if (this.#sender.isClosed) return closedByExporter
    const { versions } = known.value
    const built = build(versions)
    if (built === undefined) return notOffered
    const call: BuildCall<T> = (actual) => (areSameVersions(actual, versions) ? built : build(actual))
    const leftMs = (): number => Math.max(1, until - unblockedNow())
    if (asksLeaders(built) && this.gates.isAnyBlockingListOffsets) return withheld
    const { sizes } = this.gates
    if (sizes.isPaused(addressText(address), built.api)) return withheld
    const route = routeOf(built, versions)
    if (typeof route === 'object') {
      if (probed === undefined && route.lane === 'metadata') this.#handOver(address, gate.lane('metadata'))
      const onResponse = (response: Result<Buffer>): void => sizes.note(addressText(address), built.api, response)
      return gate.request(route, { sender: this.#sender, api: built.api, call, deadlineMs: leftMs(), onResponse })
    }
    const result = await this.#requestOnce(address, call, leftMs())
    // Send the request once more if an existing connection turned out to be closed, because brokers and load balancers
    // close old connections.
    const isClosed = !result.ok && result.failure.reason === 'closed'
    return isClosed && wasOpen && this.#slots.has(addressText(address))
      ? this.#requestOnce(address, call, leftMs())
      : result
  }

  /**
   * Gives the gate's lane (request queue) for Metadata the connection that the pool opened to learn the API versions,
   * which saves a login. This is needed for the first topology, which is read before any probe.
   */
  #handOver(address: Address, lane: Lane): void {
    const key = addressText(address)
    const opened = this.#slots.get(key)?.opened
    if (opened?.ok === true && !lane.isInUse && !opened.value.hasPendingRequest && lane.connection.adopt(opened.value))
      this.#slots.delete(key)
  }

  async #requestOnce<T>(address: Address, call: BuildCall<T>, deadlineMs: number): Promise<Result<T>> {
    const until = unblockedNow() + deadlineMs
    const connection = await this.#connectionWithin(address, deadlineMs)
    if (!connection.ok) return connection
    const request = call(connection.value.versions)
    if (request === undefined) return notOffered
    const result = await connection.value.request(request, Math.max(1, until - unblockedNow()))
    const isRetired = !connection.value.working || this.#replaced.has(connection.value)
    if (isRetired && !connection.value.hasPendingRequest) connection.value.destroy()
    return result
  }

  /**
   * The connection may be opening for another request that has a later deadline. The extra 10 ms let an attempt with the
   * same deadline fail first, so that its more specific failure reason is reported.
   */
  async #connectionWithin(address: Address, deadlineMs: number): Promise<Result<Connection>> {
    const opened = await deadline(this.#connection(address, deadlineMs), deadlineMs + 10)
    if (opened?.ok === true && opened.value.closure !== undefined) return { ok: false, failure: opened.value.closure }
    return opened ?? failed('hung', `no connection within ${Math.round(deadlineMs)} ms`)
  }

  async #connection(address: Address, deadlineMs: number): Promise<Result<Connection>> {
    if (this.#sender.isClosed) return closedByExporter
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
    const { options, counters } = this.#sender
    const events = { owner: counters, sent: (api: string) => counters.sent(api) }
    const opened = await Connection.open(address, options, events, deadlineMs)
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

/**
 * Whether two connections have the same API versions, so that a request need not be encoded again, which is costly for
 * a large one. The versions differ only while a broker is upgraded.
 */
const areSameVersions = memoize((a: ApiVersions, b: ApiVersions) => isDeepStrictEqual(a, b))
