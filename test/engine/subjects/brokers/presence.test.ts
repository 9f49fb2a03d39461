import { describe, expect, it } from 'vitest'
import { presenceOf, sessionStateOf } from '../../../../src/engine/questions/brokers/presence.ts'
import {
  described,
  ensemble,
  follows,
  kraftQuorum,
  leads,
  replica,
  znodes,
} from '../../../../testbed/scenes/coordinators.ts'
import { down, liveness, topology, up } from '../../../../testbed/scenes/facts.ts'
import { all, onlyAnswering, rf3, running, statusIn, stepsIn } from '../../../support/outages.ts'
import { TestStore } from '../../../../testbed/scenes/state.ts'
import { isStarting } from '../../../../src/engine/questions/servers/exits.ts'

/** Broker 2 refuses connections, and Kafka lists it as the only in-sync replica. */
const t = [rf3(2, [2])]
const refusing = (): TestStore => onlyAnswering(running(t), [1, 3], t, all)

/** `leftMs` maps a broker id to the time that is left of its 18 s session. */
function withSessions(store: TestStore, leftMs: Readonly<Record<number, number>>): TestStore {
  const listed = Object.entries(leftMs).map(
    ([id, ms]) => [`0x${id}`, { expiresAt: store.now.wall + ms, broker: Number(id) }] as const,
  )
  const dump = { at: store.now, server: 'zk1:2181', epoch: 5, errorMs: 300, sessions: new Map(listed) }
  const timeouts = new Map(listed.map(([session]) => [session, 18_000]))
  return store
    .receives('zookeeper', ensemble(leads(2), follows(), follows()))
    .receives('sessions', { servers: new Map(), timeouts, dump })
}

const registered = (...ids: readonly number[]): ReturnType<typeof znodes> =>
  znodes({ brokers: new Map(ids.map((id) => [id, { session: `0x${id}`, czxid: 1n }])) })

describe('a broker that refuses connections', () => {
  it.each<readonly [string, () => TestStore, string]>([
    ['Kafka still lists it', refusing, 'unknown'],
    ['Kafka does not list it', () => onlyAnswering(running(t), [1, 3], [rf3(-1, [2])]), 'down'],
    [
      'ZooKeeper has no registration, although the metadata is outdated',
      () => refusing().receives('znodes', registered(1, 3)),
      'down',
    ],
    ['its session has most of its time left', () => withSessions(refusing(), { 2: 17_000 }), 'unknown'],
    ['its session is running out', () => withSessions(refusing(), { 2: 9_000 }), 'down'],
    [
      'it renews its session',
      () => withSessions(withSessions(refusing(), { 2: 17_000 }).pass(14_000), { 2: 17_000 }),
      'running',
    ],
  ])('%s', (_, store, expected) => expect(presenceOf(store().state, 2)).toBe(expected))

  it('is shown as down immediately, and the advice allows that it may be running', () => {
    const { nodes, advice } = statusIn(refusing())
    expect(nodes[1]?.servers[0]).toMatchObject({
      state: 'down',
      text: expect.stringContaining('connection refused') as string,
    })
    expect(advice).toMatch(/broker 2.*load balancer/)
  })

  it('points to the network first when Kafka has kept it for a minute', () => {
    const store = onlyAnswering(refusing().pass(60_000), [1, 3], t, all)
    expect(stepsIn(store)).toEqual(['check_network 2 (overdue)', 'start 2 (overdue)'])
  })

  it('but is alive does not turn another, dead leader into a network fault', () => {
    const leaders = [2, 3].map((id) => ({ leader: id, replicas: [id] }))
    const store = withSessions(onlyAnswering(running(leaders), [1], leaders, all), { 2: 17_000, 3: 17_000 })
    withSessions(onlyAnswering(store.pass(13_000), [1], leaders, all), { 2: 17_000, 3: 3_000 })
    expect(stepsIn(store)).toEqual(['start 3 (only_copy)', 'check_network 2 (lives)'])
  })
})

describe('a registered broker whose port has closed', () => {
  const [inSync, handedOver] = [[rf3(2)], [rf3(1, [1, 3])]]
  const adviceAfter = (store: TestStore, now: typeof t, leftMs = 17_000): string | undefined =>
    statusIn(withSessions(onlyAnswering(store, [1, 3], now, all), { 2: leftMs })).advice
  const longOutOfSync = (): TestStore =>
    onlyAnswering(onlyAnswering(running(inSync), all, handedOver).pass(11_000), all, handedOver)

  it('is shutting down if it has just left its ISRs', () => {
    const store = running(inSync)
    expect(adviceAfter(store, handedOver)).toBe('Wait for broker 2 to finish shutting down, then start broker 2.')
    expect(sessionStateOf(store.state, 2)).toEqual({ isStopping: true, startBlockedSeconds: 17 })
    expect(statusIn(store).nodes[1]?.servers[0]?.text).toBe('is shutting down: it is still registered')
  })

  it.each([
    [
      'it was out of sync long before',
      () => adviceAfter(longOutOfSync(), handedOver),
      /^Wait 17 s for the ZooKeeper session of/,
    ],
    [
      'it no longer renews its session',
      () => adviceAfter(running(inSync), handedOver, 9_000),
      /^Wait 9 s for the ZooKeeper session of/,
    ],
    ['it is still in its ISRs', () => adviceAfter(running(inSync), inSync), /take over in 17 s/],
  ])('has crashed if %s', (_, advice, expected) => expect(advice()).toMatch(expected))
})

it('the last broker in an ISR is not shutting down if it fails just after its followers have left', () => {
  const alone = [rf3(2, [2])]
  const store = onlyAnswering(onlyAnswering(running([rf3(2)]), all, alone), [1, 3], alone, all)
  expect(sessionStateOf(withSessions(store, { 2: 17_000 }).state, 2)).toEqual({
    expiresInSeconds: 17,
    startBlockedSeconds: 17,
  })
})

describe('a combined KRaft node', () => {
  const live = up({ kraft: true })
  const poll = (store: TestStore, isUp: boolean, fetchedMs: number, brokers: readonly number[]): TestStore =>
    store
      .pass(1_000)
      .receives('liveness', liveness({ 1: live, 2: live, 3: isUp ? live : down() }))
      .receives('topology', topology({ topics: { t: [rf3(1, brokers)] }, brokers }))
      .receives('quorum', kraftQuorum([], described([replica(1, 9, 0), replica(2, 9, 100), replica(3, 9, fetchedMs)])))
  const healthy = (): TestStore => poll(poll(new TestStore(), true, 100, all), true, 100, all)

  it('is down once it has stopped fetching, before it is fenced', () => {
    expect(presenceOf(poll(healthy(), false, 1_000, all).state, 3)).toBe('unknown')
    expect(presenceOf(poll(healthy(), false, 4_000, all).state, 3)).toBe('down')
  })

  it('still counts as starting if the metadata lists it before the list of fenced brokers is read again', () => {
    const store = poll(healthy(), false, 4_000, [1, 2])
    const fetching = kraftQuorum([], described([replica(1, 9, 0), replica(2, 9, 100), replica(3, 9, 100)]))
    store.pass(500).receives('quorum', { ...fetching, fenced: new Set([3]) })
    expect(isStarting(store.state, 3)).toBe(true)
    store.pass(500).receives('topology', topology({ topics: { t: [rf3(1, [1, 2])] }, brokers: all }))
    expect(isStarting(store.state, 3)).toBe(true)
    expect(stepsIn(store).join()).not.toContain('start 3')
  })

  it('is also shutting down if it was slow, and its last probe was late', () => {
    const store = healthy()
    const all3 = liveness({ 1: live, 2: live, 3: live })
    store.pass(1_000).receives('liveness', { ...all3, late: [...all3.targets.keys()].slice(2) })
    expect(store.state.judgement.brokers.get(3)?.state).toBe('unknown')
    for (let i = 0; i < 8; i++) poll(store, false, 100, [1, 2])
    expect(sessionStateOf(store.state, 3)).toEqual({ isStopping: true })
  })

  it('is shutting down while its controller has never stopped, and starting after it has', () => {
    const store = healthy()
    for (let i = 0; i < 8; i++) poll(store, false, 100, [1, 2])
    expect(sessionStateOf(store.state, 3)).toEqual({ isStopping: true })
    poll(store, false, 4_000, [1, 2])
    expect(sessionStateOf(store.state, 3)).toEqual({})
    poll(store, false, 100, [1, 2])
    expect(sessionStateOf(store.state, 3)).toEqual({ hasNewProcess: true })
  })
})
