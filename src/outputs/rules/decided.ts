/**
 * The rules that pass on the alerts that the exporter decides. They are derived from the table of faults. No rule reads
 * the result of another, so they do not depend on how a ruler stores, labels or delays its own series.
 */
import { fixedCautionOf } from '../../answers/advice/alert-cautions.ts'
import { lookbackMinutes } from '../../engine/tracking/alert-lifecycle/held.ts'
import {
  alertingKinds,
  alertRules,
  isAboutGroup,
  isRouted,
  type AlertName,
} from '../../engine/tracking/faults/alerts.ts'
import { faultKinds } from '../../engine/tracking/faults/kinds.ts'
import { adviceWithoutSteps, conditionOf } from '../alerts/alert-text.ts'
import { descriptionOf, lookups } from './lookups.ts'
import { cluster, group, logDir, replica, withDefaultLabels } from './placeholders.ts'
import type { Alerting } from './rule.ts'
import { waitOf } from './waits.ts'

/** The labels that identify an alert: those of the cluster, and those of the alert's subject. */
const identityOf = (name: AlertName): string => [cluster, ...(alertRules[name].by ?? [])].join(', ')

/**
 * The label names that targets and entries of `group.limits` most often share. A collision of any other name needs
 * `honor_labels`.
 */
const ownerLabels = ['team', 'owner']

/** Prometheus renames a series' label to exported_NAME if the target has a label of that name. This undoes that. */
function withEntryLabels(expr: string): string {
  return ownerLabels.reduce(
    (inner, name) => `label_replace(${inner}, "${name}", "$1", "exported_${name}", "(.+)")`,
    expr,
  )
}

const ofConsumerGroup = `(${identityOf('KafkaConsumerGroupBehind')})`
/**
 * Each exporter's last decision on a group that is over its limit, and whose consumers no running exporter has seen. An
 * exporter that restarts without a state file takes such a group for abandoned. The 3 days match `groupAbandonedAfterMs`.
 */
const ofForgottenGroup = `or (
    last_over_time(kafka_ha_alert_firing{alertname="KafkaConsumerGroupBehind"}[3d])
    and on ${ofConsumerGroup} last_over_time(kafka_ha_consumergroup_over_limit[${lookbackMinutes}m]) == 1
    unless on ${ofConsumerGroup} present_over_time(kafka_ha_consumergroup_in_use[${lookbackMinutes}m])
  )`

/** The alerts that any exporter fires. The value is the id of an exporter's text, or 1 while no exporter has one. */
function firing(name: AlertName): string {
  const ofAlert = `{alertname="${name}"}`
  const current = `kafka_ha_alert_firing_text_id${ofAlert} or last_over_time(kafka_ha_alert_firing${ofAlert}[${lookbackMinutes}m])`
  const series = `\n  ${current}${name === 'KafkaConsumerGroupBehind' ? `\n  ${ofForgottenGroup}` : ''}\n`
  // Aggregate with `without` and not with `by`, because the names of the labels from the limits are not known here.
  return isRouted(name)
    ? `max without (alertname, routing_id, ${replica}) (${withDefaultLabels(withEntryLabels(series))}) > 0`
    : `max by (${identityOf(name)}) (${series}) > 0`
}

/**
 * The subjects whose fault the exporters refute.
 * - `all`: an exporter's own network could cause the fault, so one exporter that sees no fault refutes it.
 * - `any`: Kafka reports the fault, so no exporter may see it. An exporter that saw it still counts after a missed scrape.
 *
 * An alert with faults of both kinds is refuted only if each of them is.
 *
 * If an `all` alert has a wait (`forMs`), an exporter that saw no fault still refutes it for 2 minutes after its last
 * scrape. An alert without a wait uses only current scrapes, because a dead exporter's last sample would delay its page.
 */
function refuted(name: AlertName): string {
  const alerts = alertingKinds.map((kind) => faultKinds[kind].alert).filter((alert) => alert.name === name)
  const agreements = [...new Set(alerts.map(({ agreement }) => agreement))]
  const isMixed = agreements.length > 1
  const hasWait = alerts.every(({ forMs }) => forMs > 0)
  const parts = agreements.map((agreement) => {
    const state = `kafka_ha_alert_state{alertname="${name}"${isMixed ? `,agreement="${agreement}"` : ''}}`
    return agreement === 'all'
      ? `min by (${identityOf(name)}) (${hasWait ? `last_over_time(${state}[2m])` : state}) == 0`
      : `max by (${identityOf(name)}) (${state} or last_over_time(${state}[2m]) > 0) == 0`
  })
  return isMixed ? `(${parts.join(' and ')})` : parts.join('')
}

/**
 * The subjects whose fault an exporter explains by maintenance, unless that exporter fires the alert itself. The
 * explanation counts for 2 more minutes, because another exporter may see the recovery later.
 */
function planned(name: AlertName): string {
  const recent = (family: string): string => `last_over_time(${family}{alertname="${name}"}[2m])`
  return `(${recent('kafka_ha_alert_planned')} unless ignoring (agreement) ${recent('kafka_ha_alert_firing')} == 1)`
}

const ofDisk = `(${identityOf('KafkaDiskFullSoon')})`
/** Looks back for longer than the 6 to 7 hours that a new exporter needs to forecast a day. */
const beforeRestart = (family: string): string => `last_over_time(${family}{alertname="KafkaDiskFullSoon"}[8h])`

/** What an exporter cannot decide. `comments` explains each part. */
const undecidable: Readonly<Partial<Record<AlertName, string>>> = {
  KafkaDiskFullSoon: `or max by ${ofDisk} (${beforeRestart('kafka_ha_alert_firing')}) > 0
  and on ${ofDisk} present_over_time(kafka_ha_log_dir_usable_bytes[30m])
  unless on ${ofDisk} ${beforeRestart('kafka_ha_alert_state')} == 0`,
  KafkaHaBlind: `or 0 * (max by (${cluster}, source) (max_over_time(kafka_ha_source_up{source="liveness"}[2m])) == 0)
and on (${cluster}) max by (${cluster}) (min_over_time(kafka_ha_cluster_reachable[2m])) == 1`,
}

const comments: Readonly<Partial<Record<AlertName, string>>> = {
  KafkaDiskFullSoon:
    'The last part keeps the alert after a restart without a state file, until an exporter knows the trend again.',
  KafkaHaBlind:
    'The last part is for an exporter whose probes have stalled, so that it decides nothing. Its value 0 has no text.',
  KafkaConsumerGroupBehind: `The alerts about groups keep the labels and the severity from group.limits. label_replace restores a team or owner that
a target's label has displaced, and sets the default severity.
The part with [3d] keeps the alert after a restart without a state file, while the group is over its limit without consumers.`,
}

/** The labels that can have any character. */
const freeTexts: Readonly<Record<string, string>> = { consumergroup: group, log_dir: `log_dir=${logDir}` }

/** The description for when no exporter has a text. */
function fixedDescriptionOf(name: AlertName): string {
  const { by = [], summary, isAboutDataLoss = false } = alertRules[name]
  const subject = by.map((label) => freeTexts[label] ?? `${label}={{ $labels.${label} }}`).join(', ')
  const caveat = !isAboutDataLoss && 'This may be out of date: no exporter has details now.'
  return [summary, subject && `(${subject})`, caveat, adviceWithoutSteps(name), fixedCautionOf(name)]
    .filter(Boolean)
    .join(' ')
}

const { problem, ended, first_steps, steps_at, incident_url, page_url, runbook_url } = lookups
const ofCluster = { problem, ended, first_steps, steps_at, status_url: page_url, incident_url }
const ofGroup = { problem, ended, steps_at, group_url: page_url }

const lines = (...texts: readonly (string | undefined)[]): string => texts.filter(Boolean).join('\n')

export function decidedRule(name: AlertName): Alerting {
  const { severity, component, summary } = alertRules[name]
  const vetoes = [refuted(name), planned(name)].map((veto) => `unless on (${identityOf(name)}) ${veto}`)
  return {
    alert: name,
    comment: lines(
      `The exporter fires this when ${conditionOf(name)}.`,
      `Default wait: ${waitOf(name)}.`,
      comments[name],
    ),
    expr: lines(firing(name), ...vetoes, undecidable[name]),
    plainExpr: lines(firing(name), undecidable[name]),
    severity,
    component,
    summary,
    description: descriptionOf(fixedDescriptionOf(name)),
    moreAnnotations: isAboutGroup(name) ? ofGroup : ofCluster,
    defaultRunbookUrl: runbook_url,
  }
}
