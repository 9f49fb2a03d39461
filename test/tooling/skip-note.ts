/** Passes the reason for a skipped drill from its test to the last lines of `npm test`, which another process prints. */
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'

const FILE = join(import.meta.dirname, '../../.testbed/skipped.txt')

/** Undefined removes the note of an earlier run. */
export function writeSkipNote(reason: string | undefined): void {
  rmSync(FILE, { force: true })
  if (reason === undefined) return
  mkdirSync(dirname(FILE), { recursive: true })
  writeFileSync(FILE, reason)
}

export function takeSkipNote(): string | undefined {
  const reason = existsSync(FILE) ? readFileSync(FILE, 'utf8') : undefined
  writeSkipNote(undefined)
  return reason
}
