import { mkdirSync, renameSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { loadConfig } from '../../../src/config/load.ts'
import type { Logger } from '../../../src/answers/journal/logger.ts'
import { ConfigFiles } from '../../../src/server/reload/config-files.ts'
import { Reloader } from '../../../src/server/reload/reloader.ts'
import { clustersOf } from '../../../src/server/reload/restart-only.ts'
import { withoutDiskDeadlines } from '../../support/slow-disk.ts'
import { temporaryDirectory } from './running-app.ts'

withoutDiskDeadlines()

const single = 'kafka: { server: [127.0.0.1:1] }\n'
const fleet = (...names: readonly string[]): string =>
  `clusters:\n${names.map((name) => `  ${name}:\n    ${single}`).join('')}`

/** Writes the file as Kubernetes does: it is a link into `..data`, which is a link that is swapped. */
function swapLink(path: string, text: string): void {
  const at = (name: string): string => join(dirname(path), name)
  const version = `..v${text.length}`
  mkdirSync(at(version))
  writeFileSync(join(at(version), 'config.yml'), text)
  symlinkSync(version, at('..new'))
  renameSync(at('..new'), at('..data'))
}

function started(text: string) {
  const path = join(temporaryDirectory(), 'config.yml')
  swapLink(path, text)
  symlinkSync('..data/config.yml', path)
  const files = new ConfigFiles((...disk) => loadConfig([`--config.file=${path}`], {}, ...disk))
  const logged: string[] = []
  const log = (fields: object, message: string): number => logged.push(`${message} ${JSON.stringify(fields)}`)
  /** The cluster names of each configuration that was applied. */
  const applied: string[] = []
  const reloader = new Reloader(files, {
    logger: { info: log, warn: log, error: log } as unknown as Logger,
    warningsOf: ({ warnings }) => warnings,
    apply(loaded) {
      applied.push([...clustersOf(loaded).keys()].join())
      return Promise.resolve({ added: [], changed: [], removed: [], needsRestart: [] })
    },
  })
  const watch = async (polls: number): Promise<void> => {
    for (let n = 0; n < polls; n++) await reloader.watch()
  }
  return { path, reloader, applied, logged, watch }
}

describe('the watch', () => {
  it.each<[how: string, write: (path: string, text: string) => void]>([
    ['written in place', writeFileSync],
    ['mounted from a ConfigMap', swapLink],
    [
      'replaced by a rename',
      (path, text) => {
        writeFileSync(`${path}~`, text)
        renameSync(`${path}~`, path)
      },
    ],
  ])('reloads once for each change of a file that is %s', async (_, write) => {
    const { path, applied, watch } = started(fleet('a'))
    await watch(3)
    for (const text of [fleet('a', 'b'), fleet('a', 'b', 'c')]) {
      write(path, text)
      await watch(5)
    }
    expect(applied).toEqual(['a,b', 'a,b,c'])
  })

  it.each<[what: string, damage: (path: string) => void]>([
    ['empty', (path) => writeFileSync(path, '')],
    ['missing', (path) => rmSync(path)],
    ['cut after a cluster, which is valid', (path) => writeFileSync(path, fleet('a'))],
    ['cut inside a cluster', (path) => writeFileSync(path, fleet('a', 'b').slice(0, -9))],
  ])('ignores a file that is %s for a few seconds', async (_, damage) => {
    const { path, applied, logged, watch } = started(fleet('a', 'b'))
    damage(path)
    await watch(9)
    writeFileSync(path, fleet('a', 'b'))
    await watch(20)
    expect([applied, logged]).toEqual([[], []])
  })

  it('removes a cluster once the shorter file has stayed the same', async () => {
    const { path, applied, watch } = started(fleet('a', 'b'))
    writeFileSync(path, fleet('a'))
    await watch(11)
    expect(applied).toEqual(['a'])
  })

  it('waits while the file keeps changing', async () => {
    const { path, applied, watch } = started(fleet('a'))
    for (const name of ['b', 'c', 'd']) {
      writeFileSync(path, fleet('a', name))
      await watch(1)
    }
    await watch(1)
    expect(applied).toEqual(['a,d'])
  })

  it('logs an invalid file once, and reports success when the change is reverted', async () => {
    const { path, reloader, logged, watch } = started(fleet('a'))
    writeFileSync(path, `${fleet('a')}nonsense: 1\n`)
    await watch(20)
    expect([reloader.isSuccessful, logged.length]).toEqual([false, 1])
    writeFileSync(path, fleet('a'))
    await watch(2)
    expect(reloader.isSuccessful).toBe(true)
  })

  it('tries again when a secret arrives after the file that names it', async () => {
    const { path, reloader, applied, watch } = started(fleet('a'))
    const secret = join(dirname(path), 'password')
    writeFileSync(path, `${fleet('a', 'b')}    sasl: { enabled: true, username: u, password-file: ${secret} }\n`)
    await watch(5)
    expect([reloader.isSuccessful, applied]).toEqual([false, []])
    writeFileSync(secret, 'p')
    await watch(2)
    expect([reloader.isSuccessful, applied]).toEqual([true, ['a,b']])
  })
})

describe('a requested reload', () => {
  it.each<[why: string, before: string, after: string, said: string]>([
    ['an empty file would mean localhost:9092', single, '', 'is empty'],
    ['only the first comment has been written', single, '---\n# Kafka\n', 'is empty'],
    ['a fleet would become one cluster', fleet('a'), single, 'needs a restart'],
    ['one cluster would become a fleet', single, fleet('a'), 'needs a restart'],
  ])('is refused if %s', async (_, before, after, said) => {
    const { path, reloader, applied } = started(before)
    writeFileSync(path, after)
    expect(await reloader.reload('SIGHUP')).toEqual({ ok: false, text: expect.stringContaining(said) as string })
    expect([reloader.isSuccessful, applied]).toEqual([false, []])
  })

  it('is shared by requests that wait together', async () => {
    const { reloader, applied } = started(fleet('a'))
    await Promise.all(Array.from({ length: 100 }, () => reloader.reload('SIGHUP')))
    expect(applied).toEqual(['a'])
  })

  it('logs only the warnings that are new', async () => {
    const { path, reloader, logged } = started(`${single}verbosity: 1\n`)
    writeFileSync(path, `${single}verbosity: 1\ntopic: { workers: 1 }\n`)
    for (let n = 0; n < 2; n++) await reloader.reload('SIGHUP')
    expect(logged.filter((line) => line.includes('no effect'))).toEqual([expect.stringContaining('topic.workers')])
  })
})

it('a reload checks a new log path, but does not touch one in use, whose disk may hang', async () => {
  const directory = temporaryDirectory()
  const [old, added] = [join(directory, 'old.log'), join(directory, 'added.log')]
  const following = (...paths: readonly string[]): string => `${single}logs: { kafka: ${JSON.stringify(paths)} }\n`
  const { path, reloader } = started(following(old))
  mkdirSync(old)
  mkdirSync(added)
  expect((await reloader.reload('SIGHUP')).ok).toBe(true)
  swapLink(path, following(old, added))
  const { ok, text } = await reloader.reload('SIGHUP')
  expect([ok, text.includes('added.log'), text.includes('old.log')]).toEqual([false, true, false])
})
