/**
 * One connection of a ZooKeeper session: the handshake, requests and replies, watch events, pings, and closing the
 * session.
 */
import type net from 'node:net'
import type tls from 'node:tls'
import type { Address } from '../../model/helpers/address.ts'
import { failed, success, type Failure, type Result } from '../../model/helpers/result.ts'
import { responseDeadlineMs, slowResponseMs } from '../../model/facts/response-times.ts'
import { deadline, unblockedNow } from '../net/deadline.ts'
import { Framer } from '../net/framer.ts'
import { Reader } from '../net/reader.ts'
import { RequestConnection } from '../net/request-connection.ts'
import { ResponseTime } from '../net/response-time.ts'
import { openSocket } from '../net/socket.ts'
import {
  bareFrame,
  connectFrame,
  pingXid,
  queryFrame,
  readConnectResponse,
  readHeader,
  readWatcherEvent,
  refusalOf,
  replyError,
  saslFrame,
  watcherEventXid,
  type Credentials,
  type SessionGrant,
  type OpName,
  type Query,
} from './protocol.ts'

export interface ConnectionSetup {
  /** Options for `tls.connect`, or undefined for plain TCP. */
  readonly tls: tls.ConnectionOptions | undefined
  readonly credentials: Credentials
  /** The requested session timeout. By default the server limits it to between 2 and 20 ticks. */
  readonly timeoutMs: number
  /** The newest zxid that this client has seen. A server that is behind this zxid closes the connection. */
  readonly lastZxid: bigint
}

export interface ConnectionEvents {
  readonly sent: (op: OpName) => void
  /**
   * Called for each reply. `sentAt` is the time (`performance.now`) at which the request was sent. The session timeout
   * counts from that time.
   */
  readonly answered: (sentAt: number, zxid: bigint) => void
  /** Called when a watch on `path` fires. */
  readonly fired: (path: string) => void
  /** Called at most once, when the connection closes or fails without the exporter having closed it. */
  readonly closed: (failure: Failure) => void
}

/** Enough for a list of about 600,000 children. ZooKeeper's own clients accept 4 MiB by default. */
export const maxFrameBytes = 32 * 1024 * 1024

/** The frame size limit until the server has accepted the session. */
const maxConnectResponseBytes = 1024
const replyHeaderBytes = 16

export class SessionConnection extends RequestConnection {
  readonly #events: ConnectionEvents
  #grant: ((response: Result<SessionGrant | undefined>) => void) | undefined
  /** Started when the server grants the session, and stopped when the connection closes. */
  #heartbeat: NodeJS.Timeout | undefined
  #pingedAt = -Infinity
  /** When each unanswered ping behind the oldest was sent. All pings have one xid, so only the oldest is in `pending`. */
  readonly #laterPings: number[] = []
  readonly #responseTime = new ResponseTime()

  private constructor(socket: net.Socket, events: ConnectionEvents) {
    super(socket, new Framer('a ZooKeeper server', maxConnectResponseBytes))
    this.#events = events
  }

  /** Connects and performs the handshake within the deadline. Returns undefined if the session has expired. */
  static async open(
    target: Address,
    setup: ConnectionSetup,
    events: ConnectionEvents,
    deadlineMs: number,
  ): Promise<Result<{ readonly connection: SessionConnection; readonly grant: SessionGrant } | undefined>> {
    const startedAt = unblockedNow()
    const until = startedAt + deadlineMs
    const socket = await openSocket(target, setup.tls, deadlineMs)
    if (!socket.ok) return socket
    const connection = new SessionConnection(socket.value, events)
    const granted = await connection.#handshake(setup, Math.max(1, until - unblockedNow()))
    connection.#responseTime.note(unblockedNow() - startedAt)
    if (granted.ok && granted.value !== undefined) return success({ connection, grant: granted.value })
    connection.destroy()
    return granted.ok ? success(undefined) : granted
  }

  /** The longest of the last three replies, in ms. */
  get responseMs(): number {
    return this.#responseTime.ms
  }

  /** Whether any data has arrived after `moment` (`performance.now`). */
  receivedSince(moment: number): boolean {
    return this.receivedAt > moment
  }

  /**
   * Sends one read, and returns undefined if the znode does not exist. Fails with `hung` at the deadline, which is
   * extended for a slow server, or with the close reason if the connection closes.
   */
  async request<T>(query: Query<T>, deadlineMs: number): Promise<Result<T | undefined>> {
    if (this.closure !== undefined) return { ok: false, failure: this.closure }
    this.#events.sent(query.op)
    const reply = await this.#timed(`${query.op} ${query.path}`, deadlineMs, (xid) => [queryFrame(query, xid)])
    if (!reply.ok) return reply
    const body = new Reader(reply.value)
    const { errorCode } = readHeader(body)
    if (errorCode !== 0) return replyError(query, errorCode)
    return this.decoded(reply.value, () => {
      const value = query.decode(body)
      return body.failure === undefined ? success(value) : failed('protocol', `reply to ${query.op}: ${body.failure}`)
    })
  }

  /** Sends one length-prefixed SASL token, and returns the server's length-prefixed token. Rejects on failure. */
  async sasl(message: Buffer, deadlineMs: number): Promise<Buffer> {
    this.#events.sent('sasl')
    const reply = await this.#timed('SASL authentication', deadlineMs, (xid) => [saslFrame(message, xid)])
    if (!reply.ok) throw new Error(reply.failure.detail)
    return reply.value.subarray(replyHeaderBytes)
  }

  /**
   * Closes the session on the server, which would otherwise keep it until it expires. Waits no longer than the
   * deadline.
   */
  async endSession(deadlineMs: number): Promise<void> {
    if (this.closure === undefined) {
      const closed = new Promise<void>((resolve) => this.socket.once('close', () => resolve()))
      this.end({ reason: 'closed', detail: 'closed by this exporter' }, false)
      this.#events.sent('closeSession')
      // The server replies to closeSession and then closes the connection.
      this.socket.write(bareFrame('closeSession', this.nextId()))
      await deadline(closed, deadlineMs)
    }
    this.socket.destroy()
  }

  /**
   * Sends a request, and measures its response time. A reply after the deadline is measured too, so that the next
   * request waits long enough.
   */
  async #timed(what: string, usualMs: number, request: (xid: number) => readonly Buffer[]): Promise<Result<Buffer>> {
    const [sentAt, deadlineMs] = [unblockedNow(), responseDeadlineMs(usualMs, this.responseMs)]
    const reply = this.exchange(what, Infinity, request).then((result) => {
      if (result.ok) this.#responseTime.note(unblockedNow() - sentAt)
      return result
    })
    return (
      (await deadline(reply, deadlineMs)) ?? failed('hung', `no answer to ${what} within ${Math.round(deadlineMs)} ms`)
    )
  }

  async #handshake(setup: ConnectionSetup, deadlineMs: number): Promise<Result<SessionGrant | undefined>> {
    if (this.closure !== undefined) return { ok: false, failure: this.closure }
    const granted = new Promise<Result<SessionGrant | undefined>>((resolve) => (this.#grant = resolve))
    this.socket.write(connectFrame(setup.credentials, setup.timeoutMs, setup.lastZxid))
    const timeoutDetail = `no answer to the connect request within ${Math.round(deadlineMs)} ms`
    return (await deadline(granted, deadlineMs)) ?? failed('hung', timeoutDetail)
  }

  protected onFrame(frame: Buffer): void {
    if (this.#heartbeat === undefined) this.#onConnectResponse(frame)
    else this.#onReply(frame)
  }

  #onConnectResponse(frame: Buffer): void {
    const response = readConnectResponse(frame)
    if (!response.ok) {
      this.close(response.failure)
      return
    }
    if (response.value !== undefined) {
      this.framer.limit = maxFrameBytes
      const { timeoutMs } = response.value
      this.#pingedAt = performance.now()
      this.#heartbeat = setInterval(() => this.#checkHeartbeat(timeoutMs), Math.max(20, timeoutMs / 12))
    }
    const settle = this.#grant
    this.#grant = undefined
    settle?.(response)
  }

  #onReply(frame: Buffer): void {
    const body = new Reader(frame)
    const { xid, zxid, errorCode } = readHeader(body)
    const refusal = refusalOf(errorCode)
    if (body.failure !== undefined) this.close({ reason: 'protocol', detail: `reply header: ${body.failure}` })
    else if (refusal !== undefined) this.close(refusal)
    else if (xid === watcherEventXid) {
      const path = readWatcherEvent(body)
      if (path !== undefined) this.#events.fired(path)
    } else {
      const request = this.settle(xid, frame)
      if (request !== undefined) this.#events.answered(request.sentAt, zxid)
      const nextPingAt = xid === pingXid ? this.#laterPings.shift() : undefined
      if (nextPingAt !== undefined) this.#awaitPing(nextPingAt)
    }
  }

  /**
   * Sends pings at intervals of one third of the session timeout. Closes the connection if no data has arrived for two
   * thirds of the timeout. A slow server gets more time. It is also sent the next ping before it has answered the last
   * one, because the session would otherwise expire.
   */
  #checkHeartbeat(timeoutMs: number): void {
    const now = performance.now()
    const silentMs = now - this.receivedAt
    const [oldest] = this.pending.values()
    if (silentMs > responseDeadlineMs((timeoutMs * 2) / 3, this.responseMs)) {
      this.close({ reason: 'hung', detail: `silent for ${Math.round(silentMs)} ms` })
    } else if (oldest !== undefined && now - oldest.sentAt > responseDeadlineMs(timeoutMs, this.responseMs)) {
      this.close({ reason: 'hung', detail: `${oldest.what} is never answered` })
    } else if (
      now - this.#pingedAt >= timeoutMs / 3 - 2 &&
      (this.responseMs > slowResponseMs || !this.pending.has(pingXid))
    ) {
      this.#pingedAt = now
      if (this.pending.has(pingXid)) this.#laterPings.push(now)
      else this.#awaitPing(now)
      this.#events.sent('ping')
      this.socket.write(bareFrame('ping', pingXid))
    }
  }

  #awaitPing(sentAt: number): void {
    this.pending.set(pingXid, { what: 'ping', sentAt, isExpired: false, settle: () => undefined })
  }

  protected closeHint(): string {
    if (this.#heartbeat !== undefined) return 'the server closed the connection'
    return 'closed before any answer: the server has no quorum, is behind the last seen zxid, or wants TLS'
  }

  protected onClosed(failure: Failure, byPeer: boolean): void {
    clearInterval(this.#heartbeat)
    if (this.#grant !== undefined) this.#grant({ ok: false, failure })
    else if (byPeer) this.#events.closed(failure)
  }
}
