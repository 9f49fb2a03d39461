/** Decides why a server exited or fails to start, from the last lines of its log and a broker's last report of its disks. */
import { exitClasses, type LogEvent } from '../../../model/facts/log-event.ts'
import {
  beforeLoggedStart,
  causes,
  failedLaunch,
  firstLineOfFailedStart,
  mappedFileFault,
  mayBeFatalEvent,
  lastLineOfFailedStart,
  stillStarting,
  transientCauses,
  wrongDirectory,
  type ExitCause,
} from '../../../model/facts/exit-lines.ts'
import type { FailureReason } from '../../../model/helpers/result.ts'
import { isPortClosed } from './brokers.ts'
import type { DiskProblem } from './disk-problem.ts'
import { errorOf, messageOf } from './exit-quotes.ts'

/** An exit cause. It is reported only with positive evidence: the broker's last disk report, or a line in its log. */
export interface ServerExit {
  readonly cause: ExitCause
  /** Unix ms. */
  readonly at: number
  /** The directory, the port or the log message, for display. */
  readonly detail: string
  /** The logged line with its exception, fit for display. */
  readonly error?: string | undefined
  /**
   * Set if the server exited during startup. It is the log's time of the first fatal line, and so identifies the
   * attempt.
   */
  readonly failedStartAt?: number | undefined
  /**
   * The JVM, or a tool in the start script, failed before the server ran. Such an exit is discarded once the server
   * logs a start.
   */
  readonly isLaunchError?: true
}

/** The causes that can only occur during startup. The other causes can also make a running broker exit. */
export const startupCauses: readonly ExitCause[] = [
  'port_taken',
  'wrong_disk',
  'no_rights',
  'wrong_setting',
  'id_in_use',
  'quorum_timeout',
  'start_interrupted',
  'start_failed',
  'pod_waiting',
]

export function isFailedStart(cause: ExitCause, { failedStartAt }: Pick<ServerExit, 'failedStartAt'>): boolean {
  return failedStartAt !== undefined || startupCauses.includes(cause)
}

/**
 * Whether a successful start shows that the cause of an earlier failed start is gone. False if that start died without
 * an error line, because it may have lacked memory. Also false for a failed disk, which can fail again. The exception
 * is a damaged checkpoint file, which must have been replaced.
 */
export function isDisprovedByStart(cause: ExitCause | undefined, error: string | undefined): boolean {
  if (cause === undefined || error === undefined) return false
  return (
    startupCauses.includes(cause) || (cause === 'disk_failed' && error.includes('Malformed line in checkpoint file'))
  )
}

/**
 * The detail to display for an exit. If a log directory made a start fail, this is the error, because the path alone
 * does not say what to repair.
 */
export function detailOf({ cause, detail, error, failedStartAt }: ServerExit): string {
  return cause === 'disk_failed' && failedStartAt !== undefined ? (error ?? detail) : detail
}

/**
 * Whether a `wrong_disk` exit is about the cluster id rather than the node id. The difference matters, because a disk
 * with another node id may hold the last copy of that node's data.
 */
export function isOfOtherCluster({ cause, detail }: ServerExit): boolean {
  return cause === 'wrong_disk' && /cluster[ ._]?id/i.test(detail)
}

/** What a server has logged about an exit since its last successful start. */
export interface ExitEvidence {
  /** The cause of the exit, set once the broker has logged a fatal line. */
  readonly exit?: ServerExit | undefined
  /** An error that may lead to an exit. */
  readonly clue?: ServerExit | undefined
  /**
   * The last phase that the broker logged: a startup, its outcome, or a shutdown. `interrupted` means that a signal
   * ended a startup.
   */
  readonly phase?: 'starting' | 'started' | 'failed' | 'interrupted' | 'stopping' | undefined
  /** A signal has interrupted a startup since the last successful one. */
  readonly wasInterrupted?: boolean
  /**
   * The log's times of a shutdown: `from` is the signal to a broker that was not starting, and `until` is the
   * completion. Cleared if anything fails afterwards.
   */
  readonly shutdown?: { readonly from: number; readonly until?: number } | undefined
  /** The server started again after a signal, without having logged a completed shutdown. */
  readonly wasShutdownCut?: boolean
  /** The first event that this server logs at each start. */
  readonly firstEvent?: string | undefined
  /**
   * `begunAt` is the log's time of the server's last start. `retriedAt` is that of the last start whose previous
   * attempt logged no outcome.
   */
  readonly begunAt?: number | undefined
  readonly retriedAt?: number | undefined
  /** The errors that took log directories offline. The `detail` of each is a directory or a file. */
  readonly dirErrors: readonly ServerExit[]
}

export const noEvidence: ExitEvidence = { dirErrors: [] }

export const isShuttingDown = ({ shutdown }: ExitEvidence): boolean =>
  shutdown !== undefined && shutdown.until === undefined

/** The causes that mean that the process has run out of a resource. Their names say what to repair, even without a quote. */
export const exhaustionCauses: readonly ExitCause[] = ['out_of_memory', 'allocation_refused', 'too_many_files']

/**
 * The logged exit cause of a server whose probe fails with `reason`. If the port is closed, an exhausted resource counts
 * without a fatal line, because it can keep the JVM from writing one.
 */
export function loggedExit({ exit, clue }: ExitEvidence, reason: FailureReason | undefined): ServerExit | undefined {
  return (
    exit ?? (clue !== undefined && exhaustionCauses.includes(clue.cause) && isPortClosed(reason) ? clue : undefined)
  )
}

export function diskExitCause(disks: readonly DiskProblem[], id: number): ServerExit | undefined {
  const disk = disks.find(({ broker, brokerExitAt }) => broker === id && brokerExitAt !== undefined)
  if (disk?.brokerExitAt === undefined) return undefined
  const cause = disk.state === 'failed' ? 'disk_failed' : 'disk_full'
  return { cause, at: disk.brokerExitAt, detail: disk.path, error: disk.error }
}

export const startEvents: ReadonlySet<string> = new Set([
  'kafka_starting',
  'kraft_controller_starting',
  'zk_started',
  'zk_standalone',
])
/**
 * The events that show a completed start. ZooKeeper has no line for that, so two lines that it logs after loading its
 * database are used.
 */
export const startedEvents: ReadonlySet<string> = new Set(['kafka_started', 'zk_listening', 'zk_snapshot'])
/** An error that was logged up to this long before an exit counts as the cause of that exit. */
const maxCauseAgeMs = 60_000
const maxPaths = 100

type TimedEvent = LogEvent & { readonly at: number }

/** Collects the evidence of an exit from the events of one server, which must be in log order. */
export function exitEvidenceIn(events: readonly TimedEvent[]): ExitEvidence {
  const relevant = events.filter((event) => exitClasses.has(event.class))
  return relevant.reduce((evidence, event) => addEvidence(evidence, event, event.at), noEvidence)
}

/** The exit cause of one process, from the last events in its log. */
export function exitCauseIn(events: readonly TimedEvent[]): ServerExit | undefined {
  const { exit, clue } = exitEvidenceIn(events)
  return exit ?? clue
}

function addEvidence(before: ExitEvidence, event: LogEvent, at: number): ExitEvidence {
  if (startedEvents.has(event.event)) return { dirErrors: [], phase: 'started' }
  if (event.event === 'kafka_signal') return addSignal(before, at)
  if (event.event === 'kafka_controlled_shutdown_fail') return { ...before, shutdown: undefined }
  if (event.event === 'kafka_stopped')
    return { ...before, shutdown: before.shutdown && { until: at, ...before.shutdown } }
  if (startEvents.has(event.event)) return addStart(before, event, at)
  // An interrupted start fails in whatever it was doing, so its errors show no cause.
  if (before.phase === 'interrupted' && !beforeLoggedStart.test(event.text)) return before
  if (mayBeFatalEvent(event)) return { ...addFatalLine(before, event, at), shutdown: undefined }
  const logged = causeIn(event, at)
  // A refused cluster id is fatal only while the broker is starting. A running broker logs the same error without
  // exiting if a controller has a disk from another cluster.
  if (event.event === 'kraft_cluster_id_refused' && before.phase === 'starting')
    return { ...before, exit: logged, clue: logged }
  if (logged === undefined) return before
  if (logged.cause === 'disk_failed' && before.phase === 'starting' && wrongDirectory.test(event.fields.reason ?? ''))
    return { ...before, clue: before.clue ?? { ...logged, cause: 'start_failed', detail: messageOf(event) } }
  const isKnown = before.dirErrors.some(({ cause, detail }) => cause === logged.cause && detail === logged.detail)
  const isNew = event.event === 'kafka_logdir_error' && !isKnown
  return {
    ...before,
    // Keep the first line of an error, because it contains the directory and the lines of its stack trace do not.
    clue: before.clue?.cause === logged.cause && at - before.clue.at <= maxCauseAgeMs ? before.clue : logged,
    dirErrors: isNew ? [...before.dirErrors.slice(1 - maxPaths), logged] : before.dirErrors,
  }
}

/**
 * Adds one of the `startEvents`. One start may log several of them, but each only once, so only `firstEvent` marks a
 * new attempt.
 */
function addStart(before: ExitEvidence, { event }: LogEvent, at: number): ExitEvidence {
  const exit = before.exit?.isLaunchError === true ? undefined : before.exit
  const cut = isShuttingDown(before) && { wasShutdownCut: true }
  const next: ExitEvidence =
    before.phase === 'starting'
      ? before
      : { ...before, ...cut, exit, clue: undefined, shutdown: undefined, phase: 'starting' }
  const { firstEvent = event } = before
  if (event !== firstEvent) return next
  return { ...next, firstEvent, begunAt: at, retriedAt: at > (before.begunAt ?? at) ? at : before.retriedAt }
}

function addSignal(before: ExitEvidence, at: number): ExitEvidence {
  if (before.phase === 'interrupted') return before
  if (before.phase === 'starting') return interrupted(before, at)
  return { dirErrors: before.dirErrors, phase: 'stopping', shutdown: { from: at } }
}

/**
 * Records a startup that a signal interrupted. Only the second such startup counts as failed, because an operator may
 * restart a server that is still starting.
 */
function interrupted({ dirErrors, wasInterrupted }: ExitEvidence, at: number): ExitEvidence {
  const clue: ServerExit = { cause: 'start_interrupted', at, detail: '', failedStartAt: at }
  return {
    dirErrors,
    phase: 'interrupted',
    wasInterrupted: true,
    clue,
    exit: wasInterrupted === true ? clue : undefined,
  }
}

/**
 * Keeps `disk_full` as the cause if the next start fails on a memory-mapped file. A service manager restarts a broker
 * at once, and the error of that start does not name the full disk.
 */
function stillFull({ exit }: ExitEvidence, event: LogEvent, at: number): ServerExit | undefined {
  if (exit?.cause !== 'disk_full' || !mappedFileFault.test(event.fields.reason ?? '')) return undefined
  return { cause: exit.cause, at, detail: exit.detail, error: errorOf(event) }
}

function addFatalLine(before: ExitEvidence, event: LogEvent, at: number): ExitEvidence {
  if (event.fields.reason?.includes(stillStarting) === true) return interrupted(before, at)
  const [clue, recent] = [before.clue, before.exit].map((earlier) =>
    earlier !== undefined && at - earlier.at <= maxCauseAgeMs ? earlier : undefined,
  )
  const known = causeIn(event, at) ?? clue ?? stillFull(before, event, at)
  const isNewAttempt = before.phase === 'starting' || firstLineOfFailedStart.test(event.text)
  // Keep the first fatal line, because it has the cause. Later fatal lines come from the shutdown that follows it.
  if (!isNewAttempt && before.phase === 'failed' && recent !== undefined) return before
  const quoted = { at, detail: messageOf(event), error: errorOf(event) }
  if (!isNewAttempt && !event.text.startsWith(lastLineOfFailedStart))
    return { ...before, exit: known ?? recent ?? { cause: 'fatal_error', ...quoted } }

  // The signal was taken for a shutdown because the lines of the start were not read. It really interrupted a startup.
  if (isShuttingDown(before) && known === undefined && !beforeLoggedStart.test(event.text))
    return interrupted(before, at)

  const [transient] = transientCauses.find(([, pattern]) => pattern.test(event.fields.reason ?? '')) ?? []
  const failure = known ?? { cause: transient ?? 'start_failed', ...quoted }
  const isLaunchError = before.phase !== 'starting' && failedLaunch.test(event.text)
  // A restart that comes too early must not hide why the running broker has just exited.
  const followsCrash = transient !== undefined && recent !== undefined && recent.failedStartAt === undefined
  return {
    dirErrors: before.dirErrors,
    phase: 'failed',
    exit: followsCrash ? recent : { ...failure, failedStartAt: at, ...(isLaunchError && { isLaunchError }) },
  }
}

function causeIn(logged: LogEvent, at: number): ServerExit | undefined {
  const { name, reason = logged.text } = logged.fields
  const exit = (cause: ExitCause, detail = messageOf(logged)) => ({ cause, at, detail, error: errorOf(logged) })
  for (const [cause, pattern] of causes) {
    const found = pattern.exec(reason)
    if (found !== null) return exit(cause, found[1] ?? (cause === 'disk_full' ? name : undefined))
  }
  return logged.event === 'kafka_logdir_error' ? exit('disk_failed', name) : undefined
}
