import { describe, expect, it } from 'vitest'
import { noConfigs } from '../../../../src/model/facts/configs.ts'
import { minIsrAge } from '../../../../src/engine/questions/partitions/min-isr-age.ts'
import { seen, viewOf } from '../../../support/views.ts'

describe('the age of the min ISR values', () => {
  it.each<[string, readonly (readonly [minIsr: number | undefined, ageMs: number])[], ReturnType<typeof minIsrAge>]>([
    ['is unknown before the first read', [], undefined],
    ['need not be said between two reads in a small cluster', [[2, 75_000]], { ms: 75_000, isOld: false }],
    [
      'is that of the oldest value',
      [
        [2, 0],
        [1, 90_000],
      ],
      { ms: 90_000, isOld: true },
    ],
    [
      'ignores a topic whose configs are denied',
      [
        [2, 0],
        [undefined, 200_000],
      ],
      { ms: 0, isOld: false },
    ],
  ])('%s', (_, values, expected) => {
    const at = { mono: 1_000_000, wall: 0 }
    const topics = new Map(
      values.map(([minInsyncReplicas, ageMs], i) => [
        `t${i}`,
        { minInsyncReplicas, uncleanElection: false, observedAt: at.mono - ageMs },
      ]),
    )
    expect(minIsrAge({ at, view: viewOf({ configs: seen({ ...noConfigs, topics }) }) })).toEqual(expected)
  })
})
