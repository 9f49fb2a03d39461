/** The brokers' log directories, and the space that the replicas take on their volumes. */
import { isOnFailedDisk, type Broker, type Cluster, type Partition } from './cluster.ts'
import { recordBytesOf } from './traffic.ts'

export interface LogDirectory {
  readonly path: string
  readonly isOnline: boolean
  readonly totalBytes: number
  readonly usableBytes: number
  /** Empty while the directory is offline. */
  readonly replicas: readonly { readonly partition: Partition; readonly bytes: number }[]
}

/** The size of each volume if the setup names none. Such a volume never fills. */
const spaciousBytes = 1e12

/** A replica that is catching up has its share of the leader's size. */
export function replicaBytes({ log, logEnds, highWatermark, producers }: Partition, id: number): number {
  const offsets = Math.max(0, (logEnds[id] ?? 0) - log.start)
  const removed = log.removed * Math.min(1, offsets / Math.max(1, highWatermark - log.start))
  return Math.round(Math.max(0, offsets - removed) * recordBytesOf(producers.load))
}

/** DescribeLogDirs does not count the files of deleted segments, but they take space for another minute. */
function usedBytes(partition: Partition, id: number): number {
  return replicaBytes(partition, id) + partition.log.deleted * recordBytesOf(partition.producers.load)
}

/**
 * A broker has one directory if the setup has `volumeBytes`. Otherwise a second one holds the odd partitions. A caller
 * that knows the broker's partitions passes them as `candidates`, which saves a search of all.
 */
export function logDirectoriesOf(
  cluster: Cluster,
  broker: Broker,
  candidates = cluster.partitions,
): readonly LogDirectory[] {
  const { id, volumeBytes: totalBytes = spaciousBytes, otherBytes } = broker
  const own = candidates.filter(({ replicas }) => replicas.includes(id))
  const paths = cluster.setup.volumeBytes === undefined ? ['/a', '/b'] : ['/data']
  return paths.map((path, i) => {
    const held = own.filter((partition) => partition.index % paths.length === i && !isOnFailedDisk(broker, partition))
    const used = held.reduce((sum, partition) => sum + usedBytes(partition, id), otherBytes)
    return {
      path,
      isOnline: i === 0 || (broker.disk !== 'failed' && broker.disk !== 'offline'),
      totalBytes,
      usableBytes: Math.max(0, totalBytes - used),
      replicas: held.map((partition) => ({ partition, bytes: replicaBytes(partition, id) })),
    }
  })
}

/** What is in use on each broker's volumes, in the order of the brokers. */
export function usedBytesOf({ brokers, partitions }: Cluster): readonly number[] {
  const used = brokers.map(({ otherBytes }) => otherBytes)
  for (const partition of partitions)
    for (const id of partition.replicas) used[id - 1] = (used[id - 1] ?? 0) + usedBytes(partition, id)
  return used
}

export function brokersWithFullVolume(cluster: Cluster): readonly Broker[] {
  if (cluster.setup.volumeBytes === undefined) return []
  const used = usedBytesOf(cluster)
  return cluster.brokers.filter(({ volumeBytes = Infinity }, i) => (used[i] ?? 0) >= volumeBytes)
}

/** A runaway producer writes this much to the topic, until another call ends the flood with a rate of 0. */
export function flood(cluster: Cluster, topic: string, floodBytesPerSecond: number): void {
  cluster.floodSince = floodBytesPerSecond > 0 ? cluster.now : undefined
  for (const partition of cluster.partitions)
    if (partition.topic === topic) partition.producers = { ...partition.producers, floodBytesPerSecond }
}
