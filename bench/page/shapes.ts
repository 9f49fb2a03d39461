/** Simulated clusters of one size in different shapes, each of which makes another part of the work the largest. */
import type { Groups } from '../../src/model/facts/groups.ts'
import { groupsOf } from '../../testbed/scenes/consumer-groups.ts'
import { ClusterScene } from '../../testbed/scenes/cluster-scene.ts'

interface Shape {
  readonly topicSize: number
  readonly groups: number
  /** Put before the name of each topic and group. */
  readonly prefix?: string
}

/** By name, the shape for a number of partitions. */
export const shapes = {
  usual: (partitions) => ({ topicSize: 10, groups: partitions / 100 }),
  'tiny-topics': (partitions) => ({ topicSize: 1, groups: partitions / 100 }),
  'huge-topics': (partitions) => ({ topicSize: partitions / 4, groups: 4 }),
  'many-groups': (partitions) => ({ topicSize: 3, groups: partitions / 3 }),
  'long-names': (partitions) => ({ topicSize: 6, groups: partitions / 60, prefix: 'com.example.platform.'.repeat(11) }),
} satisfies Record<string, (partitions: number) => Shape>

export interface ShapedCluster {
  readonly cluster: ClusterScene
  /** One of its topics, and a group that reads it. */
  readonly topic: string
  readonly group: string
}

/** Each group reads all partitions of one topic. */
export function shapedCluster(partitions: number, { topicSize, groups, prefix = '' }: Shape): ShapedCluster {
  const topicName = (index: number): string => `${prefix}events.${index}`
  const groupId = (index: number): string => `${prefix}service-${index}`
  const names = Array.from({ length: partitions / topicSize }, (_, index) => topicName(index))
  const brokers = partitions < 60_000 ? 12 : 60
  const cluster = new ClusterScene({ brokers, topics: Object.fromEntries(names.map((name) => [name, topicSize])) })
  const specs = Array.from({ length: groups }, (_, index) => {
    const broker = (index % brokers) + 1
    // The fixture does not change, so the records are dated ahead, and never grow old.
    const offset = { topic: topicName(index % names.length), lag: index % 7, ageMs: -3_600_000, leader: broker }
    return { id: groupId(index), coordinator: broker, offsets: Array.from({ length: topicSize }, () => offset) }
  })
  cluster.reportGroups(asPolled(groupsOf(specs, cluster.store.now.mono)))
  return { cluster, topic: topicName(1), group: groupId(1) }
}

/** Object literals, as the source builds them. The fixture's spreads give each group a hidden class of its own. */
export function asPolled(fact: Groups): Groups {
  const groups = fact.groups.map(({ id, type, state, members, coordinator }) => {
    return { id, type, state, members, coordinator }
  })
  return { ...fact, groups, knownIds: fact.commits.layout.ids }
}
