import { describe, expect, it } from 'vitest'
import { fittingZone, ZoneMismatchDetector } from '../../../../src/collect/logs/parse/zone-mismatch.ts'

const nowMs = Date.UTC(2026, 10, 27, 12)
const minute = 60_000

/** The reported offsets for lines with these offsets, read ten seconds apart. */
function reportedOffsets(...offsets: readonly number[]) {
  const detector = new ZoneMismatchDetector()
  return offsets.flatMap((offset, i) => detector.take(nowMs + i * 10_000 + offset, nowMs + i * 10_000) ?? [])
}

const again = (offset: number, times = 20): number[] => Array.from({ length: times }, () => offset)

describe('lines of another time zone', () => {
  it.each([120, -60, 330, -570, 840])('are reported once: %i minutes', (minutes) => {
    expect(reportedOffsets(...again(minutes * minute + 800))).toEqual([minutes])
  })

  it('are not reported before there are several', () => expect(reportedOffsets(...again(60 * minute, 4))).toEqual([]))

  it('are not reported if they arrive all at once, as from an old file', () => {
    const detector = new ZoneMismatchDetector()
    const lines = Array.from({ length: 100 }, (_, i) => detector.take(nowMs - 60 * minute + i, nowMs))
    expect(lines.filter((line) => line !== undefined)).toEqual([])
  })

  it.each([
    ['in time', again(0)],
    ['slightly late', again(-20_000)],
    ['late by an offset that no zone has', again(-7 * minute)],
    ['off by varying amounts', again(60 * minute).map((offset, i) => offset * (1 + (i % 3)))],
    ['a backlog that is being caught up', again(0).map((_, i) => -120 * minute + i * 5 * minute)],
    ['intermittently correct', again(60 * minute).map((offset, i) => (i % 4 === 0 ? 0 : offset))],
  ])('are not those that are %s', (_, offsets) => expect(reportedOffsets(...offsets)).toEqual([]))
})

describe('the zone that would fit', () => {
  it.each<[string, number, number, string | undefined]>([
    ['UTC', 60, nowMs, '+01:00'],
    ['Europe/Berlin', -60, nowMs, '+00:00'],
    ['Europe/Berlin', -120, Date.UTC(2026, 6, 1), '+00:00'],
    ['+02:00', 210, nowMs, '+05:30'],
    ['UTC', -570, nowMs, '-09:30'],
    ['+02:00', 24 * 60, nowMs, undefined],
  ])('where %s is in use, %i minutes off', (zone, minutesOff, at, fits) => {
    expect(fittingZone(zone, minutesOff, at)).toEqual({ in_use: zone, ...(fits === undefined ? {} : { fits }) })
  })

  it("refers to the machine's zone if none is configured", () => {
    expect(fittingZone(undefined, 0, nowMs).in_use).toBe(Intl.DateTimeFormat().resolvedOptions().timeZone)
  })
})
