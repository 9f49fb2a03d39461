/**
 * A simulated broker's listener and its pool of request handlers, with the faults of kafka/request-faults.ts. As in
 * Kafka, a blocked request keeps its handler after its connection has closed, and without a free handler the broker
 * answers nothing.
 */
import { requestedTopicCount, type Request } from '../../fake-kafka/protocol/requests.ts'
import { isServing, noteChange, type Broker, type Cluster } from '../kafka/cluster.ts'
import { endFaultsOfProcess, setFaults, type RequestFault, type Requests } from '../kafka/request-faults.ts'
import { brokerHost } from './addresses.ts'
import { apis } from './apis/all.ts'
import type { Waiting } from './apis/api.ts'
import { after, now } from './clock.ts'
import { kafkaListener } from './kafka-listener.ts'
import type { Peer, Port } from './network.ts'

/** The default of num.io.threads. */
const handlerCount = 8
/** A KRaft broker passes these on to the controller, so a fault blocks them there. */
const forwarded: readonly unknown[] = ['DescribeQuorum', 'ListPartitionReassignments']

/** A request of the exporter. `process` is when the process that sent it started. */
export interface Sent {
  readonly request: Request
  readonly process: number
}

interface Open extends Sent {
  readonly respond: (body: Buffer) => void
  /**
   * Whether this is a Fetch whose connection the exporter has closed. If it was blocked, it counts as lost: the exporter
   * never repeats a Fetch, and so never learns that the handler is free again.
   */
  readonly isAbandoned: () => boolean
  /** Undefined until a handler takes the request. */
  takenAt?: number
  /** The request waits for the cluster. */
  waiting?: Waiting
  /** The request has had to wait for a handler, or a fault has blocked its handler. */
  wasBlocked?: true
  isAnswered?: true
}

export function isAmong(requests: Requests, request: Request): boolean {
  const topics = request.api === 'Metadata' ? requestedTopicCount(request) : 1
  if (request.api === 'ApiVersions' || topics === 0) return requests === 'all'
  return requests.startsWith('all') ? requests !== 'all-topics' || topics === undefined : requests === request.api
}

export class BrokerServer {
  readonly port: Port
  readonly broker: Broker
  /** The requests to which the exporter can get no response, because they were lost or their connection was closed. */
  readonly lost: Sent[] = []
  readonly #cluster: Cluster
  /** In the order of their arrival. */
  readonly #open = new Set<Open>()
  readonly #losses = new Map<RequestFault, number>()

  constructor(cluster: Cluster, broker: Broker) {
    this.#cluster = cluster
    this.broker = broker
    const isLoginRefused = (): boolean => broker.hiddenSince !== undefined && broker.hiddenBy === 'login'
    this.port = {
      host: brokerHost(broker.id),
      port: 9092,
      accept: kafkaListener(
        (request, respond, peer) => this.#receive(request, respond, peer),
        () => !isLoginRefused(),
      ),
      process: () => (isServing(cluster, broker) ? 'running' : broker.process === 'paused' ? 'paused' : 'down'),
      link: () => (broker.hiddenSince === undefined || broker.hiddenBy === 'login' ? undefined : broker.hiddenBy),
    }
  }

  /** The requests that hold a handler. */
  get holding(): readonly Sent[] {
    const isForwarded = ({ api }: Request): boolean =>
      this.#cluster.setup.mode !== 'zookeeper' && forwarded.includes(api)
    return [...this.#open].filter(
      ({ request, takenAt, waiting }) => waiting?.holdsHandler ?? (takenAt !== undefined && !isForwarded(request)),
    )
  }

  /** Call after each step of the cluster. */
  update(): void {
    const { broker } = this
    if (this.port.process() === 'down') {
      this.#open.clear()
      endFaultsOfProcess(this.#cluster, broker)
    }
    this.#advance()
    if (broker.hasFreeHandler === this.#hasFreeHandler) return
    broker.hasFreeHandler = this.#hasFreeHandler
    noteChange(this.#cluster)
  }

  get #hasFreeHandler(): boolean {
    const taken = this.broker.faults.map((fault) => (fault.do === 'take-handlers' ? fault.count : 0))
    return Math.max(0, ...taken) + this.holding.length < handlerCount
  }

  #faultOn<Name extends RequestFault['do']>(name: Name, request: Request) {
    return this.broker.faults.findLast(
      (fault): fault is Extract<RequestFault, { do: Name }> =>
        fault.do === name && 'requests' in fault && isAmong(fault.requests, request),
    )
  }

  #receive(request: Request, respond: Open['respond'], peer: Peer): void {
    const sent = { request, process: this.#cluster.watchedSince }
    const loss = this.#faultOn('lose-requests', request)
    if (loss !== undefined) {
      this.#lose(sent, loss, peer)
      return
    }
    const isAbandoned = (): boolean => request.api === 'Fetch' && !peer.isOpen && !this.lost.includes(sent)
    const open: Open = { ...sent, respond, isAbandoned }
    const timeout = this.#faultOn('time-out-requests', request)
    if (timeout !== undefined)
      after(timeout.ms, () => {
        if (open.isAnswered === true || !peer.isOpen || !this.broker.faults.includes(timeout)) return
        this.lost.push(sent)
        peer.reset()
      })
    const { servesFrom } = this.broker
    const enqueue = (): void => {
      if (this.broker.servesFrom !== servesFrom) return
      this.#open.add(open)
      this.#serve(open)
    }
    const delayMs = this.#faultOn('slow-requests', request)?.ms
    if (delayMs === undefined) enqueue()
    else after(delayMs, enqueue)
  }

  #lose(sent: Sent, fault: Extract<RequestFault, { do: 'lose-requests' }>, peer: Peer): void {
    this.lost.push(sent)
    if (fault.closesAfterMs !== undefined) after(fault.closesAfterMs, () => peer.reset())
    const count = (this.#losses.get(fault) ?? 0) + 1
    this.#losses.set(fault, count)
    const others = this.broker.faults.filter((other) => other !== fault)
    if (count === fault.times) setFaults(this.#cluster, this.broker, others)
  }

  #advance(): void {
    for (const open of this.#open) this.#serve(open)
  }

  #serve(open: Open): void {
    if (this.port.process() !== 'running') return
    const reply = open.waiting === undefined ? this.#handle(open) : open.waiting.poll()
    if (reply === undefined && open.waiting === undefined) open.wasBlocked = true
    if (reply === undefined) return
    if (Buffer.isBuffer(reply)) {
      this.#open.delete(open)
      open.isAnswered = true
      if (open.wasBlocked === true && open.isAbandoned()) this.lost.push(open)
      open.respond(reply)
      return
    }
    open.waiting = reply
    if (reply.timeoutMs !== undefined) after(reply.timeoutMs, () => this.#advance())
  }

  /** Undefined while the request waits for a handler, or a fault blocks its handler. */
  #handle(open: Open): Buffer | Waiting | undefined {
    const { request } = open
    const isDelayed = now() < this.#cluster.metadataDelayedUntil && isAmong('Metadata', request)
    if (isDelayed || (open.takenAt === undefined && !this.#hasFreeHandler)) return undefined
    const authorizer = this.#faultOn('slow-authorizer', request)
    const busyMs = (authorizer?.ms ?? 0) * (isAmong('all-topics', request) ? (authorizer?.topics ?? 0) : 1)
    if (open.takenAt === undefined && busyMs > 0) after(busyMs, () => this.#advance())
    open.takenAt ??= now()
    if (now() < open.takenAt + busyMs || this.#faultOn('block-requests', request) !== undefined) return undefined
    const api = apis[request.api]
    if (api === undefined) throw new Error(`the model has no ${request.api}`)
    return api(this.#cluster, this.broker, request)
  }
}
