/** Finds what has happened to the quorums and to the controller between two moments. */
import { decidesFailover } from '../../subjects/quorum/metadata-mode.ts'
import { seemsAvailable, type QuorumKind, type QuorumVerdict } from '../../subjects/quorum/quorum.ts'
import type { Situation } from '../../situation.ts'

export type QuorumEvent =
  | { readonly kind: 'lost' | 'back'; readonly quorum: QuorumKind }
  | { readonly kind: 'elected'; readonly quorum: QuorumKind; readonly leader: QuorumVerdict['leader'] }
  | { readonly kind: 'new_controller'; readonly broker: number }

/** `reportedLost`: the quorums whose loss the caller has reported, perhaps before the exporter restarted. */
export function quorumEventsBetween(
  before: Situation,
  after: Situation,
  reportedLost?: ReadonlySet<QuorumKind>,
): readonly QuorumEvent[] {
  const [was, is] = [before.history.quorums, after.history.quorums]
  const events = [...after.judgement.quorums].flatMap(([quorum, verdict]): readonly QuorumEvent[] => {
    if (!decidesFailover(after, quorum)) return []
    const wasLost = was.lost.has(quorum) || reportedLost?.has(quorum) === true
    if (wasLost) return !is.lost.has(quorum) && seemsAvailable(verdict) === true ? [{ kind: 'back', quorum }] : []
    // The first verdict after the exporter's start is no change.
    if (!before.judgement.quorums.has(quorum)) return []
    if (is.lost.has(quorum)) return [{ kind: 'lost', quorum }]
    const electedAt = is[quorum]?.elections.recent.at(-1)?.at
    const isElected = electedAt !== undefined && electedAt !== was[quorum]?.elections.recent.at(-1)?.at
    return isElected ? [{ kind: 'elected', quorum, leader: verdict.leader }] : []
  })
  const { controller, controllerChanges, coordinator } = after.history
  // In KRaft mode the controller is the quorum's leader, whose election is an event already.
  const hasChanged = coordinator !== 'kraft' && controllerChanges.count > before.history.controllerChanges.count
  const broker = hasChanged ? controller?.id : undefined
  return broker !== undefined ? [...events, { kind: 'new_controller', broker }] : events
}
