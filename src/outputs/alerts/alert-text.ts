/** What one alert says about its own subject: the problem, and any advice that the cluster's next steps do not give. */
import { nextSteps, problemsOf, type Problem } from '../../answers/advice/next-steps.ts'
import { idsOf, isRecovery } from '../../answers/advice/recovery.ts'
import type { Labels } from '../../engine/tracking/alert-lifecycle/conditions.ts'
import { labelWords, type Alert } from '../../engine/tracking/alert-lifecycle/alerts.ts'
import { capitalize } from '../../model/text/text.ts'
import type { State } from '../../engine/store.ts'
import type { TypedFinding, Wording } from '../../answers/status/finding.ts'
import { headlineOf } from '../../answers/status/findings.ts'
import { findingsOfFaults, leadingKinds, trailingKinds } from '../../answers/status/notice-text.ts'
import { findingOf } from '../../answers/status/problem-text.ts'
import { topicsWithLostCopies } from '../../engine/questions/data-loss/lost-copies.ts'
import { alertRules, type AlertName, type AlertSubject } from '../../engine/tracking/faults/alerts.ts'
import { shownFaults } from '../../engine/tracking/faults/faults.ts'
import { runbookOf } from '../../engine/tracking/faults/kinds.ts'
import { providerAdvice } from '../../answers/advice/managed-steps.ts'
import { withExtent } from './extent-text.ts'
import { groupTextOf, hazardAdvice } from './group-text.ts'
import { withEachCautionOnce } from '../../answers/advice/shared-cautions.ts'
import { cautionsOfAlert, cautionsOfAlerts } from '../../answers/advice/alert-cautions.ts'
import { cautionsBeside, hasClusterAdvice } from '../../answers/advice/full-advice.ts'
import { textOf, type Caution } from '../../answers/advice/sentences.ts'

export interface AlertText {
  /** The problem, complete on its own. */
  readonly text: string
  readonly advice: string
}

interface Row {
  /** Returns the problem as a noun phrase. The arguments are the alert's label values, as words. */
  readonly title: (...subject: string[]) => string
  /** The cluster's next steps do not fix this problem. */
  readonly standsAlone?: true
  /** The advice for when the cluster has no next step, or an alert that stands alone has no finding. */
  readonly otherwise?: string
}

const alone = (title: Row['title'], otherwise: string): Row => ({ title, standsAlone: true, otherwise })

const onStatusPage = "The exporter's status page shows the cause and the fix."
const saveRecords =
  'If a broker that is down may still have the records, copy its log directory before it starts (on a managed service, ask the provider).'

const rows: Readonly<Record<AlertName, Row>> = {
  KafkaCertificateExpired: { title: () => 'invalid TLS certificate' },
  KafkaHaClusterUnreachable: { title: () => 'unreachable cluster' },
  KafkaQuorumLost: { title: (kind) => `lost ${kind} quorum` },
  KafkaBrokerDown: { title: (broker) => `${broker} down` },
  KafkaBrokerUnregistered: { title: (broker) => `${broker} not registered` },
  KafkaBrokerNotAcceptingConnections: { title: (broker) => `no new connections to ${broker}` },
  KafkaHaCannotConnect: { title: (broker) => `no access of the exporter to ${broker}` },
  KafkaBrokerDegraded: {
    title: (broker) => `${broker} degraded`,
  },
  KafkaPartitionsUnderReplicated: { title: (broker) => `replicas out of sync on ${broker}` },
  KafkaPartitionsLeaderless: { title: () => 'offline partitions' },
  KafkaPartitionLeadersUnreachable: { title: () => 'unreachable partition leaders' },
  KafkaAcksAllWritesStalled: { title: () => 'stalled writes' },
  KafkaPartitionsUnderMinIsr: { title: () => 'partitions under min ISR' },
  KafkaConsumerGroupsStalled: {
    title: () => 'stalled consumer groups',
  },
  KafkaControllerUnableToAct: {
    title: () => 'no working controller',
    otherwise: "Check the controller's log and the quorum.",
  },
  KafkaNoBrokerFailureMargin: {
    title: () => 'no broker redundancy',
    otherwise: 'Find the replicas that are out of sync.',
  },
  KafkaQuorumNoFailureMargin: {
    title: (kind) => `no redundancy in the ${kind} quorum`,
  },
  KafkaMigrationUnsafe: { title: (problem) => `unsafe migration (${problem})` },
  KafkaMigrationStuck: { title: (problem) => `stuck migration (${problem})` },
  KafkaControllerDisputed: { title: () => 'disputed controller', otherwise: "Check the brokers' controller.log." },
  KafkaLogDirOffline: { title: (broker, path) => `offline log directory ${path} on ${broker}` },
  KafkaDiskFullSoon: { title: (broker, path) => `low disk space for ${path} on ${broker}` },
  KafkaBrokerCrashLooping: alone(
    (broker) => `repeated failures of ${broker}`,
    'Look for the cause in the logs of the broker and its host.',
  ),
  KafkaControllerUnstable: alone(
    () => 'frequent changes of the controller',
    'Check the controllers for long pauses, slow disks and packet loss.',
  ),
  KafkaRecordsTruncated: alone((topic) => `data loss in ${topic}`, saveRecords),
  KafkaCanaryRecordsLost: alone(() => 'loss of canary records', saveRecords),
  KafkaUncleanLeaderElection: alone((topic) => `unclean leader election in ${topic}`, saveRecords),
  KafkaAddressWrong: alone((address) => `wrong address ${address}`, onStatusPage),
  KafkaInternalTopicUnusable: alone((topic) => `unusable ${topic}`, onStatusPage),
  KafkaCertificateExpiresSoon: alone(
    () => 'overdue renewal of a TLS certificate',
    "The exporter's status page says which certificates to renew.",
  ),
  KafkaTransactionHanging: alone(
    () => 'hanging transaction',
    'An abort discards its records, so first confirm it with kafka-transactions.sh find-hanging.',
  ),
  KafkaConsumerGroupBehind: alone((group) => `high lag of ${group}`, "The group's page shows its diagnosis."),
  KafkaRecordsLost: alone(
    (group) => `possible loss of unread records of ${group}`,
    'Check what deleted the records, and why the group had not read them.',
  ),
  KafkaRecordsAboutToBeLost: alone((group) => `lag of ${group} close to the retention`, hazardAdvice.near_retention),
  KafkaCommitsBeyondEnd: alone(
    (group, topic) => `offsets of ${group} beyond the end of ${topic}`,
    hazardAdvice.beyond_end,
  ),
  KafkaPartitionNeverCommitted: alone(
    (group, topic) => `partitions of ${topic} without a commit of ${group}`,
    hazardAdvice.never_committed,
  ),
  KafkaHaBlind: alone(() => 'unreadable cluster state', "Check the exporter's log and its ACLs."),
  KafkaHaCanaryNotWorking: alone(() => 'faulty canary setup', onStatusPage),
  KafkaHaRemoteLogsNotRead: alone((address) => `missing logs of ${address}`, onStatusPage),
}

/** Such as `lost KRaft quorum`. */
export function titleOf({ name, labels }: AlertSubject): string {
  const { by = [] } = alertRules[name]
  return rows[name].title(...labelWords(Object.fromEntries(by.map((label) => [label, labels[label] ?? '']))))
}

export function isFixedByNextSteps(name: AlertName): boolean {
  return rows[name].standsAlone !== true
}

export function adviceWithoutSteps(name: AlertName): string {
  const { standsAlone, otherwise = '' } = rows[name]
  return standsAlone === true ? otherwise : "Follow the steps on the exporter's status page."
}

export function alertTextOf(alert: Alert, state: State): AlertText {
  const words = wordsOf(alert, state)
  return { ...words, advice: textOf([words.advice, ...ownCautionsOf(alert, state)]).trim() }
}

/**
 * The cautions to append to the alert's own advice. If the cluster has advice, it already includes the cautions of all
 * alerts whose faults are known to hold, so those are not repeated.
 */
function ownCautionsOf({ name, holds }: Alert, state: State): readonly Caution[] {
  if (holds === false) return []
  const own = cautionsOfAlert(state, name)
  if (!isFixedByNextSteps(name)) return own
  if (!hasClusterAdvice(state)) return holds === true ? cautionsOfAlerts(state) : own
  if (holds === true) return []
  return withEachCautionOnce([...cautionsBeside(state, []), ...own]).filter((each) => own.includes(each))
}

function wordsOf(alert: Alert, state: State): AlertText {
  const { name, labels, holds } = alert
  if (holds === false) {
    // KafkaQuorumLost keeps firing while an unstable quorum is briefly back, and its only notification may be sent at
    // such a time. So describe the instability.
    const [unstable] = name === 'KafkaQuorumLost' ? findingsOfAlert(state, 'KafkaControllerUnstable', {}) : []
    if (unstable !== undefined) return { text: unstable.text, advice: unstable.advice }
    // Do not word this as an all-clear: if the fault returns while its alert still fires, Alertmanager sends no new
    // notification.
    const resolutionNote = alert.endsAt === undefined ? ' The alert resolves soon, unless the fault returns.' : ''
    return { text: `No longer seen: ${titleOf(alert)}.${resolutionNote}`, advice: '' }
  }
  if (holds === undefined) return { text: `Seen earlier, and cannot be checked now: ${titleOf(alert)}.`, advice: '' }
  const ofGroup = groupTextOf(alert, state)
  if (ofGroup !== undefined) return ofGroup
  const findings = findingsOfAlert(state, name, labels)
  const isNeeded = isFixedByNextSteps(name) ? nextSteps(state).length === 0 : findings.length === 0
  const forOperator = isNeeded ? (rows[name].otherwise ?? '') : ''
  const otherwise = forOperator !== '' && state.judgement.service.isManaged ? providerAdvice : forOperator
  if (findings.length === 0) {
    const { text: general, advice = otherwise } = withoutFinding(alert, state)
    const text = withExtent(general, alert, state, false)
    return { text, advice }
  }
  const turn = turnTextOf(alert, state)
  return {
    text: withExtent(textOf([...findings, ...turn]), alert, state, true),
    advice: findings.flatMap((finding) => ownAdviceOf(finding, state) || []).join(' ') || otherwise,
  }
}

/**
 * Adds a note that the broker has a turn and may be shutting down. A broker leaves the ISRs before its port closes, and
 * its stop is known to be maintenance only once the port has closed.
 */
function turnTextOf({ name, labels: { broker } }: Alert, { turns }: State): readonly string[] {
  if (name !== 'KafkaPartitionsUnderReplicated') return []
  return turns
    .flatMap(({ servers, isForced }) => (isForced ? [] : servers))
    .filter(({ kind, id, phase }) => kind === 'broker' && id === broker && phase === 'running')
    .map(({ id }) => `Broker ${id} has a turn for maintenance, and may be shutting down.`)
}

function ownAdviceOf({ kind, problem, advice }: TypedFinding, state: State): string {
  if (problem !== undefined) return problem.steps.length === 0 && problem.kind !== 'broker_down' ? advice : ''
  return kind === 'no_access' && shownFaults(state, [kind]).some(({ detail }) => detail.isTotalOutage) ? '' : advice
}

/** Whether the first step says how to save lost records, which the advice for a data loss would repeat. */
export function savesLostRecords(state: State): boolean {
  const [first] = nextSteps(state)
  const starts = first?.kind === 'broker' && isRecovery(first) ? idsOf(first) : []
  return starts.some((id) => topicsWithLostCopies(state, id).length > 0)
}

function withoutFinding(alert: Alert, state: State): Wording {
  const { summary, by } = alertRules[alert.name]
  if (alert.name === 'KafkaHaBlind') {
    // The headline says why the state is unknown.
    const { summary: why, advice } = headlineOf(state)
    const hasNoAccess = shownFaults(state, ['no_access']).length > 0
    return { text: why, advice: hasNoAccess ? advice : "Check the exporter's log and its ACLs." }
  }
  return { text: by === undefined ? summary : `${capitalize(titleOf(alert))}.` }
}

/** The findings about the subject of one alert, without statements on the whole cluster such as "Serving". */
export function findingsOfAlert(state: State, name: string, labels: Labels): readonly TypedFinding[] {
  if (name === 'KafkaBrokerDown') {
    // Build the finding here, because during an outage the status has no finding for a single broker.
    const id = Number(labels['broker'])
    const isDown = state.judgement.brokers.get(id)?.state === 'down'
    return isDown ? [findingOf(state, { kind: 'broker_down', brokers: [id], steps: [] }, false)] : []
  }
  const kinds = [...leadingKinds, ...trailingKinds].filter((kind) => runbookOf(kind) === name)
  const faults = shownFaults(state, kinds).filter(({ subject }) =>
    ['topic', 'address', 'broker'].every((label) => subject[label] === labels[label]),
  )
  const problems = shownFaults(state, ['no_access']).length > 0 ? [] : problemsOf(state)
  const ofProblems = problems
    .flatMap((problem) => (runbookOf(problem.kind) === name ? (narrowed(problem, labels) ?? []) : []))
    .map((problem) => findingOf(state, problem, false))
  return [...ofProblems, ...findingsOfFaults(state, faults)].filter(
    ({ runbook, severity }) => runbook === name && severity !== 'note',
  )
}

/**
 * Narrows a problem to the subject in an alert's labels. Undefined if the problem is about another quorum, log
 * directory or broker.
 */
function narrowed(problem: Problem, { kind, log_dir: path, broker, problem: name }: Labels): Problem | undefined {
  if (problem.migration !== undefined && problem.migration !== name) return undefined
  if (kind !== undefined && problem.quorum !== kind) return undefined
  if (path !== undefined && problem.disk?.path !== path) return undefined
  if (broker === undefined) return problem
  return problem.brokers.includes(Number(broker)) ? { ...problem, brokers: [Number(broker)] } : undefined
}
