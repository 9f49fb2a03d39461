import { describe, expect, it } from 'vitest'
import { AnnouncedWatch, BoundWatch, HoldWatch, InLogsWatch, unmet } from '../../../../testbed/drills/claims.ts'
import type { InLogs } from '../../../../testbed/drills/scenario.ts'
import { act, moment, scrape } from './support.ts'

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

describe('a bound', () => {
  const bound = { name: 'b', since: { act: 'kill' }, withinS: 1, shows: IS_DOWN }

  it('is measured from the act to the first scrape that shows it', () => {
    const watch = new BoundWatch(bound)
    watch.step(moment(900, { metrics: DOWN }))
    watch.step(moment(1100, { metrics: UP, acts: KILLED }))
    watch.step(moment(1400, { metrics: DOWN, acts: KILLED }))
    expect(watch.checks()).toMatchObject([{ ok: true, seconds: 0.4 }])
  })

  it('blames only the values that were wrong in the closest scrape', () => {
    const watch = new BoundWatch({ ...bound, shows: { ...IS_DOWN, missing: 1 } })
    for (const metrics of [undefined, UP, DOWN, UP]) watch.step(moment(1100, { metrics, acts: KILLED }))
    expect(watch.checks()).toMatchObject([{ ok: false, detail: 'never shown: missing has 0 series, expected 1' }])
  })

  it('fails when it is late, never shown, or never begun', () => {
    const late = new BoundWatch(bound)
    late.step(moment(1100, { metrics: UP, acts: KILLED }))
    expect(late.checks()).toMatchObject([
      { ok: false, detail: 'never shown: kafka_ha_broker_up{broker="1"} is 1, expected 0' },
    ])
    late.step(moment(3500, { metrics: DOWN, acts: KILLED }))
    expect(late.checks()).toMatchObject([{ ok: false, seconds: 2.5 }])
    expect(new BoundWatch(bound).checks()).toMatchObject([{ ok: false }])
  })

  it('can be measured from a condition that follows the act', () => {
    const since = { act: 'kill', truth: { name: 'later', holds: ({ at }: { at: number }) => at >= 2000 } }
    const watch = new BoundWatch({ ...bound, since })
    watch.step(moment(1200, { metrics: DOWN, acts: KILLED }))
    watch.step(moment(2050, { acts: KILLED }))
    watch.step(moment(2100, { metrics: DOWN, acts: KILLED }))
    expect(watch.checks()).toMatchObject([{ ok: true, seconds: 0.05 }])
  })
})

describe('a hold', () => {
  const hold = { name: 'h', since: { act: 'kill' }, afterS: 1, until: 'start', shows: IS_DOWN }

  it('is checked from its start until the act that ends it', () => {
    const watch = new HoldWatch(hold)
    expect(watch.checks()).toMatchObject([{ ok: false, detail: 'was never checked' }])
    watch.step(moment(1500, { metrics: UP, acts: KILLED }))
    watch.step(moment(2500, { metrics: DOWN, acts: KILLED }))
    watch.step(moment(9100, { metrics: UP, acts: new Map([...KILLED, ['start', act(9000)]]) }))
    expect(watch.checks()).toMatchObject([{ ok: true, detail: '1 scrapes' }])
    watch.step(moment(2600, { metrics: UP, acts: KILLED }))
    expect(watch.checks()).toMatchObject([{ ok: false, detail: expect.stringContaining('1 of 2') as string }])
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
    const watch = new InLogsWatch(expected, 18_000)
    const counted = (count: number) => scrape(`kafka_ha_log_events_total{component="x",event="expired"} ${count}`)
    const acts = new Map([['kill', act(1000, counted(3))]])
    for (const [second, count] of Object.entries(counts))
      watch.step(moment(Number(second) * 1000, { acts, metrics: counted(count) }))
    return watch.checks()
  }

  it('must increase after the act, within the bound', () => {
    const expiry: InLogs = { since: 'kill', shows: { expired: 'expiry' } }
    expect(watched(expiry, { 2: 3, 19: 4, 30: 5 })).toMatchObject([{ ok: true, seconds: 18, withinS: 24 }])
    expect(watched(expiry, { 2: 3, 30: 4 })).toMatchObject([{ ok: false, seconds: 29 }])
    expect(watched(expiry, { 2: 3 })).toMatchObject([{ ok: false }])
  })

  it('can be forbidden by a denylist or an allowlist', () => {
    expect(watched({ since: 'kill', never: ['expired'] }, { 2: 3 })).toMatchObject([{ ok: true }])
    expect(watched({ since: 'kill', never: ['expired'] }, { 2: 3, 5: 4 })).toMatchObject([
      { ok: false, detail: 'expired counted at +4.0 s' },
    ])
    expect(watched({ since: 'kill', nothingBut: ['other'] }, { 5: 4 })).toMatchObject([{ ok: false }])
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
      'is too early',
      [
        [4000, shows(30)],
        [19_000, GONE],
      ],
      [true, false],
    ],
    [
      'is too late',
      [
        [4000, shows(16)],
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
    const watch = new AnnouncedWatch({ broker: 1, act: 'kill' })
    const acts = new Map([['kill', act(0)]])
    for (const [at, lines] of scrapes) watch.step(moment(at, { acts, metrics: scrape(...lines) }))
    expect(watch.checks().map((check) => check.ok)).toEqual(ok)
  })
})
