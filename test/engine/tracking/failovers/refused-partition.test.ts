/** After a topic id mismatch, Metadata names a leader that responds, but that refuses the partition. */
import { expect, it } from 'vitest'
import { isBrokerInSync } from '../../../../src/answers/failover-test/measurement.ts'
import { nextSteps } from '../../../../src/answers/advice/next-steps.ts'
import { findingsOf } from '../../../../src/answers/status/findings.ts'
import { faultsOf } from '../../../../src/engine/tracking/faults/faults.ts'
import { partitionCounts } from '../../../../src/engine/questions/partitions/counts.ts'
import { IncidentLog } from '../../../../src/answers/incidents/incident-log.ts'
import { configs, down, liveness, topology, up } from '../../../../testbed/scenes/facts.ts'
import { offsetsWith } from '../../../support/stalls.ts'
import { TestStore } from '../../../../testbed/scenes/state.ts'

it('keeps the failover, a failover test and the incident open until the restarted leader serves its partition', () => {
  const store = new TestStore()
  const { recorder } = new IncidentLog(store.store)
  const pass = (seconds: number, leader: 'serves' | 'down' | 'refuses') => {
    const isDown = leader === 'down'
    const brokers = isDown ? [2, 3] : [1, 2, 3]
    const listed = topology({ brokers, topics: { orders: [{ leader: isDown ? -1 : 1, replicas: [1] }] } })
    for (let second = 0; second < seconds; second += 2) {
      store.pass(2_000).receives('liveness', liveness({ 1: isDown ? down('refused') : up(), 2: up(), 3: up() }))
      store.receives('topology', listed)
      const offsets = offsetsWith(store.state.history.topology ?? listed, store.now.mono, {})
      if (leader !== 'serves') offsets.answeredBy.fill(-1)
      const commits = offsets.commits && { ...offsets.commits, refused: new Set(leader === 'refuses' ? [0] : []) }
      store.receives('offsets', { ...offsets, commits }).receives('configs', configs({ orders: 1 }))
      store.receives('reassignments', { access: 'granted', partitions: [] })
    }
    const ends = [...store.state.failovers.records, ...recorder.incidents()].map(({ until }) => until !== undefined)
    return [...ends, isBrokerInSync(1, store.state)]
  }
  pass(6, 'serves')
  pass(6, 'down')
  expect(pass(20, 'refuses')).toEqual([false, false, false])
  expect(partitionCounts(store.state).unavailable).toBe(1)
  expect(faultsOf(store.state, ['unreachable_leader'])).toMatchObject([{ holds: true }])
  expect(findingsOf(store.state)[0]?.text).toContain('broker 1, which does not serve it')
  expect(nextSteps(store.state)).toMatchObject([{ action: 'check_broker', reason: 'not_serving' }])
  expect(pass(4, 'serves')).toEqual([true, true, true])
  expect(recorder.incidents()[0]?.topics[0]?.unwritableMs).toBeGreaterThanOrEqual(24_000)
})
