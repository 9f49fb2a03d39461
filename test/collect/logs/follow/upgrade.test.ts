import { readFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { escapePath } from 'tinyglobby'
import { expect, test } from 'vitest'
import { localDisk, type Disk, type FileStat } from '../../../../src/collect/logs/follow/disk.ts'
import type { LinesSink } from '../../../../src/collect/logs/follow/follower.ts'
import { createFollower } from '../../../../src/collect/logs/follow/create-follower.ts'

// The fixture has the positions of an earlier release that was killed, and the logs as they were later: partly read,
// ending within a line, rotated once or twice, copytruncated, deleted, or newly created.
const recorded = join(import.meta.dirname, '../../../fixtures/positions-1')
const recordedText = (name: string): string => readFileSync(join(recorded, name), 'utf8')

/** The recorded files, with their original inodes and times. */
function disk(): Disk {
  const stats = JSON.parse(recordedText('stats.json')) as Record<string, Partial<FileStat>>
  const restored = (path: string, stat: FileStat): FileStat => ({ ...stat, ...stats[basename(path)] })
  return {
    stat: async (path) => restored(path, await localDisk.stat(join(recorded, path))),
    open: async (path) => {
      const file = await localDisk.open(join(recorded, path))
      return { ...file, stat: async () => restored(path, await file.stat()) }
    },
    list: (directory) => localDisk.list(join(recorded, directory)),
    find: async (pattern, steps) =>
      (await localDisk.find(join(escapePath(recorded), pattern), steps)).map((path) => `logs/${basename(path)}`),
  }
}

test('with the positions of an earlier release, every unread line is read once', async () => {
  const names = ['server', 'controller', 'state-change', 'cleaner', 'authorizer', 'absent', 'zookeeper*']
  let written = ''
  const warnings: string[] = []
  const follower = createFollower(
    {
      patterns: names.map((name) => ({ pattern: `logs/${name}.log`, component: 'kafka' })),
      positions: 'positions.json',
      fromStart: false,
      clock: () => ({ mono: 1_000_000, wall: Date.now() }),
      events: { failed: () => undefined, warn: (message) => void warnings.push(message) },
    },
    {
      disk: disk(),
      positionDisk: {
        read: () => Promise.resolve(recordedText('positions.json')),
        replace: (_, text) => Promise.resolve(void (written = text)),
      },
    },
  )
  let text = ''
  const sink: LinesSink = { lines: (_, more) => void (text += more), quiet: () => undefined, ended: () => undefined }
  for (let i = 0; i < 5; i++) {
    while (await follower.read(1_000_000, new AbortController().signal, sink)) continue
    await follower.committed(new Set())
  }
  await follower.close()
  expect(text.split('\n').slice(0, -1).toSorted()).toEqual(recordedText('unread.txt').split('\n').slice(0, -1))
  expect(warnings).toEqual([])
  expect(written).toContain('"version":1,')
})
