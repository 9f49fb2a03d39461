import { expect, it } from 'vitest'
import { SizeSums } from '../../../src/collect/sources/size-sums.ts'
import { partitionSizes } from '../../../src/engine/questions/partitions/sizes.ts'
import { exposition, series } from '../../../testbed/scenes/exposition.ts'
import { topology } from '../../../testbed/scenes/facts.ts'
import { answering, running } from '../../support/outages.ts'

const topics = { a: [{ leader: 1, replicas: [1, 2] }], b: [{ leader: 2, replicas: [2, 3] }] }
type Replica = readonly [topic: string, partition: number, bytes: number]
const reports: readonly (readonly Replica[])[] = [
  [
    ['a', 0, 10],
    ['deleted', 0, 99],
  ],
  [
    ['a', 0, 12],
    ['b', 0, 50],
  ],
  [
    ['b', 0, 50],
    ['b', -1, 5],
  ],
]

function reportedBy(...ids: readonly number[]) {
  const cluster = topology({ topics })
  const sums = new SizeSums(cluster.partitions)
  for (const id of ids) {
    const all = reports[id - 1] ?? []
    const replicas = {
      topics: all.map(([topic], first) => ({ topic, first, end: first + 1 })),
      partitions: all.map((each) => each[1]),
      bytes: all.map((each) => each[2]),
    }
    Array.from(sums.add(id, [{ path: '/data', replicas }]))
  }
  const store = running([])
    .receives('topology', cluster)
    .receives('disks', { brokers: new Map(ids.map((id) => [id, []])), sizes: sums.finish() })
  const shown = (wantsTopic: (topic: string) => boolean = () => true) =>
    series(exposition(store.state, { wantsTopic }), 'kafka_ha_topic_size_bytes')
  return { store, sums, shown }
}

it('adds up all replicas, future ones too, and follows the topic filter', () => {
  const { shown } = reportedBy(1, 2, 3)
  expect(shown()).toEqual({ 'topic=a': 22, 'topic=b': 105 })
  expect(shown((topic) => topic === 'b')).toEqual({ 'topic=b': 105 })
})

it('leaves out only the topics of a broker that has not reported, or has gone down since', () => {
  expect(reportedBy(1, 2).shown()).toEqual({ 'topic=a': 22 })
  const { store, shown } = reportedBy(1, 2, 3)
  store.pass(1_000).receives('liveness', answering([1, 2]))
  expect(shown()).toEqual({ 'topic=a': 22 })
})

it("keeps each size with its topic when another is created, and takes a partition's size from its leader", () => {
  const { store, shown } = reportedBy(1, 2, 3)
  const later = topology({ topics: { ...topics, aa: topics.a } })
  store.receives('topology', later)
  expect(shown()).toEqual({ 'topic=a': 22, 'topic=b': 105 })
  expect(partitionSizes(store.state, later.partitions.layout)).toEqual(Float64Array.of(10, Number.NaN, 50))
})

it("lists a directory's largest topics first", () => {
  expect(reportedBy(2).sums.largest).toMatchObject([
    { topic: 'b', bytes: 50 },
    { topic: 'a', bytes: 12 },
  ])
})

it("keeps each replica's own size, in the order of the assignment", () => {
  expect([...(reportedBy(2, 3).sums.finish().replicas?.bytes ?? [])]).toEqual([Number.NaN, 12, 50, 50])
})
