/** The alerts about what only Prometheus knows: which exporters it scrapes, and which clusters no exporter watches. */
import { fired } from './fired.ts'
import { watchedClusters } from './lookups.ts'
import { cluster, clusterName, exporter, missingReplicas, target } from './placeholders.ts'
import type { Alerting } from './rule.ts'

const seen = (range: string): string => `present_over_time(kafka_ha_cluster_reachable[${range}])`
const identified = (range: string): string => `present_over_time(kafka_ha_cluster_info{cluster_id!=""}[${range}])`
/** The time of a series' last sample within 6 hours. */
const lastSeen = (metric: string): string => `max_over_time(timestamp(${metric})[6h:30s])`
/**
 * The time of a series' last sample within a day, rounded up to 30 s. It uses `time()`, because `timestamp` in a long
 * subquery takes many times the CPU.
 */
const lastStep = (metric: string): string => `max_over_time((0 * present_over_time(${metric}[30s]) + time())[1d:30s])`
/** When each cluster first reported its id under its labels. Any time before the last 12 hours counts as 12 hours ago. */
const firstSeen = `min by (${cluster}, cluster_id) (min_over_time((0 * kafka_ha_cluster_info{cluster_id!=""} + time())[12h:30s]))`
const ofOurJob = 'up{job=~".*kafka-ha.*"}'
/** For how long an exporter that is down is still recognized by its earlier series, whatever its job's name. */
const remembered = '7d'
const unnamed = (metric: string, matchers = ''): string =>
  `present_over_time(${metric}{kafka_cluster=""${matchers}}[6h])`
/**
 * The clusters that were removed from a fleet: the last process to list the cluster has since been scraped without it.
 * If several processes listed it last, that must be true of each. `lastTime` builds the query for the time of a
 * metric's last sample, and that query's range limits how long a removal is remembered.
 */
function removedFromFleet(lastTime: (metric: string) => string): string {
  const listed = lastTime('kafka_ha_cluster_configured')
  const listedLast = `${listed} == on (${target}) group_left () max by (${target}) (${listed})`
  const scraped = `max by (${exporter}, instance) (${lastTime('kafka_ha_clusters')})`
  return `min by (${target}) ((${listedLast}) < bool on (${exporter}, instance) group_left () ${scraped}) == 1`
}
/** The clusters that were reported within `range` by an exporter that is now down. */
const withTargetDown = (range: string): string => `(${seen(range)} and on (${exporter}, instance) up == 0)`

export const targetRules: readonly Alerting[] = [
  {
    alert: 'KafkaHaExporterDown',
    comment: `
      Fires when a target is down that had the series of an exporter within a week, or has kafka-ha in its job name.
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
        ${seen('6h')}
        # The exporter has been given a kafka_cluster, on the same target.
        unless (${unnamed('kafka_ha_cluster_reachable')} and ignoring (kafka_cluster) ${seen('2m')})
        # It has been given a kafka_cluster, on a new target with the same cluster id.
        unless on (${cluster}, instance) (
          ${unnamed('kafka_ha_cluster_info', ',cluster_id!=""')} and on (${exporter}, cluster_id)
          (present_over_time(kafka_ha_cluster_info{kafka_cluster!=""}[6h]) and on (${cluster}) ${seen('2m')})
        )
        # It has been given a kafka_cluster before it had ever read a cluster id.
        unless (
          ${unnamed('kafka_ha_cluster_reachable')}
          unless on (${cluster}, instance) ${unnamed('kafka_ha_cluster_info', ',cluster_id!=""')}
          and on (${exporter}) present_over_time(kafka_ha_cluster_reachable{kafka_cluster!=""}[2m])
        )
        # The job was renamed: the same address reports the same cluster id with other labels.
        unless on (${cluster}, instance) (${identified('6h')} and on (instance, cluster_id) ${identified('2m')})
      )
      # The job was renamed and has a new address: another job reports the same cluster id and kafka_cluster, and began
      # to do so over 2 minutes after the old job. If the other job has done so for 12 hours, it watches a copy.
      unless on (${cluster}) (
        ${firstSeen} + 120
        < on (cluster_id, kafka_cluster) group_left ()
        max by (cluster_id, kafka_cluster) (${firstSeen} and on (${cluster}) ${seen('2m')})
        # Do not assume a rename if one of the cluster's old exporters is down, or if the old job has a target that is
        # down and did not exist 12 hours ago, such as a replacement pod that cannot start.
        unless on (${cluster}) ${withTargetDown('6h')}
        unless on (${exporter}) (up == 0 unless up offset 12h)
      )
      # The cluster was renamed and has a new address: no target of the old name is down, and the same cluster id first
      # appeared in the job under a new name, within 10 minutes of the old name's last scrape.
      unless on (${cluster}) (
        abs(
          max by (${cluster}, cluster_id) (${lastSeen('kafka_ha_cluster_info{cluster_id!=""}')})
          - on (${exporter}, cluster_id) group_left ()
          max by (${exporter}, cluster_id) (${firstSeen} and on (${cluster}) ${seen('2m')})
        ) < 600
        unless on (${cluster}) ${withTargetDown('6h')}
      )
      # The cluster is scraped.
      unless on (${cluster}) ${seen('2m')}
      # The cluster was removed from a fleet: the process that listed it last has been scraped since.
      unless on (${target}) (${removedFromFleet(lastSeen)})
      # Prometheus has no target for a fleet's cluster.
      or on (${target}) group by (${cluster}) (
        kafka_ha_cluster_configured and kafka_ha_cluster_configured offset 2m unless on (${target}) ${seen('2m')}
      )
      # The cluster's exporters have been down for over 6 hours, and their targets still exist. A cluster that has been
      # renamed or removed from a running fleet does not count.
      or on (${target}) group by (${cluster}) (
        ${identified(remembered)} and on (${exporter}, instance) up == 0
        unless on (${target}) ${seen('6h')}
        unless on (${exporter}, instance) ${seen('6h')}
        unless on (${exporter}, cluster_id) ${identified('6h')}
        unless on (${exporter}) present_over_time(kafka_ha_clusters[6h])
      )
      # The alert has fired for a fleet's cluster, that fleet's process is still down, and the cluster was not removed.
      or on (${target}) group by (${cluster}) (
        ${fired('KafkaHaNoExporter')}
        and on (${target}) (up{kafka_cluster!=""} and on (${exporter}, instance) up{kafka_cluster=""} == 0)
        unless on (${target}) ${seen('6h')}
        unless on (${target}) (${removedFromFleet(lastStep)})
      )
      # The alert has fired, the job has had no running exporter for 6 hours, and one of the job's exporters is down.
      # Removing a cluster's targets must end its alert. So a cluster that was scraped within 7 days keeps firing only
      # while one of its own targets is down.
      or on (${target}) group by (${cluster}) (
        ${fired('KafkaHaNoExporter')}
        and on (${exporter}) (up == 0 and on (${exporter}, instance) ${fired('KafkaHaExporterDown')})
        unless on (${exporter}) (${seen('6h')} or present_over_time(kafka_ha_clusters[6h]))
        unless on (${target}) (${seen(remembered)} unless on (${target}) ${withTargetDown(remembered)})
      )
      # A job has kafka-ha in its name, and all its targets have been down for 6 hours, or from the start.
      or on (${exporter}) max by (${exporter}) (${ofOurJob} and up offset 2m) == 0 unless on (${exporter}) ${seen('6h')}`,
    for: '1m',
    severity: 'critical',
    component: 'exporter',
    summary: 'No exporter is watching the cluster.',
    description: `Prometheus cannot scrape any exporter of ${clusterName}. The cluster's other alerts will resolve even if their faults last. Check the exporter and its scrape.`,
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
