/** What one alert says about its own subject: the problem, and any advice that the cluster's next steps do not give. */
import { nextSteps, problemsOf } from '../../answers/advice/next-steps.ts'
import type { Problem } from '../../answers/advice/problem.ts'
import { isRecovery } from '../../answers/advice/recovery.ts'
import type { Labels } from '../../engine/tracking/alert-lifecycle/conditions.ts'
import { labelWords, type Alert } from '../../engine/tracking/alert-lifecycle/alerts.ts'
import { capitalize } from '../../model/text/text.ts'
import type { State } from '../../engine/store.ts'
import type { TypedFinding } from '../../answers/status/finding.ts'
import { headlineOf } from '../../answers/status/findings.ts'
import { unansweredMetadataAdvice } from '../../answers/status/unanswered.ts'
import { isMetadataUnanswered } from '../../engine/questions/pending-metadata.ts'
import { findingsOfFaults, leadingKinds, trailingKinds } from '../../answers/status/notice-text.ts'
import { findingOf } from '../../answers/status/problem-text.ts'
import { topicsWithLostCopies } from '../../engine/questions/data-loss/lost-copies.ts'
import {
  alertRules,
  type AlertName,
  type AlertSubject,
  type AlertingKind,
} from '../../engine/tracking/faults/alerts.ts'
import { shownFaults } from '../../engine/tracking/faults/faults.ts'
import { runbookOf, type FaultKinds, type OfCore } from '../../engine/tracking/faults/kinds.ts'
import { withExtent } from './extent-text.ts'
import { withEachCautionOnce } from '../../answers/advice/shared-cautions.ts'
import { cautionsOfAlert, cautionsOfAlerts } from '../../answers/advice/alert-cautions.ts'
import { cautionsBeside, hasClusterAdvice } from '../../answers/advice/full-advice.ts'
import { textOf, type Caution, providerAdvice, type Wording, onStatusPage } from '../../wording/sentences.ts'
import { idsOf } from '../../wording/step.ts'
import { checkAlerts } from '../../checks/all.ts'
import type { AlertWords } from '../../checks/check.ts'

export interface AlertText {
  /** The problem, complete on its own. */
  readonly text: string
  readonly advice: string
}

interface Row extends Pick<AlertWords, 'when' | 'title' | 'otherwise' | 'text'> {
  /** The cluster's next steps do not fix this problem. */
  readonly standsAlone?: true
}

const saveRecords =
  'If a broker that is down may still have the records, copy its log directory before it starts (on a managed service, ask the provider).'

const coreRows: Readonly<Record<FaultKinds[OfCore<AlertingKind>]['alert']['name'], Row>> = {
  KafkaHaClusterUnreachable: {
    when: 'no broker responds',
    title: () => 'unreachable cluster',
  },
  KafkaQuorumLost: {
    when: 'ZooKeeper or the KRaft controllers have no quorum',
    title: (kind) => `lost ${kind} quorum`,
  },
  KafkaBrokerDown: {
    when: 'a broker does not respond, except in maintenance',
    title: (broker) => `${broker} down`,
  },
  KafkaBrokerUnregistered: {
    when: 'a broker responds, but the cluster does not list it',
    title: (broker) => `${broker} not registered`,
  },
  KafkaBrokerNotAcceptingConnections: {
    when: 'a broker is known to run, but new connections to it fail',
    title: (broker) => `no new connections to ${broker}`,
  },
  KafkaHaCannotConnect: {
    when: "a broker is known to run, but the exporter's connections to it fail",
    title: (broker) => `no access of the exporter to ${broker}`,
  },
  KafkaBrokerDegraded: {
    when: 'a running broker responds slowly, makes replication fail, makes writes slow or fail, or leaves a request unanswered',
    title: (broker) => `${broker} degraded`,
  },
  KafkaPartitionsUnderReplicated: {
    when: 'a broker responds, but has replicas outside the ISR',
    title: (broker) => `replicas out of sync on ${broker}`,
  },
  KafkaPartitionsLeaderless: {
    when: 'the metadata lists partitions without a leader',
    title: () => 'offline partitions',
  },
  KafkaPartitionLeadersUnreachable: {
    when: 'the metadata lists a leader that does not respond',
    title: () => 'unreachable partition leaders',
  },
  KafkaAcksAllWritesStalled: {
    when: 'a high watermark does not follow its log end, or an in-sync replica does not respond',
    title: () => 'stalled writes',
  },
  KafkaPartitionsUnderMinIsr: {
    when: 'an ISR has fewer replicas than min.insync.replicas',
    title: () => 'partitions under min ISR',
  },
  KafkaConsumerGroupsStalled: {
    when: "a group's coordinator cannot take commits",
    title: () => 'stalled consumer groups',
  },
  KafkaControllerUnableToAct: {
    when: 'there is no controller, or it is down or lacks its quorum',
    title: () => 'no working controller',
    otherwise: "Check the controller's log and the quorum.",
  },
  KafkaNoBrokerFailureMargin: {
    when: 'redundancy has been lost, and one more broker failure would stop reads or writes',
    title: () => 'no broker redundancy',
    otherwise: 'Find the replicas that are out of sync.',
  },
  KafkaQuorumNoFailureMargin: {
    when: 'voters are missing, and the quorum is not known to tolerate another failure',
    title: (kind) => `no redundancy in the ${kind} quorum`,
  },
  KafkaMigrationUnsafe: {
    when: 'a migration to KRaft has a dangerous fault, which the label "problem" names',
    title: (problem) => `unsafe migration (${problem})`,
  },
  KafkaMigrationStuck: {
    when: 'a migration to KRaft is held up by a fault, which the label "problem" names',
    title: (problem) => `stuck migration (${problem})`,
  },
  KafkaControllerDisputed: {
    when: 'the znode /controller and the metadata name different controllers',
    title: () => 'disputed controller',
    otherwise: "Check the brokers' controller.log.",
  },
  KafkaLogDirOffline: {
    when: 'a broker reports a log directory as offline',
    title: (broker, path) => `offline log directory ${path} on ${broker}`,
  },
  KafkaBrokerCrashLooping: {
    when: 'a broker has failed three times, each time within 10 minutes of its return',
    title: (broker) => `repeated failures of ${broker}`,
    standsAlone: true,
    otherwise: 'Look for the cause in the logs of the broker and its host.',
  },
  KafkaBrokerUnstable: {
    when: 'a broker keeps being unresponsive, slow or stalled, or has stopped three times in 10 minutes without a turn',
    title: (broker) => `unstable ${broker}`,
  },
  KafkaAcksAllWritesUnstable: {
    when: 'writes with acks=all keep stalling briefly, and no unstable server explains that',
    title: () => 'recurring stalls of writes',
    standsAlone: true,
    otherwise: 'Look for packet loss between the brokers, and for ReplicaFetcher errors in their logs.',
  },
  KafkaVoterUnstable: {
    when: 'a voter keeps being unresponsive, or has stopped three times in 10 minutes without a turn',
    title: (address) => `unstable voter ${address}`,
  },
  KafkaControllerUnstable: {
    when: 'more leaders were elected in 5 minutes than restarts explain',
    title: () => 'frequent changes of the controller',
    standsAlone: true,
    otherwise: 'Check the controllers for long pauses, slow disks and packet loss.',
  },
  KafkaRecordsTruncated: {
    when: 'a partition has lost committed records within the last hour',
    title: (topic) => `data loss in ${topic}`,
    standsAlone: true,
    otherwise: saveRecords,
  },
  KafkaCanaryRecordsLost: {
    when: 'a new leader has lacked acknowledged canary records within the last hour',
    title: () => 'loss of canary records',
    standsAlone: true,
    otherwise: saveRecords,
  },
  KafkaUncleanLeaderElection: {
    when: 'a replica outside the ISR has become the leader within the last hour',
    title: (topic) => `unclean leader election in ${topic}`,
    standsAlone: true,
    otherwise: saveRecords,
  },
  KafkaAddressWrong: {
    when: 'a configured or advertised address leads to the wrong place',
    title: (address) => `wrong address ${address}`,
    standsAlone: true,
    otherwise: onStatusPage,
  },
  KafkaInternalTopicUnusable: {
    when: "an internal topic's settings ask for more replicas than it can have",
    title: (topic) => `unusable ${topic}`,
    standsAlone: true,
    otherwise: onStatusPage,
  },
  KafkaHaBlind: {
    when: 'brokers respond, but the exporter cannot read their state',
    title: () => 'unreadable cluster state',
    standsAlone: true,
    otherwise: "Check the exporter's log.",
  },
}

const checkRows = [...checkAlerts].map(([name, alert]): [string, Row] => [
  name,
  alert.shows === 'steps' ? alert : { ...alert, standsAlone: true },
])

const rows = { ...coreRows, ...Object.fromEntries(checkRows) } as Readonly<Record<AlertName, Row>>

/** Such as `lost KRaft quorum`. */
export function titleOf({ name, labels }: AlertSubject): string {
  const { by = [] } = alertRules[name]
  return rows[name].title(...labelWords(Object.fromEntries(by.map((label) => [label, labels[label] ?? '']))))
}

export const conditionOf = (name: AlertName): string => rows[name].when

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
 * The cautions (what the operator must not do) to append to the alert's own advice. If the cluster has advice, that
 * advice already includes the cautions of all alerts whose faults are known to be present, so those are not repeated.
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
  const own = rows[name].text?.(state, labels)
  if (own !== undefined) return own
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
 * Adds a note that the broker has a turn (a restart lock) and may be shutting down. A broker leaves the ISRs before its
 * port closes, and its stop is known to be maintenance only once the port has closed.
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
    if (hasNoAccess) return { text: why, advice }
    return {
      text: why,
      advice: isMetadataUnanswered(state) ? unansweredMetadataAdvice : "Check the exporter's log.",
    }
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
    ['topic', 'address', 'broker', ...(checkAlerts.get(name)?.by ?? [])].every(
      (label) => subject[label] === labels[label],
    ),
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
function narrowed(problem: Problem, labels: Labels): Problem | undefined {
  const { kind, log_dir: path, broker, address, problem: name } = labels
  const isAbout = ([label, value]: readonly [string, string]): boolean => (labels[label] ?? value) === value
  if (problem.fault !== undefined) return Object.entries(problem.fault.subject).every(isAbout) ? problem : undefined
  if (problem.kind === 'voter_unstable' && problem.unstable?.id !== address) return undefined
  if (problem.migration !== undefined && problem.migration !== name) return undefined
  if (kind !== undefined && problem.quorum !== kind) return undefined
  if (path !== undefined && problem.disk?.path !== path) return undefined
  if (broker === undefined) return problem
  return problem.brokers.includes(Number(broker)) ? { ...problem, brokers: [Number(broker)] } : undefined
}
