/**
 * Detects from a process's own log that it was paused (SIGSTOP, swapping, a long GC, a suspended machine): a timeout
 * fired far too late, or the log has a gap while the process should have been logging retries.
 */
import { isTimeout, maxLogGaps, type TimedEvent, type LogFileFacts, type LogGap } from '../parsed-logs.ts'
import { between, countUntil } from './by-time.ts'
import { startEvents } from './lifecycle-events.ts'
import { sameEventMs } from './timing.ts'
import type { ProvenReason } from './types.ts'

export interface Pause {
  readonly from: number
  /**
   * The latest possible start of the pause. Set if the exact start is unknown, in which case `from` is the time of the
   * last line before the pause.
   */
  readonly latestFrom?: number
  readonly reason: ProvenReason
}

/** Maps the first event after a pause to that pause. */
export type Pauses = ReadonlyMap<TimedEvent, Pause>

type Period = Pick<LogGap, 'from' | 'to'>

/** A pause shorter than this is not reported as a failure. */
export const minPauseMs = 6000

/** A broker retries an unreachable peer every second, so two attempts are at most this far apart. */
export const retryMs = 2000

export function pausesIn(files: readonly LogFileFacts[], events: readonly TimedEvent[]): Pauses {
  return new Map([...pausesByLogGaps(files, events), ...pausesByLateTimeout(events)])
}

const seconds = (ms: number): string => `${(ms / 1000).toFixed(1)} s`

/**
 * Detects a pause from a timeout that fired too late. For example, a ZooKeeper client gives up on an unresponsive
 * server after two thirds of the session timeout. If the client took longer than the whole session timeout to do so,
 * its process was paused.
 */
function pausesByLateTimeout(events: readonly TimedEvent[]): Pauses {
  const pauses = new Map<TimedEvent, Pause>()
  let sessionTimeoutMs: number | undefined
  for (const event of events) {
    const { durationMs = 0 } = event.fields
    if (event.event === 'zkc_session_established') sessionTimeoutMs = durationMs
    if (durationMs < minPauseMs) continue
    const exceedsSession = sessionTimeoutMs !== undefined && durationMs > sessionTimeoutMs
    if (event.event === 'kafka_peer_disconnected' || (event.event === 'zkc_session_timed_out' && exceedsSession)) {
      const text = `it took ${seconds(durationMs)} to notice a missing response, far longer than its timeout`
      pauses.set(event, { from: event.at - durationMs, reason: { text, proof: [event] } })
    }
  }
  return pauses
}

const peerRetryEvents: ReadonlySet<string> = new Set(['kafka_peer_disconnected', 'kafka_peer_unreachable'])

/**
 * After each of these events a running process must log again soon: within the time that the line states, or else
 * within its session timeout.
 */
const searchEvents: ReadonlySet<string> = new Set([
  'zk_election_waiting',
  'zkc_connecting',
  'zkc_eof',
  'zkc_reconnect',
  'zkc_session_timed_out',
  'zkc_socket_error',
])

const successEvents: ReadonlySet<string> = new Set([
  'zkc_session_established',
  'zk_following',
  'zk_leading',
  'zk_observing',
])

const retryKey = ({ event, fields }: TimedEvent): string => `${event} ${fields.peer ?? ''}`

/** What a process was doing before it stopped logging. */
class ProcessActivity {
  /**
   * The timeout of the latest ZooKeeper session. Undefined until the process first gets a session or joins a quorum.
   * Infinity if that line states no timeout.
   */
  sessionTimeoutMs: number | undefined
  /**
   * The latest line that shows the process looking for a leader or a ZooKeeper server. Undefined if it is not looking.
   */
  search: TimedEvent | undefined
  readonly peerRetries = new Map<string, TimedEvent>()
  /** When the process last logged anything other than a retry to a peer. */
  otherEventAt = -Infinity

  add(event: TimedEvent): void {
    const name = event.event
    if (successEvents.has(name)) this.sessionTimeoutMs = event.fields.durationMs ?? Infinity
    if (peerRetryEvents.has(name)) this.peerRetries.set(retryKey(event), event)
    else this.otherEventAt = event.lastAt
    if (searchEvents.has(name)) this.search = event
    else if (successEvents.has(name) || startEvents.has(name)) this.search = undefined
  }
}

/**
 * Finds pauses from gaps in the log. This needs INFO lines. In a log with only warnings, a gap may just mean that a
 * retry succeeded.
 */
function pausesByLogGaps(files: readonly LogFileFacts[], events: readonly TimedEvent[]): Pauses {
  const pauses = new Map<TimedEvent, Pause>()
  if (!files.some(({ hasInfo }) => hasInfo)) return pauses
  const activity = new ProcessActivity()
  let next = 0
  for (const gap of gapsOfProcess(files)) {
    for (let event = events[next]; event !== undefined && event.at <= gap.from; event = events[++next])
      activity.add(event)
    const resumed = events[countUntil(events, gap.from)]
    if (resumed === undefined || startEvents.has(resumed.event)) continue
    const loggedToAnotherFile = resumed.at < gap.to - sameEventMs
    if (loggedToAnotherFile) continue
    const pause =
      interruptedRetries(gap, activity, events) ?? massExpiry(gap, events) ?? interruptedSearch(gap, activity, resumed)
    if (pause !== undefined) pauses.set(resumed, pause)
  }
  return pauses
}

/** Detects a pause if the process retried a peer every second both before and after a gap in its log. */
function interruptedRetries(
  { from, to }: Period,
  activity: ProcessActivity,
  events: readonly TimedEvent[],
): Pause | undefined {
  const retry = between(events, to, to + retryMs).find((event) => {
    const before = activity.peerRetries.get(retryKey(event))
    return (
      before !== undefined &&
      before.lastAt - before.at > 2 * retryMs &&
      before.lastAt > Math.max(from - retryMs, activity.otherEventAt)
    )
  })
  if (retry === undefined) return undefined
  const text = `it logged nothing for ${seconds(to - from)}, although it retried node ${retry.fields.peer ?? ''} every second before and after`
  return { from, reason: { text, proof: [retry] } }
}

/**
 * Detects a paused leader: right after a gap in its log, it drops its followers and expires sessions at the same
 * moment. A cut-off leader does not match this pattern. Its followers time out before any session expires, and in KRaft
 * mode it also resigns first.
 */
function massExpiry({ from, to }: Period, events: readonly TimedEvent[]): Pause | undefined {
  const first = between(events, to, to + sameEventMs)
  const expiry = first.find(({ event }) => event === 'zk_session_expired' || event === 'kraft_leader_no_quorum')
  const timeoutMs = expiry?.fields.durationMs
  if (timeoutMs === undefined || to - from <= timeoutMs || !first.some(isPeerDropped)) return undefined
  const text = `after ${seconds(to - from)} of silence it dropped its peers and their sessions at the same moment`
  return { from, latestFrom: to - timeoutMs, reason: { text, proof: first.slice(0, 2) } }
}

const isPeerDropped = ({ event, fields }: TimedEvent): boolean =>
  event === 'kraft_broker_fenced' ||
  event === 'kraft_raft_follower' ||
  (event === 'zk_learner_handler_error' && !isTimeout(fields.reason ?? ''))

/**
 * Detects a pause if the process was looking for a leader or a ZooKeeper server, and its next attempt came too late.
 */
function interruptedSearch({ from, to }: Period, activity: ProcessActivity, resumed: TimedEvent): Pause | undefined {
  const { search, sessionTimeoutMs } = activity
  if (search === undefined || sessionTimeoutMs === undefined) return undefined
  const isElection = search.event === 'zk_election_waiting'
  const intervalMs = isElection ? search.fields.durationMs : sessionTimeoutMs
  if (intervalMs === undefined || to - from < intervalMs + minPauseMs / 2) return undefined
  const text = `it logged nothing for ${seconds(to - from)} while looking for ${isElection ? 'a leader' : 'a ZooKeeper server'}, although it retries at least every ${seconds(intervalMs)}`
  return { from, reason: { text, proof: [search, resumed] } }
}

/** The long periods in which the process wrote to none of its files, in time order. */
function gapsOfProcess(files: readonly LogFileFacts[]): Period[] {
  const gaps = [...concurrentFiles(files)].flatMap(([file, concurrent]) => sharedGaps(file, concurrent))
  const distinct = new Map(gaps.map((gap) => [`${gap.from} ${gap.to}`, gap]))
  return [...distinct.values()].sort((a, b) => a.from - b.from)
}

/**
 * The limit on overlapping files that are compared. A process writes to only a few files at a time, so any further
 * files must be copies or excerpts.
 */
const maxOpenFiles = 16

/** Maps each file to the files that overlap it in time, including itself, in their original order. */
function concurrentFiles(files: readonly LogFileFacts[]): Map<LogFileFacts, LogFileFacts[]> {
  const entries = files.map((file, index) => ({ file, index, others: [{ file, index }] }))
  let open: typeof entries = []
  for (const entry of entries.toSorted((a, b) => (a.file.firstAt ?? 0) - (b.file.firstAt ?? 0))) {
    open = open.filter(({ file }) => (file.lastAt ?? 0) >= (entry.file.firstAt ?? 0))
    for (const other of open) {
      other.others.push(entry)
      entry.others.push(other)
    }
    if (open.length < maxOpenFiles) open.push(entry)
  }
  return new Map(
    entries.map(({ file, others }) => [file, others.sort((a, b) => a.index - b.index).map((other) => other.file)]),
  )
}

const isLong = ({ from, to }: Period): boolean => to - from >= minPauseMs

/** The gaps in one log file during which the process wrote nothing to its other files either. */
function sharedGaps(file: LogFileFacts, concurrent: readonly LogFileFacts[]): readonly Period[] {
  let common: readonly Period[] = file.silences.filter(isLong)
  for (const { silences, firstAt, lastAt } of concurrent) {
    if (firstAt === undefined || lastAt === undefined) continue
    const long = silences.filter(isLong)
    common = common.flatMap((gap) => {
      if (firstAt > gap.from || lastAt < gap.to) return gap
      const shared = long
        .map(({ from, to }) => ({ from: Math.max(from, gap.from), to: Math.min(to, gap.to) }))
        .filter(isLong)
      // Only a file's `maxLogGaps` longest gaps are stored. If the other file has reached that limit, this gap may
      // have been discarded, so assume that the other file had it too.
      return shared.length === 0 && long.length >= maxLogGaps ? gap : shared
    })
  }
  return common
}
