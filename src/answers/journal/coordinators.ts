/**
 * Journal entries about cluster coordination: ZooKeeper servers, KRaft controllers, quorums, elections and broker
 * sessions.
 */
import type { Failure, FailureReason } from '../../model/helpers/result.ts'
import type { State } from '../../engine/store.ts'
import {
  electionWindowMs,
  seemsAvailable,
  type QuorumKind,
  type QuorumVerdict,
} from '../../engine/subjects/quorum/quorum.ts'
import { isUnstable } from '../../engine/questions/quorum/instability.ts'
import { entry, type Entry } from './kinds.ts'
import { faultOrEnd, type LoggedState } from './logged-state.ts'
import { haveElectionsResumed, doQuorumServersAgree, wouldShowLostVoter } from '../../engine/tracking/fault-ends.ts'
import { decidesFailover } from '../../engine/subjects/quorum/metadata-mode.ts'
import { controllerDispute, stalledElections } from '../../engine/questions/servers/active-controller.ts'
import { combinedVoters, controllerIdAt } from '../../engine/questions/servers/controllers.ts'
import { quorumServers } from '../../engine/questions/servers/quorum-servers.ts'
import { newSessionEnds } from '../../engine/tracking/transitions.ts'
import { countFailingWrites } from '../../engine/questions/partitions/affected.ts'

/** A dead host may alternate between these failure reasons for days, so a change between them is not logged. */
const unresponsiveReasons: readonly FailureReason[] = ['timeout', 'no_route', 'hung']

/**
 * Journal entries for ZooKeeper servers and KRaft controllers that are unreachable or refuse to report their state. If
 * an address or a CA certificate is misconfigured, such an entry is the only sign of the mistake.
 */
export function coordinatorEntries(state: State, logged: LoggedState): readonly Entry[] {
  return [
    ...quorumServers(state, 'zookeeper').flatMap(({ id, state: reach, role, failure }) => {
      const isProbed = role !== undefined || failure !== undefined
      return isProbed
        ? serverEntry(logged, reach === 'down' ? 'zookeeper_silent' : 'zookeeper_refuses', id, failure)
        : []
    }),
    // Skip the controllers that are down: neither `controller_refuses` nor `controller_answers` is true of them.
    ...quorumServers(state, 'kraft')
      .filter((server) => server.state !== 'down')
      .flatMap(({ id, state: reach, failure }) =>
        serverEntry(logged, 'controller_refuses', id, reach === 'unknown' ? failure : undefined).map((found) => ({
          ...found,
          pageFields: { address: controllerIdAt(state, id) ?? id },
        })),
      ),
  ]
}

function serverEntry(
  logged: LoggedState,
  problem: 'zookeeper_silent' | 'zookeeper_refuses' | 'controller_refuses',
  address: string,
  failure: Failure | undefined,
): readonly Entry[] {
  const reasonKey =
    failure && (unresponsiveReasons.includes(failure.reason) ? 'silent' : `${failure.reason} ${problem}`)
  if (!logged.hasChanged(address, reasonKey ?? '')) return []
  if (failure !== undefined) return [entry(problem, { address, reason: failure.reason, detail: failure.detail })]
  return [entry(problem === 'controller_refuses' ? 'controller_answers' : 'zookeeper_answers', { address })]
}

/** Changes in a ZooKeeper or KRaft quorum: its availability, failure margin, leader and voters. */
export function quorumEntries(state: State, logged: LoggedState): readonly Entry[] {
  const { judgement } = state
  const entries = [...judgement.quorums]
    .flatMap(([kind, verdict]) => [
      ...availabilityEntries(state, logged, kind, verdict),
      ...leadershipEntries(state, logged, kind, verdict),
    ])
    .map((found) => withBrokerNames(state, found))
  const disputed = judgement.disagreements.get('quorum')
  if (disputed === undefined || !logged.hasChanged('disputed', faultOrEnd(disputed > 0, doQuorumServersAgree(state))))
    return entries
  return [...entries, entry(disputed > 0 ? 'quorum_disputed' : 'quorum_agreed', { facts: disputed })]
}

/** Calls KRaft voters brokers if they are combined nodes, as the rest of the page does. */
function withBrokerNames({ judgement }: State, found: Entry): Entry {
  const { kind, leader, voters } = found.fields
  if (kind !== 'kraft' || (found.kind !== 'quorum_leader' && found.kind !== 'voters_absent')) return found
  const ids = String(leader ?? voters).split(',')
  return ids.every((id) => judgement.brokers.has(Number(id))) ? { ...found, pageFields: { noun: 'broker' } } : found
}

function quorumLossKind(state: State, kind: QuorumKind) {
  if (!decidesFailover(state, kind)) return 'quorum_lost_not_needed'
  const { reachable, health } = state.judgement
  // In KRaft's combined mode, a lost quorum means that most brokers are down. So do not log that Kafka still serves,
  // even if the probes have not failed yet.
  const mayServe = reachable === true && health !== undefined && combinedVoters(state) === undefined
  return mayServe && countFailingWrites(state) === 0 ? 'quorum_lost_kafka_serves' : 'quorum_lost'
}

function availabilityEntries(
  state: State,
  logged: LoggedState,
  kind: QuorumKind,
  verdict: QuorumVerdict,
): readonly Entry[] {
  const { leader, absent } = verdict
  const available = seemsAvailable(verdict)
  const fields = votersOf(kind, verdict)
  const pageFields = { countedBy: verdict.isCountedByProbes === true ? 'probes' : 'leader' }
  const entries: Entry[] = []
  if (logged.hasChanged(`${kind} lost`, available === undefined ? undefined : !available)) {
    entries.push({ ...entry(available === true ? 'quorum_back' : quorumLossKind(state, kind), fields), pageFields })
  }
  const hasMargin = hasMarginNow(verdict)
  const isWarningOver = hasMargin === true && (available === false || wouldShowLostVoter(state, kind))
  if (
    logged.hasChanged(`${kind} without margin`, faultOrEnd(hasMargin === false, isWarningOver)) &&
    available === true
  ) {
    entries.push({ ...entry(hasMargin === true ? 'quorum_with_margin' : 'quorum_without_margin', fields), pageFields })
  }
  // Log the list of absent voters only for KRaft, where the leader reports which voters are fetching. In ZooKeeper
  // mode, each absent server gets its own entry instead.
  const voters = kind === 'kraft' && available === true && leader !== undefined ? absent.join() : undefined
  if (logged.hasChanged(`${kind} absent`, voters) && voters) entries.push(entry('voters_absent', { kind, voters }))
  return entries
}

function leadershipEntries(
  state: State,
  logged: LoggedState,
  kind: QuorumKind,
  { leader, epoch, recentElections }: QuorumVerdict,
): readonly Entry[] {
  const entries: Entry[] = []
  // Hysteresis: an unstable quorum is logged as stable again only after `electionWindowMs` without an election. A
  // quorum without a known leader shows no elections either, and is not stable.
  const wasUnstable = logged.last(`${kind} unstable`) === true
  const keepsElecting = isUnstable(state, kind) || (wasUnstable && recentElections > 0)
  if (logged.hasChanged(`${kind} unstable`, faultOrEnd(keepsElecting, leader !== undefined))) {
    const elections = { kind, elections: recentElections, minutes: electionWindowMs / 60_000 }
    entries.push(keepsElecting ? entry('quorum_restless', elections) : entry('quorum_settled', { kind }))
  }
  if (leader !== undefined && logged.hasChanged(`${kind} term`, String(epoch ?? leader))) {
    entries.push(entry('quorum_leader', { kind, leader, ...(epoch !== undefined && { epoch }) }))
  }
  return entries
}

/**
 * Whether the quorum can lose another voter.
 *
 * Returns undefined if the margin is unknown. Also returns undefined for one or two voters, which never have a margin.
 *
 * Returns true while the quorum is lost, in order to reset the "no margin" warning. The warning is then logged again if
 * the quorum recovers without a margin.
 */
function hasMarginNow(verdict: QuorumVerdict): boolean | undefined {
  const { failureMargin, configuredVoters, majority } = verdict
  const available = seemsAvailable(verdict)
  if (available === false) return true
  const canHaveOne = configuredVoters !== undefined && majority !== undefined && configuredVoters > majority
  return available === true && failureMargin !== undefined && canHaveOne ? failureMargin > 0 : undefined
}

function votersOf(kind: QuorumKind, { servingVoters, configuredVoters, majority }: QuorumVerdict) {
  return {
    kind,
    ...(servingVoters !== undefined && { serving: servingVoters }),
    ...(configuredVoters !== undefined && { voters: configuredVoters }),
    ...(majority !== undefined && { majority }),
  }
}

/**
 * Overdue leader elections, and disagreement between ZooKeeper and the brokers about which broker is the controller.
 */
export function electionEntries(state: State, logged: LoggedState): readonly Entry[] {
  const entries: Entry[] = []
  const stalled = stalledElections(state)
  if (logged.hasChanged('stalled', faultOrEnd(stalled?.cause, haveElectionsResumed(state)))) {
    const kind = stalled?.cause === 'cut_off' ? 'brokers_cut_off' : 'no_elections'
    entries.push(stalled === undefined ? entry('elections_again', {}) : entry(kind, { partitions: stalled.partitions }))
  }
  const differs = controllerDispute(state)
  if (differs === undefined) return entries
  const key = differs === 'agreed' ? '' : `${differs.byBrokers} ${differs.inZookeeper}`
  if (!logged.hasChanged('controllers', key)) return entries
  if (differs === 'agreed') return [...entries, entry('controllers_agree', {})]
  const { byBrokers: brokers, inZookeeper: zookeeper } = differs
  const remedy = 'if this persists for a minute, follow the steps on the status page'
  const fields = zookeeper < 0 ? { brokers, zookeeper } : { brokers, zookeeper, remedy }
  return [...entries, entry('controllers_differ', fields)]
}

/** Brokers' ZooKeeper sessions that have expired, were closed, or are about to expire. */
export function sessionEntries(before: State, after: State, logged: LoggedState): readonly Entry[] {
  const expiring = [...after.judgement.sessions].flatMap(([broker, { session, isRunningOut, expiry }]) => {
    if (!logged.hasChanged(`session of ${broker}`, isRunningOut && expiry && session)) return []
    return isRunningOut && expiry
      ? [entry('session_runs_out', { broker, session, ends_at: dateText(expiry.at), basis: expiry.basis })]
      : []
  })
  return [...endEntries(before, after), ...expiring]
}

function endEntries(before: State, after: State): readonly Entry[] {
  return newSessionEnds(before, after).map(({ broker, session, kind, at, announced }) => {
    const announcedFor = announced && { announced_for: dateText(announced.expiresAt) }
    const fields = { broker, session, ended_at: dateText(at.wall), ...announcedFor }
    return entry(`session_${kind}`, fields)
  })
}

/** Returns 'unknown' for a time outside the range of a Date. Such a time can come from another machine's clock. */
function dateText(wallMs: number): string {
  const date = new Date(wallMs)
  return Number.isNaN(date.getTime()) ? 'unknown' : date.toISOString()
}
