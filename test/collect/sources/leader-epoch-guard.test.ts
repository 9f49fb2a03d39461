import { describe, expect, it } from 'vitest'
import { listOf } from '../../../src/model/helpers/int-lists.ts'
import type { Topology } from '../../../src/model/facts/topology.ts'
import { LeaderEpochGuard, maxLowerEpochMs } from '../../../src/collect/sources/leader-epoch-guard.ts'
import { topologyOf } from '../../support/views.ts'

const led = (leader: number, epoch: number) => ({ leader, epoch, replicas: [3, 2], isr: [leader] })
const leaders = ({ partitions }: Topology): readonly number[] => [...partitions.leader]
const node = (id: number) => ({ id, host: `kafka${id}`, port: 9092, rack: undefined })

function withTopicId(topology: Topology, id: string | undefined): Topology {
  const { partitions } = topology
  const topics = partitions.layout.topics.map((topic) => ({ ...topic, id }))
  return { ...topology, partitions: { ...partitions, layout: { ...partitions.layout, topics } } }
}

/** A guard that has accepted broker 2 as the leader of t-0 in epoch 5. */
function guardAfterElection(topicId?: string): LeaderEpochGuard {
  const guard = new LeaderEpochGuard()
  guard.accept(withTopicId(topologyOf({ t: [led(2, 5)] }, { brokers: [node(2), node(3)] }), topicId), 0)
  return guard
}

describe('a lower leader epoch', () => {
  it('keeps the whole accepted row and its leader, and takes all other rows', () => {
    const reported = topologyOf({ a: [led(3, 1)], t: [led(3, 4)] }, { brokers: [node(3)] })
    const accepted = guardAfterElection().accept(reported, 500)
    expect(leaders(accepted)).toEqual([3, 2])
    expect([...accepted.partitions.leaderEpoch]).toEqual([1, 5])
    expect([0, 1].map((row) => [...listOf(accepted.partitions.isr, row)])).toEqual([[3], [2]])
    expect(accepted.brokers).toEqual([node(2), node(3)])
    expect(leaders(reported)).toEqual([3, 3])
  })

  it.each<[why: string, before: string | undefined, after: string | undefined, epoch: number, leader: number]>([
    ['is ignored for the same topic id', 'x', 'x', 4, 2],
    ['is ignored for the same topic id, even if it is 0', 'x', 'x', 0, 2],
    ['is ignored without topic ids', undefined, undefined, 4, 2],
    ['is accepted for a different topic id', 'x', 'y', 4, 3],
    ['is accepted without topic ids if it is 0', undefined, undefined, 0, 3],
    ['is accepted if it means unknown', 'x', 'x', -1, 3],
  ])('%s', (_, before, after, epoch, leader) => {
    const reported = withTopicId(topologyOf({ t: [led(3, epoch)] }), after)
    expect(leaders(guardAfterElection(before).accept(reported, 500))).toEqual([leader])
  })

  it('is accepted from another cluster', () => {
    const reported = topologyOf({ t: [led(3, 4)] }, { clusterId: 'rebuilt' })
    expect(guardAfterElection().accept(reported, 500)).toBe(reported)
  })

  it('is accepted once it has been reported for long enough, even if its row has moved', () => {
    const guard = guardAfterElection()
    expect(leaders(guard.accept(topologyOf({ t: [led(3, 4)] }), 500))).toEqual([2])
    const reported = topologyOf({ a: [led(3, 1)], t: [led(3, 4)] })
    expect(leaders(guard.accept(reported, 500 + maxLowerEpochMs - 1))).toEqual([3, 2])
    expect(guard.accept(reported, 500 + maxLowerEpochMs)).toBe(reported)
  })

  it('is timed anew after the current epoch was reported in between', () => {
    const guard = guardAfterElection()
    guard.accept(topologyOf({ t: [led(3, 4)] }), 0)
    guard.accept(topologyOf({ t: [led(2, 5)] }), 1_000)
    expect(leaders(guard.accept(topologyOf({ t: [led(3, 4)] }), maxLowerEpochMs))).toEqual([2])
  })
})

it.each([5, 6])('a topology with epoch %i, which is not lower, stays the same object', (epoch) => {
  const guard = guardAfterElection()
  const reported = topologyOf({ t: [led(3, epoch)] })
  expect(guard.accept(reported, 500)).toBe(reported)
  expect(guard.accept(reported, 1_000)).toBe(reported)
})
