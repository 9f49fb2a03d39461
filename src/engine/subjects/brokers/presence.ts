/**
 * Decides whether a broker that does not respond to the exporter is really down. A failed probe alone is no proof,
 * because a load balancer or a firewall in front of a live broker can refuse connections too.
 */
import type { View } from '../../../model/view.ts'
import { downReasonOf, isPortClosed, isRunningUnreachable, type BrokerVerdicts } from './brokers.ts'
import { metadataFetchOf } from './fetches.ts'
import type { SessionState } from './session-state.ts'
import type { LiveSessions } from './live-sessions.ts'
import type { ServerExit } from './exit-causes.ts'
import type { QuorumKind } from '../quorum/quorum.ts'

/**
 * What the cluster shows of a server at this moment. questions/servers/reachability.ts extends it to the quorum's servers.
 * - `running`: the broker responds, or it keeps its session alive.
 * - `down`: the broker does not respond, and one of `proofsOfDown` confirms that it serves no clients.
 * - `unknown`: the broker does not respond, but nothing confirms a failure. It may still lead partitions.
 */
export type Presence = 'running' | 'down' | 'unknown'

/** What can confirm that a broker is down. */
export interface PresenceEvidence {
  readonly view: View
  readonly mode: QuorumKind | undefined
  readonly coordinator: QuorumKind | undefined
  readonly brokers: BrokerVerdicts
  readonly liveSessions: LiveSessions
  readonly exitCauses: ReadonlyMap<number, ServerExit>
  /** When the metadata last changed, in `mono` ms. */
  readonly topologyChangedAt: number
}

export function judgePresence(evidence: PresenceEvidence, id: number, session: SessionState): Presence {
  const state = evidence.brokers.get(id)?.state
  if (state === 'up' || isRunningUnreachable(evidence.brokers.get(id))) return 'running'
  if (state !== 'down') return 'unknown'
  // Report unknown once a new process is starting, because the checks below show only that the old process is down.
  if (session.hasNewProcess === true) return 'unknown'
  if (session.sessionAlive === true) return 'running'
  if (session.isFencingOverdue === true) return isPortClosed(downReasonOf(evidence, id)) ? 'down' : 'unknown'
  return proofsOfDown.some((holds) => holds(evidence, id)) ? 'down' : 'unknown'
}

type PresenceProof = (evidence: PresenceEvidence, id: number) => boolean

/**
 * Whether the broker has no registration. ZooKeeper's registrations decide if they are readable, because the brokers'
 * metadata is not updated while there is no controller. The metadata decides instead if the registrations lack the
 * broker but were read before the metadata last changed.
 */
const isUnregistered: PresenceProof = ({ view, coordinator, topologyChangedAt }, id) => {
  const registered = coordinator === 'kraft' || view.hasKraftTakenOver ? undefined : view.znodes?.value.brokers
  if (registered?.has(id) === true) return false
  const isOutdated = view.topology !== undefined && topologyChangedAt > (view.znodes?.at.mono ?? Infinity)
  if (registered !== undefined && !isOutdated) return true
  const listed = view.topology?.value.brokers
  return (
    listed !== undefined && view.knownBrokers.get(id)?.isHidden !== true && !listed.some((broker) => broker.id === id)
  )
}

const isFenced: PresenceProof = ({ view }, id) => view.quorum?.value.fenced?.has(id) === true

const isSessionRunningOut: PresenceProof = ({ liveSessions }, id) => liveSessions.get(id)?.isRunningOut === true

const hasStoppedFetching: PresenceProof = ({ mode, view }, id) =>
  mode === 'kraft' && metadataFetchOf(view, id) === 'stopped'

const hasExitCause: PresenceProof = ({ exitCauses }, id) => exitCauses.has(id)

const proofsOfDown: readonly PresenceProof[] = [
  isUnregistered,
  isFenced,
  isSessionRunningOut,
  hasStoppedFetching,
  hasExitCause,
]
