import { expect, it } from 'vitest'
import type { Unanswered } from '../../../../src/collect/kafka/gate/lane.ts'
import { groundsToRetry, type Evidence, type Grounds } from '../../../../src/collect/kafka/gate/retry.ts'

const request: Unanswered = { api: 'ListOffsets', subject: 'offsets', since: 0, overdueAt: 3_000 }
const none: Evidence = { interruption: undefined, symptomAt: -Infinity, used: [], hasSpareHandler: true }
const cut = (from: number, until = 20_000, looksLikeRestart = false) => ({
  interruption: { from, until, looksLikeRestart },
})
const closed = { closedAt: 20_000 }
const noSpare = { hasSpareHandler: false }

it.each<readonly [string, Partial<Unanswered & Evidence>, number, Grounds | undefined]>([
  ['an open connection', {}, 899_999, undefined],
  ['a connection that the broker should have closed', {}, 900_000, 'spare'],
  ['a connection that has just closed', closed, 21_999, undefined],
  ['a closed connection', closed, 22_000, 'spare'],
  ['a closed connection, without a spare handler', { ...closed, ...noSpare }, 22_000, undefined],
  ['a closed connection, after a retry', { ...closed, used: ['spare'] }, 22_000, undefined],
  ['a closed connection, with a symptom', { ...closed, symptomAt: 22_000 }, 22_000, undefined],
  [
    'a close before the deadline, with a symptom',
    { closedAt: 2_500, overdueAt: undefined, symptomAt: 5_000 },
    5_000,
    'spare',
  ],
  ['a cut that has just healed', cut(0), 21_999, undefined],
  ['a cut that began with the request', { ...cut(1_499), ...noSpare, used: ['spare'] }, 22_000, 'interrupted'],
  ['such a cut that has misled before', { ...cut(1_499), used: ['interrupted'] }, 22_000, undefined],
  ['a later cut', cut(1_500), 22_000, 'spare'],
  ['a later cut, without a spare handler', { ...cut(1_500), ...noSpare }, 22_000, undefined],
  ['an earlier cut', cut(-9_000, -1), 22_000, undefined],
  ['a symptom that has just gone', { ...closed, symptomAt: 30_000 }, 31_999, undefined],
  ['a symptom that has gone', { ...closed, ...noSpare, symptomAt: 30_000 }, 32_000, 'recovered'],
  ['a symptom that has gone again', { ...closed, symptomAt: 30_000, used: ['recovered'] }, 32_000, undefined],
  ['a symptom that has gone after a retry', { ...closed, symptomAt: 30_000, used: ['spare'] }, 32_000, 'recovered'],
  ['a symptom that lasts for an hour', { ...closed, symptomAt: 3_600_000 }, 3_600_000, 'spare'],
  ['a closed port', cut(9_000, 20_000, true), 20_000, 'restarted'],
  ['a closed port that has misled before', { ...cut(9_000, 20_000, true), used: ['restarted'] }, 22_000, undefined],
  ['a symptom that may predate the request', { symptomAt: 9_999 }, 32_000, undefined],
])('decides on a retry for %s', (_, facts, now, grounds) => {
  expect(groundsToRetry({ ...request, ...facts }, { ...none, ...facts }, now)).toBe(grounds)
})
