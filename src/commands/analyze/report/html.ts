/**
 * Renders the report as one self-contained HTML page without scripts: the summary, each incident as the running
 * exporter shows it, all periods with a problem, and the input. Log lines are untrusted, so all HTML goes through the
 * escaping `markup` template.
 */
import { joinHtml, markup, trustedHtml, type Html, type HtmlValue } from '../../../model/text/html.ts'
import { count } from '../../../model/text/text.ts'
import { badgesOf, evidenceOf, reportFoldOut, incidentHtml } from '../../../outputs/report/html.ts'
import { colourCss, reportCss } from '../../../outputs/report/style.ts'
import { timelineSvg } from '../../../outputs/report/timeline.ts'
import { maxCharts } from '../incidents/incidents.ts'
import { fileColumns, fileRowsOf, inputText, moreFindingsOf, reportNotesOf, otherFindingsOf } from './findings.ts'
import { periodListsOf, type PeriodList } from './periods.ts'
import type { AnalysisReport } from './report.ts'
import { errorSummaryOf, tallyText } from './summary.ts'
import { textOf } from './text.ts'
import { errorGroupText, errorListsOf, moreErrorsText, type ErrorList } from './unknown-errors.ts'

const pageCss = `
* { box-sizing: border-box }
body { margin: 0; background: var(--background); color: var(--text); font: 15px/1.5 system-ui, sans-serif }
main { max-width: 1160px; margin: 0 auto; padding: 24px 16px 64px }
main > * { margin-bottom: 28px }
h1 { margin: 0; font-size: 28px }
a { color: var(--link) }
.summary p, .summary li { margin: 6px 0 }
.note { border-left: 3px solid var(--warning); padding-left: 10px }
code { overflow-wrap: anywhere }
.files { overflow-x: auto }
.files td { overflow-wrap: normal }
`

/** Yields the page in pieces, because a large report may exceed the maximum length of a string. */
export function* htmlOf(report: AnalysisReport): Generator<string> {
  for (const part of pageOf(report)) yield part.toString()
}

function* pageOf(report: AnalysisReport): Generator<Html> {
  const { range, incidents, logsEndAt, options } = report
  yield markup`<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta http-equiv="Content-Security-Policy" content="default-src 'none'; style-src 'unsafe-inline'">
<meta name="viewport" content="width=device-width, initial-scale=1">
<title>What happened, ${range}</title>
<style>${trustedHtml(colourCss + reportCss + pageCss)}</style>
</head>
<body>
<main>
<header class="ir summary"><div>
<h1>What happened</h1>
`
  yield* summaryOf(report)
  yield markup`</div></header>\n`
  for (const { incident } of incidents) yield incidentHtml(incident, logsEndAt, { zone: options.zone, headingLevel: 2 })
  yield markup`\n<div class="ir">\n`
  for (const errors of errorListsOf(report.errors)) yield* errorsOf(errors, report)
  yield* overviewOf(report)
  for (const list of periodListsOf(report)) yield* periodsOf(list, report)
  yield* findingsOf(report)
  yield* stepsOf(report)
  yield* filesOf(report)
  yield* card(
    'Notes',
    itemsOf(reportNotesOf(report), (note) => note),
  )
  yield markup`</div>\n</main>\n</body>\n</html>\n`
}

const noteOf = (text: string): Html => markup`<p class="note">${text}</p>\n`

function itemsOf<T>(items: readonly T[], render: (item: T) => HtmlValue): Html[] {
  const rows = items.map((item) => markup`<li>${render(item)}</li>\n`)
  return rows.length === 0 ? [] : [markup`<ul>\n`, ...rows, markup`</ul>\n`]
}

/** The most items that a list shows at first. Further items go into a fold-out. */
const maxOpenItems = 10

function foldedItemsOf<T>(items: readonly T[], render: (item: T) => HtmlValue): Html[] {
  const folded = items.slice(maxOpenItems)
  return [
    ...itemsOf(items.slice(0, maxOpenItems), render),
    ...(folded.length === 0
      ? []
      : [reportFoldOut(undefined, `${folded.length} more`, markup`${itemsOf(folded, render)}`)]),
  ]
}

function* card(heading: string, content: readonly Html[]): Generator<Html> {
  if (content.length === 0) return
  yield markup`<section class="ir-card"><h2 class="ir-heading">${heading}</h2>\n`
  yield* content
  yield markup`</section>\n`
}

/** The input that was read, the warnings, the conclusion, and a link to each incident if there are several. */
function* summaryOf(report: AnalysisReport): Generator<Html> {
  const { clock, requestedRange, verdict, omissions, warnings, incidents } = report
  yield markup`<p class="ir-quiet">${inputText(report)}${requestedRange !== undefined && markup`<br>${requestedRange}`}</p>\n`
  for (const warning of warnings) yield noteOf(`Warning: ${warning}`)
  if (verdict !== undefined) yield markup`<p><b>${verdict.head}</b>${verdict.rest}.</p>\n`
  else if (omissions !== undefined) yield markup`<p><b>Incomplete</b>: ${omissions.summary}.</p>\n`
  yield* errorSummaryOf(report).map(noteOf)
  if (incidents.length < 2) return
  yield markup`<p>${incidents.length} incidents, the worst first (${tallyText(report)}):</p>\n`
  yield* foldedItemsOf(incidents, ({ incident }) => {
    const { id, from, title, worst } = incident
    const link = markup`<a href="#incident-${id}">${title}</a>`
    return markup`${badgesOf(incident)} <time>${clock.seconds(from)}</time> ${link}${worst && `. ${worst.text}.`}`
  })
  if (incidents.length > maxCharts) yield noteOf(`Only the worst ${maxCharts} incidents have a chart.`)
}

function* overviewOf({ overview, options, clock }: AnalysisReport): Generator<Html> {
  const chart = overview()
  if (chart === undefined) return
  const datedText = clock.hasDate ? (at: number): string => clock.seconds(at) : undefined
  yield* card('The whole period', [
    timelineSvg(chart.lanes, chart.window, { zone: options.zone, isPast: true, datedText }),
  ])
}

function periodsOf({ heading, periods, rest }: PeriodList, { cite }: AnalysisReport): Generator<Html> {
  return card(heading, [
    ...foldedItemsOf(periods, ({ text, proof }) => [text, evidenceOf(proof.map(cite))]),
    ...(rest === undefined ? [] : [markup`<p>And ${rest}.</p>\n`]),
  ])
}

/**
 * Embeds the whole text report, because an incident's chronology is abridged: it gives neither the evidence for a cause
 * nor the steps of a client's session.
 */
function* stepsOf(report: AnalysisReport): Generator<Html> {
  yield markup`<section class="ir-card"><h2 class="ir-heading">Each loss, step by step</h2>\n`
  yield markup`<details class="ir-fold"><summary>The report as text, with the reasons for each cause</summary><pre>`
  for (const line of textOf(report)) yield markup`${line.trimEnd()}\n`
  yield markup`</pre></details></section>\n`
}

function errorsOf(errors: ErrorList, { clock, names }: AnalysisReport): Generator<Html> {
  return card(errors.heading, [
    ...itemsOf(errors.groups, (group) => {
      const { file, line, text } = group.first
      return markup`${errorGroupText(group, clock)}, first at ${names.of(file)}:${line}<br><code>${text}</code>`
    }),
    ...moreErrorsText(errors).map(noteOf),
  ])
}

function findingsOf(report: AnalysisReport): Generator<Html> {
  const { clock, cite } = report
  const more = moreFindingsOf(report)
  return card('Other findings', [
    ...itemsOf(otherFindingsOf(report), ({ at, text, proof }) => {
      return markup`<time>${clock.time(at)}</time> ${text}${evidenceOf(proof.map(cite))}`
    }),
    ...(more === 0 ? [] : [markup`<p>And ${count(more, 'more line')} of equal or lower severity.</p>\n`]),
  ])
}

function filesOf(report: AnalysisReport): Generator<Html> {
  const { directory } = report.names
  const header = fileColumns.map((name) => markup`<th scope="col">${name}</th>`)
  const rows = fileRowsOf(report).map((cells) => markup`<tr>${cells.map((cell) => markup`<td>${cell}</td>`)}</tr>`)
  return card('Log files', [
    markup`${directory !== '' && markup`<p class="ir-quiet">in ${directory}</p>\n`}`,
    markup`<div class="files" tabindex="0"><table><thead><tr>${header}</tr></thead><tbody>\n${joinHtml(rows, '\n')}\n</tbody></table></div>\n`,
  ])
}
