/**
 * Families for the brokers' ZooKeeper sessions: when they will expire, and whether past sessions were closed or
 * expired.
 */
import type { EndKind } from '../../engine/subjects/brokers/session-ends.ts'
import { connectedSessions, endedSessions } from '../../engine/questions/servers/zookeeper-sessions.ts'
import { aggregation, counter, gauge, series, perKey, type Family } from './family.ts'

export const sessionFamilies: readonly Family[] = [
  gauge(
    'kafka_ha_broker_session',
    `1 for the ZooKeeper session that holds the broker's registration. The server label is empty if unknown. ${aggregation.max}`,
    ['broker', 'session', 'server'],
    ({ judgement }) =>
      [...judgement.sessions].map(([broker, { session, server = '' }]) => series({ broker, session, server }, 1)),
  ),
  gauge(
    'kafka_ha_broker_session_timeout_seconds',
    `Negotiated timeout of the broker's ZooKeeper session. ${aggregation.max}`,
    ['broker'],
    ({ judgement }) =>
      perKey('broker', judgement.sessions, ({ timeoutMs }) =>
        timeoutMs === undefined ? undefined : timeoutMs / 1_000,
      ),
  ),
  gauge(
    'kafka_ha_broker_session_expiry_timestamp_seconds',
    `Unix time at which the session expires without a heartbeat. Absent without a ZooKeeper leader. basis=dump: reported by the leader. basis=estimate (experimental): an unreachable broker's last response, or a later election, plus the timeout. ${aggregation.max}`,
    ['broker', 'basis'],
    ({ judgement }) =>
      [...judgement.sessions].flatMap(([broker, { expiry }]) =>
        expiry === undefined ? [] : [series({ broker, basis: expiry.basis }, expiry.at / 1_000)],
      ),
  ),
  sessionEndCounter('kafka_ha_broker_session_closed_total', 'closed', 'were closed well before their expiry'),
  sessionEndCounter('kafka_ha_broker_session_expired_total', 'expired', 'expired'),
  gauge(
    'kafka_ha_zookeeper_sessions',
    `Sessions connected to the server. Absent if brokers use a different client port than the exporter. ${aggregation.max}`,
    ['server'],
    (state) => perKey('server', connectedSessions(state), (sessions) => sessions),
  ),
]

function sessionEndCounter(name: string, kind: EndKind, what: string): Family {
  const help = `ZooKeeper sessions of the broker that ${what}. ${aggregation.max}`
  return counter(name, help, ['broker'], (state) => perKey('broker', endedSessions(state), (ended) => ended[kind]))
}
