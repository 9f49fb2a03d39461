/**
 * Assembles the one verdict on each broker: whether it responds, runs, is registered, and can take over partitions. Every
 * output reads a broker from here.
 */
import { addressText, type Address } from '../../../model/helpers/address.ts'
import { respondingAddresses, type Liveness } from '../../../model/facts/liveness.ts'
import { memoize } from '../../../model/helpers/memoize.ts'
import type { Failure } from '../../../model/helpers/result.ts'
import type { Topology } from '../../../model/facts/topology.ts'
import { hasClosedPort, type BrokerVerdict } from './brokers.ts'
import type { DegradedBroker, Degradation } from './degraded.ts'
import { judgePresence, type Presence, type PresenceEvidence } from './presence.ts'
import { judgeSessionState, type SessionState, type SessionEvidence } from './session-state.ts'
import type { Racks } from './racks.ts'
import type { RegistrationHistory } from './registrations.ts'
import { judgeSlowness, type Slowness, type SlowPeriods } from './slowness.ts'
import { judgeUnanswered, type Unanswered } from './unanswered.ts'

/** Why a broker cannot be relied on to take over partitions from another broker, even if it is in the ISR. */
export type TakeoverObstacle =
  /** The broker does not answer the exporter. */
  | 'silent'
  /** Kafka does not list the broker, has fenced it, or is about to expire its session. */
  | 'unregistered'
  /** The broker came back after the ISRs were read. */
  | 'restarted'
  /** The broker responds, but its replicas cannot be relied on to follow or to lead. */
  | 'impaired'

export interface BrokerDetails {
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
  /**
   * The broker's slow responses, from the first one on. The broker counts as `degraded` only once the slowness has
   * lasted.
   */
  readonly slowness?: Slowness | undefined
  /** Why new connections fail, although the broker responds on an older one. */
  readonly newConnectionFailure?: Failure | undefined
  /** See `NewConnections`. */
  readonly isLoginOverdue?: true | undefined
  readonly loginsHangSince?: number | undefined
  readonly unanswered?: Unanswered | undefined
  /** The first reason why the broker cannot take over partitions. */
  readonly takeoverObstacle: TakeoverObstacle | undefined
  /** Whether the broker's in-sync replicas can be relied on to lead and to acknowledge writes. */
  readonly canTakeOver: boolean
}

export type Broker = BrokerVerdict & BrokerDetails

/** Broker id -> each expected broker, sorted by id. */
export type Brokers = ReadonlyMap<number, Broker>

/** The facts and the earlier verdicts from which `BrokerDetails` is built. */
export interface BrokerEvidence extends SessionEvidence, PresenceEvidence {
  /** The newest probe results and topology, however old. */
  readonly liveness: Liveness | undefined
  readonly topology: Topology | undefined
  /** `mono` ms at which the topology was last requested. */
  readonly topologyAt: number | undefined
  readonly racks: Racks
  readonly registrations: RegistrationHistory
  readonly degradation: Degradation | undefined
  readonly slowPeriods: SlowPeriods
}

export function judgeBrokerDetails(evidence: BrokerEvidence): Brokers {
  const { view, liveness, racks, degradation } = evidence
  const listed = view.topology && listedIds(view.topology.value)
  const restarted = returnedSinceMetadata(evidence)
  const responding = respondingAddresses(view.knownBrokers, liveness)
  const brokers = new Map<number, Broker>()
  for (const [id, verdict] of evidence.brokers) {
    const known = view.knownBrokers.get(id)
    const session = judgeSessionState(evidence, id)
    const takeoverObstacle = judgeTakeoverObstacle(evidence, id, restarted)
    const target = verdict.state === 'up' ? liveness?.targets.get(responding.get(id) ?? '') : undefined
    brokers.set(id, {
      address: known?.address,
      rack: racks.get(id),
      presence: judgePresence(evidence, id, session),
      session,
      isListed: listed?.has(id),
      isHidden: known?.isHidden === true,
      isFenced: view.quorum?.value.fenced?.has(id) === true,
      degraded: degradation?.brokers.get(id),
      slowness: judgeSlowness(evidence.slowPeriods.get(id)),
      newConnectionFailure: target?.up === true ? target.newConnectionFailure : undefined,
      isLoginOverdue: target?.up === true ? target.isLoginOverdue : undefined,
      loginsHangSince: target?.up === true ? target.loginsHangSince : undefined,
      unanswered: unansweredOf(evidence, id, verdict),
      takeoverObstacle,
      canTakeOver: takeoverObstacle === undefined,
      ...verdict,
    })
  }
  return brokers
}

/**
 * The broker's unanswered request, if any. It is omitted if the broker has exited, or is unresponsive and no longer
 * listed, because the request then adds no information.
 */
function unansweredOf(
  { at, view, liveness, topology }: BrokerEvidence,
  id: number,
  verdict: BrokerVerdict,
): Unanswered | undefined {
  if (liveness?.unanswered === undefined || hasClosedPort(verdict)) return undefined
  const responding = respondingAddresses(view.knownBrokers, liveness).get(id)
  if (responding !== undefined) return judgeUnanswered(liveness, responding, at.mono)
  const advertised = view.knownBrokers.get(id)?.address
  if (advertised === undefined || topology === undefined || !listedIds(topology).has(id)) return undefined
  const address = addressText(advertised)
  // This broker does not respond. If its address does, then the request went to another broker and is ignored.
  return liveness.targets.get(address)?.up === true ? undefined : judgeUnanswered(liveness, address, at.mono)
}

export function hasStuckRequest(broker: Broker | undefined): boolean {
  return broker?.unanswered?.isStuck === true
}

/** Whether an unanswered request explains why the broker's offsets are missing. */
export function hasUnansweredOffsets(broker: Broker | undefined): boolean {
  return broker?.unanswered?.isNoticed === true && broker.unanswered.hidesOffsets
}

/**
 * Returns the first reason why a broker cannot take over partitions, if any. The failure margins, may-stop, the restart
 * plan and the next steps all use this definition.
 */
function judgeTakeoverObstacle(
  evidence: BrokerEvidence,
  id: number,
  restarted: ReadonlySet<number>,
): TakeoverObstacle | undefined {
  const { brokers, degradation } = evidence
  if (brokers.get(id)?.state !== 'up') return 'silent'
  if (!isRegistered(evidence, id)) return 'unregistered'
  if (restarted.has(id)) return 'restarted'
  return isImpaired(degradation?.brokers.get(id)) ? 'impaired' : undefined
}

/** Whether a degraded broker cannot be relied on to follow or to lead. A slow broker still works. */
export function isImpaired(degraded: DegradedBroker | undefined): boolean {
  return degraded !== undefined && (degraded.reason !== 'slow' || degraded.isFlapping === true)
}

/** Whether a broker responds, is registered, and has not restarted since the ISRs were read. It may be degraded. */
export function isMember(broker: Broker | undefined): boolean {
  return (
    broker !== undefined &&
    broker.takeoverObstacle !== 'silent' &&
    broker.takeoverObstacle !== 'unregistered' &&
    broker.takeoverObstacle !== 'restarted'
  )
}

const listedIds = memoize(({ brokers }: Topology): ReadonlySet<number> => new Set(brokers.map(({ id }) => id)))

function isRegistered({ view, topology, registrations, liveSessions }: BrokerEvidence, id: number): boolean {
  return (
    topology !== undefined &&
    listedIds(topology).has(id) &&
    !registrations.unlistedSince.has(id) &&
    view.quorum?.value.fenced?.has(id) !== true &&
    liveSessions.get(id)?.isRunningOut !== true
  )
}

const noBrokers: ReadonlySet<number> = new Set()

function returnedSinceMetadata({ view, liveness, topologyAt }: BrokerEvidence): ReadonlySet<number> {
  if (liveness === undefined || topologyAt === undefined) return noBrokers
  const hasReturned = (address: string): boolean => {
    const target = liveness.targets.get(address)
    return target?.up === true && target.returnedAt !== undefined && target.returnedAt > topologyAt
  }
  if (![...liveness.targets.keys()].some(hasReturned)) return noBrokers
  const responding = [...respondingAddresses(view.knownBrokers, liveness)]
  return new Set(responding.flatMap(([id, address]) => (hasReturned(address) ? [id] : [])))
}

/** Why the exporter cannot open a connection to a broker that is not down. */
export function connectionFailureOf(broker: Broker | undefined): Failure | undefined {
  return broker?.state === 'unknown' ? broker.runningUnreachable : broker?.newConnectionFailure
}
