import { appendFileSync, writeFileSync } from 'node:fs'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { hasRealBirthTime } from '../../../../src/collect/logs/follow/disk.ts'
import type { LogFollower } from '../../../../src/collect/logs/follow/follower.ts'
import { FollowerScene } from './scene.ts'

let scene: FollowerScene
let follower: LogFollower
beforeEach(() => (scene = new FollowerScene()))
afterEach(() => scene.clean())

/** A mount table in the format of `/proc/self/mountinfo`, which escapes spaces in octal. */
const mounted = (root: string, point: string): string =>
  `22 1 8:1 / / rw - ext4 /dev/sda1 rw\n270 22 8:1 ${root} ${point.replaceAll(' ', '\\040')} ro - ext4 /dev/sda1 rw\n`

describe('a log file that is mounted alone', () => {
  it.each([
    ['renamed', '/var/log/kafka/server.log.1'],
    ['deleted', '/var/log/kafka/server.log//deleted'],
  ])('is down once it is %s, because its successor will never be visible', async (_, root) => {
    const log = scene.path('server.log')
    writeFileSync(log, '1\n')
    let mounts = mounted('/var/log/kafka/server.log', log)
    follower = scene.follow({ fromStart: true }, { mounts: () => mounts })
    expect(await scene.read(follower)).toEqual(['1'])
    expect(scene.file(follower)?.up).toBe(true)
    mounts = mounted(root, log)
    scene.now += 5_000
    // A process that has the file open may still write to it.
    appendFileSync(log, '2\n')
    expect(await scene.read(follower)).toEqual(['2'])
    expect(scene.file(follower)?.up).toBe(false)
    await follower.close()
    // The file is also down for an exporter that starts after the rotation.
    follower = scene.follow({}, { mounts: () => mounts })
    await scene.read(follower)
    expect(scene.file(follower)?.up).toBe(false)
    expect(scene.failures.splice(0)).toEqual(['server.log closed', 'server.log closed'])
    await follower.close()
  })

  it('gets a warning at the start if a glob matches it', async () => {
    writeFileSync(scene.path('server.log'), '')
    follower = scene.follow(
      { files: ['*.log'] },
      { mounts: () => mounted('/var/log/kafka/server.log', scene.path('server.log')) },
    )
    await scene.read(follower)
    expect(scene.warnings).toEqual([
      'a log is mounted as a single file: new lines are missed after log rotation; mount its directory instead',
    ])
    await follower.close()
  })
})

it('a creation time that equals the ctime, as without statx, is not trusted', () => {
  expect(hasRealBirthTime({ birthtimeNs: 5n, ctimeNs: 5n })).toBe(false)
  expect(hasRealBirthTime({ birthtimeNs: 5n, ctimeNs: 6n })).toBe(true)
})
