import { expect, it } from 'vitest'
import { faultsOf } from '../../../../src/engine/tracking/faults/faults.ts'
import { conditionNames } from '../../../../src/engine/tracking/faults/kinds.ts'
import { conditionFamilies } from '../../../../src/outputs/metrics/conditions.ts'
import type { Ensemble } from '../../../../src/model/facts/zookeeper.ts'
import { dead, ensemble, follows, leads, server } from '../../../../testbed/scenes/coordinators.ts'
import { down, liveness, topology, up } from '../../../../testbed/scenes/facts.ts'
import { TestStore } from '../../../../testbed/scenes/state.ts'
import { turnFor } from '../../../../testbed/scenes/turns.ts'

const stopped = { phase: 'down', exit: 'clean' } as const

/** The conditions that have a series in kafka_ha_trouble_planned. */
function plannedIn({ state }: TestStore): readonly string[] {
  const families = conditionFamilies.filter(({ name }) => name === 'kafka_ha_trouble_planned')
  return families
    .flatMap((family) => [...family.rows(state)])
    .flatMap(({ labels }) => /trouble="(\w+)"/.exec(labels)?.[1] ?? [])
}

const overdueIn = ({ state }: TestStore): readonly string[] =>
  faultsOf(state, conditionNames).flatMap(({ kind, isOverdue }) => (isOverdue === true ? [kind] : []))

/** A minute into the maintenance of the first ZooKeeper server. */
function withZooKeeperStopped(before: Ensemble, after: Ensemble): TestStore {
  const store = new TestStore()
  const find = (servers: Ensemble): void => {
    store.receives('liveness', liveness({ 1: up(), 2: up(), 3: up() })).receives('zookeeper', servers)
    store.receives('topology', topology({ topics: { orders: [{ leader: 1, replicas: [1, 2, 3] }] } }))
  }
  find(before)
  store.store.setTurns([turnFor({ zookeepers: before.addresses.slice(0, 1) }, store.now, stopped)])
  for (let second = 0; second <= 60; second += 4) {
    store.pass(4_000)
    find(after)
  }
  return store
}

const three = ensemble(follows(), follows(), leads(2))

it.each<[string, Ensemble, Ensemble, readonly string[], readonly string[]]>([
  ['one of three uses up the margin', three, ensemble(dead(), follows(), leads(1)), ['no_quorum_margin'], []],
  [
    'the only server takes the quorum down, which the caller has accepted',
    ensemble(server('standalone')),
    ensemble(dead()),
    ['quorum_lost', 'controller_down', 'no_broker_margin', 'no_quorum_margin'],
    [],
  ],
  [
    'the failure of other servers is not planned',
    three,
    ensemble(dead(), dead(), dead()),
    [],
    ['quorum_lost', 'controller_down'],
  ],
])('maintenance of a ZooKeeper server: %s', (_, before, after, planned, overdue) => {
  const store = withZooKeeperStopped(before, after)
  expect(plannedIn(store)).toEqual(planned)
  expect(overdueIn(store)).toEqual(overdue)
})

it('maintenance of the only broker explains an unreachable cluster until the turn expires', () => {
  const store = new TestStore().receives('liveness', liveness({ 1: up({ brokerIds: [1] }) }))
  store.receives('topology', topology({ brokers: [1], topics: { orders: [{ leader: 1, replicas: [1] }] } }))
  store.store.setTurns([turnFor({ brokers: [1] }, store.now, stopped)])
  const overdueAfter = (seconds: number): readonly string[] =>
    overdueIn(store.pass(seconds * 1_000).receives('liveness', liveness({ 1: down() })))
  expect([overdueAfter(1), overdueAfter(298)]).toEqual([[], []])
  expect(overdueAfter(2)).toContain('cluster_unreachable')
})
