/**
 * Updates the held values of the consumer groups after each poll: the last known values, which are exported while they
 * cannot be read. The offsets of deleted topics are dropped at once.
 */
import { mapRows, type Layout } from '../../../model/facts/topology.ts'
import type { FactName, View } from '../../../model/view.ts'
import { holdCommits } from './commits.ts'
import { holdLag, type HeldGroups } from './lag.ts'
import type { HeldOffsets } from './offsets.ts'

interface Inputs extends Pick<View, 'topology' | 'groups'> {
  readonly offsets: HeldOffsets | undefined
  /** The partitions of the newest topology, however old. */
  readonly layout: Layout
  readonly hasLayoutChanged: boolean
}

export function nextHeldGroups(
  before: HeldGroups | undefined,
  { topology, groups, offsets, layout, hasLayoutChanged }: Inputs,
  arrived: FactName,
): HeldGroups | undefined {
  if (arrived !== 'groups' || groups === undefined)
    return before && hasLayoutChanged ? withoutDeletedTopics(before, layout) : before
  const partitions = topology?.value.partitions
  const commits = holdCommits(before, groups, partitions)
  // A topic may have been deleted during the poll.
  return withoutDeletedTopics(holdLag(before, commits, offsets, partitions), layout)
}

/** Clears the commits and the lag of deleted topics. A recreated topic counts as deleted. */
function withoutDeletedTopics(held: HeldGroups, layout: Layout): HeldGroups {
  const { partitions, partitionOf } = held.layout
  if (partitions === layout) return held
  const rowsNow = mapRows(layout, partitions)
  if (!partitionOf.some((partition) => rowsNow[partition] === -1)) return held
  const ifExists = (value: number, row: number): number => (rowsNow[partitionOf[row] ?? -1] === -1 ? Number.NaN : value)
  return { ...held, committed: held.committed.map(ifExists), lag: held.lag.map(ifExists) }
}
