import { expect, it } from 'vitest'
import { stopOf, type ServerName } from '../../../src/model/records/turns.ts'
import type { State } from '../../../src/engine/store.ts'
import { takeTurn } from '../../../src/answers/turns/turns.ts'
import { SharedTurns } from '../../../src/answers/may-stop/shared-turns.ts'
import { ensemble, leads } from '../../../testbed/scenes/coordinators.ts'
import { liveness, topology, up } from '../../../testbed/scenes/facts.ts'
import { TestStore } from '../../../testbed/scenes/state.ts'

const zookeeper = (host: string): ServerName => ({ kind: 'zookeeper', id: `${host}:2181` })
const broker = (id: number): ServerName => ({ kind: 'broker', id: String(id) })
const controller = (id: number): ServerName => ({ kind: 'controller', id: String(id) })

function cluster(clusterId: string, hosts: readonly string[], held: readonly ServerName[] = []): State {
  const { state } = new TestStore({ sources: ['liveness', 'topology', 'zookeeper'] })
    .receives('liveness', liveness({ 1: up(), 2: up(), 3: up() }))
    .receives('topology', { ...topology(), clusterId })
    .receives('zookeeper', { ...ensemble(leads()), addresses: hosts.map((host) => `${host}:2181`) })
  const request = { stop: stopOf(held), holder: 'ann', reason: undefined, isForced: false, durationMs: 60_000 }
  return { ...state, turns: takeTurn(state, request).turns }
}

const shared = ['zk1', 'zk2', 'zk3']

it.each<[string, State, ServerName, boolean]>([
  ['another server of a shared ensemble', cluster('y', shared, [zookeeper('zk1')]), zookeeper('zk2'), true],
  ['the same server of a shared ensemble', cluster('y', shared, [zookeeper('zk1')]), zookeeper('zk1'), false],
  ['a shared ensemble by longer names', cluster('y', ['zk1.a'], [zookeeper('zk1.a')]), zookeeper('zk2'), true],
  ['the same server by a longer name', cluster('y', ['zk1.a'], [zookeeper('zk1.a')]), zookeeper('zk1'), false],
  ['another ensemble', cluster('y', ['zk10'], [zookeeper('zk10')]), zookeeper('zk2'), false],
  ['a broker of a cluster that only shares the ensemble', cluster('y', shared, [broker(1)]), zookeeper('zk2'), false],
  ['a ZooKeeper server there, a broker here', cluster('y', shared, [zookeeper('zk1')]), broker(1), false],
  ['another broker of the same cluster', cluster('x', [], [broker(1)]), broker(2), true],
  ['the same node, also known as a controller', cluster('x', [], [broker(1), controller(1)]), broker(1), false],
  ['the same broker and one more', cluster('x', [], [broker(1), broker(2)]), broker(1), true],
])('a turn under another name: %s', (_, other, server, isBlocked) => {
  const [turns, own] = [new SharedTurns(), cluster('x', shared)]
  turns.join('other', () => other)
  expect(turns.join('own', () => own).objectionTo(stopOf([server])) !== undefined).toBe(isBlocked)
})
