/**
 * Drops log lines that wrongly suggest that a process failed or recovered:
 * - old KRaft metadata records that a node replays
 * - timeouts that a process logs because it was paused itself
 * - expiries of ZooKeeper sessions that in fact stayed alive
 * - heartbeats that fail because the active controller is down
 * - decisions of a controller that has already been replaced
 * - new sessions with which a broker fails to register
 */
import type { TimedEvent } from '../parsed-logs.ts'
import { loggedProcessKey, type ProcessResolver } from './processes.ts'
import { between, countUntil, lastUntil } from './by-time.ts'
import { connectionEvents, type Observation } from './observations.ts'
import type { LoggedDowntime, OwnLogs } from './own-log.ts'
import { clockSkewMs, followMs, openEnd, settleMs, simultaneousMs } from './timing.ts'

export function withoutFalseAlarms(
  observations: readonly Observation[],
  events: readonly TimedEvent[],
  processes: ProcessResolver,
  ownLogs: OwnLogs,
): Observation[] {
  const replayed = replayedWhileCatchingUp(observations)
  const sessions = sessionsIn(events, processes)
  const elections = events.filter(({ event }) => event === 'kraft_raft_leader' || event === 'kraft_controller_active')
  const voidFencings = observations.filter((observation) => isByDeposedController(observation, elections, processes))
  const conflicts = events.filter(({ event }) => event === 'kafka_registration_conflict')
  return observations.filter(
    (observation) =>
      !isUnregistered(observation, conflicts) &&
      !isStale(observation, ownLogs) &&
      !isWithoutController(observation, elections, processes, ownLogs) &&
      !isPartOf(observation, voidFencings) &&
      !replayed.has(observation) &&
      !hasSessionSurvived(observation, sessions, processes, ownLogs),
  )
}

/**
 * Whether the broker opened a session but then failed to register, because its old registration still existed. Such a
 * broker has not rejoined the cluster.
 */
const isUnregistered = ({ kind, at, event }: Observation, conflicts: readonly TimedEvent[]): boolean =>
  kind === 'session' && between(conflicts, at, at + followMs).some(({ file }) => file === event.file)

/**
 * Whether a heartbeat failed while the last leader of the quorum was down or being replaced. Such a failure says
 * nothing about the broker that logged it.
 */
function isWithoutController(
  { event, at }: Observation,
  elections: readonly TimedEvent[],
  processes: ProcessResolver,
  ownLogs: OwnLogs,
): boolean {
  const election = event.event === 'kraft_heartbeat_lost' ? lastUntil(elections, at) : undefined
  const leader = election && processes.writerOf(election)
  if (leader === undefined) return false
  const replacedAt = elections[countUntil(elections, at)]?.at ?? openEnd
  if (processes.writerOf(event) !== leader && replacedAt - at <= followMs && event.lastAt <= replacedAt) return true
  const { downtimes = [] } = ownLogs(processes.kafka(leader)) ?? {}
  return downtimes.some(({ from, until = openEnd }) => from <= at && event.lastAt <= until + settleMs)
}

/**
 * Whether the line is a fencing by a controller that had already been replaced. A controller with a hung disk does not
 * learn of its successor. It goes on fencing brokers, but cannot commit those records.
 */
function isByDeposedController(
  { event, at }: Observation,
  elections: readonly TimedEvent[],
  processes: ProcessResolver,
): boolean {
  if (event.event !== 'kraft_broker_fenced') return false
  const writer = processes.writerOf(event)
  // Allow for clock skew only in the successor's election. This controller's own election has a timestamp from the same
  // clock as the fencing.
  const own = elections.findLastIndex((line) => line.at <= at && processes.writerOf(line) === writer)
  return own >= 0 && own < countUntil(elections, at - clockSkewMs) - 1
}

/**
 * Whether the line is about one of `fencings`. One fencing has several lines, because a controller logs its decision
 * and also replays the record before it is committed.
 */
const isPartOf = ({ kind, by, process, at }: Observation, fencings: readonly Observation[]): boolean =>
  kind === 'fenced' &&
  fencings.some(
    (other) => other.by === by && other.process.id === process.id && Math.abs(at - other.at) <= simultaneousMs,
  )

/** Events that a timeout triggers. A process that resumes after a pause logs them even though its peers are healthy. */
const timeoutEvents: ReadonlySet<string> = new Set([
  ...connectionEvents,
  'zk_session_expired',
  'zk_session_close_submitted',
  'kraft_broker_fenced',
])

const isMetadataRecord = ({ event }: TimedEvent): boolean => event.startsWith('kraft_broker_seen')

/**
 * Whether the line is misleading because the server that logged it was not up to date. A starting KRaft node replays
 * old metadata records. A process that resumes after a pause finds that all its connections and sessions have timed
 * out.
 */
function isStale({ event, by, at, process, isOwn }: Observation, ownLogs: OwnLogs): boolean {
  // A ZooKeeper election vote may have waited in a queue, so it is weak evidence that its sender is back. Use it only
  // if the sender's own log is missing.
  if (event.event === 'zk_notification') return ownLogs(process) !== undefined
  const isMetadata = isMetadataRecord(event)
  if (isOwn || (!isMetadata && !timeoutEvents.has(event.event))) return isMetadata
  const role = event.component === 'zookeeper' ? 'zookeeper' : process.role
  const { firstReadyAt, downtimes = [] } = ownLogs({ ...process, role, id: by }) ?? {}
  if (isMetadata) {
    const isFirstStart = firstReadyAt !== undefined && at < firstReadyAt + settleMs
    return isFirstStart || downtimes.some((downtime) => isCatchingUp(downtime, at))
  }
  return downtimes.some((downtime) =>
    downtime.pause === undefined
      ? // A process that is shutting down closes its connections itself.
        connectionEvents.has(event.event) && isShuttingDown(downtime, at)
      : isCatchingUp(downtime, at) && downtime.until !== undefined && event.lastAt <= downtime.until + settleMs,
  )
}

/**
 * Whether the process may have an outdated view of the cluster: it is starting, is paused, or has only just recovered.
 * False during a shutdown, because its view is still current then.
 */
function isCatchingUp({ from, until, start, pause }: LoggedDowntime, at: number): boolean {
  const since = pause === undefined ? start?.at : (pause.latestFrom ?? from) - clockSkewMs
  return since !== undefined && since <= at && (until === undefined || at <= until + settleMs)
}

const isShuttingDown = ({ from, start }: LoggedDowntime, at: number): boolean =>
  from <= at && (start === undefined || at < start.at)

/**
 * Finds old records that a KRaft node replays while it catches up on the metadata log. A replaying node logs a broker
 * as fenced and as unfenced almost at once.
 */
function replayedWhileCatchingUp(observations: readonly Observation[]): Set<Observation> {
  const replayed = new Set<Observation>()
  const newest = new Map<string, Observation>()
  for (const observation of observations) {
    const { event, process, by, at, kind } = observation
    if (!isMetadataRecord(event)) continue
    const key = `${by ?? event.file} ${loggedProcessKey(process)}`
    const previous = newest.get(key)
    const hasFlipped = previous !== undefined && (previous.kind === 'back') !== (kind === 'back')
    if (hasFlipped && at - previous.at < simultaneousMs) replayed.add(previous).add(observation)
    newest.set(key, observation)
  }
  return replayed
}

/** A running broker notices within this time that its session has expired. */
const expiryNoticedWithinMs = 60_000

/**
 * Whether a broker's session stayed alive although a ZooKeeper server logged it as expired or disconnected. For
 * example, a leader that is cut off from the majority expires sessions that the majority keeps alive.
 */
function hasSessionSurvived(
  { at, by, process, event: { event, fields } }: Observation,
  sessions: ReadonlyMap<string, Session>,
  processes: ProcessResolver,
  ownLogs: OwnLogs,
): boolean {
  const session = sessions.get(fields.session ?? '')
  if (session === undefined || process.role !== 'broker') return false
  const { connectedAt, address, lostAt, endedAt } = session
  const isUsedLater = connectedAt > at
  // Ignore a closed connection if the broker had moved to another ZooKeeper server or used the session later. A server
  // that resumes after a pause closes such outdated connections.
  if (event === 'zk_cnxn_eof') return isUsedLater || !processes.mayBeAt(address, by)
  if (!event.startsWith('zk_session_')) return false
  const { lastAt = 0, downtimes = [] } = ownLogs(process) ?? {}
  const wasRunning = (begin: number, end: number): boolean =>
    lastAt > end && !downtimes.some(({ from, until }) => from < end && (until === undefined || until > begin))
  // A new ZooKeeper leader may expire an old session after the broker has already opened a new one.
  const wasAlreadyReplaced = endedAt !== undefined && endedAt < at && wasRunning(endedAt, at)
  const noticedBy = at + expiryNoticedWithinMs
  const wasNeverNoticed = wasRunning(at, noticedBy) && (lostAt === undefined || lostAt > noticedBy)
  return isUsedLater || wasAlreadyReplaced || wasNeverNoticed
}

/** A ZooKeeper session, according to the log of the broker that holds it. */
interface Session {
  /** The time at which the broker last connected with this session. */
  connectedAt: number
  /** The ZooKeeper server of that connection. */
  address: string
  /** The time at which the session ended, or at which its connection timed out and was never re-established. */
  lostAt: number | undefined
  /** The time at which the broker closed or replaced the session, or learned that it had expired. */
  endedAt: number | undefined
}

function sessionsIn(events: readonly TimedEvent[], processes: ProcessResolver): Map<string, Session> {
  const sessions = new Map<string, Session>()
  const currentByBroker = new Map<number, Session>()
  const end = (session: Session, at: number): void => {
    session.lostAt ??= at
    session.endedAt ??= at
  }
  for (const event of events) {
    const broker = processes.writerOf(event)
    if (broker === undefined || !event.event.startsWith('zkc_session_')) continue
    const previous = currentByBroker.get(broker)
    if (event.event === 'zkc_session_established') {
      const { session: id = '', address = '' } = event.fields
      const session = { connectedAt: event.at, address, lostAt: undefined, endedAt: sessions.get(id)?.endedAt }
      if (previous !== undefined && previous !== sessions.get(id)) end(previous, event.at)
      sessions.set(id, session)
      currentByBroker.set(broker, session)
    } else if (previous !== undefined && event.event === 'zkc_session_timed_out') previous.lostAt ??= event.at
    else if (previous !== undefined) end(previous, event.at)
  }
  return sessions
}
