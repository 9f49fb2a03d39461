/** The table of Prometheus rules, in the order of the file. */
import { deferralRules } from './consumers.ts'
import { decidedRule, sharedRules } from './decided.ts'
import { deprecatedRules } from './deprecated.ts'
import { exporterRules } from './exporter.ts'
import { outageWorsened, stepsChanged } from './follow-ups.ts'
import { interval } from './placeholders.ts'
import { furtherGroups, placed } from './placement.ts'
import type { Alerting, RuleGroup } from './rule.ts'
import { coverageRules, targetRules } from './targets.ts'
import { canarySloRules, diskRules } from './trends.ts'

export const mainGroups: readonly RuleGroup[] = [
  {
    name: 'kafka-ha-outage',
    comment: `
      The exporter decides these alerts, and has already waited (docs/reference/alerts.md). The first rules combine the
      decisions of a cluster's exporters. An alert about data loss in Kafka also outlasts the exporter, for an hour.
      The annotations look up the exporter's own texts. Without them, the description has a fixed text.`,
    interval,
    rules: [...sharedRules, ...placed.outage.map(decidedRule)],
  },
  {
    name: 'kafka-ha-kafka',
    comment: 'The warnings that the exporter decides, the alerts about a migration to KRaft, and the follow-ups.',
    interval,
    rules: [...placed.kafka.map(decidedRule), stepsChanged, outageWorsened],
  },
  {
    name: 'kafka-ha-consumers',
    comment: 'The waits for consumer groups that the exporter leaves to Prometheus.',
    rules: deferralRules,
  },
  {
    name: 'kafka-ha-batched',
    comment: `
      The warnings about consumer groups and logs that the exporter decides. Many of them share one message, which would
      repeat if Prometheus resent them less often than Alertmanager's group_interval.`,
    interval,
    rules: placed.batched.map(decidedRule),
  },
  ...furtherGroups(decidedRule),
  {
    name: 'kafka-ha-disks',
    comment: `
      This alert needs Prometheus' history. While its condition is unknown, the last part of its rule (or ... ALERTS)
      keeps it firing.`,
    rules: diskRules,
  },
  {
    name: 'kafka-ha-targets',
    comment: `
      Which exporters are gone. The clusters of a fleet share one instance, so a join on instance needs kafka_cluster
      too. Joins with up leave out the label cluster, which up lacks if it comes from --kafka.labels.`,
    interval,
    rules: targetRules,
  },
  {
    name: 'kafka-ha-exporter',
    comment: 'Whether the monitoring itself works.',
    rules: [...coverageRules, ...exporterRules],
  },
  {
    name: 'kafka-ha-deprecated',
    comment: 'No alert reads these series. They remain for your own rules and dashboards.',
    rules: deprecatedRules,
  },
]

export const groupsWithoutDeprecated = mainGroups.filter(({ rules }) => rules !== deprecatedRules)

export const canarySloGroups: readonly RuleGroup[] = [
  {
    name: 'kafka-ha-canary-slo',
    comment: `
      Alerts when the canary's failed writes burn the error budget of a 30-day objective. It needs --canary.topic.
      The divisors are the evaluations in a window, so they depend on this interval.`,
    interval: '1m',
    rules: canarySloRules,
  },
]

export const allAlerts: readonly Alerting[] = [...mainGroups, ...canarySloGroups].flatMap(({ rules }) =>
  rules.filter((rule) => 'alert' in rule),
)
