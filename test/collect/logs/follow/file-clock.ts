import { mkdtempSync, rmdirSync, statSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setImmediate as yieldToLoop } from 'node:timers/promises'

/**
 * Waits until new files get a later creation time than all existing ones. File timestamps advance in ticks of several
 * milliseconds, and the follower orders rotated files by them.
 */
export async function nextFileTick(): Promise<void> {
  const afterMs = Date.now() + 1
  while (fileClockMs() <= afterMs) await yieldToLoop()
}

function fileClockMs(): number {
  const probe = mkdtempSync(join(tmpdir(), 'file-clock-'))
  const { mtimeMs } = statSync(probe)
  rmdirSync(probe)
  return mtimeMs
}
