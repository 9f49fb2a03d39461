/**
 * ZooKeeper sessions, as the source `sessions` reads them with the four-letter words `dump` and `cons`.
 */
import type { Instant } from '../time/instant.ts'
import { stretchedNoticeMs } from './response-times.ts'

/** The result of a `dump` is valid for this long. */
const usualSessionMaxAgeMs = 15_000
/**
 * The output of `cons` is valid for this long. The exporter sends `cons` once a minute, and also whenever clients may
 * have moved to another ZooKeeper server.
 */
const usualConnectionMaxAgeMs = 75_000

interface Reading {
  /** The server's response time. Absent unless it is slow. */
  readonly slowMs?: number | undefined
}

/** How long a session counts as seen, given the newest readings that list sessions. */
export function sessionMaxAgeMs(...readings: readonly (Reading | undefined)[]): number {
  return stretchedNoticeMs(usualSessionMaxAgeMs, Math.max(0, ...readings.map((reading) => reading?.slowMs ?? 0)))
}

export function connectionMaxAgeMs(reading: Reading | undefined): number {
  return stretchedNoticeMs(usualConnectionMaxAgeMs, reading?.slowMs)
}

/** The longest session timeout that servers grant by default: 20 ticks of 3 s. */
export const maxDefaultTimeoutMs = 60_000

/**
 * The session timeout that the exporter requests. The value is deliberately unusual: ZooKeeper logs the timeout of an
 * expired session, so its log shows which sessions belonged to an exporter.
 */
export const exporterSessionTimeoutMs = 9_001

/**
 * ZooKeeper's sessions as its servers list them. The `dump` output and each server's `cons` output are read at
 * different times. Session ids are in ZooKeeper's notation: `0x100001905f70000`.
 */
export interface Sessions {
  /** The leader's `dump`. Undefined if no leader could be queried. */
  readonly dump: SessionDump | undefined
  /** `host:port` -> the sessions connected to that server. Servers that do not allow `cons` are left out. */
  readonly servers: ReadonlyMap<string, ConnectedSessions>
  /**
   * True if a broker's session is missing from the `cons` output of all servers. This can happen if the broker uses the
   * TLS port and the exporter the plain port, or the reverse, because `cons` lists only the clients of one port.
   */
  readonly isPartial?: boolean
  /** Session -> timeout in ms, from a follower's `dump`. Read only if `cons` does not list a broker's session. */
  readonly timeouts?: ReadonlyMap<string, number>
  /** See `Ensemble`. */
  readonly missingWords?: readonly string[]
}

export interface SessionDump extends Reading {
  /** When the request was sent. */
  readonly at: Instant
  /** The `host:port` of the server that responded. */
  readonly server: string
  /** The epoch of the server's zxid. Undefined if unknown. */
  readonly epoch: number | undefined
  readonly sessions: ReadonlyMap<string, ListedSession>
  /** The maximum error of `expiresAt`. The leader reports whole seconds, and its clock differs from the exporter's. */
  readonly errorMs: number
}

export interface ListedSession {
  /** When the session expires, in Unix ms on the exporter's clock. */
  readonly expiresAt: number
  /** The broker that owns the session. */
  readonly broker: number | undefined
}

export interface ConnectedSessions extends Reading {
  readonly at: Instant
  /** Session -> negotiated timeout in ms, or undefined if the server did not report one. */
  readonly timeouts: ReadonlyMap<string, number | undefined>
}

/** The server that a session is connected to, according to the newest `cons` output that lists the session. */
export function connectionOf(
  session: string,
  { servers }: Sessions,
): { readonly server: string; readonly at: Instant; readonly timeoutMs: number | undefined } | undefined {
  let found: ReturnType<typeof connectionOf>
  for (const [server, { at, timeouts }] of servers) {
    if (timeouts.has(session) && (found === undefined || at.mono > found.at.mono)) {
      found = { server, at, timeoutMs: timeouts.get(session) }
    }
  }
  return found
}

/** The negotiated timeout of a session, in ms. */
export function timeoutOf(session: string, sessions: Sessions): number | undefined {
  return connectionOf(session, sessions)?.timeoutMs ?? sessions.timeouts?.get(session)
}

/** Formats a session id as ZooKeeper's tools do: unsigned and hexadecimal. */
export function sessionText(id: bigint): string {
  return `0x${BigInt.asUintN(64, id).toString(16)}`
}
