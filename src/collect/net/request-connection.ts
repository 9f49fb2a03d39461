/**
 * The base class of Kafka and ZooKeeper connections. It matches response frames to requests by id, and enforces their
 * deadlines.
 */
import type net from 'node:net'
import { failed, success, type Failure, type Result } from '../../model/helpers/result.ts'
import { deadline } from './deadline.ts'
import { runInSlice } from './event-loop.ts'
import type { Framer } from './framer.ts'
import { networkFailure } from './network-failure.ts'

/** A request that has no response yet. */
interface Pending {
  readonly what: string
  /** The time (`performance.now`) at which the request was sent. */
  readonly sentAt: number
  /** Whether the request's deadline has passed. */
  isExpired: boolean
  readonly settle: (response: Result<Buffer>) => void
}

/** A response of this size can take a millisecond to decode, so it is decoded in its own event-loop slice. */
const largeResponseBytes = 64 * 1024

/** Never throws and never reconnects. After a failure, the owner opens a new connection. */
export abstract class RequestConnection {
  /** The reason why the connection closed. Undefined while the connection is open. */
  closure: Failure | undefined
  protected receivedAt = performance.now()
  protected readonly socket: net.Socket
  protected readonly framer: Framer
  /** Pending requests by id, oldest first. */
  protected readonly pending = new Map<number, Pending>()
  #nextId = 1
  #wasReceiving = false

  protected constructor(socket: net.Socket, framer: Framer) {
    this.socket = socket
    this.framer = framer
    socket.on('data', (chunk: Buffer) => this.#received(chunk))
    socket.on('error', (error) => this.close(networkFailure(error).failure))
    socket.on('close', () => this.close({ reason: 'closed', detail: this.closeHint() }))
  }

  get closed(): boolean {
    return this.closure !== undefined
  }

  /** Whether a part of a response has arrived, also if the connection has closed before the rest. */
  get isReceiving(): boolean {
    return this.framer.hasPart || this.#wasReceiving
  }

  destroy(): void {
    this.close({ reason: 'closed', detail: 'closed by this exporter' }, false)
  }

  protected abstract onFrame(frame: Buffer): void

  /** Returns a hint for the user: the likely reason why the peer closed the connection without an error. */
  protected abstract closeHint(): string

  /** Called once when the connection stops being usable. `byPeer` is false if the exporter closed it deliberately. */
  protected abstract onClosed(failure: Failure, byPeer: boolean): void

  protected close(failure: Failure, byPeer = true): void {
    this.end(failure, byPeer)
    this.socket.destroy()
  }

  /** Fails all pending requests and marks the connection as closed, but leaves the socket open. */
  protected end(failure: Failure, byPeer: boolean): void {
    if (this.closure !== undefined) return
    this.closure = failure
    for (const { settle } of this.pending.values()) settle({ ok: false, failure })
    this.pending.clear()
    this.#wasReceiving = this.framer.hasPart
    this.framer.clear()
    this.onClosed(failure, byPeer)
  }

  protected nextId(): number {
    const id = this.#nextId
    this.#nextId = id === 0x7fffffff ? 1 : id + 1
    return id
  }

  /**
   * Sends a request and returns the whole response frame. Fails with `hung` at the deadline, but still accepts a late
   * response. The parts of the request go out in one write, without being copied.
   */
  protected async exchange(
    what: string,
    deadlineMs: number,
    request: (id: number) => readonly Buffer[],
  ): Promise<Result<Buffer>> {
    const id = this.nextId()
    const response = new Promise<Result<Buffer>>((settle) => {
      this.pending.set(id, { what, sentAt: performance.now(), isExpired: false, settle })
    })
    const parts = request(id)
    this.socket.cork()
    for (const part of parts) this.socket.write(part)
    this.socket.uncork()
    if (deadlineMs === Infinity) return response
    const inTime = await deadline(response, deadlineMs)
    if (inTime !== undefined) return inTime
    const late = this.pending.get(id)
    if (late !== undefined) late.isExpired = true
    return failed('hung', `no answer to ${what} within ${Math.round(deadlineMs)} ms`)
  }

  /** Delivers a response to its request. If no request has that id, closes the connection and returns undefined. */
  protected settle(id: number, response: Buffer): Pending | undefined {
    const pending = this.pending.get(id)
    this.pending.delete(id)
    if (pending === undefined) {
      this.close({ reason: 'protocol', detail: `a response to request ${id}, which was never sent` })
    }
    pending?.settle(success(response))
    return pending
  }

  /**
   * Decodes a response. A malformed response closes the connection, because later responses cannot be trusted either.
   * See `nextSlice` for `owner`.
   */
  protected async decoded<T>(response: Buffer, decode: () => Result<T>, owner: object = this): Promise<Result<T>> {
    const result = response.length < largeResponseBytes ? decode() : await runInSlice(decode, owner)
    if (!result.ok && result.failure.reason === 'protocol') this.close(result.failure)
    return result
  }

  #received(chunk: Buffer): void {
    if (this.closure !== undefined) return
    this.receivedAt = performance.now()
    const frames = this.framer.push(chunk)
    if (!frames.ok) this.close(this.#withFrameSize(frames.failure))
    else for (const frame of frames.value) if (!this.closed) this.onFrame(frame)
  }

  /** Adds the size of the frame that the framer has refused, if that frame is the response to a request. */
  #withFrameSize(failure: Failure): Failure {
    const { refused } = this.framer
    return refused !== undefined && this.pending.has(refused.id) ? { ...failure, frameBytes: refused.bytes } : failure
  }
}
