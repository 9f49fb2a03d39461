/** Text from outside, in every field of an incident that can hold it, never becomes markup in a report. */
import * as fc from 'fast-check'
import { Marked } from 'marked'
import { expect, it } from 'vitest'
import { incidentMarkdown } from '../../../src/outputs/report/markdown.ts'
import { incidentListView, incidentView } from '../../../src/outputs/web/pages/incidents.ts'
import { runs } from '../../support/property-runs.ts'
import { hostileIncident, sampleNow } from '../../support/sample-incidents.ts'

const ofHtml = ['<', '>', '"', "'", '&', '&lt;', '<b>', '</td>', '<!--', '</svg>', '" onload="', ']]>']
const ofMarkdown = '\\ ` ``` ~~~ | * _ __ [ ] [a]: (b) ! # - --- + = === 1. 2) : www.a.invalid a@b.invalid'.split(' ')
const invisible = ['\n', '\r', '\t', '\0', '\u001b[2J', '\u202e', '\u2028', '\ud800']
const piece = fc.constantFrom(...ofHtml, ...ofMarkdown, ...invisible, ' ', ' ', '    ', '\u00a0', 'a', 'é', '😀')
/** A blank text is left out of a report, which does change its structure. */
const texts = fc
  .array(piece, { minLength: 1, maxLength: 6 })
  .map((pieces) => pieces.join(''))
  .filter((text) => text.trim() !== '')

/** Every tag with the names of its attributes. A quote or an angle bracket in a value would change them. */
function tagsOf(html: string): readonly string[] {
  return (html.match(/<[^>]*>|[<>]/g) ?? []).map((tag) => tag.replaceAll(/="[^"<]*"/g, ''))
}

const controlCharacter = /(?!\n)[\p{Cc}\p{Cf}\p{Cs}\p{Zl}\p{Zp}]/u

it('the Markdown has the same elements with any text', async () => {
  const marked = new Marked({ gfm: true })
  const markdownOf = (text: string): string => incidentMarkdown(hostileIncident(text), sampleNow, { cluster: text })
  // A word with Markdown syntax is shown as code.
  const elementsOf = (markdown: string) =>
    tagsOf(marked.parse(markdown, { async: false })).filter((tag) => !/^<\/?code>$/.test(tag))
  const harmless = elementsOf(markdownOf('harmless'))
  const property = fc.property(texts, (text) => {
    const markdown = markdownOf(text)
    expect(elementsOf(markdown)).toEqual(harmless)
    expect(markdown).not.toMatch(controlCharacter)
  })
  await fc.assert(property, runs(120))
})

it('the pages have the same elements and attributes with any text, and show it', async () => {
  const pagesOf = (text: string): string => {
    const incident = hostileIncident(text)
    return [incidentView(incident, sampleNow, text), incidentListView([incident], sampleNow)].join('\n')
  }
  const entities: Record<string, string> = { '&lt;': '<', '&gt;': '>', '&quot;': '"', '&#39;': "'", '&amp;': '&' }
  const property = fc.property(texts, (text) => {
    const html = pagesOf(text)
    // The chart leaves out a label that is too long for its bar, and a topic that begins with __ is internal.
    // A word that looks like a flag gets an element that keeps it on one line.
    const plain = html.replaceAll(/<span class="nowrap">(--[\w.-]+)<\/span>/g, '$1')
    expect(tagsOf(plain)).toEqual(tagsOf(pagesOf(text.replaceAll(/[^_]/g, 'x'))))
    expect(html).not.toMatch(controlCharacter)
    const title = /<h1 class="ir-title">([^<]*)/.exec(html)?.[1] ?? ''
    const shown = title.replaceAll(/&[#\w]+;/g, (entity) => entities[entity] ?? entity)
    expect(shown).toBe(text.replaceAll(/[\p{Cc}\p{Cf}\p{Cs}\p{Zl}\p{Zp}]/gu, '\ufffd'))
  })
  await fc.assert(property, runs(80))
})
