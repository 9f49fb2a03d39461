/**
 * Decides what is happening to the session of an unresponsive broker. The session may be about to expire, the broker
 * may still renew it, or a new process may be starting. From this, the exporter advises the operator to wait or to
 * start the broker.
 */
import { maxElectionMs, seemsAvailable } from '../quorum/quorum.ts'
import { isPortClosed, downReasonOf, type Situation } from '../../situation.ts'
import { hasJustHandedOver } from './handovers.ts'
import { lastResponseAt } from './responses.ts'
import { kraftTimeoutMs, zookeeperTimeoutMs } from './session-timeout.ts'
import type { BrokerEvidence } from './standing.ts'

/** The state of the session of a broker that does not respond. Empty once the session has expired or is fenced. */
export interface SessionState {
  /** Seconds until the session expires and other brokers take over the partitions. Absent if not known. */
  readonly expiresInSeconds?: number
  /** Seconds during which a restarted broker would exit with NodeExists. In KRaft mode it waits instead of exiting. */
  readonly startBlockedSeconds?: number
  /**
   * The broker still renews its session, so its process is alive. Either the exporter's network path to the broker is
   * broken, or the broker's listener hangs.
   */
  readonly sessionAlive?: true
  /** The broker was restarted but does not respond yet. Loading its logs may take many minutes. */
  readonly isStarting?: true
  /**
   * The process is shutting down. With ZooKeeper, the broker has handed over its partitions and closes its logs. With
   * KRaft, the broker of a combined node has shut down, and its controller still runs.
   */
  readonly isStopping?: true
  /**
   * How long the new process has been accepting connections. undefined if the start was detected only from the broker's
   * session.
   */
  readonly startingForMs?: number
}

/** Most brokers start within this time, even after a crash. A slower broker may have a lot of data, or may be stuck. */
export const slowStartMs = 300_000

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

/** The KRaft controller looks for expired sessions about once a second, and brokers learn of the result soon after. */
const fencingSlackMs = 6_000

export function sessionStateOf({ judgement }: Pick<Situation, 'judgement'>, id: number): SessionState {
  return judgement.brokers.get(id)?.session ?? {}
}

/** Whether ZooKeeper was seen without a session of this broker, and nothing shows that the broker has run since. */
export function hasNoSession({ at, history: { sessions } }: Situation, id: number): boolean {
  if (sessions.knownFrom === undefined || sessions.brokers.has(id)) return false
  const ends = sessions.ends.newest.filter(({ broker }) => broker === id)
  const answeredAt = lastResponseAt(sessions.responseTimes, id) ?? -Infinity
  // The state file has the last response, but not the end of a session. The first list of sessions then shows it.
  const firstListAt = at.mono - (at.wall - sessions.knownFrom)
  return firstListAt > answeredAt || ends.some((end) => end.at.mono > answeredAt)
}

export function judgeSessionState(evidence: BrokerEvidence, id: number): SessionState {
  const { at, judgement, history } = evidence
  const verdict = judgement.brokers.get(id)
  if (verdict?.state !== 'down') return {}
  // If another process has taken the broker's port, accepted connections do not mean that the broker is starting.
  const isPortTaken = judgement.exitCauses.get(id)?.cause === 'port_taken'
  if (verdict.startingSince !== undefined && !isPortTaken) {
    return { isStarting: true, startingForMs: at.mono - verdict.startingSince }
  }
  const silentMs = unrenewedForMs(evidence, id)
  return history.mode === 'kraft'
    ? kraftSessionState(evidence, id, silentMs)
    : zookeeperSessionState(evidence, id, silentMs)
}

/** The time since the latest event that may have renewed the broker's session. It is 0 before the first topology. */
function unrenewedForMs({ at, history }: BrokerEvidence, id: number): number {
  // A quorum election restarts the timeout of every session, including that of a dead broker.
  const electedAt =
    history.mode === 'kraft' ? history.quorums.kraft?.elections.recent.at(-1)?.at : history.sessions.changedAt
  const watchedSince = history.topologyAt?.first ?? at.mono
  const renewals = [
    electedAt,
    lastResponseAt(history.sessions.responseTimes, id),
    history.unseen.aliveAt.get(id),
  ].filter((time) => time !== undefined)
  return at.mono - Math.max(watchedSince, ...renewals)
}

function kraftSessionState(evidence: BrokerEvidence, id: number, silentMs: number): SessionState {
  const { at, judgement, history, view } = evidence
  const isListed = view.topology?.value.brokers.some((broker) => broker.id === id) === true
  if (!isListed) return isControllerOnly(evidence, id) ? startingOrStopping(evidence, id) : {}
  const isElecting = isElectingController(evidence)
  const canSessionExpire = seemsAvailable(judgement.quorums.get('kraft')) === true || isElecting
  if (!canSessionExpire) return {}
  // Kafka lists a broker again only after unfencing it. The list of fenced brokers is polled later, and may lag behind.
  const relistedAt = history.departures.relistedAt.get(id)
  if (relistedAt !== undefined && at.mono - relistedAt < certainlyAliveMs) return { isStarting: true }
  if (view.quorum?.value.fenced?.has(id) === true) return {}
  const timeoutMs = kraftTimeoutMs(view.configs?.value)
  // During an election the full timeout is left, because the next quorum leader restarts every broker's timeout.
  const leftMs = isElecting ? timeoutMs : timeoutMs - silentMs
  // A broker whose request threads are deadlocked still sends heartbeats. Judge by the time of the last Metadata.
  const overdueMs = -leftMs - (at.mono - view.topology.at.mono)
  if (downReasonOf(judgement, id) === 'hung' && overdueMs > fencingSlackMs) return { sessionAlive: true }
  if (leftMs < -certainlyAliveMs) return { sessionAlive: true }
  return wasFailureSeen(evidence, id) ? { expiresInSeconds: secondsOf(leftMs) } : {}
}

/** A broker that was silent when the exporter started may have been so for hours, while it kept its session. */
function wasFailureSeen({ at, history }: BrokerEvidence, id: number): boolean {
  const answeredAt = lastResponseAt(history.sessions.responseTimes, id) ?? -Infinity
  return (history.topologyAt?.first ?? at.mono) - answeredAt < restartMs
}

/**
 * Whether a combined node runs only its controller: the node takes part in the quorum, but its broker port is closed.
 * That port is closed whenever a KRaft broker is not registered.
 */
function isControllerOnly({ judgement, history }: BrokerEvidence, id: number): boolean {
  const quorum = judgement.quorums.get('kraft')
  const isVoter = history.quorums.kraft?.voters?.includes(id) === true
  const isFetching = quorum?.absent.includes(String(id)) !== true || quorum.lagging?.includes(String(id)) === true
  const isVoting = isVoter && seemsAvailable(quorum) === true && isFetching
  return isVoting && isPortClosed(downReasonOf(judgement, id))
}

function startingOrStopping({ history }: BrokerEvidence, id: number): SessionState {
  return history.sessions.stillFetching.has(id) ? { isStopping: true } : { isStarting: true }
}

function isElectingController({ at, judgement, history }: BrokerEvidence): boolean {
  const isUndecided = seemsAvailable(judgement.quorums.get('kraft')) === undefined
  const hadLeader = history.quorums.kraft?.newest !== undefined
  return isUndecided && hadLeader && at.mono - history.changedAt.quorum < maxElectionMs
}

function zookeeperSessionState(evidence: BrokerEvidence, id: number, silentMs: number): SessionState {
  const { at, judgement, view } = evidence
  const session = judgement.sessions.get(id)
  if (session?.expiry === undefined || hasLeftSince(evidence, id)) return {}
  const timeoutMs = zookeeperTimeoutMs(session.timeoutMs, view.configs?.value, id)
  const extendedByMs = silentMs + session.expiry.at - at.wall - timeoutMs
  const isExtended = session.expiry.basis === 'dump' && !session.isRunningOut && extendedByMs > expirySlackMs
  const isRenewed = isExtended && silentMs > (timeoutMs * 2) / 3
  if (isRenewed || silentMs > timeoutMs + certainlyAliveMs) return { sessionAlive: true }
  if (!session.isRunningOut && isNewProcess(evidence, id)) return { isStarting: true }
  const left = secondsOf(session.expiry.at - at.wall)
  // The broker will close its session, so there is no expiry to count down to. A start must wait all the same.
  if (!session.isRunningOut && isShuttingDown(evidence, id)) return { isStopping: true, startBlockedSeconds: left }
  const isRefused = isPortClosed(downReasonOf(judgement, id))
  // ZooKeeper also reports an expiry time for a session that is being renewed.
  if (!isRefused && !session.isRunningOut && !wasFailureSeen(evidence, id)) return {}
  return { expiresInSeconds: left, ...(isRefused && { startBlockedSeconds: left }) }
}

function isShuttingDown({ judgement, history: { handovers, sessions } }: BrokerEvidence, id: number): boolean {
  const answeredAt = lastResponseAt(sessions.responseTimes, id)
  return isPortClosed(downReasonOf(judgement, id)) && hasJustHandedOver(handovers, id, answeredAt)
}

/**
 * Whether the broker's session belongs to a restarted process. True if the session first appeared after the broker's
 * last response. Sessions that already existed when the exporter first read them are excluded.
 */
function isNewProcess({ history: { sessions } }: BrokerEvidence, id: number): boolean {
  const foundAt = sessions.brokers.get(id)?.foundAt
  if (foundAt === undefined || sessions.firstAt === undefined || foundAt <= sessions.firstAt) return false
  const answeredAt = lastResponseAt(sessions.responseTimes, id)
  return answeredAt === undefined || foundAt - answeredAt > restartMs
}

/**
 * Whether Kafka stopped listing the broker after its session was last seen. Sessions are polled less often than
 * metadata, so the session of a cleanly stopped broker can still look alive.
 */
function hasLeftSince({ history, view: { topology } }: BrokerEvidence, id: number): boolean {
  const seenAt = history.sessions.brokers.get(id)?.seenAt.mono
  if (seenAt === undefined || topology === undefined) return false
  return topology.at.mono > seenAt && !topology.value.brokers.some((broker) => broker.id === id)
}

function secondsOf(ms: number): number {
  return Math.max(0, Math.ceil(ms / 1_000))
}
