import { expect, it } from 'vitest'
import { ApiLimits } from '../../../../src/collect/kafka/gate/api-limits.ts'

it.each([
  [[], 3],
  [[49, 49], 7],
  [[49, 49, 50], 5],
  [[50, 50], 3],
  [[1, 1, 1, 1, 1, 1, 1, 1], 16],
])('after responses that took %j ms, allows %i requests of that API at once', (times, window) => {
  const limits = new ApiLimits()
  for (const ms of times) limits.answered('OffsetFetch', ms)
  expect([limits.windowOf('OffsetFetch'), limits.windowOf('ListOffsets')]).toEqual([window, 3])
})

function afterRefusals(count: number): ApiLimits {
  const limits = new ApiLimits()
  for (let i = 0; i < count; i++) limits.refused('Fetch', 0)
  return limits
}

it.each([
  [2, 1_000],
  [3, 2_000],
  [20, 10_000],
])('after %i refusals, pauses that API for %i ms', (count, ms) => {
  const limits = afterRefusals(count)
  expect([limits.isPaused('Fetch', ms - 1), limits.isPaused('Fetch', ms)]).toEqual([true, false])
  expect(limits.isPaused('ListOffsets', 0)).toBe(false)
})

it.each([
  ['a response', (limits: ApiLimits) => limits.answered('Fetch', 1)],
  ['a change of the broker', (limits: ApiLimits) => limits.forgetRefusals()],
])('does not pause at the first refusal after %s', (_, reset) => {
  const limits = afterRefusals(5)
  reset(limits)
  limits.refused('Fetch', 0)
  expect(limits.isPaused('Fetch', 0)).toBe(false)
})
