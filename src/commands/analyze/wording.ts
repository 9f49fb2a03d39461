/** Formats times, durations and sizes for the report. */
import { offsetText } from '../../collect/logs/parse/zone-names.ts'
import type { TimeZone } from '../../model/time/time-zone.ts'
import { count, fullList } from '../../model/text/text.ts'

/** Formats times in the logs' time zone. Includes the date only if the logs span several days. */
export interface LogClock {
  /** `2026-11-22 17:31:14.375` */
  full(at: number): string
  /** `17:31:14.375` or `11-22 17:31:14.375`. Includes the year if the logs span several years. */
  time(at: number): string
  /** Like `time`, without the milliseconds. */
  seconds(at: number): string
  /** Whether `time` and `seconds` include the date. */
  readonly hasDate: boolean
  /** The length of the strings that `time` returns. */
  readonly width: number
  /** `UTC`, `+01:00`. */
  zoneAt(at: number): string
}

export function logClockOf(zone: TimeZone, from = 0, until = from): LogClock {
  const local = (at: number): string => new Date(at + zone(at) * 60_000).toISOString()
  const first = local(from)
  const last = local(until)
  const begin = first.slice(0, 10) === last.slice(0, 10) ? 11 : first.slice(0, 4) === last.slice(0, 4) ? 5 : 0
  return {
    hasDate: begin < 11,
    width: 23 - begin,
    full: (at) => local(at).slice(0, 23).replace('T', ' '),
    time: (at) => local(at).slice(begin, 23).replace('T', ' '),
    seconds: (at) => local(at).slice(begin, 19).replace('T', ' '),
    zoneAt: (at) => (zone(at) === 0 ? 'UTC' : offsetText(zone(at))),
  }
}

/** `812 bytes`, `1.4 kB`, `0.2 MB`. */
export function decimalBytesText(bytes: number): string {
  if (bytes < 1000) return count(bytes, 'byte')
  return bytes < 100_000 ? `${(bytes / 1e3).toFixed(1)} kB` : `${(bytes / 1e6).toFixed(1)} MB`
}

/** The report shows the end time of a step only if the step lasted longer than this. */
const longMs = 1000

/** `17:31:14.375`, or `17:31:14.375 to 17:31:57.572`. */
export const spanText = ({ at, until }: { readonly at: number; readonly until: number }, clock: LogClock): string =>
  isLong({ at, until }) ? `${clock.time(at)} to ${clock.time(until)}` : clock.time(at)

export const isLong = ({ at, until }: { readonly at: number; readonly until: number }): boolean => until - at > longMs

/** `broker 1`, `brokers 1 and 2`. */
export const named = (what: string, ids: readonly number[]): string =>
  `${what}${ids.length === 1 ? '' : 's'} ${fullList(ids)}`

/** `27 ms`, `18.8 s`, `2 min 3 s`, `3 h 5 min`. */
export function duration(ms: number): string {
  const whole = Math.abs(Math.round(ms))
  if (whole < 1000) return `${whole} ms`
  if (whole < 59_950) return `${(whole / 1000).toFixed(1)} s`
  const seconds = Math.round(whole / 1000)
  if (seconds < 3600) return `${Math.floor(seconds / 60)} min ${seconds % 60} s`
  const minutes = Math.round(seconds / 60)
  return `${Math.floor(minutes / 60)} h ${minutes % 60} min`
}

/** The offset of a step from the start of its incident, such as `+1.200 s`. Negative for earlier steps. */
export const afterText = ({ afterMs }: { readonly afterMs: number }): string =>
  `${afterMs < 0 ? '' : '+'}${(afterMs / 1000).toFixed(3)} s`
