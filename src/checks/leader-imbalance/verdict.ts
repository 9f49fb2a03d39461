/** Finds the broker that still leads far more than its share of partitions after other brokers have returned. */
import { listHas } from '../../model/helpers/int-lists.ts'
import { memoize } from '../../model/helpers/memoize.ts'
import type { Partitions } from '../../model/facts/topology.ts'
import { isHeld } from '../../model/records/turns.ts'
import type { Situation } from '../../engine/situation.ts'
import type { Affected } from '../../engine/questions/risks/affected.ts'

/** The fewest extra partitions that count as an imbalance. Fewer hardly change the load of a broker. */
const minExtraLeaders = 5
/**
 * The smallest ratio of a broker's extra partitions to its own that counts as an imbalance. One restart in a cluster of
 * three gives 50 %.
 */
const minExtraShare = 0.4

export interface LeaderImbalance extends Affected {
  readonly broker: number
  /** The number of partitions that the broker leads. */
  readonly leaders: number
  /** How many of the partitions that the broker leads have a preferred leader that could take them back. */
  readonly extra: number
  /** The number of partitions in the cluster. */
  readonly partitions: number
  /** False while moving leaders could do harm. */
  readonly isElectionSafe: boolean
}

/** Leader -> preferred replica -> the number of partitions that could move to that replica, because it is in sync. */
const movableLeaders = memoize(({ leader, replicas, isr }: Partitions) => {
  const byLeader = new Map<number, Map<number, number>>()
  for (let row = 0; row < leader.length; row++) {
    const current = leader[row] ?? -1
    const preferred = replicas.values[replicas.starts[row] ?? 0] ?? -1
    if (current < 0 || current === preferred || !listHas(isr, row, preferred)) continue
    const byPreferred = byLeader.getOrInsertComputed(current, () => new Map())
    byPreferred.set(preferred, (byPreferred.get(preferred) ?? 0) + 1)
  }
  return byLeader
})

export function imbalanceOf(situation: Situation): LeaderImbalance | undefined {
  const { judgement } = situation
  const { partitions } = judgement
  // Without the real ISR, it is not known whether a preferred replica could take over.
  if (partitions === undefined || judgement.underReplicated === undefined) return undefined
  const isUp = (id: number): boolean => judgement.brokers.get(id)?.state === 'up'
  const [worst] = [...movableLeaders(partitions)]
    .map(([broker, byPreferred]) => ({
      broker,
      leaders: judgement.replication?.perBroker.get(broker)?.leaders ?? 0,
      extra: [...byPreferred].reduce((sum, [preferred, number]) => sum + (isUp(preferred) ? number : 0), 0),
    }))
    .filter(
      ({ broker, leaders, extra }) =>
        isUp(broker) && extra >= Math.max(minExtraLeaders, minExtraShare * (leaders - extra)),
    )
    .sort((a, b) => b.extra - a.extra || a.broker - b.broker)
  if (worst === undefined) return undefined
  const names = [String(worst.broker)]
  return { ...worst, names, partitions: partitions.leader.length, isElectionSafe: isSettled(situation) }
}

/**
 * Whether the cluster has no fault and no turn (a restart lock) is held. Otherwise a preferred leader election could
 * move leaders to a broker that is degraded, or about to be stopped.
 */
function isSettled({ judgement, conditions, turns }: Situation): boolean {
  const isFaultless = !conditions.some(({ holds }) => holds === true) && judgement.degradation?.brokers.size === 0
  return isFaultless && judgement.underReplicated === 0 && !turns.some(isHeld)
}
