/** Encodes the fake cluster's responses. Large responses are cached, so that the fake does not slow a benchmark down. */
import { memoize } from '../../../src/model/helpers/memoize.ts'
import { nextSlice } from '../../../src/collect/net/event-loop.ts'
import { Writer } from '../../../src/collect/net/writer.ts'
import {
  metadataHead,
  metadataTail,
  metadataTopic,
  describeConfigsBody,
  listOffsetsBody,
  listReassignmentsBody,
  type FakeResource,
  type FakeOffset,
} from '../protocol/replies.ts'
import { isSearch, searchLog } from '../protocol/log-search.ts'
import { hashOrder, logEnd, logStart, type ClusterState, type PartitionState, type TopicState } from './state.ts'
import { requestedConfigs, requestedOffsets, type RequestedOffset, type RequestBody } from '../protocol/requests.ts'

/** All topics, encoded in one Metadata version. A topic is encoded again only after it has changed. */
interface Encoded {
  readonly chunks: Buffer[]
  /** The `ClusterState.clock` at which the encoding was current. */
  at: number
  whole: Buffer
  /** Where each topic begins in `whole`. */
  starts: readonly number[]
  /** The latest update. Updates run in order. */
  updated: Promise<void>
}

/** A real broker responds to a probe on another thread, so the fake must not block for longer than about this. */
const sliceMs = 10

/** The Metadata responses of the brokers that share one state. */
export class MetadataReplies {
  readonly #state: ClusterState
  readonly #order: readonly number[]
  readonly #encoded = new Map<number, Encoded>()

  constructor(state: ClusterState) {
    this.#state = state
    this.#order = hashOrder(state.topics.length)
  }

  /** Returns the response body in pieces, to avoid copying. `rotation` selects which topic comes first. */
  async body(version: number, topics: 'all' | 'none', rotation: number): Promise<readonly Buffer[]> {
    const encoded = topics === 'all' ? await this.#topics(version) : undefined
    const head = new Writer()
    metadataHead(head, version, this.#state, encoded?.chunks.length ?? 0)
    const tail = new Writer()
    metadataTail(tail, version)
    if (encoded === undefined) return [head.finish(), tail.finish()]
    const { whole, starts } = encoded
    const cut = starts[rotation % Math.max(1, starts.length)] ?? 0
    return [head.finish(), whole.subarray(cut), whole.subarray(0, cut), tail.finish()]
  }

  async #topics(version: number): Promise<Encoded> {
    const encoded = this.#encoded.get(version) ?? {
      chunks: [],
      at: 0,
      whole: Buffer.alloc(0),
      starts: [],
      updated: Promise.resolve(),
    }
    this.#encoded.set(version, encoded)
    await (encoded.updated = encoded.updated.then(() => this.#update(encoded, version)))
    return encoded
  }

  async #update(encoded: Encoded, version: number): Promise<void> {
    // A command may change topics between two slices. Another round then keeps the response consistent.
    while (encoded.at !== this.#state.clock) {
      const { clock, topics } = this.#state
      let [hasChanged, until] = [false, performance.now() + sliceMs]
      for (const [i, index] of this.#order.entries()) {
        const topic = topics[index]
        if (topic === undefined || topic.changedAt <= encoded.at) continue
        const writer = new Writer()
        metadataTopic(writer, version, topic)
        encoded.chunks[i] = writer.finish()
        hasChanged = true
        if (performance.now() < until) continue
        await nextSlice()
        until = performance.now() + sliceMs
      }
      encoded.at = clock
      if (!hasChanged) continue
      encoded.whole = Buffer.concat(encoded.chunks)
      let at = 0
      encoded.starts = encoded.chunks.map((chunk) => (at += chunk.length) - chunk.length)
    }
  }
}

const errors = { unknownTopicOrPartition: 3, notLeaderOrFollower: 6, notController: 41, invalidRequest: 42 } as const
const latest = -1
/** Enough for the requests for log starts, high watermarks and log ends, each split into a few parts. */
const maxCached = 16

const byNumber = memoize((partitions: readonly PartitionState[]) =>
  partitions.toSorted((a, b) => a.partition - b.partition),
)

/** One broker's ListOffsets responses. While the cluster is unchanged, a repeated request is served from a cache. */
export class OffsetsReplies {
  readonly #broker: number
  #cache: { readonly version: number; readonly body: Buffer; readonly reply: Buffer }[] = []
  #cachedState: ClusterState | undefined
  #cachedAt = 0

  constructor(broker: number) {
    this.#broker = broker
  }

  body(request: RequestBody, state: ClusterState): Buffer {
    if (this.#cachedState !== state || this.#cachedAt !== state.clock) this.#cache = []
    this.#cachedState = state
    this.#cachedAt = state.clock
    const { version, body } = request
    const known = this.#cache.find((cached) => cached.version === version && cached.body.equals(body))
    if (known !== undefined) return known.reply
    const reply = this.#encode(request, state)
    this.#cache = [...this.#cache.slice(1 - maxCached), { version, body: Buffer.from(body), reply }]
    return reply
  }

  #encode(request: RequestBody, state: ClusterState): Buffer {
    const topics = new Map<string, RequestedOffset[]>()
    for (const asked of requestedOffsets(request)) {
      const list = topics.get(asked.topic)
      if (list === undefined) topics.set(asked.topic, [asked])
      else list.push(asked)
    }
    const answers = [...topics].map(([topic, asked]) => {
      const known = byNumber(state.byName.get(topic)?.partitions ?? [])
      return {
        topic,
        partitions: asked.map((requested) => this.#answer(state, known[requested.partition], requested)),
      }
    })
    return listOffsetsBody(request.version, answers)
  }

  #answer(
    { advanced, uncommitted }: ClusterState,
    known: PartitionState | undefined,
    { partition, timestamp, isReplica }: RequestedOffset,
  ): FakeOffset {
    if (known === undefined) return { partition, offset: -1n, error: errors.unknownTopicOrPartition }
    const mayRespond = isReplica === true ? known.replicas.includes(this.#broker) : known.leader === this.#broker
    if (!mayRespond) return { partition, offset: -1n, error: errors.notLeaderOrFollower }
    if (known.offsetError !== 0) return { partition, offset: -1n, error: known.offsetError }
    if (known.log !== undefined && isSearch(timestamp)) return { partition, ...searchLog(known.log, timestamp) }
    if (known.records !== undefined)
      return { partition, offset: BigInt(timestamp === latest ? known.records.length : 0), leaderEpoch: known.epoch }
    if (timestamp !== latest) return { partition, offset: BigInt(logStart(partition)) }
    const offset = logEnd(partition, advanced) + (isReplica === true ? uncommitted : 0)
    return { partition, offset: BigInt(offset), leaderEpoch: known.epoch }
  }
}

/** The `resourceType` values of DescribeConfigs. */
const types = { topic: 2, broker: 4 } as const

type Configs = Required<Pick<FakeResource, 'values' | 'overrides'>>

const defaults: Configs['values'] = { 'min.insync.replicas': '1', 'unclean.leader.election.enable': 'false' }

function configsOf(topic: TopicState | undefined): Configs {
  const values: Configs['values'] =
    topic === undefined
      ? { ...defaults, 'default.replication.factor': '3' }
      : { 'min.insync.replicas': String(topic.minIsr), 'unclean.leader.election.enable': String(topic.uncleanElection) }
  return { values, overrides: Object.keys(values).filter((key) => values[key] !== defaults[key]) }
}

export function configsBody(version: number, body: Buffer, state: ClusterState, broker: number): Buffer {
  const requested = requestedConfigs({ version, body, flexible: version >= 4 })
  const resources = requested.map(({ type, name, keys }): FakeResource => {
    const topic = type === types.topic ? state.byName.get(name) : undefined
    // A broker describes only its own configs and the cluster's defaults. The exporter uses this to find out a broker's
    // id.
    if (type === types.broker && name !== '' && name !== String(broker))
      return { type, name, error: errors.invalidRequest }
    if (type !== types.broker && topic === undefined) return { type, name, error: errors.unknownTopicOrPartition }
    const { values, overrides } = configsOf(topic)
    const asked = Object.entries(values).filter(([key]) => keys.length === 0 || keys.includes(key))
    return { type, name, values: Object.fromEntries(asked), overrides, isBrief: true }
  })
  return describeConfigsBody(version, resources)
}

/** The ListPartitionReassignments response. In ZooKeeper mode all brokers but the controller return NOT_CONTROLLER. */
export function reassignmentsBody(state: ClusterState, broker: number, kraft: boolean): Buffer {
  if (!kraft && state.controllerId !== broker) return listReassignmentsBody([], errors.notController)
  return listReassignmentsBody(
    state.topics.flatMap(({ name, partitions }) =>
      partitions.filter(isMoving).map((moving) => ({ ...moving, topic: name })),
    ),
  )
}

function isMoving({ adding, removing }: PartitionState): boolean {
  return adding.length + removing.length > 0
}
