/**
 * Translates log events into observations about a process, such as "its connection closed" or "it was fenced". The
 * table `rules` has one entry per event.
 */
import { isTimeout, type TimedEvent } from '../parsed-logs.ts'
import { exporterSessionTimeoutMs } from '../../../model/facts/sessions.ts'
import { hostOf, isSession, type ProcessResolver } from './processes.ts'
import { isFatalEvent } from '../../../model/facts/exit-lines.ts'
import { sameEventMs } from './timing.ts'
import { electionMs, type MemberStates } from './member-states.ts'
import type { LoggedProcess } from './types.ts'

/** What a log line says about a process. */
export type ObservationKind =
  // Logged by the process itself:
  | 'signal'
  | 'stopping'
  /** The controlled shutdown failed, and the broker stops anyway. */
  | 'handover_failed'
  | 'stopped'
  | 'starting'
  | 'started'
  | 'registered'
  | 'fatal'
  /** The process cannot reach its peers. */
  | 'alone'
  /** The process has established or resumed a ZooKeeper session. */
  | 'session'
  /** The process is leading or following in the quorum. */
  | 'serving'
  // Logged by another process:
  /** A connection to the process was closed. */
  | 'disconnected'
  /** The process did not respond in time. */
  | 'timeout'
  /** A connection to the process failed, and the line does not say whether it was closed or timed out. */
  | 'unreachable'
  /** The process's host refused a connection. */
  | 'refused'
  /** The process requested a controlled shutdown. */
  | 'leaving'
  /** The process's ZooKeeper session expired or was closed. */
  | 'expired'
  | 'closed'
  /** The controller fenced (KRaft) or removed (ZooKeeper mode) the broker. */
  | 'fenced'
  | 'removed'
  /** The quorum elected a new leader while the process still considered itself the leader. */
  | 'replaced'
  /** The controller took the broker's replicas offline. */
  | 'offline'
  | 'back'

export interface Observation {
  readonly process: LoggedProcess
  readonly kind: ObservationKind
  readonly at: number
  readonly event: TimedEvent
  /** The id of the node that wrote the line. */
  readonly by: number | undefined
  /**
   * True if the process logged this line about itself. Equal ids do not prove that, because a broker and a ZooKeeper
   * server may have the same id.
   */
  readonly isOwn: boolean
}

/** Whether the server that logged the line closed the connection itself. */
const isClosedByWriter = (reason: string): boolean => /client was shutdown|interrupted/i.test(reason)

/**
 * The process that a line is about, and what happened to it. The process may be given as a number. That number is a
 * ZooKeeper server id if the line is from ZooKeeper, and otherwise a Kafka node id.
 */
type Finding = readonly [subject: LoggedProcess | number | undefined, kind: ObservationKind]

type Rule = (
  event: TimedEvent,
  context: {
    readonly self: number | undefined
    readonly processes: ProcessResolver
    readonly states: MemberStates
    /** The error that the ZooKeeper leader logged just before this line, when it lost a follower or observer. */
    readonly learnerError: string | undefined
    /** Former controllers that were down when the broker that logged this line became the controller. */
    readonly formerControllers: readonly number[]
  },
) => readonly Finding[]

const aboutWriter =
  (kind: ObservationKind): Rule =>
  (_event, { self }) => [[self, kind]]
const peer =
  (kind: ObservationKind): Rule =>
  ({ fields }) => [[fields.peer, kind]]
const aboutSessionHolder =
  (kind: ObservationKind): Rule =>
  ({ fields: { session } }, { processes }) => [[isSession(session) ? processes.holderOf(session) : undefined, kind]]

const serves: Rule = (event, { self, states }) => [[states.gotLeader(event) ? self : undefined, 'serving']]
const leads: Rule = (event, context) => {
  const before = context.states.leaderAt(event.at)
  const isReplaced =
    before !== undefined && before !== context.self && context.states.isServing(before, event.at) === true
  return [...serves(event, context), [isReplaced ? before : undefined, 'replaced']]
}

/**
 * Attributes a fatal error to the server that logged it. If the logs do not show the server's id, it is named by its
 * file. A client's fatal error is ignored.
 */
const fatalError: Rule = (event, { self, processes }) => {
  if (!isFatalEvent(event) || processes.isByClient(event)) return []
  const role = event.component === 'zookeeper' ? 'zookeeper' : processes.kraft ? 'node' : 'broker'
  return [[self ?? { role, id: undefined, name: event.file, isNamedByFile: true }, 'fatal']]
}

/**
 * Only a timeout suggests that the logging server is cut off. A refused or reset connection shows a working network.
 */
const lostByNetwork: Rule = ({ fields: { reason = '' } }, { self }) => [[isTimeout(reason) ? self : undefined, 'alone']]

/** A broker that joins an ISR is fetching from the leader, so it is back. */
const joinedIsr: Rule = ({ fields: { isr = [], isrBefore = isr } }) =>
  isr.filter((id) => !isrBefore.includes(id)).map((id) => [id, 'back'])

const rules: Readonly<Record<string, Rule>> = {
  kafka_signal: aboutWriter('signal'),
  kafka_shutting_down: aboutWriter('stopping'),
  kafka_controlled_shutdown_begin: aboutWriter('stopping'),
  kafka_controlled_shutdown_fail: aboutWriter('handover_failed'),
  kafka_stopped: aboutWriter('stopped'),
  kafka_starting: aboutWriter('starting'),
  kraft_controller_starting: aboutWriter('starting'),
  kafka_started: aboutWriter('started'),
  kafka_fatal: fatalError,
  kafka_oom: fatalError,
  kafka_jvm_crash: fatalError,
  kafka_logdirs_all_failed: fatalError,
  kafka_broker_registered: aboutWriter('registered'),
  kafka_fetch_session_error: ({ fields: { peer: id, reason = '' } }) => [
    [isClosedByWriter(reason) ? undefined : id, 'unreachable'],
  ],
  kafka_peer_unreachable: peer('unreachable'),
  kafka_peer_timed_out: peer('timeout'),
  kafka_peer_disconnected: ({ fields }) => [[fields.peer, fields.state === 'unanswered' ? 'timeout' : 'disconnected']],
  kafka_controlled_shutdown_req: peer('leaving'),
  kafka_broker_failed: peer('removed'),
  kafka_controller_elected: (_event, { formerControllers }) => formerControllers.map((id) => [id, 'offline']),
  kafka_broker_started: peer('back'),
  kafka_replica_removed_from_isr: peer('offline'),
  kafka_partition_abandoned: peer('offline'),
  kafka_isr_expand: joinedIsr,
  kraft_broker_fenced: peer('fenced'),
  kraft_broker_unfenced: peer('back'),
  kraft_broker_seen_fenced: peer('fenced'),
  kraft_broker_seen_leaving: peer('leaving'),
  kraft_broker_seen_unfenced: peer('back'),
  kraft_controlled_shutdown_granted: peer('leaving'),
  kraft_controlled_shutdown_done: peer('leaving'),
  kraft_leader_no_quorum: aboutWriter('alone'),
  kraft_heartbeat_lost: aboutWriter('alone'),
  kraft_fetch_timeout: ({ at, fields }, { self, states }) => {
    const isAlone = self !== undefined && states.isServing(self, at + electionMs) === false
    const leader = fields.peer ?? states.leaderAt(at)
    return [
      [isAlone ? self : undefined, 'alone'],
      // Use `unreachable` and not `timeout`, because a fetch also times out if the leader's process has exited.
      [leader === self ? undefined : leader, 'unreachable'],
    ]
  },
  zkc_session_established: aboutWriter('session'),
  zkc_session_timed_out: aboutWriter('alone'),
  zkc_socket_error: lostByNetwork,
  zkc_reconnect: lostByNetwork,
  zkc_session_closed: aboutSessionHolder('closed'),
  zkc_session_expired: aboutWriter('expired'),
  zk_session_expired: aboutSessionHolder('expired'),
  zk_session_close_submitted: aboutSessionHolder('closed'),
  zk_cnxn_eof: aboutSessionHolder('disconnected'),
  zk_started: aboutWriter('starting'),
  zk_fatal: fatalError,
  zk_following: serves,
  zk_leading: serves,
  kraft_raft_follower: serves,
  kraft_raft_leader: leads,
  zk_learner_sync: peer('back'),
  zk_notification: ({ fields }, { self }) => [[fields.peer === self ? undefined : fields.peer, 'back']],
  zk_sendworker_left: peer('disconnected'),
  zk_recvworker_interrupts: peer('disconnected'),
  zk_peer_unreachable: ({ fields: { peer: id, reason = '' } }) => [
    [id, isTimeout(reason) ? 'timeout' : /refused/i.test(reason) ? 'refused' : 'unreachable'],
  ],
  zk_learner_goodbye: ({ fields: { peer: id, address = '' } }, { processes, learnerError }) => {
    const kind = learnerError === undefined ? 'unreachable' : isTimeout(learnerError) ? 'timeout' : 'disconnected'
    const unknown: LoggedProcess = { role: 'zookeeper', id: undefined, name: hostOf(address) }
    return [[id ?? processes.serverAt(address) ?? (address === '' ? undefined : unknown), kind]]
  },
  // If the leader resigns while the other servers have a leader, it was cut off.
  zk_leader_shutdown: ({ at }, { self, states }) => {
    const isCut = self !== undefined && (states.isIsolated(self, at) || states.isOnlyLogAndAlone(self, at))
    return [[isCut ? self : undefined, 'alone']]
  },
  // A follower normally loses its leader because the leader failed. But if the other servers have a leader afterwards
  // and this follower does not, the follower itself was cut off.
  zk_follower_lost_leader: ({ at, fields: { reason = '' } }, { self, states }) => {
    if (
      self !== undefined &&
      (states.isIsolated(self, at) || (isTimeout(reason) && states.isOnlyLogAndAlone(self, at)))
    )
      return [[self, 'alone']]
    const leader = states.leaderAt(at)
    return [[leader === self ? undefined : leader, isTimeout(reason) ? 'timeout' : 'disconnected']]
  },
}

/** Recognizes the exporter's ZooKeeper sessions by their timeout. Their expiry says nothing about the cluster. */
const isExporterSession = ({ event, fields: { durationMs } }: TimedEvent): boolean =>
  (event === 'zk_session_created' || event === 'zk_session_expired') && durationMs === exporterSessionTimeoutMs

const sessionEnds: ReadonlySet<string> = new Set(['zk_session_expired', 'zk_session_close_submitted'])
/**
 * A session may end a second time in the logs. If that happens more than this long after its expiry, the session had
 * stayed alive: the expiry came from a ZooKeeper leader that was cut off.
 */
const endsAgainMs = 5000

/** Finds the lines in which a cut-off ZooKeeper leader expired sessions that in fact stayed alive. */
function voidExpiriesIn(
  events: readonly TimedEvent[],
  processes: ProcessResolver,
  states: MemberStates,
): ReadonlySet<TimedEvent> {
  const ends = Map.groupBy(
    events.filter(({ event }) => sessionEnds.has(event)),
    ({ fields }) => fields.session,
  )
  const isByReplacedLeader = (event: TimedEvent): boolean => {
    const [leader, writer] = [states.leaderAt(event.at), processes.writerOf(event)]
    return leader !== undefined && writer !== undefined && leader !== writer
  }
  const found = new Set<TimedEvent>()
  for (const lines of ends.values()) {
    // ZooKeeper carries out an expiry with a closeSession request, so treat a request right after an expiry as part of
    // it. Any other closeSession request comes from the client.
    const expiredAt = new Map<string, number>()
    const ofExpiries = new Set<TimedEvent>()
    for (const line of lines) {
      if (line.event === 'zk_session_expired') expiredAt.set(line.file, line.at)
      const at = expiredAt.get(line.file)
      if (at !== undefined && line.at - at <= endsAgainMs) ofExpiries.add(line)
    }
    // Find the session's last end, but skip expiries that a former leader logged. After a pause, a former leader
    // expires sessions that have already ended, which does not mean that they had stayed alive.
    const last = lines.findLast((line) => !ofExpiries.has(line) || !isByReplacedLeader(line))
    if (last === undefined) continue
    for (const line of ofExpiries) if (last.at > line.at + endsAgainMs) found.add(line)
  }
  return found
}

const connectionKinds: ReadonlySet<ObservationKind> = new Set(['disconnected', 'timeout', 'unreachable', 'refused'])

/**
 * For each controller election, finds the former controllers that were down at that time. No log line reports a
 * controller's own failure. But the new controller logs each broker that starts after the election. If a former
 * controller starts then, it must have been down during the election.
 */
function formerControllersIn(
  events: readonly TimedEvent[],
  processes: ProcessResolver,
): ReadonlyMap<TimedEvent, readonly number[]> {
  const gone = new Map<TimedEvent, number[]>()
  const former = new Set<number>()
  let elected: TimedEvent | undefined
  let known = new Set<number>()
  for (const event of events) {
    const { peer } = event.fields
    const self = processes.writerOf(event)
    if (event.event === 'kafka_controller_elected' && self !== undefined) {
      elected = event
      known = new Set([self])
      former.add(self)
    } else if (elected !== undefined && peer !== undefined && self === processes.writerOf(elected)) {
      if (event.event !== 'kafka_broker_started' && event.event !== 'kafka_broker_failed') continue
      if (event.event === 'kafka_broker_started' && former.has(peer) && !known.has(peer))
        gone.getOrInsert(elected, []).push(peer)
      known.add(peer)
    }
  }
  return gone
}

/** Returns the observations in time order. Ignores a cut-off quorum member's errors about reaching its peers. */
export function observationsIn(
  events: readonly TimedEvent[],
  processes: ProcessResolver,
  states: MemberStates,
): Observation[] {
  const observations: Observation[] = []
  const gone = formerControllersIn(events, processes)
  const exporterSessions = new Set(events.filter(isExporterSession).map(({ fields }) => fields.session))
  const voidExpiries = voidExpiriesIn(events, processes, states)
  const learnerErrors = new Map<string, { readonly at: number; readonly reason: string }>()
  for (const event of events) {
    const self = processes.writerOf(event)
    if (event.event === 'zk_learner_handler_error') {
      learnerErrors.set(event.file, { at: event.at, reason: event.fields.reason ?? '' })
    }
    const error = learnerErrors.get(event.file)
    const rule = rules[event.event]
    if (rule === undefined || (event.fields.session !== undefined && exporterSessions.has(event.fields.session)))
      continue
    if (voidExpiries.has(event)) continue
    const findings = rule(event, {
      self,
      processes,
      states,
      formerControllers: gone.get(event) ?? [],
      learnerError: error !== undefined && event.at - error.at <= sameEventMs ? error.reason : undefined,
    })
    for (const [subject, kind] of findings) {
      if (subject === undefined) continue
      const process = typeof subject === 'number' ? processes.inLine(event, subject) : subject
      const observation = { process, kind, at: event.at, event, by: self, isOwn: isWriter(process, event, self) }
      if (isCredible(observation, states)) observations.push(observation)
    }
  }
  return observations
}

/**
 * Events that report a connection problem with a peer. The peer may be healthy, because a process also logs them when
 * it is cut off itself. Session expiries and controller decisions are not in this set.
 */
export const connectionEvents: ReadonlySet<string> = new Set([
  'kafka_fetch_session_error',
  'kafka_peer_unreachable',
  'kafka_peer_timed_out',
  'kafka_peer_disconnected',
  'kraft_fetch_timeout',
  'zk_follower_lost_leader',
  'zk_learner_goodbye',
  'zk_peer_unreachable',
  'zk_sendworker_left',
  'zk_recvworker_interrupts',
])

const isWriter = ({ role, id }: LoggedProcess, event: TimedEvent, writer: number | undefined): boolean =>
  id !== undefined && id === writer && (role === 'zookeeper') === (event.component === 'zookeeper')

function isCredible({ kind, event, at, by, isOwn }: Observation, states: MemberStates): boolean {
  // Ignore a node's failed connections to itself. In combined mode a broker connects to the controller in its own
  // process.
  if (isOwn) return !connectionKinds.has(kind)
  if (by === undefined || !connectionEvents.has(event.event)) return true
  return !states.isIsolated(by, at) && !states.isOnlyLogAndAlone(by, at)
}
