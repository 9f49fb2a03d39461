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
import { isInProgress, nextAttempt, type StartAttempt } from './attempt.ts'
import type { LogEvidence } from './server-logs.ts'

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

/** What has happened since the server's last response. */
export interface ServerOutage {
  /** When the outage began (`mono` ms). If `isDated` is false, the real start is earlier and unknown. */
  readonly since: number
  readonly isDated: boolean
  /**
   * The server's port was closed, so its process has exited. If it only hung, its earlier log lines still apply when it
   * responds again.
   */
  readonly hasExited?: boolean
  /**
   * How the process went down (tracking/server-lifecycle/stop.ts). `presumed_clean`: its shutdown has not completed
   * yet, or nothing can confirm it. That is enough to count as maintenance, but not to be reported as the cause of a
   * failover.
   */
  readonly stop?: 'clean' | 'presumed_clean' | 'unclean' | undefined
  /** Whether `stop` is final, because it is too late for any evidence of a clean stop to arrive. */
  readonly isStopSettled?: boolean | undefined
  /** The log has shown a signal to stop. */
  readonly wasSignalled?: boolean
  readonly attempt?: StartAttempt | undefined
  /** A new start has followed a failed one, so a supervisor may start the server again at any time. */
  readonly isRetried?: boolean
  /** Something has failed, so the outage is not maintenance, however cleanly the server stopped. */
  readonly hasFailed?: boolean
  /** Why the server exited or cannot start: the better one of `ownCause` and what Kubernetes reports. */
  readonly cause?: ServerExit | undefined
  readonly ownCause?: OwnCause | undefined
  /**
   * The last start that failed. `id` is a time, possibly on the log's clock, and identifies the attempt. `isEarly`: the
   * start came without a quorum, or before the old session had expired.
   */
  readonly failedStart?: { readonly id: number; readonly isEarly: boolean } | undefined
  /** What the log last showed. */
  readonly phase?: ExitEvidence['phase']
  readonly retriedAt?: number | undefined
  /** The state of the server's port. A port that is `reopened` after it was `closed` belongs to a new process. */
  readonly port?: 'closed' | 'reopened' | undefined
  /** `mono` ms at which a reopened port last closed. */
  readonly closedAgainAt?: number | undefined
  /** Kafka has listed the broker's new process. */
  readonly wasReregistered?: boolean
}

/** A cause from the server's log or disks. */
export interface OwnCause {
  readonly exit: ServerExit
  /** The log names no server, and was matched by elimination. */
  readonly isInferred?: boolean
  /** The log may have been written by another server that is down. */
  readonly isUncertain?: boolean
}

/** By `lifecycleKey`. */
export type ServerLifecycles = ReadonlyMap<string, ServerLifecycle>

export const lifecycleKey = ({ kind, id }: Pick<Server, 'kind' | 'id'>): string => `${kind} ${id}`

export type LifecycleEvidence = Pick<ServerLifecycle, 'kind' | 'id' | 'nodeId' | 'dirErrors'> &
  (
    | { readonly probe: 'responds' | 'unknown'; readonly log: ExitEvidence }
    | ({ readonly probe: 'silent' } & UnresponsiveServer)
  )

/** What is seen now of a server that does not respond. */
export interface UnresponsiveServer extends Pick<ServerLifecycle, 'kind'> {
  /** The outage so far, or a new one. */
  readonly outage: ServerOutage
  /** The evidence from the server's log, without the lines that a later response of the server has disproved. */
  readonly log: LogEvidence
  readonly isLogReadable: boolean
  readonly ownCause: OwnCause | undefined
  readonly podReport: (PodReport & Pick<ServerExit, 'failedStartAt'>) | undefined
  readonly stop: ServerOutage['stop']
  readonly isStopSettled?: boolean
  readonly isPortClosed: boolean
  /** Kafka shows that the broker runs. */
  readonly isAlive?: boolean
  readonly process?: 'old' | 'new' | undefined
  /** The time (`mono` ms) at which the new process began to accept connections. */
  readonly listensSince?: number | undefined
  /** The state of a port that a starting server opens long before it responds. */
  readonly port?: 'open' | 'closed' | undefined
  readonly isReregistered?: boolean
  /** Kafka does not list the broker, or writes wait for it. */
  readonly isMissed?: boolean
  /** The quorum is lost, and that is not this server's fault. */
  readonly lacksQuorum: boolean
  readonly mayHaveOldSession?: boolean
}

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
