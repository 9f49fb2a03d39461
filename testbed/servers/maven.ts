/** Runs Maven, stops it if its download hangs, and reduces its output to the cause of a failure. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { stripVTControlCharacters } from 'node:util'
import { atExit } from '../helpers/at-exit.ts'

export interface MavenDeadlines {
  /**
   * How long Maven may print nothing before it is stopped. Maven itself waits 30 minutes for an unresponsive
   * repository.
   */
  readonly silenceMs: number
  readonly totalMs: number
}

export const MAVEN_DEADLINES: MavenDeadlines = { silenceMs: 60_000, totalMs: 10 * 60_000 }
const KEPT_CHARACTERS = 20_000
const MAX_CAUSE_CHARACTERS = 300

/** Returns the cause of a failure in one line, or undefined if Maven has succeeded. */
export async function runMaven(args: readonly string[], deadlines = MAVEN_DEADLINES): Promise<string | undefined> {
  // Neither -B nor -q: they hide the progress within a jar, so a slow download would look like one that hangs.
  // `mvn` can be a wrapper that starts Java as its child, so it gets its own process group.
  const child = spawn('mvn', args, { detached: true, stdio: ['ignore', 'pipe', 'pipe'] })
  const kill = (): void => {
    try {
      if (child.pid !== undefined) process.kill(-child.pid, 'SIGKILL')
    } catch {
      // Already gone.
    }
  }
  const cancelCleanUp = atExit(kill)
  let output = ''
  let timeout: string | undefined
  const stopAfter = (ms: number, cause: string): NodeJS.Timeout =>
    setTimeout(() => {
      timeout ??= `${cause} ${ms / 1_000} s`
      kill()
      // A process that has left the group could keep the pipes open.
      child.stdout.destroy()
      child.stderr.destroy()
    }, ms)
  const silence = stopAfter(deadlines.silenceMs, 'no progress for')
  const total = stopAfter(deadlines.totalMs, 'not done after')
  for (const stream of [child.stdout, child.stderr])
    stream.setEncoding('utf8').on('data', (text: string) => {
      output = (output + text).slice(-KEPT_CHARACTERS)
      silence.refresh()
    })
  try {
    await once(child, 'close')
    if (child.exitCode === 0) return undefined
    return timeout ?? causeIn(output) ?? `exit code or signal ${child.exitCode ?? child.signalCode}`
  } finally {
    clearTimeout(silence)
    clearTimeout(total)
    cancelCleanUp()
  }
}

/**
 * The cause of a failure in Maven's output. Its first error is a chain of causes, whose end names the repository and
 * the network error.
 */
export function causeIn(output: string): string | undefined {
  const lines = stripVTControlCharacters(output)
    .split(/[\r\n]+/)
    .filter((line) => line.trim() !== '')
  const line = lines.find((each) => each.startsWith('[ERROR]')) ?? lines[0]
  return line
    ?.replace(/^\[ERROR\]| -> \[Help \d+\]/g, '')
    .replace(/^.* from\/to /, 'repository ')
    .replace(/ transfer failed for \S+/i, '')
    .trim()
    .slice(0, MAX_CAUSE_CHARACTERS)
}
