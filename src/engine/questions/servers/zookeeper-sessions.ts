/** Counts ZooKeeper sessions: those of each broker that have ended, and those that are connected to each server. */
import { connectionMaxAgeMs } from '../../../model/facts/sessions.ts'
import { canHoldSessions } from '../../../model/facts/zookeeper.ts'
import { noEnds, type EndKind } from '../../subjects/brokers/session-ends.ts'
import type { Situation } from '../../situation.ts'

/** By broker id. Empty if the exporter cannot observe sessions, because 0 would claim that none has ended. */
export function endedSessions({
  history,
  judgement,
}: Situation): ReadonlyMap<number, Readonly<Record<EndKind, number>>> {
  if (history.sessions.knownFrom === undefined) return new Map()
  const { counts } = history.sessions.ends
  // In KRaft mode, brokers have ZooKeeper sessions only during a migration.
  const expected = judgement.mode === 'kraft' ? [] : judgement.brokers.keys()
  return new Map([...expected, ...counts.keys()].map((id) => [id, counts.get(id) ?? noEnds]))
}

/** By `host:port`, for the servers that serve and have recently listed all their connections. */
export function connectedSessions({ view, at }: Situation): ReadonlyMap<string, number> {
  const sessions = view.sessions?.value
  if (sessions === undefined || sessions.isPartial === true) return new Map()
  const current = [...sessions.servers].filter(
    ([server, reported]) =>
      at.mono - reported.at.mono <= connectionMaxAgeMs(reported) &&
      canHoldSessions(view.zookeeper?.value.servers.get(server)?.state),
  )
  return new Map(current.map(([server, { timeouts }]) => [server, timeouts.size]))
}
