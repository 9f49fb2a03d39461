/**
 * Gives the alerts about consumer groups the labels of `group.limits`. Their names are not known here, so they can pass
 * only through `without`, and unusual target labels pass with them. Those may differ between exporters, and change with
 * a pod. Each recording rule therefore picks the labels of one exporter, and keeps them.
 */
import { cluster, replica, withDefaultLabels } from './placeholders.ts'
import type { Recording } from './rule.ts'

const ofAlert = `${cluster}, alertname, consumergroup, routing_id`
const ofTopic = `${cluster}, consumergroup, topic`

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

export const topicLabelsRule: Recording = {
  record: 'kafka_ha:consumergroup_topic:labels',
  comment: `The labels from group.limits, as one exporter had them. They stay while the groups are unknown.`,
  expr: `
    topk by (${ofTopic}) (1,
      kafka_ha:consumergroup_topic:labels
      and on (${ofTopic}, routing_id) present_over_time(kafka_ha_alert_topic_labels[3m])
      or on (${ofTopic})
      group without (${replica}) (kafka_ha_alert_topic_labels)
      or on (${ofTopic})
      kafka_ha:consumergroup_topic:labels
      and on (${cluster}) present_over_time(kafka_ha:source:blind{source=~"|topology|offsets|groups"}[3m])
    )`,
}

/** The expression of an alert that the exporter decides. */
export function firingWithLabels(name: string): string {
  const firing = `kafka_ha:alert:firing{alertname="${name}"}`
  return `
    max without (alertname, routing_id) (${withDefaultLabels(`
      ${firing}
      * on (${ofAlert}) group_right () kafka_ha:alert:labels
      or on (${ofAlert}) ${firing}
    `)})`
}

export const unlessIgnored = `unless on (${ofTopic}) present_over_time(kafka_ha_alert_topic_ignored[2m])`

/** `recorded` has a series for each group and topic. The result has one for each `subject` and set of labels. */
export function withTopicLabels(recorded: string, subject: 'group' | 'topic'): string {
  return `max without (routing_id${subject === 'group' ? ', topic' : ''}) (${withDefaultLabels(`
        (
          ${recorded}
          * on (${ofTopic}) group_right () kafka_ha:consumergroup_topic:labels
          or on (${ofTopic}) ${recorded}
        )
        ${unlessIgnored}
      `)})`
}
