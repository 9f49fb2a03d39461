/** Follows from poll to poll whether groups, and their single partitions, make progress. */
import { isRebalancing, type Commits, type Group, type GroupLayout } from '../../model/groups.ts'
import { mapRows } from '../../model/topology.ts'
import type { GroupCommits } from './commits.ts'

export interface Progress extends Required<Pick<Group, 'advancedAt' | 'observedSince' | 'rebalances'>> {
  /** The sum of the group's committed offsets. Undefined until they have been read. */
  readonly sum: number | undefined
}

/** Between the rounds of an endless rebalance, a group can be Stable for some polls. */
const rebalanceGapMs = 60_000

/** A group whose offsets were not read in this poll keeps its previous progress. */
export function nextProgress(
  last: ReadonlyMap<string, Progress>,
  groups: readonly GroupCommits[],
  sums: Float64Array,
  mono: number,
): ReadonlyMap<string, Progress> {
  const progress = new Map<string, Progress>()
  for (const [g, { group, response }] of groups.entries()) {
    const { sum: before, advancedAt, observedSince = mono, rebalances: earlier } = last.get(group.id) ?? {}
    const sum = response === undefined ? before : (sums[g] ?? 0)
    const hasAdvanced = sum !== undefined && before !== undefined && sum > before
    const ongoing = hasAdvanced || mono - (earlier?.lastAt ?? mono) > rebalanceGapMs ? undefined : earlier
    const rebalances = isRebalancing(group) ? { since: ongoing?.since ?? mono, lastAt: mono } : ongoing
    progress.set(group.id, { sum, advancedAt: hasAdvanced ? mono : advancedAt, observedSince, rebalances })
  }
  return progress
}

type Moves = Required<Pick<Commits, 'unmovedSince' | 'lastPauseMs' | 'lastStep'>>

/** `earlierRows` is the result of `mapCommitRows`. */
export function nextMoves(
  last: Commits | undefined,
  { committed }: Pick<Commits, 'committed'>,
  earlierRows: Int32Array | undefined,
  mono: number,
): Moves {
  const unmovedSince = new Float64Array(committed.length).fill(mono)
  const lastPauseMs = new Float32Array(committed.length)
  const lastStep = new Float32Array(committed.length)
  for (let row = 0; last !== undefined && row < committed.length; row++) {
    const earlier = earlierRows?.[row] ?? row
    const step = (committed[row] ?? Number.NaN) - (last.committed[earlier] ?? Number.NaN)
    const since = last.unmovedSince?.[earlier] ?? mono
    if (step > 0) {
      lastPauseMs[row] = mono - since
      lastStep[row] = step
    } else if (step === 0) {
      lastPauseMs[row] = last.lastPauseMs?.[earlier] ?? 0
      lastStep[row] = last.lastStep?.[earlier] ?? 0
      const hadUnread = (last.lag[earlier] ?? 0) > 0 && last.writtenAt[earlier] !== Infinity
      if (hadUnread || (last.lost[earlier] ?? 0) > 1) unmovedSince[row] = since
    }
  }
  return { unmovedSince, lastPauseMs, lastStep }
}

/** For each row of `to`, the row of the same group and partition in `from`, or -1. undefined if there is nothing to map. */
export function mapCommitRows(from: GroupLayout | undefined, to: GroupLayout): Int32Array | undefined {
  if (from === undefined || from === to) return undefined
  const partitionRows = mapRows(from.partitions, to.partitions)
  const groupIndexes = new Map(from.ids.map((id, index) => [id, index]))
  const groups = to.ids.map((id) => groupIndexes.get(id) ?? -1)
  return to.groupOf.map((group, row) =>
    findCommit(from, groups[group] ?? -1, partitionRows[to.partitionOf[row] ?? -1] ?? -1),
  )
}

/** A binary search, because the rows ascend by group and then by partition. */
function findCommit({ groupOf, partitionOf }: GroupLayout, group: number, partition: number): number {
  let low = 0
  let high = groupOf.length - 1
  while (low <= high) {
    const middle = (low + high) >>> 1
    const order = (groupOf[middle] ?? 0) - group || (partitionOf[middle] ?? 0) - partition
    if (order === 0) return middle
    if (order < 0) low = middle + 1
    else high = middle - 1
  }
  return -1
}
