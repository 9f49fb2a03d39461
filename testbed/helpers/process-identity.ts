/** Identifies processes by pid and start time, so that clean-up never kills a process that has reused a pid. */
import { spawnSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'

/** A pid can be reused, but a pid and a start time identify one process. */
export interface ProcessIdentity {
  readonly pid: number
  /**
   * The process's start time, only for comparison. Undefined if the process had exited, or if neither /proc nor `ps`
   * shows it.
   */
  readonly startTime: string | undefined
}

export function identify(pid: number): ProcessIdentity {
  return { pid, startTime: statusOf(pid)?.startTime }
}

export function isAlive(pid: number): boolean {
  try {
    process.kill(pid, 0)
    return statusOf(pid)?.isZombie !== true
  } catch (error) {
    return error instanceof Error && 'code' in error && error.code === 'EPERM'
  }
}

/** True only if this very process is still running. Always false without a start time. */
export function isStillRunning(identity: ProcessIdentity): boolean {
  const status = statusOf(identity.pid)
  return status !== undefined && status.startTime === identity.startTime && !status.isZombie
}

/** True only if this very process has exited. That is not the opposite of `isStillRunning`, because `ps` can fail. */
export function hasExited({ pid, startTime }: ProcessIdentity): boolean {
  return startTime !== undefined && (!isAlive(pid) || (statusOf(pid)?.startTime ?? startTime) !== startTime)
}

/**
 * Sends SIGKILL and blocks for up to 5 s until the processes are gone, so that their directories and namespaces can be
 * removed.
 */
export function killNow(identities: readonly ProcessIdentity[]): void {
  const running = identities.filter(isStillRunning)
  for (const { pid } of running) tryKill(pid, 'SIGKILL')
  const end = performance.now() + 5_000
  const clock = new Int32Array(new SharedArrayBuffer(4))
  // Block on purpose: this runs in an exit handler, where asynchronous code does not run.
  while (running.some(isStillRunning) && performance.now() < end) Atomics.wait(clock, 0, 0, 10)
}

export async function killAndWait(identities: readonly ProcessIdentity[]): Promise<void> {
  const running = identities.filter(isStillRunning)
  for (const { pid } of running) tryKill(pid, 'SIGKILL')
  const end = performance.now() + 10_000
  while (running.some(isStillRunning) && performance.now() < end) await sleep(10)
}

function tryKill(pid: number, signal: NodeJS.Signals): void {
  try {
    process.kill(pid, signal)
  } catch {
    // Already gone.
  }
}

/** The parent's pid: 1 for an orphan. Undefined if the process has exited, or its status is unknown. */
export function parentOf(pid: number): number | undefined {
  return statusOf(pid)?.parent
}

interface Status {
  readonly isZombie: boolean
  readonly parent: number
  readonly startTime: string
}

function statusOf(pid: number): Status | undefined {
  return statusFromProc(pid) ?? (statusFromProc(process.pid) === undefined ? statusFromPs(pid) : undefined)
}

function statusFromProc(pid: number): Status | undefined {
  try {
    const stat = readFileSync(`/proc/${pid}/stat`, 'utf8')
    // The second field is the command in parentheses and may hold spaces and parentheses itself.
    const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ')
    const startTime = fields[19]
    return startTime === undefined ? undefined : { isZombie: fields[0] === 'Z', parent: Number(fields[1]), startTime }
  } catch {
    return undefined
  }
}

/** Reads a process's status from `ps`, for systems without /proc such as macOS. */
function statusFromPs(pid: number): Status | undefined {
  const { status, stdout } = spawnSync('ps', ['-o', 'state=', '-o', 'ppid=', '-o', 'lstart=', '-p', `${pid}`], {
    encoding: 'utf8',
    timeout: 5_000,
    // A later run compares the start time as text, and may have another language or time zone.
    env: { PATH: process.env['PATH'], LC_ALL: 'C', TZ: 'UTC0' },
  })
  if (status !== 0) return undefined
  const [state = '', parent, ...start] = stdout.trim().split(/\s+/)
  if (start.length === 0) return undefined
  return { isZombie: state.startsWith('Z'), parent: Number(parent), startTime: start.join(' ') }
}
