/**
 * Decides what the canary's writes prove about each broker, and why they fail. history.ts follows the writes
 * over time, causes.ts finds the cause of a failure, and latency.ts finds slow brokers.
 */
import { canaryResponseMs } from '../../../model/facts/canary-response-time.ts'
import { stretchedDeadlineMs, stretchedWaitMs } from '../../../model/facts/response-times.ts'
import type { Canary, CanaryAttempt } from '../../../model/facts/canary.ts'
import { exemptCanary } from '../../../model/facts/canary-topic.ts'
import { minReplicationFactor } from '../../../model/facts/configs.ts'
import { clockStepMs, type Instant } from '../../../model/time/instant.ts'
import { listLength, listOf } from '../../../model/helpers/int-lists.ts'
import { findRow } from '../../../model/facts/topology.ts'
import type { View } from '../../../model/view.ts'
import { canaryPartitions, causeOf, laggingFollowers, type CanaryCause, type ProbedCluster } from './causes.ts'
import { isSetupError, type BrokerWrites, type SetupError, type CanaryHistory } from './history.ts'
import { slowBrokers } from './latency.ts'
import { isRunningUnreachable, type BrokerVerdicts } from '../brokers/brokers.ts'
import { neededInSync } from '../partitions/min-isr.ts'
import type { PartitionVerdicts } from '../partitions/partitions.ts'

export type { CanaryCause }

/** What the canary's writes are compared with. */
export interface CanaryCluster extends ProbedCluster {
  /** `mono` ms at which the topology was last requested. */
  readonly topologyAt: { readonly last: number } | undefined
  readonly partitions: Pick<PartitionVerdicts, 'minIsr'> | undefined
}

export interface CanaryFailure {
  readonly cause: CanaryCause
  /** For `waiting_for_follower`: the in-sync followers that lack the record. Empty if they are not known. */
  readonly followers: readonly number[]
  /**
   * Unix ms at which the first of the consecutive failed writes was sent. `leader_not_writing` concerns all partitions of
   * the broker, so it leaves out the earlier failures with another cause.
   */
  readonly since: number
  /** The state of the canary's own replicas explains the failure, so it says nothing about other topics. */
  readonly isOwn?: true
  /**
   * Set if the failure had to be confirmed first: the time (`mono` ms) at which it would have been reported without
   * that wait.
   */
  readonly heldSince?: number
}

export interface CanaryVerdict {
  readonly topic: string
  /** The brokers whose last write was acknowledged and read back, recently. */
  readonly verified: readonly number[]
  /** Leader's broker id -> why writes through it fail, for longer than an ordinary leader change takes. */
  readonly failing: ReadonlyMap<number, CanaryFailure>
  /**
   * The brokers whose failure is unconfirmed, because one lost request would explain it, or because the exporter has
   * not sent the next write. Absent if there are none.
   */
  readonly unconfirmed?: readonly number[]
  /**
   * Broker id -> the time (Unix ms) at which it became much slower than its peers. Lists only the brokers that have
   * been slow for a minute or more.
   */
  readonly slow: ReadonlyMap<number, number>
  /** The brokers that are up and lead no partition of the topic. */
  readonly uncovered: readonly number[]
  /** Why the canary cannot write, if the cause is its own setup. This is never an outage. */
  readonly setupProblem: 'topic_missing' | SetupError | undefined
}

/**
 * How long writes must fail before that is reported. A leader change or a GC pause makes them fail for a shorter time.
 * With a write every second, a failure is still shown within five seconds.
 */
const minFailureMs = 3_000

/**
 * The last write's outcome counts as outdated once the next outcome is overdue by this much. The time is longer than
 * the deadlines of a write and its read.
 */
const maxOutcomeDelayMs = 10_000

/**
 * A `no_leader` failure counts only with metadata that was requested at least this long after the failure began,
 * because an ordinary leader change also rejects a write or two.
 */
const metadataDelayMs = 1_000

/** Judges the canary's writes. Returns undefined if the canary is off, or its fact is stale. */
export function judgeCanary(
  history: CanaryHistory,
  view: View,
  cluster: CanaryCluster,
  now: Instant,
): CanaryVerdict | undefined {
  if (view.canary === undefined) return undefined
  const canary = view.canary.value
  const outcomes = observedOutcomes(history, view, cluster, now)
  const failing = new Map<number, CanaryFailure>()
  const unconfirmed: number[] = []
  for (const [id, writes] of history.writes) {
    const failure = outcomes.get(id) === false ? lastingFailure(id, writes, view, cluster, now) : undefined
    // If a broker's writes failed and the exporter now sends it none, its failure stays unconfirmed, because only a
    // successful write ends a failure.
    if (writes.failures !== undefined && canary.byBroker.get(id)?.isWithheld === true && !outcomes.has(id))
      unconfirmed.push(id)
    if (failure === undefined) continue
    if (writes.failures?.uncertainty === undefined) failing.set(id, failure)
    else unconfirmed.push(id)
  }
  const isUp = (id: number): boolean => cluster.brokers.get(id)?.state === 'up'
  return {
    topic: canary.topic,
    verified: [...outcomes.keys()].filter((id) => outcomes.get(id) === true && isUp(id)).sort((a, b) => a - b),
    failing,
    ...(unconfirmed.length > 0 && { unconfirmed }),
    slow: new Map([...slowBrokers(history.suspects, now)].filter(([id]) => isUp(id))),
    uncovered: uncoveredBrokers(view, cluster.brokers) ?? [],
    setupProblem: setupProblemOf(canary, history),
  }
}

/**
 * Broker id -> whether the last write through it was acknowledged and read back. A broker is left out if it no longer
 * leads a partition of the topic, if its outcome is outdated or unconfirmed, or if a setup problem or the gate (the
 * per-broker request limiter) prevented the write.
 */
export function lastOutcomes(
  history: CanaryHistory,
  view: View,
  cluster: ProbedCluster,
  now: Instant,
): ReadonlyMap<number, boolean> {
  const observed = [...observedOutcomes(history, view, cluster, now)]
  return new Map(observed.filter(([id]) => history.writes.get(id)?.failures?.uncertainty === undefined))
}

function observedOutcomes(
  { writes }: CanaryHistory,
  view: View,
  { topology, brokers }: ProbedCluster,
  now: Instant,
): ReadonlyMap<number, boolean> {
  const outcomes = new Map<number, boolean>()
  if (view.canary === undefined) return outcomes
  const { value: canary, at } = view.canary
  const tested = new Set(canaryPartitions(topology, canary.topic).map(({ broker }) => broker))
  for (const [id, { last, unansweredSince }] of writes) {
    if (!tested.has(id) || isSetupError(last?.error) || isRunningUnreachable(brokers.get(id))) continue
    const responseMs = canaryResponseMs(view, topology, canary.topic, id)
    const maxAgeMs = stretchedDeadlineMs(canary.intervalMs + maxOutcomeDelayMs, responseMs)
    const isOverdue =
      unansweredSince !== undefined && at.mono - unansweredSince.mono >= stretchedWaitMs(minFailureMs, responseMs)
    const isRecent = last !== undefined && now.mono - last.sentAt.mono <= maxAgeMs
    if (isOverdue) outcomes.set(id, false)
    else if (isRecent && canary.byBroker.get(id)?.isWithheld !== true) outcomes.set(id, last.error === undefined)
  }
  return outcomes
}

/** The failure of a broker's writes, unless it may still be an ordinary leader change. */
function lastingFailure(
  id: number,
  { last, failures, unansweredSince }: BrokerWrites,
  view: View,
  cluster: CanaryCluster,
  now: Instant,
): CanaryFailure | undefined {
  const since = failures?.since ?? unansweredSince
  if (since === undefined || view.canary === undefined) return undefined
  const responseMs = canaryResponseMs(view, cluster.topology, view.canary.value.topic, id)
  // Through a slow broker, the next attempt can take minutes, and waiting for it proves no failure. So a failure counts
  // only until one interval after the last failed attempt was sent.
  const isWaiting = responseMs > 0 && unansweredSince === undefined && last !== undefined
  const failedUntil = isWaiting ? Math.min(now.mono, last.sentAt.mono + view.canary.value.intervalMs) : now.mono
  if (failedUntil - since.mono < stretchedWaitMs(minFailureMs, responseMs)) return undefined
  const error = last?.error ?? 'no_response'
  if (isSetupError(error)) return undefined
  const hasTimedOut = error === 'no_response' || error === 'not_replicated' || error === 'not_read_back'
  // Ignore a single rejected write. With a long interval between writes, it would otherwise count as a failure for the
  // whole interval.
  if (!hasTimedOut && failures?.count === 1 && unansweredSince === undefined) return undefined
  // Wait for newer metadata. The leader may have moved since the last topology, and the canary may be writing to a
  // former leader.
  if (error === 'no_leader' && (cluster.topologyAt?.last ?? -Infinity) < since.mono + metadataDelayMs) return undefined
  const isDelayed = failures !== undefined && now.mono < failures.delayedUntil
  const cause = causeOf(id, error, { view, cluster, now, wasHanging: failures?.isHanging === true, isDelayed })
  const followers = cause === 'waiting_for_follower' && last ? laggingFollowers(last, since, view, cluster) : []
  const from = cause === 'leader_not_writing' ? (failures?.notWritingSince ?? since) : since
  const unconfirmedSince = failures?.cause === cause ? failures.unconfirmedSince : undefined
  const failure = {
    cause,
    followers,
    since: from.wall + clockStepMs(from, now),
    ...(unconfirmedSince !== undefined && { heldSince: unconfirmedSince + minFailureMs }),
  }
  return isOwnFailure(id, failure, last, view, cluster) ? { ...failure, isOwn: true } : failure
}

/** Whether the canary's own replicas explain the failure. The impact on clients is then judged from their partitions. */
function isOwnFailure(
  id: number,
  { cause, followers }: CanaryFailure,
  last: CanaryAttempt | undefined,
  { canaryTopic }: View,
  { topology, brokers, partitions: known }: CanaryCluster,
): boolean {
  const topic = topology && exemptCanary(topology, canaryTopic)
  if (topology === undefined || topic === undefined) return false
  const isAway = (broker: number): boolean => (brokers.get(broker)?.state ?? 'down') === 'down'
  const { layout, replicas, isr } = topology.partitions
  const row = findRow(layout, topic, last?.partition ?? -1)
  if (cause === 'under_min_isr') {
    // Treat the rejection as a possible outage if the metadata lags or the min ISR of other topics is unknown, because
    // it is then the only symptom.
    if (row < 0 || known?.minIsr.complete !== true) return false
    const needed = neededInSync(known.minIsr, topology.partitions, row)
    return listLength(isr, row) < needed || listLength(replicas, row) <= needed
  }
  if (cause === 'waiting_for_follower') {
    if (followers.length > 0) return followers.some(isAway)
    // Check all replicas and not only the ISR, because the follower may have left the ISR since the last attempt.
    return row >= 0 && listOf(replicas, row).some((broker) => brokers.get(broker)?.state === 'down')
  }
  if (cause !== 'no_leader' && cause !== 'leader_unreachable') return false
  // The last attempt may be older than the broker's return.
  return (
    isAway(id) ||
    (cause === 'no_leader' && last?.isSkipped === true) ||
    minReplicationFactor(topology.partitions, topic) === 1
  )
}

/** The brokers that are up and lead no partition of the topic. undefined: unknown. */
export function uncoveredBrokers({ canary, topology }: View, brokers: BrokerVerdicts): readonly number[] | undefined {
  if (canary === undefined || topology === undefined || canary.value.topicState === 'denied') return undefined
  const leaders = new Set(canaryPartitions(topology.value, canary.value.topic).map(({ leader }) => leader))
  return topology.value.brokers.map(({ id }) => id).filter((id) => brokers.get(id)?.state === 'up' && !leaders.has(id))
}

/** The setup errors, in the order in which an operator has to fix them. */
const setupErrors: readonly SetupError[] = ['denied', 'rejected', 'throttled']

function setupProblemOf(
  { topicState, isBeingCreated }: Canary,
  { writes }: CanaryHistory,
): CanaryVerdict['setupProblem'] {
  if (topicState === 'missing') return isBeingCreated === true ? undefined : 'topic_missing'
  if (topicState === 'denied') return 'denied'
  const errors = new Set([...writes.values()].map(({ last }) => last?.error))
  return setupErrors.find((error) => errors.has(error))
}

/**
 * The leaders that append nothing to any of their partitions according to the canary, each with the time (Unix ms) at
 * which that began.
 */
export function leadersNotWriting(verdict: CanaryVerdict | undefined, { canary }: View): ReadonlyMap<number, number> {
  const notWriting = new Map<number, number>()
  for (const [id, { cause, since }] of verdict?.failing ?? []) {
    // A storage error concerns one log directory, and says nothing about the partitions in the others.
    const isOneDirectory = canary?.value.byBroker.get(id)?.attempts.at(-1)?.error === 'storage_error'
    if (cause === 'leader_not_writing' && !isOneDirectory) notWriting.set(id, since)
  }
  return notWriting
}
