import { expect, it } from 'vitest'
import { recurrenceOf, withoutOld, type Episode } from '../../../../src/engine/subjects/episodes/recurrence.ts'
import { noEpisodes, pauseRule, withEpisode } from '../../../../src/engine/subjects/episodes/server-episodes.ts'

/** Episodes as pairs of their start and length, in seconds. */
const episodes = (...pairs: readonly (readonly [number, number])[]): readonly Episode[] =>
  pairs.map(([from, length]) => ({ from: from * 1_000, until: (from + length) * 1_000 }))
const periodic = (count: number, length: number, every: number): readonly Episode[] =>
  episodes(...Array.from({ length: count }, (_, i) => [i * every, length] as const))
const judged = (all: readonly Episode[], secondsAfter = 0, wasRecurring = false) =>
  recurrenceOf(all, pauseRule, (all.at(-1)?.until ?? 0) + secondsAfter * 1_000, wasRecurring)

it.each([
  ['one long episode', periodic(1, 200, 0), false],
  ['two long episodes', periodic(2, 60, 100), false],
  ['three of 10 s', periodic(3, 10, 60), true],
  ['three of 9 s', periodic(3, 9, 60), false],
  ['five of 6 s', periodic(5, 6, 20), true],
  ['seven of 3 s', periodic(7, 3, 10), true],
  ['ten of 1.5 s in 4 minutes', periodic(10, 1.5, 25), false],
  ['six of 1.5 s in 2 minutes', periodic(6, 1.5, 20), false],
  ['three of 10 s over more than 5 minutes', periodic(3, 10, 160), false],
  ['two long ones and a slow response', episodes([0, 25], [60, 25], [90, 1.2]), false],
] as const)('judges %s', (_, all, isRecurring) => {
  expect(judged(all) !== undefined).toBe(isRecurring)
})

it('says how often and how long, within the window', () => {
  expect(judged(periodic(30, 6, 20))).toEqual({ count: 15, totalMs: 90_000, from: 300_000, until: 586_000 })
})

it('ends two minutes after the last episode', () => {
  expect(judged(periodic(8, 6, 20), 119, true)).toBeDefined()
  expect(judged(periodic(8, 6, 20), 120, true)).toBeUndefined()
})

it('ends as soon if the episodes were further apart, and returns with the next one', () => {
  expect(judged(periodic(3, 12, 142), 120, true)).toBeUndefined()
  expect(judged(periodic(4, 12, 142))).toBeDefined()
})

it('does not flap at the threshold, and is not kept up by single slow responses', () => {
  expect(judged(episodes([0, 10], [100, 10], [200, 10], [315, 6]))).toBeUndefined()
  expect(judged(episodes([0, 10], [100, 10], [200, 10], [315, 6]), 0, true)?.totalMs).toBe(26_000)
  expect(judged(episodes([0, 10], [20, 10], [40, 10], [150, 1], [250, 1], [355, 1]), 0, true)).toBeUndefined()
})

it('keeps a bounded list, and none of it for long', () => {
  expect(withoutOld(periodic(1_000, 0.1, 0.5), 500_000)).toHaveLength(200)
  expect(withoutOld(periodic(100, 6, 20), 1_990_000)).toHaveLength(30)
  expect(withoutOld(periodic(3, 6, 20), 646_000)).toEqual([])
})

it('counts overlapping symptoms once, as the worst of them', () => {
  const record = [
    { from: 0, until: 5_000, symptom: 'unresponsive', isConfirmed: true },
    { from: 200, until: 6_000, symptom: 'slow', isConfirmed: false },
    { from: 20_000, until: 23_000, symptom: 'slow', isConfirmed: false },
  ] as const
  const { episodes: all, totals } = record.reduce(withEpisode, noEpisodes)
  expect(all).toEqual([{ ...record[0], until: 6_000 }, record[2]])
  expect(totals).toMatchObject({ count: 2, ms: 9_000 })
})
