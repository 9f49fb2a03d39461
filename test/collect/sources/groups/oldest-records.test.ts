import { expect, it } from 'vitest'
import { writtenAt } from '../../../../src/collect/sources/groups/oldest-records.ts'

// One minute on the monotonic clock corresponds to noon on the system clock.
const now = { mono: 60_000, wall: Date.UTC(2026, 0, 1, 12) }
const secondsAgo = (seconds: number): number => now.wall - seconds * 1_000
const batch = {
  baseOffset: 100,
  lastOffset: 109,
  baseTimestamp: secondsAgo(30),
  maxTimestamp: secondsAgo(21),
  isLogAppendTime: false,
  isControl: false,
  producerId: -1,
  recordsCount: 10,
  bytes: 500,
}

it.each([
  ['the first record of the batch', {}, 100, undefined, 30],
  ['a record within the batch', {}, 103, undefined, 27],
  ['a record before the batch, which was compacted away', {}, 90, undefined, 30],
  ['LogAppendTime', { isLogAppendTime: true }, 100, undefined, 21],
  ['an old event time on a record written between two polls', {}, 100, { after: 55_000, before: 58_000 }, 5],
  ['a producer clock that is ahead', { baseTimestamp: secondsAgo(-600) }, 100, undefined, 0],
])('%s', (_, header, offset, span, secondsOld) => {
  const written = writtenAt({ ...batch, ...header }, offset, span, now)
  expect((now.mono - written) / 1_000).toBe(secondsOld)
})
