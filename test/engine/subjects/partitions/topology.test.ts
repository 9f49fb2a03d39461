import { describe, expect, it } from 'vitest'
import { compareTopology } from '../../../../src/engine/subjects/partitions/topology.ts'
import { topology, type TopologySpec } from '../../../../testbed/scenes/facts.ts'

describe('compareTopology', () => {
  const base: TopologySpec = { topics: { t: [{ leader: 1, replicas: [1, 2, 3] }] } }
  const withPartition = (more: object): TopologySpec => ({
    topics: { t: [{ leader: 1, replicas: [1, 2, 3], ...more }] },
  })
  it.each<[why: string, TopologySpec, boolean]>([
    ['nothing', base, false],
    ['another leader', withPartition({ leader: 2 }), true],
    ['no leader', withPartition({ leader: -1 }), true],
    ['a smaller ISR', withPartition({ isr: [1, 2] }), true],
    ['an ISR of the same size', withPartition({ isr: [1, 2, 4] }), true],
    ['other replicas', withPartition({ replicas: [1, 2, 4], isr: [1, 2, 3] }), true],
    ['another topic', { topics: { ...base.topics, u: [{ leader: 1, replicas: [1] }] } }, true],
    ['no topic', { topics: {} }, true],
    ['one broker fewer', { ...base, brokers: [1, 2] }, true],
    ['a broker replaced', { ...base, brokers: [1, 2, 4] }, true],
    ['another address', { ...base, brokers: [1, 2, { id: 3, host: 'kafka3', port: 1 }] }, true],
    ['another controller: the probes detect that, and in KRaft the id is random', { ...base, controllerId: 3 }, false],
  ])('%s', (_, spec, expected) => {
    expect(compareTopology(topology(base), topology(spec)).hasMoved).toBe(expected)
    expect(compareTopology(topology(spec), topology(base)).hasMoved).toBe(expected)
  })

  it('the first poll is a change', () => {
    expect(compareTopology(undefined, topology()).hasMoved).toBe(true)
  })

  it('distinguishes lists with the same values but different row boundaries', () => {
    const cut = (first: number[], second: number[]): TopologySpec => ({
      topics: {
        t: [
          { leader: 1, replicas: [1], isr: first },
          { leader: 1, replicas: [1], isr: second },
        ],
      },
    })
    expect(compareTopology(topology(cut([1], [2, 3])), topology(cut([1, 2], [3]))).hasMoved).toBe(true)
  })

  it('gives the same partitions and brokers as the same objects', () => {
    const last = topology(base)
    const { topology: same, rowsBefore } = compareTopology(last, { ...topology(base), controllerId: 3 })
    expect(same.partitions).toBe(last.partitions)
    expect(same.brokers).toBe(last.brokers)
    expect(same.controllerId).toBe(3)
    expect(rowsBefore).toBeUndefined()
  })

  it('a new leader epoch yields a new partitions object, although nothing has moved', () => {
    const last = topology(base)
    const { topology: now, hasMoved, rowsBefore } = compareTopology(last, topology(withPartition({ epoch: 1 })))
    expect(now.partitions).not.toBe(last.partitions)
    expect(hasMoved).toBe(false)
    expect(rowsBefore).toEqual(Int32Array.of(0))
  })

  it('keeps the object of the layout until a topic is created, grown or deleted', () => {
    const last = topology(base)
    const layoutOf = (spec: TopologySpec) => compareTopology(last, topology(spec)).topology.partitions.layout
    const partition = { leader: 1, replicas: [1, 2, 3] }
    expect(layoutOf(withPartition({ leader: 2 }))).toBe(last.partitions.layout)
    for (const topics of [{}, { t: [partition, partition] }, { t: [partition], u: [partition] }]) {
      expect(layoutOf({ topics })).not.toBe(last.partitions.layout)
    }
  })

  it('recognizes another cluster by its id', () => {
    expect(compareTopology(topology(base), topology({ ...base, clusterId: 'another' })).isOtherCluster).toBe(true)
    expect(compareTopology(topology(base), topology(base)).isOtherCluster).toBe(false)
  })
})
