/** Reads a process's life cycle from its own log: when it was stopped, crashed, restarted or was paused. */
import type { TimedEvent, LogFileFacts, ParsedLogs, LogGap } from '../parsed-logs.ts'
import type { ProcessResolver } from './processes.ts'
import { firstLineEvents, isFailedStartLine, readyEvents, shutdownEvents, startEvents } from './lifecycle-events.ts'
import { isFatalEvent } from '../../../model/facts/exit-lines.ts'
import { minPauseMs, pausesIn, type Pause, type Pauses } from './pauses.ts'
import type { LoggedProcess, ProofLine } from './types.ts'

/** A period in which a process was down or paused, according to its own log. */
export interface LoggedDowntime {
  /** The time of the shutdown request, or of the last line before a restart. */
  readonly from: number
  /** The time at which the process was serving again. Undefined if no line shows that. */
  readonly until: number | undefined
  /** The lines that log a shutdown request, a completed shutdown or a fatal error. */
  readonly exitLines: readonly TimedEvent[]
  /** The last fatal error or signal that ended a start in this period. */
  readonly failedStart?: TimedEvent | undefined
  readonly lastLine: ProofLine | undefined
  readonly start: TimedEvent | undefined
  /** Set if the process was paused and did not exit. */
  readonly pause: Pause | undefined
}

export interface OwnLog {
  readonly firstAt: number
  readonly lastAt: number
  readonly lastLine: ProofLine | undefined
  /**
   * If the log begins with a process start: the time at which that startup finished, or Infinity if it never did. No
   * failure is reported before this time.
   */
  readonly firstReadyAt: number | undefined
  readonly downtimes: readonly LoggedDowntime[]
  /**
   * Whether the input has a file in which this process would log connection errors. If false, draw no conclusion when
   * the log ends or has no connection errors.
   */
  readonly logsConnections: boolean
  /** The lines in which the process failed to reach a peer. */
  readonly connectionErrors: readonly TimedEvent[]
}

const lifecycleEvents: ReadonlySet<string> = new Set([
  ...shutdownEvents,
  ...startEvents,
  'kafka_started',
  'kafka_stopped',
])
/**
 * Events that a process logs when it takes part in an election. They show that its restart succeeded, so a later
 * failure is a separate failure.
 */
const electionEvents: ReadonlySet<string> = new Set([
  'zk_looking',
  'kraft_raft_follower',
  'kraft_raft_leader',
  'kraft_raft_prospective',
  'kraft_raft_candidate',
])
const connectionErrorEvents: ReadonlySet<string> = new Set([
  'zkc_session_timed_out',
  'zkc_socket_error',
  'zkc_reconnect',
  'zkc_eof',
  'zkc_session_expired',
  'zk_follower_lost_leader',
  'zk_leader_shutdown',
  'zk_cnxn_not_running',
  'zk_reset_looking',
  'zk_peer_unreachable',
  'kafka_fetch_session_error',
  'kafka_peer_unreachable',
  'kafka_peer_timed_out',
  'kraft_fetch_timeout',
  'kraft_heartbeat_lost',
  'kraft_leader_no_quorum',
  'kraft_election_backoff',
  'kraft_raft_prospective',
  'kraft_raft_candidate',
  'kraft_raft_resigned',
])
/** Connection errors within this time after a pause are caused by the pause itself. */
const resumeMs = 3000

/** A starting process may log for this long before the line that announces its start. */
const startupMs = 5000
/** If a process starts within this time of its log's first line, treat that as its first start and not as a restart. */
const firstStartMs = 15_000

/** Looks up the log that a process wrote itself. Undefined if the input does not include it. */
export type OwnLogs = (process: LoggedProcess) => OwnLog | undefined

export function ownLogsOf({ events }: ParsedLogs, processes: ProcessResolver): OwnLogs {
  const byWriter = Map.groupBy(
    events,
    (event) => `${event.component === 'zookeeper'} ${processes.writerOf(event) ?? ''}`,
  )
  const known = new Map<string, OwnLog | undefined>()
  return (process) => {
    const key = `${process.role === 'zookeeper'} ${process.id ?? ''}`
    if (process.id === undefined || process.role === 'client') return undefined
    if (!known.has(key)) known.set(key, ownLogOf(processes.ownFiles(process), byWriter.get(key) ?? [], process))
    return known.get(key)
  }
}

function ownLogOf(
  allFiles: readonly LogFileFacts[],
  events: readonly TimedEvent[],
  { role }: LoggedProcess,
): OwnLog | undefined {
  const files = allFiles.filter(({ lastAt }) => lastAt !== undefined)
  const [first] = files
  if (first === undefined) return undefined
  const last = files.reduce((a, b) => ((a.lastAt ?? 0) >= (b.lastAt ?? 0) ? a : b), first)
  const firstAt = Math.min(
    ...files.flatMap((file) => file.begins?.[role === 'zookeeper' ? role : 'kafka'] ?? file.firstAt ?? []),
  )
  const pauses = pausesIn(files, events)
  return {
    firstAt,
    lastAt: last.lastAt ?? 0,
    lastLine: last.lastLine && { file: last.file, at: last.lastAt ?? 0, ...last.lastLine },
    ...loggedLifecycleOf(files, firstAt, events, pauses),
    logsConnections: files.some((file) => file.logsConnections),
    connectionErrors: events.filter(
      ({ event, at }) =>
        connectionErrorEvents.has(event) &&
        ![...pauses.keys()].some((resumed) => at >= resumed.at && at <= resumed.at + resumeMs),
    ),
  }
}

/** Whether the process is running, even if it is still starting up. True if its log is missing. */
export function runsAt(ownLog: OwnLog | undefined, at: number): boolean {
  if (ownLog === undefined) return true
  const isDown = ({ from, start, until }: LoggedDowntime): boolean => isWithin(at, from, start?.at ?? until)
  return at <= ownLog.lastAt && !ownLog.downtimes.some(isDown)
}

/** Whether the process is running and has finished starting up. True if its log is missing. */
export const servesAt = (ownLog: OwnLog | undefined, at: number): boolean =>
  runsAt(ownLog, at) && ownLog?.downtimes.some(({ from, until }) => isWithin(at, from, until)) !== true

const isWithin = (at: number, from: number, until: number | undefined): boolean =>
  from <= at && (until === undefined || at <= until)

function loggedLifecycleOf(
  files: readonly LogFileFacts[],
  firstAt: number,
  events: readonly TimedEvent[],
  pauses: Pauses,
): Pick<OwnLog, 'firstReadyAt' | 'downtimes'> {
  const first = events.find(
    (event) => lifecycleEvents.has(event.event) || electionEvents.has(event.event) || isFatalEvent(event),
  )
  const initialStart = first !== undefined && first.at - firstAt < firstStartMs ? first : undefined
  const tracker = new LifecycleTracker(files, initialStart, beginsWithinStart(firstAt, events))
  for (const [index, event] of events.entries()) tracker.add(event, pauses.get(event), events[index - 1])
  return { firstReadyAt: tracker.firstReadyAt, downtimes: tracker.downtimes }
}

type MutableDowntime = { -readonly [K in Exclude<keyof LoggedDowntime, 'exitLines'>]: LoggedDowntime[K] } & {
  exitLines: TimedEvent[]
}

/** Builds the downtimes of one process from its events, which must arrive in time order. */
class LifecycleTracker {
  readonly downtimes: MutableDowntime[] = []
  firstReadyAt: number | undefined
  readonly #files: readonly LogFileFacts[]
  /** The first life-cycle event, if it is near the beginning of the log. */
  readonly #initialStart: TimedEvent | undefined
  /** The process has not finished its first start, so another start is a retry and not a new failure. */
  #isFirstStart = false
  /** The downtime that has not ended yet. Its `start` is set while the process is starting up. */
  #open: MutableDowntime | undefined
  /** The time at which the restarting process first took part in an election. */
  #electingSince: number | undefined
  /**
   * The latest downtime in which the process logged the start of a broker. Only in such a downtime does a signal count
   * as a failed start, because a separate controller or a ZooKeeper server is up as soon as it votes.
   */
  #withBrokerStart: MutableDowntime | undefined

  constructor(files: readonly LogFileFacts[], initialStart: TimedEvent | undefined, isStarting: boolean) {
    this.#files = files
    this.#initialStart = initialStart
    if (isStarting) this.#beginFirstStart()
  }

  add(event: TimedEvent, pause: Pause | undefined, previous: TimedEvent | undefined): void {
    const name = event.event
    this.#inferMissingStart(event)
    const endsStart = isFatalEvent(event) || (name === 'kafka_signal' && this.#withBrokerStart === this.#open)
    if (this.#open !== undefined && this.#isRestarting && endsStart) {
      this.#open.failedStart = event
      // Forget the election: the controller of a combined node joins the quorum before its broker fails to start, so
      // the node was never back.
      this.#electingSince = undefined
    }
    if (pause !== undefined || shutdownEvents.has(name) || isFatalEvent(event) || firstLineEvents.has(name))
      this.#closeIfElecting()
    if (!this.#isRestarting || firstLineEvents.has(name)) this.#electingSince = undefined
    else if (electionEvents.has(name) && this.#open?.failedStart === undefined) this.#electingSince ??= event.at

    if (pause !== undefined) this.#onResume(event, pause)
    else if (readyEvents.has(name)) this.#onReady(event)
    else if (startEvents.has(name)) this.#onStart(event, previous)
    else if (!this.#isRestarting) this.#onPossibleExit(event)
  }

  get #isRestarting(): boolean {
    return this.#open?.start !== undefined
  }

  /**
   * Ends the downtime if the process logs a line long after its shutdown, because it must have been restarted. The line
   * about its start is then in a missing file, or in a file shared with another process. If the late line reports a
   * failed start, the downtime continues.
   */
  #inferMissingStart(event: TimedEvent): void {
    if (this.#open === undefined || this.#isRestarting || startEvents.has(event.event)) return
    const stopped = this.#open.exitLines.findLast((line) => line.event === 'kafka_stopped')
    if (stopped === undefined || event.at - stopped.at <= startupMs) return
    if (isFailedStartLine(event)) this.#open.start = event
    else this.#close(event.at)
  }

  /**
   * Called when a restarting process fails again. If it had already taken part in an election, its previous downtime
   * ends at that election. The process was up from then on, although it never served requests.
   */
  #closeIfElecting(): void {
    if (this.#isRestarting && this.#electingSince !== undefined) this.#close(this.#electingSince)
  }

  #onResume(event: TimedEvent, pause: Pause): void {
    const lastBackAt = this.downtimes.at(-1)?.until
    const isJustBack = lastBackAt !== undefined && event.at < lastBackAt + resumeMs
    if (this.#open !== undefined || this.#isFirstStart || isJustBack) return
    const lastSignsOfLife = [lastLineBefore(this.#files, event)?.at, lastBackAt].filter((at) => at !== undefined)
    const from = Math.max(pause.from, ...lastSignsOfLife)
    if (event.at - from < minPauseMs) return
    const downtime = this.#begin(from)
    downtime.until = event.at
    downtime.pause = pause
  }

  #onReady({ at }: TimedEvent): void {
    if (this.firstReadyAt === Infinity) this.firstReadyAt = at
    this.#isFirstStart = false
    if (this.#isRestarting) this.#close(at)
  }

  #onStart(event: TimedEvent, previous: TimedEvent | undefined): void {
    if (this.#isFirstStart) return
    if (this.#open === undefined && event === this.#initialStart) {
      this.#beginFirstStart()
      return
    }
    if (this.#open === undefined) {
      const lastLine = lastLineBefore(this.#files, event)
      this.#open = this.#begin(lastLine?.at ?? previous?.at ?? event.at, lastLine)
    }
    this.#open.start ??= event
    if (event.event === 'kafka_starting') this.#withBrokerStart = this.#open
  }

  #onPossibleExit(event: TimedEvent): void {
    const isShutdown = shutdownEvents.has(event.event) || event.event === 'kafka_stopped'
    // Record a fatal error as downtime even during the first start, because the process should have come up.
    if (isFatalEvent(event)) this.#isFirstStart = false
    else if (!isShutdown || this.#isFirstStart) return
    this.#open ??= this.#begin(event.at)
    this.#open.exitLines.push(event)
  }

  #beginFirstStart(): void {
    this.#isFirstStart = true
    this.firstReadyAt = Infinity
  }

  #begin(from: number, lastLine?: ProofLine): MutableDowntime {
    const downtime: MutableDowntime = {
      from,
      until: undefined,
      exitLines: [],
      lastLine,
      start: undefined,
      failedStart: undefined,
      pause: undefined,
    }
    this.downtimes.push(downtime)
    return downtime
  }

  #close(at: number): void {
    if (this.#open !== undefined) this.#open.until = at
    this.#open = undefined
  }
}

/** Whether the log begins while the process is starting up, which can happen after a log rotation. */
function beginsWithinStart(firstAt: number, events: readonly TimedEvent[]): boolean {
  const index = events.findIndex(({ event }) => lifecycleEvents.has(event))
  const first = events[index]
  if (first === undefined || first.at - firstAt > firstStartMs) return false
  // In combined mode the controller starts before the broker.
  const hasController = events.slice(0, index).some(({ text }) => text.startsWith('[RaftManager '))
  return first.event === 'kafka_started' || (first.event === 'kafka_starting' && hasController)
}

/**
 * Finds the last line that a process logged before its restart. In each file, that is the line before the logging gap
 * that ends at `start`. If several gaps end at about that time, the longest gap is used. Returns the latest such line
 * across all files.
 */
function lastLineBefore(files: readonly LogFileFacts[], { at: start, event }: TimedEvent): ProofLine | undefined {
  const bootMs = firstLineEvents.has(event) ? 0 : startupMs
  let found: ProofLine | undefined
  for (const { file, silences, lastAt = 0, lastLine } of files) {
    const gap = silences
      .filter(({ from, to }) => from < start && to >= start - bootMs)
      .reduce<LogGap | undefined>((a, b) => (a === undefined || b.to - b.from > a.to - a.from ? b : a), undefined)
    const proof =
      gap !== undefined
        ? { file, line: gap.line, at: gap.from, text: gap.text }
        : lastAt < start && lastLine !== undefined
          ? { file, at: lastAt, ...lastLine }
          : undefined
    if (proof !== undefined && (found === undefined || proof.at > found.at)) found = proof
  }
  return found
}
