/**
 * Covers the time after a broker has failed and before Kafka notices. Finds the leaders that do not respond, and what
 * the partitions will have left once Kafka has removed the failed brokers.
 */
import { listLength } from '../../../model/helpers/int-lists.ts'
import { memoize } from '../../../model/helpers/memoize.ts'
import { misroutedBrokers } from '../../../model/facts/misrouting.ts'
import { hasCopiesAt } from '../../../model/facts/service.ts'
import { provenAlive } from '../../subjects/brokers/running-unreachable.ts'
import { neededInSync } from '../../subjects/partitions/min-isr.ts'
import type { Situation } from '../../situation.ts'
import { health as states, type PartitionHealth } from '../../subjects/partitions/health.ts'
import {
  countAtLevel,
  levelOfMember,
  reliability,
  someMember,
  type Replicas,
} from '../../subjects/redundancy/replicas.ts'
import { majorityOf } from '../../subjects/quorum/quorum.ts'

export interface UnreachableLeader {
  readonly id: number
  readonly partitions: number
  /** How many of these partitions have no other running in-sync replica that could become leader. */
  readonly stranded: number
}

/** The brokers that still lead partitions although clients cannot use them, sorted by id. */
export function unreachableLeaders({ judgement: { health, replicas } }: Situation): readonly UnreachableLeader[] {
  return health === undefined || replicas === undefined ? [] : countByLeader(replicas, health)
}

/** The unreachable leaders that run. Kafka sees no fault in them, so no failover will come. */
export interface RunningLeaders {
  /** Their advertised address leads to another server. */
  readonly misrouted: readonly number[]
  /** They respond that they do not serve a partition. */
  readonly refusing: readonly number[]
}

export function runningLeaders(situation: Situation): RunningLeaders {
  const { view, history, judgement } = situation
  const ids = unreachableLeaders(situation).map(({ id }) => id)
  const wrong = misroutedBrokers(view.knownBrokers, history.liveness, view.service)
  const stateOf = (id: number) => judgement.brokers.get(id)?.state
  return {
    misrouted: ids.filter(
      (id) => wrong.has(id) && (stateOf(id) !== 'down' || provenAlive(history.runningUnreachable).includes(id)),
    ),
    refusing: ids.filter((id) => !wrong.has(id) && stateOf(id) === 'up'),
  }
}

const countByLeader = memoize((replicas: Replicas, health: PartitionHealth): readonly UnreachableLeader[] => {
  const leaders = new Map<number, { id: number; partitions: number; stranded: number }>()
  for (let row = 0; row < health.state.length; row++) {
    if (health.state[row] !== states.unreachableLeader) continue
    const id = replicas.table.leader[row] ?? -1
    const leader = leaders.get(id) ?? { id, partitions: 0, stranded: 0 }
    leader.partitions++
    const isSuccessor = (other: number) => other !== id && levelOfMember(replicas, row, other) >= reliability.alive
    const { service, layout, isr } = replicas.table
    const lacksMajority =
      service.replication === 'raft' &&
      countAtLevel(replicas, row, reliability.alive) < majorityOf(listLength(isr, row))
    if (lacksMajority || (hasCopiesAt(service, layout, row) && !someMember(replicas, row, isSuccessor)))
      leader.stranded++
    leaders.set(id, leader)
  }
  return [...leaders.values()].sort((a, b) => a.id - b.id)
})

/**
 * The indexes of the partitions that will be under min ISR once Kafka removes the brokers that are down from the ISRs.
 * Excludes partitions that will be offline.
 */
export function soonUnderMinIsr({ judgement: { replicas } }: Situation): ReadonlySet<number> {
  return replicas === undefined ? new Set() : underMinIsrAfterFailover(replicas)
}

const underMinIsrAfterFailover = memoize((replicas: Replicas): ReadonlySet<number> => {
  const { table, unknown } = replicas
  const rows = new Set<number>()
  for (let row = 0; row < table.leader.length; row++) {
    const remaining = countAtLevel(replicas, row, reliability.alive)
    const shrinks = remaining > 0 && remaining < listLength(table.isr, row)
    if (!shrinks || remaining >= neededInSync(table.minIsr, table, row)) continue
    if (!someMember(replicas, row, (id) => unknown.has(id))) rows.add(row)
  }
  return rows
})
