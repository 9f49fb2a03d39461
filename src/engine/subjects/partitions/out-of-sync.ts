/** Counts each broker's replicas that are outside the ISR although they have a leader to fetch from. */
import { listHas } from '../../../model/helpers/int-lists.ts'
import { noLeader, type Partitions } from '../../../model/facts/topology.ts'
import { reach, type ReachOf } from '../brokers/brokers.ts'
import type { Adding } from './reassignments.ts'
import { isUnderReplicated } from './replication.ts'

export interface OutOfSync {
  /** Replicas that have left the ISR. */
  readonly dropped: number
  /** Replicas that a reassignment is adding. */
  readonly adding: number
  /** The leaders of the partitions that are counted in `dropped` and `adding`. */
  readonly leaders: ReadonlySet<number>
}

/** Broker id -> its counts. Brokers without such replicas are omitted. */
export function countOutOfSync(
  partitions: Partitions,
  reachOf: ReachOf,
  adding: Adding,
): ReadonlyMap<number, OutOfSync> {
  const { leader, replicas, isr } = partitions
  const byBroker = new Map<number, { dropped: number; adding: number; leaders: Set<number> }>()
  for (let row = 0; row < leader.length; row++) {
    const leaderId = leader[row] ?? noLeader
    if (!isUnderReplicated(partitions, row) || leaderId === noLeader || reachOf(leaderId) === reach.down) continue
    const end = replicas.starts[row + 1] ?? 0
    for (let i = replicas.starts[row] ?? 0; i < end; i++) {
      const id = replicas.values[i] ?? -1
      if (listHas(isr, row, id)) continue
      const counts = byBroker.getOrInsertComputed(id, () => ({ dropped: 0, adding: 0, leaders: new Set() }))
      if (adding.get(row)?.includes(id) === true) counts.adding++
      else counts.dropped++
      counts.leaders.add(leaderId)
    }
  }
  return byBroker
}
