/** Encodes the fake cluster's responses. Large responses are cached, so that the fake does not slow a benchmark down. */
import { memoize } from '../../../src/model/memoize.ts'
import { nextSlice } from '../../../src/net/event-loop.ts'
import { Writer } from '../../../src/net/writer.ts'
import { metadataHead, metadataTail, metadataTopic, listOffsetsBody, type FakeOffset } from '../protocol/replies.ts'
import { hashOrder, logEnd, logStart, type ClusterState, type PartitionState, type TopicState } from './state.ts'
import { requestedOffsets, type RequestedOffset, type RequestBody } from '../protocol/requests.ts'
import { Reader } from '../../../src/net/reader.ts'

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
    if (timestamp !== latest) return { partition, offset: BigInt(logStart(partition)) }
    const offset = logEnd(partition, advanced) + (isReplica === true ? uncommitted : 0)
    return { partition, offset: BigInt(offset), leaderEpoch: known.epoch }
  }
}

/** The `resourceType` values of DescribeConfigs. */

const types = { topic: 2, broker: 4 } as const
const sources = { topic: 1, default: 5 } as const
interface Config {
  readonly name: string
  readonly value: string
  readonly isDefault: boolean
}

export function describeConfigsBody(version: number, request: Buffer, state: ClusterState, broker: number): Buffer {
  const flexible = version >= 4
  const reader = new Reader(request)
  const count = reader.count(flexible, 1)
  const writer = new Writer().int32(0).count(count, flexible)
  for (let i = 0; i < count && reader.ok(); i++) {
    const type = reader.int8()
    const name = reader.string(flexible)
    const keys = readKeys(reader, flexible)
    reader.tags(flexible)
    const topic = type === types.topic ? state.byName.get(name) : undefined
    // A broker describes only itself and the cluster's defaults. The exporter identifies it by that.
    const known = topic !== undefined || (type === types.broker && (name === '' || name === String(broker)))
    const error = type === types.broker ? errors.invalidRequest : errors.unknownTopicOrPartition
    writer
      .int16(known ? 0 : error)
      .string(null, flexible)
      .int8(type)
      .string(name, flexible)
    const all = topic === undefined ? brokerConfigs : topicConfigs(topic)
    const asked = known ? all.filter((config) => keys?.includes(config.name) ?? true) : []
    writer.count(asked.length, flexible)
    for (const config of asked) writeConfig(writer, version, config)
    writer.tags(flexible)
  }
  return writer.tags(flexible).finish()
}

/** undefined: every key. */
function readKeys(reader: Reader, flexible: boolean): readonly string[] | undefined {
  const count = flexible ? reader.uvarint() - 1 : reader.int32()
  return count < 0 ? undefined : Array.from({ length: count }, () => reader.string(flexible))
}

const brokerConfigs: readonly Config[] = [
  { name: 'min.insync.replicas', value: '1', isDefault: true },
  { name: 'unclean.leader.election.enable', value: 'false', isDefault: true },
  { name: 'default.replication.factor', value: '3', isDefault: false },
]

function topicConfigs({ minIsr, uncleanElection }: TopicState): readonly Config[] {
  return [
    { name: 'min.insync.replicas', value: String(minIsr), isDefault: minIsr === 1 },
    { name: 'unclean.leader.election.enable', value: String(uncleanElection), isDefault: !uncleanElection },
  ]
}

function writeConfig(writer: Writer, version: number, { name, value, isDefault }: Config): void {
  const flexible = version >= 4
  writer.string(name, flexible).string(value, flexible).int8(0)
  writer.int8(isDefault ? sources.default : sources.topic)
  writer.int8(0).count(0, flexible) // not sensitive; no synonyms
  if (version >= 3) writer.int8(0).string(null, flexible) // type unknown; no documentation
  writer.tags(flexible)
}

/** The ListPartitionReassignments v0 response. In ZooKeeper mode all brokers but the controller return NOT_CONTROLLER. */
export function reassignmentsBody(state: ClusterState, broker: number, kraft: boolean): Buffer {
  const canList = kraft || state.controllerId === broker
  const topics = canList ? state.topics.filter((topic) => topic.partitions.some(isMoving)) : []
  const writer = new Writer()
    .int32(0)
    .int16(canList ? 0 : errors.notController)
    .string(null, true)
  writer.count(topics.length, true)
  for (const { name, partitions } of topics) {
    const moving = partitions.filter(isMoving)
    writer.string(name, true).count(moving.length, true)
    for (const { partition, replicas, adding, removing } of moving) {
      writer.int32(partition)
      for (const list of [replicas, adding, removing]) {
        writer.count(list.length, true)
        for (const id of list) writer.int32(id)
      }
      writer.tags(true)
    }
    writer.tags(true)
  }
  return writer.tags(true).finish()
}

function isMoving({ adding, removing }: PartitionState): boolean {
  return adding.length + removing.length > 0
}
