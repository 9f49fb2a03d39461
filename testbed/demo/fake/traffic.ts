/** The demo's topics, producer and consumers on the fake Kafka. They behave like those of Applications.java. */
import { OFFSETS_TOPIC } from '../../fake-kafka/cluster/named-groups.ts'
import { healthyPartition, type PartitionState, type TopicState } from '../../fake-kafka/cluster/state.ts'
import { TEST_TOPIC } from '../../clients/test-topic.ts'
import { GROUP_NAMES, GROUPS, ORDERS_TOPIC, type Group } from '../groups.ts'

/** The producer writes one record to each partition in a tick. */
export const TICK_MS = 500
/** A slow consumer handles a sixth of what is written. */
const SLOW_TICKS = 6

function partitionOf(number: number, replicas: readonly number[], end = 0) {
  const records = Array.from({ length: end }, (_, offset) => ({ offset, timestamp: Date.now() }))
  return { ...healthyPartition(number, replicas), records, log: { start: 0, segments: [{ records }] } }
}

function topicOf(name: string, partitions: readonly PartitionState[]): TopicState {
  return { name, partitions, internal: name === OFFSETS_TOPIC, minIsr: 1, uncleanElection: false, changedAt: 1 }
}

export class Traffic {
  readonly #orders = [partitionOf(0, [3, 1, 2]), partitionOf(1, [1, 3, 2]), partitionOf(2, [2, 3, 1])]
  readonly #offsets = partitionOf(0, [3, 1, 2])
  readonly #broken = new Set<Group>()
  #ticks = 0
  readonly topics = [
    topicOf(TEST_TOPIC, [partitionOf(0, [2, 3], 1), partitionOf(1, [3, 1], 6), partitionOf(2, [1, 2], 3)]),
    topicOf(ORDERS_TOPIC, this.#orders),
    topicOf(OFFSETS_TOPIC, [this.#offsets]),
  ]
  readonly groups = GROUP_NAMES.map((id) => ({ id, topic: ORDERS_TOPIC, hasMember: true, commits: [0, 0, 0] }))

  act(act: 'break' | 'repair', group: Group): void {
    if (act === 'break') this.#broken.add(group)
    else this.#broken.delete(group)
  }

  /** `working` has the brokers that are neither down nor paused. */
  tick(working: readonly number[]): void {
    this.#ticks++
    // Writes with acks=all wait for every in-sync replica, and so do commits.
    const takesWrites = ({ leader, isr }: PartitionState): boolean =>
      [leader, ...isr].every((id) => working.includes(id))
    if (takesWrites(this.#offsets)) this.#consume(working)
    for (const { records } of [...this.#orders, this.#offsets].filter(takesWrites))
      records.push({ offset: records.length, timestamp: Date.now() })
  }

  #consume(working: readonly number[]): void {
    for (const group of this.groups) {
      const defect = this.#broken.has(group.id) ? GROUPS[group.id].defect : undefined
      group.hasMember = defect !== 'gone'
      if (!group.hasMember || (defect === 'slow' && this.#ticks % SLOW_TICKS !== 0)) continue
      for (const { partition, leader, records } of this.#orders) {
        if (!working.includes(leader) || (defect === 'stuck' && partition === 0)) continue
        const limit = defect === 'slow' ? (group.commits[partition] ?? 0) + 1 : Infinity
        group.commits[partition] = Math.min(records.length, limit)
      }
    }
  }
}
