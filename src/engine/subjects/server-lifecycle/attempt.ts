/** Decides whether an unresponsive server is starting. lifecycle.ts keeps the result in the server's record. */
import { wallOf, type Instant } from '../../../model/time/instant.ts'
import type { StartAttempt, ServerOutage, UnresponsiveServer } from './server-outage.ts'

/**
 * How long the last logged line of a start counts as evidence that the start is in progress. The time is limited
 * because a killed process logs nothing. It is longest for brokers, because only they recover logs.
 */
const loggedForMs = { broker: 900_000, controller: 120_000, zookeeper: 120_000, started: 20_000 } as const

/** Most brokers start within this time, even after a crash. A slower broker may have a lot of data, or may be stuck. */
export const slowStartMs = 300_000

export const isInProgress = (attempt: StartAttempt | undefined): boolean =>
  attempt !== undefined && attempt.shownBy !== 'nothing'

/** `outage` has the current port and cause, and the previous attempt. */
export function nextAttempt(
  outage: ServerOutage,
  unresponsive: UnresponsiveServer,
  now: Instant,
): StartAttempt | undefined {
  if (unresponsive.isAlive === true) return undefined
  const logged = loggedAttempt(outage, unresponsive, now)
  const hasOpenedPort =
    outage.port === 'reopened' && unresponsive.port === 'open' && outage.cause?.cause !== 'port_taken'
  if (unresponsive.process !== 'new' && !hasOpenedPort) return logged
  const seenSince = outage.attempt?.shownBy === 'process' ? outage.attempt.since : now.mono
  return { since: logged?.since ?? unresponsive.listensSince ?? seenSince, shownBy: 'process' }
}

/**
 * The start attempt that the server's log shows. The log is needed because newer brokers open no port while they load
 * their partitions.
 */
function loggedAttempt(
  { closedAgainAt = -Infinity }: ServerOutage,
  unresponsive: UnresponsiveServer,
  now: Instant,
): StartAttempt | undefined {
  const { phase, start, exit } = unresponsive.log
  if (start === undefined || (phase !== 'starting' && phase !== 'started')) return undefined
  const hasContainerExited = (unresponsive.podReport?.at ?? -Infinity) >= wallOf(start.from, now)
  const hasLoggedExit = phase === 'started' && exit !== undefined
  if (hasContainerExited || hasLoggedExit || closedAgainAt >= start.from) return undefined
  const isRecent = now.mono - start.lastLineAt <= loggedForMs[phase === 'started' ? phase : unresponsive.kind]
  return { since: start.from, shownBy: isRecent && unresponsive.isLogReadable ? 'log' : 'nothing' }
}
