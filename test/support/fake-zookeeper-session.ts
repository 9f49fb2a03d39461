import net from 'node:net'
import tls from 'node:tls'
import { afterEach } from 'vitest'
import type { Address } from '../../src/model/helpers/address.ts'
import { addressText } from '../../src/model/helpers/address.ts'
import { Framer } from '../../src/collect/net/framer.ts'
import {
  ClientConnection,
  ops,
  parseConnect,
  parseRequest,
  type Request,
} from '../../testbed/fake-zookeeper/connection.ts'
import { FakeEnsemble } from '../../testbed/fake-zookeeper/ensemble.ts'
import { useSteppedClock } from './stepped-clock.ts'

/** Decides whether the server answers a request normally or ignores it. It may also write to the socket. */
type Behaviour = (request: Request, socket: net.Socket) => 'answer' | 'ignore'

interface Client {
  readonly socket: net.Socket
  readonly connection: ClientConnection
}

export interface FakeZookeeperOptions {
  readonly ensemble?: FakeEnsemble
  readonly tls?: tls.TlsOptions
}

/** A ZooKeeper server that implements the client protocol, on its own port. */
export class FakeZookeeper {
  readonly ensemble: FakeEnsemble
  /** The received requests, including pings, in the form `exists /a`. */
  readonly requests: string[] = []
  readonly connects: { readonly session: bigint; readonly zxid: bigint; readonly timeoutMs: number }[] = []
  readonly clients = new Set<Client>()
  /** Stops responding, like a process after SIGSTOP. */
  silent = false
  /** Handles each request this much later, like an overloaded server. */
  delayMs = 0
  /** Closes every connection without a response, like a server without a quorum. */
  notServing = false
  /** Grants sessions but closes them at the first request, like a server that requires SASL. */
  wantsSasl = false
  /** Omits the readOnly field from the connect response, like ZooKeeper 3.3 and older. */
  isOld = false
  behaviour: Behaviour = () => 'answer'
  /** If set, these bytes are sent in place of the connect response. */
  greeting: Buffer | undefined
  #server: net.Server
  readonly #options: FakeZookeeperOptions
  #address: Address = { host: '127.0.0.1', port: 0 }

  private constructor(options: FakeZookeeperOptions) {
    this.#options = options
    this.ensemble = options.ensemble ?? new FakeEnsemble()
    this.#server = this.#create()
  }

  static async start(options: FakeZookeeperOptions = {}): Promise<FakeZookeeper> {
    const server = new FakeZookeeper(options)
    await server.#listen()
    return server
  }

  get address(): Address {
    return this.#address
  }

  get text(): string {
    return addressText(this.#address)
  }

  /** Closes every connection and stops listening. */
  async kill(): Promise<void> {
    const ended = new Promise((resolve) => this.#server.close(resolve))
    for (const { socket } of this.clients) socket.destroy()
    await ended
  }

  async restart(): Promise<void> {
    this.#server = this.#create()
    await this.#listen()
  }

  #create(): net.Server {
    const accept = (socket: net.Socket): void => this.#accept(socket)
    return this.#options.tls ? tls.createServer(this.#options.tls, accept) : net.createServer(accept)
  }

  async #listen(): Promise<void> {
    await new Promise<void>((resolve) => this.#server.listen(this.#address.port, '127.0.0.1', resolve))
    const address = this.#server.address()
    if (typeof address === 'object' && address !== null) this.#address = { host: '127.0.0.1', port: address.port }
  }

  #accept(socket: net.Socket): void {
    const write = (bytes: Buffer): void => {
      if (!this.silent) socket.write(bytes)
    }
    const client: Client = {
      socket,
      connection: new ClientConnection(this.ensemble, { write, end: () => socket.end() }),
    }
    this.clients.add(client)
    socket.on('error', () => undefined)
    socket.on('close', () => {
      this.clients.delete(client)
      client.connection.dropWatches()
    })
    if (this.notServing) {
      socket.destroy()
      return
    }
    const framer = new Framer('a client', 1024 * 1024)
    socket.on('data', (chunk: Buffer) => {
      const frames = framer.push(chunk)
      if (!frames.ok) socket.destroy()
      else if (this.delayMs === 0) for (const frame of frames.value) this.#take(client, frame)
      else for (const frame of frames.value) setTimeout(() => this.#take(client, frame), this.delayMs)
    })
  }

  #take(client: Client, frame: Buffer): void {
    if (this.silent) return
    if (client.connection.session === 0n) this.#connect(client, frame)
    else this.#answer(client, parseRequest(frame))
  }

  #connect({ socket, connection }: Client, frame: Buffer): void {
    const request = parseConnect(frame)
    const { session, zxid, timeoutMs } = request
    this.connects.push({ session, zxid, timeoutMs })
    if (this.greeting === undefined) connection.connect(request, { omitsReadOnly: this.isOld })
    else socket.write(this.greeting)
  }

  #answer({ socket, connection }: Client, request: Request): void {
    const { xid, op, path } = request
    if (this.wantsSasl) {
      socket.end(connection.replyHeader(xid, saslRequired).frame())
      return
    }
    const name = Object.entries(ops).find(([, code]) => code === op)?.[0] ?? op
    this.requests.push(`${name} ${path}`.trim())
    if (op === ops.closeSession || this.behaviour(request, socket) === 'answer') connection.answer(request)
  }
}

const saslRequired = -124

/**
 * Returns a function that starts an ensemble, which is stopped after each test. It also installs the test clock of
 * stepped-clock.ts.
 */
export function useFakeZookeepers(): (count?: number, options?: FakeZookeeperOptions) => Promise<FakeZookeeper[]> {
  useSteppedClock()
  const started: FakeZookeeper[] = []
  afterEach(async () => {
    await Promise.all(started.splice(0).map((server) => server.kill()))
  })
  return async (count = 1, options = {}) => {
    const ensemble = options.ensemble ?? new FakeEnsemble()
    const servers = await Promise.all(
      Array.from({ length: count }, () => FakeZookeeper.start({ ...options, ensemble })),
    )
    started.push(...servers)
    return servers
  }
}
