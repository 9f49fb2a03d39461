/**
 * Detects logs whose time zone looks wrong, and builds the notes and warnings about them. input/time-zones.ts corrects
 * the timestamps.
 */
import { fullList } from '../../../model/text/text.ts'
import type { TimedEvent, LogFileFacts } from '../parsed-logs.ts'
import { duration } from '../wording.ts'
import type { ProcessOutage } from './process-outages.ts'
import { loggedProcessKey, type ProcessResolver } from './processes.ts'
import type { ExporterView } from './exporter.ts'

/** Events that several logs record at the same moment, for the same session, partition or epoch. */
const sharedEvents =
  /^(?:zk_session_created|zkc_session_established|kafka_(?:leader|follower)_starts|kraft_raft_(?:leader|follower))$/
const halfHourMs = 30 * 60_000
const toleranceMs = 10_000
const minSharedEvents = 2
const maxZoneOffsetMs = 14 * 3_600_000
const roundToHalfHour = (ms: number): number => Math.round(ms / halfHourMs) * halfHourMs

/**
 * Notes on files that were shifted to another time zone. Also notes on files that may be in another zone, but were not
 * shifted for lack of evidence.
 */
export function clockNotesOf(files: readonly LogFileFacts[]): string[] {
  const shifts = files
    .filter(({ shiftMs }) => shiftMs !== 0)
    .map(({ file, shiftMs }) => {
      const hours = `${shiftMs > 0 ? '+' : ''}${shiftMs / 3_600_000} h`
      return `${file}: timestamps shifted by ${hours}, because events shared with other logs show a different time zone`
    })
  const isolated = files
    .filter((file) => isOutlier(file, files))
    .map(
      ({ file }) =>
        `${file} does not overlap in time with any other log: either the time zones differ, or it covers another outage`,
    )
  return [...shifts, ...isolated]
}

/**
 * Whether a file may be in another time zone. All of these must hold:
 * - There are at least three files. With only two, either could be the wrong one.
 * - The file overlaps no other file in time.
 * - The file and any other file together span at least half an hour, the smallest zone offset.
 * - No other file is from the same node, because it is normal for a node's rotated files not to overlap.
 */
function isOutlier(file: LogFileFacts, files: readonly LogFileFacts[]): boolean {
  const { firstAt, lastAt } = file
  if (files.length < 3 || firstAt === undefined || lastAt === undefined) return false
  return files.every((other) => {
    if (other === file) return true
    if (other.node === file.node && other.myid === file.myid) return false
    if (other.firstAt === undefined || other.lastAt === undefined) return true
    const isApart = other.firstAt > lastAt || other.lastAt < firstAt
    return isApart && Math.max(lastAt, other.lastAt) - Math.min(firstAt, other.firstAt) >= halfHourMs
  })
}

/**
 * Warns about logs that are still in another time zone. Such logs record the same events as the other logs, but offset
 * by a multiple of half an hour.
 */
export function zoneWarningsOf(events: readonly TimedEvent[], processes: ProcessResolver): string[] {
  const newest = new Map<string, TimedEvent>()
  const writerOf = (event: TimedEvent): string => `${event.component} ${processes.writerOf(event) ?? event.file}`
  const agreeing = new Set<string>()
  const apart = new Map<string, number>()
  for (const event of events) {
    const { at, file, fields } = event
    const about = fields.session ?? fields.epoch
    if (about === undefined || !sharedEvents.test(event.event)) continue
    const name = `${fields.partition ?? ''} ${about}`
    const before = newest.get(name)
    newest.set(name, event)
    if (before === undefined || writerOf(before) === writerOf(event)) continue
    const apartMs = at - before.at
    const wholeMs = roundToHalfHour(apartMs)
    if (wholeMs === 0) agreeing.add(file).add(before.file)
    else if (Math.abs(apartMs - wholeMs) <= toleranceMs)
      for (const path of [file, before.file]) apart.set(path, (apart.get(path) ?? 0) + 1)
  }
  const others = [...apart].flatMap(([file, count]) => (count >= minSharedEvents && !agreeing.has(file) ? file : []))
  if (others.length === 0) return []
  return [
    `the timestamps in ${fullList(others)} are hours apart from the same events in the other logs: the time zones differ, so this timeline is wrong. Analyze the logs of each time zone separately, with --time-zone`,
  ]
}

/**
 * Warns if the exporter's log and the other logs show the same failures, but offset by a multiple of half an hour. The
 * exporter logs in UTC, so the other logs were read in the wrong zone.
 */
export function exporterZoneWarnings(outages: readonly ProcessOutage[], { exporterOutages }: ExporterView): string[] {
  const shifts = exporterOutages.flatMap(([process, { from, backAt = NaN }]) => {
    const ofProcess = outages.filter((outage) => loggedProcessKey(outage.process) === loggedProcessKey(process))
    const apart = ofProcess.flatMap((outage) => [from - outage.from, backAt - (outage.backAt ?? NaN)])
    const whole = apart.filter(
      (ms) => Math.abs(ms - roundToHalfHour(ms)) <= toleranceMs && Math.abs(ms) <= maxZoneOffsetMs,
    )
    return ofProcess.length === 0 ? [] : [whole.map(roundToHalfHour)]
  })
  const [shift = 0] = shifts.flat()
  const same = shifts.filter((all) => all.includes(shift))
  if (shift === 0 || same.length * 2 < shifts.length || shifts.some((all) => all.includes(0))) return []
  const order = shift > 0 ? 'after' : 'before'
  return [
    `the exporter's log (in UTC) shows the same losses ${duration(shift)} ${order} the other logs: those logs were read in the wrong time zone, so each loss is reported twice. Set --time-zone`,
  ]
}
