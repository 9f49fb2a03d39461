/**
 * The "Nodes" section of the status: each broker, ZooKeeper server and controller with its state in words, grouped by
 * host.
 */
import { podOfServer } from '../../engine/questions/servers/pod-causes.ts'
import { podClause } from '../advice/pod-text.ts'
import { addressText } from '../../model/helpers/address.ts'
import { isLocalLimit, type Failure, type FailureReason } from '../../model/helpers/result.ts'
import { isThrottled } from '../../model/facts/throttling.ts'
import { asProbed, downReasonOf } from '../../engine/subjects/brokers/brokers.ts'
import type { State } from '../../engine/store.ts'
import { sessionAliveText } from '../advice/failover-text.ts'
import { serversInMaintenance } from '../../engine/tracking/turn-phases.ts'
import { seemsAvailable } from '../../engine/subjects/quorum/quorum.ts'
import { brokerFailure, isClosedInHandshake } from '../../engine/situation.ts'
import type { SessionState } from '../../engine/subjects/brokers/session-state.ts'
import { controllerIdAt, isSingleNode } from '../../engine/questions/servers/controllers.ts'
import { currentAttempt, lifecycleOf } from '../../engine/questions/servers/exits.ts'
import { isOutsideQuorum, quorumServers, type QuorumRole } from '../../engine/questions/servers/quorum-servers.ts'
import { symptoms } from '../advice/replication-clauses.ts'
import { failureClause } from '../advice/lifecycle-text.ts'
import { processesOf } from './process-roles.ts'
import { slowStartMs } from '../../engine/subjects/server-lifecycle/attempt.ts'
import type { ServerStatus } from './server-status.ts'

/**
 * The servers on one host. A server is shown as a node of its own if its host is unknown, or if that host runs several
 * servers of the same kind. The two roles of a combined KRaft node always share a node.
 */
export interface NodeStatus {
  readonly name: string
  readonly servers: readonly ServerStatus[]
}

const maxNodes = 12

/** Every server. A combined node appears twice: as a broker and as a controller. */
function serversOf(state: State): readonly ServerStatus[] {
  return [...brokerServers(state), ...quorumStatuses(state)]
}

export function quorumStatuses(state: State): readonly ServerStatus[] {
  return [...zookeeperServers(state), ...controllerServers(state)]
}

/** The nodes to show. If there are too many, nodes with a problem come first and `more` counts those left out. */
export function nodesOf(state: State): { readonly nodes: readonly NodeStatus[]; readonly more: number } {
  const processes = processesOf(serversOf(state))
  const hostOf = ({ address = '' }: ServerStatus): string => address.slice(0, address.lastIndexOf(':'))
  const hostAndKinds = processes.map(([server]) => `${hostOf(server)} ${server.kind}`)
  const crowdedHosts = new Set(
    processes.filter((_, i) => hostAndKinds.indexOf(hostAndKinds[i] ?? '') !== i).map(([server]) => hostOf(server)),
  )
  const nodes = new Map<string, ServerStatus[]>()
  for (const roles of processes) {
    const [server] = roles
    const host = hostOf(server)
    const name = host === '' || crowdedHosts.has(host) ? server.name : host
    nodes.set(name, [...(nodes.get(name) ?? []), ...roles])
  }
  const all = [...nodes].map(([name, onNode]): NodeStatus => ({ name, servers: onNode }))
  if (all.length <= maxNodes) return { nodes: all, more: 0 }
  const isHealthy = (node: NodeStatus): boolean => node.servers.every((server) => server.state === 'up')
  const worstFirst = [...all.filter((node) => !isHealthy(node)), ...all.filter(isHealthy)]
  return { nodes: worstFirst.slice(0, maxNodes), more: all.length - maxNodes }
}

const reasons: Readonly<Record<FailureReason, string>> = {
  refused: 'down (connection refused)',
  closed: 'closes every connection',
  timeout: 'unreachable',
  no_route: 'unreachable',
  hung: 'hangs: it accepts connections but does not answer',
  tls: 'TLS fails',
  auth: 'authentication failed',
  protocol: 'answers with an error',
}

/** Failure reasons whose detail message is worth showing. */
const reasonsWithDetail: readonly FailureReason[] = ['no_route', 'tls', 'auth', 'protocol']

export function failureText(failure: Failure): string {
  const { reason, detail } = failure
  if (isThrottled(failure) || isLocalLimit(failure) || failure.sign === 'own_certificate') return detail
  if (isClosedInHandshake(failure)) return `${reasons.closed} during the TLS handshake`
  // Word EHOSTUNREACH like a timeout, because the probes of a host that is down alternate between the two.
  if (reason === 'no_route' && detail.includes('EHOSTUNREACH')) return reasons.timeout
  const what = failure.isExporterSide === true ? 'no credentials could be obtained' : reasons[reason]
  return reasonsWithDetail.includes(reason) && detail !== '' ? `${what} (${withoutOpensslNoise(detail)})` : what
}

/**
 * Extracts the reason from an OpenSSL error, dropping the source location and the misleading protocol name (`sslv3`).
 */
function withoutOpensslNoise(detail: string): string {
  const reason = /:SSL routines:[^:]*:([^:]+)/.exec(detail)?.[1] ?? detail
  return reason.replace(/^(?:(?:ssl|tls)v\d+|ssl\/tls) alert /, 'the server answers: ')
}

function brokerServers(state: State): readonly ServerStatus[] {
  return [...state.judgement.brokers].map(([id, broker]): ServerStatus => {
    const address = broker.address && addressText(broker.address)
    const degraded = broker.degraded?.reason
    // Like kafka_ha_broker_up, `state` says whether the broker responds to this exporter.
    const probed = asProbed(broker)
    const base = { kind: 'broker', name: `broker ${id}`, id, address, state: probed.state, degraded } as const
    const text = brokerText(state, id)
    if (probed.state !== 'down') return { ...base, text }
    return {
      ...base,
      reason: probed.reason ?? 'no address known',
      text,
      givenUpInSeconds: broker.session.expiresInSeconds,
      refusedForSeconds: broker.session.startBlockedSeconds,
    }
  })
}

/** With `omitsState`, `down (connection refused)` becomes `connection refused`. */
export function brokerText(state: State, id: number, { omitsState = false } = {}): string {
  const { brokers, registrations, controller, mode } = state.judgement
  const broker = brokers.get(id)
  if (broker === undefined || broker.state === 'unknown') {
    const failure = brokerFailure(state, id)
    if (failure?.reason === 'hung') return 'takes no new connections'
    if (failure !== undefined && !reasonsWithDetail.includes(failure.reason))
      return `is running, but the exporter cannot connect (${failure.reason})`
    return failure ? failureText(failure) : 'not known whether it answers'
  }
  if (broker.state === 'up') {
    return [
      'answers',
      ...(broker.newConnectionFailure === undefined ? [] : ['but new connections fail']),
      ...(broker.degraded === undefined ? [] : [`but ${symptoms[broker.degraded.reason]}`]),
      ...(registrations.lost.includes(id) ? ['but is no longer registered'] : []),
      ...(controller?.id === id && controller.up === true ? ['is the controller'] : []),
      ...(broker.isFenced ? ['is fenced: it leads nothing until it has caught up'] : []),
    ].join(', ')
  }
  const planned = serversInMaintenance(state).brokers.has(id) ? 'in maintenance, ' : ''
  const { session } = broker
  const lifecycle = lifecycleOf(state, 'broker', id)
  if (lifecycle?.state === 'starting') return `${planned}${startText(state, 'broker', id, session)}`
  if (lifecycle?.state === 'stopping')
    return `${planned}is shutting down: ${mode === 'kraft' ? 'only its controller still runs' : 'it is still registered'}`
  return `${planned}${[downReasonText(state, id, omitsState), ...sessionTexts(session, state)].join('. ')}`
}

function exitText(state: State, kind: ServerStatus['kind'], id: string): string | undefined {
  const clause = failureClause(state, { kind, id })
  const pod = podOfServer(state, id)
  const where = pod === undefined ? '' : ` (${podClause(pod)})`
  return (
    clause && `${clause}${where}${currentAttempt(state, kind, id) === undefined ? '' : '. Another start has begun'}`
  )
}

function backOffText(state: State, id: string): string {
  const pod = podOfServer(state, id)
  return pod?.isBackingOff === true ? `; ${podClause(pod)}` : ''
}

function quorumFailureText(state: State, kind: ServerStatus['kind'], address: string, failure: Failure): string {
  if (lifecycleOf(state, kind, address)?.state === 'starting') return startText(state, kind, address)
  return exitText(state, kind, address) ?? `${failureText(failure)}${backOffText(state, address)}`
}

function downReasonText(state: State, id: number, omitsState: boolean): string {
  return (
    exitText(state, 'broker', String(id)) ?? `${symptomText(state, id, omitsState)}${backOffText(state, String(id))}`
  )
}

function symptomText(state: State, id: number, omitsState: boolean): string {
  const { brokers, mode, quorums } = state.judgement
  const withState = (word: string, cause: string): string => (omitsState ? cause : `${word} (${cause})`)
  const reason = downReasonOf(state.judgement, id)
  if (reason === undefined) return withState('down', 'address not known')
  if (reason !== 'refused') return failureText(brokerFailure(state, id) ?? { reason, detail: '' })
  // In KRaft mode, a starting broker accepts no connections until it has registered with the quorum.
  if (mode === 'kraft' && seemsAvailable(quorums.get('kraft')) !== true && !isSingleNode(state))
    return 'is not listening: it is down, or waiting for the controller quorum'
  // A refused connection alone does not prove that the broker is down: a load balancer can refuse it, too.
  return withState(brokers.get(id)?.presence === 'down' ? 'down' : 'does not answer', 'connection refused')
}

function startText(
  state: State,
  kind: ServerStatus['kind'],
  id: string | number,
  { listensSince }: SessionState = {},
): string {
  const { since = state.at.mono, shownBy } = currentAttempt(state, kind, id) ?? {}
  const ms = state.at.mono - since
  const how = ms < slowStartMs ? 'is starting' : `has been starting for ${Math.floor(ms / 60_000)} min`
  if (shownBy === 'log') return `${how}, according to its log`
  return `${how}: it ${listensSince === undefined ? 'runs' : 'accepts connections'} again, but does not answer yet`
}

function sessionTexts(
  { expiresInSeconds, startBlockedSeconds, sessionAlive }: SessionState,
  state: State,
): readonly string[] {
  if (sessionAlive) return [`${sessionAliveText(state, 'it')}, so it is running`]
  if (expiresInSeconds === undefined) return []
  const when = expiresInSeconds === 0 ? 'at any moment' : `in ${expiresInSeconds} s`
  const refused =
    startBlockedSeconds === undefined || startBlockedSeconds === 0 || state.judgement.service.isManaged
      ? ''
      : '. Do not start the broker before that: it would exit again'
  return [`Its ${state.judgement.mode === 'kraft' ? 'broker' : 'ZooKeeper'} session expires ${when}${refused}`]
}

const zookeeperStates: Readonly<Record<QuorumRole, string>> = {
  leader: 'leads',
  follower: 'follows',
  observer: 'observes',
  standalone: 'runs standalone',
  read_only: 'is read-only: it has no quorum',
  not_serving: 'is running but not serving: it has no quorum',
}
/**
 * The text for a ZooKeeper server that is not serving although the other servers have a quorum. This is normal just
 * after the server starts.
 */
const outsideQuorum = 'is running but not serving: it has not joined the quorum'

function zookeeperServers(state: State): readonly ServerStatus[] {
  const hasQuorum = state.judgement.quorums.get('zookeeper')?.available === true
  return quorumServers(state, 'zookeeper').map((server): ServerStatus => {
    const { id: address, role, failure } = server
    const base = { kind: 'zookeeper', name: `ZooKeeper ${address}`, address, state: server.state } as const
    if (failure !== undefined)
      return { ...base, reason: failure.reason, text: quorumFailureText(state, 'zookeeper', address, failure) }
    if (role === undefined) return { ...base, text: 'not probed yet' }
    const text = hasQuorum && role === 'not_serving' ? outsideQuorum : zookeeperStates[role]
    return { ...base, state: isOutsideQuorum(server) ? 'down' : server.state, text }
  })
}

function controllerServers(state: State): readonly ServerStatus[] {
  return quorumServers(state, 'kraft').map(({ id: address, state: reach, role, failure }): ServerStatus => {
    const id = controllerIdAt(state, address)
    const base = { kind: 'controller', name: `controller ${address}`, id, address, state: reach } as const
    if (role !== undefined) return { ...base, text: role === 'leader' ? 'leads' : 'answers, does not lead' }
    if (failure === undefined) return { ...base, text: 'answers' }
    if (reach === 'unknown') return { ...base, text: failure.detail }
    return { ...base, reason: failure.reason, text: quorumFailureText(state, 'controller', address, failure) }
  })
}
