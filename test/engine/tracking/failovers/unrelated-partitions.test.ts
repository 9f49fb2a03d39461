import { expect, it } from 'vitest'
import { watchedCluster } from '../../../answers/incidents/watched-cluster.ts'

it('does not add a partition that is offline on another broker to the impact of an open failover', () => {
  const cluster = watchedCluster({ single: { replicas: [1], minIsr: 1 }, orders: { replicas: [3, 2], minIsr: 1 } })
  cluster.kill(1).pass(25).stop(2).pass(15).start(2).pass(10).start(1).pass(5)
  const costs = cluster.store.state.failovers.records.map(({ cost }) => [cost.unwritable, cost.unwritableMs / 1_000])
  expect(costs).toEqual([
    [1, cluster.truth.get('single')],
    [0, 0],
  ])
})
