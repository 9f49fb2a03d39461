import { describe, expect, it } from 'vitest'
import { RecordTimes } from '../../../../src/collect/sources/groups/record-times.ts'

function seen(...polls: readonly (readonly [offset: number, at: number])[]): RecordTimes {
  const times = new RecordTimes()
  for (const [offset, at] of polls) times.observe(offset, at)
  return times
}

describe('the write time of a record', () => {
  it('is between the last poll without the record and the first poll with it', () => {
    const times = seen([100, 0], [100, 15], [160, 30], [160, 45])
    expect(times.spanOf(100)).toEqual({ after: 15, before: 30 })
    expect(times.spanOf(159)).toEqual({ after: 15, before: 30 })
    expect(times.estimate(129)).toBe(22.5)
  })

  it('is unknown for records that do not exist yet, or that predate the first poll', () => {
    const times = seen([100, 10], [200, 20])
    expect(times.spanOf(200)).toBeUndefined()
    expect(times.spanOf(99)).toEqual({ after: undefined, before: 10 })
    expect(times.estimate(99)).toBeUndefined()
    expect(times.estimate(200)).toBeUndefined()
    expect(new RecordTimes().spanOf(0)).toBeUndefined()
  })

  it('does not depend on other partitions', () => {
    const all = Array.from({ length: 40 }, () => new RecordTimes())
    for (let poll = 0; poll < 50; poll++) for (const [i, times] of all.entries()) times.observe(poll, 100 * poll + i)
    expect(all.map((times) => times.spanOf(48))).toEqual(all.map((_, i) => ({ after: 4_800 + i, before: 4_900 + i })))
  })

  it('is forgotten when the log shrinks', () => {
    const times = seen([100, 10], [200, 20], [50, 30], [60, 40])
    expect(times.spanOf(10)).toEqual({ after: undefined, before: 30 })
    expect(times.spanOf(55)).toEqual({ after: 30, before: 40 })
  })

  it('is still known after days of polls, with less precision for older records', () => {
    const [polls, every, perPoll] = [20_000, 15_000, 1_000]
    const times = new RecordTimes()
    for (let poll = 0; poll <= polls; poll++) times.observe(poll * perPoll, poll * every)
    for (const age of [1, 10, 100, 1_000, 10_000]) {
      const offset = (polls - age) * perPoll
      const { after = -Infinity, before = Infinity } = times.spanOf(offset) ?? {}
      expect(before - after).toBeLessThanOrEqual(Math.max(2 * every, 1.5 * age * every))
      // Records arrive at a constant rate here, so the estimate is accurate to one poll.
      expect(Math.abs((polls - age) * every - (times.estimate(offset) ?? Infinity))).toBeLessThanOrEqual(every)
    }
  })
})
