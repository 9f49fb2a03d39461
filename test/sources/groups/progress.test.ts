import { describe, expect, it } from 'vitest'
import { mapCommitRows, nextMoves, nextProgress, type Progress } from '../../../src/sources/groups/progress.ts'
import { groupsOf, type GroupSpec } from '../../../testbed/scenes/consumer-groups.ts'

const commitsOf = (now: number, ...specs: readonly GroupSpec[]) => groupsOf(specs, now).commits
type Commits = ReturnType<typeof commitsOf>
const nextUnmovedSince = (before: Commits, after: Commits, now: number) =>
  nextMoves(before, after, mapCommitRows(before.layout, after.layout), now).unmovedSince

describe('an offset counts as unmoved', () => {
  it('only while it stays the same and there is a record to read', () => {
    const marker = { lag: 1, ageMs: Infinity }
    const before = commitsOf(10, { id: 'g', offsets: [{ lag: 5 }, { lag: 5 }, { lag: 0 }, marker] })
    const after = commitsOf(25, { id: 'g', offsets: [{ lag: 5 }, { lag: 4 }, { lag: 0 }, marker] })
    expect([...nextUnmovedSince(before, after, 25)]).toEqual([10, 25, 25, 25])
  })

  it('also when other groups and topics appear', () => {
    const g = { id: 'g', offsets: [{ lag: 5, unmovedMs: 7 }, { lag: 5 }] }
    const after = commitsOf(25, { id: 'a', offsets: [{ lag: 5, topic: 'audit' }] }, g)
    expect([...nextUnmovedSince(commitsOf(10, g), after, 25)]).toEqual([25, 3, 10])
  })
})

describe('a run of rebalances', () => {
  function runOf(...polls: readonly (readonly [state: string, sum: number])[]) {
    let progress: ReadonlyMap<string, Progress> = new Map()
    for (const [i, [state, sum]] of polls.entries()) {
      const group = { id: 'g', type: 'classic', state, members: 2, coordinator: 1 } as const
      progress = nextProgress(progress, [{ group, response: {} as never, index: 0 }], Float64Array.of(sum), i * 40_000)
    }
    return progress.get('g')?.rebalances
  }
  const [rebalancing, stable] = [['PreparingRebalance', 1] as const, ['Stable', 1] as const]

  it('outlasts a short stable phase', () => {
    expect(runOf(rebalancing, stable)).toEqual({ since: 0, lastAt: 0 })
    expect(runOf(rebalancing, ['Reconciling', 1], rebalancing)).toEqual({ since: 0, lastAt: 80_000 })
  })

  it('ends with a commit, or after a minute without a rebalance', () => {
    expect(runOf(rebalancing, ['Stable', 2])).toBeUndefined()
    expect(runOf(rebalancing, stable, stable)).toBeUndefined()
  })
})
