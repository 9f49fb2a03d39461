/** A fake Kafka cluster: one TCP listener for each broker, and the dispatch of requests by API key. */
import { apiKeys, type ApiName } from '../../../src/collect/kafka/api.ts'
import { apiVersionsBody } from '../protocol/replies.ts'
import { requestedTopicCount, type Request } from '../protocol/requests.ts'
import { configsBody, reassignmentsBody, MetadataReplies, OffsetsReplies } from './replies.ts'
import { GroupReplies, type FakeGroups } from './groups.ts'
import { NamedGroupReplies, type NamedGroup } from './named-groups.ts'
import { ClusterState, clusterIdOf, healthyTopics, type Shape, type TopicState } from './state.ts'
import { Listener, type Pieces } from './listener.ts'

const implemented: readonly ApiName[] = [
  'Fetch',
  'ListOffsets',
  'Metadata',
  'OffsetFetch',
  'DescribeGroups',
  'ListGroups',
  'ApiVersions',
  'DescribeConfigs',
  'ListPartitionReassignments',
]
/** With this error, ApiVersions has the format of v0 whichever version was requested. */
const unsupportedVersion = 35

/** API versions of a cluster with consumer groups. The exporter takes OffsetFetch v9, kafka_exporter an old one. */
const groupRanges: Readonly<Record<number, [number, number]>> = { 1: [4, 10], 9: [1, 9], 15: [0, 5], 16: [0, 5] }

/**
 * The API versions that each Kafka release offers, limited to the APIs that the fake implements. Key 50
 * (DescribeUserScramCredentials) is never requested: the exporter takes a broker without it for one before Kafka 2.7.
 */
const versionRanges: Readonly<Record<FakeClusterOptions['versions'], Readonly<Record<number, [number, number]>>>> = {
  '2.6': { 2: [0, 5], 3: [0, 9], 4: [0, 4], 18: [0, 3], 32: [0, 3], 46: [0, 0] },
  '3.9': { 2: [0, 9], 3: [0, 12], 4: [0, 7], 18: [0, 4], 32: [0, 4], 46: [0, 0], 50: [0, 0] },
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
  /** Explicit topics and groups, which replace the generated ones. */
  readonly topics?: readonly TopicState[]
  readonly namedGroups?: readonly NamedGroup[]
}

interface FakeBroker {
  readonly id: number
  readonly listener: Listener
  readonly offsets: OffsetsReplies
  readonly groups: GroupReplies | NamedGroupReplies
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
    this.state = new ClusterState(options.topics ?? healthyTopics(options), clusterIdOf(options.index ?? 0))
    this.brokers = Array.from({ length: options.brokers }, (_, i) => {
      const port = options.port === 0 ? 0 : options.port + i
      const broker: FakeBroker = {
        id: i + 1,
        listener: new Listener(options.host ?? '127.0.0.1', port, (request) => this.#answer(broker, request)),
        offsets: new OffsetsReplies(i + 1),
        groups: options.namedGroups
          ? new NamedGroupReplies(options.namedGroups, i + 1)
          : new GroupReplies(options, i + 1, options.brokers),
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
    const counts = Object.fromEntries(implemented.map((api) => [api, total(apiKeys[api])]))
    for (const broker of this.brokers) broker.counts.clear()
    return counts
  }

  #answer(broker: FakeBroker, request: Request): Pieces | Promise<Pieces> {
    const { api, version, flexible, body } = request
    const key: number = apiKeys[api]
    const range = this.#ranges()[key]
    broker.counts.set(key, (broker.counts.get(key) ?? 0) + 1)
    if (range === undefined || version < range[0] || version > range[1]) return undefined
    switch (key) {
      case apiKeys.ApiVersions:
        return [apiVersionsBody(this.#offered(), version === 0 ? 0 : unsupportedVersion)]
      case apiKeys.Metadata: {
        const asked = requestedTopicCount({ body, flexible })
        if (asked !== undefined && asked > 0) return undefined
        const topics = asked === undefined ? 'all' : 'none'
        return this.#metadataOf(broker.state).body(version, topics, this.#firstTopic())
      }
      case apiKeys.ListOffsets:
        return [broker.offsets.body(request, broker.state)]
      case apiKeys.ListGroups:
        return [broker.groups.list(version, broker.state)]
      case apiKeys.DescribeGroups:
        return [broker.groups.describe(version, flexible, body, broker.state)]
      case apiKeys.OffsetFetch:
        return [broker.groups.commits(version, body, broker.state)]
      case apiKeys.Fetch:
        return [broker.groups.batches(body, broker.state)]
      case apiKeys.DescribeConfigs:
        return [configsBody(version, body, broker.state, broker.id)]
      default:
        return [reassignmentsBody(broker.state, broker.id, this.isKraft)]
    }
  }

  #offered(): Readonly<Record<number, readonly [number, number]>> {
    const ranges = this.#ranges()
    return this.isKraft ? { ...ranges, [apiKeys.DescribeQuorum]: [0, 1] } : ranges
  }

  #ranges(): Readonly<Record<number, readonly [number, number]>> {
    const ranges = versionRanges[this.#options.versions]
    return (this.#options.namedGroups?.length ?? this.#options.groups ?? 0) === 0
      ? ranges
      : { ...ranges, ...groupRanges }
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
