/** Stops that must be refused, although a simple count of the running in-sync replicas or voters would allow them. */
import { expect, it } from 'vitest'
import { lastCopyBesideFailingLeader } from '../../../../src/engine/questions/what-if/running-copies.ts'
import { faultyPeer } from '../../../../src/engine/questions/what-if/shared-isrs.ts'
import { ensemble, follows, leads } from '../../../../testbed/scenes/coordinators.ts'
import { down, liveness, up } from '../../../../testbed/scenes/facts.ts'
import { cluster, everywhere, outcome } from '../../../../testbed/scenes/stops.ts'
import { turnFor } from '../../../../testbed/scenes/turns.ts'

it('a replica outside the ISR must stay while the only complete copy is on a failed disk', () => {
  const store = cluster({ orders: [{ leader: -1, replicas: [1, 2], isr: [1], offline: [1] }] })
  expect(outcome(store, 'broker=2')).toBe('no only-copy')
  expect(outcome(store, 'broker=3')).toBe('yes')
})

it.each([
  { controller: 'is down', isUp: false, cause: 'last_readable_copy' },
  { controller: 'is in an unknown state', isUp: undefined, cause: 'last_readable_copy' },
  { controller: 'works', isUp: true, cause: undefined },
])("a down replica beside a leader's failed disk, while the controller $controller", ({ isUp, cause }) => {
  const states = liveness({ 1: up(), 2: up(), 3: down() })
  const { state } = cluster({ orders: [{ leader: 2, replicas: [2, 3], isr: [2] }] }, { states })
  const judgement = {
    ...state.judgement,
    controller: { id: 1, up: isUp, views: new Map() },
    disks: [{ broker: 2, path: '/data', state: 'failed', usableBytes: undefined, totalBytes: undefined } as const],
  }
  expect(lastCopyBesideFailingLeader({ ...state, judgement }, new Set([3]))?.cause).toBe(cause)
})

it('a leader must stay while one follower cannot fetch from the other', () => {
  const { replicas } = cluster({ orders: [everywhere(1)] }).state.judgement
  if (replicas === undefined) throw new Error('the partitions are not known')
  const withLink = { ...replicas, suspectLinks: new Map([[3, new Set([2])]]) }
  expect(faultyPeer(withLink, new Set([1]))).toMatchObject({ cause: 'faulty_replica', brokers: [3] })
  expect(faultyPeer(withLink, new Set([2]))).toBeUndefined()
})

it('a ZooKeeper server may not stop while another one holds a turn, even if that one is still running', () => {
  const store = cluster().receives('zookeeper', ensemble(follows(), leads(2), follows()))
  expect(outcome(store, 'zookeeper=zk3')).toBe('yes')
  store.store.setTurns([turnFor({ zookeepers: ['zk1:2181'] }, store.now)])
  expect(outcome(store, 'zookeeper=zk3')).toBe('no turn')
})
