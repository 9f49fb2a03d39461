import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { EventStore } from '../../../../src/commands/analyze/input/events.ts'
import type { LogEvent } from '../../../../src/model/facts/log-event.ts'
import { run, type AnalyzeJson } from '../../../../testbed/exporter/analyze.ts'

const minute = 60_000
const start = Date.UTC(2026, 10, 22, 17)
const capacity = 200

const event = (file: string, line: number, at: number, over: Partial<LogEvent> = {}): LogEvent => ({
  at,
  component: 'kafka',
  level: 'info',
  event: 'kafka_isr_shrink',
  class: 'replication',
  severity: 'info',
  fields: { self: 1, partition: `t-${line}` },
  file,
  line,
  text: `${file} ${line}`,
  ...over,
})

/** One line per minute. */
const linesOf = (file: string, minutes: number, from = start): LogEvent[] =>
  Array.from({ length: minutes }, (_, index) => event(file, index + 1, from + index * minute))

const keptOf = (store: EventStore): string[] => store.inOrder().map(({ text }) => text)
const textsOf = (events: readonly LogEvent[]): string[] =>
  events.toSorted((a, b) => (a.at ?? 0) - (b.at ?? 0)).map(({ text }) => text)

describe('more events than fit into the store', () => {
  it.each<[string, readonly LogEvent[][]]>([
    ['one file', [linesOf('a', 1000)]],
    ['a short file before a long one', [linesOf('b', 100), linesOf('a', 900)]],
    [
      'a long file before those that ended or began at another time',
      [linesOf('a', 700), linesOf('b', 90), linesOf('c', 60, start + 660 * minute)],
    ],
    [
      'rotated files, the newest first',
      [linesOf('a', 300, start + 600 * minute), linesOf('a.1', 300, start + 300 * minute), linesOf('a.2', 300)],
    ],
    ['a file whose times run backwards', [linesOf('a', 500).toReversed(), linesOf('b', 480)]],
    ['a clock that was set back', [[...linesOf('a', 150, start + 500 * minute), ...linesOf('b', 650)]]],
  ])('%s: the reported period is complete, and every dropped event is counted', (_, files) => {
    const store = new EventStore(undefined, undefined, capacity)
    const all = files.flat()
    for (const item of all) store.add(item)
    const { completeFrom = Infinity, dropped } = store
    const reported = all.filter(({ at }) => (at ?? 0) >= completeFrom)
    expect(reported.length).toBeGreaterThan(capacity / 8)
    const kept = keptOf(store)
    expect(kept.slice(-reported.length)).toEqual(textsOf(reported).slice(-kept.length))
    expect(new Set(kept).size).toBe(kept.length)
    expect(kept.length).toBeGreaterThanOrEqual(capacity - files.length)
    expect(kept.length).toBeLessThan(1.2 * capacity)
    expect(dropped).toBe(all.length - kept.length)
  })

  it.each([201, 240, 241, 1000])('of %i events, at least the newest 200 are kept', (count) => {
    const store = new EventStore(undefined, undefined, capacity)
    const all = linesOf('a', count)
    for (const item of all) store.add(item)
    expect(keptOf(store).slice(-capacity)).toEqual(textsOf(all).slice(-capacity))
  })

  it('a moment whose events were partly dropped is not reported as complete', () => {
    const store = new EventStore(undefined, undefined, capacity)
    for (let line = 1; line <= 1000; line++) store.add(event('a', line, start))
    for (let line = 1001; line <= 1010; line++) store.add(event('a', line, start + 60 * minute))
    expect(store.completeFrom).toBeGreaterThan(start)
    expect(keptOf(store).slice(-10)).toEqual(Array.from({ length: 10 }, (_, index) => `a ${1001 + index}`))
    expect(store.inOrder().length).toBeLessThan(1.2 * capacity)
    expect(store.dropped).toBe(1010 - store.inOrder().length)
  })

  it('keeps life-cycle events, even if all events have the same time', () => {
    const store = new EventStore(undefined, undefined, capacity)
    store.add(event('a', 1, start, { event: 'kafka_started', fields: { self: 1 } }))
    for (let line = 2; line <= 1000; line++) store.add(event('a', line, start))
    expect(keptOf(store)).toContain('a 1')
  })

  it.each<[name: string, kind: LogEvent['class'], isKept: boolean]>([
    ['kafka_broker_registered', 'session', true],
    ['kafka_controlled_shutdown_req', 'failover', true],
    ['kraft_controlled_shutdown_granted', 'failover', true],
    ['zk_notification', 'quorum', false],
  ])('from a dropped period, %s of class %s is kept: %s', (name, kind, isKept) => {
    const store = new EventStore(undefined, undefined, capacity)
    store.add(event('a', 1, start, { event: name, class: kind }))
    for (const item of linesOf('b', 1000)) store.add(item)
    expect(keptOf(store).includes('a 1')).toBe(isKept)
  })

  it('with dense lines, the margin leaves most of the remaining period reported', () => {
    const store = new EventStore(undefined, undefined, capacity)
    for (let line = 1; line <= 1000; line++) store.add(event('a', line, start + line * 100))
    const newest = start + 100_000
    expect(store.completeFrom).toBeLessThan(newest - 5000)
    const reported = Math.floor((newest - (store.completeFrom ?? 0)) / 100)
    expect(keptOf(store).length).toBeGreaterThan(reported)
  })

  it('events that the timeline does not use are dropped first', () => {
    const store = new EventStore(undefined, undefined, capacity)
    for (const item of linesOf('a', 150)) store.add(item)
    for (const item of linesOf('b', 1000)) store.add({ ...item, event: 'kafka_truncating' })
    expect([keptOf(store).length, store.dropped, store.completeFrom]).toEqual([150, 0, undefined])
  })

  it('the requested range stays complete if it fits', () => {
    const store = new EventStore(start + 1000 * minute, undefined, capacity)
    for (const item of linesOf('a', 1160)) store.add(item)
    for (const item of linesOf('b', 900)) store.add(item)
    expect([store.dropped, store.completeFrom]).toEqual([0, undefined])
    expect(keptOf(store)).toEqual(expect.arrayContaining(['a 1001', 'a 1160']))
  })

  it('events outside the requested range are not counted as dropped', () => {
    const from = start + 1000 * minute
    const store = new EventStore(from, undefined, capacity)
    for (const item of linesOf('a', 1900)) store.add(item)
    const before = store.dropped
    for (const item of linesOf('b', 980)) store.add(item)
    expect(before).toBeGreaterThan(0)
    expect(store.dropped).toBe(before)
  })
})

describe('a repeating line', () => {
  const failing = (line: number, at: number): LogEvent =>
    event('a', line, at, { event: 'zkc_socket_error', class: 'session', severity: 'minor', fields: { self: 1 } })

  it('that begins before the requested range is reported within it', () => {
    const from = start + 60 * minute
    const store = new EventStore(from, undefined, capacity)
    for (let second = 0; second < 4000; second++) store.add(failing(second, start + second * 1000))
    const [row] = store.inOrder()
    expect(row).toBeDefined()
    expect(row?.lastAt).toBe(start + 3_999_000)
    expect(row?.at).toBeLessThanOrEqual(from)
  })

  it('that spans the dropped period is kept', () => {
    const store = new EventStore(undefined, undefined, capacity)
    for (let second = 0; second < 2000; second++) {
      store.add(failing(2 * second, start + second * 1000))
      store.add(event('b', second, start + second * 1000))
    }
    const rows = store.inOrder().filter(({ event: name }) => name === 'zkc_socket_error')
    expect(Math.min(...rows.map(({ at }) => at))).toBeLessThanOrEqual(store.completeFrom ?? 0)
    expect(Math.max(...rows.map(({ lastAt }) => lastAt))).toBe(start + 1_999_000)
  })
})

describe('the report when not all events fit', () => {
  const root = join(import.meta.dirname, '../../../fixtures/logs/2.6.0/D')
  const files = ['kafka1', 'kafka2', 'kafka3', 'zk1', 'zk2', 'zk3'].map((name) => join(root, `${name}.log.gz`))
  const within = async (capacity: number, ...argv: string[]): Promise<AnalyzeJson> => {
    const { out, code, err } = await run(['--format=json', '--time-zone=UTC', ...argv, ...files], '', capacity)
    if (code !== 0) throw new Error(err)
    return JSON.parse(out) as AnalyzeJson
  }
  it('matches the full report for incidents after the cut', async () => {
    const whole = await within(250_000)
    expect(whole.toldFrom).toBeNull()
    expect(whole.warnings).toEqual([])
    for (const capacity of [60, 40, 28]) {
      const part = await within(capacity)
      const from = part.toldFrom ?? ''
      expect(from).toMatch(/^2026-11-22T17:/)
      expect(part.warnings.join()).toContain(`complete only from ${from.slice(0, 23).replace('T', ' ')}`)
      const later = ({ incidents }: AnalyzeJson): string[] =>
        incidents.filter((item) => item.from >= from).map(({ title }) => title)
      expect(later(part)).toEqual(later(whole))
    }
  })
  it('is marked incomplete, and claims nothing beyond the requested range', async () => {
    const late = '--from=2026-11-22T17:27:50Z'
    const to = '--to=2026-11-22T17:27:59Z'
    const { out } = await run(['--time-zone=UTC', late, to, ...files], '', 30)
    expect(out).toMatch(
      /^INCOMPLETE: \d+ events did not fit into memory\. (Nothing is known|.* and 2026-11-22 17:27:59)/m,
    )
    expect(out).not.toMatch(/no loss/i)
    expect(out).toMatch(/WARNING: the report is complete only from .*: \d+ earlier events did not fit into memory/)
  })
})
