import { expect, it } from 'vitest'
import { findMixedClusters } from '../../../src/commands/analyze/input/clusters.ts'
import { inOneTimeZone } from '../../../src/commands/analyze/input/time-zones.ts'
import type { TimedEvent, LogFileFacts, ParsedLogs } from '../../../src/commands/analyze/parsed-logs.ts'
import { timelineOf } from '../../../src/commands/analyze/timeline/timeline.ts'

/**
 * Logs of one broker, `stepMs` apart, each with a silence and an event. `onRead` counts the reads of `lastAt`, as a
 * measure of work.
 */
function recordOf(count: number, stepMs: number, onRead: () => void): ParsedLogs {
  const files = Array.from({ length: count }, (_, index): LogFileFacts => {
    const from = Date.UTC(2026, 0, 1) + index * stepMs
    return {
      file: `${index}/server.log`,
      node: 3,
      myid: undefined,
      idFrom: 'lines',
      roles: ['broker'],
      version: undefined,
      clusters: [],
      peers: [],
      lines: 2,
      hasInfo: true,
      logsConnections: true,
      bytes: 200,
      firstAt: from,
      get lastAt(): number {
        onRead()
        return from + 8000
      },
      lastLine: undefined,
      silences: [{ from, to: from + 8000, line: 1, text: '' }],
      shiftMs: 0,
    }
  })
  const events = files.map(({ file, firstAt: at = 0 }): TimedEvent => ({
    at,
    lastAt: at,
    repeats: 0,
    file,
    line: 1,
    text: '',
    component: 'kafka',
    level: 'info',
    event: 'kafka_started',
    class: 'lifecycle',
    severity: 'info',
    fields: { self: 3 },
  }))
  return { files, events }
}

it.each([
  ['one after the other', 3_600_000],
  ['all at the same time', 0],
])('the work is linear in the number of logs: %s', (_, stepMs) => {
  const readsFor = (count: number): number => {
    let reads = 0
    const record = inOneTimeZone(
      recordOf(count, stepMs, () => {
        reads++
      }),
    )
    expect(findMixedClusters(record)).toBeUndefined()
    timelineOf(record)
    return reads
  }
  expect(readsFor(800) / readsFor(200)).toBeLessThan(5)
})
