import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { globSync } from 'tinyglobby'
import { expect, it, onTestFinished } from 'vitest'
import { Evidence } from '../../../../testbed/drills/evidence.ts'
import type { Check } from '../../../../testbed/drills/scenario.ts'
import { scrapeOf } from '../../../../testbed/drills/scrape.ts'
import { verdict, type Report } from '../../../../testbed/drills/timeline.ts'

const passed: Check = { kind: 'hold', name: 'no outage', ok: true }
const wrong: Check = { ...passed, ok: false }
const late: Check = { kind: 'bound', name: 'down', ok: false, failure: 'late' }

it("keeps a failed drill's timeline, scrapes and logs, without the servers' data and keys", async () => {
  const cluster = mkdtempSync(join(tmpdir(), 'cluster-'))
  onTestFinished(() => rmSync(cluster, { recursive: true }))
  for (const file of ['logs/server.log', 'logs/server.log.1', 'data/t-0/0.log', 'data.img', 'tls.key']) {
    mkdirSync(dirname(join(cluster, 'kafka1', file)), { recursive: true })
    writeFileSync(join(cluster, 'kafka1', file), '')
  }
  const evidence = new Evidence('C')
  evidence.addRow({ at: 50, column: 'act', text: 'kill kafka1' })
  evidence.addScrape(0, scrapeOf({ tookMs: 5, text: '# TYPE up gauge\nup{id="1"} 1\nup{id="2"} 1\nup{id="3"} 1\n' }))
  evidence.addScrape(1_100, scrapeOf({ tookMs: 1_000, error: 'timeout' }))
  evidence.addScrape(1_200, scrapeOf({ tookMs: 5, text: '# TYPE up gauge\nup{id="1"} 0\nup{id="2"} 1\n' }))

  const directory = dirname(evidence.exporterLog)
  onTestFinished(() => rmSync(directory, { recursive: true }))
  expect(await evidence.close([wrong], cluster)).toBe(directory)
  expect(globSync('**', { cwd: join(directory, 'servers') }).sort()).toEqual([
    'kafka1/logs/server.log',
    'kafka1/logs/server.log.1',
  ])
  expect(readFileSync(join(directory, 'timeline.txt'), 'utf8')).toMatch(/kill kafka1[^]*FAILED \(wrong value\)/)
  expect(readFileSync(join(directory, 'scrapes.txt'), 'utf8').trimEnd().split('\n').slice(3)).toEqual([
    '+0.00 s up{id="3"} 1',
    '+1.10 s # scrape of 1000 ms failed: timeout',
    '+1.20 s # scrape of 5 ms',
    '+1.20 s up{id="1"} 0',
    '+1.20 s up{id="3"} absent',
  ])
})

it('removes the files of a drill that has passed', async () => {
  const evidence = new Evidence('C')
  expect(await evidence.close([passed], 'unread')).toBeUndefined()
  expect(existsSync(dirname(evidence.exporterLog))).toBe(false)
})

it('counts wrong values apart from missed time limits', () => {
  const report: Partial<Report> = {
    scenario: 'C',
    kafka: '3.9.1',
    ok: false,
    seconds: 9,
    checks: [passed, wrong, late, late],
  }
  expect(verdict(report as Report)).toBe(
    'drill C on 3.9.1: FAILED (1 passed, 1 wrong value, 2 missed time limits, 9 s)',
  )
})
