/**
 * Gives a fake broker Kafka's request handlers. It handles the requests of a connection one at a time. A blocked request
 * keeps its handler after its connection has closed, and a broker without a free handler answers nothing.
 */
import type net from 'node:net'
import type { FakeBroker, ReceivedRequest } from './broker.ts'
import { Link } from './link.ts'

/** num.io.threads */
export const handlerCount = 8
/** connections.max.idle.ms. A connection whose request is blocked is idle too. */
export const maxIdleMs = 600_000
const idleCheckMs = 5_000

export type RequestFilter = (request: ReceivedRequest) => boolean

export class RequestHandlers {
  readonly link = new Link()
  /** Called for each request that a client sends, before the link carries it. */
  onRequest: (request: ReceivedRequest) => void = () => undefined
  /** The largest number of handlers that were blocked at once. */
  maxHeld = 0
  /**
   * How long a connection is muted after each response, as by an exhausted request quota. Only ListOffsets responses
   * report this throttle time.
   */
  throttleMs = 0
  /** The requests that wait on each muted connection. */
  readonly #muted = new WeakMap<net.Socket, ReceivedRequest[]>()
  readonly #broker: FakeBroker
  readonly #activeAt = new WeakMap<net.Socket, number>()
  readonly #timer = setInterval(() => this.#closeIdle(), idleCheckMs).unref()
  readonly #held: ReceivedRequest[] = []
  readonly #queued: ReceivedRequest[] = []
  #blocks: RequestFilter | undefined

  constructor(broker: FakeBroker) {
    this.#broker = broker
    broker.behaviours.every = (request) => {
      this.onRequest(request)
      this.link.carry(request.socket, () => this.#handle(request))
    }
  }

  /** The requests that block a handler, oldest first. */
  get held(): readonly ReceivedRequest[] {
    return this.#held
  }

  /** From now on, these requests block until `thaw`. */
  block(filter: RequestFilter): void {
    this.#blocks = filter
  }

  thaw(): void {
    this.#blocks = undefined
    for (const request of [...this.#held.splice(0), ...this.#queued.splice(0)]) this.#handle(request)
  }

  /**
   * Kills the broker, which ends its blocked requests and stops blocking new ones. `FakeBroker.listen` starts it again.
   */
  kill(): void {
    this.#broker.kill()
    this.thaw()
  }

  stop(): void {
    clearInterval(this.#timer)
    this.kill()
  }

  #handle(request: ReceivedRequest): void {
    const { socket } = request
    const waiting = this.#muted.get(socket)
    if (waiting !== undefined) {
      waiting.push(request)
      return
    }
    if (this.#held.length === handlerCount || this.#held.some((other) => other.socket === socket)) {
      this.#queued.push(request)
      return
    }
    this.#activeAt.set(socket, performance.now())
    if (this.#blocks?.(request) === true) this.maxHeld = Math.max(this.maxHeld, this.#held.push(request))
    else this.#respond(request)
  }

  #respond({ socket, api, version, correctResponse }: ReceivedRequest): void {
    if (this.throttleMs > 0) {
      // throttle_time_ms follows the size, the correlation id, and from v6 on the header's tags.
      if (api === 'ListOffsets') correctResponse.writeInt32BE(this.throttleMs, version >= 6 ? 9 : 8)
      const waiting: ReceivedRequest[] = []
      this.#muted.set(socket, waiting)
      setTimeout(() => {
        this.#muted.delete(socket)
        for (const request of waiting) this.#handle(request)
      }, this.throttleMs)
    }
    this.link.carry(socket, () => socket.writable && socket.write(correctResponse))
  }

  #closeIdle(): void {
    const now = performance.now()
    for (const socket of this.#broker.open) {
      const activeAt = this.#activeAt.get(socket) ?? now
      this.#activeAt.set(socket, activeAt)
      if (now - activeAt >= maxIdleMs) this.link.carry(socket, () => void socket.destroy())
    }
  }
}
