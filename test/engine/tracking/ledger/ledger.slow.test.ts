import { describe, expect, it } from 'vitest'
import { unwritableSecondsOf } from '../../../../src/engine/tracking/ledger/ledger.ts'
import {
  configs,
  down,
  liveness,
  topology,
  up,
  type PartitionSpec,
  type TopologySpec,
} from '../../../../testbed/scenes/facts.ts'
import { TestStore } from '../../../../testbed/scenes/state.ts'

/** The cluster's state for some seconds. Brokers 1, 2 and 3 answer unless they are in `dead`. */
interface Scene extends TopologySpec {
  readonly dead?: readonly number[]
  /** No broker returns metadata. */
  readonly silent?: boolean
}

const served: PartitionSpec = { leader: 1, replicas: [1, 2, 3] }
const gone: PartitionSpec = { ...served, leader: -1 }
const alone: PartitionSpec = { leader: 1, replicas: [1, 2, 3], isr: [1] }
const single: PartitionSpec = { leader: 1, replicas: [1] }

class Story {
  readonly store = new TestStore({ sources: ['liveness', 'topology', 'configs'] })

  constructor() {
    this.store.receives('configs', configs({ orders: 2, pay: 1, single: 2 }))
    this.lasts(10, { topics: { orders: [served, served] } })
  }

  /** Sources poll once a second. */
  lasts(seconds: number, { dead = [], silent = dead.length === 3, ...spec }: Scene): this {
    const state = (id: number) => (dead.includes(id) ? down() : up())
    for (let second = 0; second < seconds; second++) {
      this.store.receives('liveness', liveness({ 1: state(1), 2: state(2), 3: state(3) }))
      if (!silent) this.store.receives('topology', topology(spec))
      this.store.tick(1_000)
    }
    return this
  }

  /** The unavailable and unwritable partition-seconds, then the count and the sum of the finished partition outages. */
  get cost(): readonly (number | readonly number[])[] {
    const { partitionSeconds, unavailableFor } = this.store.state.ledger
    const { unavailable, unwritable } = partitionSeconds
    return [unavailable, unwritable, [unavailableFor.buckets.get(Infinity) ?? 0, unavailableFor.sum]].map((value) =>
      typeof value === 'number' ? Math.round(value) : value.map(Math.round),
    )
  }

  topic(name: string): number {
    return Math.round(unwritableSecondsOf(this.store.state.ledger, name))
  }
}

const orders = (...partitions: PartitionSpec[]): Scene => ({ topics: { orders: partitions } })
const healthy = orders(served, served)
const story = (): Story => new Story()

describe('partition-seconds', () => {
  it.each<
    [why: string, story: () => Story, unavailable: number, unwritable: number, ended: [count: number, seconds: number]]
  >([
    ['nothing happens', () => story().lasts(100, healthy), 0, 0, [0, 0]],
    ['two partitions have no leader', () => story().lasts(20, orders(gone, gone)).lasts(10, healthy), 40, 40, [2, 40]],
    ['the outage is still going on', () => story().lasts(20, orders(gone, served)), 20, 20, [0, 0]],
    [
      'the leader is dead, and Kafka notices later',
      () =>
        story()
          .lasts(18, { ...healthy, dead: [1] })
          .lasts(2, orders(gone, gone))
          .lasts(10, healthy),
      40,
      40,
      [2, 40],
    ],
    [
      'a follower is dead, and its leader waits for it',
      () =>
        story()
          .lasts(18, { ...healthy, dead: [2] })
          .lasts(10, healthy),
      0,
      36,
      [0, 0],
    ],
    ['too few replicas are in sync', () => story().lasts(30, orders(alone, served)).lasts(10, healthy), 0, 30, [0, 0]],
    [
      'all brokers are dead for minutes, so there is no metadata',
      () =>
        story()
          .lasts(300, { dead: [1, 2, 3] })
          .lasts(10, healthy),
      600,
      600,
      [2, 600],
    ],
    [
      'the first broker that is back returns no metadata: 2 s later, the next poll stops the count',
      () =>
        story()
          .lasts(100, { dead: [1, 2, 3] })
          .lasts(9, { dead: [2, 3], silent: true })
          .lasts(10, healthy),
      206,
      206,
      [2, 206],
    ],
    [
      'brokers answer but return no metadata: after 15 s the leaders are unknown',
      () => story().lasts(1, orders(gone, served)).lasts(100, { silent: true }).lasts(10, healthy),
      16,
      16,
      [1, 16],
    ],
    [
      'the exporter is paused, and that time is not counted',
      () => {
        const scenario = story().lasts(3, orders(gone, served))
        scenario.store.pass(3_600_000)
        return scenario.lasts(4, orders(gone, served)).lasts(10, healthy)
      },
      7,
      7,
      [1, 7],
    ],
    [
      'the clock is set back an hour in the outage',
      () => {
        const scenario = story().lasts(5, orders(gone, served))
        scenario.store.setClock(-3_600_000)
        return scenario.lasts(5, orders(gone, served)).lasts(1, healthy)
      },
      10,
      10,
      [1, 10],
    ],
    [
      'the topic is deleted while it has no leader',
      () =>
        story()
          .lasts(9, orders(gone, served))
          .lasts(10, { topics: { pay: [served] } }),
      9,
      9,
      [0, 0],
    ],
    [
      'another topic is created during the outage, so the rows shift',
      () =>
        story()
          .lasts(9, orders(gone, served))
          .lasts(10, { topics: { new: [served], orders: [gone, served] } })
          .lasts(1, healthy),
      19,
      19,
      [1, 19],
    ],
    [
      'the topic is re-created during the outage',
      () =>
        story()
          .lasts(5, { ...orders(gone), topicIds: { orders: 'a' } })
          .lasts(10, { ...orders(served), topicIds: { orders: 'b' } }),
      5,
      5,
      [0, 0],
    ],
    [
      'a topic with one replica, while its broker restarts as planned',
      () =>
        story()
          .lasts(5, { topics: { single: [single] } })
          .lasts(25, { topics: { single: [{ ...single, leader: -1, isr: [] }] } })
          .lasts(9, { topics: { single: [single] } }),
      25,
      25,
      [1, 25],
    ],
    [
      'a topic whose min ISR has always been above its replication factor is not an outage',
      () => story().lasts(60, { topics: { single: [single] } }),
      0,
      0,
      [0, 0],
    ],
    [
      'an exporter that is not authorized for any topic',
      () => story().lasts(60, { topics: {}, deniedTopics: ['orders'] }),
      0,
      0,
      [0, 0],
    ],
    [
      'another cluster answers at the addresses',
      () =>
        story()
          .lasts(5, orders(gone, gone))
          .lasts(5, { ...healthy, clusterId: 'other' }),
      10,
      10,
      [2, 10],
    ],
  ])('%s', (_, played, unavailable, unwritable, ended) => {
    expect(played().cost).toEqual([unavailable, unwritable, ended])
  })
})

describe('by topic', () => {
  it('a second counts once, however many partitions reject writes', () => {
    const scenario = story().lasts(20, { topics: { orders: [gone, gone, alone], pay: [served] } })
    expect([scenario.topic('orders'), scenario.topic('pay')]).toEqual([20, 0])
    scenario.lasts(7, { topics: { orders: [served, served, served], pay: [gone] } }).lasts(5, healthy)
    expect([scenario.topic('orders'), scenario.topic('pay')]).toEqual([20, 7])
  })

  it('a total never decreases, even if some responses lack the topic', () => {
    const scenario = story().lasts(20, orders(gone))
    scenario
      .lasts(1, { topics: {} })
      .lasts(1, { topics: { pay: [gone] } })
      .lasts(1, { topics: {} })
    expect(scenario.lasts(5, orders(gone)).lasts(5, healthy).topic('orders')).toBe(25)
  })
})
