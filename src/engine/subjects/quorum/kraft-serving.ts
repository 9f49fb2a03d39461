/**
 * Decides which voters of a KRaft quorum are serving. From Kafka 3.3 the leader reports when each voter last fetched
 * (KIP-836). Before that, DescribeQuorum has only log end offsets, and fetches are inferred from how they advance.
 */
import type { QuorumDescription, QuorumReplica } from '../../../model/facts/kraft.ts'

/**
 * A voter is serving if it has fetched within this time. Voters fetch at least twice a second, and start an election
 * after 2 s without reaching the leader.
 */
export const recentMs = 3_000

interface LogEnd {
  readonly offset: number
  /** When the offset was first reported, `mono` ms. */
  readonly changedAt: number
  /** Whether the exporter saw the offset change. False for an offset from the first response, whose age is unknown. */
  readonly hasMoved: boolean
}

/** By voter id. */
export type LogEnds = ReadonlyMap<number, LogEnd>

export function nextLogEnds(before: LogEnds, { voters }: QuorumDescription, now: number): LogEnds {
  const next = new Map<number, LogEnd>()
  for (const { id, logEndOffset: offset } of voters) {
    const last = before.get(id)
    // Ignore an offset of -1, which a new leader reports until the voter has fetched.
    const hasChanged = offset >= 0 && offset !== last?.offset
    const end = hasChanged ? { offset, changedAt: now, hasMoved: before.size > 0 } : last
    if (end !== undefined) next.set(id, end)
  }
  return next
}

export function hasFetchTimes({ voters }: QuorumDescription): boolean {
  return voters.some(({ lastFetchMs }) => lastFetchMs !== undefined)
}

/**
 * The serving voters: the leader, and the voters that have just fetched from it. Before Kafka 3.3 there are no fetch
 * times. A voter is then taken to serve if its log end offset has just advanced or equals the leader's.
 */
export function servingVoters(quorum: QuorumDescription, logEnds: LogEnds, now: number): ReadonlySet<number> {
  const leaderEnd = quorum.voters.find(({ id }) => id === quorum.leaderId)?.logEndOffset
  const isInferred = !hasFetchTimes(quorum)
  const fetchedAt = lastFetchTimes(quorum, logEnds, now)
  const isServing = ({ id, logEndOffset }: QuorumReplica): boolean => {
    if (id === quorum.leaderId) return true
    if (isInferred && logEndOffset < 0) return false
    if (isInferred && logEndOffset === leaderEnd) return true
    const at = fetchedAt.get(id)
    return at !== undefined && now - at < recentMs
  }
  return new Set(quorum.voters.filter(isServing).map(({ id }) => id))
}

/** Whether the leader reports a recent fetch of this voter or observer. */
export function isFetching(quorum: QuorumDescription, { lastFetchMs = -Infinity }: QuorumReplica): boolean {
  return (presentTime(quorum) ?? Infinity) - lastFetchMs < recentMs
}

/**
 * A voter is caught up if it had the leader's whole log within this time. A healthy voter has the whole log at almost
 * every fetch.
 */
const caughtUpWithinMs = 5_000

/**
 * A voter that is behind by more than this many records is lagging, even if it was caught up recently. Such a voter may
 * have lost its disk.
 */
const maxLag = 100_000

/** The lag limit when there is no timestamp: before Kafka 3.3, and for the first fetches after an election. */
const maxLagWithoutTimestamp = 1_000

/** Voters that are too far behind to acknowledge new records, whether they fetch or not. */
export function laggingVoters(quorum: QuorumDescription): ReadonlySet<number> {
  const leaderEnd = quorum.voters.find(({ id }) => id === quorum.leaderId)?.logEndOffset ?? quorum.highWatermark
  const leaderNow = presentTime(quorum)
  const isLagging = ({ id, logEndOffset, lastCaughtUpMs }: QuorumReplica): boolean => {
    const lag = leaderEnd - logEndOffset
    if (id === quorum.leaderId || lag <= 0) return false
    if (lastCaughtUpMs === undefined || leaderNow === undefined) return lag > maxLagWithoutTimestamp
    return lag > maxLag || leaderNow - lastCaughtUpMs >= caughtUpWithinMs
  }
  return new Set(quorum.voters.filter(isLagging).map(({ id }) => id))
}

/**
 * Counts the leader and the voters whose log end offset has just advanced. These voters are certainly serving, so the
 * count is a lower bound when Kafka reports no fetch times.
 */
export function countMoving({ leaderId, voters }: QuorumDescription, logEnds: LogEnds, now: number): number {
  const isMoving = (end: LogEnd | undefined): boolean => end?.hasMoved === true && now - end.changedAt < recentMs
  return voters.filter(({ id }) => id === leaderId || isMoving(logEnds.get(id))).length
}

/** Voter id -> `mono` ms of its last fetch from the leader. Voters with no known fetch are omitted. */
export function lastFetchTimes(
  quorum: QuorumDescription,
  logEnds: LogEnds,
  describedAt: number,
): ReadonlyMap<number, number> {
  const leaderNow = presentTime(quorum)
  const times = new Map([[quorum.leaderId, describedAt]])
  for (const { id, lastFetchMs } of quorum.voters) {
    if (id === quorum.leaderId) continue
    const changedAt = logEnds.get(id)?.changedAt
    if (leaderNow === undefined && changedAt !== undefined) times.set(id, changedAt)
    if (leaderNow !== undefined && lastFetchMs !== undefined) times.set(id, describedAt - (leaderNow - lastFetchMs))
  }
  return times
}

/**
 * The current time on the leader's clock. DescribeQuorum reports it as the leader's own last fetch time. Returns
 * undefined before Kafka 3.3.
 */
function presentTime({ leaderId, voters }: QuorumDescription): number | undefined {
  const times = voters.flatMap(({ lastFetchMs }) => lastFetchMs ?? [])
  if (times.length === 0) return undefined
  return voters.find(({ id }) => id === leaderId)?.lastFetchMs ?? Math.max(...times)
}
