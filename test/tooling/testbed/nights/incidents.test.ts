import { describe, expect, test } from 'vitest'
import { drawNight } from '../../../../testbed/nights/oracle/draw.ts'
import { readIncidents } from '../../../../testbed/nights/oracle/incidents.ts'
import type { Finding } from '../../../../testbed/judges/finding.ts'
import { judgeIncidents, judgeIncidentsInLogs } from '../../../../testbed/nights/oracle/judges/incidents.ts'
import type {
  Attempt,
  Event,
  Happening,
  NightRecord,
  StatedIncident,
} from '../../../../testbed/nights/oracle/record.ts'
import { outcomes, SETUP } from './night-builder.ts'

// The tables give times in seconds since the start of the night.
type Seconds = readonly [from: number, until: number]
const END = 600

interface Script {
  readonly events: readonly Event[]
  readonly attempts?: readonly Attempt[]
}

const at = (seconds: number, happening: Happening): Event => ({ ...happening, at: seconds * 1_000 })

/** A write fails every second, and the one at `until` succeeds. */
function failing(stream: string, [from, until]: Seconds): Script {
  const attempts = Array.from({ length: until - from + 1 }, (_, index) => {
    const sentAt = (from + index) * 1_000
    return { stream, sentAt, doneAt: sentAt, error: from + index < until ? 'TimeoutException' : undefined }
  })
  return { events: [], attempts }
}

const down = (
  [from, until]: Seconds,
  verb: 'kill' | 'stop' = 'kill',
  process: 'kafka1' | 'zk1' = 'kafka1',
): Script => ({
  events: [
    at(from, { kind: 'act', verb, process, cause: 'fault' }),
    at(until, { kind: 'act', verb: 'up', process, cause: 'step' }),
  ],
})
const outage = (period: Seconds, verb?: 'stop'): Script[] => [down(period, verb), failing('orders-0', period)]
const away = ([from, until]: Seconds): Script => ({
  events: [at(from, { kind: 'exporter', verb: 'kill' }), at(until, { kind: 'exporter', verb: 'up' })],
})
const unreachable = ([from, until]: Seconds): Script => ({
  events: [at(from, { kind: 'proxy', isUp: false }), at(until, { kind: 'proxy', isUp: true })],
})
const starved = (seconds: number): Script => ({ events: [at(seconds, { kind: 'stall', ms: 5_000 })] })

function incident([from, until]: Seconds, orders = 0, fields: Partial<StatedIncident> = {}): StatedIncident {
  const unwritableMs = orders === 0 ? {} : { orders: orders * 1_000 }
  const common = { id: `at-${from}`, kind: 'outage', title: 'Broker 1 crashed', isLowerBound: false, gaps: [] }
  return { ...common, from: from * 1_000, until: until * 1_000, unwritableMs, ...fields }
}

const gap = ([from, until]: Seconds): Partial<StatedIncident> => ({
  isLowerBound: true,
  gaps: [{ from: from * 1_000, until: until * 1_000 }],
})

function night(scripts: readonly Script[], incidents: readonly StatedIncident[]): NightRecord {
  const topics = [{ name: 'orders', assignment: [[1], [2]], allowsUncleanElection: false }]
  const events = [at(1, { kind: 'episode', name: 'test' }), at(END, { kind: 'incidents', incidents })]
  return {
    plan: { seed: 7, setup: { ...SETUP, topics, watchesQuorum: false }, episodes: [] },
    events: [...events, ...scripts.flatMap((script) => script.events)].sort((a, b) => a.at - b.at),
    attempts: scripts.flatMap(({ attempts = [] }) => attempts).sort((a, b) => a.doneAt - b.doneAt),
    consumed: [],
  }
}

const about = (statement: Finding['statement'], findings: readonly Finding[]): string[] =>
  outcomes(findings.filter((finding) => finding.statement === statement))

type Case = [reason: string, scripts: Script[], incidents: StatedIncident[], expected: string[]]

const one = outage([10, 50])

// prettier-ignore
test.each<Case>([
  ['one incident for one outage', one, [incident([10, 52])], ['held']],
  ['no incident', one, [], ['violated']],
  ['no incident, on a starved machine', [...one, starved(20)], [], ['undecided']],
  ['no incident, but the exporter was away throughout', [...one, away([5, 55])], [], ['undecided']],
  ['no incident, although the exporter saw half of it', [...one, away([5, 30])], [], ['violated']],
  ['a failure within the tolerance needs none', outage([10, 13]), [], []],
  ['one outage in two incidents', one, [incident([10, 25]), incident([30, 52])], ['violated']],
  ['an outage that is listed as harmless', one, [incident([10, 52], 0, { kind: 'reduced_redundancy' })], ['violated']],
  ['a crash that is listed as maintenance', one, [incident([10, 52], 0, { kind: 'maintenance' })], ['violated']],
  ['a clean stop may be maintenance', outage([10, 50], 'stop'), [incident([10, 52], 0, { kind: 'maintenance' })], ['held']],
  ['a relapse continues the incident', [...one, ...outage([60, 70])], [incident([10, 72])], ['held', 'held']],
  ['separate outages in one incident', [...one, ...outage([90, 99])], [incident([10, 99])], ['held', 'held', 'violated']],
  ['a slow rolling restart is one entry', [down([10, 20], 'stop'), down([90, 99], 'stop')], [incident([10, 99], 0, { kind: 'maintenance' })], []],
  ['an incident in a healthy cluster', [], [incident([10, 20])], ['violated']],
  ['an incident before the first episode is part of the set-up', [], [incident([0, 0.5])], []],
  ['a broker that only the exporter cannot reach is no outage', [unreachable([10, 20])], [incident([10, 21])], ['violated']],
  ['it may be listed as unconfirmed', [unreachable([10, 20])], [incident([10, 21], 0, { kind: 'unconfirmed' })], []],
  ['an incident that ends late', one, [incident([10, 70])], ['held', 'violated']],
  ['an incident that stays open', one, [incident([10, 0], 0, { until: undefined })], ['held', 'violated']],
  ['a restart of the exporter is marked', [...one, away([20, 24])], [incident([10, 52], 0, gap([19, 25]))], ['held']],
  ['a restart of the exporter is not marked', [...one, away([20, 24])], [incident([10, 52])], ['held', 'violated']],
  ['an unwatched voter does not join two outages', [down([5, 120], 'kill', 'zk1'), ...one, ...outage([90, 99])], [incident([10, 52]), incident([90, 99])], ['held', 'held']],
])('incident: %s', (_, scripts, incidents, expected) => {
  expect(about('incident', judgeIncidents(night(scripts, incidents)))).toEqual(expected)
})

const lastWriteTimesOut: Script = {
  events: [],
  attempts: [
    { stream: 'orders-0', sentAt: 10_000, doneAt: 12_000, error: 'TimeoutException' },
    { stream: 'orders-0', sentAt: 46_000, doneAt: 48_000, error: 'TimeoutException' },
    { stream: 'orders-0', sentAt: 48_250, doneAt: 50_000 },
  ],
}

// prettier-ignore
test.each<Case>([
  ['3 s too short', one, [incident([10, 52], 37)], ['held']],
  ['3 s too long', one, [incident([10, 52], 43)], ['held']],
  ['5 s too short', one, [incident([10, 52], 35)], ['violated']],
  ['4 s too long', one, [incident([10, 52], 44)], ['violated']],
  ['5 % of a long outage', outage([10, 210]), [incident([10, 212], 210)], ['held']],
  ['more than 5 %', outage([10, 210]), [incident([10, 222], 211)], ['violated']],
  ['a topic that is not listed', one, [incident([10, 52])], ['violated']],
  ['a topic whose writes all succeeded', [down([10, 50])], [incident([10, 52], 8)], ['violated']],
  ['neither side has anything to say', [down([10, 50])], [incident([10, 52])], []],
  ['partitions that fail together count once', [...one, failing('orders-1', [30, 50])], [incident([10, 52], 40)], ['held']],
  ['an incident adds up its outages', [...one, ...outage([60, 70])], [incident([10, 72], 50)], ['held']],
  ['errors in two incidents do not cancel out', [...one, ...outage([90, 130])], [incident([10, 52], 30), incident([90, 140], 50)], ['violated', 'violated']],
  ["the producer's timeout may explain the difference", [down([10, 50]), lastWriteTimesOut], [incident([10, 52], 35)], ['undecided']],
  ['a short restart in the middle', [...one, away([20, 30])], [incident([10, 52], 40, gap([20, 30]))], ['held']],
  ['"at least" does not excuse it', [...one, away([20, 30])], [incident([10, 52], 30, gap([20, 30]))], ['violated']],
  ['unless a server changed meanwhile', [...one, away([20, 30]), down([22, 28], 'kill', 'zk1')], [incident([10, 52], 30, gap([20, 30]))], ['undecided']],
  ['the outage ended while the exporter was away', [...one, away([30, 55])], [incident([10, 56], 20, gap([30, 55]))], ['undecided']],
  ['then the figure must say "at least"', [...one, away([30, 55])], [incident([10, 56], 20)], ['violated']],
  ['and must not count the whole gap', [...one, away([30, 55])], [incident([10, 56], 45, gap([30, 55]))], ['violated']],
  ['a long absence need not be counted', [...outage([10, 150]), away([30, 120])], [incident([10, 152], 50, gap([30, 120]))], ['undecided']],
  ['a starved machine', [...one, starved(20)], [incident([10, 52], 30)], ['undecided']],
])('unwritable time: %s', (_, scripts, incidents, expected) => {
  expect(about('unwritable time', judgeIncidents(night(scripts, incidents)))).toEqual(expected)
})

// prettier-ignore
test.each<Case>([
  ["the exporter's absence is no gap in the logs", [...one, away([20, 24])], [incident([10, 52], 40)], ['held', 'held']],
  ['a lower bound may be too short', one, [incident([10, 52], 20, { isLowerBound: true })], ['held', 'undecided']],
  ['a lower bound must not be too long', one, [incident([10, 62], 50, { isLowerBound: true })], ['held', 'violated']],
  ['any other figure must agree', one, [incident([10, 52], 20)], ['held', 'violated']],
  ['logs need not show the end', [...one, ...outage([90, 99])], [incident([10, 0], 40, { until: undefined }), incident([90, 99], 9)], ['held', 'held', 'held', 'held']],
])('analyze: %s', (_, scripts, incidents, expected) => {
  expect(outcomes(judgeIncidentsInLogs(night(scripts, []), incidents))).toEqual(expected)
})

test('incidents are read oldest first, with times in ms', () => {
  const common = { kind: 'outage', title: 't', isLowerBound: false, gaps: [], topics: [] }
  const incidents = [
    { ...common, id: 'b', from: '1970-01-01T00:01:00.000Z', until: null },
    {
      ...common,
      id: 'a',
      from: '1970-01-01T00:00:01.000Z',
      until: '1970-01-01T00:00:09.000Z',
      topics: [{ topic: 'orders', unwritableSeconds: 7.5 }],
    },
  ]
  expect(readIncidents(JSON.stringify({ incidents }), 'incidents')).toMatchObject([
    { id: 'a', from: 1_000, until: 9_000, unwritableMs: { orders: 7_500 } },
    { id: 'b', from: 60_000, until: undefined },
  ])
})

describe('the draw', () => {
  const seeds = Array.from({ length: 50 }, (_, index) => index + 1)

  test('restarts the exporter in every first episode if asked, and changes nothing else', () => {
    const others = (seed: number, restartsExporter: boolean): unknown =>
      drawNight(seed, { restartsExporter }).episodes.map(({ moves }) =>
        moves.filter((move) => move.do !== 'exporter' && move.do !== 'wait'),
      )
    for (const seed of seeds) {
      const [first] = drawNight(seed, { restartsExporter: true }).episodes
      expect(first?.moves.filter((move) => move.do === 'exporter')).toHaveLength(2)
      expect(others(seed, true)).toEqual(others(seed, false))
    }
  })

  test('pauses between episodes', () => {
    const calm = drawNight(1, { calmMs: 30_000, episodes: 3 }).episodes.map(({ moves }) => moves[0])
    expect(calm.map((move) => move?.do === 'wait' && move.ms === 30_000)).toEqual([false, true, true])
  })
})
