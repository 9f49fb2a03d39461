/**
 * Relates the exits and failed starts in the followed logs and pods to the servers that are down. A log may lack its server's id,
 * and the exporter may not know the id of a ZooKeeper server, so ids can also be matched by elimination.
 */
import { isPodCause } from '../../../model/facts/pod-state.ts'
import { groupBy } from '../../../model/helpers/group-by.ts'
import { memoize } from '../../../model/helpers/memoize.ts'
import type { LostMember } from '../../records/failovers.ts'
import type { Situation } from '../../situation.ts'
import {
  exitEvidenceOf,
  lastErrorIn,
  loggedExit,
  type BrokerExit,
  type ServerEvidence,
} from '../../subjects/brokers/exit-causes.ts'
import type { Server } from '../../subjects/quorum/metadata-mode.ts'
import { betterCause, podReportsOf } from './pod-causes.ts'
import { allProcesses, candidatesFor, lossesOf, lostAtOf, type Process } from './processes.ts'

export interface LoggedExit {
  readonly exit: BrokerExit
  /** The server that exited is one of these. */
  readonly servers: readonly Process[]
  /** Each of them has logged this cause. */
  readonly isOfAll: boolean
}

export const loggedExits = memoize((situation: Situation) => exitsAfter(lossesOf(situation), situation))

function exitsAfter(losses: readonly LostMember[], situation: Situation): readonly LoggedExit[] {
  if (situation.history.logs === undefined) return []
  const inLogs = exitsInLogs(losses, situation)
  const inPods = allProcesses(situation).flatMap((server) => {
    const reported = server.state === 'down' ? podReportsOf(situation, server.id, losses).at(-1) : undefined
    const exit = reported && betterCause(reported, ownExit(inLogs, situation, server))
    return exit === undefined ? [] : [{ exit, servers: [server], isOfAll: true }]
  })
  const explained = new Set(inPods.flatMap(({ servers }) => servers.map(({ id }) => id)))
  return [...inPods, ...inLogs.filter(({ servers }) => !servers.every(({ id }) => explained.has(id)))]
}

function ownExit(
  exits: readonly LoggedExit[],
  { judgement }: Situation,
  { kind, id }: Pick<Server, 'kind' | 'id'>,
): BrokerExit | undefined {
  const own = exits.find(
    ({ servers, isOfAll }) => isOfAll && servers.some((each) => each.kind === kind && each.id === id),
  )
  const judged = kind === 'broker' ? judgement.exitCauses.get(Number(id)) : undefined
  return own !== undefined && isPodCause(own.exit.cause) ? own.exit : (judged ?? own?.exit)
}

function exitsInLogs(losses: readonly LostMember[], situation: Situation): readonly LoggedExit[] {
  const logs = exitEvidenceOf(situation.history.logs?.newest ?? [])
  const found = logs.flatMap((log) => {
    const exit = lastErrorIn(log.evidence)
    if (exit === undefined) return []
    const servers = possibleWriters(situation, log, logs).filter((server) => {
      const ranOnMs = lostAtOf(losses, server.id) - (exit.failedStartAt ?? exit.at)
      return server.state === 'down' && loggedExit(log.evidence, server.reason, ranOnMs) !== undefined
    })
    return servers.length === 0 ? [] : [{ exit, servers, id: log.id }]
  })
  const alike = groupBy(found, ({ exit, servers }) =>
    [exit.cause, exit.detail, ...servers.map(({ id }) => id)].join(' '),
  )
  return [...alike.values()].flatMap((group) => {
    const writers = new Set(group.flatMap(({ id }) => id ?? [])).size
    return group
      .slice(-1)
      .map(({ exit, servers }) => ({ exit, servers, isOfAll: Math.max(1, writers) >= servers.length }))
  })
}

/** undefined unless a log is known to be this server's. `loss` is for the failovers, which their situation lacks. */
export function exitOfServer(
  situation: Situation,
  kind: Server['kind'],
  id: string,
  loss?: LostMember,
): BrokerExit | undefined {
  return ownExit(loss === undefined ? loggedExits(situation) : exitsAfter([loss], situation), situation, { kind, id })
}

export function exitOfBroker(situation: Situation, id: number, loss?: LostMember): BrokerExit | undefined {
  return exitOfServer(situation, 'broker', String(id), loss)
}

function possibleWriters(
  situation: Situation,
  log: ServerEvidence,
  logs: readonly ServerEvidence[],
): readonly Process[] {
  const all = candidatesFor(situation, log.isZookeeper, log.evidence.host)
  const named = all.filter(({ nodeId }) => nodeId !== undefined && nodeId === log.id)
  // The judgement has already decided on a log that names its broker.
  if (named.length > 0) return named.filter(({ kind }) => kind !== 'broker')
  const hasOwnLog = (nodeId: number): boolean =>
    logs.some(({ id, isZookeeper }) => id === nodeId && isZookeeper === log.isZookeeper)
  if (all.length === 1 && log.id === undefined && log.evidence.host !== undefined) return all
  return all.filter(({ nodeId }) => nodeId === undefined || (log.id === undefined && !hasOwnLog(nodeId)))
}
