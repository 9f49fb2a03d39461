/** Names the clients that the cluster's faults affect now, whether or not an alert fires for those faults yet. */
import { haveAllBrokersExited } from '../../engine/questions/servers/exits.ts'
import { offsetsTopic } from '../../model/facts/groups.ts'
import { brokers, fullList, nameText } from '../../model/text/text.ts'
import type { State } from '../../engine/store.ts'
import { isOutage, type TypedFinding } from '../../answers/status/finding.ts'
import { marginSuffix } from '../../answers/status/margin-text.ts'
import { affectedRows, faultsOf, shownFaults } from '../../engine/tracking/faults/faults.ts'
import type { FaultKind } from '../../engine/tracking/faults/kinds.ts'
import { canaryRows } from '../../engine/questions/canary/results.ts'
import { hasSeveralTopics, isNoTopicWritable } from '../../engine/questions/partitions/extent.ts'

const maxNamed = 3
const notKnown = 'not known whether all clients are served'
const withoutReads: readonly FaultKind[] = ['leaderless', 'unreachable_leader']
const withoutWrites: readonly FaultKind[] = ['under_min_isr', 'unreachable_isr', 'writes_stalled']
/** The warnings that mean that some writes may fail. */
const writeWarnings: readonly TypedFinding['kind'][] = ['min_isr_unread', 'internal_topic_unusable']

/**
 * The text after "Affected:". Empty if no client is affected, or if only a finding's own text can say which are. It
 * never says that clients are fine, because Alertmanager prints it beside the texts of other alerts, which can be
 * minutes newer or older.
 */
export function affectedText(state: State, findings: readonly TypedFinding[]): string {
  const impact = [...lostText(state), unavailableText(state, findings) ?? ''].filter((text) => text !== '')
  if (impact.length > 0) return `${impact.join('; ')}.`
  const hasNoMargin = faultsOf(state, ['no_broker_margin']).some(({ holds }) => holds === true)
  return hasNoMargin && isUnaffected(state, findings) ? `redundancy.${marginSuffix(state)}` : ''
}

/**
 * Says that no partition is unavailable, for a message whose parts all describe the same moment. Empty unless all
 * clients are known to be served.
 */
export function unaffectedText(state: State, findings: readonly TypedFinding[]): string {
  return isUnaffected(state, findings) ? `no partition is unavailable.${marginSuffix(state)}` : ''
}

function isUnaffected(state: State, findings: readonly TypedFinding[]): boolean {
  const isUncertain = findings.some((finding) => isOutage(finding) || writeWarnings.includes(finding.kind))
  // Check these counts even if the status has no finding for them, because a group's diagnosis is based on them.
  const { waiting = 0, leaderless = 0, unreachableLeader = 0 } = state.judgement.health ?? {}
  if (waiting + leaderless + unreachableLeader > 0) return false
  return !isUncertain && lostText(state).length === 0 && unavailableText(state, findings) === undefined
}

function lostText(state: State): readonly string[] {
  const truncated = new Set(shownFaults(state, ['records_truncated']).map(({ detail }) => detail.topic))
  return named('consumers of', [...truncated]).map((consumers) => `${consumers} (lost records)`)
}

/** Names the clients that are not served. Undefined if no client is seen to be affected. */
function unavailableText(state: State, findings: readonly TypedFinding[]): string | undefined {
  const { reachable, health, stalledGroups = [], minIsrRaised, unreadable = 0 } = state.judgement
  const severityOf = (kind: FaultKind) => findings.find((finding) => finding.kind === kind)?.severity
  if (severityOf('cluster_unreachable') === 'critical')
    return haveAllBrokersExited(state) ? 'all clients' : 'all clients, unless only the exporter is cut off'
  if (reachable !== true || health === undefined) return notKnown
  const isShown = (kind: FaultKind): boolean => severityOf(kind) !== undefined
  const offline = topicsIn(state, withoutReads.filter(isShown))
  const unwritable = new Set([...topicsIn(state, withoutWrites.filter(isShown)), ...minIsrRaised.keys()])
  const [all, producers] = [offline, unwritable].map((topics) =>
    [...topics].filter((topic) => !coordinated.has(topic) && (topics === offline || !offline.has(topic))),
  )
  const groups = stalledGroups.map(({ id }) => id)
  const others = [...coordinated].filter(
    ([topic]) => (offline.has(topic) || unwritable.has(topic)) && (topic !== offsetsTopic || groups.length === 0),
  )
  const closed = shownFaults(state, ['no_new_connections']).flatMap((fault) => fault.brokers)
  // An unregistered broker affects the clients that get their metadata from it: it still serves its last metadata, in
  // which it leads partitions.
  const dropped = shownFaults(state, ['broker_unregistered']).flatMap((fault) => fault.brokers)
  const isTotal = offline.size + unwritable.size > 0 && isNoTopicWritable(state) && hasSeveralTopics(state)
  const clients = [
    ...(isTotal ? ['all acks=all producers (no topic takes writes)'] : []),
    ...named('producers and consumers of', all),
    ...(isTotal ? [] : named('acks=all producers of', producers)),
    ...(unreadable > 0 && (producers?.length ?? 0) > 0 ? ['consumers of the blocked records'] : []),
    ...named(groups.length === 1 ? 'consumer group' : 'consumer groups', groups),
    ...others.map(([, users]) => users),
    ...(closed.length === 0 ? [] : [`clients that open a connection to ${brokers(closed)}`]),
    ...(dropped.length === 0 ? [] : [`clients that get their metadata from ${brokers(dropped)}`]),
  ]
  if (clients.length > 0) return clients.join('; ')
  return findings.some(({ severity }) => severity === 'unknown') || isShown('cannot_connect') ? notKnown : undefined
}

/** The internal topics, with the clients that depend on them. */
const coordinated: ReadonlyMap<string, string> = new Map([
  [offsetsTopic, 'offset commits'],
  ['__transaction_state', 'transactional producers'],
  ['__share_group_state', 'share groups'],
])

function topicsIn(state: State, kinds: readonly FaultKind[]): ReadonlySet<string> {
  const layout = state.judgement.health?.layout
  const tests = kinds.flatMap((kind) => affectedRows(state, kind) ?? [])
  const topics = new Set<string>()
  if (layout === undefined || tests.length === 0) return topics
  const isCanary = canaryRows(state)
  for (let row = 0; row < layout.partition.length; row++) {
    if (tests.some((matches) => matches(row)) && !isCanary(row))
      topics.add(layout.topics[layout.topicOf[row] ?? -1]?.name ?? '')
  }
  return topics
}

function named(what: string, names: readonly string[] = []): readonly string[] {
  const shown = names.slice(0, maxNamed).map((name) => nameText(name, 40))
  const more = names.length > maxNamed ? [`${names.length - maxNamed} more`] : []
  return names.length === 0 ? [] : [`${what} ${fullList([...shown, ...more])}`]
}
