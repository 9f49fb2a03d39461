import { describe, expect, it } from 'vitest'
import type { Groups } from '../../../../src/model/facts/groups.ts'
import type { Ensemble } from '../../../../src/model/facts/zookeeper.ts'
import { urgentParts } from '../../../../src/engine/tracking/faults/conditions.ts'
import { dead, ensemble, follows, notServing, leads } from '../../../../testbed/scenes/coordinators.ts'
import { configs, down, liveness, topology, up, type PartitionSpec } from '../../../../testbed/scenes/facts.ts'
import { TestStore } from '../../../../testbed/scenes/state.ts'

/** What the exporter observes in one second. Anything that is omitted is healthy. */
interface Found {
  /** Brokers that do not answer. */
  readonly dead?: readonly number[]
  /** A topic with min.insync.replicas 2. */
  readonly orders?: PartitionSpec
  readonly offsets?: PartitionSpec
  readonly controller?: number
  readonly zookeeper?: Ensemble
}

const redundant: PartitionSpec = { leader: 1, replicas: [1, 2, 3] }
const takenOver: PartitionSpec = { ...redundant, leader: 2, isr: [2, 3] }
const groups: Groups = {
  groups: [],
  commits: {
    layout: {
      ids: [],
      partitions: topology().partitions.layout,
      groupOf: new Int32Array(),
      partitionOf: new Int32Array(),
    },
    committed: new Float64Array(),
    end: new Float64Array(),
    start: new Float64Array(),
    lag: new Float64Array(),
    writtenAt: new Float64Array(),
    lost: new Float64Array(),
    answeredBy: new Int32Array(),
  },
  knownIds: ['billing'],
  deniedCount: 0,
  omitted: 0,
}

const healthy: Found = {}

/** Plays a scenario second by second, and returns the first second in which each condition was overdue. */
function firstOverdue(scenario: (second: number) => Found): Readonly<Record<string, number>> {
  const store = new TestStore({ sources: ['liveness', 'topology', 'configs', 'groups', 'zookeeper'] })
  store.receives('configs', configs({ orders: 2, __consumer_offsets: 1 })).receives('groups', groups)
  const overdue: Record<string, number> = {}
  let last: Found | undefined
  for (let second = -1; second <= 125; second++) {
    const found = second < 0 ? healthy : scenario(second)
    const { dead: gone = [], controller: controllerId = 1, orders = redundant, offsets = redundant } = found
    const state = (id: number) => (gone.includes(id) ? down() : up({ controllerId }))
    // Sources poll immediately when something changes.
    if (found !== last || second % 5 === 0) {
      store
        .receives('liveness', liveness({ 1: state(1), 2: state(2), 3: state(3) }))
        .receives('zookeeper', found.zookeeper ?? ensemble(leads(2), follows(), follows()))
        .tick(250)
      if (gone.length < 3)
        store.receives(
          'topology',
          topology({ topics: { orders: [orders], __consumer_offsets: [offsets] }, controllerId }),
        )
    } else store.tick(250)
    last = found
    for (const { condition, broker, isOverdue } of store.state.conditions)
      if (isOverdue === true && !urgentParts.has(condition)) overdue[`${condition}${broker && ` ${broker}`}`] ??= second
    store.pass(750)
  }
  return overdue
}

/** A scenario that stays the same until the second `end`, or until it is over. */
const lasts =
  (found: Found, end = Infinity) =>
  (second: number) =>
    second < end ? found : healthy

describe('ordinary events never make a condition overdue', () => {
  it.each<[string, (second: number) => Found]>([
    [
      "the controller's broker dies, and the others take over when its session expires",
      (second) =>
        second < 26
          ? { dead: [1] }
          : { dead: second < 38 ? [1] : [], controller: 2, orders: takenOver, offsets: takenOver },
    ],
    [
      'a single-replica partition is offline while its broker restarts',
      lasts({ orders: { leader: -1, replicas: [1] } }, 110),
    ],
    [
      'a single-replica partition of __consumer_offsets is offline, which stalls its groups',
      lasts({ offsets: { leader: -1, replicas: [1] } }, 110),
    ],
    [
      'a topic that tolerates no failure refuses writes meanwhile',
      lasts({ orders: { leader: 1, replicas: [1, 2], isr: [1] } }, 55),
    ],
    ['a paused follower holds up writes until the ISR shrinks', lasts({ dead: [2] }, 39)],
    [
      'the ZooKeeper server that leads restarts: an election',
      lasts({ zookeeper: ensemble(dead(), notServing, notServing) }, 7),
    ],
    ['the only ZooKeeper server restarts', (second) => ({ zookeeper: ensemble(second < 25 ? dead() : leads()) })],
  ])('%s', (_, scenario) => {
    expect(firstOverdue(scenario)).toEqual({})
  })
})

describe('the wait of a partition under min ISR', () => {
  const alone: Found = { orders: { leader: 2, replicas: [2, 3], isr: [2] } }
  const paused: Found = { ...alone, dead: [2] }
  const crashed: Found = { orders: { leader: 3, replicas: [2, 3] }, dead: [3] }

  it.each<[string, (second: number) => Found, number]>([
    ['goes on while its leader keeps pausing', (second) => (second % 25 < 20 ? alone : paused), 60],
    ['begins only with the failover that causes it', (second) => (second < 18 ? crashed : alone), 78],
    [
      'begins again after a recovery during the pause',
      (second) => (second < 20 || second >= 30 ? alone : second < 25 ? paused : healthy),
      90,
    ],
  ])('%s', (_, scenario, second) => {
    expect(firstOverdue(scenario)['under_min_isr']).toBe(second)
  })
})

describe('a condition becomes overdue', () => {
  it.each<[string, Found, Readonly<Record<string, number>>]>([
    ['no leader, though there are replicas', { orders: { ...redundant, leader: -1 } }, { leaderless: 10 }],
    [
      'no leader, and the only replica does not come back',
      { orders: { leader: -1, replicas: [1] } },
      { leaderless: 120 },
    ],
    [
      'no leader for the offsets of groups',
      { offsets: { ...redundant, leader: -1 } },
      { leaderless: 10, stalled_groups: 30 },
    ],
    [
      'the leader dies and nothing fails over, because it was also the controller',
      { dead: [1] },
      { unreachable_leader: 30, stalled_groups: 30, 'broker_down 1': 40, controller_down: 45 },
    ],
    ['a dead broker stays in the ISR', { dead: [2] }, { 'broker_down 2': 40, unreachable_isr: 45, stalled_groups: 45 }],
    [
      'writes are refused, one replica is missing',
      { orders: { leader: 1, replicas: [1, 2], isr: [1] } },
      { under_min_isr: 60 },
    ],
    ['writes are refused, two replicas are missing', { orders: { ...redundant, isr: [1] } }, { under_min_isr: 10 }],
    [
      'two of three ZooKeeper servers are killed',
      { zookeeper: ensemble(dead(), dead(), notServing) },
      { quorum_lost: 5, controller_down: 45 },
    ],
    [
      'all ZooKeeper servers answer, and none leads',
      { zookeeper: ensemble(notServing, notServing, notServing) },
      { quorum_lost: 10, controller_down: 50 },
    ],
  ])('%s', (_, found, overdue) => {
    expect(firstOverdue(lasts(found))).toEqual(overdue)
  })

  it('no broker responds: the cluster and each broker are overdue', () => {
    expect(firstOverdue(lasts({ dead: [1, 2, 3] }))).toMatchObject({
      cluster_unreachable: 30,
      'broker_down 3': 40,
      controller_down: 45,
    })
  })

  it('no broker has ever responded: the cluster is overdue, and nothing is claimed about its controller', () => {
    const store = new TestStore()
    for (let second = 0; second < 60; second++) store.receives('liveness', liveness({ 1: down() })).pass(1_000)
    const overdue = (name: string) => store.state.conditions.find(({ condition }) => condition === name)?.isOverdue
    expect([overdue('cluster_unreachable'), overdue('controller_down')]).toEqual([true, undefined])
  })

  it('the only ZooKeeper server does not come back', () => {
    const scenario = (second: number) => ({ zookeeper: ensemble(second < 0 ? leads() : dead()) })
    expect(firstOverdue(scenario)).toMatchObject({ quorum_lost: 30 })
  })
})

it('the overdue flag clears with its condition, and is unknown while the condition is unknown', () => {
  const store = new TestStore().receives('liveness', liveness({ 1: up(), 2: up(), 3: up() }))
  const leaderless = () => store.state.conditions.find(({ condition }) => condition === 'leaderless')?.isOverdue
  const broken = topology({ topics: { orders: [{ ...redundant, leader: -1 }] } })
  expect(leaderless()).toBeUndefined()
  store.receives('topology', broken).tick(12_000)
  expect(leaderless()).toBe(true)
  store.tick(60_000)
  expect(leaderless()).toBeUndefined()
  store.receives('topology', topology({ topics: { orders: [redundant] } }))
  expect(leaderless()).toBe(false)
})
