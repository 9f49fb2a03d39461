import { expect, it } from 'vitest'
import { watchedCluster } from './watched-cluster.ts'

it.each([8, 20])('stops counting a %i s total outage 2 s after its end, if no metadata follows', (seconds) => {
  const cluster = watchedCluster().kill(1).kill(2).kill(3).pass(seconds)
  Object.assign(cluster, { lacksMetadata: true }).start(1, 2, 3).pass(30)
  Object.assign(cluster, { lacksMetadata: false }).pass(10)
  const { impactMs, gaps, isLowerBound } = cluster.incidents[0] ?? expect.fail('no incident')
  expect([impactMs / 1_000, isLowerBound]).toEqual([seconds + 2, true])
  expect(gaps.map(({ from, until = Infinity }) => (until - from) / 1_000)).toEqual([28])
  expect(cluster.store.state.failovers.records).toMatchObject([{ hasGap: true }])
})
