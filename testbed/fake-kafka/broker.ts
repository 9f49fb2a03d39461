import type net from 'node:net'
import type tls from 'node:tls'
import { addressText, type Address } from '../../src/model/helpers/address.ts'
import { apiKeys, type ApiName } from '../../src/collect/kafka/api.ts'
import { waitUntil } from '../helpers/wait.ts'
import { FrameServer } from './frame-server.ts'
import {
  describeClusterBody,
  describeQuorumBody,
  describeTopicPartitionsBody,
  featuresBody,
  type FakeCluster,
  type FakeElrTopic,
  type FakeQuorum,
} from './protocol/kraft-replies.ts'
import {
  apiVersionsBody,
  describeConfigsBody,
  frameOf,
  listOffsetsBody,
  listReassignmentsBody,
  metadataBody,
  type FakeMetadata,
  type FakeOffset,
  type FakeReassignment,
  type FakeResource,
  type FakeTopic,
} from './protocol/replies.ts'
import {
  requestedConfigs,
  requestedTopicNames,
  requestedOffsets,
  hasFlexibleResponse,
  parseRequest,
  requestedTopicCount,
  type RequestedConfigs,
  type RequestedOffset,
  type Request,
} from './protocol/requests.ts'

/** A received request, with its connection and the complete frame of the correct response. */
export interface ReceivedRequest extends Request {
  readonly socket: net.Socket
  /** The number of the connection on this broker, starting at 1. */
  readonly connection: number
  readonly correctResponse: Buffer
  /** Builds that frame again, from the broker's present state. */
  readonly currentResponse: () => Buffer
}

/** How the broker reacts to a request. `behaviours.ts` has the common behaviours. */
export type Behaviour = (asked: ReceivedRequest) => void

export const answer: Behaviour = ({ socket, correctResponse }) => void socket.write(correctResponse)

export interface FakeBrokerOptions {
  readonly metadata?: Partial<FakeMetadata>
  readonly versions?: Readonly<Record<number, readonly [number, number]>>
  /** Whether the broker supports DescribeQuorum, as KRaft brokers do. */
  readonly kraft?: boolean
  readonly tls?: tls.TlsOptions
}

/** The default broker list. The exporter ignores a Metadata response without brokers, which a starting broker sends. */
const itself = { id: 1, host: 'fake', port: 9092 }

/** A scriptable Kafka broker on 127.0.0.1. Tests set its fields to control the responses. */
export class FakeBroker {
  readonly requests: ReceivedRequest[] = []
  /** Connections accepted since the start. */
  accepted = 0
  metadata: FakeMetadata
  versions: Readonly<Record<number, readonly [number, number]>>
  /** The behaviour for each API. `every` is the fallback, and the default is to respond correctly. */
  behaviours: Partial<Record<ApiName | 'every', Behaviour>> = {}
  /** Called for each new connection before any data arrives. */
  connected: (socket: net.Socket) => void = () => undefined
  /** Builds the response body for APIs that this class does not implement, such as SASL. */
  bodyOf: (request: Request, connection: number) => Buffer = () => Buffer.alloc(0)
  /** Called first for each request. A body that it returns replaces the broker's own. */
  intercept: (request: Request) => Buffer | undefined = () => undefined
  offsetOf: (asked: RequestedOffset) => Omit<FakeOffset, 'partition'> = () => ({ offset: 0n })
  configOf: (asked: RequestedConfigs) => Omit<FakeResource, 'type' | 'name'> = () => ({})
  reassignments: { readonly error?: number; readonly listed: readonly FakeReassignment[] } = { listed: [] }
  quorum: FakeQuorum = {}
  cluster: FakeCluster = {}
  features: Readonly<Record<string, number>> = { 'metadata.version': 27 }
  /** The pages that DescribeTopicPartitions returns. */
  elr: readonly (readonly FakeElrTopic[])[] = []
  /** Topics that exist, but that the ACLs do not let the client describe. */
  hidden: readonly string[] = []
  readonly #server: FrameServer
  #port = 0

  private constructor({ metadata, versions, kraft, tls: secure }: FakeBrokerOptions) {
    this.metadata = { clusterId: 'abc', controllerId: 1, brokers: [itself], topics: [], ...metadata }
    this.versions = versions ?? {
      [apiKeys.ListOffsets]: [0, 6],
      [apiKeys.Metadata]: [0, 12],
      [apiKeys.DescribeConfigs]: [0, 4],
      [apiKeys.ListPartitionReassignments]: [0, 0],
      // LeaderAndIsr, which shows that a broker is in ZooKeeper mode.
      ...(kraft !== true && { 4: [0, 4] }),
      ...(kraft === true && {
        [apiKeys.ApiVersions]: [0, 4],
        [apiKeys.DescribeQuorum]: [0, 2],
        [apiKeys.DescribeCluster]: [0, 2],
        [apiKeys.DescribeTopicPartitions]: [0, 0],
      }),
    }
    this.#server = new FrameServer((socket) => this.#accept(socket), secure)
  }

  static async start(options: FakeBrokerOptions = {}): Promise<FakeBroker> {
    const broker = new FakeBroker(options)
    await broker.listen()
    return broker
  }

  get address(): Address {
    return { host: '127.0.0.1', port: this.#port }
  }

  get open(): ReadonlySet<net.Socket> {
    return this.#server.open
  }

  get text(): string {
    return addressText(this.address)
  }

  /** Counts the requests for an API. `topics` counts only the Metadata requests for all topics, or for none. */
  count(api: ApiName, topics?: 'all' | 'none'): number {
    const wanted = topics === 'all' ? undefined : 0
    const counts = (entry: Request): boolean => topics === undefined || requestedTopicCount(entry) === wanted
    return this.requests.filter((entry) => entry.api === api && counts(entry)).length
  }

  /** Waits until at least `count` requests for the API have arrived. */
  async waitForRequests(api: ApiName, count: number, topics?: 'all' | 'none'): Promise<void> {
    await waitUntil(`${count} ${api}`, () => this.count(api, topics) >= count, 10_000, 2)
  }

  /** Starts listening, on the same port as before if this is a restart. */
  async listen(): Promise<void> {
    this.#port = await this.#server.listen('127.0.0.1', this.#port)
  }

  /** Stops listening, so that new connections are refused. Existing connections stay open. */
  refuse(): void {
    this.#server.refuse()
  }

  /** Simulates kill -9: closes all connections and refuses new ones. */
  kill(): void {
    this.refuse()
    this.dropAll()
  }

  dropAll(): void {
    for (const socket of this.open) socket.destroy()
  }

  resetAll(): void {
    for (const socket of this.open) socket.resetAndDestroy()
  }

  /** Waits until the client has closed every connection. */
  async allConnectionsClosed(): Promise<void> {
    await waitUntil('every connection closed', () => this.open.size === 0, 10_000, 2)
  }

  stop(): Promise<void> {
    this.kill()
    return Promise.resolve()
  }

  #accept(socket: net.Socket): (frame: Buffer) => void {
    const connection = ++this.accepted
    this.connected(socket)
    return (frame) => this.#receive(socket, connection, frame)
  }

  #receive(socket: net.Socket, connection: number, frame: Buffer): void {
    const request = parseRequest(frame)
    const currentResponse = (): Buffer => {
      const body = this.intercept(request) ?? this.#body(request, connection)
      return frameOf(request.correlationId, body, hasFlexibleResponse(request))
    }
    const asked = { ...request, socket, connection, correctResponse: currentResponse(), currentResponse }
    this.requests.push(asked)
    const behaviour = this.behaviours[request.api] ?? this.behaviours.every ?? answer
    behaviour(asked)
  }

  #body(request: Request, connection: number): Buffer {
    if (request.api === 'ApiVersions') {
      return request.version >= 3 ? featuresBody(this.features) : apiVersionsBody(this.versions)
    }
    if (request.api === 'DescribeQuorum') return describeQuorumBody(request.version, this.quorum)
    if (request.api === 'DescribeCluster') return describeClusterBody(request.version, this.cluster)
    if (request.api === 'DescribeTopicPartitions') return this.#elrPage()
    if (request.api === 'Metadata') {
      const named = requestedTopicNames(request).map((name) => this.#named(name))
      const topics = requestedTopicCount(request) === undefined ? this.metadata.topics : named
      return metadataBody(request.version, { ...this.metadata, topics })
    }
    if (request.api === 'DescribeConfigs') {
      const resources = requestedConfigs(request).map((entry) => ({ ...entry, ...this.configOf(entry) }))
      return describeConfigsBody(request.version, resources)
    }
    if (request.api === 'ListPartitionReassignments') {
      return listReassignmentsBody(this.reassignments.listed, this.reassignments.error)
    }
    if (request.api !== 'ListOffsets') return this.bodyOf(request, connection)
    const asked = requestedOffsets(request)
    const byName = new Map(this.metadata.topics.map(({ name, partitions }) => [name, partitions]))
    const epochOf = ({ topic, partition }: (typeof asked)[number]): number | undefined =>
      byName.get(topic)?.find((entry) => entry.partition === partition)?.epoch
    const topics = [...new Set(asked.map(({ topic }) => topic))].map((topic) => ({
      topic,
      partitions: asked
        .filter((entry) => entry.topic === topic)
        .map((entry) => ({ partition: entry.partition, leaderEpoch: epochOf(entry), ...this.offsetOf(entry) })),
    }))
    return listOffsetsBody(request.version, topics)
  }

  #elrPage(): Buffer {
    const page = this.count('DescribeTopicPartitions') % Math.max(1, this.elr.length)
    const next = this.elr[page + 1]?.[0]
    const cursor = next && { topic: next.name ?? '', partition: next.partitions[0]?.partition ?? 0 }
    return describeTopicPartitionsBody(this.elr[page] ?? [], cursor)
  }

  /**
   * The Metadata entry for a topic requested by name. 29 is TOPIC_AUTHORIZATION_FAILED, and 3 is
   * UNKNOWN_TOPIC_OR_PARTITION.
   */
  #named(name: string): FakeTopic {
    const known = this.metadata.topics.find((topic) => topic.name === name)
    return known ?? { name, partitions: [], error: this.hidden.includes(name) ? 29 : 3 }
  }
}
