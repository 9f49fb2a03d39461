/** Reads the replicas of compacted topics from one poll of their sizes. */
import type { Configs, TopicConfig } from '../../model/facts/configs.ts'
import type { ReplicaSizes } from '../../model/facts/disks.ts'
import { findRow, topicsByName, type Partitions } from '../../model/facts/topology.ts'
import { listHas, listOf } from '../../model/helpers/int-lists.ts'

export interface TopicPartition {
  readonly topic: string
  readonly partition: number
}

export interface Replica extends TopicPartition {
  readonly broker: number
}

/** An in-sync replica's size, beside that of the smallest other in-sync replica. */
export interface Comparison extends Replica {
  readonly bytes: number
  readonly peerBytes: number
}

/** The partition's row, or -1. */
function rowOf({ layout }: Partitions, { topic, partition }: TopicPartition): number {
  const known = topicsByName(layout).get(topic)
  return known === undefined ? -1 : findRow(layout, known, partition)
}

/** The brokers with a replica of the partition. Empty if the partition does not exist. */
export function brokersOf(partitions: Partitions, partition: TopicPartition): readonly number[] {
  const row = rowOf(partitions, partition)
  return row < 0 ? [] : [...listOf(partitions.replicas, row)]
}

/** NaN if the broker has not reported the replica. */
export function bytesOf({ partitions, bytes }: ReplicaSizes, replica: Replica): number {
  const index = brokersOf(partitions, replica).indexOf(replica.broker)
  return index < 0
    ? Number.NaN
    : (bytes[(partitions.replicas.starts[rowOf(partitions, replica)] ?? 0) + index] ?? Number.NaN)
}

/** Whether a replica has lost a tenth of its size. A follower that truncates after a leader change loses far less. */
export const hasShrunk = (before: number, now: number): boolean => now < before * 0.9

/**
 * The settings that bound the size of a topic's replicas. undefined unless the topic is compacted, and all its segments
 * are on the brokers' disks.
 */
export function cleanerSettingsOf(config: TopicConfig | undefined): TopicConfig['cleaner'] {
  return config?.tiering === undefined && config?.isDiskless !== true ? config?.cleaner : undefined
}

/**
 * The size by which a working cleaner compacts a replica that had `bytes` after its last compaction. The closed segments
 * reach the dirty ratio at `bytes / (1 - min.cleanable.dirty.ratio)`. The active segment comes on top, and one more
 * segment allows for replicas that roll at different offsets.
 */
export function dueBytesOf(bytes: number, { dirtyRatio, segmentBytes }: NonNullable<TopicConfig['cleaner']>): number {
  return bytes / (1 - dirtyRatio) + 2 * segmentBytes
}

/**
 * The in-sync replicas that would be overdue for compaction if their compacted size were that of the smallest in-sync
 * replica. That is only a suspicion, because each replica has its own compacted size. min.compaction.lag.ms needs no
 * term, because the records that it protects are part of the smallest replica, too.
 */
export function oversizedReplicas({ partitions, bytes }: ReplicaSizes, configs: Configs): readonly Comparison[] {
  const { layout, replicas, isr } = partitions
  const found: Comparison[] = []
  for (const { name: topic, first, count } of layout.topics) {
    const settings = cleanerSettingsOf(configs.topics.get(topic))
    if (settings === undefined) continue
    for (let row = first; row < first + count; row++) {
      const [start = 0, end = 0] = [replicas.starts[row], replicas.starts[row + 1]]
      let peerBytes = Infinity
      for (let i = start; i < end; i++) {
        const size = bytes[i] ?? Number.NaN
        if (size < peerBytes && listHas(isr, row, replicas.values[i] ?? -1)) peerBytes = size
      }
      const maxBytes = dueBytesOf(peerBytes, settings)
      for (let i = start; i < end; i++) {
        const [size = Number.NaN, broker = -1] = [bytes[i], replicas.values[i]]
        if (size > maxBytes && listHas(isr, row, broker))
          found.push({ topic, partition: layout.partition[row] ?? -1, broker, bytes: size, peerBytes })
      }
    }
  }
  return found
}

/**
 * Whether the broker has compacted a replica between two polls: the given partition, or else any. Topics that also have
 * the policy `delete` prove nothing, because the cleaner also applies their retention, which shrinks them without a
 * compaction.
 */
export function hasCompacted(
  [before, now]: readonly [ReplicaSizes, ReplicaSizes],
  configs: Configs,
  broker: number,
  only: TopicPartition | undefined,
): boolean {
  const isProof = (partition: TopicPartition): boolean =>
    configs.topics.get(partition.topic)?.isCompactOnly === true &&
    hasShrunk(bytesOf(before, { ...partition, broker }), bytesOf(now, { ...partition, broker }))
  if (only !== undefined) return isProof(only)
  const { layout, replicas } = now.partitions
  const topicOf = (row: number): string => layout.topics[layout.topicOf[row] ?? -1]?.name ?? ''
  return layout.partition.some(
    (partition, row) => listHas(replicas, row, broker) && isProof({ topic: topicOf(row), partition }),
  )
}
