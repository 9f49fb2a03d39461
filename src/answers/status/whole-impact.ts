/**
 * Completes the headline, which is often read alone. The worst finding describes one fault, so the headline adds what
 * that leaves out: the partitions of all outages together, a failover that cannot happen, and the servers that are down.
 */
import { canaryRows } from '../../engine/questions/canary/results.ts'
import { isSingleNode } from '../../engine/questions/servers/controllers.ts'
import { cannotStart } from '../../engine/questions/servers/exits.ts'
import type { State } from '../../engine/store.ts'
import { affectedRows, faultsOf } from '../../engine/tracking/faults/faults.ts'
import type { FaultKind } from '../../engine/tracking/faults/kinds.ts'
import { quorumMembers, type QuorumMember } from '../../engine/tracking/server-conditions.ts'
import { brokers, capitalize, count, fullList, list } from '../../model/text/text.ts'
import type { TypedFinding } from './finding.ts'
import { subjectOf } from './partitions.ts'
import { quorumHas } from './problem-text.ts'

/** `findings` are sorted, worst first. */
export function withWholeImpact(state: State, findings: readonly TypedFinding[]): readonly TypedFinding[] {
  const [first, ...rest] = findings
  if (first === undefined || first.severity === 'note') return findings
  const sentences = [
    first.text,
    ...partitionSentences(state, first, findings),
    ...rest.flatMap((finding) => failoverSentences(state, finding)),
    ...serverSentences(state, unnamedBrokers(state, first), unnamedMembers(state, first, findings)),
  ]
  return [{ ...first, text: sentences.join(' ') }, ...rest]
}

/** Not the finding's own text, which may say that Kafka is serving. */
function failoverSentences(state: State, { kind, problem }: TypedFinding): readonly string[] {
  if (kind === 'no_elections') return ['No new leaders are elected.']
  if (kind !== 'quorum_lost' || problem?.quorum === undefined || isSingleNode(state)) return []
  return [`Failover is impossible: ${quorumHas[problem.quorum]} no quorum.`]
}

const isUnavailable = (kind: FaultKind): boolean => kind === 'leaderless' || kind === 'unreachable_leader'

function partitionSentences(state: State, first: TypedFinding, findings: readonly TypedFinding[]): readonly string[] {
  const { health } = state.judgement
  if (health === undefined || first.severity !== 'critical') return []
  const isCanary = canaryRows(state)
  const countIn = (kinds: readonly FaultKind[]): number => {
    const tests = kinds.flatMap((kind) => affectedRows(state, kind) ?? [])
    return subjectOf(health, (row) => tests.some((matches) => matches(row)) && !isCanary(row)).count
  }
  const shown = findings.flatMap(({ problem }) => problem?.kind ?? [])
  // The sentence for `unreachable_isr` names only the followers.
  const counted = shown.filter(
    (kind) => (kind === first.kind && kind !== 'unreachable_isr') || kind === first.alsoCounts,
  )
  const [unavailable, unwritable] = [countIn(shown.filter(isUnavailable)), countIn(shown)]
  const total = subjectOf(health, (row) => !isCanary(row)).count
  const share = (some: number): string =>
    `${some === total && some > 1 ? 'all' : `${some} of`} ${count(total, 'partition')}`
  return [
    ...(unavailable > countIn(counted.filter(isUnavailable))
      ? [`Reads and writes fail on ${share(unavailable)}.`]
      : []),
    ...(unwritable > countIn([...counted, ...shown.filter(isUnavailable)])
      ? [`Writes with acks=all fail or wait on ${share(unwritable)}.`]
      : []),
  ]
}

/** The sentences of these kinds name the brokers of their problem. */
const namingBrokers: readonly TypedFinding['kind'][] = [
  'unreachable_leader',
  'unreachable_isr',
  'broker_down',
  'broker_degraded',
  'maintenance',
]

function unnamedBrokers(state: State, { kind, problem }: TypedFinding): readonly number[] {
  const { judgement } = state
  if (judgement.reachable !== true) return []
  const unsettled = kind === 'brokers_unsettled' ? faultsOf(state, [kind])[0] : undefined
  const named = (namingBrokers.includes(kind) ? problem : unsettled)?.brokers ?? []
  return faultsOf(state, ['broker_down'])
    .filter(({ holds, isPlanned }) => holds === true && !isPlanned)
    .flatMap((fault) => fault.brokers ?? [])
    .filter((id) => judgement.brokers.get(id)?.state === 'down' && !named.includes(id))
}

/** Only of a quorum that has a finding. A server of a healthy quorum may just be unreachable for the exporter. */
function unnamedMembers(state: State, first: TypedFinding, findings: readonly TypedFinding[]): readonly QuorumMember[] {
  const impaired = findings.flatMap(({ problem }) => problem?.quorum ?? [])
  const named = first.kind === 'voters_missing' ? state.judgement.quorums.get('zookeeper')?.uncounted?.missing : []
  return quorumMembers(state).filter(
    ({ kind, id, condition }) =>
      condition.level === 'critical' &&
      impaired.includes(kind === 'zookeeper' ? kind : 'kraft') &&
      named?.includes(id) !== true,
  )
}

function serverSentences(state: State, ids: readonly number[], members: readonly QuorumMember[]): readonly string[] {
  const failing = ids.filter((id) => cannotStart(state, id))
  const silent = ids.filter((id) => !failing.includes(id))
  const probed = members.filter(({ address }) => address !== undefined)
  const unprobed = members.filter(({ address }) => address === undefined)
  return [
    ...sentence(failing, [], 'cannot start', 'cannot start'),
    ...sentence(silent, probed, 'does not answer', 'do not answer'),
    ...sentence([], unprobed, 'is missing from the quorum', 'are missing from the quorum'),
  ]
}

const memberNouns = { zookeeper: 'ZooKeeper server', controller: 'controller' } as const

function sentence(
  ids: readonly number[],
  members: readonly QuorumMember[],
  ofOne: string,
  ofSeveral: string,
): readonly string[] {
  const ofMembers = Object.entries(memberNouns).flatMap(([kind, noun]) => {
    const names = members.filter((member) => member.kind === kind).map(({ id }) => id)
    return names.length === 0 ? [] : [`${noun}${names.length === 1 ? '' : 's'} ${list(names)}`]
  })
  const subjects = ids.length === 0 ? ofMembers : [brokers(ids), ...ofMembers]
  if (subjects.length === 0) return []
  return [`${capitalize(fullList(subjects))} ${ids.length + members.length === 1 ? ofOne : ofSeveral}.`]
}
