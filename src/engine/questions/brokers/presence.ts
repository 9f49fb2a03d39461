/** Looks up whether a broker that does not respond still runs, and what is happening to its session. */
import type { Situation } from '../../situation.ts'
import type { Presence } from '../../subjects/brokers/presence.ts'
import type { SessionState } from '../../subjects/brokers/session-state.ts'
import { lastResponseAt } from '../../subjects/brokers/responses.ts'

export function presenceOf({ judgement }: Pick<Situation, 'judgement'>, id: number): Presence {
  return judgement.brokers.get(id)?.presence ?? 'unknown'
}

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
