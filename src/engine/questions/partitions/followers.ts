/** Looks up how far followers have got: the log end offset of a replica, each broker's lag, and the stuck replicas. */
import { memoize } from '../../../model/helpers/memoize.ts'
import type { Situation } from '../../situation.ts'
import { recordsBehind, secondsLeft, type ReplicaLag } from '../../subjects/partitions/replica-lag.ts'

/** The log end offset of a replica. NaN if the replica was not asked, or reported none. */
export function replicaEndOf({ view, judgement }: Situation, broker: number, row: number): number {
  const polled = view.replicas?.value
  const ends = polled?.layout === judgement.partitions?.layout ? polled?.byBroker.get(broker) : undefined
  return ends?.logEndOffset[indexesOf(ends.rows).get(row) ?? -1] ?? Number.NaN
}

const indexesOf = memoize(
  (rows: Int32Array): ReadonlyMap<number, number> => new Map(Array.from(rows, (row, i) => [row, i])),
)

/** The stuck replicas of one follower and leader, whether or not a degraded broker explains them. */
export interface StuckLink {
  readonly follower: number
  readonly leader: number
  readonly stuckCount: number
}

/**
 * The stuck replicas by follower and leader, the pair with the most replicas first. Empty unless the replicas' log end
 * offsets are current.
 */
export function stuckLinks({ view, history, judgement }: Situation): readonly StuckLink[] {
  if (judgement.degradation === undefined || view.replicas === undefined) return []
  const links = history.degradation.progress?.links ?? []
  return links.filter(({ stuckCount }) => stuckCount > 0).sort((a, b) => b.stuckCount - a.stuckCount)
}

/** The lag of each broker with an out-of-sync replica. A broker is omitted if a replica or leader offset is unknown. */
export function replicaLags({ view, history }: Pick<Situation, 'view' | 'history'>): ReadonlyMap<number, ReplicaLag> {
  const { replicas, topology } = view
  if (replicas === undefined || topology === undefined) return new Map()
  const behind = [...recordsBehind(replicas.value, topology.value.partitions)]
  return new Map(behind.map(([id, records]) => [id, { records, seconds: secondsLeft(id, records, history.lags) }]))
}

/**
 * Whether a broker's lag fell at the last poll, with no replica stuck. After a long rise, the lag's trend would show
 * the turnaround much later.
 */
export function hasLagJustFallen({ history }: Pick<Situation, 'history'>, id: number): boolean {
  const [earlier, last] = history.lags.slice(-2).map(({ behind }) => behind.get(id))
  if (earlier === undefined || last === undefined || last >= earlier) return false
  const links = history.degradation.progress?.links ?? []
  return !links.some(({ follower, stuckCount }) => follower === id && stuckCount > 0)
}
