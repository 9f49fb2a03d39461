/** The fleet dashboard: one row for each cluster that Prometheus knows, whichever process watches it, and the worst first. */
import type { Dashboard } from '@grafana/grafana-foundation-sdk/dashboard'
import { verdicts } from '../src/answers/status/verdict.ts'
import { page } from './frame.ts'
import { alerts, brokersDown, failureMargin, serves, unavailablePartitions, verdictNow } from './overview.ts'
import { clusterTitles, list, margin, redFromOne, total } from './panels.ts'
import type { AnyPanel, Colours, Texts } from './panels.ts'
import { memory, notKnown, on, over, unfiltered } from './queries.ts'

export function fleet(): Dashboard {
  return page({
    uid: 'kafka-ha-fleet',
    title: 'Kafka: all clusters',
    description: 'Every cluster in one table, the worst first.',
    showsAllClusters: true,
    rows: [{ panels: [...totals(), clusters(), exporters(), alerts({ width: 12, height: 8 })] }],
  })
}

const firing = (matchers: string): string => `ALERTS{alertstate="firing", ${matchers}}`

/**
 * The clusters that were seen recently or have the alert KafkaHaNoExporter. They keep their rows while their exporter
 * is gone.
 */
const remembered = `last_over_time(kafka_ha_cluster_reachable[${memory}]) or ${firing('alertname="KafkaHaNoExporter"')}`
/**
 * The clusters that have a row. A running fleet exporter lists its own clusters, so a cluster that was removed from it
 * has no row.
 */
const known = over(
  'max',
  [],
  `(${remembered}) unless on (job, namespace, instance) kafka_ha_clusters
or kafka_ha_cluster_reachable
or kafka_ha_cluster_configured unless on (job, namespace, kafka_cluster) kafka_ha_cluster_reachable`,
)

const verdict = unfiltered(verdictNow)
const failing = verdicts.indexOf('records_lost')
/**
 * The sort values of a cluster without an exporter or without a verdict. Such a cluster may be down, so it comes right
 * after those that are failing.
 */
const [noExporter, noVerdict] = [failing - 0.25, failing - 0.5]
const rank = `${verdict}
or ${noVerdict} + 0 * ${over('max', [], 'kafka_ha_cluster_reachable')}
or ${noExporter} + 0 * ${known}`
const rankTexts: Texts = { ...serves, [noExporter]: ['NO EXPORTER', 'red'], [noVerdict]: ['NOT KNOWN', 'orange'] }

function totals(): readonly AnyPanel[] {
  const tile = (title: string, description: string, count: string, colours: Colours): AnyPanel =>
    total({ width: 5, height: 3, title, description, queries: [[count, '']] }, { colours })
  const description = 'The clusters that are watched, or whose exporter is gone.'
  // Without any verdict a sum is empty, because "0 failing" would be good news without evidence.
  return [
    total({ width: 4, height: 3, title: 'Clusters', description, queries: [[`count(${known})`, '']] }, {}),
    tile(
      'Failing',
      'Clusters with known client impact, without failover, or with records lost in the last hour.',
      `sum(${verdict} >= bool ${failing})`,
      redFromOne,
    ),
    tile(
      'Not known',
      'Clusters without an exporter, or without a verdict. They may be down.',
      `sum(0 * ${verdict}\nor 1 + 0 * ${known})`,
      redFromOne,
    ),
    tile(
      'Serving, but impaired',
      'Degraded, in maintenance, or writes not checked.',
      `count(${verdict} > 0 < ${failing}) or 0 * count(kafka_ha_verdict)`,
      [['orange', 1]],
    ),
    tile(
      'Healthy',
      'Clusters that are serving, with all brokers up and all replicas in sync.',
      `sum(${verdict} == bool 0)`,
      [['green', 1]],
    ),
  ]
}

function clusters(): AnyPanel {
  // Every query has every row. Grafana merges tables by their common labels, so a query that lacked a label would mix up clusters.
  const column = (vector: string, otherwise = notKnown): string =>
    `${unfiltered(vector)}\nor ${otherwise} + 0 * ${known}`
  const alertCount = (severity: string): string =>
    column(
      over('count', [], `${firing(`alertname=~"Kafka.+", severity="${severity}"`)} and ${on()} (${remembered})`),
      0,
    )
  const texts: Texts = { [notKnown]: ['-', 'text'] }
  return list({
    width: 24,
    height: 15,
    title: 'Clusters, the worst first',
    description:
      "The overview's verdict for each cluster. Click a name to open its overview. No exporter: Prometheus has no current data, so the cluster may be down. A dash means unknown. Offline includes partitions whose leader is unreachable.",
    emptyText: 'No cluster is known',
    opens: 'kafka-ha-overview',
    labels: { kafka_cluster: { title: 'Kafka' } },
    values: [
      [`sort_desc(${rank})`, { title: 'Is it serving?', width: 200, texts: rankTexts }],
      [alertCount('critical'), { title: 'Critical', width: 85, colours: redFromOne }],
      [alertCount('warning'), { title: 'Warning', width: 90, colours: [['orange', 1]] }],
      [column(brokersDown), { title: 'Brokers down', width: 120, texts, colours: redFromOne }],
      [column(unavailablePartitions), { title: 'Offline', width: 70, texts, colours: redFromOne }],
      [column(failureMargin), { title: 'Margin', width: 100, texts: { ...texts, ...margin } }],
    ],
    sort: ['-Is it serving?', '-Critical', '-Warning', ...clusterTitles.toReversed()],
  })
}

function exporters(): AnyPanel {
  const sameProcess = 'on (job, namespace, instance)'
  const isExporter = `last_over_time(kafka_ha_exporter_build_info[${memory}]) or ${firing('alertname="KafkaHaExporterDown"')}`
  // The clusters of a process that is down are in the table above.
  const ofDeadProcess = `up{kafka_cluster!=""} and ${sameProcess} up{kafka_cluster=""} == 0`
  const down = `up == 0 and ${sameProcess} (${isExporter})\nunless (${ofDeadProcess})`
  const problems = over('min', ['instance'], `${down}\nor 1 + (kafka_ha_config_last_reload_successful == 0)`)
  return list({
    width: 12,
    height: 8,
    title: 'Exporters with a problem',
    description: 'Exporters that Prometheus cannot scrape, or that rejected a changed configuration.',
    emptyText: 'No exporter is known to have a problem',
    labels: { instance: { title: 'Exporter' } },
    values: [
      [problems, { title: 'Problem', width: 120, texts: { '0': ['DOWN', 'red'], '1': ['reload failed', 'orange'] } }],
    ],
    sort: ['Problem', 'Exporter'],
  })
}
