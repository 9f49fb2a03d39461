import {
  mkdirSync,
  renameSync,
  symlinkSync,
  unlinkSync,
  appendFileSync as append,
  writeFileSync as write,
} from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import { afterEach, beforeEach, describe, expect, test } from 'vitest'
import type { LogFollower } from '../../../../src/collect/logs/follow/follower.ts'
import { slowDisk } from './disks.ts'
import { FaultyDisk } from './faulty-disk.ts'
import { nextFileTick } from './file-clock.ts'
import { FollowerScene } from './scene.ts'

let scene: FollowerScene
let log: string
let positions: string
let follower: LogFollower

beforeEach(() => {
  scene = new FollowerScene()
  log = scene.path('server.log')
  positions = scene.path('positions.json')
})

afterEach(async () => {
  await follower.close()
  scene.clean()
})

async function polls(times: number): Promise<readonly string[]> {
  const lines: string[] = []
  for (let i = 0; i < times; i++) {
    scene.now += 1_000
    lines.push(...(await scene.read(follower)))
    await follower.committed(new Set())
  }
  return lines
}

async function stop(): Promise<void> {
  await follower.committed(new Set())
  await follower.close()
}

/** Creates rotated files, each with a later creation time than the one before. */
async function archives(count: number): Promise<readonly string[]> {
  const lines: string[] = []
  for (let i = 1; i <= count; i++) {
    await nextFileTick()
    lines.push(`archive ${i}`)
    write(`${log}.${String(i).padStart(3, '0')}`, `archive ${i}\n`)
  }
  await nextFileTick()
  return lines
}

describe('files rotated while the exporter was down are read once, however long the path is missing', () => {
  test.each([
    ['the previous file still exists', false],
    ['the previous file was deleted', true],
  ])('%s', async (_, isDeleted) => {
    write(log, '')
    follower = scene.follow({ positions })
    await polls(2)
    append(log, 'first\n')
    expect(await polls(2)).toEqual(['first'])
    await stop()
    await nextFileTick()
    if (isDeleted) unlinkSync(log)
    else renameSync(log, `${log}.000`)
    const lines = await archives(60)
    follower = scene.follow({ positions })
    expect(await polls(20)).toEqual(lines)
    scene.now += 70 * 60_000
    expect(await polls(5)).toEqual([])
    await stop()
    follower = scene.follow({ positions })
    expect(await polls(20)).toEqual([])
    write(log, 'new\n')
    expect(await polls(20)).toEqual(['new'])
    expect(scene.warnings).toEqual([])
  })
})

describe('old rotated files of a missing path are not read', () => {
  test('if the clock is corrected before the log appears', async () => {
    await archives(5)
    let behind = 3_600_000
    follower = scene.follow({ clock: () => ({ mono: scene.now, wall: Date.now() - behind }) })
    await polls(3)
    behind = 0
    await polls(3)
    await nextFileTick()
    write(log, 'new\n')
    expect(await polls(6)).toEqual(['new'])
  })

  test("if a glob's log was deleted during a restart", async () => {
    await archives(30)
    write(log, 'x\n')
    follower = scene.follow({ files: ['server.log*'], positions })
    await polls(3)
    await stop()
    unlinkSync(log)
    follower = scene.follow({ files: ['server.log*'], positions })
    expect(await polls(120)).toEqual([])
    scene.now += 70 * 60_000
    expect(await polls(60)).toEqual([])
  })

  test("if a glob's log is deleted while it is followed", async () => {
    await archives(30)
    write(log, 'x\n')
    follower = scene.follow({ files: ['server.log*'] })
    await polls(3)
    unlinkSync(log)
    expect(await polls(60)).toEqual([])
    scene.now += 70 * 60_000
    expect(await polls(60)).toEqual([])
  })
})

test('a followed path is not mistaken for a rotation of another path', async () => {
  const other = scene.path('server-1.log')
  const files = ['server-1.log', 'server.log']
  write(log, '')
  await nextFileTick()
  write(other, '')
  follower = scene.follow({ files, positions })
  await polls(1)
  append(log, 'a1\n')
  append(other, 'b1\n')
  await polls(2)
  await stop()
  await nextFileTick()
  append(other, 'b2\n')
  renameSync(log, `${log}.1`)
  await nextFileTick()
  write(log, 'a2\n')
  follower = scene.follow({ files, positions })
  const got = [...(await polls(5))]
  scene.now += 70 * 60_000
  got.push(...(await polls(5)))
  append(other, 'b3\n')
  got.push(...(await polls(5)))
  expect(got.sort()).toEqual(['a2', 'b2', 'b3'])
  expect(follower.files().map(({ rotations }) => rotations)).toEqual([0, 1])
})

test('a directory listing that outlasts a poll does not count as a hung disk', async () => {
  for (let i = 0; i < 300; i++) write(`${log}.${i}`, '')
  await nextFileTick()
  write(log, '')
  const { disk, slowDown } = slowDisk()
  follower = scene.follow({}, { disk })
  await polls(1)
  append(log, 'a\n')
  expect(await polls(1)).toEqual(['a'])
  slowDown()
  renameSync(log, `${log}.300`)
  await nextFileTick()
  write(log, 'b\n')
  for (let i = 0; i < 300 && !scene.text.includes('b'); i++) {
    await follower.read(1024 * 1024, AbortSignal.timeout(150), scene.sink)
    expect(scene.file(follower)?.up).toBe(true)
    await sleep(20)
  }
  expect(scene.text).toBe('a\nb\n')
  expect(scene.failures).toEqual([])
})

test('a volume that is mounted after the exporter started', async () => {
  const directory = scene.path('volume')
  mkdirSync(directory)
  log = `${directory}/server.log`
  write(log, 'a1\n')
  follower = scene.follow({ files: ['volume/server.log'], positions })
  await polls(2)
  await stop()
  append(log, 'a2\n')
  await nextFileTick()
  renameSync(log, `${log}.1`)
  write(log, 'b1\n')
  const disk = new FaultyDisk()
  disk.fail('stat', 'server.log', 'ENOENT')
  disk.fail('stat', 'volume', 'ENOENT')
  disk.fail('list', 'volume', 'ENOENT')
  follower = scene.follow({ files: ['volume/server.log'], positions }, { disk })
  expect(await polls(10)).toEqual([])
  disk.heal()
  expect(await polls(5)).toEqual(['a2', 'b1'])
})

test('a symlink to a dated log does not count as a rotation after a restart', async () => {
  const [before, now] = [`${log}.2024-02-23-07`, `${log}.2024-02-23-08`]
  write(before, '')
  symlinkSync(before, log)
  follower = scene.follow({ positions })
  await polls(1)
  append(before, '1\n')
  await polls(1)
  await nextFileTick()
  write(now, '2\n')
  unlinkSync(log)
  symlinkSync(now, log)
  expect(await polls(1)).toEqual(['2'])
  await stop()
  follower = scene.follow({ positions })
  expect(await polls(6)).toEqual([])
  append(now, '3\n')
  expect(await polls(3)).toEqual(['3'])
  expect(scene.file(follower)?.rotations).toBe(0)
})

test('vanished paths do not cause a stat of every file in a large directory', async () => {
  for (let i = 0; i < 50; i++) write(scene.path(`server-${i}.log`), '')
  for (let i = 0; i < 300; i++) write(scene.path(`other ${i}`), '')
  follower = scene.follow({ files: ['server-*.log'], positions })
  await polls(2)
  await stop()
  for (let i = 1; i < 50; i++) unlinkSync(scene.path(`server-${i}.log`))
  const disk = new FaultyDisk()
  follower = scene.follow({ files: ['server-*.log'], positions }, { disk })
  await polls(4)
  expect(disk.calls.length).toBeLessThan(2_000)
})
