import { describe, expect, test } from 'vitest'
import { drills, run } from '../../support/rotation/run.ts'

// The log writer and the reader run in separate processes.
const linesPerSecond = 20_000
const seconds = 2.5

const named = new Map(drills.map((drill) => [drill.name, drill]))

/** One drill of each kind. The unit tests cover the variations. */
const kinds = [
  'rename, gap of 200 ms',
  'daily',
  'logrotate, delaycompress',
  'logrotate, copytruncate',
  '10 rotations a second, names shifted',
  'copytruncate, 20 ms written on',
  'unlink',
  'reader paused (SIGSTOP)',
  'reader restarted (SIGTERM)',
  'reader restarted (SIGKILL)',
]

describe('no line is lost or broken', () => {
  test.concurrent.each(kinds)('%s', async (name) => {
    const drill = named.get(name)
    if (drill === undefined) throw new Error(`no drill ${name}`)
    const { written, lost, repeated, broken, rotations, truncations, stderr } = await run(
      drill,
      linesPerSecond,
      seconds,
    )
    const message = `${name}: ${stderr}`
    expect(written, message).toBeGreaterThan(0)
    expect(broken, message).toBe(0)
    // Positions are written once a second, a little later on a busy machine.
    const again = drill.disturb === 'kill' ? 3 * linesPerSecond : 0
    expect(repeated, message).toBeLessThanOrEqual(again)
    if (drill.style === 'copytruncate, written on') {
      // Lines written between the copy and the truncation are lost. The truncation must be counted, and most lines must
      // survive.
      expect(truncations, message).toBeGreaterThan(0)
      expect(lost, message).toBeLessThan(written / 2)
    } else {
      expect(lost, message).toBe(0)
      // The counters restart with the reader, and on a busy machine all rotations may precede a restart.
      if (drill.disturb === undefined) expect(rotations + truncations, message).toBeGreaterThan(0)
    }
  })
})
