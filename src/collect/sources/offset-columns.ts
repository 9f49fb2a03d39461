/**
 * Stores the leaders' ListOffsets responses in the columns (parallel arrays) of `Offsets`. A row is a partition's index
 * in those arrays.
 */
import { errorCodes } from '../kafka/api.ts'
import { rowsOf, type ListedOffsets } from '../kafka/list-offsets.ts'
import {
  isBehind,
  mapRows,
  pendingHighWatermark,
  type CommitChecks,
  type Layout,
  type Offsets,
  type Partitions,
} from '../../model/facts/topology.ts'

/**
 * The errors of a new leader that does not know its high watermark yet: OFFSET_NOT_AVAILABLE, or LEADER_NOT_AVAILABLE
 * before ListOffsets v5. After these errors the last known high watermark stays valid, because consumers cannot read
 * past it until the leader is ready.
 */
const highWatermarkPendingErrors: ReadonlySet<number> = new Set([
  errorCodes.offsetNotAvailable,
  errorCodes.leaderNotAvailable,
])

/**
 * The errors which mean that the broker has no working log as the partition's leader: its disk has failed, or the log
 * has another topic id.
 */
const notServingErrors: ReadonlySet<number> = new Set([errorCodes.notLeaderOrFollower, errorCodes.storageError])

/**
 * The errors that indicate an outage, because consumers get them too. Any other error, such as a missing ACL, shows
 * neither an outage nor its end.
 */
const outageErrors: ReadonlySet<number> = new Set([
  errorCodes.notLeaderOrFollower,
  errorCodes.leaderNotAvailable,
  errorCodes.storageError,
  errorCodes.requestTimedOut,
])

/** One leader's response. */
interface LedOffsets {
  readonly listed: ListedOffsets
  readonly leader: number
  /** The row of each partition in the response. -1 if the partition is unknown, or has another leader. */
  readonly rows: Int32Array
}

export function ledOffsets(
  listed: ListedOffsets,
  { layout, leader: leaders }: Pick<Partitions, 'layout' | 'leader'>,
  leader: number,
): LedOffsets {
  const rows = rowsOf(listed, layout)
  for (let i = 0; i < rows.length; i++) if (leaders[rows[i] ?? -1] !== leader) rows[i] = -1
  return { listed, leader, rows }
}

/** Creates the offset arrays for the partitions in `layout`, filled with each partition's last known offsets. */
export function lastKnown(last: Offsets | undefined, layout: Layout): Omit<Offsets, 'refusedSince'> {
  const { length } = layout.partition
  const columns: Offsets = {
    layout,
    latest: new Float64Array(length).fill(Number.NaN),
    earliest: new Float64Array(length).fill(Number.NaN),
    answeredBy: new Int32Array(length).fill(-1),
    // -Infinity marks a partition whose offsets were never read. It is older than any age limit.
    observedAt: new Float64Array(length).fill(-Infinity),
    leaderEpoch: new Int32Array(length).fill(-1),
  }
  if (last === undefined) return columns
  const rows = last.layout === layout ? undefined : mapRows(last.layout, layout)
  for (const name of ['latest', 'earliest', 'answeredBy', 'observedAt'] as const) {
    const [from, to] = [last[name], columns[name]]
    if (rows === undefined) to.set(from)
    else for (let row = 0; row < length; row++) to[row] = from[rows[row] ?? -1] ?? to[row] ?? 0
  }
  return columns
}

/**
 * Stores a leader's response in `columns[column]`, and returns the partitions' error codes. A partition with an error
 * keeps its earlier offsets, but they are marked as unconfirmed.
 */
export function storeOffsets(
  columns: Offsets,
  column: 'latest' | 'earliest',
  { listed, leader, rows }: LedOffsets,
  mono: number,
): ReadonlySet<number> {
  const { answeredBy, observedAt } = columns
  const values = columns[column]
  const epochs = column === 'latest' ? columns.leaderEpoch : undefined
  const errors = new Set<number>()
  for (let i = 0; i < rows.length; i++) {
    const row = rows[i] ?? -1
    if (row < 0) continue
    const error = listed.errors[i] ?? 0
    if (epochs !== undefined) epochs[row] = error === 0 ? (listed.leaderEpochs?.[i] ?? -1) : -1
    if (error === 0) values[row] = listed.offsets[i] ?? Number.NaN
    else if (!highWatermarkPendingErrors.has(error)) {
      errors.add(error)
      answeredBy[row] = -1
      continue
    }
    answeredBy[row] = leader
    observedAt[row] = mono
  }
  return errors
}

export function lastRefusals(last: Offsets | undefined, layout: Layout): Map<number, number> {
  if (last?.refusedSince === undefined || last.refusedSince.size === 0) return new Map()
  const rowsNow = mapRows(layout, last.layout)
  const refusals = new Map([...last.refusedSince].map(([row, since]) => [rowsNow[row] ?? -1, since]))
  refusals.delete(-1)
  return refusals
}

export function storeRefusals(refusedSince: Map<number, number>, { listed, rows }: LedOffsets, now: number): void {
  for (let i = 0; i < rows.length; i++) {
    const row = rows[i] ?? -1
    if (row < 0) continue
    const error = listed.errors[i] ?? 0
    if (error === 0) refusedSince.delete(row)
    else if (outageErrors.has(error) && !refusedSince.has(row)) refusedSince.set(row, now)
  }
}

export function noCommits({ partition: { length } }: Layout): CommitChecks {
  const unknown = (): Float64Array => new Float64Array(length).fill(Number.NaN)
  return { logEnd: unknown(), highWatermark: unknown(), requestedAt: unknown(), refused: new Set() }
}

export function storeHighWatermarks(commits: CommitChecks, { listed, rows }: LedOffsets, requestedAt: number): void {
  for (let i = 0; i < rows.length; i++) {
    const row = rows[i] ?? -1
    if (row < 0) continue
    const error = listed.errors[i] ?? 0
    const isPending = error !== 0 && highWatermarkPendingErrors.has(error)
    const highWatermark = isPending ? pendingHighWatermark : (listed.offsets[i] ?? Number.NaN)
    commits.highWatermark[row] = highWatermark
    commits.requestedAt[row] = requestedAt
    if (Number.isNaN(highWatermark)) commits.logEnd[row] = Number.NaN
    if (error !== 0 && notServingErrors.has(error)) commits.refused?.add(row)
  }
}

/**
 * Stores the log end offsets of the partitions whose high watermark is known. Followers report a log end offset too, so
 * only the high watermark proves that the broker is still the leader.
 */
export function storeLogEnds(commits: CommitChecks, { listed, rows }: LedOffsets): void {
  for (let i = 0; i < rows.length; i++) {
    const row = rows[i] ?? -1
    if (row >= 0 && !Number.isNaN(commits.highWatermark[row])) commits.logEnd[row] = listed.offsets[i] ?? Number.NaN
  }
}

/** Those of `rows` whose high watermark is below the log end offset. */
export function rowsBehind(commits: CommitChecks, rows: Int32Array): Int32Array {
  const behind: number[] = []
  for (const row of rows) if (isBehind(commits, row)) behind.push(row)
  return Int32Array.from(behind)
}
