import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { beforeAll, describe, expect, it } from 'vitest'
import { scratch } from '../scratch.ts'
import type { LogFileFacts } from '../../../../src/commands/analyze/parsed-logs.ts'
import { shortNames } from '../../../../src/commands/analyze/report/report.ts'
import { run } from '../../../../testbed/exporter/analyze.ts'

const { directory, written } = scratch('report')
const path = (name: string): string => join(directory, name)
const line = (time: string): string => `[2026-11-22 ${time}] INFO all is well (kafka.server.KafkaServer)\n`
beforeAll(() => {
  mkdirSync(path('bare'))
  writeFileSync(path('bare/notes.md'), line('10:00:00,000'))
  writeFileSync(path('empty.log'), '')
  writeFileSync(path('timeless.log'), 'one\ntwo\n')
  writeFileSync(
    path('calm.log'),
    `${line('10:00:00,000')}${line('10:10:00,000')}\tat of the line before\n${line('10:20:00,000')}`,
  )
})

// If no line was read, or none in the requested range, the report must not suggest a healthy cluster.
describe.each(['text', 'html', 'json', 'markdown'])('as %s', (format) => {
  const render = async (...argv: string[]): Promise<{ code: number; out: string; err: string }> => {
    const { code, out, err } = await run([`--format=${format}`, '--time-zone=UTC', ...argv])
    return { code, out: out.replace(/<\/?b>|`/g, '').toLowerCase(), err }
  }
  it.each([
    ['a directory without a log file', 'bare', 'no log lines were read', 'no log files found in '],
    ['an empty file', 'empty.log', 'no log lines were read', 'empty: '],
    ['lines without a time', 'timeless.log', 'no line with a timestamp was read', ''],
  ])('%s: nothing to analyze, exit code 1', async (_name, file, verdict, note) => {
    const { code, out, err } = await render(path(file))
    expect(code).toBe(1)
    expect(out).toContain(`${verdict}: nothing to analyze`)
    expect(out).not.toContain('no loss of a node')
    expect(out).toContain(note === '' ? '' : `${note}${path(file).toLowerCase()}`)
    expect(err).toContain(verdict)
  })
  it('an empty file among others is listed, and is not an error', async () => {
    const { code, out } = await render(path('empty.log'), path('calm.log'))
    expect(code).toBe(0)
    expect(out).toContain(`empty: ${path('empty.log').toLowerCase()}`)
    expect(out).toContain('no loss of a node found in these logs')
  })
  it('a range without events is reported with its number of lines', async () => {
    const { code, out } = await render('--from=2026-11-22T10:05Z', '--to=2026-11-22T10:15Z', path('calm.log'))
    expect(code).toBe(0)
    expect(out).toContain(
      'no loss of a node between 2026-11-22 10:05:00.000 and 2026-11-22 10:15:00.000 found in these logs: 2 lines of 4 in that range, 2 outside it',
    )
  })
  it('a range that the logs do not cover is reported as such', async () => {
    const { out } = await render('--from=2026-11-23', path('calm.log'))
    expect(out).toContain(
      'the logs do not cover the requested time range: there are no lines from 2026-11-23 00:00:00.000 on',
    )
    expect(out).not.toContain('no loss of a node')
  })
})

it('the header shows the range, and which part of it the logs cover', async () => {
  const { out } = await run(['--time-zone=UTC', '--from=2026-11-22T09:00Z', '--to=2026-11-22T11:00Z', path('calm.log')])
  expect(out.split('\n')[1]).toBe(
    'requested: between 2026-11-22 09:00:00.000 and 2026-11-22 11:00:00.000; 4 lines of 4 in that range, 0 outside it; the logs only begin at 2026-11-22 10:00:00.000; the logs end at 2026-11-22 10:20:00.000',
  )
})

const session = '0x300138012d60000'
const expired = (day: string, id = session): string =>
  `[${day}] INFO Expiring session ${id}, timeout of 18000ms exceeded (org.apache.zookeeper.server.ZooKeeperServer)\n`
/** Matches a time that is not preceded by a date. */
const bare = /(?<![\d-] )\b\d\d:\d\d:\d\d\b/
const shown = (out: string): string[] =>
  out.split('\n').filter((line) => !/^(<style|:root|main)/.test(line) && bare.test(line))
const render = async (format: string, zone: string, ...days: string[]): Promise<string> =>
  (
    await run(
      [`--format=${format}`, `--time-zone=${zone}`, '-'],
      days.map((day, i) => expired(day, `0x${i + 1}`)).join(''),
    )
  ).out

describe.each(['text', 'html'])('times as %s', (format) => {
  it('include the date if the logs span several days', async () => {
    const out = await render(format, 'UTC', '2026-11-22 23:59:58,000', '2026-11-23 00:00:03,000')
    expect(out).toContain('11-22 23:59:58.000')
    expect(out).toContain('11-23 00:00:03.000')
    expect(shown(out)).toEqual([])
  })
  it('include the year if the logs span two years', async () => {
    const out = await render(format, 'UTC', '2026-12-31 23:59:58,000', '2027-01-01 00:00:03,000')
    expect(shown(out)).toEqual([])
    expect(out.replace(/2026-12-31|2027-01-01/g, '')).not.toMatch(/12-31|01-01/)
  })
  it('omit the date within one day', async () => {
    const out = await render(format, 'UTC', '2026-11-22 10:59:58,000', '2026-11-22 12:00:03,000')
    expect(shown(out)).not.toEqual([])
    expect(out.replace(/2026-11-22/g, '')).not.toContain('11-22')
  })
})

describe('a step with several events', () => {
  // Two partitions get a new leader, 51 s apart.
  const moved = (time: string, partition: string): string =>
    `[2026-11-22 ${time}] INFO [Controller id=3 epoch=1] Changed partition ${partition} from OfflinePartition to OnlinePartition with state LeaderAndIsr(leader=2, leaderEpoch=1, isr=List(2), zkVersion=1) (state.change.logger)\n`
  const started = (partition: string): string =>
    `[2026-11-22 17:37:00,000] INFO [Controller id=3 epoch=1] Changed partition ${partition} from NewPartition to OnlinePartition with state LeaderAndIsr(leader=1, leaderEpoch=0, isr=List(1, 2), controllerEpoch=1) (state.change.logger)\n`
  const log =
    started('a-0') +
    started('a-1') +
    '[2026-11-22 17:38:00,000] INFO [Controller id=3] Broker failure callback for 1 (kafka.controller.KafkaController)\n' +
    moved('17:38:06,327', 'a-0') +
    moved('17:38:57,572', 'a-1')
  it.each([
    ['text', '17:38:06.327 to 17:38:57.572'],
    ['html', 'new leaders on broker 2, over <span class="nowrap">51.2 s'],
  ])('shows how long it took: %s', async (format, span) => {
    const { out } = await run([`--format=${format}`, '--time-zone=UTC', '-'], log)
    expect(out).toContain(span)
    expect(out).toContain('2 partitions (a-0, a-1)')
  })
  it('has `until` in the JSON', async () => {
    const { out } = await run(['--format=json', '--time-zone=UTC', '-'], log)
    expect(out).toMatch(/"at": "2026-11-22T17:38:06.327Z",\s+"until": "2026-11-22T17:38:57.572Z"/)
  })
})

describe('the HTML report', () => {
  const page = async (name: string, zone = 'UTC'): Promise<string> =>
    (await run(['--format=html', `--time-zone=${zone}`, join(import.meta.dirname, '../../../fixtures', name)])).out
  it('shows an incident with the shared chart, and its log lines in fold-outs', async () => {
    const out = await page('logs/2.6.0/G')
    expect(out).toContain('id="incident-20261122-173114"')
    expect(out).toContain('<svg')
    expect(out).toMatch(
      /expired the session of broker 1.{0,120}<details[^>]*><summary>1 log line<\/summary><pre[^>]*><b>zk3\.log\.gz:111</,
    )
    expect(out).toContain('<td>kafka1.log.gz</td><td>broker 1</td>')
  })
  it("shows times in the logs' zone", async () => {
    const out = await page('logs/2.6.0/G', '+02:00')
    expect(out).toContain('2026-11-22 17:31:14 to 17:31:49 UTC+02:00')
  })
  it('links to each of several incidents, the worst first', async () => {
    const out = await page('nights/all-brokers')
    const ids = (pattern: RegExp): unknown[] => [...out.matchAll(pattern)].map(([, id]) => id)
    expect(ids(/href="#incident-([\d-]+)"/g)).toEqual(ids(/ id="incident-([\d-]+)"/g))
    expect(ids(/href="#incident-([\d-]+)"/g)[0]).toBe('20261218-020109')
  })
})

describe('a report without incidents', () => {
  const line = (time: string, message: string): string =>
    `[2026-11-22 17:${time},000] ERROR ${message} (state.change.logger)\n`
  const calm = Array.from({ length: 30 }, (_, i) =>
    line(
      `00:${i + 10}`,
      '[Broker id=2] Handling LeaderAndIsr request correlationId 1 from controller 1 for 2 partitions',
    ),
  ).join('')
  const severe =
    '[2026-11-22 17:30:00,000] ERROR Error while accepting connection (kafka.network.Acceptor)\njava.io.IOException: Too many open files\n'
  it('shows the most severe lines, not the first, and counts the rest', async () => {
    const { out } = await run(['--time-zone=UTC', written('server.log', calm + severe)])
    expect(out).toContain('The process ran out of file descriptors')
    expect(out).toContain('and 11 more lines of equal or lower severity')
  })
  it('shows only lines in the requested range', async () => {
    const { out } = await run(['--time-zone=UTC', '--from=2026-11-22T17:20Z', written('server.log', calm + severe)])
    expect(out).toContain('The process ran out of file descriptors')
    expect(out).not.toContain('Handling LeaderAndIsr')
  })
})

describe('shortened file names', () => {
  it('leave other paths intact', () => {
    const files = ['logs/kafka1.log', 'logs/kafka2.log'].map((file) => ({ file }) as LogFileFacts)
    const names = shortNames({ files })
    expect(names.in('logs/kafka1.log and (logs/kafka2.log) of /data/kafka-logs/t-0, /logs/x')).toBe(
      'kafka1.log and (kafka2.log) of /data/kafka-logs/t-0, /logs/x',
    )
  })
})

describe('invisible and bidirectional control characters', () => {
  it.each(['text', 'html', 'json', 'markdown'])('are replaced: %s', async (format) => {
    const name = written(
      'zk1.log',
      '[2024-02-23 01:08:13,397] WARN Cannot open channel to 2 at election address a\u061cb\u200ec\u200bd\u2066e\ufefff/10.0.0.2:3888 (org.apache.zookeeper.server.quorum.QuorumCnxManager)\n',
    )
    const { out } = await run([`--format=${format}`, name])
    expect(out).toContain('Cannot open channel')
    expect(out.replaceAll('\n', '')).not.toMatch(/[\p{Cc}\p{Cf}]/u)
  })
  it('are replaced in file names too', async () => {
    const { err, code } = await run([path('not\u001b[2J\u202ethere')])
    expect(code).toBe(1)
    expect(err.replaceAll('\n', '')).not.toMatch(/[\p{Cc}\p{Cf}]/u)
  })
})

it('without an incident, the most severe lines in the range are shown with their meaning', async () => {
  const truncated = (time: string, offset: number): string =>
    `[2026-11-22 ${time}] INFO [Log partition=t-0, dir=/data] Truncating to offset ${offset} (kafka.log.Log)\n`
  const times = Array.from({ length: 25 }, (_, second) => `10:00:${String(second + 10)},000`)
  const log = written('truncated.log', times.map(truncated).join(''))
  const { out } = await run(['--time-zone=UTC', '--from=2026-11-22T10:00:12', log])
  expect(out).toContain('A replica truncated its log to match the leader.')
  expect(out).toContain('Truncating to offset 2\n')
  expect(out).not.toContain('Truncating to offset 1\n')
  expect(out).toContain('and 3 more lines of equal or lower severity')
})
