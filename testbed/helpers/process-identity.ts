/** Identifies processes by pid and start time, so that clean-up never kills a process that has reused a pid. */
import { readFileSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'

/** A pid can be reused, but a pid and a start time identify one process. */
export interface ProcessIdentity {
  readonly pid: number
  /** Clock ticks since boot; undefined where there is no /proc. */
  readonly startTime: string | undefined
}

export function identify(pid: number): ProcessIdentity {
  return { pid, startTime: startTimeOf(pid) }
}

export function isAlive(pid: number): boolean {
  try {
    process.kill(pid, 0)
    return !isZombie(pid)
  } catch (error) {
    return error instanceof Error && 'code' in error && error.code === 'EPERM'
  }
}

/** True only if this very process is still running. Always false without a start time. */
export function isStillRunning(identity: ProcessIdentity): boolean {
  return identity.startTime !== undefined && startTimeOf(identity.pid) === identity.startTime && !isZombie(identity.pid)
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

function statFields(pid: number): string[] | undefined {
  try {
    const stat = readFileSync(`/proc/${pid}/stat`, 'utf8')
    // The second field is the command in parentheses and may hold spaces and parentheses itself.
    return stat.slice(stat.lastIndexOf(')') + 2).split(' ')
  } catch {
    return undefined
  }
}

/** The parent's pid: 1 for an orphan. Undefined if the process has exited or there is no /proc. */
export function parentOf(pid: number): number | undefined {
  const parent = statFields(pid)?.[1]
  return parent === undefined ? undefined : Number(parent)
}

function startTimeOf(pid: number): string | undefined {
  return statFields(pid)?.[19]
}

function isZombie(pid: number): boolean {
  return statFields(pid)?.[0] === 'Z'
}
