import { describe, expect, it } from 'vitest'
import { FailoverWatch, type FailoverRecord } from '../../../../testbed/drills/failovers.ts'
import { lostRecords, stalledSeconds } from '../../../../testbed/drills/writers.ts'
import { act, done, metadata, moment, truth } from './support.ts'

const iso = (seconds: number): string => new Date(seconds * 1000).toISOString()

/** Broker 1 is killed at 10 s, replaced at 16 s, and back in sync at 30 s. */
function failures(member: object, record: Partial<FailoverRecord> = {}): readonly string[] {
  const watch = new FailoverWatch([{ brokers: { 1: { cause: ['crash'], between: ['kill', 'start'] } } }])
  const killed = new Map([['kill', act(10_000)]])
  const failedOver = metadata([[2, [1, 2], [2], 1]], { brokers: [2, 3] })
  watch.step(moment(10_000, { acts: killed, truth: done(truth(metadata([[1, [1, 2]]])), 'kafka1', 'stopped') }))
  watch.step(moment(16_000, { acts: killed, truth: done(truth(failedOver), 'kafka1', 'stopped') }))
  const started = new Map([...killed, ['start', act(20_000)]])
  watch.step(moment(30_000, { acts: started, truth: truth(metadata([[2, [1, 2]]])) }))
  const times = { lostAt: iso(10), givenUpAt: iso(16), electedAt: iso(16), backAt: iso(30), overAt: iso(31) }
  const members = [{ kind: 'broker', id: '1', cause: 'crash', losses: 1, ...times, ...member }]
  const checks = watch.compare([{ until: iso(31), members, ...record }])
  return checks.filter(({ ok }) => !ok).map(({ failure }) => failure ?? 'wrong')
}

describe('a failover record', () => {
  it.each([
    ['passes if it agrees with the brokers', {}, []],
    ['fails with another cause', { cause: 'clean_stop' }, ['wrong']],
    ['fails without a cause', { cause: 'unknown' }, ['wrong']],
    ['fails with another broker', { id: '2' }, ['wrong']],
    ['fails without a phase', { electedAt: undefined }, ['wrong']],
    ['is wrong if it has a phase too early', { overAt: iso(25) }, ['wrong']],
    ['is late if it has a phase a little too late', { overAt: iso(33) }, ['late']],
    ['is wrong if it has a phase much too late', { overAt: iso(90) }, ['wrong']],
  ])('%s', (_name, member, expected) => expect(failures(member)).toEqual(expected))

  it('must exist and be closed', () => {
    const watch = new FailoverWatch([{ brokers: {} }])
    expect(watch.compare([]).map(({ ok }) => ok)).toEqual([false])
    expect(watch.compare([{ members: [] }]).map(({ ok }) => ok)).toEqual([false])
  })
})

describe("a producer's writes", () => {
  const at = (...offsets: readonly number[]) => offsets.map((offset) => ({ from: 0, to: 1, offset }))

  it.each([
    ['none, also where a retry left a duplicate', at(0, 1, 3), 4, 0],
    ['those beyond the end', at(0, 1, 2, 3), 2, 2],
    ['those whose offsets were written again', at(0, 1, 2, 1, 2, 3), 4, 2],
  ])('lose %s', (_name, writes, end, lost) => expect(lostRecords(writes, end)).toBe(lost))

  it('stall from one acknowledgement to the next, failed writes between them included', () => {
    const writes = [1000, 1100, 5000, 9100, 9200].map((to) => ({
      from: 0,
      to,
      ...(to === 5000 && { error: 'no leader' }),
    }))
    expect(stalledSeconds(writes, 0)).toBe(8)
    expect(stalledSeconds(writes, 3100)).toBe(6)
    expect(stalledSeconds(writes, 9150)).toBe(0)
  })
})
