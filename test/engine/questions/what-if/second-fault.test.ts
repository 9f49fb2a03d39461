/** One fault must not change the answers about a second, unrelated fault. */
import { describe, expect, it } from 'vitest'
import { nextSteps } from '../../../../src/answers/advice/next-steps.ts'
import { configs, down, liveness, topology, up } from '../../../../testbed/scenes/facts.ts'
import { ReplicatingCluster } from '../../../support/replicating-cluster.ts'
import { offsetsWith } from '../../../support/stalls.ts'
import { TestStore } from '../../../../testbed/scenes/state.ts'
import { outcome } from '../../../../testbed/scenes/stops.ts'

const all = [1, 2, 3]
const sizes = { sizeBytes: 0, totalBytes: undefined, usableBytes: undefined }
const offlineOn1 = {
  brokers: new Map(
    all.map((id) => [id, ['/a', '/b'].map((path) => ({ ...sizes, path, isOnline: id !== 1 || path === '/a' }))]),
  ),
}

function play(store: TestStore, seconds: number, { running = all, pairIsr = [1, 2], isStalled = false } = {}) {
  const probe = (id: number) => (running.includes(id) ? up({ brokerIds: running }) : down())
  const topics = {
    orders: [{ leader: 1, replicas: all, isr: running }],
    ...(pairIsr.length > 0 && { pair: [{ leader: 1, replicas: [1, 2], isr: pairIsr }] }),
  }
  for (let second = 0; second < seconds; second++) {
    const metadata = topology({ brokers: running, topics })
    store.pass(1_000).receives('liveness', liveness({ 1: probe(1), 2: probe(2), 3: probe(3) }))
    store.receives('topology', metadata).receives('configs', configs({ orders: 2, pair: 2 }))
    store.receives('reassignments', { access: 'granted', partitions: [] })
    const waiting = isStalled ? { 0: { logEnd: 151, highWatermark: 101 } } : {}
    store.receives('offsets', offsetsWith(store.state.history.topology ?? metadata, store.now.mono, waiting))
  }
  return store
}

const actionsOf = (store: TestStore) => nextSteps(store.state).map(({ action }) => action)

describe('the restart for an offline log directory', () => {
  it('is not advised or allowed from the first symptom of a stall, even if no replica is known to cause the stall', () => {
    const store = play(new TestStore(), 20, { pairIsr: [] }).receives('disks', offlineOn1)
    expect(actionsOf(store)).toContain('restart')
    expect(outcome(store, 'broker=1')).toMatch(/^yes/)
    play(store, 1, { pairIsr: [], isStalled: true })
    for (let second = 0; second < 8; second++)
      expect(outcome(play(store, 1, { pairIsr: [], isStalled: true }), 'broker=1')).not.toMatch(/^yes/)
    expect(actionsOf(store)).not.toContain('restart')
    expect(store.state.judgement.margins?.acksAll.all).toBe(-1)
  })

  it('waits while a dead broker is still in the ISR', () => {
    const cluster = new ReplicatingCluster()
    cluster.configs = configs({ t: 1 })
    cluster.run(60).probes.set(3, down())
    const actions = actionsOf(cluster.run(4).store.receives('disks', offlineOn1))
    expect(actions).toContain('check_broker')
    expect(actions).not.toContain('restart')
  })
})

it('the impact of a restart does not include the long outage of a partition on other brokers', () => {
  const store = play(new TestStore(), 5)
  play(store, 100, { pairIsr: [1] })
  play(store, 10, { pairIsr: [1], running: [1, 2] })
  play(store, 100, { pairIsr: [1] })
  const [record, ...others] = store.state.failovers.records
  expect(others).toEqual([])
  expect(record?.cost.unwritableMs).toBeLessThan(15_000)
})
