/**
 * Gives the alerts about consumer groups the labels of `group.limits`. Their names are not known here, so they can pass
 * only through `without`, and unusual target labels pass with them. Those may differ between exporters, and change with
 * a pod. The recording rule therefore picks the labels of one exporter, and keeps them.
 */
import { cluster, replica, withDefaultLabels } from './placeholders.ts'
import type { Recording } from './rule.ts'

const ofAlert = `${cluster}, alertname, consumergroup, topic, routing_id`

export const alertLabelsRule: Recording = {
  record: 'kafka_ha:alert:labels',
  comment: `The labels from group.limits, as one exporter had them when the alert began.`,
  expr: `
    topk by (${ofAlert}) (1,
      kafka_ha:alert:labels
      or on (${ofAlert})
      group without (${replica}) (last_over_time(kafka_ha_alert_labels[2m]))
    )
    and on (${ofAlert}) kafka_ha:alert:active`,
}

/**
 * The expression of an alert that the exporter decides. When the alert resolves, a rule in another group may see its labels
 * go before `firing` does. `active` goes first, and so prevents an alert without labels.
 */
export function firingWithLabels(name: string): string {
  const firing = `kafka_ha:alert:firing{alertname="${name}"}`
  return `
    max without (alertname, routing_id) (${withDefaultLabels(`
      ${firing}
      * on (${ofAlert}) group_right () kafka_ha:alert:labels
      or on (${ofAlert}) ${firing} and on (${ofAlert}) kafka_ha:alert:active
    `)})`
}
