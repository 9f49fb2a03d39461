import { describe, expect, it } from 'vitest'
import type { Registration, Znodes } from '../../../src/model/facts/znodes.ts'
import type { DisagreementKind } from '../../../src/engine/subjects/disagreements.ts'
import { liveness, textOf, topology, up, type TopologySpec } from '../../../testbed/scenes/facts.ts'
import { TestStore } from '../../../testbed/scenes/state.ts'

interface Responses {
  readonly znodes: Partial<Znodes>
  readonly topology?: TopologySpec
  /** The responses of brokers 1, 2 and 3. undefined: the broker does not respond. */
  readonly brokers?: readonly (
    { readonly controllerId?: number; readonly brokerIds?: readonly number[]; readonly kraft?: boolean } | undefined
  )[]
}

const partition = [{ leader: 1, replicas: [1, 2] }]
const topics = { a: partition, b: partition }

function znodesOf(over: Partial<Znodes>): Znodes {
  return {
    server: 'zk1:2181',
    brokers: registered(1, 2, 3),
    controller: { id: 1 },
    topics: new Set(['a', 'b']),
    membership: undefined,
    session: { id: '0x9', timeoutMs: 9_000 },
    ...over,
  }
}

function registered(...ids: readonly number[]): ReadonlyMap<number, Registration> {
  return new Map(ids.map((id) => [id, { session: `0x${id}`, czxid: BigInt(id) }]))
}

/** Repeats the same responses once a second for the given time. */
function after(seconds: number, { znodes, topology: spec = {}, brokers = [{}, {}, {}] }: Responses): TestStore {
  const store = new TestStore()
  const targets = brokers.flatMap((view, i) => (view ? [[textOf(i + 1), up(view)] as const] : []))
  for (let second = 0; second <= seconds; second++) {
    store.receives('liveness', liveness(Object.fromEntries(targets)))
    store.receives('topology', topology({ topics, ...spec }))
    store.receives('znodes', znodesOf(znodes)).tick(1_000)
  }
  return store
}

function counts(store: TestStore): Partial<Record<DisagreementKind, number>> {
  const { disagreements } = store.state.judgement
  return Object.fromEntries([...disagreements].filter(([, count]) => count > 0))
}

describe('ZooKeeper and Kafka differ', () => {
  it.each<[why: string, Responses, Partial<Record<DisagreementKind, number>>]>([
    ['on nothing', { znodes: {} }, {}],
    ['on a controller', { znodes: { controller: { id: 2 } } }, { controller: 1 }],
    ['on whether there is a controller', { znodes: { controller: { id: undefined } } }, { controller: 1 }],
    [
      'on nothing: both report no controller',
      {
        znodes: { controller: { id: undefined } },
        brokers: [{ controllerId: -1 }, { controllerId: -1 }, { controllerId: -1 }],
      },
      {},
    ],
    ['not: the controller could not be read', { znodes: { controller: undefined } }, {}],
    [
      'on a broker that is no longer registered in ZooKeeper',
      { znodes: { brokers: registered(1, 2) } },
      { registration: 1 },
    ],
    ['on a broker that no broker lists', { znodes: { brokers: registered(1, 2, 3, 4) } }, { registration: 1 }],
    ['not: the registrations could not be read', { znodes: { brokers: undefined } }, {}],
    [
      'not: a single broker lists an extra broker, which is a disagreement among brokers',
      { znodes: {}, brokers: [{}, {}, { brokerIds: [1, 2, 3, 4] }] },
      { registration: 1 },
    ],
    [
      'not: no broker answers',
      {
        znodes: { brokers: registered(), controller: { id: 3 } },
        brokers: [undefined, undefined, undefined],
      },
      {},
    ],
    ['on a topic that Kafka does not list', { znodes: { topics: new Set(['a', 'b', 'c']) } }, { topics: 1 }],
    ['on topics that ZooKeeper does not have', { znodes: { topics: new Set<string>() } }, { topics: 2 }],
    [
      'not: the topic is being deleted',
      { znodes: { topics: new Set(['a', 'b', 'c']), deletions: new Set(['c']) } },
      {},
    ],
    [
      'not: Kafka hides topics from this exporter',
      { znodes: { topics: new Set(['a', 'b', 'c']) }, topology: { deniedTopics: ['x'] } },
      {},
    ],
    [
      'on a topic that only Kafka has, though some are hidden',
      { znodes: { topics: new Set(['a']) }, topology: { deniedTopics: ['x'] } },
      { topics: 1 },
    ],
    [
      'not: an internal topic may be hidden, and is never requested by name',
      { znodes: { topics: new Set(['a', 'b', '__transaction_state']) } },
      {},
    ],
    ['not: the topics could not be read', { znodes: { topics: undefined } }, {}],
    [
      "not: in KRaft mode ZooKeeper's data is outdated",
      {
        znodes: { brokers: registered(), topics: new Set<string>() },
        brokers: [{ kraft: true }, { kraft: true }, { kraft: true }],
      },
      {},
    ],
  ])('%s', (_, responses, expected) => {
    expect(counts(after(12, responses))).toEqual(expected)
  })

  it('only once the difference persists, because brokers learn of changes after ZooKeeper', () => {
    const znodes = { controller: { id: 2 }, topics: new Set(['a']) }
    expect(counts(after(1, { znodes }))).toEqual({})
    expect(counts(after(4, { znodes }))).toEqual({ controller: 1 })
    expect(counts(after(8, { znodes }))).toEqual({ controller: 1 })
    expect(counts(after(11, { znodes }))).toEqual({ controller: 1, topics: 1 })
  })

  it('not on topics that are created and deleted all the time, though the lists are never equal', () => {
    const store = after(0, { znodes: {} })
    const namesAt = (second: number): readonly string[] => [0, 1, 2, 3, 4, 5].map((i) => `t${second + i}`)
    for (let second = 0; second < 60; second++) {
      const lagging = Object.fromEntries(namesAt(second).map((name) => [name, partition]))
      store
        .receives('liveness', liveness({ 1: up(), 2: up(), 3: up() }))
        .receives('topology', topology({ topics: lagging }))
      store.receives('znodes', znodesOf({ topics: new Set(namesAt(second + 3)) })).tick(1_000)
      expect(counts(store)).toEqual({})
    }
  })

  it('not on a new topic while the topology has not been read again', () => {
    const store = after(0, { znodes: {} })
    for (let second = 0; second < 13; second++) {
      store.receives('liveness', liveness({ 1: up(), 2: up(), 3: up() }))
      store.receives('znodes', znodesOf({ topics: new Set(['a', 'b', 'c']) })).tick(1_000)
    }
    expect(store.state.judgement.disagreements.get('topics')).toBe(0)
  })

  it("no longer once ZooKeeper's data is stale", () => {
    const store = after(12, { znodes: { controller: { id: 2 } } })
    for (let second = 0; second < 16; second++) {
      store.receives('liveness', liveness(Object.fromEntries([1, 2, 3].map((id) => [textOf(id), up()])))).tick(1_000)
    }
    expect(store.state.view.znodes).toBeUndefined()
    expect(counts(store)).toEqual({})
  })

  it('in addition to disagreements among the brokers', () => {
    const responses: Responses = { znodes: { controller: { id: 2 } }, brokers: [{}, {}, { controllerId: 2 }] }
    expect(counts(after(12, responses))).toEqual({ controller: 2 })
  })
})
