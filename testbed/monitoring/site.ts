/** A real cluster with consumer groups, an exporter and a Prometheus that has the shipped rules: what a dashboard needs. */
import { commitOffsets } from '../clients/client.ts'
import { startExporter } from '../demo/exporter.ts'
import { beginPreferred, drillCluster, type Kind } from '../drills/cluster.ts'
import { BUILT } from '../exporter/exporter.ts'
import type { Cluster } from '../types.ts'
import { waitUntil } from '../helpers/wait.ts'
import { seriesOf } from './alerts.ts'
import { startMonitoring, type Monitoring } from './monitoring.ts'
import { findPrograms, missingPrograms } from './programs.ts'
import { startWebhook } from './webhook.ts'

/** One group for each partition of __consumer_offsets, so that every broker coordinates a group. */
const GROUPS = ['search', 'payments', 'shipping', 'billing']
const ORDERS = { name: 'orders', partitions: 3, replicationFactor: 3, config: { 'min.insync.replicas': '2' } }

export interface Site {
  readonly cluster: Cluster
  readonly monitoring: Monitoring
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
    const exporter = await startExporter(cluster, BUILT, [])
    undos.push(() => exporter.stop())
    const monitoring = await startMonitoring({
      directory: cluster.directory,
      exporters: [new URL(exporter.url).host],
      webhook: webhook.url,
      every: `${everyS}s`,
      programs,
    })
    if (monitoring === undefined) throw new Error('no Prometheus')
    undos.push(() => monitoring.stop())
    const watched = 'kafka_ha_consumergroup_state and on () kafka_ha_leaderless_partitions'
    const isWatched = async (): Promise<boolean> => (await seriesOf(monitoring.prometheus, watched)) > 0
    await waitUntil('the first scrapes', isWatched, 60_000, 1_000)
    return { cluster, monitoring, destroy }
  } catch (error) {
    await destroy()
    throw error
  }
}
