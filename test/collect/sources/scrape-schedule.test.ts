import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { PollsBeforeScrapes, ScrapeSchedules } from '../../../src/collect/sources/scrape-schedule.ts'
import { Prng } from '../../../testbed/helpers/prng.ts'
import { after, Polls } from '../../support/polls.ts'

const faked = ['setTimeout', 'clearTimeout', 'setInterval', 'clearInterval', 'performance', 'Date'] as const
beforeEach(() => vi.useFakeTimers({ toFake: [...faked] }))
afterEach(() => vi.useRealTimers())

const runMs = 900_000
/** The time by which every scraper of these tests has been recognized. */
const settledMs = 400_000
/** `Polls` has this calm interval. */
const calmMs = 5_000

type Visit = readonly [client: string, at: number]

function regular(client: string, everyMs: number, firstAt: number, until = runMs): readonly Visit[] {
  return Array.from({ length: Math.ceil((until - firstAt) / everyMs) }, (_, i) => [client, firstAt + i * everyMs])
}

interface Source {
  readonly tookMs?: (poll: number) => number
  readonly busyMs?: number | ((poll: number) => number)
  readonly triggersAt?: readonly number[]
  readonly mode?: 'calm' | 'alert'
}

/**
 * Runs a source under these scrapes. Returns its polls, and for each scrape how long ago the newest finished poll
 * began.
 */
async function play(scrapes: readonly Visit[], source: Source = {}) {
  const { tookMs = () => 50, busyMs = 0, mode = 'calm', triggersAt = [] } = source
  const schedules = new ScrapeSchedules()
  const observe = (_: unknown, n: number): Promise<string> => {
    polls.busyMs += typeof busyMs === 'number' ? busyMs : busyMs(n)
    return after(tookMs(n), 'fact')
  }
  const polls: Polls = new Polls(observe, { beforeScrapes: new PollsBeforeScrapes(schedules) }, { isBulk: true })
  polls.mode = mode
  const ages = new Map<number, number>()
  let passed = 0
  await polls.started()
  for (const at of triggersAt) setTimeout(() => polls.runner.trigger(), at)
  for (const [client, at] of scrapes.toSorted((a, b) => a[1] - b[1])) {
    await polls.pass(at - passed)
    passed = at
    schedules.visit({ client, isPrometheus: !client.startsWith('probe') }, performance.now())
    ages.set(at, performance.now() - (polls.reports.at(-1)?.startedAt.mono ?? 0))
  }
  await polls.pass(runMs - passed)
  await polls.runner.stop()
  const gaps = polls.starts.slice(1).map((start, i) => start - (polls.starts[i] ?? 0))
  return {
    count: polls.starts.length,
    gaps,
    /** The distinct ages in seconds. */
    agesOf: (some: readonly Visit[]) => [
      ...new Set(some.filter(([, at]) => at > settledMs).map(([, at]) => Math.round((ages.get(at) ?? 0) / 100) / 10)),
    ],
  }
}

const usualCount = runMs / calmMs + 1

describe('a regular scraper', () => {
  it.each([5, 7.5, 10, 15, 20, 30, 60])('that comes every %d s gets values of one age', async (seconds) => {
    const scrapes = regular('a', seconds * 1_000, 3_217)
    const { agesOf, gaps } = await play(scrapes)
    expect(agesOf(scrapes)).toEqual([1.5])
    expect(Math.max(...gaps)).toBeLessThanOrEqual(calmMs + 10)
  })

  it('that comes every 15 s costs one extra poll, to align the polls with it', async () => {
    expect((await play(regular('a', 15_000, 3_217))).count).toBeLessThanOrEqual(usualCount + 1)
  })

  it('gets values of the same age whether a poll is quick or takes a second longer', async () => {
    const scrapes = regular('a', 5_000, 3_217)
    expect((await play(scrapes, { tookMs: (n) => (n % 3 === 0 ? 1_080 : 60) })).agesOf(scrapes)).toEqual([1.5])
  })

  it('gets the newest poll of a slow source too', async () => {
    const scrapes = regular('a', 15_000, 3_217)
    expect((await play(scrapes, { tookMs: () => 2_100 })).agesOf(scrapes)).toEqual([2.5])
  })

  it('does not slow down the polls at alert pace', async () => {
    const scrapes = regular('a', 15_000, 3_217)
    const { gaps } = await play(scrapes, { mode: 'alert' })
    expect(Math.max(...gaps)).toBeLessThanOrEqual(510)
  })

  it.each([0.9999, 1.0001])('is followed although its clock runs at %d times ours', async (speed) => {
    const scrapes = regular('a', 15_000 * speed, 3_217)
    const { agesOf, count } = await play(scrapes)
    expect(agesOf(scrapes)).toEqual([1.5])
    expect(count).toBeLessThanOrEqual(usualCount + 1)
  })

  it('stays in step although some of its requests are delayed', async () => {
    const onTime = regular('a', 15_000, 3_217)
    const scrapes = onTime.map(([client, at], i): Visit => [client, i > 5 && i % 5 === 0 ? at + 300 : at])
    expect((await play(scrapes)).agesOf(scrapes.filter((_, i) => i % 5 !== 0))).toEqual([1.5])
  })

  it('is followed after a change of its interval, and no longer once it has gone', async () => {
    const later = regular('a', 30_000, 203_217, 600_000)
    const { agesOf, gaps } = await play([...regular('a', 7_500, 3_217, 200_000), ...later])
    expect(agesOf(later)).toEqual([1.5])
    expect(new Set(gaps.slice(-40))).toEqual(new Set([calmMs]))
  })

  it('gets fresh values again right after one slow poll', async () => {
    const scrapes = regular('a', 15_000, 3_217)
    const { agesOf } = await play(scrapes, { tookMs: (n) => (n === 75 ? 2_900 : 50) })
    expect(agesOf(scrapes)).toEqual([1.5])
  })

  it('takes priority over the health checks that were recognized before it', async () => {
    const scrapes = regular('a', 15_000, 63_217)
    const probes = [...regular('probe 1', 10_000, 100), ...regular('probe 2', 10_000, 2_500)]
    expect((await play([...scrapes, ...probes])).agesOf(scrapes)).toEqual([1.5])
  })

  it('is followed without the header of Prometheus too', async () => {
    const scrapes = regular('probe', 15_000, 3_217)
    expect((await play(scrapes)).agesOf(scrapes)).toEqual([1.5])
  })

  it('still gets fresh values among many other clients', async () => {
    const scrapes = regular('a', 15_000, 3_217)
    const others = Array.from({ length: 500 }, (_, i) => regular(`client ${i}`, 60_000, 100_000 + i * 97))
    expect((await play([...scrapes, ...others.flat()])).agesOf(scrapes).every((age) => age <= 3)).toBe(true)
  })
})

describe('a costly poll', () => {
  const scrapes = regular('a', 15_000, 3_217)
  /** The time at which the poll before one of the scrapes is due. */
  const dueAt = 451_717

  it.each([
    ['one change', [dueAt - 2_000]],
    ['a second change during that poll', [dueAt - 2_000, dueAt - 1_980]],
    ['a second change after that poll', [dueAt - 2_000, dueAt - 1_000]],
  ])('does not displace the poll for the next scrape after %s', async (_, triggersAt) => {
    const begin = performance.now()
    const busyMs = (): number => (Math.abs(performance.now() - begin - (dueAt - 2_000)) < 5 ? 600 : 0)
    const { agesOf, count } = await play(scrapes, { busyMs, triggersAt })
    expect(agesOf(scrapes)).toEqual([1.5])
    expect(count).toBeLessThanOrEqual(usualCount + 2)
  })

  it('does not displace the poll for the next scrape without a trigger either', async () => {
    expect((await play(scrapes, { busyMs: (n) => (n > 90 && n % 7 === 0 ? 600 : 0) })).agesOf(scrapes)).toEqual([1.5])
  })

  it.each([60, 80, 200])('of %d ms at alert pace is moved to just before the scrape', async (busyMs) => {
    const { agesOf, gaps } = await play(scrapes, { busyMs, mode: 'alert', triggersAt: [dueAt - 2_500] })
    expect(agesOf(scrapes)).toEqual([1.5])
    expect(Math.max(...gaps)).toBeLessThanOrEqual(calmMs + 10)
  })
})

describe('a pair of scrapers', () => {
  it.each([
    ['from two addresses', 'b', 6_400, 1.5],
    ['behind one proxy', 'a', 6_400, 1.5],
    ['that are half a period apart', 'a', 7_500, 1.5],
    ['that come at once', 'b', 0, 1.5],
    ['that come within one poll, and so share it', 'b', 900, 2.4],
  ])('%s', async (_, client, laterMs, age) => {
    const [first, second] = [regular('a', 15_000, 3_217), regular(client, 15_000, 3_217 + laterMs)]
    const { agesOf } = await play([...first, ...second], { tookMs: (n) => (n % 3 === 0 ? 1_080 : 60) })
    expect([agesOf(first), agesOf(second)]).toEqual([[1.5], [age]])
  })
})

it('a scraper that shares one poll with a slower one still gets its own next poll', async () => {
  const [slow, fast] = [regular('a', 30_000, 3_217), regular('b', 7_500, 3_717)]
  expect((await play([...slow, ...fast])).agesOf(fast).sort()).toEqual([1.5, 2])
})

describe('the load on Kafka', () => {
  it.each([100, 1_000, 6_000, 20_000])(
    'stays the same under random requests, %d ms apart on average',
    async (meanMs) => {
      const random = new Prng(meanMs)
      const scrapes: Visit[] = []
      for (let at = 0; at < runMs; at += Math.ceil(-Math.log(1 - random.next()) * meanMs)) scrapes.push(['a', at])
      expect((await play(scrapes)).count).toBe(usualCount)
    },
  )

  it.each([1_000, 2_500, 4_000])('stays the same under a scraper that comes every %d ms', async (everyMs) => {
    expect((await play(regular('a', everyMs, 217))).count).toBe(usualCount)
  })

  it('is bounded under many regular scrapers', async () => {
    const scrapes = Array.from({ length: 30 }, (_, i) => regular(`client ${i}`, 5_000, i * 2_163)).flat()
    expect((await play(scrapes)).count).toBeLessThanOrEqual(2 * usualCount)
  })

  it('is limited by the cost of a poll', async () => {
    const scrapes = [...regular('a', 5_000, 1_000), ...regular('b', 5_000, 3_500)]
    const { gaps } = await play(scrapes, { busyMs: 400 })
    expect(Math.min(...gaps)).toBeGreaterThanOrEqual(4_000)
  })

  it('does not grow if the cost has slowed the alert pace', async () => {
    const source = { busyMs: 80, mode: 'alert' } as const
    expect((await play(regular('a', 5_000, 1_000), source)).count).toBeLessThanOrEqual(
      (await play([], source)).count + 1,
    )
  })

  it('grows by less than one poll for each pause if triggers never end', async () => {
    const source = { busyMs: 1_200, tookMs: () => 1_200, triggersAt: regular('', 1_000, 0).map(([, at]) => at) }
    expect((await play(regular('a', 5_000, 1_000), source)).count).toBeLessThan((2 * runMs) / 12_000)
  })
})
