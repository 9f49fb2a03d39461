import { execFileSync } from 'node:child_process'
import {
  appendFileSync as append,
  mkdirSync,
  renameSync,
  symlinkSync,
  unlinkSync,
  writeFileSync as write,
} from 'node:fs'
import { PassThrough } from 'node:stream'
import { setImmediate as nextIteration } from 'node:timers/promises'
import { afterEach, beforeEach, describe, expect, test } from 'vitest'
import { localDisk, type Disk } from '../../../../src/collect/logs/follow/disk.ts'
import type { LogFollower } from '../../../../src/collect/logs/follow/follower.ts'
import { timed } from '../../../support/connections.ts'
import { after } from '../../../support/polls.ts'
import { useFastClock } from '../../../support/stepped-clock.ts'
import { FaultyDisk } from './faulty-disk.ts'
import { nextFileTick } from './file-clock.ts'
import { FollowerScene } from './scene.ts'

useFastClock(5, { hasRealDate: true })

const timeoutMs = 300

/** Unlike `AbortSignal.timeout`, this follows the test's clock, so a slow disk cannot cut a poll short. */
function abortedAfter(ms: number): AbortSignal {
  const controller = new AbortController()
  setTimeout(() => controller.abort(), ms)
  return controller.signal
}

let scene: FollowerScene
let log: string
let disk: FaultyDisk
let follower: LogFollower

beforeEach(() => {
  scene = new FollowerScene()
  log = scene.path('server.log')
  disk = new FaultyDisk()
})

afterEach(async () => {
  disk.heal()
  await follower.close()
  scene.clean()
})

describe('permission', () => {
  test('lost after a rotation and then restored: no line is lost', async () => {
    write(log, '')
    follower = scene.follow({}, { disk })
    await scene.read(follower)
    renameSync(log, `${log}.1`)
    append(`${log}.1`, '1\n')
    write(log, '2\n')
    disk.fail('open', 'server.log', 'EACCES')
    expect(await scene.read(follower)).toEqual(['1'])
    expect(scene.file(follower)).toMatchObject({ up: false, failure: 'EACCES: injected, open' })
    disk.calls.length = 0
    await scene.read(follower)
    expect(disk.calls).not.toContain('list')
    expect(scene.failures).toEqual(['server.log auth'])
    disk.heal()
    expect(await scene.read(follower)).toEqual(['2'])
    expect(scene.file(follower)).toMatchObject({ up: true, failure: undefined, rotations: 1 })
  })

  test('granted after the start: everything written since the start is read', async () => {
    write(log, 'old\n')
    disk.fail('open', 'server.log', 'EACCES')
    follower = scene.follow({}, { disk })
    await scene.read(follower)
    append(log, '1\n')
    disk.heal()
    expect(await scene.read(follower)).toEqual(['1'])
  })

  test('lost on the directory: the open file is still read, and is reported as down', async () => {
    write(log, '')
    follower = scene.follow({}, { disk })
    await scene.read(follower)
    disk.fail('stat', 'server.log', 'EACCES')
    append(log, '1\n')
    expect(await scene.read(follower)).toEqual(['1'])
    expect(scene.file(follower)?.up).toBe(false)
  })
})

describe('a disk', () => {
  test('that hangs blocks only its own files, and no line is lost', async () => {
    const other = scene.path('other/other.log')
    mkdirSync(scene.path('other'))
    write(log, '')
    write(other, '')
    const mounts = (): string => `22 1 8:1 / / rw - ext4 a rw\n23 22 8:2 / ${scene.path('other')} rw - ext4 b rw\n`
    follower = scene.follow({ files: ['server.log', 'other/other.log'] }, { disk, mounts, timeoutMs })
    await scene.read(follower)
    append(log, '1\n')
    append(other, '2\n')
    const { release } = disk.hang('read', 'server.log')
    await scene.read(follower)
    // After this, the data is reachable only through the open handle.
    unlinkSync(log)
    append(other, '3\n')
    await scene.read(follower)
    expect(scene.text).toBe('2\n3\n')
    expect(scene.failures).toEqual(['server.log hung'])
    expect(scene.file(follower)?.up).toBe(false)
    release()
    write(log, '4\n')
    while (scene.file(follower)?.up === false) await scene.read(follower)
    expect(scene.text).toBe('2\n3\n1\n4\n')
  })

  test('that hangs entirely, from the start or later, does not block other disks', async () => {
    const remote = scene.path('remote')
    const names = ['1.log', '2.log', '3.log', '4.log']
    mkdirSync(remote)
    for (const name of names) write(`${remote}/${name}`, '')
    write(log, '')
    const mounts = (): string => `22 1 8:1 / / rw - ext4 a rw\n23 22 0:50 / ${remote} rw - nfs4 b rw\n`
    const files = ['remote/*.log', ...names.map((name) => `remote/${name}`), 'server.log']
    const poll = (): Promise<boolean> => follower.read(1_000_000, abortedAfter(50), scene.sink)
    for (const isFromStart of [false, true]) {
      follower = scene.follow({ files, fromStart: true }, { disk, mounts, timeoutMs })
      if (!isFromStart) await scene.read(follower)
      const { release } = disk.hang('stat', '')
      disk.only = remote
      for (let i = 0; i < 4; i++) await poll()
      append(log, 'here\n')
      for (let i = 0; i < 2; i++) await poll()
      expect(scene.text).toMatch(/here\n$/)
      expect(scene.file(follower)?.up).toBe(true)
      expect(names.map((name) => scene.file(follower, `remote/${name}`)?.up)).toEqual(names.map(() => false))
      release()
      append(`${remote}/1.log`, 'there\n')
      while (!scene.text.endsWith('there\n')) await poll()
      await follower.close()
    }
  })

  test.each([
    ['a glob', 'find'],
    ['a directory after a rotation', 'list'],
  ] as const)('on which %s hangs does not block other disks', async (_, step) => {
    const remote = scene.path('remote')
    const names = ['1.log', '2.log']
    mkdirSync(remote)
    for (const name of names) write(`${remote}/${name}`, '')
    write(log, '')
    const mounts = (): string => `22 1 8:1 / / rw - ext4 a rw\n23 22 0:50 / ${remote} rw - nfs4 b rw\n`
    const files = ['server.log', 'remote/1.log', 'remote/2.log', ...(step === 'find' ? ['*/*.log'] : [])]
    follower = scene.follow({ files }, { disk, mounts, timeoutMs })
    await scene.read(follower)
    disk.only = remote
    const { release } = disk.hang(step, '')
    if (step === 'list') for (const name of names) renameSync(`${remote}/${name}`, `${remote}/${name}.1`)
    scene.now += 5_000
    const poll = (): Promise<boolean> => follower.read(1_000_000, abortedAfter(1_000), scene.sink)
    for (let i = 0; i < 2; i++) await poll()
    append(log, 'here\n')
    // The follower must not wait for the hung disk in every poll.
    const { ms } = await timed(poll().then(poll))
    expect(ms).toBeLessThan(1_000)
    expect(scene.text).toBe('here\n')
    release()
  })

  test('is still read while two others hang', async () => {
    const remotes = ['one', 'two'].map((name) => scene.path(name))
    for (const remote of remotes) {
      mkdirSync(remote)
      for (const name of ['1.log', '2.log', '3.log']) write(`${remote}/${name}`, '')
    }
    write(log, '')
    const mounts = (): string =>
      `22 1 8:1 / / rw - ext4 a rw\n${remotes.map((remote, i) => `${23 + i} 22 0:5${i} / ${remote} rw - nfs4 b rw\n`).join('')}`
    follower = scene.follow({ files: ['one/*.log', 'two/*.log', 'server.log'] }, { disk, mounts, timeoutMs })
    await scene.read(follower)
    const poll = (): Promise<boolean> => follower.read(1_000_000, abortedAfter(50), scene.sink)
    const hanging = remotes.flatMap((remote) => ['1.log', '2.log', '3.log'].map((name) => `${remote}/${name}`))
    const releases = hanging.map((path) => disk.hang('stat', path).release)
    for (let i = 0; i < 8; i++) await poll()
    append(log, 'here\n')
    for (let i = 0; i < 2; i++) await poll()
    expect(scene.text).toBe('here\n')
    expect(scene.file(follower)?.up).toBe(true)
    expect(scene.file(follower, 'two/1.log')?.up).toBe(false)
    for (const release of releases) release()
  })

  test('with read errors: the file is opened again and read on', async () => {
    write(log, '')
    follower = scene.follow({}, { disk })
    await scene.read(follower)
    append(log, '1\n')
    disk.fail('read', 'server.log', 'EIO')
    expect(await scene.read(follower)).toEqual([])
    await scene.read(follower)
    expect(scene.file(follower)?.up).toBe(false)
    expect(scene.failures).toEqual(['server.log closed'])
    disk.heal()
    expect(await scene.read(follower)).toEqual(['1'])
    expect(disk.opened).toBe(1)
  })

  test.each(
    (['stat', 'open', 'fstat', 'read'] as const).flatMap(
      (step) =>
        [
          [step, 'EIO'],
          [step, 'ESTALE'],
        ] as const,
    ),
  )('that fails %s with %s affects only that file, which resumes afterwards', async (step, code) => {
    const other = scene.path('other.log')
    write(log, '')
    write(other, '')
    follower = scene.follow({ files: ['server.log', 'other.log'] }, { disk })
    await scene.read(follower)
    // A file is opened again only after a rotation.
    if (step === 'open' || step === 'fstat') renameSync(log, `${log}.1`)
    append(log, 'of the faulty one\n')
    append(other, '1\n')
    disk.fail(step, 'server.log', code)
    expect((await scene.read(follower)).filter((line) => line !== 'of the faulty one')).toEqual(['1'])
    append(other, '2\n')
    await scene.read(follower)
    expect(scene.file(follower)?.up).toBe(false)
    expect(scene.file(follower, 'other.log')).toMatchObject({ up: true, lagBytes: 0, bytes: 4 })
    expect(scene.failures).toEqual(['server.log closed'])
    disk.heal()
    await scene.read(follower)
    expect(scene.text.split('\n').filter((line) => line === 'of the faulty one')).toHaveLength(1)
    expect(scene.file(follower)?.up).toBe(true)
  })

  test('on which an inode is reused, as on NFS', async () => {
    write(log, 'one file\n')
    follower = scene.follow({ fromStart: true }, { disk })
    expect(await scene.read(follower)).toEqual(['one file'])
    // Overwriting in place simulates a reused inode behind a stale handle.
    write(log, 'another file\n')
    disk.fail('fstat', 'server.log', 'ESTALE')
    expect(await scene.read(follower)).toEqual([])
    disk.heal()
    expect(await scene.read(follower)).toEqual(['another file'])
    expect(scene.file(follower)?.truncations).toBe(1)
  })

  test('that is full: the incomplete line is emitted, and reading resumes when there is space', async () => {
    write(log, '')
    follower = scene.follow()
    await scene.read(follower)
    append(log, 'no roo')
    await scene.read(follower)
    scene.now += 1_000
    expect(await scene.read(follower)).toEqual(['no roo'])
    append(log, 'room again\n')
    expect(await scene.read(follower)).toEqual(['room again'])
  })

  test('on which the path is a FIFO: it is not read', async () => {
    execFileSync('mkfifo', [log])
    follower = scene.follow()
    await scene.read(follower)
    expect(scene.failures).toEqual(['server.log closed'])
    unlinkSync(log)
    write(log, '1\n')
    expect(await scene.read(follower)).toEqual(['1'])
  })

  test('on which the directory cannot be listed: the current file is still followed', async () => {
    write(log, '')
    follower = scene.follow({}, { disk })
    await scene.read(follower)
    disk.fail('list', '', 'EACCES')
    append(log, '1\n')
    renameSync(log, `${log}.1`)
    write(log, '2\n')
    expect(await scene.read(follower)).toEqual(['1', '2'])
    for (let i = 0; i < 3; i++) await scene.read(follower)
    expect(scene.file(follower)?.up).toBe(true)
    expect(scene.failures).toHaveLength(1)
  })

  test('on which the directory cannot be listed: a truncated file is still followed', async () => {
    write(log, `${'first '.repeat(20)}\n`)
    follower = scene.follow({ fromStart: true }, { disk })
    await scene.read(follower)
    disk.fail('list', '', 'EACCES')
    write(log, '2\n')
    expect(await scene.read(follower)).toEqual(['2'])
    expect(scene.file(follower)).toMatchObject({ up: true, truncations: 1 })
  })
})

describe('unreadable entries next to a log', () => {
  /** Rotates the log while the exporter is down. */
  const rotateWhileAway = async (): Promise<void> => {
    write(log, '')
    const positions = scene.path('positions.json')
    follower = scene.follow({ positions }, { disk })
    await scene.read(follower)
    append(log, `${'1'.repeat(100)}\n`)
    await scene.read(follower)
    await follower.committed(new Set())
    await follower.close()
    append(log, '2\n')
    renameSync(log, `${log}.1`)
    write(log, '3\n')
    follower = scene.follow({ positions }, { disk })
  }

  test('a symlink loop named like a backup: all other files are read', async () => {
    symlinkSync('server.log.old', `${log}.old`)
    await rotateWhileAway()
    expect(await scene.read(follower)).toEqual(['2', '3'])
  })

  test('a rotated file with a bad sector: the log is read on', async () => {
    await rotateWhileAway()
    disk.fail('read', 'server.log.1', 'EIO')
    const lines: string[] = []
    for (let i = 4; i < 20; i++) {
      append(log, `${i}\n`)
      scene.now += 1_000
      lines.push(...(await scene.read(follower)))
    }
    expect(lines.map(Number)).toEqual(Array.from({ length: 17 }, (_, i) => i + 3))
  })

  test('a slow directory listing: no line is lost', async () => {
    write(log, '')
    const list: Disk['list'] = async (path) => {
      await after(2 * timeoutMs, undefined)
      return localDisk.list(path)
    }
    follower = scene.follow({}, { disk: { ...localDisk, list }, timeoutMs })
    await scene.read(follower)
    append(log, '1\n')
    renameSync(log, `${log}.1`)
    write(log, '2\n')
    expect(await scene.read(follower)).toEqual(['1', '2'])
  })

  test('a hung directory listing: the log is still read', async () => {
    write(log, '')
    follower = scene.follow({}, { disk, timeoutMs: 50 })
    await scene.read(follower)
    renameSync(log, `${log}.1`)
    write(log, '1\n')
    for (let i = 0; i < 3; i++) {
      const { release } = disk.hang('list', '')
      await scene.read(follower)
      release()
      await after(10, undefined)
    }
    expect(scene.text).toBe('1\n')
  })
})

describe('a rotated file that is briefly unreadable is retried', () => {
  beforeEach(async () => {
    write(log, '0\n')
    follower = scene.follow({ fromStart: true }, { disk })
    expect(await scene.read(follower)).toEqual(['0'])
  })

  async function expectSoon(lines: readonly string[]): Promise<void> {
    const read: string[] = []
    for (let i = 0; i < 12; i++) {
      scene.now += 1_000
      read.push(...(await scene.read(follower)))
    }
    expect(read.toSorted()).toEqual(lines)
    expect(scene.warnings).toEqual([])
    expect(scene.file(follower)).toMatchObject({ up: true, lagBytes: 0 })
  }

  test.each(['EIO', 'ESTALE'])('%s when it is read', async (code) => {
    append(log, '1\n')
    renameSync(log, `${log}.1`)
    write(log, '2\n')
    disk.fail('read', 'server.log', code)
    await scene.read(follower)
    disk.heal()
    await expectSoon(['1', '2'])
  })

  test.each(['EIO', 'EACCES'])('%s when it is opened, after it held the path only between two polls', async (code) => {
    renameSync(log, `${log}.1`)
    await nextFileTick()
    write(log, '1\n')
    renameSync(log, `${log}.2`)
    await nextFileTick()
    write(log, '2\n')
    disk.fail('open', 'server.log.2', code)
    expect(await scene.read(follower)).toEqual(['2'])
    disk.heal()
    await expectSoon(['1'])
  })
})

describe('an idle stream', () => {
  test('is reported once, after the incomplete line, and again after new data', async () => {
    write(log, '')
    follower = scene.follow()
    await scene.read(follower)
    append(log, '1\nhal')
    expect(await scene.read(follower)).toEqual(['1'])
    scene.now += 900
    expect(await scene.read(follower)).toEqual([])
    scene.now += 100
    expect(await scene.read(follower)).toEqual(['hal'])
    scene.now += 5_000
    await scene.read(follower)
    append(log, '2\n')
    await scene.read(follower)
    scene.now += 1_000
    await scene.read(follower)
    expect(scene.calls).toEqual(['lines 1', 'lines 1', 'quiet 1', 'lines 1', 'quiet 1'])
  })

  test('of a rotated file is closed soon after deletion, and otherwise stays open for an hour', async () => {
    write(log, '')
    follower = scene.follow()
    await scene.read(follower)
    append(log, '1\n')
    renameSync(log, `${log}.1`)
    write(log, '2\n')
    await scene.read(follower)
    scene.now += 60 * 60_000
    await scene.read(follower)
    expect(scene.calls).not.toContain('ended 1')
    unlinkSync(`${log}.1`)
    await scene.read(follower)
    scene.now += 10_000
    await scene.read(follower)
    expect(scene.calls).toContain('ended 1')
    expect(scene.calls).not.toContain('ended 2')
    expect(scene.file(follower)?.bytes).toBe(4)
  })
})

describe('polling unchanged files', () => {
  test('costs one system call per file', async () => {
    write(log, '1\n')
    write(scene.path('other.log'), `${'x'.repeat(1_000)}\n`)
    follower = scene.follow({ files: ['server.log', 'other.log'], fromStart: true }, { disk })
    await scene.read(follower)
    disk.calls.length = 0
    await scene.read(follower)
    expect(disk.calls).toEqual(['stat', 'stat'])
    append(log, '2\n')
    expect(await scene.read(follower)).toEqual(['2'])
  })

  test('loses and repeats no line if the file is rotated twice between polls', async () => {
    write(log, '1\n')
    follower = scene.follow({ fromStart: true }, { disk })
    await scene.read(follower)
    scene.now += 1_000
    for (let i = 0; i < 2; i++) await scene.read(follower)
    scene.now += 60_000
    await scene.read(follower)
    disk.calls.length = 0
    await scene.read(follower)
    if (disk.calls.includes('stat')) await scene.read(follower)
    append(log, '2\n')
    renameSync(log, `${log}.1`)
    write(log, '3\n')
    renameSync(`${log}.1`, `${log}.2`)
    renameSync(log, `${log}.1`)
    write(log, '4\n')
    const lines: string[] = []
    for (let i = 0; i < 6; i++) {
      lines.push(...(await scene.read(follower)))
      scene.now += 500
    }
    expect(lines.toSorted()).toEqual(['2', '3', '4'])
  })
})

describe('polls that are aborted', () => {
  test('by one slow disk still reach the logs on other disks', async () => {
    const files = ['share.log', 'server.log']
    for (const file of files) write(scene.path(file), '')
    const end = { poll: new AbortController() }
    let isSlow = false
    const stat: Disk['stat'] = (path) => {
      // The response arrives just as the poll is aborted.
      if (isSlow && path.endsWith('share.log')) end.poll.abort()
      return localDisk.stat(path)
    }
    follower = scene.follow({ files }, { disk: { ...localDisk, stat } })
    await scene.read(follower)
    isSlow = true
    for (let i = 1; i <= 6; i++) {
      append(log, `${i}\n`)
      end.poll = new AbortController()
      await follower.read(1_000, end.poll.signal, scene.sink)
    }
    expect(scene.text).toMatch(/^1\n2\n3\n4\n5\n/)
  })
})

describe('a budget', () => {
  test('is respected, the remainder shows as lag, and no file starves', async () => {
    write(log, '')
    write(scene.path('other.log'), '')
    follower = scene.follow({ files: ['*.log'] })
    await scene.read(follower)
    const line = `${'x'.repeat(99)}\n`
    append(log, line.repeat(100_000))
    append(scene.path('other.log'), line.repeat(10))
    expect(await follower.read(4_000_000, new AbortController().signal, scene.sink)).toBe(true)
    expect(scene.file(follower)?.lagBytes).toBeGreaterThan(5_000_000)
    expect(scene.file(follower, 'other.log')?.lagBytes).toBe(0)
    expect(scene.text.length).toBeLessThanOrEqual(4_000_000)
    await scene.read(follower)
    expect(scene.text.length).toBe(10_001_000)
    expect(scene.file(follower)?.lagBytes).toBe(0)
  })

  test('is not used once the poll is aborted', async () => {
    write(log, '1\n')
    follower = scene.follow({ fromStart: true })
    expect(await follower.read(1_000, AbortSignal.abort(), scene.sink)).toBe(false)
    expect(scene.text).toBe('')
  })
})

describe('standard input', () => {
  test('is read as it arrives, with backpressure on a fast writer', async () => {
    const input = new PassThrough()
    follower = scene.follow({ files: ['-'] }, { input: () => input })
    input.write('1\nhal')
    await nextIteration()
    expect(await scene.read(follower)).toEqual(['1'])
    input.write('f\n')
    for (let i = 0; i < 100; i++) input.write(`${'x'.repeat(65_535)}\n`)
    for (let i = 0; i < 200; i++) await nextIteration()
    const { lagBytes } = scene.file(follower, '-') ?? { lagBytes: 0 }
    expect(lagBytes).toBeGreaterThanOrEqual(4 * 1024 * 1024)
    expect(lagBytes).toBeLessThan(5 * 1024 * 1024)
    input.end('end')
    let lines: readonly string[] = []
    for (let i = 0; i < 200; i++) {
      lines = [...lines, ...(await scene.read(follower))]
      await nextIteration()
    }
    expect([lines.length, lines[0], lines.at(-1)]).toEqual([102, 'half', 'end'])
    expect(scene.calls.at(-1)).toBe('ended 1')
    expect(scene.file(follower, '-')).toMatchObject({ up: false, lagBytes: 0 })
    expect(scene.failures).toHaveLength(1)
  })
})
