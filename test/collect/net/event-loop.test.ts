import { setImmediate as nextIteration } from 'node:timers/promises'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { nextLongSlice, Overload, runInSlice, nextSlice } from '../../../src/collect/net/event-loop.ts'

describe('event-loop slices', () => {
  it('run in order from one queue, and other work runs between them', async () => {
    const done: string[] = []
    const clock = vi.spyOn(performance, 'now').mockImplementation(() => 20 * done.length)
    onTestFinished(() => clock.mockRestore())
    const slices = [
      runInSlice(() => done.push('a')),
      nextSlice().then(() => done.push('b')),
      runInSlice(() => done.push('c')),
    ]
    expect(done).toEqual([])
    const otherWork = (async () => {
      while (!done.includes('c')) {
        done.push('-')
        await nextIteration()
      }
    })()
    expect(await Promise.all(slices)).toHaveLength(3)
    await otherWork
    expect(done.join('')).toMatch(/^-+a-+b-+c-*$/)
  })

  it('share an iteration while they are short', async () => {
    const clock = vi.spyOn(performance, 'now').mockReturnValue(0)
    onTestFinished(() => clock.mockRestore())
    const progress = { slices: 0, iterations: 0 }
    const work = async (): Promise<void> => {
      for (; progress.slices < 100; progress.slices++) await nextSlice()
    }
    const otherWork = async (): Promise<void> => {
      for (; progress.slices < 100; progress.iterations++) await nextIteration()
    }
    await Promise.all([work(), otherWork()])
    expect(progress.iterations).toBeLessThan(10)
  })

  it('return their result, and a slice that throws does not affect the next', async () => {
    const broken = runInSlice(() => {
      throw new Error('broken')
    })
    const next = runInSlice(() => 5)
    await expect(broken).rejects.toThrow('broken')
    await expect(next).resolves.toBe(5)
  })
})

describe('the share of an owner', () => {
  /** Queues slices that each take `ms` on a simulated clock, and records their order. */
  function slices() {
    let now = 0
    const clock = vi.spyOn(performance, 'now').mockImplementation(() => now)
    onTestFinished(() => clock.mockRestore())
    const order: string[] = []
    const queue = (owner: { readonly name: string }, count: number, ms: number): Promise<void>[] =>
      Array.from({ length: count }, () =>
        runInSlice(() => {
          now += ms
          order.push(owner.name)
        }, owner),
      )
    return { order, queue }
  }

  it('does not depend on how many slices another has queued', async () => {
    const { order, queue } = slices()
    const flood = queue({ name: 'F' }, 8, 20)
    await flood[1]
    await Promise.all([...flood, ...queue({ name: 'q' }, 3, 1)])
    expect(order.join('')).toBe('FFqqqFFFFFF')
  })

  it('is equal in time, and cannot be saved up while idle', async () => {
    const { order, queue } = slices()
    const [long, short] = [{ name: 'L' }, { name: 's' }]
    await Promise.all(queue(long, 3, 20))
    await Promise.all([...queue(long, 3, 20), ...queue(short, 6, 10)])
    expect(order.join('')).toBe('LLLssLssLssL')
  })
})

it('between two pieces of long work, other work gets many iterations', async () => {
  const done: string[] = []
  const clock = vi.spyOn(performance, 'now').mockImplementation(() => 500 * done.length)
  onTestFinished(() => clock.mockRestore())
  const slices = ['first', 'second'].map((name) => nextLongSlice().then(() => done.push(name)))
  await slices[0]
  for (let i = 0; i < 3; i++) await nextIteration()
  expect(done).toEqual(['first'])
  await Promise.all(slices)
  expect(done).toEqual(['first', 'second'])
})

it.each<[string, readonly (readonly [busyMs: number, idleMs: number])[], boolean]>([
  ['a busy moment is none', [[300, 0]], false],
  [
    'nor is a loop that is busy half of the time',
    [
      [500, 500],
      [500, 500],
    ],
    false,
  ],
  [
    'a busy second is one, also after a long calm',
    [
      [0, 60_000],
      [900, 100],
    ],
    true,
  ],
  [
    'it outlasts its relief',
    [
      [900, 100],
      [0, 19_000],
    ],
    true,
  ],
  [
    'and then ends',
    [
      [900, 100],
      [0, 20_000],
    ],
    false,
  ],
])('an overload: %s', (_, periods, holds) => {
  const times = { active: 0, idle: 0 }
  const overload = new Overload(() => times)
  const answers = periods.map(([busyMs, idleMs]) => {
    times.active += busyMs
    times.idle += idleMs
    return overload.holds
  })
  expect(answers.at(-1)).toBe(holds)
})
