import { describe, expect, it } from 'vitest'
import { plainKafka } from '../../../../src/model/facts/service.ts'
import type { Configs } from '../../../../src/model/facts/configs.ts'
import type { Partitions } from '../../../../src/model/facts/topology.ts'
import { nextPartitionMemory } from '../../../../src/engine/subjects/partitions/partition-memory.ts'
import { judgeMargins, type Margins } from '../../../../src/engine/subjects/redundancy/margins.ts'
import { nextMinIsr, type MinIsr } from '../../../../src/engine/subjects/partitions/min-isr.ts'
import { nothingAdded } from '../../../../src/engine/subjects/partitions/reassignments.ts'
import { reliability } from '../../../../src/engine/subjects/redundancy/replicas.ts'
import { configs, topology, type PartitionSpec } from '../../../../testbed/scenes/facts.ts'
import { Prng, seeds } from '../../../../testbed/helpers/prng.ts'

const brokers = [1, 2, 3, 4]

/** The margins with brokers 1 to 4, which can take over unless they are listed. */
function marginsOf(partitions: Partitions, settings: Configs | MinIsr, given: Given = {}): Margins | undefined {
  const {
    down = [],
    unknown = [],
    doubtful = [],
    faulty = [],
    failsOver = true,
    canary = { first: 0, count: 0 },
  } = given
  const levels = [0, ...brokers].map((id) => {
    if (down.includes(id) || unknown.includes(id)) return reliability.none
    return doubtful.includes(id) || faulty.includes(id) ? reliability.responding : reliability.ready
  })
  const table = {
    ...partitions,
    minIsr: 'byTopic' in settings ? settings : nextMinIsr(undefined, partitions.layout, settings, 0),
    service: plainKafka,
    isMinIsrRestored: false,
    adding: nothingAdded,
    memory: nextPartitionMemory(undefined, undefined, partitions, 0),
    elr: undefined,
    canary,
  }
  const faults = {
    faultyBrokers: new Set(faulty),
    brokenLinks: new Map(),
    suspectLinks: new Map(),
    stuckRows: new Map(),
  }
  return judgeMargins({ table, levels, unknown: new Set(unknown), ...faults }, failsOver, new Set())
}

interface Given {
  readonly down?: readonly number[]
  readonly unknown?: readonly number[]
  readonly minIsr?: Readonly<Record<string, number>>
  readonly doubtful?: readonly number[]
  readonly faulty?: readonly number[]
  readonly failsOver?: boolean
  readonly canary?: { first: number; count: number }
}

function judged(specs: readonly PartitionSpec[], given: Given = {}): Margins | undefined {
  return marginsOf(topology({ topics: { t: specs } }).partitions, configs(given.minIsr ?? { t: 1 }), given)
}

type Row = readonly [
  why: string,
  said: readonly PartitionSpec[],
  given: Given,
  leader: (number | undefined)[],
  acks: (number | undefined)[],
]

describe('how many more brokers may fail', () => {
  it.each<Row>([
    ['RF 3, all in sync', [{ leader: 1, replicas: [1, 2, 3] }], { minIsr: { t: 2 } }, [2, 2], [1, 1]],
    ['a follower fell behind', [{ leader: 1, replicas: [1, 2, 3], isr: [1, 2] }], { minIsr: { t: 2 } }, [1, 1], [0, 0]],
    [
      'a follower is dead, and Kafka has not noticed',
      [{ leader: 1, replicas: [1, 2, 3] }],
      { down: [3], minIsr: { t: 2 } },
      [1, 1],
      [0, 0],
    ],
    ['its leader is dead: another one will lead', [{ leader: 3, replicas: [3, 1] }], { down: [3] }, [0, 0], [0, 0]],
    [
      'its only replica in sync is dead: lost already',
      [{ leader: 2, replicas: [1, 2], isr: [2] }],
      { down: [2] },
      [-1, -1],
      [-1, -1],
    ],
    [
      'two more replicas are needed for writes',
      [{ leader: 1, replicas: [1, 2, 3], isr: [1] }],
      { minIsr: { t: 3 } },
      [0, 0],
      [-2, undefined],
    ],
    [
      'the worst partition counts',
      [
        { leader: 1, replicas: [1, 2, 3] },
        { leader: 1, replicas: [1, 2], isr: [1] },
      ],
      {},
      [0, 0],
      [0, 0],
    ],
    [
      'RF 1 tolerates nothing, redundant leaves it out',
      [
        { leader: 1, replicas: [1, 2] },
        { leader: 2, replicas: [2] },
      ],
      {},
      [0, 1],
      [0, 1],
    ],
    [
      'min ISR = RF tolerates no failure for acks=all',
      [{ leader: 1, replicas: [1, 2] }],
      { minIsr: { t: 2 } },
      [1, 1],
      [0, undefined],
    ],
    [
      'leaderless, though a member of its ISR answers: lost now',
      [{ leader: -1, replicas: [1, 2], isr: [2] }],
      {},
      [-1, -1],
      [-1, -1],
    ],
    [
      'its log directory is offline though the broker answers',
      [{ leader: -1, replicas: [1], isr: [1], offline: [1] }],
      {},
      [-1, undefined],
      [-1, undefined],
    ],
    ['one of two log directories is offline', [{ leader: 1, replicas: [1, 2], offline: [2] }], {}, [0, 0], [0, 0]],
    ['an empty ISR', [{ leader: -1, replicas: [1, 2], isr: [] }], {}, [-1, -1], [-1, -1]],
    ['nothing fails over: none may fail', [{ leader: 1, replicas: [1, 2, 3] }], { failsOver: false }, [0, 0], [0, 0]],
    [
      'nothing fails over, and it is lost already',
      [{ leader: 2, replicas: [1, 2], isr: [2] }],
      { failsOver: false, down: [2] },
      [-1, -1],
      [-1, -1],
    ],
    [
      'min.insync.replicas is not known',
      [{ leader: 1, replicas: [1, 2, 3] }],
      { minIsr: {} },
      [2, 2],
      [undefined, undefined],
    ],
    ['no partition, no worst case', [], {}, [undefined, undefined], [undefined, undefined]],
  ])('%s', (_, specs, given, leader, acks) => {
    const margins = judged(specs, given)
    expect([margins?.leader.all, margins?.leader.redundant]).toEqual(leader)
    expect([margins?.acksAll.all, margins?.acksAll.redundant]).toEqual(acks)
  })

  it('is unknown while the state of a broker in an ISR is unknown', () => {
    expect(judged([{ leader: 1, replicas: [1, 2] }], { unknown: [2] })).toBeUndefined()
  })

  it('a new topic is ignored until its config is read', () => {
    const one = topology({ topics: { t: [{ leader: 1, replicas: [1, 2] }] } }).partitions
    const two = topology({ topics: { t: [{ leader: 1, replicas: [1, 2] }], young: [{ leader: 1, replicas: [1] }] } })
    const known = configs({ t: 1 })
    const at = (now: number) =>
      nextMinIsr(nextMinIsr(undefined, one.layout, known, 0), two.partitions.layout, known, now)
    const margin = (minIsr: MinIsr) => marginsOf(two.partitions, minIsr)?.acksAll.all
    expect(margin(at(100))).toBe(1)
    expect(margin(nextMinIsr(at(100), two.partitions.layout, known, 20_100))).toBeUndefined()
    expect(margin(nextMinIsr(at(100), two.partitions.layout, configs({ t: 1, young: 1 }), 200))).toBe(0)
  })
})

interface Cluster {
  readonly said: readonly (PartitionSpec & { readonly isr: readonly number[] })[]
  readonly down: readonly number[]
  readonly needed: number
}

/** Kafka may not have noticed yet which brokers are down. Each leader is in its ISR. */
function randomCluster(random: Prng): Cluster {
  const specs = Array.from({ length: 1 + random.below(6) }, () => {
    const replicas = random.shuffled(brokers).slice(0, 1 + random.below(4))
    const some = random.some(replicas, 0.8)
    const isr = some.length > 0 ? some : replicas.slice(0, 1)
    return { leader: isr[random.below(isr.length)] ?? -1, replicas, isr }
  })
  return { said: specs, down: random.some(brokers, 0.3), needed: 1 + random.below(3) }
}

function subsets(ids: readonly number[]): readonly (readonly number[])[] {
  return ids.reduce<number[][]>((all, id) => [...all, ...all.map((set) => [...set, id])], [[]])
}

const left = (isr: readonly number[], gone: readonly number[]): number => isr.filter((id) => !gone.includes(id)).length

/** The largest number of failures that always leaves every partition `needed` replicas. -1: some lack them already. */
function bruteForce({ said: specs, down }: Cluster, needed: number): number {
  const sets = subsets(brokers.filter((id) => !down.includes(id)))
  const survives = (gone: readonly number[]): boolean =>
    specs.every(({ isr, replicas }) => left(isr, [...down, ...gone]) >= Math.min(needed, replicas.length))
  for (let size = 0; size <= brokers.length; size++) {
    if (!sets.filter((set) => set.length === size).every(survives)) return size - 1
  }
  return brokers.length
}

describe('against all sets of failures', () => {
  it.each(seeds)('the margin is what brute force finds (seed %i)', (seed) => {
    const random = new Prng(seed)
    for (let i = 0; i < 50; i++) {
      const cluster = randomCluster(random)
      const margins = judged(cluster.said, { down: cluster.down, minIsr: { t: cluster.needed } })
      expect(Math.max(-1, margins?.leader.all ?? NaN)).toBe(bruteForce(cluster, 1))
      expect(Math.max(-1, margins?.acksAll.all ?? NaN)).toBe(bruteForce(cluster, cluster.needed))
    }
  })

  it.each(seeds)('the loss for each broker matches a recount without that broker (seed %i)', (seed) => {
    const random = new Prng(seed)
    for (let i = 0; i < 50; i++) {
      const { said: specs, down, needed } = randomCluster(random)
      const lost = (gone: readonly number[], required: number): number =>
        specs.filter(({ isr, replicas }) => left(isr, gone) < Math.min(required, replicas.length)).length
      const margins = judged(specs, { down, minIsr: { t: needed } })
      for (const id of brokers) {
        const expected = {
          leaderless: lost([...down, id], 1) - lost(down, 1),
          unwritable: lost([...down, id], needed) - lost(down, needed),
        }
        expect(margins?.losses.get(id) ?? { leaderless: 0, unwritable: 0 }).toEqual(expected)
      }
    }
  })
})

describe('what losing a broker costs', () => {
  const loss = (margins: Margins | undefined, id: number) => margins?.losses.get(id)
  it('without failover: all partitions that it leads, and all writes that it replicates', () => {
    const margins = judged(
      [
        { leader: 1, replicas: [1, 2, 3] },
        { leader: 2, replicas: [2, 3] },
      ],
      { failsOver: false },
    )
    expect(brokers.map((id) => loss(margins, id))).toEqual([
      { leaderless: 1, unwritable: 1 },
      { leaderless: 1, unwritable: 2 },
      { leaderless: 0, unwritable: 2 },
      undefined,
    ])
  })

  it('while nothing fails over, a write that stalls already is not lost again', () => {
    const margins = judged([{ leader: 1, replicas: [1, 2, 3] }], { failsOver: false, down: [3] })
    expect(loss(margins, 2)).toBeUndefined()
    expect(loss(margins, 1)).toEqual({ leaderless: 1, unwritable: 0 })
  })

  it('is unknown for writes if min.insync.replicas is unknown', () => {
    expect(loss(judged([{ leader: 1, replicas: [1] }], { minIsr: {} }), 1)).toEqual({
      leaderless: 1,
      unwritable: undefined,
    })
  })
})

it('where brokers differ in min.insync.replicas, the margin is that under the strictest one', () => {
  const { partitions } = topology({ topics: { t: [{ leader: 1, replicas: [1, 2] }] } })
  const inherited = { minInsyncReplicas: 1, inheritsMinIsr: true, uncleanElection: false, observedAt: 0 }
  const defaults = { 1: { 'min.insync.replicas': '1' }, 2: { 'min.insync.replicas': '2' } }
  const settings = configs({}, { topics: new Map([['t', inherited]]) }, defaults)
  const margins = marginsOf(partitions, settings)
  expect(margins?.acksAll.all).toBe(0)
  expect([...(margins?.losses ?? [])]).toEqual([[1, { leaderless: 0, unwritable: 1 }]])
})

it("the canary's topic counts for neither the margins nor the losses", () => {
  const topics = { a: [{ leader: 1, replicas: [1, 2, 3] }], canary: [{ leader: 2, replicas: [2] }] }
  const { partitions } = topology({ topics: { ...topics, z: [{ leader: 3, replicas: [3, 1] }] } })
  const margins = (canaryTopic?: string) =>
    marginsOf(partitions, configs({ a: 1, canary: 1, z: 1 }), { canary: { first: 1, count: canaryTopic ? 1 : 0 } })
  expect(margins()).toMatchObject({ leader: { all: 0 }, losses: new Map([[2, { leaderless: 1, unwritable: 1 }]]) })
  expect(margins('canary')).toMatchObject({ leader: { all: 1 }, acksAll: { all: 1 } })
  expect(margins('canary')?.losses.size).toBe(0)
})

it.each<[why: string, isr: readonly number[], given: Given, leader: number, acksAll: number]>([
  ['a broker that cannot take over is no redundancy', [1, 2, 3], { doubtful: [3], minIsr: { t: 2 } }, 1, 0],
  ['it still serves, so no guarantee is violated', [1], { doubtful: [1] }, 0, 0],
  ['the same for writes that need it', [1, 2], { doubtful: [2], minIsr: { t: 2 } }, 0, 0],
  ['Kafka may elect a member of the ISR that does not work', [1, 2, 3], { faulty: [3] }, 1, 0],
  ['outside the ISR it cannot be elected', [1, 2], { faulty: [3] }, 1, 1],
])('%s', (_, isr, given, leader, acksAll) => {
  const margins = judged([{ leader: 1, replicas: [1, 2, 3], isr }], given)
  expect([margins?.leader.all, margins?.acksAll.all]).toEqual([leader, acksAll])
})
