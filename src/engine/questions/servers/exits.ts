/**
 * Relates the exits and failed starts in the followed logs to the servers that are down. A log may lack its server's id,
 * and the exporter may not know the id of a ZooKeeper server, so ids can also be matched by elimination.
 */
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
import { candidatesFor, lossesOf, type Process } from './processes.ts'

export interface LoggedExit {
  readonly exit: BrokerExit
  /** The server that exited is one of these. */
  readonly servers: readonly Process[]
  /** Each of them has logged this cause. */
  readonly isOfAll: boolean
}

export const loggedExits = memoize((situation: Situation) => exitsAfter(lossesOf(situation), situation))

function exitsAfter(losses: readonly LostMember[], situation: Situation): readonly LoggedExit[] {
  const logs = exitEvidenceOf(situation.history.logs?.newest ?? [])
  const found = logs.flatMap((log) => {
    const exit = lastErrorIn(log.evidence)
    if (exit === undefined) return []
    const servers = possibleWriters(situation, log, logs).filter((server) => {
      const ranOnMs = lostAtOf(losses, server) - (exit.failedStartAt ?? exit.at)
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
  const isOwn = ({ servers, isOfAll }: LoggedExit): boolean =>
    isOfAll && servers.some((each) => each.kind === kind && each.id === id)
  return (loss === undefined ? loggedExits(situation) : exitsAfter([loss], situation)).find(isOwn)?.exit
}

export function exitOfBroker(situation: Situation, id: number, loss?: LostMember): BrokerExit | undefined {
  return situation.judgement.exitCauses.get(id) ?? exitOfServer(situation, 'broker', String(id), loss)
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

/** When the server last went down, in Unix ms. -Infinity if the exporter did not see that. */
function lostAtOf(losses: readonly LostMember[], { kind, id }: Process): number {
  const own = losses.filter((loss) => loss.kind === kind && loss.id === id && !loss.isFoundLost)
  return Math.max(...own.map(({ lostAt }) => lostAt))
}
