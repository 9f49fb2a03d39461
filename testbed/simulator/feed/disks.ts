/** The model's log directories, summed up by the code that the source `disks` uses. */
import { ContentSums } from '../../../src/collect/sources/log-dir-contents.ts'
import { SizeSums } from '../../../src/collect/sources/size-sums.ts'
import type { Disks, LogDir } from '../../../src/model/facts/disks.ts'
import type { Partitions } from '../../../src/model/facts/topology.ts'
import type { Cluster, Partition } from '../kafka/cluster.ts'
import { logDirectoriesOf, type LogDirectory } from '../kafka/volumes.ts'
import { responds } from './brokers.ts'

/** The directory as a decoded DescribeLogDirs response has it. */
function listed({ path, replicas }: LogDirectory) {
  const topics: { topic: string; first: number; end: number }[] = []
  for (const [i, { partition }] of replicas.entries()) {
    const last = topics.at(-1)
    if (last?.topic === partition.topic) last.end++
    else topics.push({ topic: partition.topic, first: i, end: i + 1 })
  }
  const [partitions, bytes] = [replicas.map(({ partition }) => partition.index), replicas.map((each) => each.bytes)]
  return { path, replicas: { topics, partitions, bytes } }
}

function summed({ path, isOnline, totalBytes, usableBytes, replicas }: LogDirectory): LogDir {
  return { path, isOnline, totalBytes, usableBytes, sizeBytes: replicas.reduce((sum, { bytes }) => sum + bytes, 0) }
}

export function disksOf(cluster: Cluster, partitions: Partitions): Disks {
  const [sums, contents, brokers] = [new SizeSums(partitions), new ContentSums(partitions), new Map<number, LogDir[]>()]
  const held = cluster.brokers.map((): Partition[] => [])
  for (const partition of cluster.partitions) for (const id of partition.replicas) held[id - 1]?.push(partition)
  for (const broker of cluster.brokers.filter((each) => responds(cluster, each))) {
    const directories = logDirectoriesOf(cluster, broker, held[broker.id - 1])
    const lists = directories.map(listed)
    brokers.set(broker.id, directories.map(summed))
    for (const slices of [sums.add(broker.id, lists), contents.add(broker.id, lists)]) Array.from(slices)
  }
  const sizes = sums.finish()
  return { brokers, sizes, largest: sums.largest, contents: contents.finish(sizes) }
}
