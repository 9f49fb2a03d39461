/**
 * Tracks the ZooKeeper session of each broker, and detects when a session ends. The registrations in `/brokers/ids` are
 * the primary evidence. If the exporter cannot read them, it uses the leader's `dump` instead. session-ends.ts decides
 * whether an ended session was closed or expired.
 */
import type { Instant } from '../../../model/time/instant.ts'
import type { LogEvent } from '../../../model/facts/log-event.ts'
import { sessionMaxAgeMs, timeoutOf, type SessionDump, type Sessions } from '../../../model/facts/sessions.ts'
import type { FactName, Observed, View } from '../../../model/view.ts'
import type { Registration, Znodes } from '../../../model/facts/znodes.ts'
import { leadingServer } from '../../../model/facts/zookeeper.ts'
import type { AnnouncedExpiry, BrokerSession, SessionContext } from './broker-session.ts'
import { hasAnsweredLastProbe, isProbeLate } from './brokers.ts'
import { metadataFetchOf } from './fetches.ts'
import { isLeaderDump, type AcceptedDump } from './leader-dump.ts'
import { lastResponseAt, nextResponseHistory, type ResponseHistory } from './responses.ts'
import { withEnd, type Ends } from './session-ends.ts'

export interface SessionHistory {
  readonly brokers: ReadonlyMap<number, BrokerSession>
  readonly ends: Ends
  /** Unix ms of the first complete list of registrations. From then on, every broker's session is known. */
  readonly knownFrom: number | undefined
  /** `mono` ms of the first list of sessions. A session that first appears later is a new one. */
  readonly firstAt: number | undefined
  readonly lastDump: AcceptedDump | undefined
  /**
   * The exporter's connection for reading znodes, and `mono` ms of its first read. An election closes every connection,
   * so no election has happened since that read.
   */
  readonly connected?: { readonly id: Znodes['connection']; readonly since: number }
  readonly responses: ResponseHistory
  /** The brokers that had exited before the exporter restarted, and cannot have run while it was down. */
  readonly exitedBeforeStart?: ReadonlySet<number>
  /**
   * KRaft: brokers that have stopped responding to the exporter, but have kept fetching the metadata log ever since.
   */
  readonly stillFetching: ReadonlySet<number>
  /** The ensemble's leader and its epoch, as a key for detecting a change. */
  readonly leader: string
  /** `mono` ms of the last change of `leader`. */
  readonly leaderChangedAt: number
  /** `mono` ms of the last change: a session appeared, went missing or ended, or the ensemble's leader changed. */
  readonly changedAt: number
}

export function noSessions(now: number): SessionHistory {
  return {
    brokers: new Map(),
    ends: { counts: new Map(), newest: [] },
    knownFrom: undefined,
    firstAt: undefined,
    lastDump: undefined,
    responses: new Map(),
    stillFetching: new Set(),
    leader: '',
    leaderChangedAt: now,
    changedAt: now,
  }
}

export function nextSessions(before: SessionHistory, arrived: FactName, context: SessionContext): SessionHistory {
  const { view, now } = context
  if (arrived === 'liveness' && view.liveness !== undefined) {
    const { brokers, brokersBefore } = context
    const responses = nextResponseHistory(before.responses, brokers, brokersBefore, view.knownBrokers, view.liveness)
    return { ...before, responses, stillFetching: nextStillFetching(before.stillFetching, context) }
  }
  if (arrived === 'quorum') return { ...before, stillFetching: nextStillFetching(before.stillFetching, context) }
  if (arrived === 'zookeeper' && view.zookeeper !== undefined) {
    const leader = leadingServer(view.zookeeper.value)
    const text = leader === undefined ? '' : `${leader.server} ${leader.epoch ?? ''}`
    return text === before.leader ? before : { ...before, leader: text, leaderChangedAt: now.mono, changedAt: now.mono }
  }
  if (arrived === 'sessions' && view.sessions !== undefined) {
    return withChangeTime(before, takeSessions(before, view.sessions.value, context), now)
  }
  if (arrived === 'znodes' && view.znodes !== undefined) {
    return withChangeTime(before, takeZnodes(before, view.znodes, context), now)
  }
  return before
}

/**
 * The unresponsive brokers that have kept fetching the metadata log without a break. This shows whether a combined node
 * is stopping or starting. A stopping node keeps fetching, because its controller shuts down after its broker. A
 * starting node has a gap in its fetches.
 */
function nextStillFetching(
  before: ReadonlySet<number>,
  { view, brokers, brokersBefore }: SessionContext,
): ReadonlySet<number> {
  const isUnbroken = (id: number): boolean => before.has(id) || hasAnsweredLastProbe(brokersBefore.get(id))
  const unresponsive = [...brokers].flatMap(([id, { state }]) => (state === 'down' && isUnbroken(id) ? [id] : []))
  return new Set(unresponsive.filter((id) => metadataFetchOf(view, id) === 'fetching'))
}

function takeSessions(before: SessionHistory, sessions: Sessions, context: SessionContext): SessionHistory {
  const { dump } = sessions
  const { zookeeper, znodes } = context.view
  // Process each `dump` only once, because the source repeats its last dump until it requests a new one.
  const isNew = dump !== undefined && (before.lastDump === undefined || dump.at.mono > before.lastDump.at)
  let after = { ...before, firstAt: before.firstAt ?? dump?.at.mono }
  if (isNew && isLeaderDump(dump, zookeeper?.value, before.lastDump)) {
    after = { ...after, lastDump: { epoch: dump.epoch, at: dump.at.mono } }
    if (znodes?.value.brokers === undefined) after = takeDump(after, dump, context)
  }
  return { ...after, brokers: withDetails(after.brokers, sessions) }
}

/**
 * How long a broker's registration must stay missing before its session is treated as ended. This delay applies only
 * after the exporter has opened a new ZooKeeper session, because it may then read from a server that lags slightly.
 */
const confirmedMs = 1_000

/** Updates the sessions from the registrations in `/brokers/ids`. */
function takeZnodes(before: SessionHistory, znodes: Observed<Znodes>, context: SessionContext): SessionHistory {
  const { value, at } = znodes
  const { brokers: registered, session: exporterSession, connection, server } = value
  if (registered === undefined) return before
  const { view } = context
  const brokers = new Map(before.brokers)
  const { connected = { id: connection, since: at.mono } } = before
  let ends = before.ends
  for (const [broker, { session, czxid }] of registered) {
    const known = brokers.get(broker)
    if (known !== undefined && isSuperseded({ session, czxid }, known, ends)) continue
    if (known !== undefined && known.session !== session) {
      const isAbandoned = wasReplacedWithoutGap(known, value) || hasAnsweredSince(known.seenAt, broker, before, context)
      ends = withEnd(ends, broker, known, known.missingSince ?? at, isAbandoned, before.responses, context)
    }
    const found = { czxid, exporterSession: exporterSession.id, connection }
    brokers.set(broker, { ...seenSession(known, session, at), ...found })
  }
  for (const [broker, known] of brokers) {
    if (registered.has(broker)) continue
    const since = missingSinceOf(known, view, at)
    const isAlive = hasAnsweredSince(known.seenAt, broker, before, context)
    const hasEnded = isEndCertain(known, at.mono - since.mono, isAlive, value) && hasCurrentData(server, view)
    if (hasEnded && !awaitsProbe(broker, context)) {
      ends = withEnd(ends, broker, known, since, isAlive, before.responses, context)
      brokers.delete(broker)
    } else brokers.set(broker, { ...known, missingSince: since })
  }
  return {
    ...before,
    brokers: view.sessions === undefined ? brokers : withDetails(brokers, view.sessions.value),
    ends,
    knownFrom: before.knownFrom ?? at.wall,
    firstAt: before.firstAt ?? at.mono,
    connected: connected.id === connection ? connected : { id: connection, since: at.mono },
  }
}

/**
 * Whether to postpone recording the end of a broker's session. While a slow broker's probe is late, the broker may hang
 * (its session expired) or may have stopped (it closed the session). The probe's result tells which.
 */
function awaitsProbe(broker: number, { brokers }: SessionContext): boolean {
  return isProbeLate(brokers.get(broker))
}

/** Builds the record for a session that was just seen. If the session was already known, its details are kept. */
function seenSession(known: BrokerSession | undefined, session: string, at: Instant): BrokerSession {
  const details = known?.session === session ? known : { ...withoutDetails, foundAt: at.mono }
  return { ...details, session, seenAt: at, missingSince: undefined, unlisted: undefined }
}

/**
 * Whether a broker's new registration replaced the old registration without a gap. Returns false if the exporter has
 * reconnected to ZooKeeper meanwhile, because its watch could then have missed a short gap.
 */
function wasReplacedWithoutGap(known: BrokerSession, { session, connection }: Znodes): boolean {
  return known.exporterSession === session.id && known.connection === connection && known.missingSince === undefined
}

/**
 * Whether a missing registration proves that the broker's session has ended. If the broker still responds, the session
 * may be alive and only its znode deleted. In that case, wait for the next `dump`, which lists the live sessions.
 */
function isEndCertain(known: BrokerSession, missingMs: number, isBrokerAlive: boolean, znodes: Znodes): boolean {
  if (isBrokerAlive) return missingMs >= sessionMaxAgeMs(znodes)
  return known.exporterSession === znodes.session.id || missingMs >= confirmedMs
}

/**
 * Whether a registration is older than the broker's known session. This happens when a ZooKeeper server lags. A
 * registration is older if its czxid is lower, or if its session has already ended. The second test is needed because a
 * session that is known only from `dump` has no czxid.
 */
function isSuperseded({ session, czxid }: Registration, known: BrokerSession, ends: Ends): boolean {
  if (czxid < known.czxid) return true
  return session !== known.session && ends.newest.some((end) => end.session === session)
}

/**
 * The time at which a session went missing. A later `dump` may still list the session, which means that only its znode
 * was deleted. The time of that dump is then returned instead.
 */
function missingSinceOf({ session, missingSince }: BrokerSession, { sessions }: View, now: Instant): Instant {
  if (missingSince === undefined) return now
  const dump = sessions?.value.dump
  return dump !== undefined && dump.at.mono > missingSince.mono && dump.sessions.has(session) ? dump.at : missingSince
}

/** Updates `changedAt` if a session has appeared, gone missing or ended. */
function withChangeTime(before: SessionHistory, after: SessionHistory, now: Instant): SessionHistory {
  const textOf = ({ brokers }: SessionHistory): string =>
    [...brokers].map(([id, { session, missingSince }]) => `${id} ${session} ${missingSince === undefined}`).join()
  return textOf(before) === textOf(after) ? after : { ...after, changedAt: now.mono }
}

/** Whether ZooKeeper was seen without a session of this broker, and nothing shows that the broker has run since. */
export function hasNoSession(sessions: SessionHistory, id: number, at: Instant): boolean {
  if (sessions.knownFrom === undefined || sessions.brokers.has(id)) return false
  const ends = sessions.ends.newest.filter(({ broker }) => broker === id)
  const answeredAt = lastResponseAt(sessions.responses, id) ?? -Infinity
  // The first list of sessions also counts, if it is newer than the broker's last response. This is needed after a
  // restart of the exporter, because the state file has the last response, but not the end of a session.
  const firstListAt = at.mono - (at.wall - sessions.knownFrom)
  return firstListAt > answeredAt || ends.some((end) => end.at.mono > answeredAt)
}

/**
 * Whether a "session expired" line in ZooKeeper's log is about a client other than a broker. Returns false if the
 * exporter did not yet know all brokers' sessions when the line was logged.
 */
export function isNonBrokerSession(
  { event, at, fields: { session } }: LogEvent,
  { brokers, ends, knownFrom }: SessionHistory,
): boolean {
  if (event !== 'zk_session_expired' || session === undefined) return false
  if (at === undefined || knownFrom === undefined || at <= knownFrom) return false
  return (
    !ends.newest.some((end) => end.session === session) &&
    ![...brokers.values()].some((known) => known.session === session)
  )
}

/**
 * The minimum time between two `dump` responses that both lack a session, before the session is treated as ended. One
 * dump is not enough, because a paused ZooKeeper leader lists no sessions for up to a tick after it resumes.
 */
const confirmedByDumpMs = 4_000

/** Updates the sessions from the leader's `dump`, for an exporter that cannot read `/brokers/ids`. */
function takeDump(before: SessionHistory, dump: SessionDump, context: SessionContext): SessionHistory {
  const { at, epoch } = dump
  const brokers = new Map(before.brokers)
  const registered = new Set<number>()
  let ends = before.ends
  for (const [session, { broker }] of dump.sessions) {
    if (broker === undefined) continue
    registered.add(broker)
    const known = brokers.get(broker)
    if (known !== undefined && at.mono < known.seenAt.mono) continue
    if (known !== undefined && known.session !== session) {
      const isAbandoned = dump.sessions.has(known.session) || hasAnsweredSince(known.seenAt, broker, before, context)
      ends = withEnd(ends, broker, known, known.missingSince ?? at, isAbandoned, before.responses, context)
    }
    brokers.set(broker, seenSession(known, session, at))
  }
  for (const [broker, known] of brokers) {
    if (registered.has(broker) || at.mono < known.seenAt.mono) continue
    const since = known.missingSince ?? at
    if (dump.sessions.has(known.session)) {
      // The session is alive, and only its znode was deleted.
      brokers.set(broker, { ...known, missingSince: at, unlisted: undefined })
    } else if (known.unlisted === undefined || known.unlisted.epoch !== epoch) {
      brokers.set(broker, { ...known, missingSince: since, unlisted: { epoch, at: at.mono } })
    } else if (confirmsEnd(dump, known.unlisted, context.view) && !awaitsProbe(broker, context)) {
      const isAlive = hasAnsweredSince(known.seenAt, broker, before, context)
      ends = withEnd(ends, broker, known, since, isAlive, before.responses, context)
      brokers.delete(broker)
    }
  }
  // Treat the brokers' sessions as known only once a `dump` lists a broker, because a dump without brokers may mean
  // that the chroot is wrong.
  const knownFrom = before.knownFrom ?? (registered.size > 0 ? at.wall : undefined)
  return { ...before, brokers, ends, knownFrom }
}

const withoutDetails = {
  czxid: 0n,
  exporterSession: '',
  connection: undefined,
  announced: undefined,
  timeoutMs: undefined,
}

/**
 * Whether a second `dump` confirms that a session has ended. The ZooKeeper servers must also have been polled since the
 * first dump, because that poll would show if the dumps came from a deposed leader.
 */
function confirmsEnd(dump: SessionDump, first: AcceptedDump, { zookeeper }: View): boolean {
  return dump.at.mono - first.at >= confirmedByDumpMs && zookeeper !== undefined && zookeeper.at.mono > first.at
}

/** Adds the timeouts and expiry times that ZooKeeper currently reports. */
function withDetails(brokers: SessionHistory['brokers'], sessions: Sessions): SessionHistory['brokers'] {
  return new Map(
    [...brokers].map(([broker, known]) => {
      const timeoutMs = timeoutOf(known.session, sessions) ?? known.timeoutMs
      return [broker, { ...known, timeoutMs, announced: announcedIn(sessions.dump, known.session) ?? known.announced }]
    }),
  )
}

/** The states in which a ZooKeeper server has the ensemble's current data. */
const currentStates: ReadonlySet<string> = new Set(['leader', 'follower', 'observer', 'standalone'])

/** Whether a ZooKeeper server's data is current. If so, a znode that is missing there has really been deleted. */
function hasCurrentData(server: string, { zookeeper }: View): boolean {
  const known = zookeeper?.value.servers.get(server)
  if (known === undefined) return true
  return currentStates.has(known.state) && !(known.state === 'leader' && known.syncedFollowers === 0)
}

/** Whether the broker has answered every completed probe since the given time. Its current probe may be late. */
function hasAnsweredSince(
  since: Instant,
  broker: number,
  { responses }: SessionHistory,
  { brokers }: SessionContext,
): boolean {
  const answering = responses.get(broker)
  if (answering === undefined || !hasAnsweredLastProbe(brokers.get(broker))) return false
  return answering.lastUnresponsive === undefined || answering.lastUnresponsive.to < since.mono
}

function announcedIn(dump: SessionDump | undefined, session: string): AnnouncedExpiry | undefined {
  const listed = dump?.sessions.get(session)
  return dump && listed && { expiresAt: listed.expiresAt, errorMs: dump.errorMs, at: dump.at, epoch: dump.epoch }
}
