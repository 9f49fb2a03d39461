/**
 * Finds the failures that would stop acks=all writes to the most partitions: the worst set of up to three brokers, and
 * the worst rack.
 */
import { memoize } from '../../../model/helpers/memoize.ts'
import type { Racks } from '../../subjects/brokers/racks.ts'
import { neededAfterFailover } from '../../subjects/partitions/min-isr.ts'
import { needsReplicas } from '../../subjects/partitions/table.ts'
import type { Situation } from '../../situation.ts'
import { countedReplicas } from '../../subjects/partitions/reassignments.ts'
import { eachAtLevel, reliability, type Replicas } from '../../subjects/redundancy/replicas.ts'

/** Larger sets of brokers are unlikely to fail together. */
const maxSetSize = 3

/** Each count is the number of partitions that would start to reject writes with acks=all. */
export interface WorstFailures {
  /** Among the smallest sets of brokers whose failure stops writes, the set that affects the most partitions. */
  readonly together: { readonly brokers: readonly number[]; readonly partitions: number } | undefined
  /** The rack whose failure affects the most partitions. undefined unless the brokers are in several racks. */
  readonly rack: { readonly name: string; readonly partitions: number } | undefined
}

/** undefined while the margins are not known. */
export function worstFailures({ history, judgement }: Situation): WorstFailures | undefined {
  const { replicas, margins, brokers } = judgement
  return replicas && margins && findWorst(replicas, [...brokers.keys()], history.racks)
}

/**
 * Finds the worst set of brokers and the worst rack. Ignores partitions that tolerate no failure even with a full ISR,
 * because losing any one of their brokers already stops their writes.
 */
const findWorst = memoize((replicas: Replicas, ids: readonly number[], racks: Racks): WorstFailures => {
  const { table } = replicas
  // Brokers and racks are numbered from 0, so that a set packs into one number however large the ids are.
  const rackNames = [...new Set(racks.values())]
  const rackOf = ids.map((id) => rackNames.findIndex((name) => name !== undefined && name === racks.get(id)))
  const indexOf: number[] = []
  ids.forEach((id, index) => (indexOf[id] = index))
  const bySet = new Map<number, number>()
  const byRack = new Map<number, number>()
  let smallest = maxSetSize
  // The array and the functions are reused, because allocating them for each partition takes most of the time.
  const usable = { brokers: new Int32Array(ids.length), length: 0 }
  const addUsable = (id: number): void => insertSorted(usable, indexOf[id] ?? 0)
  const countSet = (set: number): void => void bySet.set(set, (bySet.get(set) ?? 0) + 1)
  for (let row = 0; row < table.leader.length; row++) {
    if (!needsReplicas(table, row)) continue
    usable.length = 0
    eachAtLevel(replicas, row, reliability.ready, addUsable)
    const needed = Math.max(1, neededAfterFailover(table.minIsr, table, row))
    // Writes to this partition stop when `size` of its usable replicas fail.
    const size = usable.length - needed + 1
    if (size < 1 || countedReplicas(table, row, table.adding) <= needed) continue
    if (rackNames.length > 1) countRacks(usable, rackOf, size, byRack)
    if (size > smallest) continue
    if (size < smallest) bySet.clear()
    smallest = size
    eachSet(usable, size, 0, 0, countSet)
  }
  const together = highestOf(bySet)
  const rack = highestOf(byRack)
  return {
    together: together && { brokers: idsOf(together[0], smallest, ids), partitions: together[1] },
    rack: rack && { name: rackNames[rack[0]] ?? '', partitions: rack[1] },
  }
})

/** The usable replicas of a partition: the first `length` items of `brokers`, which has room for all brokers. */
interface Usable {
  /** Indexes in the list of all broker ids, in ascending order. */
  readonly brokers: Int32Array
  length: number
}

function insertSorted(usable: Usable, broker: number): void {
  const { brokers } = usable
  let at = usable.length++
  for (; at > 0 && (brokers[at - 1] ?? 0) > broker; at--) brokers[at] = brokers[at - 1] ?? 0
  brokers[at] = broker
}

/** Adds one to the count of each rack that occurs at least `size` times. A broker without a rack has -1 in `rackOf`. */
function countRacks(
  { brokers, length }: Usable,
  rackOf: readonly number[],
  size: number,
  counts: Map<number, number>,
): void {
  for (let i = size - 1; i < length; i++) {
    const rack = rackOf[brokers[i] ?? 0] ?? -1
    let earlier = 0
    for (let j = 0; j < i; j++) if (rackOf[brokers[j] ?? 0] === rack) earlier++
    // Count each rack only once: when the loop reaches its occurrence number `size`.
    if (rack >= 0 && earlier === size - 1) counts.set(rack, (counts.get(rack) ?? 0) + 1)
  }
}

function highestOf<Key>(counts: ReadonlyMap<Key, number>): readonly [Key, number] | undefined {
  let highest: readonly [Key, number] | undefined
  for (const entry of counts) if (highest === undefined || entry[1] > highest[1]) highest = entry
  return highest
}

/** Visits each set of `size` brokers, packed into one number with a digit for each broker. */
function eachSet(usable: Usable, size: number, from: number, set: number, visit: (set: number) => void): void {
  const { brokers, length } = usable
  for (let i = from; i <= length - size; i++) {
    const larger = set * brokers.length + (brokers[i] ?? 0)
    if (size === 1) visit(larger)
    else eachSet(usable, size - 1, i + 1, larger, visit)
  }
}

function idsOf(set: number, size: number, ids: readonly number[]): readonly number[] {
  return Array.from({ length: size }, (_, i) => ids[Math.floor(set / ids.length ** (size - 1 - i)) % ids.length] ?? -1)
}
