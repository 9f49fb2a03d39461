/** TCP in memory, between the exporter and the simulated servers. */
import { EventEmitter } from 'node:events'
import type { Prng } from '../../helpers/prng.ts'
import type { LinkFailure } from '../kafka/cluster.ts'
import { after } from './clock.ts'

/** The server's end of a connection. */
export interface Peer {
  write(bytes: Buffer): void
  end(): void
  reset(): void
  readonly isOpen: boolean
}

export type Accept = (peer: Peer) => { onData(bytes: Buffer): void; onClose?(): void }

/** One port of a simulated server. */
export interface Port {
  readonly host: string
  readonly port: number
  readonly accept: Accept
  /** The kernel accepts connections for a `paused` process, which reads none of them. */
  readonly process: () => 'running' | 'paused' | 'down'
  readonly link: () => LinkFailure | undefined
}

const ignore = (): void => undefined
const errorOf = (code: string): Error => Object.assign(new Error(code), { code })

export class Network {
  /** Host -> its IP address. */
  readonly hosts = new Map<string, string>()
  readonly #ports = new Map<string, Port>()
  readonly #connections = new Set<Connection>()
  readonly #random: Prng

  constructor(ports: readonly Port[], random: Prng) {
    this.#random = random
    for (const port of ports) {
      const ip = this.hosts.getOrInsert(port.host, `10.0.0.${this.hosts.size + 1}`)
      this.#ports.set(`${ip}:${port.port}`, port)
    }
  }

  connect(ip: string, port: number): EventEmitter {
    const target = this.#ports.get(`${ip}:${port}`)
    if (target === undefined) throw new Error(`the exporter connects to ${ip}:${port}, which is not in the story`)
    const connection = new Connection(target, ip, 1 + this.#random.below(2))
    this.#connections.add(connection)
    connection.once('close', () => this.#connections.delete(connection))
    return connection
  }

  /** Call after each step of the cluster. */
  update(): void {
    for (const connection of this.#connections) connection.update()
  }
}

/** The exporter's end of a connection, with the members of `net.Socket` that the exporter uses. */
class Connection extends EventEmitter {
  readonly localAddress = '10.0.1.1'
  readonly remoteAddress: string
  readonly #port: Port
  readonly #latencyMs: number
  #server: ReturnType<Accept> | undefined
  #isDestroyed = false
  #isServerOpen = true
  /** What the server has not read, and what the exporter has not received. TCP delivers both once the link works. */
  readonly #outgoing: Buffer[] = []
  readonly #incoming: (Buffer | 'end' | 'reset')[] = []
  #isSending = false

  constructor(port: Port, ip: string, latencyMs: number) {
    super()
    this.#port = port
    this.remoteAddress = ip
    this.#latencyMs = latencyMs
    this.#send()
  }

  write(bytes: Buffer | string): void {
    this.#outgoing.push(Buffer.from(bytes))
    this.#send()
  }

  end(): void {
    after(2 * this.#latencyMs, () => this.destroy())
  }

  destroy(): void {
    if (this.#isDestroyed) return
    this.#isDestroyed = true
    this.#closeServer()
    after(0, () => this.emit('close'), true)
  }

  readonly cork = ignore
  readonly uncork = ignore
  readonly unref = (): this => this
  readonly resume = (): this => this

  update(): void {
    const [link, isDown] = [this.#port.link(), this.#port.process() === 'down']
    if (this.#server !== undefined && (isDown || link === 'closed' || link === 'refused')) this.#closeServer('reset')
    if (this.#server === undefined || this.#outgoing.length > 0) this.#send()
    if (this.#incoming.length > 0) this.#receive()
  }

  #send(): void {
    if (this.#isSending) return
    this.#isSending = true
    after(this.#latencyMs, () => {
      this.#isSending = false
      const [link, process] = [this.#port.link(), this.#port.process()]
      if (this.#isDestroyed || !this.#isServerOpen || link === 'network') return
      if (this.#server === undefined) this.#open(link, process === 'down')
      else if (process === 'running' && link === undefined && this.#outgoing.length > 0)
        this.#server.onData(Buffer.concat(this.#outgoing.splice(0)))
    })
  }

  #open(link: LinkFailure | undefined, isDown: boolean): void {
    if (isDown || link === 'refused') {
      this.#isServerOpen = false
      after(0, () => this.#fail('ECONNREFUSED'), true)
      return
    }
    const isOpen = (): boolean => this.#isServerOpen
    this.#server = this.#port.accept({
      write: (bytes) => {
        if (this.#isServerOpen) this.#receive(bytes)
      },
      end: () => this.#closeServer('end'),
      reset: () => this.#closeServer('reset'),
      get isOpen() {
        return isOpen()
      },
    })
    after(0, () => this.#isDestroyed || this.emit('connect'), true)
    if (link === 'closed') this.#closeServer('reset')
  }

  #closeServer(how?: 'end' | 'reset'): void {
    if (!this.#isServerOpen) return
    this.#isServerOpen = false
    this.#server?.onClose?.()
    if (how !== undefined) this.#receive(how)
  }

  #receive(segment?: Buffer | 'end' | 'reset'): void {
    if (segment !== undefined && this.#incoming.push(segment) > 1) return
    after(this.#latencyMs, () => this.#deliver(), true)
  }

  #deliver(): void {
    const link = this.#port.link()
    if (link === 'network' || link === 'hung') return
    const segment = this.#incoming.shift()
    if (segment === undefined || this.#isDestroyed) return
    if (this.#incoming.length > 0) after(0, () => this.#deliver(), true)
    if (segment === 'reset') this.#fail('ECONNRESET')
    else if (segment !== 'end') this.emit('data', segment)
    else {
      this.emit('end')
      this.destroy()
    }
  }

  #fail(code: string): void {
    if (!this.#isDestroyed) this.emit('error', errorOf(code))
    this.destroy()
  }
}
