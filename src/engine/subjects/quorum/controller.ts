/** Decides which node is the active controller and whether it is up, and counts controller changes. */
import {
  probeResponsesOf,
  respondingAddresses,
  type BrokerView,
  type Liveness,
  type KnownBrokers,
} from '../../../model/facts/liveness.ts'
import type { View } from '../../../model/view.ts'
import type { BrokerVerdicts } from '../brokers/brokers.ts'
import { kraftControllerUp, type Quorums } from './metadata-mode.ts'

export interface Controller {
  /**
   * ZooKeeper mode: the id that most brokers report. KRaft: the quorum leader. -1: no controller. undefined: unknown.
   */
  readonly id: number | undefined
  /** The controller responds, and its quorum is not lost. undefined: unknown. */
  readonly up: boolean | undefined
  /** Controller id -> how many responding brokers report that controller. */
  readonly views: ReadonlyMap<number, number>
}

/**
 * The controller in ZooKeeper mode. Returns undefined before the first poll. Also returns undefined in KRaft mode,
 * because a Metadata response then names an arbitrary live broker as the controller.
 */
export function judgeController(
  knownBrokers: KnownBrokers,
  liveness: Liveness | undefined,
  brokers: BrokerVerdicts,
  /** The controller in the topology, which breaks a tie between the brokers. */
  reported: number | undefined,
): Controller | undefined {
  if (liveness === undefined) return undefined
  const views = answeringViews(knownBrokers, liveness)
  if (views.some(({ kraft }) => kraft)) return undefined
  const votes = new Map<number, number>()
  for (const { controllerId } of views) {
    if (controllerId >= 0) votes.set(controllerId, (votes.get(controllerId) ?? 0) + 1)
  }
  const weight = (id: number): number => (votes.get(id) ?? 0) + (id === reported ? 0.5 : 0)
  const [id = -1] = [...votes.keys()].sort((a, b) => weight(b) - weight(a) || a - b)
  // Before the first metadata, the controller's address is not known, so it has not been probed.
  const state = id >= 0 && knownBrokers.size === 0 ? 'unknown' : brokers.get(id)?.state
  return { id, up: state === 'unknown' ? undefined : state === 'up', views: votes }
}

/**
 * One response per broker, even if a broker responds at several addresses. If the brokers cannot be identified, one
 * response per address.
 */
export function answeringViews(knownBrokers: KnownBrokers, liveness: Liveness | undefined): readonly BrokerView[] {
  const answers = probeResponsesOf(liveness)
  const addresses = new Set(respondingAddresses(knownBrokers, liveness).values())
  const ofBrokers = [...addresses].flatMap((address) => answers.get(address) ?? [])
  return ofBrokers.length > 0 ? ofBrokers : [...answers.values()]
}

/** The controller in either mode. A controller whose quorum is lost is down, even though brokers still report it. */
export function controllerOf(
  mode: 'zookeeper' | 'kraft' | undefined,
  reported: Controller | undefined,
  quorums: Quorums,
  view: View,
  liveness: Liveness | undefined,
  nowMs: number,
): Controller | undefined {
  if (mode !== 'kraft')
    return reported && { ...reported, up: mode !== undefined && quorums.lost.has(mode) ? false : reported.up }
  const up = kraftControllerUp(quorums, view, liveness, nowMs)
  return up === undefined ? undefined : { id: quorums.verdicts.get('kraft')?.leaderId, up, views: new Map() }
}

export interface ControllerChanges {
  readonly last: number | undefined
  readonly count: number
  /** The times of the latest changes (`mono` ms). */
  readonly recent: readonly number[]
}

const maxRecentChanges = 100

/** Counts controller changes. If the same controller returns after a period without any, that is not a change. */
export function nextControllerChanges(
  before: ControllerChanges,
  controller: Controller | undefined,
  isOtherCluster: boolean,
  nowMs: number,
): ControllerChanges {
  const { last, count, recent } = before
  if (controller?.id === undefined || controller.id < 0) return before
  const isChange = !isOtherCluster && last !== undefined && last !== controller.id
  if (!isChange) return { ...before, last: controller.id }
  return { last: controller.id, count: count + 1, recent: [...recent, nowMs].slice(-maxRecentChanges) }
}
