/** Decides why a broker exited or fails to start, from the last lines of its log and the last report of its disks. */
import type { EventClass, LogEvent } from '../../../model/facts/log-event.ts'
import { withoutSecrets } from '../../../model/text/log-secrets.ts'
import type { Logs } from '../../../model/facts/logs.ts'
import { memoize } from '../../../model/helpers/memoize.ts'
import { truncate } from '../../../model/text/text.ts'
import type { BrokerVerdicts } from './brokers.ts'
import type { DiskProblem } from './disks.ts'

/** Why a broker exited, or fails to start. */
export type ExitCause =
  | 'disk_full'
  | 'disk_failed'
  | 'port_taken'
  | 'wrong_disk'
  | 'out_of_memory'
  | 'too_many_files'
  | 'no_rights'
  | 'wrong_setting'
  /** The broker's old session was still alive, or another process has its id. */
  | 'id_in_use'
  /** The broker gave up waiting for ZooKeeper or the controllers. */
  | 'quorum_timeout'
  /** Any other error that ends a start. */
  | 'start_failed'

/** An exit cause. It is reported only with positive evidence: the broker's last disk report, or a line in its log. */
export interface BrokerExit {
  readonly cause: ExitCause
  /** Unix ms. */
  readonly at: number
  /** The directory, the port or the log message, for display. */
  readonly detail: string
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
]

export function isFailedStart(cause: ExitCause, { failedStartAt }: Pick<BrokerExit, 'failedStartAt'>): boolean {
  return failedStartAt !== undefined || startupCauses.includes(cause)
}

/** What a broker has logged about an exit since its last successful start. */
interface ExitEvidence {
  /** The cause of the exit, set once the broker has logged a fatal line. */
  readonly exit?: BrokerExit | undefined
  /** An error that may lead to an exit. */
  readonly clue?: BrokerExit | undefined
  /** Whether the broker last logged a startup, the failure of a startup, or a shutdown. */
  readonly phase?: 'starting' | 'failed' | 'stopping'
  /** The log's times of the signal to a running broker and of its completed shutdown, if nothing has failed since. */
  readonly shutdown?: { readonly from: number; readonly until?: number } | undefined
  /** The directories and files for which the broker logged a full disk. */
  readonly fullPaths: readonly string[]
}

/** Broker id -> its last failed start, and when (`mono` ms) that was read. A log's clock may differ from the exporter's. */
export type FailedStarts = ReadonlyMap<number, { readonly failedStartAt: number; readonly readAt: number }>

export function nextFailedStarts(before: FailedStarts, logs: Logs | undefined, now: number): FailedStarts {
  if (logs === undefined) return before
  return new Map(
    [...exitEvidenceByBroker(logs.newest)].flatMap(([id, { exit }]) => {
      const failedStartAt = exit?.failedStartAt
      if (failedStartAt === undefined) return []
      const known = before.get(id)
      return [[id, known?.failedStartAt === failedStartAt ? known : { failedStartAt, readAt: now }] as const]
    }),
  )
}

/** A process may still respond for this long after its fatal line. */
const shutdownMs = 10_000

/**
 * Broker id -> exit cause, for the brokers that are down for a known reason. `ranOnMs` gives the time from the reading
 * of a broker's failed start to its last response.
 */
export function judgeExitCauses(
  brokers: BrokerVerdicts,
  disks: readonly DiskProblem[],
  logs: Logs | undefined,
  ranOnMs?: (id: number) => number,
): ReadonlyMap<number, BrokerExit> {
  const exits = new Map<number, BrokerExit>()
  for (const [id, { state }] of brokers) {
    if (state !== 'down') continue
    const { exit, phase } = exitEvidenceByBroker(logs?.newest ?? []).get(id) ?? {}
    // A second process that was started by mistake writes its failure to the log of the running broker.
    const hasRunSince = (ranOnMs?.(id) ?? 0) > shutdownMs
    const logged = hasRunSince ? undefined : exit
    const found = logged ?? (phase === 'stopping' ? undefined : diskExitCause(disks, id))
    if (found !== undefined) exits.set(id, found)
  }
  return exits
}

function diskExitCause(disks: readonly DiskProblem[], id: number): BrokerExit | undefined {
  const disk = disks.find(({ broker, brokerExitAt }) => broker === id && brokerExitAt !== undefined)
  if (disk?.brokerExitAt === undefined) return undefined
  return { cause: disk.state === 'failed' ? 'disk_failed' : 'disk_full', at: disk.brokerExitAt, detail: disk.path }
}

/** The first matching pattern gives the cause, and its capture group gives the detail. */
const causes: readonly (readonly [ExitCause, RegExp])[] = [
  ['disk_full', /No space left on device|Disk quota exceeded|not enough space on the disk/],
  ['too_many_files', /Too many open files/],
  ['out_of_memory', /OutOfMemoryError|insufficient memory|^Could not reserve enough space/],
  ['port_taken', /(?:bind to (\S+): )?Address already in use/],
  [
    'wrong_disk',
    /Inconsistent(?:ClusterId|BrokerId)Exception|INCONSISTENT_CLUSTER_ID|Invalid cluster\.id in|Stored node id \d+ doesn't match/,
  ],
  ['no_rights', /NoAuthException|KeeperErrorCode = (?:NoAuth|AuthFailed)/],
  ['wrong_setting', /ConfigException|requirement failed/],
]

/** These end a start, but may pass without a repair. A running broker survives them. */
const transientCauses: readonly (readonly [ExitCause, RegExp])[] = [
  ['id_in_use', /KeeperErrorCode = NodeExists/],
  ['quorum_timeout', /ZooKeeperClientTimeoutException|waiting for the controller to acknowledge|CancellationException/],
]

/** Kafka checks its configuration and storage before it logs that it is starting, and WARN hides that line anyway. */
const firstLineOfFailedStart =
  /Fatal error during \w+ startup|^Exiting Kafka due to fatal exception(?! during)|fatal fault: Error starting|none of the specified log dirs|^Could not reserve/
/** Follows another fatal line, unless that one was not read. */
const lastLineOfFailedStart = 'Exiting Kafka'

/** A log directory that has the wrong owner or path needs no new disk. */
const wrongDirectory =
  /AccessDenied|Permission denied|Not a directory|not a readable log directory|Failed to (?:create data directory|load .* during broker startup)/

/** Only events of these classes can show why a broker exited. */
const relevantClasses: ReadonlySet<EventClass> = new Set(['lifecycle', 'disk', 'fatal'])
const startEvents: ReadonlySet<string> = new Set(['kafka_starting', 'kraft_controller_starting'])
const fatalEvents: ReadonlySet<string> = new Set(['kafka_fatal', 'kafka_logdirs_all_failed'])
const jvmFatalLine =
  /^(?:Terminating|Aborting) due to|^# (?:There is insufficient memory|A fatal error)|^Could not reserve enough space/
/** Whether the process exits after logging this event. */
export const isFatalEvent = ({ event, text }: LogEvent): boolean => fatalEvents.has(event) || jvmFatalLine.test(text)
/** An error that was logged up to this long before an exit counts as the cause of that exit. */
const maxCauseAgeMs = 60_000
const maxPaths = 100

/** Broker id -> what its log says about an exit. Memoized, so each list of events is scanned only once. */
export const exitEvidenceByBroker = memoize(collectEvidence)

function collectEvidence(events: readonly LogEvent[]): ReadonlyMap<number, ExitEvidence> {
  const owners = ownersOf(events)
  const evidence = new Map<number, ExitEvidence>()
  for (const event of events) {
    if (event.component === 'zookeeper' || !relevantClasses.has(event.class)) continue
    const owner = owners.get(event.file) ?? event.fields.self
    if (owner === undefined || event.at === undefined) continue
    evidence.set(owner, addEvidence(evidence.get(owner) ?? { fullPaths: [] }, event, event.at))
  }
  return evidence
}

/** Log file -> id of the broker that writes it. undefined if the file's lines give different broker ids. */
function ownersOf(events: readonly LogEvent[]): ReadonlyMap<string, number | undefined> {
  const owners = new Map<string, number | undefined>()
  for (const { file, component, fields } of events) {
    if (fields.self === undefined || component === 'zookeeper') continue
    owners.set(file, owners.has(file) && owners.get(file) !== fields.self ? undefined : fields.self)
  }
  return owners
}

/** The exit cause of one process, from the last events in its log. */
export function exitCauseIn(events: readonly (LogEvent & { readonly at: number })[]): BrokerExit | undefined {
  const relevant = events.filter((event) => relevantClasses.has(event.class))
  const { exit, clue } = relevant.reduce<ExitEvidence>((evidence, event) => addEvidence(evidence, event, event.at), {
    fullPaths: [],
  })
  return exit ?? clue
}

function addEvidence(before: ExitEvidence, event: LogEvent, at: number): ExitEvidence {
  if (event.event === 'kafka_started') return { fullPaths: [] }
  if (event.event === 'kafka_signal') {
    const wasRunning = before.phase === undefined && before.exit === undefined
    return { fullPaths: before.fullPaths, phase: 'stopping', shutdown: wasRunning ? { from: at } : before.shutdown }
  }
  if (event.event === 'kafka_controlled_shutdown_fail') return { ...before, shutdown: undefined }
  if (event.event === 'kafka_stopped')
    return { ...before, shutdown: before.shutdown && { until: at, ...before.shutdown } }
  if (startEvents.has(event.event))
    return before.phase === 'starting' ? before : { ...before, clue: undefined, shutdown: undefined, phase: 'starting' }
  if (isFatalEvent(event)) return { ...addFatalLine(before, event, at), shutdown: undefined }
  const logged = causeIn(event, at)
  // A refused cluster id is fatal only while the broker is starting. A running broker logs the same error without
  // exiting if a controller has a disk from another cluster.
  if (event.event === 'kraft_cluster_id_refused' && before.phase === 'starting')
    return { ...before, exit: logged, clue: logged }
  if (logged === undefined) return before
  if (logged.cause === 'disk_failed' && before.phase === 'starting' && wrongDirectory.test(event.fields.reason ?? ''))
    return { ...before, clue: before.clue ?? { cause: 'start_failed', at, detail: messageOf(event) } }
  const { name } = event.fields
  const isNew = logged.cause === 'disk_full' && name !== undefined && !before.fullPaths.includes(name)
  return {
    ...before,
    // Keep the first line of an error, because it contains the directory and the lines of its stack trace do not.
    clue: before.clue?.cause === logged.cause && at - before.clue.at <= maxCauseAgeMs ? before.clue : logged,
    fullPaths: isNew ? [...before.fullPaths.slice(1 - maxPaths), name] : before.fullPaths,
  }
}

/** Kafka logs these lines as fatal also when a signal ends a start. */
function isOfCancelledStart({ text, fields }: LogEvent): boolean {
  if (/CancellationException|waiting for the controller to acknowledge/.test(fields.reason ?? '')) return true
  return text.startsWith(lastLineOfFailedStart) && !firstLineOfFailedStart.test(text)
}

function addFatalLine(before: ExitEvidence, event: LogEvent, at: number): ExitEvidence {
  const [clue, recent] = [before.clue, before.exit].map((earlier) =>
    earlier !== undefined && at - earlier.at <= maxCauseAgeMs ? earlier : undefined,
  )
  const known = causeIn(event, at) ?? clue
  if (before.phase === 'stopping' && known === undefined && isOfCancelledStart(event)) return before
  const isNewAttempt = before.phase === 'starting' || firstLineOfFailedStart.test(event.text)
  // The first fatal line has the cause. Later ones come from the shutdown that follows it.
  if (!isNewAttempt && before.phase === 'failed' && recent !== undefined) return before
  if (!isNewAttempt && !event.text.startsWith(lastLineOfFailedStart)) return { ...before, exit: known ?? recent }

  const [transient] = transientCauses.find(([, pattern]) => pattern.test(event.fields.reason ?? '')) ?? []
  const failure = known ?? { cause: transient ?? 'start_failed', at, detail: messageOf(event) }
  // A restart that comes too early must not hide why the running broker has just exited.
  const followsCrash = transient !== undefined && recent !== undefined && recent.failedStartAt === undefined
  return {
    fullPaths: before.fullPaths,
    phase: 'failed',
    exit: followsCrash ? recent : { ...failure, failedStartAt: at },
  }
}

/** The message of a file system exception is only a path, so such an exception keeps its name. */
const exceptionName = /^java\.nio\.file\.|^(?:org\.apache\.kafka\.common\.KafkaException: )+|^(?:[\w$]+\.)+[\w$]+: /

/** An error's message, fit for alerts and reports. In those, backticks mark the exporter's own commands. */
export function messageOf({ fields, text }: LogEvent): string {
  const message = withoutSecrets(fields.reason ?? text).replace(exceptionName, '')
  return truncate(message.replaceAll('`', "'").replace(/\p{C}/gu, ' '))
}

function causeIn(logged: LogEvent, at: number): BrokerExit | undefined {
  const { name, reason = logged.text } = logged.fields
  for (const [cause, pattern] of causes) {
    const found = pattern.exec(reason)
    if (found !== null)
      return { cause, at, detail: found[1] ?? (cause === 'disk_full' ? name : undefined) ?? messageOf(logged) }
  }
  return logged.event === 'kafka_logdir_error'
    ? { cause: 'disk_failed', at, detail: name ?? messageOf(logged) }
    : undefined
}
