/**
 * Keeps exporting (holds) the consumer lag that a poll could not measure, for as long as age.ts allows.
 *
 * - If a slow broker leaves only a range for the lag, rough-lag.ts decides.
 * - If the committed offset is confirmed and no newer than the end offset, the lag is their difference. So the lag
 *   falls when the group commits in an offline partition, and grows while the group cannot commit.
 * - Otherwise the last lag stays. An old commit would invent lag, and an old end offset would hide it.
 */
import { hasRange, sameTimeMs } from '../../../model/facts/groups.ts'
import { mapRows, noLeader, type Partitions } from '../../../model/facts/topology.ts'
import { rowRanges, type HeldCommits, type HeldGroup } from './commits.ts'
import type { HeldOffsets } from './offsets.ts'
import { polledLagSeconds, roughLag } from './rough-lag.ts'

export interface HeldGroups extends HeldCommits {
  /** When the end offset in each lag was read, in `mono` ms. Undefined if the newest poll measured every lag. */
  readonly endsReadAt?: Float64Array
  /** Group id -> when its oldest held end offset was read, in `mono` ms. */
  readonly oldestEnds?: ReadonlyMap<string, number>
  /** The last lag in seconds of each row that has a range or a held lag. Undefined if there is no such row. */
  readonly seconds?: Float64Array
  /** The lag in seconds of each row of `poll` that has a range. */
  readonly polledSeconds?: Float64Array
}

interface End {
  readonly end: number
  readonly readAt: number
}

interface Lag extends End {
  readonly committed: number
  readonly lag: number
}

interface LastLag extends Lag {
  readonly seconds: number
}

export function holdLag(
  before: HeldGroups | undefined,
  commits: HeldCommits,
  offsets: HeldOffsets | undefined,
  partitions: Partitions | undefined,
): HeldGroups {
  const { layout, committed, groups, polledAt: now, poll, polledRows } = commits
  const { ranges } = poll.value.commits
  const lacksLag = (row: number): boolean => Number.isNaN(commits.lag[row]) && !Number.isNaN(committed[row])
  // Check with `includes` first, because it is several times faster and is all that a healthy cluster needs.
  const lacksAny = commits.lag.includes(Number.NaN) && committed.some((_, row) => lacksLag(row))
  if (!lacksAny && ranges === undefined) return commits

  const lastLagOf = before && lastLags(before, commits)
  const offsetRows = offsets && mapRows(offsets.layout, layout.partitions)
  const leaderRows = partitions && mapRows(partitions.layout, layout.partitions)
  const [end, lag] = [commits.end.slice(), commits.lag.slice()]
  const endsReadAt = new Float64Array(lag.length).fill(now)
  const oldestEnds = new Map<string, number>()
  const seconds = new Float64Array(lag.length).fill(Number.NaN)
  const polledSeconds = new Float64Array(ranges?.max.length ?? 0).fill(Number.NaN)
  const unmeasured = (row: number, group: HeldGroup, last: Lag | undefined): Lag | undefined => {
    const partition = layout.partitionOf[row] ?? -1
    const isLeaderless = partitions?.leader[leaderRows?.[partition] ?? -1] === noLeader
    const isFromThisPoll = group.commitsAge === undefined && group.readAt === undefined
    const isCommitConfirmed = isFromThisPoll || group.commitsAge?.confirmedAt === now
    const commit = committed[row] ?? Number.NaN
    const ofPartition = offsets && endAt(offsets, offsetRows?.[partition] ?? -1)
    const endLaterByMs = (ofPartition?.readAt ?? -Infinity) - now
    const isEndAsNew = isLeaderless || commit === last?.committed || (endLaterByMs >= 0 && endLaterByMs <= sameTimeMs)
    return isCommitConfirmed && isEndAsNew ? countLag(commit, last, ofPartition) : last && sameLag(commit, last)
  }
  for (let row = 0; row < lag.length; row++) {
    const group = groups[layout.groupOf[row] ?? -1]
    const polledRow = polledRows?.[row] ?? row
    if (group === undefined || !(lacksLag(row) || hasRange(ranges, polledRow))) continue
    const last = lastLagOf?.(group.id, layout.partitionOf[row] ?? -1)
    let held: Pick<Lag, 'end' | 'lag' | 'readAt'> | undefined
    if (!lacksLag(row) && ranges !== undefined) {
      const rough = roughLag(ranges, polledRow, polledLagSeconds(poll, polledRow), last)
      seconds[row] = polledSeconds[polledRow] = rough.seconds
      held = { lag: rough.lag, readAt: rough.readAt, end: (committed[row] ?? Number.NaN) + rough.lag }
    } else {
      seconds[row] = last?.seconds ?? Number.NaN
      held = unmeasured(row, group, last)
    }
    end[row] = held?.end ?? Number.NaN
    lag[row] = held?.lag ?? Number.NaN
    if (held === undefined || Number.isNaN(held.lag)) continue
    endsReadAt[row] = held.readAt
    oldestEnds.set(group.id, Math.min(held.readAt, oldestEnds.get(group.id) ?? Infinity))
  }
  return { ...commits, end, lag, endsReadAt, oldestEnds, seconds, polledSeconds }
}

function endAt(offsets: HeldOffsets, row: number): End | undefined {
  const end = offsets.latest[row] ?? Number.NaN
  return Number.isNaN(end) ? undefined : { end, readAt: offsets.readAt[row] ?? -Infinity }
}

/**
 * Keeps the last lag. The end offset is shifted with the commit, so that the next poll finds the same distance between
 * them.
 */
function sameLag(committed: number, last: Lag): Lag {
  return { committed, lag: last.lag, end: last.end + committed - last.committed, readAt: last.readAt }
}

function countLag(committed: number, last: Lag | undefined, ofPartition: End | undefined): Lag | undefined {
  // The end offset of a held lag has moved with the commit. A reading below it predates that commit, and would hide the lag.
  const isNewer = last === undefined || (ofPartition && ofPartition.readAt > last.readAt && ofPartition.end >= last.end)
  const newest = isNewer === true ? ofPartition : last
  // An end offset below the commit came from a slow leader, and is older than its response. That is no lag of 0.
  if (newest === undefined || (last === undefined && newest.end < committed)) return undefined
  // A share group's lag leaves out the records that it has finished beyond its committed offset.
  const consumed = last?.committed === committed ? last.end - last.lag : committed
  // The end offset may be older than the commit, which would make the lag negative. That would indicate lost records,
  // so a lag is negative only if it was measured that way.
  const lag = Math.max(newest.end - consumed, Math.min(0, last?.lag ?? 0))
  return { committed, lag, end: consumed + lag, readAt: newest.readAt }
}

/** Returns a function that finds the last lag of a group in a partition of the new poll. */
function lastLags(
  before: HeldGroups,
  { layout }: HeldCommits,
): (group: string, partition: number) => LastLag | undefined {
  const ranges = rowRanges(before.layout)
  const partitionsBefore = mapRows(before.layout.partitions, layout.partitions)
  return (group, partition) => {
    const row = findSorted(before.layout.partitionOf, partitionsBefore[partition] ?? -1, ranges.get(group) ?? [0, 0])
    const lag = before.lag[row] ?? Number.NaN
    if (Number.isNaN(lag)) return undefined
    const polledRow = before.polledRows?.[row] ?? row
    const { commits } = before.poll.value
    const wasExact = !Number.isNaN(commits.lag[polledRow] ?? Number.NaN) && !hasRange(commits.ranges, polledRow)
    return {
      committed: before.committed[row] ?? Number.NaN,
      end: before.end[row] ?? Number.NaN,
      lag,
      seconds: wasExact ? polledLagSeconds(before.poll, polledRow) : (before.seconds?.[row] ?? Number.NaN),
      readAt: before.endsReadAt?.[row] ?? before.polledAt,
    }
  }
}

/** The index of `value` in an ascending range of `column`, or -1. */
function findSorted(column: Int32Array, value: number, [first, end]: readonly [number, number]): number {
  let [low, high] = [first, end]
  while (low < high) {
    const middle = (low + high) >>> 1
    if ((column[middle] ?? value) < value) low = middle + 1
    else high = middle
  }
  return low < end && column[low] === value ? low : -1
}
