import { expect, it } from 'vitest'
import { failoversOf } from '../../../../src/answers/status/failovers.ts'
import { watchedCluster } from '../../../answers/incidents/watched-cluster.ts'

it.each([
  [0, /^Writes were affected for 1\d s \(3 partitions at the peak\)/],
  [20, /^Writes were affected for [34]\d s \(3 partitions at the peak; (19|2\d) s of it before this failure\)/],
])('says how much of the impact came before a crash that follows a stall of %i s', (seconds, text) => {
  const cluster = Object.assign(watchedCluster(), { isStalled: true }).pass(seconds).kill(1).pass(10)
  cluster.isStalled = false
  cluster.pass(15)
  expect(failoversOf(cluster.store.state.failovers.records)[0]?.costText).toMatch(text)
})
