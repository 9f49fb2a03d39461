/**
 * Answers questions about stalled writes: which leaders are involved, which canary failures need a problem of their own,
 * and whether a stall could go unnoticed.
 */
import { hasRealIsr } from '../../../model/facts/service.ts'
import type { CanaryCause, CanaryFailure } from '../../subjects/canary/canary.ts'
import type { Situation, Watched } from '../../situation.ts'
import { probeFailureIfRunning } from '../../subjects/brokers/brokers.ts'
import { connectionFailureOf } from '../../subjects/brokers/details.ts'

/**
 * Whether log end offsets are missing for a reason that waiting does not remove, and that is no symptom of a faulty
 * broker:
 * - The exporter's authentication is refused.
 * - The service has no ISRs, or refuses the request.
 * - The only leaders that report none lack the exporter's listener.
 */
export function areLogEndsWithheld({ view, history, judgement, sources }: Watched): boolean {
  if (sources.get('offsets')?.refusal !== undefined) return true
  if (!hasRealIsr(view.service)) return true
  if (view.offsets !== undefined && view.offsets.value.commits === undefined) return true
  return judgement.unreadLeaders.length === 0 && history.stalls.unreadLeaders.length > 0
}

/** The leaders of these partitions, sorted by id. */
export function leadersOf({ history }: Situation, rows: Iterable<number>): readonly number[] {
  const leader = history.partitions?.partitions.leader
  const ids = new Set<number>()
  for (const row of rows) ids.add(leader?.[row] ?? -1)
  return [...ids].filter((id) => id >= 0).sort((a, b) => a - b)
}

/** The causes that the metadata shows as well, for every topic and not only for the canary's. */
const shownByMetadata: ReadonlySet<CanaryCause> = new Set(['no_leader', 'leader_unreachable', 'under_min_isr'])

/**
 * The canary's failures by leader, sorted by id. If `isOutageReported`, leaves out those that are merely the effect of
 * such an outage. A leader to which new connections fail has a fault of its own.
 */
export function canaryFailures(
  { judgement: { canary, brokers } }: Situation,
  isOutageReported: boolean,
): readonly (readonly [leader: number, failure: CanaryFailure])[] {
  const isDown = (id: number): boolean => brokers.get(id)?.state === 'down'
  const isEffect = (leader: number, { cause, followers }: CanaryFailure): boolean =>
    shownByMetadata.has(cause) || isDown(leader) || followers.some(isDown)
  return [...(canary?.failing ?? [])]
    .filter(([, { isOwn }]) => isOwn !== true)
    .filter(([leader, { cause }]) => cause !== 'leader_unreachable' || !connectionFailureOf(brokers.get(leader)))
    .filter(([leader, failure]) => !isOutageReported || !isEffect(leader, failure))
    .sort(([a], [b]) => a - b)
}

/**
 * Whether it is known that writes make progress. Every leader must report its offsets, because a stall elsewhere says
 * nothing about that leader's partitions. There are two exceptions. A stopping broker without metadata does not know
 * that it leads, and may need the restart to learn it, so it does not block its own stop. A leader to which the
 * exporter cannot connect is not counted on anyway.
 */
export function isProgressKnown(situation: Situation, stopping: ReadonlySet<number>): boolean {
  const { view, history, judgement } = situation
  const { stalls, unreadLeaders, degradation } = judgement
  if (isStallSuspected(situation) || mayStillBeStuck(situation, stopping)) return false
  if (unreadLeaders.length === 0) return stalls !== undefined
  const cannotReport = (id: number): boolean =>
    probeFailureIfRunning(judgement.brokers.get(id)) !== undefined ||
    (stopping.has(id) && degradation?.brokers.get(id)?.hasNoMetadata === true)
  return view.offsets !== undefined && history.stalls.stalls !== undefined && unreadLeaders.every(cannotReport)
}

/**
 * How long after the exporter's start a stuck replica may still be undetected. replica-progress.ts needs up to 70 s to
 * find one that is out of sync.
 */
const rediscoveryMs = 80_000

/**
 * Whether a broker that did not replicate before the exporter's restart may still be stuck. If it is not catching up
 * now, it cannot be trusted yet, although it may still be in the ISRs of idle partitions.
 */
function mayStillBeStuck({ at, history, judgement }: Situation, stopping: ReadonlySet<number>): boolean {
  const { restoredSuspects = [] } = history.degradation
  if (at.mono - (history.topologyAt?.first ?? at.mono) >= rediscoveryMs) return false
  const { brokers, outOfSync, degradation } = judgement
  return restoredSuspects
    .filter((id) => !stopping.has(id) && brokers.get(id)?.canTakeOver === true)
    .some((id) => outOfSync?.has(id) === true && degradation?.catchUp.get(id) !== 'shrinking')
}

/**
 * The shortest time for which a stall stays suspected. The suspicion lasts until a later poll, and at least this long,
 * because one poll may fail to read the partition.
 */
const suspicionMs = 2_500

/** Whether a high watermark has just been seen not to advance, but not yet for long enough to count as a stall. */
function isStallSuspected({ history, view, at }: Situation): boolean {
  const { suspectedAt } = history.stalls
  return suspectedAt >= (view.offsets?.at.mono ?? Infinity) || at.mono - suspectedAt < suspicionMs
}

/** The leaders that respond again after a pause, and have not yet reported that their writes are committed. */
export function justReturnedLeaders({ history, judgement }: Situation): readonly number[] {
  return [...history.stalls.unprovenLeaders.keys()].filter((id) => judgement.brokers.get(id)?.state === 'up')
}
