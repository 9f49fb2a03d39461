/** The fact of the source `groups`: each topic has one consumer group without lag, which comes and goes with it. */
import { offsetsPartitionOf, offsetsTopic, type Group, type Groups } from '../../src/model/facts/groups.ts'
import type { BrokerFacts } from '../../testbed/simulator/sources/brokers.ts'

export function groupsOf(brokers: BrokerFacts): Groups {
  const { layout, listed } = brokers
  const coordinators = listed.filter(({ topic }) => topic === offsetsTopic).map(({ leader }) => leader)
  const idOf = (topic: string): string => `readers-of-${topic}`
  const knownIds = layout.topics.flatMap(({ name, internal }) => (internal ? [] : [idOf(name)]))
  const groups = knownIds.flatMap((id): Group[] => {
    const coordinator = coordinators[offsetsPartitionOf(id, coordinators.length)] ?? -1
    return brokers.isProbedUp(coordinator) ? [{ id, type: 'classic', state: 'Stable', members: 1, coordinator }] : []
  })
  const ids = groups.map(({ id }) => id)
  const read = listed.filter(({ topic }) => ids.includes(idOf(topic)))
  const column = (value: number): Float64Array => new Float64Array(read.length).fill(value)
  const end = Float64Array.from(read, ({ highWatermark }) => highWatermark)
  const commits = {
    layout: {
      ids,
      partitions: layout,
      groupOf: Int32Array.from(read, ({ topic }) => ids.indexOf(idOf(topic))),
      partitionOf: Int32Array.from(read, (partition) => listed.indexOf(partition)),
    },
    committed: end,
    end,
    start: column(0),
    lag: column(0),
    writtenAt: column(Infinity),
    lost: column(0),
    answeredBy: Int32Array.from(read, ({ leader }) => leader),
  }
  return { groups, commits, knownIds, deniedCount: 0, omitted: 0 }
}
