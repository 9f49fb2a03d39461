import { expect, it } from 'vitest'
import { elapsedText } from '../../../src/model/text/elapsed.ts'
import { momentText, timeSince, utc } from '../../../src/outputs/report/time.ts'
import { after, sampleStart } from '../../support/sample-incidents.ts'

it.each([
  ['nothing', 0, '0 s'],
  ['the clock was set back', -5_000, '0 s'],
  ['a short stall is not rounded to nothing', 40, '40 ms'],
  ['a failover, to a tenth', 9_440, '9.4 s'],
  ['rounds up without a tenth', 9_990, '10 s'],
  ['seconds up to two minutes', 91_000, '91 s'],
  ['never "60 s" after the minutes', 179_800, '3 min'],
  ['minutes and seconds', 197_000, '3 min 17 s'],
  ['never "60 min"', 3_599_800, '1 h'],
  ['days', 76 * 3_600_000, '3 days 4 h'],
])('a duration: %s', (_, ms, text) => {
  expect(elapsedText(ms)).toBe(text)
})

it.each([
  ['the same day', after(60), utc, '03:13:04'],
  ['after midnight', after(86_400), utc, '2026-12-27 03:12:04'],
  ['after the clocks went back', after(3_600), (at: number) => (at > sampleStart ? 60 : 120), '05:12:04 UTC+01:00'],
])('a time within an incident: %s', (_, at, zone, text) => {
  expect(timeSince(sampleStart, at, zone)).toBe(text)
})

it('names a zone that is west of UTC by a fraction of an hour', () => {
  expect(momentText(sampleStart, () => -210)).toBe('2026-12-25 23:42:04 UTC-03:30')
})
