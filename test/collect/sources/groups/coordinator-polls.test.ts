import { setImmediate as nextIteration } from 'node:timers/promises'
import { expect, it } from 'vitest'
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
