import { appendFileSync as append, renameSync, unlinkSync, writeFileSync as write } from 'node:fs'
import { afterEach, beforeEach, describe, expect, test } from 'vitest'
import { localDisk, type Disk } from '../../../../src/collect/logs/follow/disk.ts'
import type { LogFollower } from '../../../../src/collect/logs/follow/follower.ts'
import { withoutBirthTimes } from './disks.ts'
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

/** A disk that runs `then` between the stat and the first open of the log, to simulate a rotation at that moment. */
function rotatedBeforeOpen(then: () => void): Disk {
  let isDone = false
  const open: Disk['open'] = (path) => {
    if (!isDone && path === log) {
      isDone = true
      then()
    }
    return localDisk.open(path)
  }
  return { ...localDisk, open }
}

/** Rotates the log. The new file gets a later creation time. */
async function rotate(number: number, text: string): Promise<void> {
  renameSync(log, `${log}.${number}`)
  await nextFileTick()
  write(log, text)
}

const read = (): Promise<readonly string[]> => scene.read(follower)

describe('a file that held the path only between two polls is read', () => {
  test.each([
    ['with creation times', localDisk],
    ['without creation times', withoutBirthTimes()],
  ])('if both polls found the path missing, %s', async (_, disk) => {
    follower = scene.follow({}, { disk })
    await read()
    await nextFileTick()
    write(log, '1\n')
    await nextFileTick()
    renameSync(log, `${log}.1`)
    const lines = await read()
    await nextFileTick()
    write(log, '2\n')
    expect([...lines, ...(await read())]).toEqual(['1', '2'])
    expect(scene.file(follower)?.rotations).toBe(1)
  })

  test('if it was rotated between the stat and the open', async () => {
    write(log, '1\n')
    await nextFileTick()
    const disk = rotatedBeforeOpen(() => {
      renameSync(log, `${log}.1`)
      write(log, '2\n')
    })
    follower = scene.follow({ fromStart: true }, { disk })
    expect([...(await read()), ...(await read())]).toEqual(['1', '2'])
    expect(scene.file(follower)?.rotations).toBe(1)
    for (let i = 0; i < 5; i++) expect(await read()).toEqual([])
  })

  test.each([
    ['between two lines', 'old\n', '1\n', ['1', '2']],
    ['when it was empty', '', '1\n', ['1', '2']],
  ])('if it was rotated between the stat and the open, from its size at the stat: %s', async (_, old, more, lines) => {
    write(log, old)
    await nextFileTick()
    const disk = rotatedBeforeOpen(() => {
      append(log, more)
      renameSync(log, `${log}.1`)
      write(log, '2\n')
    })
    follower = scene.follow({}, { disk })
    expect([...(await read()), ...(await read())]).toEqual(lines)
    expect(scene.file(follower)?.rotations).toBe(1)
    expect(scene.warnings).toEqual([])
  })
})

describe('a file that is rotated between the stat and the open, and has no successor at the next poll', () => {
  test.each([
    [true, ['a1', 'a2', 'b1']],
    [false, ['a2', 'b1']],
  ])('from the start: %s', async (fromStart, lines) => {
    write(log, 'a1\n')
    await nextFileTick()
    const disk = rotatedBeforeOpen(() => {
      append(log, 'a2\n')
      renameSync(log, `${log}.1`)
    })
    follower = scene.follow({ fromStart }, { disk })
    const got = [...(await read()), ...(await read())]
    await nextFileTick()
    write(log, 'b1\n')
    for (let i = 0; i < 6; i++) got.push(...(await read()))
    expect(got).toEqual(lines)
  })
})

describe('the file that was current when the exporter stopped', () => {
  beforeEach(async () => {
    write(log, '')
    follower = scene.follow({ positions })
    await read()
    append(log, '1\n')
    await read()
  })

  async function restart(meanwhile: () => Promise<void> | void): Promise<void> {
    await follower.committed(new Set())
    await follower.close()
    await meanwhile()
    follower = scene.follow({ positions })
  }

  test('is read to its end under another name, although the path never reappears', async () => {
    append(log, '2\n')
    await restart(async () => {
      append(log, '3\n')
      await rotate(1, '4\n')
      await rotate(2, '')
      unlinkSync(log)
    })
    expect(await read()).toEqual(['2', '3', '4'])
    scene.now += 5_000
    for (let i = 0; i < 5; i++) expect(await read()).toEqual([])
    expect(scene.warnings).toEqual([])
  })

  test('is not reread from its beginning while the path is missing', async () => {
    await rotate(1, '2\n')
    expect(await read()).toEqual(['2'])
    await restart(() => {
      append(log, '3\n')
      renameSync(log, `${log}.2`)
    })
    expect(await read()).toEqual(['3'])
    append(`${log}.2`, '4\n')
    write(log, '5\n')
    expect(await read()).toEqual(['4', '5'])
    for (let i = 0; i < 5; i++) expect(await read()).toEqual([])
  })

  test('is resumed if it gets its name back', async () => {
    await restart(() => renameSync(log, `${log}.1`))
    await read()
    append(`${log}.1`, '2\n')
    renameSync(`${log}.1`, log)
    expect(await read()).toEqual(['2'])
    expect(scene.file(follower)).toMatchObject({ up: true, lagBytes: 0 })
  })
})
