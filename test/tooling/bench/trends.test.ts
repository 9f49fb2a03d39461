import { expect, it } from 'vitest'
import { judgeTrends } from '../../../bench/soak/trends.ts'

const samples = Array.from({ length: 60 }, (_, i) => i)

it.each<
  [why: string, of: (sample: number) => number, bound: { tolerance: number } | { limit: number }, passed: boolean]
>([
  ['growth that levels off', (i) => Math.min(i, 40), { tolerance: 0.02 }, true],
  ['a brief peak', (i) => (i === 55 ? 900 : 100), { tolerance: 0.02 }, true],
  ['the return from a dip', (i) => (i >= 40 && i < 50 ? 90 : 100), { tolerance: 0.02 }, true],
  ['a leak', (i) => 300 + i, { tolerance: 0.02 }, false],
  ['a value that was not measured', () => NaN, { tolerance: 0.02 }, false],
  ['a history that fills', (i) => i, { limit: 59 }, true],
  ['a history that exceeds its limit once', (i) => (i === 7 ? 60 : 0), { limit: 59 }, false],
])('judges %s', (name, of, bound, passed) => {
  expect(judgeTrends([{ name, of, ...bound }], samples).passed).toBe(passed)
})

it('does not pass a run that is too short', () => {
  expect(judgeTrends([], samples.slice(0, 29)).passed).toBe(false)
})
