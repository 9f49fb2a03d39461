/** The socket side of every fake broker: it listens, tracks its connections, and splits their bytes into frames. */
import { once } from 'node:events'
import net from 'node:net'
import tls from 'node:tls'
import { Framer, frameLimit } from '../../src/collect/net/framer.ts'

/** Called for each new connection. Returns the receiver of its frames, which come without their size prefix. */
type Accept = (socket: net.Socket) => (frame: Buffer) => void

export class FrameServer {
  readonly open = new Set<net.Socket>()
  readonly #accept: Accept
  readonly #tls: tls.TlsOptions | undefined
  #server: net.Server | undefined

  constructor(accept: Accept, secure?: tls.TlsOptions) {
    this.#accept = accept
    this.#tls = secure
  }

  get isListening(): boolean {
    return this.#server !== undefined
  }

  /** Returns the port. Rejects if it is taken. */
  async listen(host: string, port: number): Promise<number> {
    const serve = (socket: net.Socket): void => this.#serve(socket)
    const server = this.#tls === undefined ? net.createServer(serve) : tls.createServer(this.#tls, serve)
    // A TLS handshake that the client aborts is not counted as a connection.
    this.#server = server.on('tlsClientError', () => undefined)
    await once(server.listen(port, host), 'listening')
    return (server.address() as net.AddressInfo).port
  }

  /** Refuses new connections. Existing connections stay open. */
  refuse(): void {
    this.#server?.close()
    this.#server = undefined
  }

  #serve(socket: net.Socket): void {
    const framer = new Framer()
    framer.limit = frameLimit
    this.open.add(socket)
    socket.on('close', () => this.open.delete(socket))
    socket.on('error', () => undefined)
    socket.on('data', (chunk: Buffer) => {
      const frames = framer.push(chunk)
      if (!frames.ok) socket.destroy()
      else for (const frame of frames.value) receive(frame)
    })
    // Call `accept` last, so that it can pause the socket or replace its listeners.
    const receive = this.#accept(socket)
  }
}
