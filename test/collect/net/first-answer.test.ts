import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { failed, success, type Result } from '../../../src/model/helpers/result.ts'
import { firstAnswer } from '../../../src/collect/net/first-answer.ts'

const staggerMs = 750

/** Fake candidates that respond when the test settles them. `asked` records the order of the attempts. */
class Candidates {
  readonly asked: string[] = []
  readonly #settle = new Map<string, (result: Result<string>) => void>()
  readonly ask = (name: string): Promise<Result<string>> => {
    this.asked.push(name)
    return new Promise((resolve) => this.#settle.set(name, resolve))
  }

  async settles(name: string, result: Result<string>): Promise<void> {
    this.#settle.get(name)?.(result)
    await vi.advanceTimersByTimeAsync(0)
  }
}

const refused = failed('refused', '')

beforeEach(() => void vi.useFakeTimers())
afterEach(() => void vi.useRealTimers())

describe('firstAnswer', () => {
  it('tries only the first candidate if it responds in time', async () => {
    const candidates = new Candidates()
    const first = firstAnswer(['a', 'b', 'c'], staggerMs, candidates.ask)
    await vi.advanceTimersByTimeAsync(staggerMs - 1)
    expect(candidates.asked).toEqual(['a'])
    await candidates.settles('a', success('1'))
    expect(await first).toEqual({ from: 'a', answer: '1' })
    expect(vi.getTimerCount()).toBe(0)
  })

  it('tries the next candidate as soon as one fails', async () => {
    const candidates = new Candidates()
    const first = firstAnswer(['a', 'b', 'c'], staggerMs, candidates.ask)
    await candidates.settles('a', refused)
    await candidates.settles('b', refused)
    expect(candidates.asked).toEqual(['a', 'b', 'c'])
    await candidates.settles('c', success('3'))
    expect(await first).toEqual({ from: 'c', answer: '3' })
    expect(vi.getTimerCount()).toBe(0)
  })

  it('tries the next candidate after the stagger delay, and takes the first response', async () => {
    const candidates = new Candidates()
    const first = firstAnswer(['a', 'b', 'c'], staggerMs, candidates.ask)
    await vi.advanceTimersByTimeAsync(staggerMs)
    expect(candidates.asked).toEqual(['a', 'b'])
    await candidates.settles('a', success('1'))
    expect(await first).toEqual({ from: 'a', answer: '1' })
  })

  it('tries no more candidates after a success', async () => {
    const candidates = new Candidates()
    const first = firstAnswer(['a', 'b', 'c'], staggerMs, candidates.ask)
    await vi.advanceTimersByTimeAsync(staggerMs)
    await candidates.settles('a', success('1'))
    await first
    await vi.advanceTimersByTimeAsync(10 * staggerMs)
    await candidates.settles('b', refused)
    expect(candidates.asked).toEqual(['a', 'b'])
    expect(vi.getTimerCount()).toBe(0)
  })

  it('returns undefined only after all candidates have failed', async () => {
    const candidates = new Candidates()
    const settled = vi.fn()
    const first = firstAnswer(['a', 'b'], staggerMs, candidates.ask)
    void first.then(settled)
    await candidates.settles('a', refused)
    await vi.advanceTimersByTimeAsync(5 * staggerMs)
    expect(settled).not.toHaveBeenCalled()
    await candidates.settles('b', refused)
    expect(settled).toHaveBeenCalledExactlyOnceWith(undefined)
    expect(vi.getTimerCount()).toBe(0)
  })

  it('waits for a slow candidate after the others have failed', async () => {
    const candidates = new Candidates()
    const first = firstAnswer(['a', 'b'], staggerMs, candidates.ask)
    await vi.advanceTimersByTimeAsync(staggerMs)
    await candidates.settles('b', refused)
    await candidates.settles('a', success('late'))
    expect(await first).toEqual({ from: 'a', answer: 'late' })
  })

  it('returns undefined without candidates', async () => {
    expect(await firstAnswer([], staggerMs, new Candidates().ask)).toBeUndefined()
  })

  it('rejects if an attempt throws', async () => {
    const first = firstAnswer(['a', 'b'], staggerMs, () => Promise.reject(new Error('a bug')))
    await expect(first).rejects.toThrow('a bug')
    expect(vi.getTimerCount()).toBe(0)
  })
})
