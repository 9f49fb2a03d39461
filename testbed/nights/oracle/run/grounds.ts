/** The periods of a night in which bad news is true, and those in which the oracle cannot tell. */
import type { Doubt, Ground, Run } from '../../../judges/run.ts'
import {
  eventsOf,
  holdsThroughout,
  impairmentAt,
  isBrokerUp,
  isHealthy,
  lastAttempt,
  latest,
  MAJORITY,
  minIsrOf,
  stateOf,
  streamsOf,
  votersUp,
  wasStarved,
} from '../history.ts'
import { lossesOf } from '../losses.ts'
import { disturbancesOf, failureRuns, periodsWhen, proxyOutagesOf } from '../outages.ts'
import { overlaps, union, type Period } from '../../../judges/periods.ts'
import { brokerProcess, hasOperations, TURN_SECONDS, votersOf } from '../plan.ts'
import type { NightRecord } from '../record.ts'
import { handoverMs } from './stops.ts'

/** A write or a commit that takes this long has stalled. */
export const STALLED_MS = 1_000
/** docs/reference/bench.md, "Failover and detection times": the longest bound for seeing a recovery. */
const RECOVERY_MS = 6_000
/** The bound for seeing a stopped broker or a new leader, from the same table as `RECOVERY_MS`. */
const CHANGE_MS = 1_000

/**
 * Widens a period to when the exporter may report it. The exporter may see a failure before the client's next request
 * does, and sees its end later.
 */
const noticed = ({ from, until }: Period, afterMs = RECOVERY_MS): Period => ({
  from: from - CHANGE_MS,
  until: until + afterMs,
})

export function groundsOf(record: NightRecord): Pick<Run, 'grounds' | 'doubtAbout'> {
  const harm = harmOf(record)
  const loss = lossesOf(record).map(({ from }) => ({ from, until: Infinity }))
  return {
    grounds: { harm, fault: [...harm, ...unplannedLossesOf(record)], loss },
    doubtAbout: (news, ground) => doubtAbout(record, news, ground),
  }
}

/** When a client failed or stalled, or the quorum was lost. */
function harmOf(record: NightRecord): Period[] {
  const failures = streamsOf(record).flatMap((stream) => failureRuns(record, stream))
  const stalls = record.attempts.filter(({ sentAt, doneAt }) => doneAt - sentAt >= STALLED_MS)
  const withoutQuorum = periodsWhen(record, (at) => votersUp(record, at).length < MAJORITY)
  return union([
    // Without retries every change of leader costs one request, which must not excuse seconds of bad news.
    ...failures.map((run) => noticed(run, run.lastSentAt === run.from ? CHANGE_MS : RECOVERY_MS)),
    ...stalls.map(({ sentAt, doneAt }) => noticed({ from: sentAt, until: doneAt })),
    ...withoutQuorum.map((period) => noticed(period)),
  ])
}

/** When redundancy was reduced by something that no turn covers. */
function unplannedLossesOf(record: NightRecord): Period[] {
  const voters = votersOf(record.plan.setup)
  const isUnplanned = ({ from, until }: Period): boolean =>
    eventsOf(record, 'impairment', from, until).length > 0 ||
    voters.some((voter) => stateOf(record, voter, from) === 'absent') ||
    eventsOf(record, 'act', from, until).some(
      ({ verb, cause, at }) =>
        ['kill', 'died', 'pause'].includes(verb) ||
        (verb === 'stop' && (['fault', 'step'].includes(cause) || until - at > TURN_SECONDS * 1_000)),
    )
  return disturbancesOf(record, 'all')
    .filter(isUnplanned)
    .map((period) => noticed(period))
}

/** When a server was away or a replica was out of sync, for whatever reason. */
const lossesOfRedundancy = (record: NightRecord): Period[] =>
  disturbancesOf(record, 'all').map((period) => noticed(period))

/** Why bad news that no client confirms may still be true. */
function doubtAbout(record: NightRecord, news: Period, ground: Ground): Doubt {
  const { setup } = record.plan
  if (ground === 'loss')
    return hasLostAnIsr(record, news.until)
      ? 'the outage may have cost records that the oracle does not track'
      : undefined
  if (ground === 'fault' && !hasOperations(setup) && lossesOfRedundancy(record).some((loss) => overlaps(loss, news)))
    return "this night's --alert.wait is shorter than a handover"
  const isDuring = (periods: readonly Period[]): boolean => periods.some((period) => overlaps(noticed(period), news))
  if (wasStarved(record, news.from - RECOVERY_MS, news.until + RECOVERY_MS)) return 'the machine was starved'
  if (proxyOutagesOf(record).some((cut) => isDuring([cut]) && !hasOutlivedSession(record, cut, news.from)))
    return 'the exporter was cut off from a broker'
  if (isDuring(periodsWhen(record, (at) => mayFailUnseen(record, at))))
    return 'a partition without a client may have failed'
  if ([news.from - RECOVERY_MS, news.until].some((at) => isCanaryOnlyClient(record, at)))
    return 'the canary was the only client of a running broker'
  if (setup.kafka.startsWith('2.6.') && isUnderMinIsr(record, news.from - CHANGE_MS))
    return 'the metadata was still under min ISR, because brokers before Kafka 2.7 report ISR changes late'
  const elections = periodsWhen(record, (at) => isElecting(record, at))
  return isDuring(elections) ? 'the quorum had no leader, or Kafka no controller' : undefined
}

function isElecting(record: NightRecord, at: number): boolean {
  const leaders = latest(record, 'leaders', at)?.processes
  return leaders !== undefined && (leaders.length === 0 || leaders.some((each) => stateOf(record, each, at) !== 'up'))
}

/**
 * Whether the exporter must know that a cut-off broker runs: the broker has stayed in sync for longer than a session
 * timeout, while the quorum was seen to work.
 */
function hasOutlivedSession(record: NightRecord, cut: Period, at: number): boolean {
  const { setup } = record.plan
  const from = at - handoverMs(setup) - RECOVERY_MS
  const hasWatched = setup.watchesQuorum && cut.from <= from && eventsOf(record, 'exporter', from, at).length === 0
  return hasWatched && holdsThroughout(record, from, at, (then) => isHealthy(record, then))
}

/**
 * Whether some partition was ever without a leader or a running ISR member. Kafka loses no committed record while one
 * member of the ISR keeps running.
 */
function hasLostAnIsr(record: NightRecord, until: number): boolean {
  return !holdsThroughout(record, 0, until, (at) => {
    const view = latest(record, 'view', at)
    return Object.values({ ...view?.partitions, ...view?.canary }).every(
      ({ leader, isr }) => leader >= 0 && isr.some((id) => isBrokerUp(record, id, at)),
    )
  })
}

/**
 * Whether a running broker gets only the canary's writes, as in a new cluster or on a new broker. The oracle then has
 * no write that could confirm or refute the canary's.
 */
export function isCanaryOnlyClient(record: NightRecord, at: number): boolean {
  const { partitions = {}, canary = {} } = latest(record, 'view', at) ?? {}
  const written = Object.entries(partitions).flatMap(([name, { isr }]) =>
    lastAttempt(record, name, at) === undefined ? [] : isr,
  )
  return Object.values(canary).some(({ isr }) => isr.some((id) => isBrokerUp(record, id, at) && !written.includes(id)))
}

function isUnderMinIsr(record: NightRecord, at: number): boolean {
  return Object.entries(latest(record, 'view', at)?.partitions ?? {}).some(
    ([name, { leader, isr }]) => isr.length < minIsrOf(record, name, leader, at),
  )
}

/**
 * Whether a fault may affect only the canary's topic or the transaction log. No client of the oracle keeps writing to
 * those, so it would not notice.
 */
export function mayFailUnseen(record: NightRecord, at: number): boolean {
  const view = latest(record, 'view', at)
  const unwritten = [...Object.values(view?.canary ?? {}), view?.partitions['__transaction_state-0'] ?? []].flat()
  const hasFailed = (id: number): boolean => {
    const last = eventsOf(record, 'act', 0, at).findLast(({ process }) => process === brokerProcess(id))
    return ['kill', 'died', 'pause'].includes(last?.verb ?? '') || impairmentAt(record, at)?.broker === id
  }
  return unwritten.some(({ replicas, isr }) => (isr.length < 2 ? replicas : isr).some(hasFailed))
}
