/**
 * Relates the followed logs to the servers, and finds why a server is down. A log may lack its server's id, and the
 * exporter may not know the id of a ZooKeeper server, so they are also matched by elimination.
 */
import { basename } from 'node:path'
import { isNamedBy, ownLogOf, candidatesFor, type Process } from '../../questions/servers/processes.ts'
import type { Situation } from '../../situation.ts'
import { diskExitCause, exhaustionCauses, loggedExit } from '../../subjects/brokers/exit-causes.ts'
import {
  evidenceSince,
  withoutNewLaunchErrors,
  type LogEvidence,
  type ServerLog,
} from '../../subjects/server-lifecycle/server-logs.ts'
import { repeatedErrorOf } from '../../questions/servers/repeated-errors.ts'
import type { ServerOutage, OwnCause } from '../../subjects/server-lifecycle/server-outage.ts'

export interface Followed extends Process {
  /** Set while the server is down. */
  readonly outage: ServerOutage | undefined
  /** See `evidenceSince`. */
  readonly returnedAt: number
  readonly respondedAt: number
  /** See `withoutNewLaunchErrors`. */
  readonly launchedUntil: number
}

/** If an operator's restart has interrupted a start, the next one begins within this time. */
const nextStartMs = 60_000

export function ownCauseOf(server: Process, log: LogEvidence, situation: Situation): OwnCause | undefined {
  const isLeftInterrupted =
    log.phase === 'interrupted' && situation.at.mono - (log.start?.lastLineAt ?? Infinity) > nextStartMs
  const logged = isLeftInterrupted ? log.clue : loggedExit(log, server.reason)
  const hasSignal = log.phase === 'stopping' || log.phase === 'interrupted'
  const mayBeDisk = server.kind === 'broker' && !hasSignal
  const byDisks = mayBeDisk ? diskExitCause(situation.judgement.disks, Number(server.id)) : undefined
  const exit = logged?.cause === 'fatal_error' ? (byDisks ?? logged) : (logged ?? byDisks)
  // For a timeout, quote the repeated error instead, because the exception says only that the server gave up waiting.
  const quote = exit?.cause === 'quorum_timeout' ? repeatedErrorOf(situation, server) : undefined
  return exit && { exit: quote === undefined ? exit : { ...exit, detail: `it kept logging ${quote}` } }
}

/**
 * The exit causes in the logs that name no known server. Such a cause is uncertain unless there is a log for each
 * server that may have written it. Example: if two ZooKeeper servers of unknown myid are down, one log with a full disk
 * is an uncertain cause for both. Two such logs explain both, if they have different ids, or if the two files have
 * the same name and so cannot be from one server.
 */
export function inferredCauses(servers: readonly Followed[], situation: Situation): ReadonlyMap<Followed, OwnCause> {
  const down = servers.filter(({ outage }) => outage !== undefined)
  if (down.length === 0) return new Map()
  const found = unnamedLogs(servers, situation).flatMap((log) => {
    const exitOf = ({ returnedAt, respondedAt, launchedUntil, reason }: Followed) =>
      loggedExit(evidenceSince(withoutNewLaunchErrors(log, launchedUntil), returnedAt, respondedAt), reason)
    const writers = down.filter((server) => mayHaveWritten(server, log, situation) && exitOf(server) !== undefined)
    const exit = writers[0] && exitOf(writers[0])
    return exit === undefined ? [] : [{ exit, writers, id: log.id, fileName: basename(log.lines[0]?.event.file ?? '') }]
  })
  const alike = Map.groupBy(found, ({ exit, writers }) =>
    [exit.cause, exhaustionCauses.includes(exit.cause) ? '' : exit.detail, ...writers.map(({ id }) => id)].join(),
  )
  const causes = new Map<Followed, OwnCause>()
  for (const group of alike.values()) {
    const namesakes = [...Map.groupBy(group, ({ fileName }) => fileName).values()].map(({ length }) => length)
    const logCount = Math.max(...namesakes, new Set(group.flatMap(({ id }) => id ?? [])).size)
    // Quote no line if the logs differ, because it is not known which server has written which.
    const isQuotable = group.every(({ exit }) => exit.detail === group[0]?.exit.detail)
    for (const { exit: logged, writers } of group) {
      const exit = isQuotable ? logged : { ...logged, detail: '', error: undefined }
      const isUncertain = logCount < writers.length
      for (const server of writers) causes.set(server, { exit, isInferred: true, isUncertain })
    }
  }
  return causes
}

/**
 * The logs that show a start and name no known server, each with the only unresponsive server that can have written it.
 * With ZooKeeper, the line "starting" has no id.
 */
export function inferredStarts(servers: readonly Followed[], situation: Situation): ReadonlyMap<Followed, ServerLog> {
  const down = servers.filter(({ outage }) => outage !== undefined)
  const starts = new Map<Followed, ServerLog>()
  for (const log of down.length === 0 ? [] : unnamedLogs(servers, situation)) {
    const [writer, ...others] = down.filter((server) => mayHaveWritten(server, log, situation))
    if (writer === undefined || others.length > 0) continue
    const { phase } = evidenceSince(log, writer.returnedAt, writer.respondedAt)
    // ZooKeeper opens its port a moment after the last line of its start.
    const hasLoaded = phase === 'started' && writer.outage?.attempt !== undefined
    if (phase === 'starting' || phase === 'interrupted' || hasLoaded) starts.set(writer, log)
  }
  return starts
}

function unnamedLogs(servers: readonly Followed[], situation: Situation): readonly ServerLog[] {
  const byId = Map.groupBy(servers, ({ nodeId }) => nodeId)
  return situation.history.serverLogs.filter(
    (log) => byId.get(log.id)?.some((server) => isNamedBy(log, server, situation)) !== true,
  )
}

function mayHaveWritten(server: Followed, log: ServerLog, situation: Situation): boolean {
  const candidates = candidatesFor(situation, log.isZookeeper, log.host)
  if (!candidates.some(({ kind, id }) => kind === server.kind && id === server.id)) return false
  if (server.nodeId === undefined) return true
  const isAloneOnHost = candidates.length === 1 && log.host !== undefined
  return log.id === undefined && (isAloneOnHost || ownLogOf(server, situation) === undefined)
}
