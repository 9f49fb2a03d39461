/**
 * Decides which errors in the followed logs are quoted: a fatal line, an error that keeps repeating, the last errors of
 * a server that is down, and those of a restarted broker that is not in sync yet. None of them is a fault, because a
 * client can cause such an error, and even forge its line.
 */
import { firstLineOfFailedStart, lastLineOfFailedStart } from '../../../model/facts/exit-lines.ts'
import { isError, maxPauseMs, type LoggedError } from '../../../model/facts/log-errors.ts'
import type { LogEvent } from '../../../model/facts/log-event.ts'
import type { Situation } from '../../situation.ts'
import type { Server } from '../../subjects/quorum/metadata-mode.ts'
import { kraftVoters } from './controllers.ts'
import { logWritersOf, processOf, type LogWriter } from './log-writers.ts'
import { allProcesses, mayLogOn, failedServersOf, processesOn, type Process } from './processes.ts'
import { outageOf } from './exits.ts'

export interface QuotedError {
  readonly error: LoggedError & { readonly level: 'error' | 'fatal' }
  readonly reason: 'before_exit' | 'fatal' | 'repeating' | 'since_start'
  /** undefined if no line of the file has named its server. `node`: a Kafka process that the exporter does not watch. */
  readonly server: { readonly kind: Server['kind'] | 'node'; readonly id: number } | undefined
  /** The server is down, or the line says that it cannot go on. */
  readonly isSevere: boolean
  /** The server responds, and the error ended a start, such as that of a second process. */
  readonly isOfFailedStart?: boolean
  /** How many other followed files have the same repeating error. The count and the times are those of this file. */
  readonly otherFiles?: number | undefined
}

/** Errors within this time before an exit may explain it. A JVM may struggle, or write a heap dump, for this long. */
const beforeExitMs = 120_000

/**
 * Whether an error has repeated for over an hour. The server has worked despite such an error, so it explains no new
 * fault.
 */
export const isBackground = ({ level, isRepeating, firstAt, lastAt }: LoggedError): boolean =>
  level === 'error' && isRepeating && lastAt - firstAt > 3_600_000

const maxPerFile = 3
const maxShown = 6

export interface ShownErrors {
  readonly shown: readonly QuotedError[]
  readonly more: number
}

/**
 * The errors to show, within `maxPerFile` and `maxShown`. Fatal lines are preferred, because the line before an exit
 * may follow many errors.
 */
export function shownErrors(situation: Situation): ShownErrors {
  const all = quotedErrors(situation)
  const rankOf = ({ error, isSevere }: QuotedError): number => 2 * Number(isSevere) + Number(error.level === 'fatal')
  const worstFirst = (some: readonly QuotedError[]): readonly QuotedError[] =>
    some.toSorted((a, b) => rankOf(b) - rankOf(a) || b.error.lastAt - a.error.lastAt)
  const ofFiles = [...Map.groupBy(all, ({ error }) => error.file).values()]
  const chosen = worstFirst(ofFiles.flatMap((own) => worstFirst(own).slice(0, maxPerFile))).slice(0, maxShown)
  return { shown: all.filter((each) => chosen.includes(each)), more: all.length - chosen.length }
}

/**
 * All errors worth quoting. The severe ones come first, earliest first, because later errors are often consequences.
 * The others follow newest first, so that an error which has been logged for weeks does not hide a new one.
 */
function quotedErrors(situation: Situation): readonly QuotedError[] {
  const logs = situation.history.logs
  if (logs?.errors?.some(isError) !== true) return []
  const all = logWritersOf(logs)
    .flatMap((writer) => oncePerException(errorsOf(situation, writer)))
    .sort((a, b) => a.error.firstAt - b.error.firstAt)
  const others = oncePerKind(all.filter(({ isSevere }) => !isSevere))
  return [...all.filter(({ isSevere }) => isSevere), ...others.toReversed()]
}

/**
 * Keeps one error for each exception, because a server logs it under several messages and in several files. The first
 * fatal line is preferred, because it says most.
 */
function oncePerException(errors: readonly QuotedError[]): readonly QuotedError[] {
  const alike = Map.groupBy(errors, ({ error }) => error.rootCause ?? error.exception ?? error.message)
  return [...alike.values()].flatMap((same) => same.find(({ error }) => error.level === 'fatal') ?? same.slice(0, 1))
}

export const endsStart = ({ level, message }: LoggedError): boolean =>
  level === 'fatal' && (firstLineOfFailedStart.test(message) || message.startsWith(lastLineOfFailedStart))
/** The longest time between errors that belong to the same failed start. */
const attemptMs = 10_000

/**
 * Keeps one repeating error of each kind. Every broker may repeat the same error, which would leave no room for another
 * one.
 */
function oncePerKind(errors: readonly QuotedError[]): readonly QuotedError[] {
  const kinds = Map.groupBy(errors, (each) => (each.reason === 'repeating' ? each.error.kind : each))
  return [...kinds.values()].flatMap(([first, ...rest]) => {
    if (first === undefined) return []
    return rest.length === 0 ? first : { ...first, otherFiles: rest.length }
  })
}

/**
 * Whether the log belongs to another cluster: this cluster's server with that id runs elsewhere, and the host has none
 * of this cluster's servers of that program.
 */
export function isOfOtherCluster(
  situation: Situation,
  { id, isZookeeper }: LogWriter,
  host: string | undefined,
): boolean {
  const isOfProgram = ({ kind }: Process): boolean => (kind === 'zookeeper') === isZookeeper
  if (id === undefined || processesOn(situation, host).some(isOfProgram)) return false
  return allProcesses(situation).some(
    (each) => isOfProgram(each) && each.nodeId === id && !mayLogOn(situation, each, host),
  )
}

function errorsOf(situation: Situation, writer: LogWriter): readonly QuotedError[] {
  const { isZookeeper } = writer
  const host = writer.errors[0]?.host
  if (isOfOtherCluster(situation, writer, host)) return []
  const { peers, id, own } = processOf(situation, writer)
  const isVoter = kraftVoters(situation)?.some((voter) => voter.id === id) === true
  const kind = own?.kind ?? (isZookeeper ? 'zookeeper' : isVoter ? 'controller' : 'node')
  const server: QuotedError['server'] = id === undefined ? undefined : { kind, id }
  // If either side lacks the id, as a ZooKeeper server that is down does, then the log may be that of several servers.
  const possible = own === undefined ? peers.filter(({ nodeId }) => id === undefined || nodeId === undefined) : [own]
  const downSince = possible.flatMap((each) => (each.state === 'down' ? downSinceOf(situation, each, writer, own) : []))
  const exitAt = Math.min(...downSince)
  // What a server logged before it started anew says nothing about it now.
  const startedAt = lastTimeOf(writer.events, startEvents)
  const signalAt = lastTimeOf(writer.events, signalEvents)
  const wasAskedToStop = signalAt > startedAt && signalAt >= exitAt - beforeExitMs
  const failedStartAt = Math.max(...writer.errors.filter(endsStart).map(({ lastAt }) => lastAt))
  const isUp = possible.length > 0 && possible.every(({ state }) => state === 'up')
  const outage = own && outageOf(situation, own.kind, own.id)
  // A failed start that the server outlived was that of a second process, so it does not explain the later exit.
  const wasOutlived = outage?.isDated === true && outage.failedStart === undefined && failedStartAt < exitAt
  const interruptedAt = outage?.phase === 'interrupted' || outage?.phase === 'starting' ? signalAt : Infinity
  const restartedAt = unrecoveredStartOf(situation, writer, own)

  return writer.errors.filter(isError).flatMap((error): QuotedError[] => {
    const isOfLastAttempt = Math.abs(error.lastAt - failedStartAt) <= attemptMs
    const isSinceStart =
      error.level === 'error' && error.lastAt >= restartedAt && !error.isRoutine && !isBackground(error)
    const sinceStart: QuotedError[] = isSinceStart ? [{ error, server, reason: 'since_start', isSevere: false }] : []
    if (error.lastAt < startedAt || (endsStart(error) && !isOfLastAttempt)) return sinceStart
    const isFatal = error.level === 'fatal'
    if (isFatal && wasOutlived && error.lastAt <= failedStartAt && isOfLastAttempt) return []
    // Skip fatal lines that are only a consequence of the signal that interrupted a start.
    if (isFatal && error.lastAt >= interruptedAt && error.lastAt - interruptedAt <= attemptMs) return []
    const isCurrent = situation.at.wall - error.lastAt <= maxPauseMs(error)
    const isCritical = isFatal && (error.rule === undefined || error.rule.severity === 'critical')
    const mayExplainExit = isFatal || !(error.isRoutine || isBackground(error) || wasAskedToStop)
    if (mayExplainExit && error.lastAt >= exitAt - beforeExitMs) {
      return [{ error, server, reason: 'before_exit', isSevere: own !== undefined || isCritical }]
    }
    const isRepeating = error.isRepeating && own?.state !== 'down' && !followsRestarts(situation, error)
    if (!isCurrent || !(isFatal || isRepeating)) return sinceStart
    if (isFatal && isOfLastAttempt && isUp)
      return [{ error, server, reason: 'fatal', isSevere: false, isOfFailedStart: true }]
    return [{ error, server, reason: isFatal ? 'fatal' : 'repeating', isSevere: isCritical }]
  })
}

const nearRestartMs = 30_000

/**
 * When a broker that responds again, but is not back in sync, began to start (Unix ms). Infinity for any other server.
 * The line of that start may not have been kept. Then the start is taken to be shortly before the first response.
 */
function unrecoveredStartOf(situation: Situation, { events }: LogWriter, own: Process | undefined): number {
  if (own?.kind !== 'broker' || own.state === 'down') return Infinity
  const failure = failedServersOf(situation).findLast(({ kind, id }) => kind === own.kind && id === own.id)
  if (failure?.backAt === undefined || failure.overAt !== undefined || !failure.hasEnded) return Infinity
  const loggedAt = lastTimeOf(events, ['kafka_starting'])
  return loggedAt > failure.lostAt ? loggedAt : Math.max(failure.lostAt, failure.backAt - nearRestartMs)
}

/**
 * Whether an error both began and ended near some server's stop or return, as one does that comes with each step of a
 * rolling restart.
 */
function followsRestarts(situation: Situation, { firstAt, lastAt }: LoggedError): boolean {
  const moments = failedServersOf(situation).flatMap(({ lostAt, backAt }) => [lostAt, backAt ?? lostAt])
  return [firstAt, lastAt].every((at) => moments.some((moment) => Math.abs(at - moment) <= nearRestartMs))
}

/**
 * The events that show a successful start, and so make earlier errors obsolete. Joining a quorum counts, because
 * ZooKeeper also logs a "severe unrecoverable error" when its leader stops, and then joins the next leader.
 */
const startEvents = ['kafka_started', 'zk_following', 'zk_leading', 'zk_observing', 'zk_standalone']
const signalEvents = ['kafka_signal']

export function lastTimeOf(events: readonly LogEvent[], names: readonly string[]): number {
  return events.findLast(({ event }) => names.includes(event))?.at ?? -Infinity
}

/** When the server went down, in Unix ms. If the exporter did not see that, the end of the server's own log shows it. */
function downSinceOf(situation: Situation, server: Process, writer: LogWriter, own?: Process): number {
  const failure = failedServersOf(situation).findLast(
    ({ kind, id, backAt }) => kind === server.kind && id === server.id && !backAt,
  )
  if (failure !== undefined && !failure.isFoundLost) return failure.lostAt
  return server === own ? writer.lastAt : (failure?.lostAt ?? Infinity)
}
