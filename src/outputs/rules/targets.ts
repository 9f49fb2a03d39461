/** The rules about what only Prometheus knows: which exporters it scrapes, and which clusters no exporter watches. */
import { watchedClusters } from './lookups.ts'
import { cluster, clusterName, defineAt, exporter, target } from './placeholders.ts'
import type { PrometheusRule } from './rule.ts'

export const targetRules: readonly PrometheusRule[] = [
  {
    record: 'kafka_ha:fleet:down',
    comment: `The targets of fleet processes that Prometheus cannot scrape.`,
    expr: `
      up{kafka_cluster=""} == 0
      and on (${exporter}, instance) (present_over_time(kafka_ha_clusters[6h]) or present_over_time(kafka_ha:fleet:down[6h]))`,
  },
  {
    record: 'kafka_ha:cluster:removed',
    comment: `
      1 if every process that recently listed the cluster still responds, and none lists it now. A process that is
      merely gone proves nothing. The value is kept until the cluster's series are too old for any rule. If the
      cluster returns, a 0 ends that.`,
    expr: `
      0 * (
        last_over_time(kafka_ha:cluster:removed[6h]) == 1
        and on (${target}) (kafka_ha_cluster_configured or kafka_ha_cluster_reachable)
      )
      or
      group by (${cluster}) (present_over_time(kafka_ha_cluster_reachable{kafka_cluster!=""}[7h]))
      and on (${target}) (
        last_over_time(kafka_ha:cluster:removed[6h]) == 1
        or
        present_over_time(kafka_ha_cluster_configured[2m])
        unless on (${target}) (
          present_over_time(kafka_ha_cluster_configured[2m]) unless on (${exporter}, instance) kafka_ha_clusters
        )
      )
      unless on (${target}) (kafka_ha_cluster_configured or kafka_ha_cluster_reachable)`,
  },
  {
    record: 'kafka_ha:cluster:unwatched',
    comment: `
      A fleet's cluster without series: its process is down, its own scrape fails, or Prometheus has no target for
      it.`,
    expr: `
      group by (${cluster}) (
        kafka_ha_cluster_configured unless on (kafka_cluster, instance) kafka_ha_cluster_reachable
        or up{kafka_cluster!=""} and on (${exporter}, instance) kafka_ha:fleet:down
      )
      unless on (${target}) (kafka_ha_cluster_reachable or kafka_ha:cluster:removed == 1)`,
  },
  {
    record: 'kafka_ha:cluster:retired',
    comment: `
      A cluster's alerts resolve if it was removed from its fleet, if no exporter has watched it for 6 hours, or if
      it is now watched under different labels. Two clusters may have the same id, so an id alone does not retire a
      cluster that a fleet should be watching.`,
    expr: `
      kafka_ha:cluster:removed == 1
      or
      group by (${cluster}) (present_over_time(kafka_ha_cluster_reachable[1h] offset 6h))
      unless group by (${cluster}) (present_over_time(kafka_ha_cluster_reachable[6h]))
      or
      group by (${cluster}) (
        present_over_time(kafka_ha_cluster_info{cluster_id!=""}[6h]) and on (cluster_id) kafka_ha_cluster_info
      )
      unless group by (${cluster}) (kafka_ha_source_up or kafka_ha_cluster_info)
      unless on (${target}) kafka_ha:cluster:unwatched`,
  },
  {
    record: 'kafka_ha:cluster:healthy',
    comment: `
      Resolves alerts whose series are gone permanently, because a broker was removed, a source disabled or an ACL
      revoked.`,
    expr: `
      group by (${cluster}) (kafka_ha_under_replicated_partitions == 0 and kafka_ha_under_replicated_partitions offset 2m == 0)
      unless max by (${cluster}) (kafka_ha_leaderless_partitions) > 0
      unless max by (${cluster}) (kafka_ha_controller_up) == 0
      unless on (${cluster}) max by (${cluster}, broker) (kafka_ha_broker_up) == 0`,
  },
  {
    record: 'kafka_ha:source:blind',
    comment: `
      This source's data is missing or incomplete, so an absent series does not mean recovery. No 'source' label
      means all sources.`,
    expr: `
      (
        group by (${cluster}) (present_over_time(kafka_ha_cluster_reachable[6h]))
        unless max by (${cluster}) (kafka_ha_cluster_reachable) == 1
        unless kafka_ha:cluster:retired
      )
      or
      1 + (max by (${cluster}, source) (kafka_ha_source_up{source=~"topology|offsets|groups|transactions|disks|znodes"}) == 0)
      or
      group by (${cluster}, source) (kafka_ha_source_up{source=~"groups|transactions"})
      and on (${cluster}) min by (${cluster}) (kafka_ha_unavailable_partitions) > 0`,
  },
  {
    record: 'kafka_ha:exporter:down',
    comment: `
      A target is an exporter if it recently had exporter series, was already recorded here, or has kafka-ha in its job name.
      A fleet's process that is down raises one alert, with scope="fleet". The target of one of its clusters alerts only
      if the process responds and lists that cluster, because targets follow a reload with a delay.
      The alert does not begin during maintenance of the exporter's cluster, which may also stop the exporter's host.`,
    expr: `
      label_replace(kafka_ha:fleet:down, "scope", "fleet", "", "")
      or on (${cluster}, instance)
      up == 0
      and on (${exporter}, instance) (
        present_over_time(kafka_ha_cluster_reachable[6h])
        or present_over_time(kafka_ha:exporter:down[6h])
        or kafka_ha_clusters
        or up{job=~".*kafka-ha.*"}
      )
      unless (
        up{kafka_cluster!=""}
        and on (${exporter}, cluster, instance) up{kafka_cluster=""} == 0
        or
        up{kafka_cluster!=""}
        and on (${exporter}, instance) kafka_ha_clusters
        unless on (${target}, instance) kafka_ha_cluster_configured
      )
      unless (
        (
          up and on (${target}) kafka_ha_trouble_planned
          or
          up{kafka_cluster=""} and on (${exporter}, instance) (
            present_over_time(kafka_ha_cluster_reachable[6h]) and on (${cluster}) kafka_ha_trouble_planned
          )
        )
        unless on (${target}, instance) ALERTS{alertname="KafkaHaExporterDown",alertstate="firing"}
      )`,
  },
  {
    alert: 'KafkaHaExporterDown',
    comment: 'Fires when the rule above has recorded a target as down.',
    expr: 'kafka_ha:exporter:down',
    for: '75s',
    severity: 'warning',
    component: 'exporter',
    summary: 'Prometheus cannot scrape an exporter.',
    description: `
      The exporter at {{ $labels.instance }} ({{ $labels.job }}) cannot be scraped{{ with $labels.kafka_cluster }} for {{ . }}{{ end }}.
      {{- if printf "kafka_ha_clusters{job=%q,namespace=%q,instance=%q}" $labels.job (or $labels.namespace "") $labels.instance | query }} The process responds, so check its log for errors about this cluster.
      {{- else }} It responds even when Kafka is down, so check its process, host and network.{{ end }}
      {{- with printf "last_over_time(kafka_ha_clusters{job=%q,namespace=%q,instance=%q}[6h]) unless kafka_ha_clusters" $labels.job (or $labels.namespace "") $labels.instance | query }} Clusters that it watched: {{ (first .).Value }}.{{ else }}{{ if not $labels.kafka_cluster }}${watchedClusters}{{ end }}{{ end }}`,
  },
]

export const coverageRules: readonly PrometheusRule[] = [
  {
    alert: 'KafkaHaNoExporter',
    comment: `
      Fires if a cluster was watched within the last 6 hours and is now not watched under any labels, or if all of a
      job's exporters have been down for longer. For a fleet's cluster it fires for as long as the cluster is
      unwatched. 'for' allows 3 minutes until a redeployed exporter's first scrape.`,
    expr: `
      (
        group by (${cluster}) (present_over_time(kafka_ha_cluster_reachable[6h]))
        unless group by (${cluster}) (kafka_ha_cluster_reachable)
        unless on (${cluster}) (
          present_over_time(kafka_ha_cluster_info{cluster_id!=""}[6h])
          and on (cluster_id) kafka_ha_cluster_info
        )
        unless kafka_ha:cluster:removed == 1
      )
      or on (${target}) kafka_ha:cluster:unwatched
      or on (${exporter}) (
        group by (${exporter}) (kafka_ha:exporter:down)
        unless on (${exporter}) present_over_time(kafka_ha_cluster_reachable[6h])
      )`,
    for: '3m',
    severity: 'critical',
    component: 'exporter',
    summary: 'No exporter is watching the cluster.',
    description: String.raw`
      ${defineAt}
      Prometheus cannot scrape any exporter of ${clusterName}, so its other alerts cannot begin or resolve.
      {{- with printf "group by (alertname) (last_over_time(ALERTS{alertname=~\"Kafka.+\",alertname!~\"KafkaHa(ExporterDown|NoExporter)\",alertstate=\"firing\",%s}[15m]))" $at | query | sortByLabel "alertname" }} Fired in the last 15 minutes, and may have resolved:{{ range $i, $one := . }}{{ if $i }},{{ end }} {{ .Labels.alertname }}{{ end }}.{{ end }}
      {{- with printf "kafka_ha_cluster_configured{job=%q,namespace=%q,kafka_cluster=%q}" (or $labels.job "") (or $labels.namespace "") (or $labels.kafka_cluster "") | query }} {{ (first .).Labels.instance }} is running and lists this cluster: check its log, and that Prometheus scrapes the targets of its /sd.
      {{- else }} Start an exporter.{{ end }}`,
  },
  {
    alert: 'KafkaHaNoDecisions',
    comment: 'These rules cannot decide for an exporter that is older than they are.',
    expr: `
      group by (${cluster}) (last_over_time(kafka_ha_cluster_reachable[2m]))
      unless on (${cluster}) last_over_time(kafka_ha_alert_all_checked[2m])`,
    for: '2m',
    severity: 'critical',
    component: 'exporter',
    summary: 'No exporter of the cluster decides alerts, so an outage would go unnoticed.',
    description: `
      Prometheus gets no kafka_ha_alert_* series for ${clusterName}, so alerts about brokers, partitions and the quorum cannot fire.
      Upgrade its exporters, or use the rules of their release. If they are current, check that no relabeling drops these series.`,
  },
  {
    alert: 'KafkaHaExporterOutdated',
    comment: 'Release 1.0.0 decides no alerts, and 1.1.0 only two of those about consumer groups.',
    expr: `
      group by (${cluster}, instance) (last_over_time(kafka_ha_cluster_reachable[2m]))
      unless on (${cluster}, instance) last_over_time(kafka_ha_alert_all_checked[2m])
      and on (${cluster}) last_over_time(kafka_ha_alert_all_checked[2m])
      or
      group by (${cluster}, instance) (last_over_time(kafka_ha_alert_all_checked{alertname="KafkaRecordsLost"}[2m]))
      unless on (${cluster}, instance) last_over_time(kafka_ha_alert_all_checked{alertname="KafkaCommitsBeyondEnd"}[2m])`,
    for: '15m',
    severity: 'warning',
    component: 'exporter',
    summary: 'An exporter is older than the alert rules.',
    description: `
      The exporter {{ $labels.instance }} of ${clusterName} does not decide every alert, so the rules miss faults that only it sees. Upgrade it.`,
  },
  {
    alert: 'KafkaHaClustersMixed',
    comment: 'Fires when exporters with the same labels report different cluster ids.',
    expr: `
      count by (${cluster}) (
        group by (${cluster}, cluster_id) (last_over_time(kafka_ha_cluster_info{cluster_id!=""}[2m]))
      ) > 1
      or
      -1 * group by (${cluster}) (ALERTS{alertname="KafkaHaClustersMixed",alertstate="firing"})
      and on (${cluster}) present_over_time(kafka_ha:source:blind{source=~""}[3m])`,
    for: '15m',
    severity: 'warning',
    component: 'exporter',
    summary: "Several clusters have the same labels and hide each other's alerts.",
    description: `
      {{ if lt $value 0.0 }}Several clusters had the labels of ${clusterName}. Their current state is unknown.{{ else -}}
      {{ $value }} clusters have the labels of ${clusterName}, so a healthy broker in one cluster hides a failed broker with the same id in another.
      Give each cluster its own name: --kafka.labels kafka_cluster=NAME.
      {{- end }}`,
  },
  {
    alert: 'KafkaHaReplicaMissing',
    comment: `
      A Pending pod has no address, so it has no target that could be down. The Helm chart records the replicas that
      it expects. Long enough for an autoscaler to add a node.`,
    expr: `kafka_ha:replica:expected unless on (namespace, service) up`,
    ignoresSelector: true,
    for: '10m',
    severity: 'warning',
    component: 'exporter',
    summary: 'Prometheus has no target for an exporter replica.',
    description: `
      Prometheus has no target for the exporter {{ $labels.service }} in the namespace {{ $labels.namespace }}.
      Check whether its pod is Pending or missing. If the pod runs, check that Prometheus selects its ServiceMonitor.`,
  },
  {
    alert: 'KafkaHaNeverScraped',
    comment: 'Fires when no exporter has been scraped for 6 hours.',
    expr: `absent_over_time(kafka_ha_cluster_reachable[6h])`,
    for: '30m',
    severity: 'warning',
    component: 'exporter',
    summary: 'Prometheus has these alert rules, but scrapes no kafka-ha-exporter.',
    description: `This Prometheus has scraped no kafka-ha-exporter for 6 hours, so no Kafka alert can fire. Add the exporter to the scrape configuration. If this Prometheus is not meant to monitor Kafka, remove the rules.`,
  },
]
