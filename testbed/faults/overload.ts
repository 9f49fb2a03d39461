/** Keeps all request handlers of some brokers busy, so that every request waits in the queue. Needs `withSlowAuthorizer`. */
import { connect, type Socket } from 'node:net'
import type { Cluster, Server } from '../types.ts'
import { delayAuthorizer } from './slow-authorizer.ts'

/** Kafka's default `num.io.threads`. */
const HANDLERS = 8
/** How long each request of the load keeps a handler. */
const HANDLER_MS = 250
/** The topic that the load asks for. It does not exist, so the authorizer delays no other client's Metadata request. */
const TOPIC = 'load'

export class Overload {
  /** How long each request of the load has taken. */
  readonly #responseMs: number[] = []
  readonly #sockets: readonly Socket[]

  /** Each connection has one request pending at all times, so their number sets the length of the queue. */
  constructor(cluster: Cluster, brokers: readonly number[], queueMs: number) {
    delayAuthorizer(cluster, HANDLER_MS, TOPIC)
    const connections = Math.ceil((HANDLERS * queueMs) / HANDLER_MS)
    this.#sockets = cluster.brokers
      .filter(({ id }) => brokers.includes(id))
      .flatMap((broker) => Array.from({ length: connections }, () => this.#keepAsking(broker)))
  }

  /** How often the whole queue has been served. */
  get rounds(): number {
    return Math.floor(this.#responseMs.length / this.#sockets.length)
  }

  get medianResponseMs(): number {
    return this.#responseMs.toSorted((a, b) => a - b)[this.#responseMs.length >> 1] ?? 0
  }

  /** Ends the load. The brokers still serve the requests that are in their queues. */
  end(): void {
    for (const socket of this.#sockets) socket.destroy()
  }

  #keepAsking({ host, port }: Server): Socket {
    const request = metadataRequest()
    let sentAt = 0
    let response = Buffer.alloc(0)
    const send = (): void => {
      sentAt = performance.now()
      response = Buffer.alloc(0)
      socket.write(request)
    }
    const socket = connect({ host, port, noDelay: true }, send)
    // A failed connection only shortens the queue, and `medianResponseMs` shows that.
    socket.on('error', () => undefined)
    return socket.on('data', (chunk: Buffer) => {
      response = Buffer.concat([response, chunk])
      if (response.length < 4 || response.length < 4 + response.readInt32BE()) return
      this.#responseMs.push(performance.now() - sentAt)
      send()
    })
  }
}

/** Metadata v4 for `TOPIC`. */
function metadataRequest(): Buffer {
  const text = (value: string): number[] => [0, value.length, ...Buffer.from(value)]
  const [apiKey, version, correlationId, topicCount, allowAutoTopicCreation] = [
    [0, 3],
    [0, 4],
    [0, 0, 0, 1],
    [0, 0, 0, 1],
    [0],
  ]
  const message = [apiKey, version, correlationId, text('load'), topicCount, text(TOPIC), allowAutoTopicCreation].flat()
  return Buffer.from([0, 0, 0, message.length, ...message])
}
