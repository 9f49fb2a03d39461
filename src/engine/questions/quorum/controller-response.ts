/**
 * Decides whether the active controller processes requests. Neither a working quorum nor a broker that is named as the
 * controller shows this. A response to ListPartitionReassignments shows it, because in every metadata mode that request
 * passes through the controller's event queue, like an election. During a migration to KRaft, it is also the only
 * request of the exporter that ZooKeeper-mode brokers forward.
 */
import { freshSince } from '../../../model/refresh.ts'
import type { SourceStatus } from '../../../model/source-status.ts'
import type { Situation } from '../../situation.ts'

/**
 * - `hidden`: this setup has never shown the controller's response.
 * - `pending`: no response is recent enough, but nothing shows a fault yet.
 * - `silent`: the last request has timed out, or several have failed.
 */
export type ControllerResponse = 'responds' | 'hidden' | 'pending' | 'silent'

/**
 * A failed request that took at least this long counts as timed out. One that fails sooner was rejected, for example by
 * a broker that has just lost the controller's role.
 */
const timedOutMs = 3_000

/**
 * Whether the active controller responds. With `requestedAt` (`mono` ms), a response counts only if it is recent enough
 * for a turn (a restart lock) that was requested at that time.
 */
export function controllerResponse({ view, sources }: Situation, requestedAt?: number): ControllerResponse {
  const source = sources?.get('reassignments')
  const { reassignments, service } = view
  if (source === undefined || !service.hasQuorum || reassignments?.value.access === 'unsupported') return 'hidden'
  if (source.up === undefined) return 'pending'
  // A request that has never succeeded and fails quickly says nothing about the controller, because a proxy may reject
  // it every time.
  if (source.lastSuccess === undefined && !hasTimedOut(source)) return 'hidden'
  if (hasTimedOut(source) || source.failures > 1) return 'silent'
  const since = requestedAt === undefined ? -Infinity : freshSince(requestedAt)
  return reassignments !== undefined && reassignments.at.mono >= since ? 'responds' : 'pending'
}

export function hasTimedOut({ up, durationMs = 0 }: SourceStatus): boolean {
  return up === false && durationMs >= timedOutMs
}

/**
 * How long the probe responses must be unchanged to count as settled. It is longer than brokers take to learn of a new
 * controller or registration.
 */
export const settledAfterMs = 10_000

/** Whether the brokers' responses to probes have stopped changing. During a migration they name a random controller. */
export function areViewsSettled({ history, at }: Situation): boolean {
  return at.mono - history.changedAt.liveness >= settledAfterMs
}

/** The node id of the active controller, if it is certain. */
export function identifiedController(situation: Situation): number | undefined {
  const { controller, coordinator } = situation.judgement
  if (controller?.id === undefined || controller.id < 0) return undefined
  const isRegistered = situation.view.znodes?.value.controller?.id === controller.id
  const isAgreed = controller.views.size === 1 && areViewsSettled(situation)
  return coordinator === 'kraft' || isRegistered || isAgreed ? controller.id : undefined
}

/** Whether ZooKeeper-mode brokers may have a KRaft controller. */
export function mayBeHybrid({ view, history }: Situation): boolean {
  if (history.needsBothQuorums) return true
  if (history.mode !== 'zookeeper' || view.znodes?.value.controller?.id !== undefined) return false
  const keys = ['controller.quorum.voters', 'controller.quorum.bootstrap.servers']
  const configs = [...(view.configs?.value.brokers.values() ?? [])]
  return configs.some(({ values }) => keys.some((key) => (values.get(key) ?? '') !== ''))
}
