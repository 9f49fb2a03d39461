/**
 * The symptoms of metadata that no longer flows from the controller to the brokers. Each makes the next failover
 * uncertain.
 */
import { probeResponsesOf, respondingAddresses } from '../../../model/facts/liveness.ts'
import { settledCount, type DisagreementKind } from '../../subjects/disagreements.ts'
import {
  areViewsSettled,
  controllerResponse,
  hasTimedOut,
  identifiedController,
  mayBeHybrid,
  settledAfterMs,
} from '../../questions/quorum/controller-response.ts'
import { quorumProofs } from '../../questions/quorum/proof.ts'
import type { Situation } from '../../situation.ts'
import { presentWith, type Detection } from './fault.ts'

export interface UnresponsiveController {
  /** undefined if the controller is not identified. */
  readonly id: number | undefined
  readonly mayBeHybrid: boolean
}

/**
 * The active controller does not respond. Not reported while another fault explains that. A broker that is down is no
 * explanation, because the request is not sent to it.
 */
export function controllerUnresponsive(situation: Situation): readonly Detection<UnresponsiveController>[] {
  const { judgement, sources } = situation
  const source = sources?.get('reassignments')
  if (source === undefined || controllerResponse(situation) !== 'silent') return []
  // One slow response of a busy controller is no fault. A failed authentication of the exporter is not the controller's
  // fault either.
  if (source.failures < 2 || !hasTimedOut(source) || source.refusal !== undefined) return []
  const isExplained =
    (judgement.controller?.up === false && !mayBeHybrid(situation)) ||
    [...judgement.brokers.values()].some(
      ({ state, canTakeOver, degraded }) => !canTakeOver && (state !== 'down' || degraded !== undefined),
    ) ||
    quorumProofs(situation).some((proof) => proof.state === 'lost' || (proof.state === 'unknown' && proof.isSuspect))
  if (isExplained) return []
  return presentWith({ id: identifiedController(situation), mayBeHybrid: mayBeHybrid(situation) })
}

/** For each kind of disagreement, the fact that must confirm it before it is a fault, or why it is none. */
const confirmedBy = {
  leader: 'topology',
  topics: 'topology',
  controller: 'liveness',
  registration: 'liveness',
  // A disagreement within the quorum is no fault here, because may-stop's check `majority` covers it. That check counts
  // only the newest leader, and treats a voter without an address as unknown.
  quorum: undefined,
} as const satisfies Record<DisagreementKind, 'topology' | 'liveness' | undefined>

export type DisputedFact = Exclude<DisagreementKind, 'quorum'>

/**
 * Brokers keep contradicting each other or ZooKeeper. Not reported while a running broker cannot take over partitions:
 * that broker may get no updates, which explains the contradiction, and no stop relies on it.
 */
export function metadataDisputed(situation: Situation): readonly Detection<readonly DisputedFact[]>[] {
  const { judgement, history, view, at } = situation
  const isLasting = (kind: DisagreementKind): kind is DisputedFact => {
    const source = confirmedBy[kind]
    if (source === undefined || judgement.disagreements.get(kind) === 0) return false
    if (kind === 'controller' && !areViewsSettled(situation)) return false
    const { differences, topics } = history.znodeDisagreements
    return [
      settledCount(history.disagreements[kind], view[source]?.at.mono ?? -Infinity, settledAfterMs),
      // A different controller in ZooKeeper is `controller_disputed`.
      kind === 'registration' ? settledCount(differences[kind], at.mono, settledAfterMs) : 0,
      kind === 'topics' ? topics?.settled : 0,
    ].some((count = 0) => count > 0)
  }
  const facts = [...judgement.disagreements.keys()].filter(isLasting)
  if (facts.length === 0 || !judgement.service.hasQuorum || !judgement.failsOver) return []
  if ([...judgement.brokers.values()].some(({ presence, canTakeOver }) => presence !== 'down' && !canTakeOver))
    return []
  return [{ holds: true, brokers: outdatedBrokers(situation, facts), detail: facts }]
}

/** The brokers whose metadata is that of a minority, or has the oldest leader epochs. */
function outdatedBrokers({ view, judgement }: Situation, facts: readonly DisputedFact[]): readonly number[] {
  const responses = probeResponsesOf(view.liveness?.value)
  const views = [...respondingAddresses(view.knownBrokers, view.liveness?.value)].map(([id, address]) => {
    const { brokerIds = [], controllerId } = responses.get(address) ?? {}
    return { id, address, key: [facts.includes('controller') ? controllerId : '', ...brokerIds].join() }
  })
  const oldest = facts.includes('leader') ? view.topology?.value.respondedFrom.at(-1) : undefined
  const isMinority = (key: string): boolean => 2 * views.filter((other) => other.key === key).length < views.length
  const outdated = views.filter(({ address, key }) => address === oldest || isMinority(key)).map(({ id }) => id)
  // Name a broker only if it is the only outdated one. Restarting one of several would move its partitions to another
  // outdated broker.
  return outdated.length === 1 && judgement.brokers.size > 1 ? outdated : []
}
