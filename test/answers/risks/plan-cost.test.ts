import { expect, it } from 'vitest'
import { planCost, planCostText } from '../../../src/answers/risks/plan-cost.ts'
import { topologyOf } from '../../support/views.ts'

/** A partition size in bytes that takes ten minutes to copy at the throttled rate. */
const size = 30e9

/** Each partition is written as its leader, followed by the brokers that it is copied to. */
function costOf(copies: readonly (readonly number[])[], sizes: readonly number[] | undefined) {
  const { partitions } = topologyOf({ t: copies.map(([leader = -1]) => ({ leader })) })
  const moves = copies.map(([, ...added], partition) => ({ topic: 't', partition, replicas: [9, ...added], added }))
  return planCost(moves, partitions, sizes && Float64Array.from(sizes))
}

// prettier-ignore
it.each([
  ['a leader sends each copy', [[1, 2, 3]], 1_200],
  ['the current leaders send in parallel', [[1, 2], [3, 4]], 600],
  ['a receiver has one throttle for all leaders', [[1, 3], [2, 3]], 1_200],
  ['sending and receiving have a throttle each', [[1, 2], [2, 1]], 600],
])('%s', (_, copies, seconds) => {
  expect(costOf(copies, [size, size])).toEqual({ bytes: 2 * size, seconds, unknownPartitions: 0 })
})

it.each([
  [[size, size], '56 GiB takes about 20 min'],
  [[1_024, 0], '1 KiB takes less than a minute'],
  [[0, 0], 'no local data'],
  [[size, Number.NaN], '1 partition is not known: expect at least 28 GiB, and 10 min or more'],
  [[0, Number.NaN], '1 partition is not known, so neither is the duration'],
  [undefined, '2 partitions is not known, so neither is the duration'],
])('sizes %j: %s', (sizes, text) => {
  const copy = [1, 2]
  expect(planCostText(costOf([copy, copy], sizes))).toContain(text)
})
