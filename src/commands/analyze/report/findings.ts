/** Lists what the reports show besides the incidents. */
import { count } from '../../../model/text/text.ts'
import { isOfServer } from '../incidents/grouping.ts'
import type { ProofLine } from '../timeline/types.ts'
import { decimalBytesText } from '../wording.ts'
import { repeatedFailuresOf } from './repeated-failures.ts'
import { ownerOf, type AnalysisReport } from './report.ts'

export interface LogFinding {
  readonly at: number
  readonly text: string
  readonly proof: readonly ProofLine[]
}

export const findingOf = (line: ProofLine & { readonly meaning: string }): LogFinding => ({
  at: line.at,
  text: line.meaning,
  proof: [line],
})

/**
 * The findings besides the incidents, in time order: resource errors, repeated failures and sessions of unknown owners.
 * If no node failed, also the most severe lines.
 */
export function otherFindingsOf({ timeline, reading, severeLines }: AnalysisReport): LogFinding[] {
  const sessions = timeline.failovers
    .filter((failover) => !isOfServer(failover))
    .map(({ from, title, losses }) => ({
      at: from,
      text: title,
      proof: losses.flatMap(({ because }) => because.flatMap(({ proof }) => proof)),
    }))
  const lines = timeline.failovers.length > 0 ? [] : severeLines.lines
  const severe = [...lines, ...repeatedFailuresOf(reading)].map(findingOf)
  return [...timeline.resourceErrors, ...sessions, ...severe].sort((a, b) => a.at - b.at)
}

/** The number of severe lines that `otherFindingsOf` leaves out. */
export const moreFindingsOf = ({ timeline, severeLines }: AnalysisReport): number =>
  timeline.failovers.length > 0 ? 0 : severeLines.more

export const fileColumns = ['file', 'written by', 'version', 'lines', 'from', 'to']

export function fileRowsOf({ timeline, names, clock }: AnalysisReport): string[][] {
  const timeOf = (at: number | undefined): string => (at === undefined ? '' : clock.full(at))
  return timeline.files.map((file) => [
    names.of(file.file),
    ownerOf(file),
    file.version ?? 'unknown',
    String(file.lines),
    timeOf(file.firstAt),
    timeOf(file.lastAt),
  ])
}

export const inputText = ({ range, timeline, reading }: AnalysisReport): string =>
  `${range}, from ${count(timeline.files.length, 'log file')}, ${decimalBytesText(reading.bytes)}`

export const reportNotesOf = ({ timeline, names, readingNotes }: AnalysisReport): string[] => [
  ...timeline.notes.map((note) => names.in(note)),
  ...readingNotes,
]
