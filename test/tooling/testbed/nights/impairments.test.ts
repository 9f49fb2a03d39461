import { describe, expect, test } from 'vitest'
import { isHealthy } from '../../../../testbed/nights/oracle/history.ts'
import { isRepairedBy } from '../../../../testbed/nights/oracle/impairments.ts'
import { judgeNamedBrokers } from '../../../../testbed/nights/oracle/judges/named-broker.ts'
import { isHarmless } from '../../../../testbed/nights/oracle/judges/no.ts'
import { blockedLinks, type Impairment } from '../../../../testbed/nights/oracle/plan.ts'
import type { NextStep } from '../../../../testbed/nights/oracle/record.ts'
import { NightBuilder, outcomes, SETUP } from './night-builder.ts'

const frozen: Impairment = { type: 'frozen disk', broker: 3 }
const isolated: Impairment = { type: 'isolated', broker: 3 }
const slow: Impairment = { type: 'slow', broker: 3 }
const link: Impairment = { type: 'link', broker: 3, peer: 2, isMutual: false }

const step = (action: string, target: string, reason = 'link'): NextStep => ({
  action,
  kind: 'broker',
  targets: [target],
  needed: 1,
  reason,
})

describe('a named broker', () => {
  const judged = (night: NightBuilder): string[] => outcomes(judgeNamedBrokers(night.record()))

  test.each<readonly [string, (night: NightBuilder) => NightBuilder, Record<string, string>, string]>([
    ['is the broken one', (night) => night.impair(frozen), { 3: 'not_writing' }, 'held'],
    ['is a victim of the broken one', (night) => night.impair(isolated), { 1: 'not_replicating' }, 'violated'],
    ['is in a healthy cluster', (night) => night, { 3: 'slow' }, 'violated'],
    ['was paused', (night) => night.act('pause', 'kafka3').act('resume', 'kafka3'), { 3: 'not_writing' }, 'held'],
    ['was just repaired', (night) => night.impair(frozen).repair(frozen).wait(20), { 3: 'not_writing' }, 'held'],
    [
      'was repaired a minute ago',
      (night) => night.impair(frozen).repair(frozen).wait(60),
      { 3: 'isolated' },
      'violated',
    ],
    ['was slow a minute ago', (night) => night.impair(slow).repair(slow).wait(60), { 3: 'slow' }, 'held'],
    ['is one end of the blocked link', (night) => night.impair(link), { 2: 'not_fetched_from' }, 'undecided'],
    ['is neither end of the blocked link', (night) => night.impair(link), { 1: 'not_replicating' }, 'violated'],
    ['is on a starved machine', (night) => night.add({ kind: 'stall', ms: 3_000 }), { 3: 'slow' }, 'undecided'],
  ])('%s', (_, cause, degraded, outcome) => {
    expect(judged(cause(new NightBuilder()).scrape({ degraded }).scrape({ degraded }))).toEqual([outcome])
  })

  test('is right at first, and wrong when it stays named', () => {
    const degraded = { 3: 'not_writing' }
    const night = new NightBuilder().impair(frozen).scrape({ degraded }).repair(frozen).wait(60).scrape({ degraded })
    expect(judged(night)).toEqual(['held', 'violated'])
  })

  test('counts in a next step too, but a step that names no cause does not', () => {
    const steps = [step('kill', '1', 'not_writing'), step('check_broker', '2', 'stalled')]
    const night = new NightBuilder().impair(frozen).add({ kind: 'status', level: 'critical', text: '', steps })
    expect(judged(night)).toEqual(['violated'])
  })
})

test.each<readonly [Impairment, string]>([
  [frozen, ''],
  [{ type: 'cannot fetch', broker: 3 }, '3>1 3>2'],
  [{ type: 'not fetched from', broker: 3 }, '1>3 2>3'],
  [isolated, '3>1 3>2 1>3 2>3'],
  [link, '3>2'],
  [{ ...link, isMutual: true }, '3>2 2>3'],
])('%j blocks %s', (impairment, expected) => {
  expect(
    blockedLinks(SETUP, impairment)
      .map((pair) => pair.join('>'))
      .join(' '),
  ).toBe(expected)
})

test.each<readonly [string, Impairment, NextStep, boolean]>([
  ['a look at the broker finds its disk', frozen, step('check_broker', '3'), true],
  ['a look at the network does not', frozen, step('check_network', '3'), false],
  ['a look at another broker finds nothing', isolated, step('check_network', '1'), false],
  ['either end shows the link', link, step('check_network', '2'), true],
  ['waiting repairs nothing', isolated, step('wait', '3'), false],
])('%s', (_, impairment, next, expected) => {
  expect(isRepairedBy(impairment, next)).toBe(expected)
})

test.each([
  ['the replicas that remain cannot replicate from each other', link, 'kafka1', false],
  ['a replica that remains has a frozen disk', frozen, 'kafka1', false],
  ['the impaired broker itself stops', frozen, 'kafka3', true],
  ['a slow replica still replicates', slow, 'kafka1', true],
] as const)('%s', (_, impairment, stopping, expected) => {
  const topics = [{ name: 'orders', assignment: [[1, 2, 3]], allowsUncleanElection: false }]
  const night = new NightBuilder({ topics }).impair(impairment)
  expect(isHarmless(night.record(), [stopping], night.now)).toBe(expected)
})

test('a cluster is not healthy until the impairment is repaired', () => {
  const night = new NightBuilder().impair(slow)
  expect(isHealthy(night.record(), night.now)).toBe(false)
  expect(isHealthy(night.repair(slow).record(), night.now)).toBe(true)
})
