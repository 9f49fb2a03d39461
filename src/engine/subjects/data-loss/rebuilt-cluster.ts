/**
 * Finds the records that a cluster lost by starting without its metadata, as when all its disks are empty. Its topics
 * then vanish as deleted or hidden topics do, so only a new cluster id or a new metadata log shows the loss.
 */
import { mapRows, type Topology } from '../../../model/facts/topology.ts'
import type { Checked, StoredEnds } from './truncation.ts'
import { noEpoch, watermarkAt } from './watermarks.ts'
import type { Quorums } from '../quorum/metadata-mode.ts'
import type { Recognition } from '../service/recognition.ts'
import { hasRealIsr } from '../../../model/facts/service.ts'

/** What was known of the cluster before a new topology arrived. */
interface FormerCluster {
  readonly topology: Topology | undefined
  /** `mono` ms at which that topology was last requested. undefined if it is from the state file. */
  readonly topologyAt: { readonly last: number } | undefined
  readonly quorums: Pick<Quorums, 'kraft'>
  readonly recognition: Pick<Recognition, 'service'>
}

/** Whether `now` is the first topology with another cluster id, or from another metadata log. */
export function isReplaced({ topology: last, topologyAt, quorums }: FormerCluster, now: Topology): boolean {
  if (last === undefined || topologyAt === undefined) return false
  return last.clusterId !== now.clusterId || (quorums.kraft?.log?.replacedAt ?? -Infinity) > topologyAt.last
}

/**
 * Whether the cluster was replaced by what looks like the same servers on empty disks. A different, empty cluster at
 * the same addresses looks the same.
 */
export function isRebuilt(former: FormerCluster, now: Topology, canaryTopic: string | undefined): boolean {
  const { topology: last, recognition } = former
  if (last?.clusterId === undefined || now.clusterId === undefined || !isReplaced(former, now)) return false
  const service = recognition.service.value
  if (service.isManaged || service.isStateless || !hasRealIsr(service) || isProxied(last) || isProxied(now))
    return false
  if (last.clusterId === now.clusterId) return true
  // Rule out a switch to a standby cluster. A standby cluster has topics, or its brokers have other addresses.
  const isEmpty = now.partitions.layout.topics.every(({ name, internal }) => internal || name === canaryTopic)
  return (
    isEmpty && now.brokers.some(({ host, port }) => last.brokers.some((old) => old.host === host && old.port === port))
  )
}

function isProxied({ brokers }: Topology): boolean {
  return new Set(brokers.map(({ host, port }) => `${host}:${port}`)).size < brokers.length
}

/** The committed records of the partitions that the new cluster lacks. */
export function lostInRebuild(ends: StoredEnds, now: Topology, isOtherCluster: boolean): Checked {
  const { placement, watermarks } = ends
  const survivingIds = new Set(now.partitions.layout.topics.flatMap(({ id }) => id ?? []))
  const truncated = [...mapRows(now.partitions.layout, placement.layout)].flatMap((rowNow, row) => {
    // Before Kafka 2.8 a topic has no id, so a new topic of the same name looks like the old one.
    if (rowNow >= 0 && !isOtherCluster) return []
    if (survivingIds.has(placement.layout.topics[placement.layout.topicOf[row] ?? -1]?.id ?? '')) return []
    // Prefer the unchecked high watermark, because the new topic's offsets may already have replaced the current one.
    const { epoch, logStart: from, highWatermark: to } = watermarks.unchecked.get(row) ?? watermarkAt(watermarks, row)
    if (epoch === noEpoch || from >= to) return []
    return [{ row, partition: placement.layout.partition[row] ?? -1, leader: placement.leader[row] ?? -1, from, to }]
  })
  return { ...ends, truncated, incomplete: [], isRebuilt: true }
}
