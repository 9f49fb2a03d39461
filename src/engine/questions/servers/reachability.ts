/**
 * The `Presence` of any server that does not respond to the exporter: what the other servers show of it at this moment.
 * It is evidence for the verdict on a failure, which tracking/failovers/confirmation.ts follows over time.
 *
 * | presence  | a broker or a combined node             | a ZooKeeper server or a controller                 |
 * | --------- | --------------------------------------- | -------------------------------------------------- |
 * | `down`    | has lost its session, or logged an exit | is missed by the quorum's leader                   |
 * | `running` | keeps its session, or keeps replicating | is not missed (see `runningUnreachableVoters`)     |
 * | `unknown` | neither, so far                         | neither, as with ZooKeeper's default whitelist     |
 */
import { mayBeNextProcess } from '../../subjects/brokers/running-unreachable.ts'
import { downReasonOf, probeFailureIfRunning } from '../../subjects/brokers/brokers.ts'
import type { Presence } from '../../subjects/brokers/presence.ts'
import { serversOf, type Server } from '../../subjects/quorum/metadata-mode.ts'
import type { Situation } from '../../situation.ts'
import { presenceOf } from '../brokers/presence.ts'
import { controllerIdAt } from './controllers.ts'
import { outageOf } from './exits.ts'

/** `id` is a broker's id, or the `host:port` of another server. */
type NamedServer = Pick<Server, 'kind' | 'id'>

/** A leader notices a failed follower within this time. With ZooKeeper it takes `syncLimit` ticks, which is 4 to 15 s. */
const leaderNoticesWithinMs = 15_000

/** undefined if the server's probes do not fail. */
export function serverPresenceOf(situation: Situation, server: NamedServer): Presence | undefined {
  if (!failsProbes(situation, server)) return undefined
  const broker = unresponsiveBrokerOf(situation, server)
  if (broker !== undefined) return presenceOf(situation, broker)
  return server.kind === 'zookeeper' ? ofZookeeper(situation, server.id) : ofController(situation, server.id)
}

/** Whether the other servers show that an unresponsive server works, so that only the exporter cannot reach it. */
export function isContradicted(situation: Situation, server: NamedServer): boolean {
  if (serverPresenceOf(situation, server) !== 'running') return false
  const { judgement, view, history } = situation
  const broker = unresponsiveBrokerOf(situation, server)
  if (broker === undefined) return true
  // A live session does not disprove a hang, because heartbeats go on while the request handlers are deadlocked.
  const mayHang = downReasonOf(judgement, broker) === 'hung'
  const isReplaced = judgement.brokers.get(broker)?.state === 'unknown' && mayBeNextProcess(view, history, broker)
  return !mayHang && !isReplaced
}

/** Whether the other ZooKeeper servers do not miss this server. It may be too early to conclude that it is `running`. */
export function isStillInEnsemble({ judgement }: Situation, address: string): boolean {
  return judgement.quorums.get('zookeeper')?.runningUnreachable?.includes(address) === true
}

function failsProbes({ judgement, view }: Situation, { kind, id }: NamedServer): boolean {
  if (kind === 'broker') {
    const broker = judgement.brokers.get(Number(id))
    return broker?.state === 'down' || probeFailureIfRunning(broker) !== undefined
  }
  return serversOf(view, kind === 'zookeeper' ? kind : 'kraft').find((server) => server.id === id)?.state === 'down'
}

/**
 * The id of the broker in this server's process, if that broker's probes fail. A combined node is judged by its broker,
 * because its voter counts as absent as soon as the exporter finds the broker's port closed, which confirms nothing.
 */
function unresponsiveBrokerOf(situation: Situation, { kind, id }: NamedServer): number | undefined {
  if (kind === 'zookeeper') return undefined
  const nodeId = kind === 'broker' ? Number(id) : controllerIdAt(situation, id)
  return nodeId !== undefined && failsProbes(situation, { kind: 'broker', id: String(nodeId) }) ? nodeId : undefined
}

function ofZookeeper(situation: Situation, address: string): Presence {
  const { judgement, history } = situation
  const { available, isCountedByProbes } = judgement.quorums.get('zookeeper') ?? {}
  if (isStillInEnsemble(situation, address))
    return isCountedByProbes === false ? ifCounted(situation, 'zookeeper', address) : 'running'
  const isVoter = history.quorums.zookeeper?.voters.nonVoters.has(address) === false
  return isVoter && available === true && isCountedByProbes === false ? 'down' : 'unknown'
}

function ofController(situation: Situation, address: string): Presence {
  const { available, isCountedByProbes, isUnconfirmed, absent = [] } = situation.judgement.quorums.get('kraft') ?? {}
  if (available !== true || isCountedByProbes === true || isUnconfirmed === true) return 'unknown'
  const id = controllerIdAt(situation, address)
  if (id === undefined && absent.length > 0) return 'unknown'
  return absent.includes(String(id)) ? 'down' : ifCounted(situation, 'controller', address)
}

/**
 * The presence of a voter that its leader still counts. The count proves nothing until the leader has had time to
 * notice a failure. The count also proves nothing after an exit or during a start, because a new process votes before
 * its port responds.
 */
function ifCounted(situation: Situation, kind: Server['kind'], address: string): Presence {
  const { since = -Infinity, attempt, cause } = outageOf(situation, kind, address) ?? {}
  const isTooEarly = situation.at.mono - since < leaderNoticesWithinMs
  return isTooEarly || attempt !== undefined || cause !== undefined ? 'unknown' : 'running'
}
