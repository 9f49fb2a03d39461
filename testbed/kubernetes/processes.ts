/** Long-running child processes that write to a log file, and end with this process even after `kill -9`. */
import { spawn } from 'node:child_process'
import { appendFileSync, closeSync, openSync } from 'node:fs'
import { atExit } from '../helpers/at-exit.ts'
import type { Strings } from './objects.ts'

export interface Child {
  readonly pid: number | undefined
  /** The exit code, or the signal's name. */
  readonly exited: Promise<number | string>
  readonly signal: (signal: NodeJS.Signals) => void
}

export function startChild(
  command: readonly string[],
  log: string,
  cwd: string,
  env: Strings = {},
  onOutput?: (text: string) => void,
): Child {
  const file = openSync(log, 'a')
  const child = spawn('setpriv', ['--pdeathsig=KILL', ...command], {
    cwd,
    env: { PATH: '/usr/sbin:/usr/bin:/sbin:/bin', ...env },
    stdio: onOutput === undefined ? ['ignore', file, file] : ['ignore', 'pipe', 'pipe'],
  })
  closeSync(file)
  for (const stream of [child.stdout, child.stderr])
    stream?.setEncoding('utf8').on('data', (text: string) => {
      appendFileSync(log, text)
      onOutput?.(text)
    })
  const exited = new Promise<number | string>((resolve) => {
    child.on('error', (error) => resolve(error.message))
    child.on('close', (code, signal) => resolve(code ?? String(signal)))
  }).finally(atExit(() => child.kill('SIGKILL')))
  return { pid: child.pid, exited, signal: (signal) => void child.kill(signal) }
}
