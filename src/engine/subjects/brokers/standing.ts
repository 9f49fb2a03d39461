/**
 * Assembles the one verdict on each broker: whether it responds, runs, is registered, and can take over partitions. Every
 * output reads a broker from here.
 */
import type { Address } from '../../../model/helpers/address.ts'
import type { Instant } from '../../../model/time/instant.ts'
import { respondingAddresses } from '../../../model/facts/liveness.ts'
import { memoize } from '../../../model/helpers/memoize.ts'
import type { Failure } from '../../../model/helpers/result.ts'
import type { Topology } from '../../../model/facts/topology.ts'
import type { View } from '../../../model/view.ts'
import type { History } from '../../history.ts'
import type { Judgement } from '../../judgement.ts'
import { isPortClosed } from '../../situation.ts'
import type { BrokerVerdict, BrokerVerdicts } from './brokers.ts'
import type { DegradedBroker } from './degraded.ts'
import { judgePresence, type Presence } from './presence.ts'
import { judgeSessionState, type SessionState } from './session-state.ts'

/** Why a broker cannot be relied on to take over, even if it is in the ISR. */
export type Doubt =
  /** The broker does not answer the exporter. */
  | 'silent'
  /** Kafka does not list the broker, has fenced it, or is about to expire its session. */
  | 'unregistered'
  /** The broker came back after the ISRs were read. */
  | 'restarted'
  /** The broker responds, but its replicas cannot be relied on to follow or to lead. */
  | 'impaired'

export interface Standing {
  /** The last advertised address. undefined if the broker never registered, or another broker now has its address. */
  readonly address: Address | undefined
  /** The rack with which the broker last registered. */
  readonly rack: string | undefined
  readonly presence: Presence
  /** What is happening to the session of a broker that does not respond. */
  readonly session: SessionState
  /** Whether Kafka's metadata lists the broker. undefined without current metadata. */
  readonly isListed: boolean | undefined
  /** The metadata omits the broker, because it lacks the listener that the exporter uses. */
  readonly isHidden: boolean
  /** The KRaft controller has fenced the broker. */
  readonly isFenced: boolean
  readonly degraded: DegradedBroker | undefined
  /** Why new connections fail, although the broker responds on an older one. */
  readonly newConnectionFailure?: Failure | undefined
  /** The first reason why the broker cannot take over. */
  readonly doubt: Doubt | undefined
  /** Whether the broker's in-sync replicas can be relied on to lead and to acknowledge writes. */
  readonly canTakeOver: boolean
}

export type Broker = BrokerVerdict & Standing

/** Broker id -> each expected broker, sorted by id. */
export type Brokers = ReadonlyMap<number, Broker>

/** The facts, and the verdicts that are made before the brokers' standing. */
export interface BrokerEvidence {
  readonly at: Instant
  readonly view: View
  readonly history: History
  readonly judgement: Pick<Judgement, 'quorums' | 'sessions' | 'exitCauses' | 'degradation'> & {
    readonly brokers: BrokerVerdicts
  }
}

export function judgeStandings(evidence: BrokerEvidence): Brokers {
  const { view, history, judgement } = evidence
  const listed = view.topology && listedIds(view.topology.value)
  const restarted = returnedSinceMetadata(evidence)
  const responding = respondingAddresses(view.knownBrokers, history.liveness)
  const brokers = new Map<number, Broker>()
  for (const [id, verdict] of judgement.brokers) {
    const known = view.knownBrokers.get(id)
    const session = judgeSessionState(evidence, id)
    const doubt = judgeDoubt(evidence, id, restarted)
    const target = verdict.state === 'up' ? history.liveness?.targets.get(responding.get(id) ?? '') : undefined
    brokers.set(id, {
      address: known?.address,
      rack: history.racks.get(id),
      presence: judgePresence(evidence, id, session),
      session,
      isListed: listed?.has(id),
      isHidden: known?.isHidden === true,
      isFenced: view.quorum?.value.fenced?.has(id) === true,
      degraded: judgement.degradation?.brokers.get(id),
      newConnectionFailure: target?.up === true ? target.newConnectionFailure : undefined,
      doubt,
      canTakeOver: doubt === undefined,
      ...verdict,
    })
  }
  return brokers
}

/** This function defines what "can take over" means, for the margins, may-stop, the restart plan and the next steps. */
function judgeDoubt(evidence: BrokerEvidence, id: number, restarted: ReadonlySet<number>): Doubt | undefined {
  const { brokers, degradation } = evidence.judgement
  if (brokers.get(id)?.state !== 'up') return 'silent'
  if (!isRegistered(evidence, id)) return 'unregistered'
  if (restarted.has(id)) return 'restarted'
  return isImpaired(degradation?.brokers.get(id)) ? 'impaired' : undefined
}

/** Whether a degraded broker cannot be relied on to follow or to lead. A slow broker still works. */
export function isImpaired(degraded: DegradedBroker | undefined): boolean {
  return degraded !== undefined && degraded.reason !== 'slow'
}

/** Whether a broker responds, is registered, and has not restarted since the ISRs were read. It may be degraded. */
export function isMember(broker: Broker | undefined): boolean {
  return (
    broker !== undefined && broker.doubt !== 'silent' && broker.doubt !== 'unregistered' && broker.doubt !== 'restarted'
  )
}

/** Whether the broker's port refuses or closes connections, as it does after its process has exited. */
export function hasClosedPort(broker: BrokerVerdict): boolean {
  return broker.state === 'down' && isPortClosed(broker.reason)
}

const listedIds = memoize(({ brokers }: Topology): ReadonlySet<number> => new Set(brokers.map(({ id }) => id)))

function isRegistered({ judgement, history, view }: BrokerEvidence, id: number): boolean {
  return (
    history.topology !== undefined &&
    listedIds(history.topology).has(id) &&
    !history.registrations.unlistedSince.has(id) &&
    view.quorum?.value.fenced?.has(id) !== true &&
    judgement.sessions.get(id)?.isRunningOut !== true
  )
}

const noBrokers: ReadonlySet<number> = new Set()

function returnedSinceMetadata({ history: { liveness, topologyAt }, view }: BrokerEvidence): ReadonlySet<number> {
  if (liveness === undefined || topologyAt === undefined) return noBrokers
  const hasReturned = (address: string): boolean => {
    const target = liveness.targets.get(address)
    return target?.up === true && target.returnedAt !== undefined && target.returnedAt > topologyAt.last
  }
  if (![...liveness.targets.keys()].some(hasReturned)) return noBrokers
  const responding = [...respondingAddresses(view.knownBrokers, liveness)]
  return new Set(responding.flatMap(([id, address]) => (hasReturned(address) ? [id] : [])))
}
