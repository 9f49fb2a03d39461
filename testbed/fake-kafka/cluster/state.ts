/** The topics, partitions and offsets of a fake cluster. */
import type { FakeLog, FakeRecord } from '../protocol/log-search.ts'
import type { FakeNode, FakePartition, FakeTopic } from '../protocol/replies.ts'

/** A partition that commands may change; lists are replaced, never changed in place. */
export interface PartitionState extends FakePartition {
  leader: number
  replicas: readonly number[]
  isr: readonly number[]
  offline: readonly number[]
  epoch: number
  /** Error code in Metadata replies. */
  error: number
  /** Error code in its leader's ListOffsets replies. */
  offsetError: number
  /** The log that ListOffsets by timestamp searches. Without it, every search finds the log start. */
  log?: FakeLog
  /** Every record from offset 0. If set, the partition has its own offsets, and `advanced` does not apply. */
  records?: FakeRecord[]
  /** The replicas that a reassignment adds and removes. */
  adding: readonly number[]
  removing: readonly number[]
}

export interface TopicState extends FakeTopic {
  readonly name: string
  readonly partitions: readonly PartitionState[]
  minIsr: number
  uncleanElection: boolean
  /** The `ClusterState.clock` of the topic's last change. Older encodings are stale. */
  changedAt: number
}

export interface Shape {
  readonly brokers: number
  readonly partitions: number
  readonly topicPartitions: number
  readonly replicas: number
}

/** A view of the cluster. All brokers share one, except that each frozen broker has a stale copy. */
export class ClusterState {
  readonly clusterId: string
  controllerId = 1
  brokers: readonly FakeNode[] = []
  /** Added to every log end. */
  advanced = 0
  /** The records that each replica has beyond the high watermark, as in a partition that is being written to. */
  uncommitted = 0
  /** Counts the changes of brokers, controller, partitions and offsets. */
  clock = 1
  /** The number in the name of the oldest consumer group. Raising it replaces old groups with new ones. */
  firstGroup = 0
  readonly topics: TopicState[]
  readonly byName: Map<string, TopicState>
  #replacedTopics = 0

  constructor(topics: readonly TopicState[], clusterId = clusterIdOf(0)) {
    this.clusterId = clusterId
    this.topics = [...topics]
    this.byName = new Map(topics.map((topic) => [topic.name, topic]))
  }

  /** Deletes the oldest topic, and creates one with the same partitions under a name that was never used. */
  replaceTopic(): void {
    const index = this.#replacedTopics % this.topics.length
    const old = this.topics[index]
    if (old === undefined) return
    const topic = { ...old, name: topicName(this.topics.length + this.#replacedTopics++), changedAt: ++this.clock }
    this.topics[index] = topic
    this.byName.delete(old.name)
    this.byName.set(topic.name, topic)
  }

  /** A copy for a broker that no longer receives metadata updates. */
  copy(): ClusterState {
    const topics = this.topics.map((topic) => ({
      ...topic,
      partitions: topic.partitions.map((partition) => ({ ...partition })),
    }))
    const copy = new ClusterState(topics, this.clusterId)
    copy.firstGroup = this.firstGroup
    copy.controllerId = this.controllerId
    copy.brokers = this.brokers
    copy.advanced = this.advanced
    copy.uncommitted = this.uncommitted
    copy.clock = this.clock
    return copy
  }
}

/** A cluster ID that differs between processes, because a fleet warns of two clusters with one ID. */
export function clusterIdOf(index: number): string {
  return `fake-cluster-${process.pid}-${index}`
}

function topicName(number: number): string {
  return `team-${number % 17}.events-${String(number).padStart(6, '0')}`
}

export function logStart(partition: number): number {
  return (partition % 7) * 1_000
}

export function logEnd(partition: number, advanced: number): number {
  return logStart(partition) + 1_000_000 + advanced
}

/** Assigns replicas round-robin, as Kafka does. Every partition is led by its preferred leader. */
export function healthyTopics({ brokers, partitions, topicPartitions, replicas }: Shape): readonly TopicState[] {
  const lists = Array.from({ length: brokers }, (_, first) =>
    Array.from({ length: Math.min(replicas, brokers) }, (_, i) => ((first + i) % brokers) + 1),
  )
  return Array.from({ length: Math.ceil(partitions / topicPartitions) }, (_, t) => {
    const count = Math.min(topicPartitions, partitions - t * topicPartitions)
    return {
      name: topicName(t),
      minIsr: Math.min(2, replicas),
      uncleanElection: false,
      changedAt: 1,
      partitions: hashOrder(count).map((partition) => healthyPartition(partition, lists[(t + partition) % brokers])),
    }
  })
}

const nothing: readonly number[] = []

export function healthyPartition(partition: number, replicas: readonly number[] = []): PartitionState {
  const leader = replicas[0] ?? -1
  return {
    partition,
    leader,
    replicas,
    isr: replicas,
    offline: nothing,
    epoch: 0,
    error: 0,
    offsetError: 0,
    adding: nothing,
    removing: nothing,
  }
}

/** The numbers 0 to count - 1 in a fixed, scrambled order, like the iteration order of a hash map. */
export function hashOrder(count: number): readonly number[] {
  const hash = (i: number): number => Math.imul(i + 1, 0x9e3779b1) >>> 0
  return Array.from({ length: count }, (_, i) => i).sort((a, b) => hash(a) - hash(b))
}
