/**
 * Deadlines for every wait. They do not count the time in which this process was blocked or paused, because a server
 * must not be blamed for a response that the exporter could not read, or for a request that it could not send.
 */

/**
 * A wait checks this often whether the process was blocked, so a block of any length uses up at most this much of the
 * wait's deadline.
 */
const stepMs = 250
/** A timer that is at most this late does not indicate that the process was blocked. */
const usualDelayMs = 50

let blockedMs = 0
/** The end of the latest block. Many timers are late because of one block, and it must count only once. */
let blockedUntil = -Infinity

/**
 * `performance.now` minus the time for which waits have found the process blocked. Use it to divide one deadline among
 * several waits, and never for the age of polled data.
 */
export function unblockedNow(): number {
  return performance.now() - blockedMs
}

/**
 * Records that the process was blocked if a timer is overdue. Returns the part of the timer's delay that does not count
 * as blocked time.
 */
function noteDelay(dueAt: number): number {
  const now = performance.now()
  if (now - dueAt <= usualDelayMs) return Math.max(0, now - dueAt)
  blockedMs += Math.max(0, now - Math.max(dueAt, blockedUntil))
  blockedUntil = now
  return 0
}

/**
 * Returns the result of `work`, or undefined if `ms` elapse or `signal` is aborted first. The work is not cancelled:
 * the caller has to stop it.
 */
export function deadline<T>(work: Promise<T>, ms: number, signal?: AbortSignal): Promise<T | undefined> {
  if (signal?.aborted === true) return Promise.resolve(undefined)
  return new Promise((resolve, reject) => {
    let leftMs = ms
    let dueAt = 0
    let timer: NodeJS.Timeout | undefined
    const startStep = (): void => {
      const waitMs = Math.min(leftMs, stepMs)
      leftMs -= waitMs
      dueAt = performance.now() + waitMs
      timer = setTimeout(endStep, waitMs)
    }
    const endStep = (): void => {
      leftMs -= noteDelay(dueAt)
      if (leftMs > 0) startStep()
      // After a busy period, Node runs timers before it reads sockets. Read a response that has already arrived first.
      else setImmediate(expire)
    }
    const stop = (): void => {
      if (timer === undefined) return
      clearTimeout(timer)
      timer = undefined
      signal?.removeEventListener('abort', expire)
      noteDelay(dueAt)
    }
    const expire = (): void => {
      stop()
      resolve(undefined)
    }
    startStep()
    signal?.addEventListener('abort', expire)
    work.then(
      (result) => {
        stop()
        resolve(result)
      },
      (error: unknown) => {
        stop()
        reject(error instanceof Error ? error : new Error(String(error)))
      },
    )
  })
}

/** Resolves after `ms`, or as soon as `signal` is aborted. */
export function pause(ms: number, signal: AbortSignal): Promise<unknown> {
  return deadline(new Promise<never>(() => undefined), ms, signal)
}
