/**
 * Counts each broker's consecutive failures. A broker that a supervisor restarts at once is never down for long enough to
 * alert, although every failure stalls its clients.
 */
import { isSameInput } from '../../../model/helpers/memoize.ts'
import { eachOf, fieldsOf, fixed, time } from '../../../model/time/time-shift.ts'
import type { Situation } from '../../situation.ts'
import type { LostMember, FailureRun } from '../../records/failovers.ts'

/** A second failure may be an operator's attempt at a repair. */
export const minLoopFailures = 3

export const isFailedBroker = ({ kind, cause }: Pick<LostMember, 'kind' | 'cause'>): boolean =>
  kind === 'broker' && cause !== 'clean_stop' && cause !== 'unknown'

export function hasLastStartFailed({ failovers }: Situation, id: number): boolean {
  return failovers?.runs.some(({ broker, failedStartAt }) => broker === id && failedStartAt !== undefined) === true
}

/** Whether this start failed while the old session lived or the quorum was lost, so that the next one needs no repair. */
export function wasStartedTooEarly(
  { failovers }: Situation,
  broker: number,
  failedStartAt: number | undefined,
): boolean {
  if (failovers === undefined || failedStartAt === undefined) return false
  return failovers.records.some(({ members }) =>
    members.some(({ id, earlyStartAt }) => id === String(broker) && earlyStartAt === failedStartAt),
  )
}

/** A run ends when the broker has been up for this long. Time without a response never ends it. */
export const stableAfterMs = 600_000

/** The log and the probes show one failed start within this time of each other. */
const sameStartMs = 3_000

/** `members` are the lost servers that are not back in sync. */
export function nextFailureRuns(
  before: readonly FailureRun[],
  members: readonly LostMember[],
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
  for (const { id, failedStartAt, backAt } of members) {
    const broker = Number(id)
    const { failures = 0, firstAt = at.wall, lastAt = -Infinity, failedStartAt: counted } = runs.get(broker) ?? {}
    if (failedStartAt === undefined || failedStartAt === counted || backAt !== undefined) continue
    const isNew = at.wall - lastAt > sameStartMs
    runs.set(broker, {
      broker,
      failures: failures + Number(isNew),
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
    return [upSince === run.upSince ? run : { ...run, upSince, failedStartAt: undefined }]
  })
  return isSameInput(next, before) ? before : next
}

/**
 * Kafka must confirm the loss, because failed probes may be the exporter's own problem. A kill during a turn, as in a
 * failover test, is intended.
 */
function isFailure({ kind, id, cause, givenUpAt, backAt, lostAt }: LostMember, situation: Situation): boolean {
  const { judgement, turns, at } = situation
  if (!isFailedBroker({ kind, cause })) return false
  // A failover stays open during a long catch-up, and must not begin a second run.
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
    firstAt: time,
    lastAt: time,
    failedStartAt: fixed,
    upSince: time,
  }),
)
