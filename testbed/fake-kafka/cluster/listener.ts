/** The port of one broker of the fake cluster, and the faults that it can have. */
import type net from 'node:net'
import { nextSlice } from '../../../src/collect/net/event-loop.ts'
import { Writer } from '../../../src/collect/net/writer.ts'
import { FrameServer } from '../frame-server.ts'
import { frameStart } from '../protocol/replies.ts'
import { hasFlexibleResponse, parseRequest, requestedTopicCount, type Request } from '../protocol/requests.ts'

/** A response body. Undefined closes the connection, as a broker does after an unsupported request. */
export type Pieces = readonly Buffer[] | undefined
type Answer = (request: Request) => Pieces | Promise<Pieces>

const largeRequestBytes = 16 * 1024

/** Responds, refuses connections (killed), or accepts them without responding (hung). */
export class Listener {
  host: string
  port: number
  latencyMs = 0
  /** If above 0, every response but those to a probe announces this size, and is followed by zeros without end. */
  floodBytes = 0
  readonly #answer: Answer
  readonly #server = new FrameServer((socket) => this.#accept(socket))
  #hung = false
  #opened = 0

  constructor(host: string, port: number, answer: Answer) {
    this.host = host
    this.port = port
    this.#answer = answer
  }

  get alive(): boolean {
    return this.#server.isListening
  }

  /** The number of connections that are open now, and of those opened since the start. */
  get connections(): { readonly open: number; readonly opened: number } {
    return { open: this.#server.open.size, opened: this.#opened }
  }

  /** Starts listening, on the previous port after a kill. */
  async revive(): Promise<void> {
    this.#hung = false
    if (!this.alive) this.port = await this.#server.listen(this.host, this.port)
  }

  kill(): void {
    this.#server.refuse()
    for (const socket of this.#server.open) socket.resetAndDestroy()
  }

  /** Simulates SIGSTOP: the kernel still accepts connections, but requests are not read. */
  hang(): void {
    this.#hung = true
    for (const socket of this.#server.open) socket.pause()
  }

  /** Simulates SIGCONT: the requests that arrived during the pause get their responses. */
  release(): void {
    this.#hung = false
    for (const socket of this.#server.open) socket.resume()
  }

  #accept(socket: net.Socket): (frame: Buffer) => void {
    this.#opened++
    // A broker handles the requests of one connection in order.
    let handled = Promise.resolve()
    socket.setNoDelay(true)
    if (this.#hung) socket.pause()
    return (frame) => {
      handled = handled.then(() => this.#receive(socket, frame))
    }
  }

  async #receive(socket: net.Socket, frame: Buffer): Promise<void> {
    let request: Request
    try {
      request = parseRequest(frame)
    } catch {
      // Other exporters use APIs that the fake does not know.
      socket.destroy()
      return
    }
    if (this.floodBytes > 0 && !isProbe(request)) {
      this.#flood(socket, request.correlationId)
      return
    }
    // A real broker has many threads, so its large requests do not keep a probe waiting.
    if (request.body.length >= largeRequestBytes) await nextSlice()
    const pieces = await this.#answer(request)
    if (this.latencyMs > 0) setTimeout(() => this.#respond(socket, request, pieces), this.latencyMs)
    else this.#respond(socket, request, pieces)
  }

  #respond(socket: net.Socket, request: Request, pieces: Pieces): void {
    if (pieces === undefined) socket.destroy()
    if (pieces === undefined || socket.destroyed) return
    const bytes = pieces.reduce((sum, piece) => sum + piece.length, 0)
    const start = frameStart(request.correlationId, bytes, hasFlexibleResponse(request))
    socket.cork()
    for (const piece of [start, ...pieces]) socket.write(piece)
    socket.uncork()
  }

  #flood(socket: net.Socket, id: number): void {
    socket.pause()
    socket.write(new Writer().int32(this.floodBytes).int32(id).finish())
    const write = (): void => {
      if (!socket.destroyed) socket.write(zeros, () => setImmediate(write))
    }
    write()
  }
}

const zeros = Buffer.alloc(1024 * 1024)

function isProbe(request: Request): boolean {
  return request.api === 'ApiVersions' || (request.api === 'Metadata' && requestedTopicCount(request) === 0)
}
