import { expect, it } from 'vitest'
import { headlineOf } from '../../../src/answers/status/findings.ts'
import { toleratedFailures } from '../../../src/engine/questions/what-if/tolerance.ts'
import { watchedCluster } from '../incidents/watched-cluster.ts'
import { liveness, up } from '../../../testbed/scenes/facts.ts'

it('is a warning if a broker has returned since the ISRs were last read', () => {
  const cluster = watchedCluster()
  const { store } = cluster
  store.receives('liveness', liveness({ 1: up(), 2: up(), 3: up({}, store.now.mono) }))
  expect(headlineOf(store.state).summary).toBe(
    'Serving. Redundancy is not known: the ISRs have not been read since broker 3 began to respond again.',
  )
  expect(headlineOf(store.state).level).toBe('warning')
  expect(headlineOf(cluster.pass(2).store.state).level).toBe('ok')
})

it('is negative during a stall, both in the metric and in the fleet view', () => {
  const cluster = watchedCluster()
  cluster.isStalled = true
  const { state } = cluster.pass(15).store
  expect([state.judgement.margins?.acksAll.all, toleratedFailures(state)]).toEqual([-1, -1])
})
