/** Whether the verdicts can use a source's data, and whether the exporter sees the cluster at all. */
import type { FactName } from '../../model/view.ts'
import { lacksCredentials } from '../../model/facts/liveness.ts'
import type { Situation } from '../situation.ts'

/** False before the source's first success, and once its data has gone stale. */
export function hasFreshData({ view }: Situation, source: FactName): boolean {
  return view[source] !== undefined
}

/** Whether brokers respond, and the exporter can log in to them. */
export function isClusterSeen({ judgement, history }: Situation): boolean {
  return judgement.reachable === true && !lacksCredentials(history.liveness)
}

/** `mono` ms from which this process has watched the cluster. */
export const watchedSince = ({ history }: Situation): number => history.startedAt
