/** The summary with which a report begins. As text it fits one screen, however many incidents there are. */
import type { Incident } from '../../../model/records/incident.ts'
import { truncateQuoting } from '../../../model/text/quote.ts'
import { count } from '../../../model/text/text.ts'
import { categoryNameOf, lengthText, measuredText, openingOf } from '../../../outputs/report/summary.ts'
import type { LogIncident } from '../incidents/incidents.ts'
import { decimalBytesText } from '../wording.ts'
import type { AnalysisReport } from './report.ts'
import { errorCountText } from './unknown-errors.ts'

const screen = { rows: 24, columns: 120 }
const maxWarnings = 2

const rowsOf = (lines: readonly string[]): number =>
  lines.reduce((rows, { length }) => rows + Math.max(1, Math.ceil(length / screen.columns)), 0)

/** `outage: 2, maintenance: 1` */
export const tallyText = ({ incidents }: AnalysisReport): string =>
  [...Map.groupBy(incidents, ({ incident }) => categoryNameOf(incident))]
    .map(([name, { length }]) => `${name.toLowerCase()}: ${length}`)
    .join(', ')

export function headingOf(incident: Incident, { clock, logsEndAt }: AnalysisReport): string {
  const { from, until, title } = incident
  const end = until === undefined ? 'the end of the logs' : clock.seconds(until)
  const length = (until ?? logsEndAt) > from ? ` (${lengthText(incident, incident, logsEndAt)})` : ''
  return `${categoryNameOf(incident)}, ${clock.seconds(from)} to ${end}${length}: ${title}`
}

/** One line of a list of incidents. */
export function entryOf(incident: Incident, { clock }: AnalysisReport): string {
  const { category, from, title, impactMs, dataLoss } = incident
  const unseen = incident.isLowerBound && category !== 'maintenance' ? ', effect on clients not known' : ''
  const caveat = dataLoss.isSuspected === true ? ', records may be lost' : ''
  const impact = impactMs === 0 ? unseen : `, clients affected for ${measuredText(impactMs, incident)}`
  return `${categoryNameOf(incident)}, ${clock.seconds(from)}${dataLoss.state === 'lost' ? ', records lost' : caveat}${impact}: ${title}`
}

/** A line that counts the unrecognized errors and quotes one. Empty if every error was recognized. */
export function errorSummaryOf({ errors, clock }: AnalysisReport): string[] {
  return errors.groups
    .slice(0, 1)
    .map(
      ({ level, first }) =>
        `${errorCountText(errors)}${errors.lines > 1 ? ', such as' : ''}: ${clock.seconds(first.at)} ${level.toUpperCase()} ${truncateQuoting(first.text, 160)}`,
    )
}

const warningLine = (warning: string): string => `WARNING: ${warning}`
const shortened = (line: string): string => truncateQuoting(line, 3 * screen.columns - 3)

/** The warnings that the summary does not show in full. */
export const furtherWarningsOf = ({ warnings }: AnalysisReport): string[] =>
  warnings.map(warningLine).filter((line, index) => index >= maxWarnings || shortened(line) !== line)

export function summaryLinesOf(report: AnalysisReport): string[] {
  const { timeline, reading, range, requestedRange, warnings, verdict, omissions, incidents } = report
  const incomplete = omissions === undefined ? '' : ` (INCOMPLETE: ${omissions.summary})`
  const top = [
    `${count(timeline.files.length, 'log file')}, ${decimalBytesText(reading.bytes)}, ${range}`,
    ...(requestedRange === undefined ? [] : [requestedRange]),
    '',
    ...warnings.slice(0, maxWarnings).map(warningLine).map(shortened),
    ...(warnings.length > maxWarnings
      ? [`The full report has ${count(warnings.length - maxWarnings, 'more warning')}.`]
      : []),
    ...(warnings.length > 0 ? [''] : []),
    ...(verdict === undefined ? [] : [`${verdict.head.toUpperCase()}${verdict.rest}`]),
  ]
  const errors = errorSummaryOf(report).flatMap((line) => ['', line])
  const [worst, ...others] = incidents
  if (worst === undefined) {
    const sessions = `${count(timeline.failovers.length, 'ZooKeeper session')} of unknown owners ended${incomplete}`
    return [...top, ...(verdict === undefined ? [sessions] : []), ...errors]
  }
  const heading =
    others.length === 0
      ? `INCIDENT${incomplete}`
      : `${incidents.length} INCIDENTS, THE WORST FIRST${incomplete} (${tallyText(report)})`
  const lines = [...top, ...(verdict === undefined ? [] : ['']), heading, ...storyLinesOf(worst, report)]
  const room = Math.max(0, screen.rows - rowsOf([...lines, ...errors]))
  const listed = others.length <= room ? others : others.slice(0, Math.max(0, room - 1))
  return [
    ...lines,
    ...listed.map(({ incident }) => `  ${truncateQuoting(entryOf(incident, report), screen.columns - 5)}`),
    ...(listed.length < others.length ? [`  and ${others.length - listed.length} more`] : []),
    ...errors,
  ]
}

function storyLinesOf({ incident, limits }: LogIncident, report: AnalysisReport): string[] {
  const worst = incident.worst === undefined ? [] : [`Worst moment: ${incident.worst.text}.`]
  const caveat = incident.dataLoss.isSuspected === true ? [`Possible data loss: ${incident.dataLoss.basis}`] : []
  const lines = [...openingOf(incident), ...caveat, ...worst, ...limits.slice(0, 1).map((limit) => `Note: ${limit}`)]
  return [`  ${headingOf(incident, report)}`, ...lines.map((line) => `      ${line}`)]
}
