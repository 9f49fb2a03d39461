/**
 * Parses the four-letter words `dump` and `cons`, which list ZooKeeper's sessions with their expiry times and timeouts.
 * It also converts the expiry times, which are printed in the server's local time, to the exporter's clock.
 */
import type { Instant } from '../../model/time/instant.ts'
import { failed, success, type Result } from '../../model/helpers/result.ts'
import type { ListedSession, SessionDump } from '../../model/facts/sessions.ts'
import type { ExporterSession } from '../../model/facts/znodes.ts'

/**
 * Returns the longest timeout that a session can have, in ms, or undefined if that is unknown. `broker` is the broker
 * that owns the session, if any.
 */
export type TimeoutOf = (session: string, broker: number | undefined) => number | undefined

/** What the caller knows about a dump, whether it came from the four-letter word or from the AdminServer. */
export interface DumpContext {
  /** Kafka's chroot path. */
  readonly chroot: string
  /** The times at which the request was sent and the response was received. */
  readonly sentAt: Instant
  readonly receivedAt: Instant
  readonly timeoutOf: TimeoutOf
  /**
   * The exporter's own session. The exporter's pings keep at least a third of this session's timeout remaining, which
   * helps to estimate the leader's clock.
   */
  readonly ownSession: ExporterSession | undefined
}

/** Sessions that expire together. */
export interface Bucket {
  /**
   * The expiry time in ms.
   *
   * - From the four-letter word: the printed local time, parsed as if it were UTC. It is rounded down to a second.
   * - From the AdminServer: the server's elapsed time since an unknown origin.
   */
  readonly at: number
  readonly sessions: readonly string[]
}

export interface Dump {
  /** Whether the dump came from the leader. Only the leader lists expiry times. */
  readonly isLeader: boolean
  /** A bucket may have no sessions. */
  readonly buckets: readonly Bucket[]
  /**
   * Session id -> the id of the broker that is registered through this session, or undefined for other clients. Only
   * sessions with ephemeral znodes are included.
   */
  readonly ephemeralOwners: ReadonlyMap<string, number | undefined>
}

export interface DumpText extends Dump {
  /** Session id -> timeout in ms. Only a follower's dump lists timeouts. */
  readonly timeouts: ReadonlyMap<string, number>
}

/** The data from which the offset between the leader's clock and the exporter's clock is estimated. */
export interface ClockEvidence extends Omit<DumpContext, 'chroot' | 'timeoutOf'> {
  readonly buckets: readonly Bucket[]
  readonly timeoutOf: (session: string) => number | undefined
}

export function clockEvidence({ buckets, ephemeralOwners }: Dump, context: DumpContext): ClockEvidence {
  return { ...context, buckets, timeoutOf: (session) => context.timeoutOf(session, ephemeralOwners.get(session)) }
}

/** Returns the sessions, with `shiftMs` added to convert their expiry times to the exporter's clock. */
export function sessionsOf({ buckets, ephemeralOwners }: Dump, shiftMs: number): SessionDump['sessions'] {
  const sessions = new Map<string, ListedSession>()
  for (const { at, sessions: bucketSessions } of buckets) {
    for (const session of bucketSessions)
      sessions.set(session, { expiresAt: at + shiftMs, broker: ephemeralOwners.get(session) })
  }
  return sessions
}

/** Reads the leader's response to `dump`. Fails with `protocol` if the server is no longer the leader. */
export function readDump(text: string, context: DumpContext): Result<Pick<SessionDump, 'sessions' | 'errorMs'>> {
  const dump = parseDump(text, context.chroot)
  if (!dump.ok) return dump
  if (!dump.value.isLeader) return failed('protocol', 'dump: the server is not the leader')
  const clock = estimateClock(clockEvidence(dump.value, context))
  if (clock === undefined) return failed('protocol', 'dump: the expiry times are inconsistent')
  return success({ sessions: sessionsOf(dump.value, clock.shiftMs), errorMs: clock.errorMs })
}

/**
 * Matches the heading of the list of global sessions by expiry time. Only a leader prints this list. A follower prints
 * expiry times only for its local sessions.
 */
const setsLine = /^(?:Global )?Session Sets \(/
const timeoutLine = /^0x([0-9a-f]{1,16})\t(\d{1,9})ms$/i
/** Matches a line such as `1 expire at Sun Nov 22 14:13:24 UTC 2026:`, in any time zone. */
const bucketLine = /^(\d{1,9}) expire at \w{3} (\w{3}) (\d\d) (\d\d):(\d\d):(\d\d) (?:\S{1,20} )?(\d{4}):$/
const sessionLine = /^\t0x([0-9a-f]{1,16})$/i
const ownerCountLine = /^Sessions with Ephemerals \((\d{1,9})\):$/
const ownerLine = /^0x([0-9a-f]{1,16}):$/i
const months = ['Jan', 'Feb', 'Mar', 'Apr', 'May', 'Jun', 'Jul', 'Aug', 'Sep', 'Oct', 'Nov', 'Dec']

/**
 * Parses the response to `dump` of ZooKeeper 3.4 to 3.9. A truncated response fails with `protocol`, because the
 * missing sessions would otherwise look expired.
 */
export function parseDump(text: string, chroot: string): Result<DumpText> {
  const lines = text.split(/\r?\n/)
  const at = lines.findIndex((line) => line.startsWith('ephemeral nodes dump:'))
  if (at < 0) return failed('protocol', `no answer to dump: ${JSON.stringify(text.slice(0, 80))}`)
  const listed = parseBuckets(lines.slice(0, at))
  if (typeof listed === 'string') return failed('protocol', `dump: ${listed}`)
  // From 3.5 on, a section on connections follows the ephemeral nodes. In 3.4 the ephemeral nodes are the last section.
  const hasConnectionsSection = lines.slice(0, at).some((line) => /Sets \(\d+\)\/\(|^Global Sessions\(/.test(line))
  const ephemeralOwners = parseEphemeralOwners(lines.slice(at + 1), chroot, hasConnectionsSection)
  if (typeof ephemeralOwners === 'string') return failed('protocol', `dump: ${ephemeralOwners}`)
  const isLeader = lines.slice(0, at).some((line) => setsLine.test(line))
  const timeouts = isLeader ? [] : lines.slice(0, at).flatMap(timeoutIn)
  return success({ isLeader, buckets: listed, timeouts: new Map(timeouts), ephemeralOwners })
}

function timeoutIn(line: string): readonly (readonly [string, number])[] {
  const [, session, ms] = timeoutLine.exec(line) ?? []
  return session === undefined ? [] : [[normalizeSessionId(session), Number(ms)]]
}

function parseBuckets(lines: readonly string[]): readonly Bucket[] | string {
  const buckets: (Bucket & { readonly sessions: string[]; readonly count: number })[] = []
  for (const line of lines) {
    const session = line.startsWith('\t') ? sessionLine.exec(line) : null
    if (session !== null) {
      buckets.at(-1)?.sessions.push(normalizeSessionId(session[1]))
      continue
    }
    const match = bucketLine.exec(line)
    if (match === null) {
      if (line.includes(' expire at ')) return `an unknown date in ${JSON.stringify(line.slice(0, 80))}`
      continue
    }
    const printed = printedTime(match)
    if (printed === undefined) return `an impossible date in ${JSON.stringify(line.slice(0, 80))}`
    buckets.push({ at: printed, sessions: [], count: Number(match[1]) })
  }
  const incomplete = buckets.find(({ sessions, count }) => sessions.length !== count)
  return incomplete === undefined
    ? buckets
    : `${incomplete.count} sessions announced, but ${incomplete.sessions.length} listed`
}

function printedTime([, , month = '', day, hour, minute, second, year]: RegExpExecArray): number | undefined {
  const index = months.indexOf(month)
  const [d, h, m, s] = [day, hour, minute, second].map(Number) as [number, number, number, number]
  if (index < 0 || d < 1 || d > 31 || h > 23 || m > 59 || s > 60) return undefined
  return Date.UTC(Number(year), index, d, h, m, s)
}

/**
 * Parses the sessions with ephemeral nodes. If the line that should follow the list is missing, the response was
 * truncated, and an error message is returned.
 */
function parseEphemeralOwners(
  lines: readonly string[],
  chroot: string,
  hasConnectionsSection: boolean,
): Dump['ephemeralOwners'] | string {
  const count = ownerCountLine.exec(lines[0] ?? '')?.[1]
  if (count === undefined) return 'truncated before the ephemeral nodes'
  const root = chrootPrefix(chroot)
  const ephemeralOwners = new Map<string, number | undefined>()
  let owner: string | undefined
  let end: string | undefined
  for (const line of lines.slice(1)) {
    const match = line.startsWith('\t') ? null : ownerLine.exec(line)
    if (match !== null) {
      owner = normalizeSessionId(match[1])
      ephemeralOwners.set(owner, undefined)
    } else if (line.startsWith('\t') && owner !== undefined) {
      ephemeralOwners.set(owner, ephemeralOwners.get(owner) ?? brokerOf(line.slice(1), root))
    } else {
      end = line
      break
    }
  }
  if (end === undefined || (hasConnectionsSection && !end.startsWith('Connections dump')))
    return 'truncated within the ephemeral nodes'
  return ephemeralOwners.size === Number(count)
    ? ephemeralOwners
    : `${count} sessions with ephemeral nodes announced, but ${ephemeralOwners.size} listed`
}

/** Returns the broker id if `path` is a broker registration. `root` is the result of `chrootPrefix`. */
export function brokerOf(path: string, root: string): number | undefined {
  const prefix = `${root}/brokers/ids/`
  const id = path.startsWith(prefix) ? path.slice(prefix.length) : ''
  return /^\d{1,9}$/.test(id) ? Number(id) : undefined
}

/** Returns the chroot in a form to which an absolute path can be appended. */
export function chrootPrefix(chroot: string): string {
  return chroot === '/' ? '' : chroot
}

/**
 * Converts a session id to lower case without leading zeros. ZooKeeper prints ids that way, but does not guarantee it.
 */
function normalizeSessionId(hex = ''): string {
  if (!/^0|[A-F]/.test(hex)) return `0x${hex}`
  return `0x${hex.toLowerCase().replace(/^0+(?=.)/, '')}`
}

/** A session timeout above this limit is treated as a parse error. */
export const maxSessionTimeoutMs = 24 * 3_600_000

/**
 * Parses the response to `cons` into session id -> negotiated timeout in ms. Connections without a session are left
 * out, such as the one that sent `cons`. A truncated list fails with `protocol`.
 */
export function parseCons(text: string): Result<ReadonlyMap<string, number | undefined>> {
  const sessions = new Map<string, number | undefined>()
  for (const line of text.split(/\r?\n/)) {
    if (line.trim() === '') continue
    const details = detailsOf(line)
    if (details === undefined)
      return failed('protocol', `unexpected line in cons: ${JSON.stringify(line.slice(0, 80))}`)
    const session = /(?:^|,)sid=0x0*([0-9a-f]{0,16})(?:,|$)/i.exec(details)?.[1]
    if (session === undefined || session === '') continue
    const timeout = Number(/(?:^|,)to=(\d{1,10})(?:,|$)/.exec(details)?.[1] ?? Number.NaN)
    sessions.set(`0x${session.toLowerCase()}`, timeout > 0 && timeout <= maxSessionTimeoutMs ? timeout : undefined)
  }
  return success(sessions)
}

/** Returns the text in parentheses of a line such as ` /127.0.0.1:41316[1](queued=0,sid=0x300001905be0000,to=4000)`. */
function detailsOf(line: string): string | undefined {
  const open = line.indexOf('](')
  return open > 0 && line.endsWith(')') ? line.slice(open + 2, -1) : undefined
}

const quarterHourMs = 15 * 60_000
/** The leader rounds expiry times up to a multiple of `tickTime`, which is usually 2 or 3 s. */
export const maxTickMs = 3_000
/** The resolution of printed times, which are rounded down. */
const secondMs = 1_000
/** A busy leader may expire sessions this much later than scheduled. */
const maxExpiryDelayMs = 1_000

/**
 * Estimates how to convert the expiry times that the leader prints to the exporter's clock. An estimate is needed
 * because printed times have no milliseconds, and their time zone is ambiguous (`IST` can mean three zones).
 * `at + shiftMs` is the converted time, accurate to within `errorMs`. The shift has two parts:
 *
 * - The time zone's UTC offset, which is always a multiple of 15 minutes. The earliest expiry time is always close to
 *   the current time, because the list includes the brokers' short sessions. So the offset is the difference between
 *   those two times, rounded to 15 minutes.
 * - The clock skew between the two machines. It is assumed to be 0 if that is consistent with the expiry times. If not,
 *   the smallest consistent skew is used, with a larger `errorMs`.
 *
 * Returns undefined if no skew is consistent with the expiry times.
 */
export function estimateClock(evidence: ClockEvidence) {
  const { buckets, sentAt } = evidence
  const filled = buckets.filter(({ sessions }) => sessions.length > 0).map(({ at }) => at)
  if (filled.length === 0) return { shiftMs: 0, errorMs: secondMs / 2 }
  const first = filled.reduce((min, printed) => Math.min(min, printed))
  const zoneMs = Math.round((first - sentAt.wall) / quarterHourMs) * quarterHourMs
  const [min, max] = possibleShifts(evidence, first)
  const low = min + zoneMs
  const high = max + zoneMs
  // If all expiry times are in the past and no timeout is known, the skew has no upper bound.
  if (low > high || (low > 0 && high === Infinity)) return undefined
  // Printed times are rounded down, so half a second is added to reach the middle of the printed second.
  const shiftMs = Math.min(Math.max(0, low), high)
  const errorMs = secondMs / 2 + (shiftMs === 0 ? 0 : high - low)
  return { shiftMs: shiftMs - zoneMs + secondMs / 2, errorMs }
}

/**
 * Returns the smallest and the largest possible shift from the printed times to the exporter's clock. A shift is
 * possible if every shifted expiry time is in the future, and at most one session timeout away. A bound is infinite if
 * nothing limits it, for example if the session timeouts are unknown.
 */
function possibleShifts(
  { buckets, sentAt, receivedAt, timeoutOf, ownSession }: ClockEvidence,
  first: number,
): readonly [number, number] {
  const windows = [{ at: first, from: 0, to: Infinity }]
  for (const { at, sessions } of buckets) {
    const to = sessions.reduce((min, session) => Math.min(min, timeoutOf(session) ?? Infinity), Infinity)
    if (to < Infinity) windows.push({ at, from: -Infinity, to })
  }
  const ownBucket = buckets.find(({ sessions }) => ownSession !== undefined && sessions.includes(ownSession.id))
  if (ownSession !== undefined && ownBucket !== undefined) {
    // Subtract one tick, because a follower may take that long to forward the exporter's heartbeat to the leader.
    const touched = (ownSession.touchedAt ?? -Infinity) + ownSession.timeoutMs - maxTickMs - sentAt.wall
    windows.push({ at: ownBucket.at, from: Math.max(ownSession.timeoutMs / 3, touched), to: ownSession.timeoutMs })
  }
  return [
    Math.max(...windows.map(({ at, from }) => sentAt.wall + from - maxExpiryDelayMs - secondMs - at)),
    Math.min(...windows.map(({ at, to }) => receivedAt.wall + to + maxTickMs - at)),
  ]
}
