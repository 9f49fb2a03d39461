/**
 * Remembers the offsets that Kafka has expired, and decides where the consumers resumed. With auto.offset.reset=latest,
 * which is the default, they start at the log end, and their first commit erases every trace of the unread records.
 */
import { topicsByName, type Offsets } from '../../../model/facts/topology.ts'
import { readCommitHistory, type CommitHistory, type CommitHistoryRows } from './commit-history.ts'
import type { Position, Skip } from './skips.ts'
import { maxBatchMs, settledMs } from './times.ts'

/** Partition number -> its commit history, for the partitions that have a committed offset. */
export function commitsIn({ pasts, firstRow, endRow }: CommitHistoryRows): ReadonlyMap<number, CommitHistory> {
  const rows = Array.from({ length: endRow - firstRow }, (_, i) => readCommitHistory(pasts, firstRow + i))
  return new Map(
    rows.filter(({ offset }) => !Number.isNaN(offset)).map((commitHistory) => [commitHistory.partition, commitHistory]),
  )
}

const positionOf = ({ partition, offset }: CommitHistory): Position => ({ partition, offset })

export const positionsIn = (rows: CommitHistoryRows): readonly Position[] =>
  [...commitsIn(rows).values()].map(positionOf)

/**
 * The offsets that have expired one by one while records were waiting. A quiet partition is left out: its offset also
 * expires under a running consumer that uses assign(), which keeps its position and skips nothing.
 *
 * A missing offset counts if it was seen unmoved for half of the offsets' retention (3.5 of 7 days), and its next
 * record was a minute old. Requiring the full retention would miss a commit that predates the first poll. Requiring
 * much less would count offsets that were deleted on purpose.
 */
export function vanishedPositions(
  before: CommitHistoryRows,
  now: CommitHistoryRows,
  offsetsRetentionMs: number,
): readonly Position[] {
  const commits = commitsIn(now)
  return [...commitsIn(before).values()]
    .filter(({ partition }) => !commits.has(partition))
    .filter(({ unmovedMs, ageMs }) => unmovedMs >= offsetsRetentionMs / 2 && ageMs >= settledMs)
    .map(positionOf)
}

export function withLogEnds(positions: readonly Position[], topic: string, offsets?: Offsets): readonly Position[] {
  const rows = offsets && topicsByName(offsets.layout).get(topic)
  if (offsets === undefined || rows === undefined) return positions
  const ends = new Map<number | undefined, number>()
  for (let row = rows.first; row < rows.first + rows.count; row++) {
    const end = offsets.latest[row] ?? Number.NaN
    if (end >= 0) ends.set(offsets.layout.partition[row], end)
  }
  return positions.map((position) => ({ ...position, end: ends.get(position.partition) ?? position.end }))
}

export interface Resumption {
  /** The expired offsets whose partitions have no commit with a known lag yet. */
  readonly pending: readonly Position[]
  readonly skip: Skip | undefined
  /** A first commit has left old records to read, so the consumers do not start at the log end. */
  readonly readsOldRecords: boolean
}

/**
 * Decides from their first commits where the consumers resumed after their offsets had expired. `unobservedMs` is the
 * time since a poll last showed the offsets missing.
 *
 * A skip is only inferred, because a consumer that reads the whole log again before its first commit looks the same. No
 * skip is reported if no record was waiting, or if a gap in the polls was longer than any batch and so may hide the
 * first commit.
 *
 * Example: offset 1,000 has expired, and the log ended at 5,000 before the consumers returned. A first commit of 5,020
 * counts as a skip of 4,020 records. One of 3,000 shows that the consumers read the old records.
 */
export function resumptionOf(
  topic: string,
  expired: readonly Position[],
  rows: CommitHistoryRows,
  unobservedMs: number,
): Resumption {
  const commits = commitsIn(rows)
  const pending: Position[] = []
  const passed: Position[] = []
  let records = 0
  for (const position of expired) {
    const { offset = Number.NaN, ageMs = Number.NaN } = commits.get(position.partition) ?? {}
    if (offset < Math.max(position.offset, position.end ?? 0) || ageMs >= settledMs)
      return { pending: [], skip: undefined, readsOldRecords: true }
    if (Number.isNaN(offset) || Number.isNaN(ageMs)) pending.push(position)
    else if (Math.min(offset, position.end ?? offset) > position.offset && unobservedMs <= maxBatchMs) {
      passed.push({ ...position, end: position.end ?? offset })
      records += offset - position.offset
    }
  }
  const last = passed.at(-1)
  const skip = last && { topic, partition: last.partition, records, isInferred: true, expired: passed }
  return { pending, skip, readsOldRecords: false }
}

/**
 * Removes from a skip the partitions whose commit has moved back into the skipped range. Returns undefined if no
 * partition is left.
 *
 * Example: after a skip from 1,000 to 5,000, a commit of 4,998 or less undoes it.
 */
export function withoutUndone<Run extends Skip>(skip: Run, rows: CommitHistoryRows): Run | undefined {
  const commits = commitsIn(rows)
  const expired: Position[] = []
  let { records } = skip
  for (const position of skip.expired ?? []) {
    const { partition, offset, end = offset + 1 } = position
    // Some clients commit the last processed offset instead of the next one.
    if ((commits.get(partition)?.offset ?? end) < Math.max(offset + 1, end - 1)) records -= end - offset
    else expired.push(position)
  }
  const last = expired.at(-1)
  return last && { ...skip, partition: last.partition, records, expired }
}
