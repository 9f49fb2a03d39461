import { describe, expect, it } from 'vitest'
import {
  AnnouncedWatch,
  HoldWatch,
  InLogsWatch,
  onSecond,
  ReactionWatch,
  unmet,
} from '../../../../testbed/drills/claims.ts'
import type { InLogs, Moment } from '../../../../testbed/drills/scenario.ts'
import { act, moment, polled, scrape } from './support.ts'

const KILLED = new Map([['kill', act(1000)]])
const UP = scrape('kafka_ha_broker_up{broker="1"} 1')
const DOWN = scrape('kafka_ha_broker_up{broker="1"} 0')
const IS_DOWN = { 'kafka_ha_broker_up{broker="1"}': 0 }

describe('unmet', () => {
  const metrics = scrape('up{broker="1"} 0', 'up{broker="2"} 1', 'n 3')
  const names = new Map([['controller', 2]])

  it('is empty when every claim holds', () => {
    const claims = { 'up{broker="1"}': 0, n: '> 0', gone: 'absent', 'up{broker="$controller"}': () => 1 } as const
    expect(unmet(claims, moment(0, { metrics, names }))).toEqual([])
  })

  it('names what is wrong, missing, ambiguous or too many', () => {
    expect(unmet({ 'up{broker="1"}': 1, gone: 0, up: 1, n: 'absent' }, moment(0, { metrics }))).toEqual([
      'up{broker="1"} is 0, expected 1',
      'gone has 0 series, expected 0',
      'up has 2 series, expected 1',
      'n is 3, expected absent',
    ])
  })

  it('throws on a malformed claim', () => {
    expect(() => unmet({ 'up{broker=1}': 1 }, moment(0, { metrics }))).toThrow('malformed label')
  })
})

describe('a reaction', () => {
  const reaction = { name: 'r', since: { act: 'kill' }, shows: IS_DOWN }

  it('is awaited from the act to the first scrape that shows it, however late', () => {
    const watch = new ReactionWatch(reaction)
    watch.step(moment(900, { metrics: DOWN }))
    expect(watch.awaited()).toEqual([])
    watch.step(moment(1100, { metrics: UP, acts: KILLED }))
    expect(watch.awaited()).toEqual(['r'])
    watch.step(moment(31_000, { metrics: DOWN, acts: KILLED }))
    expect(watch.awaited()).toEqual([])
    expect(watch.checks()).toMatchObject([{ ok: true, seconds: 30 }])
  })

  it('blames only the values that were wrong in the closest scrape', () => {
    const watch = new ReactionWatch({ ...reaction, shows: { ...IS_DOWN, missing: 1 } })
    for (const metrics of [undefined, UP, DOWN, UP]) watch.step(moment(1100, { metrics, acts: KILLED }))
    expect(watch.checks()).toMatchObject([{ ok: false, detail: 'never shown: missing has 0 series, expected 1' }])
  })

  it('counts as a set-up failure if its act never happens', () => {
    expect(new ReactionWatch(reaction).checks()).toMatchObject([{ ok: false, isSetup: true }])
  })

  const from2s = { name: 'expired', holds: ({ at }: Moment) => at >= 2000 }

  it.each([
    ['before Kafka', { before: from2s }, 1900, true],
    ['after Kafka', { before: from2s }, 2100, false],
    ['before its wait', { notBeforeS: 1 }, 1900, false],
    ['after its wait', { notBeforeS: 1 }, 2100, true],
  ])('that is shown %s', (_, order, shownAt, ok) => {
    const watch = new ReactionWatch({ ...reaction, ...order })
    watch.step(moment(shownAt - 50, { metrics: UP, acts: KILLED }))
    watch.step(moment(shownAt, { metrics: DOWN, acts: KILLED }))
    expect(watch.checks()).toMatchObject([{ ok }])
  })

  it('can begin with a condition that follows the act', () => {
    const watch = new ReactionWatch({ ...reaction, since: { act: 'kill', truth: from2s } })
    watch.step(moment(1200, { metrics: DOWN, acts: KILLED }))
    watch.step(moment(2050, { acts: KILLED }))
    watch.step(moment(2100, { metrics: DOWN, acts: KILLED }))
    expect(watch.checks()).toMatchObject([{ ok: true, seconds: 0.05 }])
  })

  it('of the second exporter ignores the first', () => {
    const watch = onSecond(new ReactionWatch(reaction))
    watch.step(moment(1100, { metrics: DOWN, second: UP, acts: KILLED }))
    watch.step(moment(1200, { cause: 'second', metrics: DOWN, second: UP, acts: KILLED }))
    expect(watch.checks()).toMatchObject([{ name: 'second exporter: r', ok: false }])
    watch.step(moment(1300, { cause: 'second', metrics: UP, second: DOWN, acts: KILLED }))
    expect(watch.checks()).toMatchObject([{ ok: true }])
  })
})

describe('a hold', () => {
  const hold = { name: 'h', since: { act: 'kill' }, until: 'start', shows: IS_DOWN }

  it('is checked from its start until the act that ends it', () => {
    const watch = new HoldWatch(hold)
    expect(watch.checks()).toMatchObject([{ ok: false, detail: 'was never checked' }])
    watch.step(moment(900, { metrics: UP }))
    watch.step(moment(2500, { metrics: DOWN, acts: KILLED }))
    watch.step(moment(9100, { metrics: UP, acts: new Map([...KILLED, ['start', act(9000)]]) }))
    expect(watch.checks()).toMatchObject([{ ok: true, detail: '1 scrapes' }])
    watch.step(moment(2600, { metrics: UP, acts: KILLED }))
    expect(watch.checks()).toMatchObject([{ ok: false, detail: expect.stringContaining('1 of 2') as string }])
  })

  // A scrape every 10 s, with the value of kafka_ha_broker_up. `o` is a 0 from a poll before the kill.
  it.each([
    ['may come late', '11100', true],
    ['must not come and go', '10100', false],
    ['may come and go before the exporter has polled', 'o1000', true],
    ['must come', '11111', false],
    ['must come before the deadline', '11111110', false],
  ])('of a value that has yet to appear %s', (_, values, ok) => {
    const watch = new HoldWatch({ ...hold, onceShown: true })
    for (const [i, value] of values.split('').entries()) {
      const at = 1100 + i * 10_000
      const up = `kafka_ha_broker_up{broker="1"} ${value === '1' ? 1 : 0}`
      watch.step(moment(at, { metrics: scrape(up, ...polled(value === 'o' ? 500 : at - 50)), acts: KILLED }))
    }
    expect(watch.checks()).toMatchObject([{ ok }])
  })

  it('detects a change in the families that it keeps', () => {
    const watch = new HoldWatch({ ...hold, shows: {}, keeps: /broker_up/ })
    const acts = new Map([['kill', act(1000, UP)]])
    watch.step(moment(2500, { metrics: UP, acts }))
    expect(watch.checks()).toMatchObject([{ ok: true }])
    watch.step(moment(2600, { metrics: DOWN, acts }))
    expect(watch.checks()).toMatchObject([{ ok: false }])
  })
})

describe('counted log lines', () => {
  /** `counts` maps a second of the drill to the counter's value at that time. */
  function watched(expected: InLogs, counts: Readonly<Record<number, number>>) {
    const watch = new InLogsWatch(expected)
    const counted = (count: number) => scrape(`kafka_ha_log_events_total{component="x",event="expired"} ${count}`)
    const acts = new Map([['kill', act(1000, counted(3))]])
    for (const [second, count] of Object.entries(counts))
      watch.step(moment(Number(second) * 1000, { acts, metrics: counted(count) }))
    return watch
  }

  it('must increase after the act, and are awaited by the act that ends their period', () => {
    const expiry: InLogs = { since: 'kill', until: 'start', shows: ['expired'] }
    expect(watched(expiry, { 2: 3, 19: 4, 30: 5 }).checks()).toMatchObject([{ ok: true, seconds: 18 }])
    const waiting = watched(expiry, { 2: 3 })
    expect(waiting.checks()).toMatchObject([{ ok: false }])
    expect([waiting.awaited('kill another'), waiting.awaited('start')]).toEqual([[], ['expired']])
  })

  it('can be forbidden by a denylist or an allowlist', () => {
    expect(watched({ since: 'kill', never: ['expired'] }, { 2: 3 }).checks()).toMatchObject([{ ok: true }])
    expect(watched({ since: 'kill', never: ['expired'] }, { 2: 3, 5: 4 }).checks()).toMatchObject([
      { ok: false, detail: 'expired counted at +4.0 s' },
    ])
    expect(watched({ since: 'kill', nothingBut: ['other'] }, { 5: 4 }).checks()).toMatchObject([{ ok: false }])
  })
})

describe('a predicted session expiry', () => {
  const shows = (at: number, basis = 'dump') => [
    `kafka_ha_broker_session_expiry_timestamp_seconds{broker="1",basis="${basis}"} ${at}`,
    'kafka_ha_broker_registered{broker="1"} 1',
    'kafka_ha_broker_session{broker="1",session="0x1",server=""} 1',
  ]
  const GONE = ['kafka_ha_broker_registered{broker="1"} 0']

  it.each<[string, readonly [number, readonly string[]][], readonly boolean[]]>([
    [
      'is kept',
      [
        [4000, shows(18)],
        [19_500, GONE],
      ],
      [true, true],
    ],
    [
      'moves',
      [
        [4000, shows(18)],
        [9000, shows(24)],
        [19_000, GONE],
      ],
      [false, true],
    ],
    [
      'is after the unregistration',
      [
        [4000, shows(30)],
        [19_000, GONE],
      ],
      [true, false],
    ],
    [
      'is sooner than the session timeout allows',
      [
        [4000, shows(9)],
        [19_000, GONE],
      ],
      [true, false],
    ],
    [
      'never passes',
      [
        [4000, shows(18)],
        [60_000, shows(18)],
      ],
      [true, false],
    ],
    [
      'is an estimate, which may be late',
      [
        [4000, shows(25, 'estimate')],
        [19_000, GONE],
      ],
      [true, true],
    ],
    ['is missing', [[19_000, GONE]], [false]],
  ])('that %s', (_, scrapes, ok) => {
    const watch = new AnnouncedWatch({ broker: 1, act: 'kill' }, 18_000)
    const acts = new Map([['kill', act(0)]])
    for (const [at, lines] of scrapes) watch.step(moment(at, { acts, metrics: scrape(...lines, ...polled(at)) }))
    expect(watch.checks().map((check) => check.ok)).toEqual(ok)
  })
})
