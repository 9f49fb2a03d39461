import {
  appendFileSync as append,
  copyFileSync,
  existsSync,
  mkdirSync,
  readFileSync as read,
  renameSync,
  symlinkSync,
  truncateSync,
  utimesSync,
  writeFileSync as write,
} from 'node:fs'
import { afterEach, beforeEach, describe, expect, test } from 'vitest'
import type { FollowerOverrides } from '../../../../src/collect/logs/follow/create-follower.ts'
import type { LogFollower } from '../../../../src/collect/logs/follow/follower.ts'
import { localPositions, parsePositions, renderPositions } from '../../../../src/collect/logs/follow/positions.ts'
import { FaultyDisk } from './faulty-disk.ts'
import { FollowerScene } from './scene.ts'

let scene: FollowerScene
let log: string
let positions: string
let follower: LogFollower
let started: LogFollower[]

beforeEach(() => {
  started = []
  scene = new FollowerScene()
  log = scene.path('server.log')
  positions = scene.path('positions.json')
})

afterEach(async () => {
  for (const instance of started) await instance.close()
  scene.clean()
})

const none: ReadonlySet<number> = new Set()

function start(overrides: FollowerOverrides = {}, files = ['server.log']): void {
  follower = scene.follow({ positions, files }, overrides)
  started.push(follower)
}

/** Reads and then commits, as the logs source does. */
async function poll(): Promise<readonly string[]> {
  const lines = await scene.read(follower)
  await follower.committed(none)
  return lines
}

/** Starts following an empty log, and reads its first line. */
async function startWithFirstLine(files?: string[]): Promise<void> {
  write(log, '')
  start({}, files)
  await poll()
  append(log, `${'first '.repeat(50)}\n`)
  scene.now += 1_000
  await poll()
}

describe('a restart', () => {
  test('reads what was written meanwhile', async () => {
    await startWithFirstLine()
    await follower.close()
    append(log, '2\n')
    start()
    expect(await poll()).toEqual(['2'])
  })

  test('after a kill rereads only what followed the last write of the positions', async () => {
    await startWithFirstLine()
    append(log, '2\n')
    await poll()
    // Simulate a kill by not closing. The position after `2` has not been written yet.
    start()
    expect(await poll()).toEqual(['2'])
  })

  test('resumes at the highest offset if an earlier release saved one for each of two paths', async () => {
    await startWithFirstLine()
    await follower.close()
    const written = JSON.parse(read(positions, 'utf8')) as { paths: { current: object }[] }
    const [path] = written.paths
    const behind = { ...path, path: scene.path('a.log'), current: { ...path?.current, offset: 0 } }
    write(positions, JSON.stringify({ ...written, paths: [behind, path] }))
    append(log, '2\n')
    start()
    expect(await poll()).toEqual(['2'])
  })

  test('does not mistake a manual copy of the log for a rotation', async () => {
    await startWithFirstLine()
    await follower.close()
    copyFileSync(log, `${log}.bak`)
    append(log, 'new\n')
    start()
    expect(await poll()).toEqual(['new'])
    expect(scene.file(follower)?.truncations).toBe(0)
  })

  test.each([
    ['its numbered name', 'server.log.1'],
    ['its dated name', 'server.log.2024-02-23-07'],
    ['a name with the date before its end', 'server-2024-02-23.log'],
  ])('finds a rotated file under %s', async (_, name) => {
    await startWithFirstLine()
    await follower.close()
    append(log, '2\n')
    renameSync(log, scene.path(name))
    write(log, '3\n')
    start()
    expect(await poll()).toEqual(['2', '3'])
    expect(scene.warnings).toEqual([])
    expect(scene.file(follower)?.rotations).toBe(1)
  })

  test('finds the files rotated meanwhile, but not older ones', async () => {
    write(`${log}.0`, 'an archive\n')
    utimesSync(`${log}.0`, 1e9, 1e9)
    await startWithFirstLine(['server.log*'])
    await follower.close()
    for (const next of [2, 3, 4]) {
      renameSync(log, `${log}.${next}`)
      write(log, `${next}\n`)
    }
    start({}, ['server.log*'])
    expect(await poll()).toEqual(['2', '3', '4'])
    expect(await poll()).toEqual([])
  })

  test('finds a renamed file that has no successor yet, even through a glob', async () => {
    await startWithFirstLine(['server.log*'])
    await follower.close()
    append(log, '2\n')
    renameSync(log, `${log}.1`)
    start({}, ['server.log*'])
    expect(await poll()).toEqual(['2'])
    write(log, '3\n')
    scene.now += 300
    expect(await poll()).toEqual(['3'])
  })

  test('resumes a rotated file that was not finished', async () => {
    await startWithFirstLine()
    renameSync(log, `${log}.1`)
    write(log, '2\n')
    scene.now += 1_000
    expect(await poll()).toEqual(['2'])
    await follower.close()
    append(`${log}.1`, '3\n')
    append(log, '4\n')
    start()
    expect(await poll()).toEqual(['3', '4'])
  })

  test('reports how many bytes are lost if a rotated file is gone', async () => {
    await startWithFirstLine()
    append(log, 'not read\n')
    await follower.read(0, new AbortController().signal, scene.sink)
    await follower.committed(none)
    scene.now += 1_000
    await follower.close()
    mkdirSync(scene.path('elsewhere'))
    renameSync(log, scene.path('elsewhere/server.log'))
    write(log, '2\n')
    start()
    expect(await poll()).toEqual(['2'])
    await poll()
    await poll()
    expect(scene.warnings).toEqual(['a log file was truncated or removed before it was read to its end: 9'])
  })

  test('after a copytruncate reads the rest in the copy', async () => {
    await startWithFirstLine()
    await follower.close()
    append(log, '2\n')
    copyFileSync(log, `${log}.1`)
    truncateSync(log)
    append(log, '3\n')
    start()
    expect(await poll()).toEqual(['2', '3'])
    expect(scene.file(follower)?.truncations).toBe(1)
  })

  test('reads a file created meanwhile from its beginning, and an older unknown file from its end', async () => {
    write(scene.path('a.log'), 'old\n')
    await startWithFirstLine()
    await follower.close()
    write(scene.path('b.log'), 'new\n')
    const disk = new FaultyDisk()
    disk.births.set(scene.path('a.log'), 1e12)
    start({ disk }, ['*.log'])
    expect(await poll()).toEqual(['new'])
  })

  test('keeps the positions of a directory that is temporarily missing', async () => {
    mkdirSync(scene.path('mounted'))
    const file = scene.path('mounted/server.log')
    write(file, 'old\n')
    start({}, ['mounted/*.log'])
    await poll()
    append(file, '1\n')
    await poll()
    await follower.close()
    renameSync(scene.path('mounted'), scene.path('unmounted'))
    start({}, ['mounted/*.log'])
    await poll()
    await follower.close()
    renameSync(scene.path('unmounted'), scene.path('mounted'))
    append(file, '2\n')
    start({}, ['mounted/*.log'])
    expect(await poll()).toEqual(['2'])
  })

  test('rereads a line that the parser was still holding', async () => {
    await startWithFirstLine()
    append(log, '2\nwaits\n')
    await scene.read(follower)
    scene.now += 1_000
    await follower.committed(new Set([1]))
    start()
    expect(await poll()).toEqual(['waits'])
  })

  test('rereads an incomplete line, and keeps dropping the rest of an overlong one', async () => {
    await startWithFirstLine()
    append(log, 'hal')
    await poll()
    await follower.close()
    append(log, `f\n${'x'.repeat(100_000)}`)
    start()
    expect((await poll()).map((line) => line.length)).toEqual([4, 65_536])
    await follower.close()
    append(log, 'the rest\nnext\n')
    start()
    expect(await poll()).toEqual(['next'])
  })
})

describe('the positions file', () => {
  test('is written at most once a second, and once at the end', async () => {
    const written: number[] = []
    const positionDisk = {
      ...localPositions,
      replace: async (path: string, text: string) => {
        written.push(scene.now)
        await localPositions.replace(path, text)
      },
    }
    write(log, '')
    const from = scene.now
    start({ positionDisk })
    await poll()
    for (let i = 0; i < 30; i++) {
      append(log, `${i}\n`)
      await poll()
      scene.now += 100
    }
    expect(written.map((at) => at - from)).toEqual([0, 1_000, 2_000])
    await follower.close()
    expect(written).toHaveLength(4)
    start({ positionDisk })
    expect(await poll()).toEqual([])
    scene.now += 1_000
    await poll()
    await poll()
    expect(written.length).toBeLessThanOrEqual(6)
  })

  test.each([250, 490, 500, 750])('is never more than a second behind, with a poll every %i ms', async (everyMs) => {
    write(log, '')
    start()
    await poll()
    const givenAt: number[] = []
    for (let n = 0; n < 20; n++) {
      scene.now += everyMs
      append(log, 'x\n')
      await poll()
      givenAt.push(scene.now)
      const { paths } = parsePositions(read(positions, 'utf8'))
      const taken = (paths[0]?.current?.offset ?? 0) / 2
      // If the process were killed just before the next poll, no unsaved line would be older than a second.
      for (const at of givenAt.slice(taken)) expect(scene.now + everyMs - at).toBeLessThanOrEqual(1_000)
    }
  })

  test('can be read back at its maximum size', () => {
    const place = {
      ...{ dev: '1', ino: '1', headBytes: 256, head: 'a'.repeat(64), size: 1e15, offset: 1e15, isInCutLine: false },
      ...{ mtimeMs: 1_700_000_000_000.123, birthMs: 1_700_000_000_000.123 },
    }
    // The maximum number of files per path, and of paths.
    const rotated = Array.from({ length: 34 }, () => place)
    const paths = Array.from({ length: 2_001 }, (_, n) => {
      return { path: `/${n}`.padEnd(1_000, 'x'), pattern: '/*', current: place, rotated }
    })
    const text = renderPositions({ writtenMs: 1, paths })
    expect(text.length).toBeLessThan(32 * 1024 * 1024)
    const parsed = parsePositions(text)
    expect(parsed.paths).toHaveLength(2_000)
    expect(parsed.paths.at(-1)?.path).toBe(paths.at(-1)?.path)
  })

  test('excludes lines that were not committed', async () => {
    await startWithFirstLine()
    append(log, '2\n')
    await scene.read(follower)
    await follower.close()
    start()
    expect(await poll()).toEqual(['2'])
  })

  test.each([
    ['nothing', ''],
    ['garbage', '\0\0\0\0'],
    ['a future version', '{"version":2,"writtenMs":0,"paths":[]}'],
    ['a negative offset', '{"version":1,"writtenMs":0,"paths":[{"path":"a","pattern":"a","rotated":[{"offset":-1}]}]}'],
    ['33 MiB', `"${'x'.repeat(33 * 1024 * 1024)}"`],
    ['deep nesting', '['.repeat(100_000)],
  ])('containing %s is ignored, with one warning', async (_, text) => {
    write(positions, text)
    write(log, 'old\n')
    start()
    expect(await poll()).toEqual([])
    append(log, '1\n')
    expect(await poll()).toEqual(['1'])
    expect(scene.warnings).toEqual(['the positions file cannot be read: logs are followed as on the first start'])
    await follower.close()
    expect(parsePositions(read(positions, 'utf8')).paths).toHaveLength(1)
  })

  test('of an earlier release is read, although it has an `owner`', async () => {
    await startWithFirstLine()
    await follower.close()
    const owner = { id: '00000000-0000-4000-8000-000000000000', sinceMs: 1 }
    write(positions, JSON.stringify({ owner, ...(JSON.parse(read(positions, 'utf8')) as object) }))
    append(log, '2\n')
    start()
    expect(await poll()).toEqual(['2'])
    expect(scene.warnings).toEqual([])
  })

  test("of an earlier release is read if only a symlink's entry has the current file", async () => {
    symlinkSync('server.log', scene.path('link.log'))
    await startWithFirstLine(['server.log', 'link.log'])
    renameSync(log, `${log}.1`)
    write(log, '2\n')
    scene.now += 1_000
    expect(await poll()).toEqual(['2'])
    await follower.close()
    const saved = parsePositions(read(positions, 'utf8'))
    const paths = saved.paths.map((path) => ({
      ...path,
      since: undefined,
      ...(path.path === log && { current: undefined }),
    }))
    write(positions, renderPositions({ ...saved, paths }))
    append(`${log}.1`, '3\n')
    append(log, '4\n')
    start({}, ['server.log', 'link.log'])
    expect(await poll()).toEqual(['3', '4'])
  })

  test('that cannot be written is reported once, and retried', async () => {
    let isFull = true
    const positionDisk = {
      ...localPositions,
      replace: (path: string, text: string) =>
        isFull ? Promise.reject(new Error('ENOSPC: no space left')) : localPositions.replace(path, text),
    }
    write(log, '')
    start({ positionDisk })
    await poll()
    for (let i = 0; i < 3; i++) {
      append(log, `${i}\n`)
      scene.now += 1_000
      expect(await poll()).toEqual([String(i)])
    }
    expect(scene.failures).toEqual(['positions.json closed'])
    expect(existsSync(positions)).toBe(false)
    isFull = false
    scene.now += 1_000
    await poll()
    expect(existsSync(positions)).toBe(true)
  })
})
