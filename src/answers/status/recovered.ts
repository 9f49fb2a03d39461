/** The sentences for critical alerts that outlast their faults. */
import type { FiringAlert } from '../../engine/records/faults.ts'
import { stillFiringClause } from '../advice/still-firing.ts'
import type { Wording } from './finding.ts'

export function recoveredText(alerts: readonly FiringAlert[]): Wording {
  const clause = stillFiringClause(alerts)
  return {
    text: `${clause}, although the fault is no longer seen.`,
    whileServing: `Recovered, but ${clause}.`,
    advice: 'Wait for the alert to resolve. That takes up to 2 minutes, unless the fault returns.',
  }
}
