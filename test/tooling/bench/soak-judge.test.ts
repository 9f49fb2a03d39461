import { expect, it } from 'vitest'
import { judge } from '../../../bench/soak/judge.ts'
import type { SoakRecord } from '../../../bench/soak/records.ts'

const history = (entries: number, bytesEach = 100) => ({ bytes: entries * bytesEach, entries, longest: entries })

function sample(minute: number, { failovers = history(10), otherBytes = 1_000, heapBytes = 1e8 }): SoakRecord {
  const flat = history(10)
  const bytes = 3 * flat.bytes + failovers.bytes + otherBytes
  const state = { bytes, incidents: flat, segments: flat, topics: flat, failovers }
  const usage = { externalBytes: 1, handles: 1, longestGapMs: 1, rssBytes: 1, openFiles: 1, cpuSeconds: 1, load: 1 }
  return { kind: 'sample', seconds: minute * 60, heapBytes, state, counts: {}, ...usage }
}

it.each<[what: string, at: (minute: number) => Parameters<typeof sample>[1], failing: string[]]>([
  ['a history that is still filling', (minute) => ({ failovers: history(minute) }), []],
  ['a history without a bound', (minute) => ({ failovers: history(2 * minute) }), ['failovers, longest list']],
  ['entries that grow', (minute) => ({ failovers: history(50, 100 * minute) }), ['failovers, bytes each']],
  ['growth outside the histories', (minute) => ({ otherBytes: 100 * minute }), ['all else, KiB']],
  ['a heap that grows', (minute) => ({ heapBytes: 1e8 + 1e6 * minute }), ['heap, MiB']],
])('judges %s', (_, at, failing) => {
  const { passed, lines } = judge(Array.from({ length: 30 }, (_, i) => sample(i + 1, at(i + 1))))
  expect(lines.filter((line) => /GROWS|EXCEEDS/.test(line)).map((line) => line.trim().split('  ')[0])).toEqual(failing)
  expect(passed).toBe(failing.length === 0)
})
