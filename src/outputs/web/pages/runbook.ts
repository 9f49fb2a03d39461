/**
 * Renders the runbook's Markdown for /runbook. The exporter serves it because the online docs may be unreachable in an
 * outage.
 */
import { joinHtml, markup, trustedHtml } from '../../../model/text/html.ts'
import { Marked, type Token, type Tokens } from 'marked'
import type { PageContent } from './layout.ts'

const marked = new Marked({
  renderer: {
    heading({ depth, text, tokens }) {
      const title = trustedHtml(this.parser.parseInline(tokens))
      return markup`<h${depth} id="${anchorOf(text)}">${title}</h${depth}>\n`.toString()
    },
    table({ header, rows }) {
      const rowHtml = (row: readonly Tokens.TableCell[]) =>
        markup`<tr>${row.map(({ tokens }) => markup`<td>${trustedHtml(this.parser.parseInline(tokens))}</td>`)}</tr>`
      return markup`<div class="wide" tabindex="0"><table>${joinHtml([header, ...rows].map(rowHtml), '\n')}</table></div>\n`.toString()
    },
    // Links to other docs become plain text, because the exporter serves only the runbook.
    link({ href, tokens }) {
      const label = this.parser.parseInline(tokens)
      return /^(#|https:\/\/)/.test(href) ? markup`<a href="${href}">${trustedHtml(label)}</a>`.toString() : label
    },
    html: ({ text }) => markup`${text}`.toString(),
  },
})

const css = `
.runbook { max-width: 52rem; margin-inline: auto; font-size: 1rem; overflow-wrap: anywhere }
.runbook .wide { overflow-wrap: normal }
.runbook h2 { font-size: min(1.1rem, 4vw) }
.runbook pre { white-space: pre-wrap }
.runbook nav a { display: inline-block; margin-right: 1rem; padding: .1rem 0 }
.runbook nav strong { display: block; margin-top: .6rem }
.runbook nav ~ h1 { font-size: 1.3rem; margin-top: 2.5rem }
`

export function runbookView(markdown: string): PageContent {
  const tokens = marked.lexer(markdown)
  // The title and the introduction precede the index.
  const start = Math.max(
    0,
    tokens.findIndex((token) => isHeading(token) && token.depth === 2),
  )
  const body = markup`<article class="card runbook">
${trustedHtml(marked.parser(tokens.slice(0, start)))}
<nav aria-label="Contents">${joinHtml(tokens.slice(start).filter(isHeading).flatMap(indexEntryOf), ' ')}</nav>
${trustedHtml(marked.parser(tokens.slice(start)))}
</article>`
  return { title: 'Runbook', body, css, isFinal: true }
}

const isHeading = (token: Token): token is Tokens.Heading => token.type === 'heading'

/** A heading of level 1 names a symptom, and the headings of level 2 below it are its alerts. */
function indexEntryOf({ depth, text }: Tokens.Heading) {
  if (depth === 1) return [markup`<strong>${text}</strong>`]
  return depth === 2 ? [markup`<a href="#${anchorOf(text)}">${text}</a>`] : []
}

/** Builds the same anchor as GitHub, so that an alert's link works on both. */
function anchorOf(title: string): string {
  return title
    .toLowerCase()
    .replaceAll(/[^\p{L}\p{N} _-]/gu, '')
    .replaceAll(' ', '-')
}
