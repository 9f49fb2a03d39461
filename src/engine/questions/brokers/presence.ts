/** Looks up whether a broker that does not respond still runs, and what is happening to its session. */
import type { Situation } from '../../situation.ts'
import type { Presence } from '../../subjects/brokers/presence.ts'
import type { SessionState } from '../../subjects/brokers/session-state.ts'
import { hasNoSession } from '../../subjects/brokers/sessions.ts'

export function presenceOf({ judgement }: Pick<Situation, 'judgement'>, id: number): Presence {
  return judgement.brokers.get(id)?.presence ?? 'unknown'
}

export function sessionStateOf({ judgement }: Pick<Situation, 'judgement'>, id: number): SessionState {
  return judgement.brokers.get(id)?.session ?? {}
}

export function isWithoutSession({ at, history }: Situation, id: number): boolean {
  return hasNoSession(history.sessions, id, at)
}

/** ZooKeeper is watched, and has not shown that every broker's znode is gone. */
export function mayHaveRegisteredBrokers({ view, judgement }: Pick<Situation, 'view' | 'judgement'>): boolean {
  return judgement.quorums.has('zookeeper') && view.znodes?.value.brokers?.size !== 0
}
