import { expect, it } from 'vitest'
import { unwritableSecondsOf } from '../../../../src/engine/tracking/ledger/ledger.ts'
import { liveness, topology, up } from '../../../../testbed/scenes/facts.ts'
import { TestStore } from '../../../../testbed/scenes/state.ts'

it.each([
  [23, true],
  [25, false],
])('after %i hours without a topic in the metadata, its total is kept: %s', (hours, isKept) => {
  const store = new TestStore({ sources: ['liveness', 'topology'] })
  const lists = (names: readonly string[], leader = 1): void => {
    const topics = Object.fromEntries(names.map((name) => [name, [{ leader, replicas: [1, 2, 3] }]]))
    for (let second = 0; second < 10; second++) {
      store.receives('liveness', liveness({ 1: up(), 2: up(), 3: up() }))
      store.receives('topology', topology({ topics }))
      store.tick(1_000)
    }
  }
  lists(['job-1', 'orders'])
  lists(['job-1', 'orders'], -1)
  lists(['orders'])
  store.tick(hours * 3_600_000)
  lists(['job-2', 'orders'])
  const { ledger } = store.state
  expect([ledger.closedMs.has('job-1'), ledger.unlistedSince.has('job-1')]).toEqual([isKept, isKept])
  expect(unwritableSecondsOf(ledger, 'orders')).toBeCloseTo(10, 0)
})
