/** What the brokers of the model would report at this instant. */
import { storageOf } from '../../../src/collect/sources/configs/storage.ts'
import type { Configs, TopicConfig } from '../../../src/model/facts/configs.ts'
import type { Liveness } from '../../../src/model/facts/liveness.ts'
import type { Layout, Offsets, Reassignments, Topology } from '../../../src/model/facts/topology.ts'
import { addressOf, configs, down, liveness, topology, up } from '../../scenes/facts.ts'
import { brokerOf, isServing, type Broker, type Cluster, type Partition } from '../kafka/cluster.ts'

export const responds = (cluster: Cluster, broker: Broker | undefined): boolean =>
  broker !== undefined && isServing(cluster, broker) && broker.hiddenSince === undefined

const registeredIn = ({ brokers }: Cluster): readonly Broker[] => brokers.filter(({ session }) => session !== undefined)
const controllerOf = (cluster: Cluster): number => cluster.controller ?? registeredIn(cluster)[0]?.id ?? -1

/** `last` is the previous result, from which a broker's return is dated. */
export function livenessOf(cluster: Cluster, mono: number, last: Liveness | undefined): Liveness {
  const brokerIds = registeredIn(cluster).map(({ id }) => id)
  const view = { brokerIds, controllerId: controllerOf(cluster), kraft: cluster.setup.mode !== 'zookeeper' }
  const before = [...(last?.targets.values() ?? [])]
  const probes = cluster.brokers.map((broker, i) => {
    const was = before[i]
    const isSilent = broker.hiddenSince !== undefined || broker.process === 'paused'
    if (!responds(cluster, broker)) return was?.up === false ? was : down(isSilent ? 'timeout' : 'refused')
    return up({ ...view, brokerId: broker.id }, was?.up === false ? mono : was?.returnedAt)
  })
  return liveness(Object.fromEntries(probes.map((probe, i) => [i + 1, probe])))
}

export function topologyOf(cluster: Cluster): Topology {
  const specs = cluster.partitions.map(({ topic, leader, replicas, isr, epoch }) => {
    const offline = replicas.filter((id) => brokerOf(cluster, id).session === undefined)
    return { topic, leader, replicas, isr, epoch, offline }
  })
  return topology({
    controllerId: controllerOf(cluster),
    brokers: registeredIn(cluster).map(({ id, rack }) => ({ id, rack, ...addressOf(id) })),
    topics: Object.fromEntries(Map.groupBy(specs, ({ topic }) => topic)),
  })
}

export function offsetsOf(cluster: Cluster, layout: Layout, mono: number): Offsets {
  const { partitions, brokers } = cluster
  const answeredBy = new Int32Array(
    partitions.map(({ leader }) => (responds(cluster, brokers[leader - 1]) ? leader : -1)),
  )
  const column = (value: (partition: Partition) => number): Float64Array =>
    new Float64Array(partitions.map((partition, row) => (answeredBy[row] === -1 ? Number.NaN : value(partition))))
  const [latest, observedAt] = [column((p) => p.highWatermark), new Float64Array(partitions.length).fill(mono)]
  const commits = { logEnd: column((p) => p.logEnds[p.leader] ?? 0), highWatermark: latest, requestedAt: observedAt }
  return { layout, latest, earliest: column((p) => p.log.start), answeredBy, observedAt, commits }
}

export function reassignmentsOf({ partitions }: Cluster): Reassignments {
  const moving = partitions.flatMap(({ topic, index, reassignment }) =>
    reassignment === undefined ? [] : [{ topic, partition: index, adding: reassignment.adding }],
  )
  return { access: 'granted', partitions: moving }
}

function topicConfigOf({ setup }: Cluster, { topic, minIsr, producers: { load } }: Partition): TopicConfig {
  const { keys, retentionMs = Infinity, segmentBytes = 2 ** 30 } = load ?? {}
  const values = {
    'cleanup.policy': keys !== undefined || topic.startsWith('__') ? 'compact' : 'delete',
    'segment.bytes': String(segmentBytes),
    'min.cleanable.dirty.ratio': '0.5',
  }
  const common = { minInsyncReplicas: minIsr, uncleanElection: false, isFromKraftBroker: setup.mode !== 'zookeeper' }
  return { ...common, retentionMs, ...storageOf(new Map(Object.entries(values))), observedAt: Infinity }
}

/** The configs never go stale. */
export function configsOf(cluster: Cluster): Configs {
  const { setup, timeouts, partitions, brokers } = cluster
  const sessionKey = setup.mode === 'zookeeper' ? 'zookeeper.session.timeout.ms' : 'broker.session.timeout.ms'
  const settings = Object.fromEntries(brokers.map(({ id }) => [id, { [sessionKey]: String(timeouts.sessionMs) }]))
  const firsts = partitions.filter(({ index }) => index === 0)
  return configs({}, { topics: new Map(firsts.map((first) => [first.topic, topicConfigOf(cluster, first)])) }, settings)
}
