/** What Kafka stores about consumer groups, and which broker coordinates each. applications/ has their members. */
import { offsetsPartitionOf, offsetsTopic } from '../../../src/model/facts/groups.ts'
import type { ApplicationSetup } from '../applications/story.ts'
import type { Cluster, Partition } from './cluster.ts'

export interface Commit {
  readonly offset: number
  /**
   * The offset that Kafka reports. A share group's stored start offset is behind by the last acknowledged batch, and
   * the coordinator corrects only the lag for this: end offset - start offset - deliveryCompleteCount.
   */
  readonly stored: number
  readonly at: number
}

export interface Group {
  readonly id: string
  readonly type: ApplicationSetup['type']
  readonly commits: Map<Partition, Commit>
  state: 'Empty' | 'Stable' | 'PreparingRebalance'
  emptySince: number
  /** The partitions of the group's one member. */
  assigned: readonly Partition[]
}

export interface Groups {
  readonly byId: Map<string, Group>
  /** Each partition of `__consumer_offsets` -> its leader, and until when that broker loads the groups. */
  readonly loads: Map<Partition, { readonly broker: number; readonly until: number }>
}

export const noGroups = (): Groups => ({ byId: new Map(), loads: new Map() })

export function groupOf({ groups }: Cluster, id: string, type: Group['type']): Group {
  const empty: Group = { id, type, commits: new Map(), state: 'Empty', emptySince: -Infinity, assigned: [] }
  return groups.byId.getOrInsert(id, empty)
}

/** Kafka deletes an empty group with its last offset. */
export function exists({ state, commits }: Group): boolean {
  return state !== 'Empty' || commits.size > 0
}

const offsetsPartitions = new WeakMap<readonly Partition[], readonly Partition[]>()

function offsetsPartitionsOf({ partitions }: Cluster): readonly Partition[] {
  return offsetsPartitions.getOrInsertComputed(partitions, () => partitions.filter((p) => p.topic === offsetsTopic))
}

/** The group's partition of `__consumer_offsets`, whose leader is the group's coordinator. */
export function homeOf(cluster: Cluster, id: string): Partition | undefined {
  const partitions = offsetsPartitionsOf(cluster)
  return partitions[offsetsPartitionOf(id, partitions.length)]
}

export function isLoading({ groups, now }: Cluster, home: Partition): boolean {
  return now < (groups.loads.get(home)?.until ?? -Infinity)
}

export function isAnyLoading(cluster: Cluster, groups: readonly Group[]): boolean {
  return groups.flatMap(({ id }) => homeOf(cluster, id) ?? []).some((home) => isLoading(cluster, home))
}

/** Whether the group can commit and rebalance. Both are writes with acks=all to its partition of `__consumer_offsets`. */
export function isCoordinated(cluster: Cluster, id: string): boolean {
  const home = homeOf(cluster, id)
  return home?.write === 'ok' && !isLoading(cluster, home)
}

export function commit({ type, commits }: Group, partition: Partition, offset: number, at: number): void {
  const stored = type === 'share' ? Math.max(partition.log.start, commits.get(partition)?.offset ?? offset) : offset
  commits.set(partition, { offset, stored: Math.min(stored, offset), at })
}

export const defaultOffsetsRetentionMinutes = 7 * 24 * 60

/** Begins the loads of new coordinators, and expires offsets. */
export function runCoordinators(cluster: Cluster): void {
  const { groups, now, setup } = cluster
  if (groups.byId.size === 0) return
  for (const home of offsetsPartitionsOf(cluster)) {
    const before = groups.loads.get(home)
    const until = before === undefined ? -Infinity : now + 1_000 * (setup.groupLoadSeconds ?? 0)
    if (before?.broker !== home.leader) groups.loads.set(home, { broker: home.leader, until })
  }
  const expiredAt = now - 60_000 * (setup.offsetsRetentionMinutes ?? defaultOffsetsRetentionMinutes)
  for (const group of groups.byId.values()) if (isCoordinated(cluster, group.id)) expireOffsets(group, expiredAt)
}

/**
 * Follows `offsetExpirationCondition` of Kafka's group classes. An empty classic group counts from when it became
 * empty, and all others from each partition's last commit. Subscribed topics and share groups never expire.
 */
function expireOffsets({ type, state, emptySince, commits, assigned }: Group, expiredAt: number): void {
  if (type === 'share') return
  for (const [partition, { at }] of commits) {
    const since = type === 'classic' && state === 'Empty' ? emptySince : at
    if (since <= expiredAt && !assigned.some(({ topic }) => topic === partition.topic)) commits.delete(partition)
  }
}
