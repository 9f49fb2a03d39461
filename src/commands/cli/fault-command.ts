/** Runs the user's command for `failover-test`: locally, as given, and without a shell. */
import { spawn } from 'node:child_process'

export type CommandState =
  | { readonly kind: 'running'; readonly pid: number | undefined }
  | { readonly kind: 'succeeded' }
  /** `text` completes "The command ...". */
  | { readonly kind: 'failed' | 'not_started'; readonly text: string }

/** Starts a command, and returns a function that reports its state. */
export type StartCommand = (argv: readonly string[]) => () => CommandState

/**
 * The command is never killed, because its remaining steps may be the ones that undo the fault. It keeps the terminal
 * for password prompts. Its output goes to stderr, so that stdout has only the result.
 */
export const startCommand: StartCommand = ([program = '', ...words]) => {
  let state: CommandState
  const notStarted = (error: NodeJS.ErrnoException): CommandState => {
    const reason = error.code === 'ENOENT' ? `${program} was not found (no shell is used)` : error.message
    return { kind: 'not_started', text: `could not be started: ${reason}` }
  }
  try {
    const child = spawn(program, words, { stdio: ['inherit', 2, 2] })
    state = { kind: 'running', pid: child.pid }
    child.once('error', (error) => (state = notStarted(error)))
    child.once('exit', (code, signal) => {
      const text = code === null ? `was ended by ${signal ?? 'a signal'}` : `exited with code ${code}`
      state = code === 0 ? { kind: 'succeeded' } : { kind: 'failed', text }
    })
  } catch (error) {
    state = notStarted(error as NodeJS.ErrnoException)
  }
  return () => state
}
