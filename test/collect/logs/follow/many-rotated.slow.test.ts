import { appendFileSync as append, renameSync, writeFileSync as write } from 'node:fs'
import { afterEach, beforeEach, describe, expect, test } from 'vitest'
import { localDisk, type Disk } from '../../../../src/collect/logs/follow/disk.ts'
import type { LogFollower } from '../../../../src/collect/logs/follow/follower.ts'
import { withoutBirthTimes } from './disks.ts'
import { FaultyDisk } from './faulty-disk.ts'
import { nextFileTick } from './file-clock.ts'
import { FollowerScene } from './scene.ts'

/** Two days of hourly logs, which is more files than the follower keeps open or remembers. */
const many = 50

let scene: FollowerScene
let log: string
let positions: string
let follower: LogFollower
let rotations: number

beforeEach(() => {
  scene = new FollowerScene()
  log = scene.path('server.log')
  positions = scene.path('positions.json')
  rotations = 0
})

afterEach(async () => {
  await follower.close()
  scene.clean()
})

/** Starts following a log that contains line 1. Each later rotation adds one line, in a new file. */
async function begin(disk: Disk = localDisk): Promise<void> {
  write(log, '')
  follower = scene.follow({ positions }, { disk })
  await scene.read(follower)
  append(log, '1\n')
}

async function rotate(times: number): Promise<void> {
  for (let i = 0; i < times; i++) {
    rotations++
    renameSync(log, `${log}.${rotations}`)
    await nextFileTick()
    write(log, `${rotations + 1}\n`)
  }
}

async function restart(meanwhile: () => Promise<void>): Promise<void> {
  await follower.committed(new Set())
  await follower.close()
  await meanwhile()
  follower = scene.follow({ positions })
}

async function expectEachOnce(isInOrder = true): Promise<void> {
  for (let i = 0; i < 4; i++) {
    scene.now += 2_000
    await scene.read(follower)
  }
  const lines = scene.text.split('\n').slice(0, -1).map(Number)
  if (!isInOrder) lines.sort((a, b) => a - b)
  expect(lines).toEqual(Array.from({ length: rotations + 1 }, (_, i) => i + 1))
  expect(scene.warnings).toEqual([])
}

describe('dozens of rotated files are each read once, oldest first', () => {
  test.each([
    ['with creation times', localDisk],
    ['without creation times', withoutBirthTimes()],
  ])('if rotated between two polls, %s', async (_, disk) => {
    await begin(disk)
    await rotate(many)
    await expectEachOnce()
    expect(scene.file(follower)?.rotations).toBe(many)
  })

  test('with several rotations per poll', async () => {
    await begin()
    for (let i = 0; i < 5; i++) {
      await rotate(4)
      await scene.read(follower)
    }
    await expectEachOnce()
  })

  test('if rotated while the exporter was down', async () => {
    await begin()
    await scene.read(follower)
    await restart(() => rotate(many))
    await expectEachOnce()
  })

  test('with a restart in the middle', async () => {
    await begin()
    await rotate(many)
    for (let i = 0; i < 8; i++) await follower.read(12, new AbortController().signal, scene.sink)
    expect(scene.text.length).toBeGreaterThan(20)
    expect(scene.text.length).toBeLessThan(many * 2)
    await restart(() => rotate(1))
    await expectEachOnce()
  })

  test('with one out of order if it could not be opened at first', async () => {
    let tried = 0
    const open: Disk['open'] = (path) => {
      if (path === `${log}.3` && tried++ === 0)
        return Promise.reject(Object.assign(new Error('too many open files'), { code: 'EMFILE' }))
      return localDisk.open(path)
    }
    await begin({ ...localDisk, open })
    await rotate(many)
    await expectEachOnce(false)
    expect(tried).toBeGreaterThan(1)
  })

  test('except those without read permission, however many', async () => {
    const open: Disk['open'] = (path) => {
      const number = Number(/\.(\d+)$/.exec(path)?.[1] ?? Infinity)
      if (number <= 40) return Promise.reject(Object.assign(new Error('no permission'), { code: 'EACCES' }))
      return localDisk.open(path)
    }
    await begin({ ...localDisk, open })
    await rotate(many)
    await scene.read(follower)
    // The first file was already open when it was rotated.
    expect(scene.text.split('\n').slice(0, -1).map(Number)).toEqual([
      1,
      ...Array.from({ length: many - 40 + 1 }, (_, i) => i + 41),
    ])
  })

  test('with few open at a time, because open files keep their disk space', async () => {
    const disk = new FaultyDisk()
    await begin(disk)
    let maxOpen = 0
    for (let i = 0; i < 2 * many; i++) {
      append(log, `${'x'.repeat(100)}\n`)
      await rotate(1)
      await follower.read(50, new AbortController().signal, scene.sink)
      maxOpen = Math.max(maxOpen, disk.opened)
    }
    expect(maxOpen).toBeLessThan(40)
  })
})
