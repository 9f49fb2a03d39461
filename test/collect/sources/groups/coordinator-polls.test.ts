import { setImmediate as nextIteration } from 'node:timers/promises'
import { expect, it, onTestFinished, vi } from 'vitest'
import { CoordinatorPolls } from '../../../../src/collect/sources/groups/coordinator-polls.ts'
import {
  Coordinator,
  type CoordinatorReport,
  type GroupsSetup,
} from '../../../../src/collect/sources/groups/coordinator.ts'

/** Polls twice. The read of the slow coordinator takes `readMs`, and the second poll begins `waitMs` after its end. */
async function slowReportsInSecondPoll(readMs: number, waitMs: number): Promise<readonly number[]> {
  let mono = 0
  const setup = {
    clock: () => ({ mono, wall: mono }),
    counters: {},
    pace: { calmMs: 15_000 },
  } as unknown as GroupsSetup
  const polls = new CoordinatorPolls(setup)
  const coordinators = [false, true].map((isSlow) =>
    Object.defineProperties(new Coordinator({} as never, {} as never, setup), {
      isSlow: { value: isSlow },
      isTooSlowToAwait: { value: isSlow },
    }),
  )
  const read = async ({ isSlow }: Coordinator): Promise<CoordinatorReport> => {
    const report = { groups: [], fetchedAt: isSlow ? mono : -1 } as unknown as CoordinatorReport
    if (isSlow) await nextIteration()
    return report
  }
  await polls.poll(coordinators, read)
  mono += readMs
  await nextIteration()
  mono += waitMs
  const { fresh } = await polls.poll(coordinators, read)
  return fresh.map(({ fetchedAt }) => fetchedAt).filter((at) => at >= 0)
}

it.each([
  ['takes a report that has just arrived', 4_000, 100, 0],
  ['takes a report that has waited for less than a new read would take', 25_000, 10_000, 0],
  ['reads again if that is quicker than the wait was', 4_000, 10_000, 14_000],
  ['reads again if polls are too rare for a background read, as on a very large cluster', 25_000, 20_000, 45_000],
])('a poll %s', async (_, readMs, waitMs, fetchedAt) => {
  expect(await slowReportsInSecondPoll(readMs, waitMs)).toEqual([fetchedAt])
})

it.each([
  ['goes on without a coordinator that becomes slow', [false, true], [0]],
  ['waits for a coordinator with many groups, whose probes stay prompt', [false, false], [0, 1]],
  ['waits if all coordinators become slow', [true, true], [0, 1]],
])('a poll %s', async (_, becomesSlow, awaited) => {
  vi.useFakeTimers()
  onTestFinished(() => void vi.useRealTimers())
  const clock = () => ({ mono: performance.now(), wall: Date.now() })
  const pollAgain = vi.fn<() => void>()
  const setup = { clock, counters: {}, pace: { calmMs: 15_000 }, pollAgain } as unknown as GroupsSetup
  const polls = new CoordinatorPolls(setup)
  const slowFrom = performance.now() + 3_500
  const coordinators = becomesSlow.map((isSlow, id) =>
    Object.defineProperties(new Coordinator({ id } as never, {} as never, setup), {
      isSlow: { value: false },
      isTooSlowToAwait: { get: () => isSlow && performance.now() >= slowFrom },
    }),
  )
  const read = async ({ broker }: Coordinator): Promise<CoordinatorReport> => {
    await new Promise((resolve) => setTimeout(resolve, broker.id === 0 ? 5_000 : 30_000))
    return { broker, groups: [], hasResponded: true } as unknown as CoordinatorReport
  }
  const first = polls.poll(coordinators, read)
  await vi.advanceTimersByTimeAsync(30_000)
  expect((await first).fresh.map(({ broker }) => broker.id)).toEqual(awaited)
  expect(pollAgain).toHaveBeenCalledTimes(2 - awaited.length)
})

it.each([
  ['reads a prompt coordinator again after another has timed out', 6_000, [6_000, 0]],
  ['reads each coordinator once if all are prompt', 900, [0, 0]],
])('a poll %s', async (_, secondReadMs, fetchedAt) => {
  vi.useFakeTimers()
  onTestFinished(() => void vi.useRealTimers())
  const startedAt = performance.now()
  const clock = () => ({ mono: performance.now() - startedAt, wall: Date.now() })
  const setup = { clock, counters: {}, pace: { calmMs: 15_000 } } as unknown as GroupsSetup
  const coordinators = [0, 1].map((id) =>
    Object.defineProperties(new Coordinator({ id } as never, {} as never, setup), {
      isSlow: { value: false },
      isTooSlowToAwait: { value: false },
    }),
  )
  const read = async ({ broker }: Coordinator): Promise<CoordinatorReport> => {
    const report = { groups: [], fetchedAt: clock().mono, hasResponded: broker.id === 0 }
    if (broker.id === 1) await new Promise((resolve) => setTimeout(resolve, secondReadMs))
    return { ...report, answeredAt: clock().mono } as unknown as CoordinatorReport
  }
  const poll = new CoordinatorPolls(setup).poll(coordinators, read)
  await vi.advanceTimersByTimeAsync(6_000)
  expect((await poll).fresh.map((report) => report.fetchedAt)).toEqual(fetchedAt)
})
