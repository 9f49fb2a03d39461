/** Whether the verdicts can use a source's data. */
import type { FactName } from '../../model/view.ts'
import type { Situation } from '../situation.ts'

/** False before the source's first success, and once its data has gone stale. */
export function hasFreshData({ view }: Situation, source: FactName): boolean {
  return view[source] !== undefined
}
