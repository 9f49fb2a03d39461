/**
 * Finds the consumer groups that a Kafka outage blocks, although their lag does not show the blockage. The lag is then
 * unknown, or does not grow because the producers are blocked too. The duration of the blockage counts against the
 * group's lag limit instead.
 */
import { defaultGroupLimits, type GroupLimit } from '../../../model/settings/group-limits.ts'
import { memoize } from '../../../model/helpers/memoize.ts'
import { findRow, topicsByName } from '../../../model/facts/topology.ts'
import { isUnusable, isUnwritable, type PartitionHealth } from '../../subjects/partitions/health.ts'
import type { Situation } from '../../situation.ts'
import { candidatesFor, limitsOfGroup, strictestOf } from '../../../model/settings/limit-matching.ts'
import { isBlockedTooLong } from '../../subjects/groups/over-limit.ts'
import { partitionAt } from '../../subjects/groups/commit-history.ts'
import type { StalledGroup } from '../../subjects/groups/stalled-groups.ts'
import { isLaterThan } from '../../subjects/groups/times.ts'
import type { TopicUsage } from '../../subjects/groups/topic-usage.ts'
import type { GroupVerdict } from '../../subjects/groups/verdict.ts'

export type Blockage = { readonly limit: GroupLimit; readonly durationMs: number } & (
  | { readonly kind: 'stalled'; readonly stall: StalledGroup }
  | { readonly kind: 'offline'; readonly topic: string; readonly partitions: readonly number[] }
)

/**
 * The groups whose limit is shorter than the cluster's current outage. This pre-selection avoids judging all groups at
 * each failover.
 */
export function mayBeBlockedTooLong({ at, view, history, judgement }: Situation): readonly string[] {
  const { health, stalledGroups = [] } = judgement
  if (health === undefined) return []
  const limits = view.groupLimits ?? defaultGroupLimits
  const outageMs = at.wall - Math.min(offlineSince(health), stalledGroups[0]?.since ?? Infinity)
  if (!isBlockedTooLong(outageMs, strictestOf(limits))) return []
  const ids = new Set([...history.groupUsages.byId.keys(), ...stalledGroups.map(({ id }) => id)])
  return [...ids].filter((id) => candidatesFor(limits, id).some((limit) => isBlockedTooLong(outageMs, limit)))
}

const offlineSince = memoize(({ leaderless, unreachableLeader, state, unusableSince }: PartitionHealth): number => {
  if (leaderless + unreachableLeader === 0) return Infinity
  return unusableSince.reduce(
    (first, since, row) => (isUnusable(state[row]) ? Math.min(first, since) : first),
    Infinity,
  )
})

/**
 * The group's blockages, longest first. Empty if no broker responds, because the fault may then be in the exporter's
 * network.
 */
export function blockagesOf({ at, view, judgement }: Situation, verdict: GroupVerdict): readonly Blockage[] {
  const { health, reachable } = judgement
  if (health === undefined || reachable !== true || verdict.isRetired) return []
  const { id, usage, diagnosis, expectedBy } = verdict
  const limitOf = limitsOfGroup(view.groupLimits ?? defaultGroupLimits, id)
  const found: Blockage[] = []
  const addStall = (limit: GroupLimit): void => {
    if (diagnosis.kind === 'stalled') found.push({ ...diagnosis, limit, durationMs: at.wall - diagnosis.stall.since })
  }
  if (usage.topics.length === 0 && expectedBy !== undefined) addStall(expectedBy)
  for (const topicUsage of usage.topics.filter(({ isDropped, expiredAt }) => !isDropped && expiredAt === undefined)) {
    const { topic } = topicUsage
    const limit = limitOf(topic)
    const rows = healthRowsOf(topicUsage, health)
    const isLagKnown = verdict.topics.some((each) => each.topic === topic && each.totals.unknown === 0)
    if (!isLagKnown || rows.some((row) => isUnwritable(health, row))) addStall(limit)
    const offline = rows.filter((row) => isUnusable(health.state[row]))
    if (offline.length === 0) continue
    const since = offline.reduce((first, row) => Math.min(first, health.unusableSince[row] ?? first), at.wall)
    const partitions = offline.map((row) => health.layout.partition[row] ?? -1)
    found.push({ kind: 'offline', topic, partitions, limit, durationMs: at.wall - since })
  }
  return found
    .filter(({ limit, durationMs }) => !limit.isIgnored && wasRunning(verdict, at.mono - durationMs))
    .sort((a, b) => b.durationMs - a.durationMs)
}

/** The partitions that the group read when it was last seen, as rows of `health`. */
function healthRowsOf({ topic, pasts, firstRow, endRow }: TopicUsage, { layout }: PartitionHealth): readonly number[] {
  const current = topicsByName(layout).get(topic)
  if (current === undefined) return []
  return Array.from({ length: endRow - firstRow }, (_, i) => findRow(layout, current, partitionAt(pasts, firstRow + i)))
}

/**
 * Whether the group was running when the blockage began. A blockage stops commits and can evict members, so a group
 * counts as idle only if it was idle before.
 */
function wasRunning({ usage, expectedBy }: GroupVerdict, blockedAt: number): boolean {
  const { usedAt, isIdle, hadMembers, intervalMs = 0 } = usage
  if (usedAt === undefined) return !isIdle && expectedBy !== undefined
  return !isIdle || !isLaterThan(hadMembers ? 0 : intervalMs, blockedAt - usedAt)
}
