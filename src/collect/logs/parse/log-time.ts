// Reads the dates and times that log layouts, syslog and log collectors write.
import { instantOf, type TimeZone } from '../../../model/time/time-zone.ts'
import { monthOf } from './month-names.ts'
import { owned } from './owned.ts'
import { canMean, offsetOf, zonePattern } from './zone-names.ts'

/** The offset of the Thai Buddhist calendar, which Java uses in a Thai locale. */
const buddhistYears = 543
/** The length of `2024-02-23 07:47:50`. */
const secondsLength = 19
const dayMs = 86_400_000
const maxValueLength = 64

const monthName = '(?<name>\\p{L}{3,10})\\.?'
const halfAndZone = `(?:[ \\u202f]?(?<half>[AaPp][Mm])\\b)?(?<zone>${zonePattern})?`
const clock = `(?<hour>\\d\\d?):(?<minute>\\d\\d):(?<second>\\d\\d)(?:[.,:](?<fraction>\\d{1,9}))?${halfAndZone}`
const compactClock = `(?<hour>\\d\\d):?(?<minute>\\d\\d):?(?<second>\\d\\d)(?:[.,:]?(?<fraction>\\d{1,9}))?(?!\\d)${halfAndZone}`

/** `2026-11-22 17:31:48,821`, `2026/11/22T05:31:48 PM CET` */
const usual = new RegExp(`(?<year>\\d{4})[-/](?<month>\\d\\d)[-/](?<day>\\d\\d)[T ]${clock}`, 'y')
const numberFirst: readonly RegExp[] = [
  usual,
  // `20261122T173148,821`, `2026.11.22_17:31:48`
  new RegExp(`(?<year>2\\d{3})[-/.]?(?<month>\\d\\d)[-/.]?(?<day>\\d\\d)[T _]?${compactClock}`, 'y'),
  // `22 Nov 2026 17:31:48`, `22/Nov/2026:17:31:48 +0000`
  new RegExp(`(?<day>\\d\\d?)[ /-]${monthName}[ /-](?<year>\\d{4})[ :] ?${clock}`, 'yu'),
  // `22.11.2026 17:31:48`
  new RegExp(`(?<day>\\d\\d?)\\.(?<month>\\d\\d?)\\.(?<year>20\\d\\d),? ${clock}`, 'y'),
  // `22/11/2026 17:31:48`, `11/22/2026, 5:31:48 PM`
  new RegExp(`(?<first>\\d\\d?)([/-])(?<next>\\d\\d?)\\2(?<year>(?:20)?\\d\\d),? ${clock}`, 'y'),
]
const monthFirst: readonly RegExp[] = [
  // `Nov 22 17:31:48 CET 2026`, as `date` and java.util.Date write it
  new RegExp(`${monthName} {1,2}(?<day>\\d\\d?) ${clock} (?<=[A-Z] )(?<year>20\\d\\d)\\b`, 'yu'),
  // `Nov 22, 2026 @ 17:31:48.821`, `Nov 22 17:31:48`
  new RegExp(`${monthName} {1,2}(?<day>\\d\\d?)(?:,? (?<year>\\d{4})\\b)?(?:,| @)? ${clock}`, 'yu'),
]
/** Seconds, milliseconds, microseconds or nanoseconds since 1970. Seconds have ten digits until 2286. */
const epoch = /[12]\d{9}(?:\d{3}|\d{6}|\d{9}|\.\d{1,9})?\b/y
/** The format of nearly all JSON records. `Date.parse` reads it several times faster than the general parser. */
const isoInUtc = /^20\d\d-\d\d-\d\dT\d\d:\d\d:\d\d(?:\.\d{1,9})?Z$/

type Parts = Readonly<Record<string, string | undefined>>

export interface FoundTime {
  /** Milliseconds since 1970. */
  readonly at: number
  /** The position after the timestamp in the text. */
  readonly end: number
}

/** The end of a timestamp such as `2024-02-23 07:47:50,149` that starts at `at`, or -1 if there is none. */
export function endOfTime(text: string, at: number): number {
  usual.lastIndex = at
  return usual.test(text) ? usual.lastIndex : -1
}

/** Parses a Unix timestamp at `at`. The caller must know from context that the number is a time. */
export function epochAt(text: string, at: number): FoundTime | undefined {
  epoch.lastIndex = at
  const digits = epoch.exec(text)?.[0].replace('.', '')
  // Truncate as text, because nanoseconds exceed the precision of a number.
  return digits === undefined ? undefined : { at: Number(digits.slice(0, 13).padEnd(13, '0')), end: epoch.lastIndex }
}

/** Parses the timestamps of one file, and remembers what earlier lines revealed about their format. */
export class Times {
  readonly #zone: TimeZone
  /** For a date without a year, as in syslog, the parser picks the latest year that puts the date before this time. */
  readonly #latest: number
  /**
   * The time of the previous line. When daylight saving time ends, one hour occurs twice, and this time decides which
   * of the two is meant.
   */
  before: number | undefined
  /** A date such as `02/03/2026` was not read, because no other date had shown whether the day comes first. */
  hasAmbiguousDates = false
  /** Set if a timestamp has an ambiguous zone abbreviation, such as `CST`, that cannot mean the configured zone. */
  ambiguousZone: string | undefined
  /** Whether dates put the day before the month. Learned from an unambiguous date such as `23/02/2026`. */
  #isDayFirst: boolean | undefined
  /**
   * The previous line's timestamp without its milliseconds, as text and parsed. It is cached because consecutive lines
   * are usually logged in the same second.
   */
  #second = ''
  #secondAt = 0

  constructor(zone: TimeZone, latest: number) {
    this.#zone = zone
    this.#latest = latest + dayMs
  }

  /** Parses a timestamp that `endOfTime` has found. */
  at(text: string, at: number, end: number, after = this.before): number | undefined {
    const point = at + secondsLength
    const endsWithMillis = end === point + 4 && (text[point] === ',' || text[point] === '.')
    const millis = endsWithMillis ? Number(text.slice(point + 1, end)) : NaN
    if (millis >= 0 && this.#second !== '' && text.startsWith(this.#second, at)) return this.#secondAt + millis
    const time = this.other(text, at, after)?.at
    if (time !== undefined && millis >= 0) {
      this.#second = owned(text.slice(at, point))
      this.#secondAt = time - millis
    }
    return time
  }

  /** Parses a timestamp in any supported format that includes a date. */
  other(text: string, at: number, after = this.before): FoundTime | undefined {
    for (const form of isDigit(text.charCodeAt(at)) ? numberFirst : monthFirst) {
      form.lastIndex = at
      const parts = form.exec(text)?.groups
      const time = parts && this.#ofParts(parts, after)
      if (time !== undefined) return { at: time, end: form.lastIndex }
    }
    return undefined
  }

  /** Parses a record's time field: a date and time in any format, or a Unix timestamp. */
  ofValue(value: string | number | undefined): number | undefined {
    const text = String(value).slice(0, maxValueLength)
    const utc = isoInUtc.test(text) ? Date.parse(text) : NaN
    return Number.isNaN(utc) ? (this.other(text, 0) ?? epochAt(text, 0))?.at : utc
  }

  /** Returns undefined if the date or time is invalid or ambiguous. */
  #ofParts(parts: Parts, after: number | undefined): number | undefined {
    const [month = 0, day = 0] = this.#monthAndDay(parts)
    const [hour, minute, second] = [hourOf(parts), Number(parts['minute']), Number(parts['second'])]
    if (month < 1 || month > 12 || day < 1 || day > 31 || hour > 23 || minute > 59 || second > 60) return undefined
    // Digits beyond milliseconds are dropped.
    const millis = Number((parts['fraction'] ?? '').slice(0, 3).padEnd(3, '0'))
    const inYear = (year: number): number =>
      this.#instantOf(Date.UTC(year, month - 1, day, hour, minute, second, millis), parts['zone']?.trim(), after)
    if (parts['year'] !== undefined) {
      const year = Number(parts['year'])
      return inYear(year > 2400 ? year - buddhistYears : year)
    }
    const thisYear = new Date(this.#latest).getUTCFullYear()
    const time = inYear(thisYear)
    return time > this.#latest ? inYear(thisYear - 1) : time
  }

  /** Returns an empty list if the date is ambiguous. */
  #monthAndDay(parts: Parts): readonly number[] {
    if (parts['name'] !== undefined) return [monthOf(parts['name']), Number(parts['day'])]
    if (parts['month'] !== undefined) return [Number(parts['month']), Number(parts['day'])]
    const [first, next] = [Number(parts['first']), Number(parts['next'])]
    // With a two-digit year, as in `26/11/22`, the year could also come first.
    const hasFullYear = parts['year']?.length === 4
    if (hasFullYear && first > 12 !== next > 12) this.#isDayFirst = first > 12
    if (hasFullYear && (first === next || this.#isDayFirst !== undefined)) {
      return this.#isDayFirst === true ? [next, first] : [first, next]
    }
    this.hasAmbiguousDates = true
    return []
  }

  #instantOf(wall: number, zone: string | undefined, after: number | undefined): number {
    const offset = zone === undefined ? undefined : offsetOf(zone)
    if (offset !== undefined) return wall - offset * 60_000
    const instant = instantOf(wall, this.#zone, after)
    if (zone !== undefined && !canMean(zone, (wall - instant) / 60_000)) this.ambiguousZone ??= zone
    return instant
  }
}

function hourOf({ hour, half }: Parts): number {
  return half === undefined ? Number(hour) : (Number(hour) % 12) + (/p/i.test(half) ? 12 : 0)
}

export function isDigit(code: number): boolean {
  return code >= 48 && code <= 57
}
