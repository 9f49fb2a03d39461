/**
 * Detects a KRaft quorum that has lost committed metadata. Controllers that were formatted again with the same cluster
 * id look healthy, except that their high watermark has fallen, which Raft never allows.
 */
import type { QuorumDescription } from '../../../model/facts/kraft.ts'

/** A position in the metadata log. It is written to the state file as it is. */
export type LogPosition = Pick<QuorumDescription, 'leaderEpoch' | 'highWatermark'>

export interface MetadataLog {
  /** How far the log that the quorum uses now is known to be committed. */
  readonly committed: LogPosition
  /**
   * The first response whose high watermark was below `committed`. It may merely be stale, so it is no proof yet that
   * the log was lost. `at` is in `mono` ms.
   */
  readonly suspect?: LogPosition & { readonly at: number }
  /** How far the lost log was committed. */
  readonly lost?: LogPosition | undefined
  /** When (`mono` ms) every broker had switched from a lost log to this one. */
  readonly replacedAt?: number | undefined
}

/**
 * How long a high watermark below `committed` must be watched before its rise proves a new log. Delayed responses can
 * also show a rising high watermark, but only briefly.
 */
const confirmMs = 2_000

/**
 * The most records by which an idle log grows between two responses. A quorum without brokers appends two records a
 * second, so a larger step means a different log.
 */
const maxIdleGrowth = 1_000

export function nextMetadataLog(
  before: MetadataLog | undefined,
  described: readonly QuorumDescription[],
  brokers: readonly number[],
  now: number,
): MetadataLog | undefined {
  const [newest] = described.toSorted((a, b) => b.leaderEpoch - a.leaderEpoch || b.highWatermark - a.highWatermark)
  // A new leader reports -1 until it has committed a record of its own epoch.
  if (newest === undefined || newest.highWatermark < 0) return before
  const seen = { leaderEpoch: newest.leaderEpoch, highWatermark: newest.highWatermark }
  if (before === undefined || isRestored(before, seen)) return { committed: seen }
  const next = withPosition(before, seen, now)
  // Forget the lost log once every broker uses the new one, as in a cluster that was rebuilt on purpose. There is no
  // broker left whose start needs a warning.
  if (next.lost !== undefined && isFetchedByAll(newest, brokers)) return { committed: seen, replacedAt: now }
  return { ...next, replacedAt: before.replacedAt }
}

function withPosition(before: MetadataLog, seen: LogPosition, now: number): MetadataLog {
  const { committed, lost } = before
  if (seen.highWatermark >= committed.highWatermark) return { committed: seen, lost }
  const suspect = before.suspect?.leaderEpoch === seen.leaderEpoch ? before.suspect : { ...seen, at: now }
  // The lower high watermark belongs to a new log only if it advances, or has a newer epoch. A deposed leader also
  // reports an old high watermark, but cannot advance it.
  const isCommitting = seen.highWatermark > suspect.highWatermark && now - suspect.at >= confirmMs
  const isLive = isCommitting || seen.leaderEpoch > committed.leaderEpoch
  return isLive ? { committed: seen, lost: lost ?? committed } : { committed, lost, suspect }
}

/**
 * Whether the lost log has been restored. Reaching the lost log's offset is not enough, because the new log does that
 * too in time. Only a break in the steady growth of the high watermark, or a new epoch, shows that the old log is back.
 */
function isRestored({ committed, lost }: MetadataLog, seen: LogPosition): boolean {
  if (lost === undefined || seen.highWatermark < lost.highWatermark || seen.leaderEpoch <= lost.leaderEpoch)
    return false
  const growth = seen.highWatermark - committed.highWatermark
  if (committed.highWatermark >= lost.highWatermark) return growth < 0
  return seen.leaderEpoch !== committed.leaderEpoch || growth > maxIdleGrowth
}

function isFetchedByAll({ voters, observers }: QuorumDescription, brokers: readonly number[]): boolean {
  const fetching = new Set([...voters, ...observers].flatMap(({ id, logEndOffset }) => (logEndOffset > 0 ? [id] : [])))
  return brokers.every((id) => fetching.has(id))
}
