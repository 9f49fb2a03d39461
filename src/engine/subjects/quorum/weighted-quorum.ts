/**
 * ZooKeeper's hierarchical quorums (`group.N`, `weight.N` in zoo.cfg). A group has a majority if its serving voters
 * hold more than half of its weight. The ensemble has a quorum if more than half of the groups have a majority. A group
 * whose weights are all 0 is ignored.
 */
import type { Membership, VoterWeight } from '../../../model/facts/zookeeper.ts'

/** A voter of an ensemble with a hierarchical quorum. */
export interface WeightedVoter extends VoterWeight {
  readonly id: number
}

/**
 * The ensemble's voters with their weights. Returns undefined if the weights make no difference, as when all voters are
 * in one group and have the same weight.
 */
export function weightedVoters(membership: Membership | undefined): readonly WeightedVoter[] | undefined {
  const voters = (membership?.members ?? []).flatMap(({ id, role }) => {
    const weight = membership?.weights?.get(id)
    return role === 'participant' && weight !== undefined ? [{ id, ...weight }] : []
  })
  const [first] = voters
  const isPlain = voters.every(({ group, weight }) => group === first?.group && weight === first.weight)
  return isPlain ? undefined : voters
}

/**
 * How many more voters may fail, in the worst case, before the quorum is lost. A negative result means that the quorum
 * is lost, and at least that many voters have to come back.
 */
export function weightedMargin(voters: readonly WeightedVoter[], isPresent: (id: number) => boolean): number {
  const groups = new Map<number, { readonly present: number[]; readonly missing: number[] }>()
  for (const { id, group, weight } of voters) {
    const weights = groups.getOrInsert(group, { present: [], missing: [] })
    weights[isPresent(id) ? 'present' : 'missing'].push(weight)
  }
  // For each group that has its majority: the fewest voter failures that would end that majority.
  // For each other group: the fewest voters that must come back to restore its majority.
  const failuresToLose: number[] = []
  const returnsToGain: number[] = []
  for (const { present, missing } of groups.values()) {
    const total = sum(present) + sum(missing)
    if (total === 0) continue
    const spareWeight = sum(present) - moreThanHalf(total)
    if (spareWeight >= 0) failuresToLose.push(fewestToReach(present, spareWeight + 1))
    else returnsToGain.push(fewestToReach(missing, -spareWeight))
  }
  const spareGroups = failuresToLose.length - moreThanHalf(failuresToLose.length + returnsToGain.length)
  if (spareGroups >= 0) return sumOfSmallest(failuresToLose, spareGroups + 1) - 1
  return -sumOfSmallest(returnsToGain, -spareGroups)
}

/** The size of the smallest set of voters that is a quorum. */
export function smallestQuorum(voters: readonly WeightedVoter[]): number {
  return -weightedMargin(voters, () => false)
}

function moreThanHalf(total: number): number {
  return Math.floor(total / 2) + 1
}

/** The smallest number of voters whose weights add up to at least `target`. */
function fewestToReach(weights: readonly number[], target: number): number {
  let reached = 0
  let count = 0
  for (const weight of weights.toSorted((a, b) => b - a)) {
    if (reached >= target) break
    reached += weight
    count++
  }
  return count
}

function sumOfSmallest(numbers: readonly number[], count: number): number {
  return sum(numbers.toSorted((a, b) => a - b).slice(0, count))
}

function sum(numbers: readonly number[]): number {
  return numbers.reduce((total, value) => total + value, 0)
}
