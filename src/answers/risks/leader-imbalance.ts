/**
 * The note on a broker that leads far more than its share of partitions, with the command that rebalances the leaders.
 */
import { toolsFor } from '../../wording/commands.ts'
import type { State } from '../../engine/store.ts'
import { riskDetail } from '../../engine/questions/risks/risks.ts'
import { imbalanceText, rebalancesByItself } from './risk-text.ts'

export interface ImbalanceNote {
  readonly broker: number
  readonly text: string
  readonly advice: string
  /** Absent while moving leaders could do harm. */
  readonly command: string | undefined
}

export function imbalanceNoteOf(state: State): ImbalanceNote | undefined {
  const found = riskDetail(state, 'broker leader_imbalance')
  if (found === undefined) return undefined
  const note = { broker: found.broker, text: imbalanceText(found) }
  if (!found.isElectionSafe) return { ...note, advice: rebalancesByItself, command: undefined }
  const command = toolsFor(state).electPreferredLeaders()
  return { ...note, advice: `${rebalancesByItself} To move them now, run:`, command }
}
