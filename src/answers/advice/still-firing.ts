/** The clause that names critical alerts that outlast their faults. */
import type { FiringAlert } from '../../engine/records/faults.ts'
import { list } from '../../model/text/text.ts'

export function stillFiringClause(alerts: readonly FiringAlert[]): string {
  const names = [...new Set(alerts.map(({ name }) => name))]
  return `${list(names)} ${names.length === 1 ? 'is' : 'are'} still firing`
}
