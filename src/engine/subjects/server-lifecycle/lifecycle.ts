/**
 * The lifecycle of a server: one record for each broker, dedicated controller and ZooKeeper server. The status, the
 * next steps, the alerts, the turns (restart locks), may-stop and the failovers read it. tracking/server-lifecycle/
 * gathers the evidence.
 *
 * The first row that matches gives the next state ("is silent": the server is unresponsive):
 *
 * | the server  | evidence                                         | state        | the rest of the record           |
 * | ----------- | ------------------------------------------------ | ------------ | -------------------------------- |
 * | responds    | its log has a signal, and no completed shutdown  | stopping     | `outage` and older lines end     |
 * | responds    |                                                  | running      | the same                         |
 * | is unprobed |                                                  | unknown      | stays                            |
 * | is silent   | a start has failed, and none has succeeded since | cannot_start | stays through further attempts   |
 * | is silent   | a start is in progress (attempt.ts)              | starting     |                                  |
 * | is silent   | its session or vote is the old process's         | stopping     |                                  |
 * | is silent   |                                                  | down         |                                  |
 *
 * A start that came too early, before the other servers of the quorum or before the old session expired, needs no
 * repair. The next attempt after it is therefore `starting`. A pod that cannot be run is `cannot_start` for as long as
 * Kubernetes reports that.
 */
import type { PodReport } from '../../../model/facts/pod-state.ts'
import type { Instant } from '../../../model/time/instant.ts'
import { isFailedStart, isShuttingDown, type ServerExit, type ExitEvidence } from '../brokers/exit-causes.ts'
import type { Server } from '../quorum/metadata-mode.ts'
import { isInProgress, nextAttempt } from './attempt.ts'
import type { ServerOutage, UnresponsiveServer } from './server-outage.ts'

export interface ServerLifecycle extends Pick<Server, 'kind' | 'id'> {
  /** The node id, or ZooKeeper's myid. A ZooKeeper server that is down keeps the one that it last reported. */
  readonly nodeId: number | undefined
  readonly state: 'running' | 'stopping' | 'down' | 'starting' | 'cannot_start' | 'unknown'
  /** The server has responded since the exporter started. */
  readonly hasResponded: boolean
  /** `mono` ms at which the server first responded after its last exit. */
  readonly returnedAt?: number | undefined
  /** The errors that have taken log directories offline since `returnedAt`. */
  readonly dirErrors: readonly ServerExit[]
  /** `mono` ms at which the server last stopped being unresponsive, whether or not it had exited. */
  readonly unresponsiveUntil?: number | undefined
  /** The time (`mono` ms) at which the state became `starting`. Further start attempts do not reset it. */
  readonly startingSince?: number | undefined
  readonly outage?: ServerOutage | undefined
}

/** By `lifecycleKey`. */
export type ServerLifecycles = ReadonlyMap<string, ServerLifecycle>

export const lifecycleKey = ({ kind, id }: Pick<Server, 'kind' | 'id'>): string => `${kind} ${id}`

export type LifecycleEvidence = Pick<ServerLifecycle, 'kind' | 'id' | 'nodeId' | 'dirErrors'> &
  (
    | { readonly probe: 'responds' | 'unknown'; readonly log: ExitEvidence }
    | ({ readonly probe: 'silent' } & UnresponsiveServer)
  )

export function nextLifecycle(
  before: ServerLifecycle | undefined,
  evidence: LifecycleEvidence,
  now: Instant,
): ServerLifecycle {
  const { kind, id, nodeId, dirErrors } = evidence
  const hasResponded = before?.hasResponded === true || evidence.probe === 'responds'
  const wasUnresponsive = before?.outage !== undefined && before.state !== 'unknown'
  const unresponsiveUntil = wasUnresponsive && evidence.probe !== 'silent' ? now.mono : before?.unresponsiveUntil
  const same = {
    kind,
    id,
    nodeId,
    hasResponded,
    dirErrors,
    unresponsiveUntil,
    returnedAt: before?.returnedAt,
  }
  if (evidence.probe === 'unknown') return { state: 'unknown', outage: before?.outage, ...same }
  if (evidence.probe === 'silent') {
    const outage = nextOutage(evidence, now)
    const state = stateWhileUnresponsive(outage, evidence)
    const startingSince = state === 'starting' ? (before?.startingSince ?? outage.attempt?.since) : undefined
    return { state, startingSince, outage, ...same }
  }
  const state = isShuttingDown(evidence.log) ? 'stopping' : 'running'
  return before?.outage?.hasExited === true
    ? { ...same, state, dirErrors: [], returnedAt: now.mono }
    : { state, ...same }
}

/**
 * A server that has not exited counts as failed only after it was unresponsive for this long. A shorter time proves
 * nothing: a new leader briefly reports every voter as missing, and a probe may be lost.
 */
export const minDowntimeMs = 5_000

function stateWhileUnresponsive(
  { failedStart, cause, attempt }: ServerOutage,
  { process }: UnresponsiveServer,
): ServerLifecycle['state'] {
  const hasStartFailed = failedStart?.isEarly === false || (cause !== undefined && isFailedStart(cause.cause, cause))
  const retriesEarlyStart = failedStart?.isEarly === true && isInProgress(attempt)
  if (hasStartFailed && !retriesEarlyStart) return 'cannot_start'
  if (isInProgress(attempt)) return 'starting'
  return process === 'old' ? 'stopping' : 'down'
}

function nextOutage(unresponsive: UnresponsiveServer, now: Instant): ServerOutage {
  const { log, podReport } = unresponsive
  const before = withoutRefutedCause(unresponsive)
  const ownCause = unresponsive.ownCause ?? before.ownCause
  const certainCause = ownCause?.isUncertain === true ? undefined : ownCause?.exit
  // If the container's exit already shows a failed start, even the first signal explains it.
  const signal = podReport !== undefined && log.phase === 'interrupted' ? log.clue : undefined
  const cause = betterCause(podReport, certainCause ?? signal)
  const failedStart = newFailedStart(before, cause, unresponsive, now) ?? before.failedStart
  const wasReregistered = before.wasReregistered === true || unresponsive.isReregistered === true
  // `pod_waiting` is not a failure, because a pod also waits for a node during a planned drain.
  const hasCause = ownCause !== undefined || (cause !== undefined && cause.cause !== 'pod_waiting')
  const hasFailedAgain = wasReregistered && unresponsive.isMissed === true
  const outage: ServerOutage = {
    since: before.since,
    isDated: before.isDated,
    hasExited: before.hasExited === true || unresponsive.isPortClosed,
    stop: unresponsive.stop,
    isStopSettled: unresponsive.isStopSettled,
    wasSignalled: before.wasSignalled === true || log.phase === 'stopping',
    attempt: before.attempt,
    hasFailed: before.hasFailed === true || hasCause || failedStart !== undefined || hasFailedAgain,
    cause,
    ownCause,
    failedStart,
    phase: log.phase,
    retriedAt: log.retriedAt,
    port: nextPort(before.port, unresponsive.port),
    closedAgainAt: hasClosedAgain(unresponsive) ? now.mono : before.closedAgainAt,
    wasReregistered,
  }
  const attempt = nextAttempt(outage, unresponsive, now)
  const isNewAttempt = attempt !== undefined && attempt.since !== before.attempt?.since
  return { ...outage, attempt, isRetried: failedStart !== undefined && (before.isRetried === true || isNewAttempt) }
}

const hasClosedAgain = ({ outage, port }: UnresponsiveServer): boolean =>
  outage.port === 'reopened' && port === 'closed'

/**
 * Removes the outage's cause if there is evidence against it. Otherwise the cause is kept even after its log lines are
 * gone, as happens when a pod is replaced.
 */
function withoutRefutedCause({ outage, log, isAlive }: UnresponsiveServer): ServerOutage {
  // A server that has started no longer has an exit cause, even if the exporter cannot reach it.
  const hasStarted = isAlive === true || (log.phase === 'started' && outage.phase !== 'started')
  const hasLaunched = log.phase === 'starting' && outage.ownCause?.exit.isLaunchError === true
  // A start whose port closed was interrupted rather than failed, if the log then shows a signal. That line can be read
  // after the probe has failed.
  const isOnlyInterrupted = log.phase === 'interrupted' && outage.phase === 'starting' && outage.cause === undefined
  if (hasStarted || hasLaunched || isOnlyInterrupted) return { ...outage, ownCause: undefined, failedStart: undefined }
  const wasAskedToStop = log.phase === 'stopping' && outage.failedStart === undefined
  return wasAskedToStop || outage.ownCause?.isUncertain === true ? { ...outage, ownCause: undefined } : outage
}

function nextPort(before: ServerOutage['port'], seen: UnresponsiveServer['port']): ServerOutage['port'] {
  if (seen !== 'open') return seen ?? before
  return before === undefined ? undefined : 'reopened'
}

/**
 * The failed start that the current evidence shows, if any. Without a fatal line, a start has failed if its port closes
 * again, or if another start follows it.
 */
function newFailedStart(
  before: ServerOutage,
  cause: ServerExit | undefined,
  unresponsive: UnresponsiveServer,
  now: Instant,
) {
  const { lacksQuorum, mayHaveOldSession = false } = unresponsive
  const id = cause?.failedStartAt
  if (id === undefined) {
    const hasDied = hasClosedAgain(unresponsive) && unresponsive.log.phase !== 'interrupted'
    const { retriedAt = before.retriedAt } = unresponsive.log
    const isFollowedByStart = retriedAt !== before.retriedAt && before.failedStart?.isEarly !== false
    // Only a broker's start can fail by coming too early, because a voter waits for its quorum without exiting.
    const isEarly = unresponsive.kind === 'broker' && (lacksQuorum || mayHaveOldSession)
    return hasDied || isFollowedByStart ? { id: now.wall, isEarly } : undefined
  }
  const wasEarly = before.failedStart?.id === id && before.failedStart.isEarly
  const isEarly = cause?.cause === 'quorum_timeout' ? lacksQuorum : cause?.cause === 'id_in_use' && mayHaveOldSession
  return { id, isEarly: wasEarly || isEarly }
}

/**
 * Chooses between the cause that Kubernetes reports and the logged one. The log is preferred to a mere exit code, but
 * it shows neither a kill nor a pod that cannot start.
 */
function betterCause(reported: PodReport | undefined, logged: ServerExit | undefined): ServerExit | undefined {
  if (reported?.cause !== 'container_exit' || logged === undefined) return reported ?? logged
  // Ignore the logged error of an earlier container's start, because it may have been repaired since.
  const isOfEarlierStart =
    isFailedStart(logged.cause, logged) && (logged.failedStartAt ?? logged.at) < (reported.startedAt ?? -Infinity)
  return isOfEarlierStart ? reported : logged
}
