/**
 * Keeps the failures in each broker's record of episodes. A broker that a supervisor restarts at once is never down for
 * long enough to alert, although every failure stalls its clients. Times are `mono` ms.
 */
import { isDeepStrictEqual } from 'node:util'
import { episodesOf } from '../../questions/servers/unstable.ts'
import type { FailedServer, Failover } from '../../records/failovers.ts'
import type { Situation } from '../../situation.ts'
import { isMember } from '../../subjects/brokers/details.ts'
import { isDisprovedByStart } from '../../subjects/brokers/exit-causes.ts'
import { hasEnded, maxEpisodes, repeatWithinMs } from '../../subjects/episodes/recurrence.ts'
import {
  crashLoopRule,
  failuresByBroker,
  type EpisodeRecords,
  type Failure,
} from '../../subjects/episodes/server-episodes.ts'
import { lifecycleKey } from '../../subjects/server-lifecycle/lifecycle.ts'

/** A failure that is dated within this time after the last one is the same, after a small step of the system clock. */
const sameFailureMs = 1_000
/** The log and the probes show one failed start within this time of each other. */
const sameStartMs = 3_000

/** Adds what the open failovers show. Returns the same map if no record has changed. */
export function withFailures(situation: Situation, failovers: readonly Failover[]): EpisodeRecords {
  const before = situation.history.episodes
  const failed = failovers
    .flatMap(({ until, members }) => (until === undefined ? members : []))
    .filter(({ kind, overAt }) => kind === 'broker' && overAt === undefined)
  const ids = new Set([...failuresByBroker(before).keys(), ...failed.map(({ id }) => Number(id))])
  const changed = [...ids].flatMap((id) => {
    const broker = { kind: 'broker', id: String(id) } as const
    const record = episodesOf(situation, broker)
    const added = failed
      .filter((member) => member.id === broker.id)
      .reduce(
        (known, member) => withFailedStart(withFailure(known, member, situation), member, situation),
        record.failures,
      )
    const failures = followed(added.slice(-maxEpisodes), id, situation)
    return isDeepStrictEqual(failures, record.failures)
      ? []
      : [[lifecycleKey(broker), { ...record, failures }] as const]
  })
  return changed.length === 0 ? before : new Map([...before, ...changed])
}

function withFailure(failures: readonly Failure[], member: FailedServer, situation: Situation): readonly Failure[] {
  const { at } = situation
  const from = at.mono - (at.wall - member.lostAt)
  const isNew = from - (failures.at(-1)?.from ?? -Infinity) > sameFailureMs
  return isNew && isFailure(member, situation) ? [...failures, { from, until: at.mono, isOver: false }] : failures
}

/**
 * Whether a failure counts towards a crash loop. Kafka must have deregistered the broker or shrunk an ISR, because
 * failed probes may be the exporter's own problem. A kill during a turn, as in a failover test, is intended and does
 * not count.
 */
function isFailure(member: FailedServer, situation: Situation): boolean {
  const { kind, id, cause, givenUpAt, backAt, lostAt, hasEnded: hasExited } = member
  const { judgement, turns, at } = situation
  if (cause === 'clean_stop' || cause === 'unknown') return false
  // The hangs of a broker that is already reported for its pauses must not raise a second, longer warning.
  // A hang that ends in an exit still counts, as with an OutOfMemoryError.
  if (!hasExited && cause !== 'crash' && episodesOf(situation, { kind, id }).instability?.pattern === 'pauses')
    return false
  // A failover stays open during a long catch-up. If the broker has become stable meanwhile, the same failure must not
  // count again.
  if (backAt !== undefined && at.wall - backAt >= repeatWithinMs) return false
  const isIntended = turns.some(
    ({ servers, takenAt }) =>
      takenAt.wall <= lostAt && servers.some((server) => server.kind === kind && server.id === id),
  )
  const { replicas = 0, inSync = replicas } = judgement.replication?.perBroker.get(Number(id)) ?? {}
  return !isIntended && (givenUpAt !== undefined || inSync < replicas)
}

function withFailedStart(
  failures: readonly Failure[],
  { failedStartAt, backAt, reason, startError }: FailedServer,
  { at }: Situation,
): readonly Failure[] {
  const last = failures.at(-1)
  if (failedStartAt === undefined || failedStartAt === last?.failedStartAt || backAt !== undefined) return failures
  const isDisprovable = isDisprovedByStart(reason, startError)
  // A start that fails for another cause shows that the repair of the earlier causes would not have been enough.
  const earlier = isDisprovable ? failures : failures.map((failure) => ({ ...failure, isDisprovable }))
  const newest = earlier.at(-1)
  return newest !== undefined && at.mono - newest.from <= sameStartMs
    ? earlier.with(-1, { ...newest, isOver: false, failedStartAt })
    : [...earlier, { from: at.mono, until: at.mono, isOver: false, failedStartAt, isDisprovable }]
}

/**
 * Extends the newest failure while the broker is down, and forgets all of them once the broker is stable or
 * decommissioned. Time without a response never ends a crash loop.
 */
function followed(failures: readonly Failure[], id: number, { judgement, at }: Situation): readonly Failure[] {
  const [last, broker] = [failures.at(-1), judgement.brokers.get(id)]
  if (broker === undefined) return judgement.hasMetadata ? [] : failures
  if (last === undefined || broker.state === 'unknown') return failures
  const isOver = broker.state === 'up'
  if (isOver && last.isOver && hasEnded(failures, crashLoopRule, at.mono)) return []
  // The start has disproved a wrong setting, so its failures no longer count. Too little memory can fail the broker
  // again, so those failures stay.
  const kept = isMember(broker) ? failures.filter(({ isDisprovable }) => isDisprovable !== true) : failures
  const newest = kept.at(-1)
  if (newest === undefined) return []
  const until = isOver && last.isOver ? last.until : at.mono
  const failedStartAt = isOver === last.isOver ? last.failedStartAt : undefined
  return kept.with(-1, { ...newest, until, isOver, failedStartAt })
}
