/**
 * Decides how far each in-sync replica can be relied on. Every question of the form "what if these brokers go?" counts
 * replicas here: the margins, the worst failures, may-stop, the restart plan and the next steps.
 */
import { listHas, listLength } from '../../../model/helpers/int-lists.ts'
import { memoize } from '../../../model/helpers/memoize.ts'
import { findRow, topicsByName } from '../../../model/facts/topology.ts'
import { stillWorks, type Degradation } from '../brokers/degraded.ts'
import type { Broker, Brokers } from '../brokers/details.ts'
import { hasClosedPort } from '../brokers/brokers.ts'
import type { PartitionTable } from '../partitions/table.ts'

/** The levels of a replica. Each level includes those below it. */
export const reliability = {
  /** Outside the ISR, in an offline log directory, or on a broker that is not known to run. */
  none: 0,
  /** Its broker keeps its session, but does not answer the exporter. Kafka counts the replica as in sync. */
  alive: 1,
  /** Its broker responds, but cannot be relied on to take over the partition (see `TakeoverObstacle`). */
  responding: 2,
  /** The replica can be relied on to become leader and to acknowledge writes. */
  ready: 3,
} as const

/** The partitions, and the state of their replicas. Keeps its identity until either changes. */
export interface Replicas {
  readonly table: PartitionTable
  /** By broker id, the level of the broker's in-sync replicas. An array is several times faster than a map. */
  readonly levels: readonly number[]
  /** The brokers whose state is not known. */
  readonly unknown: ReadonlySet<number>
  /** Brokers that run but neither follow nor lead properly. Kafka may elect them while they are in the ISR. */
  readonly faultyBrokers: ReadonlySet<number>
  /** Follower -> the leaders from which it fetches nothing. */
  readonly brokenLinks: ReadonlyMap<number, ReadonlySet<number>>
  /** `brokenLinks`, plus the links that have failed and are not known to work again. */
  readonly suspectLinks: ReadonlyMap<number, ReadonlySet<number>>
  /** Follower -> the rows of which it fetches nothing. */
  readonly stuckRows: ReadonlyMap<number, ReadonlySet<number>>
}

interface BrokerHealth {
  readonly brokers: Brokers
  readonly degradation: Degradation | undefined
}

export function judgeReplicas(table: PartitionTable, { brokers, degradation }: BrokerHealth): Replicas {
  const levels = new Map<number, number>()
  const unknown = new Set<number>()
  const faulty = new Set<number>()
  for (const [id, broker] of brokers) {
    levels.set(id, levelOfBroker(broker))
    if (broker.state === 'unknown') unknown.add(id)
    if (isFaultyBroker(broker)) faulty.add(id)
  }
  const { links = [], replicas = [], unprovenLinks = [] } = degradation ?? {}
  // A link that has failed still counts as broken while its leader does not respond. Its symptoms vanish in that case,
  // but nothing was repaired.
  const broken = [
    ...links.filter(({ isFlapping }) => isFlapping !== true),
    ...unprovenLinks.filter(({ leader }) => brokers.get(leader)?.state !== 'up' && !faulty.has(leader)),
  ].flatMap(({ follower, leader }) => [follower, leader])
  const stuck = replicas.flatMap(({ topic, partition, follower, isInSync }) => {
    const row = isInSync ? rowOf(table, topic, partition) : -1
    return row < 0 ? [] : [follower, row]
  })
  const suspect = unprovenLinks.flatMap(({ follower, leader }) =>
    faulty.has(follower) || faulty.has(leader) ? [] : [follower, leader],
  )
  return buildReplicas(table, levels, unknown, faulty, broken, suspect, stuck)
}

function levelOfBroker({ canTakeOver, state, presence }: Broker): number {
  if (canTakeOver) return reliability.ready
  if (state === 'up') return reliability.responding
  return presence === 'running' ? reliability.alive : reliability.none
}

function isFaultyBroker(broker: Broker): boolean {
  return broker.degraded !== undefined && !stillWorks(broker.degraded.reason) && !hasClosedPort(broker)
}

function rowOf({ layout }: PartitionTable, name: string, partition: number): number {
  const topic = topicsByName(layout).get(name)
  return topic === undefined ? -1 : findRow(layout, topic, partition)
}

/** The last three arguments are flat lists of pairs, because `memoize` compares the members of a list by identity. */
const buildReplicas = memoize(
  (
    table: PartitionTable,
    levelById: ReadonlyMap<number, number>,
    unknown: ReadonlySet<number>,
    faultyBrokers: ReadonlySet<number>,
    broken: readonly number[],
    suspect: readonly number[],
    stuck: readonly number[],
  ): Replicas => {
    const levels: number[] = []
    for (const [id, level] of levelById) levels[id] = level
    return {
      table,
      levels,
      unknown,
      faultyBrokers,
      brokenLinks: byFirst(broken),
      suspectLinks: byFirst([...broken, ...suspect]),
      stuckRows: byFirst(stuck),
    }
  },
)

function byFirst(pairs: readonly number[]): ReadonlyMap<number, ReadonlySet<number>> {
  const sets = new Map<number, Set<number>>()
  for (let i = 0; i < pairs.length; i += 2) {
    const [key = -1, value = -1] = pairs.slice(i, i + 2)
    sets.getOrInsertComputed(key, () => new Set()).add(value)
  }
  return sets
}

/** The level of any replica. */
export function levelOf(replicas: Replicas, row: number, id: number): number {
  return listHas(replicas.table.isr, row, id) ? levelOfMember(replicas, row, id) : reliability.none
}

/** The level of a replica that is in the ISR. */
export function levelOfMember(replicas: Replicas, row: number, id: number): number {
  const { offline } = replicas.table
  if (listLength(offline, row) > 0 && listHas(offline, row, id)) return reliability.none
  return replicas.levels[id] ?? reliability.none
}

/** How many replicas of a partition have at least this level. */
export function countAtLevel(replicas: Replicas, row: number, level: number): number {
  const { starts, values } = replicas.table.isr
  const end = starts[row + 1] ?? 0
  let count = 0
  for (let i = starts[row] ?? 0; i < end; i++) if (levelOfMember(replicas, row, values[i] ?? -1) >= level) count++
  return count
}

/** Visits the replicas of a partition that have at least this level. */
export function eachAtLevel(replicas: Replicas, row: number, level: number, visit: (id: number) => void): void {
  const { starts, values } = replicas.table.isr
  const end = starts[row + 1] ?? 0
  for (let i = starts[row] ?? 0; i < end; i++) {
    const id = values[i] ?? -1
    if (levelOfMember(replicas, row, id) >= level) visit(id)
  }
}

/** Whether a member of the ISR does not work. That is worse than a missing replica, because Kafka may elect it. */
export function isFaultyMember(
  { table, faultyBrokers, brokenLinks, stuckRows }: Replicas,
  row: number,
  id: number,
): boolean {
  const leader = table.leader[row] ?? -1
  return faultyBrokers.has(id) || brokenLinks.get(id)?.has(leader) === true || stuckRows.get(id)?.has(row) === true
}

/** Whether a member of the ISR could not fetch from another member that Kafka may elect once the leader is gone. */
export function failsAfterElection(replicas: Replicas, row: number, id: number): boolean {
  const unreachable = replicas.suspectLinks.get(id)
  const leader = replicas.table.leader[row]
  if (unreachable === undefined || id === leader) return false
  return someMember(replicas, row, (other) => other !== leader && unreachable.has(other))
}

export function hasFaults({ faultyBrokers, suspectLinks, stuckRows }: Replicas): boolean {
  return faultyBrokers.size + suspectLinks.size + stuckRows.size > 0
}

/** Whether any member of a partition's ISR passes the test. */
export function someMember({ table: { isr } }: Replicas, row: number, test: (id: number) => boolean): boolean {
  const end = isr.starts[row + 1] ?? 0
  for (let i = isr.starts[row] ?? 0; i < end; i++) if (test(isr.values[i] ?? -1)) return true
  return false
}
