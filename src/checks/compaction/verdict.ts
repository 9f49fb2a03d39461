/** Reports the replicas that are no longer compacted as faults. They grow without a known limit. */
import { memoize } from '../../model/helpers/memoize.ts'
import type { TopicConfig } from '../../model/facts/configs.ts'
import { offsetsTopic } from '../../model/facts/groups.ts'
import type { Situation } from '../../engine/situation.ts'
import type { CleanerFailure } from './history.ts'
import { isConfirmed, type Oversized } from './oversized.ts'
import { cleanerSettingsOf, type TopicPartition } from './replica-sizes.ts'
import type { Detection } from '../../engine/tracking/faults/fault.ts'
import { remembered } from '../../engine/memories.ts'
import { memory } from './memory.ts'

export interface CompactionStop {
  /** The evidence: the cleaner's line about the partition, its line about a dead thread, or only the sizes. */
  readonly reason: 'uncleanable' | 'thread_died' | 'oversized'
  /** Absent for a dead thread. */
  readonly partition: TopicPartition | undefined
  /** Several if the log does not show which of them wrote the line. */
  readonly brokers: readonly number[]
  readonly file?: string | undefined
  /** Set once the replica is too large beside its peers. */
  readonly size: Oversized | undefined
}

const partitionKey = (partition: TopicPartition | undefined): string =>
  partition === undefined ? '' : `${partition.topic}-${partition.partition}`

/** `__consumer_offsets` comes first, and then the largest replica. */
const stopsOf = memoize((failures: readonly CleanerFailure[], oversized: readonly Oversized[]) => {
  const sizes = Map.groupBy(oversized, partitionKey)
  const logged = failures.map(({ partition, brokers, file }): CompactionStop => {
    const size = sizes.get(partitionKey(partition))?.find(({ broker }) => brokers.length === 1 && broker === brokers[0])
    return { reason: partition === undefined ? 'thread_died' : 'uncleanable', partition, brokers, file, size }
  })
  const bySize = oversized.filter(isConfirmed).map((size): CompactionStop => {
    const { topic, partition, broker } = size
    return { reason: 'oversized', partition: { topic, partition }, brokers: [broker], size }
  })
  const same = Map.groupBy(
    [...logged, ...bySize],
    ({ partition, brokers }) => `${partitionKey(partition)} ${brokers.join()}`,
  )
  const rank = ({ partition }: CompactionStop): number => Number(partition?.topic === offsetsTopic)
  return [...same.values()]
    .flatMap(([first]) => first ?? [])
    .sort((a, b) => rank(b) - rank(a) || (b.size?.bytes ?? 0) - (a.size?.bytes ?? 0))
})

export function compactionStops(situation: Situation): readonly CompactionStop[] {
  const { failures, oversized } = remembered(situation, memory)
  return stopsOf(failures, oversized)
}

/** The growth of the replica in bytes a second, once it has been watched. */
export function growthOf({ size }: CompactionStop): number | undefined {
  return size === undefined || size.watchedMs === 0 ? undefined : (size.grownBytes / size.watchedMs) * 1_000
}

/** The labels of a stop. Those that are not known are empty. */
export function subjectOf({ partition, brokers }: CompactionStop): Readonly<Record<string, string>> {
  return {
    topic: partition?.topic ?? '',
    partition: String(partition?.partition ?? ''),
    broker: brokers.length === 1 ? String(brokers[0]) : '',
  }
}

export function compactionStopped(situation: Situation): readonly Detection<CompactionStop>[] {
  return compactionStops(situation).map((detail) => ({
    holds: true,
    forecast: { perSecond: growthOf(detail), subject: subjectOf(detail) },
    detail,
  }))
}

/**
 * Whether an alert without a remembered stop is over. This process forgets a stop only on a fact. But without a state
 * file it does not know the stops of an earlier process, so the sizes must show that no replica is too large.
 */
export function isCompactionWorking(situation: Situation, _: unknown, isInherited: boolean): boolean {
  const { lastSizes, oversized } = remembered(situation, memory)
  return !isInherited || (lastSizes !== undefined && oversized.length === 0)
}

export interface CompactionCoverage {
  /** The compacted topics whose replicas' sizes are compared, and those for which sizes or settings are missing. */
  readonly compared: number
  readonly uncompared: number
  /** The config of every topic is known, and none is compacted. */
  readonly isUnused: boolean
  readonly followsLogs: boolean
}

const isUncompacted = (config: TopicConfig | undefined): boolean =>
  config !== undefined && config.isCompacted !== true && config.isPolicyUnknown !== true

export function compactionCoverage({ view }: Situation): CompactionCoverage {
  const sizes = view.service.replication === 'isr' ? view.disks?.value.sizes : undefined
  const topics = (sizes ?? view.topology?.value.partitions)?.layout.topics ?? []
  const configs = topics.map(({ name }) => view.configs?.value.topics.get(name))
  const compacted = configs.filter((config) => config?.isCompacted === true).length
  const compared = configs.filter((config, t) => {
    const hasPeers = (config?.minReplicationFactor ?? 0) > 1
    return hasPeers && cleanerSettingsOf(config) !== undefined && (sizes?.topicBytes[t] ?? Number.NaN) >= 0
  }).length
  return {
    compared,
    uncompared: compacted - compared,
    isUnused: topics.length > 0 && configs.every(isUncompacted),
    followsLogs: view.logs?.value.files.some(({ up }) => up) === true,
  }
}
