/** Builders for the facts that sources produce, with defaults for a healthy cluster of three brokers. */
import { addressText, type Address } from '../../src/model/helpers/address.ts'
import type { Configs } from '../../src/model/facts/configs.ts'
import { intLists } from '../../src/model/helpers/int-lists.ts'
import type { BrokerView, Liveness, KnownBrokers, TargetState } from '../../src/model/facts/liveness.ts'
import { failed, type Failure, type FailureReason } from '../../src/model/helpers/result.ts'
import type { Layout, Offsets, ReplicaEnds, Topic, Topology } from '../../src/model/facts/topology.ts'

/** One partition of a test topology. By default the ISR equals the replicas, and partitions are numbered from 0. */
export interface PartitionSpec {
  readonly leader: number
  readonly replicas: readonly number[]
  readonly isr?: readonly number[]
  readonly offline?: readonly number[]
  readonly epoch?: number
  readonly partition?: number
}

export interface TopologySpec {
  readonly topics?: Readonly<Record<string, readonly PartitionSpec[]>>
  /** Broker ids, which get their default addresses, or explicit addresses. */
  readonly brokers?: readonly (number | (Address & { readonly id: number }))[]
  readonly clusterId?: string | undefined
  readonly controllerId?: number
  readonly leaderDisagreements?: number
  readonly topicDisagreements?: number
  readonly deniedTopics?: readonly string[]
  readonly topicIds?: Readonly<Record<string, string>>
}

export const clusterId = 'the-cluster'

export function addressOf(id: number): Address {
  return { host: `kafka${id}`, port: 9092 }
}

export function textOf(id: number): string {
  return addressText(addressOf(id))
}

export function layoutOf(
  topics: Readonly<Record<string, readonly { readonly partition?: number }[]>>,
  ids: Readonly<Record<string, string>> = {},
): Layout {
  const found: Topic[] = []
  const topicOf: number[] = []
  const partition: number[] = []
  for (const name of Object.keys(topics).sort()) {
    const specs = topics[name] ?? []
    const internal = name.startsWith('__')
    found.push({ name, id: ids[name], internal, first: partition.length, count: specs.length })
    specs.forEach((spec, i) => {
      topicOf.push(found.length - 1)
      partition.push(spec.partition ?? i)
    })
  }
  return { topics: found, topicOf: Int32Array.from(topicOf), partition: Int32Array.from(partition) }
}

export function topology(spec: TopologySpec = {}): Topology {
  const { topics = {}, brokers = [1, 2, 3], controllerId = 1 } = spec
  const rows = Object.keys(topics)
    .sort()
    .flatMap((name) => topics[name] ?? [])
  return {
    clusterId: 'clusterId' in spec ? spec.clusterId : clusterId,
    controllerId,
    brokers: brokers.map((broker) => ({
      rack: undefined,
      ...(typeof broker === 'number' ? { id: broker, ...addressOf(broker) } : broker),
    })),
    partitions: {
      layout: layoutOf(topics, spec.topicIds),
      leader: Int32Array.from(rows, ({ leader }) => leader),
      leaderEpoch: Int32Array.from(rows, ({ epoch }) => epoch ?? 0),
      replicas: intLists(rows.map(({ replicas }) => replicas)),
      isr: intLists(rows.map(({ replicas, isr }) => isr ?? replicas)),
      offline: intLists(rows.map(({ offline }) => offline ?? [])),
    },
    respondedFrom: ['kafka1:9092'],
    leaderDisagreements: spec.leaderDisagreements ?? 0,
    topicDisagreements: spec.topicDisagreements ?? 0,
    deniedTopics: spec.deniedTopics ?? [],
  }
}

export function brokerView(more: Partial<BrokerView> = {}): BrokerView {
  return { clusterId, controllerId: 1, brokerIds: [1, 2, 3], kraft: false, ...more }
}

export function up(more: Partial<BrokerView> = {}, returnedAt?: number): TargetState & { up: true } {
  return { up: true, view: brokerView(more), returnedAt }
}

export function down(
  reason: FailureReason = 'refused',
  detail = `${reason}, says the test`,
  sign?: Failure['sign'],
): TargetState {
  return { up: false, failure: { ...failed(reason, detail).failure, ...(sign && { sign }) } }
}

/** Each key is an address, or a broker id that stands for the broker's default address. */
export function liveness(states: Readonly<Record<string, TargetState>>): Liveness {
  const text = (key: string): string => (/^\d+$/.test(key) ? textOf(Number(key)) : key)
  return { targets: new Map(Object.entries(states).map(([key, state]) => [text(key), state])) }
}

/** Expected brokers at their default addresses. */
export function knownBrokersOf(...ids: readonly number[]): KnownBrokers {
  return new Map(ids.map((id) => [id, { address: addressOf(id), lastListedAt: 0 }]))
}

/** Offsets as reported by each leader: row r has log end offset 100 + r and log start offset r. */
export function offsets({ partitions: { layout, leader } }: Topology, observedAt: number): Offsets {
  const length = layout.partition.length
  const known = (row: number, value: number): number => ((leader[row] ?? -1) < 0 ? Number.NaN : value)
  return {
    layout,
    latest: Float64Array.from({ length }, (_, row) => known(row, 100 + row)),
    earliest: Float64Array.from({ length }, (_, row) => known(row, row)),
    answeredBy: Int32Array.from(leader),
    observedAt: new Float64Array(length).fill(observedAt),
    commits: {
      logEnd: Float64Array.from({ length }, (_, row) => known(row, 100 + row)),
      highWatermark: Float64Array.from({ length }, (_, row) => known(row, 100 + row)),
      requestedAt: new Float64Array(length).fill(observedAt),
    },
  }
}

/** `ends` maps a broker id to the log end offset of its replica of each row. NaN means no response. */
export function replicaEnds(
  { partitions: { layout } }: Topology,
  ends: Readonly<Record<number, readonly number[]>>,
  newest = Number.NaN,
): ReplicaEnds {
  const ofBroker = Object.entries(ends).map(([id, end]) => {
    const highWatermark = new Float64Array(end.length).fill(Number.NaN)
    const newestTimestamp = new Float64Array(end.length).fill(newest)
    return [
      Number(id),
      { rows: Int32Array.from(end.keys()), logEndOffset: Float64Array.from(end), highWatermark, newestTimestamp },
    ] as const
  })
  return { layout, byBroker: new Map(ofBroker) }
}

/** Builds configs from each topic's min.insync.replicas and each broker's config values. */
export function configs(
  topics: Readonly<Record<string, number>>,
  more: Partial<Configs> = {},
  brokers: Readonly<Record<number, Readonly<Record<string, string>>>> = {},
): Configs {
  const entry = (name: string, minInsyncReplicas: number) => ({
    minInsyncReplicas,
    uncleanElection: false,
    observedAt: Infinity,
    ...(['__consumer_offsets', '__transaction_state'].includes(name) && { isCompacted: true, isCompactOnly: true }),
  })
  return {
    topics: new Map(Object.entries(topics).map(([name, value]) => [name, entry(name, value)])),
    brokers: new Map(
      Object.entries(brokers).map(([id, values]) => [
        Number(id),
        { values: new Map(Object.entries(values)), observedAt: Infinity },
      ]),
    ),
    deniedTopics: new Set(),
    deniedBrokers: new Set(),
    ...more,
  }
}
