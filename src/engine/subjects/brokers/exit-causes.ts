/** Decides why a server exited or fails to start, from the last lines of its log and a broker's last report of its disks. */
import { exitClasses, type LogEvent } from '../../../model/facts/log-event.ts'
import {
  causes,
  firstLineOfFailedStart,
  mappedFileFault,
  mayBeFatalEvent,
  lastLineOfFailedStart,
  transientCauses,
  wrongDirectory,
  type ExitCause,
} from '../../../model/facts/exit-lines.ts'
import type { Logs } from '../../../model/facts/logs.ts'
import { memoize } from '../../../model/helpers/memoize.ts'
import type { FailureReason } from '../../../model/helpers/result.ts'
import type { Instant } from '../../../model/time/instant.ts'
import { isPortClosed, type BrokerVerdicts } from './brokers.ts'
import type { DiskProblem } from './disks.ts'
import { errorOf, messageOf } from './exit-quotes.ts'

/** An exit cause. It is reported only with positive evidence: the broker's last disk report, or a line in its log. */
export interface BrokerExit {
  readonly cause: ExitCause
  /** Unix ms. */
  readonly at: number
  /** The directory, the port or the log message, for display. */
  readonly detail: string
  /** The logged line with its exception, fit for display. */
  readonly error?: string | undefined
  /** Set if the exit ended a start. It is the log's time of the first fatal line, and so identifies the attempt. */
  readonly failedStartAt?: number | undefined
}

/** The causes that only occur at startup. The other causes can also end a running broker. */
const startupCauses: readonly ExitCause[] = [
  'port_taken',
  'wrong_disk',
  'no_rights',
  'wrong_setting',
  'id_in_use',
  'quorum_timeout',
  'start_failed',
  'pod_waiting',
]

export function isFailedStart(cause: ExitCause, { failedStartAt }: Pick<BrokerExit, 'failedStartAt'>): boolean {
  return failedStartAt !== undefined || startupCauses.includes(cause)
}

/** Whether it is the cluster id that differs. A disk with another node id may hold the last copy of that node's data. */
export function isOfOtherCluster({ cause, detail }: BrokerExit): boolean {
  return cause === 'wrong_disk' && /cluster[ ._]?id/i.test(detail)
}

/** What a server has logged about an exit since its last successful start. */
export interface ExitEvidence {
  /** The cause of the exit, set once the broker has logged a fatal line. */
  readonly exit?: BrokerExit | undefined
  /** An error that may lead to an exit. */
  readonly clue?: BrokerExit | undefined
  /** Whether the broker last logged a startup, the failure of a startup, or a shutdown. */
  readonly phase?: 'starting' | 'failed' | 'stopping'
  /** The log's times of the signal to a running broker and of its completed shutdown, if nothing has failed since. */
  readonly shutdown?: { readonly from: number; readonly until?: number } | undefined
  /** The errors that took log directories offline. The `detail` of each is a directory or a file. */
  readonly dirErrors: readonly BrokerExit[]
  /** See `LogEvent`. */
  readonly host?: string | undefined
}

const noEvidence: ExitEvidence = { dirErrors: [] }

/** The logged cause of an exit. An OutOfMemoryError needs no fatal line, because it can keep the JVM from writing one. */
export function lastErrorIn({ exit, clue }: ExitEvidence): BrokerExit | undefined {
  return exit ?? (clue?.cause === 'out_of_memory' ? clue : undefined)
}

/** A process may still respond for this long after its fatal line. */
const shutdownMs = 10_000
/** A JVM may struggle, or write a heap dump, for this long between an OutOfMemoryError and its exit. */
const outOfMemoryMs = 120_000

/**
 * Why the log says that a server is down, given its failed probe and how long it responded after `lastErrorIn`. A server
 * can survive an OutOfMemoryError, and a second process that was started by mistake writes its failure to the same log.
 */
export function loggedExit(
  evidence: ExitEvidence,
  reason: FailureReason | undefined,
  ranOnMs: number,
): BrokerExit | undefined {
  if (evidence.exit !== undefined) return ranOnMs <= shutdownMs ? evidence.exit : undefined
  return isPortClosed(reason) && ranOnMs <= outOfMemoryMs ? lastErrorIn(evidence) : undefined
}

/**
 * Broker id -> the log's time of its last fatal line or OutOfMemoryError, and when (`mono` ms) that was read. A log's
 * clock may differ from the exporter's.
 */
export type FailedStarts = ReadonlyMap<number, { readonly loggedAt: number; readonly readAt: number }>

export function nextFailedStarts(before: FailedStarts, logs: Logs | undefined, now: Instant): FailedStarts {
  if (logs === undefined) return before
  return new Map(
    [...exitEvidenceByBroker(logs.newest)].flatMap(([id, evidence]) => {
      const loggedAt = evidence.exit?.failedStartAt ?? lastErrorIn(evidence)?.at
      if (loggedAt === undefined) return []
      const known = before.get(id)
      // A remote line may arrive days late, but it is dated by the exporter's clock.
      const lateMs = evidence.host === undefined ? 0 : Math.max(0, now.wall - loggedAt)
      return [[id, known?.loggedAt === loggedAt ? known : { loggedAt, readAt: now.mono - lateMs }] as const]
    }),
  )
}

/**
 * Broker id -> exit cause, for the brokers that are down for a known reason. `ranOnMs` gives the time from the reading
 * of a broker's entry in `FailedStarts` to its last response.
 */
export function judgeExitCauses(
  brokers: BrokerVerdicts,
  disks: readonly DiskProblem[],
  logs: Logs | undefined,
  ranOnMs?: (id: number) => number,
): ReadonlyMap<number, BrokerExit> {
  const exits = new Map<number, BrokerExit>()
  for (const [id, broker] of brokers) {
    if (broker.state !== 'down') continue
    const evidence = exitEvidenceByBroker(logs?.newest ?? []).get(id) ?? noEvidence
    const logged = loggedExit(evidence, broker.reason, ranOnMs?.(id) ?? 0)
    const byDisks = evidence.phase === 'stopping' ? undefined : diskExitCause(disks, id)
    const found = logged?.cause === 'fatal_error' ? (byDisks ?? logged) : (logged ?? byDisks)
    if (found !== undefined) exits.set(id, found)
  }
  return exits
}

function diskExitCause(disks: readonly DiskProblem[], id: number): BrokerExit | undefined {
  const disk = disks.find(({ broker, brokerExitAt }) => broker === id && brokerExitAt !== undefined)
  if (disk?.brokerExitAt === undefined) return undefined
  const cause = disk.state === 'failed' ? 'disk_failed' : 'disk_full'
  return { cause, at: disk.brokerExitAt, detail: disk.path, error: disk.error }
}

const startEvents: ReadonlySet<string> = new Set([
  'kafka_starting',
  'kraft_controller_starting',
  'zk_started',
  'zk_standalone',
])
/** ZooKeeper has no line for a completed start. It logs these after it has loaded its database. */
const startedEvents: ReadonlySet<string> = new Set(['kafka_started', 'zk_listening', 'zk_snapshot'])
/** An error that was logged up to this long before an exit counts as the cause of that exit. */
const maxCauseAgeMs = 60_000
const maxPaths = 100

/** What one server has logged about an exit. */
export interface ServerEvidence {
  readonly isZookeeper: boolean
  /** The node id, or ZooKeeper's myid. undefined if no line of the file has one. */
  readonly id: number | undefined
  readonly evidence: ExitEvidence
}

/** Memoized, so each list of events is scanned only once. */
export const exitEvidenceOf = memoize((events: readonly LogEvent[]): readonly ServerEvidence[] =>
  [false, true].flatMap((isZookeeper) => {
    const own = events.filter(({ component }) => (component === 'zookeeper') === isZookeeper)
    return [...collectEvidence(own)].map(([writer, evidence]) => {
      return { isZookeeper, id: typeof writer === 'number' ? writer : undefined, evidence }
    })
  }),
)

/** Node id of a broker or controller -> what its log says about an exit. */
export const exitEvidenceByBroker = memoize(
  (events: readonly LogEvent[]): ReadonlyMap<number, ExitEvidence> =>
    new Map(
      exitEvidenceOf(events).flatMap(({ isZookeeper, id, evidence }) =>
        isZookeeper || id === undefined ? [] : [[id, evidence]],
      ),
    ),
)

/** The key is the server's id, or else the path of its log. */
function collectEvidence(events: readonly LogEvent[]): ReadonlyMap<number | string, ExitEvidence> {
  const owners = ownersOf(events)
  const evidence = new Map<number | string, ExitEvidence>()
  const starts = new Map<number | string, LogEvent>()
  for (const event of events) {
    const owner = owners.has(event.file) ? (owners.get(event.file) ?? event.fields.self) : event.file
    const at = event.readAt ?? event.at
    if (owner === undefined || at === undefined) continue
    // A backlog is read file by file, so controller.log may bring an exit that precedes the last start in server.log.
    const start = starts.get(owner)
    if (start?.at !== undefined && start.file !== event.file && at < start.at) continue
    if (startedEvents.has(event.event)) starts.set(owner, event)
    const before = evidence.get(owner)
    if (exitClasses.has(event.class))
      evidence.set(owner, { ...addEvidence(before ?? noEvidence, event, at), host: event.host })
    else if (before !== undefined && hasSurvived(before, at))
      evidence.set(owner, { dirErrors: before.dirErrors, host: before.host })
  }
  return evidence
}

/** Whether a server that logs its ordinary work at this time has outlived its last error. */
function hasSurvived(evidence: ExitEvidence, at: number): boolean {
  const error = lastErrorIn(evidence)
  const hasNewAttempt = evidence.phase === 'starting' || evidence.phase === 'stopping'
  return error !== undefined && !hasNewAttempt && at - (error.failedStartAt ?? error.at) > outOfMemoryMs
}

/** Log file -> id of the server that writes it. undefined if the file's lines give different ids. */
function ownersOf(events: readonly LogEvent[]): ReadonlyMap<string, number | undefined> {
  const owners = new Map<string, number | undefined>()
  for (const { file, fields } of events) {
    if (fields.self === undefined) continue
    owners.set(file, owners.has(file) && owners.get(file) !== fields.self ? undefined : fields.self)
  }
  return owners
}

/** The exit cause of one process, from the last events in its log. */
export function exitCauseIn(events: readonly (LogEvent & { readonly at: number })[]): BrokerExit | undefined {
  const relevant = events.filter((event) => exitClasses.has(event.class))
  const { exit, clue } = relevant.reduce((evidence, event) => addEvidence(evidence, event, event.at), noEvidence)
  return exit ?? clue
}

function addEvidence(before: ExitEvidence, event: LogEvent, at: number): ExitEvidence {
  if (startedEvents.has(event.event)) return noEvidence
  if (event.event === 'kafka_signal') {
    const wasRunning = before.phase === undefined && before.exit === undefined
    return { dirErrors: before.dirErrors, phase: 'stopping', shutdown: wasRunning ? { from: at } : before.shutdown }
  }
  if (event.event === 'kafka_controlled_shutdown_fail') return { ...before, shutdown: undefined }
  if (event.event === 'kafka_stopped')
    return { ...before, shutdown: before.shutdown && { until: at, ...before.shutdown } }
  if (startEvents.has(event.event))
    return before.phase === 'starting' ? before : { ...before, clue: undefined, shutdown: undefined, phase: 'starting' }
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

/** Kafka logs these lines as fatal also when a signal ends a start. */
function isOfCancelledStart({ text, fields }: LogEvent): boolean {
  if (/CancellationException|waiting for the controller to acknowledge/.test(fields.reason ?? '')) return true
  return text.startsWith(lastLineOfFailedStart) && !firstLineOfFailedStart.test(text)
}

/** A service manager restarts a broker at once, and the error of that start does not name the full disk. */
function stillFull({ exit }: ExitEvidence, event: LogEvent, at: number): BrokerExit | undefined {
  if (exit?.cause !== 'disk_full' || !mappedFileFault.test(event.fields.reason ?? '')) return undefined
  return { cause: exit.cause, at, detail: exit.detail, error: errorOf(event) }
}

function addFatalLine(before: ExitEvidence, event: LogEvent, at: number): ExitEvidence {
  const [clue, recent] = [before.clue, before.exit].map((earlier) =>
    earlier !== undefined && at - earlier.at <= maxCauseAgeMs ? earlier : undefined,
  )
  const known = causeIn(event, at) ?? clue ?? stillFull(before, event, at)
  if (before.phase === 'stopping' && known === undefined && isOfCancelledStart(event)) return before
  const isNewAttempt = before.phase === 'starting' || firstLineOfFailedStart.test(event.text)
  // The first fatal line has the cause. Later ones come from the shutdown that follows it.
  if (!isNewAttempt && before.phase === 'failed' && recent !== undefined) return before
  const quoted = { at, detail: messageOf(event), error: errorOf(event) }
  if (!isNewAttempt && !event.text.startsWith(lastLineOfFailedStart))
    return { ...before, exit: known ?? recent ?? { cause: 'fatal_error', ...quoted } }

  const [transient] = transientCauses.find(([, pattern]) => pattern.test(event.fields.reason ?? '')) ?? []
  const failure = known ?? { cause: transient ?? 'start_failed', ...quoted }
  // A restart that comes too early must not hide why the running broker has just exited.
  const followsCrash = transient !== undefined && recent !== undefined && recent.failedStartAt === undefined
  return {
    dirErrors: before.dirErrors,
    phase: 'failed',
    exit: followsCrash ? recent : { ...failure, failedStartAt: at },
  }
}

function causeIn(logged: LogEvent, at: number): BrokerExit | undefined {
  const { name, reason = logged.text } = logged.fields
  const exit = (cause: ExitCause, detail = messageOf(logged)) => ({ cause, at, detail, error: errorOf(logged) })
  for (const [cause, pattern] of causes) {
    const found = pattern.exec(reason)
    if (found !== null) return exit(cause, found[1] ?? (cause === 'disk_full' ? name : undefined))
  }
  return logged.event === 'kafka_logdir_error' ? exit('disk_failed', name) : undefined
}
