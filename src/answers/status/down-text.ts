/** The part of the headline that says what is down: whole hosts, other servers, and the quorum. */
import { isQuorumNeeded } from '../../engine/questions/migration/phase.ts'
import { isSingleNode } from '../../engine/questions/servers/controllers.ts'
import { cannotStart } from '../../engine/questions/servers/exits.ts'
import { isOwnHostAlone, unreachableHostOf, unreachableHosts } from '../../engine/questions/servers/hosts.ts'
import { quorumServers } from '../../engine/questions/servers/quorum-servers.ts'
import { isStillInEnsemble } from '../../engine/questions/servers/reachability.ts'
import type { State } from '../../engine/store.ts'
import { faultsOf } from '../../engine/tracking/faults/faults.ts'
import { quorumMembers, type QuorumMember } from '../../engine/tracking/server-conditions.ts'
import type { ServerName } from '../../model/records/turns.ts'
import { capitalize, fullList, list } from '../../model/text/text.ts'
import { ownHostAloneText } from '../advice/host-steps.ts'
import { downBrokerIds } from '../advice/recovery.ts'
import type { TypedFinding } from './finding.ts'
import { quorumHas } from '../../wording/sentences.ts'

/**
 * The headline's sentences about what is down. `quoted` is the finding whose own sentence opens the headline. The
 * servers that it names are left out.
 */
export function downSentences(
  state: State,
  findings: readonly TypedFinding[],
  quoted?: TypedFinding,
): readonly string[] {
  if (isOwnHostAlone(state)) return [ownHostAloneText]
  const down = downClause(state, findings, quoted)
  const others = findings.filter((finding) => finding !== quoted)
  const lost = isSingleNode(state) ? undefined : others.find(({ kind }) => kind === 'quorum_lost')?.problem?.quorum
  const voters = lost === undefined ? [] : quorumServers(state, lost)
  const isMajorityDown = voters.filter((voter) => voter.state === 'down').length > voters.length / 2
  const noQuorum = lost === undefined ? '' : `${quorumHas[lost]} no quorum`
  const noElections = others.some(({ kind }) => kind === 'no_elections') ? 'no new leaders are elected' : ''
  const clauses = down !== '' && isMajorityDown ? [`${down}, so ${noQuorum}`] : [down, noQuorum]
  return [...clauses, noElections].filter((clause) => clause !== '').map((clause) => `${capitalize(clause)}.`)
}

/** `host kafka1 is unreachable, and broker 2 does not answer`. Empty if nothing is down. */
export function downClause(state: State, findings: readonly TypedFinding[], quoted?: TypedFinding): string {
  const named = namedBrokers(state, quoted)
  const brokers = downBrokers(state, findings).map((id) => ({ kind: 'broker', id: String(id) }) as const)
  const members = downMembers(state, quoted)
  const hostOf = (server: ServerName): string | undefined => unreachableHostOf(state, server)
  // If no broker answers, the headline says so already. Leave out the list of brokers then, but still name the
  // unreachable hosts.
  const isTotal = state.judgement.reachable !== true
  const hosts = unreachableHosts(state).filter(
    ({ host }) => isTotal || [...brokers, ...members].some((server) => hostOf(server) === host),
  )
  const ownBrokers = brokers.filter(
    (broker) => !isTotal && hostOf(broker) === undefined && !named.includes(Number(broker.id)),
  )
  const ownMembers = members.filter((member) => hostOf(member) === undefined)
  const failing = ownBrokers.filter(({ id }) => cannotStart(state, Number(id)))
  const unprobed = ownMembers.filter(({ address }) => address === undefined)
  const unresponsive = [...ownBrokers, ...ownMembers].filter((server) => ![...failing, ...unprobed].includes(server))
  return [
    ...clauseOf(
      hosts.map(({ host }) => ({ kind: 'host', id: host })),
      'is unreachable',
      'are unreachable',
    ),
    ...clauseOf(failing, 'cannot start', 'cannot start'),
    ...clauseOf(unresponsive, 'does not answer', 'do not answer'),
    ...clauseOf(unprobed, 'is missing from the quorum', 'are missing from the quorum'),
  ].join(', and ')
}

/** The sentences of these kinds name the brokers of their problem. */
const namingBrokers: readonly TypedFinding['kind'][] = [
  'unreachable_leader',
  'broker_down',
  'broker_degraded',
  'maintenance',
]

function namedBrokers(state: State, quoted: TypedFinding | undefined): readonly number[] {
  if (quoted?.kind === 'brokers_unsettled' || quoted?.kind === 'follower_unconfirmed')
    return faultsOf(state, [quoted.kind])[0]?.brokers ?? []
  return quoted?.problem !== undefined && namingBrokers.includes(quoted.kind) ? quoted.problem.brokers : []
}

/**
 * The brokers that the headline names as down. A broker in maintenance counts only while partitions still depend on it.
 */
function downBrokers(state: State, findings: readonly TypedFinding[]): readonly number[] {
  const unplanned = faultsOf(state, ['broker_down'])
    .filter(({ holds, isPlanned }) => holds === true && !isPlanned)
    .flatMap((fault) => fault.brokers ?? [])
  const needed = findings
    .filter(({ kind }) => kind === 'unreachable_leader' || kind === 'unreachable_isr')
    .flatMap(({ problem }) => problem?.brokers ?? [])
  return downBrokerIds(state).filter((id) => unplanned.includes(id) || needed.includes(id))
}

function downMembers(state: State, quoted?: TypedFinding): readonly QuorumMember[] {
  if (quoted?.kind === 'zookeeper_silent') return []
  const named = quoted?.kind === 'voters_missing' ? state.judgement.quorums.get('zookeeper')?.uncounted?.missing : []
  return quorumMembers(state).filter(
    ({ kind, id, address, condition }) =>
      condition.level === 'critical' &&
      (address === undefined || !isStillInEnsemble(state, address)) &&
      isQuorumNeeded(state, kind === 'zookeeper' ? kind : 'kraft') &&
      named?.includes(id) !== true,
  )
}

const nouns = { host: 'host', broker: 'broker', zookeeper: 'ZooKeeper server', controller: 'controller' } as const

function clauseOf(
  items: readonly { kind: keyof typeof nouns; id: string }[],
  ofOne: string,
  ofSeveral: string,
): readonly string[] {
  const subjects = [...Map.groupBy(items, ({ kind }) => kind)].map(
    ([kind, same]) => `${nouns[kind]}${same.length === 1 ? '' : 's'} ${list(same.map(({ id }) => id))}`,
  )
  return items.length === 0 ? [] : [`${fullList(subjects)} ${items.length === 1 ? ofOne : ofSeveral}`]
}
