import { expect, it } from 'vitest'
import { OffsetBatches } from '../../../../src/collect/sources/groups/offset-batches.ts'

const groupsOf = (count: number) => Array.from({ length: count }, (_, i) => `group-${i}`)

it.each([
  ['500 small groups', 1_200, 50, 500, [500, 500, 200]],
  ['200 groups that have not been read yet', 500, undefined, 500, [200, 200, 100]],
  ['50,000 offsets', 25, 5_000, 500, [10, 10, 5]],
  ['one group that alone exceeds the limit', 2, 60_000, 500, [1, 1]],
  ['one group if the broker cannot batch', 3, 0, 1, [1, 1, 1]],
])('a request names at most %s', (_, count, offsets, maxGroups, expected) => {
  const [batches, groups] = [new OffsetBatches(), groupsOf(count)]
  if (offsets !== undefined) for (const group of groups) batches.note(group, offsets)
  const split = batches.split(groups, maxGroups)
  expect(split.map(({ length }) => length)).toEqual(expected)
  expect(split.flat()).toEqual(groups)
})

it('forgets the size of a group that is gone', () => {
  const batches = new OffsetBatches()
  batches.note('large', 60_000)
  batches.split(['other'], 500)
  expect(batches.split(['large', 'other'], 500)).toEqual([['large', 'other']])
})
