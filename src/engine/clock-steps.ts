/** Notices that the system clock was set, and decides how far the times from the state file move with it. */
import { clockStepMs, type Instant } from '../model/time/instant.ts'
import type { ClockStep } from '../model/time/time-shift.ts'

/**
 * The period in which no exporter ran. Its start and end come from the system clock, because no monotonic clock spans
 * two processes.
 */
interface ExporterDowntime {
  readonly writtenAt: number
  /** The start of this process, by the system clock as it is set now. */
  readonly startedAt: number
  /** How far the times from the state file have been moved. */
  readonly movedMs: number
}

export class ClockSteps {
  #downtime: ExporterDowntime | undefined

  /**
   * The clock step since the state file was written, if one is evident. A file from the future shows that the clock was
   * set back while no exporter ran.
   */
  sinceWriting(writtenAt: number, now: Instant): ClockStep | undefined {
    const byMs = Math.min(0, now.wall - writtenAt)
    this.#downtime = { writtenAt, startedAt: now.wall, movedMs: byMs }
    return byMs === 0 ? undefined : { byMs }
  }

  /**
   * The clock step between two instants, if any. A step that brings the start of this process closer to the writing of
   * the state file is taken to correct a clock that was wrong at boot. The file's times were right in that case, so
   * they return to their written values.
   */
  between(before: Instant, now: Instant): ClockStep | undefined {
    const byMs = clockStepMs(before, now)
    if (byMs === 0) return undefined
    if (this.#downtime === undefined) return { byMs }
    const { writtenAt, startedAt, movedMs } = this.#downtime
    const downMs = startedAt + byMs - writtenAt
    const isCorrection = downMs >= 0 && downMs < Math.abs(startedAt - writtenAt)
    this.#downtime = { writtenAt, startedAt: startedAt + byMs, movedMs: isCorrection ? 0 : movedMs + byMs }
    return isCorrection ? { byMs, restored: { until: writtenAt + movedMs, byMs: -movedMs } } : { byMs }
  }
}
