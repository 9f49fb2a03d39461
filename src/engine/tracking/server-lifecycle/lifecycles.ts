/** Gathers the evidence about each server, and advances its record (subjects/server-lifecycle/lifecycle.ts). */
import { isDeepStrictEqual } from 'node:util'
import { wallOf } from '../../../model/time/instant.ts'
import { accessTo } from '../../questions/log-files.ts'
import { controllerReach, kraftVoters } from '../../questions/servers/controllers.ts'
import { podOfServer, podReportsOf } from '../../questions/servers/pod-causes.ts'
import { ownLogOf, allProcesses, failedServersOf, type Process } from '../../questions/servers/processes.ts'
import type { Situation } from '../../situation.ts'
import { isPortClosed, isRunningUnreachable } from '../../subjects/brokers/brokers.ts'
import { noEvidence } from '../../subjects/brokers/exit-causes.ts'
import { lastResponseAt } from '../../subjects/brokers/responses.ts'
import { mayBeNextProcess } from '../../subjects/brokers/running-unreachable.ts'
import {
  lifecycleKey,
  nextLifecycle,
  type ServerLifecycle,
  type LifecycleEvidence,
  type ServerLifecycles,
} from '../../subjects/server-lifecycle/lifecycle.ts'
import {
  dirErrorsSince,
  evidenceSince,
  withoutNewLaunchErrors,
  type ServerLog,
} from '../../subjects/server-lifecycle/server-logs.ts'
import type { ServerOutage, UnresponsiveServer } from '../../subjects/server-lifecycle/server-outage.ts'
import { inferredCauses, inferredStarts, ownCauseOf, type Followed } from './causes.ts'
import { brokerEvidence, lacksQuorum } from './evidence.ts'
import { brokerStop, isStopSettled, voterStop } from './stop.ts'
import type { Judgement } from '../../judgement.ts'

/**
 * Advances the record of each server. Returns the same map if no record has changed. The failovers of `situation` are
 * those of the `previous` judgement.
 */
export function nextLifecycles(situation: Situation, previous: Judgement = situation.judgement): ServerLifecycles {
  const before = situation.history.lives
  const probed = allProcesses(situation).map((each) => follow(each, situation))
  const unprobed = unprobedControllers(situation).map((each) => follow(each, situation))
  const causes = inferredCauses(probed, situation)
  const starts = inferredStarts(probed, situation)
  const next = new Map<string, ServerLifecycle>()
  for (const server of [...probed, ...unprobed]) {
    const key = lifecycleKey(server)
    const inferred = { cause: causes.get(server), log: starts.get(server) }
    next.set(key, nextLifecycle(before.get(key), evidenceOf(server, inferred, situation, previous), situation.at))
  }
  // Keep the servers of a stale source as `unknown`. Such a source lists no servers, which does not end their outages.
  for (const [key, lifecycle] of before) {
    const source = lifecycle.kind === 'zookeeper' ? 'zookeeper' : 'quorum'
    const isStale = lifecycle.kind !== 'broker' && situation.view[source] === undefined
    if (isStale && !next.has(key)) next.set(key, { ...lifecycle, state: 'unknown' })
  }
  return isDeepStrictEqual(next, before) ? before : next
}

/** The separate controllers that match no probe. They have their node id in place of an address. */
function unprobedControllers(situation: Situation): readonly Process[] {
  const isProbed = (id: number): boolean =>
    allProcesses(situation).some(({ kind, nodeId }) => kind === 'controller' && nodeId === id)
  return (kraftVoters(situation) ?? []).flatMap(({ id, isCombined }) => {
    if (isCombined || isProbed(id)) return []
    const { state, reason } = controllerReach(situation, String(id))
    return { kind: 'controller', id: String(id), nodeId: id, state, reason }
  })
}

/**
 * How long before an outage a log line may count as the server's last. If the server was not seen to go down, it may
 * have run on after any older line. A supervisor's restarts keep the lines this recent: Kubernetes waits up to five
 * minutes between two starts.
 */
const recentLinesMs = 900_000
/** A start script that tolerates a tool's exception has started the server within this time. */
const launchMs = 20_000

function follow(process: Process, situation: Situation): Followed {
  const { kind, id, state, reason } = process
  const before = situation.history.lives.get(lifecycleKey(process))
  const outage = state === 'down' ? (before?.outage ?? newOutage(process, before, situation)) : undefined
  const { since = situation.at.mono, isDated = true } = outage ?? {}
  const answeredAt = outage && lastResponseOf(process, situation)
  const hasContainerExited =
    outage !== undefined &&
    (podOfServer(situation, id)?.isRunning === false ||
      podReportOf(process, outage, situation)?.failedStartAt !== undefined)
  return {
    kind,
    id,
    nodeId: process.nodeId ?? before?.nodeId,
    state,
    reason,
    outage,
    returnedAt: before?.returnedAt ?? -Infinity,
    respondedAt: Math.max(since - recentLinesMs, answeredAt ?? (isDated ? since : -Infinity)),
    launchedUntil: hasContainerExited ? Infinity : situation.at.mono - launchMs,
  }
}

function lastResponseOf({ kind, id }: Process, { history }: Situation): number | undefined {
  return kind === 'broker' ? lastResponseAt(history.sessions.responses, Number(id)) : undefined
}

/** After a restart of the exporter, the outage continues from what the state file has of it. */
function newOutage({ kind, id }: Process, before: ServerLifecycle | undefined, situation: Situation): ServerOutage {
  const { at, history } = situation
  if (before?.hasResponded === true) return { since: at.mono, isDated: true }
  const failure = failedServersOf(situation).findLast(
    (each) => each.kind === kind && each.id === id && (each.backAt ?? each.overAt) === undefined,
  )
  const exit = kind === 'broker' ? history.exitCauses.get(Number(id)) : undefined
  const failedStartAt = exit?.failedStartAt ?? failure?.failedStartAt
  return {
    since: at.mono - Math.max(0, at.wall - (failure?.lostAt ?? at.wall)),
    isDated: failure?.isFoundLost === false,
    ownCause: exit && { exit },
    ...(failedStartAt !== undefined && {
      failedStart: { id: failedStartAt, isEarly: failedStartAt === failure?.earlyStartAt },
    }),
  }
}

function evidenceOf(
  server: Followed,
  inferred: { readonly cause: ServerOutage['ownCause']; readonly log: ServerLog | undefined },
  situation: Situation,
  previous: Judgement,
): LifecycleEvidence {
  const { kind, id, nodeId, outage, returnedAt, respondedAt } = server
  const own = ownLogOf(server, situation) ?? inferred.log
  // While the server responds, also read the lines from before its return. A proxy can close the port of a broker that
  // is still shutting down, so a return does not cancel a logged shutdown signal.
  const from = outage === undefined ? -Infinity : returnedAt
  const log =
    own === undefined ? noEvidence : evidenceSince(withoutNewLaunchErrors(own, server.launchedUntil), from, respondedAt)
  const dirErrors = own === undefined ? [] : dirErrorsSince(own, returnedAt)
  if (outage === undefined) {
    return {
      kind,
      id,
      nodeId,
      dirErrors,
      log,
      probe: isRunning(server, situation) ? 'responds' : 'unknown',
    }
  }
  const logAccess = accessTo(situation, own)
  return {
    kind,
    id,
    nodeId,
    dirErrors,
    log,
    probe: 'silent',
    outage,
    ownCause: ownCauseOf(server, log, situation) ?? inferred.cause,
    podReport: podReportOf(server, outage, situation),
    isLogReadable: logAccess !== 'unreadable',
    isPortClosed: isPortClosed(server.reason),
    lacksQuorum: lacksQuorum(server, situation),
    ...(kind === 'broker'
      ? {
          ...brokerEvidence(Number(id), outage, situation),
          stop: brokerStop({ id: Number(id), outage, log, logAccess, situation, previous }),
          isStopSettled: isStopSettled(Number(id), log, situation),
        }
      : { stop: outage.stop ?? voterStop(server, outage, situation) }),
  }
}

function isRunning({ kind, id, state }: Process, { view, history, judgement }: Situation): boolean {
  if (state === 'up' || kind !== 'broker') return state === 'up'
  return isRunningUnreachable(judgement.brokers.get(Number(id))) && !mayBeNextProcess(view, history, Number(id))
}

/** A container that began and ended within the outage is a start that failed. */
function podReportOf({ id }: Process, outage: ServerOutage, situation: Situation): UnresponsiveServer['podReport'] {
  const report = podReportsOf(situation, id, outage).at(-1)
  const isOfStart = (report?.startedAt ?? -Infinity) > wallOf(outage.since, situation.at)
  return report !== undefined && isOfStart ? { ...report, failedStartAt: report.at } : report
}
