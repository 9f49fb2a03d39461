/**
 * Detects a wrong `--logs.time-zone`, from fresh lines whose timestamps are consistently off by a multiple of 15
 * minutes. Otherwise the mistake would go unnoticed: events would be counted, but with times that are hours off.
 */
import { machineZone, parseTimeZone } from '../../../model/time/time-zone.ts'
import { offsetText } from './zone-names.ts'

export const quarterMs = 15 * 60_000
/** Allows for the delay until a line is read, and for clock skew between machines. */
const toleranceMs = 30_000
/**
 * A mismatch is reported only if the same offset lasts for this many lines and this long. This avoids a false warning
 * when old lines are copied into the log.
 */
const enoughLines = 5
const enoughMs = 30_000

/** The largest difference between any two time zones. */
export const maxZoneOffsetMs = 26 * 3_600_000

/** By how much a wrong time zone has shifted a line that was written now. 0 if no zone explains its timestamp. */
export function zoneOffsetOf(at: number, nowMs: number): number {
  const offsetMs = Math.round((at - nowMs) / quarterMs) * quarterMs
  return Math.abs(at - nowMs - offsetMs) <= toleranceMs ? offsetMs : 0
}

export class ZoneMismatchDetector {
  #offsetMs = 0
  #lines = 0
  #sinceMs = 0
  #hasReported = false

  /**
   * Returns the offset in minutes, once, when a mismatch is confirmed. `at` is the line's timestamp, and `nowMs` when
   * it was read.
   */
  take(at: number, nowMs: number): number | undefined {
    const offsetMs = zoneOffsetOf(at, nowMs)
    const fits = offsetMs !== 0
    if (!fits || offsetMs !== this.#offsetMs) {
      this.#offsetMs = offsetMs
      this.#lines = 0
      this.#sinceMs = nowMs
    }
    if (!fits) return undefined
    this.#lines++
    if (this.#hasReported || this.#lines < enoughLines || nowMs - this.#sinceMs < enoughMs) return undefined
    this.#hasReported = true
    return offsetMs / 60_000
  }
}

/** The range of real UTC offsets, in minutes. */
const [minOffset, maxOffset] = [-12 * 60, 14 * 60]

/**
 * The log fields of the warning about a wrong time zone:
 * - `in_use`: the zone that the exporter uses.
 * - `fits`: the UTC offset that would match the timestamps, which do not reveal a zone's name. Absent if no real zone
 *   has that offset, which means that a clock is wrong.
 */
export function fittingZone(
  zone: string | undefined,
  minutesOff: number,
  nowMs: number,
): { readonly in_use: string; readonly fits?: string } {
  const inUse = { in_use: zone ?? machineZone() }
  const minutes = (parseTimeZone(zone)?.(nowMs) ?? 0) + minutesOff
  return minutes < minOffset || minutes > maxOffset ? inUse : { ...inUse, fits: offsetText(minutes) }
}
