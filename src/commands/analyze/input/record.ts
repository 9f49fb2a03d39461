/** Reads all input files into one set of events, and records which input was skipped or not understood. */
import { isClientConnectionError } from '../../../collect/logs/parse/line-parser.ts'
import type { TimedEvent, LogFileFacts, ParsedLogs } from '../parsed-logs.ts'
import type { CommandIo, AnalyzeOptions } from '../options.ts'
import { bootMs } from '../timeline/timing.ts'
import { copiesOnDisk, withoutCopies } from './copies.ts'
import { EventStore } from './events.ts'
import { ClusterChoice } from './exporter-log.ts'
import type { FileFailure, Input, Inputs } from './files.ts'
import { linesOf } from './lines.ts'
import { LogFileReader } from './log-file.ts'
import { ProgressBar } from './progress.ts'
import { inOneTimeZone } from './time-zones.ts'
import { isQuietFailure } from './quiet-failures.ts'
import { UnknownErrors, type CountedError } from './unknown-errors.ts'
import { unpack } from './unpack.ts'

/** A file in which no line has a timestamp. */
interface UnreadFile extends FileFailure {
  readonly lines: number
  /** The file was found by searching a directory, and may not be a log at all. */
  readonly isFound: boolean
}

/** The running totals over all files. */
interface Tally {
  bytes: number
  lines: number
  /** The number of lines in the requested time range, before any time zone correction. */
  linesInWindow: number
  readonly files: LogFileFacts[]
  readonly failed: FileFailure[]
  readonly unread: UnreadFile[]
  /** Files that have timestamps, but no line from Kafka, ZooKeeper or the exporter. */
  readonly unrecognized: { readonly path: string; readonly records: number }[]
  /** Logs with some records that were not understood. */
  readonly partlyRead: { readonly path: string; readonly records: number; readonly firstLine: number | undefined }[]
  /** Logs in which the lines of several nodes are interleaved and cannot be separated. */
  readonly mixed: { readonly path: string; readonly nodes: readonly number[] }[]
  /** Files whose timestamps have an ambiguous zone abbreviation, such as `CST`, that `--time-zone` does not resolve. */
  readonly ambiguousZones: { readonly path: string; readonly zone: string }[]
  readonly empty: string[]
  /** `Inputs.skipped`, plus the files skipped inside archives. */
  readonly skipped: string[]
}

export interface InputReading extends Pick<Inputs, 'withoutLogs' | 'leftOut'>, Readonly<Omit<Tally, 'files'>> {
  readonly record: ParsedLogs
  /** The errors in the requested range that no rule knows. */
  readonly unknownErrors: readonly CountedError[]
  readonly quietFailures: readonly CountedError[]
  readonly choice: ClusterChoice
  /** Files that were ignored because they are a compressed or uncompressed copy of another log. */
  readonly copies: readonly string[]
  /** How many events were dropped for lack of memory. All are older than `completeFrom`. */
  readonly dropped: number
  /**
   * The time from which the events are complete. Undefined if no event that the report needs was dropped for lack of
   * memory.
   */
  readonly completeFrom: number | undefined
  /**
   * Files whose events were partly dropped for lack of memory before their time zone was corrected. The dropped events
   * may have been in the requested time range.
   */
  readonly trimmedBeforeShift: readonly string[]
}

export async function readRecord(
  inputs: Inputs,
  options: AnalyzeOptions,
  io: CommandIo,
  maxEvents?: number,
): Promise<InputReading> {
  const store = new EventStore(options.from, options.to, maxEvents)
  const choice = new ClusterChoice(options.cluster)
  const errors = new UnknownErrors(options)
  const tally: Tally = {
    bytes: 0,
    lines: 0,
    linesInWindow: 0,
    files: [],
    failed: [...inputs.failed],
    unread: [],
    unrecognized: [],
    partlyRead: [],
    mixed: [],
    ambiguousZones: [],
    empty: [],
    skipped: [...inputs.skipped],
  }
  const knownCopies = await copiesOnDisk(inputs.found)
  const toRead = inputs.found.filter(({ path }) => !knownCopies.has(path))
  const totalBytes = toRead.reduce((sum, { size }) => sum + size, 0)
  const progress = new ProgressBar(io.err, totalBytes)
  for (const input of toRead) await readInput(input, { options, io, store, choice, errors, progress, tally })
  progress.end()
  const { files, ...counts } = tally
  const { record: distinct, copies } = withoutCopies({ files, events: store.inOrder() })
  const record = inOneTimeZone(distinct)
  const shifted = record.files.filter(({ shiftMs }) => shiftMs !== 0)
  // Old events were dropped by their uncorrected timestamps. If the time zone correction then moved a file forward, its
  // dropped period moved forward too. So add the largest forward shift to `completeFrom`.
  const latestShift = shifted.reduce((latest, { shiftMs }) => Math.max(latest, shiftMs), 0)
  const hasWindow = options.from !== undefined || options.to !== undefined
  const counted = errors.of(record.files)
  return {
    ...counts,
    choice,
    unknownErrors: counted.filter((error) => !isQuietFailure(error)),
    quietFailures: counted.filter(isQuietFailure),
    record: { files: record.files, events: withoutStartingPeers(withoutClients(record.events, files), files) },
    withoutLogs: inputs.withoutLogs,
    leftOut: inputs.leftOut,
    copies: [...knownCopies, ...copies],
    dropped: store.dropped,
    completeFrom: store.completeFrom === undefined ? undefined : store.completeFrom + latestShift,
    trimmedBeforeShift: hasWindow && store.isTrimmed ? shifted.map(({ file }) => file) : [],
  }
}

interface Context {
  readonly options: AnalyzeOptions
  readonly io: CommandIo
  readonly store: EventStore
  readonly choice: ClusterChoice
  readonly errors: UnknownErrors
  readonly progress: ProgressBar
  readonly tally: Tally
}

/** Reads a file, or each log of an archive. */
async function readInput({ path, isFound }: Input, context: Context): Promise<void> {
  const { options, io, store, choice, errors, progress, tally } = context
  const work = {
    read: (bytes: number): void => {
      tally.bytes += bytes
      progress.add(bytes, path)
    },
    failed: (inner: string, reason: string): void => void tally.failed.push({ path: inner, reason }),
    skipped: (inner: string): void => void tally.skipped.push(inner),
  }
  let bytesBefore = tally.bytes
  try {
    for await (const { path: name, bytes } of unpack(path, path === '-' ? io.in : undefined, work)) {
      const file = new LogFileReader(name, options, store, choice, errors)
      let hasFailed = false
      try {
        for await (const text of linesOf(bytes)) file.take(text)
      } catch (error) {
        hasFailed = true
        work.failed(name, messageOf(error))
      }
      file.end()
      tally.lines += file.lines
      tally.linesInWindow += file.linesInWindow
      if (file.lines > 0) tally.files.push(...file.facts(tally.bytes - bytesBefore))
      else if (!hasFailed) tally.empty.push(name)
      bytesBefore = tally.bytes
      countMisunderstood(file, { path: name, isFound }, tally)
    }
  } catch (error) {
    work.failed(path, messageOf(error))
  }
}

function countMisunderstood(file: LogFileReader, { path, isFound }: Omit<Input, 'size'>, tally: Tally): void {
  const { unreadableReason, coverage, mixedNodes, lines } = file
  if (mixedNodes.length > 0) tally.mixed.push({ path, nodes: mixedNodes })
  if (coverage === undefined) return
  const { timed, recognized, unreadable, firstUnreadableLine, ambiguousZone } = coverage
  if (ambiguousZone !== undefined) tally.ambiguousZones.push({ path, zone: ambiguousZone })
  if (unreadableReason !== undefined) tally.unread.push({ path, reason: unreadableReason, lines, isFound })
  else if (timed > 0 && recognized === 0) tally.unrecognized.push({ path, records: timed + unreadable })
  else if (unreadable > 0) tally.partlyRead.push({ path, records: unreadable, firstLine: firstUnreadableLine })
}

/**
 * Drops the connection errors that a ZooKeeper server logs right after its start, because they would make its peers
 * look down. This function handles only servers whose id is unknown. For servers with a known id, the code in timeline/
 * drops these errors.
 */
function withoutStartingPeers(events: readonly TimedEvent[], files: readonly LogFileFacts[]): TimedEvent[] {
  const unknown = new Set(files.filter(({ myid }) => myid === undefined).map(({ file }) => file))
  const started = new Map<string, number>()
  return events.filter(({ event, file, at }) => {
    if (event === 'zk_started') started.set(file, at)
    const startedAt = started.get(file)
    const isBooting = startedAt !== undefined && at < startedAt + bootMs
    return !(event === 'zk_peer_unreachable' && unknown.has(file) && isBooting)
  })
}

/** Keeps only failover events from a client application's log. Its other lines are about the application itself. */
function withoutClients(events: readonly TimedEvent[], files: readonly LogFileFacts[]): TimedEvent[] {
  const clients = new Set(files.filter(({ roles }) => roles.includes('client')).map(({ file }) => file))
  return events.filter(
    ({ file, text, event, class: kind }) =>
      !isClientConnectionError(event, text) && (!clients.has(file) || kind === 'failover'),
  )
}

const messageOf = (error: unknown): string => (error instanceof Error ? error.message : String(error))
