/**
 * The life of a server: one record for each broker, separate controller and ZooKeeper server. The status, the steps, the
 * alerts, the turns, may-stop and the failovers read it. tracking/lives/ gathers the evidence.
 *
 * The first row that matches gives the next state:
 *
 * | the server  | evidence                                         | state        | the rest of the record           |
 * | ----------- | ------------------------------------------------ | ------------ | -------------------------------- |
 * | responds    | its log has a signal, and no completed shutdown  | stopping     | `outage` and older lines end     |
 * | responds    |                                                  | running      | the same                         |
 * | is unprobed |                                                  | unknown      | stays                            |
 * | is silent   | a start has failed, and none has succeeded since | cannot_start | stays through further attempts   |
 * | is silent   | its port, session or vote is a new process's     | starting     |                                  |
 * | is silent   | its session or vote is the old process's         | stopping     |                                  |
 * | is silent   |                                                  | down         |                                  |
 *
 * A start that came too early, without a quorum or before the old session expired, needs no repair. The next attempt
 * after it is therefore `starting`. A pod that cannot be run is `cannot_start` for as long as Kubernetes reports that.
 */
import type { PodReport } from '../../../model/facts/pod-state.ts'
import type { Instant } from '../../../model/time/instant.ts'
import { isFailedStart, type ServerExit, type ExitEvidence } from '../brokers/exit-causes.ts'
import type { Server } from '../quorum/metadata-mode.ts'

export interface Life extends Pick<Server, 'kind' | 'id'> {
  /** The node id, or ZooKeeper's myid. A ZooKeeper server that is down keeps the one that it last reported. */
  readonly nodeId: number | undefined
  readonly state: 'running' | 'stopping' | 'down' | 'starting' | 'cannot_start' | 'unknown'
  /** The server has responded since the exporter started. */
  readonly hasResponded: boolean
  /** `mono` ms at which the server first responded after its last exit. */
  readonly returnedAt?: number | undefined
  /** The errors that have taken log directories offline since then. */
  readonly dirErrors: readonly ServerExit[]
  readonly outage?: Outage | undefined
}

/** What has happened since the server's last response. */
export interface Outage {
  /** `mono` ms. The outage is older than this unless `isDated`. */
  readonly since: number
  readonly isDated: boolean
  /** The port was closed. A process that only hung still has its earlier lines when it responds again. */
  readonly hasExited?: boolean
  /** How the process went down. The first verdict stays. */
  readonly stop?: 'clean' | 'unclean' | undefined
  /** Something has failed, so this is no maintenance, however cleanly the server stopped. */
  readonly hasFailed?: boolean
  /** Why the server exited or cannot start: the better one of `ownCause` and what Kubernetes reports. */
  readonly cause?: ServerExit | undefined
  readonly ownCause?: OwnCause | undefined
  /** The last start that failed. `id` is a time, possibly of the log's clock. */
  readonly failedStart?: { readonly id: number; readonly isEarly: boolean } | undefined
  /** What the log last showed. */
  readonly phase?: ExitEvidence['phase']
  readonly shutdown?: ExitEvidence['shutdown']
  readonly retriedAt?: number | undefined
  /** `reopened` after `closed` is a new process. */
  readonly port?: 'closed' | 'reopened' | undefined
  /** Kafka has listed the broker's new process. */
  readonly wasRelisted?: boolean
}

/** A cause from the server's log or disks. */
export interface OwnCause {
  readonly exit: ServerExit
  /** The log names no server, and was matched by elimination. */
  readonly isInferred?: boolean
  /** Another server that is down may have written that log instead. */
  readonly isUncertain?: boolean
}

/** By `lifeKey`. */
export type Lives = ReadonlyMap<string, Life>

export const lifeKey = ({ kind, id }: Pick<Server, 'kind' | 'id'>): string => `${kind} ${id}`

export type LifeEvidence = Pick<Life, 'kind' | 'id' | 'nodeId' | 'dirErrors'> &
  ({ readonly probe: 'responds' | 'unknown'; readonly log: ExitEvidence } | ({ readonly probe: 'silent' } & Silence))

/** What is seen now of a server that does not respond. */
export interface Silence {
  /** The outage so far, or a new one. */
  readonly outage: Outage
  /** From the lines that no response has disproved. */
  readonly log: ExitEvidence
  readonly ownCause: OwnCause | undefined
  readonly podReport: (PodReport & Pick<ServerExit, 'failedStartAt'>) | undefined
  readonly stop: Outage['stop']
  readonly isPortClosed: boolean
  /** Kafka shows that the broker runs. */
  readonly isAlive?: boolean
  readonly process?: 'old' | 'new' | undefined
  /** A port that a start opens long before the server responds. */
  readonly port?: 'open' | 'closed' | undefined
  readonly isRelisted?: boolean
  /** Kafka does not list the broker, or writes wait for it. */
  readonly isMissed?: boolean
  readonly isQuorumLost: boolean
  readonly mayHaveOldSession?: boolean
}

export function nextLife(before: Life | undefined, evidence: LifeEvidence, now: Instant): Life {
  const { kind, id, nodeId, dirErrors } = evidence
  const hasResponded = before?.hasResponded === true || evidence.probe === 'responds'
  const same = { kind, id, nodeId, hasResponded, dirErrors, returnedAt: before?.returnedAt }
  if (evidence.probe === 'unknown') return { state: 'unknown', outage: before?.outage, ...same }
  if (evidence.probe === 'silent') {
    const outage = nextOutage(evidence, now)
    return { state: silentState(outage, evidence), outage, ...same }
  }
  const { shutdown } = evidence.log
  const state = shutdown !== undefined && shutdown.until === undefined ? 'stopping' : 'running'
  return before?.outage?.hasExited === true
    ? { ...same, state, dirErrors: [], returnedAt: now.mono }
    : { state, ...same }
}

function silentState({ failedStart, cause }: Outage, { process }: Silence): Life['state'] {
  if (failedStart?.isEarly === false) return 'cannot_start'
  const isOfStart = cause !== undefined && isFailedStart(cause.cause, cause)
  if (isOfStart && (failedStart === undefined || process !== 'new')) return 'cannot_start'
  if (process === undefined) return 'down'
  return process === 'new' ? 'starting' : 'stopping'
}

function nextOutage(silence: Silence, now: Instant): Outage {
  const { log, podReport } = silence
  const before = withoutDisproved(silence)
  const ownCause = silence.ownCause ?? before.ownCause
  const cause = betterCause(podReport, ownCause?.isUncertain === true ? undefined : ownCause?.exit)
  const failedStart = newFailedStart(before, cause, silence, now) ?? before.failedStart
  const wasRelisted = before.wasRelisted === true || silence.isRelisted === true
  // A pod that waits for a node does not turn a drain into a failure.
  const hasCause = ownCause !== undefined || (cause !== undefined && cause.cause !== 'pod_waiting')
  const isLostAgain = wasRelisted && silence.isMissed === true
  return {
    since: before.since,
    isDated: before.isDated,
    hasExited: before.hasExited === true || silence.isPortClosed,
    stop: before.stop ?? silence.stop,
    hasFailed: before.hasFailed === true || hasCause || failedStart !== undefined || isLostAgain,
    cause,
    ownCause,
    failedStart,
    phase: log.phase,
    shutdown: log.shutdown,
    retriedAt: log.retriedAt,
    port: nextPort(before.port, silence.port),
    wasRelisted,
  }
}

/** A cause outlasts its lines, which go with a replaced pod, unless there is evidence against it. */
function withoutDisproved({ outage, log, isAlive }: Silence): Outage {
  // The exporter may be unable to reach a server that has started.
  const hasStarted = isAlive === true || (log.phase === 'started' && outage.phase !== 'started')
  if (hasStarted) return { ...outage, ownCause: undefined, failedStart: undefined }
  const wasAskedToStop = log.phase === 'stopping' && outage.failedStart === undefined
  return wasAskedToStop || outage.ownCause?.isUncertain === true ? { ...outage, ownCause: undefined } : outage
}

function nextPort(before: Outage['port'], seen: Silence['port']): Outage['port'] {
  if (seen !== 'open') return seen ?? before
  return before === undefined ? undefined : 'reopened'
}

/** Without a fatal line, a start has failed if its port closes again, or if the next start follows it. */
function newFailedStart(before: Outage, cause: ServerExit | undefined, silence: Silence, now: Instant) {
  const { isQuorumLost, mayHaveOldSession = false } = silence
  const id = cause?.failedStartAt
  if (id === undefined) {
    const hasClosedAgain = before.port === 'reopened' && silence.port === 'closed'
    const { retriedAt = before.retriedAt } = silence.log
    const isRetried = retriedAt !== before.retriedAt && before.failedStart?.isEarly !== false
    return hasClosedAgain || isRetried ? { id: now.wall, isEarly: isQuorumLost || mayHaveOldSession } : undefined
  }
  const wasEarly = before.failedStart?.id === id && before.failedStart.isEarly
  const isEarly = cause?.cause === 'quorum_timeout' ? isQuorumLost : cause?.cause === 'id_in_use' && mayHaveOldSession
  return { id, isEarly: wasEarly || isEarly }
}

/** A log says more than an exit code, but it shows neither a kill nor a pod that cannot start. */
function betterCause(reported: PodReport | undefined, logged: ServerExit | undefined): ServerExit | undefined {
  if (reported?.cause !== 'container_exit' || logged === undefined) return reported ?? logged
  // The error of an earlier container's start may have been repaired since.
  const isOfEarlierStart =
    isFailedStart(logged.cause, logged) && (logged.failedStartAt ?? logged.at) < (reported.startedAt ?? -Infinity)
  return isOfEarlierStart ? reported : logged
}
