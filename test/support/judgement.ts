/** Gives verdicts directly, for tests that are not about how those verdicts arise. */
import type { State } from '../../src/engine/store.ts'
import { nextConditions } from '../../src/engine/tracking/faults/conditions.ts'
import type { Judgement } from '../../src/engine/judgement.ts'
import { serversInMaintenance } from '../../src/engine/tracking/turn-phases.ts'
import { withMaintenance } from '../../src/engine/tracking/faults/maintenance.ts'
import { decidesFailover } from '../../src/engine/subjects/quorum/metadata-mode.ts'
import type { QuorumKind } from '../../src/engine/subjects/quorum/quorum.ts'
import type { ExitCause } from '../../src/model/facts/exit-lines.ts'
import type { ServerExit } from '../../src/engine/subjects/brokers/exit-causes.ts'
import { nextLifecycles } from '../../src/engine/tracking/server-lifecycle/lifecycles.ts'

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

/** Gives brokers that are down an exit cause, as their logs would. */
export function withExitCauses(state: State, causes: Readonly<Record<number, ExitCause>>, detail = '/data'): State {
  const lives = new Map(state.history.lives)
  const exitCauses = new Map<number, ServerExit>()
  for (const [id, cause] of Object.entries(causes)) {
    const exit = { cause, at: state.at.wall, detail }
    const life = lives.get(`broker ${id}`)
    if (life?.outage === undefined) throw new Error(`broker ${id} is not down`)
    lives.set(`broker ${id}`, { ...life, outage: { ...life.outage, ownCause: { exit } } })
    exitCauses.set(Number(id), exit)
  }
  const history = { ...state.history, lives: nextLifecycles({ ...state, history: { ...state.history, lives } }) }
  return { ...state, history, judgement: { ...state.judgement, exitCauses } }
}
