import { afterEach, beforeEach, expect, it, vi } from 'vitest'
import type { Report } from '../../src/engine/store.ts'
import { maxWaitMs, ReportBatch } from '../../src/server/report-batch.ts'

beforeEach(() => vi.useFakeTimers())
afterEach(() => vi.useRealTimers())

const reportOf = (name: Report['name']): Report => {
  return { name, startedAt: { mono: 0, wall: 0 }, tookMs: 0, fact: undefined, failure: undefined }
}

function expecting(count: number) {
  const judged: string[] = []
  const batch = new ReportBatch(
    (reports) => judged.push(reports.map(({ name }) => name).join()),
    () => count,
  )
  return { judged, batch, add: (name: Report['name']) => void batch.add(reportOf(name)) }
}

it('judges the only running poll at once, without a timer', () => {
  const { judged, add } = expecting(1)
  add('liveness')
  expect([judged, vi.getTimerCount()]).toEqual([['liveness'], 0])
})

it('judges as soon as the last running poll has ended', () => {
  const { judged, add } = expecting(2)
  add('liveness')
  expect(judged).toEqual([])
  add('topology')
  expect([judged, vi.getTimerCount()]).toEqual([['liveness,topology'], 0])
})

it('does not wait longer for a poll that hangs, even if other reports keep coming', () => {
  const { judged, add } = expecting(5)
  add('liveness')
  vi.advanceTimersByTime(maxWaitMs - 1)
  add('topology')
  vi.advanceTimersByTime(1)
  add('offsets')
  expect(judged).toEqual(['liveness,topology'])
  vi.advanceTimersByTime(maxWaitMs)
  expect(judged).toEqual(['liveness,topology', 'offsets'])
})

it('judges a flushed report only once', () => {
  const { judged, batch, add } = expecting(2)
  add('liveness')
  batch.flush()
  expect(judged).toEqual(['liveness'])
  vi.runAllTimers()
  batch.flush()
  expect(judged).toEqual(['liveness'])
})

it('passes an exception to the waiting polls, and then judges the next reports', async () => {
  const accept = vi.fn().mockThrowOnce(new Error('a bug'))
  const batch = new ReportBatch(accept, () => 2)
  const outcomes = async (): Promise<string[]> => {
    const results = await Promise.allSettled([batch.add(reportOf('liveness')), batch.add(reportOf('topology'))])
    return results.map(({ status }) => status)
  }
  expect(await outcomes()).toEqual(['rejected', 'rejected'])
  expect(await outcomes()).toEqual(['fulfilled', 'fulfilled'])
})
