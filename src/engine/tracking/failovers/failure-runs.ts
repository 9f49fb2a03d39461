/**
 * Counts each broker's consecutive failures. A broker that a supervisor restarts at once is never down for long enough to
 * alert, although every failure stalls its clients.
 */
import { isSameInput } from '../../../model/helpers/memoize.ts'
import { eachOf, fieldsOf, fixed, time } from '../../../model/time/time-shift.ts'
import type { Situation } from '../../situation.ts'
import type { FailedServer, FailureRun } from '../../records/failovers.ts'
import { isDisprovedByStart } from '../../subjects/brokers/exit-causes.ts'
import { isMember } from '../../subjects/brokers/details.ts'
import { episodesOf } from '../../questions/servers/unstable.ts'

/**
 * The number of consecutive failures that make a crash loop. Two are too few, because the second may be an operator's
 * attempt at a repair.
 */
export const minLoopFailures = 3

export const isFailedBroker = ({ kind, cause }: Pick<FailedServer, 'kind' | 'cause'>): boolean =>
  kind === 'broker' && cause !== 'clean_stop' && cause !== 'unknown'

/** A run ends when the broker has been up for this long. Time without a response never ends it. */
export const stableAfterMs = 600_000

/** The log and the probes show one failed start within this time of each other. */
const sameStartMs = 3_000

/** `members` are the failed servers that are not back in sync. */
export function nextFailureRuns(
  before: readonly FailureRun[],
  members: readonly FailedServer[],
  situation: Situation,
): readonly FailureRun[] {
  if (before.length === 0 && members.length === 0) return before
  const runs = new Map(before.map((run) => [run.broker, run]))
  for (const { id, lostAt } of members.filter((member) => isFailure(member, situation))) {
    const broker = Number(id)
    const { failures = 0, firstAt = lostAt, lastAt } = runs.get(broker) ?? {}
    if (lastAt === undefined || lostAt > lastAt)
      runs.set(broker, {
        ...runs.get(broker),
        broker,
        failures: failures + 1,
        firstAt,
        lastAt: lostAt,
        upSince: undefined,
      })
  }
  const { judgement, at } = situation
  for (const { kind, id, failedStartAt, backAt, reason, startError } of members) {
    const broker = Number(id)
    const {
      failures = 0,
      disprovable = 0,
      firstAt = at.wall,
      lastAt = -Infinity,
      failedStartAt: counted,
    } = runs.get(broker) ?? {}
    if (kind !== 'broker' || failedStartAt === undefined || failedStartAt === counted || backAt !== undefined) continue
    const isNew = at.wall - lastAt > sameStartMs
    runs.set(broker, {
      broker,
      failures: failures + Number(isNew),
      disprovable: isDisprovedByStart(reason, startError) ? disprovable + Number(isNew) : 0,
      firstAt,
      lastAt: isNew ? at.wall : lastAt,
      failedStartAt,
    })
  }
  const next = [...runs.values()].flatMap((run) => {
    const broker = judgement.brokers.get(run.broker)
    if (broker === undefined && judgement.hasMetadata) return []
    if (broker === undefined || broker.state === 'unknown') return [run]
    const upSince = broker.state === 'up' ? (run.upSince ?? at.wall) : undefined
    if (upSince !== undefined && at.wall - upSince >= stableAfterMs) return []
    const followed = upSince === run.upSince ? run : { ...run, upSince, failedStartAt: undefined }
    return isMember(broker) ? withoutRepairedStarts(followed) : [followed]
  })
  return isSameInput(next, before) ? before : next
}

/**
 * Removes the failed starts whose cause the broker's successful start has disproved. A wrong setting must have been
 * fixed, so its failures no longer count. Too little memory can fail the broker again, so those failures stay.
 */
function withoutRepairedStarts(run: FailureRun): readonly FailureRun[] {
  const { failures, disprovable = 0 } = run
  if (disprovable === 0) return [run]
  return failures > disprovable ? [{ ...run, failures: failures - disprovable, disprovable: 0 }] : []
}

/**
 * Whether a failure counts towards a crash loop. Kafka must have deregistered the broker or shrunk an ISR, because
 * failed probes may be the exporter's own problem. A kill during a turn, as in a failover test, is intended and does
 * not count.
 */
function isFailure({ kind, id, cause, givenUpAt, backAt, lostAt }: FailedServer, situation: Situation): boolean {
  const { judgement, turns, at } = situation
  if (!isFailedBroker({ kind, cause })) return false
  // The hangs of a broker that is already reported for its pauses must not raise a second, longer warning.
  if (cause !== 'crash' && episodesOf(situation, { kind, id }).instability?.pattern === 'pauses') return false
  // A failover stays open during a long catch-up. If the broker's run has ended meanwhile, the same failure must not
  // begin another.
  if (backAt !== undefined && at.wall - backAt >= stableAfterMs) return false
  const isIntended = turns.some(
    ({ servers, takenAt }) =>
      takenAt.wall <= lostAt && servers.some((server) => server.kind === kind && server.id === id),
  )
  const { replicas = 0, inSync = replicas } = judgement.replication?.perBroker.get(Number(id)) ?? {}
  return !isIntended && (givenUpAt !== undefined || inSync < replicas)
}

export const shiftFailureRuns = eachOf(
  fieldsOf<FailureRun>({
    broker: fixed,
    failures: fixed,
    disprovable: fixed,
    firstAt: time,
    lastAt: time,
    failedStartAt: fixed,
    upSince: time,
  }),
)
