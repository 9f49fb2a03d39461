/** Properties of reassignment plans, and of the changes of min ISR around them, on generated clusters. */
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { placeReplicas, reassignmentJson, type Move } from '../../../src/answers/risks/replica-placement.ts'
import { maxMovesInPlan, maxTopicsInCommand, topicFixes } from '../../../src/answers/risks/topic-fixes.ts'
import { countIds } from '../../../src/model/helpers/int-lists.ts'
import type { Racks } from '../../../src/engine/subjects/brokers/racks.ts'
import { cpuMsOf, isCheap } from '../../../testbed/helpers/cpu.ts'
import { topology } from '../../../testbed/scenes/facts.ts'

type Replicas = readonly number[]
/** Topic -> the replicas of each partition. */
type Assignment = Readonly<Record<string, readonly Replicas[]>>

const seeded = { seed: 1, numRuns: 400 }
const range = (length: number): number[] => Array.from({ length }, (_, i) => i)
const noRacks = (brokers: number): Racks => new Map(range(brokers).map((id) => [id, undefined]))

function partitionsOf(assignment: Assignment) {
  const specs = Object.entries(assignment).map(
    ([name, rows]) => [name, rows.map((replicas) => ({ leader: replicas[0] ?? -1, replicas }))] as const,
  )
  return topology({ topics: Object.fromEntries(specs) }).partitions
}

function applied(assignment: Assignment, moves: readonly Move[]): Assignment {
  const result = Object.fromEntries(Object.entries(assignment).map(([name, rows]) => [name, [...rows]]))
  for (const { topic, partition, replicas } of moves) result[topic]?.splice(partition, 1, replicas)
  return result
}

function plan(racks: Racks, rows: readonly Replicas[], replicationFactor: number, minIsr: number): readonly Move[] {
  const partitions = partitionsOf({ t: rows })
  const goals = partitions.layout.topics.map((topic) => ({ topic, replicationFactor, minIsr }))
  return placeReplicas(partitions, racks, goals).moves
}

/** Up to six brokers with ids that are not indexes: all with a rack, some or none. */
const anyRacks: fc.Arbitrary<Racks> = fc
  .oneof(
    { weight: 4, arbitrary: fc.array(fc.constantFrom('a', 'b', 'c', 'd'), { minLength: 2, maxLength: 6 }) },
    { weight: 1, arbitrary: fc.array(fc.constantFrom('a', 'b', undefined), { minLength: 1, maxLength: 6 }) },
  )
  .map((names) => new Map(names.map((name, index) => [index * 5_000, name])))

const anyRows = (racks: Racks): fc.Arbitrary<Replicas[]> =>
  fc.array(fc.shuffledSubarray([...racks.keys()], { minLength: 1, maxLength: Math.min(4, racks.size) }), {
    minLength: 1,
    maxLength: 5,
  })

describe('a reassignment plan', () => {
  const anyCase = anyRacks.chain((racks) =>
    fc.record({
      racks: fc.constant(racks),
      rows: anyRows(racks),
      factor: fc.integer({ min: 1, max: 4 }),
      minIsr: fc.integer({ min: 1, max: 3 }),
    }),
  )

  it('is valid, keeps the preferred leaders, and names only partitions that change', async () => {
    const property = fc.property(anyCase, ({ racks, rows, factor, minIsr }) => {
      const moves = plan(racks, rows, factor, minIsr)
      applied({ t: rows }, moves)['t']?.forEach((replicas, partition) => {
        const before = rows[partition] ?? []
        expect(new Set(replicas).size).toBe(replicas.length)
        expect(replicas).toHaveLength(Math.max(before.length, Math.min(factor, racks.size)))
        expect(replicas.filter((id) => !racks.has(id))).toEqual([])
        expect(replicas[0]).toBe(before[0])
      })
      for (const { partition, replicas, added } of moves) {
        expect(added).toEqual(replicas.filter((id) => rows[partition]?.includes(id) === false))
        expect(added).not.toEqual([])
      }
    })
    await fc.assert(property, seeded)
  })

  it('survives a rack failure as well as any placement can, with the fewest copies of all such placements', async () => {
    const property = fc.property(anyCase, ({ racks, rows, factor, minIsr }) => {
      const sets = [...racks.keys()].reduce<Replicas[]>((all, id) => [...all, ...all.map((set) => [...set, id])], [[]])
      const knowsRacks = ![...racks.values()].includes(undefined)
      // 2: writes survive the failure of any rack. 1: a replica does.
      const grade = (set: Replicas): number => {
        const left = Math.min(...[...racks.values()].map((rack) => set.filter((id) => racks.get(id) !== rack).length))
        return knowsRacks ? Number(left >= minIsr) + Number(left >= 1) : 0
      }
      applied({ t: rows }, plan(racks, rows, factor, minIsr))['t']?.forEach((replicas, partition) => {
        const copies = (set: Replicas): number => set.filter((id) => rows[partition]?.includes(id) === false).length
        const candidates = sets.filter(({ length }) => length === replicas.length)
        const best = Math.max(...candidates.map(grade))
        expect(grade(replicas)).toBe(best)
        expect(copies(replicas)).toBe(Math.min(...candidates.filter((set) => grade(set) === best).map(copies)))
      })
    })
    await fc.assert(property, seeded)
  })

  it('is empty once applied, and does not depend on the order of the brokers', async () => {
    const property = fc.property(anyCase, ({ racks, rows, factor, minIsr }) => {
      const moves = plan(racks, rows, factor, minIsr)
      expect(plan(racks, applied({ t: rows }, moves)['t'] ?? [], factor, minIsr)).toEqual([])
      expect(plan(new Map([...racks].reverse()), rows, factor, minIsr)).toEqual(moves)
    })
    await fc.assert(property, seeded)
  })

  it('leaves evenly loaded brokers evenly loaded', async () => {
    const property = fc.property(fc.integer({ min: 3, max: 12 }), fc.integer({ min: 1, max: 9 }), (brokers, each) => {
      const rows = range(brokers * each).map((row) => [row % brokers])
      const moves = plan(noRacks(brokers), rows, 3, 2)
      const loads = [...countIds(Int32Array.from(moves.flatMap(({ replicas }) => replicas))).values()]
      expect(Math.max(...loads) - Math.min(...loads)).toBeLessThanOrEqual(2)
    })
    await fc.assert(property, { ...seeded, numRuns: 60 })
  })

  it("spreads a failed broker's leaders over both other brokers", () => {
    const rows = range(48).map((row) => [row % 3])
    const ofFirst = plan(noRacks(3), rows, 3, 2).filter(({ replicas }) => replicas[0] === 0)
    expect([...countIds(Int32Array.from(ofFirst, ({ replicas }) => replicas[1] ?? -1)).values()]).toEqual([8, 8])
  })

  it('keeps the present leader rather than another follower of its rack', () => {
    const racks = new Map(['a', 'a', 'a', 'b'].map((rack, id) => [id, rack]))
    const { partitions } = topology({ topics: { t: [{ leader: 2, replicas: [0, 1, 2] }] } })
    const goals = partitions.layout.topics.map((topic) => ({ topic, replicationFactor: 3, minIsr: 2 }))
    expect(placeReplicas(partitions, racks, goals).moves[0]?.replicas).toEqual([0, 2, 3])
  })

  it("is written in the format of Kafka's tool", () => {
    expect(JSON.parse(reassignmentJson(plan(noRacks(2), [[1]], 3, 1)))).toEqual({
      version: 1,
      partitions: [{ topic: 't', partition: 0, replicas: [1, 0] }],
    })
  })

  it('takes linear time up to 100,000 partitions on 100 brokers', () => {
    const racks = new Map(range(100).map((id) => [id, `rack-${id % 3}`]))
    const timer = (rows: number): (() => number) => {
      const partitions = partitionsOf({ t: range(rows).map((row) => [row % 100]) })
      const goals = partitions.layout.topics.map((topic) => ({ topic, replicationFactor: 3, minIsr: 2 }))
      return () => cpuMsOf(() => expect(placeReplicas(partitions, racks, goals).moves).toHaveLength(rows))
    }
    const [small, large] = [timer(10_000), timer(100_000)]
    // Quadratic time would give a factor of 100.
    expect(isCheap(() => large() < 30 * small())).toBe(true)
  })
})

describe('the fixes of topics', () => {
  type MinIsrs = Readonly<Record<string, number>>

  function fixesFor(racks: Racks, assignment: Assignment, minIsrs: MinIsrs, mayReassign = true) {
    const partitions = partitionsOf(assignment)
    const byTopic = Int32Array.from(partitions.layout.topics, ({ name }) => minIsrs[name] ?? 0)
    const minIsr = { byTopic, differing: undefined }
    const fixes = topicFixes({ partitions, racks, minIsr, canaryTopic: 'canary', mayReassign })
    const set = (before: MinIsrs, changes: typeof fixes.afterMoves): MinIsrs => ({
      ...before,
      ...Object.fromEntries(changes.map((change) => [change.topic, change.minIsr])),
    })
    const during = set(minIsrs, fixes.beforeMoves)
    return { ...fixes, during, after: set(during, fixes.afterMoves), assignment: applied(assignment, fixes.moves) }
  }
  const fewest = (rows: readonly Replicas[] = []): number => Math.min(...rows.map(({ length }) => length))

  const anyCluster = anyRacks.chain((racks) =>
    fc.record({
      racks: fc.constant(racks),
      assignment: fc.record({ t: anyRows(racks), u: anyRows(racks), canary: anyRows(racks) }),
      // 0 is unknown.
      minIsrs: fc.record({ t: fc.nat(4), u: fc.nat(4), canary: fc.nat(4) }),
      mayReassign: fc.boolean(),
    }),
  )

  it('never block writes, and touch neither the canary nor a topic whose min ISR is unknown', async () => {
    const property = fc.property(anyCluster, ({ racks, assignment, minIsrs, mayReassign }) => {
      const fixes = fixesFor(racks, assignment, minIsrs, mayReassign)
      const before: Assignment = assignment
      for (const { topic } of fixes.moves) expect(fixes.during[topic]).toBeLessThanOrEqual(fewest(before[topic]))
      for (const { topic, minIsr } of fixes.afterMoves) {
        expect(minIsr).toBeGreaterThanOrEqual(2)
        expect(minIsr).toBeLessThan(fewest(fixes.assignment[topic]))
      }
      const touched = [...fixes.beforeMoves, ...fixes.moves, ...fixes.afterMoves].map(({ topic }) => topic)
      expect(touched.filter((topic) => topic === 'canary' || (minIsrs as MinIsrs)[topic] === 0)).toEqual([])
      if (!mayReassign) expect([...fixes.beforeMoves, ...fixes.moves]).toEqual([])
    })
    await fc.assert(property, seeded)
  })

  it('make writes survive a broker failure, and leave nothing for a second round', async () => {
    const property = fc.property(anyCluster, ({ racks, assignment, minIsrs }) => {
      const fixes = fixesFor(racks, assignment, minIsrs)
      if (racks.size >= 3 && minIsrs.t > 0) expect(fixes.after['t']).toBeLessThan(fewest(fixes.assignment['t']))
      const again = fixesFor(racks, fixes.assignment, fixes.after)
      expect([...again.beforeMoves, ...again.moves, ...again.afterMoves]).toEqual([])
    })
    await fc.assert(property, seeded)
  })

  it.each<[string, number, number, number, number]>([
    ['one topic that is larger than a plan', 1, 2.5 * maxMovesInPlan, 2, 3],
    ['more capped topics than a command can name', 2.5 * maxTopicsInCommand, 1, 2, 3],
    ['topics that end in the middle of a plan', 7, 300, 1, 3],
  ])('go in rounds for %s', (_, topics, rows, minIsr, rounds) => {
    const names = range(topics).map((index) => `t${index}`)
    let assignment: Assignment = Object.fromEntries(names.map((name) => [name, range(rows).map((row) => [row % 3])]))
    let minIsrs: MinIsrs = Object.fromEntries(names.map((name) => [name, minIsr]))
    for (let round = 1; round <= rounds; round++) {
      const fixes = fixesFor(noRacks(3), assignment, minIsrs)
      expect(fixes.moves.length).toBeLessThanOrEqual(maxMovesInPlan)
      expect(fixes.beforeMoves.length).toBeLessThanOrEqual(maxTopicsInCommand)
      expect(fixes.postponed > 0).toBe(round < rounds)
      for (const { topic } of fixes.afterMoves) expect(fewest(fixes.assignment[topic])).toBe(3)
      assignment = fixes.assignment
      minIsrs = fixes.after
    }
    expect(new Set(names.map((name) => `${fewest(assignment[name])} ${minIsrs[name]}`))).toEqual(new Set(['3 2']))
  })
})
