/** Renders the report as plain text: the summary, each incident, then each failover with the log lines that prove it. */
import type { TopicImpact } from '../../../model/records/incident.ts'
import { measuredText, openingOf, statementsOf, timesOf } from '../../../outputs/report/summary.ts'
import type { LogIncident } from '../incidents/incidents.ts'
import { withServerNames } from '../incidents/servers.ts'
import { reportNotesOf } from './findings.ts'
import type { LoggedFailover, FailoverPhase, ProofLine } from '../timeline/types.ts'
import { cutQuote } from '../../../model/text/quote.ts'
import { count, withoutControlCharacters } from '../../../model/text/text.ts'
import { afterText, isLong, named, spanText, type LogClock } from '../wording.ts'
import { keyDurationsText } from './durations.ts'
import { stepLabel } from './labels.ts'
import { leaderlessPeriodsOf, otherChangesOf, quorumPeriodsOf, zookeeperPeriodsOf, type PeriodList } from './periods.ts'
import { repeatedFailuresOf } from './repeated-failures.ts'
import { ownerOf, type AnalysisReport, beginText } from './report.ts'
import { furtherWarningsOf, headingOf, summaryLinesOf } from './summary.ts'
import { errorGroupText, errorListsOf, moreErrorsText, type ErrorList } from './unknown-errors.ts'

const nameWidth = 26
const textWidth = 220
const maxGaps = 12
const maxOfflinePeriods = 10
const maxIncidents = 10
const maxTopics = 5

export function* textOf(report: AnalysisReport): Generator<string> {
  for (const line of linesOf(report)) yield `${withoutControlCharacters(line)}\n`
}

function* linesOf(report: AnalysisReport): Generator<string> {
  yield* summaryLinesOf(report)
  if (report.options.isSummary) return
  const { timeline, clock, verdict, incidents } = report
  const failovers = timeline.failovers.map((failover) => withNames(failover, timeline.brokers))
  for (const warning of furtherWarningsOf(report)) yield* ['', warning]
  if (incidents.length > 0) yield* ['', 'DETAILS (--summary omits them)']
  for (const [rank, incident] of incidents.slice(0, maxIncidents).entries())
    yield* incidentLines(incident, rank === 0, report)
  if (incidents.length > maxIncidents)
    yield* [`  and ${incidents.length - maxIncidents} more: --format=html shows all`, '']
  if (incidents.length + failovers.length > 0) yield 'WHAT HAPPENED'
  for (const [index, failover] of failovers.entries()) yield* summaryOf(failover, index, clock)
  for (const { at, text } of timeline.resourceErrors.slice(verdict === undefined ? 0 : 1))
    yield `  ${clock.time(at)}  ${text}`
  yield* periodLines(quorumPeriodsOf(report))
  yield* periodLines(leaderlessPeriodsOf(report, maxOfflinePeriods))
  if (failovers.length > 0) yield* periodLines(zookeeperPeriodsOf(report))
  yield ''
  for (const errors of errorListsOf(report.errors)) yield* errorLines(errors, report)
  yield* repeatedFailureLines(report)
  yield* zookeeperEvidenceOf(report)
  if (failovers.length === 0) yield* severeLinesText(report)
  for (const [index, failover] of failovers.entries()) {
    yield* detailOf(failover, index, report)
    yield ''
  }
  const changes = otherChangesOf(report)
  if (changes.periods.length > 0) yield* [changes.heading.toUpperCase(), ...periodLines(changes), '']
  yield* filesOf(report)
}

/** Calls each KRaft node a broker or a controller, as the incidents do. */
function withNames(failover: LoggedFailover, brokers: readonly number[]): LoggedFailover {
  if (!failover.losses.some(({ process }) => process.role === 'node')) return failover
  const renamed = <T extends { readonly text: string }>(item: T): T => ({
    ...item,
    text: withServerNames(item.text, failover, brokers),
  })
  return {
    ...failover,
    title: withServerNames(failover.title, failover, brokers),
    phases: failover.phases.map(renamed),
    losses: failover.losses.map((failure) => ({ ...failure, because: failure.because.map(renamed) })),
  }
}

function incidentLines(
  { incident, rejections, limits }: LogIncident,
  isInSummary: boolean,
  report: AnalysisReport,
): string[] {
  const { logsEndAt, options } = report
  const { topics, moreTopics } = incident
  const topicLine = ({ topic, unwritableMs, unreadableMs, partitions }: TopicImpact): string => {
    const reads = unreadableMs === 0 ? '' : `, no reads for ${measuredText(unreadableMs, incident)}`
    return `Topic ${topic}: no writes for ${measuredText(unwritableMs, incident)}${reads} (${count(partitions, 'partition')}${partitions > 1 ? ' at the peak' : ''})`
  }
  const more = moreTopics + Math.max(0, topics.length - maxTopics)
  const details = [
    ...(isInSummary ? [] : openingOf(incident)),
    ...[...timesOf(incident, logsEndAt, options.zone), ...statementsOf(incident, logsEndAt, options.zone)].map(
      ({ name, text }) => `${name}: ${text}`,
    ),
    ...topics.slice(0, maxTopics).map(topicLine),
    ...(more === 0 ? [] : [`and ${count(more, 'more topic')}`]),
    ...(rejections === undefined ? [] : [rejections]),
    ...limits.slice(isInSummary ? 1 : 0).map((limit) => `Note: ${limit}`),
  ]
  return [`  ${headingOf(incident, report)}`, ...details.map((line) => `      ${line}`), '']
}

function* errorLines(errors: ErrorList, { clock, names }: AnalysisReport): Generator<string> {
  yield errors.heading.toUpperCase()
  for (const group of errors.groups) {
    const { file, line, text } = group.first
    yield* [`  ${errorGroupText(group, clock)}`, `      ${names.of(file)}:${line}  ${text}`]
  }
  yield* [...moreErrorsText(errors).map((text) => `  ${text}`), '']
}

function* zookeeperEvidenceOf(report: AnalysisReport): Generator<string> {
  const gaps = report.timeline.zookeeperGaps
  if (gaps.length === 0) return
  yield 'EVIDENCE'
  for (const { brokers, proof } of gaps.slice(0, maxGaps)) {
    yield `  ${named('Broker', brokers)} without ZooKeeper`
    for (const line of proof.slice(0, maxGaps)) yield `         ${lineOf(line, report)}`
  }
  yield ''
}

function* filesOf(report: AnalysisReport): Generator<string> {
  const { timeline, clock, names } = report
  const { files } = timeline
  yield names.directory === '' ? 'LOG FILES' : `LOG FILES, in ${names.directory}`
  const width = Math.min(60, Math.max(0, ...files.map(({ file }) => names.of(file).length)))
  for (const file of files) {
    const times =
      file.firstAt === undefined || file.lastAt === undefined
        ? ''
        : `, ${clock.seconds(file.firstAt)} to ${clock.seconds(file.lastAt)}`
    yield `  ${names.of(file.file).padEnd(width)}  ${ownerOf(file)}, ${file.version ?? 'version unknown'}, ${count(file.lines, 'line')}${times}`
  }
  const notes = reportNotesOf(report)
  if (notes.length > 0) yield* ['', 'NOTES', ...notes.map((note) => `  - ${note}`)]
}

function repeatedFailureLines(report: AnalysisReport): string[] {
  const lines = repeatedFailuresOf(report.reading).flatMap((failure) => [
    `  ${failure.meaning}`,
    `    ${lineOf(failure, report)}`,
  ])
  return lines.length === 0 ? [] : ['REPEATED FAILURES AT LEVEL INFO', ...lines, '']
}

function severeLinesText(report: AnalysisReport): string[] {
  const { clock, severeLines } = report
  const { lines, more } = severeLines
  if (lines.length === 0) return []
  return [
    'MOST SEVERE LOG LINES',
    ...lines.flatMap((event) => [
      `  ${clock.time(event.at)}  ${event.meaning}`,
      `${' '.repeat(clock.width + 4)}${lineOf(event, report)}`,
    ]),
    ...(more === 0 ? [] : [`  and ${count(more, 'more line')} of equal or lower severity`]),
    '',
  ]
}

function summaryOf(failover: LoggedFailover, index: number, clock: LogClock): string[] {
  const figures = keyDurationsText(failover)
  const indent = ' '.repeat(clock.width + 8)
  return [
    `  ${index + 1}. ${beginText(failover, clock)}  ${failover.title}`,
    ...(failover.order === undefined ? [] : [`${indent}${failover.order.text}`]),
    ...(figures === '' ? [] : [`${indent}${figures}`]),
  ]
}

const periodLines = ({ periods, rest }: PeriodList): string[] => [
  ...periods.map(({ text }) => `  ${text}`),
  ...(rest === undefined ? [] : [`  and ${rest}`]),
]

function detailOf(failover: LoggedFailover, index: number, report: AnalysisReport): string[] {
  const { clock, names } = report
  const out = [`${index + 1}. ${failover.title}`, '', '   Evidence']
  for (const { because } of failover.losses) {
    for (const { text, proof } of because) {
      out.push(`     - ${text}`)
      out.push(...proof.map((line) => `         ${lineOf(line, report)}`))
    }
  }
  out.push('', '   Step by step')
  const width = Math.max(0, ...failover.phases.map((phase) => spanText(phase, clock).length))
  for (const phase of failover.phases) {
    const seconds = afterText(phase).padStart(12)
    out.push(
      `   ${seconds}  ${spanText(phase, clock).padEnd(width)}  ${stepLabel(phase.name).padEnd(nameWidth)}${names.in(phase.text)}`,
    )
    out.push(...shownOf(phase).map((line) => `                 ${lineOf(line, report)}`))
  }
  if (failover.order !== undefined) out.push('', `   ${failover.order.text}`)
  for (const note of failover.notes) out.push('', `   Note: ${note}`)
  return out
}

/** Shows the first two lines of a step, or the first and the last if the step took a while. */
const shownOf = ({ at, until, proof }: FailoverPhase): readonly ProofLine[] =>
  isLong({ at, until }) ? [...proof.slice(0, 1), ...proof.slice(1).slice(-1)] : proof.slice(0, 2)

function lineOf({ file, line, at, text }: ProofLine, { names, clock }: AnalysisReport): string {
  return `${names.of(file)}:${line}  ${clock.time(at)}  ${cutQuote(text, textWidth)}`
}
