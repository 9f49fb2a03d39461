/** A real cluster with the whole alerting chain: two exporters, Prometheus, Alertmanager and a webhook receiver. */
import { commitOffsets } from '../clients/client.ts'
import { startExporter } from '../demo/exporter.ts'
import { beginPreferred, drillCluster, type Kind } from '../drills/cluster.ts'
import { BUILT, type Exporter } from '../exporter/exporter.ts'
import type { Cluster } from '../types.ts'
import { waitUntil } from '../helpers/wait.ts'
import { seriesOf } from './alerts.ts'
import { startAlertmanager, startMonitoring, type Monitoring } from './monitoring.ts'
import { findPrograms, missingPrograms } from './programs.ts'
import { startWebhook, type Webhook } from './webhook.ts'

/** One group for each partition of __consumer_offsets, so that every broker coordinates a group. */
const GROUPS = ['search', 'payments', 'shipping', 'billing']
const ORDERS = { name: 'orders', partitions: 3, replicationFactor: 3, config: { 'min.insync.replicas': '2' } }

/** The webhook path under which the exporters' direct alerts arrive. */
export const DIRECT = 'direct'

export interface Site {
  readonly cluster: Cluster
  readonly monitoring: Monitoring
  readonly webhook: Webhook
  /** The URL of the first exporter's /metrics. */
  readonly url: string
  /** `start` and `stop` act on the first exporter. */
  readonly start: () => Promise<void>
  readonly stop: () => Promise<void>
  readonly destroy: () => Promise<void>
}

/** Resolves after Prometheus' first scrape of the exporter. `everyS` is the scrape interval. */
export async function startSite(kind: Kind, everyS: number): Promise<Site> {
  const programs = findPrograms()
  const missing = missingPrograms(programs)
  if (missing !== undefined) throw new Error(missing)
  const undos: (() => unknown)[] = []
  const destroy = async (): Promise<void> => {
    for (const undo of undos.splice(0).reverse()) await undo()
  }
  try {
    const cluster = await drillCluster(kind)
    undos.push(() => cluster.destroy())
    await cluster.createTopic(ORDERS)
    await Promise.all(GROUPS.map((group) => commitOffsets(cluster.bootstrap, group, ORDERS.name, [0])))
    await beginPreferred(cluster)

    const webhook = await startWebhook()
    undos.push(() => webhook.stop())
    const direct = await startAlertmanager({ ...cluster, webhook: `${webhook.url}${DIRECT}/`, programs }, DIRECT)
    undos.push(() => direct?.stop())
    // Two exporters send direct alerts, as in a redundant deployment. They must not contradict each other.
    const flags = [`--alertmanager.url=http://${direct?.address ?? ''}`, '--alert.labels=job=kafka-ha']
    let exporter: Exporter | undefined
    const start = async (): Promise<void> =>
      void (exporter = await startExporter(cluster, BUILT, [...flags, `--alert.webhook=${webhook.url}${DIRECT}/plain`]))
    const stop = async (): Promise<void> => {
      await exporter?.stop()
    }
    await start()
    undos.push(stop)
    const url = exporter?.url ?? ''
    // Start the second exporter last, so that the first one owns the default port and gets it back after a restart.
    const second = await startExporter(cluster, BUILT, flags)
    undos.push(() => second.stop())
    const monitoring = await startMonitoring({
      directory: cluster.directory,
      exporters: [new URL(url).host],
      webhook: webhook.url,
      every: `${everyS}s`,
      programs,
    })
    if (monitoring === undefined) throw new Error('no Prometheus')
    undos.push(() => monitoring.stop())
    const watched = 'kafka_ha_consumergroup_state and on () kafka_ha_leaderless_partitions'
    const isWatched = async (): Promise<boolean> => (await seriesOf(monitoring.prometheus, watched)) > 0
    await waitUntil('the first scrapes', isWatched, 60_000, 1_000)
    return { cluster, monitoring, webhook, url, start, stop, destroy }
  } catch (error) {
    await destroy()
    throw error
  }
}
