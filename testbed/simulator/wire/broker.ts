/** A simulated broker's listener and request handlers. */
import type { Request } from '../../fake-kafka/protocol/requests.ts'
import { requestedTopicCount } from '../../fake-kafka/protocol/requests.ts'
import { isServing, type Broker, type Cluster } from '../kafka/cluster.ts'
import { brokerHost } from './addresses.ts'
import { apis } from './apis/all.ts'
import type { Waiting } from './apis/api.ts'
import { after, now } from './clock.ts'
import { kafkaListener } from './kafka-listener.ts'
import type { Port } from './network.ts'

interface OpenRequest extends Waiting {
  readonly respond: (body: Buffer) => void
}

export class BrokerServer {
  readonly port: Port
  readonly #cluster: Cluster
  readonly #broker: Broker
  readonly #waiting = new Set<OpenRequest>()

  constructor(cluster: Cluster, broker: Broker) {
    this.#cluster = cluster
    this.#broker = broker
    const isLoginRefused = (): boolean => broker.hiddenSince !== undefined && broker.hiddenBy === 'login'
    this.port = {
      host: brokerHost(broker.id),
      port: 9092,
      accept: kafkaListener(
        (request, respond) => this.#handle(request, respond),
        () => !isLoginRefused(),
      ),
      process: () => (isServing(cluster, broker) ? 'running' : broker.process === 'paused' ? 'paused' : 'down'),
      link: () => (broker.hiddenSince === undefined || broker.hiddenBy === 'login' ? undefined : broker.hiddenBy),
    }
  }

  /** Call after each step of the cluster. */
  update(): void {
    if (this.port.process() === 'down') this.#waiting.clear()
    for (const request of this.#waiting) this.#poll(request)
  }

  #handle(request: Request, respond: OpenRequest['respond']): void {
    const api = apis[request.api]
    if (api === undefined) throw new Error(`the model has no ${request.api}`)
    const handle = (): Buffer | Waiting => api(this.#cluster, this.#broker, request)
    const isDelayed = (): boolean =>
      request.api === 'Metadata' && now() < this.#cluster.metadataDelayedUntil && requestedTopicCount(request) !== 0
    const reply = isDelayed()
      ? { holdsHandler: false, poll: () => (isDelayed() ? undefined : (handle() as Buffer)) }
      : handle()
    if (Buffer.isBuffer(reply)) {
      respond(reply)
      return
    }
    const open: OpenRequest = { ...reply, respond }
    this.#waiting.add(open)
    if (open.timeoutMs !== undefined) after(open.timeoutMs, () => this.#poll(open))
  }

  #poll(request: OpenRequest): void {
    const body = this.#waiting.has(request) && this.port.process() === 'running' ? request.poll() : undefined
    if (body === undefined) return
    this.#waiting.delete(request)
    request.respond(body)
  }
}
