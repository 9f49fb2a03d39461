import { afterEach, beforeEach, expect, it, vi } from 'vitest'
import { ConnectionLimiter, type Permit } from '../../../src/collect/kafka/connection-limiter.ts'
import { failed } from '../../../src/model/helpers/result.ts'
import { isThrottled, throttled } from '../../../src/model/facts/throttling.ts'
import { failureOf, valueOf } from '../../support/results.ts'

const broker = { host: 'b-1', port: 9098 }
const refusal = failureOf(throttled('refused'))

beforeEach(() => void vi.useFakeTimers())
afterEach(() => void vi.useRealTimers())

const limited = (): ConnectionLimiter => new ConnectionLimiter({ isLimitKnown: true, random: () => 0 })
const takeAll = (limiter: ConnectionLimiter): readonly Permit[] => [1, 2, 3].map(() => limiter.take(broker))

/** Returns the ms from now at which each connection gets its permit. The handshakes take no time. */
async function grantTimes(limiter: ConnectionLimiter, timeouts: readonly number[]): Promise<(number | 'failed')[]> {
  const startedAt = performance.now()
  const times = timeouts.map(async (timeoutMs) => {
    const permit = await limiter.acquire(broker, timeoutMs)
    if (!permit.ok) return 'failed'
    permit.value.used()
    return performance.now() - startedAt
  })
  await vi.runAllTimersAsync()
  return Promise.all(times)
}

it('permits three connections a second, the earliest deadline first', async () => {
  const timeouts = [5_000, 5_000, 5_000, 5_000, 4_000, 4_000, 1_500]
  expect(await grantTimes(limited(), timeouts)).toEqual([0, 0, 0, 2_000, 1_000, 1_000, 1_000])
})

it('limits each broker separately', async () => {
  const limiter = limited()
  takeAll(limiter)
  expect((await limiter.acquire({ ...broker, host: 'b-2' }, 0)).ok).toBe(true)
})

it('counts the second from the end of a slow handshake', async () => {
  const limiter = limited()
  for (const permit of takeAll(limiter)) setTimeout(() => permit.used(), 1_500)
  expect(await grantTimes(limiter, [5_000])).toEqual([2_500])
})

it('does not count a connection that was never established', async () => {
  const limiter = limited()
  for (const permit of takeAll(limiter)) permit.unused()
  expect(await grantTimes(limiter, [1, 1, 1])).toEqual([0, 0, 0])
})

it('fails at the timeout without losing a permit', async () => {
  const limiter = limited()
  for (const permit of takeAll(limiter)) permit.used()
  const waiting = limiter.acquire(broker, 500)
  await vi.runAllTimersAsync()
  expect(isThrottled(failureOf(await waiting))).toBe(true)
  expect(await grantTimes(limiter, [1, 1, 1, 1])).toEqual([0, 0, 0, 'failed'])
})

it('after a refusal fails all waiting connections, and backs off until a connection succeeds', async () => {
  const limiter = limited()
  const [first, ...others] = takeAll(limiter)
  const waiting = limiter.acquire(broker, 5_000)
  first?.used(refusal)
  for (const permit of others) permit.used()
  expect(failureOf(await waiting)).toBe(refusal)
  const backoffs = [
    [1_000, refusal],
    [2_000, undefined],
  ] as const
  for (const [backoffMs, outcome] of backoffs) {
    await vi.advanceTimersByTimeAsync(backoffMs - 1)
    expect(failureOf(await limiter.acquire(broker, 5_000))).toBe(refusal)
    await vi.advanceTimersByTimeAsync(1)
    valueOf(await limiter.acquire(broker, 5_000)).used(outcome)
  }
  limiter.take(broker).used(refusal)
  await vi.advanceTimersByTimeAsync(1_000)
  expect((await limiter.acquire(broker, 5_000)).ok).toBe(true)
})

it('without IAM delays nothing until a broker refuses a connection for its rate limit', async () => {
  const limiter = new ConnectionLimiter({ isLimitKnown: false, random: () => 0 })
  const timeouts = [5_000, 5_000, 5_000, 5_000]
  limiter.take(broker).used(failed('auth', 'Access denied').failure)
  expect(await grantTimes(limiter, timeouts)).toEqual([0, 0, 0, 0])
  limiter.take(broker).used(refusal)
  await vi.advanceTimersByTimeAsync(1_000)
  expect(await grantTimes(limiter, timeouts)).toEqual([0, 0, 0, 1_000])
})
