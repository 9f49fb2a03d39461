/**
 * The recommended rules, for one exporter for each cluster. No rule reads the result of another, so they do not depend
 * on how a ruler stores, labels or delays its own series.
 */
import { lookbackMinutes } from '../../engine/tracking/alert-lifecycle/held.ts'
import { alertNames, alertRules, isAboutGroup, type AlertName } from '../../engine/tracking/faults/alerts.ts'
import { fixedDescriptionOf, undecidable, whenFired } from './decided.ts'
import { allAlerts } from './groups.ts'
import { descriptionOf, lookups, watchedClusters } from './lookups.ts'
import { cluster, clusterName, exporter, interval, replica, target, withDefaultLabels } from './placeholders.ts'
import { furtherGroups, isPlaced } from './placement.ts'
import { withEntryLabels } from './routing.ts'
import type { Alerting, RuleGroup } from './rule.ts'
import { unindented } from './rule-file.ts'

function expressionOf(name: AlertName): string {
  const labels = [cluster, ...(alertRules[name].by ?? [])].join(', ')
  const ofAlert = `{alertname="${name}"}`
  const firing = `\n  kafka_ha_alert_firing_text_id${ofAlert} or last_over_time(kafka_ha_alert_firing${ofAlert}[${lookbackMinutes}m])\n`
  // Aggregate with `without` and not with `by`, because the names of the labels from group.limits are not known here.
  if (isAboutGroup(name))
    return `max without (alertname, routing_id, ${replica}) (${withDefaultLabels(withEntryLabels(firing))}) > 0`
  return [`max by (${labels}) (${firing}) > 0`, undecidable[name] ?? []].flat().join('\nor ')
}

const { problem, ended, first_steps, steps_at, incident_url, page_url, runbook_url } = lookups
const ofCluster = { problem, ended, first_steps, steps_at, status_url: page_url, incident_url }
const ofGroup = { problem, ended, steps_at, group_url: page_url }

const comments: Readonly<Partial<Record<AlertName, string>>> = {
  KafkaHaBlind:
    'The second part is for an exporter whose probes have stalled, so that it decides nothing. Its value 0 has no text.',
  KafkaConsumerGroupBehind: `
    The alerts about groups keep the labels and the severity from group.limits. label_replace restores a team or owner that
    a target's label has displaced, and sets the default severity.`,
}

function decidedRule(name: AlertName): Alerting {
  const { severity, component, summary } = alertRules[name]
  return {
    alert: name,
    comment: `${whenFired(name)}\n${unindented(comments[name] ?? '')}`.trim(),
    expr: expressionOf(name),
    severity,
    component,
    summary,
    description: descriptionOf(fixedDescriptionOf(name)),
    moreAnnotations: isAboutGroup(name) ? ofGroup : ofCluster,
    defaultRunbookUrl: runbook_url,
  }
}

const seen = (range: string): string => `present_over_time(kafka_ha_cluster_reachable[${range}])`
const isZero = (metric: string): string => `min by (${cluster}, instance) (last_over_time(${metric}[2m])) == 0`
const theExporter = `${clusterName}: The exporter at {{ $labels.instance }}`
const unnamed = (metric: string, matchers = ''): string =>
  `present_over_time(${metric}{kafka_cluster=""${matchers}}[6h])`

/**
 * The alerts that an exporter cannot decide about itself. Their remaining fields are taken from the full rule of the
 * same name.
 */
const aboutExporters: Readonly<Record<string, Pick<Alerting, 'comment' | 'expr' | 'description' | 'for'>>> = {
  KafkaHaNoExporter: {
    comment: `
      Fires before the other alerts lose their last sample, also if a remote write sends no staleness markers.
      The first three "unless" leave out an exporter that has been given a kafka_cluster: on the same target, on a new one with
      the same cluster id, or before it had ever read a cluster id. The last line leaves out a cluster that was removed from a
      running fleet.`,
    expr: `
      group by (${cluster}) (
        ${seen('6h')}
        unless (${unnamed('kafka_ha_cluster_reachable')} and ignoring (kafka_cluster) ${seen('2m')})
        unless on (${cluster}, instance) (
          ${unnamed('kafka_ha_cluster_info', ',cluster_id!=""')} and on (${exporter}, cluster_id)
          (present_over_time(kafka_ha_cluster_info{kafka_cluster!=""}[6h]) and on (${cluster}) ${seen('2m')})
        )
        unless (
          ${unnamed('kafka_ha_cluster_reachable')}
          unless on (${cluster}, instance) ${unnamed('kafka_ha_cluster_info', ',cluster_id!=""')}
          and on (${exporter}) present_over_time(kafka_ha_cluster_reachable{kafka_cluster!=""}[2m])
        )
      )
      unless on (${cluster}) (${seen('2m')}
      or (${seen('6h')} and on (${exporter}, instance) kafka_ha_clusters unless on (${target}) kafka_ha_cluster_configured))`,
    for: '1m',
    description: `Prometheus cannot scrape any exporter of ${clusterName}. The cluster's other alerts will resolve even if their faults last. Check the exporter and its scrape.`,
  },
  KafkaHaNoDecisions: {
    comment: 'Fires when an exporter is scraped, but the series that these rules read are missing.',
    expr: `group by (${cluster}) (${seen('2m')} unless present_over_time(kafka_ha_alert_firing_series[2m]))`,
    description: `Prometheus gets no decisions for ${clusterName}. Upgrade the exporter, and check that no relabeling drops kafka_ha_alert_*.`,
  },
  KafkaHaNeverScraped: {
    comment: 'Fires when no exporter has been scraped for 6 hours.',
    expr: 'absent_over_time(kafka_ha_cluster_reachable[6h])',
    description: 'No Kafka alert can fire. Add the exporter to the scrape configuration.',
  },
  KafkaHaExporterDown: {
    comment: 'Fires when a target is down that had the series of an exporter, or has kafka-ha in its job name.',
    expr: `up == 0 and on (${exporter}, instance) (${seen('6h')} or up{job=~".*kafka-ha.*"})`,
    description: `The exporter at {{ $labels.instance }} ({{ $labels.job }}) does not respond.${watchedClusters} Check its process, host and network.`,
  },
  KafkaHaLogNotRead: {
    comment: 'Fires when an exporter cannot read a log file on its own disk.',
    expr: isZero('kafka_ha_log_file_up{log_origin=""}'),
    description: `${theExporter} cannot read a log file that it follows. Its status page has the path and the error.`,
  },
  KafkaHaStateFileUnusable: {
    comment: 'Fires when an exporter cannot use its --state.file.',
    expr: isZero('kafka_ha_state_file_up'),
    description: `${theExporter} does not save its state, so a restart can end its alerts early. Its log has the error.`,
  },
  KafkaHaConfigReloadFailed: {
    comment: "Fires when an exporter's last reload has failed.",
    expr: isZero('kafka_ha_config_last_reload_successful'),
    description: `${theExporter} rejected its new configuration, and may not start with it. Its log has the error.`,
  },
}

const exporterRules = allAlerts.flatMap(({ alert, severity, component, summary, for: wait }): readonly Alerting[] => {
  const own = aboutExporters[alert]
  if (own === undefined) return []
  // These alerts have no default runbook link, because the exporter serves the runbook, and may be down.
  return [{ alert, severity, component, summary, ...(wait && { for: wait }), ...own, defaultRunbookUrl: '' }]
})

const placedAlerts = alertNames.filter(isPlaced)
const aboutKafka = (severity: Alerting['severity']): readonly Alerting[] =>
  placedAlerts.filter((name) => !isAboutGroup(name) && alertRules[name].severity === severity).map(decidedRule)

export const plainGroups: readonly RuleGroup[] = [
  { name: 'kafka-ha-outage', interval, rules: aboutKafka('critical') },
  { name: 'kafka-ha-kafka', interval, rules: aboutKafka('warning') },
  { name: 'kafka-ha-consumers', interval, rules: placedAlerts.filter(isAboutGroup).map(decidedRule) },
  ...furtherGroups(decidedRule),
  { name: 'kafka-ha-exporter', rules: exporterRules },
]
