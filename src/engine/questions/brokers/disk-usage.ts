/** Decides what takes the space in a log directory, and what would free it for each of its largest topics. */
import { compactionOf } from '../../../model/facts/compacted-topics.ts'
import type { TopicOnDisk } from '../../../model/facts/disks.ts'
import type { View } from '../../../model/view.ts'
import { logBytesOnVolume } from '../../subjects/brokers/disks.ts'
import type { Situation } from '../../situation.ts'

export type Storage =
  | 'uploads_stuck'
  | 'uploads_behind'
  | 'uploads_delayed'
  | 'uploads_disabled'
  | 'tiered'
  | 'confluent_tiered'
  | 'plain'
  | 'kept_forever'
  | 'compacted'
  | 'internal'
  | 'unknown'

export interface TopicDiskUsage {
  readonly topic: string
  readonly bytes: number
  readonly storage: Storage
  /** The leaders whose uploads are stuck or behind. */
  readonly leaders?: readonly number[]
}

export interface DiskUsage {
  /** The topics that grow, the fastest first. If none is known to, the largest. */
  readonly topics: readonly TopicDiskUsage[]
  /** The used space that is not in partitions. Undefined unless it is most of the used space. */
  readonly otherBytes: number | undefined
}

/**
 * Matches internal topics by name, because Metadata does not flag all of them. __remote_log_metadata and
 * _confluent-tier-state index the remote segments.
 */
const internalName = /^(?:__|_confluent|_schemas$)/
/**
 * How long a segment must wait before its upload counts as stuck. A leader tries every 30 s by default, so three
 * attempts have failed by this time.
 */
const stuckMs = 110_000
/**
 * Uploads count as behind above this many segments of backlog. A healthy leader has the active segment and, briefly, a
 * closed one or two.
 */
const maxWaitingSegments = 3
/**
 * Topics are listed only if they take at least this share of what the largest topic, or other files, take. Deleting
 * records is not worthwhile below that.
 */
const minShare = 0.1

/**
 * What takes the space in one log directory. Undefined if the directory or its broker is offline, because no change to
 * a topic frees space then.
 */
export function diskUsage({ view, judgement }: Situation, broker: number, path: string): DiskUsage | undefined {
  const { brokers, largest } = view.disks?.value ?? {}
  const directories = brokers?.get(broker) ?? []
  const directory = directories.find((each) => each.path === path)
  if (largest === undefined || directory?.isOnline !== true || judgement.brokers.get(broker)?.state === 'down')
    return undefined
  // Report nothing without the partitions' sizes, because all used space would look like other files.
  if (directory.sizeBytes === undefined) return undefined
  const { totalBytes = 0, usableBytes = 0 } = directory
  const ofKafka = logBytesOnVolume(directories, directory) ?? 0
  const otherBytes = totalBytes - usableBytes - ofKafka
  const here =
    ofKafka < minShare * otherBytes ? [] : largest.filter((each) => each.broker === broker && each.path === path)
  const growing = judgement.disks.find((disk) => disk.broker === broker && disk.path === path)?.forecast?.topics ?? []
  const chosen =
    growing.length > 0
      ? growing.map(({ topic, bytes }) => here.find((each) => each.topic === topic) ?? { topic, bytes })
      : here.filter(({ bytes }) => bytes >= minShare * (here[0]?.bytes ?? 0))
  const topics = chosen.map((each) => ({ topic: each.topic, bytes: each.bytes, ...storageOf(each, view) }))
  return { topics, otherBytes: otherBytes > ofKafka ? otherBytes : undefined }
}

export const isInternalTopic = (topic: string): boolean => internalName.test(topic)

export function mayBeCompacted({ view: { configs } }: Situation, topic: string): boolean {
  const config = configs?.value.topics.get(topic)
  return compactionOf(config) !== false || configs?.value.deniedTopics.has(topic) === true
}

function storageOf(
  { topic, backlogs = [] }: Pick<TopicOnDisk, 'topic' | 'backlogs'>,
  { configs, service }: View,
): Pick<TopicDiskUsage, 'storage' | 'leaders'> {
  if (internalName.test(topic)) return { storage: 'internal' }
  const config = configs?.value.topics.get(topic)
  // Redpanda's tiering has configs of its own, which the exporter does not read.
  if (config === undefined || configs?.value.deniedTopics.has(topic) === true || service.replication !== 'isr')
    return { storage: 'unknown' }
  const { tiering, isCompactOnly } = config
  if (isCompactOnly === true) return { storage: 'compacted' }
  if (tiering === undefined) return { storage: config.retentionMs === Infinity ? 'kept_forever' : 'plain' }
  if (tiering.by === 'confluent') return { storage: 'confluent_tiered' }
  if (tiering.isCopyDisabled) return { storage: 'uploads_disabled' }
  if (tiering.delaysCopy) return { storage: 'uploads_delayed' }
  const stuck = backlogs.filter(({ waitedMs }) => waitedMs >= stuckMs)
  if (stuck.length > 0) return { storage: 'uploads_stuck', leaders: stuck.map(({ leader }) => leader) }
  const behind = backlogs.filter(({ bytes }) => bytes > maxWaitingSegments * (tiering.segmentBytes ?? Infinity))
  return behind.length > 0
    ? { storage: 'uploads_behind', leaders: behind.map(({ leader }) => leader) }
    : { storage: 'tiered' }
}
