/**
 * Decides why a process was down or unreachable: clean shutdown, crash, pause or network partition. The rules at the
 * end of the file are tried in order. The first match supplies the cause and the lines that prove it.
 */
import { isTimeout, type LogFileFacts, type TimedEvent } from '../parsed-logs.ts'
import { isElectionClose, isTransient, type ProcessOutage } from './process-outages.ts'
import { loggedProcessName } from './processes.ts'
import type { Observation, ObservationKind } from './observations.ts'
import type { How, ProvenReason } from './types.ts'
import { openEnd } from './timing.ts'

export interface OutageCause {
  readonly how: How
  readonly because: readonly ProvenReason[]
  /**
   * Replaces the usual wording of `how` where that would claim more than the log lines show. In a sentence, this text
   * follows the server's name.
   */
  readonly detail?: string | undefined
  /** A shutdown was requested, but no line shows its end. */
  readonly isUnfinished?: true
  /** The broker may have handed over its partitions before the logs begin. */
  readonly mayBeClean?: true
}

export interface ExplainedOutage extends ProcessOutage {
  readonly cause: OutageCause
}

export const isCleanStop = ({ how, detail }: Pick<OutageCause, 'how' | 'detail'>): boolean =>
  how === 'stop' && detail === undefined

const maxProofLines = 3
const immediateMs = 1000

export function explain(outage: ProcessOutage, files: readonly LogFileFacts[]): ExplainedOutage {
  for (const rule of rules) {
    const cause = rule(outage, files)
    if (cause !== undefined) return { ...outage, cause }
  }
  const because = [reason('the logs do not show the cause', outage.observations.slice(0, 1))]
  return { ...outage, cause: { how: 'unknown', because } }
}

const byEvents = (text: string, events: readonly TimedEvent[]): ProvenReason => ({
  text,
  proof: events.slice(0, maxProofLines),
})

const reason = (text: string, observations: readonly Observation[]): ProvenReason =>
  byEvents(
    text,
    observations.map(({ event }) => event),
  )

const untilBack = ({ observations, backAt = openEnd }: ProcessOutage): readonly Observation[] =>
  observations.filter(({ at }) => at <= backAt)

const ofKind = (outage: ProcessOutage, ...kinds: ObservationKind[]): readonly Observation[] =>
  untilBack(outage).filter(({ kind }) => kinds.includes(kind))

/**
 * The connections that closed right when the process failed. Ignores those that closed later or after the session
 * expired, because they do not indicate the cause.
 */
function closedImmediately(outage: ProcessOutage): readonly Observation[] {
  const droppedAt = ofKind(outage, 'expired', 'fenced', 'removed')[0]?.at
  return ofKind(outage, 'disconnected').filter(
    ({ at }) => at <= outage.from + immediateMs && (droppedAt === undefined || at < droppedAt),
  )
}

const timeoutsIn = (outage: ProcessOutage): readonly Observation[] =>
  untilBack(outage).filter(
    ({ kind, event, isOwn }) =>
      !isOwn && (kind === 'timeout' || (kind !== 'alone' && isTimeout(event.fields.reason ?? ''))),
  )

type Rule = (outage: ProcessOutage, files: readonly LogFileFacts[]) => OutageCause | undefined

/** The lines about a process's exit. Excludes lines after the restart, which come from the next process. */
export const exitLinesOf = (outage: ProcessOutage, ...kinds: ObservationKind[]): readonly Observation[] =>
  ofKind(outage, ...kinds).filter(({ at }) => at <= (outage.downtime?.start?.at ?? openEnd))

const loggedItsExit: Rule = (outage) => {
  const name = loggedProcessName(outage.process)
  const fatal = exitLinesOf(outage, 'fatal')
  const requests = exitLinesOf(outage, 'signal', 'stopping')
  const completions = exitLinesOf(outage, 'stopped')
  // A fatal error also triggers a shutdown. Only a signal or a controlled shutdown shows that the stop came first.
  const requestedAt = requests.find(({ event }) => event.event !== 'kafka_shutting_down')?.at ?? openEnd
  if (fatal.some(({ at }) => at <= requestedAt))
    return { how: 'crash', because: [reason(`${name} logged a fatal error`, fatal)] }
  if (requests.length + completions.length === 0) return undefined
  const end = completions.length > 0 ? 'the shutdown completed' : 'no line shows that the shutdown completed'
  const requested = requests.length > 0 ? [reason(`${name} logged a shutdown request`, requests)] : []
  const because = [...requested, reason(end, completions)]
  // A separate KRaft controller logs only the signal, and not the end of its shutdown. So its restart is taken as
  // evidence that the shutdown completed.
  const isControllerBack = outage.downtime?.start !== undefined && requests.every(({ kind }) => kind === 'signal')
  const isComplete = exitLinesOf(outage, 'stopped', 'closed').length > 0 || isControllerBack
  if (!isComplete) return unfinishedStop(because)
  const hasFailed = exitLinesOf(outage, 'handover_failed').length > 0
  return { how: 'stop', because, detail: hasFailed ? 'stopped after a failed controlled shutdown' : undefined }
}

const unfinishedStop = (because: readonly ProvenReason[]): OutageCause => ({
  how: 'stop',
  because,
  detail: 'began to shut down (no line shows that it finished)',
  isUnfinished: true,
})

const wasPaused: Rule = ({ process, downtime }) => {
  if (downtime?.pause === undefined) return undefined
  const { text, proof } = downtime.pause.reason
  return { how: 'frozen', because: [{ text: `${loggedProcessName(process)} was paused: ${text}`, proof }] }
}

const exitedWithoutShutdown: Rule = (outage) => {
  const { process, downtime, ownLog, from } = outage
  const closed = closedImmediately(outage)
  // The end of the log plus a single broken connection does not prove a crash. The log may just have been copied
  // earlier than the other logs.
  const hasEnded =
    ownLog !== undefined &&
    ownLog.lastAt <= from + immediateMs &&
    closed.length > 0 &&
    untilBack(outage).some((observation) => !isTransient(observation))
  if (downtime === undefined && (!hasEnded || timeoutsIn(outage).some(({ at }) => at <= (closed[0]?.at ?? 0))))
    return undefined
  const name = loggedProcessName(process)
  const lastLine = downtime === undefined ? ownLog?.lastLine : downtime.lastLine
  const start = downtime?.start
  const because: ProvenReason[] = [
    {
      text:
        start === undefined
          ? `${name}'s log ends here, without a shutdown message`
          : `${name} restarted without logging a shutdown first`,
      proof: [lastLine, start].filter((line) => line !== undefined),
    },
  ]
  if (closed.length > 0) because.push(reason('its connections closed immediately', closed))
  return { how: process.role === 'zookeeper' ? 'ended' : 'crash', because }
}

/**
 * Recognizes a cut-off process by the connection errors in its own log. The process logs these errors before the
 * cluster drops it, because its own timeouts are shorter than the cluster's. A paused process, in contrast, logs
 * nothing during that time.
 */
const keptRunning: Rule = (outage) => {
  const { process, ownLog, connectionErrors } = outage
  if (ownLog === undefined) return undefined
  const name = loggedProcessName(process)
  const timeouts = timeoutsIn(outage)
  const unanswered =
    timeouts.length === 0 ? [] : [reason('it did not respond, and its connections stayed open', timeouts)]
  if (connectionErrors.length > 0) {
    const text = `${name} kept running, and logged that it could not reach other nodes`
    return { how: 'cut', because: [byEvents(text, connectionErrors), ...unanswered] }
  }
  const dropped = ofKind(outage, 'expired', 'fenced', 'removed', 'replaced')
  if (dropped.length + timeouts.length === 0) return undefined
  // Skip this rule if the process's log also ends here, because the process may have crashed. The peers' errors cannot
  // rule that out: Kafka 3.0 and older do not log whether a connection was closed or timed out.
  if (timeouts.length === 0 && ownLog.lastAt <= outage.from && ofKind(outage, 'unreachable').length > 0)
    return undefined
  const text = `the cluster dropped ${name}, and it logged no connection errors`
  return { how: 'silent', because: [reason(text, dropped), ...unanswered] }
}

/** This rule and the following ones work without the log of the failed process. */
const requestedControlledShutdown: Rule = (outage) => {
  const leaving = ofKind(outage, 'leaving')
  if (leaving.length === 0) return undefined
  const because = [reason(`${loggedProcessName(outage.process)} requested a controlled shutdown`, leaving)]
  const hasLeft =
    ofKind(outage, 'closed', 'removed', 'fenced').length > 0 ||
    leaving.some(({ event }) => event.event === 'kraft_controlled_shutdown_done')
  const hasTimedOut = untilBack(outage).some(
    ({ kind, event }) => kind === 'expired' || event.event === 'kraft_broker_fenced',
  )
  return hasLeft && !hasTimedOut ? { how: 'stop', because } : unfinishedStop(because)
}

const closedItsSession: Rule = (outage) => {
  const closed = ofKind(outage, 'closed')
  if (closed.length === 0 || ofKind(outage, 'expired').length > 0) return undefined
  return { how: 'stop', because: [reason('it closed its ZooKeeper session instead of letting it expire', closed)] }
}

/** A controlled shutdown usually hands over the partitions within this time before the broker is removed. */
const handoverMs = 20_000

/**
 * A controller also removes a broker after a controlled shutdown. So a removal at the start of a log is no failure,
 * unless a line shows that the broker's session or a request timed out.
 */
const removedAtLogStart: Rule = (outage, files) => {
  const removed = ofKind(outage, 'removed', 'fenced')
  const [first] = removed
  const hasTimedOut = untilBack(outage).some(
    ({ kind, event }) => kind === 'expired' || kind === 'timeout' || event.event === 'kraft_broker_fenced',
  )
  if (first === undefined || hasTimedOut) return undefined
  const coversHandover = ({ file, node, firstAt = openEnd }: LogFileFacts): boolean =>
    (file === first.event.file || (node !== undefined && node === first.by)) && firstAt <= first.at - handoverMs
  if (files.some(coversHandover)) return undefined
  const because = [reason('the cluster dropped it, and the logs begin too late to show a controlled shutdown', removed)]
  return { how: 'unknown', because, detail: 'left the cluster (the logs do not show why)', mayBeClean: true }
}

const socketsClosed: Rule = (outage) => {
  const closed = closedImmediately(outage)
  const [first] = closed
  // A timeout also closes connections, and so does a server that has just started. Only a close before the first
  // timeout and the first refused connection indicates that the process exited.
  if (first === undefined || ofKind(outage, 'timeout', 'refused').some(({ at }) => at <= first.at)) return undefined
  const isServer = outage.process.role === 'zookeeper'
  if (!isServer && ofKind(outage, 'expired', 'fenced', 'removed').length === 0) return undefined
  const because = [reason('its connections closed immediately, as they do when a process exits', closed)]
  const expired = ofKind(outage, 'expired', 'fenced')
  if (expired.length > 0) because.push(reason('its session expired without a controlled shutdown', expired))
  const detail = ofKind(outage, 'disconnected', 'timeout', 'unreachable', 'refused').every(isElectionClose)
    ? 'may have exited (an election connection closed)'
    : undefined
  return { how: isServer ? 'ended' : 'crash', because, detail }
}

const timedOut: Rule = (outage) => {
  const timeouts = timeoutsIn(outage)
  if (timeouts.length === 0) return undefined
  const text = 'it did not respond, and its connections stayed open'
  return { how: 'silent', because: [reason(text, timeouts)] }
}

const refusedConnections: Rule = (outage) => {
  const observations = ofKind(outage, 'refused')
  if (observations.length === 0) return undefined
  const because = [reason('connections to its port were refused', observations)]
  // Say only that the server was down, and not that it exited: it may not have been started yet.
  const detail = 'was down (connection refused)'
  return { how: outage.process.role === 'zookeeper' ? 'ended' : 'unknown', because, detail }
}

/** A server that has not been started yet is unreachable too, and an excerpt may lack the exception that says why. */
const failedElectionConnections: Rule = (outage) => {
  const failed = ofKind(outage, 'disconnected', 'unreachable')
  const isOfElection = (each: Observation): boolean =>
    isElectionClose(each) || each.event.event === 'zk_peer_unreachable'
  if (failed.length === 0 || !failed.every(isOfElection)) return undefined
  const because = [reason('connections to its election port failed', failed)]
  return { how: 'unknown', because, detail: 'may have been down (an election connection failed)' }
}

const droppedWithoutShutdown: Rule = (outage) => {
  const removed = ofKind(outage, 'removed', 'expired', 'fenced')
  if (removed.length === 0) return undefined
  const text =
    outage.process.role === 'client'
      ? `session ${outage.process.name} expired without being closed`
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
  removedAtLogStart,
  socketsClosed,
  timedOut,
  refusedConnections,
  failedElectionConnections,
  droppedWithoutShutdown,
]
