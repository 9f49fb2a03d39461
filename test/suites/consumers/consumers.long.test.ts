import { expect, it } from 'vitest'
import { importOnWire } from '../../../testbed/simulator/bundle.ts'
import type * as Suite from '../../../testbed/simulator/suite.ts'

const { search } = await importOnWire<typeof Suite>('suite.ts')

// These seeds have each kind of disturbance, offsets that expire, and rare commits.
it.each([1, 2, 3, 5, 6])('the exporter keeps every invariant in the story of consumers %i', async (seed) => {
  expect(await search({ kind: 'consumers', seed, stories: 1 })).toEqual([])
})
