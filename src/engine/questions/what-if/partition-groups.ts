/**
 * Groups similar partitions, so that may-stop judges each group once instead of each partition. Any stop has the same
 * effect on all partitions of a group. With one of three brokers down, 100,000 partitions form only a handful of
 * groups.
 */
import { offsetsTopic } from '../../../model/facts/groups.ts'
import { listHas } from '../../../model/helpers/int-lists.ts'
import type { PartitionTable } from '../../subjects/partitions/table.ts'

export interface PartitionGroup {
  /** The index of the group's first partition. Only this partition is judged, and the result applies to the group. */
  readonly row: number
  readonly count: number
}

interface Group extends PartitionGroup {
  count: number
  readonly traits: readonly number[]
}

/** Groups the partitions that `isWanted` selects. The groups are sorted by the index of their first partition. */
export function groupPartitions(table: PartitionTable, isWanted: (row: number) => boolean): readonly PartitionGroup[] {
  const groups: Group[] = []
  const byHash = new Map<number, Group>()
  const { adding, elr } = table
  // Reuse one array for all partitions, because allocating an array for each would cost more than grouping saves.
  const traits: number[] = []
  for (const { name, first, count } of table.layout.topics) {
    // Judge each partition of these topics separately. Partitions of __consumer_offsets differ in the consumer groups
    // that they store, and partitions with eligible leader replicas (KIP-966) may differ in those replicas.
    const isSpecial = name === offsetsTopic || elr?.partitions.has(name) === true
    for (let row = first; row < first + count; row++) {
      if (!isWanted(row)) continue
      if (isSpecial || adding.has(row)) {
        groups.push({ row, count: 1, traits: [] })
        continue
      }
      const length = writeTraits(table, row, traits)
      const hash = hashOf(traits, length)
      const same = byHash.get(hash)
      if (same !== undefined && hasTraits(same, traits, length)) {
        same.count++
        continue
      }
      const group: Group = { row, count: 1, traits: traits.slice(0, length) }
      byHash.set(hash, group)
      groups.push(group)
    }
  }
  return groups
}

const replicaFlags = { inSync: 1, offline: 2, inLastIsr: 4 } as const
const flagValues = 8
const traitsBeforeReplicas = 3

/**
 * Writes the numbers that identify a partition's group into `traits`, and returns how many it wrote. In order:
 * - the leader
 * - the min ISR
 * - whether the min ISR is a broker default
 * - each replica with its flags, sorted by broker id
 */
function writeTraits(table: PartitionTable, row: number, traits: number[]): number {
  const { layout, leader, replicas, isr, offline, minIsr, memory } = table
  const topic = layout.topicOf[row] ?? 0
  traits[0] = leader[row] ?? 0
  traits[1] = minIsr.byTopic[topic] ?? 0
  traits[2] = minIsr.differing?.inherits[topic] ?? 0
  let length = traitsBeforeReplicas
  const end = replicas.starts[row + 1] ?? 0
  for (let i = replicas.starts[row] ?? 0; i < end; i++) {
    const id = replicas.values[i] ?? 0
    let trait = id * flagValues
    if (listHas(isr, row, id)) trait += replicaFlags.inSync
    else if (listHas(memory.lastNonEmptyIsr, row, id)) trait += replicaFlags.inLastIsr
    if (listHas(offline, row, id)) trait += replicaFlags.offline
    // Insertion sort, so that the order of the replicas does not matter.
    let at = length++
    for (; at > traitsBeforeReplicas && (traits[at - 1] ?? 0) > trait; at--) traits[at] = traits[at - 1] ?? 0
    traits[at] = trait
  }
  return length
}

function hashOf(traits: readonly number[], length: number): number {
  let hash = 0
  for (let i = 0; i < length; i++) hash = (Math.imul(hash, 1_021) + (traits[i] ?? 0)) & 0x3fff_ffff
  return hash
}

function hasTraits(group: Group, traits: readonly number[], length: number): boolean {
  if (group.traits.length !== length) return false
  for (let i = 0; i < length; i++) if (group.traits[i] !== traits[i]) return false
  return true
}
