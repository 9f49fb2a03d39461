/**
 * Prepares the parts of the report that all formats share: the verdict (the conclusion if no node is known to have
 * failed), the warnings and the notes.
 */
import { dirname } from 'node:path'
import { isFatalEvent } from '../../../model/facts/exit-lines.ts'
import { internalTopicsOf, type Cite } from '../incidents/context.ts'
import { incidentsOf, type LogIncident, type TimeRange } from '../incidents/incidents.ts'
import { overviewOf, type Overview } from '../incidents/timeline-rows.ts'
import { withoutSecondProcesses } from '../timeline/second-processes.ts'
import { between } from '../timeline/by-time.ts'
import type { LoggedFailover, Timeline, ZookeeperLoss } from '../timeline/types.ts'
import type { TimedEvent, LogFileFacts } from '../parsed-logs.ts'
import type { AnalyzeOptions } from '../options.ts'
import type { InputReading } from '../input/record.ts'
import { truncateQuoting } from '../../../model/text/quote.ts'
import { count, capitalize } from '../../../model/text/text.ts'
import { logClockOf, duration, named, type LogClock } from '../wording.ts'
import { fileList, omissionsOf, type Omissions } from './omissions.ts'
import { repeatedFailuresOf } from './repeated-failures.ts'
import { errorCountText, errorGroupsOf, type ErrorGroups } from './unknown-errors.ts'
import { meanings, severities, worstLineOf, type WorstLine } from './worst-line.ts'

/** The timeline, and the input that it was built from. */
interface AnalysisFindings {
  readonly timeline: Timeline
  readonly reading: InputReading
  readonly options: AnalyzeOptions
}

/** The findings plus the sentences that all formats share. */
export interface AnalysisReport extends AnalysisFindings {
  /** The incidents in the logs, the most severe first. */
  readonly incidents: readonly LogIncident[]
  /** The chart of the whole period. A function, because only the HTML needs it. */
  readonly overview: () => Overview | undefined
  /** The time of the last line in any log. */
  readonly logsEndAt: number
  readonly clock: LogClock
  readonly names: ShortNames
  readonly cite: Cite
  /** The period from the first log line to the last. */
  readonly range: string
  /** The requested time range and how much of it the logs cover. Undefined without --from and --to. */
  readonly requestedRange: string | undefined
  /** The conclusion when no node is known to have failed. Otherwise undefined. */
  readonly verdict: AnalysisVerdict | undefined
  /** Undefined if all input was read and understood. */
  readonly omissions: Omissions | undefined
  readonly severeLines: SevereLines
  readonly errors: ErrorGroups
  readonly warnings: readonly string[]
  /** Notes on the files that were skipped or only partly read. */
  readonly readingNotes: readonly string[]
}

/** An incident that overlaps `window` is reported in full, so it is built from the `whole` timeline. */
export function reportOf(findings: AnalysisFindings, whole: Timeline, window: TimeRange): AnalysisReport {
  const { timeline, reading, options } = findings
  const { from, until } = timeline
  const clock = logClockOf(options.zone, from, until)
  const severeLines = severeLinesOf(findings)
  const omissions = omissionsOf(reading)
  const errors = errorGroupsOf(reading.unknownErrors)
  const names = shortNames(timeline)
  const cite: Cite = ({ file, line, at, text }) =>
    options.format === 'json'
      ? { file, line, text }
      : { file: names.of(file), line, text: `${clock.time(at)}  ${text}` }
  const logsEndAt = until ?? 0
  const { events } = reading.record
  const isInternal = internalTopicsOf(events, options.canaryTopic)
  const context = {
    timeline: whole,
    events,
    errors: reading.unknownErrors,
    logsEndAt,
    isInputComplete: omissions === undefined,
    isInternal,
    cite,
  }
  const incidents = incidentsOf(context, window)
  return {
    ...findings,
    incidents,
    overview: () => overviewOf(context, window.from, window.to),
    logsEndAt,
    clock,
    names,
    cite,
    range:
      from === undefined || until === undefined
        ? 'no line with a timestamp'
        : `${clock.full(from)} to ${clock.full(until)} ${clock.zoneAt(from)}`,
    requestedRange: requestedRangeText(findings, clock),
    verdict: verdictOf(findings, { incidents, severeLines, errors, omissions, clock }),
    errors,
    omissions,
    severeLines,
    warnings: [
      ...zoneWarnings(findings),
      ...timeline.warnings,
      ...aloneWarnings(timeline, clock),
      ...readingWarnings(findings, clock),
    ],
    readingNotes: [...(omissions?.notes ?? []), ...readingNotesOf(reading)],
  }
}

export interface AnalysisVerdict {
  /** The first part of the verdict. It is bold in HTML and upper case in plain text. */
  readonly head: string
  readonly rest: string
}

/**
 * The report's conclusion when no node is known to have failed. If input was skipped, or an error was not understood,
 * the conclusion always says so, and never just "no loss of a node".
 */
function verdictOf(
  findings: AnalysisFindings,
  {
    incidents,
    severeLines,
    errors,
    omissions,
    clock,
  }: Pick<AnalysisReport, 'incidents' | 'severeLines' | 'errors' | 'omissions' | 'clock'>,
): AnalysisVerdict | undefined {
  const { timeline, reading } = findings
  if (timeline.failovers.length > 0) return undefined
  const incomplete = omissions && `; the analysis is incomplete: ${omissions.summary}`
  if (timeline.from === undefined) {
    const head = reading.lines === 0 ? 'No log lines were read' : 'No line with a timestamp was read'
    return { head, rest: `: nothing to analyze${incomplete ?? ''}` }
  }
  const evidence = evidenceOfFailure(findings)
  const noFailure = (what: string): string => {
    if (incomplete !== undefined) return incomplete
    if (evidence !== undefined) return `; a node may have been lost${evidenceText(evidence, clock)}`
    return errors.lines > 0
      ? `; these logs also have ${errorCountText(errors)}`
      : `; these logs show no loss of a ${what}`
  }
  const [lost, ...more] = timeline.zookeeperGaps
  if (lost !== undefined) {
    const again = more.length === 0 ? '' : `, and ${count(more.length, 'more time')}`
    return { head: withoutZookeeper(lost), rest: `${lostFor(lost, clock)}${again}${noFailure('broker')}` }
  }
  const [error] = timeline.resourceErrors
  if (error !== undefined) {
    // Plain text prints the head in upper case, which would spoil a partition, a path or an exception.
    return { head: capitalize(error.lead), rest: `${error.text.slice(error.lead.length)}${noFailure('node')}` }
  }
  const [worst] = incidents
  if (worst !== undefined) return { head: worst.incident.title, rest: incomplete ?? '' }
  if (evidence !== undefined)
    return { head: 'A node may have been lost', rest: `${evidenceText(evidence, clock)}${incomplete ?? ''}` }
  // If a broker crashed before the logs begin, its log recovery is the only evidence of that crash.
  if (reading.completeFrom === undefined && severeLines.lines.some(({ event }) => event === 'kafka_unclean_restart')) {
    return {
      head: 'Possible crash before these logs begin',
      rest: `: a broker ran log recovery, which follows an unclean shutdown (old versions also run it at their first start)${incomplete ?? ''}`,
    }
  }
  if (omissions !== undefined) return incompleteVerdict(omissions, findings, clock)
  const { from = -Infinity, to = Infinity } = findings.options
  const line = worstLineOf(between(reading.record.events, from, to), reading.unknownErrors)
  if (errors.lines === 0)
    return withWorstLine(verdictWithoutFailure(findings, clock), line ?? repeatedFailuresOf(reading)[0], clock)
  const caveat = {
    head: errorCountText(errors),
    rest: ': whether a node was lost or clients were affected is not known',
  }
  return withWorstLine(caveat, line?.isGrave === true ? line : undefined, clock)
}

function withWorstLine(
  verdict: AnalysisVerdict,
  line: Omit<WorstLine, 'isGrave'> | undefined,
  clock: LogClock,
): AnalysisVerdict {
  if (line === undefined) return verdict
  const quote = `, at ${clock.time(line.at)}: "${truncateQuoting(line.text, maxQuoteLength)}"`
  return { head: line.meaning, rest: `${quote}. ${verdict.head}${verdict.rest}` }
}

/** The longest quote in a verdict. It leaves room for a message and its exception. */
const maxQuoteLength = 300

/** Besides fatal errors, the lines that say that a server left the cluster or the quorum. */
const serverFailureEvents: ReadonlySet<string> = new Set([
  'kafka_broker_failed',
  'kafka_controlled_shutdown_req',
  'kafka_partition_leaderless',
  'kafka_signal',
  'kafka_stopped',
  'kraft_broker_fenced',
  'kraft_controlled_shutdown_granted',
  'kraft_leader_no_quorum',
  'zk_exited',
  'zk_fatal',
  'zkc_session_expired',
])

/**
 * The first line in the requested range that suggests a server failure. The timeline may have ignored the line, because
 * it names no server or other lines contradict it. Even so, the verdict must not deny a failure if the logs have such a
 * line.
 */
function evidenceOfFailure({
  reading,
  options: { from = -Infinity, to = Infinity },
}: AnalysisFindings): TimedEvent | undefined {
  const { files } = reading.record
  const clients = new Set(files.filter(({ roles }) => roles.includes('client')).map(({ file }) => file))
  return between(withoutSecondProcesses(reading.record).events, from, to).find(
    (event) => (serverFailureEvents.has(event.event) || isFatalEvent(event)) && !clients.has(event.file),
  )
}

const evidenceText = ({ at, text }: TimedEvent, clock: LogClock): string =>
  `: at ${clock.time(at)} a server logged "${truncateQuoting(text, 120)}"`

/** The verdict when all input was understood and no node failed. */
function verdictWithoutFailure({ timeline, reading, options }: AnalysisFindings, clock: LogClock): AnalysisVerdict {
  const requestedRange = windowText(options, clock)
  const { files } = timeline
  if (files.every(({ roles }) => roles.includes('client'))) {
    const missed = [...new Set(files.flatMap(({ peers }) => peers))].filter((id) => id >= 0)
    const which = missed.length === 0 ? '' : `, which could not reach ${named('broker', missed)}`
    return { head: 'No loss of a node', rest: ` found in the log of a client${which}` }
  }
  if (requestedRange === undefined) return { head: 'No loss of a node', rest: ' found in these logs' }
  // `linesInWindow` was counted before the time zone correction. So even if it is 0, check whether a corrected file now
  // overlaps the requested range.
  if (reading.linesInWindow === 0 && !hasShiftedFileIn(options, reading)) {
    return {
      head: 'The logs do not cover the requested time range',
      rest: `: there are no lines ${requestedRange}`,
    }
  }
  return { head: `No loss of a node ${requestedRange}`, rest: ` found in these logs: ${linesText(reading)}` }
}

const maxSevereLines = 20

interface SevereLines {
  /** In time order. */
  readonly lines: readonly (TimedEvent & { readonly meaning: string })[]
  /** How many further lines were left out. */
  readonly more: number
}

/**
 * The most severe log lines in the requested range. They are shown when there is no incident, because the cluster may
 * still have had problems. They are selected by severity and not by time, because the earliest lines are usually
 * startup noise.
 */
function severeLinesOf({ reading, options: { from = -Infinity, to = Infinity } }: AnalysisFindings): SevereLines {
  const severe = reading.record.events.filter(
    ({ severity, class: kind, at }) =>
      (severities.indexOf(severity) <= 2 || kind === 'failover') && at >= from && at <= to,
  )
  const bySeverity = severe.toSorted((a, b) => severities.indexOf(a.severity) - severities.indexOf(b.severity))
  const lines = bySeverity.slice(0, maxSevereLines).sort((a, b) => a.at - b.at)
  return {
    lines: lines.map((event) => ({ ...event, meaning: meanings.get(event.event) ?? event.text })),
    more: severe.length - lines.length,
  }
}

function incompleteVerdict(
  { summary }: Omissions,
  { timeline, reading, options }: AnalysisFindings,
  clock: LogClock,
): AnalysisVerdict {
  const verdict = (finding: string): AnalysisVerdict => ({ head: 'Incomplete', rest: `: ${summary}. ${finding}` })
  const { completeFrom } = reading
  const { to = Infinity } = options
  if (completeFrom !== undefined && completeFrom >= Math.min(to, timeline.until ?? to))
    return verdict('Nothing is known about the requested time range')
  const time = windowText({ from: completeFrom ?? options.from, to: options.to }, clock)
  return verdict(
    `A node may have been lost, although the remaining input shows no incident${time === undefined ? '' : ` ${time}`}`,
  )
}

const hasShiftedFileIn = ({ from = -Infinity, to = Infinity }: AnalyzeOptions, { record }: InputReading): boolean =>
  record.files.some(({ shiftMs, firstAt = 0, lastAt = 0 }) => shiftMs !== 0 && firstAt <= to && lastAt >= from)

export const withoutZookeeper = ({ brokers }: ZookeeperLoss): string => `${named('Broker', brokers)} lost ZooKeeper`

/**
 * The rest of the sentence that `withoutZookeeper` begins. Example:
 * ` for 59.2 s, 17:26:32.517 to 17:27:31.709: none of the 3 servers was available`.
 */
export function lostFor({ from, until, tried, servers, brokers }: ZookeeperLoss, clock: LogClock): string {
  const span =
    until === undefined
      ? ` from ${clock.time(from)} to the end of the logs`
      : ` for ${duration(until - from)}, ${clock.time(from)} to ${clock.time(until)}`
  if (tried === 0) return span
  const they = brokers.length === 1 ? 'it' : 'they'
  const which = servers !== undefined && tried >= servers ? `${servers} servers` : `servers that ${they} tried`
  return `${span}: none of the ${which} was available`
}

function requestedRangeText({ timeline, reading, options }: AnalysisFindings, clock: LogClock): string | undefined {
  const requestedRange = windowText(options, clock)
  const { from, until } = timeline
  if (requestedRange === undefined || from === undefined || until === undefined)
    return requestedRange && `requested: ${requestedRange}`
  const gaps = [
    ...(options.from !== undefined && options.from < from ? [`the logs only begin at ${clock.full(from)}`] : []),
    ...(options.to !== undefined && options.to > until ? [`the logs end at ${clock.full(until)}`] : []),
  ]
  return `requested: ${[requestedRange, linesText(reading), ...gaps].join('; ')}`
}

function windowText({ from, to }: Pick<AnalyzeOptions, 'from' | 'to'>, clock: LogClock): string | undefined {
  if (from !== undefined && to !== undefined) return `between ${clock.full(from)} and ${clock.full(to)}`
  if (from !== undefined) return `from ${clock.full(from)} on`
  return to === undefined ? undefined : `until ${clock.full(to)}`
}

function linesText({ lines, linesInWindow, record }: InputReading): string {
  const asWritten = record.files.some(({ shiftMs }) => shiftMs !== 0) ? ', by the timestamps as written' : ''
  return `${count(linesInWindow, 'line')} of ${lines} in that range, ${lines - linesInWindow} outside it${asWritten}`
}

/** The start time of a failover. It is prefixed with `after` or `before` if the exact time is unknown. */
export const beginText = ({ from, isFromLastLine, isFromFirstLine }: LoggedFailover, clock: LogClock): string =>
  `${isFromLastLine ? 'after ' : isFromFirstLine ? 'before ' : ''}${clock.time(from)}`

/** The server that logged a file, such as `broker 1`, `KRaft node 1`, or `broker 1 and ZooKeeper server 1`. */
export function ownerOf({ roles, node, myid, idFrom }: LogFileFacts): string {
  const names = roles.map((role) => {
    if (role === 'exporter') return 'the exporter'
    const id = role === 'zookeeper' ? myid : node
    const name = role === 'zookeeper' ? 'ZooKeeper server' : role === 'kraft' ? 'KRaft node' : role
    return id === undefined ? `a ${name}` : `${name} ${id}`
  })
  return `${names.join(' and ') || 'unknown'}${idFrom === 'name' ? ' (from the file name)' : ''}`
}

/** Notes on files that were ignored without losing any information. */
function readingNotesOf({ empty, copies }: InputReading): string[] {
  return [
    ...(empty.length === 0 ? [] : [`empty: ${fileList(empty)}`]),
    ...(copies.length === 0 ? [] : [`ignored as a copy of another log: ${fileList(copies)}`]),
  ]
}

/** How zone abbreviations were interpreted, in `--time-zone` and in the logs. */
function zoneWarnings({ options, reading }: AnalysisFindings): string[] {
  const used = options.timeZone ?? "this machine's zone"
  const inLogs = [...Map.groupBy(reading.ambiguousZones, ({ zone }) => zone)].map(([zone, files]) => {
    const list = fileList(files.map(({ path }) => path))
    return `the timestamps in ${list} use the ambiguous zone ${zone}. They were read as ${used} and may be hours off: set --time-zone`
  })
  return options.zoneWarning === undefined ? inLogs : [options.zoneWarning, ...inLogs]
}

const aloneWarnings = ({ exporterAlone }: Timeline, clock: LogClock): readonly string[] =>
  exporterAlone.map(({ from, until }) => {
    const time =
      until === undefined ? `from ${clock.time(from)} on` : `from ${clock.time(from)} to ${clock.time(until)}`
    return `${time} the exporter reached no broker, but no line shows that the cluster lost them. The exporter may have been cut off itself, so this is not reported as a loss`
  })

/** Warnings about input that was dropped because of the limits on files and memory. */
function readingWarnings({ reading, options }: AnalysisFindings, clock: LogClock): string[] {
  const { dropped, completeFrom, leftOut } = reading
  const oldest = `too many files: skipped the oldest ${count(leftOut.length, 'log')}. Pass only the files that cover the outage`
  const warnings = leftOut.length === 0 ? [] : [oldest]
  if (completeFrom === undefined) return warnings
  const from = clock.full(completeFrom)
  // Advise an earlier --to, unless the report is incomplete for the whole requested range. In that case the events kept
  // from just after the range may fill the memory by themselves, so advise fewer files.
  const isNarrower = options.to === undefined || completeFrom < options.to
  const remedy = isNarrower ? `use --to=${from.slice(0, 19).replace(' ', 'T')}` : 'analyze fewer files at a time'
  return [
    ...warnings,
    `the report is complete only from ${from}: ${count(dropped, 'earlier event')} did not fit into memory, so incidents that ended before then are missing. To see them, ${remedy}`,
  ]
}

/** Shortens file names by removing their common directory. The text and HTML reports print that directory once. */
export interface ShortNames {
  /** Includes the trailing slash. Empty if the files share no directory. */
  readonly directory: string
  of(file: string): string
  in(text: string): string
}

export function shortNames({ files }: Pick<Timeline, 'files'>): ShortNames {
  const directory = commonDirectory(files.map(({ file }) => file))
  // Strip only at the start of a path, so that `logs/` is not removed from `/data/kafka-logs/t-0`.
  const isPart = (text: string, at: number): boolean => at > 0 && /[^\s'"([,:=]/.test(text.charAt(at - 1))
  return {
    directory,
    of: (file) => (file.startsWith(directory) ? file.slice(directory.length) : file),
    in: (text) =>
      directory === '' ? text : text.replaceAll(directory, (match, at: number) => (isPart(text, at) ? match : '')),
  }
}

/** Includes the trailing slash. Empty if the paths share no directory. */
function commonDirectory(paths: readonly string[]): string {
  const [first] = paths
  if (first === undefined) return ''
  for (let directory = dirname(first); directory !== '.' && directory !== '/'; directory = dirname(directory)) {
    if (paths.every((path) => path.startsWith(`${directory}/`))) return `${directory}/`
  }
  return ''
}
