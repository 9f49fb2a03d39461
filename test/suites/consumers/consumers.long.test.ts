import { describe, expect, it } from 'vitest'
import { searchConsumers } from '../../../testbed/simulator/consumers/search.ts'

describe('the exporter in stories of consumers', () => {
  it.each([1, 26, 51, 76])('is right in 25 stories from seed %i, also when it is disturbed', async (seed) => {
    expect(await searchConsumers(seed, 25)).toEqual({ findings: [], failingStories: 0 })
  })

  it.each([
    ['a deployment with a new group id falls into a restart', 728],
    ['periodic partitions stand beside an unread one', 1_324],
    ['a restart hides a part of the first pause', 1_547],
    ['a partition gets stuck during a restart', 1_734],
    ['a failover holds up the commits beside a stuck partition', 100_705],
    ['a hang ends during a restart', 100_750],
    ['deployments shorten two pauses of a sink', 100_915],
    ['a group is too slow through a failover', 101_510],
    ['a restart hides the last rounds of a rebalance', 201_943],
    ['a sink resumes one partition at a time', 300_762],
    ['a slow sink stays too slow through a restart', 301_266],
    ['a job without members passes its limit in a failover', 400_774],
    ['the last commit before a hang is first seen after a failover', 500_105],
    ['a hang and a purge fall into a restart', 501_333],
  ])('is right when %s', async (_, seed) => {
    expect((await searchConsumers(seed, 1)).findings).toEqual([])
  })
})
