import { describe, expect, it } from 'vitest'
import type { Html } from '../../../src/model/text/html.ts'
import type { Incident } from '../../../src/model/records/incident.ts'
import { incidentStrip, outcomeOf } from '../../../src/outputs/report/history.ts'
import { incidentHtml } from '../../../src/outputs/report/html.ts'
import { dayMs } from '../../../src/outputs/report/time.ts'
import { incidentHref, incidentListView, incidentView } from '../../../src/outputs/web/pages/incidents.ts'
import * as sample from '../../support/sample-incidents.ts'

const { after, daysEarlier, sampleIncident, sampleNow, totalOutage } = sample
const matches = (html: Html, pattern: RegExp): string[] => [...String(html).matchAll(pattern)].map(([, it = '']) => it)

describe('an incident', () => {
  it('has the same elements with hostile names as with harmless ones', () => {
    const elementsOf = (incident: Incident): string[] =>
      [incidentView(incident, sampleNow), incidentListView([incident], sampleNow)].flatMap((html) =>
        matches(html, /<(\/?\w+)/g),
      )
    const harmless = 'x'.repeat(sample.hostileName.length)
    expect(elementsOf(sample.hostileIncident())).toEqual(elementsOf(sample.hostileIncident(harmless)))
  })

  it('has no empty sections', () => {
    const headings = matches(incidentHtml(sampleIncident({ lanes: [] }), sampleNow), /<h2[^>]*>([^<]*)/g)
    expect(headings).toEqual(['Timeline', 'Servers', 'What happened (UTC)'])
  })

  it('folds out the log lines of a cause, a topic and a phase', () => {
    const lines = matches(incidentHtml(sample.incidentFromLogs(), sampleNow), /<pre><b>([^<]*)/g)
    expect(lines.sort()).toEqual([4_180, 4_211, 4_502].map((line) => `kafka-2/server.log:${line}`))
  })

  it('does not change once it is over', () => {
    expect(String(incidentHtml(totalOutage(), sampleNow + dayMs))).toBe(String(incidentHtml(totalOutage(), sampleNow)))
  })

  it('stays under 200 kB with 100 brokers, 100 topics, huge group ids and 2,000 events', () => {
    const incident = {
      ...sample.rollingRestart(100),
      topics: Array.from({ length: 100 }, (_, i) => sample.topicImpact(`topic-${i}`, 9)),
      groups: Array.from({ length: 20 }, () => ({ group: 'g'.repeat(32_767), stalledMs: 9_000 })),
      events: Array.from({ length: 2_000 }, (_, i) => ({ at: after(i), text: 'Broker 3 became the controller.' })),
    }
    const html = String(incidentHtml(incident, sampleNow))
    expect(Buffer.byteLength(html)).toBeLessThan(180_000)
    expect(html).toContain('Not listed: 1901 events')
    expect(html).toContain('The incident ended.')
  })
})

describe('the strip', () => {
  const daysOf = (incidents: readonly Incident[], recordedSince?: number): string[] =>
    matches(incidentStrip(incidents, sampleNow, { hrefOf: incidentHref, recordedSince }), /class="strip-(\w+)"/g)
  const open = daysEarlier(sampleIncident({ until: undefined }), 1)

  it.each<[string, Incident[], number | undefined, string[]]>([
    ['days before the first start are not calm', [], sampleNow - dayMs, ['unrecorded', 'calm', 'calm']],
    ['no day is calm without a record', [], undefined, ['unrecorded', 'unrecorded', 'unrecorded']],
    ['the worst of a day counts', [sample.rollingRestart(), totalOutage()], 0, ['calm', 'calm', 'critical']],
    ['an open incident marks each of its days', [open], 0, ['calm', 'warning', 'warning']],
    ['an unconfirmed one is no outage', [sampleIncident({ kind: 'unconfirmed' })], 0, ['calm', 'calm', 'unknown']],
  ])('%s', (_, incidents, recordedSince, lastDays) => {
    const days = daysOf(incidents, recordedSince)
    expect(days).toHaveLength(30)
    expect(days.slice(-3)).toEqual(lastDays)
  })
})

describe('the pages', () => {
  const linksOf = (html: Html, page: string): string[] =>
    matches(html, /href="([^"]*)"/g).map((href) => new URL(href, `http://localhost/kafka/${page}`).pathname)

  it('link within the sub-path of a reverse proxy', () => {
    const page = 'incidents/20261226-031204'
    const fromList = linksOf(incidentListView([totalOutage()], sampleNow), 'incidents')
    expect(fromList).toEqual([`/kafka/${page}`, `/kafka/${page}`, '/kafka/api/v1/incidents'])
    expect(new Set(linksOf(incidentView(totalOutage(), sampleNow), page))).toEqual(
      new Set([`/kafka/${page}.md`, '/kafka/incidents', '/kafka/topics', '/kafka/groups']),
    )
  })

  it('lead to the incidents that the first page leaves out', () => {
    const incidents = Array.from({ length: 500 }, (_, i) => daysEarlier(totalOutage(), i / 20))
    const html = String(incidentListView(incidents, sampleNow))
    expect(html).toMatch(/Page 1 of 3.*href="\?page=2"/)
    expect(Buffer.byteLength(html)).toBeLessThan(180_000)
  })

  it('put lost records first in the outcome', () => {
    expect(outcomeOf(sample.ongoingOutage())).toMatch(/^1,200 records lost\./)
  })
})
