/** The table of Prometheus rules, in the order of the file. */
import { alertNames, alertRules, isAboutGroup, type AlertName } from '../../engine/tracking/faults/alerts.ts'
import { canarySloRules } from './canary-slo.ts'
import { decidedRule } from './decided.ts'
import { exporterRules } from './exporter.ts'
import { interval } from './placeholders.ts'
import type { Alerting, RuleGroup } from './rule.ts'
import { replicaMissing, targetRules } from './targets.ts'

/** Hosted rulers take at most this many rules in a group. */
const maxRules = 20

/** The rules of these alerts, in the groups `name`, `name-2` and so on. */
function decidedGroups(name: string, alerts: readonly AlertName[]): readonly RuleGroup[] {
  return Array.from({ length: Math.ceil(alerts.length / maxRules) }, (_, i) => ({
    name: i === 0 ? name : `${name}-${i + 1}`,
    interval,
    rules: alerts.slice(i * maxRules, (i + 1) * maxRules).map(decidedRule),
  }))
}

const aboutKafka = (severity: Alerting['severity']): readonly AlertName[] =>
  alertNames.filter((name) => !isAboutGroup(name) && alertRules[name].severity === severity)

export const mainGroups: readonly RuleGroup[] = [
  ...decidedGroups('kafka-ha-outage', aboutKafka('critical')),
  ...decidedGroups('kafka-ha-kafka', aboutKafka('warning')),
  ...decidedGroups('kafka-ha-consumers', alertNames.filter(isAboutGroup)),
  { name: 'kafka-ha-exporter', rules: [...targetRules, ...exporterRules] },
]

export const chartGroups: readonly RuleGroup[] = [...mainGroups, { name: 'kafka-ha-replicas', rules: [replicaMissing] }]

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

export const allAlerts: readonly Alerting[] = [...chartGroups, ...canarySloGroups].flatMap(({ rules }) =>
  rules.filter((rule) => 'alert' in rule),
)
