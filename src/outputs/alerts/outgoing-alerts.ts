/**
 * Builds the labels and texts of the alerts that the exporter sends itself, without Prometheus. Each alert describes
 * only its own subject. The status headline and the next steps appear once per message.
 */
import { cautionsOfAlert } from '../../answers/advice/alert-cautions.ts'
import { textOf } from '../../wording/sentences.ts'
import { briefAdviceOf, cautionsBeside } from '../../answers/advice/full-advice.ts'
import { downBrokerIds } from '../../answers/advice/recovery.ts'
import type { Labels } from '../../engine/tracking/alert-lifecycle/conditions.ts'
import type { Alert } from '../../engine/tracking/alert-lifecycle/alerts.ts'
import { alertRules, severityOf, type AlertRule, type AlertSubject } from '../../engine/tracking/faults/alerts.ts'
import { memoize } from '../../model/helpers/memoize.ts'
import type { Stop } from '../../model/records/turns.ts'
import type { State } from '../../engine/store.ts'
import { findingsOf, headlineOf } from '../../answers/status/findings.ts'
import { serversInMaintenance } from '../../engine/tracking/turn-phases.ts'
import { affectedText, unaffectedText } from './affected.ts'
import { alertTextOf, isFixedByNextSteps, savesLostRecords, titleOf } from './alert-text.ts'
import { briefOf, type AlertBrief } from './brief.ts'
import { chatSafe } from './chat-safe.ts'
import { groupUrlOf } from './links.ts'
import { stepQuotesOf, type StepQuote } from './repeated-quotes.ts'
import { nextActionOf } from './step-changes.ts'
import { routingIdOf, routingIn } from '../../model/settings/routing.ts'
import { checkAlerts } from '../../checks/all.ts'

export interface AlertTexts {
  readonly annotations: Partial<AlertBrief> & {
    readonly summary: string
    readonly description: string
    readonly affected?: string
    readonly steps?: string
    readonly steps_at?: string
    readonly status_url?: string
    /**
     * The alert's cautions (what the operator must not do), for templates that show no steps. The steps already include
     * them.
     */
    readonly caution?: string
    readonly runbook_url: string
    readonly cluster_id?: string
    readonly incident_url?: string
    readonly group_url?: string
  }
  /** The problem, complete on its own. */
  readonly problem: string
  /** Advice beyond the cluster's next steps. Can be empty. */
  readonly advice: string
  readonly isFixedByNextSteps: boolean
}

/** An alert as receivers see it. */
export interface OutgoingAlert {
  readonly labels: Labels
  /** A `pending` alert does not fire, but must not be reported as resolved either. */
  readonly status: 'pending' | 'firing' | 'resolved'
  /** Whether the alert's condition is true now. Undefined if that is unknown. */
  readonly holds: boolean | undefined
  /** Unix ms. */
  readonly startsAt: number
  /** Unix ms. Set only for a resolved alert. */
  readonly endsAt: number | undefined
  /** Such as `broker 2 down`. */
  readonly name: string
  /** The time at which `holds` last changed (monotonic ms). */
  readonly since: number
  readonly rule: Pick<AlertRule, 'forMs' | 'isUrgent' | 'isAboutDataLoss' | 'isRouted'>
  readonly isPlanned: boolean
  readonly isInherited: boolean
  /** Identifies the labels that `group.limits` gives the alert. */
  readonly routingId?: string
  /** The id of the incident to which the alert links. */
  readonly incident?: () => string | undefined
  /** Identifies what to do next. Absent if the alert does not have the cluster's steps. */
  readonly nextAction?: () => string
  /** Computed only when a message needs the texts, because that scans every partition. */
  readonly words: () => AlertTexts
}

/** The part of the status page that a message includes once, however many alerts it has. */
export interface StatusSummary {
  readonly level: 'ok' | 'warning' | 'unknown' | 'critical'
  readonly summary: string
  /** The headline's advice, for a problem without steps. */
  readonly advice: string
  /** The runbook's section for the headline. */
  readonly runbook?: string | undefined
  /** When this summary was accurate (Unix ms). */
  readonly at?: number
  readonly affected: string
  /** Says that no client is affected. Empty unless that is known. */
  readonly unaffected: string
  readonly isUnreachable: boolean
  /** The brokers that are down, except those in maintenance. */
  readonly downBrokers: readonly number[]
  /** The next steps with their cautions. Empty if there is nothing to do. */
  readonly todo: string
  /** The logged errors that the steps quote. */
  readonly quotes?: readonly StepQuote[]
  /** The cautions alone, for a message without room for any step. */
  readonly cautions: readonly string[]
}

export interface AlertContext {
  /** Labels for every alert. They should equal the labels of Prometheus' alerts for this cluster. */
  readonly labels: Labels
  /** Overrides `labels` for an alert that fired before a reload changed them. */
  readonly earlierLabelsOf?: (alert: Alert) => Labels | undefined
  readonly runbookUrl: string
  /** The exporter's status page. */
  readonly externalUrl?: string
  /** The id of the incident in which an alert fired. */
  readonly incidentOf?: ((alert: Alert) => string | undefined) | undefined
}

export const calmSummary: StatusSummary = {
  level: 'ok',
  summary: '',
  advice: '',
  affected: '',
  unaffected: '',
  isUnreachable: false,
  downBrokers: [],
  todo: '',
  cautions: [],
}

/** The texts about the whole cluster. They are memoized, because a hundred alerts may need them at once. */
const clusterTextsOf = memoize((state: State): Omit<StatusSummary, 'downBrokers'> => {
  const findings = findingsOf(state)
  const { level, summary, advice } = headlineOf(state, findings)
  const todo = chatSafe(briefAdviceOf(state))
  return {
    level,
    summary: chatSafe(summary),
    advice: chatSafe(advice),
    runbook: findings[0]?.runbook,
    at: state.at.wall,
    affected: chatSafe(affectedText(state, findings)),
    unaffected: chatSafe(unaffectedText(state, findings)),
    isUnreachable: state.judgement.reachable === false,
    todo,
    quotes: stepQuotesOf(state),
    cautions: todo === '' ? [] : cautionsBeside(state, []).map(({ text }) => chatSafe(text)),
  }
})

export function statusSummaryOf(state: State, maintenance: Stop = serversInMaintenance(state)): StatusSummary {
  return { ...clusterTextsOf(state), downBrokers: downBrokerIds(state).filter((id) => !maintenance.brokers.has(id)) }
}

export const clusterNameIn = ({ kafka_cluster: name, cluster, job }: Labels): string => name ?? cluster ?? job ?? ''

export function labelsOf(alert: AlertSubject, common: Labels): Labels {
  const { name, labels } = alert
  return { ...common, ...labels, alertname: name, severity: severityOf(alert), component: alertRules[name].component }
}

export function outgoingAlerts(
  alerts: readonly Alert[],
  state: State,
  context: AlertContext,
): readonly OutgoingAlert[] {
  return alerts.map((alert): OutgoingAlert => {
    const { name, holds, since, isPlanned = false, isInherited = false } = alert
    const status = statusOf(alert)
    let words: AlertTexts | undefined
    const remark = status === 'resolved' ? remarkOnResolved(alert) : ''
    return {
      labels: labelsOf(alert, context.earlierLabelsOf?.(alert) ?? context.labels),
      status,
      holds,
      startsAt: alert.startsAt ?? state.at.wall,
      endsAt: status === 'resolved' ? alert.endsAt : undefined,
      name: chatSafe(`${titleOf(alert)}${remark}`),
      since,
      rule: alertRules[name],
      routingId: routingIdOf(routingIn(alert.labels)),
      isPlanned,
      isInherited,
      incident: () => context.incidentOf?.(alert),
      ...(hasClusterSteps(alert) && { nextAction: () => nextActionOf(state) }),
      words: () => (words ??= wordsOf(alert, state, context)),
    }
  })
}

/** The remark on a resolved alert about lost records. "Resolved" alone would suggest that the records came back. */
function remarkOnResolved({ name }: Alert): string {
  const note = checkAlerts.get(name)?.resolvedNote
  if (note !== undefined) return ` (${note})`
  return alertRules[name].isAboutDataLoss === true ? ' (none for an hour; lost records stay lost)' : ''
}

function statusOf({ startsAt, endsAt, holds }: Alert): OutgoingAlert['status'] {
  if (startsAt === undefined) return 'pending'
  if (endsAt === undefined) return 'firing'
  return holds === false ? 'resolved' : 'pending'
}

const hasClusterSteps = ({ name, holds }: Alert): boolean => holds !== false && isFixedByNextSteps(name)

function wordsOf(alert: Alert, state: State, context: AlertContext): AlertTexts {
  const { runbookUrl, externalUrl, incidentOf } = context
  const { name } = alert
  const incident = externalUrl === undefined ? undefined : incidentOf?.(alert)
  const { text, advice } = alertTextOf(alert, state)
  // Use the steps of the whole cluster. Narrowing them to the alert's broker would drop the brokers that have to start
  // before it.
  const { affected, todo } = hasClusterSteps(alert) ? clusterTextsOf(state) : calmSummary
  const steps = [chatSafe(advice), todo].filter((part) => part !== '').join(' ')
  const ownAnnotations = Object.entries({ affected, steps, caution: textOf(cautionsOfAlert(state, name)) }).filter(
    ([, part]) => part !== '',
  )
  const clusterId = state.judgement.clusterId
  const groupUrl = groupUrlOf(externalUrl, alert.labels['consumergroup'])
  const isSaid = name === 'KafkaRecordsTruncated' && savesLostRecords(state)
  const { description, ...brief } = briefOf(alert, { text, advice }, state)
  const time = `${new Date(state.at.wall).toISOString().slice(0, 19).replace('T', ' ')} UTC`
  const cluster = clusterNameIn(context.labels)
  return {
    annotations: {
      summary: alertRules[name].summary,
      description: `${cluster && `${cluster}: `}${description} (As of ${time}.)`,
      ...(isFixedByNextSteps(name) && Object.fromEntries(ownAnnotations)),
      ...Object.fromEntries(Object.entries(brief).filter(([, part]) => part !== '')),
      steps_at: time,
      ...(externalUrl !== undefined && groupUrl === undefined && { status_url: externalUrl }),
      runbook_url: `${runbookUrl}#${name.toLowerCase()}`,
      ...(clusterId !== undefined && { cluster_id: clusterId }),
      ...(incident !== undefined && { incident_url: `${externalUrl ?? ''}/incidents/${incident}` }),
      ...(groupUrl !== undefined && { group_url: groupUrl }),
    },
    problem: chatSafe(text),
    advice: isSaid
      ? "Then have the producers resend the lost records, and check the consumer groups' offsets."
      : chatSafe(advice),
    isFixedByNextSteps: isFixedByNextSteps(name),
  }
}
