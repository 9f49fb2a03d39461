/** How the page, the Markdown and the JSON present an incident's story. */
import { expect, it } from 'vitest'
import { tellStory } from '../../../src/answers/incidents/story.ts'
import { markup } from '../../../src/model/text/html.ts'
import { incidentHtml } from '../../../src/outputs/report/html.ts'
import { incidentJson } from '../../../src/outputs/report/json.ts'
import { incidentMarkdown } from '../../../src/outputs/report/markdown.ts'
import { sentence } from '../../../src/outputs/report/sentence.ts'
import { incidentListView } from '../../../src/outputs/web/pages/incidents.ts'
import { brokerCount } from '../../../src/outputs/web/pages/overview/counts.ts'
import { after, brokerEpisode, sampleNow as now, totalOutage } from '../../support/sample-incidents.ts'

it('begins with the figures, says that they are lower bounds, and then tells the story', () => {
  const summary = { impact: 'One.', cause: 'Two.', end: 'Three.' }
  const gaps = [{ from: after(60), until: after(94) }]
  const incident = totalOutage({ summary, gaps, isLowerBound: true })
  for (const report of [incidentHtml(incident, now).toString(), incidentMarkdown(incident, now)]) {
    expect(report).toMatch(/at least.*4 min 6 s.*Not observed:.*34 s.*lower bounds.*no working leader.*Two\..*Three\./s)
    expect(report.match(/at least|lower bound/gi)).toEqual(['at least', 'lower bound', 'At least'])
  }
})

it('does not treat a gap in the observation as the end or the beginning of an impact', () => {
  const gaps = [{ from: after(60), until: after(170) }]
  const impactPeriods = [
    { from: after(0), until: after(60) },
    { from: after(171), until: after(246) },
  ]
  const report = incidentMarkdown(totalOutage({ gaps, impactPeriods }), now)
  expect(report.match(/Impact on clients \w+|found to be affected/g)).toEqual([
    'Impact on clients began',
    'found to be affected',
    'Impact on clients ended',
  ])
})

it('names in the title the late failure that stopped the clients', () => {
  const causes = [1, 2, 3, 4, 5, 6].map(
    (id) => ({ kind: 'crash', at: after(10 * id), servers: [], text: `fault ${id}` }) as const,
  )
  const { title, summary } = tellStory({
    ...totalOutage(),
    causes,
    now,
    symptom: '',
    periods: [{ from: after(50), until: after(246) }],
  })
  expect(title).toBe('Fault 1; then fault 2; then fault 5; and 3 other faults')
  expect(summary.cause).toContain('20 s later, fault 5')
})

it('the list of incidents gives no duration for each topic, because the availability table has it', () => {
  const html = incidentListView([totalOutage({ isLowerBound: true })], now).toString()
  expect(html.match(/\d+ min(?: \d+ s)?|\d+ s\b|lower bounds/g)).toEqual(['4 min 6 s', '4 min 50 s', 'lower bounds'])
})

it('lists all faults in order if the head has no room for them', () => {
  const causes = [1, 2, 3, 4, 5].map((id) => ({ kind: 'crash', at: after(id), servers: [], text: `fault ${id}` }))
  const incident = totalOutage({ causes })
  for (const report of [incidentHtml(incident, now).toString(), incidentMarkdown(incident, now)])
    expect(report).toMatch(/Faults, in the order seen.*Fault 1.*03:12:05.*Fault 5.*03:12:09/s)
})

it('gives the sum of the periods as the impact, and not their span', () => {
  const impactPeriods = [
    { from: after(0), until: after(4) },
    { from: after(69), until: after(72) },
  ]
  const incident = totalOutage({ impact: { from: after(0), until: after(72) }, impactPeriods })
  expect(incidentJson(incident, now)).toMatchObject({ impactSeconds: 7, impact: { seconds: 72 } })
  expect(incidentListView([incident], now).toString()).toContain('<b>7 s</b>')
  expect(incidentMarkdown(incident, now)).not.toMatch(/[ (]72 s/)
})

it.each([
  ['maintenance', 'maintenance'],
  ['outage', 'critical'],
] as const)('draws a pause in an incident of the kind %s as %s', (kind, state) => {
  const segments = [{ from: after(5), until: after(8), state: 'critical', label: '3 partitions' }] as const
  const incident = totalOutage({ kind, lanes: [{ kind: 'writes', name: 'writes', segments }] })
  expect(incidentHtml(incident, now).toString()).toContain(`writes: 3 partitions (${state})`)
})

it('folds brief symptoms and advice away, and keeps them in the JSON', () => {
  const incident = totalOutage({
    advice: [{ at: after(5), text: 'Check the disk.', isBrief: true }],
    servers: [brokerEpisode(7, 0, 15, { isBrief: true })],
  })
  const [open, folded] = incidentHtml(incident, now).toString().split('id="brief-')
  for (const text of [open, incidentMarkdown(incident, now)]) expect(text).not.toMatch(/broker 7|Check the disk/i)
  expect(folded).toMatch(/broker 7.*Check the disk/s)
  expect(incidentJson(incident, now)).toMatchObject({ advice: [{ isBrief: true }], servers: [{ isBrief: true }] })
})

it.each([true, false])('says that the incident ended only once it is final (provisional: %s)', (isProvisional) => {
  const incident = totalOutage({ isProvisional })
  for (const text of [incidentHtml(incident, now).toString(), incidentMarkdown(incident, now)]) {
    expect([text.includes('Provisional'), text.includes('The incident ended')]).toEqual([isProvisional, !isProvisional])
  }
})

it.each([
  ['outage', 'Outage', true],
  ['failover', 'Routine failover', false],
  ['failover_test', 'Failover test', false],
  ['maintenance', 'Maintenance', false],
] as const)('the list calls %s "%s" (red: %s)', (category, name, isRed) => {
  const html = incidentListView([totalOutage({ category })], now).toString()
  expect(html).toContain(`>${name}<`)
  expect(html.includes('-critical')).toBe(isRed)
})

it('keeps a duration on one line', () => {
  const html = markup`${sentence('2 servers for 3 min 31 s.')}`.toString()
  expect(html).toBe('2 servers for <span class="nowrap">3 min 31 s</span>.')
})

it.each([
  [1, 0, undefined, 'critical'],
  [2, 0, 0, 'warning'],
  [2, 0, -1, 'critical'],
  [2, 1, -1, 'maintenance'],
])('%i of 3 brokers answer, %i in maintenance, margin %s: %s', (up, planned, tolerated, level) => {
  expect(brokerCount({ up, total: 3, planned, unknown: 0 }, tolerated).level).toBe(level)
})
