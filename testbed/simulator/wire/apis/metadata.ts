/** The APIs that describe brokers and partitions. Every broker's metadata is current. */
import { errorCodes } from '../../../../src/collect/kafka/api.ts'
import { describeClusterBody, describeTopicPartitionsBody } from '../../../fake-kafka/protocol/kraft-replies.ts'
import { listReassignmentsBody, metadataBody, type FakeTopic } from '../../../fake-kafka/protocol/replies.ts'
import { requestedTopicCount, requestedTopicNames } from '../../../fake-kafka/protocol/requests.ts'
import { brokerOf, isOnFailedDisk, type Broker, type Cluster, type Partition } from '../../kafka/cluster.ts'
import { brokerHost, clusterId } from '../addresses.ts'
import { topicsOf, when, type Api } from './api.ts'

const isRegistered = ({ session }: Broker): boolean => session !== undefined

export const metadata: Api = (cluster, _, request) => {
  const { setup, controller } = cluster
  const registered = cluster.brokers.filter(isRegistered)
  const isForAll = requestedTopicCount(request) === undefined
  const names = isForAll ? [...topicsOf(cluster).keys()] : requestedTopicNames(request)
  return metadataBody(request.version, {
    clusterId,
    // A KRaft broker names any live broker as the controller.
    controllerId: (setup.mode === 'zookeeper' ? controller : registered[0]?.id) ?? -1,
    brokers: registered.map(({ id, rack }) => ({
      id,
      host: brokerHost(id),
      port: 9092,
      ...(rack !== undefined && { rack }),
    })),
    topics: names.map((name) => topicOf(cluster, name)),
  })
}

function topicOf(cluster: Cluster, name: string): FakeTopic {
  const partitions = topicsOf(cluster).get(name)
  if (partitions === undefined) return { name, partitions: [], error: errorCodes.unknownTopicOrPartition }
  const isOffline = (broker: Broker, partition: Partition): boolean =>
    !isRegistered(broker) || (broker.disk === 'offline' && isOnFailedDisk(broker, partition))
  return {
    name,
    id: BigInt(Buffer.from(name).reduce((hash, byte) => (hash * 31 + byte) % 2 ** 40, 1)),
    internal: name.startsWith('__'),
    partitions: partitions.map((each) => ({
      partition: each.index,
      leader: each.leader,
      epoch: each.epoch,
      replicas: each.replicas,
      isr: each.isr,
      offline: each.replicas.filter((id) => isOffline(brokerOf(cluster, id), each)),
      error: each.leader < 0 ? errorCodes.leaderNotAvailable : 0,
    })),
  }
}

/** From v2, the response includes the fenced brokers. A broker that never had contact with the quorum is not among them. */
export const describeCluster: Api = ({ brokers }, _, { version }) => {
  const isFenced = (broker: Broker): boolean =>
    version >= 2 && !isRegistered(broker) && broker.contactAt >= 0 && broker.membership !== 'unregistered'
  const fenced = brokers.filter(isFenced).map(({ id }) => id)
  const nodes = [...brokers.filter(isRegistered).map(({ id }) => id), ...fenced]
  return describeClusterBody(version, { clusterId, nodes, fenced })
}

/** Describes all topics, which is more than was requested. */
export const describeTopicPartitions: Api = (cluster) =>
  describeTopicPartitionsBody(
    Array.from(topicsOf(cluster), ([name, partitions]) => ({
      name,
      partitions: partitions.map(({ index, elr, lastLeader, epoch }) => ({
        partition: index,
        eligible: elr,
        lastKnown: lastLeader === undefined ? [] : [lastLeader],
        leaderEpoch: epoch,
      })),
    })),
  )

/** In ZooKeeper mode only the controller responds. A KRaft broker forwards the request. */
export const listReassignments: Api = (cluster, { id }) => {
  const isZookeeper = cluster.setup.mode === 'zookeeper'
  if (isZookeeper && cluster.controller !== id) return listReassignmentsBody([], errorCodes.notController)
  const respond = (): Buffer =>
    listReassignmentsBody(
      cluster.partitions.flatMap(({ topic, index, replicas, reassignment }) => {
        if (reassignment === undefined) return []
        const removing = replicas.filter((replica) => !reassignment.target.includes(replica))
        return [{ topic, partition: index, replicas, adding: reassignment.adding, removing }]
      }),
    )
  return when(() => isZookeeper || cluster.quorumLeader !== undefined, false, respond)
}
