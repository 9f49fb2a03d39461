/** Lists the consumer groups whose lag is not known, because a running broker cannot be read. */
import { coordinatorsIn } from '../../../model/facts/groups.ts'
import type { Situation } from '../../situation.ts'
import { readsAny } from './blocked.ts'

export interface UnwatchedGroups {
  /** Sorted. */
  readonly ids: readonly string[]
  /** A coordinator has never listed its groups, so there may be others. */
  readonly isPartial: boolean
}

/** The groups that these brokers coordinate and no longer report, and those that read their unread partitions. */
export function unwatchedGroups({ view, history, judgement }: Situation, brokers: readonly number[]): UnwatchedGroups {
  const { groups, groupUsages, topology } = history
  const requestOf = (id: number) => judgement.brokers.get(id)?.unanswered
  const leaders = brokers.filter((id) => requestOf(id)?.hidesOffsets === true || judgement.unreadLeaders.includes(id))
  const coordinators = brokers.filter((id) => leaders.includes(id) || requestOf(id)?.hidesGroups === true)
  if (groups === undefined || topology === undefined || coordinators.length === 0) return { ids: [], isPartial: false }

  const { layout, leader } = topology.partitions
  const coordinatorOf = coordinatorsIn(topology.partitions)
  // Use the last poll to see which groups were reported. A broker whose offsets cannot be read may still report its
  // groups, because the two requests share a connection only with some Kafka versions.
  const polled = view.groups?.value.groups ?? []
  const reported = new Set(polled.filter(({ areOffsetsUnknown }) => areOffsetsUnknown !== true).map(({ id }) => id))
  const isUnread = (row: number): boolean => leaders.includes(leader[row] ?? -1)
  const isUnwatched = (id: string): boolean => {
    const usage = groupUsages.byId.get(id)
    if (!reported.has(id) && coordinators.includes(coordinatorOf(id) ?? usage?.coordinator ?? -1)) return true
    return usage?.topics.some((topic) => readsAny(topic, layout, isUnread)) === true
  }
  return {
    ids: groups.knownIds.filter(isUnwatched).sort(),
    isPartial: groups.isListPartial === true || (groups.unlistedPartitions?.length ?? 0) > 0,
  }
}
