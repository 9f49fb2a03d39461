/** may-stop says yes only if the controller responds, and no open fault makes the safety of the stop uncertain. */
import { describe, expect, it } from 'vitest'
import { findingsOf, headlineOf } from '../../../src/answers/status/findings.ts'
import { described, kraftQuorum, notLeader, replica, silent, znodes } from '../../../testbed/scenes/coordinators.ts'
import {
  addressOf,
  configs,
  down,
  liveness,
  replicaEnds,
  offsets,
  topology,
  up,
} from '../../../testbed/scenes/facts.ts'
import type { TestStore } from '../../../testbed/scenes/state.ts'
import { answerTo, ask, cluster, everywhere, on, outcome, take } from '../../../testbed/scenes/stops.ts'

const topics = { orders: [everywhere(1), everywhere(2)] }
const healthy = liveness({ 1: up(), 2: up(), 3: up() })
const inKraft = liveness({ 1: up({ kraft: true }), 2: up({ kraft: true }), 3: up({ kraft: true }) })
const none = { access: 'granted', partitions: [] } as const
const outcomes = (store: TestStore) => [1, 2, 3].map((id) => outcome(store, `broker=${id}`))
const fetching = (...ids: number[]) => ids.map((id) => replica(id, 5_000, 0))

function poll(store: TestStore, seconds: number, states = healthy, metadata = topology({ topics })): TestStore {
  for (let i = 0; i < seconds; i++) store.pass(1_000).receives('liveness', states).receives('topology', metadata)
  return store
}

describe('the controller', () => {
  it('blocks every stop but its own while it does not respond', () => {
    const store = poll(cluster(), 12).fails('reassignments')
    expect(outcomes(store)).toEqual(['yes', 'unknown unproven-quorum', 'unknown unproven-quorum'])
    expect(headlineOf(store.state).level).toBe('ok')
    expect(headlineOf(store.fails('reassignments').state).level).toBe('unknown')
    expect(outcomes(store.receives('reassignments', none))).toEqual(['yes', 'yes', 'yes'])
  })

  it('is not expected to fail over while it does not respond', () => {
    const store = poll(cluster(), 12).fails('reassignments').fails('reassignments')
    poll(store, 2, liveness({ 1: up(), 2: down(), 3: up() }))
    expect(headlineOf(store.state).advice).toContain('only if the active controller works')
  })

  it('must have responded since the request for a turn', () => {
    const store = poll(cluster(), 2)
    expect(take(store, 'broker=2')?.answer).toBe('unknown')
    expect(take(store.receives('reassignments', none), 'broker=2')?.answer).toBe('yes')
  })

  it('is not identified while brokers name a random one, as in a migration', () => {
    const random = liveness({ 1: up({ controllerId: 2 }), 2: up({ controllerId: 2 }), 3: up({ controllerId: 2 }) })
    const brokerSettings = { 1: { 'controller.quorum.voters': '11@c1:9093' } }
    const store = poll(poll(cluster(topics, { brokerSettings }), 12), 1, random).fails('reassignments')
    expect(ask(store, 'broker=2')).toMatch(/^unknown: .*KRaft controllers.*--kafka\.controller/)
  })

  it('is accepted in place of the KRaft quorum in dual write, and no ACL is blamed', () => {
    const store = cluster()
      .receives('znodes', znodes({ controller: { id: 11, kraft: true } }))
      .receives('quorum', kraftQuorum([]))
    expect(outcome(store, 'broker=2')).toBe('yes')
    expect(answerTo(store, 'broker=2')?.premises?.find(({ premise }) => premise === 'failover')?.todo).not.toContain(
      'ACL',
    )
    expect(outcome(store.fails('reassignments'), 'broker=2')).toBe('unknown unproven-quorum')
  })

  it('is assumed in dual write if its source is disabled', () => {
    const store = cluster()
    store.store.removeSource('reassignments')
    poll(store, 12).receives('znodes', znodes({ controller: { id: 11, kraft: true } }))
    const answer = answerTo(store.receives('quorum', kraftQuorum([])), 'broker=2')
    expect(answer?.answer).toBe('yes')
    expect(answer?.premises?.find(({ premise }) => premise === 'failover')?.status).toBe('assumed')
  })

  it('counts a voter as missing from its first failed request, unless the leader keeps hearing from it', () => {
    const store = cluster(topics, { states: inKraft })
    const leader = described(fetching(101, 102, 103))
    store.receives('quorum', kraftQuorum([leader, notLeader, notLeader]))
    const quorum = () => kraftQuorum([leader, notLeader, silent(failedAt, 'refused')])
    const failedAt = store.now.mono
    expect(outcome(store.receives('quorum', quorum()), 'host=c2')).toBe('unknown unproven-quorum')
    expect(outcome(store, 'host=c3')).toBe('yes')
    expect(outcome(poll(store, 11, inKraft).receives('quorum', quorum()), 'host=c2')).toBe('yes')
  })
})

describe('an open fault', () => {
  const full = { ...up(), newConnectionFailure: { reason: 'hung', detail: 'no response' } } as const

  it('blocks the stops that rely on the faulty broker, but not the stop of that broker itself', () => {
    const store = cluster(
      { orders: [on(1, 2)], logs: [on(3, 1)] },
      { minIsr: 1, states: liveness({ 1: up(), 2: full, 3: up() }) },
    )
    expect(outcomes(store)).toEqual(['unknown open-fault', 'yes', 'yes'])
    expect(outcome(store, 'broker=1&accept=open-fault')).toBe('yes')
  })

  it.each([
    ['hung', [1, 2, 3], 'unknown open-fault'],
    ['auth', [1, 2, 3], 'yes'],
    ['auth', [2], 'unknown open-fault'],
    ['no_route', [2], 'yes'],
  ] as const)('new connections fail with %s on %j: %s', (reason, failing: readonly number[], expected) => {
    const probe = (id: number) =>
      failing.includes(id) ? { ...up(), newConnectionFailure: { reason, detail: '' } } : up()
    expect(outcome(cluster(topics, { states: liveness({ 1: probe(1), 2: probe(2), 3: probe(3) }) }), 'broker=1')).toBe(
      expected,
    )
  })

  it.each([
    ['zk1:2181/a/kafka', 'yes'],
    ['zk1:2181/kafka', 'unknown open-fault'],
  ])('includes an empty chroot /kafka only if the brokers may use it (%s): %s', (connect, expected) => {
    const store = cluster(topics, { brokerSettings: { 1: { 'zookeeper.connect': connect } } })
    store.receives('znodes', znodes({ wrongChroot: { configured: '/kafka', holds: 'no_kafka', actual: undefined } }))
    expect(outcome(store, 'broker=2')).toBe(expected)
  })

  it('includes a lasting disagreement between brokers, but the outdated broker may restart', () => {
    const states = liveness({ 1: up(), 2: up(), 3: up({ controllerId: 2 }) })
    const store = poll(cluster(), 5, states)
    expect(outcomes(store)).toEqual(['yes', 'yes', 'yes'])
    expect(outcomes(poll(store, 10, states))).toEqual(['unknown open-fault', 'unknown open-fault', 'yes'])
    expect(findingsOf(store.state).map(({ kind }) => kind)).toContain('metadata_disputed')
  })

  it("includes a broker that advertises another broker's address, which blocks that other broker's stop too", () => {
    const metadata = topology({ topics, brokers: [1, { id: 2, ...addressOf(1) }, 3] })
    const store = poll(cluster(), 20, liveness({ 1: up({ brokerId: 1 }), 2: up({ brokerId: 2 }), 3: up() }), metadata)
    expect(outcomes(store)).toEqual(['unknown open-fault', 'yes', 'unknown open-fault'])
  })

  it('includes a broker that does not fetch metadata', () => {
    const quorum = described(fetching(101, 102, 103), 7, [...fetching(1, 2), replica(3, 4_000, 5_000)])
    const store = cluster(topics, { states: inKraft }).receives('quorum', kraftQuorum([], quorum))
    expect(outcomes(store)).toEqual(['unknown open-fault', 'unknown open-fault', 'yes'])
  })

  it.each([
    [[8, 9, 10, 11, 12], 'unknown open-fault'],
    [[12], 'yes'],
  ])('can be a quorum with leaders in the epochs %j: %s', (epochs, expected) => {
    const store = cluster(topics, { states: inKraft })
    for (const epoch of [7, ...epochs])
      store.receives('quorum', kraftQuorum([], described(fetching(101, 102, 103), epoch)))
    expect(outcome(store, 'broker=2')).toBe(expected)
  })

  it('includes an ACL that was revoked, but not one that was always missing', () => {
    const store = cluster().receives('reassignments', { access: 'refused', partitions: [] })
    expect(outcome(store, 'broker=2')).toBe('unknown open-fault')
    expect(outcome(store.receives('reassignments', none), 'broker=2')).toBe('yes')
    store.receives('configs', configs({ orders: 2 }, { deniedBrokers: new Set([1, 2, 3]) }))
    expect(outcome(store, 'broker=2')).toBe('yes')
  })
})

it.each([
  ['the only one with every record', { 1: [100], 2: [90] }, ['no only-copy', 'yes']],
  ['one of two with every record', { 1: [100], 2: [100] }, ['yes', 'yes']],
  ['known to be behind', { 1: [95], 2: [90] }, ['yes', 'yes']],
  ['not read', {}, ['no only-copy', 'no only-copy']],
])('a running replica of an offline partition that is %s', (_, ends, expected) => {
  const store = cluster({ orders: [everywhere(3, [3])] })
  const known = () => store.state.history.topology ?? topology()
  store.receives('offsets', offsets(known(), store.now.mono))
  const states = liveness({ 1: up({ brokerIds: [1, 2] }), 2: up({ brokerIds: [1, 2] }), 3: down() })
  poll(store, 1, states, topology({ brokers: [1, 2], topics: { orders: [everywhere(-1, [3])] } }))
  expect(outcomes(store.receives('replicas', replicaEnds(known(), ends))).slice(0, 2)).toEqual(expected)
})

it('answers unknown from a suspected stall until a later poll clears it, however late that poll comes', () => {
  const store = cluster()
  const read = (uncommitted: number) => {
    const fact = offsets(store.state.history.topology ?? topology(), store.now.mono)
    fact.commits?.logEnd.fill(100 + uncommitted, 0, 1)
    store.receives('offsets', fact)
  }
  for (const uncommitted of [0, 5, 5]) {
    read(uncommitted)
    poll(store, 1)
  }
  expect(outcome(poll(store, 3), 'broker=2')).toBe('unknown unknown')
  read(0)
  expect(outcome(store, 'broker=2')).toBe('yes')
})
