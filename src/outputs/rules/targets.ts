/** The alerts about what only Prometheus knows: which exporters it scrapes, and which clusters no exporter watches. */
import { fired } from './fired.ts'
import { runbookOfJob, watchedClusters } from './lookups.ts'
import { cluster, clusterName, exporter, missingReplicas, target } from './placeholders.ts'
import type { Alerting } from './rule.ts'

const seen = (range: string): string => `present_over_time(kafka_ha_cluster_reachable[${range}])`
const identified = (range: string): string => `present_over_time(kafka_ha_cluster_info{cluster_id!=""}[${range}])`
/** The targets of a job with one of the exporter's usual names. A PodMonitor's job begins with its namespace. */
const ofOurJob = 'up{job=~"(.*/)?kafka-ha|.*kafka-ha-exporter.*"}'
/** For how long an exporter that is down is still recognized by its earlier series, whatever its job's name. */
const remembered = '7d'

export const targetRules: readonly Alerting[] = [
  {
    alert: 'KafkaHaExporterDown',
    comment: `
      Fires when a target is down that had the series of an exporter within a week, or whose job is named after the exporter.
      It then fires for as long as the target is down.
      The first "unless" leaves out the target of a fleet's cluster while its process is down or does not list it.
      The second allows 15 minutes during the cluster's maintenance, which may also stop the exporter's host.`,
    expr: `
      up == 0 and on (${exporter}, instance) (
        ${seen(remembered)} or ${ofOurJob}
        or ${fired('KafkaHaExporterDown')}
      )
      unless (
        up{kafka_cluster!=""} and on (${exporter}, instance) (present_over_time(kafka_ha_clusters[${remembered}]) or up{kafka_cluster=""} == 0)
        unless on (${target}, instance) kafka_ha_cluster_configured
      )
      unless on (${exporter}, instance) (
        ${seen('15m')} unless kafka_ha_cluster_reachable and on (${cluster}) kafka_ha_trouble_planned
      )`,
    for: '75s',
    severity: 'warning',
    component: 'exporter',
    summary: 'Prometheus cannot scrape an exporter.',
    description: `The exporter at {{ $labels.instance }} ({{ $labels.job }}) does not respond{{ with $labels.kafka_cluster }} for {{ . }}.{{ else }}.${watchedClusters}{{ end }} Check its process, host and network.`,
  },
  {
    alert: 'KafkaHaNoExporter',
    comment: `
      Fires before the other alerts lose their last sample, also if a remote write sends no staleness markers.`,
    expr: `
      group by (${cluster}) (
        # The cluster was scraped within 6 hours, or within 7 days by a target that is now down.
        (${seen('6h')} or ${seen(remembered)} and on (${exporter}, instance) up == 0)
        # A running fleet lists its clusters itself. The same address with the same cluster id is a rename.
        unless on (${exporter}, instance) present_over_time(kafka_ha_clusters[2m])
        unless on (${cluster}, instance) (${identified('6h')} and on (instance, cluster_id) ${identified('2m')})
        # Or a running fleet lists the cluster.
        or kafka_ha_cluster_configured and kafka_ha_cluster_configured offset 2m unless on (${target}) ${seen('2m')}
      )
      # But the cluster is not scraped now.
      unless on (${cluster}) ${seen('2m')}
      # Or a job is named after the exporter, and all its targets have been down for 6 hours, or from the start.
      or on (${exporter}) max by (${exporter}) (${ofOurJob} and up offset 2m) == 0 unless on (${exporter}) ${seen('6h')}`,
    for: '1m',
    severity: 'critical',
    component: 'exporter',
    summary: 'No exporter is watching the cluster.',
    description: `Prometheus cannot scrape any exporter of ${clusterName}. The cluster's other alerts will resolve even if their faults last. Check the exporter and its scrape.`,
    defaultRunbookUrl: runbookOfJob('KafkaHaNoExporter'),
  },
  {
    alert: 'KafkaHaNoDecisions',
    comment: 'Fires when an exporter is scraped, but the series that these rules read are missing.',
    expr: `group by (${cluster}) (${seen('2m')} unless present_over_time(kafka_ha_alert_firing_series[2m]))`,
    for: '2m',
    severity: 'critical',
    component: 'exporter',
    summary: 'No exporter of the cluster decides alerts, so an outage would go unnoticed.',
    description: `Prometheus gets no decisions for ${clusterName}. Upgrade the exporter, and check that no relabeling drops kafka_ha_alert_*.`,
  },
  {
    alert: 'KafkaHaClustersMixed',
    comment: 'Fires when exporters with the same labels report different cluster ids.',
    expr: `count by (${cluster}) (group by (${cluster}, cluster_id) (last_over_time(kafka_ha_cluster_info{cluster_id!=""}[2m]))) > 1`,
    for: '15m',
    severity: 'warning',
    component: 'exporter',
    summary: "Several clusters have the same labels and hide each other's alerts.",
    description: `
      {{ $value }} clusters have the labels of ${clusterName}, so a healthy broker in one cluster hides a failed broker with the same id in another.
      Give each cluster its own name: --kafka.labels kafka_cluster=NAME.`,
  },
  {
    alert: 'KafkaHaNeverScraped',
    comment: 'Fires when no exporter has been scraped for 6 hours.',
    expr: 'absent_over_time(kafka_ha_cluster_reachable[6h])',
    for: '30m',
    severity: 'warning',
    component: 'exporter',
    summary: 'Prometheus has these alert rules, but scrapes no kafka-ha-exporter.',
    description: 'No Kafka alert can fire. Add the exporter to the scrape configuration.',
  },
]

/**
 * Only the Helm chart has this rule, because only the chart knows which replicas to expect. A Pending pod has no
 * address, so it has no target that could be down. The wait is long enough for an autoscaler to add a node.
 */
export const replicaMissing: Alerting = {
  alert: 'KafkaHaReplicaMissing',
  expr: missingReplicas,
  for: '10m',
  severity: 'warning',
  component: 'exporter',
  summary: 'Prometheus has no target for an exporter replica.',
  description: `
    Prometheus has no target for the exporter {{ $labels.service }} in the namespace {{ $labels.namespace }}.
    Check whether its pod is Pending or missing. If the pod runs, check that Prometheus selects its ServiceMonitor.`,
}
