import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { scratch } from '../scratch.ts'
import { recorded } from '../../../collect/logs/lines.ts'
import { run, analyzeFiles, type AnalyzeJson } from '../../../../testbed/exporter/analyze.ts'

const { directory, written } = scratch('time-zones')

describe('logs of another time zone', () => {
  it('are shifted by multiples of half an hour, so that a session ends at the same time in all logs', async () => {
    const session = (time: string, id: string, text: string): string =>
      `[2024-02-23 ${time}] INFO ${text.replace('ID', id)}\n`
    const closing =
      'Submitting global closeSession request for session ID (org.apache.zookeeper.server.ZooKeeperServer)'
    const closed = 'Session: ID closed (org.apache.zookeeper.ZooKeeper)'
    writeFileSync(
      join(directory, 'zk1.log'),
      session('07:44:05,983', '0x1a', closing) + session('08:10:00,100', '0x1b', closing),
    )
    writeFileSync(
      join(directory, 'kafka1.log'),
      session('09:14:06,001', '0x1a', closed) + session('09:40:00,120', '0x1b', closed),
    )
    writeFileSync(
      join(directory, 'kafka2.log'),
      session('07:44:06,001', '0x1a', closed) + session('08:10:00,120', '0x1b', closed),
    )
    const report = await analyzeFiles(...['zk1.log', 'kafka1.log', 'kafka2.log'].map((name) => join(directory, name)))
    expect(report.files.map(({ shiftMs }) => shiftMs / 3_600_000)).toEqual([0, -1.5, 0])
    expect(report.notes.join()).toContain('kafka1.log: timestamps shifted by -1.5 h')
  })
})

describe('the logs of machines in another zone', () => {
  const names = ['kafka1', 'kafka2', 'kafka3', 'zk1', 'zk2', 'zk3']
  const killed = ['17:31:14', 'crash', 1]
  const filesWith = (moved: readonly string[], hour: string): string[] =>
    names.map((name) => {
      const text = recorded(`2.6.0/G/${name}`)
      return written(`${name}.log`, moved.includes(name) ? text.replace(/^(\[2026-11-22) 17:/gm, `$1 ${hour}:`) : text)
    })
  const incidentsOf = ({ incidents }: AnalyzeJson): unknown =>
    incidents.map(({ from, how, nodes }) => [from.slice(11, 19), how, ...nodes])

  it.each<[moved: readonly string[], hour: string, shifts: readonly number[]]>([
    [['kafka1'], '19', [-2, 0, 0, 0, 0, 0]],
    [['kafka1'], '15', [2, 0, 0, 0, 0, 0]],
    [['kafka3'], '08', [0, 0, 9, 0, 0, 0]],
    [['zk1', 'zk2', 'zk3'], '19', [0, 0, 0, -2, -2, -2]],
    [['zk1', 'zk2', 'zk3'], '15', [0, 0, 0, 2, 2, 2]],
  ])('are shifted, and a note names each: %s at %s h', async (moved, hour, shifts) => {
    const report = await analyzeFiles(...filesWith(moved, hour))
    expect(report.files.map(({ shiftMs }) => shiftMs / 3_600_000)).toEqual(shifts)
    expect(incidentsOf(report)).toEqual([killed])
    expect(report.notes.filter((note) => note.includes('different time zone'))).toHaveLength(moved.length)
    expect(report.warnings).toEqual([])
  })

  it('are shifted before --from and --to apply', async () => {
    const window = ['--from=2026-11-22T17:31:00Z', '--to=2026-11-22T17:32:00Z']
    expect(incidentsOf(await analyzeFiles(...window, ...filesWith(['kafka1'], '19')))).toEqual([killed])
  })
})

it('a recreated cluster that repeats partition epochs an hour later is not shifted', async () => {
  const text = recorded('2.6.0/G/kafka1')
  const id = /Cluster ID = ([\w-]+)/.exec(text)?.[1] ?? ''
  const later = text.replaceAll(id, `${id.slice(1)}x`).replace(/^(\[2026-11-22) 17:/gm, '$1 18:')
  const { files } = await analyzeFiles(written('server.log.1', text), written('server.log', later))
  expect(files.map(({ shiftMs }) => shiftMs)).toEqual([0, 0])
})

it('--time-zone=IST is India, and the report says so', async () => {
  const line =
    '[2026-11-22 23:01:33,166] INFO [Controller id=3] Broker failure callback for 1 (kafka.controller.KafkaController)\n'
  const { code, out } = await run(['--format=json', '--time-zone=IST', '-'], line)
  const { incidents, warnings } = JSON.parse(out) as AnalyzeJson
  expect([code, incidents[0]?.from]).toEqual([0, '2026-11-22T17:31:33.166Z'])
  expect(warnings).toEqual([expect.stringContaining('--time-zone: "IST" is taken as Asia/Kolkata')])
})

describe('a log that overlaps with no other', () => {
  const at = (name: string, from: string): string =>
    written(name, recorded(`2.6.0/G/${name.slice(0, -4)}`).replace(/^(\[2026-11-22) 17:/gm, `$1 ${from}:`))
  it('gets a note about its time zone', async () => {
    const note = 'zk1.log does not overlap in time with any other log'
    expect((await analyzeFiles(at('zk1.log', '19'), at('zk2.log', '17'), at('zk3.log', '17'))).notes.join()).toContain(
      note,
    )
    expect(
      (await analyzeFiles(at('zk1.log', '17'), at('zk2.log', '17'), at('zk3.log', '17'))).notes.join(),
    ).not.toContain(note)
  })
})

it('times that are marked with an ambiguous zone get a warning, unless --time-zone is one of its meanings', async () => {
  const line =
    '[2026-11-22 11:31:33,166 CST] INFO [Controller id=3] Broker failure callback for 1 (kafka.controller.KafkaController)\n'
  const path = written('cst.log', line)
  expect((await analyzeFiles(path)).warnings).toEqual([
    expect.stringMatching(/cst\.log use the ambiguous zone CST.* read as UTC/),
  ])
  expect((await analyzeFiles('--time-zone=America/Chicago', path)).warnings).toEqual([])
})
