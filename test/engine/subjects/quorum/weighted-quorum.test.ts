import { expect, it } from 'vitest'
import { recoverQuorum } from '../../../../src/answers/advice/recovery.ts'
import { weightedMargin, type WeightedVoter } from '../../../../src/engine/subjects/quorum/weighted-quorum.ts'
import { dead, ensemble, follows, notServing, leads, threeSites } from '../../../../testbed/scenes/coordinators.ts'
import { Prng } from '../../../../testbed/helpers/prng.ts'
import { TestStore } from '../../../../testbed/scenes/state.ts'

/** ZooKeeper's definition of a hierarchical quorum. `present` has one bit for each voter id. */
function isQuorum(voters: readonly WeightedVoter[], present: number): boolean {
  const weightOf = (group: number, mask: number): number =>
    voters.reduce((sum, voter) => sum + (voter.group === group && mask & (1 << voter.id) ? voter.weight : 0), 0)
  const groups = [...new Set(voters.map(({ group }) => group))].filter((group) => weightOf(group, -1) > 0)
  const won = groups.filter((group) => weightOf(group, present) * 2 > weightOf(group, -1))
  return won.length * 2 > groups.length
}

/** Tries every set of voters that may fail, or come back. */
function searchedMargin(voters: readonly WeightedVoter[], present: number): number {
  const sets = Array.from({ length: 1 << voters.length }, (_, set) => set)
  const smallest = (found: readonly number[]): number =>
    Math.min(...found.map((set) => set.toString(2).replaceAll('0', '').length))
  return isQuorum(voters, present)
    ? smallest(sets.filter((set) => !isQuorum(voters, present & ~set))) - 1
    : -smallest(sets.filter((set) => isQuorum(voters, present | set)))
}

it('the margin of random ensembles equals that of an exhaustive search', () => {
  const random = new Prng(1)
  for (let round = 0; round < 300; round++) {
    const voters = Array.from({ length: 1 + random.below(7) }, (_, id) => ({
      id,
      group: random.below(4),
      weight: id === 0 ? 1 : random.below(4),
    }))
    const present = random.below(1 << voters.length)
    const margin = weightedMargin(voters, (id) => (present & (1 << id)) !== 0)
    expect(margin, JSON.stringify({ voters, present })).toBe(searchedMargin(voters, present))
  }
})

it('after a loss all servers that are down are to be started: not every one of them restores the quorum', () => {
  const memberships = new Map([['zk1:2181', threeSites]])
  const healthy = ensemble(leads(5), follows(), follows(), follows(), follows(), follows())
  const { state } = new TestStore()
    .receives('zookeeper', { ...healthy, memberships })
    .receives('zookeeper', { ...ensemble(notServing, notServing, dead(), dead(), notServing, dead()), memberships })
    .tick(10)
  expect(state.judgement.quorums.get('zookeeper')).toMatchObject({ available: false, failureMargin: -1 })
  expect(recoverQuorum(state, 'zookeeper')).toMatchObject([
    { action: 'start', needed: 3, targets: [{ name: 'zk3' }, { name: 'zk4' }, { name: 'zk6' }] },
  ])
})
