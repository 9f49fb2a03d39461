/** Runs short-lived programs with a deadline. */
import { spawn, spawnSync } from 'node:child_process'
import { atExit } from './at-exit.ts'

export interface Finished {
  /** -1 if a signal killed the process. */
  readonly code: number
  readonly stdout: string
  readonly stderr: string
}

export interface RunOptions {
  readonly deadlineMs: number
  readonly cwd?: string
  /** The whole environment. Default: that of this process. */
  readonly env?: NodeJS.ProcessEnv
}

/** Runs a program to completion. Rejects if it cannot be started. Kills it and rejects at the deadline. */
export function run(command: string, args: readonly string[], options: RunOptions): Promise<Finished> {
  return new Promise((resolve, reject) => {
    const child = spawn(command, args, { cwd: options.cwd, env: options.env, stdio: ['ignore', 'pipe', 'pipe'] })
    const cancelCleanUp = atExit(() => child.kill('SIGKILL'))
    let stdout = ''
    let stderr = ''
    let late = false
    const deadline = setTimeout(() => {
      late = true
      child.kill('SIGKILL')
    }, options.deadlineMs)
    child.stdout.setEncoding('utf8').on('data', (text: string) => (stdout += text))
    child.stderr.setEncoding('utf8').on('data', (text: string) => (stderr += text))
    child.on('error', (error) => {
      clearTimeout(deadline)
      cancelCleanUp()
      reject(error)
    })
    child.on('close', (code) => {
      clearTimeout(deadline)
      cancelCleanUp()
      if (late) {
        reject(
          new Error(`${command} ${args.join(' ')}: not done after ${options.deadlineMs / 1000} s\n${stdout}${stderr}`),
        )
      } else resolve({ code: code ?? -1, stdout, stderr })
    })
  })
}

/** Returns the program's standard output. Rejects on a non-zero exit code. */
export async function runOrThrow(command: string, args: readonly string[], deadlineMs: number): Promise<string> {
  const { code, stdout, stderr } = await run(command, args, { deadlineMs })
  if (code !== 0) throw new Error(`${command} ${args.join(' ')}: exit code ${code}: ${stderr.trim()}`)
  return stdout
}

/** Runs a program synchronously and ignores failures. Meant for clean-up in an exit handler. */
export function runNow(command: string, args: readonly string[]): string {
  const stdio = ['ignore', 'pipe', 'ignore'] as const
  const { error, stdout } = spawnSync(command, args, { timeout: 5_000, encoding: 'utf8', stdio: [...stdio] })
  return error === undefined ? stdout : ''
}

export function isMissing(error: unknown): boolean {
  return error instanceof Error && 'code' in error && error.code === 'ENOENT'
}
