/**
 * Decides why a process was down or unreachable: clean shutdown, crash, pause or network partition. The rules at the
 * end of the file are tried in order. The first match supplies the cause and the lines that prove it.
 */
import { isTimeout, type TimedEvent } from '../parsed-logs.ts'
import { isElectionClose, isTransient, type Absence } from './absences.ts'
import { actorName } from './actors.ts'
import type { Observation, ObservationKind } from './observations.ts'
import type { How, Reason } from './types.ts'
import { openEnd } from './timing.ts'

export interface Cause {
  readonly how: How
  readonly because: readonly Reason[]
  /** What the lines show, if the usual words for `how` would claim more. It follows the server's name. */
  readonly detail?: string | undefined
  /** A shutdown was requested, but no line shows its end. */
  readonly isUnfinished?: true
}

export interface ExplainedAbsence extends Absence {
  readonly cause: Cause
}

export const isCleanStop = ({ how, detail }: Pick<Cause, 'how' | 'detail'>): boolean =>
  how === 'stop' && detail === undefined

const maxProofLines = 3
const immediateMs = 1000

export function explain(absence: Absence): ExplainedAbsence {
  for (const rule of rules) {
    const cause = rule(absence)
    if (cause !== undefined) return { ...absence, cause }
  }
  const because = [reason('the logs do not show the cause', absence.observations.slice(0, 1))]
  return { ...absence, cause: { how: 'unknown', because } }
}

const byEvents = (text: string, events: readonly TimedEvent[]): Reason => ({
  text,
  proof: events.slice(0, maxProofLines),
})

const reason = (text: string, observations: readonly Observation[]): Reason =>
  byEvents(
    text,
    observations.map(({ event }) => event),
  )

const untilBack = ({ observations, backAt = openEnd }: Absence): readonly Observation[] =>
  observations.filter(({ at }) => at <= backAt)

const ofKind = (absence: Absence, ...kinds: ObservationKind[]): readonly Observation[] =>
  untilBack(absence).filter(({ kind }) => kinds.includes(kind))

/**
 * The connections that closed right when the process was lost. Ignores those that closed later or after the session
 * expired, because they do not indicate the cause.
 */
function closedImmediately(absence: Absence): readonly Observation[] {
  const droppedAt = ofKind(absence, 'expired', 'fenced', 'removed')[0]?.at
  return ofKind(absence, 'disconnected').filter(
    ({ at }) => at <= absence.from + immediateMs && (droppedAt === undefined || at < droppedAt),
  )
}

const timeoutsIn = (absence: Absence): readonly Observation[] =>
  untilBack(absence).filter(
    ({ kind, event, isOwn }) =>
      !isOwn && (kind === 'timeout' || (kind !== 'alone' && isTimeout(event.fields.reason ?? ''))),
  )

type Rule = (absence: Absence) => Cause | undefined

/** The lines about a process's exit. Excludes lines after the restart, which come from the next process. */
export const exitLinesOf = (absence: Absence, ...kinds: ObservationKind[]): readonly Observation[] =>
  ofKind(absence, ...kinds).filter(({ at }) => at <= (absence.downtime?.start?.at ?? openEnd))

const loggedItsExit: Rule = (absence) => {
  const name = actorName(absence.actor)
  const fatal = exitLinesOf(absence, 'fatal')
  const requests = exitLinesOf(absence, 'signal', 'stopping')
  const completions = exitLinesOf(absence, 'stopped')
  // A fatal error also triggers a shutdown. Only a signal or a controlled shutdown shows that the stop came first.
  const requestedAt = requests.find(({ event }) => event.event !== 'kafka_shutting_down')?.at ?? openEnd
  if (fatal.some(({ at }) => at <= requestedAt))
    return { how: 'crash', because: [reason(`${name} logged a fatal error`, fatal)] }
  if (requests.length + completions.length === 0) return undefined
  const end = completions.length > 0 ? 'the shutdown completed' : 'no line shows that the shutdown completed'
  const requested = requests.length > 0 ? [reason(`${name} logged a shutdown request`, requests)] : []
  const because = [...requested, reason(end, completions)]
  // A separate KRaft controller logs only the signal, so its restart has to stand for the completion.
  const isControllerBack = absence.downtime?.start !== undefined && requests.every(({ kind }) => kind === 'signal')
  const isComplete = exitLinesOf(absence, 'stopped', 'closed').length > 0 || isControllerBack
  if (!isComplete) return unfinishedStop(because)
  const hasFailed = exitLinesOf(absence, 'handover_failed').length > 0
  return { how: 'stop', because, detail: hasFailed ? 'stopped after a failed controlled shutdown' : undefined }
}

const unfinishedStop = (because: readonly Reason[]): Cause => ({
  how: 'stop',
  because,
  detail: 'began to shut down (no line shows that it finished)',
  isUnfinished: true,
})

const wasPaused: Rule = ({ actor, downtime }) => {
  if (downtime?.pause === undefined) return undefined
  const { text, proof } = downtime.pause.reason
  return { how: 'frozen', because: [{ text: `${actorName(actor)} was paused: ${text}`, proof }] }
}

const exitedWithoutShutdown: Rule = (absence) => {
  const { actor, downtime, ownLog, from } = absence
  const closed = closedImmediately(absence)
  // The end of the log plus a single broken connection does not prove a crash. The log may just have been copied
  // earlier than the other logs.
  const hasEnded =
    ownLog !== undefined &&
    ownLog.lastAt <= from + immediateMs &&
    closed.length > 0 &&
    untilBack(absence).some((observation) => !isTransient(observation))
  if (downtime === undefined && (!hasEnded || timeoutsIn(absence).some(({ at }) => at <= (closed[0]?.at ?? 0))))
    return undefined
  const name = actorName(actor)
  const lastLine = downtime === undefined ? ownLog?.lastLine : downtime.lastLine
  const start = downtime?.start
  const because: Reason[] = [
    {
      text:
        start === undefined
          ? `${name}'s log ends here, without a shutdown message`
          : `${name} restarted without logging a shutdown first`,
      proof: [lastLine, start].filter((line) => line !== undefined),
    },
  ]
  if (closed.length > 0) because.push(reason('its connections closed immediately', closed))
  return { how: actor.role === 'zookeeper' ? 'ended' : 'crash', because }
}

/**
 * Recognizes a cut-off process by the connection errors in its own log. The process logs these errors before the
 * cluster drops it, because its own timeouts are shorter than the cluster's. A paused process, in contrast, logs
 * nothing during that time.
 */
const keptRunning: Rule = (absence) => {
  const { actor, ownLog, connectionErrors } = absence
  if (ownLog === undefined) return undefined
  const name = actorName(actor)
  const timeouts = timeoutsIn(absence)
  const unanswered =
    timeouts.length === 0 ? [] : [reason('it did not respond, and its connections stayed open', timeouts)]
  if (connectionErrors.length > 0) {
    const text = `${name} kept running, and logged that it could not reach other nodes`
    return { how: 'cut', because: [byEvents(text, connectionErrors), ...unanswered] }
  }
  const dropped = ofKind(absence, 'expired', 'fenced', 'removed', 'replaced')
  if (dropped.length + timeouts.length === 0) return undefined
  // Skip this rule if the process's log also ends here, because the process may have crashed. The peers' errors cannot
  // rule that out: Kafka 3.0 and older do not log whether a connection was closed or timed out.
  if (timeouts.length === 0 && ownLog.lastAt <= absence.from && ofKind(absence, 'unreachable').length > 0)
    return undefined
  const text = `the cluster dropped ${name}, and it logged no connection errors`
  return { how: 'silent', because: [reason(text, dropped), ...unanswered] }
}

/** This rule and the following ones work without the log of the lost process. */
const requestedControlledShutdown: Rule = (absence) => {
  const leaving = ofKind(absence, 'leaving')
  if (leaving.length === 0) return undefined
  const because = [reason(`${actorName(absence.actor)} requested a controlled shutdown`, leaving)]
  const hasLeft =
    ofKind(absence, 'closed', 'removed', 'fenced').length > 0 ||
    leaving.some(({ event }) => event.event === 'kraft_controlled_shutdown_done')
  const hasTimedOut = untilBack(absence).some(
    ({ kind, event }) => kind === 'expired' || event.event === 'kraft_broker_fenced',
  )
  return hasLeft && !hasTimedOut ? { how: 'stop', because } : unfinishedStop(because)
}

const closedItsSession: Rule = (absence) => {
  const closed = ofKind(absence, 'closed')
  if (closed.length === 0 || ofKind(absence, 'expired').length > 0) return undefined
  return { how: 'stop', because: [reason('it closed its ZooKeeper session instead of letting it expire', closed)] }
}

const socketsClosed: Rule = (absence) => {
  const closed = closedImmediately(absence)
  const [first] = closed
  // A timeout also closes connections. Only a close before the first timeout indicates that the process exited.
  if (first === undefined || ofKind(absence, 'timeout').some(({ at }) => at <= first.at)) return undefined
  const isServer = absence.actor.role === 'zookeeper'
  if (!isServer && ofKind(absence, 'expired', 'fenced', 'removed').length === 0) return undefined
  const because = [reason('its connections closed immediately, as they do when a process exits', closed)]
  const expired = ofKind(absence, 'expired', 'fenced')
  if (expired.length > 0) because.push(reason('its session expired without a controlled shutdown', expired))
  const detail = absence.observations.every(isElectionClose)
    ? 'may have exited (an election connection closed)'
    : undefined
  return { how: isServer ? 'ended' : 'crash', because, detail }
}

const timedOut: Rule = (absence) => {
  const timeouts = timeoutsIn(absence)
  if (timeouts.length === 0) return undefined
  const text = 'it did not respond, and its connections stayed open'
  return { how: 'silent', because: [reason(text, timeouts)] }
}

const refusedConnections: Rule = (absence) => {
  const observations = ofKind(absence, 'refused')
  if (observations.length === 0) return undefined
  const because = [reason('connections to its port were refused', observations)]
  // The server may not have been started yet.
  const detail = 'was down (connection refused)'
  return { how: absence.actor.role === 'zookeeper' ? 'ended' : 'unknown', because, detail }
}

const droppedWithoutShutdown: Rule = (absence) => {
  const removed = ofKind(absence, 'removed', 'expired', 'fenced')
  if (removed.length === 0) return undefined
  const text =
    absence.actor.role === 'client'
      ? `session ${absence.actor.name} expired without being closed`
      : 'the cluster dropped it without a controlled shutdown'
  return { how: 'unknown', because: [reason(text, removed)] }
}

const rules: readonly Rule[] = [
  loggedItsExit,
  wasPaused,
  exitedWithoutShutdown,
  keptRunning,
  requestedControlledShutdown,
  closedItsSession,
  socketsClosed,
  timedOut,
  refusedConnections,
  droppedWithoutShutdown,
]
