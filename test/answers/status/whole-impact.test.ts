import { describe, expect, it } from 'vitest'
import { dead, ensemble, follows, leads, notServing } from '../../../testbed/scenes/coordinators.ts'
import { SimulatedCluster } from '../../../testbed/scenes/simulated-cluster.ts'
import { all, onlyAnswering, rf3, running, statusIn } from '../../support/outages.ts'

const spread = [rf3(1), rf3(2), rf3(3)]
const healthy = () => running(spread, { minIsr: 2 }).receives('zookeeper', ensemble(follows(), follows(), leads(2)))
const without1 = [rf3(2, [2, 3]), rf3(2, [2, 3]), rf3(3, [2, 3])]

describe('the headline', () => {
  it('has all partitions, the lost quorum and every server after the loss of two nodes', () => {
    const store = onlyAnswering(onlyAnswering(healthy(), [2, 3], without1), [3], without1, [2, 3])
    expect(statusIn(store.receives('zookeeper', ensemble(dead(), dead(), notServing))).summary).toMatchInlineSnapshot(
      `"2 partitions of t are led by broker 2, which does not answer. Writes with acks=all fail or wait on all 3 partitions. Failover is impossible: ZooKeeper has no quorum. Broker 1 and ZooKeeper servers zk1:2181 and zk2:2181 do not answer."`,
    )
  })

  it('has the same with KRaft', () => {
    const { store } = new SimulatedCluster({ brokers: 3 }).run(4).kill(2).run(14).killControllers(2).kill(3).run(14)
    expect(statusIn(store).summary).toMatchInlineSnapshot(
      `"65 partitions of 6 topics are led by broker 3, which does not answer. Writes with acks=all fail or wait on all 98 partitions. Failover is impossible: Kafka's controllers have no quorum. Broker 2 and controllers 1001 and 1002 do not answer."`,
    )
  })

  it('counts the partitions that wait for a dead follower', () => {
    const partitions = [rf3(2), { leader: 2, replicas: [2, 3] }]
    expect(statusIn(onlyAnswering(running(partitions), [2, 3], partitions, all)).summary).toMatchInlineSnapshot(
      `"Writes with acks=all wait for broker 1, which does not answer. Writes with acks=all fail or wait on 1 of 2 partitions."`,
    )
  })

  it('adds up the partitions without a leader and those with a dead one', () => {
    const partitions = [rf3(-1, [1]), rf3(2, [2]), rf3(3, [3])]
    expect(statusIn(onlyAnswering(running(spread), [3], partitions, [2, 3])).summary).toMatchInlineSnapshot(
      `"Partition t-0 has no leader. Reads and writes fail on 2 of 3 partitions. Brokers 1 and 2 do not answer."`,
    )
  })

  it('names both servers of a lost node in a warning', () => {
    const store = onlyAnswering(healthy(), [2, 3], without1).receives(
      'zookeeper',
      ensemble(dead(), follows(), leads(1)),
    )
    expect(statusIn(store).summary).toMatchInlineSnapshot(
      `"Serving, but broker 1 does not answer. No redundancy left: one more broker failure stops writes with acks=all. ZooKeeper server zk1:2181 does not answer."`,
    )
  })

  it('leaves out a ZooKeeper server that its leader still counts', () => {
    const store = onlyAnswering(healthy(), [2, 3], without1)
    store.receives('zookeeper', ensemble(dead('timeout'), follows(), leads(2)))
    expect(statusIn(store).summary).not.toContain('ZooKeeper')
  })
})
