/** Makes this process exit with its parent, so that no orphaned cluster keeps running. */
import { parentOf } from './process-identity.ts'

const CHECK_MS = 500

/** Exits, with all clean-up, when the parent process has exited. */
export function exitWithParent(): void {
  const parent = process.ppid
  every(() => process.ppid === parent)
}

/**
 * Exits when npm exits. `npm run` starts this process through a shell, and SIGTERM for npm stops only that shell. Does
 * nothing if npm did not start this process.
 */
export function exitWithNpm(): void {
  if (process.env['npm_lifecycle_event'] === undefined) return
  const parent = process.ppid
  const grandparent = parentOf(parent)
  // An unknown parent is no reason to exit: `ps` can fail.
  const hasSameGrandparent = (): boolean =>
    grandparent === undefined || (parentOf(parent) ?? grandparent) === grandparent
  every(() => process.ppid === parent && hasSameGrandparent())
}

function every(isAsBefore: () => boolean): void {
  setInterval(() => {
    if (!isAsBefore()) process.exit(1)
  }, CHECK_MS).unref()
}
