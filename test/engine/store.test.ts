import { describe, expect, it } from 'vitest'
import type { Report, State } from '../../src/engine/store.ts'
import { down, liveness, offsets, topology, up } from '../../testbed/scenes/facts.ts'
import { startedAt, TestStore, kafkaSources } from '../../testbed/scenes/state.ts'

const cluster = topology({
  topics: {
    t: [
      { leader: 1, replicas: [1, 2] },
      { leader: 2, replicas: [2, 1] },
      { leader: -1, replicas: [3] },
    ],
  },
})
const allUp = liveness({ 1: up(), 2: up(), 3: up() })
const allDown = liveness({ 1: down(), 2: down('hung'), 3: down('timeout') })

function healthy(): TestStore {
  const store = new TestStore()
  return store
    .receives('topology', cluster)
    .receives('liveness', allUp)
    .receives('offsets', offsets(cluster, store.now.mono))
}

describe('the age of a fact', () => {
  it.each([
    ['liveness', 5_000],
    ['topology', 15_000],
    ['offsets', 15_000],
  ] as const)('%s is valid for %i ms, and unknown after that', (name, maxAgeMs) => {
    expect(healthy().tick(maxAgeMs).state.view[name]).toBeDefined()
    expect(healthy().tick(maxAgeMs + 1).state.view[name]).toBeUndefined()
  })

  it('counts from the start of the poll', () => {
    const store = new TestStore().receives('topology', cluster, 3_000)
    expect(store.tick(12_000).state.view.topology?.at.mono).toBe(startedAt.mono)
    expect(store.tick(1).state.view.topology).toBeUndefined()
  })

  it('is checked on every update, not only on a tick', () => {
    expect(healthy().pass(15_001).receives('liveness', allUp).state.view.topology).toBeUndefined()
  })

  it('is not changed by a failed poll', () => {
    const store = healthy().tick(10_000).fails('topology')
    expect(store.state.view.topology?.at.mono).toBe(startedAt.mono)
    expect(store.tick(5_001).state.view.topology).toBeUndefined()
  })

  it('is reset by the next successful poll', () => {
    expect(healthy().tick(20_000).receives('topology', cluster).state.view.topology?.value.partitions).toBe(
      cluster.partitions,
    )
  })

  it('does not affect the known brokers', () => {
    expect([...healthy().tick(1_000_000).state.view.knownBrokers.keys()]).toEqual([1, 2, 3])
  })
})

describe('a total outage', () => {
  const outage = () => healthy().receives('liveness', allDown).fails('topology').fails('offsets')
  const dead = (ms: number): State => outage().tick(ms).receives('liveness', allDown).state

  it.each([0, 15_001, 86_400_000])('%i ms after the last topology every partition is unavailable', (ms) => {
    const { judgement } = dead(ms)
    expect(judgement).toMatchObject({ reachable: false, health: { leaderless: 1, unreachableLeader: 2, unjudged: 0 } })
    expect([...judgement.brokers.values()].map(({ state }) => state)).toEqual(['down', 'down', 'down'])
    expect(judgement.controller).toMatchObject({ id: -1, up: false })
  })

  it('makes replication unknown once the topology is stale', () => {
    expect(dead(0).judgement.replication).toBeDefined()
    expect(dead(15_001).judgement).toMatchObject({
      replication: undefined,
      // No broker responds, so there are no disagreements either.
      disagreements: new Map(),
    })
  })

  it('ends for the leaders that respond, even before there is a new topology', () => {
    const store = outage()
      .tick(20_000)
      .receives('liveness', liveness({ 1: up(), 2: down(), 3: down() }))
    expect(store.state).toMatchObject({
      view: { topology: undefined },
      judgement: { reachable: true, health: { unreachableLeader: 1 } },
    })
  })
})

describe('stale liveness', () => {
  it('keeps the last broker verdicts, and marks the source as down', () => {
    const { judgement, view, sources } = healthy().fails('liveness').tick(60_000).state
    expect(view.liveness).toBeUndefined()
    expect(judgement.brokers.get(1)).toMatchObject({ state: 'up' })
    expect(judgement.reachable).toBe(true)
    expect(judgement.disagreements.has('controller')).toBe(false)
    expect(sources.get('liveness')).toMatchObject({ up: false, failures: 1 })
  })
})

describe('before the first response', () => {
  it('no broker is known, nothing is unreachable, and nothing is counted', () => {
    const { judgement, view, sources } = new TestStore().state
    expect(view).toMatchObject({
      liveness: undefined,
      topology: undefined,
      offsets: undefined,
      knownBrokers: new Map(),
    })
    expect(judgement).toMatchObject({ reachable: undefined, health: undefined, replication: undefined })
    expect([...sources.keys()]).toEqual([...kafkaSources])
    expect([...sources.values()].map(({ up, lastSuccess }) => [up, lastSuccess])).toEqual(
      Array(kafkaSources.length).fill([undefined, undefined]),
    )
  })
})

describe('listeners', () => {
  it('are notified of each update, with the previous state', () => {
    const store = new TestStore()
    const notifications: [State, State][] = []
    store.store.subscribe((after, before) => notifications.push([after, before]))
    const begin = store.state
    store.receives('topology', cluster).tick(500).fails('offsets')
    expect(notifications).toHaveLength(3)
    expect(notifications[0]?.[1]).toBe(begin)
    expect(notifications.map(([, before]) => before).slice(1)).toEqual(
      notifications.map(([after]) => after).slice(0, -1),
    )
    expect(notifications[2]?.[0]).toBe(store.state)
  })

  it('are notified after the store has switched to the new state', () => {
    const store = new TestStore()
    const seen: boolean[] = []
    store.store.subscribe((after) => seen.push(store.state === after))
    store.receives('topology', cluster)
    expect(seen).toEqual([true])
  })

  it('hold a state that later updates do not mutate', () => {
    const store = healthy()
    const held = store.state
    const copy = structuredClone(held)
    store.counters.topology.sent('Metadata')
    store
      .receives('liveness', allDown)
      .receives('topology', topology({ brokers: [] }))
      .tick(100_000)
    expect(held).toEqual(copy)
  })
})

describe('facts that arrive together', () => {
  const reportOf = (store: TestStore, name: Report['name'], fact: unknown): Report => {
    return { name, fact, startedAt: store.now, tookMs: 0, failure: undefined }
  }
  const failedOver = topology({ topics: { t: [{ leader: 2, replicas: [1, 2], isr: [2] }] } })
  const oneDown = liveness({ 1: down(), 2: up(), 3: up() })

  it('are judged once, with the same verdicts as one by one', () => {
    const [store, reference] = [healthy().pass(1_000), healthy().pass(1_000)]
    const states: State[] = []
    store.store.subscribe((after) => states.push(after))
    store.store.acceptAll([
      reportOf(store, 'liveness', oneDown),
      reportOf(store, 'topology', failedOver),
      reportOf(store, 'offsets', undefined),
    ])
    reference.receives('liveness', oneDown).receives('topology', failedOver).receives('offsets', undefined)
    expect(states).toHaveLength(1)
    expect(store.state.judgement.brokers.get(1)?.state).toBe('down')
    expect(store.state.judgement.brokers).toEqual(reference.state.judgement.brokers)
    expect(store.state.conditions).toEqual(reference.state.conditions)
    expect(store.state.sources).toEqual(reference.state.sources)
  })

  it('are judged even if one of them causes an exception', () => {
    const store = healthy().pass(1_000)
    const reports = [reportOf(store, 'topology', {}), reportOf(store, 'liveness', oneDown)]
    expect(() => store.store.acceptAll(reports)).toThrow(TypeError)
    expect(store.state.view.topology?.value).toBe(cluster)
    expect(store.state.judgement.brokers.get(1)?.state).toBe('down')
  })
})

function countSteps(store: TestStore): () => number {
  let steps = 0
  store.store.subscribe(() => steps++)
  return () => steps
}

describe('in an outage', () => {
  const oneDown = liveness({ 1: down(), 2: up(), 3: up() })
  const report = (store: TestStore, name: Report['name'], fact: unknown, isRequested = false): Report => ({
    name,
    fact,
    startedAt: store.now,
    tookMs: 0,
    failure: undefined,
    isRequested,
  })
  /** Polls at alert pace, and returns the number of judgements. */
  const poll = (store: TestStore, ms: number): number => {
    const steps = countSteps(store)
    for (let at = 250; at <= ms; at += 250) {
      const probes = report(store.pass(250), 'liveness', oneDown)
      store.store.acceptAll(at % 500 === 0 ? [probes, report(store, 'topology', cluster)] : [probes])
    }
    return steps()
  }
  const unchanged = (): TestStore => {
    const store = healthy().receives('liveness', oneDown)
    poll(store, 3_000)
    return store.receives('liveness', oneDown).receives('topology', cluster)
  }

  it('every poll is judged just after the change', () => {
    expect(poll(healthy().pass(10_000).receives('liveness', oneDown), 1_750)).toBe(7)
  })

  it('repeats are judged about once a second later on', () => {
    const store = unchanged()
    poll(store, 1_000)
    expect(poll(store, 10_000)).toBe(10)
  })

  it('a new leader is judged at once', () => {
    const failedOver = topology({ topics: { t: [{ leader: 2, replicas: [1, 2], isr: [2] }] } })
    expect(unchanged().pass(1).receives('topology', failedOver).state.view.topology?.value).toEqual(failedOver)
  })

  it('a repeat that may-stop has requested renews the fact', () => {
    const store = unchanged().pass(1)
    store.store.acceptAll([report(store, 'topology', cluster, true)])
    expect(store.state.view.topology?.at).toEqual(store.now)
  })
})

describe('in a calm cluster', () => {
  it('unchanged liveness that is polled twice a second is judged once a second, and never goes stale', () => {
    const store = healthy().pass(2_000).receives('liveness', allUp)
    const steps = countSteps(store)
    for (let poll = 0; poll < 120; poll++) {
      store.pass(500).receives('liveness', allUp)
      expect(store.now.mono - (store.state.view.liveness?.at.mono ?? 0)).toBeLessThan(1_000)
    }
    expect(steps()).toBe(60)
  })

  it('changed liveness is judged immediately', () => {
    const store = healthy().pass(2_000).receives('liveness', allUp)
    const steps = countSteps(store)
    store.pass(1).receives('liveness', allUp).receives('liveness', allDown)
    expect(steps()).toBe(1)
    expect(store.state.judgement.reachable).toBe(false)
  })
})

describe('mode', () => {
  it('is alert until a minute after the last change, regardless of failed polls', () => {
    const store = healthy()
    expect(store.pass(59_999).store.mode).toBe('alert')
    expect(store.pass(1).store.mode).toBe('calm')
    expect(store.fails('topology').store.mode).toBe('calm')
    expect(store.receives('liveness', allDown).store.mode).toBe('alert')
    expect(store.pass(60_000).receives('liveness', allDown).store.mode).toBe('calm')
  })

  it('is alert as soon as a socket is closed', () => {
    const { store } = healthy().pass(100_000)
    expect(store.mode).toBe('calm')
    store.alert()
    expect(store.mode).toBe('alert')
  })
})
