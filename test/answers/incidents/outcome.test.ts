/** A report opens with what failed over and how fast, and then with what could not. */
import { expect, it } from 'vitest'
import { describeIncident } from '../../../src/answers/incidents/describe.ts'
import type { ImpactRecord, IncidentRecord } from '../../../src/answers/incidents/record.ts'
import { outcomeOf } from '../../../src/outputs/report/history.ts'
import { briefOf, categoryNameOf, chronologyOf } from '../../../src/outputs/report/summary.ts'
import { utc } from '../../../src/outputs/report/time.ts'
import { crash, fault, noWrites, recordOf, span } from './records.ts'

const topic = (name: string, seconds: number) => ({
  topic: name,
  isInternal: name.startsWith('__'),
  from: 0,
  unwritableMs: seconds * 1_000,
  unreadableMs: seconds * 1_000,
  partitions: 2,
})
const killed = (id = 1, at = 0, backAt = 77) =>
  crash(id, at, backAt, { givenUpAt: (at + 12) * 1_000, electedAt: (at + 13) * 1_000, led: 19, leaderless: 17 })

function incidentWith(impact: Partial<ImpactRecord>, changes: Partial<IncidentRecord> = {}, seconds = 78) {
  const record = recordOf([noWrites(0, seconds)], { losses: [killed()], ...changes })
  return describeIncident({ ...record, impact: { ...record.impact, span: span(0, seconds), ...impact } }, 300_000)
}

const billing = { group: 'billing', stalledMs: 78_000 }
const oneReplica = {
  topics: [topic('test-topic', 13), topic('__consumer_offsets', 78)],
  groups: [billing],
  lackedOffsetsReplica: true,
} as const

it.each<[string, Partial<ImpactRecord>, string]>([
  [
    'offsets with one replica',
    {},
    'test-topic failed over in 13 s. Group billing was blocked for 78 s, because its offsets have one replica.',
  ],
  [
    'no known cause',
    { lackedOffsetsReplica: undefined },
    'test-topic failed over in 13 s. Group billing was blocked for 78 s.',
  ],
  [
    'several groups',
    { groups: [billing, { group: 'b', stalledMs: 70_000 }, { group: 'brief', stalledMs: 13_000 }] },
    'test-topic failed over in 13 s. 2 groups were blocked for up to 78 s, because their offsets have one replica.',
  ],
  [
    'no known group',
    { groups: undefined },
    'test-topic failed over in 13 s. Partitions of __consumer_offsets had no working leader for 78 s.',
  ],
  [
    'a topic that stayed offline',
    { topics: [topic('lone', 78), topic('a', 13), topic('b', 12)] },
    'a and b failed over within 13 s. Partitions of lone had no working leader for 78 s.',
  ],
])('with %s', (_, impact, opening) => {
  const incident = incidentWith({ ...oneReplica, ...impact })
  expect(briefOf(incident)[0]).toBe(opening)
  expect(outcomeOf(incident)).toContain(opening)
})

it.each<[string, Partial<IncidentRecord>]>([
  ['the broker was back right after the election', { losses: [killed(1, 0, 14)] }],
  ['a second broker failed later', { losses: [killed(), killed(2, 30)] }],
  ['part of it was not observed', { gaps: [span(3, 9)] }],
  ['no election was seen', { losses: [crash(1, 0, 77)] }],
])('claims no failover if %s, and still gives each topic and group its own duration', (_, changes) => {
  expect(incidentWith(oneReplica, changes).outcome).toMatch(
    /^Partitions of test-topic had no working leader for (at least )?13 s\. Group billing .* 78 s/,
  )
})

it('claims no failover for a topic that stalled only after the election', () => {
  const { outcome } = incidentWith({ topics: [{ ...topic('late', 10), from: 30_000 }, topic('a', 13)] })
  expect(outcome).toBe('a failed over in 13 s. Partitions of late had no working leader for 10 s.')
})

it('says that an offline topic could not be read, even if another topic was only under min ISR', () => {
  const topics = [topic('lone', 78), { ...topic('strict', 70), unreadableMs: 0 }, topic('a', 13)]
  expect(incidentWith({ topics }).outcome).toContain(
    'no writes with acks=all for up to 78 s, and some could not be read.',
  )
})

it('describes only a failover as over while the impact lasts', () => {
  const topics = [{ ...topic('late', 40), from: 260_000 }, topic('a', 13), topic('__consumer_offsets', 300)]
  const { outcome } = incidentWith({ topics }, { until: undefined }, 300)
  expect(outcome).toMatch(/^a failed over in 13 s\. Partitions of late have had no working leader for 40 s so far\./)
})

it('claims no failover for a topic that waited for its broker', () => {
  expect(incidentWith({ topics: [topic('lone', 78)] }).outcome).toBeUndefined()
})

it('lists a successful election in the timeline, although other partitions stay offline', () => {
  expect(chronologyOf(incidentWith(oneReplica), utc).map(({ text }) => text)).toContain(
    '2 partitions have a leader again, and 17 partitions stay offline: no leader can be elected yet.',
  )
})

it('labels the incident "Quorum lost", without changing its category', () => {
  const lost = { ...noWrites(0, 60, 1), severity: 'quorum_lost' } as const
  const record = recordOf([], { faults: [fault('quorum_lost', [], 0, 60)] })
  const incident = describeIncident({ ...record, impact: { ...record.impact, runs: [lost] } }, 300_000)
  expect([incident.category, categoryNameOf(incident)]).toEqual(['reduced_redundancy', 'Quorum lost'])
})
