import { appendFileSync as append, truncateSync, writeFileSync as write } from 'node:fs'
import { afterEach, beforeEach, describe, expect, test } from 'vitest'
import type { LogFollower, LinesSink } from '../../../../src/collect/logs/follow/follower.ts'
import { maxLineBytes } from '../../../../src/collect/logs/follow/line-cutter.ts'
import { Prng, seeds } from '../../../../testbed/helpers/prng.ts'
import { FaultyDisk } from './faulty-disk.ts'
import { FollowerScene } from './scene.ts'

const mebibyte = 1024 * 1024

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

/** Reads everything without keeping it, and measures the peak growth of buffer memory. */
async function readAndMeasure(): Promise<{
  readonly heldBytes: number
  readonly longest: number
  readonly lines: number
}> {
  let [longest, lines, heldBytes] = [0, 0, 0]
  const sink: LinesSink = {
    lines: (_, text) => {
      longest = Math.max(longest, text.length)
      lines += text.split('\n').length - 1
    },
    quiet: () => undefined,
    ended: () => undefined,
  }
  const held = (): number => process.memoryUsage().arrayBuffers
  const before = held()
  for (let more = true; more;) {
    more = await follower.read(16 * mebibyte, new AbortController().signal, sink)
    heldBytes = Math.max(heldBytes, held() - before)
  }
  return { heldBytes, longest, lines }
}

describe('memory is bounded', () => {
  test('for a line of 256 MiB', async () => {
    // Fill the hole with real bytes, because NULs would be dropped.
    const disk = new FaultyDisk()
    disk.fill = 'x'.charCodeAt(0)
    write(log, '')
    truncateSync(log, 256 * mebibyte)
    append(log, '\nnext\n')
    follower = scene.follow({ fromStart: true }, { disk })
    const { heldBytes, longest, lines } = await readAndMeasure()
    expect(lines).toBe(2)
    expect(longest).toBe(maxLineBytes + 1)
    expect(heldBytes).toBeLessThan(64 * mebibyte)
    expect(scene.file(follower)).toMatchObject({ cutLines: 1, lagBytes: 0 })
  })

  test('for 100 MB without a newline', async () => {
    const chunk = 'y'.repeat(mebibyte)
    write(log, '')
    for (let i = 0; i < 100; i++) append(log, chunk)
    follower = scene.follow({ fromStart: true })
    const { heldBytes, longest } = await readAndMeasure()
    expect(longest).toBe(maxLineBytes + 1)
    expect(heldBytes).toBeLessThan(64 * mebibyte)
  })

  test('for a sparse hole of 256 MiB, and later lines are intact', async () => {
    write(log, '')
    truncateSync(log, 256 * mebibyte)
    append(log, '1\n2\n')
    follower = scene.follow({ fromStart: true })
    const { heldBytes, lines } = await readAndMeasure()
    expect(lines).toBe(2)
    expect(heldBytes).toBeLessThan(64 * mebibyte)
    expect(scene.file(follower)?.cutLines).toBe(0)
  })
})

test('random bytes, written and cut at random, never throw and are all read', async () => {
  write(log, '')
  follower = scene.follow()
  await scene.read(follower)
  let written = 0
  for (const seed of seeds.slice(0, 20)) {
    const random = new Prng(seed)
    if (random.chance(0.3)) truncateSync(log, 0)
    const bytes = Buffer.from(Array.from({ length: 10_000 + random.below(10_000) }, () => random.below(256)))
    append(log, bytes)
    written += bytes.length
    scene.now += 600
    for (const line of await scene.read(follower)) expect(line).not.toContain('\0')
  }
  expect(scene.file(follower)).toMatchObject({ bytes: written, lagBytes: 0, up: true })
})
