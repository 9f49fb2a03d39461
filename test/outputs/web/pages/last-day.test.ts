import { expect, it } from 'vitest'
import type { TimelineRow, Segment } from '../../../../src/model/records/incident.ts'
import { dayMs } from '../../../../src/outputs/report/time.ts'
import { statesByRank } from '../../../../src/outputs/report/timeline-rows.ts'
import { lastDay } from '../../../../src/outputs/web/pages/fleet/last-day.ts'
import { sampleIncident } from '../../../support/sample-incidents.ts'

const hourMs = 3_600_000

/** The hours count from the start of the strip. */
function lane(kind: TimelineRow['kind'], state: Segment['state'], from: number, until: number): TimelineRow {
  return { kind, name: kind, segments: [{ state, label: '', from: from * hourMs, until: until * hourMs }] }
}

const healthy = lane('writes', 'ok', -1, 24)

it.each<[string, readonly TimelineRow[], string]>([
  ['nothing was observed', [], 'unknown'],
  ['a healthy day', [healthy], 'ok'],
  ['the newest sample is a second old', [lane('writes', 'ok', 0, 24 - 1 / 3_600)], 'ok'],
  ['the exporter started at noon', [lane('writes', 'ok', 12, 24)], 'unknown ok'],
  ['the samples ended a minute ago', [lane('writes', 'ok', 0, 24 - 1 / 60)], 'ok unknown'],
  [
    'a gap that is shorter than a column',
    [lane('writes', 'ok', 0, 12), lane('writes', 'ok', 12.005, 24)],
    'ok unknown ok',
  ],
  ['servers that answer do not prove that writes work', [lane('server', 'ok', 0, 24)], 'unknown'],
  ['groups that are not read do not hide a healthy day', [healthy, lane('groups', 'unknown', 0, 24)], 'ok'],
  ['a lost broker that clients do not notice', [healthy, lane('server', 'critical', 3, 4)], 'ok warning ok'],
  ['a lost quorum', [healthy, lane('quorum', 'critical', 3, 4)], 'ok critical ok'],
  ['an outage of a second', [healthy, lane('writes', 'critical', 3, 3.0003)], 'ok critical ok'],
  [
    'the worst state wins',
    [healthy, lane('server', 'maintenance', 3, 6), lane('groups', 'critical', 4, 5)],
    'ok maintenance critical maintenance ok',
  ],
])('%s', (_, lanes, expected) => {
  const { columns, durationsMs } = lastDay(lanes, dayMs)
  const runs = [...columns].filter((rank, index) => rank !== columns[index - 1]).map((rank) => statesByRank[rank])
  expect(runs.join(' ')).toBe(expected)
  expect(Object.values(durationsMs).reduce((sum, ms) => sum + ms)).toBeCloseTo(dayMs)
})

it.each([
  ['outage', 'outage', 'critical'],
  ['failover', 'outage', 'warning'],
  ['failover_test', 'maintenance', 'maintenance'],
] as const)('a pause in an incident of category %s (%s) is drawn as %s', (category, kind, state) => {
  const incident = sampleIncident({ category, kind, from: 3 * hourMs, until: 5 * hourMs })
  expect(lastDay([healthy, lane('writes', 'critical', 3, 4)], dayMs, [incident]).durationsMs[state]).toBe(hourMs)
})
