/**
 * Time zones, for log lines whose timestamps have no UTC offset.
 */

/** Returns a zone's UTC offset in minutes at a given Unix time in ms. */
export type TimeZone = (at: number) => number

const quarterMs = 15 * 60_000
const maxCachedOffsets = 4_096

/** Offsets of up to 14 hours, which covers every real zone. */
const zoneOffset = /^[+-](?:0\d|1[0-4]):[0-5]\d$/

/**
 * Java's short zone ids (`ZoneId.SHORT_IDS`). Most are ambiguous: IST also means Irish and Israeli time, and CST also
 * means Chinese time.
 */
const abbreviations: ReadonlyMap<string, string> = new Map([
  ['ACT', 'Australia/Darwin'],
  ['AET', 'Australia/Sydney'],
  ['AGT', 'America/Argentina/Buenos_Aires'],
  ['ART', 'Africa/Cairo'],
  ['AST', 'America/Anchorage'],
  ['BET', 'America/Sao_Paulo'],
  ['CAT', 'Africa/Maputo'],
  ['CNT', 'America/St_Johns'],
  ['CST', 'America/Chicago'],
  ['CTT', 'Asia/Shanghai'],
  ['EAT', 'Africa/Nairobi'],
  ['ECT', 'Europe/Paris'],
  ['EST', '-05:00'],
  ['IET', 'America/Indiana/Indianapolis'],
  ['IST', 'Asia/Kolkata'],
  ['JST', 'Asia/Tokyo'],
  ['MIT', 'Pacific/Apia'],
  ['MST', '-07:00'],
  ['NET', 'Asia/Yerevan'],
  ['NST', 'Pacific/Auckland'],
  ['PLT', 'Asia/Karachi'],
  ['PNT', 'America/Phoenix'],
  ['PRT', 'America/Puerto_Rico'],
  ['PST', 'America/Los_Angeles'],
  ['SST', 'Pacific/Guadalcanal'],
  ['VST', 'Asia/Ho_Chi_Minh'],
])

/** The messages are printed after the option's name, as in `--time-zone: "IST" is taken as Asia/Kolkata ...`. */
export type ZoneChoice =
  | { readonly ok: true; readonly zone: TimeZone; readonly warning: string | undefined }
  | { readonly ok: false; readonly message: string }

/** Validates the value of a time zone option. An undefined name selects the machine's zone. */
export function chooseTimeZone(name: string | undefined): ZoneChoice {
  const shown = JSON.stringify(name?.slice(0, 60))
  const upperCase = name?.toUpperCase() ?? ''
  // Reject BST. Nearly every user means British Summer Time, but Java reads it as Bangladesh time, five hours ahead.
  if (upperCase === 'BST')
    return { ok: false, message: `${shown} is the name of several time zones: write Europe/London, or Asia/Dhaka` }
  const zone = parseTimeZone(name)
  if (zone === undefined)
    return { ok: false, message: `${shown} is no time zone: write one as in Europe/Berlin, UTC or +02:00` }
  const fullName = abbreviations.get(upperCase)
  if (fullName === undefined) return { ok: true, zone, warning: undefined }
  const meaning = zoneOffset.test(fullName) ? `${fullName} all year` : fullName
  const advice = 'an abbreviation can stand for several zones, so write the full name, as in Europe/Berlin'
  return { ok: true, zone, warning: `${shown} is taken as ${meaning}: ${advice}` }
}

/**
 * Parses a zone such as `Europe/Berlin` or `+02:00`. An undefined name selects the machine's zone. Returns undefined
 * for an unknown zone.
 */
export function parseTimeZone(name: string | undefined): TimeZone | undefined {
  if (name === undefined) return (at) => 0 - new Date(at).getTimezoneOffset()
  const fullName = abbreviations.get(name.toUpperCase()) ?? name
  if (!/^[+-]/.test(fullName)) return ianaZone(fullName)
  const minutes = zoneOffset.test(fullName) ? parseOffset(fullName) : undefined
  return minutes === undefined ? undefined : () => minutes
}

export function machineZone(): string {
  return Temporal.Now.timeZoneId()
}

/** Parses the UTC offset of a timestamp (`Z`, `+02:00`, `+0200`, `+02`) to minutes. */
export function parseOffset(text: string): number | undefined {
  if (text === 'Z' || text === 'z') return 0
  const parts = /^([+-])(\d\d)(?::?([0-5]\d))?$/.exec(text)
  if (parts === null || Number(parts[2]) > 18) return undefined
  const minutes = Number(parts[2]) * 60 + Number(parts[3] ?? 0)
  return parts[1] === '-' ? -minutes : minutes
}

function ianaZone(timeZone: string): TimeZone | undefined {
  const offsetIn = (quarter: number): number =>
    new Temporal.ZonedDateTime(BigInt(quarter * quarterMs) * 1_000_000n, timeZone).offsetNanoseconds / 60e9
  try {
    offsetIn(0)
  } catch {
    return undefined
  }
  // Cache the UTC offset, because Temporal takes microseconds per call, which is too slow for several hundred thousand
  // lines a second. One cache entry covers a quarter of an hour, because zones change their offset only on a quarter
  // hour.
  const cache = new Map<number, number>()
  return (at) => {
    if (cache.size >= maxCachedOffsets) cache.clear()
    return cache.getOrInsertComputed(Math.floor(at / quarterMs), offsetIn)
  }
}

/**
 * Converts a local time to Unix ms. `wall` is the local time, parsed as if it were UTC. Daylight saving time causes two
 * special cases:
 *
 * - In autumn, one hour occurs twice. The first occurrence is used, unless `after` (the time of the previous log line)
 *   is more than ten minutes past it.
 * - In spring, one hour is skipped. A time in that hour uses the UTC offset from before the change.
 */
export function instantOf(wall: number, zone: TimeZone, after: number | undefined): number {
  const early = wall - zone(wall - 86_400_000) * 60_000
  const late = wall - zone(wall + 86_400_000) * 60_000
  if (early === late) return early
  const isEarly = early + zone(early) * 60_000 === wall
  const isLate = late + zone(late) * 60_000 === wall
  if (isEarly && isLate)
    return after !== undefined && after > Math.min(early, late) + 600_000
      ? Math.max(early, late)
      : Math.min(early, late)
  if (isEarly) return early
  return isLate ? late : early
}
