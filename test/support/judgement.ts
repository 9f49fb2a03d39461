/** Gives verdicts directly, for tests that are not about how those verdicts arise. */
import type { State } from '../../src/engine/store.ts'
import { nextConditions } from '../../src/engine/tracking/faults/conditions.ts'
import type { Judgement } from '../../src/engine/judgement.ts'
import { serversInMaintenance } from '../../src/engine/tracking/turn-phases.ts'
import { withMaintenance } from '../../src/engine/tracking/faults/maintenance.ts'
import { decidesFailover } from '../../src/engine/subjects/quorum/metadata-mode.ts'
import type { QuorumKind } from '../../src/engine/subjects/quorum/quorum.ts'

/** The state with these verdicts, and with the conditions that follow from them. */
export function withJudgement(state: State, verdicts: Partial<Judgement>): State {
  const judgement = { ...state.judgement, ...verdicts }
  const isNeeded = (kind: QuorumKind): boolean => decidesFailover(state, kind)
  const measured = nextConditions(
    state.conditions,
    state.view,
    judgement,
    state.at,
    isNeeded,
    judgement.partitions?.adding,
  )
  const conditions = withMaintenance(state.conditions, measured, { ...state, judgement }, serversInMaintenance(state))
  return { ...state, judgement, conditions }
}
