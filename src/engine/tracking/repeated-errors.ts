/**
 * Tracks when each server's fault of any kind began, and the error that the server keeps logging
 * (subjects/repeated-errors.ts).
 */
import { parseAddressText } from '../../model/helpers/address.ts'
import { wallOf } from '../../model/time/instant.ts'
import { linesOf, logWritersOf, processOf, type LogWriter } from '../questions/servers/log-writers.ts'
import { absentVotersOf, votersOf } from '../questions/servers/repeated-errors.ts'
import type { Watched } from '../situation.ts'
import {
  repeatedErrorIn,
  habitMs,
  isrDetectionMs,
  maxRepeatGapMs,
  mayExplainFault,
  type RepeatedError,
  type ErrorCandidate,
} from '../subjects/repeated-errors.ts'
import { lifecycleKey, type ServerLifecycle } from '../subjects/server-lifecycle/lifecycle.ts'
import { faultsOf, shownFaults, type Fault } from './faults/faults.ts'
import type { FaultKind } from './faults/kinds.ts'
import { lifecycleOf } from '../questions/servers/exits.ts'
import { isNamedBy } from '../questions/servers/processes.ts'

/** How long a fault may have lasted when the exporter finds it. */
const detectionMs = 20_000
/** Like `detectionMs`, for a fault that is a series of failures, or that began before the exporter started. */
const longDetectionMs = 300_000

/** The repeated error of each server, by `lifecycleKey`. `state` has those of the last judgement. */
export function nextRepeatedErrors(state: Watched): ReadonlyMap<string, RepeatedError> | undefined {
  const { at, history, repeatedErrors } = state
  if (history.logs === undefined) return undefined
  const isCandidate = (line: ErrorCandidate): boolean =>
    at.wall - line.lastAt <= (line.level === 'error' && !line.isRoutine ? longDetectionMs : maxRepeatGapMs) &&
    mayExplainFault(line)
  // Return early if there is nothing to quote. That is the usual case, and this runs for every fact.
  const isOpen = ({ line, lastFaultyAt }: RepeatedError): boolean => line !== undefined || !isOver(lastFaultyAt, state)
  if (![...(repeatedErrors?.values() ?? [])].some(isOpen) && !linesOf(history.logs).some(isCandidate))
    return repeatedErrors
  const starts = faultStarts(state)
  const next = withoutOldQuotes(state)
  const writers = starts.size === 0 ? [] : logWritersOf(history.logs)
  const byServer = Map.groupBy(writers, (writer) => serverKeyOf(state, writer))
  const stuck = stuckFollowers(state)
  for (const [lifecycle, start] of starts) {
    const key = lifecycleKey(lifecycle)
    const { line: quoted, quotedKind, ...before } = next.get(key) ?? { since: start, lastFaultyAt: at.mono }
    const since = isOver(before.lastFaultyAt, state) ? start : before.since
    // Measure a line's age from the server's exit, because a server whose start has failed logs no more.
    const lastRunAt = lifecycle.outage?.cause?.at ?? at.wall
    // Ignore the lines of an earlier process, whose error may have been fixed.
    const processSince = lifecycle.state === 'starting' ? lifecycle.outage?.attempt?.since : lifecycle.returnedAt
    const currentFrom = Math.max(lastRunAt - maxRepeatGapMs, wallOf(processSince ?? -Infinity, at))
    const lineOf = (writer: string, from: number, isOnceEnough = false): ErrorCandidate | undefined => {
      const lines = (byServer.get(writer) ?? [])
        .flatMap(({ errors }) => errors)
        .filter(({ lastAt, level }) => lastAt >= from && (writer === key || level === 'error'))
        .map((line) => withSteadyWords(line, quoted))
      const downPeers = lines.length === 0 ? [] : downPeersOf(state, lifecycle, lastRunAt - maxRepeatGapMs)
      return repeatedErrorIn(lines, { from: wallOf(since, at), until: at.wall, downPeers, quotedKind, isOnceEnough })
    }
    const sinceStart = (leader?: number) => {
      const writer = leader === undefined ? key : lifecycleKey({ kind: 'broker', id: String(leader) })
      // Include lines from shortly before the return, because a broker loads its logs before its first response.
      return { line: lineOf(writer, wallOf((lifecycle.returnedAt ?? -Infinity) - detectionMs, at), true), leader }
    }
    const isStuck = lifecycle.kind === 'broker' && lifecycle.state === 'running' && stuck.has(Number(lifecycle.id))
    const found = [
      { line: lineOf(key, currentFrom), leader: undefined },
      ...(isStuck ? [sinceStart(), ...leadersOf(state, Number(lifecycle.id)).map(sinceStart)] : []),
    ].find(({ line }) => line !== undefined)
    next.set(key, {
      since,
      lastFaultyAt: at.mono,
      line: undefined,
      ...found,
      quotedKind: found?.line?.kind ?? quotedKind,
    })
  }
  return next.size === 0 ? undefined : next
}

/** The brokers that have replicas which stay out of sync, as opposed to catching up. */
function stuckFollowers(state: Watched): ReadonlySet<number> {
  const faults = faultsOf(state, ['broker_degraded', 'link_broken', 'replicas_stuck', 'under_replicated'])
  const isStuck = ({ kind, holds, isOverdue }: Fault, id: number): boolean =>
    holds === true &&
    (kind !== 'under_replicated' ||
      isOverdue === true ||
      state.judgement.degradation?.catchUp.get(id) === 'not_shrinking')
  return new Set(faults.flatMap((fault) => (fault.brokers ?? []).filter((id) => isStuck(fault, id))))
}

const leadersOf = ({ judgement }: Watched, id: number): readonly number[] => [
  ...(judgement.outOfSync?.get(id)?.leaders ?? []),
]

/**
 * Whether a server has had no fault for `detectionMs`. A shorter gap does not count, because one fault often leads to
 * the next, as when a broker starts and then does not catch up.
 */
const isOver = (lastFaultyAt: number, { at }: Watched): boolean => at.mono - lastFaultyAt > detectionMs

function withoutOldQuotes(state: Watched): Map<string, RepeatedError> {
  const next = new Map<string, RepeatedError>()
  for (const [key, repeatedError] of state.repeatedErrors ?? []) {
    const { lastFaultyAt, quotedKind } = repeatedError
    if (!isOver(lastFaultyAt, state)) next.set(key, repeatedError)
    else if (quotedKind !== undefined && state.at.mono - lastFaultyAt < habitMs)
      next.set(key, { ...repeatedError, line: undefined })
  }
  return next
}

/**
 * Keeps the line that is already quoted if the new one differs only in its numbers, because each new text of an alert
 * is a new series in Prometheus.
 */
function withSteadyWords(line: ErrorCandidate, quoted: ErrorCandidate | undefined): ErrorCandidate {
  const isSameSeries = line.kind === quoted?.kind && line.file === quoted.file
  return isSameSeries && thrownWords(line) === thrownWords(quoted) ? quoted : line
}

const thrownWords = ({ exception = '', rootCause = exception }: ErrorCandidate): string =>
  rootCause
    .split(' ')
    .filter((word) => !/\d/.test(word))
    .join(' ')

/**
 * The `lifecycleKey` of the server that wrote a log. A ZooKeeper server without a quorum does not report its myid, so
 * it is identified by its lifecycle record, or else by its host.
 */
function serverKeyOf(state: Watched, writer: LogWriter): string | undefined {
  const log = { ...writer, host: writer.errors[0]?.host }
  const { own, peers } = processOf(state, writer)
  const onlyUnnamed = peers.length === 1 && peers[0]?.nodeId === undefined ? peers[0] : undefined
  const server =
    own ?? [...state.history.lives.values()].find((lifecycle) => isNamedBy(log, lifecycle, state)) ?? onlyUnnamed
  return server && lifecycleKey(server)
}

/**
 * The faulty servers, and the earliest time (`mono` ms) at which each fault may have begun. The fault with the most
 * precise start is added last, and overrides the others.
 */
function faultStarts(state: Watched): ReadonlyMap<ServerLifecycle, number> {
  const starts = new Map<ServerLifecycle, number>()
  const holding = (...kinds: readonly FaultKind[]) => faultsOf(state, kinds).filter(({ holds }) => holds === true)
  const add = (leadMs: number, faults: readonly Fault[]): void => {
    for (const fault of faults)
      for (const lifecycle of serversOf(state, fault)) starts.set(lifecycle, (fault.since ?? state.at.mono) - leadMs)
  }
  add(longDetectionMs, holding('quorum_unstable', 'broker_crash_loop', 'broker_unstable', 'voter_unstable'))
  add(isrDetectionMs, holding('under_replicated', 'link_broken', 'replicas_stuck', 'isr_not_expanding'))
  add(detectionMs, holding('broker_degraded', 'broker_unregistered', 'no_new_connections', 'request_unanswered'))
  add(detectionMs, shownFaults(state, ['writes_stalled', 'canary_failing', 'unreachable_leader']))
  add(detectionMs, holding('quorum_lost', 'voters_missing'))
  for (const lifecycle of state.history.lives.values())
    if (lifecycle.outage !== undefined)
      starts.set(lifecycle, lifecycle.outage.since - (lifecycle.outage.isDated ? 0 : longDetectionMs))
  return starts
}

function serversOf(state: Watched, { kind, brokers = [], subject, detail }: Fault): readonly ServerLifecycle[] {
  const address = kind === 'voter_unstable' ? subject['address'] : undefined
  if (address !== undefined)
    return [...state.history.lives.values()].filter((server) => server.kind !== 'broker' && server.id === address)
  // The fault lists the followers, but it is their leader that fails.
  const ids =
    kind === 'isr_not_expanding'
      ? (state.judgement.degradation?.notAdmitted ?? []).map(({ leader }) => leader)
      : brokers
  const quorum = subject['kind'] ?? detail
  if (quorum !== 'kraft' && quorum !== 'zookeeper') return ids.flatMap((id) => lifecycleOf(state, 'broker', id) ?? [])
  return kind === 'voters_missing' ? absentVotersOf(state, quorum) : votersOf(state, quorum)
}

/**
 * The ids, addresses and hosts of the other servers that are down. Includes servers that have returned after `from`
 * (Unix ms), because a line from their outage is still recent.
 */
function downPeersOf(
  { at, history, judgement }: Watched,
  server: ServerLifecycle,
  from: number,
): readonly (number | string)[] {
  const all = [...history.lives.values()]
  const hostOf = ({ kind, id }: ServerLifecycle) =>
    (kind === 'broker' ? judgement.brokers.get(Number(id))?.address : parseAddressText(id))?.host
  const wasDown = ({ outage, unresponsiveUntil = -Infinity }: ServerLifecycle): boolean =>
    outage !== undefined || wallOf(unresponsiveUntil, at) >= from
  const down = all.filter((lifecycle) => lifecycle !== server && wasDown(lifecycle))
  const liveHosts = new Set(all.filter((lifecycle) => !down.includes(lifecycle)).map(hostOf))
  // The ids of Kafka and of ZooKeeper are unrelated.
  const ids = down
    .filter(({ kind }) => (kind === 'zookeeper') === (server.kind === 'zookeeper'))
    .map(({ nodeId }) => nodeId)
  const addresses = down.map(({ id }) => id).filter((id) => id.includes(':'))
  const hosts = down.map(hostOf).filter((host) => !liveHosts.has(host))
  return [...ids, ...addresses, ...hosts].filter((name) => name !== undefined)
}
