import { describe, expect, it } from 'vitest'
import { Journal } from '../../../src/answers/journal/journal.ts'
import type { Facts } from '../../../src/model/view.ts'
import { down, liveness, topology, up } from '../../../testbed/scenes/facts.ts'
import { server } from '../../support/synced-server.ts'
import { exposition, series } from '../../../testbed/scenes/exposition.ts'
import { kafkaSources, TestStore } from '../../../testbed/scenes/state.ts'

const family = (store: TestStore, name: string) => series(exposition(store.state), `kafka_ha_${name}`)
const zookeeper: Facts['zookeeper'] = {
  addresses: ['zk1:2181', 'zk2:2181'],
  servers: new Map([
    ['zk1:2181', server('leader')],
    ['zk2:2181', server('follower')],
  ]),
  memberships: new Map(),
}

function znodes(brokers: Readonly<Record<number, string>>): Facts['znodes'] {
  return {
    server: 'zk1:2181',
    brokers: new Map(Object.entries(brokers).map(([id, session]) => [Number(id), { session, czxid: 1n }])),
    controller: undefined,
    membership: undefined,
    session: { id: '0xf', timeoutMs: 9_000 },
  }
}

/** The sessions of two brokers, both of which expire in `leftMs`. */
function sessions(store: TestStore, leftMs: number): Facts['sessions'] {
  const listed = (broker: number) => ({ broker, expiresAt: store.now.wall + leftMs })
  const all = new Map([
    ['0xa', listed(1)],
    ['0xb', listed(2)],
  ])
  const timeouts = new Map([
    ['0xa', 18_000],
    ['0xb', 18_000],
  ])
  return {
    dump: { at: store.now, server: 'zk1:2181', epoch: 1, errorMs: 500, sessions: all },
    servers: new Map([['zk2:2181', { at: store.now, timeouts }]]),
  }
}

function storeWithSessions(): { readonly store: TestStore; readonly lines: string[] } {
  const store = new TestStore({ sources: [...kafkaSources, 'zookeeper', 'sessions', 'znodes'] })
  const lines: string[] = []
  const journal = new Journal()
  store.store.subscribe((after, before) => {
    for (const { level, message, fields } of journal.entries(before, after)) {
      if (message.includes('session')) lines.push(`${level}: ${message} ${JSON.stringify(fields)}`)
    }
  })
  store.receives('topology', topology({ brokers: [1, 2], topics: { t: [{ leader: 1, replicas: [1, 2] }] } }))
  store.receives('liveness', liveness({ 1: up(), 2: up() })).receives('zookeeper', zookeeper)
  store.receives('znodes', znodes({ 1: '0xa', 2: '0xb' })).receives('sessions', sessions(store, 14_000))
  return { store, lines }
}

describe('the session families', () => {
  it('have counters as soon as a dump lists a broker, even without the exporter’s own session', () => {
    const store = new TestStore({ sources: [...kafkaSources, 'zookeeper', 'sessions', 'znodes'] })
    store.receives('topology', topology({ brokers: [1, 2], topics: {} })).receives('zookeeper', zookeeper)
    expect(family(store, 'broker_session_expired_total')).toBeUndefined()
    store.receives('sessions', sessions(store, 14_000))
    expect(family(store, 'broker_session_expired_total')).toEqual({ 'broker=1': 0, 'broker=2': 0 })
    expect(family(store, 'broker_session_closed_total')).toEqual({ 'broker=1': 0, 'broker=2': 0 })
  })

  it('describe live brokers', () => {
    const { store, lines } = storeWithSessions()
    const ends = (store.now.wall + 14_000) / 1_000
    expect(family(store, 'broker_session')).toEqual({
      'broker=1,session=0xa,server=zk2:2181': 1,
      'broker=2,session=0xb,server=zk2:2181': 1,
    })
    expect(family(store, 'broker_session_timeout_seconds')).toEqual({ 'broker=1': 18, 'broker=2': 18 })
    expect(family(store, 'broker_session_expiry_timestamp_seconds')).toEqual({
      'broker=1,basis=dump': ends,
      'broker=2,basis=dump': ends,
    })
    expect(family(store, 'broker_session_closed_total')).toEqual({ 'broker=1': 0, 'broker=2': 0 })
    expect(family(store, 'broker_session_expired_total')).toEqual({ 'broker=1': 0, 'broker=2': 0 })
    expect(family(store, 'zookeeper_sessions')).toEqual({ 'server=zk2:2181': 2 })
    expect(lines).toEqual([])
  })

  it('for a killed broker: log the coming expiry once, drop the session when it expires, and count it once', () => {
    const { store, lines } = storeWithSessions()
    store.receives('liveness', liveness({ 1: up(), 2: down() })).pass(5_000)
    const reported = sessions(store, 9_000)
    store.receives('sessions', reported).pass(1_000).receives('sessions', reported)
    const ends = new Date(store.now.wall + 8_000).toISOString()
    const running = lines.filter((line) => line.includes('"broker":2'))
    expect(running).toEqual([
      `warn: broker has stopped renewing its session {"broker":2,"session":"0xb","ends_at":"${ends}","basis":"dump"}`,
    ])
    store
      .pass(8_100)
      .receives('zookeeper', zookeeper)
      .receives('znodes', znodes({ 1: '0xa' }))
      .tick(100)
    expect(family(store, 'broker_session')).toEqual({ 'broker=1,session=0xa,server=zk2:2181': 1 })
    expect(family(store, 'broker_session_expired_total')).toEqual({ 'broker=1': 0, 'broker=2': 1 })
    expect(family(store, 'broker_session_closed_total')).toEqual({ 'broker=1': 0, 'broker=2': 0 })
    const ended = lines.filter((line) => line.includes('expired'))
    expect(ended).toHaveLength(1)
    expect(ended[0]).toContain(`"announced_for":"${ends}"`)
  })

  it('keep only the counters when the sources are stale', () => {
    const { store } = storeWithSessions()
    store.tick(80_000)
    expect(family(store, 'broker_session')).toBeUndefined()
    expect(family(store, 'zookeeper_sessions')).toBeUndefined()
    expect(family(store, 'broker_session_closed_total')).toEqual({ 'broker=1': 0, 'broker=2': 0 })
  })

  it('are absent if ZooKeeper is not monitored', () => {
    const store = new TestStore().receives('topology', topology({ brokers: [1], topics: {} }))
    expect(exposition(store.state)).not.toContain('kafka_ha_broker_session')
  })
})
