/**
 * The table of rules, rendered for one exporter for each cluster. No rule reads the result of another, and no template
 * has a query, so they do not depend on how a ruler stores, labels or delays its own series.
 */
import { fixedCautionOf } from '../advice/alert-cautions.ts'
import { lookbackMinutes } from '../alert-lifecycle/held.ts'
import { adviceWithoutSteps } from '../alerts/alert-text.ts'
import { alertNames, alertRules, isAboutGroup, type AlertName } from '../verdicts/faults/alerts.ts'
import { undecidable } from './decided.ts'
import { allAlerts } from './groups.ts'
import { cluster, exporter, interval, replica, target, withDefaultLabels } from './placeholders.ts'
import { withEntryLabels } from './routing.ts'
import type { Alerting, Group } from './rule.ts'

function expressionOf(name: AlertName): string {
  const labels = [cluster, ...(alertRules[name].by ?? [])].join(', ')
  const last = `last_over_time(kafka_ha_alert_firing{alertname="${name}"}[${lookbackMinutes}m])`
  // The names of the labels from group.limits are not known here, so they can pass only through `without`.
  if (isAboutGroup(name))
    return `max without (alertname, routing_id, ${replica}) (${withDefaultLabels(withEntryLabels(last))}) > 0`
  return [`max by (${labels}) (${last}) > 0`, undecidable[name] ?? []].flat().join('\nor ')
}

function decidedRule(name: AlertName): Alerting {
  const { severity, component, summary } = alertRules[name]
  const description = `${adviceWithoutSteps(name)} ${fixedCautionOf(name)}`.trim()
  return { alert: name, expr: expressionOf(name), severity, component, summary, description }
}

const seen = (range: string): string => `present_over_time(kafka_ha_cluster_reachable[${range}])`
const isZero = (metric: string): string => `min by (${cluster}, instance) (last_over_time(${metric}[2m])) == 0`
const seeLog = "The exporter's log has the error."

/** What an exporter cannot decide about itself. The other columns are those of the full rule. */
const aboutExporters: Readonly<Record<string, Pick<Alerting, 'expr' | 'description' | 'for'>>> = {
  // It must fire before the other alerts lose their last sample, also if a remote write sends no staleness markers.
  // The last line leaves out a cluster that was removed from a running fleet.
  KafkaHaNoExporter: {
    expr: `
      group by (${cluster}) (${seen('6h')})
      unless on (${cluster}) (${seen('2m')}
      or (${seen('6h')} and on (${exporter}, instance) kafka_ha_clusters unless on (${target}) kafka_ha_cluster_configured))`,
    for: '1m',
    description:
      "Check the exporter and its scrape. The cluster's other alerts will resolve even if their faults last.",
  },
  KafkaHaNoDecisions: {
    expr: `group by (${cluster}) (${seen('2m')} unless present_over_time(kafka_ha_alert_firing_series[2m]))`,
    description: 'Upgrade the exporter, and check that no relabeling drops kafka_ha_alert_*.',
  },
  KafkaHaNeverScraped: {
    expr: 'absent_over_time(kafka_ha_cluster_reachable[6h])',
    description: 'No Kafka alert can fire. Add the exporter to the scrape configuration.',
  },
  KafkaHaExporterDown: {
    expr: `up == 0 and on (${exporter}, instance) (${seen('6h')} or up{job=~".*kafka-ha.*"})`,
    description: 'Check its process, host and network.',
  },
  KafkaHaStateFileUnusable: { expr: isZero('kafka_ha_state_file_up'), description: seeLog },
  KafkaHaConfigReloadFailed: { expr: isZero('kafka_ha_config_last_reload_successful'), description: seeLog },
}

const exporterRules = allAlerts.flatMap(({ alert, severity, component, summary, for: wait }): readonly Alerting[] => {
  const own = aboutExporters[alert]
  return own === undefined ? [] : [{ alert, severity, component, summary, ...(wait && { for: wait }), ...own }]
})

const aboutKafka = (severity: Alerting['severity']): readonly Alerting[] =>
  alertNames.filter((name) => !isAboutGroup(name) && alertRules[name].severity === severity).map(decidedRule)

export const plainGroups: readonly Group[] = [
  { name: 'kafka-ha-outage', interval, rules: aboutKafka('critical') },
  { name: 'kafka-ha-kafka', interval, rules: aboutKafka('warning') },
  { name: 'kafka-ha-consumers', interval, rules: alertNames.filter(isAboutGroup).map(decidedRule) },
  { name: 'kafka-ha-exporter', rules: exporterRules },
]
