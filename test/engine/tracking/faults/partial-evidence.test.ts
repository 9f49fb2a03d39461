import { expect, it } from 'vitest'
import { entry } from '../../../../src/answers/journal/kinds.ts'
import { StartupEntries } from '../../../../src/answers/journal/since-start.ts'
import { headlineOf } from '../../../../src/answers/status/findings.ts'
import { changeBlocker } from '../../../../src/engine/questions/risks/change-blockers.ts'
import { dead, ensemble, follows, leads, notServing, server } from '../../../../testbed/scenes/coordinators.ts'
import { configs, liveness, offsets, topology, up } from '../../../../testbed/scenes/facts.ts'
import { TestStore } from '../../../../testbed/scenes/state.ts'
import { cluster, everywhere, on, outcome } from '../../../../testbed/scenes/stops.ts'

it.each([
  [false, 'ok', 'writes verified'],
  [true, 'unknown', 'partition orders-0'],
])('the canary works, and the leader refuses another partition: %s -> %s', (isRefused, level, words) => {
  const store = new TestStore()
  for (let second = 0; second < 20; second++) {
    store.pass(1_000).receives('liveness', liveness({ 1: up({ brokerIds: [1] }) }))
    store.receives('topology', topology({ brokers: [1], topics: { canary: [on(1)], orders: [on(1)] } }))
    store.receives('configs', configs({ canary: 1, orders: 1 }))
    const read = offsets(store.state.history.topology ?? topology(), store.now.mono)
    if (isRefused) read.answeredBy[1] = -1
    store.receives('offsets', read)
    const attempts = [{ partition: 0, sentAt: store.now, error: undefined, produceMs: 1, consumeMs: 1, pingMs: 1 }]
    const byBroker = new Map([[1, { attempts, unansweredSince: undefined }]])
    store.receives('canary', { topic: 'canary', topicState: 'present', intervalMs: 1_000, lostRecords: 0, byBroker })
  }
  expect(headlineOf(store.state).summary).toContain(words)
  expect(headlineOf(store.state).level).toBe(level)
})

it.each([
  ['has begun to close connections', server('standalone'), 'unknown open-fault'],
  ['has always closed them, as a TLS port does', dead('closed'), 'yes'],
])('brokers still read from a ZooKeeper that %s', (_, first, answer) => {
  const topics = { orders: [everywhere(1)] }
  const store = cluster(topics).receives('zookeeper', ensemble(first))
  for (let second = 0; second < 20; second++) {
    store.pass(1_000).receives('liveness', liveness({ 1: up(), 2: up(), 3: up() }))
    store.receives('topology', topology({ topics })).receives('configs', configs({ orders: 2 }))
    store.receives('reassignments', { access: 'granted', partitions: [] })
    store.receives('zookeeper', ensemble(dead('closed')))
  }
  expect(outcome(store, 'broker=2')).toBe(answer)
})

it('blocks fixes that restart brokers while nothing shows that an unresponsive ZooKeeper works', () => {
  const store = new TestStore().receives('topology', topology({ topics: { orders: [everywhere(1)] } }))
  store.receives('liveness', liveness({ 1: up(), 2: up(), 3: up() })).receives('zookeeper', ensemble(dead('closed')))
  expect(changeBlocker(store.state)).toEqual({ kind: 'quorum_suspect' })
})

it.each([
  [3, 'up'],
  [1, 'down'],
])('broker 3 was never seen registered, and a bootstrap server is broker %d: %s', (brokerId, state) => {
  const brokerIds = [1, 2]
  const states = liveness({ 1: up({ brokerIds }), 2: up({ brokerIds }), 'boot:9092': up({ brokerIds, brokerId }) })
  const store = cluster({ orders: [everywhere(1, brokerIds)] }, { brokers: brokerIds, states })
  expect(store.state.judgement.brokers.get(3)?.state).toBe(state)
  expect(outcome(store, 'broker=2')).not.toBe('yes')
})

it.each([
  [true, notServing],
  [false, dead()],
])('the advice names the election ports if a majority runs without a leader: %s', (isNamed, third) => {
  const store = cluster().receives('zookeeper', ensemble(leads(2), follows(), follows()))
  for (let second = 0; second < 8; second++) {
    store.pass(1_000).receives('liveness', liveness({ 1: up(), 2: up(), 3: up() }))
    store.receives('zookeeper', ensemble(dead(), notServing, third))
  }
  expect(headlineOf(store.state).advice).toContain('Start zk1')
  expect(headlineOf(store.state).advice.includes('election and quorum ports')).toBe(isNamed)
})

it('a quorum loss is not reported as older than the exporter if the quorum was seen with a leader', () => {
  const { state } = cluster()
  const lost = entry('quorum_lost', { kind: 'zookeeper' })
  const led = entry('quorum_leader', { kind: 'zookeeper', leader: '1' })
  expect(new StartupEntries().mark([lost], state, state)[0]?.found).toBe('undated')
  expect(new StartupEntries().mark([led, lost], state, state)[1]).toEqual(lost)
})

it('a partition failure is not reported as older than the exporter if the partition was seen with a leader', () => {
  const [healthy, unknown] = [cluster().state, new TestStore().state]
  const failed = entry('partitions_unavailable', { leaderless: 0, unreachable_leader: 1, topics: 'orders' })
  expect(new StartupEntries().mark([failed], unknown, unknown)[0]?.found).toBe('undated')
  const startup = new StartupEntries()
  startup.mark([], healthy, unknown)
  expect(startup.mark([failed], unknown, unknown)).toEqual([failed])
})
