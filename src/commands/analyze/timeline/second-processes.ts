/**
 * Removes the log lines of second processes. If the start script is run for a server that is already running, a second
 * process writes to the same log and exits. Its lines would otherwise read as a crash and a restart of the first
 * process.
 */
import { messageOf } from '../../../engine/subjects/brokers/exit-quotes.ts'
import { isFatalEvent } from '../../../model/facts/exit-lines.ts'
import type { ParsedLogs, TimedEvent } from '../parsed-logs.ts'
import { processResolverOf } from './processes.ts'
import { between } from './by-time.ts'
import { firstLineEvents, readyEvents, shutdownEvents, startEvents } from './lifecycle-events.ts'
import type { ResourceError } from './types.ts'

/**
 * This error proves that another process is running, because only a running process holds the lock of a log directory.
 */
const lockIsHeld = /Failed to acquire lock on file \.lock/
/**
 * The error with which a second controller or ZooKeeper process fails. Any program may hold the port, so the error does
 * not show whether the first process is still running.
 */
const portIsHeld = /Address already in use/
/** Events that a server logs only after it has started successfully. */
const workEvent = /^(?:kafka_(?:isr_|group_|fetcher_added|controlled_shutdown_ok)|zk_session_created)/
/**
 * The events that a second process logs when it connects, replays old metadata and shuts down. Election events are left
 * out, so that they stay in the timeline. The second process acts under the node's id: if the first process leads the
 * quorum, the second one makes the node resign.
 */
const attemptEvent = /^(?:zkc_|kafka_(?:stopped|bind_failed)|kraft_(?:broker_seen_|registration_|\w+_shutting_down))/
const removalEvents: ReadonlySet<string> = new Set(['kraft_broker_fenced', 'kafka_broker_failed'])

const maxStartMs = 120_000
/** After its first fatal line, a process logs its shutdown for up to this long. */
const shutdownMs = 5_000
/**
 * The parser reports only one fatal line within this time, so a start that is retried sooner has no fatal event of its
 * own.
 */
const fatalOnceMs = 5_000
/** Kafka removes a dead broker within this time. */
const removalMs = 20_000
const maxListed = 20

/** The events from the first line of one process to that of the next. */
interface LoggedStartAttempt {
  readonly events: readonly TimedEvent[]
  /** Set if the start failed. For a quick retry, `error` is that of the attempt before it. */
  readonly failure: { readonly at: number; readonly error: TimedEvent } | undefined
}

interface SecondProcess {
  readonly lines: readonly TimedEvent[]
  readonly error: TimedEvent
  readonly isCertain: boolean
}

export function withoutSecondProcesses(record: ParsedLogs): {
  readonly events: readonly TimedEvent[]
  readonly failedStarts: readonly ResourceError[]
} {
  const { events } = record
  if (!events.some(isFatalEvent)) return { events, failedStarts: [] }
  const processes = processResolverOf(record)
  const removals = events.filter(({ event }) => removalEvents.has(event))
  const wasRemoved = (error: TimedEvent): boolean =>
    error.component !== 'zookeeper' &&
    between(removals, error.at - maxStartMs, error.at + removalMs).some(
      ({ fields }) => fields.peer === processes.writerOf(error),
    )
  // Group by server and not by file. A new process may rotate the log, so the first process's lines can be in another
  // file.
  const byServer = Map.groupBy(events, (e) => `${e.component === 'zookeeper'} ${processes.writerOf(e) ?? e.file}`)
  const found = [...byServer.values()].flatMap((own) => secondProcessesIn(attemptsIn(own), wasRemoved))
  const dropped = new Set(found.flatMap(({ lines }) => lines))
  const failedStarts = found.filter(({ lines, error }) => lines.includes(error))
  return {
    events: events.filter((event) => !dropped.has(event)),
    failedStarts: failedStarts.slice(0, maxListed).map(findingOf),
  }
}

function findingOf({ error, isCertain }: SecondProcess): ResourceError {
  const what = isCertain
    ? 'a second process failed to start'
    : 'a start failed, and the server may have been running already'
  return { at: error.at, text: `${what} (${error.file}: ${messageOf(error)})`, lead: what, proof: [error] }
}

function secondProcessesIn(
  attempts: readonly LoggedStartAttempt[],
  wasRemoved: (error: TimedEvent) => boolean,
): SecondProcess[] {
  const found: SecondProcess[] = []
  const outlived = outlivedAmong(attempts)
  let mayBeRunning = false
  for (const attempt of attempts) {
    const { events, failure } = attempt
    let dropped = new Set<TimedEvent>()
    if (failure !== undefined) {
      const { at, error } = failure
      const isCertain = says(error, lockIsHeld) || (mayBeRunning && outlived.has(attempt))
      if (isCertain || (mayBeRunning && says(error, portIsHeld) && !wasRemoved(error))) {
        dropped = new Set(linesOfSecondProcess(events, at))
        found.push({ lines: [...dropped], error, isCertain })
      }
    }
    const hasFailed = failure !== undefined && dropped.size === 0
    mayBeRunning = !hasFailed && !events.some((event) => isExit(event) && !dropped.has(event))
  }
  return found
}

const says = ({ fields }: TimedEvent, words: RegExp): boolean => words.test(fields.reason ?? '')
const isReady = ({ event }: TimedEvent): boolean => readyEvents.has(event)
const isExit = (event: TimedEvent): boolean => isFatalEvent(event) || shutdownEvents.has(event.event)

/**
 * Finds the failed starts that were second processes. If the server kept working after a failed start, and no later
 * start had succeeded, the first process must still have been running.
 */
function outlivedAmong(attempts: readonly LoggedStartAttempt[]): ReadonlySet<LoggedStartAttempt> {
  const outlived = new Set<LoggedStartAttempt>()
  let worksOn = false
  for (const attempt of attempts.toReversed()) {
    const { events, failure } = attempt
    if (failure === undefined || events.some(isReady)) worksOn = false
    else worksOn ||= events.some(({ event, at }) => at > failure.at + shutdownMs && workEvent.test(event))
    if (worksOn) outlived.add(attempt)
  }
  return outlived
}

/**
 * The lines that a second process logged around its failure. A signal, and the shutdown lines after it, are left out,
 * because they come from the first process.
 */
function linesOfSecondProcess(events: readonly TimedEvent[], failedAt: number): readonly TimedEvent[] {
  const near = between(events, failedAt - maxStartMs, failedAt + shutdownMs)
  const signal = near.findIndex(({ event }) => event === 'kafka_signal')
  return near.filter(
    (line, index) =>
      startEvents.has(line.event) ||
      isFatalEvent(line) ||
      ((signal < 0 || index < signal) && (shutdownEvents.has(line.event) || attemptEvent.test(line.event))),
  )
}

function attemptsIn(events: readonly TimedEvent[]): readonly LoggedStartAttempt[] {
  const lists: TimedEvent[][] = []
  for (const event of events) {
    if (lists.length === 0 || firstLineEvents.has(event.event)) lists.push([])
    lists.at(-1)?.push(event)
  }
  const attempts: LoggedStartAttempt[] = []
  for (const list of lists) attempts.push({ events: list, failure: failureIn(list, attempts.at(-1)?.failure?.error) })
  return attempts
}

function failureIn(events: readonly TimedEvent[], lastError: TimedEvent | undefined): LoggedStartAttempt['failure'] {
  const locked = events.find((event) => isFatalEvent(event) && says(event, lockIsHeld))
  if (locked !== undefined) return { at: locked.at, error: locked }
  const from = events[0]?.at ?? 0
  const end = between(events, from, from + maxStartMs).find((e) => isFatalEvent(e) || isReady(e))
  if (end === undefined) {
    if (lastError === undefined || from - lastError.at > fatalOnceMs || events.some(isReady)) return undefined
    return { at: lastError.at + fatalOnceMs, error: lastError }
  }
  if (!isFatalEvent(end)) return undefined
  // Prefer the line about the failed bind: KRaft names the port there, and not in the fatal line that follows.
  const onPort = between(events, from, end.at).find(({ event }) => event === 'kafka_bind_failed')
  return { at: end.at, error: onPort ?? end }
}
