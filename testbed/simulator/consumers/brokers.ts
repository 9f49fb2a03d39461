/** Two brokers as one exporter sees them: responses for its source `groups`, and the facts of its other sources. */
import { apiKeys, errorCodes, type ApiName, type ApiVersions } from '../../../src/collect/kafka/api.ts'
import { offsetsTopic } from '../../../src/model/facts/groups.ts'
import type { Instant } from '../../../src/model/time/instant.ts'
import type { Facts } from '../../../src/model/sources.ts'
import { Reader } from '../../../src/collect/net/reader.ts'
import { fetchBody } from '../../fake-kafka/protocol/fetch-replies.ts'
import * as replies from '../../fake-kafka/protocol/group-replies.ts'
import { listOffsetsBody } from '../../fake-kafka/protocol/replies.ts'
import { requestedGroups, requestedOffsets, type Request } from '../../fake-kafka/protocol/requests.ts'
import { describeProducersBody } from '../../fake-kafka/protocol/transaction-replies.ts'
import * as facts from '../../scenes/facts.ts'
import type { Group, Log } from './kafka.ts'
import type { Cluster, Disturbance } from './story.ts'
import { World } from './world.ts'

const newestVersions = {
  ListGroups: 5,
  OffsetFetch: 8,
  DescribeShareGroupOffsets: 1,
  DescribeGroups: 5,
  ConsumerGroupDescribe: 1,
  ShareGroupDescribe: 1,
  StreamsGroupDescribe: 0,
  ListOffsets: 6,
  DescribeProducers: 0,
  Fetch: 10,
}
export const versions: ApiVersions = new Map(
  Object.entries(newestVersions).map(([api, max]) => [apiKeys[api as ApiName], { min: 0, max }]),
)

const brokerIds = [1, 2]
const offsetOutOfRange = 1
const liveness = facts.liveness({ 1: facts.up({ brokerIds }), 2: facts.up({ brokerIds }) })

export const wallAt = (second: number): number => Date.UTC(2026, 10, 22, 12) + 1_000 * second

export class Brokers {
  now = 0
  readonly #worlds: readonly World[]
  readonly #cluster: Cluster
  #logs: ReadonlyMap<string, readonly Log[]> = new Map()
  readonly #disturbance: Disturbance | undefined
  /** As with the real source, a topology keeps its identity until it changes. */
  readonly #topologies = new Map<string, Facts['topology']>()

  constructor(cluster: Cluster, disturbance: Disturbance | undefined) {
    this.#worlds = cluster.stories.map((story) => new World(story))
    this.#cluster = cluster
    this.#disturbance = disturbance
  }

  /** The stories that are still running. The groups of a finished story count as deleted. */
  get running(): readonly World[] {
    return this.#worlds.filter(({ story }) => this.now <= story.seconds)
  }

  advanceTo(second: number): void {
    this.now = second
    for (const world of this.running) world.advanceTo(second)
    const logs = this.#worlds.flatMap((world) => world.logs)
    this.#logs = Map.groupBy(logs, ({ topic }) => topic)
  }

  /** The disturbance that hides the groups now. */
  get gap(): Disturbance['kind'] | undefined {
    const { kind, at = Infinity, seconds = 0 } = this.#disturbance ?? {}
    return this.now >= at && this.now < at + seconds ? kind : undefined
  }

  get #coordinator(): number {
    return this.#disturbance?.kind === 'failover' && this.now >= this.#disturbance.at ? 2 : 1
  }

  facts({ mono }: Instant): Pick<Facts, 'liveness' | 'topology' | 'offsets' | 'configs'> {
    const topology = this.#topology()
    const { topics, topicOf, partition } = topology.partitions.layout
    const logs = Array.from(partition, (number, row) => this.#logOf(topics[topicOf[row] ?? -1]?.name ?? '', number))
    const latest = Float64Array.from(logs.map((log) => log?.end ?? 0))
    const earliest = Float64Array.from(logs.map((log) => log?.start ?? 0))
    const observedAt = new Float64Array(logs.length).fill(mono)
    const commits = { logEnd: latest, highWatermark: latest, requestedAt: observedAt }
    const { layout, leader: answeredBy } = topology.partitions
    const ofBroker = { 'offsets.retention.minutes': String(this.#cluster.offsetsRetentionMinutes) }
    const configOf = (retentionMs: number) => ({
      minInsyncReplicas: 1,
      uncleanElection: false,
      observedAt: mono,
      retentionMs,
    })
    const ofTopics = new Map([[offsetsTopic, configOf(-1)]])
    for (const world of this.#worlds)
      for (const { topic } of world.logs) ofTopics.set(topic, configOf(1_000 * world.retentionSeconds))
    return {
      liveness,
      topology,
      offsets: { layout, latest, earliest, answeredBy, observedAt, commits },
      configs: facts.configs({}, { topics: ofTopics }, { 1: ofBroker, 2: ofBroker }),
    }
  }

  /** Returns the encoded response, or undefined if the broker does not respond. */
  respond(host: string, request: Request): Buffer | undefined {
    const { api, version } = request
    if (api === 'ListOffsets') return this.#listOffsets(request)
    if (api === 'DescribeProducers') return describeProducersBody([])
    if (api === 'Fetch') return this.#fetch(request)
    const isCoordinator = host === facts.addressOf(this.#coordinator).host
    if (isCoordinator && this.gap === 'missed_poll') return undefined
    const error = isCoordinator && this.gap === 'failover' ? errorCodes.coordinatorLoadInProgress : 0
    const worlds = isCoordinator && error === 0 ? this.running : []
    const groups = worlds.flatMap((world) => world.groups).filter(({ exists }) => exists)
    if (api === 'ListGroups') return replies.listGroupsBody(version, groups.map(listed), error)
    if (api === 'OffsetFetch' || api === 'DescribeShareGroupOffsets') {
      // Both requests name their groups as OffsetFetch v8 does.
      const offsets = requestedGroups({ ...request, version: 8 }).map((group) => {
        return { group, error, topics: offsetsOf(groups.find(({ id }) => id === group)) }
      })
      return (api === 'OffsetFetch' ? replies.offsetFetchBody : replies.shareGroupOffsetsBody)(version, offsets)
    }
    const reader = new Reader(request.body)
    const ids = Array.from({ length: reader.count(true, 1) }, () => reader.string(true))
    const asked = groups.filter(({ id }) => ids.includes(id))
    return replies.describeGroupsBody(typeOf(asked[0] ?? { type: 'classic' }), version, asked.map(described))
  }

  #topology(): Facts['topology'] {
    const logs = [...this.#logs.values()].flat()
    const key = `${this.#coordinator} ${logs.length}`
    const known = this.#topologies.get(key)
    if (known !== undefined) return known
    const topics = {
      ...Object.fromEntries(byTopic(logs, () => ({ leader: 2, replicas: [2, 1] }))),
      [offsetsTopic]: [{ leader: this.#coordinator, replicas: brokerIds, epoch: this.#coordinator }],
    }
    const topology = facts.topology({ topics, brokers: brokerIds })
    this.#topologies.set(key, topology)
    return topology
  }

  #logOf(topic: string, partition: number): Log | undefined {
    return this.#logs.get(topic)?.[partition]
  }

  #listOffsets(request: Request): Buffer {
    const topics = byTopic(requestedOffsets(request), ({ topic, partition, timestamp }) => {
      const { start = 0, end = 0 } = this.#logOf(topic, partition) ?? {}
      return { partition, offset: BigInt(timestamp === -1 ? end : start) }
    })
    return listOffsetsBody(
      request.version,
      topics.map(([topic, partitions]) => ({ topic, partitions })),
    )
  }

  #fetch({ body }: Request): Buffer {
    return fetchBody(body, (offset, topic, partition) => {
      const log = this.#logOf(topic, partition)
      if (log === undefined || offset < log.start || offset >= log.end)
        return { error: offsetOutOfRange, offset, timestamp: 0, isControl: false }
      return { error: 0, offset, timestamp: wallAt(log.writtenAt(offset)), isControl: false, end: log.end }
    })
  }
}

function byTopic<Item extends { readonly topic: string }, Out>(items: readonly Item[], map: (item: Item) => Out) {
  return [...Map.groupBy(items, ({ topic }) => topic)].map(([topic, ofTopic]) => [topic, ofTopic.map(map)] as const)
}

const typeOf = ({ type }: Pick<Group, 'type'>) => (type === 'assign' ? 'classic' : type)

function listed({ id, state, type }: Group): replies.FakeListedGroup {
  const protocolTypes = { classic: 'consumer', consumer: 'consumer', share: 'share', streams: 'streams', assign: '' }
  return { id, state, type: typeOf({ type }), protocolType: protocolTypes[type] }
}

function described({ id, state, assigned }: Group): replies.FakeDescribedGroup {
  const reads = state === 'Stable' ? Object.fromEntries(byTopic(assigned, ({ partition }) => partition)) : undefined
  return { group: id, state, members: state === 'Empty' ? 0 : 1, reads }
}

function offsetsOf(group: Group | undefined): replies.FakeGroupOffsets['topics'] {
  const rows = [...(group?.commits ?? [])].map(([{ topic, partition, end }, { offset, stored }]) => {
    return { topic, partition, offset: BigInt(stored), lag: BigInt(end - offset) }
  })
  return byTopic(rows, (row) => row).map(([topic, partitions]) => ({ topic, partitions }))
}
