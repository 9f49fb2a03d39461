/**
 * A faulty network between one client, such as the exporter, and a real broker. The broker has a further plaintext
 * listener that advertises the proxy, so other clients and replication are not affected. Needs no root.
 */
import { connect, type Socket } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'
import { FrameServer } from '../fake-kafka/frame-server.ts'
import { Link } from '../fake-kafka/link.ts'
import { freePorts } from '../helpers/ports.ts'
import type { Settings } from '../servers/config-files.ts'
import type { Server } from '../types.ts'

const HOST = '127.0.0.1'

export class BrokerProxy {
  readonly port: number
  readonly brokerPort: number
  /** `cut` and `heal` affect new connections too. */
  readonly link = new Link()
  /** The delay in each direction. It can be changed at any time. */
  delayMs = 0
  readonly #server = new FrameServer((client) => this.#accept(client))
  #loss: { readonly apiKey: number; readonly onLost: () => void } | undefined

  private constructor([port = 0, brokerPort = 0]: readonly number[]) {
    this.port = port
    this.brokerPort = brokerPort
  }

  static async start(): Promise<BrokerProxy> {
    const proxy = new BrokerProxy(await freePorts(2))
    await proxy.listen()
    return proxy
  }

  get address(): string {
    return `${HOST}:${this.port}`
  }

  /** The broker's settings for the listener behind the proxy. Pass them to `configOfBroker`, with the loopback plan. */
  settingsOf({ host, port }: Pick<Server, 'host' | 'port'>): Settings {
    return {
      listeners: `PROXIED://${HOST}:${this.brokerPort}`,
      'advertised.listeners': `PLAINTEXT://${host}:${port},PROXIED://${this.address}`,
      'listener.security.protocol.map': 'CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,PROXIED:PLAINTEXT',
    }
  }

  async listen(): Promise<void> {
    await this.#server.listen(HOST, this.port)
  }

  /** Refuses new connections until `listen`. Open connections keep working. */
  refuse(): void {
    this.#server.refuse()
  }

  reset(): void {
    for (const client of this.#server.open) client.resetAndDestroy()
  }

  /** Silently drops the open connections: they stay open, and never carry anything again. */
  drop(): void {
    this.link.drop(this.#server.open)
  }

  /** Drops the connection of the next request of this API, before the broker gets it. Resolves when that has happened. */
  loseNext(apiKey: number): Promise<void> {
    return new Promise((onLost) => {
      this.#loss = { apiKey, onLost }
    })
  }

  close(): void {
    this.refuse()
    this.reset()
  }

  #accept(client: Socket): (request: Buffer) => void {
    client.setNoDelay()
    const broker = connect({ host: HOST, port: this.brokerPort, noDelay: true })
    // A chain keeps the bytes in order when the delay is shortened.
    let delivered = Promise.resolve()
    const carry = (deliver: () => void): void => {
      const due = sleep(this.delayMs)
      delivered = delivered.then(() => due).then(() => this.link.carry(client, deliver))
    }
    broker.on('data', (chunk) => carry(() => client.write(chunk)))
    broker.on('close', () => carry(() => client.destroySoon()))
    // 'close' follows every error.
    broker.on('error', () => undefined)
    client.on('close', () => broker.destroy())
    return (request) => {
      if (this.#loss?.apiKey === request.readInt16BE(0)) {
        this.link.drop([client])
        this.#loss.onLost()
        this.#loss = undefined
      }
      const size = Buffer.alloc(4)
      size.writeInt32BE(request.length)
      carry(() => broker.write(Buffer.concat([size, request])))
    }
  }
}
