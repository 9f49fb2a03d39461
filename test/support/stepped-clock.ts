import { afterEach, beforeEach, vi } from 'vitest'

const real = { setInterval, clearInterval }
const toFake = ['setTimeout', 'clearTimeout', 'setInterval', 'clearInterval', 'performance'] as const

/**
 * Installs a fake clock that advances 1 ms at each timer iteration of the event loop. No time passes while a busy
 * machine runs other processes, so load cannot make a deadline expire before a response arrives. Sockets stay real.
 */
export function useSteppedClock(): void {
  beforeEach(() => {
    vi.useFakeTimers({
      toFake: [...toFake],
      shouldAdvanceTime: true,
      advanceTimeDelta: 1,
    })
    // Start the clock at one hour, like a process that has been running for a while.
    vi.advanceTimersByTime(3_600_000)
    // Make consecutive readings differ, as they do on the real clock.
    const now = performance.now.bind(performance)
    let readings = 0
    performance.now = () => now() + ++readings / 1e6
  })
  afterEach(() => {
    vi.useRealTimers()
  })
}

/**
 * Like `useSteppedClock`, but with longer steps, for tests that wait for seconds. The clock stands still while the disk
 * works, because that takes real time and not iterations. A test that compares `Date` with the times of files needs
 * `hasRealDate`.
 */
export function useFastClock(stepMs = 20, { hasRealDate = false } = {}): void {
  let timer: NodeJS.Timeout | undefined
  beforeEach(() => {
    vi.useFakeTimers({ toFake: hasRealDate ? [...toFake] : [...toFake, 'Date'] })
    let areSocketsWorking = false
    timer = real.setInterval(() => {
      if (areSocketsWorking || process.getActiveResourcesInfo().some((name) => /^FSReq|CloseReq$/.test(name))) return
      vi.advanceTimersByTime(stepMs)
      areSocketsWorking = true
      void letSocketsWork().then(() => (areSocketsWorking = false))
    }, 1)
  })
  afterEach(() => {
    real.clearInterval(timer)
    vi.useRealTimers()
  })
}

/**
 * Waits for ten iterations of the event loop. A round trip over a socket takes several. On a busy machine each iteration
 * would otherwise be a step of the clock, and the round trip would seem slow.
 */
async function letSocketsWork(): Promise<void> {
  for (let i = 0; i < 10; i++) await new Promise(setImmediate)
}

/** Advances a fake clock, and lets the sockets work between its steps. */
export async function pass(ms: number, stepMs = 50): Promise<void> {
  for (let passed = 0; passed < ms; passed += stepMs) {
    vi.advanceTimersByTime(stepMs)
    await letSocketsWork()
  }
}

/** Advances a fake clock until `work` is done. */
export async function finished<T>(work: Promise<T>, stepMs = 10): Promise<T> {
  const progress = { isDone: false }
  void work.finally(() => (progress.isDone = true))
  while (!progress.isDone) await pass(stepMs, stepMs)
  return work
}
