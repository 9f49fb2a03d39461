/** Decides whether the facts are fresh enough to prove that a fault is over, and that it lost no records. */
import { seemsAvailable, type QuorumKind } from '../../subjects/quorum/quorum.ts'
import { decidesFailover } from '../../subjects/quorum/metadata-mode.ts'
import type { SourceStatus } from '../../../model/source-status.ts'
import type { FailoverRecords } from '../../records/failovers.ts'
import type { Situation } from '../../situation.ts'

type Watched = Situation & { readonly sources: ReadonlyMap<string, SourceStatus> }

/** Whether an outage is no longer detected only because the fact that showed it is gone. */
export function isOutageOutOfSight({ view, conditions, sources }: Watched): boolean {
  const hidden = view.topology?.value.deniedTopics.length ?? 0
  const areOffsetsStale = sources.has('offsets') && view.offsets === undefined
  return conditions.some(
    ({ condition, holds, heldSince, hiddenBefore = Infinity }) =>
      holds === undefined &&
      (hidden > hiddenBefore || (condition === 'writes_stalled' && heldSince !== undefined && areOffsetsStale)),
  )
}

/** The longest wait for the first verdict on stalls. Some clusters never report the offsets that it needs. */
const firstStallsMs = 30_000

/** Whether the facts that would show a fault are fresh. */
export function isHealthProven(watched: Watched): boolean {
  const { at, history, judgement, sources } = watched
  if (!judgement.hasMetadata || judgement.reachable !== true || isOutageOutOfSight(watched)) return false
  const isCountPending = judgement.underReplicated === undefined && judgement.replication?.underReplicated !== undefined
  const areStallsPending =
    judgement.stalls === undefined && sources.has('offsets') && at.mono - judgement.startedAt < firstStallsMs
  const isQuorumUnproven = [...history.quorums.lost].some((kind) => decidesFailover(watched, kind))
  if (history.stalls.unread.some(({ refusedAt }) => refusedAt !== undefined)) return false
  return !isCountPending && !areStallsPending && !isQuorumUnproven && (judgement.health?.unjudged ?? 0) === 0
}

/**
 * Whether offsets that were requested at `since` (`mono` ms) or later show that records are committed. A stall takes
 * seconds to confirm, so the mere absence of one proves nothing.
 */
export function areWritesProven({ view, history }: Situation, since: number): boolean {
  const polledAt = view.offsets?.at.mono ?? -Infinity
  return polledAt >= since && history.stalls.suspectedAt < polledAt
}

/** Whether a broker has failed, and server-loss.ts has not yet found it back in sync and serving its partitions. */
export function isRecovering(broker: number, { records }: FailoverRecords): boolean {
  return records.some(({ members }) =>
    members.some(
      ({ kind, id, recoveredAt, overAt = recoveredAt }) =>
        kind === 'broker' && id === String(broker) && overAt === undefined,
    ),
  )
}

/** Whether every current leader has been asked for the records that were committed under earlier leaders. */
export function dataLossCheckOf({ view, history, judgement, sources }: Watched): 'off' | 'pending' | 'passed' {
  if (!sources.has('epochs') || !sources.has('offsets')) return 'off'
  const { health } = judgement
  const hasAllLeaders = health !== undefined && health.leaderless + health.unreachableLeader + health.unjudged === 0
  const isCurrent = judgement.hasMetadata && view.offsets !== undefined
  return hasAllLeaders && isCurrent && history.epochHistory?.queries?.queries.length === 0 ? 'passed' : 'pending'
}

/**
 * Whether the quorum is lost, or was lost and has not been seen working since. While voters start there is no verdict
 * on the quorum, and that must not count as a recovery.
 */
export function isQuorumStillLost({ judgement, history }: Situation, kind: QuorumKind): boolean {
  const verdict = judgement.quorums.get(kind)
  return verdict?.available === false || (history.quorums.lost.has(kind) && seemsAvailable(verdict) !== true)
}
