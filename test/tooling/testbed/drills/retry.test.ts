import { describe, expect, it } from 'vitest'
import { HoldWatch } from '../../../../testbed/drills/claims.ts'
import { withRetry } from '../../../../testbed/drills/retry.ts'
import { RuleWatch, ScrapeWatch } from '../../../../testbed/drills/rules.ts'
import type { Check } from '../../../../testbed/drills/scenario.ts'
import type { Report } from '../../../../testbed/drills/timeline.ts'
import { act, moment, scrape } from './support.ts'

const passed: Check = { kind: 'stage', name: 'healthy', ok: true }
const wrong: Check = { kind: 'rule', name: 'no false alarm', ok: false }
const setup: Check = { kind: 'step', name: 'the cluster starts', ok: false, failure: 'setup' }
const late = (seconds: number): Check => ({
  kind: 'bound',
  name: 'down',
  ok: false,
  failure: 'late',
  seconds,
  withinS: 1,
})

/** Feeds the given attempts to `withRetry`. `steal` is the share of CPU time that the hypervisor takes. */
async function tried(tries: readonly (readonly Check[])[], steal = 0) {
  let [attempts, all] = [0, 0]
  const attempt = (): Promise<Report> => {
    const checks = tries[attempts++] ?? []
    const names = { scenario: 'C', title: '', kafka: '3.9.1', mode: 'zookeeper' } as const
    const ok = checks.every((check) => check.ok)
    return Promise.resolve({ ...names, sessionTimeoutMs: 0, ok, seconds: 1, checks, exporterLog: [], timeline: [] })
  }
  const { ok, retried } = await withRetry(attempt, () => ({ all: (all += 100), stolen: all * steal }))
  return { ok, attempts, retried }
}

describe('a second try', () => {
  it.each([
    ['is not needed by a drill that passes', [[passed]], true, 1],
    ['never follows a wrong value', [[wrong], [passed]], false, 1],
    ['never follows a wrong value beside a late bound', [[late(2), wrong], [passed]], false, 1],
    ['never follows a wrong value before a failed set-up', [[wrong, setup], [passed]], false, 1],
    ['follows a late bound', [[late(2)], [passed]], true, 2],
    ['follows a failed set-up', [[setup], [passed]], true, 2],
    ['is the last one', [[late(1.5)], [late(1.5)], [passed]], false, 2],
  ])('%s', async (_name, tries, ok, attempts) => {
    expect(await tried(tries)).toMatchObject({ ok, attempts })
  })

  it('reports why the first one failed', async () => {
    expect((await tried([[late(2)], [passed]])).retried).toEqual(['first try, missed time limit: down: 2.00 s (< 1 s)'])
  })

  it('extends a bound by one second under CPU steal, and forgives nothing else', async () => {
    expect((await tried([[late(1.5)], [late(1.5)]], 0.1)).ok).toBe(true)
    expect((await tried([[late(1.5)], [late(2.5)]], 0.1)).ok).toBe(false)
    expect((await tried([[late(1.5)], [wrong]], 0.1)).ok).toBe(false)
  })
})

/** A scrape every half second; `1` is the right value. */
const scrapes = (values: string) =>
  values
    .split('')
    .map((value, i) => moment(i * 500, { metrics: scrape(`up ${value}`), acts: new Map([['kill', act(0)]]) }))

const watches = {
  rule: (graceS: number) =>
    new RuleWatch({
      name: 'up',
      graceS,
      when: () => true,
      wrong: ({ metrics }) => (metrics?.value('up') === 1 ? undefined : 'up is 0'),
    }),
  hold: (afterS: number) => new HoldWatch({ name: 'up', since: { act: 'kill' }, afterS, shows: { up: 1 } }),
}

describe.each(['rule', 'hold'] as const)('a violated %s', (kind) => {
  it.each([
    ['is none within its grace period', 1, '0011111', 'ok'],
    ['is late if the right value comes just after the grace period', 1, '0001111', 'late'],
    ['is wrong if the right value takes much longer', 1, '0000000011', 'wrong'],
    ['is wrong if the value was right before', 1, '1101111', 'wrong'],
    ['is wrong if it comes back after a late beginning', 1, '0001011', 'wrong'],
    ['is wrong where there is no grace period', 0, '0111111', 'wrong'],
  ])('%s', (_name, graceS, values, expected) => {
    const watch = watches[kind](graceS)
    for (const sample of scrapes(values)) watch.step(sample)
    const [check] = watch.checks()
    expect(check?.ok === true ? 'ok' : (check?.failure ?? 'wrong')).toBe(expected)
  })
})

describe('a scrape that fails', () => {
  it.each([
    ['AbortError: The operation was aborted', 'late'],
    ['Error: status 500', undefined],
    ['Error: connect ECONNREFUSED', undefined],
  ])('with %s is %s', (error, failure) => {
    const watch = new ScrapeWatch()
    watch.hear({ at: 0, tookMs: 1000, metrics: undefined, error }, 0)
    expect(watch.checks()[0]).toMatchObject({ ok: false })
    expect(watch.checks()[0]?.failure).toBe(failure)
  })
})
