import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import type { FactName } from '../../../src/model/sources.ts'
import { refresh } from '../../../src/collect/sources/refresh.ts'
import { after, never, Polls } from '../../support/polls.ts'

beforeEach(() => void vi.useFakeTimers())
afterEach(() => void vi.useRealTimers())

const clock = () => ({ mono: performance.now(), wall: Date.now() })

/** Starts sources whose refresh polls take the given times in ms, and advances the clock by a second. */
async function running(pollMs: Partial<Record<FactName, number | 'hangs' | 'fails'>>) {
  const begin = performance.now()
  /** Source -> the start times of its refresh polls. */
  const reads: Partial<Record<FactName, number[]>> = {}
  const runners = new Map(
    Object.entries(pollMs).map(([key, ms]) => {
      const name = key as FactName
      const { runner } = new Polls(({ refreshAt }) => {
        if (refreshAt === undefined) return after(10, 'fact')
        reads[name] = [...(reads[name] ?? []), refreshAt - begin]
        if (ms === 'hangs') return never()
        return ms === 'fails' ? Promise.resolve(undefined) : after(ms, 'fact')
      })
      runner.start()
      return [name, runner] as const
    }),
  )
  await vi.advanceTimersByTimeAsync(1_000)
  const request = async () => {
    const at = performance.now()
    const unread = await refresh(runners, clock, at)
    return { unread, tookMs: performance.now() - at }
  }
  return { reads, runners, request }
}

describe('the refresh before a turn', () => {
  it('reads the quorum immediately, and the configs after the topology', async () => {
    const { reads, request } = await running({ topology: 100, quorum: 100, configs: 100 })
    const result = request()
    await vi.advanceTimersByTimeAsync(300)
    expect((await result).unread).toEqual([])
    expect(reads).toMatchObject({ topology: [1_000], quorum: [1_000] })
    expect(reads.configs?.[0]).toBeGreaterThanOrEqual(1_100)
  })

  it('reads a source twice, a second apart, to see its progress', async () => {
    const { reads, runners } = await running({ topology: 100, znodes: 10 })
    const result = refresh(runners, clock, performance.now(), undefined, ['znodes'])
    await vi.advanceTimersByTimeAsync(1_200)
    expect(await result).toEqual([])
    expect(reads.znodes).toEqual([1_000, 2_000])
  })

  it('is shared by callers that arrive together', async () => {
    const { reads, request } = await running({ topology: 100 })
    const results = [request(), request()]
    await vi.advanceTimersByTimeAsync(400)
    results.push(request())
    await vi.advanceTimersByTimeAsync(2_000)
    expect((await Promise.all(results)).flatMap(({ unread }) => unread)).toEqual([])
    expect(reads.topology).toEqual([1_000])
  })

  it('happens at most once a second, however many requests arrive', async () => {
    const { reads, request } = await running({ topology: 10 })
    const results = []
    for (let i = 0; i < 100; i++) {
      results.push(request())
      await vi.advanceTimersByTimeAsync(30)
    }
    await vi.advanceTimersByTimeAsync(1_000)
    expect(reads.topology).toEqual([1_000, 2_000, 3_000, 4_000])
    expect(Math.max(...(await Promise.all(results)).map(({ tookMs }) => tookMs))).toBeLessThan(600)
  })

  it('reads the ISRs again after a slow read of the configs', async () => {
    const { reads, request } = await running({ topology: 10, configs: 2_000 })
    const result = request()
    await vi.advanceTimersByTimeAsync(2_500)
    expect((await result).unread).toEqual([])
    expect(reads.topology).toHaveLength(2)
  })

  it('ends at its deadline, reports the unread sources, and does not overlap a hung poll', async () => {
    const { reads, request } = await running({ topology: 10, quorum: 'fails', configs: 'hangs' })
    for (let i = 0; i < 3; i++) {
      const result = request()
      await vi.advanceTimersByTimeAsync(4_010)
      expect((await result).unread).toEqual(['quorum', 'configs'])
    }
    expect(reads.configs).toHaveLength(1)
  })

  it('does not wait for the long cooldown of a source that was busy with a large cluster', async () => {
    const polls = new Polls(() => after(10, 'fact'))
    polls.busyMs = 450
    await polls.started(100)
    const result = refresh(new Map([['topology', polls.runner]]), clock, performance.now())
    await polls.pass(4_010)
    expect(await result).toEqual([])
    expect(polls.starts).toEqual([0, 1_000])
  })

  it('ends when the exporter stops', async () => {
    const { runners, request } = await running({ topology: 'hangs' })
    const result = request()
    await vi.advanceTimersByTimeAsync(100)
    await runners.get('topology')?.stop()
    expect(await result).toEqual({ unread: ['topology'], tookMs: 100 })
  })
})
