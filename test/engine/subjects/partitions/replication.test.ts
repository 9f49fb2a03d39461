import { describe, expect, it } from 'vitest'
import { nextMinIsr } from '../../../../src/engine/subjects/partitions/min-isr.ts'
import { nothingAdded, type Adding } from '../../../../src/engine/subjects/partitions/reassignments.ts'
import {
  isPreferred,
  isUnderReplicated,
  judgeReplication,
} from '../../../../src/engine/subjects/partitions/replication.ts'
import { configs, topology, type PartitionSpec, type TopologySpec } from '../../../../testbed/scenes/facts.ts'
import { Prng, seeds } from '../../../../testbed/helpers/prng.ts'

describe('one partition', () => {
  it.each<[why: string, PartitionSpec, { preferred: boolean; underReplicated: boolean }]>([
    ['a healthy partition', { leader: 1, replicas: [1, 2] }, { preferred: true, underReplicated: false }],
    ['another replica leads', { leader: 2, replicas: [1, 2] }, { preferred: false, underReplicated: false }],
    ['leaderless', { leader: -1, replicas: [1, 2], isr: [2] }, { preferred: false, underReplicated: true }],
    ['a replica lags', { leader: 1, replicas: [1, 2], isr: [1] }, { preferred: true, underReplicated: true }],
    ['an empty ISR', { leader: -1, replicas: [1], isr: [] }, { preferred: false, underReplicated: true }],
    ['ISR in another order', { leader: 1, replicas: [1, 2], isr: [2, 1] }, { preferred: true, underReplicated: false }],
    ['no replicas at all', { leader: 1, replicas: [] }, { preferred: false, underReplicated: false }],
    ['no replicas, no leader', { leader: -1, replicas: [] }, { preferred: false, underReplicated: false }],
  ])('%s', (_, spec, expected) => {
    // Surround the row with others, so that reading a neighbouring row's list would fail the test.
    const { partitions } = topology({
      topics: { t: [{ leader: 5, replicas: [5, 6, 7] }, spec, { leader: 1, replicas: [1] }] },
    })
    expect({ preferred: isPreferred(partitions, 1), underReplicated: isUnderReplicated(partitions, 1) }).toEqual(
      expected,
    )
  })
})

const minIsr = { a: 1, b: 2, c: 3 }

function counted(topics: NonNullable<TopologySpec['topics']>, adding: Adding = nothingAdded) {
  const { partitions } = topology({ topics })
  return judgeReplication(partitions, nextMinIsr(undefined, partitions.layout, configs(minIsr), 0), adding)
}

function randomPartition(random: Prng): PartitionSpec {
  const replicas = random.shuffled(random.some([0, 1, 2, 3, 4], 0.6))
  const leader = random.chance(0.2) ? -1 : random.below(6)
  return { leader, replicas, isr: random.some([...replicas, 9], 0.7), offline: random.some(replicas, 0.2) }
}

/** A naive reference implementation of the same counts. */
function naive(all: readonly (PartitionSpec & { readonly needed: number })[]): unknown {
  const isr = (spec: PartitionSpec): readonly number[] => spec.isr ?? spec.replicas
  const ids = new Set(all.flatMap((spec) => [spec.leader, ...spec.replicas, ...isr(spec)]))
  const holds = (lists: readonly (readonly number[])[], id: number): number =>
    lists.filter((list) => list.includes(id)).length
  return {
    underReplicated: all.filter((spec) => isr(spec).length < spec.replicas.length).length,
    underMinIsr: all.filter((spec) => isr(spec).length < spec.needed).length,
    atMinIsr: all.filter((spec) => isr(spec).length === spec.needed && spec.needed < spec.replicas.length).length,
    singleIsr: all.filter((spec) => isr(spec).length === 1 && spec.replicas.length > 1).length,
    offlineReplicas: all.reduce((sum, spec) => sum + (spec.offline?.length ?? 0), 0),
    notPreferredLeader: all.filter(({ leader, replicas }) => leader >= 0 && leader !== replicas[0]).length,
    leaderNotReplica: all.filter(({ leader, replicas }) => leader >= 0 && !replicas.includes(leader)).length,
    perBroker: Object.fromEntries(
      [...ids].sort().flatMap((id) => {
        if (id < 0) return []
        const leaders = all.filter(({ leader }) => leader === id).length
        const replicas = holds(
          all.map((spec) => spec.replicas),
          id,
        )
        return [[id, { leaders, replicas, inSync: holds(all.map(isr), id) }]]
      }),
    ),
  }
}

describe('judgeReplication', () => {
  it.each(seeds)('counts in columns what plain objects count (seed %i)', (seed) => {
    const random = new Prng(seed)
    const all = (): PartitionSpec[] => Array.from({ length: random.below(30) }, () => randomPartition(random))
    const topics = { a: all(), b: all(), c: all() }
    const { perBroker, ...counts } = counted(topics)
    const brokers = Object.fromEntries([...perBroker].filter(([id]) => id >= 0))
    expect({ ...counts, perBroker: brokers }).toEqual(
      naive(
        Object.entries(topics).flatMap(([name, list]) =>
          list.map((spec) => ({ ...spec, needed: Math.min(minIsr[name as 'a'], spec.replicas.length) })),
        ),
      ),
    )
  })

  it('is all zeros for a cluster without topics', () => {
    const { perBroker, ...counts } = counted({})
    expect(new Set(Object.values(counts))).toEqual(new Set([0]))
    expect(perBroker.size).toBe(0)
  })

  it.each<[why: string, PartitionSpec, adding: readonly number[], number]>([
    ['a replica that is being added is not missing', { leader: 1, replicas: [3, 1, 2], isr: [1, 2] }, [3], 0],
    ['one of the original replicas is missing', { leader: 1, replicas: [3, 1, 2], isr: [1] }, [3], 1],
    ['the added one is in sync before the others are', { leader: 1, replicas: [3, 1, 2], isr: [1, 3] }, [3], 0],
    ['all of them are added', { leader: 1, replicas: [1], isr: [] }, [1], 0],
    ['it is added to another partition', { leader: 1, replicas: [3, 1, 2], isr: [1, 2] }, [], 1],
    ['an outdated list contains a replica that is gone', { leader: 1, replicas: [1, 2], isr: [1] }, [3], 1],
  ])('reassignments: %s', (_, spec, adding, expected) => {
    const rows: Adding = adding.length === 0 ? new Map([[1, [3]]]) : new Map([[0, adding]])
    const { underReplicated } = counted({ a: [spec, { leader: 1, replicas: [1] }] }, rows)
    expect(underReplicated).toBe(expected)
  })

  it.each([
    ['is being added', [3], 0],
    ['has left the ISR', [], 1],
  ])('at min ISR, if the third replica %s', (_, adding, atMinIsr) => {
    const topics = { b: [{ leader: 1, replicas: [3, 1, 2], isr: [1, 2] }] }
    expect(counted(topics, new Map([[0, adding]]))).toMatchObject({ atMinIsr, underReplicated: atMinIsr })
  })

  it("omits the min ISR counts if any topic's min.insync.replicas is unknown", () => {
    const topics = { a: [{ leader: 1, replicas: [1, 2], isr: [1] }], z: [{ leader: 1, replicas: [1] }] }
    expect(counted(topics)).toMatchObject({ underMinIsr: undefined, atMinIsr: undefined, singleIsr: 1 })
  })
})
