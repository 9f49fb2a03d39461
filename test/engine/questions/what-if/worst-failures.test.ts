import { expect, it } from 'vitest'
import { worstFailures } from '../../../../src/engine/questions/what-if/worst-failures.ts'
import {
  addressOf,
  configs,
  down,
  liveness,
  topology,
  up,
  type PartitionSpec,
} from '../../../../testbed/scenes/facts.ts'
import { TestStore } from '../../../../testbed/scenes/state.ts'

const ids = [1, 2, 3, 4, 5, 6]
const states = (gone: readonly number[] = []) =>
  liveness(Object.fromEntries(ids.map((id) => [id, gone.includes(id) ? down() : up({ brokerIds: ids })])))

/** Brokers 1 and 4 are in rack a, 2 and 5 in b, 3 and 6 in c. */
function cluster(orders: readonly PartitionSpec[], minIsr = 2, gone: readonly number[] = []) {
  const brokers = ids.map((id) => ({ id, ...addressOf(id), rack: ['c', 'a', 'b'][id % 3] }))
  return new TestStore()
    .receives('topology', topology({ brokers, topics: { orders } }))
    .receives('liveness', states(gone))
    .receives('reassignments', { access: 'granted', partitions: [] })
    .receives('configs', configs({ orders: minIsr }))
    .tick(100).state
}

const on = (...replicas: readonly number[]): PartitionSpec => ({ leader: replicas[0] ?? -1, replicas })

it.each<[string, ReturnType<typeof cluster>, readonly number[] | undefined, number | undefined, string | undefined]>([
  ['the pair that shares most partitions', cluster([on(1, 2, 3), on(4, 5, 6), on(2, 1, 6)]), [1, 2], 2, undefined],
  ['two replicas in one rack', cluster([on(1, 4, 2), on(4, 5, 6)]), [1, 2], 1, 'a'],
  [
    'with one broker dead, a single further failure is enough',
    cluster([on(1, 2, 3), on(4, 5, 6)], 2, [3]),
    [1],
    1,
    'a',
  ],
  ['three brokers with min ISR 1', cluster([on(1, 2, 3)], 1), [1, 2, 3], 1, undefined],
  ['partitions that never tolerate a failure are ignored', cluster([on(1), on(2, 3)]), undefined, undefined, undefined],
])('%s', (_, state, brokers, partitions, rack) => {
  const worst = worstFailures(state)
  expect([worst?.together?.brokers, worst?.together?.partitions, worst?.rack?.name]).toEqual([
    brokers,
    partitions,
    rack,
  ])
  expect(worstFailures(state)).toBe(worst)
})

it('names brokers with very large ids', () => {
  const large = [7, 200_001, 1_000_000_003]
  const brokers = large.map((id, index) => ({ id, ...addressOf(index + 1) }))
  const { state } = new TestStore()
    .receives('topology', topology({ brokers, topics: { orders: [on(...large)] } }))
    .receives('liveness', liveness({ 1: up(), 2: up(), 3: up() }))
    .receives('reassignments', { access: 'granted', partitions: [] })
    .receives('configs', configs({ orders: 1 }))
    .tick(100)
  expect(worstFailures(state)?.together).toEqual({ brokers: large, partitions: 1 })
})
