/**
 * Lists the groups that Kafka holds up: the stalled ones, and those whose consumers read a partition that is offline or
 * holds back its new records. This avoids the cost of judging every group.
 */
import { findRow, topicsByName, type Layout } from '../../../model/facts/topology.ts'
import { memoize } from '../../../model/helpers/memoize.ts'
import type { Situation } from '../../situation.ts'
import { partitionAt } from '../../subjects/groups/commit-history.ts'
import type { StalledGroup } from '../../subjects/groups/stalled-groups.ts'
import type { TopicUsage } from '../../subjects/groups/topic-usage.ts'
import { hasNoConsumers, type GroupUsages } from '../../subjects/groups/usage.ts'
import { readFaultOf } from '../../subjects/groups/read-faults.ts'
import type { PartitionHealth } from '../../subjects/partitions/health.ts'

export interface BlockedGroup {
  readonly id: string
  /** Unix ms. Known only for a stalled group. */
  readonly since?: number
}

/** The blocked groups. Returns undefined instead of an empty list if a blocked group could go unnoticed. */
export function blockedGroups({
  history,
  judgement,
}: Pick<Situation, 'history' | 'judgement'>): readonly BlockedGroup[] | undefined {
  const { health, stalledGroups } = judgement
  // An exporter that starts in a total outage cannot read the groups, but knows from its state file what they consume.
  if (health === undefined || (history.groups === undefined && judgement.reachable !== false)) return stalledGroups
  const isAnyUnwritable = health.waiting + health.leaderless + health.unreachableLeader > 0
  const blocked = isAnyUnwritable ? addWaitingGroups(history.groupUsages, health, stalledGroups) : stalledGroups
  const isJudged = health.unjudged === 0 && health.unreachableIsr !== undefined
  return blocked?.length === 0 && !isJudged ? undefined : blocked
}

const addWaitingGroups = memoize(
  (
    { byId }: GroupUsages,
    health: PartitionHealth,
    stalled: readonly StalledGroup[] | undefined,
  ): readonly BlockedGroup[] | undefined => {
    const stalledIds = new Set(stalled?.map(({ id }) => id))
    const isBlocked = (row: number): boolean => readFaultOf(health, row) !== undefined
    const waiting: BlockedGroup[] = []
    for (const [id, usage] of byId) {
      if (stalledIds.has(id) || usage.usedAt === undefined || hasNoConsumers(usage, usage.seenAt)) continue
      if (usage.topics.some((topic) => readsAny(topic, health.layout, isBlocked))) waiting.push({ id })
    }
    return waiting.length === 0 ? stalled : [...(stalled ?? []), ...waiting]
  },
)

/** Whether the group reads a partition of this topic whose row in `layout` passes the test. */
export function readsAny(
  { topic, isDropped, pasts, firstRow, endRow }: TopicUsage,
  layout: Layout,
  includes: (row: number) => boolean,
): boolean {
  const current = topicsByName(layout).get(topic)
  if (current === undefined || isDropped) return false
  for (let row = firstRow; row < endRow; row++) {
    if (includes(findRow(layout, current, partitionAt(pasts, row)))) return true
  }
  return false
}
