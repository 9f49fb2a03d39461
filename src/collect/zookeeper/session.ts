/**
 * A read-only ZooKeeper session, over one connection at a time. When the connection closes, the session moves to
 * another server immediately. When the session expires, a new one is created. Reads fail while there is no connection,
 * and are not retried.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import type tls from 'node:tls'
import { authenticate, kerberosNotAccepted, type KerberosAuthenticator } from '../net/gssapi.ts'
import { addressText, type Address } from '../../model/helpers/address.ts'
import type { Clock } from '../../model/time/instant.ts'
import { failed } from '../../model/helpers/result.ts'
import { maxResponseDeadlineMs } from '../../model/facts/response-times.ts'
import { sessionText } from '../../model/facts/sessions.ts'
import { deadline } from '../net/deadline.ts'
import type { RequestCounters } from '../net/network-failure.ts'
import { SessionConnection } from './connection.ts'
import { noSession, type Credentials } from './protocol.ts'

const initialBackoffMs = 100
const maxBackoffMs = 3_000

export interface SessionSetup {
  readonly servers: readonly Address[]
  /** Options for `tls.connect`, or undefined for plain TCP. */
  readonly tls: tls.ConnectionOptions | undefined
  /** Undefined if the session does not authenticate. */
  readonly kerberos?: KerberosAuthenticator | undefined
  /** The requested session timeout. */
  readonly timeoutMs: number
  readonly clock: Clock
  readonly counters: RequestCounters
  /** Called when a watch on `path` fires. */
  readonly fired: (path: string) => void
  /** Called after every connect or reconnect. All earlier watches are lost at that point. */
  readonly connected: () => void
  /**
   * Whether other commands show that the server (`host:port`) serves clients. The session waits longer for a connection
   * to such a server.
   */
  readonly isServing?: (server: string) => boolean
  /** Shuffles the servers and adds jitter to the backoff. Tests pass a replacement for `Math.random`. */
  readonly random?: () => number
}

/** The server to which the session is connected. */
export interface ConnectedServer {
  /** The server's address as `host:port`. */
  readonly server: string
  readonly connection: SessionConnection
  readonly timeoutMs: number
}

/**
 * A connection that closes within this time is treated as a failed attempt to connect, because some servers close every
 * connection right away.
 */
const minConnectionAgeMs = 1_000

/**
 * The initial timeout for TCP, TLS and the connect response. It doubles after each round in which all servers failed.
 */
const initialConnectTimeoutMs = 1_000

/**
 * The session is discarded after this many session timeouts have passed without a reply. By then the session has
 * expired, or the ensemble has lost its data.
 */
const maxTimeoutsWithoutReply = 3

const closeTimeoutMs = 500

/**
 * How long to avoid a server that rejected authentication. An early retry would only add an error to the server's log,
 * because the server's config changes only with a restart.
 */
const refusedForMs = 600_000

export class Session {
  readonly #setup: SessionSetup
  readonly #random: () => number
  readonly #abort = new AbortController()
  readonly #waiters = new Set<() => void>()
  readonly #servers: readonly Address[]
  /**
   * `host:port` -> the time (`performance.now`) until which the server is avoided because it rejected authentication.
   */
  readonly #refusedUntil = new Map<string, number>()
  #nextIndex = 0
  /** Undefined while disconnected. Each connection gets a new object, so callers can detect a reconnect by identity. */
  connected: ConnectedServer | undefined
  #credentials: Credentials = noSession
  #lastZxid = 0n
  #answeredAt = performance.now()
  /** The Unix time in ms at which the latest answered request was sent. The session timeout counts from this time. */
  touchedAt: number | undefined
  #timeoutMs: number
  #started = false

  constructor(setup: SessionSetup) {
    this.#setup = setup
    this.#random = setup.random ?? Math.random
    // Shuffling spreads several exporters over the ensemble.
    this.#servers = setup.servers.toSorted(() => this.#random() - 0.5)
    this.#timeoutMs = setup.timeoutMs
  }

  /** The session id in the format of ZooKeeper's tools, or `0x0` if there is no session yet. */
  get id(): string {
    return sessionText(this.#credentials.id)
  }

  /**
   * Returns the connected server, and connects first if necessary. Returns undefined if there is no connection within
   * the deadline.
   */
  async ready(deadlineMs: number): Promise<ConnectedServer | undefined> {
    if (!this.#started && !this.#isClosed) {
      this.#started = true
      void this.#run()
    }
    if (this.connected === undefined && !this.#isClosed) {
      let stopWaiting = (): void => undefined
      const waiting = new Promise<void>((resolve) => this.#waiters.add((stopWaiting = resolve)))
      await deadline(waiting, deadlineMs, this.#abort.signal)
      this.#waiters.delete(stopWaiting)
    }
    return this.connected
  }

  /** Closes the session on the server, and waits at most `closeTimeoutMs` for that. */
  async close(): Promise<void> {
    this.#abort.abort()
    const connected = this.connected
    this.connected = undefined
    await connected?.connection.endSession(closeTimeoutMs)
  }

  async #run(): Promise<void> {
    let failures = 0
    for (;;) {
      const next = this.#next()
      await this.#pause(this.#refusedMs(next))
      if (this.#isClosed) return
      const outcome = await this.#connectAndWait(next, Math.floor(failures / this.#setup.servers.length))
      failures = outcome === 'settled' ? 0 : outcome === 'expired' ? failures : failures + 1
      const rounds = Math.floor(failures / this.#setup.servers.length)
      const isEndOfRound = failures % this.#setup.servers.length === 0
      if (rounds === 0 || !isEndOfRound) continue
      // All servers have failed in this round, so back off exponentially with jitter.
      const pauseMs = Math.min(maxBackoffMs, initialBackoffMs * 2 ** Math.min(rounds - 1, 10))
      await this.#pause(pauseMs * (0.5 + this.#random() / 2))
    }
  }

  /** Connects to one server, and resolves when that connection has closed or failed. */
  async #connectAndWait(target: Address, rounds: number): Promise<'settled' | 'failed' | 'expired'> {
    if (performance.now() - this.#answeredAt > maxTimeoutsWithoutReply * this.#timeoutMs) this.#discardSession()
    const server = addressText(target)
    const { counters, tls, timeoutMs, connected, fired } = this.#setup
    const onAuthenticationFailed = (error: Error): 'failed' => {
      counters.failed(server, failed('auth', error.message).failure)
      if (error.message === kerberosNotAccepted) this.#avoid(server)
      return 'failed'
    }
    // Get the Kerberos ticket before connecting, so that no connection is opened if the ticket is unavailable.
    const gssapiContext = await this.#setup.kerberos?.(target.host).catch(onAuthenticationFailed)
    if (gssapiContext === 'failed') return gssapiContext
    counters.sent('connect')
    let closed = (): void => undefined
    const connectionClosed = new Promise<void>((resolve) => (closed = resolve))
    const opened = await SessionConnection.open(
      target,
      { tls, credentials: this.#credentials, timeoutMs, lastZxid: this.#lastZxid },
      {
        sent: (op) => counters.sent(op),
        answered: (sentAt, zxid) => this.#answered(sentAt, zxid),
        fired,
        closed: (failure) => {
          counters.failed(server, failure)
          if (failure.reason === 'auth') this.#avoid(server)
          closed()
        },
      },
      this.#connectMs(server, rounds),
    )
    if (!opened.ok) {
      if (!this.#isClosed) counters.failed(server, opened.failure)
      return 'failed'
    }
    if (opened.value === undefined) return this.#expired(server)
    const { connection, grant } = opened.value
    this.#credentials = grant
    this.#timeoutMs = grant.timeoutMs
    const authentication =
      gssapiContext && authenticate(gssapiContext, (message) => connection.sasl(message, grant.timeoutMs / 3))
    if ((await authentication?.catch(onAuthenticationFailed)) === 'failed' || this.#isClosed) {
      await connection.endSession(closeTimeoutMs)
      this.#discardSession()
      return 'failed'
    }
    const openedAt = performance.now()
    this.#answeredAt = openedAt
    if (connection.closure === undefined) {
      this.connected = { server, connection, timeoutMs: grant.timeoutMs }
      for (const stopWaiting of this.#waiters) stopWaiting()
      connected()
      await connectionClosed
      this.connected = undefined
    }
    return performance.now() - openedAt >= minConnectionAgeMs ? 'settled' : 'failed'
  }

  /**
   * The timeout for connecting to a server. It is always short in the first round, so that a prompt server is preferred
   * to a slow one.
   */
  #connectMs(server: string, rounds: number): number {
    const { isServing, timeoutMs } = this.#setup
    if (rounds > 0 && isServing?.(server) === true) return maxResponseDeadlineMs
    return Math.min(initialConnectTimeoutMs * 2 ** rounds, Math.max(initialConnectTimeoutMs, timeoutMs / 2))
  }

  get #isClosed(): boolean {
    return this.#abort.signal.aborted
  }

  /** Sleeps for `ms`, or until the session is closed. */
  async #pause(ms: number): Promise<void> {
    if (ms > 0) await sleep(ms, undefined, { signal: this.#abort.signal }).catch(() => undefined)
  }

  #expired(server: string): 'failed' | 'expired' {
    const wasNew = this.#credentials.id === 0n
    this.#discardSession()
    if (!wasNew) return 'expired'
    this.#setup.counters.failed(server, failed('protocol', 'the server grants no session').failure)
    return 'failed'
  }

  #answered(sentAt: number, zxid: bigint): void {
    const now = performance.now()
    this.#answeredAt = now
    this.touchedAt = this.#setup.clock().wall - (now - sentAt)
    if (zxid > this.#lastZxid) this.#lastZxid = zxid
  }

  #discardSession(): void {
    this.#credentials = noSession
    this.#lastZxid = 0n
    this.touchedAt = undefined
  }

  #avoid(server: string): void {
    const now = performance.now()
    for (const [other, until] of this.#refusedUntil) if (until <= now) this.#refusedUntil.delete(other)
    this.#refusedUntil.set(server, now + refusedForMs)
  }

  /** Returns how many more ms a server is avoided because it rejected authentication. */
  #refusedMs(server: Address): number {
    return Math.max(0, (this.#refusedUntil.get(addressText(server)) ?? 0) - performance.now())
  }

  /** Picks the next server in round-robin order. Servers that rejected authentication come last. */
  #next(): Address {
    const start = this.#nextIndex % this.#servers.length
    const rotated = [...this.#servers.slice(start), ...this.#servers.slice(0, start)]
    const [next] = rotated.sort((a, b) => this.#refusedMs(a) - this.#refusedMs(b))
    if (next === undefined) throw new Error('a session without servers')
    this.#nextIndex = this.#servers.indexOf(next) + 1
    return next
  }
}
