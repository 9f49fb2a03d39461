/**
 * Reads sessions from the AdminServer's `dump` and `connections` commands, and converts their expiry times to the
 * exporter's clock.
 */
import { failed, success, type Result } from '../../model/helpers/result.ts'
import { type SessionDump, sessionText } from '../../model/facts/sessions.ts'
import {
  brokerOf,
  clockEvidence,
  maxTickMs,
  maxSessionTimeoutMs,
  chrootPrefix,
  sessionsOf,
  type Bucket,
  type ClockEvidence,
  type Dump,
  type DumpContext,
} from './dump.ts'
import { isFields, responseFields, type Fields } from './admin-server.ts'

/**
 * Reads the leader's `/commands/dump`. Fails with `protocol` if the server is no longer the leader. `previous` is the
 * estimate of the server's clock from earlier dumps, and the result includes the refined estimate.
 */
export function readAdminDump(
  text: string,
  context: DumpContext,
  previous: ElapsedClock | undefined,
): Result<Pick<SessionDump, 'sessions' | 'errorMs'> & { readonly clock: ElapsedClock | undefined }> {
  const dump = parseAdminDump(text, context.chroot)
  if (!dump.ok) return dump
  if (!dump.value.isLeader) return failed('protocol', 'dump: the server is not the leader')
  const isEmpty = dump.value.buckets.every(({ sessions }) => sessions.length === 0)
  if (isEmpty) return success({ sessions: new Map(), errorMs: 0, clock: previous })
  const clock = narrowClock(previous, clockEvidence(dump.value, context))
  if (clock === undefined) return failed('protocol', 'dump: the expiry times are inconsistent')
  const { wall, mono } = context.sentAt
  const shiftMs = wall - mono - (clock.min + clock.max) / 2
  return success({ sessions: sessionsOf(dump.value, shiftMs), errorMs: (clock.max - clock.min) / 2, clock })
}

/** Parses `/commands/dump` of ZooKeeper 3.5 to 3.9. The buckets are sorted by expiry time. */
export function parseAdminDump(text: string, chroot: string): Result<Dump> {
  const fields = fieldsOf('dump', text)
  if (!fields.ok) return fields
  const { expiry_time_to_session_ids: times, session_id_to_ephemeral_paths: paths } = fields.value
  if (!isFields(times) || !isFields(paths)) return failed('protocol', 'dump: the response has no sessions')
  const buckets: Bucket[] = []
  for (const [key, ids] of Object.entries(times)) {
    const sessions = isList(ids) ? ids.map(sessionOf) : [undefined]
    if (!/^-?\d{1,15}$/.test(key) || !sessions.every((id) => id !== undefined)) return unreadable('dump', key)
    buckets.push({ at: Number(key), sessions })
  }
  const ephemeralOwners = new Map<string, number | undefined>()
  const root = chrootPrefix(chroot)
  for (const [key, nodes] of Object.entries(paths)) {
    const session = sessionOf(key)
    const isValid = session !== undefined && isList(nodes) && nodes.every((path) => typeof path === 'string')
    if (!isValid) return unreadable('dump', key)
    const brokers = nodes.map((path) => brokerOf(path, root))
    ephemeralOwners.set(
      session,
      brokers.find((id) => id !== undefined),
    )
  }
  return success({
    isLeader: buckets.length > 0 || ephemeralOwners.size === 0,
    buckets: buckets.sort((a, b) => a.at - b.at),
    ephemeralOwners,
  })
}

/** Parses `/commands/connections`, the equivalent of `cons`. Returns session id -> negotiated timeout in ms. */
export function parseConnections(text: string): Result<ReadonlyMap<string, number | undefined>> {
  const fields = fieldsOf('connections', text)
  if (!fields.ok) return fields
  const { connections, secure_connections: secure = [] } = fields.value
  if (!isList(connections) || !isList(secure)) return unreadable('connections', 'its lists')
  const sessions = new Map<string, number | undefined>()
  for (const connection of [...connections, ...secure]) {
    if (!isFields(connection)) return unreadable('connections', 'an entry')
    const { session_id: id = 0, session_timeout: timeout } = connection
    const session = sessionOf(id)
    if (session === undefined) return unreadable('connections', 'a session id')
    const isTimeout = typeof timeout === 'number' && timeout > 0 && timeout <= maxSessionTimeoutMs
    // Session id 0 belongs to a client whose session is not established yet.
    if (session !== '0x0') sessions.set(session, isTimeout ? timeout : undefined)
  }
  return success(sessions)
}

function fieldsOf(command: string, text: string): Result<Fields> {
  const fields = responseFields(text)
  if (fields === 'not_serving') return failed('protocol', `${command}: the server is not serving requests`)
  return fields === undefined ? failed('protocol', `${command}: not an AdminServer response`) : success(fields)
}

function unreadable(command: string, what: string): Result<never> {
  return failed('protocol', `${command}: cannot read ${JSON.stringify(what.slice(0, 40))}`)
}

/** Formats a session id, a signed 64-bit number. `parseLongJson` returns large ids as strings. */
function sessionOf(id: unknown): string | undefined {
  const text = typeof id === 'number' ? String(id) : id
  return typeof text === 'string' && /^-?\d{1,19}$/.test(text) ? sessionText(BigInt(text)) : undefined
}

function isList(value: unknown): value is readonly unknown[] {
  return Array.isArray(value)
}

/**
 * Bounds on the offset between two clocks, in ms. The offset is the server's elapsed-time clock minus the exporter's
 * monotonic clock, and lies between `min` and `max`.
 */
export interface ElapsedClock {
  readonly min: number
  readonly max: number
  /** The monotonic time in ms at which these bounds were estimated. */
  readonly at: number
}

/** How long after its expiry time a leader may still list a session. */
const maxExpiryDelayMs = 200
/** The maximum drift between the clocks of two machines, as a fraction of the elapsed time. */
const maxDrift = 1e-4

/**
 * Improves the estimate of the offset between the server's clock and the exporter's clock. The offset is needed because
 * the AdminServer reports expiry times in ms since an unknown origin.
 *
 * A session expires at its last heartbeat plus its timeout, rounded up to a tick. So each dump gives bounds on the
 * offset, based on three facts:
 *
 * - No heartbeat is in the future.
 * - No listed expiry time is in the past.
 * - The exporter knows when its own session last sent a heartbeat.
 *
 * One dump leaves an uncertainty of a few seconds, and several dumps reduce it to under a second. Returns undefined if
 * this dump gives contradictory bounds, or lacks a lower or an upper bound.
 */
export function narrowClock(previous: ElapsedClock | undefined, evidence: ClockEvidence): ElapsedClock | undefined {
  const current = clockOfOneDump(evidence)
  if (current.min > current.max || current.max - current.min === Infinity) return undefined
  if (previous === undefined) return current
  const driftMs = (current.at - previous.at) * maxDrift
  const min = Math.max(current.min, previous.min - driftMs)
  const max = Math.min(current.max, previous.max + driftMs)
  // If the old and the new bounds contradict each other, keep only the new bounds. This happens after the server's
  // machine has rebooted.
  return min <= max ? { min, max, at: current.at } : current
}

/**
 * Returns the bounds on the clock offset that follow from one dump. A bound is infinite if nothing in the dump limits
 * it.
 */
function clockOfOneDump(evidence: ClockEvidence): ElapsedClock {
  const { buckets, sentAt, receivedAt, timeoutOf, ownSession } = evidence
  const tickMs = tickOf(evidence)
  let min = -Infinity
  // The first listed expiry time cannot be in the past, which gives an upper bound on the clock offset. This holds even
  // if no session expires at that time, because the leader removes every expiry time that has passed.
  let max = (buckets[0]?.at ?? Infinity) + maxExpiryDelayMs - sentAt.mono
  for (const { at, sessions } of buckets) {
    for (const session of sessions) {
      const isOwn = session === ownSession?.id
      const timeoutMs = isOwn ? ownSession.timeoutMs : timeoutOf(session)
      // A session with an unknown timeout gives no bound.
      if (timeoutMs === undefined) continue
      min = Math.max(min, at - tickMs - timeoutMs - receivedAt.mono)
      if (!isOwn || ownSession.touchedAt === undefined) continue
      const agoMs = sentAt.wall - ownSession.touchedAt
      // Use the exporter's last heartbeat only if it is at least one tick old. A follower may take that long to forward
      // a heartbeat to the leader.
      if (agoMs >= tickMs) max = Math.min(max, at - timeoutMs - (sentAt.mono - agoMs))
    }
  }
  return { min, max, at: sentAt.mono }
}

/**
 * Returns the largest plausible `tickTime`. Every expiry time is a multiple of `tickTime`, and every session timeout is
 * at least twice `tickTime`.
 */
function tickOf({ buckets, timeoutOf, ownSession }: ClockEvidence): number {
  let divisor = 0
  let shortestTimeoutMs = ownSession?.timeoutMs ?? Infinity
  for (const { at, sessions } of buckets) {
    divisor = greatestCommonDivisor(divisor, Math.abs(at))
    for (const session of sessions) shortestTimeoutMs = Math.min(shortestTimeoutMs, timeoutOf(session) ?? Infinity)
  }
  return Math.min(Math.max(maxTickMs, shortestTimeoutMs / 2), divisor)
}

function greatestCommonDivisor(a: number, b: number): number {
  return b === 0 ? a : greatestCommonDivisor(b, a % b)
}
