/**
 * Decides whether a broker that does not respond to the exporter is really down. A failed probe alone is no proof,
 * because a load balancer or a firewall in front of a live broker can refuse connections too.
 */
import type { Situation } from '../../situation.ts'
import { runsUnseen } from './brokers.ts'
import { metadataFetchOf } from './fetches.ts'
import type { SessionState } from './session-state.ts'
import type { BrokerEvidence } from './standing.ts'

/**
 * - `running`: the broker responds, or it keeps its session alive.
 * - `starting`: a new process is running but does not respond yet.
 * - `down`: the broker does not respond, and one of `proofsOfDown` confirms that it serves no clients.
 * - `unknown`: the broker does not respond, but nothing confirms a failure. It may still lead partitions.
 */
export type Presence = 'running' | 'starting' | 'down' | 'unknown'

export function presenceOf({ judgement }: Pick<Situation, 'judgement'>, id: number): Presence {
  return judgement.brokers.get(id)?.presence ?? 'unknown'
}

export function judgePresence(evidence: BrokerEvidence, id: number, session: SessionState): Presence {
  const state = evidence.judgement.brokers.get(id)?.state
  if (state === 'up' || runsUnseen(evidence.judgement.brokers.get(id))) return 'running'
  if (state !== 'down') return 'unknown'
  if (session.isStarting === true) return 'starting'
  if (session.sessionAlive === true) return 'running'
  return proofsOfDown.some((holds) => holds(evidence, id)) ? 'down' : 'unknown'
}

type Proof = (evidence: BrokerEvidence, id: number) => boolean

/**
 * Whether the broker has no registration. Uses ZooKeeper's registrations if they are readable, because the brokers'
 * metadata is not updated while there is no controller. Metadata that has changed since they were read is newer.
 */
const isUnregistered: Proof = ({ view, history }, id) => {
  const registered = history.coordinator === 'kraft' || view.hasKraftTakenOver ? undefined : view.znodes?.value.brokers
  if (registered?.has(id) === true) return false
  const isOutdated = view.topology !== undefined && history.changedAt.topology > (view.znodes?.at.mono ?? Infinity)
  if (registered !== undefined && !isOutdated) return true
  const listed = view.topology?.value.brokers
  return (
    listed !== undefined && view.knownBrokers.get(id)?.isHidden !== true && !listed.some((broker) => broker.id === id)
  )
}

const isFenced: Proof = ({ view }, id) => view.quorum?.value.fenced?.has(id) === true

const isSessionRunningOut: Proof = ({ judgement }, id) => judgement.sessions.get(id)?.isRunningOut === true

const hasStoppedFetching: Proof = ({ history, view }, id) =>
  history.mode === 'kraft' && metadataFetchOf(view, id) === 'stopped'

const hasExitCause: Proof = ({ judgement }, id) => judgement.exitCauses.has(id)

const proofsOfDown: readonly Proof[] = [isUnregistered, isFenced, isSessionRunningOut, hasStoppedFetching, hasExitCause]
