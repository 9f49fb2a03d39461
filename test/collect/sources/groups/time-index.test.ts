import { expect, it } from 'vitest'
import { RecordTimes } from '../../../../src/collect/sources/groups/record-times.ts'
import { TimeIndex } from '../../../../src/collect/sources/groups/time-index.ts'

const hour = 3_600_000
const limit = 2 * hour

/** A log whose records are that many hours old at time 0, when the exporter first sees it. */
function logOf(hours: readonly number[]) {
  const watched = new RecordTimes()
  watched.observe(hours.length, 0)
  const index = new TimeIndex(watched)
  index.newestAt = -Math.min(...hours) * hour
  const asked: number[] = []
  const hoursAt = (offset: number, now = 15_000): number => {
    for (;;) {
      const { writtenAt, askFor } = index.date(offset, limit, now)
      if (askFor === undefined) return (now - writtenAt) / hour
      if (asked.push(askFor) > 1_000) throw new Error('the search does not end')
      const first = hours.findIndex((age) => -age * hour >= askFor)
      index.add(askFor, first)
    }
  }
  return { index, asked, hoursAt }
}

it.each([0.1, 1.98, 2.02, 5, 170])(
  'estimates an age of %d hours within 10 percent, on the correct side of the limit',
  (hours) => {
    const { hoursAt, asked } = logOf([500, hours, hours, 0.01])
    const found = hoursAt(1)
    expect(found).toBeLessThanOrEqual(hours + 0.005)
    expect(found).toBeGreaterThan(hours / 1.11)
    expect(found > 2).toBe(hours > 2)
    expect(asked.length).toBeLessThanOrEqual(14)
  },
)

it('notices within a poll that a stuck group passes its limit, and then sends no more lookups', () => {
  const { hoursAt, asked } = logOf([1.5, 1.5])
  for (let now = 15_000; now < 24 * hour; now += 15_000) {
    if (Math.abs(now - hour / 2) > 15_000) expect(hoursAt(0, now) > 2).toBe(now > hour / 2)
  }
  expect(asked.length).toBeLessThanOrEqual(14)
})

it('shares the results of its lookups among 2,000 groups', () => {
  const hours = Array.from({ length: 2_000 }, (_, i) => 24 - i / 100)
  const { hoursAt, asked } = logOf(hours)
  for (const offset of hours.keys()) hoursAt(offset)
  expect(asked.length).toBeLessThan(40)
})

it.each([[[5]], [[5, 0.01, 0.01]]])('gives no age if the old record may be a transaction marker: %j', (hours) => {
  expect(logOf(hours).hoursAt(0)).toBeNaN()
})

it('gives no age after a record with a future timestamp, until it has watched for longer than the limit', () => {
  const { hoursAt } = logOf([6, -1_000, 5, 5, 5])
  expect(hoursAt(2)).toBeNaN()
  expect(hoursAt(2, 3 * hour)).toBe(3)
})

it('estimates the age of a record from just before its start', () => {
  expect(logOf([6, 0.001, 0.001]).hoursAt(1)).toBeCloseTo(15_000 / hour)
})

it('needs no lookup for records that it has watched for longer than the limit', () => {
  const { index } = logOf([1, 1])
  expect([hour, 3 * hour].map((now) => index.date(0, limit, now).writtenAt)).toEqual([Number.NaN, 0])
})
