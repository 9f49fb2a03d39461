import { execFile } from 'node:child_process'
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, truncateSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { createApp } from '../../../src/app.ts'
import { loadConfig } from '../../../src/config/load.ts'
import { createLogger } from '../../../src/answers/journal/logger.ts'
import { renderPositions } from '../../../src/collect/logs/follow/positions.ts'
import { temporaryPath } from '../../../src/outputs/state-file/temp-files.ts'
import { statusOf } from '../../../src/answers/status/status.ts'
import { type Status } from '../../../src/answers/status/status-json.ts'
import { statusText } from '../../../src/answers/status/text.ts'
import { verdictCard } from '../../../src/outputs/web/pages/overview/verdict.ts'
import { freePorts } from '../../../testbed/helpers/ports.ts'
import { down, liveness } from '../../../testbed/scenes/facts.ts'
import { build, value } from '../../../testbed/scenes/exposition.ts'
import { healthy, leaderless, totalOutage } from '../../../testbed/scenes/scenes.ts'
import { stateFileOf } from '../../support/state-file.ts'
import { TestStore } from '../../../testbed/scenes/state.ts'
import { withoutDiskDeadlines } from '../../support/slow-disk.ts'

withoutDiskDeadlines()

let directory = ''
beforeEach(() => void (directory = mkdtempSync(join(tmpdir(), 'state-'))))
afterEach(() => rmSync(directory, { recursive: true, force: true }))

const path = (): string => join(directory, 'state.json')

async function written(): Promise<string> {
  await stateFileOf(totalOutage(), path()).close()
  return readFileSync(path(), 'utf8')
}

async function loaded(content: string | Buffer, maxHeapBytes?: number) {
  writeFileSync(path(), content)
  const store = new TestStore().pass(totalOutage().now.mono - new TestStore().now.mono)
  const file = stateFileOf(store, path(), maxHeapBytes)
  await file.load()
  store.receives('liveness', liveness({ 1: down(), 2: down(), 3: down() }))
  return { file, history: store.state.history }
}

const utf16 = (text: string): Buffer => Buffer.from(text, 'utf16le')
const sortedKeys = (text: string): string =>
  JSON.stringify(Object.fromEntries(Object.entries(JSON.parse(text) as object).sort(([a], [b]) => (a < b ? -1 : 1))))

describe('a state file', () => {
  it.each<[string, (text: string) => string | Buffer]>([
    ['with a BOM', (text) => `\ufeff${text}`],
    ['with CRLF', (text) => text.replaceAll('\n', '\r\n')],
    ['in UTF-16LE', (text) => utf16(`\ufeff${text}`)],
    ['in UTF-16BE', (text) => utf16(`\ufeff${text}`).swap16()],
    ['indented', (text) => JSON.stringify(JSON.parse(text), undefined, 2)],
    ['in one line, with sorted keys', sortedKeys],
    ['longer than a chunk', (text) => `${' '.repeat(1024 * 1024 - 900)}${text}`],
    ['with a part of a later release', (text) => text.replace('{', '{"later": [{"a": 1}],')],
  ])('%s is read whole', async (_, change) => {
    const text = await written()
    const original = await loaded(text)
    const { file, history } = await loaded(change(text))
    expect(file.problem).toBeUndefined()
    expect(history.topology?.partitions).toMatchObject({ layout: { topics: { length: 3 } } })
    expect(history).toEqual(original.history)
  })

  it('is written back as it was read', async () => {
    const topicsIn = (text: string): unknown => (JSON.parse(text) as { topics: unknown }).topics
    const text = await written()
    await (await loaded(text)).file.close()
    expect(topicsIn(readFileSync(path(), 'utf8'))).toEqual(topicsIn(text))
  })

  it.each(['', '\ufeff'])('that is empty (%j) counts as absent', async (text) => {
    expect((await loaded(text)).file.problem).toBeUndefined()
  })

  const other = 'it is not a state file'
  it.each<[string, (text: string) => string | Buffer, string]>([
    ['a positions file', () => renderPositions({ writtenMs: 1, paths: [] }), `${other}, but a positions file`],
    ['a list of topics to move', () => '{"version":1,"topics":[{"topic":"a"}]}', other],
    ['an empty object', () => '{}', other],
    ['a JSON array', () => '[1]', other],
    ['JSON lines', () => '{"msg":"a"}\n{"msg":"b"}\n', other],
    ['YAML', () => 'sasl:\n  password: secret\n', other],
    [
      'other JSON with a version',
      () => '{"version":3}',
      `${other}, or it has version 3, and this exporter reads version 1`,
    ],
    [
      'of a newer release, with other rows',
      () => '{"version":2,"writtenAt":1,"topics":[7]}',
      'it has version 2, and this exporter reads version 1',
    ],
    [
      'from an impossible time',
      (text) => text.replace(/"writtenAt": ?[\d.]+/, '"writtenAt":1e300'),
      'it is damaged: writtenAt is out of range',
    ],
    ['zeros', () => Buffer.alloc(4096), 'it is cut or damaged'],
    ['cut at its start', (text) => text.slice(0, 20), 'it is cut or damaged'],
    ['followed by zeros', (text) => `${text}\0\0`, 'it is cut or damaged'],
    ['without topics', (text) => text.replace('"topics"', '"other"'), 'it is damaged: it has no list of topics'],
    [
      'missing a replica list',
      (text) => text.replace(/"replicas":\[\[[\d,]+\],/, '"replicas":['),
      'it is damaged: a topic has different numbers of replica lists and ISRs',
    ],
  ])('that is %s is left alone, with the cause', async (_, change, cause) => {
    const content = Buffer.from(change(await written()))
    const { file } = await loaded(content)
    await file.close()
    expect(file.problem).toMatchObject({ kind: 'left_alone', file: path(), cause })
    expect(readFileSync(path())).toEqual(content)
  })

  it('that is a directory, or too large, is rejected without being read', async () => {
    const causeOf = async (at: string): Promise<string | undefined> => {
      const file = stateFileOf(healthy(), at)
      await file.load()
      return file.problem?.cause
    }
    expect(await causeOf(directory)).toBe('it is not a regular file')
    writeFileSync(path(), '{')
    truncateSync(path(), 2 ** 30)
    expect(await causeOf(path())).toBe('it is larger than 128 MiB, the limit for a state file')
  })

  it('that does not fit the heap is rejected with the option that helps', async () => {
    const { problem } = (await loaded(await written(), 4_000)).file
    expect(problem?.cause).toMatch(/^it is too large for a heap of \d+ MiB$/)
    expect(problem?.fix).toContain('--max-old-space-size')
  })
})

describe('a process with a heap of 64 MB, and a file of 25 MB', () => {
  const repeated = (item: (i: number) => string, bytes = 25e6): string =>
    Array.from({ length: Math.floor(bytes / (item(0).length + 1)) }, (_, i) => item(i)).join(',')
  const topic = (partitions: number) => (i: number) => {
    const each = (value: unknown): unknown[] => Array<unknown>(partitions).fill(value)
    const times = { since: each(1.79e12), unusableSince: each(1.79e12), unwritableSince: each(1.79e12) }
    const columns = { partition: [...each(0).keys()], leader: each(-1), epoch: each(3), end: each(123_456), ...times }
    return JSON.stringify({ name: `t${i}`, internal: false, replicas: each([1, 2, 3]), isr: each([1, 2, 3]), columns })
  }
  const withTopics = (topics: number, partitions: number) => (text: string) => {
    const rows = Array.from({ length: topics }, (_, i) => topic(partitions)(i))
    return text.replace(/"topics": \[.*?\}\],\n"/s, `"topics": [${rows.join(',\n')}],\n"`)
  }
  const tooLarge = { cause: expect.stringContaining('too large for a heap') as unknown }

  it.each<[string, (text: string) => string, object]>([
    ['reads a file with a large outage completely', withTopics(330, 1_000), { partitions: 330_000 }],
    ['rejects a file with very many tiny topics', withTopics(150_000, 0), tooLarge],
    [
      'rejects a file with one huge part',
      (text) => text.replace('"brokers":[', `$&${repeated(() => '{}')},`),
      tooLarge,
    ],
    ['rejects a file of other JSON', () => `{"a":[${repeated(() => '{}')}]}`, { cause: 'it is not a state file' }],
    [
      'reports the first of many invalid items in a smaller file',
      (text) => text.replace('"brokers":[', `$&${repeated(() => '{}', 400_000)},`),
      { cause: expect.stringContaining('it is damaged: brokers 0 id') as unknown },
    ],
  ])('%s', async (_, change, outcome) => {
    writeFileSync(path(), change(await written()))
    const script = fileURLToPath(new URL('../../support/load-state-file.ts', import.meta.url))
    const argv = ['--max-old-space-size=64', '--max-semi-space-size=4', script, path()]
    const { stdout } = await promisify(execFile)(process.execPath, argv)
    expect(JSON.parse(stdout)).toEqual(outcome)
  })
})

describe('temporary files', () => {
  it('left by a killed exporter are removed, and no other file is', async () => {
    const text = await written()
    const leftovers = { [basename(temporaryPath(path()))]: text }
    const others = {
      'state.json.tmp': '{',
      'state.json.original.tmp': text,
      'state.json.notes.tmp': 'mine',
      'state.json.empty.tmp': '',
      'state.json.2.k3j9x0ab.tmp': '{',
      [basename(temporaryPath(`${path()}.2`))]: '{',
      [basename(temporaryPath('other.json'))]: '{',
    }
    for (const [name, content] of Object.entries({ ...leftovers, ...others }))
      writeFileSync(join(directory, name), content)
    const folder = temporaryPath(path())
    mkdirSync(folder)
    expect((await loaded(text)).file.problem).toBeUndefined()
    expect(readdirSync(directory).sort()).toEqual([...Object.keys(others), basename(folder), 'state.json'].sort())
  })

  it('are removed after a failed write', async () => {
    mkdirSync(path())
    const file = stateFileOf(healthy(), path())
    await file.close()
    expect(file.problem).toMatchObject({ kind: 'not_writable', cause: 'EISDIR: illegal operation on a directory' })
    expect(readdirSync(directory)).toEqual(['state.json'])
  })
})

describe('a state file that cannot be used', () => {
  async function statusWith(store: TestStore): Promise<Status> {
    const file = stateFileOf(store, join(directory, 'absent', 'state.json'))
    await file.close()
    return statusOf(store.state, { version: '1', changes: [], stateFile: file.problem })
  }

  it('is a warning on the page and in the terminal', async () => {
    const status = await statusWith(healthy())
    const file = join(directory, 'absent', 'state.json')
    expect(statusText(status)).toContain(
      `WARNING: Serving, but the exporter's state file ${file} cannot be written: ENOENT: no such file or directory.`,
    )
    expect(statusText(status)).toContain('1. Check that its directory exists')
    expect(verdictCard(status, undefined, { root: './', hasRunbook: true }).toString()).toContain(
      '#kafkahastatefileunusable',
    )
  })

  it('does not replace an outage as the headline', async () => {
    const { level, summary, advice } = statusOf(leaderless().state, { version: '1', changes: [] })
    const status = await statusWith(leaderless())
    expect(status).toMatchObject({ level, summary, advice })
    expect(statusText(status)).toMatch(/^ {2}The exporter's state file .* cannot be written/m)
  })

  it('shows in the status and the metrics of a running exporter', async () => {
    writeFileSync(path(), '{}')
    const [closed] = await freePorts(1)
    const argv = ['--web.listen-address=127.0.0.1:0', `--kafka.server=127.0.0.1:${closed}`, `--state.file=${path()}`]
    const config = loadConfig(argv, {})
    if (!config.ok) throw new Error(config.message)
    const app = createApp(config.config, createLogger({ level: 'error', format: 'json' }), build)
    const { port } = await app.start()
    try {
      const get = async (page: string): Promise<string> => (await fetch(`http://127.0.0.1:${port}${page}`)).text()
      expect(await get('/api/v1/status')).toContain('it is not a state file')
      expect(await get('/')).toContain('it is not a state file')
      expect(value(await get('/metrics'), 'kafka_ha_state_file_up')).toBe(0)
    } finally {
      await app.stop()
    }
  })
})
