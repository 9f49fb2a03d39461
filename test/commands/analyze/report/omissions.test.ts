import { readdirSync } from 'node:fs'
import { join } from 'node:path'
import { gzipSync } from 'node:zlib'
import { describe, expect, it } from 'vitest'
import { scratch, type Files } from '../scratch.ts'
import { zipOf } from '../archives.ts'
import { run, analyzeFiles, type AnalyzeJson } from '../../../../testbed/exporter/analyze.ts'

const { directory: root, directoryWith } = scratch('omissions')

const calm = '[2026-11-22 17:30:00,000] INFO [Log partition=t-0, dir=/data] Rolled new log segment (kafka.log.Log)\n'
const lost =
  '[2026-11-22 17:31:33,166] INFO [Controller id=3] Broker failure callback for 1 (kafka.controller.KafkaController)\n'
const record = `${JSON.stringify({ message: calm.trim() })}\n`
const foreign = '2026-11-22 17:30:00,000 INFO the nightly backup has started\n'

describe.each<[what: string, files: Files, file: string, kind: string, summary: string, code: number]>([
  ['a file with another name', { 'kafka-0': lost }, 'kafka-0', 'skipped', '1 path was skipped', 0],
  [
    'a file with another name in an archive',
    { 'logs.zip': zipOf({ 'b.log': calm, 'kafka-0': lost }) },
    'logs.zip/kafka-0',
    'skipped',
    '1 path was skipped',
    0,
  ],
  [
    'a truncated gzip file',
    { 'b.log.gz': gzipSync(lost).subarray(0, 12) },
    'b.log.gz',
    'unreadable',
    '1 file could not be read',
    1,
  ],
  [
    'a file without times',
    { 'b.log': 'one\ntwo\n' },
    'b.log',
    'unrecognized',
    '1 file has no recognized line and 2 records were not understood',
    0,
  ],
  [
    'the log of another program',
    { 'b.log': foreign.repeat(3) },
    'b.log',
    'unrecognized',
    '1 file has no recognized line and 3 records were not understood',
    0,
  ],
  [
    'a broken record',
    { 'b.jsonl': `${record}{"unknown":1}\n${record}` },
    'b.jsonl',
    'records',
    '1 record was not understood',
    0,
  ],
])('%s next to a healthy log', (_, files, file, kind, summary, exitCode) => {
  it.each(['text', 'json', 'html'])('makes the verdict incomplete, and is named: %s', async (format) => {
    const { code, out } = await run([`--format=${format}`, directoryWith({ 'a.log': calm, ...files })])
    expect(out).not.toMatch(/no loss/i)
    expect(out).toMatch(new RegExp(`incomplete(</b>)?: ${summary}\\. `, 'i'))
    expect(out).toContain(file)
    expect(code).toBe(exitCode)
  })
  it('is listed in the JSON', async () => {
    const directory = directoryWith({ 'a.log': calm, ...files })
    const { incomplete } = JSON.parse((await run(['--format=json', directory])).out) as AnalyzeJson
    expect(incomplete).toMatchObject({ summary, files: [{ file: join(directory, file), kind }] })
  })
})

it('a path that does not exist is in the report, not only on standard error', async () => {
  const { code, out } = await run([directoryWith({ 'a.log': calm }), join(root, 'missing.log')])
  expect(code).toBe(1)
  expect(out).toContain('INCOMPLETE: 1 file could not be read')
  expect(out).toContain('missing.log could not be read')
})

it('a list of incidents says that it is incomplete', async () => {
  const directory = directoryWith({ 'a.log': lost, 'kafka-0': lost })
  expect((await run([directory])).out).toContain('INCIDENT (INCOMPLETE: 1 path was skipped)')
  expect((await run(['--format=html', directory])).out).toContain('<b>Incomplete</b>: 1 path was skipped')
  expect(await analyzeFiles(directory)).toMatchObject({ verdict: null, incomplete: { summary: '1 path was skipped' } })
})

it('configuration, data, garbage collector logs and empty files leave the verdict complete', async () => {
  const others = { 'server.properties': 'a=b\n', '00000000000000000000.log': 'x', 'gc.log': 'x\n', 'b.log': '' }
  expect(await analyzeFiles(directoryWith({ 'a.log': calm, ...others }))).toMatchObject({
    verdict: 'No loss of a node found in these logs',
    incomplete: null,
  })
})

it.each(['2.6.0/G', '3.9.1/H', '4.1.1/H'])('the recorded logs %s are understood completely', async (name) => {
  const directory = join(import.meta.dirname, '../../../fixtures/logs', name)
  const logs = readdirSync(directory).filter((file) => file.endsWith('.log.gz'))
  expect((await analyzeFiles(...logs.map((file) => join(directory, file)))).incomplete).toBeNull()
})
