/**
 * Two alerts that follow up on other alerts. The routes of release 1.2.0 need them, to send new steps and to page again
 * during an outage. Today's routes drop them.
 */
import { alertNames, alertRules, type AlertName } from '../../engine/tracking/faults/alerts.ts'
import { alertLabels, stepAnnotations } from './decided.ts'
import { descriptionOf } from './lookups.ts'
import { cluster } from './placeholders.ts'
import type { Alerting } from './rule.ts'

/** The alerts about data loss. They fire for an hour after the outage, and must not keep the outage's incident open. */
export const dataLossAlerts = alertNames.filter((name) => alertRules[name].isAboutDataLoss === true)
export const urgentOutages = alertNames.filter((name) => alertRules[name].isUrgent && !dataLossAlerts.includes(name))
const wasFiring = (name: AlertName): string =>
  `present_over_time(kafka_ha:alert:firing{alertname="${name}"}[10m] offset 2m)`

const withNewSteps = `topk by (${cluster}) (1,
        kafka_ha_alert_new_steps_id > 0
        and topk by (${alertLabels}) (1, kafka_ha_alert_text_rank)
        and on (${cluster}, alertname, broker) ALERTS{alertstate="firing"}
      )`

export const stepsChanged: Alerting = {
  alert: 'KafkaNextStepsChanged',
  comment: `
    Each new list of steps is a new alert. Its id is a value in the exporter's series, because a series that ends
    while Prometheus restarts stays visible for 5 minutes.`,
  expr: `
    count_values by (${cluster}) ("steps_id",
      ${withNewSteps}
    )
    * on (${cluster}) group_left () (
      kafka_ha_alert_text_id and ${withNewSteps}
    )`,
  severity: 'warning',
  component: 'kafka',
  summary: 'The next steps have changed.',
  description: descriptionOf("The next steps have changed. Follow the steps on the exporter's status page."),
  moreAnnotations: stepAnnotations,
}

const paging = (matchers: string): string => `ALERTS{alertstate="firing",severity="critical",${matchers}}`
const isUrgent = `alertname=~"${urgentOutages.join('|')}"`
const ofOutage = paging(`component=~"kafka|quorum",consumergroup="",alertname!~"${dataLossAlerts.join('|')}"`)

export const outageWorsened: Alerting = {
  alert: 'KafkaOutageWorsened',
  comment: `
    An urgent alert has joined a page that is over 10 minutes old, and probably acknowledged. The routes of 1.2.0 page
    for this warning. Routes that give each urgent alert a page of its own do not need it.
    Offline partitions after a lost quorum, and anything after an unreachable cluster, are a partial repair.`,
  expr: `
    max by (${cluster}) (
      kafka_ha:alert:firing and on (${cluster}, alertname) ${paging(isUrgent)}
      unless present_over_time(kafka_ha:alert:firing{${isUrgent}}[10m] offset 2m)
      unless (
        kafka_ha:alert:firing{alertname="KafkaPartitionsLeaderless"}
        and on (${cluster}) ${wasFiring('KafkaQuorumLost')}
      )
    )
    and on (${cluster}) (
      ${ofOutage}
      and ${paging('component=~"kafka|quorum"')} offset 10m
    )
    unless on (${cluster})
    ${wasFiring('KafkaHaClusterUnreachable')}
    or
    max by (${cluster}) (kafka_ha:alert:firing{${isUrgent}})
    and on (${cluster}) ALERTS{alertname="KafkaOutageWorsened"}`,
  severity: 'warning',
  component: 'kafka',
  summary: 'An outage has become worse since its first page.',
  description: descriptionOf("An outage has become worse. Follow the steps on the exporter's status page."),
  moreAnnotations: stepAnnotations,
}
