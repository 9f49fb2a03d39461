/**
 * Lists the input that was skipped or not understood. If there is any, the report must not claim that no node failed.
 */
import { count, fullList } from '../../../model/text/text.ts'
import type { InputReading } from '../input/record.ts'

export type OmissionKind = 'skipped' | 'unreadable' | 'unrecognized' | 'mixed' | 'records' | 'trimmed'

/** A file, or a directory, that is missing from the analysis in whole or in part. */
export interface Omission {
  readonly file: string
  readonly kind: OmissionKind
  readonly reason: string
  /** How many lines or records were not understood. Undefined if the file was not read far enough to count them. */
  readonly records?: number
  /** The line number of the first record that was not understood, counted from 1. */
  readonly firstLine?: number | undefined
}

export interface Omissions {
  /** `2 files were skipped and 3 records were not understood` */
  readonly summary: string
  readonly files: readonly Omission[]
  readonly records: number
  readonly droppedEvents: number
  /** One sentence per omission, with the file names. */
  readonly notes: readonly string[]
}

/** List at most this many file names, because a directory may hold thousands of files. */
const maxNames = 20

export const fileList = (paths: readonly string[]): string =>
  fullList(paths.length <= maxNames ? paths : [...paths.slice(0, maxNames), `${paths.length - maxNames} more`])

/** Undefined if all input was read and understood. */
export function omissionsOf(reading: InputReading): Omissions | undefined {
  const files = omittedFiles(reading)
  const droppedEvents = reading.dropped
  if (files.length === 0 && reading.completeFrom === undefined) return undefined
  const records = files.reduce((sum, { records: ofFile = 0 }) => sum + ofFile, 0)
  const ofKind = (kind: OmissionKind): Omission[] => files.filter((omission) => omission.kind === kind)
  const part = (number: number, what: string, singular: string, plural: string): string[] =>
    number === 0 ? [] : [`${count(number, what)} ${number === 1 ? singular : plural}`]
  const parts = [
    ...part(ofKind('skipped').length, 'path', 'was skipped', 'were skipped'),
    ...part(ofKind('unreadable').length, 'file', 'could not be read', 'could not be read'),
    ...part(ofKind('unrecognized').length, 'file', 'has no recognized line', 'have no recognized line'),
    ...part(ofKind('mixed').length, 'file', 'mixes several nodes', 'mix several nodes'),
    ...part(
      ofKind('trimmed').length,
      'shifted file',
      'was trimmed to fit into memory',
      'were trimmed to fit into memory',
    ),
    ...part(records, 'record', 'was not understood', 'were not understood'),
    ...(reading.completeFrom === undefined ? [] : [`${count(droppedEvents, 'event')} did not fit into memory`]),
  ]
  return { summary: fullList(parts), files, records, droppedEvents, notes: notesOf(reading) }
}

const notNamedLikeLog = 'not named like a log, hidden, or more than six directories deep'
const tooManyLogs = 'over the limit on the number of files; the oldest are skipped'
const noKnownLine = 'no line was recognized as Kafka, ZooKeeper or exporter output'
const trimmedReason = 'events were dropped for lack of memory before its time zone was known'
const mixedReason = (nodes: readonly number[]): string =>
  `contains lines from several nodes (${nodes.slice(0, maxNames).join(', ')}) and does not identify the writer of each line`

function omittedFiles(reading: InputReading): Omission[] {
  const { skipped, leftOut, withoutLogs, failed, unread, unrecognized, mixed, partlyRead } = reading
  return [
    ...skipped.map((file): Omission => ({ file, kind: 'skipped', reason: notNamedLikeLog })),
    ...leftOut.map((file): Omission => ({ file, kind: 'skipped', reason: tooManyLogs })),
    ...withoutLogs.map((file): Omission => ({ file, kind: 'skipped', reason: 'no log files found' })),
    ...failed.map(({ path, reason }): Omission => ({ file: path, kind: 'unreadable', reason })),
    ...unread.map(({ path, reason, lines }): Omission => ({
      file: path,
      kind: 'unrecognized',
      reason,
      records: lines,
    })),
    ...unrecognized.map(({ path, records }): Omission => ({
      file: path,
      kind: 'unrecognized',
      reason: noKnownLine,
      records,
    })),
    ...mixed.map(({ path, nodes }): Omission => ({ file: path, kind: 'mixed', reason: mixedReason(nodes) })),
    ...reading.trimmedBeforeShift.map((file): Omission => ({ file, kind: 'trimmed', reason: trimmedReason })),
    ...partlyRead.map(({ path, records, firstLine }): Omission => ({
      file: path,
      kind: 'records',
      reason: 'some records were not understood',
      records,
      firstLine,
    })),
  ]
}

function notesOf(reading: InputReading): string[] {
  const { skipped, leftOut, withoutLogs, failed, unread, unrecognized, mixed, partlyRead } = reading
  const listed = (paths: readonly string[], text: (list: string) => string): string[] =>
    paths.length === 0 ? [] : [text(fileList(paths))]
  return [
    ...limited(failed, ({ path, reason }) => `${path} could not be read completely: ${reason}`),
    ...limited(unread, ({ path, reason, lines }) => `cannot parse ${path}: ${reason} (${count(lines, 'line')})`),
    ...limited(unrecognized, ({ path, records }) => `${path}: ${noKnownLine} (${count(records, 'record')})`),
    ...limited(partlyRead, ({ path, records, firstLine }) => {
      const where = firstLine === undefined ? '' : `, starting at line ${firstLine}`
      return `${path}: ${count(records, 'record')} not understood${where}`
    }),
    ...limited(
      mixed,
      ({ path, nodes }) => `${path} ${mixedReason(nodes)}: what the nodes log about themselves is ignored`,
    ),
    ...limited(reading.trimmedBeforeShift, (path) => `${path}: ${trimmedReason}. Analyze fewer files at a time`),
    ...listed(withoutLogs, (list) => `no log files found in ${list}`),
    ...listed(
      skipped,
      (list) =>
        `skipped (${notNamedLikeLog}): ${list}. To read a file or an archive, pass its path; extract a file that is inside an archive first`,
    ),
    ...listed(leftOut, (list) => `skipped (${tooManyLogs}): ${list}`),
  ]
}

/** Returns one sentence per file for the first `maxNames` files, and then the number of remaining files. */
function limited<T>(files: readonly T[], text: (file: T) => string): string[] {
  const rest = files.length - maxNames
  const more = rest > 0 ? [`${count(rest, 'more file')} with the same problem: --format=json lists all of them`] : []
  return [...files.slice(0, maxNames).map(text), ...more]
}
