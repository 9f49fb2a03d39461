/** The clusters on which the pages of topics and the search are tested and measured. */
import { groupsOf, type GroupSpec } from './consumer-groups.ts'
import { depsOf, type HugeCluster } from './page-scenes.ts'
import { ClusterScene } from './cluster-scene.ts'

/** Names that break a careless URL or page. Kafka allows only the first two and the last, but other services allow more. */
export const awkwardNames = [
  'pay.ments.v1',
  '..x..',
  '.',
  '..',
  'a/b/../c',
  `it's "quoted"`,
  '<img src=x onerror=alert(1)>',
  'a&page=2#b?c=%2F+d',
  't'.repeat(249),
] as const

/** The fixture does not change, so its records are dated ahead, and never grow old. */
const ageMs = -3_600_000

const reading = (topic: string, partitions: number, leader: number): GroupSpec['offsets'] =>
  Array.from({ length: partitions }, (_, partition) => ({ topic, lag: (partition * 7) % 20, ageMs, leader }))

/** Four healthy brokers. Each group reads all of one topic, and broker 1 coordinates it. */
export function withReaders(
  topics: Readonly<Record<string, number>>,
  readers: Readonly<Record<string, string>>,
): HugeCluster {
  const cluster = new ClusterScene({ brokers: 4, topics })
  const specs = Object.entries(readers).map(([id, topic]) => ({ id, offsets: reading(topic, topics[topic] ?? 0, 1) }))
  cluster.reportGroups(groupsOf(specs, cluster.store.now.mono))
  const deps = depsOf(cluster.store)
  return { cluster: cluster.run(20), deps }
}

/** `orders` has replicas on every broker, and `audit-log` on brokers 1 to 3. */
export function shop(): HugeCluster {
  return withReaders(
    { 'audit-log': 1, orders: 6, 'orders.retry': 2, payments: 4, clicks: 60 },
    { billing: 'orders', 'order-mailer': 'orders', 'search-indexer': 'clicks' },
  )
}

/** Each of `awkwardNames` is a topic, and a group that reads it. */
export function awkward(): HugeCluster {
  const each = <Value>(valueOf: (name: string) => Value) =>
    Object.fromEntries(awkwardNames.map((name) => [name, valueOf(name)]))
  return withReaders(
    each(() => 1),
    each((name) => name),
  )
}

export const largeTopic = 'clickstream'

/**
 * One large topic, and the other partitions in topics of 10. There is a group for every 10 partitions. Each reads a part
 * of the large topic, and `service-7` all of it.
 */
export function manyTopics(partitions: number): HugeCluster {
  const large = partitions < 6_000 ? partitions / 10 : 5_000
  const brokers = partitions < 60_000 ? 12 : 60
  const small = Array.from(
    { length: (partitions - large) / 10 },
    (_, index) => [`events.of.tenant-${index}`, 10] as const,
  )
  const cluster = new ClusterScene({ brokers, topics: { [largeTopic]: large, ...Object.fromEntries(small) } })
  const specs = Array.from({ length: partitions / 10 }, (_, index) => {
    const coordinator = (index % brokers) + 1
    return { id: `service-${index}`, coordinator, offsets: reading(largeTopic, index === 7 ? large : 5, coordinator) }
  })
  const fact = groupsOf(specs, cluster.store.now.mono)
  // Object literals, as the source builds them. The fixture's spreads give each group a hidden class of its own.
  const groups = fact.groups.map(({ id, type, state, members, coordinator }) => {
    return { id, type, state, members, coordinator }
  })
  cluster.reportGroups({ ...fact, groups, knownIds: fact.commits.layout.ids })
  const deps = depsOf(cluster.store)
  return { cluster: cluster.run(4), deps }
}
