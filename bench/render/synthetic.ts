/** Generates the state of a large cluster without any network traffic. */
import { intLists } from '../../src/model/helpers/int-lists.ts'
import { systemClock, type Instant } from '../../src/model/time/instant.ts'
import type { Liveness } from '../../src/model/facts/liveness.ts'
import type { Layout, Offsets, Topic, Topology } from '../../src/model/facts/topology.ts'
import type { FactName, Facts } from '../../src/model/view.ts'
import { Store } from '../../src/engine/store.ts'

const brokerIds = [1, 2, 3, 4, 5, 6]
const clusterId = 'bench'
const partitionsPerTopic = 100

/** A store filled with a large healthy cluster. Its facts never go stale. */
export class SyntheticStore {
  readonly store = new Store({ clock: systemClock, bootstrapServers: [addressOf(1)], brokerRetentionMs: Infinity })
  readonly #partitions: number
  #layout: Layout
  #generation = 0

  constructor(partitions: number) {
    this.#partitions = partitions
    this.#layout = layoutOf(partitions)
    for (const name of ['liveness', 'topology', 'offsets'] as const) this.store.addSource(name, Infinity)
    this.#accept('liveness', livenessOf())
    this.move()
  }

  /** Simulates another poll of the same topics, in which every offset has grown. */
  move(): void {
    this.#generation++
    this.#accept('topology', topologyOf(this.#layout))
    this.#accept('offsets', offsetsOf(this.#layout, this.#generation))
  }

  /** Adds a topic, or removes it again. */
  changeTopics(): void {
    const extra = this.#layout.partition.length === this.#partitions ? partitionsPerTopic : 0
    this.#layout = layoutOf(this.#partitions + extra)
    this.move()
  }

  #accept<Name extends FactName>(name: Name, fact: Facts[Name]): void {
    const startedAt: Instant = systemClock()
    this.store.accept(name, { startedAt, tookMs: 1, fact, failure: undefined })
  }
}

function addressOf(id: number): string {
  return `kafka${id}.example:9092`
}

function topicName(t: number): string {
  return `team-${t % 17}.orders.${String(t).padStart(5, '0')}`
}

function layoutOf(partitions: number): Layout {
  const topics = Array.from({ length: Math.ceil(partitions / partitionsPerTopic) }, (_, t): Topic => {
    const first = t * partitionsPerTopic
    return { name: topicName(t), internal: false, first, count: Math.min(partitionsPerTopic, partitions - first) }
  })
  return {
    topics,
    topicOf: Int32Array.from({ length: partitions }, (_, row) => Math.floor(row / partitionsPerTopic)),
    partition: Int32Array.from({ length: partitions }, (_, row) => row % partitionsPerTopic),
  }
}

function livenessOf(): Liveness {
  const view = { clusterId, controllerId: 1, brokerIds, kraft: false }
  return { targets: new Map(brokerIds.map((id) => [addressOf(id), { up: true, view, returnedAt: undefined }])) }
}

/** Three replicas each; every 50th partition has lost one of them from its ISR. */
function topologyOf(layout: Layout): Topology {
  const { length } = layout.partition
  const replicas = Array.from({ length }, (_, row) => [0, 1, 2].map((i) => 1 + ((row + i) % brokerIds.length)))
  return {
    clusterId,
    controllerId: 1,
    brokers: brokerIds.map((id) => ({ id, host: `kafka${id}.example`, port: 9092, rack: undefined })),
    partitions: {
      layout,
      leader: Int32Array.from(replicas, ([first = -1]) => first),
      leaderEpoch: new Int32Array(length),
      replicas: intLists(replicas),
      isr: intLists(replicas.map((all, row) => (row % 50 === 0 ? all.slice(0, 2) : all))),
      offline: intLists(replicas.map(() => [])),
    },
    respondedFrom: [addressOf(1)],
    leaderDisagreements: 0,
    deniedTopics: [],
    topicDisagreements: 0,
  }
}

function offsetsOf(layout: Layout, generation: number): Offsets {
  const { length } = layout.partition
  return {
    layout,
    latest: Float64Array.from({ length }, (_, row) => ((row * 7_919_993) % 4_000_000_000) + generation * 1_000),
    earliest: Float64Array.from({ length }, (_, row) => (row * 104_729) % 90_000_000),
    answeredBy: Int32Array.from({ length }, (_, row) => 1 + (row % brokerIds.length)),
    observedAt: new Float64Array(length).fill(Infinity),
  }
}
