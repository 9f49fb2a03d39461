/**
 * Groups the log lines that can explain an exit by the server that wrote them, and timestamps them on the exporter's
 * clock. A line can then be compared with its server's last response, which invalidates older evidence.
 */
import { mayBeFatalEvent, uncaughtException } from '../../../model/facts/exit-lines.ts'
import { exitClasses, type LogEvent } from '../../../model/facts/log-event.ts'
import { memoize } from '../../../model/helpers/memoize.ts'
import type { Instant } from '../../../model/time/instant.ts'
import { exitEvidenceIn, startedEvents, startEvents, type ExitEvidence } from '../brokers/exit-causes.ts'

interface ServerLogLine {
  /** The log event. Its `at` is on the log's clock. */
  readonly event: LogEvent & { readonly at: number }
  /** `mono` ms. */
  readonly writtenAt: number
}

export interface ServerLog {
  readonly isZookeeper: boolean
  /** The node id, or ZooKeeper's myid. undefined if no line of the file has one. */
  readonly id: number | undefined
  /** See `LogEvent`. */
  readonly host: string | undefined
  readonly lines: readonly ServerLogLine[]
}

export interface LogEvidence extends ExitEvidence {
  /**
   * The last start, in `mono` ms. `from` is when it was logged. `lastLineAt` is when its success or its interruption
   * was logged, or else equals `from`.
   */
  readonly start?: { readonly from: number; readonly lastLineAt: number }
}

const lineKey = ({ file, line, event, at }: LogEvent): string => `${file} ${line} ${event} ${at}`
/**
 * Identifies a file together with its component, because Kafka and ZooKeeper may share a file, and their ids are
 * unrelated.
 */
const fileKey = ({ component, file }: LogEvent): string => `${component === 'zookeeper'} ${file}`

/** `startedAt` is the start of the exporter, in `mono` ms. */
export function nextServerLogs(
  before: readonly ServerLog[],
  events: readonly LogEvent[],
  now: Instant,
  startedAt: number,
): readonly ServerLog[] {
  const known = new Map(before.flatMap(({ lines }) => lines.map((line) => [lineKey(line.event), line] as const)))
  const owners = ownersOf(events)
  const idOf = (event: LogEvent): number | undefined => owners.get(fileKey(event)) ?? event.fields.self
  const lines = events.flatMap((logged) => {
    const at = logged.readAt ?? logged.at
    if (at === undefined || !exitClasses.has(logged.class)) return []
    if (owners.has(fileKey(logged)) && idOf(logged) === undefined) return []
    const event = { ...logged, at }
    const writtenAt = known.get(lineKey(event))?.writtenAt ?? now.mono - ageOf(event, now, startedAt)
    return { event, writtenAt }
  })
  const byWriter = Map.groupBy(
    lines,
    ({ event }) => `${event.component === 'zookeeper'} ${event.host} ${idOf(event) ?? event.file}`,
  )
  return [...byWriter.values()].flatMap((own) => {
    const event = own[0]?.event
    if (event === undefined) return []
    return { isZookeeper: event.component === 'zookeeper', id: idOf(event), host: event.host, lines: inOrder(own) }
  })
}

/** The lines that local files already hold at the exporter's start are read within this time. */
const backlogMs = 5_000
/** Time zones are at most this far apart. */
const maxZoneGapMs = 26 * 3_600_000

/**
 * The age of a line when it is first seen. A remote line may arrive days late, but its time is on the exporter's clock
 * and can be trusted. A new line in a local file is read at once, so its age is 0, even if the file's time zone makes
 * it seem old.
 */
function ageOf({ at, host }: ServerLogLine['event'], now: Instant, startedAt: number): number {
  const ageMs = Math.max(0, now.wall - at)
  const isReadAtOnce = host === undefined && now.mono - startedAt > backlogMs && ageMs <= maxZoneGapMs
  return isReadAtOnce ? 0 : ageMs
}

/** The id of the server that writes each file. undefined if the file's lines give different ids. */
function ownersOf(events: readonly LogEvent[]): ReadonlyMap<string, number | undefined> {
  const owners = new Map<string, number | undefined>()
  for (const event of events) {
    const { self } = event.fields
    if (self === undefined) continue
    const file = fileKey(event)
    owners.set(file, owners.has(file) && owners.get(file) !== self ? undefined : self)
  }
  return owners
}

/**
 * Drops the lines that are older than a completed start which was read before them from another file. A backlog is read
 * file by file, so controller.log may bring an exit that precedes the last start in server.log.
 */
function inOrder(lines: readonly ServerLogLine[]): readonly ServerLogLine[] {
  let start: ServerLogLine['event'] | undefined
  return lines.filter(({ event }) => {
    if (start !== undefined && start.file !== event.file && event.at < start.at) return false
    if (startedEvents.has(event.event)) start = event
    return true
  })
}

/** A process may still respond for this long after its fatal line. */
const afterFatalLineMs = 10_000
/**
 * A process may still respond for this long after any other line: it may hand over its partitions after a signal, or
 * write a heap dump after an OutOfMemoryError.
 */
const afterOtherLineMs = 120_000

function isOutlived({ event, writtenAt }: ServerLogLine, respondedAt: number): boolean {
  const ranOnMs = respondedAt - writtenAt
  if (ranOnMs > afterOtherLineMs) return true
  if (startEvents.has(event.event)) return ranOnMs > 0
  return ranOnMs > afterFatalLineMs && mayBeFatalEvent(event)
}

/**
 * Lines from this long before a server's return still count, because a process whose start fails may give its first
 * response just after the fatal line.
 */
const beforeReturnMs = 1_000

const linesSince = ({ lines }: ServerLog, returnedAt: number): readonly ServerLogLine[] =>
  lines.filter(({ writtenAt }) => writtenAt >= returnedAt - beforeReturnMs)

/**
 * What the log shows of a server that has responded from `returnedAt` until `respondedAt` (`mono` ms).
 *
 * A line does not count if the server has kept responding for long after it. Example: a second process fails on the
 * lock at 10:00:00, and the broker responds until it is killed at 10:00:30. The broker has outlived that fatal line by
 * more than 10 s, so the line is not the cause of its exit. Likewise, a broker that has responded after the line
 * "starting" has started, even if the line "started" was never read.
 */
export const evidenceSince = memoize((log: ServerLog, returnedAt: number, respondedAt: number): LogEvidence => {
  const lines = linesSince(log, returnedAt).filter((line) => !isOutlived(line, respondedAt))
  const evidence = exitEvidenceIn(lines.map(({ event }) => event))
  const begun = lines.findLast(({ event }) => startEvents.has(event.event))
  if (begun === undefined) return evidence
  const last =
    lines
      .slice(lines.indexOf(begun))
      .find(({ event }) => startedEvents.has(event.event) || event.event === 'kafka_signal') ?? begun
  return { ...evidence, start: { from: begun.writtenAt, lastLineAt: last.writtenAt } }
})

/**
 * Removes the uncaught exceptions that were logged after `until` (`mono` ms). They do not count yet, because a start
 * script may tolerate a tool's exception and go on.
 */
export function withoutNewLaunchErrors(log: ServerLog, until: number): ServerLog {
  const isNew = ({ event, writtenAt }: ServerLogLine): boolean =>
    writtenAt > until && event.text.startsWith(uncaughtException)
  return log.lines.some(isNew) ? { ...log, lines: log.lines.filter((line) => !isNew(line)) } : log
}

/**
 * The errors that have taken log directories offline since the broker's return. A broker keeps running with an offline
 * log directory, so only a restart clears them.
 */
export const dirErrorsSince = memoize(
  (log: ServerLog, returnedAt: number) =>
    exitEvidenceIn(linesSince(log, returnedAt).map(({ event }) => event)).dirErrors,
)
