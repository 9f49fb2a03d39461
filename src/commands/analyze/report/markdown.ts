/** Renders the report as Markdown, for a postmortem: the summary, each incident with the worst first, and the input. */
import { count } from '../../../model/text/text.ts'
import { codeBlock, markdownTable, markdownText } from '../../../outputs/report/markdown-text.ts'
import { incidentMarkdown } from '../../../outputs/report/markdown.ts'
import { fileColumns, fileRowsOf, inputText, moreFindingsOf, reportNotesOf, otherFindingsOf } from './findings.ts'
import { periodListsOf } from './periods.ts'
import type { AnalysisReport } from './report.ts'
import { entryOf, errorSummaryOf, tallyText } from './summary.ts'
import { errorGroupText, errorListsOf, moreErrorsText, type ErrorList } from './unknown-errors.ts'

const maxListed = 10

export function* markdownOf(report: AnalysisReport): Generator<string> {
  yield '# What happened\n'
  for (const block of blocksOf(report)) yield `\n${block.trimEnd()}\n`
}

function* blocksOf(report: AnalysisReport): Generator<string> {
  const { requestedRange, warnings, verdict, omissions, incidents, logsEndAt, options, names } = report
  yield markdownText(inputText(report))
  if (requestedRange !== undefined) yield markdownText(requestedRange)
  for (const warning of warnings) yield `**Warning:** ${markdownText(warning)}`
  if (verdict !== undefined) yield `${markdownText(`${verdict.head}${verdict.rest}`)}.`
  else if (omissions !== undefined) yield `**Incomplete:** ${markdownText(omissions.summary)}.`
  yield* errorSummaryOf(report).map(markdownText)
  if (incidents.length > 1) {
    const entries = incidents.slice(0, maxListed).map(({ incident }) => entryOf(incident, report))
    yield `${incidents.length} incidents, the worst first (${tallyText(report)}):`
    yield bulletsOf([...entries, ...(incidents.length > maxListed ? [`and ${incidents.length - maxListed} more`] : [])])
  }
  for (const { incident } of incidents)
    yield incidentMarkdown(incident, logsEndAt, { zone: options.zone, headingLevel: 2 })
  for (const errors of errorListsOf(report.errors)) yield* errorsOf(errors, report)
  for (const { heading, periods, rest } of periodListsOf(report)) {
    yield* [`## ${heading}`, bulletsOf(periods.map(({ text }) => text))]
    if (rest !== undefined) yield markdownText(`And ${rest}.`)
  }
  yield* findingsOf(report)
  yield '## Log files'
  if (names.directory !== '') yield markdownText(`In ${names.directory}`)
  yield markdownTable(fileColumns, fileRowsOf(report))
  const notes = reportNotesOf(report)
  if (notes.length > 0) yield* ['## Notes', bulletsOf(notes)]
}

const bulletsOf = (items: readonly string[]): string => items.map((item) => `- ${markdownText(item)}`).join('\n')

function* errorsOf(errors: ErrorList, { clock, names }: AnalysisReport): Generator<string> {
  yield `## ${errors.heading}`
  for (const group of errors.groups) {
    const { file, line, text } = group.first
    yield* [markdownText(errorGroupText(group, clock)), codeBlock([`${names.of(file)}:${line} ${text}`])]
  }
  yield* moreErrorsText(errors).map(markdownText)
}

function* findingsOf(report: AnalysisReport): Generator<string> {
  const { clock, cite } = report
  const findings = otherFindingsOf(report)
  if (findings.length > 0) yield '## Other findings'
  for (const { at, text, proof } of findings) {
    yield markdownText(`${clock.time(at)} ${text}`)
    if (proof.length > 0) yield codeBlock(proof.map(cite).map((line) => `${line.file}:${line.line} ${line.text}`))
  }
  const more = moreFindingsOf(report)
  if (more > 0) yield `And ${count(more, 'more line')} of equal or lower severity.`
}
