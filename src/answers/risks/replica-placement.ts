/**
 * The reassignment planner: decides which brokers get new replicas. It copies as few replicas as the goals allow, keeps
 * every preferred leader, and gives the same plan for the same input. Its time is linear in the number of partitions.
 */
import { countIds, listLength, listOf } from '../../model/helpers/int-lists.ts'
import type { Partitions, Topic } from '../../model/facts/topology.ts'
import type { Racks } from '../../engine/subjects/brokers/racks.ts'
import type { LeavingBrokers } from '../../engine/questions/risks/fix-facts.ts'

export interface TopicGoal {
  readonly topic: Topic
  /** Partitions with fewer replicas get this many, at most one on each broker. No partition loses replicas. */
  readonly replicationFactor: number
  /** If the racks allow it, this many replicas must remain after the failure of any one rack. */
  readonly minIsr: number
}

export interface Move {
  readonly topic: string
  readonly partition: number
  readonly replicas: readonly number[]
  /** The brokers in `replicas` that have to copy the partition. */
  readonly added: readonly number[]
}

export interface PlacementPlan {
  /** In the order of the goals. */
  readonly moves: readonly Move[]
  /** Topic -> the number of its partitions that need a move, but exceed `maxMoves`. */
  readonly postponed: ReadonlyMap<string, number>
}

/**
 * Plans the moves that meet the goals. `racks` has an entry for each broker. The brokers in `leaving` receive replicas
 * only if no other broker will do.
 */
export function placeReplicas(
  partitions: Partitions,
  racks: Racks,
  goals: readonly TopicGoal[],
  maxMoves = Infinity,
  leaving: LeavingBrokers = new Map(),
): PlacementPlan {
  const planner = new PlacementPlanner(partitions, racks, leaving)
  const moves: Move[] = []
  const postponed = new Map<string, number>()
  for (const goal of goals) {
    const { name, first, count } = goal.topic
    let left = 0
    for (let row = first; row < first + count; row++) {
      if (!planner.needsMove(row, goal)) continue
      if (moves.length < maxMoves) moves.push(planner.move(row, goal))
      else left++
    }
    if (left > 0) postponed.set(name, left)
  }
  return { moves, postponed }
}

/** The file for --reassignment-json-file, with one partition on each line. */
export function reassignmentJson(moves: readonly Move[]): string {
  const lines = moves.map(({ topic, partition, replicas }) => `  ${JSON.stringify({ topic, partition, replicas })}`)
  return `{"version":1,"partitions":[\n${lines.join(',\n')}\n]}\n`
}

interface PlacementBroker {
  readonly id: number
  /** Racks are numbered from 0. A broker without a rack has a number of its own. */
  readonly rack: number
  /** Among equally good racks, brokers with a lower value come first. */
  readonly reluctance: number
  /** The broker's replicas, after the moves so far. */
  replicas: number
  /** How many moves so far have this broker as their preferred leader. */
  movesLed: number
}

class PlacementPlanner {
  readonly #partitions: Partitions
  /** Sorted by id. */
  readonly #brokers: readonly PlacementBroker[]
  readonly #byId: ReadonlyMap<number, PlacementBroker>
  /** Existing replicas move only if every broker has a rack. Otherwise a move might stay within one real rack. */
  readonly #knowsRacks: boolean
  /** Replication factor -> the fewest replicas that the fullest rack can have. */
  readonly #bestSpread: readonly number[]
  /** Rack -> its replicas of one partition. All zero between calls, and reused to avoid an allocation per partition. */
  readonly #inRack: Int32Array

  constructor(partitions: Partitions, racks: Racks, leaving: LeavingBrokers) {
    const sorted = [...racks].sort(([a], [b]) => a - b)
    const rackKeys = [...new Set(sorted.map(([id, rack]) => rack ?? id))]
    const replicas = countIds(partitions.replicas.values)
    this.#partitions = partitions
    this.#brokers = sorted.map(([id, rack]) => ({
      id,
      rack: rackKeys.indexOf(rack ?? id),
      replicas: replicas.get(id) ?? 0,
      movesLed: 0,
      reluctance: [undefined, 'sparse', 'cordoned'].indexOf(leaving.get(id)),
    }))
    this.#byId = new Map(this.#brokers.map((broker) => [broker.id, broker]))
    this.#knowsRacks = rackKeys.length > 1 && sorted.every(([, rack]) => rack !== undefined)
    this.#bestSpread = bestSpreads(this.#brokers, rackKeys.length)
    this.#inRack = new Int32Array(rackKeys.length)
  }

  needsMove(row: number, goal: TopicGoal): boolean {
    const { replicas } = this.#partitions
    const size = this.#sizeOf(row, goal)
    if (size > listLength(replicas, row)) return true
    const limit = this.#rackLimit(size, goal)
    if (limit >= size) return false
    let fullest = 0
    const [start, end] = [replicas.starts[row] ?? 0, replicas.starts[row + 1] ?? 0]
    for (let i = start; i < end; i++) fullest = Math.max(fullest, this.#occupy(this.#brokerOf(replicas.values[i])))
    this.#inRack.fill(0)
    return fullest > limit
  }

  move(row: number, goal: TopicGoal): Move {
    const { layout, replicas, leader } = this.#partitions
    const size = this.#sizeOf(row, goal)
    const current = Array.from(listOf(replicas, row), (id) => this.#brokerOf(id))
    const kept = this.#keep(current, leader[row], this.#rackLimit(size, goal))
    const chosen = [...kept]
    while (chosen.length < size) chosen.push(this.#add(chosen))
    this.#inRack.fill(0)
    const added = rotated(chosen.slice(kept.length), chosen[0]).map(({ id }) => id)
    return {
      topic: goal.topic.name,
      partition: layout.partition[row] ?? -1,
      replicas: [...kept.map(({ id }) => id), ...added],
      added,
    }
  }

  #sizeOf(row: number, { replicationFactor }: TopicGoal): number {
    return Math.max(listLength(this.#partitions.replicas, row), Math.min(replicationFactor, this.#brokers.length))
  }

  /**
   * The most replicas that one rack may hold, so that min ISR replicas survive its failure. If no placement achieves
   * that, at least one replica must survive.
   */
  #rackLimit(size: number, { minIsr }: TopicGoal): number {
    if (!this.#knowsRacks || size < 2) return size
    return (this.#bestSpread[size] ?? size) <= size - minIsr ? size - minIsr : size - 1
  }

  /**
   * Chooses the current replicas that stay. In a rack with too many, the preferred leader has priority, then the
   * leader, then the emptiest brokers.
   */
  #keep(current: readonly PlacementBroker[], leader: number | undefined, limit: number): readonly PlacementBroker[] {
    const rank = (broker: PlacementBroker): number => (broker === current[0] ? 0 : broker.id === leader ? 1 : 2)
    const dropped: PlacementBroker[] = []
    for (const broker of [...current].sort((a, b) => rank(a) - rank(b) || a.replicas - b.replicas)) {
      if (this.#replicasInRackOf(broker) < limit) {
        this.#occupy(broker)
      } else {
        broker.replicas--
        dropped.push(broker)
      }
    }
    return current.filter((broker) => !dropped.includes(broker))
  }

  /** Chooses the broker with the fewest replicas, among those whose racks have the fewest of this partition. */
  #add(chosen: readonly PlacementBroker[]): PlacementBroker {
    let best: PlacementBroker | undefined
    for (const broker of this.#brokers) {
      const order =
        best === undefined
          ? -1
          : this.#replicasInRackOf(broker) - this.#replicasInRackOf(best) ||
            broker.reluctance - best.reluctance ||
            broker.replicas - best.replicas
      if (order < 0 && !chosen.includes(broker)) best = broker
    }
    if (best === undefined) throw new Error('a partition has more replicas than there are brokers')
    best.replicas++
    this.#occupy(best)
    return best
  }

  #replicasInRackOf({ rack }: PlacementBroker): number {
    return this.#inRack[rack] ?? 0
  }

  /** Counts a replica in the broker's rack, and returns the new count. */
  #occupy(broker: PlacementBroker): number {
    return (this.#inRack[broker.rack] = this.#replicasInRackOf(broker) + 1)
  }

  #brokerOf(id: number | undefined): PlacementBroker {
    const broker = this.#byId.get(id ?? -1)
    if (broker === undefined) throw new Error(`broker ${id} has a replica, but is not among the brokers of the plan`)
    return broker
  }
}

/**
 * Rotates the order of the new replicas from move to move. Kafka fails over to the next replica in the list, so this
 * spreads a failed broker's leaderships over the others.
 */
function rotated(
  added: readonly PlacementBroker[],
  preferred: PlacementBroker | undefined,
): readonly PlacementBroker[] {
  if (preferred === undefined || added.length < 2) return added
  const by = preferred.movesLed++ % added.length
  return [...added.slice(by), ...added.slice(0, by)]
}

/**
 * For each replication factor n, the fewest replicas that the fullest rack can have. If the racks are filled in rounds
 * of one broker each, the nth replica lands in round `result[n]`.
 */
function bestSpreads(brokers: readonly PlacementBroker[], rackCount: number): readonly number[] {
  const sizes = new Int32Array(rackCount)
  const rounds = brokers.map(({ rack }) => (sizes[rack] = (sizes[rack] ?? 0) + 1))
  return [0, ...rounds.sort((a, b) => a - b)]
}
