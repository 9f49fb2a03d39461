import * as fc from 'fast-check'
import { Marked } from 'marked'
import { expect, it } from 'vitest'
import { markdownTable, markdownText } from '../../../src/outputs/report/markdown-text.ts'
import { incidentMarkdown } from '../../../src/outputs/report/markdown.ts'
import * as sample from '../../support/sample-incidents.ts'

const marked = new Marked({ gfm: true })
const render = (markdown: string): string => marked.parse(markdown, { async: false })
const withoutCode = (html: string): string => html.replaceAll(/<\/?code>/g, '')
const tagsOf = (markdown: string): string[] => withoutCode(render(markdown)).match(/<[^>]*>/g) ?? []
const entities: Record<string, string> = { '&lt;': '<', '&gt;': '>', '&quot;': '"', '&#39;': "'", '&amp;': '&' }
const textOf = (html = ''): string => withoutCode(html).replaceAll(/&[#\w]+;/g, (entity) => entities[entity] ?? entity)

it.each([
  ['total-outage', sample.totalOutage()],
  ['ongoing-outage', sample.ongoingOutage()],
  ['rolling-restart', sample.rollingRestart()],
  ['from-logs', sample.incidentFromLogs()],
])('the wording of %s', async (name, incident) => {
  await expect(incidentMarkdown(incident, sample.after(180))).toMatchFileSnapshot(`__snapshots__/${name}.txt`)
})

it.each([
  ['a time', 'at 03:12:04 (UTC).', 'at 03:12:04 (UTC).'],
  ['an ordinary topic', 'order_events.v2-eu', 'order_events.v2-eu'],
  ['an internal topic', '__consumer_offsets', '`__consumer_offsets`'],
  ['a mention would notify people', 'group @oncall', 'group `@oncall`'],
  ['a reference would link to a ticket', '#12', '`#12`'],
  ['a duration is no list', '9.4 s', '9.4 s'],
])('text stays readable: %s', (_, text, markdown) => {
  expect(markdownText(text)).toBe(markdown)
})

it('hostile names do not change the structure of the document', () => {
  const structureOf = (text: string) => tagsOf(incidentMarkdown(sample.hostileIncident(text), sample.sampleNow))
  expect(structureOf(sample.hostileName)).toEqual(structureOf('harmless'))
})

it('any text renders as itself, in a table cell and in a list item', async () => {
  const pieces =
    '\\ ` | * _ __ [ ] ( ) < > <b> &amp; ~ # ! - -- + 1. 1) a : = http://a.invalid www.a.invalid a@b.invalid'
  const piece = fc.constantFrom(' ', ' ', ' ', ...pieces.split(' '))
  const texts = fc.array(piece, { minLength: 1, maxLength: 8 }).map((parts) => parts.join('').trim())
  const property = fc.property(texts, (text) => {
    fc.pre(text !== '')
    const cell = /<td>(.*)<\/td>\n<td>end<\/td>/.exec(render(markdownTable(['a', 'b'], [[text, 'end']])))
    const item = /^<ul>\n<li>(.*)<\/li>\n<\/ul>\n$/.exec(render(`- ${markdownText(text)}`))
    expect([textOf(cell?.[1]), textOf(item?.[1])]).toEqual([text, text])
  })
  await fc.assert(property, { seed: 1, numRuns: 1_000 })
})

it('can be one section of a document, in the zone of the logs', () => {
  const markdown = incidentMarkdown(sample.incidentFromLogs(), sample.sampleNow, { headingLevel: 2, zone: () => 60 })
  expect(markdown).toMatch(/^## Broker 2 exited\n/)
  expect(markdown).toContain('### What happened (UTC+01:00)')
  expect(markdown).toContain('| 04:12:52.375 |')
})
