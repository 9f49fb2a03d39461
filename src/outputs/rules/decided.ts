/** The rules for the alerts that the exporter decides. They are derived from the table of faults. */
import { fixedCautionOf } from '../../answers/advice/alert-cautions.ts'
import { adviceWithoutSteps, conditionOf, isFixedByNextSteps } from '../alerts/alert-text.ts'
import {
  alertingKinds,
  alertRules,
  isAboutGroup,
  subjectLabels,
  type AlertName,
} from '../../engine/tracking/faults/alerts.ts'
import { faultKinds } from '../../engine/tracking/faults/kinds.ts'
import { ofGroup } from './consumers.ts'
import { descriptionOf, lookups } from './lookups.ts'
import { cluster, group, logDir } from './placeholders.ts'
import { alertLabelsRule, firingWithLabels } from './routing.ts'
import type { Alerting, PrometheusRule } from './rule.ts'
import { waitOf } from './waits.ts'

/** Alert -> the metric with the time of its last event. Each of these alerts fires for an hour after the event. */
const eventTimes: Readonly<Partial<Record<AlertName, string>>> = {
  KafkaRecordsTruncated: 'kafka_ha_last_truncation_timestamp_seconds',
  KafkaCanaryRecordsLost: 'kafka_ha_last_canary_loss_timestamp_seconds',
  KafkaUncleanLeaderElection: 'kafka_ha_last_unclean_election_timestamp_seconds',
}

/**
 * Additional expressions for what the exporter cannot decide. An exporter whose probes have stalled decides nothing, so
 * Prometheus has to notice the stall.
 */
export const undecidable: Readonly<Partial<Record<AlertName, string>>> = {
  KafkaHaBlind: `0 * (max by (${cluster}, source) (max_over_time(kafka_ha_source_up{source="liveness"}[2m])) == 0)
and on (${cluster}) max by (${cluster}) (min_over_time(kafka_ha_cluster_reachable[2m])) == 1`,
}

/** Identifies an alert in the exporter's series. */
export const alertLabels = `${cluster}, alertname, ${subjectLabels.join(', ')}, routing_id`

/**
 * The alerts that wait for minutes and need all exporters to agree. For these alerts, the rules use each exporter's
 * last state of the past two minutes, so an outdated "inactive" can delay the alert for that long. The delay matters
 * little here, but would be too long for an alert about an outage.
 */
const slowWithVeto = alertingKinds
  .map((kind) => faultKinds[kind].alert)
  .filter(({ agreement, forMs }) => agreement === 'all' && forMs > 0)
  .map(({ name }) => name)
const slowStates = `last_over_time(kafka_ha_alert_state{alertname=~"${slowWithVeto.join('|')}"}[2m])`

export const sharedRules: readonly PrometheusRule[] = [
  {
    record: 'kafka_ha:alert:state',
    comment: `
      What the exporters of a cluster say together: 0 inactive, 1 pending, 2 firing. Absent if none of them knows.
      One exporter is enough for what Kafka reports. What an exporter's own network could cause needs all of them.
      For the alerts that wait for minutes, all must see the fault, but only one must have waited: another may have restarted.
      last_over_time bridges a missed scrape.`,
    expr: `
      max by (${alertLabels}, agreement) (
        last_over_time(kafka_ha_alert_state{agreement="any"}[2m])
      )
      or
      max by (${alertLabels}, agreement) (${slowStates})
      * (min by (${alertLabels}, agreement) (${slowStates}) > bool 0)
      or
      min by (${alertLabels}, agreement) (kafka_ha_alert_state{agreement="all"})`,
  },
  {
    record: 'kafka_ha:alert:active',
    comment: `
      An alert begins at state 2, unless the exporter that granted a turn explains it by maintenance, or after a deferred wait.
      It then lasts until state 0, also while its state is unknown or an exporter restarts. It also ends if its cluster
      is retired, or if no exporter has reported its subject for 5 minutes although they check every subject.`,
    expr: `
      (
        kafka_ha:alert:state == 2
        unless on (${alertLabels}, agreement) (
          present_over_time(kafka_ha_alert_planned[2m]) unless kafka_ha_alert_state == 2
        )
        or
        2 + 0 * (
          time() - kafka_ha:alert:deferred_since
          >= min by (${ofGroup}) (kafka_ha_alert_deferred_wait_seconds)
        )
        or
        kafka_ha:alert:active{alertname!~"${Object.keys(eventTimes).join('|')}"}
        unless kafka_ha:alert:state == 0
        unless (
          kafka_ha:alert:active
          and on (${cluster}, alertname)
          min by (${cluster}, alertname) (kafka_ha_alert_all_checked) == 1
          unless on (${alertLabels}, agreement)
          present_over_time(kafka_ha_alert_state[5m])
          unless on (${ofGroup})
          present_over_time(kafka_ha_alert_deferred_wait_seconds[2m])
        )
      )
      unless on (${cluster}) kafka_ha:cluster:retired`,
  },
  alertLabelsRule,
  {
    record: 'kafka_ha:alert:firing',
    comment: `
      The value is the id under which annotations look up their text, or 0 if no exporter has one.
      Of the exporters that see the fault, the text comes from the one that sees the most of the cluster.`,
    expr: `
      max by (${alertLabels}) (
        kafka_ha_alert_text_id
        and topk by (${alertLabels}) (1, kafka_ha_alert_text_rank)
      )
      and on (${alertLabels}) kafka_ha:alert:active
      or 0 * max without (agreement) (kafka_ha:alert:active)`,
  },
]

const { problem, ended, first_steps, affected, steps, steps_at, incident_url, page_url } = lookups

export const stepAnnotations = { affected, steps, steps_at, incident_url, status_url: page_url }

/** The labels that can have any character. */
const freeTexts: Readonly<Record<string, string>> = { consumergroup: group, log_dir: `log_dir=${logDir}` }

/** The description for when no exporter has a text. */
export function fixedDescriptionOf(name: AlertName): string {
  const { by = [], summary } = alertRules[name]
  const subject = by.map((label) => freeTexts[label] ?? `${label}={{ $labels.${label} }}`).join(', ')
  const caveat = eventTimes[name] === undefined && 'This may be out of date: no exporter has details now.'
  return [summary, subject && `(${subject})`, caveat, adviceWithoutSteps(name), fixedCautionOf(name)]
    .filter(Boolean)
    .join(' ')
}

export const whenFired = (name: AlertName): string =>
  `The exporter fires this when ${conditionOf(name)}.\nDefault wait: ${waitOf(name)}.`

export function decidedRule(name: AlertName): Alerting {
  const { by = [], severity, component, summary } = alertRules[name]
  const labels = [cluster, ...by].join(', ')
  const firing = isAboutGroup(name)
    ? firingWithLabels(name)
    : `max by (${labels}) (kafka_ha:alert:firing{alertname="${name}"})`
  const time = eventTimes[name]
  const withoutDecision =
    time === undefined ? undecidable[name] : `0 * group by (${labels}) (time() - max_over_time(${time}[1h]) < 3600)`
  // A fixed caution (a sentence on what not to do) is enough here. The cautions that depend on the state of the cluster
  // come with the exporter's steps.
  const caution = fixedCautionOf(name)
  return {
    alert: name,
    comment: whenFired(name),
    expr: withoutDecision === undefined ? firing : `${firing}\nor ${withoutDecision}`,
    severity,
    component,
    summary,
    description: descriptionOf(fixedDescriptionOf(name)),
    moreAnnotations: isFixedByNextSteps(name)
      ? { problem, ended, first_steps, ...(caution !== '' && { caution }), ...stepAnnotations }
      : { problem, ended, steps_at, [isAboutGroup(name) ? 'group_url' : 'status_url']: page_url },
  }
}
