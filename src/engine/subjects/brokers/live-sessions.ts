/** Describes the live ZooKeeper session of each broker: its server, its timeout and when it will expire. */
import { configuredSessionTimeoutMs } from '../../../model/facts/configs.ts'
import { wallOf, type Instant } from '../../../model/time/instant.ts'
import { connectionMaxAgeMs, connectionOf, sessionMaxAgeMs } from '../../../model/facts/sessions.ts'
import type { View } from '../../../model/view.ts'
import { canHoldSessions, leadingServer } from '../../../model/facts/zookeeper.ts'
import type { BrokerSession, SessionContext } from './broker-session.ts'
import type { BrokerVerdicts } from './brokers.ts'
import type { SessionHistory } from './sessions.ts'

export interface LiveSession {
  readonly session: string
  /** `host:port` of the ZooKeeper server to which the broker is connected. */
  readonly server: string | undefined
  readonly timeoutMs: number | undefined
  /** When the session expires (Unix ms) unless the broker renews it. */
  readonly expiry: { readonly at: number; readonly basis: 'dump' | 'estimate' } | undefined
  /**
   * The broker has stopped renewing the session: less than two thirds of the timeout is left, which never happens to a
   * live client.
   */
  readonly isRunningOut: boolean
}

/** By broker id. */
export type LiveSessions = ReadonlyMap<number, LiveSession>

/** The sessions that were seen recently and have not gone missing since. */
export function liveSessions(history: SessionHistory, view: View, brokers: BrokerVerdicts, now: Instant): LiveSessions {
  const maxAgeMs = sessionMaxAgeMs(view.sessions?.value.dump, view.znodes?.value)
  const live = [...history.brokers].filter(
    ([, { missingSince, seenAt }]) => missingSince === undefined && now.mono - seenAt.mono <= maxAgeMs,
  )
  const shown = live.map(([broker, known]): [number, LiveSession] => {
    const { session, timeoutMs } = known
    const expiry = expiryOf(broker, known, { history, view, brokers, now })
    const isRunningOut = expiry?.basis === 'dump' && isNotRenewed(known)
    return [broker, { session, server: serverOf(known, view, now), timeoutMs, expiry, isRunningOut }]
  })
  return new Map(shown.sort(([a], [b]) => a - b))
}

function serverOf({ session }: BrokerSession, { sessions, zookeeper }: View, now: Instant): string | undefined {
  const connection = sessions && connectionOf(session, sessions.value)
  if (connection === undefined) return undefined
  if (now.mono - connection.at.mono > connectionMaxAgeMs(sessions?.value.servers.get(connection.server)))
    return undefined
  const state = zookeeper?.value.servers.get(connection.server)?.state
  return canHoldSessions(state) ? connection.server : undefined
}

function isNotRenewed({ announced, timeoutMs }: BrokerSession): boolean {
  if (announced === undefined || timeoutMs === undefined) return false
  return announced.expiresAt + announced.errorMs - announced.at.wall < (timeoutMs * 2) / 3
}

/**
 * The time at which a broker's session will expire. Returns undefined while the ensemble has no leader, because no
 * session expires then. An expiry time from a former leader is ignored, because a new leader restarts every timeout.
 */
function expiryOf(
  broker: number,
  known: BrokerSession,
  { history, view, brokers, now }: Omit<SessionContext, 'brokersBefore'> & { readonly history: SessionHistory },
): LiveSession['expiry'] {
  const leader = view.zookeeper && leadingServer(view.zookeeper.value)
  if (leader === undefined) return undefined
  const timeoutMs = known.timeoutMs ?? configuredSessionTimeoutMs(view.configs?.value, broker)
  const answeredAt = history.responses.get(broker)?.answeredWall ?? Number.NaN
  const canEstimate = brokers.get(broker)?.state === 'down' && timeoutMs !== undefined && !Number.isNaN(answeredAt)
  const { announced } = known
  if (announced !== undefined && now.mono - announced.at.mono <= sessionMaxAgeMs(view.sessions?.value.dump)) {
    if (leader.epoch !== undefined && announced.epoch !== undefined && announced.epoch < leader.epoch) return undefined
    // A broker that responded after the dump may have renewed its session since, so the dump's time can be far too early.
    const isOutdated = canEstimate && announced.at.wall < answeredAt && !isNotRenewed(known)
    if (!isOutdated || announced.expiresAt >= answeredAt + timeoutMs) return { at: announced.expiresAt, basis: 'dump' }
  }
  if (!canEstimate) return undefined
  const isElectedSince = history.leaderChangedAt > (history.responses.get(broker)?.answeredAt ?? -Infinity)
  return { at: (isElectedSince ? wallOf(history.leaderChangedAt, now) : answeredAt) + timeoutMs, basis: 'estimate' }
}
