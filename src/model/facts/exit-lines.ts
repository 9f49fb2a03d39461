/**
 * The only table of the log lines with which a Kafka or ZooKeeper process exits, and of the exit causes that they show.
 */
import { chainWithoutSecrets, withoutSecrets } from '../text/log-secrets.ts'
import { cutQuote, fileReasonOf } from '../text/quote.ts'
import type { LogEvent } from './log-event.ts'
import type { PodCause } from './pod-state.ts'

/** Why a server exited, or fails to start. */
export type ExitCause =
  | PodCause
  | 'disk_full'
  /** Kafka took a log directory offline, as it does after any IOException. The disk may be healthy. */
  | 'disk_failed'
  | 'port_taken'
  | 'wrong_disk'
  | 'out_of_memory'
  /** The operating system refused the JVM memory, a memory mapping or a thread. Free memory may be plentiful. */
  | 'allocation_refused'
  | 'too_many_files'
  | 'no_rights'
  | 'wrong_setting'
  /** The broker's old session was still alive, or another process has its id. */
  | 'id_in_use'
  /** The broker gave up waiting for ZooKeeper or the controllers. */
  | 'quorum_timeout'
  /** A signal stopped the server during startup, for example after a failed liveness probe or a start timeout. */
  | 'start_interrupted'
  /** Any other error that ends a start. */
  | 'start_failed'
  /** Any other error that ends a running server. */
  | 'fatal_error'

/** The first matching pattern gives the cause, and its capture group gives the detail. */
export const causes: readonly (readonly [ExitCause, RegExp])[] = [
  ['disk_full', /No space left on device|Disk quota exceeded|not enough space on the disk/],
  ['too_many_files', /Too many open files/],
  [
    'allocation_refused',
    /OutOfMemoryError: (?:Map failed|unable to create (?:new )?native thread)|insufficient memory|^Could not reserve enough space/,
  ],
  ['out_of_memory', /OutOfMemoryError/],
  ['port_taken', /(?:bind to ([\w.:[\]%-]{1,270}): )?Address already in use/],
  [
    'wrong_disk',
    /Inconsistent(?:ClusterId|BrokerId)Exception|INCONSISTENT_CLUSTER_ID|Invalid cluster\.id in|Stored node id \d+ doesn't match/,
  ],
  ['no_rights', /NoAuthException|KeeperErrorCode = (?:NoAuth|AuthFailed)/],
  // Every failed assertion in Scala says "requirement failed", even one about a corrupt index. So the line counts as a
  // wrong setting only if it names a setting.
  ['wrong_setting', /ConfigException|requirement failed:(?=.* [a-z]+\.[a-z]+)/],
]

/** Errors that make a start fail, but may go away without a repair. A running broker survives them. */
export const transientCauses: readonly (readonly [ExitCause, RegExp])[] = [
  ['id_in_use', /KeeperErrorCode = NodeExists/],
  ['quorum_timeout', /ZooKeeperClientTimeoutException|waiting for the controller to acknowledge|CancellationException/],
]

/** The JVM's own output if it, or a tool in the start script, fails before the server runs. */
export const failedLaunch =
  /^(?:Exception in thread "main" |Invalid \w+ heap size|Unrecognized VM option|Error opening zip file|Error: Could not create the Java)/

export const uncaughtException = 'Exception in thread "main"'

/** The fatal lines that a process can write before it has logged its start. */
export const beforeLoggedStart = new RegExp(
  `^Exiting Kafka due to fatal exception(?! during)|^Could not reserve|${failedLaunch.source}`,
)

/**
 * The lines that show by their text alone that a start failed. The "starting" line may be missing: a server checks its
 * configuration and storage before it logs that line, and the log level WARN hides it.
 */
const failedStartOfServer =
  /Fatal error during \w+ startup|^Exiting Kafka due to fatal exception(?! during)|fatal fault: (?:Error starting|caught exception)|none of the specified log dirs|^Could not reserve|, exiting abnormally|^Unable to load database/
export const firstLineOfFailedStart = new RegExp(`${failedStartOfServer.source}|${failedLaunch.source}`)
/** The exception with which a broker exits if a signal arrives during its start. */
export const stillStarting = 'Kafka server is still starting up'
/** The last line of a failed start. Another fatal line precedes it, but the exporter may not have read that one. */
export const lastLineOfFailedStart = 'Exiting Kafka'

/**
 * The errors of a log directory with the wrong owner or path. Such a directory has never worked, so these errors count
 * as a failed start, not as a failed disk.
 */
export const wrongDirectory =
  /AccessDenied|Permission denied|Not a directory|not a readable log directory|Failed to (?:create data directory|load(?= .* during broker startup))/

/** How the JVM reports SIGBUS. A start on a full disk gets it when it writes to a sparse index file, but so can a bad disk. */
export const mappedFileFault = /a fault occurred in (?:a recent|an) unsafe memory access/

/** How a KRaft server reports a record of its metadata log that it cannot apply. */
export const badMetadataRecord = /Error loading metadata log record|Unable to apply \w+ record/

const diskFault = /Input\/output error|Structure needs cleaning|I\/O device error|cyclic redundancy check/

/**
 * Whether the operating system's error message blames the device or its file system. Localized messages are not
 * recognized.
 */
export const isDiskFault = (error = ''): boolean => diskFault.test(error)

const fatalEvents: ReadonlySet<string> = new Set(['kafka_fatal', 'kafka_logdirs_all_failed'])
const jvmFatalLine =
  /^(?:Terminating|Aborting) due to|^# (?:There is insufficient memory|A fatal error)|^Could not reserve enough space/
const zookeeperFatalLine = /, exiting|^Unable to load database/

/** Whether the process exits after logging this event. */
export function isFatalEvent({ event, text }: Pick<LogEvent, 'event' | 'text'>): boolean {
  if (failedLaunch.test(text)) return true
  return event === 'zk_fatal' ? zookeeperFatalLine.test(text) : fatalEvents.has(event) || jvmFatalLine.test(text)
}

/**
 * Whether the event may explain an exit. Besides the fatal events, this covers an error in a ZooKeeper thread, which
 * stops a standalone server and sends a member of an ensemble back to the election. Such an error is also logged when
 * the leader stops, so it counts only if it has a known cause.
 */
export function mayBeFatalEvent(event: LogEvent): boolean {
  const { reason = '' } = event.fields
  return (
    isFatalEvent(event) ||
    (event.event === 'zk_fatal' && (isDiskFault(reason) || causes.some(([, pattern]) => pattern.test(reason))))
  )
}

const tellingWords = [
  ...[...causes, ...transientCauses].map(([, pattern]) => pattern),
  diskFault,
  wrongDirectory,
  mappedFileFault,
]
const maxSearchedLength = 8_192

/** Redacts and shortens a raw line. */
export function quoteOfLine(line: string, maxLength: number): string {
  const raw = line.slice(0, maxSearchedLength)
  return shortened(withoutSecrets(raw), maxLength, raw)
}

/** Redacts and shortens the exception chain of a logged `message`, the outermost exception first. */
export function quotesOfChain(message: string, chain: readonly string[], maxLength: number): readonly string[] {
  const raw = chain.map((line) => line.slice(0, maxSearchedLength))
  return chainWithoutSecrets(message.slice(0, maxSearchedLength), raw).map((safe, i) =>
    shortened(safe, maxLength, raw[i]),
  )
}

/**
 * Shortens the redacted text `safe`. Words that identify an exit cause are appended if redacting or shortening removed
 * them, so that the quote yields the same cause as the `raw` line. So is the reason of a file error.
 */
export function shortened(safe: string, maxLength: number, raw = safe): string {
  const quote = cutQuote(safe, maxLength)
  if (quote === raw) return quote
  const lost = tellingWords.flatMap((pattern) => pattern.exec(raw)?.[0] ?? []).filter((words) => !quote.includes(words))
  const reason = fileReasonOf(safe) ?? ''
  if (![quote, ...lost].some((words) => words.includes(reason))) lost.push(reason)
  return [quote, ...lost].join(' … ').replace('… … ', '… ')
}
