import { expect, it } from 'vitest'
import type { Incident } from '../../../src/model/records/incident.ts'
import { outcomeOf } from '../../../src/outputs/report/history.ts'
import {
  briefOf,
  chronologyOf,
  figuresOf,
  impactText,
  lengthText,
  lowerBoundsOf,
  statementsOf,
  timesOf,
} from '../../../src/outputs/report/summary.ts'
import { utc } from '../../../src/outputs/report/time.ts'
import * as sample from '../../support/sample-incidents.ts'

const { after, sampleIncident, totalOutage, ongoingOutage, incidentFromLogs } = sample
const now = after(180)
const uncounted = totalOutage({ dataLoss: { state: 'lost', basis: '', records: undefined, topics: [] } })
const foundBroken = sampleIncident({ until: after(90), isLowerBound: true })

it.each<[string, Incident, string, string]>([
  ['it still grows', ongoingOutage(), 'clients affected so far', '3 min'],
  ['no effect is only "seen"', sampleIncident(), 'clients affected', 'none seen'],
  ['an outage without known topics', totalOutage({ topics: [] }), 'topics affected', 'not known'],
  ['the cluster was not reachable', sampleIncident({ kind: 'unconfirmed' }), 'clients affected', 'not known'],
  ['unlisted topics count', totalOutage({ moreTopics: 1_000 }), 'topics affected', '1,003'],
  ['unknown groups are not zero', ongoingOutage(), 'groups blocked', 'not known'],
  ['unknown loss is not zero', incidentFromLogs(), 'records lost', 'not known'],
  ['a loss without a number is a loss', uncounted, 'records lost', 'some'],
])('a figure: %s', (_, incident, name, text) => {
  const figure = figuresOf(incident).find((candidate) => candidate.name === name)
  expect(figure?.value).toBe(text)
})

it('the head of a report has one duration', () => {
  const incident = totalOutage()
  const head = JSON.stringify([briefOf(incident), statementsOf(incident, now, utc), figuresOf(incident)])
  expect(head.match(/\d+ min(?: \d+ s)?|\d+ s\b/g)).toEqual(['4 min 6 s'])
})

const gap = (from: number, until: number) => ({ from: after(from), until: after(until) })
const ofAll = 'Durations and counts in this report are lower bounds.'

it.each<[string, Incident, string[]]>([
  ['all was observed', totalOutage(), []],
  ['a gap', ongoingOutage(), [`20 s. ${ofAll}`]],
  ['two gaps', totalOutage({ gaps: [gap(5, 15), gap(30, 54)], isLowerBound: true }), [`34 s in 2 periods. ${ofAll}`]],
  ['the start was not seen', foundBroken, [`The start of the incident. ${ofAll}`]],
  [
    'logs are missing',
    { ...incidentFromLogs(), isLowerBound: true },
    ['Part of the incident. The figures of the impact in this report are lower bounds.'],
  ],
])('what was not observed: %s', (_, incident, texts) => {
  expect(lowerBoundsOf(incident, now).map(({ text }) => text)).toEqual(texts)
})

const { topicImpact } = sample

it.each<[string, Partial<Incident>, string]>([
  [
    'few topics',
    {},
    'Partitions of orders, payments.settled and audit had no working leader, which stopped their reads and writes.',
  ],
  [
    'many topics',
    { moreTopics: 4 },
    'Some partitions had no working leader, and writes with acks=all to 7 topics were interrupted.',
  ],
  [
    'reads went on',
    { topics: [{ ...topicImpact('a', 9), unreadableMs: 0 }], groups: [] },
    'Writes with acks=all to a were interrupted.',
  ],
  ['only groups', { topics: [] }, 'Consumer groups were blocked.'],
])('the effect on clients: %s', (_, changes, text) => {
  expect(briefOf(totalOutage(changes))[0]).toBe(text)
})

it.each<[string, Incident, string]>([
  ['the start was not seen', foundBroken, 'At least 90 s.'],
  [
    'the impact outlasted a late gap',
    sampleIncident({
      ...{ until: after(72), isLowerBound: true, gaps: [{ from: after(69), until: after(70) }] },
      ...{ impactPeriods: [{ from: after(0), until: after(71) }], impactMs: 71_000 },
    }),
    'At least 71 s.',
  ],
  ['it is open', ongoingOutage(), '3 min so far.'],
  ['logs that end early', { ...incidentFromLogs(), until: undefined }, 'At least 3 min.'],
])('the whole incident: %s', (_, incident, text) => {
  expect(timesOf(incident, now, utc)).toContainEqual({ name: 'Whole incident', text })
})

it.each<[string, Incident, string]>([
  ['it goes on', ongoingOutage(), '3 min so far'],
  ['the logs end', { ...incidentFromLogs(), until: undefined }, 'at least 3 min'],
  ['it does not grow after the incident', sampleIncident(), 'not known'],
])('a span without an end: %s', (_, incident, text) => {
  expect(lengthText({ from: after(0), until: undefined }, incident, now)).toBe(text)
})

const interrupted = totalOutage({ gaps: [{ from: after(60), until: after(3_600) }], isLowerBound: true })

it.each<[string, Incident, from: number, until: number, string]>([
  ['all was observed', totalOutage(), 0, 90, '90 s'],
  ['it was over before the gap', interrupted, 20, 50, '30 s'],
  ['it lasted when the gap began', interrupted, 20, 60, '40 s'],
  ['it ended at some time in the gap', interrupted, 20, 3_601, '40 s'],
  ['it began at some time in the gap', interrupted, 3_601, 3_631, '30 s'],
  ['none of it was seen', interrupted, 3_601, 3_601, 'not known'],
  ['both ends were seen', interrupted, 20, 3_620, '1 h'],
  ['it had begun before the exporter started', foundBroken, 0, 90, '90 s'],
])('a finished span: %s', (_, incident, from, until, text) => {
  expect(lengthText({ from: after(from), until: after(until) }, incident, now)).toBe(text)
})

it('does not call clients unaffected by an outage whose impact was not recorded', () => {
  const incident = sampleIncident({ kind: 'outage' })
  expect(impactText(incident)).toBe('not known')
  expect(outcomeOf(incident)).toBe('Whether clients were affected is not known.')
})

it('qualifies "no effect" in the list if the start was not seen', () => {
  expect(outcomeOf(foundBroken)).toBe('No effect on clients was seen. Partly not observed.')
})

it('orders the chronology by time, with a cause before its effect', () => {
  expect(chronologyOf(ongoingOutage(), utc).map(({ offset, source }) => `${offset} ${source}`)).toEqual([
    '+0 s broker 2',
    '+0 s clients',
    '+40 s alert',
    '+60 s observation',
    '+80 s observation',
  ])
})
