import { describe, expect, it } from 'vitest'
import {
  nextDisagreements,
  noDisagreements,
  settledCount,
  type Disagreements,
} from '../../../src/engine/subjects/disagreements.ts'

/** Records a series of counts for the kind `leader`. */
function counted(...counts: readonly (readonly [at: number, count: number])[]): Disagreements {
  return counts.reduce((known, [at, leader]) => nextDisagreements(known, { leader }, at), noDisagreements)
}

describe('a disagreement', () => {
  it.each<[why: string, Disagreements, now: number, number | undefined]>([
    ['is unknown if it was never counted', noDisagreements, 5_000, undefined],
    ['is 0 if there is none', counted([0, 0]), 5_000, 0],
    ['is not reported while new, because brokers learn of a change one after another', counted([1_000, 3]), 1_999, 0],
    ['has lasted', counted([1_000, 3]), 2_000, 3],
    ['has lasted, over several polls', counted([1_000, 3], [1_500, 2]), 2_000, 2],
    ['starts over if it cleared in between', counted([1_000, 3], [1_500, 0], [1_900, 3]), 2_500, 0],
    ['has lasted since it came back', counted([1_000, 3], [1_500, 0], [1_900, 3]), 2_900, 3],
    ['clears immediately', counted([1_000, 3], [9_000, 0]), 9_000, 0],
  ])('%s', (_, known, now, expected) => {
    expect(settledCount(known.leader, now)).toBe(expected)
  })

  it('of one kind is unaffected by a count of another kind', () => {
    const both = nextDisagreements(counted([1_000, 3]), { controller: 1 }, 1_500)
    expect(settledCount(both.leader, 2_000)).toBe(3)
    expect(settledCount(both.controller, 2_000)).toBe(0)
    expect(settledCount(both.topics, 2_000)).toBeUndefined()
  })
})
