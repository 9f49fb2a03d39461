import { expect, it } from 'vitest'
import { Backoff } from '../../../src/collect/net/backoff.ts'

/** Records a failure at `now`, and returns how long the backoff then lasts. */
function waitAfterFailure(backoff: Backoff, now: number): number {
  backoff.failed(now)
  let ms = 0
  while (backoff.isWaiting(now + ms)) ms += 250
  return ms
}

it.each([
  [0, [1_000, 2_000, 4_000, 8_000, 8_000]],
  [0.5, [1_250, 2_500, 5_000, 10_000, 10_000]],
])('doubles up to a limit, with jitter %d', (random, expected) => {
  const backoff = new Backoff(() => random)
  expect(expected.map((_, i) => waitAfterFailure(backoff, i * 60_000))).toEqual(expected)
  backoff.reset()
  expect(waitAfterFailure(backoff, 600_000)).toBe(expected[0])
})

it('counts attempts that fail together once', () => {
  const backoff = new Backoff(() => 0)
  for (const now of [0, 5, 10]) backoff.failed(now)
  expect([backoff.isWaiting(999), backoff.isWaiting(1_000)]).toEqual([true, false])
})
