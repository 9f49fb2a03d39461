/** A quiet file on a local disk is not looked up. No change to it may go unnoticed for that. */
import { appendFileSync, mkdirSync, renameSync, symlinkSync, truncateSync, unlinkSync, writeFileSync } from 'node:fs'
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { HungError, localDisk, type Disk } from '../../../../src/collect/logs/follow/disk.ts'
import type { LogFollower } from '../../../../src/collect/logs/follow/follower.ts'
import { DiskQueue, TimeoutDisk } from '../../../../src/collect/logs/follow/timeout-disk.ts'
import { nextFileTick } from './file-clock.ts'
import { FollowerScene } from './scene.ts'

// /dev/shm is a tmpfs, whereas the temporary directory of a container is often on overlayfs, which has no stamps.
describe.runIf(process.platform === 'linux')('a quiet file on a local disk', () => {
  let scene: FollowerScene
  let follower: LogFollower
  let log: string
  let lookups = 0
  const disk: Disk = {
    ...localDisk,
    stat: (path) => {
      lookups++
      return localDisk.stat(path)
    },
  }

  beforeEach(() => {
    scene = new FollowerScene('/dev/shm')
    mkdirSync(scene.path('logs'))
    log = scene.path('logs/server.log')
  })

  afterEach(async () => {
    vi.useRealTimers()
    await follower.close()
    scene.clean()
  })

  /** Polls as the source does. */
  async function poll(): Promise<readonly string[]> {
    scene.now += 500
    if (follower.isUntouched()) return []
    const lines = await scene.read(follower)
    await follower.committed(new Set())
    return lines
  }

  /** `ageMs` is how old the file looks. */
  async function settle(ageMs = 60_000, file = 'logs/server.log'): Promise<void> {
    await nextFileTick()
    vi.setSystemTime(Date.now() + ageMs)
    follower = scene.follow({ files: [file], positions: scene.path('positions.json') }, { disk })
    for (let i = 0; i < 6; i++) await poll()
    lookups = 0
  }

  it('is looked up only every 30 s', async () => {
    writeFileSync(log, 'old\n')
    await settle()
    for (let i = 0; i < 120; i++) await poll()
    expect(lookups).toBe(2)
  })

  it('is looked up in every poll while its last change is too recent to be told from the next', async () => {
    writeFileSync(log, 'old\n')
    await settle(-60_000)
    await poll()
    expect(lookups).toBe(1)
  })

  const rewrite = (): void => writeFileSync(log, 'new\n')
  it.each<[string, readonly (() => void)[]]>([
    ['appended to', [() => appendFileSync(log, 'new\n')]],
    ['renamed', [() => renameSync(log, `${log}.1`), rewrite]],
    ['deleted', [() => unlinkSync(log), rewrite]],
    ['truncated, and as long as before', [() => truncateSync(log), rewrite]],
    ['replaced', [() => writeFileSync(scene.path('next'), 'new\n'), () => renameSync(scene.path('next'), log)]],
  ])('%s: the next poll reads the new line', async (_, steps) => {
    writeFileSync(log, 'old\n')
    await settle()
    expect(follower.isUntouched()).toBe(true)
    for (const step of steps) step()
    expect(await poll()).toEqual(['new'])
  })

  it('of a glob: the directory is not listed until a file appears in it', async () => {
    writeFileSync(log, 'old\n')
    await settle(60_000, 'logs/*.log')
    for (let i = 0; i < 10; i++) await poll()
    lookups = 0
    for (let i = 0; i < 30; i++) await poll()
    expect(lookups).toBe(0)
    writeFileSync(scene.path('logs/controller.log'), 'new\n')
    expect(await poll()).toEqual(['new'])
  })

  it('behind a symbolic link that is pointed elsewhere: the next poll reads the new line', async () => {
    writeFileSync(scene.path('first'), 'old\n')
    symlinkSync(scene.path('first'), log)
    await settle()
    writeFileSync(scene.path('second'), 'new\n')
    unlinkSync(log)
    symlinkSync(scene.path('second'), log)
    expect(await poll()).toEqual(['new'])
  })

  it('in a directory that is replaced: no line is lost', async () => {
    writeFileSync(log, 'old\n')
    await settle()
    renameSync(scene.path('logs'), scene.path('earlier'))
    mkdirSync(scene.path('logs'))
    rewrite()
    for (let i = 0; i < 60; i++) await poll()
    expect(scene.text).toBe('new\n')
  })
})

describe('followers that share a queue', () => {
  it('start only one operation on a dead mount, and still read the other disks', async () => {
    const queue = new DiskQueue()
    let started = 0
    const hang = (): Promise<never> => new Promise(() => started++)
    const disks = Array.from({ length: 5 }, () => new TimeoutDisk(localDisk, (path) => path, 10, queue))
    const errors = await Promise.all(disks.map((disk) => disk.step('/dead', hang).catch((error: unknown) => error)))
    expect(errors.every((error) => error instanceof HungError)).toBe(true)
    expect(started).toBe(1)
    expect(await disks[0]?.step('/alive', () => Promise.resolve('read'))).toBe('read')
  })
})
