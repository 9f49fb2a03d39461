/**
 * Gives the alerts about consumer groups the labels of `group.limits`. The names of these labels are not known here, so
 * the rules must aggregate with `without`, which also keeps any unusual target labels. Target labels may differ between
 * exporters, and change with a pod. The recording rule therefore picks the labels of one exporter, and keeps them.
 */
import { cluster, replica, withDefaultLabels } from './placeholders.ts'
import type { Recording } from './rule.ts'

const ofAlert = `${cluster}, alertname, consumergroup, topic, routing_id`

/**
 * The label names that targets and entries of `group.limits` most often share. A collision of any other name needs
 * `honor_labels`.
 */
const ownerLabels = ['team', 'owner']

/** Prometheus renames a series' label to exported_NAME if the target has a label of that name. This undoes that. */
export function withEntryLabels(expr: string): string {
  return ownerLabels.reduce(
    (inner, name) => `label_replace(${inner}, "${name}", "$1", "exported_${name}", "(.+)")`,
    expr,
  )
}

export const alertLabelsRule: Recording = {
  record: 'kafka_ha:alert:labels',
  comment: `The labels from group.limits, as one exporter had them when the alert began. Its team and owner override the target's.`,
  expr: `
    topk by (${ofAlert}) (1,
      kafka_ha:alert:labels
      or on (${ofAlert})
      group without (${replica}) (
        ${withEntryLabels('last_over_time(kafka_ha_alert_labels[2m])')}
      )
    )
    and on (${ofAlert}) kafka_ha:alert:active`,
}

/**
 * The expression of an alert that the exporter decides, with the labels from `group.limits`. When the alert resolves, a
 * rule in another group may see the series `labels` disappear before `firing` does. The series `active` disappears
 * first, so requiring it prevents an alert without labels.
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
