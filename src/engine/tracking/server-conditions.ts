/**
 * Gives each process of the cluster its one most important condition. A combined KRaft node is one process, and is judged
 * as a broker.
 */
import { isImpaired, type Broker } from '../subjects/brokers/details.ts'
import { serversInMaintenance } from './turn-phases.ts'
import type { Situation, Watched } from '../situation.ts'
import { isCombinedController, kraftVoters } from '../questions/servers/controllers.ts'
import { serverNames } from '../questions/servers/names.ts'
import {
  isOutsideQuorum,
  quorumServers,
  type QuorumRole,
  type QuorumServer,
} from '../questions/servers/quorum-servers.ts'
import { isContradicted } from '../questions/servers/reachability.ts'
import { lifecycleOf } from '../questions/servers/exits.ts'
import type { ServerLifecycle } from '../subjects/server-lifecycle/lifecycle.ts'
import { crashLoopOf, episodesOf } from '../questions/servers/unstable.ts'

export type ServerLevel = 'critical' | 'warning' | 'unknown' | 'maintenance' | 'ok'

type SharedKind = 'unknown' | 'maintenance' | 'down' | 'no_answer' | 'not_in_quorum' | 'unstable' | 'up'

export interface BrokerCondition {
  readonly kind:
    | SharedKind
    | 'starting'
    | 'degraded'
    | 'no_new_connections'
    | 'not_registered'
    | 'fenced'
    | 'disk'
    | 'out_of_sync'
    | 'catching_up'
    | 'crash_loop'
  readonly level: ServerLevel
}

export interface MemberCondition {
  readonly kind: SharedKind | 'starting' | 'not_serving' | 'no_quorum'
  readonly level: ServerLevel
}

const up = { kind: 'up', level: 'ok' } as const
const unknown = { kind: 'unknown', level: 'unknown' } as const
const maintenance = { kind: 'maintenance', level: 'maintenance' } as const

export function brokerCondition(situation: Watched, id: number): BrokerCondition {
  const { judgement } = situation
  const broker = judgement.brokers.get(id)
  if (broker === undefined || broker.state === 'unknown') return unknown
  const isPlanned = serversInMaintenance(situation).brokers.has(id)
  if (broker.state === 'down')
    return isPlanned ? maintenance : unresponsiveCondition(broker, lifecycleOf(situation, 'broker', id)?.state)
  if (broker.degraded) return { kind: 'degraded', level: isImpaired(broker.degraded) ? 'critical' : 'warning' }
  if (judgement.registrations.lost.includes(id)) return { kind: 'not_registered', level: 'critical' }
  if (broker.newConnectionFailure !== undefined) return { kind: 'no_new_connections', level: 'warning' }
  if (broker.isFenced) return { kind: 'fenced', level: 'warning' }
  const disk = judgement.disks.find((problem) => problem.broker === id)
  if (disk !== undefined)
    return { kind: 'disk', level: disk.state === 'filling' && disk.forecast?.pages !== true ? 'warning' : 'critical' }
  if ((judgement.outOfSync?.get(id)?.dropped ?? 0) > 0) {
    const isCatchingUp = judgement.degradation?.catchUp.get(id) === 'shrinking'
    return { kind: isCatchingUp ? 'catching_up' : 'out_of_sync', level: isPlanned ? 'maintenance' : 'warning' }
  }
  const isAbsentVoter = judgement.quorums.get('kraft')?.absent.includes(String(id)) === true
  if (isAbsentVoter) return { kind: 'not_in_quorum', level: 'warning' }
  if (crashLoopOf(situation, id) !== undefined) return { kind: 'crash_loop', level: 'warning' }
  return upCondition(situation, { kind: 'broker', id: String(id) })
}

function upCondition(situation: Situation, server: Pick<ServerLifecycle, 'kind' | 'id'>) {
  return episodesOf(situation, server).instability === undefined
    ? up
    : ({ kind: 'unstable', level: 'warning' } as const)
}

/** "Down" needs Kafka's agreement, because a load balancer in front of a live broker can refuse connections too. */
function unresponsiveCondition({ presence }: Broker, state: ServerLifecycle['state'] | undefined): BrokerCondition {
  if (state === 'starting') return { kind: 'starting', level: 'warning' }
  return { kind: presence === 'down' || state === 'cannot_start' ? 'down' : 'no_answer', level: 'critical' }
}

/** A ZooKeeper server, or a controller that is not a broker. */
export interface QuorumMember {
  readonly kind: 'zookeeper' | 'controller'
  /** The node id of a controller. `host:port` if the server is known only by its address. */
  readonly id: string
  /** undefined if the exporter does not query the server. */
  readonly address: string | undefined
  readonly condition: MemberCondition
  /** The server serves, according to the exporter's probe or else to the quorum's leader. */
  readonly isUp: boolean
  readonly role: QuorumRole | undefined
  /** Whether may-stop knows the server by `id`. */
  readonly isNamed: boolean
}

/** The ZooKeeper servers, then the separate controllers. */
export function quorumMembers(situation: Situation): readonly QuorumMember[] {
  const zookeepers = quorumServers(situation, 'zookeeper').map((server) => probedMember(situation, server, server.id))
  const probed = quorumServers(situation, 'kraft')
  if (probed.length === 0) return [...zookeepers, ...unprobedControllers(situation)]
  const names = serverNames(situation).filter(({ kind }) => kind === 'controller')
  const controllers = probed
    .filter((server) => !isCombinedController(situation, server.id))
    .map((server) => {
      const name = names.find(({ id, address }) => id === server.id || address === server.id)
      return probedMember(situation, server, name?.id)
    })
  return [...zookeepers, ...controllers]
}

function probedMember(situation: Situation, server: QuorumServer, name: string | undefined): QuorumMember {
  const id = name ?? server.id
  return {
    kind: server.kind === 'zookeeper' ? 'zookeeper' : 'controller',
    id,
    address: server.id,
    condition: probedCondition(situation, server, id),
    isUp: server.state === 'up',
    role: server.role,
    isNamed: name !== undefined,
  }
}

function probedCondition(situation: Situation, server: QuorumServer, id: string): MemberCondition {
  const { judgement } = situation
  const isZookeeper = server.kind === 'zookeeper'
  if (server.state === 'up') {
    const quorum = judgement.quorums.get(isZookeeper ? 'zookeeper' : 'kraft')
    if (quorum?.available === false) return { kind: 'no_quorum', level: 'warning' }
    return quorum?.absent.includes(id) === true
      ? { kind: 'not_in_quorum', level: 'warning' }
      : upCondition(situation, server)
  }
  if (server.state === 'unknown' && !isOutsideQuorum(server)) return unknown
  if (serversInMaintenance(situation)[isZookeeper ? 'zookeepers' : 'controllers'].has(id)) return maintenance
  if (server.state === 'unknown') return { kind: 'not_serving', level: 'warning' }
  if (lifecycleOf(situation, server.kind, server.id)?.state === 'starting')
    return { kind: 'starting', level: 'warning' }
  if (isContradicted(situation, server)) return { kind: 'no_answer', level: 'unknown' }
  return { kind: server.reason === 'refused' ? 'down' : 'no_answer', level: 'critical' }
}

/** Without --kafka.controller, all that is known of a separate controller is what the quorum's leader reports. */
function unprobedControllers(situation: Situation): readonly QuorumMember[] {
  const quorum = situation.judgement.quorums.get('kraft')
  const isKnown = quorum?.available === true && quorum.servingVoters !== undefined
  const planned = serversInMaintenance(situation).controllers
  const separate = (kraftVoters(situation) ?? []).flatMap(({ id, isCombined }) => (isCombined ? [] : [String(id)]))
  return separate.map((id) => {
    const isAbsent = quorum?.absent.includes(id) === true
    const absent: MemberCondition = planned.has(id) ? maintenance : { kind: 'not_in_quorum', level: 'critical' }
    const present = isKnown ? upCondition(situation, { kind: 'controller', id }) : unknown
    return {
      kind: 'controller',
      id,
      address: undefined,
      condition: isAbsent ? absent : present,
      isUp: isKnown && !isAbsent,
      role: isKnown && quorum.leader === id ? 'leader' : undefined,
      isNamed: true,
    }
  })
}
