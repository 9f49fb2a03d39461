/**
 * The one verdict on a server that does not respond to the exporter: what the other servers have seen of it.
 *
 * | verdict        | a broker                                | a ZooKeeper server or a controller              |
 * | -------------- | --------------------------------------- | ----------------------------------------------- |
 * | `confirmed`    | has lost its session, or logged an exit | is missed by the quorum's leader                |
 * | `contradicted` | keeps its session, or keeps replicating | is counted by the leader, or see `runningUnreachableVoters` |
 * | `unwitnessed`  | neither, so far                         | neither, as with ZooKeeper's default whitelist  |
 */
import { mayBeNextProcess } from '../../subjects/brokers/running-unreachable.ts'
import { downReasonOf, probeFailureIfRunning } from '../../subjects/brokers/brokers.ts'
import { serversOf, type Server } from '../../subjects/quorum/metadata-mode.ts'
import type { Situation } from '../../situation.ts'
import { controllerIdAt } from './controllers.ts'
import { outageOf } from './exits.ts'

export type ReachabilityVerdict = 'confirmed' | 'contradicted' | 'unwitnessed'

/** A leader still counts a lost follower for a while: with ZooKeeper for `syncLimit` ticks, which is 4 to 15 s. */
const leaderNoticesWithinMs = 15_000

/** `id` is a broker's id, or the `host:port` of another server. undefined if the server's probes do not fail. */
export function reachabilityVerdictOf(
  situation: Situation,
  { kind, id }: Pick<Server, 'kind' | 'id'>,
): ReachabilityVerdict | undefined {
  if (kind === 'broker') return ofBroker(situation, Number(id))
  const servers = serversOf(situation.view, kind === 'zookeeper' ? kind : 'kraft')
  if (servers.find((server) => server.id === id)?.state !== 'down') return undefined
  return kind === 'zookeeper' ? ofZookeeper(situation, id) : ofController(situation, id)
}

export function isContradicted(situation: Situation, server: Pick<Server, 'kind' | 'id'>): boolean {
  return reachabilityVerdictOf(situation, server) === 'contradicted'
}

/** The other ZooKeeper servers do not miss this one, although it may be too early for `contradicted`. */
export function isStillInEnsemble({ judgement }: Situation, address: string): boolean {
  return judgement.quorums.get('zookeeper')?.runningUnreachable?.includes(address) === true
}

function ofBroker({ judgement, view, history }: Situation, id: number): ReachabilityVerdict | undefined {
  const broker = judgement.brokers.get(id)
  if (broker === undefined || (broker.state !== 'down' && probeFailureIfRunning(broker) === undefined)) return undefined
  if (broker.presence === 'down') return 'confirmed'
  // Heartbeats go on while the request handlers are deadlocked.
  const mayHang = downReasonOf(judgement, id) === 'hung'
  const isReplaced = broker.state === 'unknown' && mayBeNextProcess(view, history, id)
  return broker.presence === 'running' && !mayHang && !isReplaced ? 'contradicted' : 'unwitnessed'
}

function ofZookeeper(situation: Situation, address: string): ReachabilityVerdict {
  const { judgement, history } = situation
  const { available, isCountedByProbes } = judgement.quorums.get('zookeeper') ?? {}
  if (isStillInEnsemble(situation, address))
    return isCountedByProbes === false ? ifCounted(situation, 'zookeeper', address) : 'contradicted'
  const isVoter = history.quorums.zookeeper?.voters.nonVoters.has(address) === false
  return isVoter && available === true && isCountedByProbes === false ? 'confirmed' : 'unwitnessed'
}

function ofController(situation: Situation, address: string): ReachabilityVerdict {
  const { available, isCountedByProbes, isUnconfirmed, absent = [] } = situation.judgement.quorums.get('kraft') ?? {}
  const id = controllerIdAt(situation, address)
  // A combined node is one process. Its voter counts as absent as soon as the exporter finds the broker's port closed.
  const ofProcess = id === undefined ? undefined : ofBroker(situation, id)
  if (ofProcess !== undefined) return ofProcess
  if (available !== true || isCountedByProbes === true || isUnconfirmed === true) return 'unwitnessed'
  if (id === undefined && absent.length > 0) return 'unwitnessed'
  return absent.includes(String(id)) ? 'confirmed' : ifCounted(situation, 'controller', address)
}

/** For a voter that its leader counts. One that was seen to exit or to start votes before its port responds. */
function ifCounted(situation: Situation, kind: Server['kind'], address: string): ReachabilityVerdict {
  const { since = -Infinity, attempt, cause } = outageOf(situation, kind, address) ?? {}
  const isTooEarly = situation.at.mono - since < leaderNoticesWithinMs
  return isTooEarly || attempt !== undefined || cause !== undefined ? 'unwitnessed' : 'contradicted'
}
