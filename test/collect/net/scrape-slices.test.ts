import { afterEach, expect, it, vi } from 'vitest'
import { scrapeSlices } from '../../../src/collect/net/event-loop.ts'

afterEach(() => vi.useRealTimers())

it.each([
  ['pauses after each chunk if nothing else runs', 0, 1],
  ['makes up the time that other work took', 10, 4],
  ['lets the probes run after 250 ms', 1_000, 25],
])('a scrape %s', async (_, otherWorkMs, expected) => {
  // Wait until the queue has finished the event loop iteration of the previous case.
  await new Promise((resolve) => setImmediate(resolve))
  vi.useFakeTimers({ toFake: ['performance'] })
  const pause = scrapeSlices({})
  setImmediate(() => vi.advanceTimersByTime(otherWorkMs))
  await pause()
  let chunks = 0
  const chunksInSlice = new Promise((resolve) => setImmediate(() => resolve(chunks)))
  while (chunks < 30) {
    vi.advanceTimersByTime(10)
    chunks++
    await pause()
  }
  expect(await chunksInSlice).toBe(expected)
})
