/** Waiting with deadlines, for the testbed and for tests. */
import { setTimeout as sleep } from 'node:timers/promises'

/** Polls until the condition is true. Rejects after the deadline, with the condition's last error if it threw one. */
export async function waitUntil(
  what: string,
  condition: () => Promise<boolean> | boolean,
  deadlineMs: number,
  everyMs = 100,
): Promise<void> {
  const end = performance.now() + deadlineMs
  for (;;) {
    let reason = ''
    try {
      if (await condition()) return
    } catch (error) {
      if (error instanceof PermanentFailure) throw error
      reason = error instanceof Error ? `: ${error.message}` : ''
    }
    if (performance.now() >= end) throw new Error(`${what}: not within ${deadlineMs / 1000} s${reason}`)
    await sleep(everyMs)
  }
}

/** A condition throws this to stop `waitUntil` immediately, because retrying cannot succeed. */
export class PermanentFailure extends Error {}

export async function withDeadline<T>(what: string, work: Promise<T>, deadlineMs: number): Promise<T> {
  let timer: NodeJS.Timeout | undefined
  const late = new Promise<never>((_resolve, reject) => {
    timer = setTimeout(() => reject(new Error(`${what}: not done after ${deadlineMs / 1000} s`)), deadlineMs)
  })
  try {
    return await Promise.race([work, late])
  } finally {
    clearTimeout(timer)
  }
}
