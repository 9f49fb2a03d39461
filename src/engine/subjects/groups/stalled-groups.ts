/** Decides which consumer groups are stalled because their coordinator cannot serve them. */
import { offsetsPartitionOf, offsetsTopic, type Groups } from '../../../model/facts/groups.ts'
import { findRow, topicsByName } from '../../../model/facts/topology.ts'
import type { PendingCoordinator } from './coordinators.ts'
import { writeStates, type PartitionHealth } from '../partitions/health.ts'

/**
 * A consumer group that can neither commit offsets nor rebalance, even if its own topics are healthy. This can happen
 * while the coordinator responds, because a commit waits for every in-sync replica of `__consumer_offsets`
 * (offsets.commit.required.acks).
 */
export interface StalledGroup {
  readonly id: string
  readonly offsetsPartition: number
  /** Unix ms at which the exporter first saw the cause. */
  readonly since: number
  /**
   * - `unwritable`: the group's partition of `__consumer_offsets` accepts no writes.
   * - `loading`: the partition's new leader is still loading the offsets.
   * - `not_loaded`: the partition's leader denies being the coordinator, as it does after a failed load.
   */
  readonly cause: 'unwritable' | 'loading' | 'not_loaded'
  /** The broker that is loading the offsets. */
  readonly loadingBroker?: number
}

type KnownGroups = Pick<Groups, 'knownIds' | 'unlistedPartitions' | 'unloaded' | 'askedAt' | 'loadingCoordinators'> &
  Partial<Pick<Groups, 'groups'>>

/**
 * At every move of a coordinator, both brokers refuse its groups for a moment, and clients just retry. So a refusal is
 * a stall only if a poll at least this much later is refused, too. Without the wait, a planned restart was reported as
 * critical although the consumer saw no pause. A longer wait delays the report of a real stall.
 */
const coordinatorMoveMs = 1_000

/**
 * The stalled groups, longest stall first. Returns undefined instead of an empty list if a stall could go unnoticed:
 * - ACLs hide `__consumer_offsets` or the groups.
 * - It is unknown whether a partition of `__consumer_offsets` takes writes.
 * - A coordinator failed before it listed its groups.
 * - A coordinator has only just begun to refuse a group.
 *
 * `seesAll` is true if Kafka lists every group to the exporter's user. `pending` holds the coordinators that may still
 * be loading. A group of such a coordinator is known to work only once the coordinator has listed it.
 */
export function judgeStalledGroups(
  groups: KnownGroups | undefined,
  partitions: PartitionHealth | undefined,
  seesAll = true,
  pending: readonly PendingCoordinator[] = [],
): readonly StalledGroup[] | undefined {
  if (groups === undefined || partitions === undefined) return undefined
  const { layout, writes, unwritableSince } = partitions
  const topic = topicsByName(layout).get(offsetsTopic)
  if (groups.knownIds.length === 0 && !seesAll) return undefined
  // Kafka creates the topic for the first group.
  if (topic === undefined) return groups.knownIds.length === 0 ? [] : undefined
  const pendingAt = pendingByPartition(pending)
  const listedBy = new Map(pendingAt.size === 0 ? [] : groups.groups?.map(({ id, coordinator }) => [id, coordinator]))
  const unwritableAt = (partition: number): number => unwritableSince[findRow(layout, topic, partition)] ?? Number.NaN
  const stalled = groups.knownIds.flatMap((id) => {
    const partition = offsetsPartitionOf(id, topic.count)
    return stallOf(id, partition, unwritableAt(partition), groups) ?? []
  })
  if (stalled.length > 0) return stalled.sort((a, b) => a.since - b.since)

  const isUnconfirmed = (id: string): boolean => {
    if (groups.unloaded?.has(id) === true) return true
    const partition = offsetsPartitionOf(id, topic.count)
    const areWritesUnknown = (writes[findRow(layout, topic, partition)] ?? writeStates.unknown) === writeStates.unknown
    const coordinator = pendingAt.get(partition)
    return areWritesUnknown || (coordinator !== undefined && listedBy.get(id) !== coordinator.broker)
  }
  const isUnusable = (partition: number): boolean =>
    pendingAt.get(partition)?.state === 'loading' || !Number.isNaN(unwritableAt(partition))
  return groups.knownIds.some(isUnconfirmed) || groups.unlistedPartitions?.some(isUnusable) === true ? undefined : []
}

/** `unwritableSince` is NaN if the group's partition accepts writes. Returns undefined if the group is not stalled. */
function stallOf(
  id: string,
  offsetsPartition: number,
  unwritableSince: number,
  groups: KnownGroups,
): StalledGroup | undefined {
  if (!Number.isNaN(unwritableSince)) return { id, offsetsPartition, since: unwritableSince, cause: 'unwritable' }
  const since = groups.unloaded?.get(id)
  if (since === undefined || (groups.askedAt ?? Infinity) - since < coordinatorMoveMs) return undefined
  const loadingBroker = groups.loadingCoordinators?.get(id)
  if (loadingBroker === undefined) return { id, offsetsPartition, since, cause: 'not_loaded' }
  return { id, offsetsPartition, since, cause: 'loading', loadingBroker }
}

/** Partition of `__consumer_offsets` -> its coordinator, if that coordinator may still be loading. */
function pendingByPartition(pending: readonly PendingCoordinator[]): ReadonlyMap<number, PendingCoordinator> {
  const byPartition = new Map<number, PendingCoordinator>()
  for (const coordinator of pending.filter(({ kind }) => kind === 'group')) {
    for (const partition of coordinator.partitions) byPartition.set(partition, coordinator)
  }
  return byPartition
}
