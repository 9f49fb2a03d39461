/** Formats the times of a report, so that the HTML, the Markdown and the chart write them alike. */
import type { TimeZone } from '../../model/time/time-zone.ts'

export const utc: TimeZone = () => 0

export const dayMs = 86_400_000

const localIso = (at: number, zone: TimeZone): string => new Date(at + zone(at) * 60_000).toISOString()

/** `2026-12-26` */
export const dateText = (at: number, zone: TimeZone): string => localIso(at, zone).slice(0, 10)

/** `03:12:04` */
export const clockText = (at: number, zone: TimeZone): string => localIso(at, zone).slice(11, 19)

/** `03:12:04.375` */
export const preciseClockText = (at: number, zone: TimeZone): string => localIso(at, zone).slice(11, 23)

/** `UTC`, `UTC+05:30`. */
export function zoneText(at: number, zone: TimeZone): string {
  const minutes = zone(at)
  if (minutes === 0) return 'UTC'
  return `UTC${minutes < 0 ? '-' : '+'}${clockText(Math.abs(minutes) * 60_000, utc).slice(0, 5)}`
}

/** `2026-12-26 03:12:04 UTC` */
export const momentText = (at: number, zone: TimeZone): string =>
  `${dateText(at, zone)} ${clockText(at, zone)} ${zoneText(at, zone)}`

/** The time of day, with the date and the zone only where they differ from those of `start`. */
export function timeSince(start: number, at: number, zone: TimeZone, format = clockText): string {
  const date = dateText(at, zone) === dateText(start, zone) ? '' : `${dateText(at, zone)} `
  const offset = zone(at) === zone(start) ? '' : ` ${zoneText(at, zone)}`
  return `${date}${format(at, zone)}${offset}`
}
