/** Stops that must be refused, although a simple count of the running in-sync replicas or voters would allow them. */
import { expect, it } from 'vitest'
import { faultyPeer } from '../../../../src/engine/questions/what-if/shared-isrs.ts'
import { ensemble, follows, leads } from '../../../../testbed/scenes/coordinators.ts'
import { cluster, everywhere, outcome } from '../../../../testbed/scenes/stops.ts'
import { turnFor } from '../../../../testbed/scenes/turns.ts'

it('a replica outside the ISR must stay while the only complete copy is on a failed disk', () => {
  const store = cluster({ orders: [{ leader: -1, replicas: [1, 2], isr: [1], offline: [1] }] })
  expect(outcome(store, 'broker=2')).toBe('no only-copy')
  expect(outcome(store, 'broker=3')).toBe('yes')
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
