import { describe, expect, it } from 'vitest'
import { availabilityRequestOf, dateOf } from '../../../src/model/records/availability-query.ts'
import { writeStates } from '../../../src/engine/subjects/partitions/health.ts'
import { percentText } from '../../../src/outputs/report/availability-text.ts'
import { AvailabilityWatch, day, hour, watchedWinter } from '../../../testbed/scenes/availability-watch.ts'

const afterOutage = (): AvailabilityWatch =>
  new AvailabilityWatch()
    .lists(['a', 'b'])
    .pass(hour, ['a'])
    .pass(3 * hour)
const figures = { ratio: 0.75, unwritableMs: hour, observedMs: 4 * hour }
const firstDay = 'from=2026-01-01&to=2026-01-01'

describe('the period of a request', () => {
  const periodOf = (query: string, now = '2027-01-05T12:00Z'): string => {
    const request = availabilityRequestOf(new URLSearchParams(query), Date.parse(now))
    return 'error' in request ? request.error : `${dateOf(request.days.firstDay)} ${dateOf(request.days.lastDay)}`
  }

  it.each<[query: string, days: string, now?: string]>([
    ['', '2026-12-07 2027-01-05'],
    ['from=&to=&topic=&maintenance=', '2026-12-07 2027-01-05'],
    ['period=last-month', '2026-12-01 2026-12-31'],
    ['period=last-month', '2028-02-01 2028-02-29', '2028-03-31T23:59:59Z'],
    ['period=last-month', '2027-02-01 2027-02-28', '2027-03-01T00:00Z'],
    ['period=this-month', '2027-01-01 2027-01-31'],
    ['period=2026-11', '2026-11-01 2026-11-30'],
    ['from=2026-12-24', '2026-12-24 2027-01-05'],
    ['from=2027-01-05&to=2027-01-05', '2027-01-05 2027-01-05'],
  ])('"%s" is %s', (query, days, now) => {
    expect(periodOf(query, now)).toBe(days)
  })

  it.each([
    ['from=2027-01-06', 'begins in the future'],
    ['period=2027-02', 'begins in the future'],
    ['from=2026-12-31&to=2026-12-01', 'ends on 2026-12-01, before it begins on 2026-12-31'],
    ['from=2026-02-30', '"from" must be a date'],
    ['from=2026-12-01T10:00Z', '"from" must be a date'],
    ['from=2026-12-01&to=31.12.2026', '"to" must be a date'],
    ['to=2026-12-01', '"to" needs "from"'],
    ['period=2026-13', '"period" must be'],
    ['period=constructor', '"period" must be'],
    ['period=last-month&from=2026-12-01', 'either'],
    ['maintenance=no', '"maintenance" must be'],
    ['offset=-1', '"offset" must be'],
    ['limit=1001', '"limit" must be'],
    ['limit=x', '"limit" must be'],
  ])('"%s" is refused: %s', (query, error) => {
    expect(periodOf(query)).toContain(error)
  })
})

describe('last month', () => {
  const december = { observedMs: 30 * day, unobservedMs: day }

  it('has its own outages only, and shows the day without the exporter as not observed', () => {
    const watch = watchedWinter().incident(new Map([['logs', hour]]))
    expect(watch.report('period=last-month')).toMatchObject({
      from: Date.parse('2026-12-01'),
      until: Date.parse('2027-01-01'),
      countedSince: undefined,
      detailedSince: undefined,
      notKeptMs: 0,
      cluster: { unwritableMs: hour + 600_000, maintenanceMs: 600_000, ...december },
      topics: [
        { topic: 'orders', ratio: 1 - 1 / 720, unwritableMs: hour, maintenanceMs: 0, ...december },
        { topic: 'scratch', unwritableMs: 600_000, maintenanceMs: 600_000 },
        { topic: 'logs', ratio: 1 },
      ],
    })
  })

  it('counts maintenance as neither up nor down on request', () => {
    const report = watchedWinter().report('period=last-month&maintenance=excluded')
    const observedMs = 30 * day - 600_000
    expect(report?.cluster).toEqual({
      ratio: 1 - hour / observedMs,
      unwritableMs: hour,
      maintenanceMs: 600_000,
      observedMs,
      unobservedMs: day,
    })
    expect(report?.topics.find(({ topic }) => topic === 'scratch')).toMatchObject({ ratio: 1, observedMs })
  })

  it('is whole on the last of 62 days, also after a restart', () => {
    const watch = new AvailabilityWatch('2026-05-01T00:00Z').lists(['a']).passUntil('2026-07-01T00:00Z')
    watch.incident(new Map([['a', hour]]), true).passUntil('2026-08-31T23:59Z')
    const july = { unwritableMs: hour, maintenanceMs: hour, observedMs: 31 * day, unobservedMs: 0 }
    expect(watch.restart(0).report('period=last-month')).toMatchObject({ cluster: july, topics: [july] })
  })

  it('shows days that are no longer kept as such', () => {
    const watch = afterOutage().passUntil('2026-04-01T12:00Z')
    expect(watch.report('period=2026-01')).toMatchObject({
      observedMs: 6 * day,
      notKeptMs: 24.5 * day,
      cluster: { ratio: 1, unobservedMs: 25 * day },
    })
    expect(watch.report(firstDay)).toMatchObject({ notKeptMs: 12 * hour, cluster: { ratio: undefined }, topics: [] })
  })

  it('has no figure before counting began, and ends a period at the present', () => {
    const watch = afterOutage()
    expect(watch.report('period=last-month')).toMatchObject({
      countedSince: Date.parse('2026-01-01T12:00Z'),
      notKeptMs: 0,
      cluster: { ratio: undefined, unobservedMs: 31 * day },
    })
    expect(watch.of('a', 'from=2026-01-01&to=2030-01-01')).toMatchObject({ ...figures, unobservedMs: 12 * hour })
  })
})

describe('over days', () => {
  it('leaves an outage out of the last 30 days after that time', () => {
    const watch = afterOutage().passDays(29)
    expect(watch.of('a')).toMatchObject({ unwritableMs: hour, unobservedMs: 12 * hour })
    expect(watch.passDays(1).of('a')).toMatchObject({ ratio: 1, unobservedMs: 0 })
  })

  const jump = (watch: AvailabilityWatch, days: number) => watch.setClock(days * day).pass(0)

  it.each<[string, (watch: AvailabilityWatch) => AvailabilityWatch]>([
    ['a restart', (watch) => watch.restart(2 * day)],
    ['a jump ahead and back, with a restart', (watch) => jump(jump(watch, 40).restart(0), -40)],
    ['a jump back and ahead', (watch) => jump(jump(watch, -40), 40)],
    ['a start with a clock that is behind', (watch) => jump(watch.restart(-400 * day), 400)],
    ['a start with a clock that is ahead, once it is set', (watch) => jump(watch.restart(40 * day), -40)],
    ['a run with a clock that is ahead', (watch) => watch.restart(40 * day).restart(-40 * day)],
    ['a run with a clock that is behind', (watch) => watch.restart(-40 * day).restart(40 * day)],
    [
      'a clock that keeps jumping between two dates',
      (watch) => Array.from({ length: 100 }).reduce<AvailabilityWatch>((each) => jump(jump(each, 1), -1), watch),
    ],
  ])('keeps its figures through %s', (_, happen) => {
    expect(happen(afterOutage()).restart(0).of('a')).toMatchObject(figures)
  })

  it('keeps an outage on its date if the machine was suspended, and does not count those days as observed', () => {
    const watch = jump(afterOutage(), 40)
    expect(watch.of('a', firstDay)).toMatchObject(figures)
    expect(watch.of('a')).toMatchObject({ ratio: undefined, observedMs: 0 })
  })

  it('does not count what was observed under a wrong date', () => {
    const watch = jump(jump(afterOutage(), 40).pass(hour), -40)
    expect(watch.of('a')).toMatchObject({ ...figures, unobservedMs: 29.5 * day + hour })
  })

  it.each(['null', '[{"now":"x"}]'])('counts no time as observed before a state file with %s', (saved) => {
    expect(afterOutage().restart(0, saved).of('a')).toMatchObject({ ratio: undefined, observedMs: 0 })
  })

  it('observes a topic only while it exists, and lists a deleted one only if it lost writes', () => {
    const watch = afterOutage().lists(['c']).pass(hour).restart(0).pass(hour)
    expect(watch.report()?.topics).toMatchObject([
      { topic: 'a', isDeleted: true, ...figures },
      { topic: 'c', ratio: 1, observedMs: 2 * hour },
    ])
    expect(watch.lists(['a']).pass(hour).of('a')).toMatchObject({ isDeleted: false, ratio: 0.8 })
  })

  it('lists for a past period a topic that was deleted since, and none that was created since', () => {
    const watch = watchedWinter().lists(['logs', 'new']).passDays(2)
    const namesIn = (query: string) => watch.report(query)?.topics.map(({ topic }) => topic)
    expect(namesIn('period=last-month')).toEqual(['orders', 'scratch', 'logs'])
    expect(namesIn('period=this-month')).toEqual(['new', 'logs'])
    expect(watch.of('new', 'period=last-month')).toMatchObject({ ratio: undefined, unobservedMs: 31 * day })
  })

  it.each([
    ['unknown', undefined],
    ['never', 1],
  ] as const)('gives a topic no figure while the state of writes is %s, and the cluster %s', (state, ratio) => {
    expect(new AvailabilityWatch().lists(['a'], writeStates[state]).pass(hour).report()).toMatchObject({
      cluster: { ratio },
      topics: [{ ratio: undefined, isNeverWritable: state === 'never' }],
    })
  })

  it.each([
    ['confirmed', { unwritableMs: 2 * hour, observedMs: 4 * hour }],
    ['refuted', { unwritableMs: 0, observedMs: 2 * hour }],
  ] as const)('corrects both days of unconfirmed downtime that is %s after midnight', (verdict, expected) => {
    const watch = new AvailabilityWatch('2026-01-31T21:00Z').lists(['a']).pass(hour)
    watch.confirmation = 'probable'
    watch.pass(hour, ['a']).pass(hour).restart(0).pass(hour, ['a']).confirmation = verdict
    expect(watch.pass(0).report()).toMatchObject({ cluster: expected, topics: [expected] })
    expect(watch.of('a', 'period=last-month')?.unwritableMs).toBe(expected.unwritableMs / 2)
  })

  it('judges the downtime before a restart of the exporter with the rest of its incident', () => {
    const watch = afterOutage().restart(0)
    expect(watch.incident(new Map([['a', hour]]), true).of('a')).toMatchObject({ maintenanceMs: 2 * hour })
    expect(watch.incident(new Map([['a', hour]])).of('a')).toMatchObject({ maintenanceMs: 2 * hour })
  })

  it('says that ACLs may have hidden topics, except for a period that began afterwards', () => {
    const watch = afterOutage()
    expect(watch.report()?.mayLackTopics).toBe(false)
    watch.hidesTopics = true
    watch.pass(hour).hidesTopics = false
    expect(watch.passDays(1).restart(0).report(firstDay)?.mayLackTopics).toBe(true)
    expect(watch.report('from=2026-01-02')?.mayLackTopics).toBe(false)
  })

  it('pages through all topics', () => {
    const watch = watchedWinter()
    const pages = [0, 2, 4].map((offset) => watch.report(`period=last-month&limit=2&offset=${offset}`))
    expect(pages).toMatchObject([
      { topics: [{ topic: 'orders' }, { topic: 'scratch' }], moreTopics: 1 },
      { topics: [{ topic: 'logs' }], offset: 2, moreTopics: 0 },
      { topics: [], offset: 3, moreTopics: 0 },
    ])
  })
})

describe('the state file', () => {
  it('is exact for 50,000 topics, and saves little more than their names', () => {
    const names = Array.from({ length: 50_000 }, (_, i) => `topic-${i}`)
    const watch = new AvailabilityWatch().lists(names).pass(9_000, names).restart(day).pass(1_000, names.slice(40_000))
    expect(watch.of('topic-49999')?.unwritableMs).toBe(10_000)
    expect(watch.recorder.report()?.moreTopics).toBe(49_000)
    expect(watch.saved.length).toBeLessThan(1.1 * JSON.stringify(names).length)
  })

  it('stops growing, however many days and incidents pass', () => {
    const watch = new AvailabilityWatch().lists(['a', 'b'])
    const sizeAfter = (days: number): number => {
      for (let i = 0; i < 10 * days; i++) watch.incident(new Map([['a', 2_000]]), i % 2 === 0).passDays(0.1)
      return watch.saved.length
    }
    const size = sizeAfter(140)
    expect(sizeAfter(140)).toBeLessThan(1.02 * size)
  })

  /** As 1.8.0 wrote it on 5 January, after 46 days, with its calendar `aheadDays` ahead of the clock. */
  function savedBy180(aheadDays: number): string {
    const wall = Date.parse('2027-01-05T12:00Z')
    const oldest = Date.parse('2026-12-07') / day + aheadDays
    const days = Array.from({ length: 30 }, (_, i) => [oldest + i, (17 + i) * day])
    const now = wall + aheadDays * day
    return JSON.stringify([
      { since: now - 46.5 * day, now, wall, observedMs: 46.5 * day, days },
      { names: ['a'], appearedAt: 0, isInternal: false, days: `${oldest},${hour} ${oldest + 26},5000` },
    ])
  }

  it.each([0, 3, -400])('of 1.8.0 is used as far as it goes, with its calendar %i days ahead', (aheadDays) => {
    const watch = new AvailabilityWatch('2027-01-05T12:00Z').lists(['a']).restart(0, savedBy180(aheadDays))
    watch.pass(hour).restart(0)
    expect(watch.report('period=last-month&maintenance=excluded')).toMatchObject({
      notKeptMs: 6 * day,
      detailedSince: Date.parse('2027-01-05T12:00Z'),
      cluster: { ratio: undefined },
      topics: [{ unwritableMs: hour, observedMs: 25 * day, unobservedMs: 6 * day }],
    })
    expect(watch.report('period=this-month')?.cluster).toMatchObject({ ratio: 1, observedMs: hour })
    expect(watch.passDays(1).report('from=2027-01-06')?.detailedSince).toBeUndefined()
  })

  it('of 2.0.0 opens whole, with older days and maintenance under another key', () => {
    const wall = Date.parse('2027-01-05T12:00Z')
    const today = Math.floor(wall / day)
    const days = Array.from({ length: 40 }, (_, i) => [today - 39 + i, (i + 1) * day])
    const calendar = { since: wall - 40 * day, detailedSince: wall - 40 * day, now: wall, wall, observedMs: 40 * day }
    const fileWith = (calendarDays: object, figures: object): string =>
      JSON.stringify([
        { ...calendar, ...calendarDays, cluster: { appearedAt: 0, ...figures } },
        { names: ['a'], isInternal: false, appearedAt: 0, ...figures },
      ])
    const split = fileWith(
      { days: days.slice(10), moreDays: days.slice(0, 10) },
      { days: `${today - 2},5000`, moreDays: `${today - 35},7000 ${today - 2},0,0,0,2000` },
    )
    const watch = new AvailabilityWatch('2027-01-05T12:00Z').lists(['a']).restart(0, split)
    const figures = { days: `${today - 35},7000 ${today - 2},5000,0,0,2000` }
    expect(JSON.parse(watch.saved)).toEqual(JSON.parse(fileWith({ days, postedUntil: wall }, figures)))
    expect(watch.report('from=2026-11-28&maintenance=excluded')?.topics).toMatchObject([{ unwritableMs: 10_000 }])
  })
})

it.each([
  [1, '100 %'],
  [1 - 1 / (66 * day), '99.999 %'],
  [0.9999, '99.990 %'],
  [0, '0.000 %'],
  [null, 'not known'],
])('writes %s as %s', (ratio, text) => {
  expect(percentText(ratio)).toBe(text)
})
