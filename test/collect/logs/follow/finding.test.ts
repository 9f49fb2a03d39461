import {
  appendFileSync as append,
  linkSync,
  mkdirSync,
  renameSync,
  symlinkSync,
  unlinkSync,
  writeFileSync as write,
} from 'node:fs'
import { afterEach, beforeEach, describe, expect, test } from 'vitest'
import type { LogFollower } from '../../../../src/collect/logs/follow/follower.ts'
import type { Failure } from '../../../../src/model/helpers/result.ts'
import { FaultyDisk } from './faulty-disk.ts'
import { nextFileTick } from './file-clock.ts'
import { FollowerScene } from './scene.ts'

let scene: FollowerScene
let log: string
let follower: LogFollower

beforeEach(() => {
  scene = new FollowerScene()
  log = scene.path('server.log')
})

afterEach(async () => {
  await follower.close()
  scene.clean()
})

describe('a path', () => {
  test('that is missing at first is read from its beginning when it appears', async () => {
    follower = scene.follow()
    expect(await scene.read(follower)).toEqual([])
    expect(scene.file(follower)?.up).toBe(false)
    write(log, '1\n')
    expect(await scene.read(follower)).toEqual(['1'])
    expect(scene.file(follower)?.up).toBe(true)
    expect(scene.failures).toEqual(['server.log refused'])
  })

  test('in a directory that appears later', async () => {
    follower = scene.follow({ files: ['later/server.log', 'later/*/zookeeper.log'] })
    await scene.read(follower)
    mkdirSync(scene.path('later/a'), { recursive: true })
    write(scene.path('later/server.log'), '1\n')
    write(scene.path('later/a/zookeeper.log'), '2\n')
    scene.now += 5_000
    expect((await scene.read(follower)).toSorted()).toEqual(['1', '2'])
  })

  test.each(['server.log.1.gz', 'server.zip'])('of a compressed file is down, and reported once: %s', async (name) => {
    const disk = new FaultyDisk()
    write(scene.path(name), '1\n')
    const reasons: string[] = []
    const events = { failed: (_: string, { detail }: Failure) => void reasons.push(detail), warn: () => undefined }
    follower = scene.follow({ files: [name], fromStart: true, events }, { disk })
    for (let i = 0; i < 3; i++) expect(await scene.read(follower)).toEqual([])
    expect(scene.file(follower, name)).toMatchObject({ up: false, bytes: 0, lagBytes: 0 })
    expect(reasons).toEqual([`${scene.path(name)} is compressed: follow the file that is being written`])
    expect(disk.calls).not.toContain('open')
  })

  test('whose first file was rotated before any poll saw it', async () => {
    follower = scene.follow()
    await scene.read(follower)
    write(log, '1\n')
    renameSync(log, `${log}.1`)
    write(log, '2\n')
    expect(await scene.read(follower)).toEqual(['1', '2'])
  })

  test('that vanishes is down after a while, and its file is closed', async () => {
    const disk = new FaultyDisk()
    write(log, '')
    follower = scene.follow({}, { disk })
    await scene.read(follower)
    append(log, '1\n')
    unlinkSync(log)
    expect(await scene.read(follower)).toEqual(['1'])
    expect(scene.file(follower)?.up).toBe(true)
    for (let i = 0; i < 30; i++) {
      scene.now += 1_000
      await scene.read(follower)
    }
    expect(scene.file(follower)).toMatchObject({ up: false, bytes: 2 })
    expect(disk.opened).toBe(0)
    expect(scene.failures).toEqual(['server.log refused'])
    write(log, '2\n')
    expect(await scene.read(follower)).toEqual(['2'])
    expect(scene.file(follower)?.up).toBe(true)
  })

  test('that is a directory is reported and not opened', async () => {
    mkdirSync(log)
    follower = scene.follow()
    await scene.read(follower)
    expect(scene.failures).toEqual(['server.log closed'])
    expect(scene.file(follower)?.up).toBe(false)
  })
})

describe('symbolic links', () => {
  test('after a switch, the old target is read to its end before the new one', async () => {
    write(scene.path('a'), '')
    write(scene.path('b'), '2\n')
    symlinkSync('a', log)
    follower = scene.follow()
    await scene.read(follower)
    append(scene.path('a'), '1\n')
    unlinkSync(log)
    symlinkSync('b', log)
    expect(await scene.read(follower)).toEqual(['1', '2'])
    expect(scene.file(follower)?.rotations).toBe(1)
  })

  test('a switch back does not reread the old target', async () => {
    write(scene.path('a'), 'a1\n')
    write(scene.path('b'), 'b1\n')
    symlinkSync('a', log)
    follower = scene.follow({ fromStart: true })
    expect(await scene.read(follower)).toEqual(['a1'])
    for (const [target, lines] of [
      ['b', ['b1']],
      ['a', []],
      ['b', []],
    ] as const) {
      unlinkSync(log)
      symlinkSync(target, log)
      expect(await scene.read(follower)).toEqual(lines)
    }
    append(scene.path('b'), 'b2\n')
    expect(await scene.read(follower)).toEqual(['b2'])
  })

  test('a file with two names is read once', async () => {
    write(log, '1\n')
    symlinkSync('server.log', scene.path('current.log'))
    linkSync(log, scene.path('linked.log'))
    follower = scene.follow({ files: ['*.log', 'server.log'], fromStart: true })
    expect(await scene.read(follower)).toEqual(['1'])
    append(log, '2\n')
    expect(await scene.read(follower)).toEqual(['2'])
    expect(follower.files().map(({ up }) => up)).toEqual([true, true, true])
  })
})

describe('globs', () => {
  test('treat rotated files as part of their log, even if they match', async () => {
    write(`${log}.2024-02-23-06`, 'an archive\n')
    write(`${log}.2.gz`, 'packed\n')
    await nextFileTick()
    write(log, '')
    follower = scene.follow({ files: ['server.log*'] })
    await scene.read(follower)
    append(log, '1\n')
    renameSync(log, `${log}.2024-02-23-07`)
    append(`${log}.2024-02-23-07`, '2\n')
    expect(await scene.read(follower)).toEqual(['1', '2'])
    write(log, '3\n')
    expect(await scene.read(follower)).toEqual(['3'])
    scene.now += 10_000
    expect(await scene.read(follower)).toEqual([])
    expect(follower.files().map(({ path }) => path)).toEqual([log])
  })

  test('follow rotated files directly if their log does not exist', async () => {
    write(`${log}.2024-02-23-06`, 'old\n')
    follower = scene.follow({ files: ['server.log*'] })
    expect(await scene.read(follower)).toEqual([])
    append(`${log}.2024-02-23-06`, 'new\n')
    expect(await scene.read(follower)).toEqual(['new'])
    write(`${log}.2024-02-23-07`, 'newer\n')
    scene.now += 5_000
    expect(await scene.read(follower)).toEqual(['newer'])
  })

  test('are rescanned every five seconds, or less often if a scan is slow', async () => {
    write(log, '')
    const counted = async (pattern: string, tookMs: number): Promise<number> => {
      const disk = new FaultyDisk()
      let finds = 0
      disk.find = () => {
        finds += 1
        scene.now += tookMs
        return Promise.resolve([log])
      }
      follower = scene.follow({ files: [pattern] }, { disk })
      for (const end = scene.now + 60_000; scene.now < end; scene.now += 500) await scene.read(follower)
      return finds
    }
    expect(await counted('*.log', 0)).toBe(12)
    await follower.close()
    expect(await counted('*/*.log', 2_000)).toBe(3)
  })

  test('are rescanned within minutes after a scan that hung', async () => {
    const disk = new FaultyDisk()
    const find = disk.find.bind(disk)
    disk.find = (...of) => {
      disk.find = find
      scene.now += 10 * 60_000
      return find(...of)
    }
    follower = scene.follow({ files: ['*.log'] }, { disk })
    await scene.read(follower)
    write(log, '1\n')
    scene.now += 5 * 60_000
    expect([...(await scene.read(follower)), ...(await scene.read(follower))]).toEqual(['1'])
  })

  test('that match nothing warn once, until they match again', async () => {
    follower = scene.follow({ files: ['*.log', '[1].log'] })
    const poll = async (): Promise<void> => {
      scene.now += 5_000
      await scene.read(follower)
    }
    await poll()
    await poll()
    expect(scene.warnings).toEqual(['no log file matches (yet)', 'no log file matches (yet)'])
    write(log, '')
    await poll()
    unlinkSync(log)
    await poll()
    await poll()
    expect(scene.warnings).toHaveLength(3)
  })

  test('never match the positions file', async () => {
    write(log, '')
    write(scene.path('positions.json.tmp'), 'left by a kill\n')
    follower = scene.follow({ files: ['*'], fromStart: true, positions: scene.path('positions.json') })
    for (let i = 0; i < 3; i++) {
      append(log, `${i}\n`)
      expect(await scene.read(follower)).toEqual([String(i)])
      await follower.committed(new Set())
      scene.now += 5_000
    }
    expect(follower.files().map(({ path }) => path)).toEqual([log])
  })

  test('do not reread a renamed file that they match under its new name', async () => {
    write(log, '')
    follower = scene.follow({ files: ['*'] })
    await scene.read(follower)
    append(log, '1\n')
    renameSync(log, scene.path('before'))
    write(log, '2\n')
    expect((await scene.read(follower)).toSorted()).toEqual(['1', '2'])
    scene.now += 5_000
    append(scene.path('before'), '3\n')
    expect(await scene.read(follower)).toEqual(['3'])
    scene.now += 2 * 60 * 60_000
    await scene.read(follower)
    append(scene.path('before'), '4\n')
    expect(await scene.read(follower)).toEqual(['4'])
  })

  test('read new files from their beginning, and files present at the first start from their end', async () => {
    write(scene.path('a-1.log'), 'old\n')
    follower = scene.follow({ files: ['a-*.log'] })
    expect(await scene.read(follower)).toEqual([])
    write(scene.path('a-2.log'), 'new\n')
    scene.now += 5_000
    expect(await scene.read(follower)).toEqual(['new'])
    unlinkSync(scene.path('a-1.log'))
    for (let i = 0; i < 30; i++) {
      scene.now += 1_000
      await scene.read(follower)
    }
    expect(follower.files().map(({ path }) => path)).toEqual([scene.path('a-2.log')])
  })

  test('are literal paths if a file with that name exists', async () => {
    write(scene.path('[1].log'), 'a\n')
    follower = scene.follow({ files: ['[1].log'], fromStart: true })
    expect(await scene.read(follower)).toEqual(['a'])
  })
})
