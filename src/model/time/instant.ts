import { uptime } from 'node:os'

/**
 * One moment, read from both the monotonic clock and the system clock. Ages are computed from `mono`. `wall` is only
 * for timestamps that leave the process.
 */
export interface Instant {
  /** Milliseconds on the monotonic clock. */
  readonly mono: number
  /** Unix ms on the system clock, which may jump. */
  readonly wall: number
}

export type Clock = () => Instant

/**
 * The smallest difference between the two clocks that counts as a step of the system clock. Smaller differences come
 * from reading the clocks one after the other.
 */
const minClockStepMs = 1_000

/** How far the system clock was set between two moments: negative if back, and 0 if it was not set. */
export function clockStepMs(before: Instant, now: Instant): number {
  const stepMs = Math.round(now.wall - before.wall - (now.mono - before.mono))
  return Math.abs(stepMs) < minClockStepMs ? 0 : stepMs
}

/**
 * Wraps a clock so that `mono` includes the time in which the machine was suspended. The monotonic clock stops during a
 * suspension, which therefore looks like a step of the system clock. The machine's uptime keeps counting, so it shows
 * how much of a step has really passed.
 */
export function countingSuspension(clock: Clock, uptimeMs: () => number): Clock {
  let last = clock()
  let bootedAt = last.mono - uptimeMs()
  let suspendedMs = 0
  return () => {
    const now = clock()
    const stepMs = clockStepMs(last, now)
    last = now
    if (stepMs > 0) {
      const missedMs = bootedAt - (now.mono - uptimeMs())
      bootedAt -= missedMs
      if (missedMs >= minClockStepMs) suspendedMs += Math.min(missedMs, stepMs)
    }
    return { mono: now.mono + suspendedMs, wall: now.wall }
  }
}

/** The machine's uptime, or NaN in a sandbox that hides it. */
function machineUptimeMs(): number {
  try {
    return uptime() * 1_000
  } catch {
    return Number.NaN
  }
}

export const systemClock = countingSuspension(() => ({ mono: performance.now(), wall: Date.now() }), machineUptimeMs)

/** Converts a monotonic time to Unix ms. */
export const wallOf = (mono: number, at: Instant): number => at.wall - at.mono + mono

const unitsMs = { ms: 1, s: 1_000, m: 60_000, h: 3_600_000, d: 86_400_000, w: 604_800_000 } as const

/**
 * Parses a duration in the syntax of Go and Prometheus (`24h`, `1h30m`, `500ms`, `1.5s`) to milliseconds. Returns
 * undefined if it is invalid.
 */
export function parseDuration(text: string): number | undefined {
  if (text === '0') return 0
  if (!/^(?:\d+(?:\.\d+)?(?:ms|s|m|h|d|w))+$/.test(text)) return undefined
  let total = 0
  for (const [, amount, unit] of text.matchAll(/(\d+(?:\.\d+)?)(ms|[smhdw])/g)) {
    total += Number(amount) * unitsMs[unit as keyof typeof unitsMs]
  }
  return Math.round(total)
}

export const secondsUntil = (at: number, now: number): number => Math.max(0, Math.round((at - now) / 1_000))
