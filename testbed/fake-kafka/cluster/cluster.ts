/** A fake Kafka cluster: one TCP listener for each broker, and the dispatch of requests by API key. */
import net from 'node:net'
import { once } from 'node:events'
import { nextSlice } from '../../../src/net/event-loop.ts'
import { Framer, frameLimit } from '../../../src/net/framer.ts'
import { Reader } from '../../../src/net/reader.ts'
import { Writer } from '../../../src/net/writer.ts'
import { apiVersionsBody } from '../protocol/replies.ts'
import { requestedTopicCount } from '../protocol/requests.ts'
import { describeConfigsBody, reassignmentsBody, MetadataReplies, OffsetsReplies } from './replies.ts'
import { GroupReplies, type FakeGroups } from './groups.ts'
import { ClusterState, clusterIdOf, healthyTopics, type Shape } from './state.ts'

/** One request as it arrived; `body` is what follows the header. */
interface IncomingRequest {
  readonly key: number
  readonly version: number
  readonly flexible: boolean
  readonly body: Buffer
}

/** A response body. Undefined closes the connection, as a broker does after an unsupported request. */
type Pieces = readonly Buffer[] | undefined
type Answer = (request: IncomingRequest) => Pieces | Promise<Pieces>

/** Api key -> first version with flexible headers. */
const flexibleFrom: Readonly<Record<number, number>> = { 1: 12, 2: 6, 3: 9, 9: 6, 15: 5, 16: 3, 18: 3, 32: 4, 46: 0 }
const apiVersionsKey = 18
const largeRequestBytes = 16 * 1024

/** One broker's port. It responds, refuses connections (killed), or accepts them without responding (hung). */
class Listener {
  host: string
  port: number
  latencyMs = 0
  /** If above 0, every response but those to a probe announces this size, and is followed by zeros without end. */
  floodBytes = 0
  readonly #answer: Answer
  readonly #open = new Set<net.Socket>()
  #server: net.Server | undefined
  #hung = false

  constructor(host: string, port: number, answer: Answer) {
    this.host = host
    this.port = port
    this.#answer = answer
  }

  get alive(): boolean {
    return this.#server !== undefined
  }

  /** Starts listening, on the previous port after a kill. */
  async revive(): Promise<void> {
    this.#hung = false
    if (this.#server !== undefined) return
    const server = net.createServer((socket) => this.#accept(socket))
    this.#server = server
    server.listen(this.port, this.host)
    await once(server, 'listening')
    this.port = (server.address() as net.AddressInfo).port
  }

  kill(): void {
    this.#server?.close()
    this.#server = undefined
    for (const socket of this.#open) socket.resetAndDestroy()
  }

  /** Simulates SIGSTOP: the kernel still accepts connections, but requests are not read. */
  hang(): void {
    this.#hung = true
    for (const socket of this.#open) socket.pause()
  }

  /** Simulates SIGCONT: the requests that arrived during the pause get their responses. */
  release(): void {
    this.#hung = false
    for (const socket of this.#open) socket.resume()
  }

  #accept(socket: net.Socket): void {
    const framer = new Framer()
    framer.limit = frameLimit
    // A broker handles the requests of one connection in order.
    let handled = Promise.resolve()
    this.#open.add(socket)
    socket.setNoDelay(true)
    socket.on('close', () => this.#open.delete(socket))
    socket.on('error', () => undefined)
    socket.on('data', (chunk: Buffer) => {
      const frames = framer.push(chunk)
      if (!frames.ok) socket.destroy()
      else for (const frame of frames.value) handled = handled.then(() => this.#receive(socket, frame))
    })
    if (this.#hung) socket.pause()
  }

  async #receive(socket: net.Socket, frame: Buffer): Promise<void> {
    const reader = new Reader(frame)
    const [key, version, id] = [reader.int16(), reader.int16(), reader.int32()]
    reader.string(false)
    const firstFlexible = flexibleFrom[key]
    const flexible = firstFlexible !== undefined && version >= firstFlexible
    reader.tags(flexible)
    const body = frame.subarray(frame.length - reader.remaining)
    if (this.floodBytes > 0 && !isProbe({ key, version, flexible, body })) {
      this.#flood(socket, id)
      return
    }
    // A real broker has many threads, so its large requests do not keep a probe waiting.
    if (body.length >= largeRequestBytes) await nextSlice()
    const pieces = reader.ok() ? await this.#answer({ key, version, flexible, body }) : undefined
    const hasTags = flexible && key !== apiVersionsKey
    if (this.latencyMs > 0) setTimeout(() => this.#respond(socket, id, hasTags, pieces), this.latencyMs)
    else this.#respond(socket, id, hasTags, pieces)
  }

  #respond(socket: net.Socket, id: number, hasTags: boolean, pieces: Pieces): void {
    if (pieces === undefined) socket.destroy()
    if (pieces === undefined || socket.destroyed) return
    const start = new Writer().int32(0).int32(id).tags(hasTags).finish()
    start.writeInt32BE(start.length - 4 + pieces.reduce((sum, piece) => sum + piece.length, 0), 0)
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

function isProbe(request: IncomingRequest): boolean {
  return request.key === apiVersionsKey || (request.key === keys.Metadata && requestedTopicCount(request) === 0)
}

const keys = {
  Fetch: 1,
  ListOffsets: 2,
  Metadata: 3,
  OffsetFetch: 9,
  DescribeGroups: 15,
  ListGroups: 16,
  ApiVersions: 18,
  DescribeConfigs: 32,
  ListPartitionReassignments: 46,
}
const describeQuorumKey = 55
/** With this error, ApiVersions has the format of v0 whichever version was requested. */
const unsupportedVersion = 35

/** API versions of a cluster with consumer groups. The exporter takes OffsetFetch v9, kafka_exporter an old one. */
const groupRanges: Readonly<Record<number, [number, number]>> = { 1: [4, 10], 9: [1, 9], 15: [0, 5], 16: [0, 5] }

/** The API versions that each Kafka release offers, limited to the APIs that the fake implements. */
const versionRanges: Readonly<Record<FakeClusterOptions['versions'], Readonly<Record<number, [number, number]>>>> = {
  '2.6': { 2: [0, 5], 3: [0, 9], 4: [0, 4], 18: [0, 3], 32: [0, 3], 46: [0, 0] },
  '3.9': { 2: [0, 9], 3: [0, 12], 4: [0, 7], 18: [0, 4], 32: [0, 4], 46: [0, 0] },
}

export interface FakeClusterOptions extends Shape, Partial<FakeGroups> {
  readonly versions: '2.6' | '3.9'
  readonly mode: 'zookeeper' | 'kraft'
  /**
   * Whether the order of topics changes between Metadata responses. Real brokers with the same metadata use the same
   * order.
   */
  readonly order: 'stable' | 'changing'
  /** The port of broker 1; the other brokers use the following ports. 0 picks free ports. */
  readonly port: number
  /** A loopback address. Default: 127.0.0.1. */
  readonly host?: string
  /** Gives each cluster of a fleet its own cluster id. */
  readonly index?: number
}

interface FakeBroker {
  readonly id: number
  readonly listener: Listener
  readonly offsets: OffsetsReplies
  readonly groups: GroupReplies
  /** Requests answered, by api key. */
  readonly counts: Map<number, number>
  /** This broker's view of the cluster. */
  state: ClusterState
}

/** Brokers 1 to N. They share `state`; a frozen broker keeps a stale copy. */
export class FakeCluster {
  readonly state: ClusterState
  readonly brokers: readonly FakeBroker[]
  readonly #options: FakeClusterOptions
  readonly #metadata = new WeakMap<ClusterState, MetadataReplies>()
  #rotation = 0

  private constructor(options: FakeClusterOptions) {
    this.#options = options
    this.state = new ClusterState(healthyTopics(options), clusterIdOf(options.index ?? 0))
    this.brokers = Array.from({ length: options.brokers }, (_, i) => {
      const port = options.port === 0 ? 0 : options.port + i
      const broker: FakeBroker = {
        id: i + 1,
        listener: new Listener(options.host ?? '127.0.0.1', port, (request) => this.#answer(broker, request)),
        offsets: new OffsetsReplies(i + 1),
        groups: new GroupReplies(options, i + 1, options.brokers),
        counts: new Map(),
        state: this.state,
      }
      return broker
    })
  }

  /** Rejects when a port is taken. */
  static async start(options: FakeClusterOptions): Promise<FakeCluster> {
    const cluster = new FakeCluster(options)
    await Promise.all(cluster.brokers.map(({ listener }) => listener.revive()))
    cluster.state.brokers = cluster.brokers.map(({ id, listener }) => ({
      id,
      host: listener.host,
      port: listener.port,
    }))
    return cluster
  }

  get isKraft(): boolean {
    return this.#options.mode === 'kraft'
  }

  /** Returns the number of requests by API name since the previous call, and resets the counts. */
  takeCounts(): Readonly<Record<string, number>> {
    const total = (key: number): number => this.brokers.reduce((sum, { counts }) => sum + (counts.get(key) ?? 0), 0)
    const counts = Object.fromEntries(Object.entries(keys).map(([name, key]) => [name, total(key)]))
    for (const broker of this.brokers) broker.counts.clear()
    return counts
  }

  #answer(broker: FakeBroker, request: IncomingRequest): Pieces | Promise<Pieces> {
    const { key, version, flexible, body } = request
    const range = this.#ranges()[key]
    broker.counts.set(key, (broker.counts.get(key) ?? 0) + 1)
    if (range === undefined || version < range[0] || version > range[1]) return undefined
    switch (key) {
      case keys.ApiVersions:
        return [apiVersionsBody(this.#offered(), version === 0 ? 0 : unsupportedVersion)]
      case keys.Metadata: {
        const asked = requestedTopicCount({ body, flexible })
        if (asked !== undefined && asked > 0) return undefined
        const topics = asked === undefined ? 'all' : 'none'
        return this.#metadataOf(broker.state).body(version, topics, this.#firstTopic())
      }
      case keys.ListOffsets:
        return [broker.offsets.body(request, broker.state)]
      case keys.ListGroups:
        return [broker.groups.list(version, broker.state)]
      case keys.DescribeGroups:
        return [broker.groups.describe(version, flexible, body, broker.state)]
      case keys.OffsetFetch:
        return [broker.groups.commits(version, body, broker.state)]
      case keys.Fetch:
        return [broker.groups.batches(body)]
      case keys.DescribeConfigs:
        return [describeConfigsBody(version, body, broker.state, broker.id)]
      default:
        return [reassignmentsBody(broker.state, broker.id, this.isKraft)]
    }
  }

  #offered(): Readonly<Record<number, readonly [number, number]>> {
    const ranges = this.#ranges()
    return this.isKraft ? { ...ranges, [describeQuorumKey]: [0, 1] } : ranges
  }

  #ranges(): Readonly<Record<number, readonly [number, number]>> {
    const ranges = versionRanges[this.#options.versions]
    return (this.#options.groups ?? 0) === 0 ? ranges : { ...ranges, ...groupRanges }
  }

  #metadataOf(state: ClusterState): MetadataReplies {
    const replies = this.#metadata.get(state) ?? new MetadataReplies(state)
    this.#metadata.set(state, replies)
    return replies
  }

  #firstTopic(): number {
    return this.#options.order === 'stable' ? 0 : (this.#rotation += 7)
  }
}
