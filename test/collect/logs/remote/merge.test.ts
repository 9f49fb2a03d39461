/** Tests the path from a sidecar's feed, through JSON, to the merged fact. */
import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { Tallies } from '../../../../src/collect/logs/parse/tallies.ts'
import { MergedLogs } from '../../../../src/collect/logs/remote/merged-logs.ts'
import { parsePage } from '../../../../src/collect/logs/remote/page-schema.ts'
import { SidecarPages } from '../../../../src/collect/logs/remote/sidecar-pages.ts'
import { sidecarTargets } from '../../../../src/collect/logs/remote/sidecar-targets.ts'
import { Feed } from '../../../../src/commands/sidecar/feed.ts'
import type { LogEvent } from '../../../../src/model/facts/log-event.ts'
import { logEvent, logFile, logsOf } from '../../../../testbed/scenes/logs.ts'
import { runs } from '../../../support/property-runs.ts'

const now = { wall: Date.UTC(2026, 0), mono: 0 }
const file = '/logs/server.log'

function hostOf(merged: MergedLogs, name: string, skewMs = 0) {
  const clock = () => ({ ...now, wall: now.wall + skewMs })
  const origin = merged.add({ name, host: name, isListed: true, up: undefined })
  const pages = new SidecarPages(0)
  const written: LogEvent[] = []
  let [feed, tallies] = [new Feed(clock, false), new Tallies([])]
  const body = (): string => {
    const { counts, newest, totalEvents } = tallies
    feed.take(logsOf({ ...counts, newest, totalEvents, files: [logFile(file, { bytes: totalEvents })] }))
    return JSON.stringify(feed.page(pages.position.run, pages.position.after))
  }
  const receive = (text: string): boolean => {
    const page = parsePage(text)
    if (page.ok) merged.take(origin, pages.updateOf(page.value, now), 0)
    return page.ok
  }
  return {
    name,
    written,
    body,
    receive,
    poll: () => expect(receive(body())).toBe(true),
    fail: () => merged.fail(origin, 'down', 0),
    log(count: number, isFatal = false) {
      for (let i = 0; i < count; i++) {
        const common = {
          file,
          at: clock().wall,
          text: `${name} ${written.length}`,
          fields: { reason: 'password=hunter2' },
        }
        const event = logEvent(isFatal ? 'kafka_fatal' : 'kafka_isr_shrink', {
          ...common,
          component: 'kafka',
          class: isFatal ? 'fatal' : 'replication',
        })
        written.push(event)
        tallies.event(event, clock().wall)
      }
    },
    /** Restarts the sidecar, which reads the last `again` lines a second time, as after kill -9. */
    restart(again: number) {
      feed = new Feed(clock, false)
      tallies = new Tallies([])
      for (const event of written.slice(Math.max(0, written.length - again))) tallies.event({ ...event }, clock().wall)
    },
  }
}

const step = fc.tuple(fc.nat(2), fc.constantFrom('log', 'flood', 'fatal', 'poll', 'fail', 'restart'), fc.nat(5))

it("counts each event once, and keeps each host's last fatal line at the exporter's time", async () => {
  const property = fc.property(fc.array(step, { maxLength: 40, size: 'max' }), (steps) => {
    const merged = new MergedLogs()
    const hosts = [0, 3_600_000, -437_000].map((skewMs, i) => hostOf(merged, `host${i}`, skewMs))
    const total = () => merged.logs.events.reduce((sum, { count }) => sum + count, 0)
    const news: string[] = []
    for (const [index, act, amount] of steps) {
      const [host = expect.fail(), before, counted] = [hosts[index], merged.logs, total()]
      if (act === 'poll' || act === 'fail') host[act]()
      else if (act === 'restart') {
        host.poll()
        host.restart(amount ** 4)
        host.poll()
      } else host.log(act === 'flood' ? 500 : amount, act === 'fatal')
      const { newest, totalEvents } = merged.logs
      news.push(...newest.slice(newest.length - totalEvents + before.totalEvents).map(({ text }) => text))
      expect(total()).toBeGreaterThanOrEqual(counted)
    }
    for (const host of hosts) host.poll()
    expect(new Set(news).size).toBe(news.length)
    expect(total()).toBe(hosts.flatMap(({ written }) => written).length)
    expect(merged.logs.newest.filter(({ at }) => at !== now.wall)).toEqual([])
    for (const { name, written } of hosts) {
      const kept = merged.logs.newest.filter((event) => event.file === `${name}:${file}`)
      const [last, expected] = [kept, written].map(
        (events) => events.findLast(({ event }) => event === 'kafka_fatal')?.text,
      )
      expect(last).toBe(expected)
    }
  })
  await fc.assert(property, runs(25))
})

it('does not count events from before the exporter started', () => {
  const merged = new MergedLogs()
  const host = hostOf(merged, 'a')
  host.log(1, true)
  expect(host.body()).not.toContain('hunter2')
  host.receive(host.body().replace('"uptimeMs":0', '"uptimeMs":9000'))
  expect(merged.logs).toMatchObject({ totalEvents: 0, newest: [{ event: 'kafka_fatal', host: 'a' }] })
  expect(merged.logs.events.filter(({ count }) => count > 0)).toEqual([])
})

it('refuses a damaged page, or takes only bounded and printable values from it', async () => {
  const hostile = fc.oneof(
    fc.jsonValue({ maxDepth: 2 }),
    fc.constantFrom(-1, 1e300, '\u001b[2J\n', 'x'.repeat(99_000), '__proto__'),
  )
  let accepted = 0
  const property = fc.property(fc.nat(60), hostile, (place, value) => {
    const merged = new MergedLogs()
    const series = merged.logs.events.length
    const host = hostOf(merged, 'a')
    host.log(2, true)
    let seen = 0
    accepted += Number(
      host.receive(
        JSON.stringify(JSON.parse(host.body(), (_, original: unknown) => (seen++ === place ? value : original))),
      ),
    )
    const { events, newest } = merged.logs
    expect(events.filter(({ count }) => count >= 0)).toHaveLength(series)
    expect(JSON.stringify(merged.logs)).not.toMatch(/\\u001b|x{600}/)
    for (const { at = 0 } of newest) expect(() => new Date(at).toISOString()).not.toThrow()
  })
  await fc.assert(property, runs(400))
  expect(accepted).toBeGreaterThan(20)
})

it.each([
  ['<html>', "not a sidecar's"],
  ['{"version":2}', 'it serves version 2'],
  ['['.repeat(500_000), 'too large'],
])('says why it refuses a response (%#)', (body, reason) => {
  expect(JSON.stringify(parsePage(body))).toContain(reason)
})

it('lets no advertised host change the rest of a URL, and names no password', () => {
  const targets = sidecarTargets(['http://u:secret@{host}:10310/'], ['k1', '::1', 'a/b', 'x@y', 'a:1#', '$&'])
  expect(targets.map(({ name, host }) => [name, host])).toEqual([
    ['k1:10310', 'k1'],
    ['[::1]:10310', '::1'],
  ])
})
