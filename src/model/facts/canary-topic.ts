/** The canary's topic: what distinguishes it from the topics of clients, and which replicas and configs it should have. */
import { minReplicationFactor } from './configs.ts'
import { countIds } from '../helpers/int-lists.ts'
import { memoize } from '../helpers/memoize.ts'
import { topicsByName, type BrokerNode, type Partitions, type Topic, type Topology } from './topology.ts'

type Placed = Pick<BrokerNode, 'id' | 'rack'>

/** The usual replication factor of production topics, whose writes the canary stands for. */
export const fullReplicationFactor = 3

/**
 * Returns the canary's topic if it is exempt from the verdicts, because its availability says nothing about clients. If
 * ACLs hide other topics, a replicated canary topic stands in for them and is not exempt.
 */
export function exemptCanary({ partitions, deniedTopics }: Topology, name: string | undefined): Topic | undefined {
  const topic = name === undefined ? undefined : topicsByName(partitions.layout).get(name)
  return topic && (deniedTopics.length === 0 || minReplicationFactor(partitions, topic) === 1) ? topic : undefined
}

export function isRowOf(topic: Pick<Topic, 'first' | 'count'> | undefined, row: number): boolean {
  return topic !== undefined && row >= topic.first && row < topic.first + topic.count
}

/** Broker id -> its number of replicas of a topic. */
export function replicasOfTopic(
  { replicas, layout }: Partitions,
  name: string | undefined,
): ReadonlyMap<number, number> {
  const { first = 0, count = 0 } = (name === undefined ? undefined : topicsByName(layout).get(name)) ?? {}
  return countIds(replicas.values.subarray(replicas.starts[first], replicas.starts[first + count]))
}

/** Broker id -> its number of replicas and observers outside the canary's topic. Brokers without any are omitted. */
export const clientReplicas = memoize(
  (partitions: Partitions, canary: string | undefined): ReadonlyMap<number, number> => {
    const own = replicasOfTopic(partitions, canary)
    const held = new Map(countIds(partitions.replicas.values))
    for (const id of partitions.observers?.values ?? []) held.set(id, (held.get(id) ?? 0) + 1)
    const counts = [...held].map(([id, all]) => [id, all - (own.get(id) ?? 0)] as const)
    return new Map(counts.filter(([, replicas]) => replicas > 0))
  },
)

/**
 * Whether the broker is known to have no replicas of client topics, while other brokers have some. Such a broker is
 * new, or has been drained.
 */
export function isUnused({ partitions, deniedTopics }: Topology, canary: string | undefined, id: number): boolean {
  const used = clientReplicas(partitions, canary)
  return deniedTopics.length === 0 && used.size > 0 && !used.has(id)
}

/**
 * Whether the broker is unused and the cluster can do without it. This needs at least three brokers in use: with fewer,
 * the broker's absence is more likely a failure.
 */
export function isSpare(topology: Topology, canary: string | undefined, id: number): boolean {
  return isUnused(topology, canary, id) && clientReplicas(topology.partitions, canary).size >= fullReplicationFactor
}

/** The brokers for a new canary topic. Unused brokers are left out, unless the topic needs them for its replicas. */
export function canaryHosts<Broker extends Placed>(
  brokers: readonly Broker[],
  topology: Topology,
  canary: string,
): readonly Broker[] {
  const used = brokers.filter(({ id }) => !isUnused(topology, canary, id))
  return used.length >= fullReplicationFactor ? used : brokers
}

export function canaryReplicationFactor(brokerCount: number): number {
  return Math.min(fullReplicationFactor, brokerCount)
}

export const canaryRetentionMs = 3_600_000

export function canaryTopicConfigs(replicationFactor: number): Readonly<Record<string, string>> {
  return {
    'min.insync.replicas': String(Math.max(1, replicationFactor - 1)),
    'cleanup.policy': 'delete',
    'retention.ms': String(canaryRetentionMs),
    // Retention deletes only closed segments, and these few records would never fill one.
    'segment.ms': '3600000',
    // With CreateTime, a wrong clock on the exporter's host would get the records rejected, or deleted at once.
    'message.timestamp.type': 'LogAppendTime',
  }
}

/**
 * Returns the replicas of one partition for each of `leaders`. The followers are the next brokers in a ring, so that
 * every broker is also a follower. Brokers in racks that have no replica yet come first.
 */
export function assignReplicas(
  brokers: readonly Placed[],
  leaders: readonly number[] = brokers.map(({ id }) => id),
  replicationFactor = canaryReplicationFactor(brokers.length),
): readonly (readonly number[])[] {
  const ring = alternatingRacks(brokers)
  return leaders.map((leader) => {
    const at = ring.findIndex(({ id }) => id === leader)
    const candidates = [...ring.slice(at), ...ring.slice(0, at)]
    const firstOfEachRack = [...Map.groupBy(candidates, ({ rack }) => rack).values()].flatMap((rack) =>
      rack.slice(0, 1),
    )
    return [...new Set([...firstOfEachRack, ...candidates])].slice(0, replicationFactor).map(({ id }) => id)
  })
}

/** The first broker of each rack, then the second broker of each rack, and so on. */
function alternatingRacks(brokers: readonly Placed[]): readonly Placed[] {
  const racks = [...Map.groupBy(brokers, ({ rack }) => rack).values()]
  return racks
    .flatMap((rack) => rack.map((broker, position) => ({ broker, position })))
    .sort((a, b) => a.position - b.position)
    .map(({ broker }) => broker)
}
