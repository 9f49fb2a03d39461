import { expect, it } from 'vitest'
import { groupPartitions } from '../../../../src/engine/questions/what-if/partition-groups.ts'
import { configs } from '../../../../testbed/scenes/facts.ts'
import type { TestStore } from '../../../../testbed/scenes/state.ts'
import { ask, cluster, everywhere, on } from '../../../../testbed/scenes/stops.ts'

function countsIn({ state }: TestStore): readonly number[] | undefined {
  const { partitions } = state.judgement
  return partitions && groupPartitions(partitions, () => true).map(({ count }) => count)
}

it('groups partitions whose replicas differ only in their order, across topics', () => {
  expect(countsIn(cluster({ a: [on(1, 2, 3), on(1, 3, 2)], b: [on(1, 2, 3)] }))).toEqual([3])
})

it('separates partitions by leader, replicas, ISR and offline replicas', () => {
  const short = everywhere(1, [1, 2])
  const orders = [everywhere(1), everywhere(2), on(1, 2), short, { ...short, offline: [3] }]
  expect(countsIn(cluster({ orders }))).toEqual([1, 1, 1, 1, 1])
})

it('separates topics by min ISR, and every partition of __consumer_offsets', () => {
  const store = cluster({ a: [on(1, 2)], b: [on(1, 2)] }).receives('configs', configs({ a: 1, b: 2 }))
  expect(countsIn(store)).toEqual([1, 1])
  expect(countsIn(cluster({ __consumer_offsets: [on(1, 2), on(1, 2)] }))).toEqual([1, 1])
})

it('an answer counts every partition of a group', () => {
  const orders = [everywhere(1), ...Array.from({ length: 5 }, () => everywhere(1, [1, 2]))]
  expect(ask(cluster({ orders }), 'broker=2')).toMatchInlineSnapshot(
    `"no: Not yet: orders-1 and 4 more would reject writes. Broker 3 is not in sync yet."`,
  )
})
