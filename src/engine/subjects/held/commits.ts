/**
 * Keeps each group's last committed offsets and member count while they cannot be read (see age.ts). These "held"
 * values cannot change while the group's partition of `__consumer_offsets` has no leader, or while its coordinator has
 * not loaded the group.
 */
import {
  coordinatorsIn,
  sameGroupLayout,
  type Commits,
  type Group,
  type GroupLayout,
  type Groups,
} from '../../../model/facts/groups.ts'
import { mapRows, noLeader, type Partitions } from '../../../model/facts/topology.ts'
import type { Observed } from '../../../model/view.ts'
import { heldAge, isRecent, justRead, type Age } from './age.ts'

/**
 * A group's held values. A value without an age is from the newest poll, so a plain `Group` is a valid `HeldGroup` with
 * nothing held.
 */
export interface HeldGroup extends Pick<Group, 'id' | 'members' | 'areOffsetsUnknown' | 'readAt'> {
  readonly commitsAge?: Age | undefined
  readonly membersAge?: Age | undefined
  /** The time (`mono` ms) at which the coordinator began to list the group without reporting its offsets or members. */
  readonly withheldSince?: number | undefined
}

/**
 * The committed offsets of all groups, including held ones. While all coordinators respond, these are the poll's own
 * columns.
 */
export interface HeldCommits extends Pick<Commits, 'layout' | 'committed' | 'end' | 'lag'> {
  /** When the newest poll began, in `mono` ms. */
  readonly polledAt: number
  /** In the order of `layout.ids`. */
  readonly groups: readonly HeldGroup[]
  readonly poll: Observed<Groups>
  /** For each row, its row in `poll`, or -1 if its commit is held. Undefined if the rows are those of `poll`. */
  readonly polledRows?: Int32Array
}

/** Adds to the poll the last values of the groups that it lacks although they still exist. lag.ts holds their lag. */
export function holdCommits(
  before: HeldCommits | undefined,
  observed: Observed<Groups>,
  partitions: Partitions | undefined,
): HeldCommits {
  const [poll, polledAt] = [observed.value, observed.at.mono]
  const { layout, committed, end, lag } = poll.commits
  const polled: HeldCommits = { polledAt, poll: observed, groups: poll.groups, layout, committed, end, lag }
  const isComplete = poll.knownIds.length === poll.groups.length && poll.groups.every(isFullyRead)
  if (before === undefined || isComplete) return polled

  const groups = holdGroups(before, poll, polledAt, partitions)
  const hasSameRows = groups.length === poll.groups.length && groups.every(({ commitsAge }) => commitsAge === undefined)
  return hasSameRows ? { ...polled, groups } : { ...polled, groups, ...mergeRows(groups, polled, before) }
}

function isFullyRead({ members, areOffsetsUnknown }: Group): boolean {
  return members !== undefined && areOffsetsUnknown !== true
}

function holdGroups(
  before: HeldCommits,
  { groups, knownIds, unloaded }: Groups,
  now: number,
  partitions: Partitions | undefined,
): readonly HeldGroup[] {
  const listed = new Map(groups.map((group) => [group.id, group]))
  const earlier = new Map(before.groups.map((group) => [group.id, group]))
  const coordinatorOf = partitions && coordinatorsIn(partitions)
  // A deleted group is in neither list.
  return [...new Set([...listed.keys(), ...knownIds])].sort().flatMap((id): HeldGroup | readonly [] => {
    const [group, last] = [listed.get(id), earlier.get(id)]
    if (last === undefined || (group !== undefined && isFullyRead(group))) return group ?? []
    const cannotChange = coordinatorOf?.(id) === noLeader || unloaded?.has(id) === true
    // Hold the values only for `holdMs` if the coordinator lists the group but does not report them, as after a change
    // of ACLs, because that may last for ever.
    const withheldSince = group !== undefined && !cannotChange ? (last.withheldSince ?? before.polledAt) : undefined
    const hold = (age = justRead(before.polledAt)): Age | undefined =>
      isRecent(withheldSince ?? now, now) ? heldAge(age, cannotChange, now) : undefined
    const lacksCommits = group === undefined || group.areOffsetsUnknown === true
    const commitsAge = lacksCommits && last.areOffsetsUnknown !== true ? hold(last.commitsAge) : undefined
    const membersAge = group?.members === undefined && last.members !== undefined ? hold(last.membersAge) : undefined
    if (commitsAge === undefined && membersAge === undefined) return group ?? []
    const members = membersAge === undefined ? group?.members : last.members
    return {
      id,
      members,
      readAt: group?.readAt,
      areOffsetsUnknown: lacksCommits && commitsAge === undefined,
      commitsAge,
      membersAge,
      withheldSince,
    }
  })
}

/** Group id -> its first row, and the row after its last. */
export function rowRanges({ ids, groupOf }: GroupLayout): ReadonlyMap<string, readonly [number, number]> {
  let end = 0
  return new Map(
    ids.map((id, group) => {
      const first = end
      while (groupOf[end] === group) end++
      return [id, [first, end]]
    }),
  )
}

/** Takes the rows of each group from one poll, so that no sum mixes a part of one response with a part of another. */
function mergeRows(
  groups: readonly HeldGroup[],
  polled: HeldCommits,
  before: HeldCommits,
): Pick<HeldCommits, 'layout' | 'committed' | 'end' | 'lag' | 'polledRows'> {
  const { partitions } = polled.layout
  const [polledRanges, earlierRanges] = [rowRanges(polled.layout), rowRanges(before.layout)]
  const partitionsNow = mapRows(partitions, before.layout.partitions)
  const ranges = groups.map(({ id, commitsAge }) => (commitsAge ? earlierRanges : polledRanges).get(id) ?? [0, 0])
  const maxRows = ranges.reduce((sum, [first, end]) => sum + end - first, 0)
  const [groupOf, partitionOf] = [new Int32Array(maxRows), new Int32Array(maxRows)]
  const unknown = (): Float64Array => new Float64Array(maxRows).fill(Number.NaN)
  const [committed, end, lag] = [unknown(), unknown(), unknown()]
  const polledRows = new Int32Array(maxRows).fill(-1)
  let count = 0
  for (const [group, [firstRow, endRow]] of ranges.entries()) {
    const isHeld = groups[group]?.commitsAge !== undefined
    const source = isHeld ? before : polled
    for (let row = firstRow; row < endRow; row++) {
      const listed = source.layout.partitionOf[row] ?? -1
      const partition = isHeld ? (partitionsNow[listed] ?? -1) : listed
      if (partition < 0) continue
      groupOf[count] = group
      partitionOf[count] = partition
      committed[count] = source.committed[row] ?? Number.NaN
      if (!isHeld) {
        polledRows[count] = row
        end[count] = polled.end[row] ?? Number.NaN
        lag[count] = polled.lag[row] ?? Number.NaN
      }
      count++
    }
  }
  const layout = {
    ids: groups.map(({ id }) => id),
    partitions,
    groupOf: groupOf.subarray(0, count),
    partitionOf: partitionOf.subarray(0, count),
  }
  return {
    // Reuse an unchanged layout, because the label text is cached for each layout.
    layout: sameGroupLayout(before.layout, layout) ? before.layout : layout,
    committed: committed.subarray(0, count),
    end: end.subarray(0, count),
    lag: lag.subarray(0, count),
    polledRows: polledRows.subarray(0, count),
  }
}
