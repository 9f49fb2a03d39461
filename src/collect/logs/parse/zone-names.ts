/** Converts the zone after a log timestamp (`Z`, `+01:00`, `GMT+1`, `CET`) to a UTC offset. */

/** Abbreviations with one meaning in server logs, in minutes east of Greenwich. */
const offsets: Readonly<Record<string, number>> = {
  Z: 0,
  UTC: 0,
  GMT: 0,
  WET: 0,
  WEST: 60,
  CET: 60,
  MEZ: 60,
  CEST: 120,
  MESZ: 120,
  EET: 120,
  SAST: 120,
  EEST: 180,
  MSK: 180,
  TRT: 180,
  PKT: 300,
  ICT: 420,
  WIB: 420,
  AWST: 480,
  HKT: 480,
  SGT: 480,
  JST: 540,
  KST: 540,
  ACST: 570,
  AEST: 600,
  ACDT: 630,
  AEDT: 660,
  NZST: 720,
  NZDT: 780,
  BRT: -180,
  EDT: -240,
  EST: -300,
  CDT: -300,
  MDT: -360,
  MST: -420,
  PDT: -420,
  PST: -480,
  AKDT: -480,
  AKST: -540,
  HST: -600,
}

/** Abbreviations that several zones share, with the offsets of those zones. */
const ambiguous: Readonly<Record<string, readonly number[]>> = {
  AST: [-240, 180],
  BST: [60, 360],
  CST: [-360, -300, 480],
  IST: [60, 120, 330],
}

const names = [...Object.keys(offsets), ...Object.keys(ambiguous)].join('|')
const namedOffset = ' ?(?:GMT|UTC)[+-]\\d\\d?(?::?\\d\\d)?\\b'
/** The lookahead rejects host names such as `WEST-1`. */
const name = ` ?(?:${names})(?!\\w|-\\d)`
/** A UTC offset that follows a space must include minutes, because `-12` could be any number. */
const offset = ' ?[+-]\\d\\d:?\\d\\d\\b|[+-]\\d\\d\\b'

/** The source of a regular expression, without capturing groups. */
export const zonePattern = `${namedOffset}|${name}|${offset}`

/** Minutes east of Greenwich for a match of `zonePattern`; undefined for an ambiguous abbreviation. */
export function offsetOf(zone: string): number | undefined {
  const parts = /([+-])(\d\d?):?(\d\d)?$/.exec(zone)
  if (parts === null) return offsets[zone]
  const [, sign, hours, minutes = 0] = parts
  return (sign === '-' ? -1 : 1) * (Number(hours) * 60 + Number(minutes))
}

/** Whether one of the meanings of an ambiguous abbreviation has this offset. */
export function canMean(zone: string, minutes: number): boolean {
  return ambiguous[zone]?.includes(minutes) ?? false
}

/** Formats minutes east of Greenwich as `+01:00`. */
export function offsetText(minutes: number): string {
  const two = (value: number): string => String(Math.floor(value)).padStart(2, '0')
  return `${minutes < 0 ? '-' : '+'}${two(Math.abs(minutes) / 60)}:${two(Math.abs(minutes) % 60)}`
}
