/** Shows the availability for writes as HTML. Both fragments belong inside an element of the class `ir-availability`. */
import { markup, type Html, type HtmlValue } from '../../model/text/html.ts'
import type { AvailabilityJson, FiguresJson } from './availability-json.ts'
import { coverageNotes, figureNames, figureTexts, tagOf } from './availability-text.ts'
import { amountsHtml } from './html.ts'
import { sentence } from './sentence.ts'

/** The figures of the cluster or of one topic, and why a part of the period has none. */
export function figuresHtml(figures: FiguresJson, availability: AvailabilityJson): Html {
  const values = figureTexts(figures)
  const items = figureNames(availability).map(
    (name, index) => markup`<div><dt>${name}</dt><dd>${values[index]}</dd></div>`,
  )
  const notes = coverageNotes(availability).map((note) => markup`<p>${sentence(note)}</p>\n`)
  return markup`<div class="ir-figures"><dl>${items}</dl>${notes}</div>\n`
}

/** `hrefOf` gives the address to which a topic's name links. */
export function topicsHtml(availability: AvailabilityJson, hrefOf: (topic: string) => string): HtmlValue {
  if (availability.topics.length === 0) return markup`<p>There is no topic to show.</p>`
  const rows = availability.topics.map((row) => {
    return { name: row.topic, href: hrefOf(row.topic), tag: tagOf(row), amounts: figureTexts(row) }
  })
  return amountsHtml('availability-more', { header: ['topic', ...figureNames(availability)], rows, notes: [] }, true)
}
