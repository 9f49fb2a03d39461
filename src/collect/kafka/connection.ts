/**
 * One connection to a Kafka broker or controller: version negotiation, SASL authentication, request framing and
 * deadlines.
 *
 *     Request header   api_key api_version correlation_id client_id
 *     Response header  correlation_id
 */
import type net from 'node:net'
import type tls from 'node:tls'
import { loginWithheld } from '../../model/facts/throttling.ts'
import { maxResponseDeadlineMs, responseDeadlineMs } from '../../model/facts/response-times.ts'
import type { Address } from '../../model/helpers/address.ts'
import { isLoopback } from '../../model/helpers/host.ts'
import { failed, success, type Failure, type Result } from '../../model/helpers/result.ts'
import { blameOwnCertificate } from '../net/certificate-chain.ts'
import { deadline, unblockedNow } from '../net/deadline.ts'
import { frameLimit, Framer, type FrameBudget } from '../net/framer.ts'
import { RequestConnection } from '../net/request-connection.ts'
import { openSocket } from '../net/socket.ts'
import { apiKeys, type ApiName, type ApiVersions, type Call } from './api.ts'
import { apiVersionsCall, negotiateVersions } from './api-versions.ts'
import type { ConnectionLimiter } from './connection-limiter.ts'
import type { LoginPermit, Logins } from './logins.ts'
import type { SlowSteps } from './slow-steps.ts'
import { Writer } from '../net/writer.ts'
import type { RequestCounters } from '../net/network-failure.ts'

/** A SaslAuthenticate request. */
export interface LoginCall<T> extends Call<T> {
  /**
   * Whether this is the mechanism's only message. If it is not, no ping may be sent behind it, because that would break
   * the SASL exchange.
   */
  readonly isOnlyMessage: boolean
}

/** A new connection, as a SASL mechanism sees it. */
export interface LoginChannel extends Pick<Connection, 'request' | 'versions'> {
  /** Sends a SaslAuthenticate request (a "login"), and waits for the response for as long as a client would. */
  readonly login: <T>(call: LoginCall<T>) => Promise<Result<T>>
}

/**
 * Authenticates a new connection. `deadlineMs` applies to each step. The result is the SASL session lifetime in ms
 * (KIP-368), or undefined if the session does not expire.
 */
export type Authenticator = (
  channel: LoginChannel,
  target: Address,
  deadlineMs: number,
) => Promise<Result<number | undefined>>

export interface ConnectionOptions {
  readonly clientId: string
  /** Options for `tls.connect`, or undefined for plain TCP. */
  readonly tls: tls.ConnectionOptions | undefined
  readonly authenticator: Authenticator | undefined
  /** The slow TLS handshakes of all connections to one cluster. */
  readonly slowTls?: SlowSteps | undefined
  /** Set if brokers may limit the rate of new connections. */
  readonly limiter?: ConnectionLimiter | undefined
  /** Limits the unanswered logins. Shared by all connections to one cluster. */
  readonly logins?: Logins | undefined
  /** Largest frame accepted after the handshake, in bytes. Default: `frameLimit`. */
  readonly maxFrameBytes?: number
  /** Shared by the connections to one cluster of a fleet. */
  readonly frameBudget?: FrameBudget | undefined
}

export interface ConnectionEvents {
  /** The owner whose slices of the event loop are used to decode large responses: see `nextSlice`. */
  readonly owner?: object
  /** Called for each request that is sent. */
  readonly sent?: (api: ApiName) => void
  /** Called at most once, when the connection closes or fails without the exporter having closed it. */
  readonly closed?: (failure: Failure) => void
  /** Called when the TCP connection is established, before any TLS handshake. */
  readonly accepted?: () => void
  /** Called when a TLS handshake completes after its deadline. The next connection gets more time. */
  readonly securedLate?: () => void
}

/**
 * Takes over from the connection the wait for the responses to some APIs. The connection's deadline does not apply to
 * those responses.
 */
export interface Waiter {
  readonly takes: (api: ApiName) => boolean
  readonly wait: (call: Call<unknown>, response: Promise<Result<Buffer>>) => Promise<Result<Buffer>>
  /** Called when a login misses its deadline. The connection keeps waiting for it. */
  readonly loginOverdue: (timeout: Result<never>) => void
}

/** Some firewalls and load balancers silently drop connections that are idle for 30 s. */
const maxIdleMs = 25_000
/**
 * An authenticated connection gets a ping after this idle time, so that it stays usable. Replacing it would cost a
 * login.
 */
const keepAliveMs = 20_000
const keepAlive = 'keep-alive'

/** A connection is replaced after this fraction of its SASL session lifetime. */
const renewalFraction = 0.85
/**
 * After a slow login, a connection is replaced sooner, so that the next login has enough time. It is never replaced
 * before this fraction of its session lifetime.
 */
const minRenewalFraction = 0.5
/**
 * A connection is used for at most this fraction of its SASL session lifetime, even if its replacement is still
 * authenticating. The rest of the lifetime lets a last request reach the broker before the session expires.
 */
const expiryFraction = 0.97

/**
 * The longest time that a new connection waits for a permit from the rate limiter. The wait is also limited to half of
 * the connection's timeout.
 */
const maxPermitWaitMs = 5_000

export const closedByExporter = failed('closed', 'closed by this exporter')

/** A connection stops being `usable` after a request timeout, a malformed response or a long idle time. */
export class Connection extends RequestConnection {
  /** The API versions that the broker supports. */
  versions: ApiVersions = new Map()
  waiter: Waiter | undefined
  /** The response to the latest keep-alive ping, while it is still awaited. */
  keepAliveResponse: Promise<Result<unknown>> | undefined
  /** The server's IP address. */
  readonly peer: string | undefined
  /** Whether the server has the exporter's own IP address. Debian resolves a host's own name to a loopback address. */
  readonly isOnOwnHost: boolean
  readonly #target: Address
  readonly #options: ConnectionOptions
  readonly #events: ConnectionEvents
  #renewAt = Infinity
  /** After this time the broker may close the connection at the next request (connections.max.reauth.ms). */
  #expiresAt = Infinity
  /** Whether any request on this connection has timed out. */
  #hasTimedOut = false
  /** The number of responses received, including late ones. */
  #responseCount = 0
  /** How many responses the version negotiation took. */
  #negotiationResponseCount = 1
  /** Set while a login on this connection counts as unanswered. */
  #login: LoginPermit | undefined
  /** Whether the owner has called `destroy`. */
  #isAbandoned = false
  #keepAliveTimer: NodeJS.Timeout | undefined

  private constructor(socket: net.Socket, target: Address, options: ConnectionOptions, events: ConnectionEvents) {
    super(socket, new Framer())
    this.peer = socket.remoteAddress
    this.isOnOwnHost = this.peer !== undefined && (this.peer === socket.localAddress || isLoopback(this.peer))
    this.#target = target
    this.#options = options
    this.#events = events
  }

  /**
   * Opens the TCP connection, with TLS if configured. The caller must call `handshake` next. `deadlineMs` limits the
   * TCP connect. `tlsDeadlineMs` limits the connect and the TLS handshake together.
   */
  static async connect(
    target: Address,
    options: ConnectionOptions,
    events: ConnectionEvents,
    deadlineMs: number,
    tlsDeadlineMs = deadlineMs,
  ): Promise<Result<Connection>> {
    const { slowTls } = options
    const secured = (tookMs: number, isLate: boolean): void => {
      slowTls?.note(target, tookMs)
      if (isLate) events.securedLate?.()
    }
    const connectMs = slowTls?.deadlineMs(target, deadlineMs) ?? deadlineMs
    const socket = await openSocket(target, options.tls, connectMs, {
      handshakeMs: Math.max(connectMs, tlsDeadlineMs),
      accepted: events.accepted,
      onSecured: slowTls && secured,
    })
    if (!socket.ok && socket.failure.reason === 'refused') options.logins?.forgetOverdue(target)
    return socket.ok
      ? success(new Connection(socket.value, target, options, events))
      : blameOwnCertificate(socket, options.tls)
  }

  /** Waits for a permit of the rate limiter, then connects and performs the handshake. */
  static async open(
    target: Address,
    options: ConnectionOptions,
    events: ConnectionEvents,
    deadlineMs: number,
  ): Promise<Result<Connection>> {
    if (options.authenticator !== undefined && options.logins?.isWithholding(target) === true) return loginWithheld
    const startedAt = unblockedNow()
    const permit = options.limiter && (await options.limiter.acquire(target, Math.min(maxPermitWaitMs, deadlineMs / 2)))
    if (permit?.ok === false) return permit
    const leftMs = permit === undefined ? deadlineMs : Math.max(deadlineMs / 2, startedAt + deadlineMs - unblockedNow())
    const connection = await Connection.connect(target, options, events, leftMs)
    if (!connection.ok) {
      permit?.value.unused()
      return connection
    }
    const ready = await connection.value.handshake(leftMs)
    permit?.value.used(ready.ok ? undefined : ready.failure)
    if (ready.ok) return connection
    connection.value.destroy()
    return ready
  }

  /**
   * Negotiates the API versions and authenticates. `usualMs` is the deadline for each round trip. That deadline is
   * extended if the first round trip is slow, and the connection keeps waiting for a login after the deadline.
   */
  async handshake(usualMs: number): Promise<Result<undefined>> {
    const startedAt = unblockedNow()
    const negotiated = await negotiateVersions((call) => this.request(call, Math.max(1, usualMs)))
    // With TLS 1.3, the client's handshake ends before the server has checked its certificate.
    const versions = blameOwnCertificate(negotiated, this.#options.tls)
    if (!versions.ok) return versions
    this.versions = versions.value
    this.#negotiationResponseCount = this.#responseCount
    const deadlineMs = responseDeadlineMs(usualMs, unblockedNow() - startedAt)
    // When the last login was sent. The SASL session's lifetime is counted from here, because the broker's session
    // begins no earlier.
    let lastSentAt = performance.now()
    const login = async <T>(call: LoginCall<T>): Promise<Result<T>> => {
      const admitted = await this.#queueForLogin(startedAt + usualMs, deadlineMs)
      lastSentAt = performance.now()
      return admitted.ok ? this.#sendLogin(call, this.#login?.deadlineMs ?? deadlineMs) : admitted
    }
    const { authenticator, logins } = this.#options
    const channel = { request: this.request.bind(this), versions: this.versions, login }
    const authenticated = (await authenticator?.(channel, this.#target, deadlineMs)) ?? success(undefined)
    if (!authenticated.ok) return authenticated
    if (authenticator !== undefined) {
      logins?.forgetOverdue(this.#target)
      this.#keepAlive()
    }
    if (authenticated.value !== undefined) {
      const sessionMs = authenticated.value
      const usableMs = sessionMs * expiryFraction
      const renewalMs = Math.min(sessionMs * renewalFraction, usableMs - 2 * (unblockedNow() - startedAt))
      this.#renewAt = lastSentAt + Math.max(renewalMs, sessionMs * minRenewalFraction)
      this.#expiresAt = lastSentAt + usableMs
    }
    this.framer.limit = this.#options.maxFrameBytes ?? frameLimit
    this.framer.budget = this.#options.frameBudget
    return success(undefined)
  }

  async #queueForLogin(dueAt: number, deadlineMs: number): Promise<Result<unknown>> {
    const released = (): void => {
      this.#login = undefined
      if (this.#isAbandoned) this.destroy()
    }
    const permit = await this.#options.logins?.acquire(this.#target, { dueAt, deadlineMs, released })
    if (permit?.ok === true) this.#login = permit.value
    if (this.closure === undefined) return permit ?? success(undefined)
    this.#login?.disconnected()
    return { ok: false, failure: this.closure }
  }

  async #sendLogin<T>(call: LoginCall<T>, deadlineMs: number): Promise<Result<T>> {
    const timeout = (ms: number) => failed('hung', `no answer to ${call.api} within ${Math.round(ms)} ms`)
    const response = this.request(call, Infinity)
    const inTime = await deadline(response, deadlineMs)
    if (inTime !== undefined) return inTime
    this.#login?.timedOut()
    this.waiter?.loginOverdue(timeout(deadlineMs))
    if (call.isOnlyMessage && this.#login !== undefined) this.#keepAlive()
    const late = await deadline(response, Math.max(0, maxResponseDeadlineMs - deadlineMs))
    if (late !== undefined) return late
    this.#hasTimedOut = true
    if (!call.isOnlyMessage && this.#login !== undefined) this.#keepAlive()
    return timeout(Math.max(deadlineMs, maxResponseDeadlineMs))
  }

  /**
   * Pings the connection if it is idle, or if its login is overdue. A network thread that the login blocks cannot react
   * to the ping, so any reaction shows that the login was lost. The pings also keep a proxy from closing the
   * connection.
   */
  #keepAlive(): void {
    clearTimeout(this.#keepAliveTimer)
    if (this.closed) return
    const leftMs = this.#login === undefined ? keepAliveMs - this.silentMs : 0
    const isIdle = leftMs <= 0 && this.pending.size === 0 && this.usable
    if (isIdle || this.#login !== undefined) {
      this.#events.sent?.(apiVersionsCall.api)
      // Without a response, the connection stops `working` after `maxIdleMs`.
      const response = this.exchange(keepAlive, Infinity, (id) => frame(apiVersionsCall, id, this.#options.clientId))
      this.keepAliveResponse = response.finally(() => (this.keepAliveResponse = undefined))
    }
    this.#keepAliveTimer = setTimeout(() => this.#keepAlive(), leftMs > 0 ? leftMs : keepAliveMs).unref()
  }

  /**
   * Closes the connection. While its login is unanswered, the close is put off, because only the response shows that
   * the broker's network thread is free again.
   */
  override destroy(): void {
    this.#isAbandoned = true
    if (this.#login === undefined) super.destroy()
  }

  /** Whether the connection is `working` and not yet due for re-authentication. */
  get usable(): boolean {
    return this.working && performance.now() < this.#renewAt
  }

  /** Whether another request may be sent. Responses to earlier requests may still arrive when this is false. */
  get working(): boolean {
    if (this.closed || this.#hasTimedOut) return false
    const now = performance.now()
    return now < this.#expiresAt && (this.hasPendingRequest || now - this.receivedAt < maxIdleMs)
  }

  /** Whether any request is still waiting for its response. Keep-alive pings and timed-out requests are ignored. */
  get hasPendingRequest(): boolean {
    return [...this.pending.values()].some(({ isExpired, what }) => !isExpired && what !== keepAlive)
  }

  /** The time since the last bytes arrived. */
  get silentMs(): number {
    return performance.now() - this.receivedAt
  }

  /** Replaces `ConnectionOptions.maxFrameBytes` for the next responses. */
  limitFrames(maxBytes: number): void {
    this.framer.limit = maxBytes
  }

  /**
   * Sends a request and decodes its response. Fails with `hung` at the deadline, or with the close reason if the
   * connection closes. On a connection that sources share, `counters` are those of the request's source.
   */
  async request<T>(call: Call<T>, deadlineMs: number, counters?: RequestCounters): Promise<Result<T>> {
    const response = await this.send(call, deadlineMs, counters)
    return response.ok ? this.decode(call, response.value, counters) : response
  }

  /** The first half of `request`. Resolves with the response's frame. */
  async send(call: Call<unknown>, deadlineMs: number, counters?: RequestCounters): Promise<Result<Buffer>> {
    if (this.closure !== undefined) return { ok: false, failure: this.closure }
    const counter = counters ?? this.#events
    counter.sent?.(call.api)
    const request = (correlationId: number) => frame(call, correlationId, this.#options.clientId)
    if (this.waiter?.takes(call.api) === true) return this.waiter.wait(call, this.exchange(call.api, Infinity, request))
    const response = await this.exchange(call.api, deadlineMs, request)
    this.#hasTimedOut ||= !response.ok && response.failure.reason === 'hung'
    return response
  }

  decode<T>(call: Call<T>, response: Buffer, owner = this.#events.owner): Promise<Result<T>> {
    const decode = (): Result<T> => {
      // A flexible response header ends with tagged fields. Brokers send none, which is encoded as one zero byte.
      const isFlexible = call.flexible && call.hasPlainResponseHeader !== true
      if (isFlexible && response[4] !== 0) return failed('protocol', 'tagged fields in a response header')
      return call.decode(response.subarray(isFlexible ? 5 : 4))
    }
    return this.decoded(response, decode, owner)
  }

  protected onFrame(response: Buffer): void {
    this.#responseCount++
    this.settle(response.readInt32BE(0), response)
    this.#login?.answered()
  }

  protected closeHint(): string {
    const tlsHint = this.#options.tls === undefined ? 'wants TLS' : 'does not accept our certificate'
    if (this.#responseCount === 0) return `closed before any answer: not a Kafka listener, or one that ${tlsHint}`
    const isFirstRequest = this.#responseCount === this.#negotiationResponseCount
    if (isFirstRequest && this.#options.authenticator === undefined) return 'closed at the first request: wants SASL?'
    return 'the broker closed the connection'
  }

  protected onClosed(failure: Failure, byPeer: boolean): void {
    clearTimeout(this.#keepAliveTimer)
    this.#login?.disconnected()
    if (byPeer && !this.#isAbandoned) this.#events.closed?.(failure)
  }
}

/** Encodes a request with its size prefix and header. */
function frame(call: Call<unknown>, correlationId: number, clientId: string): readonly Buffer[] {
  const header = new Writer()
    .int32(0)
    .int16(apiKeys[call.api])
    .int16(call.version)
    .int32(correlationId)
    .string(clientId, false)
    .tags(call.flexible)
    .finish()
  header.writeInt32BE(header.length - 4 + call.body.length, 0)
  return [header, call.body]
}
