/**
 * What the overview shows of each process: its state in a word, its roles, its share of the partitions, its disk, and
 * whether it may be stopped. A combined KRaft node is one process.
 */
import { judgeStop } from '../may-stop/may-stop.ts'
import { addressText } from '../../model/helpers/address.ts'
import { bytesText, capitalize, count, durationText, records } from '../../model/text/text.ts'
import { stopOf, type ServerName } from '../../model/records/turns.ts'
import type { State } from '../../engine/store.ts'
import type { Broker } from '../../engine/subjects/brokers/details.ts'
import type { ReplicaLag } from '../../engine/subjects/partitions/replica-lag.ts'
import { canaryWriteMs, diskFigures } from '../../engine/questions/servers/broker-figures.ts'
import {
  brokerCondition,
  quorumMembers,
  type BrokerCondition,
  type MemberCondition,
  type QuorumMember,
  type ServerLevel,
} from '../../engine/tracking/server-conditions.ts'
import { crashLoopOf } from '../../engine/questions/servers/unstable.ts'
import { controllerIdAt, kraftVoters } from '../../engine/questions/servers/controllers.ts'
import { brokerVersions } from '../../engine/questions/servers/versions.ts'
import { replicaLags } from '../../engine/questions/partitions/followers.ts'
import type { ServerStatus } from './server-status.ts'
import { brokerText, quorumStatuses } from './servers.ts'
import { answerText } from '../may-stop/stop-text.ts'
import { unstableServers } from '../../engine/tracking/faults/unstable.ts'
import { episodesClause } from '../incidents/episode-text.ts'

export type NodeLevel = ServerLevel

export interface NodeOverview {
  readonly kind: ServerStatus['kind']
  /** The node id, or `host:port` if the server is known only by its address. */
  readonly id: string
  /** `Broker 2`, `Controller 101`, or the address alone of a server without a known node id. */
  readonly name: string
  readonly address: string | undefined
  readonly rack: string | undefined
  readonly level: NodeLevel
  /** The server responds, to the exporter or else to the quorum's leader. */
  readonly answers: boolean
  /** One or two words, such as `up` or `catching up`. */
  readonly state: string
  /** Sentences that explain a level other than `ok`. */
  readonly details: readonly string[]
  readonly role: string | undefined
  readonly version?: string | undefined
  /** The offline partitions that get a leader when this broker is back. */
  readonly awaited: number
  /** The partitions that Kafka lists this broker as the leader of. */
  readonly leaders?: number | undefined
  /** How long the canary's last write through this broker took. */
  readonly writeMs?: number | undefined
  /** The canary's writes through this broker fail. The cause may be another broker. */
  readonly doWritesFail?: boolean | undefined
  readonly disk?: FullestLogDir | undefined
  /** Absent for a server that is not running, or that a provider runs. */
  readonly stop: StopOverview | undefined
}

/** The fullest log directory of a broker. */
export interface FullestLogDir {
  /** From 0 to 1. Brokers report the size of the volume from Kafka 3.3 on. */
  readonly usedShare: number | undefined
  readonly text: string
  readonly hasProblem: boolean
}

export interface StopOverview {
  readonly answer: 'yes' | 'no' | 'unknown'
  /** Why the answer is not yes. */
  readonly objection: string | undefined
}

/** Brokers in the order of their ids, then the ZooKeeper servers and the controllers that are not brokers. */
export function overviewNodes(state: State): readonly NodeOverview[] {
  const lags = replicaLags(state)
  const statuses = quorumStatuses(state)
  return [
    ...[...state.judgement.brokers].map(([id, broker]) => brokerNode(state, id, broker, lags.get(id))),
    ...quorumMembers(state).map((member) => memberNode(state, member, statuses)),
  ]
}

/** One broker of `overviewNodes`. undefined if the exporter does not know it. */
export function brokerOverview(state: State, id: number): NodeOverview | undefined {
  const broker = state.judgement.brokers.get(id)
  return broker && brokerNode(state, id, broker, replicaLags(state).get(id))
}

const stateWords: Readonly<Record<BrokerCondition['kind'] | MemberCondition['kind'], string>> = {
  up: 'up',
  unknown: 'unknown',
  maintenance: 'maintenance',
  starting: 'starting',
  down: 'down',
  no_answer: 'no answer',
  degraded: 'degraded',
  not_registered: 'not registered',
  fenced: 'fenced',
  disk: 'disk nearly full',
  out_of_sync: 'out of sync',
  catching_up: 'catching up',
  crash_loop: 'crash loop',
  unstable: 'unstable',
  no_new_connections: 'no new connections',
  not_in_quorum: 'not in quorum',
  not_serving: 'not serving',
  no_quorum: 'no quorum',
}

function brokerNode(state: State, id: number, broker: Broker, lag: ReplicaLag | undefined): NodeOverview {
  const { judgement } = state
  const { kind, level } = brokerCondition(state, id)
  const { word = stateWords[kind], detail } = explain(state, id, kind, lag)
  const awaited = judgement.awaited?.get(id) ?? 0
  const waiting = `${count(awaited, 'offline partition')} ${awaited === 1 ? 'waits' : 'wait'} for it`
  const shares = judgement.replication?.perBroker
  const answers = broker.state === 'up'
  return {
    kind: 'broker',
    id: String(id),
    name: `Broker ${id}`,
    address: broker.address && addressText(broker.address),
    rack: broker.rack,
    level,
    state: word,
    answers,
    details: [...(detail === undefined ? [] : [capitalize(detail)]), ...(awaited > 0 ? [waiting] : [])],
    role: roleOf(state, id),
    version: brokerVersions(state).get(id),
    awaited,
    leaders: shares && (shares.get(id)?.leaders ?? 0),
    writeMs: canaryWriteMs(state, id),
    doWritesFail: judgement.canary?.failing.has(id),
    disk: diskOf(state, id),
    stop: answers ? stopOverview(state, { kind: 'broker', id: String(id) }) : undefined,
  }
}

interface ConditionText {
  /** Replaces the usual word for the condition. */
  readonly word?: string
  readonly detail?: string
}

function explain(state: State, id: number, kind: BrokerCondition['kind'], lag: ReplicaLag | undefined): ConditionText {
  if (kind === 'up') return {}
  if (kind === 'crash_loop') return { detail: `Up, but has failed ${crashLoopOf(state, id)?.failures ?? 0} times` }
  const unstable = unstableServers(state).find((server) => server.kind === 'broker' && server.id === String(id))
  if (kind === 'unstable' && unstable !== undefined) return { detail: `Up, but ${episodesClause(state, unstable)}` }
  if (kind === 'not_in_quorum') return { detail: 'Its controller does not follow the quorum leader' }
  if (kind === 'out_of_sync' || kind === 'catching_up') return { detail: outOfSyncText(state, id, lag) }
  const problem = kind === 'disk' ? state.judgement.disks.find(({ broker }) => broker === id) : undefined
  // Leave the state out of the detail, because the tile already shows the word `down`.
  if (problem === undefined) return { detail: brokerText(state, id, { omitsState: kind !== 'maintenance' }) }
  if (problem.state === 'filling')
    return { ...(problem.isNearlyFull !== true && { word: 'disk filling up' }), detail: problem.path }
  return { word: `disk ${problem.state}`, detail: `Log directory ${problem.path} is offline` }
}

function outOfSyncText({ judgement }: State, id: number, lag: ReplicaLag | undefined): string {
  return [
    `${count(judgement.outOfSync?.get(id)?.dropped ?? 0, 'replica')} out of sync`,
    ...(lag === undefined ? [] : [`${records(lag.records)} behind`]),
    ...(lag?.seconds === undefined ? [] : [`about ${durationText(Math.ceil(lag.seconds))} to go`]),
  ].join(', ')
}

function roleOf(state: State, id: number): string | undefined {
  const { controller } = state.judgement
  if (controller?.id === id && controller.up === true) return 'active controller'
  return kraftVoters(state)?.some((voter) => voter.id === id) === true ? 'controller' : undefined
}

function diskOf(state: State, id: number): FullestLogDir | undefined {
  const { usedShare, bytes, isLastReport } = diskFigures(state, id)
  const hasProblem = state.judgement.disks.some(({ broker }) => broker === id)
  if (usedShare !== undefined)
    return { usedShare, text: `${isLastReport ? 'disk was' : 'disk'} ${Math.floor(usedShare * 100)} %`, hasProblem }
  return bytes === undefined ? undefined : { usedShare, text: `${bytesText(bytes)} of data`, hasProblem }
}

function stopOverview(state: State, server: ServerName): StopOverview | undefined {
  if (state.judgement.service.isManaged) return undefined
  const verdict = judgeStop(state, stopOf([server]))
  return { answer: verdict.answer, objection: verdict.answer === 'yes' ? undefined : answerText(state, verdict) }
}

function memberNode(state: State, member: QuorumMember, statuses: readonly ServerStatus[]): NodeOverview {
  const { kind, id, address, condition, isUp, role, isNamed } = member
  const status = isUp ? undefined : statuses.find((server) => server.kind === kind && server.address === address)
  const nodeId = kind === 'controller' ? (address === undefined ? id : controllerIdAt(state, address)) : undefined
  const hasNotableRole = role === 'leader' || role === 'observer' || role === 'standalone'
  return {
    kind,
    id,
    name: nodeId === undefined ? (address ?? id) : `Controller ${nodeId}`,
    address,
    rack: undefined,
    level: condition.level,
    state: stateWords[condition.kind],
    answers: isUp,
    details: status === undefined ? [] : [capitalize(status.text)],
    awaited: 0,
    role: condition.level === 'ok' && hasNotableRole ? role : undefined,
    stop: isUp && isNamed ? stopOverview(state, { kind, id }) : undefined,
  }
}
