import { describe, expect, it } from 'vitest'
import type { StepStatus } from '../../../../src/answers/status/status-json.ts'
import { CHECKS, judge, type Trial } from '../../../../testbed/drills/degraded/judge.ts'
import type { Sample } from '../../../../testbed/drills/degraded/outage.ts'

type Change = (at: number) => Partial<Sample>

const step = (action: StepStatus['action'], reason: StepStatus['reason']): StepStatus[] => [
  { action, reason, kind: 'broker', targets: ['3'], needed: 1, text: '', why: '', runbook: '', runbookPath: '' },
]

/** Writes fail from second 0. The exporter says so at second 4, and names broker 3 at second 8. */
function trial(change: Change = () => ({}), more: Partial<Trial> = {}): Trial {
  const samples = Array.from({ length: 70 }, (_, at): Sample => {
    return {
      at,
      phase: 'held',
      summary: at < 4 ? 'Serving.' : 'Writes stall.',
      level: at < 4 ? 'ok' : 'critical',
      steps: at < 8 ? [] : step('stop', 'not_replicating'),
      degraded: new Map(at < 8 ? [] : [[3, 'not_replicating']]),
      stalledPartitions: at < 4 ? 0 : 1,
      mayStop: new Map([[3, 'yes']]),
      partitions: [{ silentS: at, leader: 1, isr: [1, 2, 3] }],
      ...change(at),
    }
  })
  return { outage: { reasons: ['not_replicating'] }, culprit: 3, hasCanary: false, samples, ...more }
}

const failures = (given: Trial): string[] =>
  judge(given)
    .filter(({ ok }) => !ok)
    .map(({ name }) => name)

describe('the judge of a degraded broker', () => {
  it('measures when the outage is seen and named', () => {
    const checks = judge(trial())
    expect(checks.filter(({ ok }) => !ok)).toEqual([])
    expect(checks.filter(({ kind }) => kind === 'shown')).toMatchObject([
      { name: CHECKS.seen, seconds: 4 },
      { name: CHECKS.named, seconds: 8, detail: 'not_replicating' },
    ])
  })

  it('does not take a passing complaint for the outage', () => {
    const checks = judge(trial((at) => (at === 1 ? { summary: 'A group is stalled.' } : {})))
    expect(checks.find(({ name }) => name === CHECKS.seen)?.seconds).toBe(4)
  })

  it('accepts an exporter that is only late', () => {
    expect(failures(trial((at) => (at < 20 ? { summary: 'Serving.' } : {})))).toEqual([])
  })

  it.each<[string, Change, RegExp]>([
    ['it says "Serving" to the end', () => ({ summary: 'Serving.' }), /^writes fail/],
    ['"Serving" returns while writes fail', (at) => (at === 30 ? { summary: 'Serving, but' } : {}), /^never "Serving"/],
    [
      '"Serving" returns after the cause was named',
      (at) => ({ stalledPartitions: 0, ...(at === 20 && { summary: 'Serving.' }) }),
      /^never "Serving"/,
    ],
    [
      'it misses a second failure',
      (at) => (at < 40 ? {} : { summary: 'Serving.', partitions: [{ silentS: at - 40, leader: 1, isr: [1, 2] }] }),
      /^writes fail/,
    ],
    ['no broker is ever named', () => ({ degraded: new Map() }), /^the cause is named/],
    ['the reason is wrong', () => ({ degraded: new Map([[3, 'slow']]) }), /^the cause is named/],
    ['the name is dropped once', (at) => (at === 20 ? { degraded: new Map() } : {}), /^the cause stays/],
    ['a healthy broker is named once', (at) => (at === 5 ? { degraded: new Map([[1, 'slow']]) } : {}), /^no healthy/],
    ['it waits for a replica that copies nothing', () => ({ steps: step('wait', 'catching_up') }), /^never "catching/],
    ['may-stop refuses the step', () => ({ mayStop: new Map([[3, 'no']]) }), /^may-stop says yes/],
    ['the only copy may stop', (at) => ({ partitions: [{ silentS: at, leader: 3, isr: [3] }] }), /^neither/],
    ['a stall is invented', () => ({ partitions: [{ silentS: 0.1, leader: 1, isr: [1, 2] }] }), /^no stall/],
  ])('objects if %s', (_reason, change, failure) => {
    expect(failures(trial(change))).toEqual([expect.stringMatching(failure)])
  })

  it('expects only the canary to see a leader that appends nothing', () => {
    const change: Change = (at) => ({ summary: 'Serving.', partitions: [{ silentS: at, leader: 3, isr: [1, 2, 3] }] })
    const outage = { reasons: ['not_replicating'], stopsAppends: true } as const
    expect(failures(trial(change, { outage }))).toEqual([])
    expect(failures(trial(change, { outage, hasCanary: true }))).toEqual([CHECKS.seen])
  })
})
