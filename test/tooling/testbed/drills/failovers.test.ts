import { describe, expect, it } from 'vitest'
import { FailoverWatch } from '../../../../testbed/drills/failovers.ts'
import { lostRecords, stallsOf } from '../../../../testbed/drills/writers.ts'
import { act, done, metadata, moment, scrape, truth } from './support.ts'

const iso = (seconds: number): string => new Date(seconds * 1000).toISOString()

const shows = (up: number, registered: number, underReplicated: number) =>
  scrape(
    `kafka_ha_broker_up{broker="1"} ${up}`,
    `kafka_ha_broker_registered{broker="1"} ${registered}`,
    `kafka_ha_broker_leaders{broker="1"} ${registered}`,
    'kafka_ha_leaderless_partitions 0',
    `kafka_ha_under_replicated_partitions ${underReplicated}`,
  )

/** Broker 1 is killed at 10 s, replaced at 16 s, and back in sync at 30 s. /metrics shows that at `overShownAt`. */
function passes(member: object, overShownAt = 30_000): boolean {
  const watch = new FailoverWatch([{ brokers: { 1: { cause: ['crash'], between: ['kill', 'start'] } } }])
  const killed = new Map([['kill', act(10_000)]])
  const started = new Map([...killed, ['start', act(20_000)]])
  const dead = done(truth(metadata([[1, [1, 2]]])), 'kafka1', 'stopped')
  const failedOver = done(truth(metadata([[2, [1, 2], [2], 1]], { brokers: [2, 3] })), 'kafka1', 'stopped')
  const healthy = truth(metadata([[2, [1, 2]]]))
  for (const at of [10_000, 15_800]) watch.step(moment(at, { acts: killed, truth: dead, metrics: shows(0, 1, 0) }))
  watch.step(moment(16_000, { acts: killed, truth: failedOver, metrics: shows(0, 0, 1) }))
  watch.step(moment(29_800, { acts: started, truth: failedOver }))
  watch.step(moment(30_000, { acts: started, truth: healthy, metrics: shows(1, 1, 1) }))
  watch.step(moment(overShownAt, { acts: started, truth: healthy, metrics: shows(1, 1, 0) }))
  const times = { lostAt: iso(10), givenUpAt: iso(16), electedAt: iso(16), backAt: iso(30), overAt: iso(31) }
  const members = [{ kind: 'broker', id: '1', cause: 'crash', losses: 1, ...times, ...member }]
  return watch.compare([{ until: iso(31), members }]).every(({ ok }) => ok)
}

describe('a failover record', () => {
  it.each([
    ['passes if it agrees with the brokers', {}, true],
    ['fails with another cause', { cause: 'clean_stop' }, false],
    ['fails without a cause', { cause: 'unknown' }, false],
    ['fails with another broker', { id: '2' }, false],
    ['fails without a phase', { electedAt: undefined }, false],
    ['fails if it dates a phase before Kafka reached it', { overAt: iso(25) }, false],
    ['fails if it dates a phase after /metrics showed it', { overAt: iso(33) }, false],
  ])('%s', (_name, member, expected) => expect(passes(member)).toBe(expected))

  it('may time a phase as late as a slow exporter saw it', () => expect(passes({ overAt: iso(40) }, 40_000)).toBe(true))

  it.each([
    [3_000, 3, 1, true],
    [3_000, 11, 2, false],
    [10_700, 5, 2, false],
    [10_700, 11, 2, true],
    [10_700, 11, 3, false],
  ])('of two faults %i ms apart, dated %i s apart in %i records, passes: %s', (apartMs, datedS, parts, expected) => {
    const watch = new FailoverWatch([{ brokers: {}, zookeepers: [['unknown'], ['unknown']], faults: ['one', 'two'] }])
    const acts = new Map([
      ['one', act(0)],
      ['two', act(apartMs)],
    ])
    watch.step(moment(apartMs, { acts }))
    const lost = [0, 1, 2].map((i) => ({
      kind: 'zookeeper',
      id: `${i}`,
      cause: 'unknown',
      losses: 1,
      lostAt: iso(i * datedS),
    }))
    const groups = parts === 1 ? [lost.slice(0, 2)] : lost.slice(0, parts).map((member) => [member])
    expect(watch.compare(groups.map((members) => ({ until: iso(60), members }))).every(({ ok }) => ok)).toBe(expected)
  })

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
    expect(stallsOf(writes, 0, 9300)).toEqual([{ from: 1100, to: 9100 }])
    expect(stallsOf(writes, 3100, 9300)).toEqual([{ from: 3100, to: 9100 }])
    expect(stallsOf(writes, 9150, 9300)).toEqual([])
  })
})
