import {
  mkdirSync,
  rmdirSync,
  renameSync,
  unlinkSync,
  copyFileSync,
  truncateSync,
  statSync,
  appendFileSync as append,
  writeFileSync as write,
} from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import { afterEach, beforeEach, expect, test } from 'vitest'
import { localDisk, type Disk } from '../../../../src/collect/logs/follow/disk.ts'
import { localPositions } from '../../../../src/collect/logs/follow/positions.ts'
import type { LogFollower } from '../../../../src/collect/logs/follow/follower.ts'
import { withoutBirthTimes, slowDisk, withStats } from './disks.ts'
import { nextFileTick } from './file-clock.ts'
import { FollowerScene } from './scene.ts'

let scene: FollowerScene, log: string, positions: string, follower: LogFollower
beforeEach(() => {
  scene = new FollowerScene()
  log = scene.path('server.log')
  positions = scene.path('positions.json')
})
afterEach(async () => {
  await follower.close()
  scene.clean()
})
async function polls(times: number, ms = 0): Promise<readonly string[]> {
  const lines: string[] = []
  for (let i = 0; i < times; i++) {
    scene.now += 1_000
    lines.push(...(await scene.read(follower)))
    await follower.committed(new Set())
    if (ms) await sleep(ms)
  }
  return lines
}
async function stop() {
  await follower.committed(new Set())
  await follower.close()
}
test('while a log is missing and nothing changes, there are no position writes and no directory listings', async () => {
  let writes = 0,
    lists = 0
  const disk: Disk = {
    ...localDisk,
    list: (directory) => {
      lists++
      return localDisk.list(directory)
    },
  }
  const positionDisk = {
    ...localPositions,
    replace: (path: string, text: string) => {
      writes++
      return localPositions.replace(path, text)
    },
  }
  const other = scene.path('other.log')
  write(other, '')
  follower = scene.follow({ files: ['server.log', 'other.log'], positions }, { disk, positionDisk })
  await polls(10, 8)
  writes = lists = 0
  await polls(20, 8)
  const quiet = [writes, lists]
  append(other, 'one line\n')
  await polls(10, 8)
  writes = lists = 0
  await polls(40, 8)
  expect({ quiet, writes, lists }).toEqual({ quiet: [0, 0], writes: 0, lists: 0 })
})

test('files rotated while their volume was unmounted are read once it is back', async () => {
  const volume = scene.path('volume'),
    away = scene.path('away')
  mkdirSync(volume)
  log = `${volume}/server.log`
  write(log, '')
  follower = scene.follow({ files: ['volume/server.log'] })
  await polls(2)
  append(log, 'a1\n')
  expect(await polls(2)).toEqual(['a1'])
  renameSync(volume, away)
  mkdirSync(volume)
  const got = [...(await polls(4, 10))]
  await nextFileTick()
  append(`${away}/server.log`, 'a2\n')
  renameSync(`${away}/server.log`, `${away}/server.log.1`)
  await nextFileTick()
  write(`${away}/server.log`, 'b\n')
  await nextFileTick()
  renameSync(`${away}/server.log`, `${away}/server.log.2`)
  await nextFileTick()
  write(`${away}/server.log`, 'c\n')
  await nextFileTick()
  got.push(...(await polls(6, 10)))
  rmdirSync(volume)
  renameSync(away, volume)
  got.push(...(await polls(10, 10)))
  expect(got).toEqual(['a2', 'b', 'c'])
})

const bornEarlier = (ino: string): Disk =>
  withStats((stat) => (stat.ino === ino ? { ...stat, birthMs: stat.birthMs - 86_400_000 } : stat))

test('the rest of a renamed file is read after a restart, although the path was missing for a while', async () => {
  mkdirSync(scene.path('state'))
  positions = scene.path('state/positions.json')
  write(log, '')
  const ino = String(statSync(log).ino)
  const disk = bornEarlier(ino)
  follower = scene.follow({ positions }, { disk })
  await polls(2)
  const expected: string[] = []
  for (let i = 0; i < 2000; i++) expected.push(`line ${i}`)
  append(log, expected.join('\n') + '\n')
  const step = async (times: number) => {
    for (let i = 0; i < times; i++) {
      scene.now += 1000
      await follower.read(500, new AbortController().signal, scene.sink)
      await follower.committed(new Set())
      await sleep(8)
    }
  }
  await step(2)
  renameSync(log, `${log}.1`)
  await nextFileTick()
  await step(15)
  await stop()
  follower = scene.follow({ positions }, { disk })
  await polls(20, 5)
  const lag = scene.file(follower)?.lagBytes
  const before = scene.text.split('\n').length - 1
  expect({ before, lag, warnings: scene.warnings }).toEqual({ before: 2000, lag: 0, warnings: [] })
})

test('rotated files that take many polls are read once, although the directory keeps changing', async () => {
  write(log, '')
  follower = scene.follow({ positions })
  await polls(2)
  await stop()
  await nextFileTick()
  unlinkSync(log)
  for (let i = 0; i < 60; i++) {
    await nextFileTick()
    write(`${log}.${String(i).padStart(3, '0')}`, `archive ${i}\n` + 'x\n'.repeat(1000))
  }
  await nextFileTick()
  follower = scene.follow({})
  await follower.close()
  follower = scene.follow({ positions })
  let seed = 7
  for (let i = 0; i < 200; i++) {
    scene.now += 1000
    seed = (seed * 1103515245 + 12345) % 2147483648
    if ((seed >>> 8) / 8388608 < 0.3) write(scene.path(`u${i}`), '')
    await follower.read(4_000, new AbortController().signal, scene.sink)
    await sleep(3)
  }
  expect(scene.text.split('\n').filter((line) => line.startsWith('archive')).length).toBe(60)
})

test('a copytruncate copy that was fully read is not read again when the log is deleted', async () => {
  write(log, '')
  follower = scene.follow({})
  await polls(2)
  append(log, 'a\n'.repeat(100))
  await polls(2)
  await nextFileTick()
  copyFileSync(log, `${log}.1`)
  truncateSync(log, 0)
  const same = statSync(log).mtimeMs === statSync(`${log}.1`).mtimeMs
  expect(await polls(3)).toEqual([])
  unlinkSync(log)
  expect({ same, got: (await polls(6)).length }).toEqual({ same, got: 0 })
})

test('without creation times, a log that appeared while the exporter was down is read from its beginning', async () => {
  follower = scene.follow({ positions }, { disk: withoutBirthTimes() })
  await polls(5, 5)
  await stop()
  await nextFileTick()
  write(log, 'new\n')
  follower = scene.follow({ positions }, { disk: withoutBirthTimes() })
  expect(await polls(5)).toEqual(['new'])
})

test('copytruncate works if the directory listing outlasts a poll', async () => {
  for (let i = 0; i < 300; i++) write(`${log}.${i}`, '')
  await nextFileTick()
  write(log, '')
  const { disk, slowDown } = slowDisk()
  follower = scene.follow({}, { disk })
  await polls(1)
  append(log, 'a\n'.repeat(100))
  await polls(1)
  scene.text = ''
  slowDown()
  copyFileSync(log, `${log}.300`)
  truncateSync(log, 0)
  append(log, 'b\n')
  for (let i = 0; i < 300 && !scene.text.includes('b'); i++) {
    scene.now += 1000
    await follower.read(1024 * 1024, AbortSignal.timeout(150), scene.sink)
    await sleep(20)
  }
  expect(scene.text).toBe('b\n')
})

test('old rotated files of a missing log are not read when the clock is set back', async () => {
  write(`${log}.1`, 'archive\n')
  await nextFileTick()
  let behind = 0
  follower = scene.follow({ clock: () => ({ mono: scene.now, wall: Date.now() - behind }) })
  await polls(4)
  behind = 3_600_000
  await polls(3)
  write(scene.path('unrelated'), '')
  expect(await polls(6)).toEqual([])
})

test('hundreds of rotated files are read once across a restart, although the directory keeps changing', async () => {
  const other = scene.path('other.log')
  write(other, '')
  write(log, '')
  const files = ['server.log', 'other.log']
  follower = scene.follow({ files, positions })
  await polls(2)
  await stop()
  await nextFileTick()
  unlinkSync(log)
  for (let i = 0; i < 300; i++) {
    await nextFileTick()
    write(`${log}.${String(i).padStart(3, '0')}`, `archive ${i}\n`)
  }
  await nextFileTick()
  follower = scene.follow({ files, positions })
  const run = async (times: number) => {
    let count = 0
    for (let i = 0; i < times; i++) {
      append(other, 'x\n')
      count += (await polls(1, 6)).filter((line) => line.startsWith('archive')).length
    }
    return count
  }
  const first = await run(60)
  await stop()
  follower = scene.follow({ files, positions })
  const second = await run(30)
  expect({ first, second }).toEqual({ first: 300, second: 0 })
})
