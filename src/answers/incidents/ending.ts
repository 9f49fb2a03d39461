/**
 * Says what was seen to happen when an incident's impact on clients ended. Each ending is a recorded change at that
 * time. Without one, the ending is not known.
 *
 * Example: broker 2 crashes at 0 s, its session expires at 18 s, writes resume at 19 s, and it is back at 60 s. The
 * ending is the failover. If writes resume only at 61 s, because it has the only replica, the ending is its return.
 */
import type { Ending } from '../../model/records/incident.ts'
import { minOutageMs } from '../../engine/tracking/failovers/server-loss.ts'
import { diagnose } from './causes.ts'
import { serversByKindText, serversWere } from './failure-text.ts'
import {
  briefMs,
  hasExplanation,
  isPlanned,
  lengthOf,
  type ServerFailure,
  type Period,
  type RecordFacts,
} from './record.ts'
import { maxFailoverMs, ongoing, simultaneousWithinMs } from './story.ts'
import { howItFailed, shareServer, traitsOf, type CandidateCause } from './candidate-causes.ts'

type EndingChange = Omit<Ending, 'at'>

/** `isRestart`: planned work ends when its last server has recovered, so the pauses of clients are ignored. */
export function endingOf(record: RecordFacts, now: number, isRestart: boolean): Ending {
  const { until, losses } = record
  const periods = isRestart ? [] : (record.impact.periods ?? [])
  if (until === undefined && (periods.at(-1)?.until ?? now) >= now) return ongoing
  // Explain the last period of at least 5 s, or else the longest. After an outage of 19 s, the return of the preferred
  // leaders may pause writes for 1 s more, but the reader asks what ended the 19 s.
  const period =
    periods.findLast((each) => lengthOf(each) >= minOutageMs) ??
    periods.toSorted((a, b) => lengthOf(b) - lengthOf(a))[0]
  const at = period?.until ?? until ?? now
  const unobserved = unobservedEnding(record, period, at, now)
  if (unobserved !== undefined) return unobserved
  if (at >= (until ?? Infinity) && losses.some(({ overAt }) => overAt === undefined))
    return { kind: 'unknown', at: undefined, text: 'it continues in the next incident' }
  const change = period === undefined ? recoveryOf(record) : reliefOf(record, period)
  return { kind: change?.kind ?? 'unknown', at, text: change?.text ?? '' }
}

/**
 * The ending of an impact that stops where the exporter lost sight of the cluster. The impact may have gone on, so no
 * change is named.
 */
function unobservedEnding(
  record: RecordFacts,
  period: Period | undefined,
  at: number,
  now: number,
): Ending | undefined {
  const isOpen = record.until === undefined
  const ending = (mayLast: boolean, text: string): Ending => ({
    kind: mayLast ? 'ongoing' : 'unknown',
    at: undefined,
    text,
  })
  const gap = record.gaps.find(
    (each) => each.from <= at && each.until >= at && (lengthOf(each) > simultaneousWithinMs || each.until >= now),
  )
  if (gap !== undefined) return ending(isOpen && gap.until >= now, 'the exporter could not observe the cluster')
  // The impact can also stop in an unconfirmed period. Once an unreachable broker proves to be running, the state of
  // its partitions is unknown.
  const endsUnconfirmed = record.unconfirmed.some(
    ({ from, until }) => from > (period?.from ?? Infinity) && at > from && at < until + simultaneousWithinMs,
  )
  return endsUnconfirmed ? ending(isOpen, 'the exporter could not reach all brokers') : undefined
}

/** The ending of an incident that had no impact on clients: the end of its last fault. */
function recoveryOf(record: RecordFacts): EndingChange | undefined {
  const { losses } = record
  const last = diagnose(record).roots.toSorted((a, b) => b.until - a.until)[0]
  if (last === undefined || losses.every(({ overAt = Infinity }) => overAt < last.until))
    return last?.until === Infinity ? undefined : last && clearingOf(last, record)
  // An unconfirmed failure is also over once the server proves to be running, although it may still be unreachable. So
  // such a server is not reported as back.
  const real = losses.filter(
    (failure) => failure.isRemoved === true || howItFailed(failure, record).cause !== 'unconfirmed',
  )
  if (real.length === 0) return { kind: 'unknown', text: `nothing confirmed that ${serversWere(losses)} down` }
  const back = real.filter(({ isRemoved }) => isRemoved !== true)
  if (back.length === 0)
    return { kind: 'server_removed', text: `${serversWere(real)} taken as removed from the cluster` }
  const hadToCatchUp = back.some(({ kind, isOnlyBroker }) => kind === 'broker' && isOnlyBroker !== true)
  return { kind: 'server_back', text: `${serversWere(back)} back${hadToCatchUp ? ' and in sync' : ''}` }
}

/**
 * Words the end of a fault. Brokers that were degraded alike and at the same time are named together, because they
 * recover in any order.
 */
function clearingOf(candidate: CandidateCause, record: RecordFacts): EndingChange {
  const isAlike = ({ kind, from, until }: CandidateCause): boolean =>
    candidate.degraded !== undefined &&
    kind === candidate.kind &&
    from < candidate.until &&
    until > candidate.from &&
    until <= candidate.until + briefMs
  const alike = diagnose(record).roots.filter((root) => isAlike(root) && !endsInFailure(root, record))
  const text = traitsOf(candidate).ended(serversByKindText([candidate, ...alike].flatMap(({ servers }) => servers)))
  return { kind: candidate.kind === 'quorum_lost' ? 'quorum_back' : 'fault_cleared', text }
}

// The end of an impact

/**
 * How long after the end of an impact the change that ended it, such as a failover, may be seen. The delay arises
 * because the impact and the change come from different polls. The value is a choice: less would leave endings unknown,
 * and more would name changes that came after the recovery.
 */
const seenLateMs = 3_000

/** Whether a change was seen during the impact, and at most `beforeMs` before its end. */
function isAtEnd({ from, until }: Period, at: number | undefined, beforeMs: number): boolean {
  return at !== undefined && at > from && at >= until - beforeMs && at <= until + seenLateMs
}

type Rule = (record: RecordFacts, period: Period) => EndingChange | undefined

/**
 * The rules that find the change that ended an impact. Several changes often coincide. The first in this order is
 * named, because it brings the later ones about.
 */
const rules: readonly Rule[] = [
  uncleanElection,
  settingRestored,
  quorumRestored,
  (record, period) => serverChange(record, period, minOutageMs),
  replicasDemoted,
  faultGone,
  // Last, accept a server change at any time in the impact: a broker that is back may have to catch up first, and a new
  // coordinator has to load.
  (record, period) => serverChange(record, period, Infinity),
]

function reliefOf(record: RecordFacts, period: Period): EndingChange | undefined {
  return rules.map((rule) => rule(record, period)).find((change) => change !== undefined)
}

function uncleanElection({ uncleanAt }: RecordFacts, period: Period): EndingChange | undefined {
  if (!isAtEnd(period, uncleanAt, briefMs)) return undefined
  return { kind: 'unclean_election', text: 'an unclean election made an out-of-sync replica the leader' }
}

function settingRestored(record: RecordFacts, period: Period): EndingChange | undefined {
  const setting = diagnose(record).roots.find(
    (root) => traitsOf(root).about === 'setting' && isAtEnd(period, root.until, briefMs),
  )
  return setting && clearingOf(setting, record)
}

/**
 * The quorum's return counts up to `maxFailoverMs` before the impact's end, because a failover that had to wait for the
 * quorum still takes its usual time.
 */
function quorumRestored(record: RecordFacts, period: Period): EndingChange | undefined {
  const quorum = diagnose(record).candidates.findLast(
    (each) =>
      each.kind === 'quorum_lost' && lengthOf(each) >= minOutageMs && isAtEnd(period, each.until, maxFailoverMs),
  )
  if (quorum === undefined) return undefined
  const back = returnOf(record, period)
  return { kind: 'quorum_back', text: `${back === undefined ? '' : `${back.text} and `}the quorum was restored` }
}

type TimedChange = EndingChange & { readonly at: number }

/** The return of servers or the failover from them, whichever is closer to the end. */
function serverChange(record: RecordFacts, period: Period, beforeMs: number): EndingChange | undefined {
  // The distance of a change from the end of the impact. A change can be seen after its effect, but that is less
  // likely, so time after the end counts three times (a choice). If the impact ends at 20 s, a failover at 18 s
  // (distance 2) wins over a return at 21 s (distance 3).
  const distanceOf = ({ at }: TimedChange): number => (at <= period.until ? period.until - at : 3 * (at - period.until))
  return [failoverOf(record, period), returnOf(record, period)]
    .flatMap((change) => (isAtEnd(period, change?.at, beforeMs) ? (change ?? []) : []))
    .sort((a, b) => distanceOf(a) - distanceOf(b))[0]
}

/**
 * The confirmed failures up to the end of the period. A server that only the exporter could not reach has neither
 * failed over nor returned.
 */
function realFailures(record: RecordFacts, { until }: Period): readonly ServerFailure[] {
  return diagnose(record)
    .candidates.flatMap(({ kind, serverFailure }) => (kind === 'unconfirmed' ? [] : (serverFailure ?? [])))
    .filter((failure) => hasExplanation(failure) && failure.lostAt < until + seenLateMs)
}

/**
 * The servers that came back during the impact. A server is left out if it was in sync more than 10 s before the impact
 * ended, because its return did not end the impact.
 */
function returnOf(record: RecordFacts, period: Period): TimedChange | undefined {
  const all = realFailures(record, period).filter(
    ({ lostAt, backAt, overAt = Infinity }) =>
      lostAt < period.until && isAtEnd(period, backAt, Infinity) && period.until - overAt <= briefMs,
  )
  // If a server returned in the last 5 s of the impact, leave out the servers that returned after the impact. If the
  // impact ends at 60 s, and brokers 1 and 2 are back at 57 s and 62 s, only broker 1 is named.
  const before = all.filter(({ backAt = 0 }) => backAt <= period.until)
  const back = before.some(({ backAt }) => isAtEnd(period, backAt, minOutageMs)) ? before : all
  if (back.length === 0) return undefined
  const text = back.every(({ hasEnded }) => hasEnded)
    ? `${serversWere(back)} running again`
    : `${serversByKindText(back)} responded again`
  return { kind: 'server_back', at: Math.max(...back.map(({ backAt = 0 }) => backAt)), text }
}

/** The brokers that Kafka dropped at the end of the impact, and that were still down then. */
function failoverOf(record: RecordFacts, period: Period): TimedChange | undefined {
  const failures = realFailures(record, period)
  const dropped = failures.filter(
    ({ givenUpAt, backAt = Infinity }) =>
      isAtEnd(period, givenUpAt, briefMs) && backAt >= period.until - simultaneousWithinMs,
  )
  if (dropped.length === 0) return undefined
  const at = Math.max(...dropped.map(({ givenUpAt = 0 }) => givenUpAt))
  // If the brokers exited and no server failed in the first 10 s of the impact, the ending is the exit, because Kafka
  // did not fail over by itself. Example: a disk hangs at 0 s, and its broker is killed at 90 s.
  const beganWithFailure = failures.some(({ lostAt }) => lostAt - period.from < briefMs)
  if (beganWithFailure || !dropped.every(({ hasEnded }) => hasEnded))
    return {
      kind: 'failover',
      at,
      text: `Kafka failed over from ${serversByKindText(dropped)} to the rest of the cluster`,
    }
  const exit = dropped.every(isPlanned) ? `${serversWere(dropped)} stopped` : `${serversByKindText(dropped)} exited`
  return { kind: 'server_stopped', at, text: `${exit} and other brokers took over` }
}

/**
 * The ending if leaders moved or ISRs shrank at the end of the impact. It names no broker, because a record has only
 * the times of demotions.
 */
function replicasDemoted({ demotions = [] }: RecordFacts, period: Period): EndingChange | undefined {
  const isDemoted = demotions.some((at) => at > period.from + simultaneousWithinMs && isAtEnd(period, at, minOutageMs))
  return isDemoted ? { kind: 'failover', text: 'Kafka moved leaders or removed replicas from the ISR' } : undefined
}

/**
 * A fault other than a server failure that cleared within 10 s of the impact's end, since a symptom takes a few polls
 * to clear. A symptom that disappeared because its broker went down is no recovery.
 */
function faultGone(record: RecordFacts, period: Period): EndingChange | undefined {
  const gone = diagnose(record).roots.findLast(
    (root) =>
      root.serverFailure === undefined &&
      root.kind !== 'quorum_lost' &&
      root.from < period.until &&
      Math.abs(root.until - period.until) <= briefMs &&
      !endsInFailure(root, record),
  )
  return gone && clearingOf(gone, record)
}

function endsInFailure(fault: CandidateCause, record: RecordFacts): boolean {
  return diagnose(record).candidates.some(
    (other) =>
      other.serverFailure !== undefined &&
      shareServer(fault, other) &&
      other.from <= fault.until &&
      other.until > fault.until,
  )
}
