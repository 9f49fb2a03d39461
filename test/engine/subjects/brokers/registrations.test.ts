import { describe, expect, it } from 'vitest'
import type { Znodes } from '../../../../src/model/facts/znodes.ts'
import { dead, ensemble, follows, notServing, leads, znodes } from '../../../../testbed/scenes/coordinators.ts'
import { configs, down, liveness, topology, up } from '../../../../testbed/scenes/facts.ts'
import { TestStore } from '../../../../testbed/scenes/state.ts'

const topics = { t: [{ leader: 1, replicas: [1, 2, 3], isr: [1, 3] }] }
const registered = (...ids: readonly number[]): Znodes =>
  znodes({ brokers: new Map(ids.map((id) => [id, { session: `0x${id}`, czxid: 1n }])) })

/** Brokers 1 and 3 do not list broker 2, which keeps responding with the last metadata that it received. */
const unlisted = { 1: up({ brokerIds: [1, 3] }), 2: up({ brokerIds: [1, 2, 3] }), 3: up({ brokerIds: [1, 3] }) }

interface Found {
  readonly answers?: Parameters<typeof liveness>[0]
  readonly data?: Znodes
  readonly servers?: ReturnType<typeof ensemble>
  readonly unansweredSince?: number
}

function lostAfter(seconds: number, { answers = unlisted, data, servers, unansweredSince }: Found = {}): TestStore {
  const store = new TestStore().receives('topology', topology({ topics }))
  store.receives('liveness', liveness({ 1: up(), 2: up(), 3: up() })).pass(1_000)
  store.receives('configs', configs({ t: 1 }, { unansweredSince }))
  for (let second = 0; second <= seconds; second += 5) {
    if (second > 0) store.pass(5_000)
    if (data !== undefined) store.receives('znodes', data)
    if (servers !== undefined) store.receives('zookeeper', servers)
    store.receives('liveness', liveness(answers)).receives('topology', topology({ topics, brokers: [1, 3] }))
  }
  return store
}

describe('a broker has lost its registration', () => {
  it.each<[string, number, Found, readonly number[]]>([
    ['it answers, and no other broker lists it for a minute', 60, {}, [2]],
    ['it has just started, or a new controller is still reading all partitions', 55, {}, []],
    ['ZooKeeper does not list it either', 60, { data: registered(1, 3) }, [2]],
    ['ZooKeeper lists it: the controller is slow to notify the other brokers', 300, { data: registered(1, 2, 3) }, []],
    ['it does not answer: it is down', 300, { answers: { ...unlisted, 2: down() } }, []],
    [
      'no other broker responds, so there is no list to compare',
      300,
      { answers: { ...unlisted, 1: down(), 3: down() } },
      [],
    ],
    ['another broker still lists it', 300, { answers: { ...unlisted, 3: up() } }, []],
    [
      'two brokers keep listing each other, but ZooKeeper lists neither',
      60,
      { answers: { 1: up({ brokerIds: [1] }), 2: up(), 3: up() }, data: registered(1) },
      [2, 3],
    ],
    ['there is no quorum with which it could register', 300, { servers: ensemble(dead(), dead(), notServing) }, []],
    ['there is a quorum with which it could register', 60, { servers: ensemble(leads(2), follows(), follows()) }, [2]],
    ['brokers wait for ZooKeeper, which this exporter does not watch', 300, { unansweredSince: 1 }, []],
  ])('%s', (_, seconds, found, lost) => {
    const { judgement, conditions } = lostAfter(seconds, found).state
    expect([...judgement.registrations.lost]).toEqual(lost)
    const overdue = conditions.filter(
      ({ condition, isOverdue }) => condition === 'broker_unregistered' && isOverdue === true,
    )
    expect(overdue.map(({ broker }) => Number(broker))).toEqual(lost)
  })

  it('until it registers again', () => {
    const store = lostAfter(60).receives('liveness', liveness({ 1: up(), 2: up(), 3: up() }))
    expect(store.state.judgement.registrations.lost).toEqual([])
  })
})

describe('a decommissioned broker', () => {
  const moved = { t: [{ leader: 1, replicas: [1, 2, 3] }] }
  const polls = (store: TestStore, brokers: readonly number[], seconds: number): TestStore => {
    for (let i = 0; i < seconds; i += 5) store.receives('topology', topology({ topics: moved, brokers })).pass(5_000)
    return store
  }
  const all = { 1: up(), 2: up(), 3: up() }
  const stopped = (): TestStore =>
    polls(new TestStore(), [1, 2, 3, 4], 5).receives('liveness', liveness({ ...all, 4: down() }))

  it('stops being expected before broker_down can alert', () => {
    const { judgement, view, conditions } = polls(stopped(), [1, 2, 3], 20).state
    expect(judgement.registrations.retired).toEqual([4])
    expect([...judgement.brokers.keys()]).toEqual([1, 2, 3])
    expect([...view.knownBrokers.keys()]).toEqual([1, 2, 3])
    expect(conditions.some(({ broker }) => broker === '4')).toBe(false)
  })

  it('is expected again as soon as it registers again', () => {
    const { judgement, view } = polls(polls(stopped(), [1, 2, 3], 20), [1, 2, 3, 4], 5).state
    expect(judgement.registrations.retired).toEqual([])
    expect(view.knownBrokers.has(4)).toBe(true)
  })

  it('is forgotten after a day', () => {
    const store = polls(stopped(), [1, 2, 3], 20).pass(24 * 3_600_000)
    expect(polls(store, [1, 2, 3], 5).state.judgement.registrations.retired).toEqual([])
  })
})
