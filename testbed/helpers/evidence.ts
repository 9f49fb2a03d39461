/** Keeps the files that explain a failure. `.ci/run` sets TESTBED_EVIDENCE to the directory of the current step. */
import { copyFileSync, existsSync, mkdirSync, mkdtempSync, readdirSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, join } from 'node:path'

export const stepDirectory = process.env['TESTBED_EVIDENCE']

/** The files that are kept: logs, also rotated ones, settings and records. Keys and disk images are left out. */
const WANTED = /\.(log(\..+)?|txt|jsonl?|properties|cfg)$/

/** A new directory for what a drill or trial observes. */
export function evidenceDirectory(name: string): string {
  return mkdtempSync(join(stepDirectory ?? tmpdir(), `kafka-ha-${name}-`))
}

/**
 * Copies the evidence, and never throws. Skips the servers' `data`, which is large, and whose segments are also called
 * `.log`.
 */
export function copyLogs(from: string, to: string): void {
  // A running server may rotate a file away, and a full disk must not prevent the clean-up that follows.
  const attempt = (work: () => void): void => {
    try {
      work()
    } catch (error) {
      console.error(`testbed: evidence is incomplete: ${String(error)}`)
    }
  }
  attempt(() => {
    for (const entry of readdirSync(from, { withFileTypes: true })) {
      const [source, target] = [join(from, entry.name), join(to, entry.name)]
      if (entry.isDirectory() && entry.name !== 'data') copyLogs(source, target)
      if (!entry.isFile() || !WANTED.test(entry.name)) continue
      mkdirSync(to, { recursive: true })
      attempt(() => copyFileSync(source, target))
    }
  })
}

/**
 * Removes a server's directory. In a CI step the logs are always copied first, because servers are cleaned up before
 * the result of their test is known.
 */
export function removeServerDirectory(directory: string): void {
  if (stepDirectory !== undefined && existsSync(directory))
    copyLogs(directory, join(stepDirectory, basename(directory)))
  rmSync(directory, { recursive: true, force: true, maxRetries: 5 })
}
