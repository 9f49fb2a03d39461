import { describe, expect, it } from 'vitest'
import { searchConsumers } from '../../testbed/simulator/consumers/search.ts'

describe('the exporter in stories of consumers', () => {
  it.each([1, 26, 51, 76])('is right in 25 stories from seed %i, also when it is disturbed', async (seed) => {
    expect(await searchConsumers(seed, 25)).toEqual({ findings: [], failingStories: 0 })
  })
})
