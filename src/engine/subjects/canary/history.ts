/**
 * Follows the canary's writes over time: each broker's consecutive failures and recent latency, the totals that the
 * counters and histograms export, and when a record was last lost.
 */
import {
  isCanarySetupError,
  type CanaryAttempt,
  type CanaryBroker,
  type CanaryError,
} from '../../../model/facts/canary.ts'
import { emptyHistogram, observe, type Histogram } from '../../../model/helpers/histogram.ts'
import type { Instant } from '../../../model/time/instant.ts'
import type { FactName, View } from '../../../model/view.ts'
import { canaryPartitions, causeOf, type CanaryCause, type OutageError, type ProbedCluster } from './causes.ts'
import { isFaultConfirmed } from './confirmation.ts'
import { nextSuspectedBrokers, withSamples, type LatencySample, type SuspectedBrokers } from './latency.ts'
import { isRunningUnreachable } from '../brokers/brokers.ts'

export type SetupError = Exclude<CanaryError, OutageError>

export function isSetupError(error: CanaryError | undefined): error is SetupError {
  return isCanarySetupError(error)
}

/** Consecutive failed writes through one broker. */
interface WriteFailureRun {
  readonly since: Instant
  readonly count: number
  readonly cause: CanaryCause
  /**
   * The time from which the leader may have appended nothing. Not set while the leader is known to work, as when it
   * reports a lagging follower.
   */
  readonly notWritingSince?: Instant | undefined
  /** The broker has responded to probes but not to the write for so long that a pause is ruled out. */
  readonly isHanging: boolean
  /** Until this time (`mono` ms), a slow round trip explains why the last write has no response. */
  readonly delayedUntil: number
  /**
   * Set while one lost request would explain all failures of the run. `skipped` counts the writes that were not sent
   * meanwhile. They count as failed only once a lost request is ruled out.
   */
  readonly uncertainty: { readonly skipped: number } | undefined
  /**
   * `mono` ms at which the first attempt with this cause was sent. Set only if the run was unconfirmed at that time.
   */
  readonly unconfirmedSince: number | undefined
}

/** The recent writes through one broker. */
export interface BrokerWrites {
  readonly last: CanaryAttempt | undefined
  readonly unansweredSince: Instant | undefined
  readonly failures: WriteFailureRun | undefined
  readonly samples: readonly LatencySample[]
}

/** All writes through one broker since the process started. Writes that a setup problem prevented do not count. */
export interface BrokerTotals {
  /** `mono` ms at which the newest attempt that has been counted was sent. */
  readonly newestSentAt: number
  readonly succeeded: number
  readonly failed: Readonly<Partial<Record<CanaryCause, number>>>
  /** In seconds. */
  readonly produce: Histogram
  readonly consume: Histogram
}

export interface CanaryHistory {
  /** By broker id, for the brokers that the canary tests now. */
  readonly writes: ReadonlyMap<number, BrokerWrites>
  /** By broker id. A broker stays for as long as it is expected, because its counters must not restart. */
  readonly totals: ReadonlyMap<number, BrokerTotals>
  readonly suspects: SuspectedBrokers
  /** The number of records that the canary has found to be lost. undefined before its first report. */
  readonly lostRecords: number | undefined
  /** Unix ms at which the canary last found that a record was lost. */
  readonly lostAt: number | undefined
}

export const noCanaryHistory: CanaryHistory = {
  writes: new Map(),
  totals: new Map(),
  suspects: new Map(),
  lostRecords: undefined,
  lostAt: undefined,
}

const noWrites: BrokerWrites = { last: undefined, unansweredSince: undefined, failures: undefined, samples: [] }

const durationBounds = [0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5]

const noTotals: BrokerTotals = {
  newestSentAt: -Infinity,
  succeeded: 0,
  failed: {},
  produce: emptyHistogram(durationBounds),
  consume: emptyHistogram(durationBounds),
}

interface Inputs {
  readonly view: View
  readonly arrived: FactName
  readonly now: Instant
  readonly cluster: ProbedCluster
}

export function nextCanaryHistory(before: CanaryHistory, inputs: Inputs): CanaryHistory {
  const { view, arrived, now, cluster } = inputs
  if (arrived !== 'canary' || view.canary === undefined) return before
  const { topic, byBroker, lostRecords } = view.canary.value
  const partitions = canaryPartitions(cluster.topology, topic)
  const tested = new Set(partitions.map(({ broker }) => broker))
  const writes = new Map<number, BrokerWrites>()
  const totals = new Map([...before.totals].filter(([id]) => view.knownBrokers.has(id)))
  for (const [id, broker] of byBroker) {
    if (!view.knownBrokers.has(id)) continue
    const known = { writes: before.writes.get(id) ?? noWrites, totals: before.totals.get(id) ?? noTotals }
    // Ignore the failures of a broker that runs but is unreachable. The canary shares the exporter's credentials and
    // network, so these failures say nothing about clients.
    if (isRunningUnreachable(cluster.brokers.get(id))) {
      const newestSentAt = broker.attempts.at(-1)?.sentAt.mono ?? known.totals.newestSentAt
      totals.set(id, { ...known.totals, newestSentAt })
      continue
    }
    const next = withAttempts(id, known, broker, inputs)
    if (tested.has(id)) writes.set(id, next.writes)
    totals.set(id, next.totals)
  }
  const hasLostMore = before.lostRecords !== undefined && lostRecords > before.lostRecords
  return {
    writes,
    totals,
    suspects: nextSuspectedBrokers(before.suspects, writes, partitions, now),
    lostRecords,
    lostAt: hasLostMore ? now.wall : before.lostAt,
  }
}

/** The attempts that have not been counted yet. */
function newAttempts({ attempts }: CanaryBroker, { newestSentAt }: BrokerTotals): readonly CanaryAttempt[] {
  return attempts.slice(attempts.findLastIndex(({ sentAt }) => sentAt.mono <= newestSentAt) + 1)
}

/** Adds one broker's new attempts to its writes and totals. */
function withAttempts(
  id: number,
  before: { readonly writes: BrokerWrites; readonly totals: BrokerTotals },
  broker: CanaryBroker,
  inputs: Inputs,
): typeof before {
  const { writes, totals } = before
  const added = newAttempts(broker, totals)
  const failed = { ...totals.failed }
  let { failures } = writes
  const advanceTo = (next: WriteFailureRun | undefined): WriteFailureRun | undefined => {
    if (next !== undefined) failed[next.cause] = (failed[next.cause] ?? 0) + provenCount(next) - provenCount(failures)
    return next
  }
  for (const attempt of added) failures = advanceTo(nextFailures(id, failures, attempt, inputs))
  if (failures?.uncertainty !== undefined && isFaultConfirmed(id, inputs.view, inputs.cluster))
    failures = advanceTo({ ...failures, uncertainty: undefined })
  const succeeded = added.filter(({ error }) => error === undefined)
  const seconds = (step: 'produceMs' | 'consumeMs'): readonly number[] =>
    succeeded.flatMap(({ [step]: ms }) => (ms === undefined ? [] : [ms / 1_000]))
  return {
    writes: {
      last: added.at(-1) ?? writes.last,
      unansweredSince: broker.unansweredSince,
      failures,
      samples: withSamples(writes.samples, succeeded),
    },
    totals: {
      newestSentAt: added.at(-1)?.sentAt.mono ?? totals.newestSentAt,
      succeeded: totals.succeeded + succeeded.length,
      failed,
      produce: observe(totals.produce, seconds('produceMs')),
      consume: observe(totals.consume, seconds('consumeMs')),
    },
  }
}

/**
 * How long writes must fail before the broker counts as hanging. The probes of a paused or disconnected broker fail
 * well within this time.
 */
const minHangMs = 10_000

/**
 * A round trip of at least this length explains a write without a response. A leader that waits for a follower reports
 * that one second before the write's deadline, so its response would come too late although the leader works.
 */
const slowPingMs = 1_000

function nextFailures(
  id: number,
  before: WriteFailureRun | undefined,
  attempt: CanaryAttempt,
  inputs: Inputs,
): WriteFailureRun | undefined {
  const { error, sentAt, pingMs } = attempt
  if (error === undefined || isSetupError(error)) return undefined
  const { since = sentAt, count = 0, isHanging: wasHanging = false } = before ?? {}
  let delayedUntil = before?.delayedUntil ?? -Infinity
  if (pingMs !== undefined) delayedUntil = pingMs >= slowPingMs ? sentAt.mono + minHangMs : -Infinity
  const cause = causeOf(id, error, { ...inputs, wasHanging, isDelayed: sentAt.mono < delayedUntil })
  const isHanging = cause === 'leader_not_writing' && sentAt.mono - since.mono >= minHangMs
  const mayNotWrite = cause === 'leader_not_writing' || error === 'no_response'
  // If the previous write waited for a follower, this one may have done so too before the leader failed. So the leader
  // counts as not writing only from now.
  const earliest = before?.cause === 'waiting_for_follower' ? inputs.now : sentAt
  const notWritingSince = mayNotWrite ? (before?.notWritingSince ?? earliest) : undefined
  const uncertainty = nextUncertainty(before, attempt)
  const unconfirmedSince = before?.cause === cause ? before.unconfirmedSince : uncertainty && sentAt.mono
  return { since, notWritingSince, count: count + 1, cause, isHanging, delayedUntil, uncertainty, unconfirmedSince }
}

/**
 * Whether one lost request still explains the run of failures. That explanation is ruled out once Kafka reports an
 * error, or a second attempt is sent and fails.
 */
function nextUncertainty(
  before: WriteFailureRun | undefined,
  { mayBeLost, isSkipped }: CanaryAttempt,
): WriteFailureRun['uncertainty'] {
  if (mayBeLost !== true) return undefined
  if (before === undefined) return { skipped: isSkipped === true ? 1 : 0 }
  return before.uncertainty !== undefined && isSkipped === true
    ? { skipped: before.uncertainty.skipped + 1 }
    : undefined
}

function provenCount(run: WriteFailureRun | undefined): number {
  return run === undefined ? 0 : run.count - (run.uncertainty?.skipped ?? 0)
}
