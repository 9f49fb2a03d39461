/**
 * Decides what is happening to the session of an unresponsive broker. The session may be about to expire, the broker
 * may still renew it, or a new process may be starting. From this, the exporter advises the operator to wait or to
 * start the broker.
 */
import { configuredSessionTimeoutMs } from '../../../model/facts/configs.ts'
import { maxDefaultTimeoutMs } from '../../../model/facts/sessions.ts'
import type { Instant } from '../../../model/time/instant.ts'
import type { View } from '../../../model/view.ts'
import { maxElectionMs, seemsAvailable, type QuorumKind, type QuorumVerdicts } from '../quorum/quorum.ts'
import type { Quorums } from '../quorum/metadata-mode.ts'
import type { OverdueElections } from '../quorum/overdue-elections.ts'
import { metadataFetchOf } from './fetches.ts'
import { hasJustHandedOver, type Handovers } from './handovers.ts'
import { lastResponseAt } from './responses.ts'
import { kraftTimeoutMs, lateExpiryMs, zookeeperTimeoutMs } from './session-timeout.ts'
import { isPortClosed, downReasonOf, type BrokerVerdicts } from './brokers.ts'
import type { ServerExit } from './exit-causes.ts'
import type { RunningUnreachableHistory } from './running-unreachable.ts'
import type { LiveSessions } from './live-sessions.ts'
import { hasNoSession, type SessionHistory } from './sessions.ts'
import type { Deregistrations } from '../partitions/elr.ts'

/** The state of the session of a broker that does not respond. Empty once the session has expired or is fenced. */
export interface SessionState {
  /** Seconds until the session expires and other brokers take over the partitions. Absent if not known. */
  readonly expiresInSeconds?: number
  /**
   * Set while a restarted broker would exit with NodeExists: the expected seconds until it can start, at least 1. Never
   * set in KRaft mode, where a restarted broker waits instead of exiting.
   */
  readonly startBlockedSeconds?: number
  /**
   * The broker still renews its session, so its process is alive. Either the exporter's network path to the broker is
   * broken, or the broker's listener hangs.
   */
  readonly sessionAlive?: true
  /**
   * A KRaft broker fetches no metadata, but has not been fenced in time. Either its disk hangs and it still sends
   * heartbeats, or it is down and the controller does not work. A closed port rules out the hung disk.
   */
  readonly isFencingOverdue?: true
  /**
   * The broker's open port, its session or its vote in the quorum belongs to a restarted process.
   * server-lifecycle/lifecycle.ts decides what to expect of that process.
   */
  readonly hasNewProcess?: true
  /**
   * The process is shutting down. With ZooKeeper, the broker has handed over its partitions and closes its logs. With
   * KRaft, the broker of a combined node has shut down, and its controller still runs.
   */
  readonly isStopping?: true
  /** The time (`mono` ms) at which the new process began to accept connections, if it has begun. */
  readonly listensSince?: number
}

/** The evidence for the state of a session. Times are `mono` ms. */
export interface SessionEvidence {
  readonly at: Instant
  readonly view: View
  readonly mode: QuorumKind | undefined
  readonly brokers: BrokerVerdicts
  readonly exitCauses: ReadonlyMap<number, ServerExit>
  readonly runningUnreachable: RunningUnreachableHistory
  readonly deregistrations: Deregistrations
  readonly handovers: Handovers
  readonly liveSessions: LiveSessions
  readonly sessionHistory: SessionHistory
  readonly quorums: QuorumVerdicts
  readonly kraft: Quorums['kraft']
  readonly quorumChangedAt: number
  readonly quorumLostAt: number | undefined
  readonly elections: OverdueElections
  /** When the first topology was requested. */
  readonly watchedSince: number | undefined
}

/** If a broker still has its session this long after the session should have timed out, the broker is alive. */
const certainlyAliveMs = 20_000
/** A session that first appears this long after the broker's last response belongs to a new process. */
const restartMs = 5_000
/**
 * How much later than expected ZooKeeper may report the expiry of a dead broker's session. The expected time is one
 * session timeout after the broker's last response. The difference has three causes:
 * - The leader rounds up to a tick.
 * - Followers report their clients' heartbeats late.
 * - The times of the probe and of `dump` are inexact.
 */
const expirySlackMs = 6_000

/**
 * How much later than its session timeout a KRaft broker may be seen as fenced. The controller looks for expired
 * sessions about once a second, and brokers learn of the result soon after.
 */
const fencingSlackMs = 6_000

export function judgeSessionState(evidence: SessionEvidence, id: number): SessionState {
  const { mode, brokers, exitCauses } = evidence
  const verdict = brokers.get(id)
  if (verdict?.state !== 'down') return {}
  // If another process has taken the broker's port, accepted connections do not mean that the broker is starting.
  const isPortTaken = exitCauses.get(id)?.cause === 'port_taken'
  if (verdict.startingSince !== undefined && !isPortTaken) {
    return { hasNewProcess: true, listensSince: verdict.startingSince }
  }
  const unresponsiveMs = unrenewedForMs(evidence, id)
  return mode === 'kraft'
    ? kraftSessionState(evidence, id, unresponsiveMs)
    : zookeeperSessionState(evidence, id, unresponsiveMs)
}

/** The time since the latest event that may have renewed the broker's session. With KRaft, 0 before the first topology. */
function unrenewedForMs(evidence: SessionEvidence, id: number): number {
  const { at, mode, kraft, sessionHistory, runningUnreachable, quorumLostAt } = evidence
  const { watchedSince = mode === 'kraft' ? at.mono : -Infinity } = evidence
  // A quorum election restarts the timeout of every session, including that of a dead broker.
  const electedAt = mode === 'kraft' ? kraft?.elections.recent.at(-1)?.at : zookeeperElectedAt(evidence, id)
  const renewals = [
    electedAt,
    quorumLostAt,
    lastResponseAt(sessionHistory.responses, id),
    runningUnreachable.aliveAt.get(id),
  ].filter((time) => time !== undefined)
  return at.mono - Math.max(watchedSince, ...renewals)
}

/**
 * The latest time at which ZooKeeper may have held an election. If ZooKeeper is not watched, that is the exporter's
 * start. Returns undefined for a broker that had exited before a short restart of the exporter, so that the wait counts
 * from the broker's saved last response.
 */
function zookeeperElectedAt({ quorums, sessionHistory }: SessionEvidence, id: number): number | undefined {
  const goesOn = !quorums.has('zookeeper') && sessionHistory.exitedBeforeStart?.has(id) === true
  return goesOn ? undefined : sessionHistory.changedAt
}

function kraftSessionState(evidence: SessionEvidence, id: number, unresponsiveMs: number): SessionState {
  const { at, view, quorums, deregistrations, quorumLostAt } = evidence
  const isListed = view.topology?.value.brokers.some((broker) => broker.id === id) === true
  if (!isListed) return isControllerOnly(evidence, id) ? startingOrStopping(evidence, id) : {}
  const isElecting = isElectingController(evidence)
  const canSessionExpire = seemsAvailable(quorums.get('kraft')) === true || isElecting
  if (!canSessionExpire) return {}
  // A broker that has just registered again has a new process, because Kafka lists a broker again only after unfencing
  // it. Check this first: the list of fenced brokers is polled later, and may lag behind.
  const relistedAt = deregistrations.relistedAt.get(id)
  if (relistedAt !== undefined && at.mono - relistedAt < certainlyAliveMs) return { hasNewProcess: true }
  if (view.quorum?.value.fenced?.has(id) === true) return {}
  const timeoutMs = kraftTimeoutMs(view.configs?.value)
  // During an election the full timeout is left, because the next quorum leader restarts every broker's timeout.
  const leftMs = isElecting ? timeoutMs : timeoutMs - unresponsiveMs
  // How long fencing was overdue when the last Metadata request was sent. The broker may never be fenced, because a
  // broker whose request threads are deadlocked still sends heartbeats.
  const overdueMs = -leftMs - (at.mono - view.topology.at.mono)
  const reason = downReasonOf(evidence, id)
  const hasStopped = hasStoppedFetching(evidence, id)
  if (overdueMs > fencingSlackMs) {
    // A session that outlasts its timeout proves that the broker sends heartbeats only if the controller works.
    if (reason === 'hung' && evidence.elections.stalled === undefined) return { sessionAlive: true }
    if (hasStopped) return { isFencingOverdue: true }
  }
  if (leftMs < -certainlyAliveMs) return hasStopped ? {} : { sessionAlive: true }
  const isTimeoutStartKnown = quorumLostAt !== undefined || wasFailureSeen(evidence, id)
  return isTimeoutStartKnown ? { expiresInSeconds: secondsOf(leftMs) } : {}
}

/**
 * Whether the broker has stopped fetching the metadata log. The second test covers a broker that stopped before the
 * last election or more than five minutes ago, for which the quorum has no fetch time.
 */
function hasStoppedFetching({ view, elections: { alive, isQuorumOfCluster } }: SessionEvidence, id: number): boolean {
  return metadataFetchOf(view, id) === 'stopped' || (isQuorumOfCluster && alive?.has(id) === false)
}

/**
 * Whether the exporter saw the broker stop responding, and so knows when its timeout began. A broker that was already
 * unresponsive when the exporter started may have been so for hours, while it kept its session.
 */
function wasFailureSeen({ at, sessionHistory, watchedSince = at.mono }: SessionEvidence, id: number): boolean {
  const answeredAt = lastResponseAt(sessionHistory.responses, id) ?? -Infinity
  return watchedSince - answeredAt < restartMs
}

/**
 * Whether a combined node runs only its controller: the node takes part in the quorum, but its broker port is closed.
 * That port is closed whenever a KRaft broker is not registered.
 */
function isControllerOnly(evidence: SessionEvidence, id: number): boolean {
  const { quorums, kraft } = evidence
  const quorum = quorums.get('kraft')
  const isVoter = kraft?.voters?.includes(id) === true
  const isFetching = quorum?.absent.includes(String(id)) !== true || quorum.lagging?.includes(String(id)) === true
  const isVoting = isVoter && seemsAvailable(quorum) === true && isFetching
  return isVoting && isPortClosed(downReasonOf(evidence, id))
}

function startingOrStopping({ sessionHistory }: SessionEvidence, id: number): SessionState {
  return sessionHistory.stillFetching.has(id) ? { isStopping: true } : { hasNewProcess: true }
}

function isElectingController({ at, quorums, kraft, quorumChangedAt }: SessionEvidence): boolean {
  const isUndecided = seemsAvailable(quorums.get('kraft')) === undefined
  const hadLeader = kraft?.newest !== undefined
  return isUndecided && hadLeader && at.mono - quorumChangedAt < maxElectionMs
}

/**
 * The session state in ZooKeeper mode. A broker's start is blocked for as long as its znode exists, even past the
 * expected expiry time, which is used only for the countdown.
 */
function zookeeperSessionState(evidence: SessionEvidence, id: number, unresponsiveMs: number): SessionState {
  const { at, view, liveSessions } = evidence
  if (hasLeftSince(evidence, id)) return {}
  const session = liveSessions.get(id)
  const { expiry, isRunningOut = false } = session ?? {}
  const timeoutMs = zookeeperTimeoutMs(session?.timeoutMs, view.configs?.value, id)
  const leftMs = expiry === undefined ? timeoutMs + lateExpiryMs - unresponsiveMs : expiry.at - at.wall
  if (session === undefined) {
    if (leftMs <= 0 || !mayBeRegistered(evidence, id)) return {}
  } else {
    const extendedByMs = unresponsiveMs + leftMs - timeoutMs
    const isExtended = expiry?.basis === 'dump' && !isRunningOut && extendedByMs > expirySlackMs
    const isRenewed = isExtended && unresponsiveMs > (timeoutMs * 2) / 3
    const isTimeoutKnown = expiry !== undefined || configuredSessionTimeoutMs(view.configs?.value, id) !== undefined
    const longestMs = isTimeoutKnown ? timeoutMs : Math.max(timeoutMs, maxDefaultTimeoutMs)
    // Without an expiry time, ZooKeeper's leader is unknown, and an unobserved election may have restarted the timeout.
    // So count only the time for which the exporter's own connection has lasted.
    const connectedMs =
      expiry === undefined ? at.mono - (evidence.sessionHistory.connected?.since ?? at.mono) : Infinity
    if (isRenewed || Math.min(unresponsiveMs, connectedMs) > longestMs + certainlyAliveMs) return { sessionAlive: true }
    if (!isRunningOut && isNewProcess(evidence, id)) return { hasNewProcess: true }
  }
  const isRefused = isPortClosed(downReasonOf(evidence, id))
  const blocked = isRefused ? { startBlockedSeconds: Math.max(1, secondsOf(leftMs)) } : {}
  // A broker that shuts down will close its session, so there is no expiry to count down to. But the broker still
  // cannot start again until that session has ended.
  if (!isRunningOut && isShuttingDown(evidence, id)) return { isStopping: true, ...blocked }
  // Show a countdown only with evidence that the broker has failed, because ZooKeeper also reports an expiry time for a
  // session that is being renewed.
  const isExpiring = expiry !== undefined && (isRefused || isRunningOut || wasFailureSeen(evidence, id))
  return isExpiring ? { expiresInSeconds: secondsOf(leftMs), ...blocked } : blocked
}

/**
 * Whether a broker may still be registered while its znode cannot be read, as in the first seconds after ZooKeeper has
 * regained its quorum.
 */
function mayBeRegistered({ at, view, sessionHistory }: SessionEvidence, id: number): boolean {
  const isMissing =
    view.znodes?.value.brokers !== undefined || sessionHistory.brokers.get(id)?.missingSince !== undefined
  if (isMissing || hasNoSession(sessionHistory, id, at)) return false
  return (view.topology?.value ?? view.lastTopology)?.brokers.some((broker) => broker.id === id) === true
}

function isShuttingDown(evidence: SessionEvidence, id: number): boolean {
  const answeredAt = lastResponseAt(evidence.sessionHistory.responses, id)
  return isPortClosed(downReasonOf(evidence, id)) && hasJustHandedOver(evidence.handovers, id, answeredAt)
}

/**
 * Whether the broker's session belongs to a restarted process. True if the session first appeared after the broker's
 * last response. Sessions that already existed when the exporter first read them are excluded.
 */
function isNewProcess({ sessionHistory: sessions }: SessionEvidence, id: number): boolean {
  const foundAt = sessions.brokers.get(id)?.foundAt
  if (foundAt === undefined || sessions.firstAt === undefined || foundAt <= sessions.firstAt) return false
  const answeredAt = lastResponseAt(sessions.responses, id)
  return answeredAt === undefined || foundAt - answeredAt > restartMs
}

/**
 * Whether Kafka stopped listing the broker after its session was last seen. Sessions are polled less often than
 * metadata, so the session of a cleanly stopped broker can still look alive.
 */
function hasLeftSince({ sessionHistory, view: { topology } }: SessionEvidence, id: number): boolean {
  const seenAt = sessionHistory.brokers.get(id)?.seenAt.mono
  if (seenAt === undefined || topology === undefined) return false
  return topology.at.mono > seenAt && !topology.value.brokers.some((broker) => broker.id === id)
}

function secondsOf(ms: number): number {
  return Math.max(0, Math.ceil(ms / 1_000))
}
