/** A bare Kafka client for the requests that fill a broker, most of which the exporter never sends. */
import { connect, type Socket } from 'node:net'
import { Framer } from '../../src/collect/net/framer.ts'
import { Writer } from '../../src/collect/net/writer.ts'
import type { Address } from '../../src/model/helpers/address.ts'

const silenceMs = 120_000

/** The key and the version of each request. Only ConsumerGroupHeartbeat is flexible (KIP-482). */
const apis = {
  Produce: [0, 3],
  OffsetCommit: [8, 5],
  FindCoordinator: [10, 1],
  JoinGroup: [11, 3],
  SyncGroup: [14, 2],
  InitProducerId: [22, 1],
  ConsumerGroupHeartbeat: [68, 0],
} as const

export class BareClient {
  readonly #socket: Socket
  readonly #pending: { resolve: (body: Buffer) => void; reject: (error: Error) => void }[] = []

  constructor({ host, port }: Address) {
    const framer = new Framer()
    this.#socket = connect({ host, port, noDelay: true, timeout: silenceMs })
      .on('data', (chunk: Buffer) => {
        const frames = framer.push(chunk)
        if (!frames.ok) this.#fail(new Error(frames.failure.detail))
        else for (const frame of frames.value) this.#pending.shift()?.resolve(frame.subarray(4))
      })
      .on('error', (error) => this.#fail(error))
      .on('timeout', () => this.#fail(new Error('the broker does not respond')))
      .on('close', () => this.#fail(new Error('the connection has closed')))
  }

  /** Resolves with the response after its correlation id. */
  request(api: keyof typeof apis, body: Writer): Promise<Buffer> {
    const [key, version] = apis[api]
    const header = new Writer().int32(0).int16(key).int16(version).int32(0).string('bench', false)
    const frame = header
      .tags(api === 'ConsumerGroupHeartbeat')
      .raw(body.finish())
      .finish()
    frame.writeInt32BE(frame.length - 4)
    this.#socket.write(frame)
    return new Promise((resolve, reject) => this.#pending.push({ resolve, reject }))
  }

  close(): void {
    this.#socket.destroy()
  }

  #fail(error: Error): void {
    for (const { reject } of this.#pending.splice(0)) reject(error)
  }
}
