/** What the model's group coordinators would report at this instant, with the lag of each commit. */
import type { Group, Groups } from '../../../src/model/facts/groups.ts'
import { findRow, topicsByName, type Layout } from '../../../src/model/facts/topology.ts'
import type { Cluster } from '../kafka/cluster.ts'
import { exists, homeOf, type Group as Stored } from '../kafka/groups.ts'
import { writtenAt } from '../kafka/records.ts'
import { responds } from './brokers.ts'

function described({ id, type, state, assigned }: Stored, coordinator: number): Group {
  const byTopic = [...Map.groupBy(assigned, ({ topic }) => topic)]
  const assignment = new Map(byTopic.map(([topic, partitions]) => [topic, partitions.map(({ index }) => index)]))
  const common = { id, state, coordinator, members: state === 'Empty' ? 0 : 1 }
  if (type === 'assign') return { ...common, type: 'classic', protocolType: '' }
  return { ...common, type, protocolType: 'consumer', assignment: state === 'Empty' ? undefined : assignment }
}

export function groupsOf(cluster: Cluster, layout: Layout, mono: number): Groups {
  const isHeard = (id: number): boolean => responds(cluster, cluster.brokers[id - 1])
  const coordinatorOf = ({ id }: Stored): number => homeOf(cluster, id)?.leader ?? -1
  const known = [...cluster.groups.byId.values()].filter(exists).sort((a, b) => (a.id < b.id ? -1 : 1))
  const heard = known.filter((group) => isHeard(coordinatorOf(group)))
  const topics = topicsByName(layout)
  const rows = heard.flatMap(({ commits }, group) =>
    Array.from(commits, ([partition, { offset }]) => {
      const topic = topics.get(partition.topic)
      const row = topic === undefined ? -1 : findRow(layout, topic, partition.index)
      return { group, row, partition, offset, end: isHeard(partition.leader) ? partition.highWatermark : Number.NaN }
    }).sort((a, b) => a.row - b.row),
  )
  const column = (value: (row: (typeof rows)[number]) => number): Float64Array => new Float64Array(rows.map(value))
  const ints = (value: (row: (typeof rows)[number]) => number): Int32Array => new Int32Array(rows.map(value))
  const ids = heard.map(({ id }) => id)
  const commits = {
    layout: { ids, partitions: layout, groupOf: ints(({ group }) => group), partitionOf: ints(({ row }) => row) },
    committed: column(({ offset }) => offset),
    end: column(({ end }) => end),
    start: column(({ partition }) => partition.log.start),
    lag: column(({ offset, end }) => end - offset),
    writtenAt: column(({ partition: { log }, offset, end }) =>
      offset >= end ? Infinity : mono - cluster.now + writtenAt(log, Math.max(offset, log.start)),
    ),
    lost: column(({ partition, offset }) => Math.max(0, partition.log.start - offset)),
    answeredBy: ints(({ partition, end }) => (Number.isNaN(end) ? -1 : partition.leader)),
  }
  const groups = heard.map((group) => described(group, coordinatorOf(group)))
  return { groups, commits, knownIds: known.map(({ id }) => id), deniedCount: 0, omitted: 0 }
}
