import { expect, test } from 'vitest'
import { saysServing } from '../../../../testbed/nights/oracle/exporter.ts'
import { judgeServing } from '../../../../testbed/judges/good-news.ts'
import { runOf } from '../../../../testbed/nights/oracle/run/run.ts'
import { NightBuilder, outcomes } from './night-builder.ts'

interface Outage {
  readonly seconds: number
  /** The exporter says "serving" up to this second of the outage. */
  readonly servingUntil: number
  readonly appendsUntil?: number
  readonly error?: string
}

/** One write to orders-0 fails every second. */
function failing(night: NightBuilder, { seconds, servingUntil, appendsUntil = seconds, error }: Outage): NightBuilder {
  for (let second = 0; second <= seconds; second++) {
    night.fail('orders-0', error)
    if (second < appendsUntil) night.add({ kind: 'appended', partitions: ['orders-0'] })
    const isServing = second <= servingUntil
    if (isServing) night.add({ kind: 'serving', askedAt: night.now })
    night.add({ kind: 'status', level: isServing ? 'ok' : 'critical', text: '', steps: [], saysServing: isServing })
    night.wait(1)
  }
  return night
}

const healthy = (...canaryLeaders: number[]): NightBuilder =>
  new NightBuilder().view({}, canaryLeaders).succeed('orders-0')
const judged = (night: NightBuilder): string[] => outcomes(judgeServing(runOf(night.record())))

test.each<readonly [string, readonly number[], Outage, readonly string[]]>([
  ['seen within 10 s', [], { seconds: 20, servingUntil: 9 }, ['held']],
  ['seen after 10 s', [], { seconds: 20, servingUntil: 10 }, ['violated']],
  ['too short to be due', [], { seconds: 8, servingUntil: 8 }, []],
  [
    'a leader that appends nothing shows only to the canary',
    [],
    { seconds: 20, servingUntil: 20, appendsUntil: 0 },
    [],
  ],
  ['the leader has stopped appending', [], { seconds: 20, servingUntil: 20, appendsUntil: 3 }, []],
  ['the canary sees it within 5 s', [1], { seconds: 8, servingUntil: 4, appendsUntil: 0 }, ['held']],
  ['the canary sees it after 5 s', [1], { seconds: 8, servingUntil: 5, appendsUntil: 0 }, ['violated']],
  ['the canary does not write through this leader', [2, 3], { seconds: 20, servingUntil: 9 }, ['held']],
])('%s', (_, canaryLeaders, outage, expected) => {
  expect(judged(failing(healthy(...canaryLeaders), outage))).toEqual(expected)
})

test('one wrong poll in the middle of an outage is a violation', () => {
  const night = failing(healthy(), { seconds: 15, servingUntil: 3 })
  expect(judged(failing(night, { seconds: 5, servingUntil: 0 }))).toEqual(['violated'])
})

test('"serving" after the last failed write was sent may be right', () => {
  const night = failing(healthy(), { seconds: 15, servingUntil: 3 })
  expect(judged(night.add({ kind: 'serving', askedAt: night.now }).succeed('orders-0'))).toEqual(['held'])
})

test.each<readonly [string, (night: NightBuilder) => NightBuilder]>([
  ['a successful write', (night) => night.succeed('orders-0')],
  ['a new leader', (night) => night.view({ 'orders-0': { leader: 2 } })],
])('%s starts the 10 s again', (_, change) => {
  const short = { seconds: 7, servingUntil: 7 }
  expect(judged(failing(change(failing(healthy(), short)), short))).toEqual([])
})

test.each([
  ['TimeoutException', 'undecided'],
  ['NotEnoughReplicasException', 'violated'],
])('after a failover, %s from a client that may have stale metadata is %s', (error, outcome) => {
  const night = healthy(1, 2).view({ 'orders-0': { leader: 2 } }, [1, 2])
  expect(judged(failing(night, { seconds: 8, servingUntil: 8, appendsUntil: 0, error }))).toEqual([outcome])
})

test('on a starved machine a late verdict is undecided', () => {
  const night = failing(healthy(), { seconds: 5, servingUntil: 5 }).add({ kind: 'stall', ms: 3_000 })
  expect(judged(failing(night, { seconds: 10, servingUntil: 6 }))).toEqual(['undecided'])
})

test('an exporter whose status was never read has not passed', () => {
  const night = healthy(1).fail('orders-0').wait(6).fail('orders-0')
  expect(judged(night)).toEqual(['undecided'])
})

test.each([
  ['ok', 'Serving, writes verified.', true],
  ['warning', 'Records were lost.', true],
  ['critical', 'Kafka is serving, but failover is impossible.', true],
  ['critical', 'Writes with acks=all stall.', false],
  ['unknown', 'Not known whether Kafka is serving.', false],
])('%s with "%s" says serving: %s', (level, summary, expected) => {
  expect(saysServing(level, summary)).toBe(expected)
})
