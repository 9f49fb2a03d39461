import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { deadline, unblockedNow } from '../../../src/collect/net/deadline.ts'

const never = new Promise<never>(() => undefined)
/** How far `performance.now` is ahead of the timers. It only grows, as a real clock does. */
let aheadMs = 0

beforeEach(() => {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'setImmediate', 'Date'], now: 0 })
  vi.spyOn(performance, 'now').mockImplementation(() => Date.now() + aheadMs)
})
afterEach(() => {
  aheadMs += Date.now()
  vi.useRealTimers()
  vi.restoreAllMocks()
})

/** Time passes, and no timer runs. */
const block = (ms: number): void => void (aheadMs += ms)

function watch(wait: Promise<unknown>): { hasEnded: boolean } {
  const watched = { hasEnded: false }
  void wait.then(() => (watched.hasEnded = true))
  return watched
}

describe('a deadline', () => {
  it.each([
    { ms: 100, blockedMs: 0, endsAfterMs: 100, why: 'shorter than one step' },
    { ms: 1_600, blockedMs: 0, endsAfterMs: 1_600, why: 'no multiple of a step' },
    { ms: 1_500, blockedMs: 40, endsAfterMs: 1_460, why: 'the usual delay of a timer counts' },
    { ms: 1_500, blockedMs: 1_400, endsAfterMs: 1_500, why: 'a block that ends before the deadline does not count' },
    { ms: 1_500, blockedMs: 60_000, endsAfterMs: 1_500, why: 'nor does one that outlasts it' },
  ])('of $ms ms ends after $endsAfterMs ms of running: $why', async ({ ms, blockedMs, endsAfterMs }) => {
    const wait = watch(deadline(never, ms))
    block(blockedMs)
    await vi.advanceTimersByTimeAsync(endsAfterMs - 1)
    expect(wait.hasEnded).toBe(false)
    await vi.advanceTimersByTimeAsync(2)
    expect(wait.hasEnded).toBe(true)
  })

  it('passes on the result or the error, and leaves no timer', async () => {
    await expect(deadline(Promise.resolve(5), 1_000)).resolves.toBe(5)
    await expect(deadline(Promise.reject(new Error('broken')), 1_000)).rejects.toThrow('broken')
    expect(vi.getTimerCount()).toBe(0)
  })

  it('ends when its signal is aborted, also after the first step', async () => {
    const abort = new AbortController()
    const wait = deadline(never, 5_000, abort.signal)
    await vi.advanceTimersByTimeAsync(600)
    abort.abort()
    await expect(wait).resolves.toBeUndefined()
    await expect(deadline(never, 5_000, abort.signal)).resolves.toBeUndefined()
    expect(vi.getTimerCount()).toBe(0)
  })
})

describe('the unblocked clock', () => {
  it('leaves out a block once, however many waits notice it', async () => {
    const startedAt = unblockedNow()
    for (let i = 0; i < 5; i++) void deadline(never, 1_000)
    block(3_000)
    await vi.advanceTimersByTimeAsync(500)
    expect(unblockedNow() - startedAt).toBeCloseTo(500)
  })

  it('leaves out a block after which the result comes before the timer, so that the next wait has time left', async () => {
    const startedAt = unblockedNow()
    const wait = deadline(Promise.resolve('connected'), 1_500)
    block(3_000)
    await wait
    expect(unblockedNow() - startedAt).toBeCloseTo(250)
  })
})
